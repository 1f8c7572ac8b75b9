/* What a scenario's file can expect: tasks that run, end or wait, updates, nodes, leaders.
 * Implements the events part of scenario.h. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "applets/lib/model/causes.h"
#include "applets/lib/model/payload.h"
#include "scenario.h"

enum { EVENT_TEXT_MAX = 400 };

void scenario_event(struct sim *sim, const char *format, ...)
{
	struct scenario *s = sim->scenario;
	char text[EVENT_TEXT_MAX];
	va_list args;

	if (!s)
		return;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	sim_trace(sim, "event: %s", text);
	if (s->event_count < SCENARIO_EVENTS)
		s->events[s->event_count++] = scenario_readable(s, text);
}

static const struct host *host_of_node(const struct sim *sim, const char *node_id)
{
	for (int i = 0; i < HOSTS && node_id; i++) {
		if (sim->hosts[i].used && strcmp(sim->hosts[i].node_id, node_id) == 0)
			return &sim->hosts[i];
	}
	return NULL;
}

static const char *host_name(const struct sim *sim, const char *node_id)
{
	const struct host *host = host_of_node(sim, node_id);

	return host ? host->name : "a former node";
}

/* A task of a global service has no slot: its host tells it from the others. */
static const char *short_task_name(struct scenario *s, const struct task *t)
{
	return t->slot ? arena_printf(&s->arena, "%s.%llu", t->service_name,
				      (unsigned long long)t->slot) :
			 arena_printf(&s->arena, "%s.%s", t->service_name,
				      host_name(s->sim, t->node_id));
}

static const char *readable_name(struct scenario *s, const char *id)
{
	const struct state *state = &s->sim->checks.shadow;
	const struct host *host = host_of_node(s->sim, id);
	const struct service *service = state_service(state, id);
	const struct task *t = state_task(state, id);

	return host ? host->name : service ? service->spec.name : t ? short_task_name(s, t) : "ID";
}

const char *scenario_readable(struct scenario *s, const char *text)
{
	static const char marks[] = "abcdefghijklmnopqrstuvwxyz0123456789", key[] = "SWMKEY-1-";
	struct buf out;
	const char *result;

	buf_init(&out, SCENARIO_TEXT_MAX);
	while (*text) {
		size_t n = strspn(text, marks);

		if (strncmp(text, key, sizeof(key) - 1) == 0) {
			buf_add_str(&out, "KEY");
			n = strcspn(text, " \n");
		} else if (strncmp(text, "I/O error", strlen("I/O error")) == 0) {
			buf_add_str(&out, "Input/output");	/* musl's words, as glibc's */
			n = strlen("I/O");
		} else if (slice_has_prefix(slice_of(text), "host") && n == strlen("host1") &&
			   text[n] == '-' && strspn(text + n + 1, marks) == strlen("RANDOM")) {
			buf_add(&out, text, n);	/* a writer of backups */
			buf_add_str(&out, "-RANDOM");
			n += strlen("-RANDOM");
		} else if (slice_has_prefix(slice_of(text), "run-") &&
			   strspn(text + n + 1, marks) == strlen("0123456789ab")) {
			buf_add_str(&out, "run-RANDOM");	/* of `compose run` */
			n = strlen("run-0123456789ab");
		} else if (n == ID_LEN) {
			buf_add_str(&out, readable_name(s, arena_printf(&s->arena, "%.*s", ID_LEN,
									text)));
		} else {
			n = n ? n : 1;
			buf_add(&out, text, n);
		}
		text += n;
	}
	result = arena_str(&s->arena, buf_slice(&out));
	buf_done(&out);
	return result;
}

/* Returns 1 if the object had another state when this was last called. */
static int is_news(struct scenario *s, const char *id, int state)
{
	char *now = (char *)s + state + 1;	/* only compared */

	return map_set(&s->seen, slice_of(id), now) != now;
}

static const char *first_line(struct scenario *s, const char *text)
{
	return arena_printf(&s->arena, "%.*s", (int)strcspn(text, "\r\n"), text);
}

