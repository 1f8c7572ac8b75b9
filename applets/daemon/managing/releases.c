/* Implements releases.h. A struct release is one client's request for new images or a rollback. It
 * always waits for one API call or for its timer, and each function that answers the client also
 * frees it. */
#include "applets/daemon/managing/releases.h"
#include <string.h>
#include "applets/lib/cli/resolve.h"
#include "applets/daemon/host/config.h"
#include "applets/daemon/managing/managing.h"
#include "applets/manager/router/stack_images.h"
#include "base/mem.h"
#include "http/url.h"

enum {
	RELEASE_POLL_MS = 250,
	RELEASE_PARAMETERS_MAX = 64, /* this many images with digests fit into a request's head */
};

struct release_reply {
	struct arena *arena; /* lasts for this reply */
	int status;
	struct slice body;
	const struct json *root; /* may be NULL */
	const char *error;
};

struct release {
	struct releases *all;
	struct api_server *server;
	uint64_t id;
	struct arena arena;
	const char *stack;
	const char *query; /* the query of the request to the managers */
	int is_rollback;
	struct strings images; /* "[SERVICE=]IMAGE": those that are still to be looked up */
	int needs_registry; /* the first of the images must be found in its registry */
	const char *answer; /* the managers' answer to the change */
	uint64_t revision, answered_ms;
	void (*next)(struct release *r, const struct release_reply *reply);
	struct loop_timer timer;
};

void releases_gone(struct releases *all, uint64_t id)
{
	struct release *r = all->managing ? map_remove(&all->open, map_id_key(&id)) : NULL;

	if (!r)
		return;
	engine_client_cancel(&all->api, id);
	loop_timer_clear(all->loop, &r->timer);
	arena_done(&r->arena);
	mem_free(r);
}

/* Answers the client and frees the release. `text` is JSON for status 200, or else a message. */
static void answer_release(struct release *r, int status, const char *text)
{
	const struct http_reply reply = { .status = status,
					  .content_type = SLICE("application/json"),
					  .body = slice_of(text) };
	struct releases *all = r->all;
	const uint64_t id = r->id;

	if (status == 200)
		api_server_reply(r->server, id, &reply);
	else
		daemon_refuse(r->server, id, status, text);
	releases_gone(all, id);
}

/* Calls a route below the stack's path. */
static void call_stack_route(struct release *r, const char *method, const char *rest)
{
	struct arena a;

	arena_init(&a);
	const char *target = arena_printf(&a, "/swarm/stacks/%s/%s", r->stack, rest);

	engine_client_call(&r->all->api,
			   &(struct engine_client_request){ .id = r->id,
							    .method = slice_of(method),
							    .target = slice_of(target),
							    .timeout_ms = CLI_TIMEOUT_MS });
	arena_done(&a);
}

/* ---- the change, and its outcome ---- */

static uint64_t revision_in(const struct json *object, const char *name)
{
	uint64_t number = 0;

	(void)json_to_u64(json_get(object, name), &number); /* absent: 0 */
	return number;
}

static bool is_revision_open(const struct json *revision)
{
	struct slice outcome = json_string(json_get(revision, "Outcome"));

	return slice_is(outcome, "deploying") ||
	       (slice_is(outcome, "failed") && json_is_true(json_get(revision, "RollsBack")));
}

/* Answers with the revision's outcome. `ours` is NULL if later revisions have pushed it out of the
 * history. `undo` is the rollback that followed it, or NULL. */
static void answer_outcome(struct release *r, const struct json *ours, const struct json *undo)
{
	struct arena *a = &r->arena;
	const char *outcome = ours ? json_text(a, ours, "Outcome") : "superseded";
	const char *why = json_text(a, ours, "Message");
	const char *text = arena_printf(a, "revision %ju: %s%s%s", r->revision, outcome,
					*why ? ": " : "", why);
	const int is_good = strcmp(outcome, "succeeded") == 0;

	if (is_good)
		text = arena_printf(a, "{\"Outcome\":\"succeeded\",%s", r->answer + 1);
	else if (undo)
		text = arena_printf(a, "%s; rollback to revision %ju: %s", text,
				    revision_in(undo, "Restores"), json_text(a, undo, "Outcome"));
	answer_release(r, is_good ? 200 : 409, text);
}

static void take_stack_history(struct release *r, const struct release_reply *reply)
{
	const struct json *ours = reply->status == 200 ? json_first(reply->root) : NULL;
	const uint64_t now_ms = loop_now_ms(r->all->loop);
	const int may_elect = reply->status >= 500 && now_ms < r->answered_ms + CLI_TIMEOUT_MS;

	while (ours && revision_in(ours, "Revision") != r->revision)
		ours = json_next(ours);
	const struct json *undo =
		ours && revision_in(json_next(ours), "Restores") ? json_next(ours) : NULL;

	if (reply->status == 200)
		r->answered_ms = now_ms;
	if (may_elect || is_revision_open(ours) || is_revision_open(undo))
		loop_timer_set(r->all->loop, &r->timer, now_ms + RELEASE_POLL_MS);
	else if (reply->status != 200)
		answer_release(r, reply->status, reply->error);
	else
		answer_outcome(r, ours, undo);
}

