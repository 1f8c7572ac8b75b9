/*
 * Sessions between workers' agents and managers in simulated time: replaces agent_client.h
 * and agent_server.h. Implements the agents part of nodes.h. Frames have the same kinds as
 * there: M = message, R = open a new session, X = the node was removed from the swarm.
 */
#include <string.h>
#include "scenario.h"
#include "sim.h"

enum {
	WINDOW_US = 1 * SECOND,		/* time in which agents whose manager failed reconnect */
	RETRY_LEAST_US = 100 * MS, RETRY_MOST_US = 8 * SECOND,
	HELD_US = 40 * MS,		/* until a blocked message is tried again */
	SILENT_US = 3 * SECOND,		/* CHANNEL_SILENT_MS */
};

enum { TO_AGENT, TO_MANAGER };

static uint64_t agent_travel_us(struct sim *sim)
{
	return sim_between(sim, 20, 200 + (sim->faults ? sim->options[OPT_NET_MS] * MS : 1 * MS));
}

/* ---- the worker machine's session ------------------------------------------------ */

static void sim_worker_down(struct host *host)
{
	struct event down = { .kind = EVENT_SESSION_DOWN, .session_down.id = host->session };

	if (!host->session)
		return;
	host->session = 0;
	if (!host->config.lost_ms)
		host->config.lost_ms = host_now_ms(host);
	host_deliver(host, 0, WORKER, &down);
}

static void sim_worker_up(struct host *host)
{
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { .node_id = slice_of(host->node_id) } };

	sim_worker_down(host);
	up.session_up.id = host->session = ++host->sim->last_session;
	host_deliver(host, 0, WORKER, &up);
}

static void sim_worker_hears(struct host *host, struct slice body)
{
	struct event ev = { .kind = EVENT_SESSION_MESSAGE,
			    .session_message = { host->session, body } };

	host_deliver(host, 0, WORKER, &ev);
}

/* ---- frames ----------------------------------------------------------------------- */

static void agent_message_arrives(struct sim *sim, struct happening *h);

static void carry_agent_message(struct host *agent, int to, char kind, struct slice body)
{
	struct agent_link *l = &agent->agent;
	struct sim *sim = agent->sim;
	struct event ev = { .kind = EVENT_SESSION_MESSAGE, .session_message = { 0, body } };
	uint64_t at = sim->now_us + agent_travel_us(sim);
	struct happening *h;

	if (kind == 'M')
		at += sim_between(sim, 0, sim->options[OPT_DELAY]) * MS;
	if (at < l->last_us[to])
		at = l->last_us[to];
	l->last_us[to] = at;
	h = sim_at_host(to == TO_MANAGER ? l->at : agent, 0, at - sim->now_us,
			agent_message_arrives, &ev);
	h->id = l->epoch;
	h->frame = kind;
	h->more = (uint64_t)agent->number;
	h->who = to == TO_MANAGER ? MANAGER : WORKER;
}

static void sim_manager_hears(struct host *agent, int kind, struct slice body)
{
	struct agent_link *l = &agent->agent;
	struct event message = { .kind = EVENT_SESSION_MESSAGE,
				 .session_message = { l->id, body } };
	struct event down = { .kind = EVENT_SESSION_DOWN, .session_down.id = l->id };
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { .node_id = slice_of(agent->node_id),
					    .address = host_address(agent) } };

	if (kind == 'M' && !l->restarting)
		host_deliver(l->at, 0, MANAGER, &message);
	if (kind != 'R')
		return;
	l->restarting = 0;
	up.session_up.id = l->id = ++agent->sim->last_session;
	host_deliver(l->at, 0, MANAGER, &down);
	host_deliver(l->at, 0, MANAGER, &up);
}

static void agent_hears(struct host *agent, int kind, struct slice body)
{
	if (kind == 'M') {
		agent->config.lost_ms = 0;
		agent->config.had_leader = 1;
		sim_worker_hears(agent, body);
	} else if (kind == 'R') {
		carry_agent_message(agent, TO_MANAGER, 'R', (struct slice){ NULL, 0 });
		sim_worker_down(agent);
		sim_worker_up(agent);
		check_nodes_begins(agent);
	} else {
		agent->agent = (struct agent_link){ .last = agent->agent.last };
		sim_worker_down(agent);
		nodes_removed(agent);
	}
}

