/* tzif.h - converts a file of /usr/share/zoneinfo (RFC 8536) to a zone of base/cron.h. Pure.
 *
 * Such a file lists a zone's changes one by one, and ends with a rule for the time after them. Most
 * zones follow that rule today. Morocco and Palestine do not, because their clocks follow Ramadan.
 */
#ifndef SB_CODEC_TZIF_H
#define SB_CODEC_TZIF_H
#include "base/buf.h"
#include "base/slice.h"

/* Appends the file's rule, and each period since 2026 in which the zone departs from it. The text
 * does not depend on today's date, so a deploy of the same files changes nothing. Returns 0, or
 * ERR_INVALID if the file is damaged or has no rule. */
[[nodiscard]] int tzif_write_zone(struct slice file, struct buf *out);
#endif
