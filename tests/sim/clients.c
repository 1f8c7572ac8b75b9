/* Simulated users: they create, change and remove services and networks, drain nodes, switch
 * autolock, and read. Implements the clients part of sim.h. */
#include <stdio.h>
#include <string.h>
#include "scenario.h"
#include "check_health.h"
#include "check_tasks.h"
#include "applets/lib/model/settings.h"
#include "witness.h"

enum {
	BODY_MAX = 8192,
	PATIENCE_US = 6 * SECOND,	/* time that a user waits while there are faults */
	/* A manager keeps a request for 10 s while there is no leader. */
	ANSWER_WITHIN = 15 * SECOND,
	/* After this time, an unanswered request will no longer be carried out. */
	UNSURE_US = 20 * SECOND,
};

static struct client_request *find_request(struct clients *c, uint64_t id)
{
	for (int i = 0; i < REQUESTS; i++) {
		if (c->requests[i].kind != REQUEST_NONE && c->requests[i].id == id)
			return &c->requests[i];
	}
	return NULL;
}

static struct host *any_api_host(struct sim *sim)
{
	struct host *host = &sim->hosts[rng_below(&sim->rng, (uint64_t)sim->host_count)];

	return host->used && host_runs(host) && !host->stopping && !host->to_leave &&
	       !host->is_worker && !host->identity.removed ? host : NULL;
}

struct client_request *clients_send(struct sim *sim, struct host *host, enum request_kind kind,
				    const char *method, const char *target, struct slice body)
{
	struct clients *c = &sim->clients;
	struct client_request *r = c->requests;
	struct event ev = { .kind = EVENT_REQUEST,
			    .request = { .id = ++c->last_request,
					 .method = slice_of(method),
					 .target = slice_of(target),
					 .body = body,
					 .type = SLICE("application/json") } };

	if (!host)
		host = any_api_host(sim);
	if (!host)
		return NULL;
	/* Users that wait at a manager without a leader must leave room for the nodes. */
	while (r->kind != REQUEST_NONE) {
		if (++r == c->requests + (kind == REQUEST_ENROL ? REQUESTS : USER_REQUESTS))
			return NULL;
	}
	*r = (struct client_request){ .id = ev.request.id, .kind = kind, .slot = -1, .host = host,
				      .sent_us = sim->now_us };
	sim_trace(sim, "client: %s %s %s %.*s", host->name, method, target,
		  body.len > 200 ? 200 : (int)body.len, body.data ? body.data : "");
	host_deliver(host, 0, worker_serves(ev.request.method, ev.request.target) ? WORKER :
		     MANAGER, &ev);
	return r;
}

/* ---- specs --------------------------------------------------------------------- */

static const char *pick_text(struct sim *sim, const char *a, const char *b, const char *c)
{
	uint64_t n = rng_below(&sim->rng, 3);

	return n == 0 ? a : n == 1 ? b : c;
}

static void add_restart(struct sim *sim, struct buf *b, int easy)
{
	static const char *const conditions[] = {
		"any", "any", "any", "any", "any", "any", "on-failure", "none",
	};

	if (!easy && rng_chance(&sim->rng, 1, 3))
		return;
	buf_printf(b, ",\"RestartPolicy\":{\"Condition\":\"%s\",\"Delay\":%llu,"
		   "\"MaxAttempts\":%llu,\"Window\":%llu}",
		   easy ? "any" : conditions[rng_below(&sim->rng, 8)],
		   (unsigned long long)sim_between(sim, 1, 50) * 100000000,
		   easy || rng_chance(&sim->rng, 4, 5) ? 0ULL :
			(unsigned long long)sim_between(sim, 1, 3),
		   rng_chance(&sim->rng, 1, 2) ? 0ULL : 10000000000ULL);
}

static void add_networks(struct sim *sim, struct buf *b)
{
	int any = 0;

	for (int i = 0; i < NETWORKS; i++) {
		const struct client_network *n = &sim->clients.networks[i];

		if (!*n->id || n->removing || rng_chance(&sim->rng, 1, 2))
			continue;
		buf_printf(b, "%s{\"Target\":\"", any ? "," : ",\"Networks\":[");
		if (rng_chance(&sim->rng, 1, 2))
			buf_printf(b, "net%d\"}", i);
		else
			buf_printf(b, "%s\"}", n->id);
		any = 1;
	}
	if (any)
		buf_add_char(b, ']');
}

