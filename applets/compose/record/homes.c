/* Implements homes.h.
 *
 * Easy to get wrong: a label that changes makes a revision. So it must depend neither on the
 * manager that answers, nor on the services that the command names. */
#include "applets/compose/record/homes.h"
#include <string.h>
#include "applets/cli/placement_notes.h"
#include "applets/spec/needs.h"
#include "codec/yaml.h"
#include "model/settings.h"

/* is_final: the member has the settings that its service gets; else that counts as it is. */
static struct list find_own_needs(const struct project *p, const struct member *m, int is_final)
{
	struct arena *a = p->cli->arena;
	const struct needs_project project = { p->name, .networks = p->stack.networks,
					       .volumes = p->stack.volumes };
	const struct needs_service service = {
		.spec = is_final || !m->stored ? m->spec : &m->stored->spec,
		.hooks = m->details->hooks,
		.keys = yaml_get(yaml_get(p->stack.tree, "services"), m->details->key),
	};
	struct list needs = { 0 };

	if (is_final || m->stored)
		needs = needs_find(a, &project, &service);
	for (uint32_t i = 0; i < m->lan_needs.count; i++)
		needs_add(a, &needs, *LIST_AT(&m->lan_needs, struct affinity_need, i));
	return needs;
}

static void add_groups_needs(const struct project *p, const struct member *m,
			     const struct member *one_off, struct list *needs)
{
	for (const struct member *o = p->members; o < p->members + p->count; o++) {
		if (o == m || o->details->group != m->details->group)
			continue;
		const struct list theirs = find_own_needs(p, o, o->is_chosen && o != one_off);

		needs_add_of_group(p->cli->arena, needs, &theirs);
	}
}

int homes_needs_host(struct arena *a, const struct service_spec *spec)
{
	const struct list needs = affinity_read(a, spec);

	return affinity_find(&needs, AFFINITY_HOST) || affinity_find(&needs, AFFINITY_NETWORK);
}

static const char *choose_origin(const struct member *m, const struct host *host)
{
	const char *origin = m->stored ? labels_get(&m->stored->spec.labels, ORIGIN_LABEL) : NULL;

	return origin ? origin : host->node_id;
}

/* A service of `stack deploy` has no needs, and runs where it has always run. */
static int had_host_need(struct arena *a, const struct member *m)
{
	return m->stored &&
	       (!affinity_is_set(&m->stored->spec) || homes_needs_host(a, &m->stored->spec));
}

void homes_label(struct project *p, const struct host *host, const struct member *one_off)
{
	struct arena *a = p->cli->arena;

	for (struct member *m = p->members; m < p->members + p->count; m++) {
		if (!m->is_chosen)
			continue;
		struct list needs = find_own_needs(p, m, 1);

		add_groups_needs(p, m, one_off, &needs);
		if (affinity_is_set(m->spec))
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s: 'up' replaces the label " NEEDS_LABEL
				   ": to choose a host, use deploy.placement.constraints\n",
				   m->details->place);
		affinity_write(a, m->spec, &needs);
		if (homes_needs_host(a, m->spec) && !had_host_need(a, m))
			p->new_needs = strings_with(a, &p->new_needs, m->spec->name);
		if (homes_needs_host(a, m->spec) && !labels_get(&m->spec->labels, ORIGIN_LABEL))
			m->spec->labels = labels_with(a, &m->spec->labels, ORIGIN_LABEL,
						      choose_origin(m, host));
	}
}

/* Returns the project's services with their placement; NULL also if the managers do not answer. */
static const struct json *list_placed_services(const struct project *p, const struct host *host)
{
	struct arena *a = p->cli->arena;
	const char *filters = arena_printf(a, "{\"label\":{\"" STACK_LABEL "=%s\":true}}", p->name);
	const struct json *services = NULL;
	struct errmsg ignored = { "" };

	if (host->is_alone ||
	    cli_get(p->cli, a, cli_path(a, "/services?placement=1&filters=%s", filters), &services,
		    &ignored) < 0)
		return NULL;
	return services;
}

static const struct json *find_homed_placement(const struct json *services)
{
	for (const struct json *s = json_first(services); s; s = json_next(s)) {
		if (json_get(json_get(s, PLACEMENT_MEMBER), "HomeID"))
			return json_get(s, PLACEMENT_MEMBER);
	}
	return NULL;
}

const char *homes_find(const struct project *p, const struct host *host)
{
	const struct json *home =
		p->service_count ? find_homed_placement(list_placed_services(p, host)) : NULL;

	return home ? json_text(p->cli->arena, home, "HomeID") : NULL;
}

/* The user has looked at this host, for example for a socket's path. */
static void tell_of_other_host(const struct project *p, const struct host *host, const char *name,
			       const struct json *placement)
{
	struct arena *a = p->cli->arena;
	const char *needed = json_text(a, placement, "NeededNodeID");

	if (*needed && strcmp(needed, host->node_id) != 0 && strings_have(&p->new_needs, name))
		cli_printf(p->cli, CLI_ERR,
			   "%s does not run on %s: %s. If it needs %s, give it "
			   "deploy.placement.constraints: [node.hostname==%s]\n",
			   name, host->name, json_text(a, placement, "Hold"), host->name,
			   host->name);
}

void homes_tell(const struct project *p, const struct host *host, int is_first)
{
	const struct json *services = p->is_dry ? NULL : list_placed_services(p, host);
	const struct json *home = find_homed_placement(services);
	struct arena *a = p->cli->arena;
	const struct objects all = objects_of(a, &service_table, services);
	struct strings told = { 0 };
	int has_single = 0;

	OBJECTS_EACH(service, s, &all) {
		const struct json *placement = json_get(objects_json(&all, s), PLACEMENT_MEMBER);
		const char *apart = json_text(a, placement, "Apart");

		tell_of_other_host(p, host, s->spec.name, placement);
		has_single |= json_is_true(json_get(placement, "IsSingle"));
		if (!*apart || strings_have(&told, apart))
			continue;
		told = strings_with(a, &told, apart);
		cli_printf(p->cli, CLI_ERR, "warning: %s\n", apart);
	}
	if (is_first && home && has_single && !p->is_quiet)
		cli_printf(p->cli, CLI_ERR,
			   "%s lives on %s: %s. To use further hosts, give a service replicas or "
			   "deploy.placement\n",
			   p->name, json_text(a, home, "Home"), json_text(a, home, "HomeReason"));
}
