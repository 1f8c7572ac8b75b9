/* Makes, lists and removes revisions, see history.h.
 *
 * Docker's client deploys with one request for each service, and nothing marks the last one. So
 * such requests share a revision while they follow each other closely, and change other services.
 */
#include "applets/manager/history/history.h"
#include <string.h>
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/services/route_faults.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/history/down_history.h"
#include "applets/manager/history/release_scope.h"
#include "applets/manager/pass/settled_one_off.h"
#include "applets/manager/mounts/wanted_files.h"

/* The longest pause between two requests that share a revision, while that revision is still
 * deploying, and after it has ended. The first is long because the client may query a registry
 * between two requests. */
#define JOIN_DEPLOYING_NS (15 * SECOND_NS)
#define JOIN_ENDED_NS	  (2 * SECOND_NS)

static bool is_in_stack(const struct service *s, const char *stack)
{
	return slice_is(slice_of(revisions_stack_of(s)), stack);
}

/* Returns true if the stack has a service after the transaction. */
static bool has_services_left(const struct api_context *context, const char *stack)
{
	struct stacks_cursor it;

	for (struct map_entry *e = map_first(&context->txn->services); e; e = map_next(e))
		if (is_in_stack(e->value, stack))
			return true;
	for (const struct service *s = stacks_first(&context->state->stacks, stack, &it); s;
	     s = stacks_next(&it))
		if (is_in_stack(s, stack) &&
		    !map_find(&context->txn->services, slice_of(s->meta.id)))
			return true;
	return false;
}

/* Returns true if the leader or the client acts on the revision's outcome. */
static bool is_followed(const struct call *c, const struct revision *r)
{
	return r->rolls_back || (c->turn->is_batch && c->ref);
}

/* Fills in r->changes: for each service of the stack, what the transaction changes. Mere scaling
 * and restarts are mostly left out, because they would push the releases out of the history. */
static void describe_transaction(const struct call *c, const struct revision *last,
				 struct revision *r)
{
	const struct api_context *context = c->turn;
	struct map changes = {}; /* keeps them sorted; labels_with would copy all each time */

	for (uint32_t i = 0; i < r->changes.count; i++)
		map_set(&changes, slice_of(r->changes.items[i].key),
			(void *)r->changes.items[i].value);
	for (struct map_entry *e = map_first(&context->txn->services); e; e = map_next(e)) {
		const struct service *old = state_service(context->state, e->key.data);
		const struct service *now = is_in_stack(e->value, r->stack) ? e->value : NULL;

		old = is_in_stack(old, r->stack) ? old : NULL;
		if (!old && !now)
			continue;
		const char *what = difference_describe(context->arena, old, now);
		const struct service *recorded =
			now && !*what ? revisions_namesake(last, now) : NULL;

		/* The stored service is unchanged, but differs from the last revision: it has
		 * rolled itself back, and the user has corrected the file to match. Record that as
		 * a change. */
		if (recorded && context->is_batch &&
		    difference_is_release(&recorded->spec, &now->spec))
			what = difference_describe(context->arena, recorded, now);
		if (!*what && is_followed(c, r) && now && !now->spec_version)
			what = "restarted";
		if (*what && (context->is_batch || strcmp(what, "replicas") != 0))
			map_set(&changes, slice_of((now ? now : old)->spec.name), (void *)what);
	}
	r->changes.items = arena_array(context->arena, changes.count, sizeof(*r->changes.items));
	r->changes.count = 0;
	for (struct map_entry *e = map_first(&changes); e; e = map_next(e))
		r->changes.items[r->changes.count++] =
			(struct label){ arena_str(context->arena, e->key), e->value };
	map_done(&changes);
}

static bool continues_deploy(const struct revision *last, const struct revision *r)
{
	int64_t pause_ns = last->outcome == REVISION_DEPLOYING ? JOIN_DEPLOYING_NS : JOIN_ENDED_NS;

	if (!last->extended_at || !r->extended_at ||
	    r->extended_at - last->extended_at > pause_ns || last->rolls_back != r->rolls_back ||
	    !slice_is(slice_of(last->by), r->by) || last->changes.count >= TXN_CHANGES_MAX)
		return false;
	for (uint32_t i = 0; i < r->changes.count; i++)
		if (labels_get(&last->changes, r->changes.items[i].key))
			return false;
	return true;
}