/* Returns 1 if the task waits for its volume, for another reason than before. */
static int has_new_wait(struct scenario *s, const struct task *t, const char *err)
{
	struct slice key = slice_of(arena_printf(&s->arena, "wait %s", t->meta.id));
	const char *before;

	if (t->status.state != TASK_PENDING || !(t->status.causes & CAUSE_HOME_AWAITED))
		return 0;
	before = map_set(&s->seen, key, arena_str(&s->arena, slice_of(err)));
	return err && !slice_is(slice_of(before), err);
}

static void observe_task(struct scenario *s, const struct task *t)
{
	const char *err = t->status.err && *t->status.err ? first_line(s, t->status.err) : NULL;
	const char *name = short_task_name(s, t), *host = host_name(s->sim, t->node_id);
	int state = t->status.state, has_new_reason;

	if (state < TASK_RUNNING && !(state == TASK_PENDING && err))
		return;
	has_new_reason = has_new_wait(s, t, err);
	if (!is_news(s, t->meta.id, state) && !has_new_reason)
		return;
	if (state == TASK_PENDING)
		scenario_event(s->sim, "%s waits: %s", name, err);
	else if (state == TASK_RUNNING && task_is_attachment(t))
		scenario_event(s->sim, "%s is in its network, at %s", name,
			       LIST_AT(&t->networks_attachments, struct network_attachment,
				       0)->addresses.items[0]);
	else if (state == TASK_RUNNING)
		scenario_event(s->sim, "%s runs %s on %s", name,
			       t->spec.container_spec->image, host);
	else
		scenario_event(s->sim, "%s ends on %s: %s%s%s", name, host,
			       task_state_names[state], err ? ", " : "", err ? err : "");
}

static void observe_service(struct scenario *s, const struct service *service)
{
	static const char *const texts[] = {
		[UPDATE_UPDATING] = "is being updated",
		[UPDATE_PAUSED] = "is updated no further",
		[UPDATE_COMPLETED] = "is updated",
		[UPDATE_ROLLBACK_STARTED] = "is being rolled back",
		[UPDATE_ROLLBACK_PAUSED] = "is rolled back no further",
		[UPDATE_ROLLBACK_COMPLETED] = "is rolled back",
	};
	int state = service->update_status ? service->update_status->state : UPDATE_NONE;

	if (state != UPDATE_NONE && is_news(s, service->meta.id, state))
		scenario_event(s->sim, "%s %s: %s", service->spec.name, texts[state],
			       service->update_status->message);
}

static void observe_node(struct scenario *s, const struct node *n)
{
	int state = n->status.state;

	if ((state == NODE_READY || state == NODE_DOWN) && is_news(s, n->meta.id, state))
		scenario_event(s->sim, "%s is %s", host_name(s->sim, n->meta.id),
			       state == NODE_READY ? "ready" : "down");
}

static void observe_payload(struct scenario *s, const struct change *change)
{
	const struct payload *p = state_find(&s->sim->checks.shadow, change->kind, change->id);
	const char *replaced = map_get(&s->seen, slice_of(change->id));

	if (p && p->replaced)
		map_set(&s->seen, slice_of(change->id),
			(char *)arena_str(&s->arena, slice_of(p->spec.name)));
	else if (!p && replaced)
		scenario_event(s->sim, "%s loses its old data", replaced);
}

void scenario_changed(struct sim *sim, const struct change *change)
{
	const struct state *state = &sim->checks.shadow;
	const struct service *service = state_service(state, change->id);
	const struct task *task = state_task(state, change->id);
	const struct node *node = state_node(state, change->id);

	if (!sim->scenario)
		return;
	if (change->kind == OBJECT_TASK && task)
		observe_task(sim->scenario, task);
	if (change->kind == OBJECT_SERVICE && service)
		observe_service(sim->scenario, service);
	if (change->kind == OBJECT_NODE && node)
		observe_node(sim->scenario, node);
	if (change->kind == OBJECT_SECRET || change->kind == OBJECT_CONFIG)
		observe_payload(sim->scenario, change);
}