static void ask_stack_history(struct loop_timer *t)
{
	struct release *r = t->context;

	r->next = take_stack_history;
	call_stack_route(r, "GET", "history");
}

static void take_stack_change(struct release *r, const struct release_reply *reply)
{
	r->revision = revision_in(reply->root, "Revision");
	r->answer = arena_str(&r->arena, reply->body);
	r->answered_ms = loop_now_ms(r->all->loop);
	if (reply->status != 200)
		answer_release(r, reply->status, reply->error);
	else if (!r->revision || http_query_bool(slice_of(r->query), "detach"))
		answer_release(r, 200, r->answer);
	else
		ask_stack_history(&r->timer);
}

/* ---- images ---- */

static void look_up_next_image(struct release *r);

/* Accepts the first pending image and continues with the next. An empty digest keeps the image as
 * the client gave it. */
static void accept_first_image(struct release *r, const char *digest)
{
	const char *image = *r->images.items++;

	r->images.count--;
	if (*digest && !strchr(image, '@'))
		image = arena_printf(&r->arena, "%s@%s", image, digest);
	if (!r->is_rollback)
		r->query = arena_printf(&r->arena, "%s%s", r->query,
					cli_path(&r->arena, "&image=%s", image));
	look_up_next_image(r);
}

static void take_registry_answer(struct release *r, const struct release_reply *reply)
{
	const char *digest = json_text(reply->arena, json_get(reply->root, "Descriptor"), "digest");
	/* Podman lacks this route. Its 404 differs from Docker's: it has a "cause" or is not
	 * JSON. */
	int cannot_ask = reply->status == 404 && (!reply->root || json_get(reply->root, "cause"));
	/* A rollback goes on although the registry refuses the login, because nodes can copy an
	 * image that has already run from each other. */
	int is_locked_out = r->is_rollback && strchr(*r->images.items, '@') &&
			    (reply->status == 401 || reply->status == 403);

	if (*digest || cannot_ask || is_locked_out || !r->needs_registry ||
	    http_query_bool(slice_of(r->query), "force"))
		accept_first_image(r, digest);
	else
		answer_release(r, 409,
			       arena_printf(reply->arena,
					    "cannot get %s from the registry (push it, or force "
					    "the change if the nodes have it): %s",
					    *r->images.items, reply->error));
}

static void ask_image_registry(struct release *r, const char *image)
{
	struct arena *a = &r->arena;
	const char *login = stack_images_find_login(a, manager_state(r->all->managing->manager),
						    r->stack, image);
	const struct engine_client_request call = {
		.id = r->id,
		.method = SLICE("GET"),
		.target = slice_of(arena_printf(a, "/distribution/%s/json", image)),
		.headers = slice_of(login ? arena_printf(a, "X-Registry-Auth: %s\r\n", login) : ""),
		.timeout_ms = RESOLVE_TIMEOUT_MS,
	};

	r->next = take_registry_answer;
	engine_client_call(&r->all->api, &call);
}

/* Looks up the first pending image. Only the image repositories that the stack's services already
 * use are ever queried. */
static void look_up_new_image(struct release *r)
{
	const struct state *state = manager_state(r->all->managing->manager);
	struct arena *a = &r->arena;
	struct errmsg msg = { "" };
	struct labels chosen;
	int status = stack_images_choose(a, state, r->stack,
					 slice_of(cli_path(a, "image=%s", *r->images.items)),
					 &chosen, &msg);

	if (status) {
		answer_release(r, status, msg.text);
		return;
	}
	r->needs_registry = 0;
	for (uint32_t i = 0; i < chosen.count; i++) {
		const struct service *s =
			state_find_name(state, OBJECT_SERVICE, chosen.items[i].key);

		/* Require the registry only if the service's present image has a digest: an image
		 * without one may exist only locally. */
		r->needs_registry |=
			strchr(s->spec.task_template.container_spec->image, '@') != NULL;
	}
	ask_image_registry(r, chosen.items[0].value);
}

static void take_engine_image(struct release *r, const struct release_reply *reply)
{
	if (reply->status == 200)
		accept_first_image(r, "");
	else
		ask_image_registry(r, *r->images.items);
}

/* Looks up the next pending image, or posts the change to the managers if none is left. A rollback
 * asks the local engine first, and needs no registry for an image that the engine has. */
static void look_up_next_image(struct release *r)
{
	struct engine_client_request call = { .id = r->id,
					      .method = SLICE("GET"),
					      .timeout_ms = RESOLVE_LOCAL_MS };

	if (!r->images.count) {
		r->next = take_stack_change;
		call_stack_route(r, "POST",
				 arena_printf(&r->arena, "%s?%s",
					      r->is_rollback ? "rollback" : "images", r->query));
	} else if (r->is_rollback) {
		r->next = take_engine_image;
		call.target =
			slice_of(arena_printf(&r->arena, "/images/%s/json", *r->images.items));
		engine_client_call(&r->all->api, &call);
	} else {
		look_up_new_image(r);
	}
}

