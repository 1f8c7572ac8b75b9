/* Chooses the containers that a command is about. */
#include "applets/stack/compose/project_containers.h"
#include <stdlib.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/objects.h"
#include "codec/yaml.h"
#include "applets/lib/model/container_state.h"

static bool is_container_up(const struct task *t)
{
	return !task_is_dead(t) && (t->status.run ? container_state_is_up(t) : task_has_begun(t));
}

static int compare_chosen(const void *a, const void *b)
{
	const struct chosen_container *x = a, *y = b;
	int order = x->is_one_off - y->is_one_off;

	return order ? order : rows_compare_names(x->name, y->name);
}

static void add_services_containers(struct containers *c, const struct service *s,
				    const struct list *tasks, unsigned kinds, int is_one_off)
{
	struct cli *cli = c->project.cli;
	const uint64_t index =
		(uint64_t)((const struct containers_options *)cli->options)->index.value;

	for (const struct task *t = NULL; project_next_task(tasks, s, &t);) {
		const struct container_status *own = t->status.container_status;

		if (project_slot(tasks, t).with_container != t ||
		    (index && (is_one_off || index != t->slot)))
			continue;
		if (is_container_up(t) && !task_is_active(t))
			c->given_up_on = strings_with(cli->arena, &c->given_up_on, t->node_id);
		if (!(kinds & WITH_RESTING) && !(task_is_active(t) && is_container_up(t)))
			continue;
		c->items[c->count++] = (struct chosen_container){
			s, t, project_container_name(&c->project, s, t),
			cli_path(cli->arena, "/containers/%s", own->container_id), is_one_off
		};
	}
}

static bool is_service_meant(const struct project *p, const struct service *s,
			     const struct strings *keys, unsigned kinds)
{
	if (keys->count)
		return strings_have(keys, project_key_of(p, s));
	return (kinds & WITH_ORPHANS) || !p->has_files ||
	       project_removes_orphans(
		       p, ((const struct containers_options *)p->cli->options)->remove_orphans) ||
	       yaml_get(yaml_get(p->stack.tree, "services"), project_key_of(p, s));
}

static int check_service_keys(struct containers *c, const struct strings *keys)
{
	const struct project *p = &c->project;
	struct strings unmet = { NULL, 0 }, met = unmet;
	struct list services;

	for (uint32_t i = 0; i < c->count; i++)
		met = strings_with(p->cli->arena, &met, project_key_of(p, c->items[i].service));
	for (uint32_t i = 0; i < keys->count; i++)
		if (!strings_have(&met, keys->items[i]))
			unmet = strings_with(p->cli->arena, &unmet, keys->items[i]);
	return project_stored(p, &unmet, &services, &c->msg);
}

int project_containers_read(const struct strings *keys, unsigned kinds, struct containers *c)
{
	struct project *p = &c->project;
	struct list tasks;

	project_announce_tasks(p, TASKS_ALL);
	if (project_read_swarm(p, &c->msg) < 0 ||
	    project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, &c->msg) < 0)
		return ERR_INVALID;
	c->count = 0;
	c->given_up_on = (struct strings){};
	c->items = arena_array(p->cli->arena, tasks.count + 1, sizeof(*c->items));
	for (uint32_t i = 0; i < p->service_count; i++)
		if (is_service_meant(p, &p->services[i], keys, kinds))
			add_services_containers(c, &p->services[i], &tasks, kinds, 0);
	for (uint32_t i = 0; i < p->one_offs.count && (kinds & WITH_ONE_OFFS); i++) {
		const struct service *s = LIST_AT(&p->one_offs, struct service, i);

		if (is_service_meant(p, s, keys, kinds))
			add_services_containers(c, s, &tasks, kinds, 1);
	}
	qsort(c->items, c->count, sizeof(*c->items), compare_chosen);
	return 0;
}

int project_containers_find(struct cli *cli, const struct strings *keys, unsigned kinds,
			    struct containers *c)
{
	*c = (struct containers){ .count = 0 };
	if (project_load(cli, PROJECT_OUTLINE, keys, &c->project, &c->msg) < 0 ||
	    project_containers_read(keys, kinds, c) < 0)
		return ERR_INVALID;
	return check_service_keys(c, keys);
}

int project_containers_of_service(struct cli *cli, const char *key, unsigned kinds,
				  struct containers *c)
{
	const int64_t index = ((const struct containers_options *)cli->options)->index.value;
	int err = project_containers_find(cli, &(struct strings){ &key, 1 }, kinds, c);

	if (err < 0 || c->count)
		return err;
	return errmsg_set(&c->msg, ERR_NOT_FOUND,
			  "service \"%s\" is not running%s: see 'swarmbox compose ps -a'", key,
			  index ? arena_printf(cli->arena, " container #%jd", index) : "");
}

int project_containers_report_absent(struct containers *c)
{
	struct cli *cli = c->project.cli;
	struct objects nodes;
	int status = 0;

	if (!c->given_up_on.count)
		return 0;
	if (objects_list(cli, cli->arena, "/nodes", &node_table, &nodes, &c->msg) < 0)
		return cli_failed(cli, &c->msg);
	OBJECTS_EACH(node, n, &nodes) {
		if (n->status.state == NODE_READY || !strings_have(&c->given_up_on, n->meta.id))
			continue;
		status = cli_fail(cli,
				  "the containers on %s are missing: that node is not ready; see "
				  "'swarmbox health'",
				  n->description.hostname);
	}
	return status;
}

void project_containers_announce(const struct containers *c, const char *suffix)
{
	struct cli *cli = c->project.cli;

	for (const struct chosen_container *x = c->items; x < c->items + c->count; x++)
		prefetch_announce(cli, arena_printf(cli->arena, "%s/%s", x->path, suffix));
}
