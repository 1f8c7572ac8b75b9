/* Waits until removed tasks and their containers are gone. Implements a part of stack.h.
 *
 * Easy to get wrong: the managers forget a task when it has ended, and its node removes the
 * container only afterwards. So the nodes' engines must be asked, too. */
#include <string.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/waiting.h"
#include "applets/stack/deploy/stack.h"
#include "base/map.h"
#include "docker/docker.h"

enum { ENGINE_ANSWER_MS = 10000 }; /* after that, an engine is considered silent */

enum engine_news {
	ENGINE_BUSY, /* it has one of the containers, or was not asked yet */
	ENGINE_CLEAR,
	ENGINE_SILENT,
};

/* A node on which one of the removed tasks has run. */
struct former_host {
	const char *node_id;
	enum engine_news news;
};

struct wait_for_end {
	struct cli *cli;
	const struct stack_removal *removal;
	struct map tasks; /* id of each task that was seen -> its container's id, or "" */
	struct list hosts; /* struct former_host */
	bool are_tasks_gone; /* the removed tasks are gone from all hosts */
	uint64_t begin_ms;
	struct errmsg told; /* the list of hosts that was printed last */
};

/* The result of one poll. Each field is a list of hosts, such as "h1, h3 (down)", or "". */
struct remains {
	const char *busy; /* hosts that are removing tasks or containers */
	const char *lost; /* hosts that have tasks, and are down */
	const char *silent; /* hosts that may have containers, and are down or do not answer */
};

void stack_removal_add(struct arena *a, struct stack_removal *r, const struct task *t)
{
	r->tasks.items = arena_grow(a, r->tasks.items, r->tasks.count, sizeof(*t));
	*LIST_AT(&r->tasks, struct task, r->tasks.count++) = *t;
}

static bool is_of_removed_service(const struct stack_removal *r, const struct task *t)
{
	return t->service_id && strings_have(&r->services, t->service_id);
}

struct stack_removal stack_removal_of(struct arena *a, const char *stack, struct strings services,
				      const struct list *tasks)
{
	struct stack_removal r = { .stack = stack, .services = services };

	OBJECTS_EACH(task, t, tasks)
		if (is_of_removed_service(&r, t))
			stack_removal_add(a, &r, t);
	return r;
}

struct list stack_removal_read_tasks(struct cli *cli, const char *stack)
{
	const char *path = cli_path(cli->arena, "/tasks?near=%s", stack);
	struct objects tasks;

	/* empty after an error */
	(void)objects_list(cli, cli->arena, path, &task_table, &tasks, NULL);
	return (struct list){ tasks.items, tasks.count };
}

static void note_container(struct wait_for_end *w, const struct task *t)
{
	const struct container_status *c = t->status.container_status;
	const struct slice id = slice_of(c ? c->container_id : NULL);
	const char *known = map_get(&w->tasks, slice_of(t->meta.id));

	if (!known || (id.len && !slice_is(id, known)))
		(void)map_set(&w->tasks, slice_of(t->meta.id), arena_str(w->cli->arena, id));
}

static void note_removed_task(struct wait_for_end *w, const struct task *t)
{
	struct arena *a = w->cli->arena;

	if (!t->node_id)
		return;
	note_container(w, t);
	OBJECTS_EACH(former_host, h, &w->hosts)
		if (strcmp(h->node_id, t->node_id) == 0)
			return;
	w->hosts.items = arena_grow(a, w->hosts.items, w->hosts.count, sizeof(struct former_host));
	*LIST_AT(&w->hosts, struct former_host, w->hosts.count++) =
		(struct former_host){ .node_id = arena_str(a, slice_of(t->node_id)) };
}

/* Adds to *nodes those on which the managers still list one of the removed tasks. */
static int read_remaining_tasks(struct wait_for_end *w, struct arena *a, struct strings *nodes,
				struct errmsg *msg)
{
	struct objects tasks;
	int count = 0;

	if (w->are_tasks_gone)
		return 0;
	const int err = objects_list(w->cli, a, cli_path(a, "/tasks?near=%s", w->removal->stack),
				     &task_table, &tasks, msg);

	OBJECTS_EACH(task, t, &tasks) {
		if (!is_of_removed_service(w->removal, t) &&
		    !map_find(&w->tasks, slice_of(t->meta.id)))
			continue;
		count++;
		note_removed_task(w, t);
		if (t->node_id && !strings_have(nodes, t->node_id))
			*nodes = strings_with(a, nodes, t->node_id);
	}
	w->are_tasks_gone = err == 0 && count == 0;
	return err;
}

static const char *path_of_containers(const struct wait_for_end *w, struct arena *a,
				      const struct former_host *h)
{
	return cli_path(a, "/nodes/%s/containers/json?stack=%s", h->node_id, w->removal->stack);
}

/* Returns true for a removed task's container. It also compares the container's id: a container
 * that someone has started by hand from an image of `docker commit` has the task's labels, too, and
 * is never removed. */
static bool is_of_removed_task(const struct wait_for_end *w, const struct json *container)
{
	const char *id = map_get(
		&w->tasks, json_string(json_get(json_get(container, "Labels"), LABEL_TASK_ID)));

	return id && (!*id || slice_is(json_string(json_get(container, "Id")), id));
}

