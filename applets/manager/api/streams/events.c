/*
 * /events (Engine API: SystemEvents): one line of JSON for each change of the state. Every manager
 * writes the lines from the log entries that it applies, so a stream outlives the leader. The
 * daemon adds the engine's events (applets/daemon/api/event_merge.c). Implements the events part of
 * api.h and private.h.
 *
 * Easy to get wrong: a stream must not skip an event. A stream that cannot be complete breaks, and
 * its client lists the objects again. The past (?since=) has no such guarantee, as in Docker.
 */
#include <string.h>
#include "applets/manager/api/streams/node_stream.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/scope.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/payload.h"

enum {
	LISTENERS_MAX = 256,	/* each may need an effect in every step */
	WAITING_MAX = 1 << 20,	/* bytes of one step's events: several full transactions */
	NAME_SHOWN = 255,	/* a node chooses its own name, and must not fill WAITING_MAX */
	FACTS = 5,
	RESTARTS = 3, EXIT_CODE = 4,	/* among the facts of a task */
};

struct listener {
	struct address request;
	struct asker asker;
	struct arena arena;	/* owns the filters */
	struct filters filters;
	int64_t since_ns, until_ns;
	uint64_t end_ms;	/* 0: never */
	int wants_tasks;
	struct buf waiting;	/* lines to send; `failed`: some are lost */
};

/* What events say about an object. */
struct summary {
	const char *name;	/* NULL: for users, the object does not exist */
	const char *facts[FACTS];
};

static const char *const fact_names[OBJECT_KINDS][FACTS] = {
	[OBJECT_NODE] = { "availability", "role", "state" },
	[OBJECT_SERVICE] = { "image", "replicas", "updatestate" },
	[OBJECT_TASK] = { "state", "desiredstate", "container", "restarts", "exitcode" },
};

/* ---- from changes to lines ---- */

static struct summary summarise_service(struct arena *a, const struct service *s)
{
	const struct container_spec *container = s->spec.task_template.container_spec;
	const struct replicated_mode *mode = s->spec.mode.replicated;

	return (struct summary){ s->spec.name, {
		container ? container->image : NULL,
		mode && mode->replicas ?
			arena_printf(a, "%llu", (unsigned long long)*mode->replicas) : NULL,
		s->update_status ? update_state_names[s->update_status->state] : NULL } };
}

static struct summary summarise_task(struct arena *a, const struct task *t)
{
	const struct task_run *run = t->status.run;

	return (struct summary){ task_name(a, t), {
		task_state_names[t->status.state], task_state_names[task_shown_desire(t)],
		run ? container_state_word(t) : NULL,
		run && run->restarts ? arena_printf(a, "%ju", run->restarts) : NULL,
		run && run->ended_at ?
			arena_printf(a, "%jd", container_state_last_exit(t)) : NULL } };
}

static struct summary summarise_object(struct arena *a, enum object_kind kind, const void *object)
{
	const struct node *n = object;

	if (!object || is_going(kind, object))
		return (struct summary){ .name = NULL };
	switch ((int)kind) {
	case OBJECT_NODE:
		return (struct summary){ n->description.hostname ? n->description.hostname : "", {
			availability_names[n->spec.availability], role_names[n->spec.role],
			node_state_names[n->status.state] } };
	case OBJECT_SERVICE:
		return summarise_service(a, object);
	case OBJECT_TASK:
		return summarise_task(a, object);
	case OBJECT_NETWORK:
		return (struct summary){ .name = ((const struct network *)object)->spec.name };
	}
	return (struct summary){ .name = ((const struct payload *)object)->spec.name };
}

/* Writes nothing if users do not see the change. */
static void write_swarm_event(struct arena *a, const struct change *c, struct body *b)
{
	struct summary old = summarise_object(a, c->kind, c->old);
	struct summary now = summarise_object(a, c->kind, c->object);
	struct json_writer *w = &b->w;

	if (!old.name && !now.name)
		return;
	json_open_object(w);
	json_put_str(w, "Type", object_kind_names[c->kind]);
	json_put_str(w, "Action", !old.name ? "create" : now.name ? "update" : "remove");
	json_put_object(w, "Actor");
	json_put_str(w, "ID", c->id);
	json_put_object(w, "Attributes");
	json_put_str(w, "name",
		     arena_printf(a, "%.*s", NAME_SHOWN, now.name ? now.name : old.name));
	if (c->kind == OBJECT_TASK) {
		json_put_str(w, "service", c->service_id);
		json_put_str(w, "node", c->node_id);
		/* Each restart names its exit status, also a repeated one. */
		if (!slice_equal(slice_of(old.facts[RESTARTS]), slice_of(now.facts[RESTARTS])))
			old.facts[EXIT_CODE] = NULL;
	}
	for (int i = 0; old.name && i < FACTS; i++) {
		const char *fact = fact_names[c->kind][i];

		if (!now.facts[i] || slice_is(slice_of(old.facts[i]), now.facts[i]))
			continue;
		json_put_str(w, arena_printf(a, "%s.new", fact), now.facts[i]);
		if (old.facts[i])
			json_put_str(w, arena_printf(a, "%s.old", fact), old.facts[i]);
	}
	json_close_object(w);
	json_close_object(w);
	json_put_str(w, "scope", "swarm");
	json_put_i64(w, "time", c->time_ns / SECOND_NS);
	json_put_i64(w, "timeNano", c->time_ns);
	json_close_object(w);
	buf_add_char(&b->text, '\n');
}