static void add_update(struct sim *sim, struct buf *b, int easy)
{
	buf_printf(b, ",\"UpdateConfig\":{\"Parallelism\":%llu,\"Delay\":%llu,\"Monitor\":%llu,"
		   "\"FailureAction\":\"%s\",\"Order\":\"%s\"}",
		   (unsigned long long)sim_between(sim, 0, 2),
		   (unsigned long long)sim_between(sim, 0, 20) * 100000000,
		   (unsigned long long)sim_between(sim, 5, 50) * 100000000,
		   easy ? "continue" : pick_text(sim, "pause", "continue", "rollback"),
		   rng_chance(&sim->rng, 1, 3) ? "start-first" : "stop-first");
}

/* A service's mode never changes, so it depends on the name. */
static void add_mode(struct sim *sim, struct buf *b, int slot)
{
	unsigned count = (unsigned)sim_between(sim, 0, slot == SERVICE_REBALANCED ? 7 : 4);

	if (slot == SERVICE_GLOBAL)
		buf_add_str(b, ",\"Mode\":{\"Global\":{}}");
	else if (slot == SERVICE_JOB)
		buf_printf(b, ",\"Mode\":{\"ReplicatedJob\":{\"TotalCompletions\":%u,"
			   "\"MaxConcurrent\":%u}}", count, (unsigned)sim_between(sim, 1, 3));
	else
		buf_printf(b, ",\"Mode\":{\"Replicated\":{\"Replicas\":%u}}", count);
	buf_add_str(b, ",\"Labels\":{\"" ALERT_AFTER_LABEL "\":\"" CHECK_HEALTH_AFTER "\"");
	if (slot == SERVICE_REBALANCED)
		buf_add_str(b, ",\"" REBALANCE_LABEL "\":\"30\"");
	if (slot == SERVICE_WITH_VOLUME && !strstr(buf_str(b), "Global") && count % 4)
		buf_add_str(b, ",\"" COPY_LABEL "\":\"10s\",\"" COPY_WAIT_LABEL "\":\"1s\"");
	if (slot == SERVICE_SCALED && sim->plan.load)
		buf_printf(b, ",\"" AUTOSCALE_LABEL "\":\"1-%d:cpu=%d\"", SCALED_MAX,
			   SCALED_TARGET);
	buf_add_char(b, '}');
}

/* Two of three specs that need not start limit their nodes. check_tasks.c checks each placement. */
static void add_placement(struct buf *b, uint64_t mark)
{
	if (mark % 3)
		buf_printf(b, ",\"Placement\":{\"Constraints\":[\"node.hostname!=host%d\"],"
			   "\"MaxReplicas\":%d,\"Preferences\":[{\"Spread\":{"
			   "\"SpreadDescriptor\":\"node.labels.rack\"}}]}", (int)(mark % 5),
			   (int)(mark % 4));
}

