/* Implements audit.h. */
#include "applets/manager/api/audit.h"
#include <string.h>
#include "applets/manager/api/audit_outcomes.h"
#include "applets/manager/api/scope.h"
#include "base/timefmt.h"
#include "applets/lib/model/payload.h"

#define REPEATED_NS (3600 * SECOND_NS)

/* ---- entries ---- */

const char *audit_name_of(struct arena *a, enum object_kind kind, const void *object)
{
	if (kind == OBJECT_NODE)
		return monitor_node_name(object);
	return kind == OBJECT_TASK ? task_name(a, object) : scope_name_of(kind, object);
}

void audit_about(struct call *c, enum object_kind kind, const void *object)
{
	if (!c->deed.action || c->deed.object)
		return;
	c->deed.object = audit_name_of(c->turn->arena, kind, object);
	c->deed.stack = scope_stack_of(c->turn->state, kind, object);
}

void audit_add_detail(struct call *c, const char *name)
{
	const char *known = c->deed.detail;

	if (slice_of(known).len < AUDIT_TEXT_MAX)
		c->deed.detail = known ? arena_printf(c->turn->arena, "%s, %s", known, name) : name;
}

void audit_add_labels(struct call *c, const struct labels *old, const struct labels *now)
{
	for (uint32_t i = 0; i < now->count; i++) {
		const char *before = labels_get(old, now->items[i].key);

		if (!before || strcmp(before, now->items[i].value) != 0)
			audit_add_detail(c, now->items[i].key);
	}
	for (uint32_t i = 0; i < old->count; i++)
		if (!labels_get(now, old->items[i].key))
			audit_add_detail(c, old->items[i].key);
}

static const struct audit_entry *make_entry(const struct call *c, const char *result)
{
	struct arena *a = c->turn->arena;
	struct audit_entry *entry = arena_new(a, sizeof(*entry));
	const struct deed *d = &c->deed;
	const char *const texts[AUDIT_TEXTS] = {
		[AUDIT_VIA] = author_via_names[c->author.via],
		[AUDIT_AUTHOR] = c->author.name,
		[AUDIT_CLAIMED] = c->author.claimed,
		[AUDIT_ACTION] = d->action,
		[AUDIT_OBJECT] = d->object,
		[AUDIT_STACK] = d->stack,
		[AUDIT_RESULT] = slice_of(d->detail).len ?
					 arena_printf(a, "%s: %s", result, d->detail) :
					 result,
	};

	entry->time_ns = c->turn->wall_ns;
	for (int i = 0; i < AUDIT_TEXTS; i++)
		entry->texts[i] = arena_str(a, slice_head_utf8(slice_of(texts[i]), AUDIT_TEXT_MAX));
	return entry;
}

static const char *describe_entry(struct arena *a, const struct audit_entry *entry)
{
	const char *const *t = entry->texts;

	return arena_printf(a, "%s %s: %s%s%s: %s", t[AUDIT_VIA],
			    author_describe(a, t[AUDIT_AUTHOR], t[AUDIT_CLAIMED]), t[AUDIT_ACTION],
			    *t[AUDIT_OBJECT] ? " " : "", t[AUDIT_OBJECT], t[AUDIT_RESULT]);
}

void audit_print(struct effects *fx, struct arena *a, const struct audit_entry *entry)
{
	if (fx->log_level < LOG_INFO)
		return;
	const char *line = arena_printf(&fx->arena, "audit: %s", describe_entry(a, entry));

	effects_add(fx, EFFECT_LOG)->log =
		(struct effect_log){ LOG_INFO, LOG_KIND_UNLIMITED, slice_of(line) };
}

void audit_mention(struct call *c, const char *result)
{
	effects_log(c->turn->fx, LOG_INFO, "audit: %s",
		    describe_entry(c->turn->arena, make_entry(c, result)));
}

/* A node outside a swarm has no audit log. */
static bool has_audit_log(const struct api_context *context)
{
	return context->state != NULL;
}

void audit_change(struct call *c)
{
	struct api_context *context = c->turn;
	const int goes_on = context->reply_status == 202 ||
			    audit_outcomes_follow(c->deed.action, c->deed.detail);
	const int is_done = !goes_on && has_audit_log(context);
	const struct audit_entry *entry = make_entry(c, is_done ? "done" : "accepted");

	if (has_audit_log(context))
		txn_add_audit(context->txn, entry);
	else
		audit_print(context->fx, context->arena, entry);
}

bool audit_admit(struct call *c, const char *result)
{
	struct api_context *context = c->turn;

	if (context->recording == RECORDING_DONE)
		return true;
	context->audit = make_entry(c, result);
	if (context->recording == RECORDING_DUE && has_audit_log(context))
		return false;
	audit_print(context->fx, context->arena, context->audit);
	return true;
}

bool audit_is_repeated(const struct call *c)
{
	const struct audit_log *log = &c->turn->state->audit;
	const struct audit_entry *own = make_entry(c, "");

	for (uint64_t n = log->last; n >= audit_log_first(log); n--) {
		const struct audit_entry e = audit_log_at(log, n);
		int same = 0;

		if (e.time_ns < own->time_ns - REPEATED_NS)
			break;
		while (same < AUDIT_RESULT && strcmp(e.texts[same], own->texts[same]) == 0)
			same++;
		if (same == AUDIT_RESULT)
			return true;
	}
	return false;
}