/* ---- from lines to listeners ---- */

/* As in Docker, a filter that names an object matches the start of any actor's id or name. */
static int wants_event(struct arena *a, const struct listener *l, const struct json *event)
{
	static const char *const nouns[] = { "config", "container", "daemon", "image", "network",
					     "node", "plugin", "secret", "service", "volume" };
	const struct json *actor = json_get(event, "Actor");
	const struct json *attributes = json_get(actor, "Attributes");
	const char *id = json_text(a, actor, "ID"), *name = json_text(a, attributes, "name");
	const struct filters *f = &l->filters;
	struct labels labels = { NULL, 0 };
	int64_t ns;

	for (size_t i = 0; i < sizeof(nouns) / sizeof(nouns[0]); i++) {
		if (!filters_prefix(f, nouns[i], id) && !filters_prefix(f, nouns[i], name))
			return 0;
	}
	for (const struct json *m = json_first(attributes); m && filters_have(f, "label");
	     m = json_next(m))
		labels = labels_with(a, &labels, arena_str(a, json_key(m)),
				     arena_str(a, json_string(m)));
	return json_to_i64(json_get(event, "timeNano"), &ns) == 0 && ns >= l->since_ns &&
	       (!l->until_ns || ns <= l->until_ns) && filters_exact(f, "scope", "swarm") &&
	       filters_exact(f, "type", json_text(a, event, "Type")) &&
	       filters_exact(f, "event", json_text(a, event, "Action")) &&
	       filters_labels(f, "label", &labels);
}

static char *copy_event_text(struct slice text)
{
	char *copy = mem_new(text.len + 1);

	return text.len ? memcpy(copy, text.data, text.len) : copy;
}

static void forget_event(struct kept_event *e)
{
	mem_free(e->line);
	mem_free(e->stack);
	*e = (struct kept_event){ NULL, NULL };
}

static void keep_event(struct events *all, const struct change *c, struct slice line)
{
	struct kept_event *e = &all->recent[all->count++ % EVENTS_KEPT];
	const void *object = c->object ? c->object : c->old;

	forget_event(e);
	e->line = copy_event_text(line);
	if (c->kind != OBJECT_NODE)
		e->stack = copy_event_text(slice_of(scope_stack_of(NULL, c->kind, object)));
}

void api_changed(struct api *api, const struct change *change)
{
	struct events *all = &api->events;
	int is_task = change->kind == OBJECT_TASK;
	const struct json *event = NULL;
	struct arena a;
	struct body b;

	/* Events of the type "volume" are the engine's. */
	if (change->kind == OBJECT_CLUSTER || change->kind == OBJECT_VOLUME ||
	    change->kind == OBJECT_REVISION || change->kind == OBJECT_REPOSITORY ||
	    change->kind == OBJECT_PROJECT || (is_task && !all->task_listeners))
		return;
	arena_init(&a);
	body_begin(&b);
	write_swarm_event(&a, change, &b);
	if (b.text.len && !is_task)
		keep_event(all, change, buf_slice(&b.text));
	if (all->listeners.count)	/* no text gives no event */
		(void)json_parse(&a, buf_slice(&b.text), &event, NULL);
	for (struct map_entry *e = map_first(&all->listeners); e && event; e = map_next(e)) {
		struct listener *l = e->value;

		if ((is_task && !l->wants_tasks) || !wants_event(&a, l, event))
			continue;
		buf_add_slice(&l->waiting, buf_slice(&b.text));
		all->due_ms = 1;
	}
	buf_done(&b.text);
	arena_done(&a);
}

void events_gone(struct events *all, struct address request)
{
	struct listener *l = map_remove(&all->listeners, address_key(&request));

	if (!l)
		return;
	all->task_listeners -= l->wants_tasks;
	arena_done(&l->arena);
	buf_done(&l->waiting);
	mem_free(l);
}

void events_skipped(struct events *all)
{
	for (struct map_entry *e = map_first(&all->listeners); e; e = map_next(e)) {
		((struct listener *)e->value)->waiting.failed = ERR_LIMIT;
		all->due_ms = 1;
	}
}

void events_done(struct events *all)
{
	while (all->listeners.count)
		events_gone(all, ((struct listener *)map_first(&all->listeners)->value)->request);
	for (int i = 0; i < EVENTS_KEPT; i++)
		forget_event(&all->recent[i]);
}

