/* Implements volume_owner.h.
 *
 * Easy to get wrong: a volume from an older release gets its `stacks` field only with its next
 * task. Until then, only the labels of its last mount identify a project, and a volume that exists
 * separately on each node lacks even those. */
#include "applets/stack/compose/data/volume_owner.h"
#include <string.h>
#include "applets/lib/cli/prefetch.h"

bool volume_owner_lists_volume(const struct strings *names, const char *name)
{
	for (uint32_t i = 0; i < names->count; i++) {
		const char *own = names->items[i];
		const size_t n = strcspn(own, "{");

		if (strncmp(own, name, n) != 0)
			continue;
		const bool is_anonymous =
			own[n] && persistent_is_anonymous(&(struct mount){ .source = own });
		const bool has_slot = is_anonymous ? name[n] == '.' :
						     strcmp(own + n, "{{" SLOT_TEMPLATE "}}") == 0;
		const char *slot = name + n + (is_anonymous && has_slot);

		if (strcmp(own, name) == 0 || (is_anonymous && !name[n]) ||
		    (has_slot && *slot && !slot[strspn(slot, "0123456789")]))
			return true;
	}
	return false;
}

/* Returns the sources of the chosen services' named volumes, except external ones. */
static struct strings list_declared_volumes(const struct project *p)
{
	struct strings names = { 0 };

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; d->is_chosen && i < d->container->mounts.count; i++) {
			const struct mount *mount = LIST_AT(&d->container->mounts, struct mount, i);

			if (mount->source && volume_is_declared(mount))
				names = strings_with(p->cli->arena, &names, mount->source);
		}
	}
	return names;
}

/* ---- what the swarm knows ---- */

static struct slice stack_of_last_mount(const struct volume_answer *volume)
{
	return slice_of(labels_get(&volume->stored.labels, VOLUME_STACK_LABEL));
}

static bool has_any_stack(const struct volume_answer *volume)
{
	return volume->stored.stacks.count || stack_of_last_mount(volume).len;
}

bool volume_owner_has_mounted(const struct project *p, const struct volume_answer *volume)
{
	const struct slice key = slice_of(volume->stored.key);
	const char *prefix = arena_printf(p->cli->arena, "%s_", p->name);

	if (strings_have(&volume->stored.stacks, p->name))
		return true;
	/* `load` also fills the volume of a job that has yet to run. So a volume with imported
	 * data, the project's prefix and no recorded project counts as mounted. */
	if (volume->stored.replaced && !has_any_stack(volume) &&
	    slice_has_prefix(slice_of(volume->stored.name), prefix))
		return true;
	/* An anonymous volume has no labels, but its key begins with its service's name. */
	return slice_is(stack_of_last_mount(volume), p->name) || slice_has_prefix(key, prefix);
}

/* Returns true if the data has a version counter, which only a swarm writes. */
static bool has_mark(const struct holder_answer *holder)
{
	return holder->generation != 0;
}

static bool is_blank_holder(const struct holder_answer *holder)
{
	return holder->is_empty && !has_mark(holder);
}

static bool is_on_this_host(const struct volume_owner *o, const struct holder_answer *holder)
{
	return slice_is(slice_of(holder->node_id), o->node_id);
}

static const char *add_to_list(struct arena *a, const char *list, const char *separator,
			       const char *item)
{
	return list ? arena_printf(a, "%s%s%s", list, separator, item) : item;
}

/* ---- deleting ---- */

int volume_owner_read(const struct project *p, struct volume_owner *o, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const char *path = cli_path(a, "/swarm/projects/%s", p->name), *node_id;
	const struct json *record = NULL;
	struct list tasks = { 0 };

	project_announce_tasks(p, TASKS_WITH_STAGED);
	prefetch_announce(p->cli, path);
	if (cli_self(p->cli, &node_id, msg) < 0 ||
	    project_tasks(p, a, TASKS_WITH_STAGED, &tasks, msg) < 0)
		return ERR_IO;
	const int err = cli_get(p->cli, a, path, &record, msg);

	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	*o = (struct volume_owner){ .project = p,
				    .node_id = node_id,
				    .is_known = err == 0 || p->service_count,
				    .tasks = tasks };
	return 0;
}

