/* POST /swarm/batch: several requests that become one change, or none of them. `stack deploy` and
 * `stack rm` use it.
 *
 *	{"Requests":[{"About":"service web","Method":"POST","Path":"/services/create","Body":{}}]}
 *
 * Each request is checked by its own handler, against a draft that has the changes of the earlier
 * ones. The answer says for each request whether its object has kept its settings:
 * {"Unchanged":[false]}, with "Warnings" if it has any.
 *
 * A large batch takes several steps: the leader keeps it, and repeats the request until it has its
 * outcome. Meanwhile the leader begins no other transaction, so the objects stay as they are. The
 * call and its arena last only for one step; what the next step needs is in struct batch.
 *
 * Implements the batch part of router.h. */
#include <assert.h>
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/redaction.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/api/volumes/sharing.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/history/down_history.h"
#include "applets/manager/history/history.h"
#include "applets/manager/migrate/old_projects.h"
#include "applets/manager/web/private.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/router/router.h"
#include "applets/manager/state/claims.h"
#include "applets/manager/state/draft.h"
#include "applets/manager/state/group.h"
#include "applets/lib/engine/shared_network.h"
#include "base/mem.h"

/* Memory for all parts. A part of some bytes may copy a large service, or all of them, and the
 * largest change that fits into a log entry needs half of this. */
enum { BATCH_BYTES_MAX = 64 << 20 };

enum { PARTS_PER_STEP = 25 };	/* at up to 100 us each */

enum batch_stage {
	BATCH_BEGIN,
	BATCH_PARTS,	/* runs each request */
	BATCH_CHECK,	/* checks the rules for which only the last state counts */
	BATCH_ROUTES,	/* settles the routes' claims */
	BATCH_WRITE,	/* writes the transaction */
	BATCH_DONE,
};

struct batch {
	enum batch_stage stage;
	struct arena arena;
	const struct json *parts, *next_part;
	uint32_t part_count;	/* of those that have run */
	size_t used_bytes;	/* that they have taken from the steps' arenas and from this one */
	struct draft *draft;
	struct pools *pools;
	uint64_t claim_turn;
	struct strings warnings;	/* the call's, between two steps */
};

static enum api_outcome run_part(struct call *c, struct batch *b, const struct json *part)
{
	const struct map *services = &b->draft->state.objects[OBJECT_SERVICE];
	const size_t service_count = services->count;
	struct api_context turn = *c->turn;
	struct txn txn = { .draft = b->draft };
	struct arena *a = c->turn->arena;
	struct event_request request = {
		.id = c->request->id,
		.method = json_string(json_get(part, "Method")),
		.target = slice_of(json_text(a, part, "Path")),
	};
	struct call one = {
		.api = c->api, .turn = &turn, .request = &request, .from = c->from,
		.before = c->turn->state, .about = json_text(a, part, "About"),
		.body = json_get(part, "Body"), .claim_turn = b->claim_turn, .pools = b->pools,
	};
	enum api_outcome outcome;

	turn.state = &b->draft->state;
	turn.txn = &txn;
	outcome = call_run(&one);
	if (services->count <= service_count)	/* the part has created no service */
		pools_free(b->pools);
	warnings_add_all(c, one.about, &one.warnings);
	return outcome;
}

/* Returns the id in a part's path, as in "/services/ID/update". */
static const char *id_of_part(struct arena *a, const struct json *part)
{
	struct slice rest = json_string(json_get(part, "Path"));

	slice_cut(&rest, '/');
	slice_cut(&rest, '/');
	return arena_str(a, slice_cut(&rest, '/'));
}

/* Returns 1 if a service, secret or config has the same settings in both states. */
static int is_left_as_is(const struct state *before, const struct state *after, const char *id)
{
	const struct service *a = state_service(before, id), *b = state_service(after, id);
	enum object_kind kind = state_find(before, OBJECT_SECRET, id) ? OBJECT_SECRET :
				OBJECT_CONFIG;
	const void *old = state_find(before, kind, id), *new = state_find(after, kind, id);

	if (a && b)
		return a->spec_version == b->spec_version &&
		       strings_equal(&a->start_after, &b->start_after) &&
		       strings_equal(&a->start_only, &b->start_only);
	return old && new && model_equal(object_table(kind), old, new);
}

