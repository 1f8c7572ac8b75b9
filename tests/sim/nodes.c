/*
 * Certificates and roles of hosts. A host requests its certificate from any manager, as join.c and
 * renewal.c in the daemon do. Implements the nodes part of nodes.h. Each host checks certificates
 * by its own clock.
 */
#include <stdio.h>
#include <string.h>
#include "applets/manager/authority.h"
#include "base/timefmt.h"
#include "crypt/x509.h"
#include "applets/lib/model/session.h"
#include "scenario.h"
#include "versions.h"
#include "sim.h"

enum {
	REQUEST_TEXT_MAX = 8192,
	TOKEN_AGAIN_US = 5 * MS,	/* until the next attempt to read a token */
	JOIN_AGAIN_US = 250 * MS,	/* after a temporary error */
	AGAIN_US = 5 * SECOND,		/* after a refused renewal */
	SILENT_US = 1 * SECOND,		/* until a manager that does not answer counts as lost */
	QUESTION = 0,			/* mark of a request that only asks for its refusal */
};

int nodes_is_manager(const struct host *host)
{
	return host->identity.enrolled && host->identity.role == ROLE_MANAGER;
}

int nodes_contacts(const struct host *host, struct host *list[HOSTS])
{
	const struct contacts *c = &host->store.contacts;
	int n = 0;

	for (uint32_t k = 0; k < c->count; k++) {
		for (int i = 0; i < HOSTS; i++) {
			struct host *other = &host->sim->hosts[i];

			if (other != host && strcmp(c->texts[k], other->address) == 0 && n < HOSTS)
				list[n++] = other;
		}
	}
	return n;
}

void nodes_set_contacts(struct host *host, struct host *const *list, int n)
{
	struct manager_address managers[HOSTS];
	uint32_t count = 0;

	for (int i = 0; i < n; i++) {
		if (list[i] != host)
			managers[count++].address = slice_of(list[i]->address);
	}
	store_set_contacts(host, managers, count);
}

int nodes_look_up(struct host *host)
{
	struct host *list[HOSTS];
	int n = 0;

	for (int i = 0; i < HOSTS; i++) {
		struct host *other = &host->sim->hosts[i];

		if (other->used && !other->exited && !other->to_leave && !other->demoting_us &&
		    !other->away && nodes_is_manager(other))
			list[n++] = other;
	}
	if (n > 0)
		nodes_set_contacts(host, list, n);
	return n;
}

/* ---- trust ------------------------------------------------------------------------ */

/* If clocks are changed, certificates may seem invalid at any time: then this check accepts all. */
static int is_valid(const struct host *at, const struct host *of)
{
	return at->sim->options[OPT_CLOCK] ||
	       host_wall_ns(at) / SECOND_NS <= of->identity.not_after_s;
}

int nodes_trust(const struct host *a, const struct host *b)
{
	struct sim *sim = a->sim;

	if (is_valid(a, b) && is_valid(b, a))
		return 1;
	sim->marks[MARK_EXPIRED]++;
	return 0;
}

int nodes_reach(const struct host *from, const struct host *to)
{
	const struct sim *sim = from->sim;

	return to->up && !to->stopped && !to->exited && nodes_is_manager(to) &&
	       !sim->cut[from->number][to->number] && !sim->cut[to->number][from->number] &&
	       (!from->identity.enrolled || nodes_trust(from, to));
}

/* ---- requests --------------------------------------------------------------------- */

static void ask_next(struct sim *sim, struct happening *h);

static void ask_later(struct host *host, uint64_t delay_us)
{
	sim_at_host(host, 0, delay_us, ask_next, NULL)->id = host->identity.asking;
}

static void ask_for_certificate(struct host *host)
{
	host->identity.asking++;
	host->identity.tried = 0;
	host->identity.due = 0;
	ask_later(host, 0);
}

static void ask_due(struct sim *sim, struct happening *h)
{
	struct identity *own = &h->host->identity;

	(void)sim;
	if (!own->under_way)
		ask_for_certificate(h->host);
}