/* Returns true if a task of the project has mounted the volume on that host. The managers learn of
 * the new volume only from the node's next report. */
static bool has_task_on_holder(const struct volume_owner *o, const char *name,
			       const struct holder_answer *holder)
{
	for (uint32_t i = 0; i < o->tasks.count; i++) {
		const struct task *t = LIST_AT(&o->tasks, struct task, i);
		const struct container_spec *c = t->spec.container_spec;

		if (!c || !t->status.container_status)
			continue;
		if (!slice_is(slice_of(t->node_id), holder->node_id))
			continue;
		for (uint32_t k = 0; k < c->mounts.count; k++) {
			const char *source = LIST_AT(&c->mounts, struct mount, k)->source;

			if (source &&
			    volume_owner_lists_volume(&(struct strings){ &source, 1 }, name))
				return true;
		}
	}
	return false;
}

/* Returns true if the project has mounted the data of that host. */
static bool has_had_holder(const struct volume_owner *o, const struct volume_answer *volume,
			   const struct holder_answer *holder)
{
	const struct project *p = o->project;

	if (has_task_on_holder(o, volume->stored.name, holder))
		return true;
	/* The managers do not record who mounts NFS or another driver's volume, so any project that
	 * the swarm knows may claim it. */
	if (holder->is_shared && o->is_known)
		return true;
	/* If each node has its own volume, only the tasks show which hosts the project has used. */
	if (holder->standing == HOLDER_OWN && o->tasks.count && !is_blank_holder(holder))
		return false;
	/* After `down`, nothing shows who has used a volume that exists separately on each node. So
	 * any project that the swarm knows may claim it. */
	if (holder->standing == HOLDER_OWN && !has_any_stack(volume))
		return o->is_known;
	if (!volume_owner_has_mounted(p, volume))
		return false;
	/* The volume is the project's. An empty folder of its name has nothing to lose. */
	if (is_blank_holder(holder))
		return true;
	/* Data on a host that the volume has moved away from is the project's if it has a swarm's
	 * version counter, or if its deletion has failed. */
	if (holder->standing == HOLDER_LEFT)
		return has_mark(holder) || *holder->err;
	/* Data that the managers have only discovered there may belong to anyone. */
	return holder->standing != HOLDER_UNSORTED;
}

bool volume_owner_has_holder(const struct volume_owner *o, const struct volume_answer *volume,
			     const struct holder_answer *holder)
{
	return is_on_this_host(o, holder) || has_had_holder(o, volume, holder);
}

/* Returns true if the volume's name or key shows that it is the project's. The name's prefix must
 * suffice, because an import into a new volume gives it no labels. */
static bool is_named_for_project(const struct project *p, const struct volume_answer *volume)
{
	const struct volume *v = &volume->stored;

	return slice_of(v->key).len || persistent_path(v->name) ||
	       slice_has_prefix(slice_of(v->name), arena_printf(p->cli->arena, "%s_", p->name));
}

const char *volume_owner_explain_borrowed(const struct project *p,
					  const struct volume_answer *volume)
{
	struct arena *a = p->cli->arena;
	struct errmsg msg = { "" };
	const struct json *found;

	if (is_named_for_project(p, volume))
		return NULL;
	const char *path = cli_path(a, "/volumes/%s", volume->stored.name);
	const int err = cli_get(p->cli, a, path, &found, &msg);

	/* no host has the volume itself; at most failover copies are left */
	if (err == ERR_NOT_FOUND)
		return NULL;
	if (err < 0)
		return arena_printf(a, "its labels cannot be read: %s", msg.text);
	const char *creator = json_text(a, json_get(found, "Labels"), STACK_PROJECT_LABEL);

	if (!*creator)
		creator = json_text(a, json_get(found, "Labels"), VOLUME_STACK_LABEL);
	if (!*creator)
		return "no project has created it";
	if (strcmp(creator, p->name) == 0)
		return NULL;
	return arena_printf(a, "project %s has created it", creator);
}

/* Like volume_owner_may_delete, but checks only on which hosts the project has mounted the
 * volume. */