/* Services that share a volume may change their constraints together, so only the last state
 * counts. Returns 0, or -1 after replying with an error. */
static int check_shared_volumes(struct call *c, const struct draft *draft, struct sharing *sh)
{
	for (struct map_entry *e = map_first(&draft->changed); e; e = map_next(e)) {
		const struct service *s = state_service(sh->after, e->key.data);
		const char *conflict;

		if (!s)
			continue;
		conflict = sharing_conflict(sh, s);
		if (conflict) {
			fail(c, 400, INVALID_ARGUMENT "%s", conflict);
			return -1;
		}
		sharing_warn(sh, s);
	}
	return 0;
}

/* Likewise for groups. Services that the batch scales come first: the others follow them. */
static int check_groups(struct call *c, struct draft *draft)
{
	struct txn txn = { .draft = draft };
	struct strings ids = { NULL, 0 };

	for (struct map_entry *e = map_first(&draft->changed); e && draft->state.guests.count;
	     e = map_next(e))
		ids = strings_with(c->turn->arena, &ids, arena_str(c->turn->arena, e->key));
	for (uint32_t i = 0; i < 2 * ids.count; i++) {
		const struct service *s = state_service(&draft->state, ids.items[i % ids.count]);
		const struct service *old = state_service(c->turn->state, ids.items[i % ids.count]);
		struct service settled;

		if (!s || (old && group_replicas(old) != group_replicas(s)) != (i < ids.count))
			continue;
		settled = *s;
		if (group_rules_apply(c, &draft->state, &txn, &settled) < 0)
			return -1;
		if (group_replicas(&settled) != group_replicas(s))
			draft_put(draft, OBJECT_SERVICE, &settled);
	}
	return 0;
}

/* Returns why a service that has joined a network cannot be there after the batch, or NULL. A clash
 * that the batch has not caused must not block a release. */
