/* Joins a project with its services and tasks in the swarm. See project/project.h. */
#include <string.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/stack/compose/project/project_jobs.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/deploy/stack_reading.h"
#include "base/id.h"
#include "base/typos.h"
#include "codec/yaml.h"

/* Reads the project's state from the swarm. `keys` is as in struct stack_reading. */
static int read_with_namesakes(struct project *p, struct strings keys, struct errmsg *msg)
{
	const struct stack_reading r = { p->name, &p->stack, keys, .is_for_changes = p->is_dry };
	int err = stack_reading_get(p->cli, &r, &p->state, msg);

	return err < 0 ? err : project_take_state(p, msg);
}

int project_read_swarm(struct project *p, struct errmsg *msg)
{
	return read_with_namesakes(p, (struct strings){ NULL, 0 }, msg);
}

static const char *path_of_volumes(const struct project *p, struct strings names)
{
	struct arena *a = p->cli->arena;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		OBJECTS_EACH(mount, v, &d->container->mounts)
			if (slice_is(slice_of(v->type), "volume") && v->source &&
			    !strings_have(&names, v->source))
				names = strings_with(a, &names, v->source);
	return stack_reading_of_volumes(a, p->name, &names);
}

int project_read_volumes(struct project *p, const struct strings *names, struct errmsg *msg)
{
	return volume_query_list(p->cli, p->cli->arena, path_of_volumes(p, *names), &p->volumes,
				 msg);
}

int project_read_for_up(struct project *p, struct errmsg *msg)
{
	struct strings keys = { NULL, 0 };

	prefetch_announce(p->cli, "/info");
	prefetch_announce(p->cli, "/nodes");
	prefetch_announce(p->cli, path_of_volumes(p, p->stack.volumes));
	prefetch_announce(p->cli, cli_path(p->cli->arena, "/swarm/projects/%s", p->name));
	project_announce_tasks(p, TASKS_SERVING);
	keys.items = (const char **)arena_array(p->cli->arena, p->count + 1, sizeof(*keys.items));
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->is_chosen)
			keys.items[keys.count++] = d->details->key;
	}
	return read_with_namesakes(p, keys, msg);
}

void project_announce_review(const struct project *p, bool reads_history)
{
	if (reads_history)
		prefetch_announce(p->cli,
				  cli_path(p->cli->arena, "/swarm/stacks/%s/history", p->name));
	if (p->service_count)
		stack_reading_announce(p->cli,
				       &(struct stack_reading){ p->name, .wanted = &p->stack });
}

int project_take_state(struct project *p, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;

	for (uint32_t i = 0; i < p->count; i++)
		p->declared[i].stored = NULL;
	p->services = arena_array(a, p->state.services.count + 1, sizeof(*p->services));
	p->service_count = 0;
	p->one_offs = (struct list){ NULL, 0 };
	OBJECTS_EACH(service, listed, &p->state.services) {
		const struct labels *labels = &listed->spec.labels;
		struct service *s = &p->services[p->service_count];
		struct declared_service *d;

		if (strcmp(objects_label(labels, STACK_LABEL), p->name) != 0)
			continue;
		model_copy_to(a, &service_table, listed,
			      s); /* a copy, since the deploy's plan compares with the original */
		if (objects_check(&p->state.services, listed, msg) < 0 || !*s->meta.id ||
		    !*s->spec.name || !s->spec.task_template.container_spec)
			return errmsg_set(msg, ERR_INVALID,
					  "the API's answer has no valid service");
		if (strcmp(objects_label(labels, PROJECT_ONE_OFF_LABEL), "True") == 0) {
			p->one_offs.items =
				arena_grow(a, p->one_offs.items, p->one_offs.count, sizeof(*s));
			*LIST_AT(&p->one_offs, struct service, p->one_offs.count++) = *s;
			continue;
		}
		p->service_count++;
		d = project_find(p, s->spec.name);
		if (d)
			d->stored = s;
	}
	return 0;
}

const char *project_key_of(const struct project *p, const struct service *s)
{
	const char *key = labels_get(&s->spec.labels, STACK_SERVICE_LABEL);
	size_t n = strlen(p->name);

	if (key)
		return key;
	return s->spec.name +
	       (strncmp(s->spec.name, p->name, n) == 0 && s->spec.name[n] ? n + 1 : 0);
}

