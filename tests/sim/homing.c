/* Implements homing.h, as calls.c and repair.c of the daemon do. */
#include "homing.h"
#include <stdio.h>
#include <string.h>

enum { LISTENS_AFTER_MS = 3000 };

struct worker *homing_new_worker(struct host *host, struct worker_config config)
{
	config.is_clone = host->config.is_clone;
	if (host->sim->scenario) {
		config.cert_ends_s = &host->identity.not_after_s;
		config.contacts = nodes_is_manager(host) ? NULL : &host->config.contacts;
	}
	host->config.lost_ms = nodes_is_manager(host) ? 0 : host_now_ms(host);
	host->config.had_leader = 0;
	return worker_new(&config, rng_next(&host->sim->rng));
}

static bool awaits_a_call(const struct host *host)
{
	const struct manager_config *c = &host->config;

	return host_runs(host) && !host->is_behind_nat && c->follows_manager && !c->error &&
	       c->lost_ms && host_now_ms(host) >= c->lost_ms + LISTENS_AFTER_MS;
}

void homing_call(struct host *leader, struct slice address)
{
	for (struct host *host = leader->sim->hosts; host < leader->sim->hosts + HOSTS; host++) {
		if (!slice_is(address, host->address) || !awaits_a_call(host) ||
		    strings_have(&host->config.contacts, leader->address) ||
		    !nodes_reach(host, leader))
			continue;
		scenario_event(host->sim, "%s follows the call of %s", host->name, leader->name);
		agents_follow(host, leader);
	}
}

void homing_move(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (!host)
		return;
	(void)snprintf(host->address, sizeof(host->address), "%s:2377", args[1]); /* it fits */
	if (host->up) /* its connections go silent */
		host_crash_for(host, 1, MS);
}

void homing_clone(struct scenario *s, char *const *args)
{
	struct host *clone = scenario_host(s, args[0]), *contacts[HOSTS];
	const struct host *original = scenario_host(s, args[1]);

	if (!original || clone != s->sim->hosts + s->sim->host_count) {
		errmsg_set(&s->error, 0, "a clone must be the next host");
		return;
	}
	s->sim->host_count++;
	clone->used = 1;
	clone->identity = original->identity;
	clone->binary = original->binary;
	memcpy(clone->node_id, original->node_id, sizeof(clone->node_id));
	nodes_set_contacts(clone, contacts, nodes_contacts(original, contacts));
}

static const char *repair_body(struct scenario *s, const struct host *host, const char *role,
			       const struct host *signer)
{
	const struct cluster *c = state_cluster(&s->sim->checks.shadow);
	struct json_writer w;
	struct buf body;

	buf_init(&body, SCENARIO_TEXT_MAX);
	json_begin(&w, &body);
	json_printf(&w, "{'CSR':%s,'Certificate':%s,'RepairToken':%s}",
		    authority_request(signer->identity.request), host->identity.first_cert,
		    strcmp(role, "manager") == 0 ? c->manager_token :
		    strcmp(role, "worker") == 0	 ? c->worker_token :
						   role);
	const char *text = arena_str(&s->arena, buf_slice(&body));

	buf_done(&body);
	return text;
}

void homing_repair(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]), *leader = scenario_host(s, "leader");
	const struct host *signer = args[2] ? scenario_host(s, args[2]) : host;
	const struct json *root = NULL;
	int status = 0;

	if (!host || !leader || !signer)
		return;
	const char *answer = scenario_ask(s, leader, "POST", "/swarm/enrol",
					  repair_body(s, host, args[1], signer), &status);

	if (json_parse(&s->arena, slice_of(answer), &root, NULL) < 0 || status != 200) {
		scenario_event(s->sim, "%s is refused: %s", host->name,
			       json_text(&s->arena, root, "message"));
		return;
	}
	nodes_take_certificate(host, root);
	nodes_set_contacts(host, &leader, 1);
	host->config.is_clone = 0;
	host->config.error = NULL;
	scenario_event(s->sim, "%s is repaired as a %s", host->name,
		       role_names[host->identity.role]);
	if (host->up)
		host_restart(host);
}