/* easy: the service will start as soon as there are no more faults. */
static void write_random_spec(struct sim *sim, struct buf *b, int slot, uint64_t mark, int easy)
{
	uint64_t image = easy ? 0 : sim_between(sim, 0, 7);
	int is_picky = !easy && slot != SERVICE_WITH_VOLUME && slot != SERVICE_GLOBAL &&
		       slot != SERVICE_SCALED;

	if (image == 7 && rng_chance(&sim->rng, 1, 2))
		image = 1;
	buf_printf(b, "{\"Name\":\"svc%d\",\"TaskTemplate\":{\"ContainerSpec\":{"
		   "\"Image\":\"app%llu\",\"Env\":[\"SIM_MARK=%llu\"]", slot,
		   (unsigned long long)image, (unsigned long long)mark);
	if (rng_chance(&sim->rng, 1, 3))
		buf_add_str(b, ",\"Healthcheck\":{\"Test\":[\"CMD\",\"true\"]}");
	if (rng_chance(&sim->rng, 1, 3))
		buf_add_str(b, ",\"StopGracePeriod\":2500000000");
	if (sim->plan.is_mixed && !easy && mark % 2)	/* see versions.h */
		buf_add_str(b, ",\"DNSConfig\":{\"Search\":[\"test\"],\"Options\":[\"rotate\"]}");
	if (!easy && slot != SERVICE_JOB && mark / 4 % 2)
		buf_add_str(b, ",\"Labels\":{\"" RESTART_LABEL "\":\"in-place\"}");
	if (slot == SERVICE_WITH_VOLUME)
		buf_add_str(b, ",\"Mounts\":[{\"Type\":\"volume\",\"Target\":\"/data\","
			    "\"Source\":\"data.{{.Task.Slot}}\"}]");
	buf_add_char(b, '}');
	add_restart(sim, b, easy);
	add_networks(sim, b);
	if (is_picky)
		add_placement(b, mark);
	buf_add_char(b, '}');
	add_mode(sim, b, slot);
	if (slot != SERVICE_JOB && (easy || rng_chance(&sim->rng, 2, 3)))
		add_update(sim, b, easy);
	if (rng_chance(&sim->rng, 1, 2))
		buf_printf(b, ",\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,"
			   "\"PublishMode\":\"%s\",\"PublishedPort\":%llu}]}",
			   is_picky && mark % 2 ? "host" : "ingress",
			   rng_chance(&sim->rng, 1, 3) ? 0ULL :
			   (unsigned long long)sim_between(sim, 8000, 8003));
	buf_add_char(b, '}');
}

/* ---- requests ------------------------------------------------------------------- */

static void send_service_spec(struct sim *sim, int slot, int easy)
{
	struct client_service *s = &sim->clients.services[slot];
	const struct service *stored = state_service(&sim->checks.shadow, s->id);
	enum request_kind kind = stored ? REQUEST_UPDATE : REQUEST_CREATE;
	uint64_t mark = ++sim->clients.last_mark, version = stored ? stored->meta.version : 0;
	struct client_request *r;
	char target[128];
	struct buf b;

	if (stored && !easy && rng_chance(&sim->rng, 1, 8) && version > 1)
		version--;	/* an outdated version */
	snprintf(target, sizeof(target), "/v1.41/services/%s/update?version=%llu", s->id,
		 (unsigned long long)version);
	buf_init(&b, BODY_MAX);
	write_random_spec(sim, &b, slot, mark, easy);
	r = clients_send(sim, NULL, kind, "POST", stored ? target : "/v1.41/services/create",
			 buf_slice(&b));
	buf_done(&b);
	if (!r)
		return;
	r->slot = slot;
	r->mark = mark;
	s->busy = 1;
}

static void remove_client_service(struct sim *sim, int slot)
{
	struct client_service *s = &sim->clients.services[slot];
	struct client_request *r;
	char target[64];

	snprintf(target, sizeof(target), "/services/%s", s->id);
	r = clients_send(sim, NULL, REQUEST_REMOVE, "DELETE", target, (struct slice){ NULL, 0 });
	if (!r)
		return;
	r->slot = slot;
	s->busy = s->removing = 1;
}

/* replica 0: all. Like a change of the swarm, it needs no answer. */
static void ask_wish(struct sim *sim, const char *id, const char *verb, uint64_t replica)
{
	char target[96];

	snprintf(target, sizeof(target), "/services/%s/%s?slot=%.0u", id, verb, (unsigned)replica);
	clients_send(sim, NULL, REQUEST_SWARM, "POST", target, (struct slice){ NULL, 0 });
}

static void start_stopped_services(struct sim *sim)
{
	const struct state *state = &sim->checks.shadow;

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const struct desired_container *last = s->wish;
		struct state_tasks it;

		for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
		     t = state_tasks_next(&it))
			last = in_place_is_stopped(t) ? in_place_newer_state(last, t->wish) : last;
		if (last && last->kind == DESIRED_STOP && in_place_is_set(&s->spec.task_template))
			ask_wish(sim, s->meta.id, "start", 0);
	}
}

static void change_random_service(struct sim *sim)
{
	int slot = (int)rng_below(&sim->rng, SERVICES);
	struct client_service *s = &sim->clients.services[slot];
	const struct service *stored = state_service(&sim->checks.shadow, s->id);

	if (s->busy)
		return;
	if (stored && in_place_is_set(&stored->spec.task_template) && rng_chance(&sim->rng, 1, 2))
		ask_wish(sim, s->id, pick_text(sim, "stop", "start", "restart"),
			 sim->clients.last_request % 3);
	else if (*s->id && rng_chance(&sim->rng, 1, 4))
		remove_client_service(sim, slot);
	else
		send_service_spec(sim, slot, 0);
}