static const char *find_new_clash(struct call *c, const struct state *after,
				  const struct service *s, const struct network *joined)
{
	const char *owner = scope_stack_of(after, OBJECT_NETWORK, joined);
	const struct shared_network n = { joined->meta.id, joined->spec.name, owner ? owner : "" };
	const struct service *was = state_service(c->turn->state, s->meta.id);
	struct arena *a = c->turn->arena;

	for (struct map_entry *e = state_first(after, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *other = state_entry(e);
		const struct service *old = state_service(c->turn->state, other->meta.id);
		const char *clash = s == was && other == old ? NULL :
			shared_network_clash(a, &n, &s->spec, &other->spec);

		if (clash && !(was && old && shared_network_clash(a, &n, &was->spec, &old->spec)))
			return clash;
	}
	return NULL;
}

static bool has_new_spec(const struct draft *draft)
{
	for (struct map_entry *e = map_first(&draft->changed); e; e = map_next(e)) {
		const struct service *s = state_service(&draft->state, e->key.data);
		const struct service *was = state_service(draft->base, e->key.data);

		if (s && (!was || !model_equal(&service_spec_table, &was->spec, &s->spec)))
			return true;
	}
	return false;
}

/* `up` checks this, too, but not a rollback, a restore, or the later of two deploys at once.
 * Returns 0, or -1 after replying with an error. */
static int check_shared_networks(struct call *c, const struct draft *draft)
{
	const struct state *after = &draft->state;
	const char *clash = NULL;
	struct redaction foreign;

	if (!has_new_spec(draft))
		return 0;
	for (struct map_entry *e = state_first(after, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);
		struct strings names = { NULL, 0 };

		shared_network_list(c->turn->arena, &s->spec, &names);
		for (uint32_t i = 0; i < names.count && !clash; i++) {
			const struct network *n =
				state_find_name(after, OBJECT_NETWORK, names.items[i]);

			clash = n ? find_new_clash(c, after, s, n) : NULL;
		}
	}
	if (!clash)
		return 0;
	redaction_init(&foreign, after, &c->author.stacks);
	fail(c, 400, "%s", redaction_hide(&foreign, c->turn->arena, clash));
	redaction_done(&foreign);
	return -1;
}

/* Returns the revision in which a deploy token gave the service its present image, or NULL. */
static const struct revision *find_token_release(const struct state *state, const struct service *s)
{
	const char *stack = revisions_stack_of(s);
	const struct revision *first = NULL;

	for (const struct revision *r = stack ? revisions_next(state, stack, 0) : NULL; r;
	     r = revisions_next(state, stack, r->number)) {
		const struct service *then = revisions_service(r, s->spec.name);

		if (!then || strcmp(difference_image(then), difference_image(s)) != 0)
			first = NULL;
		else if (!first)
			first = r;
	}
	return first && first->only_images && labels_get(&first->changes, s->spec.name) ? first :
											  NULL;
}

/* A token's release is in no file, so the author of a deploy may not know of it. */
static void warn_of_undone_releases(struct call *c, const struct draft *draft)
{
	for (struct map_entry *e = map_first(&draft->changed); e; e = map_next(e)) {
		const char *id = arena_str(c->turn->arena, e->key);
		const struct service *old = state_service(c->turn->state, id);
		const struct service *now = state_service(&draft->state, id);

		if (!old || !now || strcmp(difference_image(old), difference_image(now)) == 0)
			continue;
		const struct revision *r = find_token_release(c->turn->state, old);

		if (r)
			warnings_add(c, "%s no longer runs %s, which %s has released in revision "
				     "%ju: to keep that image, put it in the file",
				     old->spec.name, difference_image(old), r->by, r->number);
	}
}

/* A deploy ends a rollback's exemption of the one-off services that it includes. The history sees
 * only the transaction, so that gets them even if they are unchanged. */
static void write_spared_services(struct call *c, const struct draft *draft,
				  const struct json *parts)
{
	for (const struct json *part = json_first(parts); part; part = json_next(part)) {
		const char *id = id_of_part(c->turn->arena, part);
		const struct service *s = state_service(&draft->state, id);

		if (!s || map_find(&c->turn->txn->services, slice_of(id)))
			continue;
		if (revisions_spare(c->turn->state, s))
			txn_put(c->turn->txn, OBJECT_SERVICE, s);
	}
}

static struct strings list_included_services(const struct call *c, const struct json *parts)
{
	struct arena *a = c->turn->arena;
	const char **ids = (const char **)arena_array(a, json_count(parts) + 1, sizeof(*ids));
	uint32_t count = 0;

	for (const struct json *part = json_first(parts); part; part = json_next(part)) {
		ids[count] = id_of_part(a, part);
		count += state_service(c->turn->state, ids[count]) != nullptr;
	}
	return (struct strings){ ids, count };
}

static enum api_outcome reply_to_batch(struct call *c, struct draft *draft,
				       const struct json *parts)
{
	struct arena *a = c->turn->arena;
	const char *text;
	struct body b;

	_Static_assert(TXN_CHANGES_MAX * (sizeof("false,") - 1) + WARNINGS_BYTES +
		       sizeof("{'Revision':4294967295,'Noted':false,'Unchanged':[],'Warnings':}\n")
		       < ENTRY_BODY_MAX,
		       "the answer must fit");
	draft_write(draft, c->turn->txn);
	write_spared_services(c, draft, parts);
	c->turn->is_resumed = down_history_is_resumed(c->turn, &draft->state);
	c->turn->included = list_included_services(c, parts);
	if (!c->ref)
		audit_event_name_batch(c, draft);
	if (txn_is_full(c->turn->txn))
		return fail(c, 413, "the change is larger than %d bytes", TXN_TEXT_MAX);
	body_begin(&b);
	json_open_array(&b.w);
	for (const struct json *part = json_first(parts); part; part = json_next(part))
		json_write_bool(&b.w, is_left_as_is(c->turn->state, &draft->state,
						   id_of_part(a, part)));
	json_close_array(&b.w);
	text = arena_printf(a, "\"Unchanged\":%s", buf_str(&b.text));
	buf_done(&b.text);
	return warnings_reply(c, 200, text);
}

static enum api_outcome reply_to_check(struct call *c)
{
	struct body b;

	body_begin(&b);
	json_write_raw(&b.w, SLICE("{}"));
	return body_send(c, 200, &b);
}

/* Releases the ports of a service that this part updates: services may exchange their ports. */
static void release_ports(struct arena *a, struct draft *draft, const struct json *part)
{
	const struct service *s;

	if (!slice_has_prefix(json_string(json_get(part, "Path")), "/services/"))
		return;
	s = state_service(&draft->state, id_of_part(a, part));
	if (s && s->endpoint.ports.count) {
		struct service released = *s;

		released.endpoint.ports = (struct list){ NULL, 0 };
		draft_put(draft, OBJECT_SERVICE, &released);
	}
}

/* A rehearsal may replace a network. The deploy does that with several requests, between which the
 * old one goes and frees its subnet. */
static void drop_removed_network(struct arena *a, struct draft *draft, const struct json *part)
{
	const struct network *n = state_network(&draft->state, id_of_part(a, part));

	if (n && n->pending_delete)
		draft_remove(draft, OBJECT_NETWORK, id_of_part(a, part));
}

/* Returns, in today's form, the services that the batch writes without their needs: they come from
 * an old backup. */
static struct list list_revived_services(struct call *c, const struct draft *draft)
{
	struct arena *a = c->turn->arena;
	struct list all = { NULL, 0 };

	for (struct map_entry *e = map_first(&draft->changed); e; e = map_next(e)) {
		const struct service *s = state_service(&draft->state, e->key.data);

		if (!s || !old_projects_lacks_needs(&s->spec))
			continue;
		s = old_projects_convert_service(a, &draft->state, s);
		all.items = arena_grow(a, all.items, all.count, sizeof(*s));
		*LIST_AT(&all, struct service, all.count++) = *s;
	}
	return all;
}

static void convert_revived_services(struct call *c, struct draft *draft)
{
	const struct list all = list_revived_services(c, draft);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct service *s = LIST_AT(&all, struct service, i);
		const struct project_record *record = old_projects_derive_record(
			c->turn->arena, &draft->state, old_projects_of_spec(&s->spec));

		draft_put(draft, OBJECT_SERVICE, s);
		if (record)
			draft_put(draft, OBJECT_PROJECT, record);
	}
}