/* No manager has issued a certificate. */
static void ask_over(struct host *host)
{
	struct identity *own = &host->identity;
	struct sim *sim = host->sim;

	own->under_way = 0;
	/* A joining user may start again, with another key, at other managers. */
	if (!own->enrolled && rng_chance(&sim->rng, 1, 4)) {
		own->request = 0;
		(void)nodes_look_up(host);
	}
	sim_at_host(host, 0, own->enrolled ? AGAIN_US : JOIN_AGAIN_US, ask_due, NULL);
}

static const char *token_of(struct sim *sim, enum node_role role)
{
	const struct cluster *c = state_cluster(&sim->checks.shadow);

	return c ? role == ROLE_MANAGER ? c->manager_token : c->worker_token : NULL;
}

/* obstacle: the host's to encryption, or NULL. */
static struct slice build_request(int request, const char *token, uint32_t level,
				  const char *obstacle, struct buf *out)
{
	struct json_writer w;

	buf_init(out, REQUEST_TEXT_MAX);
	json_begin(&w, out);
	json_open_object(&w);
	json_put_str(&w, "CSR", authority_request(request));
	if (token)
		json_put_str(&w, "Token", token);
	if (token && level > LEVEL_FIRST)
		json_put_u64(&w, "Level", level);
	if (token && obstacle)
		json_put_str(&w, "EncryptionObstacle", obstacle);
	json_close_object(&w);
	return buf_slice(out);
}

struct slice nodes_request(int request, const char *token, struct buf *out)
{
	return build_request(request, token, LEVEL_OWN, NULL, out);
}

/* Notes which answer is correct at this moment. */
static void note_facts(struct host *host)
{
	struct identity *own = &host->identity;
	const struct node *n = state_node(&host->sim->checks.shadow, host->node_id);
	const char *token = token_of(host->sim, own->wanted);

	own->was_removed = own->enrolled && host->removed_index != 0;
	own->version = n ? n->meta.version : 0;
	own->token_fits = token && strcmp(token, own->token) == 0;
}

static void send_certificate_request(struct host *host, struct host *to)
{
	struct identity *own = &host->identity;
	struct client_request *r;
	struct slice text;
	char target[96];
	struct buf body;

	if (!own->enrolled && !own->request)
		own->request = nodes_new_request(host->sim);
	note_facts(host);
	own->asked_level = host->binary.level;
	text = build_request(own->enrolled ? AUTHORITY_RENEWAL : own->request,
			     own->enrolled ? NULL : own->token, own->asked_level,
			     host->encryption_obstacle, &body);
	snprintf(target, sizeof(target), "/swarm/enrol%s%s", own->enrolled ? "/" : "",
		 own->enrolled ? host->node_id : "");
	r = clients_send(host->sim, to, REQUEST_ENROL, "POST", target, text);
	buf_done(&body);
	if (!r) {
		ask_later(host, SILENT_US);
		return;
	}
	r->asker = host;
	r->mark = own->asking;
	r->index = host->life;
}

/* Asks the next manager; a manager asks itself last. */
static void ask_next(struct sim *sim, struct happening *h)
{
	struct host *host = h->host, *list[HOSTS];
	struct identity *own = &host->identity;
	int n = nodes_contacts(host, list);

	if (h->id != own->asking || (own->enrolled && !host->up))
		return;
	own->under_way = 1;
	if (n < HOSTS && nodes_is_manager(host))
		list[n++] = host;
	if (own->tried >= n) {
		ask_over(host);
		return;
	}
	if (nodes_reach(host, list[own->tried++]))
		send_certificate_request(host, list[own->tried - 1]);
	else
		ask_later(host, sim_between(sim, 1 * MS, rng_chance(&sim->rng, 1, 2) ? SILENT_US :
					    20 * MS));
}

