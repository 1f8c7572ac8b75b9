/* Implements payload_versions.h. Superseded data may be a password that is still valid elsewhere,
 * so only a salted hash of it remains: "SALT:HMAC", computed from the digest that clients send. */
#include "applets/manager/api/payload_versions.h"
#include <string.h>
#include "base/mem.h"
#include "crypt/sha256.h"
#include "applets/lib/model/volume.h"
#include "applets/manager/state/former_contents.h"

bool payload_versions_is_of_stack(const struct payload *p, const struct service *s)
{
	const char *stack = labels_get(&p->spec.labels, VOLUME_STACK_LABEL);

	return stack && slice_is(slice_of(labels_get(&s->spec.labels, VOLUME_STACK_LABEL)), stack);
}

static void digest_payload_data(const char *data, char digest[SHA256_HEX])
{
	uint8_t hash[SHA256_LEN];

	sha256(slice_of(data), hash);
	sha256_hex(hash, digest);
}

static void salt_payload_digest(struct slice salt, struct slice digest, char salted[SHA256_HEX])
{
	uint8_t hash[SHA256_LEN];

	sha256_hmac(salt, digest, hash);
	sha256_hex(hash, salted);
}

static bool is_same_digest(struct slice a, const char *b)
{
	return a.len == strlen(b) && mem_equal_secret(a.data, b, a.len);
}

static bool has_superseded_digest(const struct payload *p, struct slice digest)
{
	struct slice stored = slice_of(p->superseded);
	char salted[SHA256_HEX];

	if (!stored.len)
		return false;
	salt_payload_digest(slice_cut(&stored, ':'), digest, salted);
	return is_same_digest(stored, salted);
}

/* Only a rotation by hand supersedes data. A request in a batch is part of a deploy. */
const char *payload_versions_supersede(struct call *c, const struct payload *old)
{
	char digest[SHA256_HEX], salted[SHA256_HEX];

	if (c->before || !labels_get(&old->spec.labels, VOLUME_STACK_LABEL))
		return NULL;
	if (old->superseded)
		return old->superseded;
	digest_payload_data(old->spec.data, digest);
	salt_payload_digest(slice_of(old->meta.id), slice_of(digest), salted);
	return arena_printf(c->turn->arena, "%s:%s", old->meta.id, salted);
}

bool payload_versions_is_superseded(const struct payload *p, const char *data)
{
	char digest[SHA256_HEX];

	if (!p->superseded)
		return false;
	digest_payload_data(data, digest);
	return has_superseded_digest(p, slice_of(digest));
}

/* Returns true if a later version of the secret or config p has data with this digest, and a
 * rollback has made p the current version again. */
static bool was_rolled_back(const struct call *c, const struct payload *p, struct slice digest)
{
	for (struct map_entry *e = state_first(c->turn->state, c->kind); e; e = map_next(e)) {
		const struct payload *later = state_entry(e);
		char its[SHA256_HEX];

		if (!later->replaced || later->staged || p->replaced)
			continue;
		if (later->meta.created_at <= p->meta.created_at)
			continue;
		if (strcmp(later->spec.name, p->spec.name) != 0)
			continue;
		digest_payload_data(later->spec.data, its);
		if (is_same_digest(digest, its))
			return true;
	}
	return false;
}

static const char *read_source_hash(struct call *c, const char *parameter)
{
	const char *text = query_text(c, parameter);

	return strlen(text) == PAYLOAD_HASH_DIGITS ? text : nullptr;
}

void payload_versions_note_source(struct call *c, struct payload *p)
{
	if (state_level(c->turn->state) < PAYLOAD_FORMER_LEVEL)
		return;
	p->former = former_contents_list(c->turn->arena, c->turn->state, c->kind, p);
	p->sender = read_source_hash(c, "sender");
	p->file = read_source_hash(c, "file");
}

/* Returns true if the client's file, given by its digest, has an earlier content of the secret or
 * config, and so is outdated. The exception is the checkout that sent the current content: if its
 * file returns to an earlier content, that is an edit. */
static bool is_former_file(struct call *c, const struct payload *p, struct slice digest)
{
	const struct payload *named = state_find_name(c->turn->state, c->kind, p->spec.name);
	char present[SHA256_HEX];

	if (!named || (named->sender && strcmp(named->sender, query_text(c, "sender")) == 0))
		return false;
	digest_payload_data(named->spec.data, present);
	return !is_same_digest(digest, present) &&
	       former_contents_has(c->turn->arena, named, digest);
}

static void write_source_files(struct call *c, struct json_writer *w, const struct strings *ids)
{
	json_write_key(w, "Files");
	json_open_object(w);
	for (uint32_t i = 0; i < ids->count; i++) {
		const struct payload *p = state_find(c->turn->state, c->kind, ids->items[i]);

		if (p->file)
			json_put_str(w, ids->items[i], p->file);
	}
	json_close_object(w);
}

enum api_outcome payload_versions_compare(struct call *c)
{
	struct strings changed = { NULL, 0 }, rolled_back = { NULL, 0 }, former = {};
	const struct json *root;
	size_t bytes = 0;
	struct body b;

	if (c->before)
		return fail(c, 400, INVALID_ARGUMENT "a batch cannot compare");
	if (read_body(c, &root) < 0)
		return API_REPLIED;
	for (const struct json *e = json_first(root); e; e = json_next(e)) {
		const char *id = arena_str(c->turn->arena, json_key(e));
		const struct payload *p = state_find(c->turn->state, c->kind, id);
		char digest[SHA256_HEX];

		if (!p)
			return fail(c, 404, "%s %.*s not found", object_kind_names[c->kind],
				    SLICE_SHOWN(json_key(e)));
		bytes += slice_of(p->spec.data).len;
		if (bytes > PAYLOAD_COMPARED_MAX)
			return fail(c, 413,
				    "these objects have more than %d bytes: compare fewer "
				    "at once",
				    PAYLOAD_COMPARED_MAX);
		digest_payload_data(p->spec.data, digest);
		if (is_same_digest(json_string(e), digest) ||
		    has_superseded_digest(p, json_string(e)))
			continue;
		changed = strings_with(c->turn->arena, &changed, id);
		if (was_rolled_back(c, p, json_string(e)))
			rolled_back = strings_with(c->turn->arena, &rolled_back, id);
		if (*query_text(c, "sender") && is_former_file(c, p, json_string(e)))
			former = strings_with(c->turn->arena, &former, id);
	}
	body_begin(&b);
	json_open_object(&b.w);
	json_put_strings(&b.w, "Changed", changed.items, changed.count);
	if (rolled_back.count)
		json_put_strings(&b.w, "RolledBack", rolled_back.items, rolled_back.count);
	if (former.count)
		json_put_strings(&b.w, "Former", former.items, former.count);
	if (*query_text(c, "sender"))
		write_source_files(c, &b.w, &changed);
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}