static void agent_message_arrives(struct sim *sim, struct happening *h)
{
	struct host *agent = &sim->hosts[h->more];
	struct agent_link *l = &agent->agent;
	int to = h->who == MANAGER ? TO_MANAGER : TO_AGENT;
	struct host *from = to == TO_MANAGER ? agent : l->at;
	struct happening *again;

	if (l->epoch != h->id)
		return;
	if (sim->cut[from->number][h->host->number] || sim->now_us < l->held_us[to]) {
		/* All blocked messages get the same time, so that they keep their order. */
		if (sim->now_us >= l->held_us[to])
			l->held_us[to] = sim->now_us + HELD_US;
		if (l->last_us[to] < l->held_us[to])
			l->last_us[to] = l->held_us[to];
		again = sim_at_host(h->host, 0, l->held_us[to] - sim->now_us, agent_message_arrives,
				    &h->ev);
		again->id = h->id;
		again->more = h->more;
		again->frame = h->frame;
		again->who = h->who;
	} else if (to == TO_MANAGER) {
		sim_manager_hears(agent, h->frame, h->ev.session_message.body);
	} else {
		agent_hears(agent, h->frame, h->ev.session_message.body);
	}
}

/* ---- connecting -------------------------------------------------------------------- */

static void agent_dials_later(struct host *host, uint64_t delay_us);

/* Draws a manager, if possible not the last one. */
static struct host *draw_contact(struct host *host)
{
	struct host *list[HOSTS];
	int n = nodes_contacts(host, list);
	struct host *found = NULL;

	/* After a restore, only one of them answers. Bad luck must not outlast phase 2. */
	for (int i = 0; i < n && host->sim->checks.restored_ns && !host->sim->faults; i++) {
		if (list[i] == host->agent.last && !host->sim->scenario)
			return list[(i + 1) % n];
	}
	for (int i = 0; i < n && !found; i++) {
		uint64_t k = rng_below(&host->sim->rng, (uint64_t)n);

		if (list[k] != host->agent.last || n == 1)
			found = list[k];
	}
	return found ? found : n ? list[0] : NULL;
}

static void agent_dial_due(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	struct agent_link *l = &host->agent;
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { .node_id = slice_of(host->node_id),
					    .address = host_address(host) } };

	l->dialing = 0;
	if (!host->up || l->epoch || host->identity.removed)
		return;
	l->at = l->caller ? l->caller : draw_contact(host);
	l->caller = NULL;
	if (!l->at || host->stopped || !nodes_reach(host, l->at)) {
		l->last = l->at;
		l->wait_us = l->wait_us < RETRY_MOST_US / 2 ? 2 * l->wait_us : RETRY_MOST_US;
		agent_dials_later(host, sim_between(sim, l->wait_us / 4, l->wait_us / 2));
		return;
	}
	sim->marks[MARK_AGENT_MOVED] += l->last && l->last != l->at;
	if (l->last && l->last != l->at)
		scenario_event(sim, "%s connects to another manager", host->name);
	sim_trace(sim, "%s: its agent is connected with %s", host->name, l->at->name);
	*l = (struct agent_link){ .epoch = ++sim->epoch, .at = l->at, .last = l->at,
				  .wait_us = RETRY_LEAST_US };
	up.session_up.id = l->id = ++sim->last_session;
	host_deliver(l->at, 0, MANAGER, &up);
	sim_worker_up(host);
}

static void agent_dials_later(struct host *host, uint64_t delay_us)
{
	if (host->agent.dialing)
		return;
	host->agent.dialing = 1;
	sim_at_host(host, 0, delay_us, agent_dial_due, NULL);
}

/* ---- ends ---------------------------------------------------------------------------- */

static void gone_due(struct sim *sim, struct happening *h)
{
	struct event down = { .kind = EVENT_SESSION_DOWN, .session_down = { h->id, h->more != 0 } };

	(void)sim;
	host_deliver(h->host, 0, MANAGER, &down);
}

/* Tells the agent's manager that the connection has ended. Only silence takes a second. */
static void gone_later(const struct agent_link *l, uint64_t delay_us)
{
	struct happening *h = sim_at_host(l->at, 0, delay_us, gone_due, NULL);

	h->id = l->id;
	h->more = delay_us >= SECOND;
}

static void lost_due(struct sim *sim, struct happening *h)
{
	if (h->host->agent.epoch != h->id)
		return;
	h->host->agent = (struct agent_link){ .last = h->host->agent.last,
					      .wait_us = RETRY_LEAST_US };
	sim_worker_down(h->host);
	agent_dials_later(h->host, sim_between(sim, 0, WINDOW_US));
}