int project_refuse_key(const struct project *p, const char *key, struct errmsg *msg)
{
	struct typos meant = { .typed = slice_of(key) };
	const size_t n = strlen(p->name);

	if (strncmp(key, p->name, n) == 0 && (key[n] == '_' || key[n] == '-'))
		meant.typed = slice_of(key + n + 1);
	for (uint32_t i = 0; i < p->count; i++)
		typos_offer(&meant, slice_of(p->declared[i].details->key));
	for (uint32_t i = 0; i < p->service_count; i++)
		typos_offer(&meant, slice_of(project_key_of(p, &p->services[i])));
	if (!meant.nearest.len || slice_is(meant.nearest, key))
		return errmsg_set(msg, ERR_NOT_FOUND, "no such service: %s", key);
	return errmsg_set(msg, ERR_NOT_FOUND, "no such service: %s (did you mean %s?)", key,
			  meant.nearest.data);
}

int project_stored(const struct project *p, const struct strings *keys, struct list *to,
		   struct errmsg *msg)
{
	const struct service **all =
		arena_array(p->cli->arena, p->service_count + 1, sizeof(void *));
	struct strings found = { NULL, 0 };

	*to = (struct list){ (void *)all, 0 };
	for (uint32_t i = 0; i < p->service_count; i++) {
		const char *key = project_key_of(p, &p->services[i]);

		if (keys->count && !strings_have(keys, key))
			continue;
		all[to->count++] = &p->services[i];
		found = strings_with(p->cli->arena, &found, key);
	}
	for (uint32_t i = 0; i < keys->count; i++)
		if (!strings_have(&found, keys->items[i]) &&
		    !yaml_get(yaml_get(p->stack.tree, "services"), keys->items[i]))
			return project_refuse_key(p, keys->items[i], msg);
	return 0;
}

int project_open(struct cli *cli, const struct strings *keys, struct project *p, struct list *to,
		 struct errmsg *msg)
{
	const struct service **all;
	uint32_t kept = 0;

	if (project_load(cli, PROJECT_OUTLINE, keys, p, msg) < 0 ||
	    project_read_swarm(p, msg) < 0 || project_stored(p, keys, to, msg) < 0 ||
	    project_jobs_refuse_manual(p, keys, msg) < 0)
		return ERR_INVALID;
	all = to->items;
	for (uint32_t i = 0; i < to->count; i++)
		if (keys->count || !p->has_files ||
		    yaml_get(yaml_get(p->stack.tree, "services"), project_key_of(p, all[i])))
			all[kept++] = all[i];
	to->count = kept;
	return 0;
}

int project_open_lazily(struct cli *cli, const struct strings *keys, struct project *p,
			struct list *to, struct errmsg *msg)
{
	if (project_load(cli, PROJECT_NAME, keys, p, msg) < 0)
		return ERR_INVALID;
	project_announce_tasks(p, TASKS_ALL);
	if (project_read_swarm(p, msg) < 0)
		return ERR_INVALID;
	return project_stored(p, keys, to, msg) == 0 ? 0 : project_open(cli, keys, p, to, msg);
}

uint64_t project_replicas(const struct service_spec *spec)
{
	const struct replicated_mode *mode = spec->mode.replicated;

	return mode && mode->replicas ? *mode->replicas : 1;
}

bool project_scales_down(const struct project *p)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->is_chosen && d->stored &&
		    project_replicas(d->spec) < project_replicas(&d->stored->spec))
			return true;
	return false;
}

void project_tell(const struct project *p, const char *kind, const char *name, const char *event)
{
	if (!p->is_quiet)
		cli_printf(p->cli, CLI_ERR, " %s%s %s %s\n", p->is_dry ? "DRY-RUN MODE - " : "",
			   kind, name, event);
}

static const char *path_of_tasks(const struct project *p, const struct service *s, struct arena *a,
				 enum project_which which)
{
	static const char *const narrowings[] = {
		[TASKS_ALL] = "",
		[TASKS_WITH_STAGED] = "",
		[TASKS_NEWEST] = ",\"_up-to-date\":{\"true\":true}",
		[TASKS_SERVING] = ",\"_up-to-date\":{\"serving\":true}",
	};
	const char *label = p->name ? arena_printf(a, STACK_LABEL "=%s", p->name) :
				      STACK_PROJECT_LABEL; /* no name: all projects, for `ls` */
	const char *key = s ? labels_get(&s->spec.labels, STACK_SERVICE_LABEL) : NULL;
	const char *own = name_is_valid(slice_of(key)) ?
				  arena_printf(a, ",\"" STACK_SERVICE_LABEL "=%s\":true", key) :
				  "";
	const char *filters =
		arena_printf(a, "{\"label\":{\"%s\":true%s}%s}", label, own, narrowings[which]);

