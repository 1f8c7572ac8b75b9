/* Waits until the tasks of removed services are gone. Implements a part of stack.h. */
#include <string.h>

#include "applets/cli/ahead.h"
#include "applets/cli/objects.h"
#include "applets/cli/waiting.h"
#include "applets/stack/stack.h"
#include "docker/docker.h"

static size_t count_tasks(const struct objects *tasks, const struct strings *services,
			  const char *node_id)
{
	size_t n = 0;

	OBJECTS_EACH(task, t, tasks)
		n += t->service_id && strings_have(services, t->service_id) &&
		     (!node_id || slice_is(slice_of(t->node_id), node_id));
	return n;
}

/* Returns the number of the services' containers on this host, including ended ones; 0 if the
 * engine does not answer. */
static size_t count_containers(struct cli *cli, struct arena *a, const char *stack,
			       const struct strings *services)
{
	const char *filters = arena_printf(a, "{\"label\":[\"" STACK_LABEL "=%s\"]}", stack);
	const struct json *list = NULL;
	struct errmsg ignored = { { 0 } };
	size_t n = 0;

	if (cli_get(cli, a, cli_path(a, "/containers/json?all=1&filters=%s", filters), &list,
		    &ignored) < 0)
		return 0;
	for (const struct json *e = json_first(list); e; e = json_next(e)) {
		const struct json *labels = json_get(e, "Labels");
		const char *id = json_text(a, labels, LABEL_SERVICE_ID);

		/* A manager also lists a project's tasks on other hosts, without that id. */
		if (!*id && json_get(labels, LABEL_TASK_ID))
			continue;
		n += !*id || strings_have(services, id);
	}
	return n;
}

/* What `rm` waits for. */
struct remains {
	size_t tasks, containers; /* containers: on this host */
	size_t lost; /* tasks on hosts that are down */
	const char *hosts; /* "h1, h3 (down)"; "" without an answer */
};

struct wait_for_end {
	struct cli *cli;
	const char *stack;
	const struct strings *services;
	uint64_t begin_ms;
	struct errmsg told; /* the hosts named last */
};

static void find_hosts(struct cli *cli, struct arena *a, const struct objects *tasks,
		       const struct strings *services, struct remains *r)
{
	struct objects nodes;

	if (objects_list(cli, a, "/nodes", &node_table, &nodes, NULL) < 0)
		return;
	OBJECTS_EACH(node, n, &nodes) {
		size_t count = count_tasks(tasks, services, n->meta.id);
		int is_down = n->status.state == NODE_DOWN;

		if (!count)
			continue;
		r->lost += is_down ? count : 0;
		r->hosts = arena_printf(a, "%s%s%s%s", r->hosts, *r->hosts ? ", " : "",
					n->description.hostname, is_down ? " (down)" : "");
	}
}

static int find_remains(struct cli *cli, struct arena *a, const char *stack,
			const struct strings *services, struct remains *r, struct errmsg *msg)
{
	struct objects tasks;

	ahead_announce(cli, "/nodes");
	const int err = objects_list(cli, a, cli_path(a, "/tasks?near=%s", stack), &task_table,
				     &tasks, msg);

	*r = (struct remains){ .hosts = "" };
	if (err < 0)
		return err;
	r->tasks = count_tasks(&tasks, services, NULL);
	if (r->tasks)
		find_hosts(cli, a, &tasks, services, r);
	else
		r->containers = count_containers(cli, a, stack, services);
	return 0;
}

static int look_at_remains(void *context, struct arena *a, struct errmsg *msg)
{
	struct wait_for_end *w = context;
	struct cli *cli = w->cli;
	uint64_t waited_ms = cli->now_ms(cli) - w->begin_ms;
	struct remains r;
	const int err = find_remains(cli, a, w->stack, w->services, &r, msg);

	if (err < 0)
		return err;
	if (r.tasks + r.containers == 0)
		return 1;
	if (r.tasks && r.tasks == r.lost) {
		cli_printf(cli, CLI_ERR,
			   "Tasks remain on %s: they end when the host returns, or "
			   "after 'swarmbox node rm'\n",
			   r.hosts);
		return 1;
	}
	if (waited_ms >= STACK_SILENT_MS && strcmp(w->told.text, r.hosts) != 0) {
		errmsg_set(&w->told, 0, "%s", r.hosts);
		cli_printf(cli, CLI_ERR, "waiting for tasks to end on %s\n", r.hosts);
	}
	if (waited_ms < STACK_GONE_MS)
		return 0;
	return errmsg_set(msg, ERR_TIMEOUT, "%s: its tasks have not ended after %d s%s%s", w->stack,
			  STACK_GONE_MS / 1000, *r.hosts ? " on " : "", r.hosts);
}

int stack_wait_until_gone(struct cli *cli, const char *stack, const struct strings *services)
{
	struct wait_for_end w = { cli, stack, services, .begin_ms = cli->now_ms(cli) };
	const struct waiting loop = { cli, look_at_remains, &w, .outlasts_elections = 1,
				      .is_eager = 1 };
	struct errmsg msg = { "" };

	return waiting_run(&loop, &msg) < 0 ? cli_failed(cli, &msg) : 0;
}
