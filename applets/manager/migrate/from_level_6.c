/* Converts what 0.7 has stored. Implements steps_from_level_6 of steps.h.
 *
 * Unless the swarm's setting was "ignore", 0.7 served Traefik's labels whenever it saw no Traefik
 * at their ports. Here only the setting decides, so a swarm with routers gets the value that keeps
 * its sites. A swarm without routers gets no value. */
#include "applets/manager/migrate/steps.h"
#include "applets/manager/state/routing.h"
#include "applets/lib/routes/traefik/labels.h"
#include "applets/lib/model/settings.h"

enum { HTTP_PORT = 80, HTTPS_PORT = 443 };

/* Returns true if 0.7 took the service for a Traefik: it runs Traefik, or publishes port 80. Unless
 * the service had has_new_nodes, 0.7 then served no Traefik routers itself. */
static bool may_be_traefik(const struct service_spec *spec)
{
	const struct endpoint_spec *e = spec->endpoint_spec;

	for (uint32_t i = 0; e && i < e->ports.count; i++)
		if (LIST_AT(&e->ports, struct port_config, i)->published_port == HTTP_PORT)
			return true;
	return labelled_runs_traefik(spec);
}

static bool has_front_port(const struct service_spec *spec)
{
	const struct list *networks = &spec->task_template.networks;
	const struct endpoint_spec *e = spec->endpoint_spec;

	for (uint32_t i = 0; i < networks->count; i++)
		if (strcmp(LIST_AT(networks, struct network_target, i)->target, "host") == 0)
			return true;
	for (uint32_t i = 0; e && i < e->ports.count; i++) {
		const struct port_config *p = LIST_AT(&e->ports, struct port_config, i);

		if (p->protocol != PROTOCOL_TCP)
			continue;
		if (p->published_port == HTTP_PORT || p->published_port == HTTPS_PORT)
			return true;
	}
	return false;
}

/* Returns true for a service that was deployed without replicas and ports. Such a Traefik serves
 * nothing, and only keeps its middlewares defined. */
static bool is_retired_service(const struct service *s)
{
	const struct replicated_mode *mode = s->spec.mode.replicated;

	if (!s->has_traefik_routes || !mode || !mode->replicas || *mode->replicas)
		return false;
	return !s->spec.endpoint_spec || !s->spec.endpoint_spec->ports.count;
}

/* Returns true if 0.7 leaves all Traefik routers to this service, and serves none itself. */
static bool takes_all_routers(const struct service *s)
{
	if (!may_be_traefik(&s->spec) || is_retired_service(s))
		return false;
	return !s->has_new_nodes || (labelled_runs_traefik(&s->spec) && has_front_port(&s->spec));
}

static bool has_served_router(struct arena *a, const struct service *s,
			      const struct traefik_shared *shared)
{
	struct labelled routes;

	labelled_served(a, s, shared, &routes);
	for (uint32_t i = 0; i < routes.texts.count; i++)
		if (strstr(routes.texts.items[i], LABELLED_TRAEFIK "\n"))
			return true;
	return false;
}

/* The Traefik servers, and the routers in Traefik's labels, that release 0.7 would find among a
 * swarm's services. */
struct traefik_survey {
	bool has_routers, has_served_routers;
	bool has_traefik; /* a Traefik runs, at any port */
	bool is_left; /* 0.7 would serve no router itself, because another service takes them all */
};

static struct traefik_survey survey_traefik(struct arena *a, const struct state *state)
{
	const struct traefik_shared *shared = routing_shared(a, state, NULL);
	struct traefik_survey found = { 0 };

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		found.has_traefik |= labelled_runs_traefik(&s->spec) && !is_retired_service(s);
		found.is_left |= takes_all_routers(s);
		if (!traefik_labels_need_ingress(&s->spec))
			continue;
		found.has_routers = true;
		if (!found.has_served_routers)
			found.has_served_routers = has_served_router(a, s, shared);
	}
	return found;
}

/* Returns the new value of the swarm's setting --traefik-labels, or NULL if it stays. */
static const char *choose_traefik_labels(struct arena *a, const struct state *s)
{
	const struct traefik_survey found = survey_traefik(a, s);

	/* A leader of 0.8 may already have chosen "follow" at level 6. A leader of 0.7 may have
	 * taken over afterwards, and a Traefik may have been deployed then, so check the choice
	 * again. */
	if (routing_follows_traefik(s))
		return found.is_left ? "ignore" : NULL;
	if (routing_has_traefik_choice(&state_cluster(s)->spec) || !found.has_routers)
		return NULL;
	if (found.is_left || found.has_traefik)
		return "ignore";
	return found.has_served_routers ? "follow" : "ignore";
}

static void store_traefik_labels(struct pass *pass)
{
	/* A current swarm may lack the setting too, so only the swarm's level shows whether to
	 * convert. */
	if (!state_cluster(pass->state) || state_level(pass->state) > LEVEL_OF_0_7)
		return;
	const char *value = choose_traefik_labels(pass->arena, pass->state);
	struct cluster cluster = *state_cluster(pass->state);

	if (!value)
		return;
	cluster.spec.labels =
		labels_with(pass->arena, &cluster.spec.labels, TRAEFIK_LABELS_LABEL, value);
	txn_put(pass->txn, OBJECT_CLUSTER, &cluster);
	effects_log(pass->fx, LOG_INFO, "the swarm gets the setting --traefik-labels %s", value);
}

migration_step *const steps_from_level_6[] = {
	store_traefik_labels,
	NULL,
};