/* Collects the images that the rollback must pull. An error of the check is ignored here, because
 * the rollback itself reports it again. */
static void take_rollback_check(struct release *r, const struct release_reply *reply)
{
	for (const struct json *e = json_first(json_get(reply->root, "Pulls")); e; e = json_next(e))
		r->images =
			strings_with(&r->arena, &r->images, arena_str(&r->arena, json_string(e)));
	look_up_next_image(r);
}

/* ---- requests ---- */

/* Reads the request's parameters. Unknown ones are refused, because they could hide a change from
 * the history. Returns 0, or ERR_INVALID with msg. */
static int read_release_form(struct release *r, struct slice form, struct errmsg *msg)
{
	const char *own = r->is_rollback ?
				  "to, from, check, detach, force" :
				  "image, message, rollback-on-failure, skip-failed, detach, force";
	struct arena *a = &r->arena;
	const char *known = arena_printf(
		a, " asker, via, author, claimed, client-level, only-stacks, by, only, %s,", own);
	struct slice name, value;

	for (int i = 0; i < RELEASE_PARAMETERS_MAX; i++) {
		int found = http_query_next(&form, a, &name, &value);

		if (found <= 0)
			return errmsg_set(msg, found, "the form is not correctly percent-encoded");
		if (!strstr(known, arena_printf(a, " %s,", name.data)) ||
		    (!value.len && !slice_is(name, "to")))
			return errmsg_set(msg, ERR_INVALID,
					  "parameter \"%.*s\": must be NAME=VALUE, with one of %s",
					  SLICE_SHOWN(name), own);
		if (slice_is(name, "image"))
			r->images = strings_with(a, &r->images, value.data);
		else
			r->query =
				arena_printf(a, "%s%s", r->query,
					     cli_path(a, "&%s=%s", name.data, arena_str(a, value)));
	}
	return errmsg_set(msg, ERR_INVALID, "too many parameters: set fewer images at once");
}

bool releases_wants(const struct releases *all, const struct event_request *request)
{
	struct slice query = request->target, path = slice_cut(&query, '?'), stack;

	(void)http_path_version(&path); /* only strips the version */
	return all->managing && slice_is(request->method, "POST") &&
	       (http_path_match(path, "/swarm/stacks/{}/images", &stack) ||
		http_path_match(path, "/swarm/stacks/{}/rollback", &stack)) &&
	       !http_query_bool(query, "resolved");
}

void releases_take(struct releases *all, struct api_server *server,
		   const struct event_request *request)
{
	struct slice query = request->target, path = slice_cut(&query, '?');
	struct release *r = mem_new(sizeof(*r));
	struct errmsg msg = { "" };

	*r = (struct release){ all, server, request->id, .query = "resolved=1" };
	r->timer = (struct loop_timer){ .call = ask_stack_history, .context = r };
	arena_init(&r->arena);
	map_set(&all->open, map_id_key(&r->id), r);
	(void)http_path_version(&path); /* only strips the version */
	path = slice_after(path, "/swarm/stacks/");
	r->stack = arena_str(&r->arena, slice_cut(&path, '/'));
	r->is_rollback = slice_is(path, "rollback");
	if (read_release_form(r, query, &msg) < 0 ||
	    read_release_form(r, slice_trim(request->body), &msg) < 0) {
		answer_release(r, 400, msg.text);
	} else if (r->is_rollback && !http_query_bool(slice_of(r->query), "force")) {
		r->needs_registry = 1;
		r->next = take_rollback_check;
		call_stack_route(r, "POST",
				 arena_printf(&r->arena, "rollback?check=1&%s", r->query));
	} else {
		look_up_next_image(r);
	}
}

static void on_release_reply(void *context, uint64_t id, int status, struct slice body,
			     const char *why)
{
	struct releases *all = context;
	struct release *r = map_get(&all->open, map_id_key(&id));
	struct arena a;
	struct release_reply reply = { &a, status ? status : 504, body, NULL, why };

	arena_init(&a);
	(void)json_parse(&a, body, &reply.root, NULL); /* else all members are absent */
	if (status)
		reply.error = cli_error_text(&a, status, body);
	r->next(r, &reply);
	arena_done(&a);
}

void releases_start(struct releases *all, struct loop *loop, struct managing *managing)
{
	all->loop = loop;
	all->managing = managing;
	all->handler = (struct engine_client_handler){ .context = all, .reply = on_release_reply };
	engine_client_init(&all->api, loop, &all->handler, managing->config->api_path);
	map_init(&all->open);
}

void releases_done(struct releases *all)
{
	if (!all->managing)
		return;
	while (all->open.count)
		releases_gone(all, ((struct release *)map_first(&all->open)->value)->id);
	engine_client_done(&all->api);
	map_done(&all->open);
	all->managing = NULL;
}