	return cli_path(a, "/tasks?filters=%s", filters);
}

void project_announce_tasks(const struct project *p, enum project_which which)
{
	prefetch_announce(p->cli, path_of_tasks(p, NULL, p->cli->arena, which));
}

int project_tasks(const struct project *p, struct arena *a, enum project_which which,
		  struct list *to, struct errmsg *msg)
{
	return project_tasks_of(p, NULL, a, which, to, msg);
}

int project_tasks_of(const struct project *p, const struct service *s, struct arena *a,
		     enum project_which which, struct list *to, struct errmsg *msg)
{
	const struct json *all = NULL;
	int err = cli_get(p->cli, a, path_of_tasks(p, s, a, which), &all, msg);

	*to = (struct list){ arena_array(a, json_count(all) + 1, sizeof(struct task)), 0 };
	for (const struct json *e = json_first(all); e && err == 0; e = json_next(e)) {
		struct task *t = LIST_AT(to, struct task, to->count);

		if ((which == TASKS_ALL || which == TASKS_SERVING) && json_get(e, "Staged"))
			continue;
		err = model_decode(a, &task_table, MODEL_API, e, t, msg);
		if (which == TASKS_WITH_STAGED && json_get(e, "Staged"))
			t->replaces = "";
		to->count += err == 0 && t->meta.id && t->service_id && t->spec.container_spec;
	}
	return err;
}

const char *project_task_name(struct arena *a, const char *key, const struct task *t)
{
	return t->slot ? arena_printf(a, "%s-%llu", key, (unsigned long long)t->slot) :
			 arena_printf(a, "%s-%.5s", key, t->node_id ? t->node_id : "");
}

void project_add_service(const struct project *p, struct list *to, const struct service *s)
{
	to->items = arena_grow(p->cli->arena, to->items, to->count, sizeof(void *));
	*LIST_AT(to, const struct service *, to->count++) = s;
}

bool project_lists_service(const struct list *services, const struct service *s)
{
	for (uint32_t i = 0; i < services->count; i++)
		if (*LIST_AT(services, const struct service *, i) == s)
			return true;
	return false;
}

bool project_next_task(const struct list *tasks, const struct service *s, const struct task **t)
{
	const struct task *all = tasks->items;

	for (size_t i = *t ? (size_t)(*t - all) + 1 : 0; i < tasks->count; i++) {
		*t = &all[i];
		if (strcmp(all[i].service_id, s->meta.id) == 0)
			return true;
	}
	return false;
}

struct condition project_slot(const struct list *tasks, const struct task *t)
{
	struct condition c = { 0 };

	for (uint32_t i = 0; i < tasks->count; i++)
		if (condition_shares_slot(LIST_AT(tasks, struct task, i), t))
			condition_add_to_slot(&c, LIST_AT(tasks, struct task, i), 0);
	return c;
}

int project_next_current(const struct list *tasks, const struct service *s, const struct task **t)
{
	while (project_next_task(tasks, s, t))
		if (project_slot(tasks, *t).current == *t)
			return 1;
	return 0;
}

const struct task *project_last_task(const struct list *tasks, const struct service *s)
{
	const struct task *last = NULL;

	for (const struct task *t = NULL; project_next_task(tasks, s, &t);)
		if (condition_is_newer(t, last) && project_slot(tasks, t).current == t)
			last = t;
	return last;
}

const struct task *project_find_task(const struct list *tasks, const char *id)
{
	for (uint32_t i = 0; i < tasks->count; i++)
		if (strcmp(LIST_AT(tasks, struct task, i)->meta.id, id) == 0)
			return LIST_AT(tasks, struct task, i);
	return NULL;
}

const char *project_container_name(const struct project *p, const struct service *s,
				   const struct task *t)
{
	struct arena *a = p->cli->arena;
	const char *name = project_labels_name(a, s, t);

	return name ? name :
		      arena_printf(a, "%s-%s", p->name,
				   project_task_name(a, project_key_of(p, s), t));
}

void project_tell_task(const struct project *p, const struct service *s, const struct task *t,
		       const char *event)
{
	project_tell(p, "Container", project_container_name(p, s, t), event);
}

bool project_has_deployed(const struct project *p, const struct declared_service *d)
{
	return d->stored &&
	       slice_is(slice_of(labels_get(&d->stored->spec.labels, PROJECT_FOLDER_LABEL)),
			p->folder);
}