enum api_outcome audit_note(struct call *c)
{
	const char *id = query_text(c, "object");
	const enum object_kind kind = state_task(c->turn->state, id) ? OBJECT_TASK : OBJECT_VOLUME;
	const void *object = state_find(c->turn->state, kind, id);

	c->deed.action = query_text(c, "do");
	if (object)
		audit_about(c, kind, object);
	if (!audit_admit(c, *id ? "passed to the engine" : "started"))
		return API_RECORD;
	api_applied(c->turn->fx, c->from, &(struct outcome){ .status = 204 });
	return API_REPLIED;
}

/* ---- the list ---- */

struct audit_query {
	struct filters filters;
	struct strings stacks;
	int64_t since_ns, until_ns;
	uint64_t next, end; /* the range of entry numbers still to list; `end` is excluded */
};

static bool has_listed_author(const struct filters *f, const struct audit_entry *e)
{
	for (uint32_t i = 0; i < f->count; i++)
		if (strcmp(f->items[i].key, "author") == 0 &&
		    (author_is_person(e->texts[AUDIT_AUTHOR], f->items[i].value) ||
		     (*f->items[i].value && !strcmp(e->texts[AUDIT_CLAIMED], f->items[i].value))))
			return true;
	return !filters_have(f, "author");
}

static bool is_entry_listed(const struct audit_query *q, const struct audit_entry *e)
{
	const struct filters *f = &q->filters;

	return e->time_ns >= q->since_ns && e->time_ns <= q->until_ns &&
	       scope_allows(&q->stacks, e->texts[AUDIT_STACK]) && has_listed_author(f, e) &&
	       filters_exact(f, "via", e->texts[AUDIT_VIA]) &&
	       filters_within(f, "action", e->texts[AUDIT_ACTION]) &&
	       filters_prefix(f, "object", e->texts[AUDIT_OBJECT]) &&
	       filters_exact(f, "stack", e->texts[AUDIT_STACK]);
}

/* Between two pieces of the answer, the log may drop old entries, or a snapshot may replace it. */
static int write_entries(struct call *c, struct listing *l)
{
	const struct audit_log *log = &c->turn->state->audit;
	struct audit_query *q = l->context;
	char time[TIME_TEXT_MAX];

	if (q->next < audit_log_first(log))
		q->next = audit_log_first(log);
	for (; q->next < q->end && q->next <= log->last; q->next++) {
		const struct audit_entry e = audit_log_at(log, q->next);
		const char *const *t = e.texts;

		if (!listing_has_room(l))
			return 1;
		if (!is_entry_listed(q, &e))
			continue;
		time_format(e.time_ns, time);
		json_printf(&l->body.w,
			    "{'Number':%ju,'Time':%s,'Author':%s,'Via':%s,'Claimed':%s,'Action':%s,"
			    "'Object':%s,'Stack':%s,'Result':%s}",
			    q->next, time, t[AUDIT_AUTHOR], t[AUDIT_VIA], t[AUDIT_CLAIMED],
			    t[AUDIT_ACTION], t[AUDIT_OBJECT], t[AUDIT_STACK], t[AUDIT_RESULT]);
	}
	return 0;
}

/* Reads a numeric query parameter; *value stays unchanged if the parameter is absent. Returns 0, or
 * -1 after replying with an error. */
static int read_audit_number(struct call *c, const char *name, unsigned decimals, int64_t *value)
{
	const struct slice text = slice_of(query_text(c, name));

	if (!text.len || (slice_to_fixed(text, decimals, value) == 0 && *value >= 0))
		return 0;
	fail(c, 400, "%s: \"%.*s\" must be %s", name, SLICE_SHOWN(text),
	     decimals ? "a Unix time" : "a number that is not negative");
	return -1;
}

enum api_outcome audit_list(struct call *c)
{
	static const char *const keys[] = { "action", "author", "object", "stack", "via", NULL };
	const struct audit_log *log = &c->turn->state->audit;
	struct audit_query q = { .stacks = c->author.stacks, .until_ns = INT64_MAX };
	int64_t before = INT64_MAX, tail = INT64_MAX;

	if (filters_read(c, keys, &q.filters) < 0 || read_audit_number(c, "tail", 0, &tail) < 0 ||
	    read_audit_number(c, "before", 0, &before) < 0 ||
	    read_audit_number(c, "since", 9, &q.since_ns) < 0 ||
	    read_audit_number(c, "until", 9, &q.until_ns) < 0)
		return API_REPLIED;
	q.end = (uint64_t)before <= log->last ? (uint64_t)before : log->last + 1;
	for (q.next = tail < AUDIT_KEPT ? q.end : 0; tail && q.next > audit_log_first(log);) {
		const struct audit_entry e = audit_log_at(log, --q.next);

		tail -= is_entry_listed(&q, &e);
	}
	struct listing *l = listing_new(c, write_entries);

	q.filters = filters_copy(&l->arena, &q.filters);
	q.stacks = scope_copy(&l->arena, &q.stacks);
	l->context = memcpy(arena_new(&l->arena, sizeof(q)), &q, sizeof(q));
	l->end = "\n";
	return listing_reply(c, l, SLICE(""));
}
