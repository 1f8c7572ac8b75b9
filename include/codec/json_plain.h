/* json_plain.h - passes quickly over the plain part of a JSON string. Pure. */
#ifndef SB_CODEC_JSON_PLAIN_H
#define SB_CODEC_JSON_PLAIN_H
#include "base/slice.h"

/* Returns how many bytes at the start of s are printable ASCII that needs no escape. */
size_t json_plain_length(struct slice s);
#endif
