/* Implements entry.h. */
#include "applets/manager/state/entry.h"
#include <assert.h>
#include <string.h>
#include "base/bytes.h"
#include "base/err.h"
#include "applets/lib/model/level.h"

enum { AT_ID = 1, AT_STATUS = AT_ID + REQUEST_ID_LEN };

int request_id_is_none(struct request_id id)
{
	static const struct request_id none;

	return memcmp(id.bytes, none.bytes, REQUEST_ID_LEN) == 0;
}

int outcome_status_is_valid(uint64_t status)
{
	return status >= 200 && status <= 599;
}

/* The state stores the answer to each request with an id, also in snapshots. So a transaction for
 * such a request needs a status that state/load.c accepts. */
static int status_fits(enum entry_type type, struct request_id id, uint64_t status)
{
	if (status == 0)
		return type == ENTRY_KV || request_id_is_none(id);
	return outcome_status_is_valid(status);
}

static void copy_if_any(char *to, struct slice s)
{
	if (s.len)
		memcpy(to, s.data, s.len);
}

struct slice entry_build(struct arena *a, const struct entry *e)
{
	char *all = arena_new(a, ENTRY_HEAD_MAX + e->outcome.body.len + e->payload.len), *p = all;
	size_t n = AT_STATUS;

	assert(e->outcome.body.len <= ENTRY_BODY_MAX);
	assert(status_fits(e->type, e->id, (uint64_t)e->outcome.status));
	if (e->level > LEVEL_FIRST) {
		*p++ = ENTRY_LEVEL;
		*p++ = (char)e->level;
	}
	p[0] = (char)e->type;
	memcpy(p + AT_ID, e->id.bytes, REQUEST_ID_LEN);
	n += bytes_put_varint(p + n, (uint64_t)e->outcome.status);
	n += bytes_put_varint(p + n, e->outcome.body.len);
	copy_if_any(p + n, e->outcome.body);
	copy_if_any(p + n + e->outcome.body.len, e->payload);
	return (struct slice){ all, (size_t)(p - all) + n + e->outcome.body.len + e->payload.len };
}

uint32_t entry_level(struct slice bytes)
{
	if (bytes.len < 2 || bytes.data[0] != ENTRY_LEVEL)
		return LEVEL_FIRST;
	return level_of_number((uint8_t)bytes.data[1]);
}

int entry_parse(struct slice bytes, struct entry *e)
{
	struct request_id id;
	uint64_t status, length;
	uint32_t level = entry_level(bytes);
	size_t at = AT_STATUS, n;

	if (level > LEVEL_FIRST)
		bytes = slice_skip(bytes, 2);
	if (bytes.len < AT_STATUS)
		return ERR_INVALID;
	n = bytes_get_varint(bytes.data + at, bytes.len - at, &status);
	if (n == 0)
		return ERR_INVALID;
	at += n;
	n = bytes_get_varint(bytes.data + at, bytes.len - at, &length);
	if (n == 0)
		return ERR_INVALID;
	at += n;
	if (bytes.data[0] != ENTRY_TXN && bytes.data[0] != ENTRY_KV)
		return ERR_INVALID;
	memcpy(id.bytes, bytes.data + AT_ID, REQUEST_ID_LEN);
	if (!status_fits((enum entry_type)bytes.data[0], id, status))
		return ERR_INVALID;
	if (length > ENTRY_BODY_MAX || length > bytes.len - at)
		return ERR_INVALID;
	e->type = (enum entry_type)bytes.data[0];
	e->level = level;
	e->id = id;
	e->outcome.status = (int)status;
	e->outcome.body = (struct slice){ bytes.data + at, (size_t)length };
	e->payload = (struct slice){ e->outcome.body.data + length,
				     bytes.len - at - (size_t)length };
	return 0;
}
