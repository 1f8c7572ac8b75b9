/* audit_log.h - who has done what: the latest audit entries, in the replicated state. Pure.
 *
 * An audit entry is a part of the transaction that makes its change, so the swarm stores both or
 * neither. Entries are not objects: they never change, and an object would need five times the
 * memory. ../api/audit.h creates and lists them.
 */
#ifndef SB_APPLETS_MANAGER_STATE_AUDIT_LOG_H
#define SB_APPLETS_MANAGER_STATE_AUDIT_LOG_H
#include "codec/json.h"

enum {
	AUDIT_KEPT = 10000,
	AUDIT_TEXT_MAX = 128, /* bytes that the leader keeps of each text */
};

enum audit_text {
	AUDIT_VIA, /* this and the next two come from struct author (lib/cli/author.h) */
	AUDIT_AUTHOR,
	AUDIT_CLAIMED,
	AUDIT_ACTION, /* the command's name, such as "service update" */
	AUDIT_OBJECT,
	AUDIT_STACK, /* the stack to which the object belongs */
	AUDIT_RESULT,
	AUDIT_TEXTS,
};

struct audit_entry {
	int64_t time_ns;
	const char *texts[AUDIT_TEXTS]; /* "" where a text does not apply */
};

struct audit_log {
	char **ring; /* private: made at first use */
	uint64_t last; /* read: the newest entry's number; the first one ever had 1 */
	uint32_t count; /* callers may read it: the number of entries */
};

void audit_log_done(struct audit_log *log);
/* Copies the entry, and forgets the oldest one beyond AUDIT_KEPT. */
void audit_log_add(struct audit_log *log, const struct audit_entry *entry);
/* Returns the number of the oldest entry; log->last + 1 if the log is empty. */
uint64_t audit_log_first(const struct audit_log *log);
/* Returns the audit entry with this number, which the log must contain. Its texts are borrowed
 * until the next audit_log_add. */
struct audit_entry audit_log_at(const struct audit_log *log, uint64_t number);
/* These two write and read an entry as [TIME, TEXT...], for transactions and snapshots. The parser
 * allocates the texts in `a`, and returns 0 or ERR_INVALID. */
void audit_log_build(struct json_writer *w, const struct audit_entry *entry);
[[nodiscard]] int audit_log_parse(struct arena *a, const struct json *array,
				  struct audit_entry *entry);
#endif