void scenario_keyring(struct host *host, const struct effect_node *x)
{
	struct scenario *s = host->sim->scenario;
	const char *before;
	char *now = "";

	if (!s)
		return;
	for (struct slice rest = x->keyring; rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		now = arena_printf(&s->arena, "%s [%.*s]", now, SLICE_ARGS(line));
	}
	if (x->acme)
		now = arena_printf(&s->arena, "%s and runs acme", now);
	before = map_set(&s->seen, slice_of(arena_printf(&s->arena, "lb %s", host->name)), now);
	if (!slice_is(slice_of(before), now))
		scenario_event(s->sim, "%s gives lb%s", host->name, *now ? now : " no secrets");
}

void scenario_sealed(struct host *host)
{
	struct scenario *s = host->sim->scenario;
	int n = 0;

	if (!s)
		return;
	if (!host->store.lock[0]) {
		scenario_event(s->sim, "%s unlocks its folder", host->name);
		return;
	}
	while (n < SCENARIO_KEYS - 1 && s->keys[n] && strcmp(s->keys[n], host->store.lock) != 0)
		n++;
	if (!s->keys[n])
		s->keys[n] = arena_str(&s->arena, slice_of(host->store.lock));
	scenario_event(s->sim, "%s locks its folder with key %d", host->name, n + 1);
}

static const struct raft_member *member_with(const struct raft_config *c, uint64_t id)
{
	for (uint32_t i = 0; i < c->count; i++) {
		if (c->members[i].id == id)
			return &c->members[i];
	}
	return NULL;
}

static void member_added(struct scenario *s, const struct raft_member *m)
{
	struct host *host = seen_host(s->sim, m->id);
	char key[8];

	if (!host)
		return;
	(void)map_set(&s->members, sim_key(m->id, key), host);
	scenario_event(s->sim, "%s %s", host->name,
		       m->votes ? "votes" : "copies the managers' log");
}

/* A host that lost its log has another raft id by now. */
static void member_removed(struct scenario *s, uint64_t raft_id)
{
	char key[8];
	const struct host *host = map_get(&s->members, sim_key(raft_id, key));

	if (host)
		scenario_event(s->sim, "%s %s", host->name, host->store.raft_id == raft_id ?
			       "stops voting" : "loses its old vote");
}

void scenario_members(struct sim *sim, const struct raft_config *old, const struct raft_config *now)
{
	for (uint32_t i = 0; sim->scenario && i < now->count; i++) {
		const struct raft_member *before = member_with(old, now->members[i].id);

		if (!before || before->votes != now->members[i].votes)
			member_added(sim->scenario, &now->members[i]);
	}
	for (uint32_t i = 0; sim->scenario && i < old->count; i++) {
		if (!member_with(now, old->members[i].id))
			member_removed(sim->scenario, old->members[i].id);
	}
}

void scenario_look(struct sim *sim)
{
	const struct host *leader = sim->scenario ? seen_leader(sim) : NULL;
	const struct raft *r = leader ? manager_raft(leader->manager) : NULL;

	if (!r || !raft_is_ready(r) || sim->scenario->leader == r->id)
		return;
	sim->scenario->leader = r->id;
	/* Which one it is depends on chance. */
	scenario_event(sim, "the swarm has a new leader");
}

int64_t scenario_used(const struct sim *sim, const char *image, uint64_t us)
{
	uint64_t sharers = 0;

	if (!sim->scenario || !sim->scenario->busy_image ||
	    strcmp(sim->scenario->busy_image, image) != 0)
		return 0;
	for (int i = 0; i < HOSTS; i++) {
		for (const struct container *c = sim->hosts[i].engine.containers; c; c = c->next)
			sharers += c->state == RUNNING && strcmp(c->image, image) == 0;
	}
	return (int64_t)(us * sim->scenario->load * 10 / (sharers ? sharers : 1));
}

const struct scenario_image *scenario_end_of(const struct sim *sim, const char *image)
{
	const struct scenario *s = sim->scenario;

	for (int i = 0; s && i < s->image_count; i++) {
		if (strcmp(s->images[i].name, image) == 0)
			return &s->images[i];
	}
	return NULL;
}
