/* Binds of a project. Under Compose they all lie on one host; a swarm's task may run on another.
 * A bind that does not travel (steps/travel.c) keeps its service on the host that has the path. */
#include <string.h>

#include "applets/compose/private.h"

#define HOST_CONSTRAINT "node.id=="

struct keeping {
	struct project *project;
	const struct host *host;
	struct strings *missing;
	struct errmsg *msg;
};

/* Returns 1 for what each host has of its own. */
static int is_system_path(const char *path)
{
	static const char *const folders[] = {
		"/dev",
		"/proc",
		"/sys",
		"/run",
		"/var/run",
		"/var/log",
		"/var/lib/docker",
		"/var/lib/containers",
		"/lib/modules",
		"/etc/localtime",
		"/etc/timezone",
		"/etc/machine-id",
		"/etc/os-release",
		"/etc/ssl/certs",
		"/usr/share/zoneinfo",
	};

	for (size_t i = 0; i < sizeof(folders) / sizeof(*folders); i++)
		if (stack_is_within(path, folders[i]))
			return 1;
	return !path[1];
}

static struct mount *mount_of_bind(const struct member *m, const struct stack_bind *b)
{
	return LIST_AT(&m->container->mounts, struct mount, b->mount);
}

/* Returns the constraint with which an earlier `up` has tied the member to a host, or NULL. */
static const char *find_earlier_tie(const struct member *m)
{
	const struct placement *had = m->stored ? m->stored->spec.task_template.placement : NULL;

	for (uint32_t i = 0; had && i < had->constraints.count; i++)
		if (slice_has_prefix(slice_of(had->constraints.items[i]), HOST_CONSTRAINT) &&
		    !strings_have(&m->spec->task_template.placement->constraints,
				  had->constraints.items[i]))
			return had->constraints.items[i];
	return NULL;
}

void binds_tie(struct arena *a, struct member *m, const struct host *host)
{
	struct strings *constraints = &m->spec->task_template.placement->constraints;
	const char *tie = find_earlier_tie(m);

	if (m->is_tied)
		return;
	m->is_tied = 1;
	if (!tie)
		tie = arena_printf(a, HOST_CONSTRAINT "%s", host->node_id);
	if (!strings_have(constraints, tie))
		*constraints = strings_with(a, constraints, tie);
}

/* Notes a missing source, which becomes a folder. */
static int check_bind_source(struct keeping *t, const struct stack_bind *b, const char *source)
{
	struct arena *a = t->project->cli->arena;
	struct tar_entry found;

	if (t->project->edge->look(a, source, 1, &found, NULL) != ERR_NOT_FOUND)
		return 0;
	if (!b->may_create)
		return errmsg_set(t->msg, ERR_NOT_FOUND,
				  "%s: %s does not exist: create it, or set bind.create_host_path",
				  b->place, source);
	*t->missing = strings_with(a, t->missing, source);
	return 0;
}

/* Sets *needs_tie if the member must stay on the host of this bind. why: it cannot travel. */
static int keep_bind(struct keeping *t, const struct member *m, const struct stack_bind *b,
		     const char *why, int *needs_tie)
{
	const struct mount *bind = mount_of_bind(m, b);
	struct cli *cli = t->project->cli;
	const char *here = arena_printf(cli->arena, HOST_CONSTRAINT "%s", t->host->node_id);
	const char *before = find_earlier_tie(m);

	if (b->is_users && !t->host->is_here)
		return errmsg_set(t->msg, ERR_UNSUPPORTED,
				  "%s: %s is on this computer, and cannot go to the nodes: %s; "
				  "%suse a named volume, or copy the project to %s and run this "
				  "command there",
				  b->place, bind->source, why,
				  bind->read_only ? "" : "add :ro to send its files, ",
				  t->host->name);
	if (b->is_users && before && strcmp(before, here) != 0)
		return errmsg_set(
			t->msg, ERR_EXISTS,
			"%s: the service has its folders on node %s: run this command "
			"there, or copy them here and run 'swarmbox compose down %s' first",
			b->place, before + strlen(HOST_CONSTRAINT), m->details->key);
	/* A file that places the service itself means the paths of those nodes. */
	if (!b->is_users &&
	    (m->spec->mode.global || m->spec->mode.global_job || m->details->is_placed))
		return 0;
	if (b->is_users && bind->read_only)
		cli_printf(cli, CLI_ERR, "%s runs on %s, because %s does not travel: %s\n",
			   m->details->key, t->host->name, bind->source, why);
	*needs_tie = 1;
	return t->host->is_here && (!before || strcmp(before, here) == 0) ?
		       check_bind_source(t, b, bind->source) :
		       0;
}

static int prepare_member_binds(struct keeping *t, struct member *m)
{
	int needs_tie = 0;

	for (uint32_t i = 0; i < m->details->binds.count; i++) {
		const struct stack_bind *b = LIST_AT(&m->details->binds, struct stack_bind, i);

		if ((b->is_users || !is_system_path(mount_of_bind(m, b)->source)) &&
		    keep_bind(t, m, b, b->why_kept, &needs_tie) < 0)
			return ERR_INVALID;
	}
	if (needs_tie)
		binds_tie(t->project->cli->arena, m, t->host);
	return 0;
}

int binds_prepare(struct project *p, const struct host *host, struct strings *missing,
		  struct errmsg *msg)
{
	struct keeping t = { .project = p, .host = host, .missing = missing, .msg = msg };
	int err = 0;

	for (struct member *m = p->members; m < p->members + p->count && err == 0; m++)
		err = m->is_chosen ? prepare_member_binds(&t, m) : 0;
	return err;
}