static void change_network(struct sim *sim)
{
	const struct slice none = { NULL, 0 };
	int slot = (int)rng_below(&sim->rng, NETWORKS);
	struct client_network *n = &sim->clients.networks[slot];
	struct client_request *r;
	char text[96];

	if (n->busy)
		return;
	if (*n->id) {
		snprintf(text, sizeof(text), "/v1.41/networks/%s", n->id);
		r = clients_send(sim, NULL, REQUEST_NET_REMOVE, "DELETE", text, none);
	} else {
		snprintf(text, sizeof(text), "{\"Name\":\"net%d\",\"Driver\":\"overlay\","
			 "\"Attachable\":true}", slot);
		r = clients_send(sim, NULL, REQUEST_NET_CREATE, "POST", "/networks/create",
				 slice_of(text));
	}
	if (!r)
		return;
	r->slot = slot;
	n->busy = 1;
	n->removing |= *n->id != '\0';
}

/* Runs a container outside of services in a network, or removes it. */
static void change_container(struct sim *sim)
{
	struct host *host = &sim->hosts[rng_below(&sim->rng, (uint64_t)sim->host_count)];
	struct container *c = host->engine.containers;
	char target[64], body[96];

	if (!host->used || !host_runs(host) || host->engine.away || host->to_leave)
		return;
	while (c && *c->task)
		c = c->next;
	if (c) {
		engine_event(host, c, "destroy");
		engine_free(host, c);
		return;
	}
	snprintf(target, sizeof(target), "/containers/create?name=user%llu",
		 (unsigned long long)sim->clients.last_request);
	snprintf(body, sizeof(body), "{\"Image\":\"app0\",\"HostConfig\":{\"NetworkMode\":"
		 "\"net%d\"}}", (int)rng_below(&sim->rng, NETWORKS));
	clients_send(sim, host, REQUEST_ATTACH, "POST", target, slice_of(body));
}

/* inactive: a node to activate again; NULL: any node, any availability. */
static void change_node(struct sim *sim, const struct host *inactive)
{
	const struct host *host = inactive ? inactive :
		&sim->hosts[rng_below(&sim->rng, (uint64_t)sim->host_count)];
	const struct node *n = state_node(&sim->checks.shadow, host->node_id);
	char target[96], body[96];

	if (!n || sim->clients.node_busy)
		return;
	snprintf(target, sizeof(target), "/nodes/%s/update?version=%llu", host->node_id,
		 (unsigned long long)n->meta.version);
	snprintf(body, sizeof(body), "{\"Role\":\"%s\",\"Availability\":\"%s\"}",
		 n->spec.role == ROLE_MANAGER ? "manager" : "worker",
		 inactive ? "active" : pick_text(sim, "active", "drain", "pause"));
	sim->clients.node_busy = clients_send(sim, NULL, REQUEST_NODE, "POST", target,
					      slice_of(body)) != NULL;
}

/* Switches autolock on or off, or changes the unlock key. */
static void change_swarm(struct sim *sim)
{
	const struct cluster *c = state_cluster(&sim->checks.shadow);
	char target[96], body[96];

	if (!c)
		return;
	snprintf(target, sizeof(target), "/swarm/update?version=%llu&rotateManagerUnlockKey=%s",
		 (unsigned long long)c->meta.version, pick_text(sim, "true", "false", "true"));
	snprintf(body, sizeof(body), "{\"Name\":\"default\",\"EncryptionConfig\":{"
		 "\"AutoLockManagers\":%s}}", pick_text(sim, "true", "false", "true"));
	clients_send(sim, NULL, REQUEST_SWARM, "POST", target, slice_of(body));
}