/* Removes the revisions that are too old to keep once r is added. Spares r's rollback target
 * (r->base), the last successful revision `good`, and the last revision that has run stably,
 * `stable`. Both may be NULL.
 */
static void remove_revisions(const struct api_context *context, const struct revision *r,
			     const struct revision *good, const struct revision *stable)
{
	for (const struct revision *old = revisions_next(context->state, r->stack, 0);
	     old && old->number + REVISIONS_KEPT <= r->number;
	     old = revisions_next(context->state, r->stack, old->number))
		if (old != good && old != stable && old->number != r->base)
			txn_remove(context->txn, OBJECT_REVISION, old->meta.id, old->meta.version);
}

/* Returns true if the change asks for another run of the same settings. */
static bool asks_for_run(const struct service *old, const struct service *now)
{
	if (now->spec.task_template.force_update != old->spec.task_template.force_update)
		return true;
	if (!now->wish || now->wish->kind == DESIRED_STOP)
		return false;
	return !old->wish || old->wish->serial != now->wish->serial;
}

/* A rollback keeps a one-off service, such as a migration, from running again. Returns true if this
 * request ends that exemption for the service `name`, for which it must include the service. A
 * batch writes the service even if it is unchanged (router/batch.c). */
static bool ends_exemption(const struct call *c, const struct revision *r, const char *name)
{
	const struct service *old = state_find_name(c->turn->state, OBJECT_SERVICE, name);

	if (!old || r->restores || labels_get(&r->changes, name))
		return true;
	const struct service *now = map_get(&c->turn->txn->services, slice_of(old->meta.id));

	return now && (c->turn->is_batch || asks_for_run(old, now));
}

/* Adds to r's changes each one-off service that a rollback has kept from running, and that this
 * request runs again. That needs a revision, so that a later rollback can exempt the service
 * again. */
static void describe_new_attempts(const struct call *c, const struct revision *last,
				  struct revision *r)
{
	const struct api_context *context = c->turn;

	for (uint32_t i = 0; last && !r->restores && i < last->spared.count; i++) {
		const char *name = last->spared.items[i];
		const struct service *s = state_find_name(context->state, OBJECT_SERVICE, name);
		const struct service *now =
			s ? map_get(&context->txn->services, slice_of(s->meta.id)) : NULL;

		if (!now || labels_get(&r->changes, name))
			continue;
		const int resumes =
			context->is_batch && settled_one_off_find_unfinished(context->state, s);

		if (resumes || asks_for_run(s, now))
			r->changes = labels_with(context->arena, &r->changes, name, "restarted");
	}
}

/* Makes r the revision after `last`, or a new version of `last` if both belong to one deploy. */
static void follow_revision(const struct call *c, const struct revision *last, bool is_repetition,
			    struct revision *r)
{
	const struct api_context *context = c->turn;

	if (state_level(context->state) >= REVISIONS_BEGAN_LEVEL)
		r->began_at = revisions_began_at(last);
	for (uint32_t i = 0; i < last->spared.count; i++)
		if (!ends_exemption(c, r, last->spared.items[i]))
			r->spared = strings_with(context->arena, &r->spared, last->spared.items[i]);
	if (continues_deploy(last, r)) {
		const struct labels added = r->changes;

		r->meta = last->meta;
		r->number = last->number;
		r->changes = last->changes;
		for (uint32_t i = 0; i < added.count; i++)
			r->changes = labels_with(context->arena, &r->changes, added.items[i].key,
						 added.items[i].value);
		r->base = last->base;
		for (uint32_t i = 0; i < last->excused.count; i++)
			if (!labels_get(&added, last->excused.items[i]))
				r->excused = strings_with(context->arena, &r->excused,
							  last->excused.items[i]);
		return;
	}
	release_scope_set(context, last, is_repetition, r);
	struct revision closed = rollout_status_close(context, last);