void nodes_join(struct host *host)
{
	struct identity *own = &host->identity;
	struct sim *sim = host->sim;
	const char *token = token_of(sim, own->wanted);

	if (sim->plan.short_lives && !admins_lives_set(sim))
		token = NULL;
	if (!token) {
		host_start(host, TOKEN_AGAIN_US);
		return;
	}
	snprintf(own->token, sizeof(own->token), "%s", token);
	own->asking++;
	own->tried = 0;
	/* The user may need some time to type the token. */
	if (!sim_fault(sim, OPT_TOKENS, 40)) {
		ask_later(host, 0);
		return;
	}
	admins_rotate(sim, own->wanted);
	ask_later(host, sim_between(sim, 0, 200 * MS));
}

/* Requests the next certificate at once. */
static void renew_certificate(struct host *host)
{
	host->identity.due = 1;
	if (!host->identity.under_way)
		ask_for_certificate(host);
}

/* ---- the answer ------------------------------------------------------------------- */

static void renew_due(struct sim *sim, struct happening *h)
{
	(void)sim;
	if (h->host->up && !h->host->identity.removed)
		renew_certificate(h->host);
}

static void renew_in_time(struct host *host)
{
	int64_t left = host->identity.renew_at_s - host_wall_ns(host) / SECOND_NS;

	left = left < 1 ? 1 : left > 3600 ? 3600 : left;
	sim_at_host(host, 0, (uint64_t)left * SECOND, renew_due, NULL);
}

static void check_certified_role(struct host *host, enum node_role role)
{
	struct sim *sim = host->sim;
	struct identity *own = &host->identity;
	const struct node *n = state_node(&sim->checks.shadow, host->node_id);

	if (own->was_removed)
		sim_fail(sim, "%s was removed and gets a certificate", host->name);
	if (!n || n->meta.version != own->version)
		return;		/* the role may have changed again meanwhile */
	if (role == ROLE_WORKER && n->spec.role == ROLE_MANAGER)
		sim_fail(sim, "%s should be a manager, but gets a worker's certificate",
			 host->name);
	if (role == ROLE_MANAGER && n->spec.role == ROLE_WORKER)
		sim_fail(sim, "%s should be a worker, but gets a manager's certificate",
			 host->name);
}

/* Turns the host into the node that the answer describes. */
static void host_joined(struct host *host, const struct json *root, enum node_role role)
{
	struct sim *sim = host->sim;
	struct identity *own = &host->identity;
	struct host *list[HOSTS];
	int n = nodes_contacts(host, list);
	const struct node *stored;

	snprintf(host->node_id, sizeof(host->node_id), "%.*s",
		 SLICE_ARGS(json_string(json_get(root, "NodeID"))));
	snprintf(own->first_cert, sizeof(own->first_cert), "%.*s",
		 SLICE_ARGS(json_string(json_get(root, "Certificate"))));
	stored = state_node(&sim->checks.shadow, host->node_id);
	if (!own->token_fits)
		sim_fail(sim, "%s joins with a token that was old", host->name);
	if (role != own->wanted)
		sim_fail(sim, "%s has the token of the other role than its certificate",
			 host->name);
	if (!stored && !admins_was_removed(sim, host->node_id))
		sim_fail(sim, "%s has joined as %s, and that is not committed", host->name,
			 host->node_id);
	for (const struct json *m = json_first(json_get(root, "Managers")); m; m = json_next(m)) {
		for (int i = 0; i < HOSTS; i++) {
			int known = 0;

			for (int k = 0; k < n; k++)
				known |= list[k] == &sim->hosts[i];
			if (!known && slice_is(json_string(m), sim->hosts[i].address))
				list[n++] = &sim->hosts[i];
		}
	}
	nodes_set_contacts(host, list, n);
	sim->marks[role == ROLE_MANAGER ? MARK_ENROLLED_MANAGER : MARK_ENROLLED_WORKER]++;
	own->enrolled = 1;
	if (role == ROLE_MANAGER)
		admins_joined(host);
}

