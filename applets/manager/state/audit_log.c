/* Implements audit_log.h. A stored entry is one block: its time, then each text with its NUL. */
#include "applets/manager/state/audit_log.h"
#include <assert.h>
#include <string.h>
#include "base/mem.h"

/* JSON's writer replaces each invalid byte by a character of three bytes. */
enum { STORED_TEXT_MAX = 3 * AUDIT_TEXT_MAX };

void audit_log_done(struct audit_log *log)
{
	for (uint32_t i = 0; log->ring && i < AUDIT_KEPT; i++)
		mem_free(log->ring[i]);
	mem_free((void *)log->ring);
	*log = (struct audit_log){ 0 };
}

void audit_log_add(struct audit_log *log, const struct audit_entry *entry)
{
	size_t size = sizeof(entry->time_ns);

	for (int i = 0; i < AUDIT_TEXTS; i++)
		size += strlen(entry->texts[i]) + 1;
	char *block = mem_new(size), *end = block + sizeof(entry->time_ns);

	memcpy(block, &entry->time_ns, sizeof(entry->time_ns));
	for (int i = 0; i < AUDIT_TEXTS; i++)
		end = stpcpy(end, entry->texts[i]) + 1;
	if (!log->ring)
		log->ring = (char **)mem_new(AUDIT_KEPT * sizeof(*log->ring));
	char **place = &log->ring[++log->last % AUDIT_KEPT];

	mem_free(*place);
	*place = block;
	log->count += log->count < AUDIT_KEPT;
}

uint64_t audit_log_first(const struct audit_log *log)
{
	return log->last - log->count + 1;
}

struct audit_entry audit_log_at(const struct audit_log *log, uint64_t number)
{
	assert(number >= audit_log_first(log) && number <= log->last);
	const char *text = log->ring[number % AUDIT_KEPT];
	struct audit_entry entry;

	memcpy(&entry.time_ns, text, sizeof(entry.time_ns));
	text += sizeof(entry.time_ns);
	for (int i = 0; i < AUDIT_TEXTS; i++) {
		entry.texts[i] = text;
		text += strlen(text) + 1;
	}
	return entry;
}

void audit_log_build(struct json_writer *w, const struct audit_entry *entry)
{
	json_open_array(w);
	json_write_i64(w, entry->time_ns);
	for (int i = 0; i < AUDIT_TEXTS; i++)
		json_write_str(w, entry->texts[i]);
	json_close_array(w);
}

int audit_log_parse(struct arena *a, const struct json *array, struct audit_entry *entry)
{
	const struct json *e = json_first(array);
	struct audit_entry read;

	if (json_type(array) != JSON_ARRAY || json_count(array) != 1 + AUDIT_TEXTS ||
	    json_to_i64(e, &read.time_ns) < 0 || read.time_ns < 0)
		return ERR_INVALID;
	for (int i = 0; i < AUDIT_TEXTS; i++) {
		e = json_next(e);
		if (json_type(e) != JSON_STRING || json_string(e).len > STORED_TEXT_MAX)
			return ERR_INVALID;
		read.texts[i] = arena_str(a, json_string(e));
	}
	*entry = read;
	return 0;
}