	/* A user who rolls back an unfinished rollout does not want to return to it, so it must not
	 * count as a success. */
	if (r->restores && last->outcome != REVISION_SUCCEEDED &&
	    closed.outcome == REVISION_SUCCEEDED)
		closed.outcome = REVISION_SUPERSEDED;
	closed.has_started &= !r->restores;
	txn_put(context->txn, OBJECT_REVISION, &closed);
	r->number = last->number + 1;
	const int is_good = closed.outcome == REVISION_SUCCEEDED;

	if (r->number > REVISIONS_KEPT)
		remove_revisions(
			context, r,
			is_good ? NULL : revisions_before(context->state, last, REVISION_SUCCEEDED),
			is_good && !closed.is_baking ? NULL :
						       revisions_stable(context->state, last));
}

int revision_log_check_origin(struct call *c)
{
	const char *commit = query_text(c, "commit");

	if (strlen(commit) > PROVENANCE_COMMIT_MAX || commit[strspn(commit, "0123456789abcdef")])
		fail(c, 400, "commit \"%.*s\": must be the id that 'git rev-parse HEAD' prints",
		     SLICE_SHOWN(slice_of(commit)));
	else if (strlen(query_text(c, "message")) > PROVENANCE_NOTE_MAX)
		fail(c, 400, "the message has more than %d bytes: shorten it", PROVENANCE_NOTE_MAX);
	else
		return 0;
	return -1;
}

/* Returns true if the new revision takes its git commit and message from the request. A rollback
 * instead keeps the commit of the revision that it restores. */
static bool takes_origin(const struct api_context *context)
{
	return context->is_batch && !context->rollback;
}

static struct provenance read_origin(struct call *c)
{
	const char *commit = query_text(c, "commit"), *note = query_text(c, "message");

	return (struct provenance){ .commit = *commit ? commit : NULL,
				    .is_modified = *commit && http_query_bool(c->query, "modified"),
				    .note = *note ? note : NULL };
}

/* Returns a sentence about a route that worked before revision r and no longer does, or NULL. r may
 * be NULL. */
static const char *find_ended_route(const struct api_context *context, const struct revision *r)
{
	if (!r)
		return NULL;
	return route_faults_find_ended(context->arena, context->state,
				       deploy_routes_records(context), r->stack, &r->routes);
}

/* Returns a revision with what the request itself describes, numbered as the stack's first. */
static struct revision begin_revision(struct call *c, const char *stack)
{
	const struct api_context *context = c->turn;
	const char *by = query_text(c, "by");
	struct revision r = context->rollback ? *context->rollback : (struct revision){};

	r.stack = stack;
	r.number = 1;
	r.by = arena_printf(context->arena, "%.*s", SLICE_SHOWN(slice_of(by)));
	/* Any client may claim a name. If the connection shows another, the revision has both. */
	if (c->author.via != AUTHOR_UNKNOWN && !author_is_person(c->author.name, by))
		r.author = c->author.name;
	if (takes_origin(context))
		r.origin = read_origin(c);
	r.rolls_back |= !r.restores && http_query_bool(c->query, "rollback-on-failure");
	r.only_images = *query_text(c, "only") != '\0';
	r.extended_at = context->is_batch ? 0 : context->wall_ns;
	r.captures = 1;
	return r;
}

/* Returns true if the request needs a revision, even if no release file has changed. last may be
 * NULL. routes: the value of ?routes. */
static bool needs_revision(const struct call *c, const struct revision *last,
			   const struct revision *r, const char *routes)
{
	if (r->changes.count || r->restores)
		return true;
	if (!last)
		return false;
	/* The same deploy again, after a failure or a rollback, needs an outcome of its own. */
	if (is_followed(c, r) && (last->outcome != REVISION_SUCCEEDED || last->spared.count))
		return true;
	/* With ?routes, the client keeps or gives up a route that the last revision has broken. */
	return *routes && find_ended_route(c->turn, last);
}

static bool has_same_files(const struct revision *a, const struct revision *b)
{
	for (uint32_t i = 0; i < a->files.count; i++)
		if (!labels_get(&b->files, a->files.items[i].key))
			return false;
	return a->files.count == b->files.count;
}

/* Continues the revision `last` after `down && up` of the same files. That is not a new release,
 * but the revision must record the services again, because they have new ids. */
