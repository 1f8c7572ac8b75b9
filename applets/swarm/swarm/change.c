/*
 * Changes the swarm's settings. The API accepts only a complete spec, so this sends back everything
 * as received, unknown members too, and changes only the requested members.
 */
#include "applets/swarm/swarm/private.h"

static int has_section(const struct swarm_edit *edits, struct slice section)
{
	for (; edits->section; edits++)
		if (slice_is(section, edits->section))
			return 1;
	return 0;
}

static int has_edit(const struct swarm_edit *edits, struct slice section, struct slice key)
{
	for (; edits->section; edits++)
		if (slice_is(section, edits->section) && slice_is(key, edits->key))
			return 1;
	return 0;
}

static void put_edit(struct json_writer *w, const struct swarm_edit *e, const struct json *old)
{
	int64_t now = 0;

	switch (e->kind) {
	case EDIT_SET:
		json_put_i64(w, e->key, e->value);
		return;
	case EDIT_TEXT:
		if (*e->text)
			json_put_str(w, e->key, e->text);
		return;
	case EDIT_BOOL:
		json_put_bool(w, e->key, e->value != 0);
		return;
	case EDIT_ADD:
		/* A missing member counts as 0. */
		if (json_to_i64(json_get(old, e->key), &now) < 0 || now > INT64_MAX - e->value)
			now = 0;
		json_put_i64(w, e->key, now + e->value);
		return;
	}
}

static void put_section(struct json_writer *w, const struct swarm_edit *edits,
			struct slice section, const struct json *old)
{
	json_write_key_slice(w, section);
	json_open_object(w);
	for (const struct json *m = json_first(old); m; m = json_next(m)) {
		if (has_edit(edits, section, json_key(m)))
			continue;
		json_put_member(w, m);
	}
	for (const struct swarm_edit *e = edits; e->section; e++)
		if (slice_is(section, e->section))
			put_edit(w, e, old);
	json_close_object(w);
}

/* Returns 1 if an earlier edit has the same section. */
static int is_section_written(const struct swarm_edit *edits, const struct swarm_edit *e)
{
	for (; edits != e; edits++)
		if (slice_is(slice_of(edits->section), e->section))
			return 1;
	return 0;
}

static void put_spec(struct json_writer *w, const struct swarm_edit *edits,
		     const struct json *spec)
{
	json_open_object(w);
	for (const struct json *m = json_first(spec); m; m = json_next(m)) {
		if (has_section(edits, json_key(m))) {
			put_section(w, edits, json_key(m), m);
			continue;
		}
		json_put_member(w, m);
	}
	for (const struct swarm_edit *e = edits; e->section; e++)
		if (!json_get(spec, e->section) && !is_section_written(edits, e))
			put_section(w, edits, slice_of(e->section), NULL);
	json_close_object(w);
}

static int send_swarm_edits(struct cli *cli, const struct swarm_edit *edits,
			    enum swarm_rotation rotation,
			    const struct json *swarm, struct errmsg *msg)
{
	static const char *const flags[] = { "false", "true" };
	struct cli_request r = { .method = "POST" };
	struct cli_answer answer;
	const struct json *root;
	struct json_writer w;
	uint64_t version = 0;
	struct buf body;
	int err;

	if (json_to_u64(json_get(json_get(swarm, "Version"), "Index"), &version) < 0)
		return errmsg_set(msg, ERR_IO, "the API's answer: the swarm has no version");
	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	/* tidy: typed: the spec goes back whole, with all that only a newer manager knows */
	put_spec(&w, edits, json_get(swarm, "Spec"));
	r.path = arena_printf(cli->arena, "/swarm/update?version=%llu"
		"&rotateWorkerToken=%s&rotateManagerToken=%s&rotateManagerUnlockKey=%s",
		(unsigned long long)version, flags[rotation == ROTATE_WORKER],
		flags[rotation == ROTATE_MANAGER], flags[rotation == ROTATE_UNLOCK_KEY]);
	r.body = buf_slice(&body);
	err = cli_call(cli, &r, cli->arena, &answer, msg);
	buf_done(&body);
	if (err < 0 || rotation != ROTATE_NONE ||
	    cli_parse_shown(cli->arena, answer.body, &root, NULL) < 0)
		return err;
	for (const struct json *e = json_first(json_get(root, "Warnings")); e; e = json_next(e))
		cli_printf(cli, CLI_ERR, "swarmbox: warning: %.*s\n", SLICE_ARGS(json_string(e)));
	return 0;
}

int swarm_change(struct cli *cli, const struct swarm_edit *edits, enum swarm_rotation rotation,
		 const struct json **before, struct errmsg *msg)
{
	const struct json *swarm = NULL;
	int err = ERR_STALE;

	for (int i = 0; err == ERR_STALE && i < CLI_STALE_TRIES; i++) {
		err = cli_get(cli, cli->arena, CLI_SWARM, &swarm, msg);
		if (err == 0)
			err = send_swarm_edits(cli, edits, rotation, swarm, msg);
	}
	if (err == 0 && before)
		*before = swarm;
	return err;
}