static bool has_data_to_delete(const struct volume_owner *o, const struct volume_answer *volume,
			       const char **spared)
{
	struct cli *cli = o->project->cli;
	struct arena *a = cli->arena;
	const char *hosts = NULL;
	bool has_own = false, spares_home = false;

	*spared = NULL;
	OBJECTS_EACH(holder_answer, h, &volume->holders) {
		if (h->standing == HOLDER_DOOMED)
			continue;
		if (volume_owner_has_holder(o, volume, h)) {
			has_own = true;
			continue;
		}
		spares_home |= h->standing == HOLDER_HOME;
		*spared = add_to_list(a, *spared, ",", h->node_id);
		hosts = add_to_list(a, hosts, " and ", h->host);
	}
	/* No host's data has to be kept. Delete a volume of the project even if no host has its
	 * data, because a node may still have a failover copy. */
	if (!hosts)
		return has_own || volume_owner_has_mounted(o->project, volume);
	cli_printf(cli, CLI_ERR,
		   "warning: volume %s stays on %s, where project %s has never mounted it\n",
		   volume_answer_title(volume), hosts, o->project->name);
	/* If the data on the volume's home node must stay, the volume is not deleted at all. */
	return has_own && !spares_home;
}

bool volume_owner_may_delete(const struct volume_owner *o, const struct volume_answer *volume,
			     const char **spared)
{
	if (!has_data_to_delete(o, volume, spared))
		return false;
	const char *why = volume_owner_explain_borrowed(o->project, volume);

	if (why)
		cli_printf(o->project->cli, CLI_ERR,
			   "warning: volume %s stays, and 'swarmbox volume rm' deletes it: %s\n",
			   volume->stored.name, why);
	return !why;
}

/* ---- taking over ---- */

static bool is_used_by_project(const struct project *p, const struct volume_answer *volume)
{
	OBJECTS_EACH(user_answer, u, &volume->users) {
		for (const struct service *s = p->services; s < p->services + p->service_count;
		     s++) {
			if (strcmp(u->service_id, s->meta.id) == 0)
				return true;
		}
	}
	return false;
}

/* Returns true if an import, a restore or `volume forget` has chosen the volume's content. */
static bool is_chosen_by_operator(const struct volume_answer *volume)
{
	return volume->stored.replaced || volume->stored.import || volume->stored.arrival;
}

/* Returns true if tasks could start on the data that this host has under the volume's name,
 * although no project has ever mounted that data. */
static bool is_strange_holder(const struct volume_owner *o, const struct volume_answer *volume,
			      const struct holder_answer *holder)
{
	if (is_on_this_host(o, holder) || is_blank_holder(holder))
		return false;
	/* The home's data is foreign if no operator has chosen it, and both the volume and the
	 * project are new to the swarm. */
	if (holder->standing == HOLDER_HOME)
		return !is_chosen_by_operator(volume) && !has_any_stack(volume) && !o->is_known;
	/* the volume has a home on another node, so tasks do not get this host's data unasked */
	if (*volume->node_id)
		return false;
	if (holder->standing == HOLDER_OWN)
		return !has_any_stack(volume) && !o->is_known;
	if (holder->is_shared) /* data on shared storage is on no host */
		return false;
	/* Data that the managers have only discovered may become the volume's content. It is
	 * foreign unless a task of a project or stack has written its version counter. */
	return holder->standing == HOLDER_UNSORTED && !(has_mark(holder) && has_any_stack(volume));
}

const char *volume_owner_warn_of_takeover(const struct volume_owner *o)
{
	const struct project *p = o->project;
	struct arena *a = p->cli->arena;
	const struct strings declared = list_declared_volumes(p);
	const char *step = NULL;

	OBJECTS_EACH(volume_answer, v, &p->volumes) {
		const char *name = v->stored.name, *hosts = NULL;

		if (!volume_owner_lists_volume(&declared, name) || is_used_by_project(p, v))
			continue;
		OBJECTS_EACH(holder_answer, h, &v->holders) {
			if (is_strange_holder(o, v, h))
				hosts = add_to_list(a, hosts, " and ", h->host);
		}
		if (!hosts)
			continue;
		cli_printf(p->cli, CLI_ERR,
			   "warning: volume %s has data on %s, where project %s has never mounted "
			   "it: if that is another application's, choose another name with -p\n",
			   name, hosts, p->name);
		if (!step)
			step = arena_printf(a, "taking over volume %s from %s", name, hosts);
	}
	return step;
}
