/* Decides which losses of data the operator has permitted. Implements the consent part of
 * private.h.
 *
 * A refused command permits nothing. Neither does a move, or giving up another host's data. */
#include <string.h>
#include "http/url.h"
#include "private.h"

#define VOLUME_ROUTES "/swarm/volumes/"

static void grant_permit(struct judge *j, struct history *h, enum permit permit, uint64_t oldest_us)
{
	struct grant *g = &h->grants[permit];

	if (!g->at_us || oldest_us < g->oldest_us)
		g->oldest_us = oldest_us;
	g->at_us = j->world->now_us;
}

bool consent_is_given(const struct history *h)
{
	for (int permit = 0; permit < PERMITS; permit++) {
		if (h->grants[permit].at_us)
			return true;
	}
	return false;
}

void consent_expire(struct history *h, uint64_t before_us)
{
	for (int permit = 0; permit < PERMITS; permit++) {
		if (h->grants[permit].at_us < before_us)
			h->grants[permit].at_us = 0;
	}
}

/* ---- commands ---- */

/* Returns a bit for each machine that the query's parameter names. */
static unsigned find_named_machines(struct judge *j, struct slice query, const char *key)
{
	struct slice name;
	unsigned named = 0;

	if (http_query_find(query, key, &j->arena, &name) < 0)
		return 0;
	for (int m = 0; m < JUDGE_MACHINES; m++) {
		if (slice_is(name, j->world->machines[m].name) ||
		    slice_is(name, j->world->machines[m].node_id))
			named |= 1U << m;
	}
	return named;
}

/* Returns true if a `forget` or `rm` with this query affects the newest data. */
static bool gives_newest_up(struct judge *j, const struct history *h, struct slice query)
{
	const unsigned node = find_named_machines(j, query, "node");
	const unsigned kept = find_named_machines(j, query, "keep");

	if (http_query_bool(query, "warnings"))
		return false;
	if (!h->is_followed || consent_is_given(h))
		return true; /* the judge does not know which host is the home now */
	if (node)
		return (node & h->holders) != 0;
	return kept != h->holders || h->lost_us;
}

static bool replaces_several(struct slice path)
{
	struct slice project;

	return slice_is(path, "/swarm/offsite/restore") ||
	       http_path_match(path, "/swarm/projects/{}/data", &project);
}

void consent_asked(struct judge *j, uint64_t id, struct slice method, struct slice target)
{
	struct slice path = slice_cut(&target, '?');
	struct command command = { .asked_us = j->world->now_us };

	if (slice_has_prefix(path, VOLUME_ROUTES) && !slice_is(method, "GET")) {
		path = slice_skip(path, strlen(VOLUME_ROUTES));
		struct slice name = slice_cut(&path, '/');

		for (int i = 0; i < 2; i++) /* a folder's name is encoded twice */
			(void)http_url_decode(&j->arena, name, &name);
		command.volume = judge_history(j, arena_str(&j->arena, name));
		command.volume->asked_us = command.asked_us;
		command.imports = slice_is(path, "import");
		if (!command.imports && !slice_is(path, "forget") && !slice_is(method, "DELETE"))
			return;
		command.gives_up = !command.imports && gives_newest_up(j, command.volume, target);
	} else if (replaces_several(path) && !slice_is(method, "GET")) {
		command.imports = 1;
	} else {
		return;
	}
	struct command *stored = arena_new(&j->arena, sizeof(*stored));

	*stored = command;
	map_set(&j->commands, map_id_key(&id), stored);
}

static void accept_command(struct judge *j, const struct command *c, struct history *h,
			   enum permit permit)
{
	if (c->volume && c->volume != h)
		return;
	h->asked_us = h->hushed_us = j->world->now_us;
	h->may_import |= c->imports;
	if (c->imports)
		h->may_return = !c->volume;
	if (c->imports && permit == PERMIT_COMMAND)
		h->imported_us = j->world->now_us;
	if (c->gives_up)
		grant_permit(j, h, permit, 0);
}