static void resume_revision(const struct api_context *context, const struct revision *last,
			    const struct revision *r)
{
	struct revision resumed = *last;

	resumed.files = r->files;
	resumed.spared.count = 0;
	resumed.captures = 1;
	txn_put(context->txn, OBJECT_REVISION, &resumed);
}

/* Adds a revision of the stack to the transaction if the request needs one. Returns its number, or
 * 0. */
static uint64_t record_release(struct call *c, const char *stack, const struct revision *last)
{
	const struct api_context *context = c->turn;
	struct revision r = begin_revision(c, stack);

	if (last && !revisions_has_services(context->state, stack) && !r.restores &&
	    down_history_is_foreign(context, last)) {
		down_history_end(context, stack);
		/* do not reuse a removed revision's id in the same transaction */
		r.number = last->number + 1;
		last = nullptr;
	}
	describe_transaction(c, last, &r);
	describe_new_attempts(c, last, &r);
	const char *routes = context->is_batch ? query_text(c, "routes") : "";
	const char *synced = context->is_batch && !r.only_images ? query_text(c, "files") : "";
	const bool changes_files = wanted_files_revise(
		context->arena, context->state, &context->txn->services, slice_of(synced), &r);
	const bool is_repetition =
		last && !changes_files && release_scope_is_repetition(context, last, &r);

	if (last && context->is_resumed && !r.restores && last->outcome == REVISION_SUCCEEDED &&
	    has_same_files(last, &r)) {
		resume_revision(context, last, &r);
		return 0;
	}
	if (is_repetition && is_followed(c, &r))
		release_scope_add_repeated(context, last, &r);
	if (!changes_files && !needs_revision(c, last, &r, routes))
		return 0;
	/* With ?routes=keep, the routes that the last revision expected to work are still expected
	 * to, even if a failed release has broken them. */
	if (last && strcmp(routes, "keep") == 0)
		r.routes = route_faults_add_working(context->arena, context->state,
						    deploy_routes_records(context), stack,
						    last->routes);
	if (last)
		follow_revision(c, last, is_repetition, &r);
	r.meta.id = revisions_id(context->arena, stack, r.number);
	txn_put(context->txn, OBJECT_REVISION, &r);
	return r.number;
}

/* Updates the stack's history for the request's changes. Returns the new revision's number, or
 * 0. */
static uint64_t record_stack(struct call *c, const char *stack)
{
	const struct api_context *context = c->turn;
	const struct revision *last = revisions_newest(context->state, stack);
	const bool had_services = revisions_has_services(context->state, stack);
	const bool has_services = has_services_left(context, stack);

	if (http_query_bool(c->query, "interim")) {
		if (last && had_services)
			down_history_keep(context, last, !has_services);
		return 0;
	}
	if (has_services)
		return record_release(c, stack, last);
	/* As in `stack rm`, the history ends with the last service. */
	if (had_services)
		down_history_end(context, stack);
	return 0;
}

static void add_stack_name(struct arena *a, struct strings *stacks, const char *stack)
{
	if (stack && *stack && !strings_have(stacks, stack))
		*stacks = strings_with(a, stacks, stack);
}

void revision_log_record(struct call *c)
{
	struct api_context *context = c->turn;
	struct strings stacks = { 0 };
	uint64_t number = 0;

	if (context->is_batch) /* a batch may need a revision even if it changes no service */
		add_stack_name(context->arena, &stacks, c->ref ? c->ref : query_text(c, "stack"));
	for (struct map_entry *e = map_first(&context->txn->services); e; e = map_next(e)) {
		add_stack_name(context->arena, &stacks, revisions_stack_of(e->value));
		add_stack_name(context->arena, &stacks,
			       revisions_stack_of(state_service(context->state, e->key.data)));
	}
	for (uint32_t i = 0;
	     i < stacks.count && context->txn->count + REVISIONS_KEPT < TXN_CHANGES_MAX; i++)
		number = record_stack(c, stacks.items[i]);
	if (!number || !context->is_batch || stacks.count != 1)
		return;
	c->deed.detail = arena_printf(context->arena, "revision %ju", number);
	if (context->rollback)
		c->deed.detail = arena_printf(context->arena, "%s restores %ju", c->deed.detail,
					      context->rollback->restores);
	const char *noted = takes_origin(context) ? "\"Noted\":true," : "\"Noted\":false,";

	context->reply_body =
		slice_of(arena_printf(context->arena, "{\"Revision\":%ju,%s%.*s", number,
				      *query_text(c, "message") ? noted : "",
				      SLICE_ARGS(slice_skip(context->reply_body, 1))));
}