/* Ends the connection: each side notices after its own delay. */
static void end_agent_link(struct host *agent, uint64_t agent_us, uint64_t manager_us)
{
	struct agent_link *l = &agent->agent;

	if (!l->epoch)
		return;
	gone_later(l, manager_us);
	sim_at_host(agent, 0, agent_us, lost_due, NULL)->id = l->epoch;
}

void agents_begin(struct host *host)
{
	struct event up = { .kind = EVENT_SESSION_UP,
			    .session_up = { ++host->sim->last_session, slice_of(host->node_id) } };

	host->own = up.session_up.id;
	local_node_watch(host->local, host->worker);
	host->session = 0;
	host->agent = (struct agent_link){ .wait_us = RETRY_LEAST_US };
	host_deliver(host, 0, MANAGER, &up);
	agent_dials_later(host, sim_between(host->sim, 0, 1 * MS));
}

void agents_crash(struct host *host, int silent)
{
	struct sim *sim = host->sim;

	if (host->agent.epoch)
		gone_later(&host->agent, silent ? SILENT_US : sim_between(sim, 50, 2 * MS));
	host->agent = (struct agent_link){ 0 };
	for (int i = 0; i < HOSTS; i++) {
		struct host *agent = &sim->hosts[i];

		if (agent->agent.epoch && agent->agent.at == host)
			sim_at_host(agent, 0, silent ? sim_between(sim, SILENT_US, 2 * SILENT_US) :
				    sim_between(sim, 50, 2 * MS), lost_due,
				    NULL)->id = agent->agent.epoch;
	}
}

void agents_reset(struct host *agent)
{
	uint64_t at = sim_between(agent->sim, 0, 30 * MS);

	end_agent_link(agent, sim_between(agent->sim, 0, 30 * MS), at);
}

void agents_follow(struct host *agent, struct host *leader)
{
	if (agent->agent.epoch && agent->agent.at == leader)
		return;
	if (agent->agent.epoch)
		gone_later(&agent->agent, MS);
	agent->agent = (struct agent_link){ .caller = leader, .wait_us = RETRY_LEAST_US };
	sim_worker_down(agent);
	agent_dials_later(agent, MS);
}

void agents_cut(struct host *agent)
{
	end_agent_link(agent, SILENT_US, SILENT_US);
}

/* ---- effects -------------------------------------------------------------------------- */

void agents_send_up(struct host *host, const struct effect_session_send *x)
{
	struct event own = { .kind = EVENT_SESSION_MESSAGE,
			     .session_message = { host->own, x->body } };

	if (x->to.id != host->session)
		return;
	if (host->agent.epoch)
		carry_agent_message(host, TO_MANAGER, 'M', x->body);
	host_deliver(host, 0, MANAGER, &own);
}

void agents_send_down(struct host *host, const struct effect_session_send *x)
{
	if (!host->session)
		sim_worker_up(host);	/* no manager is connected: it leaves anyway */
	sim_worker_hears(host, x->body);
}

/* Returns the agent with this session, or NULL if there is none or the session is about to end. */
static struct host *find_agent(struct host *manager, uint64_t id)
{
	for (struct host *agent = manager->sim->hosts; agent < manager->sim->hosts + HOSTS;
	     agent++) {
		const struct agent_link *l = &agent->agent;

		if (l->epoch && l->at == manager && l->id == id)
			return l->restarting || l->closing ? NULL : agent;
	}
	return NULL;
}

void agents_send(struct host *manager, const struct effect_session_send *x)
{
	struct host *agent = find_agent(manager, x->to.id);

	if (agent)
		carry_agent_message(agent, TO_AGENT, 'M', x->body);
}

void agents_drop(struct host *manager, const struct effect_session_drop *x)
{
	struct host *agent = find_agent(manager, x->to.id);
	struct event down = { .kind = EVENT_SESSION_DOWN, .session_down.id = x->to.id };

	if (!agent) {
		scenario_event(manager->sim, "%s closes a session%s", manager->name,
			       x->end == SESSION_REMOVED ? " of a removed node" : "");
		return;
	}
	agent->agent.restarting = 1;	/* the manager ignores the agent's messages from now on */
	agent->agent.closing = x->end != SESSION_RESTART;
	if (x->end == SESSION_CLOSE)	/* the connection closes, too */
		sim_at_host(agent, 0, sim_between(manager->sim, 50, 2 * MS), lost_due,
			    NULL)->id = agent->agent.epoch;
	else
		carry_agent_message(agent, TO_AGENT, x->end == SESSION_RESTART ? 'R' : 'X',
				    (struct slice){ NULL, 0 });
	if (x->end != SESSION_RESTART)
		host_deliver(manager, 0, MANAGER, &down);
}