/* ---- the stages: each returns API_PROPOSED, unless it has replied ---- */

static void begin_parts(struct call *c, struct batch *b)
{
	uint32_t count = 0;

	if (!b->draft) {
		b->draft = arena_new(&b->arena, sizeof(*b->draft));
		draft_begin(b->draft, c->turn->state);
	}
	b->pools = pools_new(&b->draft->state, &b->arena);
	b->claim_turn = claims_next_turn(c->turn->state);
	b->next_part = json_first(b->parts);
	for (const struct json *part = b->next_part; part && count <= TXN_CHANGES_MAX;
	     part = json_next(part), count++)
		release_ports(c->turn->arena, b->draft, part);
}

static bool has_more_parts(const struct batch *b)
{
	return b->next_part && b->part_count <= TXN_CHANGES_MAX;
}

static enum api_outcome run_some_parts(struct call *c, struct batch *b)
{
	const int is_rehearsal = http_query_bool(c->query, "check");
	struct arena *a = c->turn->arena;

	for (int i = 0; i < PARTS_PER_STEP && has_more_parts(b); i++) {
		const size_t used_before = a->used + b->arena.used;
		const enum api_outcome outcome = run_part(c, b, b->next_part);

		if (outcome != API_PROPOSED)
			return outcome;
		if (is_rehearsal)
			drop_removed_network(a, b->draft, b->next_part);
		b->next_part = json_next(b->next_part);
		b->part_count++;
		b->used_bytes += a->used + b->arena.used - used_before;
		if (b->used_bytes + b->draft->arena.used > BATCH_BYTES_MAX)
			return fail(c, 413, "the changes need more than %d bytes of memory",
				    BATCH_BYTES_MAX);
	}
	return API_PROPOSED;
}

static enum api_outcome check_whole_batch(struct call *c, struct batch *b)
{
	struct draft *draft = b->draft;
	struct sharing sh = { .arena = c->turn->arena, .before = c->turn->state,
			      .after = &draft->state };