static void read_something(struct sim *sim)
{
	static const char *const targets[] = {
		"/services?status=true", "/tasks", "/nodes", "/networks", "/info", "/version",
		"/tasks?filters=%7B%22desired-state%22%3A%5B%22running%22%5D%7D", "/swarm",
	};
	const struct client_service *s = &sim->clients.services[rng_below(&sim->rng, SERVICES)];
	char target[128];

	if (*s->id && rng_chance(&sim->rng, 1, 3)) {
		snprintf(target, sizeof(target), "/services/%s/logs?stdout=1&stderr=1&follow=%d",
			 s->id, rng_chance(&sim->rng, 1, 2));
		clients_send(sim, NULL, REQUEST_LOGS, "GET", target, (struct slice){ NULL, 0 });
	} else {
		clients_send(sim, NULL, REQUEST_READ, "GET", targets[rng_below(&sim->rng, 8)],
			     (struct slice){ NULL, 0 });
	}
}

/* A user who missed an answer reads the result. */
static void look_again(struct sim *sim)
{
	const struct state *state = &sim->checks.shadow;
	char name[16];

	for (int i = 0; i < SERVICES; i++) {
		struct client_service *s = &sim->clients.services[i];
		const struct service *stored;

		snprintf(name, sizeof(name), "svc%d", i);
		stored = state_find_name(state, OBJECT_SERVICE, name);
		if (s->busy || sim->now_us < s->unsure_us)
			continue;
		if (!stored && (!*s->id || s->removing)) {
			*s = (struct client_service){ .id = "" };
		} else if (stored && (!*s->id || s->removing)) {
			*s = (struct client_service){ .id = "" };
			snprintf(s->id, sizeof(s->id), "%s", stored->meta.id);
			s->acked = check_mark(&stored->spec.task_template);
			s->rolls_back = 1;	/* the previous spec is not known */
		}
	}
	for (int i = 0; i < NETWORKS; i++) {
		struct client_network *n = &sim->clients.networks[i];
		const struct network *stored;

		snprintf(name, sizeof(name), "net%d", i);
		stored = state_find_name(state, OBJECT_NETWORK, name);
		if (n->busy || sim->now_us < n->unsure_us)
			continue;
		*n = (struct client_network){ .id = "" };
		if (stored)
			snprintf(n->id, sizeof(n->id), "%s", stored->meta.id);
	}
}

/* No answer will come, but the request may still be carried out. */
static void request_lost(struct sim *sim, struct client_request *r)
{
	struct clients *c = &sim->clients;
	uint64_t sure_us = sim->now_us + UNSURE_US;

	sim->marks[MARK_UNKNOWN]++;
	switch (r->kind) {
	case REQUEST_CREATE:
	case REQUEST_UPDATE:
	case REQUEST_REMOVE:
		c->services[r->slot].busy = 0;
		c->services[r->slot].rolls_back = 1;
		c->services[r->slot].unsure_us = sure_us;
		break;
	case REQUEST_NET_CREATE:
	case REQUEST_NET_REMOVE:
		c->networks[r->slot].busy = 0;
		c->networks[r->slot].unsure_us = sure_us;
		break;
	case REQUEST_NODE:
		c->node_busy = 0;
		break;
	case REQUEST_SETTINGS:
		sim->admins.busy = 0;
		break;
	case REQUEST_ENROL:
		nodes_lost(r);
		break;
	default:
		break;
	}
	r->kind = REQUEST_NONE;
}

static void give_up_request(struct sim *sim, struct client_request *r)
{
	struct event gone = { .kind = EVENT_REQUEST_GONE, .request_gone = { r->id } };

	host_deliver(r->host, 0, MANAGER, &gone);
	request_lost(sim, r);
}

/* Streams end when their client disconnects. For other requests users wait only a limited time;
 * without faults they must get an answer. */
static void look_at_requests(struct sim *sim)
{
	for (int i = 0; i < REQUESTS; i++) {
		struct client_request *r = &sim->clients.requests[i];
		uint64_t since = r->sent_us > sim->kv.whole_us ? r->sent_us : sim->kv.whole_us;

		if (r->kind == REQUEST_NONE || r->kind == REQUEST_LEAVE)
			continue;
		if (r->kind == REQUEST_LOGS) {
			if (!sim->faults || rng_chance(&sim->rng, 1, 4))
				give_up_request(sim, r);
		} else if (sim->faults && r->sent_us + PATIENCE_US < sim->now_us) {
			give_up_request(sim, r);
		} else if (!sim->faults && r->kind != REQUEST_MEMBER &&
			   since + ANSWER_WITHIN < sim->now_us) {
			sim_fail(sim, "request %llu to %s is not answered",
				 (unsigned long long)r->id, r->host->name);
		}
	}
}