const struct revision *revision_log_find_newest(struct call *c)
{
	const struct revision *newest = revisions_newest(c->turn->state, c->ref);

	if (scope_check(c, c->ref) < 0)
		return NULL;
	if (!newest)
		fail(c, 404, "project or stack %s not found: see 'swarmbox stack ls'", c->ref);
	return newest;
}

const struct revision *revision_log_find_target(const struct state *s,
						const struct revision *newest)
{
	const struct revision *good = revisions_before(s, newest, REVISION_SUCCEEDED);
	const struct revision *open = revisions_before(s, newest, REVISION_SUPERSEDED);

	/* After a rollback that has not failed, there is no default target, because it could be the
	 * release that the rollback has undone. */
	if (newest->restores && newest->outcome != REVISION_FAILED)
		return nullptr;
	if (!good || !open)
		return good ? good : open;
	/* If an automatic rollback to a revision that had only started has failed too, go further
	 * back, to the last successful revision. */
	if (newest->rolls_back && newest->restores)
		return good;
	/* `compose up -d` returns before the monitor period ends, so a user may mean a revision
	 * that has only started. */
	return open->number > good->number && open->has_started ? open : good;
}

struct strings revision_log_list_skips(struct arena *a, const struct state *s,
				       const struct revision *newest)
{
	struct strings all = { 0 };

	for (const struct revision *r = revision_log_find_target(s, newest); r && r != newest;) {
		const uint64_t first = r->number + 1;

		r = revisions_next(s, r->stack, r->number);
		const char *why = r->outcome == REVISION_FAILED ?
					  arena_printf(a, "has failed: %.200s", r->message) :
					  "was superseded before its monitoring period ended";

		if (r->number > first)
			all = strings_with(
				a, &all,
				arena_printf(
					a,
					"the rollback skips all between revisions %ju and %ju: "
					"the history no longer has them",
					first - 1, r->number));
		if (r != newest)
			all = strings_with(a, &all,
					   arena_printf(a,
							"the rollback skips revision %ju, which %s",
							r->number, why));
	}
	return all;
}

/* Appends the JSON members that the API's answer has only for the newest revision. */
static void add_newest_members(const struct api_context *context, const struct revision *r,
			       struct body *b)
{
	const struct strings skips =
		r->rolls_back && r->base ?
			(struct strings){} :
			revision_log_list_skips(context->arena, context->state, r);
	const char *ended = find_ended_route(context, r);

	if (skips.count) {
		buf_add_str(&b->text, ",\"Skips\":");
		json_begin(&b->w, &b->text);
		json_write_strings(&b->w, skips.items, skips.count);
	}
	if (ended) {
		buf_add_str(&b->text, ",\"EndedRoute\":");
		json_begin(&b->w, &b->text);
		json_write_str(&b->w, ended);
	}
}

enum api_outcome revision_log_list(struct call *c)
{
	struct body b, images;

	if (!revision_log_find_newest(c))
		return API_REPLIED;
	body_begin(&b);
	json_open_array(&b.w);
	for (const struct revision *r = revisions_next(c->turn->state, c->ref, 0); r;
	     r = revisions_next(c->turn->state, c->ref, r->number)) {
		const struct service *all = r->services.items;
		struct revision shown = *r;

		if (r->outcome == REVISION_DEPLOYING)
			shown.message = rollout_status_wait(c->turn, r);
		body_begin(&images);
		buf_add_str(&images.text, "\"Images\":");
		json_open_object(&images.w);
		for (uint32_t i = 0; i < r->services.count; i++)
			json_put_str(&images.w, all[i].spec.name, difference_image(&all[i]));
		json_close_object(&images.w);
		if (!revisions_next(c->turn->state, c->ref, r->number))
			add_newest_members(c->turn, r, &images);
		body_object(&b, &revisions_table, &shown, buf_slice(&images.text));
		buf_done(&images.text);
	}
	json_close_array(&b.w);
	return body_send(c, 200, &b);
}