	convert_revived_services(c, draft);
	if (check_groups(c, draft) < 0 || check_shared_networks(c, draft) < 0)
		return API_REPLIED;
	if (b->part_count > TXN_CHANGES_MAX || draft->changed.count > TXN_CHANGES_MAX)
		return fail(c, 413, "one request cannot change more than %d objects",
			    TXN_CHANGES_MAX);
	if (check_shared_volumes(c, draft, &sh) < 0)
		return API_REPLIED;
	if (http_query_bool(c->query, "free-routes") && deploy_routes_require_free(c, draft) < 0)
		return API_REPLIED;
	if (http_query_bool(c->query, "check"))
		return reply_to_check(c);
	logins_warn_of_tokens(c, &draft->state);
	if (!c->ref)	/* else it is a release or a rollback itself */
		warn_of_undone_releases(c, draft);
	warnings_add_all(c, NULL, &sh.warnings);
	return API_PROPOSED;
}

static enum api_outcome run_batch_stage(struct call *c, struct batch *b)
{
	enum api_outcome outcome = API_PROPOSED;

	c->turn->is_batch = 1;
	switch (b->stage) {
	case BATCH_BEGIN:
		begin_parts(c, b);
		break;
	case BATCH_PARTS:
		outcome = run_some_parts(c, b);
		break;
	case BATCH_CHECK:
		outcome = check_whole_batch(c, b);
		break;
	case BATCH_ROUTES:
		if (deploy_routes_of_batch(c, b->draft) < 0)
			outcome = API_REPLIED;
		break;
	case BATCH_WRITE:
		outcome = reply_to_batch(c, b->draft, b->parts);
		break;
	case BATCH_DONE:
		assert(0);
	}
	if (outcome != API_PROPOSED)
		b->stage = BATCH_DONE;
	else if (!has_more_parts(b) || b->stage == BATCH_BEGIN)
		b->stage++;
	return outcome;
}

/* ---- the callers ---- */

static enum api_outcome run_all_stages(struct call *c, struct batch *b)
{
	enum api_outcome outcome = API_PROPOSED;

	while (b->stage != BATCH_DONE)
		outcome = run_batch_stage(c, b);
	return outcome;
}

enum api_outcome batch_apply(struct call *c, struct draft *draft, const struct json *requests)
{
	struct batch b = { .parts = requests, .draft = draft };
	const enum api_outcome outcome = run_all_stages(c, &b);

	pools_free(b.pools);
	arena_done(&b.arena);
	return outcome;
}

void batch_free(struct batch *b)
{
	if (!b)
		return;
	if (b->draft) {
		pools_free(b->pools);
		draft_done(b->draft);
	}
	arena_done(&b->arena);
	mem_free(b);
}

/* Returns NULL after replying with an error. */
static struct batch *read_batch(struct call *c)
{
	struct batch *b = mem_new(sizeof(*b));
	struct arena *of_step = c->turn->arena;
	const struct json *root;
	int err;

	c->turn->arena = &b->arena;
	err = read_body(c, &root);
	c->turn->arena = of_step;
	if (err < 0 || revision_log_check_origin(c) < 0) {
		batch_free(b);
		return NULL;
	}
	b->parts = json_get(root, "Requests");
	return b;
}

enum api_outcome batch_run(struct call *c)
{
	struct batch *b = read_batch(c);
	const enum api_outcome outcome = b ? run_all_stages(c, b) : API_REPLIED;

	batch_free(b);
	return outcome;
}

static bool needs_several_steps(const struct call *c, const struct batch *b)
{
	uint32_t count = 0;

	for (const struct json *part = json_first(b->parts); part; part = json_next(part))
		count++;
	return count > 2 * PARTS_PER_STEP || state_is_large(c->turn->state);
}

/* A call only appends to its warnings. */
static enum api_outcome pause_batch(struct call *c, struct batch *b)
{
	for (uint32_t i = b->warnings.count; i < c->warnings.count; i++)
		b->warnings = strings_with(&b->arena, &b->warnings, c->warnings.items[i]);
	return API_UNFINISHED;
}

enum api_outcome batch_post(struct call *c)
{
	struct batch *b = c->turn->batch ? *c->turn->batch : NULL;
	enum api_outcome outcome;

	if (!c->turn->batch)
		return batch_run(c);
	if (b) {
		c->warnings = b->warnings;
		outcome = run_batch_stage(c, b);
		return b->stage == BATCH_DONE ? outcome : pause_batch(c, b);
	}
	b = *c->turn->batch = read_batch(c);
	if (!b)
		return API_REPLIED;
	return needs_several_steps(c, b) ? pause_batch(c, b) : run_all_stages(c, b);
}