void nodes_take_certificate(struct host *host, const struct json *root)
{
	struct identity *own = &host->identity;
	struct x509_cert cert;
	enum node_role role;
	int first = !own->enrolled, other;

	if (authority_read(json_string(json_get(root, "Certificate")), &cert) < 0) {
		sim_fail(host->sim, "%s gets no certificate", host->name);
		return;
	}
	check_nodes_life(host->sim, &cert);
	role = strcmp(cert.subject.unit, authority_manager_unit) == 0 ? ROLE_MANAGER : ROLE_WORKER;
	if (first)
		host_joined(host, root, role);
	else
		check_certified_role(host, role);
	if (strcmp(cert.subject.common_name, host->node_id) != 0)
		sim_fail(host->sim, "%s gets the certificate of %s", host->name,
			 cert.subject.common_name);
	other = !first && role != own->role;
	own->role = role;
	(void)slice_to_u64(slice_of(cert.subject.serial_number), UINT64_MAX, &own->certified);
	own->not_after_s = cert.not_after_s;
	own->renew_at_s = authority_renew_at(&cert);
	host->sim->marks[MARK_RENEWED] += !first;
	sim_trace(host->sim, "%s is %s, a %s", host->name, host->node_id,
		  role == ROLE_MANAGER ? "manager" : "worker");
	if (first) {
		host_start(host, 0);
	} else if (other) {
		host->sim->marks[role == ROLE_MANAGER ? MARK_PROMOTED : MARK_DEMOTED]++;
		scenario_event(host->sim, "%s restarts as a %s", host->name,
			       role == ROLE_MANAGER ? "manager" : "worker");
		host_restart(host);
	} else {
		renew_in_time(host);
		if (own->due)	/* a renewal was ordered meanwhile */
			sim_at_host(host, 0, AGAIN_US, ask_due, NULL);
	}
}

static bool has_encryption_obstacle(const struct sim *sim)
{
	for (int i = 0; i < HOSTS; i++) {
		if (sim->hosts[i].encryption_obstacle)
			return true;
	}
	return false;
}

/* If the token was replaced, the user gets the new one. */
static void certificate_refused(struct host *host, int status, struct slice message)
{
	struct identity *own = &host->identity;
	const char *token = token_of(host->sim, own->wanted);

	if (status == 403 && own->enrolled) {
		nodes_removed(host);
	} else if (own->enrolled) {
		ask_over(host);
	} else if (own->wanted == ROLE_MANAGER &&
		   own->asked_level < state_level(&host->sim->checks.shadow)) {
		host->sim->marks[MARK_OLD_JOIN]++;
		scenario_event(host->sim, "%s may not join", host->name);
		own->request = 0;
		if (!host->sim->scenario)
			versions_install(host, LEVEL_OWN);
	} else if (status == 400 && has_encryption_obstacle(host->sim)) {
		scenario_event(host->sim, "%s may not join: %.*s", host->name, SLICE_ARGS(message));
		own->request = 0;
	} else {
		if (status == 400 && own->token_fits && token && strcmp(token, own->token) == 0)
			sim_fail(host->sim, "%s has the token, and may not join", host->name);
		host->sim->marks[MARK_JOIN_LATE] += status == 400;
		own->request = 0;
		host_start(host, JOIN_AGAIN_US);
	}
}

static void answer_due(struct sim *sim, struct happening *h)
{
	struct host *host = h->host;
	const struct json *root = NULL;
	struct arena a;

	(void)sim;
	if (h->id != host->identity.asking)
		return;
	if (h->status >= 500) {	/* another manager may succeed */
		ask_later(host, 0);
		return;
	}
	host->identity.under_way = 0;
	arena_init(&a);
	if (json_parse(&a, h->ev.session_message.body, &root, NULL) == 0 && h->status == 200)
		nodes_take_certificate(host, root);
	else
		certificate_refused(host, h->status, json_string(json_get(root, "message")));
	arena_done(&a);
}