static enum engine_news ask_for_containers(const struct wait_for_end *w, struct arena *a,
					   const struct former_host *h)
{
	const struct cli_request r = { .path = path_of_containers(w, a, h),
				       .timeout_ms = ENGINE_ANSWER_MS };
	struct errmsg ignored = { "" };
	struct cli_answer answer;
	const struct json *list;
	const int err = cli_call(w->cli, &r, a, &answer, &ignored);

	if (err < 0 || json_parse(a, answer.body, &list, NULL) < 0)
		return ENGINE_SILENT;
	for (const struct json *e = json_first(list); e; e = json_next(e))
		if (is_of_removed_task(w, e))
			return ENGINE_BUSY;
	return ENGINE_CLEAR;
}

static const char *with_host(struct arena *a, const char *list, const struct node *n)
{
	return arena_printf(a, "%s%s%s%s", list, *list ? ", " : "", n->description.hostname,
			    n->status.state == NODE_DOWN ? " (down)" : "");
}

/* Returns true if the host's engine must be asked for remaining containers, which happens only once
 * the managers list no removed task on its node. n may be NULL. */
static bool must_ask_engine(const struct former_host *h, const struct node *n,
			    const struct strings *with_tasks)
{
	return h->news == ENGINE_BUSY && n && n->status.state == NODE_READY &&
	       !strings_have(with_tasks, h->node_id);
}

/* Returns the list in r (busy, lost or silent) to which the host belongs, or NULL if nothing
 * remains on that host. */
static const char **choose_list(struct remains *r, const struct former_host *h,
				const struct node *n, const struct strings *with_tasks)
{
	if (strings_have(with_tasks, h->node_id))
		return n->status.state == NODE_DOWN ? &r->lost : &r->busy;
	if (h->news == ENGINE_CLEAR)
		return NULL;
	return h->news == ENGINE_BUSY && n->status.state == NODE_READY ? &r->busy : &r->silent;
}

static int find_remains(struct wait_for_end *w, struct arena *a, struct remains *r,
			struct errmsg *msg)
{
	struct strings with_tasks = { NULL, 0 };
	struct objects nodes = {};

	*r = (struct remains){ "", "", "" };
	if (!w->are_tasks_gone)
		prefetch_announce(w->cli, "/nodes");
	int err = read_remaining_tasks(w, a, &with_tasks, msg);

	if (err == 0)
		err = objects_list(w->cli, a, "/nodes", &node_table, &nodes, msg);
	if (err < 0)
		return err;
	OBJECTS_EACH(former_host, h, &w->hosts)
		if (must_ask_engine(h, objects_find(&nodes, h->node_id), &with_tasks))
			prefetch_announce(w->cli, path_of_containers(w, a, h));
	for (uint32_t i = 0; i < w->hosts.count; i++) {
		struct former_host *h = LIST_AT(&w->hosts, struct former_host, i);
		const struct node *n = objects_find(&nodes, h->node_id);

		if (must_ask_engine(h, n, &with_tasks))
			h->news = ask_for_containers(w, a, h);
		const char **list = n ? choose_list(r, h, n, &with_tasks) : NULL;

		if (list)
			*list = with_host(a, *list, n);
	}
	return 0;
}

static void tell_of_absent_hosts(struct cli *cli, const struct remains *r)
{
	if (*r->lost)
		cli_printf(cli, CLI_ERR,
			   "Tasks remain on %s: they end when the host returns, or "
			   "after 'swarmbox node rm'\n",
			   r->lost);
	if (*r->silent)
		cli_printf(cli, CLI_ERR,
			   "Stopped containers may remain on %s: the host removes them when it "
			   "answers again\n",
			   r->silent);
}

static int look_at_remains(void *context, struct arena *a, struct errmsg *msg)
{
	struct wait_for_end *w = context;
	struct cli *cli = w->cli;
	const uint64_t waited_ms = cli->now_ms(cli) - w->begin_ms;
	struct remains r;
	const int err = find_remains(w, a, &r, msg);

	if (err < 0)
		return err;
	if (!*r.busy && (w->are_tasks_gone || *r.lost)) {
		tell_of_absent_hosts(cli, &r);
		return 1;
	}
	if (waited_ms >= STACK_SILENT_MS && strcmp(w->told.text, r.busy) != 0) {
		errmsg_set(&w->told, 0, "%s", r.busy);
		cli_printf(cli, CLI_ERR, "waiting for tasks to end on %s\n", r.busy);
	}
	if (waited_ms < STACK_GONE_MS)
		return 0;
	return errmsg_set(msg, ERR_TIMEOUT, "%s: its tasks have not ended after %d s%s%s",
			  w->removal->stack, STACK_GONE_MS / 1000, *r.busy ? " on " : "", r.busy);
}

int stack_wait_until_gone(struct cli *cli, const struct stack_removal *r)
{
	struct wait_for_end w = { cli, r, .begin_ms = cli->now_ms(cli) };
	const struct waiting_loop loop = { cli,
					   look_at_remains,
					   &w,
					   .outlasts_elections = 1,
					   .is_eager = 1,
					   .task_count = r->tasks.count };
	struct errmsg msg = { "" };

	map_init(&w.tasks);
	OBJECTS_EACH(task, t, &r->tasks)
		note_removed_task(&w, t);
	const int result = waiting_run(&loop, &msg);

	map_done(&w.tasks);
	return result < 0 ? cli_failed(cli, &msg) : 0;
}