void consent_answered(struct judge *j, uint64_t id, int status)
{
	/* After a server's error, the command may take effect all the same. */
	const struct command *c = status < 500 ? map_remove(&j->commands, map_id_key(&id)) : NULL;

	if (!c || status >= 300)
		return;
	for (struct map_entry *e = map_first(&j->histories); e; e = map_next(e))
		accept_command(j, c, e->value, PERMIT_COMMAND);
}

static void accept_unanswered(struct judge *j, struct history *h)
{
	for (struct map_entry *e = map_first(&j->commands); e; e = map_next(e)) {
		const struct command *c = e->value;
		const uint64_t open_us = j->world->now_us - c->asked_us;

		if (open_us > SECOND_US / 10 && open_us < ACTION_US)
			accept_command(j, c, h, PERMIT_UNANSWERED);
	}
}

/* ---- labels ---- */

/* Returns true if the volume's home has been lost for as long as the service's wait demands. It
 * allows a second, because the judge looks only once a second. */
static bool has_waited_for(const struct judge *j, const struct history *h, const struct spec *s)
{
	return j->world->now_us + SECOND_US >= h->lost_us + s->wait_us - s->wait_us / DRIFT_PART;
}

/* Returns the earliest time from which a failover may lose writes, or 0 for no limit. Without a
 * max-age label, the limit is the age at which `health` calls a copy old. */
static uint64_t oldest_loss_us(const struct history *h, const struct spec *s)
{
	const uint64_t limit_us = s->age_max_us ? s->age_max_us : 2 * s->every_us + LATE_US;
	const uint64_t age_us = limit_us + limit_us / DRIFT_PART + SECOND_US;

	return (s->age_max_us || s->every_us) && h->lost_us > age_us ? h->lost_us - age_us : 0;
}

/* Permits a failover after `node rm` of the volume's home. The removal ends the wait, but does not
 * make an old copy acceptable. */
static void grant_removal(struct judge *j, struct history *h)
{
	uint64_t oldest_us = 0;

	for (const struct spec *s = j->specs; s; s = s->next) {
		if (s->every_us && specs_need(s, h) && oldest_loss_us(h, s) > oldest_us)
			oldest_us = oldest_loss_us(h, s);
	}
	grant_permit(j, h, PERMIT_FAILOVER, oldest_us);
}

/* Returns true if a task writes on the home, whose daemon has stayed in touch. */
static bool is_home_alive(const struct judge *j, const struct history *h)
{
	const struct container *c = judge_writer(j, h->home, h);

	return c && !c->told_us && c->started_us + NEWS_US < j->steady_us[h->home] &&
	       j->world->machines[h->home].absent_us < j->steady_us[h->home] &&
	       content_includes(judge_data(j, h->home, h), h->newest);
}

/* Permits a failover once the home has been lost for long enough. A volume also has a copy if it is
 * used together with a copied volume. */
static void grant_failover(struct judge *j, struct history *h)
{
	const uint64_t every_us = specs_interval_us(j, h);
	const int party = specs_party(j, h);
	uint64_t oldest_us = 0;
	int is_due = every_us != 0;

	for (const struct spec *s = j->specs; s; s = s->next) {
		if (s->party != party)
			continue;
		if (has_waited_for(j, h, s) && !every_us)
			grant_permit(j, h, PERMIT_FAILOVER, oldest_loss_us(h, s));
		if (!s->every_us || !specs_need(s, h))
			continue;
		is_due &= has_waited_for(j, h, s);
		oldest_us = oldest_loss_us(h, s) > oldest_us ? oldest_loss_us(h, s) : oldest_us;
	}
	if (is_due)
		grant_permit(j, h, PERMIT_FAILOVER, oldest_us);
	if (j->world->clock_jump_us >= h->lost_us)
		grant_permit(j, h, PERMIT_CLOCK, 0);
}