void events_send(struct events *all, struct api_context *turn)
{
	struct map_entry *next;

	if (!all->due_ms || all->due_ms > turn->now_ms || effects_room(turn->fx) < EFFECTS_MAX / 4)
		return;
	all->due_ms = 0;
	for (struct map_entry *e = map_first(&all->listeners); e; e = next) {
		struct listener *l = e->value;
		int broken = l->waiting.failed != 0;
		int more = !broken && (!l->end_ms || l->end_ms > turn->now_ms);

		next = map_next(e);
		if (l->waiting.len || !more)
			reply_piece(turn->fx, l->request, buf_slice(&l->waiting), more)->broken =
				broken;
		buf_done(&l->waiting);
		if (!more)
			events_gone(all, l->request);
		else if (l->end_ms && (!all->due_ms || l->end_ms < all->due_ms))
			all->due_ms = l->end_ms;
	}
}

/* ---- the request ---- */

/* Reads Unix seconds with an optional fraction; "0" gives 1 ns, and no value 0. Returns 0, or -1
 * after replying with an error. */
static int read_event_time(struct call *c, const char *name, int64_t *ns)
{
	const char *text = query_text(c, name);

	if (*text && slice_to_fixed(slice_of(text), 9, ns) < 0) {
		fail(c, 400, "invalid value for \"%s\": \"%s\" is not a Unix time", name, text);
		return -1;
	}
	if (*text && *ns <= 0)
		*ns = 1;
	return 0;
}

/* Returns 1 if events of the engine may pass the filters. */
static int wants_engine(const struct filters *f)
{
	static const char *types[] = { "config", "node", "secret", "service", "task" };
	const struct strings ours = { types, sizeof(types) / sizeof(types[0]) };
	int wants = !filters_have(f, "type");

	for (uint32_t i = 0; i < f->count; i++)
		wants |= !strcmp(f->items[i].key, "type") &&
			!strings_have(&ours, f->items[i].value);
	return wants && filters_exact(f, "scope", "local");
}

static void add_recent_events(struct arena *a, const struct events *all, struct listener *l)
{
	for (uint64_t i = 0; i < EVENTS_KEPT; i++) {
		struct slice line = slice_of(all->recent[(all->count + i) % EVENTS_KEPT].line);
		const struct json *event;

		if (line.len && json_parse(a, line, &event, NULL) == 0 && wants_event(a, l, event))
			buf_add_slice(&l->waiting, line);
	}
}

void events_write_recent(const struct events *all, const struct strings *stacks, struct buf *out)
{
	for (uint64_t i = 0; i < EVENTS_KEPT; i++) {
		const struct kept_event *e = &all->recent[(all->count + i) % EVENTS_KEPT];

		if (!e->stack || scope_allows(stacks, e->stack))
			buf_add_slice(out, slice_of(e->line));
	}
}

enum api_outcome events_listen(struct call *c)
{
	struct events *all = &c->api->events;
	struct api_context *turn = c->turn;
	struct quota share = { .asker = node_stream_asker(query_text(c, "asker")) };
	int64_t since_ns = 0, until_ns = 0;
	struct listener *l;
	struct filters f;

	if (!turn->state)
		return ask_engine_instead(c);
	if (read_event_time(c, "since", &since_ns) < 0 ||
	    read_event_time(c, "until", &until_ns) < 0 || filters_read(c, NULL, &f) < 0)
		return API_REPLIED;
	if (until_ns && until_ns < since_ns)
		return fail(c, 400, "`since` time (%s) cannot be after `until` time (%s)",
			    query_text(c, "since"), query_text(c, "until"));
	for (struct map_entry *e = map_first(&all->listeners); e; e = map_next(e))
		quota_count(&share, ((const struct listener *)e->value)->asker);
	if (!quota_has_room(&share, LISTENERS_MAX))
		return fail(c, 503, "%u event streams are open: end one first", share.taken);
	l = mem_new(sizeof(*l));
	*l = (struct listener){ .request = c->from, .since_ns = since_ns, .until_ns = until_ns };
	l->asker = share.asker;
	arena_init(&l->arena);
	buf_init(&l->waiting, WAITING_MAX);
	l->filters = filters_copy(&l->arena, &f);
	l->wants_tasks = filters_have(&f, "type") && filters_exact(&f, "type", "task");
	if (until_ns)
		l->end_ms = until_ns <= turn->clock_ns ? 1 :
			turn->now_ms + (uint64_t)((until_ns - turn->clock_ns) / MS_NS) + 1;
	if (since_ns || until_ns)
		add_recent_events(turn->arena, all, l);
	else if (!turn->ready)	/* this manager is about to apply its old entries again */
		l->since_ns = turn->clock_ns;
	effects_add(turn->fx, EFFECT_REPLY)->reply = (struct effect_reply){
		.to = c->from, .status = wants_engine(&f) ? API_ALL_EVENTS : API_SWARM_EVENTS,
		.body = arena_copy(&turn->fx->arena, buf_slice(&l->waiting)), .more = 1 };
	if (!l->waiting.failed)		/* else events_send breaks the stream */
		buf_done(&l->waiting);
	map_set(&all->listeners, address_key(&c->from), l);
	all->task_listeners += l->wants_tasks;
	all->due_ms = 1;
	return API_REPLIED;
}