static void look_each_second(struct sim *sim, struct happening *h)
{
	(void)h;
	sim_at(sim, SECOND, look_each_second, NULL);
	look_at_requests(sim);
}

static const struct host *inactive_host(struct sim *sim)
{
	for (int i = 0; i < HOSTS; i++) {
		const struct host *host = &sim->hosts[i];
		const struct node *n = state_node(&sim->checks.shadow, host->node_id);

		if (host->used && !host->exited && n &&
		    n->spec.availability != AVAILABILITY_ACTIVE)
			return host;
	}
	return NULL;
}

static void client_acts(struct sim *sim, struct happening *h)
{
	uint64_t what = rng_below(&sim->rng, 20);

	(void)h;
	sim_at(sim, sim_between(sim, 50 * MS, sim->plan.user_us), client_acts, NULL);
	look_again(sim);
	if (sim->clients.leaving)
		return;
	if (!sim->faults) {
		start_stopped_services(sim);
		if (inactive_host(sim))
			change_node(sim, inactive_host(sim));
	} else if (what < 11) {
		change_random_service(sim);
	} else if (what < 14) {
		change_network(sim);
	} else if (what < 15) {
		change_node(sim, rng_chance(&sim->rng, 1, 2) ? inactive_host(sim) : NULL);
	} else if (what < 16) {
		change_swarm(sim);
	} else if (what < 17) {
		change_container(sim);
	} else {
		read_something(sim);
	}
}

void clients_start(struct sim *sim)
{
	sim_at(sim, SECOND, look_each_second, NULL);
	if (sim->plan.services)
		sim_at(sim, 500 * MS, client_acts, NULL);
}

void clients_push(struct sim *sim)
{
	char name[16], why[256];

	look_again(sim);
	for (int i = 0; i < SERVICES; i++) {
		const struct service *stored;

		snprintf(name, sizeof(name), "svc%d", i);
		stored = state_find_name(&sim->checks.shadow, OBJECT_SERVICE, name);
		if (stored && check_may_rest(sim, stored) && *sim->clients.services[i].id &&
		    !check_service(sim, stored, why))
			send_service_spec(sim, i, 1);
	}
}

void clients_leave(struct sim *sim)
{
	sim->clients.leaving = 1;
	clients_send(sim, &sim->hosts[0], REQUEST_LEAVE, "POST", "/swarm/leave?force=1",
		     (struct slice){ NULL, 0 });
}

/* ---- answers ------------------------------------------------------------------- */

static void read_json_id(struct slice body, const char *key, char id[32])
{
	const struct json *root;
	struct arena a;

	arena_init(&a);
	if (json_parse(&a, body, &root, NULL) == 0)
		snprintf(id, 32, "%.*s", SLICE_ARGS(json_string(json_get(root, key))));
	arena_done(&a);
}

static void service_answered(struct sim *sim, struct client_request *r,
			     const struct effect_reply *x)
{
	struct client_service *s = &sim->clients.services[r->slot];
	unsigned done = x->status < 300;

	s->busy = 0;
	if (x->status >= 500) {	/* the change may have been made anyway */
		s->rolls_back = 1;
		s->unsure_us = sim->now_us + UNSURE_US;
	}
	if (r->kind == REQUEST_REMOVE) {
		sim->marks[MARK_REMOVED] += done;
		if (done)
			check_acked(sim, r, s->id);
		return;
	}
	if (!done)
		return;
	if (r->kind == REQUEST_CREATE) {
		*s = (struct client_service){ .id = "" };
		read_json_id(x->body, "ID", s->id);
	}
	sim->marks[r->kind == REQUEST_CREATE ? MARK_CREATED : MARK_UPDATED]++;
	s->acked = r->mark;
	check_acked(sim, r, s->id);
}