/* The answer to nodes_ask_removed. */
static void question_answered(const struct client_request *r, int status)
{
	struct host *host = r->asker;
	struct event ev = { .kind = EVENT_REMOVED, .removed = { r->host->identity.certified } };

	if (status != 403)
		return;
	if (!host->removed_index)
		sim_fail(host->sim, "%s says that %s was removed, and it was not", r->host->name,
			 host->name);
	host_deliver(host, sim_between(host->sim, 20, 1 * MS), MANAGER, &ev);
}

void nodes_answered(struct client_request *r, const struct effect_reply *x)
{
	struct host *host = r->asker;
	struct event ev = { .kind = EVENT_SESSION_MESSAGE, .session_message = { 0, x->body } };
	struct happening *h;

	if (r->index != host->life)
		return;
	if (host->sim->cut[r->host->number][host->number]) {
		nodes_lost(r);
		return;
	}
	if (r->mark == QUESTION) {
		question_answered(r, x->status);
		return;
	}
	h = sim_at_host(host, 0, sim_between(host->sim, 20, 1 * MS), answer_due, &ev);
	h->id = r->mark;
	h->status = x->status;
}

void nodes_lost(struct client_request *r)
{
	if (r->index == r->asker->life && r->mark == r->asker->identity.asking)
		ask_later(r->asker, sim_between(r->asker->sim, 1 * MS, 20 * MS));
}

/* ---- orders ----------------------------------------------------------------------- */

void nodes_removed(struct host *host)
{
	if (host->identity.removed)
		return;
	if (!host->removed_index)
		sim_fail(host->sim, "%s is told that it was removed, and it was not", host->name);
	host->sim->marks[MARK_REMOVED_TOLD]++;
	host->identity.removed = 1;
	if (host->identity.stored.len)
		host_deliver(host, 0, WORKER, &(struct event){ .kind = EVENT_REMOVED });
	host->config.error = "this node was removed from the swarm";
	sim_trace(host->sim, "%s knows that it was removed", host->name);
	scenario_event(host->sim, "%s learns that it was removed", host->name);
}

static void note_managers(struct host *host, const struct effect_node *x)
{
	struct sim *sim = host->sim;
	struct host *list[HOSTS];
	int n = 0;

	for (uint32_t i = 0; i < x->manager_count; i++) {
		for (int k = 0; k < HOSTS && n < HOSTS; k++) {
			if (&sim->hosts[k] != host &&
			    slice_is(x->managers[i].address, sim->hosts[k].address))
				list[n++] = &sim->hosts[k];
		}
	}
	if (n > 0)
		nodes_set_contacts(host, list, n);
}

static void become_clone(struct host *host)
{
	if (!host->sim->scenario)
		sim_fail(host->sim, "%s is wrongly taken for a clone", host->name);
	scenario_event(host->sim, "%s learns that it is a clone", host->name);
	host->config.is_clone = 1;
	host->config.error = "this host is a clone";
	host_restart(host);
}

void nodes_told(struct host *host, const struct effect_node *x)
{
	if (x->is_clone) {
		become_clone(host);
		return;
	}
	if (x->has_keyring)
		host->config.follows_manager = x->follows_manager;
	scenario_keyring(host, x);
	if (!nodes_is_manager(host) || x->role == ROLE_WORKER)
		note_managers(host, x);
	if (!host->identity.removed && (x->renew || x->role != (int)host->identity.role))
		renew_certificate(host);
}

void nodes_ask_removed(struct host *host, struct slice address)
{
	struct client_request *r = NULL;
	char target[96];

	snprintf(target, sizeof(target), "/swarm/enrol/%s", host->node_id);
	for (int i = 0; i < HOSTS && !r; i++) {
		struct host *to = &host->sim->hosts[i];

		if (slice_is(address, to->address) && nodes_reach(host, to))
			r = clients_send(host->sim, to, REQUEST_ENROL, "POST", target, SLICE("{}"));
	}
	if (!r)
		return;
	r->asker = host;
	r->mark = QUESTION;
	r->index = host->life;
}

void nodes_begin(struct host *host)
{
	host->identity.under_way = host->identity.due = 0;
	host->identity.asking++;
	renew_in_time(host);
}