static bool is_wait_limited(const struct judge *j, const struct history *h)
{
	for (const struct spec *s = j->specs; s; s = s->next) {
		const struct use *u = specs_use(s, h);

		if (u && !u->is_over && !s->removed_us &&
		    (s->gives_up_waiting || (j->world->lets_tasks_leave && !s->keeps_folders)))
			return true;
	}
	return false;
}

/* Returns when the loss began. A home that lacks one volume also counts as down for the volumes
 * that it loses later. */
static uint64_t find_loss_begin_us(const struct judge *j, const struct history *h)
{
	const struct judge_machine *home = &j->world->machines[h->home];
	uint64_t begin_us = j->world->now_us;

	if (home->is_down && home->down_us > j->steady_us[h->home] &&
	    home->down_us + ACTION_US > begin_us)
		begin_us = home->down_us;
	if (judge_data(j, h->home, h) && judge_is_steady(j, h->home, SECOND_US))
		/* the home is healthy and has data, so the swarm itself has replaced it */
		return begin_us;
	for (struct map_entry *e = map_first(&j->histories); e; e = map_next(e)) {
		const struct history *other = e->value;

		if (other->lost_us && other->lost_us < begin_us && other->home == h->home &&
		    specs_party(j, h) && specs_party(j, other) == specs_party(j, h))
			begin_us = other->lost_us;
	}
	return begin_us;
}

/* Notes when a machine with the volume's newest data is lost, and permits the losses that follow
 * from that. A machine that is back counts as lost until the leader can have heard of its data. A
 * disk that was set back may have lost its version counter, although it has all writes. */
static void watch_holders(struct judge *j, struct history *h)
{
	int is_lost = 0, is_unfit = 0, is_removed = 0;

	for (int m = 0; m < JUDGE_MACHINES; m++) {
		const int has_newest =
			h->newest && content_includes(judge_data(j, m, h), h->newest);

		h->holders |= (unsigned)has_newest << m;
		if (!((h->holders | h->offers) >> m & 1))
			continue;
		is_lost |= !j->world->machines[m].is_ready || (h->newest && !has_newest) ||
			   h->is_rewound || (h->lost_us && !judge_is_steady(j, m, NEWS_US));
		is_unfit |= !specs_admit(j, h, m);
		is_removed |= !j->world->machines[m].is_member;
	}
	if (!is_lost || !h->lost_us)
		h->lost_us = is_lost ? find_loss_begin_us(j, h) : 0;
	if (is_removed)
		grant_removal(j, h);
	/* After a permitted loss, the judge cannot tell which machine is the home until a task
	 * writes there, so count the home as unfit. */
	is_unfit |= consent_is_given(h) && !judge_writer(j, h->home, h);
	if ((is_lost || is_unfit) && is_wait_limited(j, h))
		grant_permit(j, h, PERMIT_WAITED, 0);
}

static bool is_in_any_spec(const struct judge *j, const struct history *h)
{
	for (const struct spec *s = j->specs; s; s = s->next) {
		const struct use *u = specs_use(s, h);

		if (u && !u->dropped_us && !s->removed_us)
			return true;
	}
	return false;
}

void consent_look(struct judge *j, struct history *h)
{
	const struct container *writer = judge_writer(j, h->home, h);

	/* The swarm has kept the task on the volume's home, so earlier permissions to lose data
	 * expire. */
	if (h->is_followed && writer && !writer->told_us && judge_is_steady(j, h->home, ACTION_US))
		consent_expire(h, j->world->now_us - ACTION_US);
	accept_unanswered(j, h);
	watch_holders(j, h);
	if (h->lost_us && !is_home_alive(j, h))
		grant_failover(j, h);
	h->was_unused |= !is_in_any_spec(j, h);
	if (h->was_unused && h->was_deleted)
		grant_permit(j, h, PERMIT_AFRESH, 0);
}