static void client_answered(struct sim *sim, struct client_request *r, const struct effect_reply *x)
{
	struct clients *c = &sim->clients;

	switch (r->kind) {
	case REQUEST_CREATE:
	case REQUEST_UPDATE:
	case REQUEST_REMOVE:
		service_answered(sim, r, x);
		break;
	case REQUEST_NET_CREATE:
	case REQUEST_NET_REMOVE:
		c->networks[r->slot].busy = 0;
		if (r->kind == REQUEST_NET_REMOVE && x->status < 300)
			sim->marks[MARK_NETWORK]++;
		break;
	case REQUEST_NODE:
		c->node_busy = 0;
		break;
	case REQUEST_LEAVE:
		c->left = x->status == 200;
		sim->marks[MARK_LEFT] += x->status == 200;
		break;
	case REQUEST_READ:
		if (x->status != 200 && x->status != 503)
			sim_fail(sim, "a read is answered with %d", x->status);
		break;
	case REQUEST_PUT:
	case REQUEST_CAS:
	case REQUEST_DELETE:
	case REQUEST_GET:
	case REQUEST_STALE:
	case REQUEST_WAIT:
		kv_users_answered(sim, r, x);
		break;
	case REQUEST_MEMBER:
		sim->marks[MARK_GONE] += x->status == 200;
		break;
	case REQUEST_ATTACH:
		sim->marks[MARK_ATTACHED] += x->status == 201;
		break;
	case REQUEST_ENROL:
		nodes_answered(r, x);
		break;
	case REQUEST_ROLE:
	case REQUEST_REMOVE_NODE:
	case REQUEST_SETTINGS:
	case REQUEST_ATTACK:
		admins_answered(sim, r, x);
		break;
	case REQUEST_LIST:
	case REQUEST_SWARM:
	case REQUEST_VOLUME:
	case REQUEST_LOGS:
	case REQUEST_NONE:
		break;
	}
}

/* The client has read the piece, and can take the next one. */
static void piece_taken(struct host *host, struct client_request *r, int more)
{
	struct event sent = { .kind = EVENT_REQUEST_SENT, .request_sent = { r->id } };

	if (more)
		host_deliver(host, sim_between(host->sim, 0, 20 * MS), MANAGER, &sent);
	else
		r->kind = REQUEST_NONE;
}

void clients_reply(struct host *host, const struct effect_reply *x)
{
	struct sim *sim = host->sim;
	struct client_request *r = find_request(&sim->clients, x->to.id);

	judge_answered(witness_judge(sim), x->to.id, x->status);
	if (sim->scenario)
		scenario_answered(host, x->to.id, x->status, x->body, x->more);
	if (!r)
		return;		/* the client has disconnected */
	if (r->kind == REQUEST_LIST && x->status == 200)
		kv_users_listed(sim, r, x->body, x->more);
	else if (r->kind == REQUEST_LIST && r->id == sim->kv.list_request)
		sim->kv.list_request = 0;
	if (r->kind == REQUEST_VOLUME && x->status >= 400)
		sim_trace(sim, "client: refused: %.*s", SLICE_ARGS(x->body));
	sim->marks[MARK_REFUSED] += x->status >= 400;
	client_answered(sim, r, x);
	piece_taken(host, r, x->more);
}

void clients_chunk(struct host *host, const struct effect_reply_chunk *x)
{
	struct sim *sim = host->sim;
	struct client_request *r = find_request(&sim->clients, x->to.id);

	if (sim->scenario)
		scenario_answered(host, x->to.id, 0, x->body, x->more);
	if (!r)
		return;
	if (r->kind == REQUEST_LIST && !x->broken)
		kv_users_listed(sim, r, x->body, x->more);
	sim->marks[MARK_LOGS] += r->kind == REQUEST_LOGS && x->body.len > 0;
	piece_taken(host, r, x->more);
}

void clients_crash(struct host *host)
{
	if (host->sim->scenario)
		scenario_lost(host);
	for (int i = 0; i < REQUESTS; i++) {
		struct client_request *r = &host->sim->clients.requests[i];

		if (r->kind != REQUEST_NONE && r->kind != REQUEST_LEAVE && r->host == host)
			request_lost(host->sim, r);
	}
}

int clients_quiet(const struct sim *sim)
{
	for (int i = 0; i < REQUESTS; i++) {
		if (sim->clients.requests[i].kind != REQUEST_NONE)
			return 0;
	}
	return 1;
}
