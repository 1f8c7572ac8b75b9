/* Implements node_volumes.h. */
#include "applets/lib/cli/node_volumes.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/model/health_answer.h"

/* Returns the services and replicas that must run on the volume's node, such as "db, etcd.2"; or ""
 * if there are none. */
static const char *name_pinned_users(struct arena *a, const struct volume_answer *v)
{
	const char *text = "";

	OBJECTS_EACH(user_answer, u, &v->users) {
		if (!u->is_pinned)
			continue;
		text = arena_printf(a, "%s%s%s", text, *text ? ", " : "", u->name);
		if (u->slot)
			text = arena_printf(a, "%s.%ju", text, u->slot);
	}
	return text;
}

/* Returns true if the volume's data is on that node, and a service must run there to use it. */
static bool is_needed_on(const struct volume_answer *v, const char *node_id)
{
	if (strcmp(v->node_id, node_id) != 0)
		return false;
	OBJECTS_EACH(user_answer, u, &v->users)
		if (u->is_pinned)
			return true;
	return false;
}

static void count_volume(struct node_volumes *s, const struct volume_answer *v)
{
	const struct volume *stored = &v->stored;
	const bool is_needed = is_needed_on(v, s->node_id);
	const bool is_leaving = is_needed && stored->move;
	const bool has_left =
		stored->arrival && slice_is(slice_of(stored->arrival->from), s->node_id);

	s->count += is_needed;
	s->moving += is_leaving || has_left;
	s->failing += is_leaving && stored->move->copy.err;
	s->copied += is_needed && !is_leaving && stored->copy;
}

int node_volumes_read(struct cli *cli, struct arena *a, const char *node_id,
		      struct node_volumes *out, struct errmsg *msg)
{
	const char *filter = arena_printf(a, "{\"node\":[\"%s\"]}", node_id);
	const struct cli_request r = { .path = cli_path(a, VOLUME_QUERY_ALL "?filters=%s",
							filter) };
	const struct json *array = nullptr;
	const int err = cli_call_shown(cli, &r, a, &array, msg);

	if (err < 0)
		return err;
	*out = (struct node_volumes){ volume_answer_decode_list(a, array), .node_id = node_id };
	OBJECTS_EACH(volume_answer, v, &out->volumes)
		count_volume(out, v);
	return 0;
}

static bool is_needed_by(const struct volume_answer *v, const struct task *t)
{
	if (strings_have(&v->group_tasks, t->meta.id))
		return true;
	OBJECTS_EACH(user_answer, u, &v->users)
		if (slice_is(slice_of(t->service_id), u->service_id) &&
		    (!u->slot || u->slot == t->slot))
			return true;
	return false;
}

bool node_volumes_holds(const struct node_volumes *s, const struct task *t)
{
	OBJECTS_EACH(volume_answer, v, &s->volumes)
		if (is_needed_on(v, s->node_id) && is_needed_by(v, t))
			return true;
	return false;
}

bool node_volumes_holds_project(const struct node_volumes *s, const struct task *t)
{
	OBJECTS_EACH(volume_answer, v, &s->volumes)
		if (*v->moves_with && is_needed_on(v, s->node_id) && is_needed_by(v, t))
			return true;
	return false;
}

/* ---- the projects ---- */

/* Returns a list of struct problem_answer: the managers' health message for each project with data
 * on the node. */
static struct list read_project_entries(struct cli *cli, const struct node_volumes *s)
{
	const struct cli_request r = { .path = cli_path(cli->arena, "/swarm/health?projects-of=%s",
							s->node_id) };
	struct errmsg ignored = { "" }; /* after an error, each volume gets its own line */
	const struct json *root = nullptr;

	if (cli_call_shown(cli, &r, cli->arena, &root, &ignored) < 0)
		root = nullptr;
	return health_answer_decode(cli->arena, root).problems;
}

/* Prints the health message of the volume's project, unless `told` shows that it was printed
 * before. Returns false if none of the messages in `entries` lists the volume. */
static bool print_project(struct cli *cli, const struct list *entries, const char *volume,
			  const char *lead, struct strings *told)
{
	OBJECTS_EACH(problem_answer, p, entries) {
		if (!slice_of(p->project).len || !strings_have(&p->volumes, volume))
			continue;
		if (!strings_have(told, p->project))
			cli_printf(cli, CLI_ERR, "%s%s\n", lead, p->text);
		*told = strings_with(cli->arena, told, p->project);
		return true;
	}
	return false;
}

static bool has_any_project(const struct node_volumes *s)
{
	OBJECTS_EACH(volume_answer, v, &s->volumes)
		if (v->stored.stacks.count)
			return true;
	return false;
}

/* ---- after a drain ---- */

/* Returns why the volume has not moved by itself, or "". */
static const char *explain_stay(const struct volume_answer *v)
{
	const struct volume *stored = &v->stored;

	if (stored->move && slice_of(stored->move->copy.err).len)
		return stored->move->copy.err;
	if (slice_of(stored->err).len)
		return stored->err;
	if (*v->question)
		return v->question;
	return stored->copy && stored->copy->obstacle ? stored->copy->obstacle : "";
}

static void print_staying_volume(struct cli *cli, const struct volume_answer *v)
{
	struct arena *a = cli->arena;
	const char *why = explain_stay(v), *way_out = v->move_by_hand;

	if (!*way_out)
		way_out = arena_printf(a, "'swarmbox volume move %s NODE' moves it",
				       volume_argument(a, volume_answer_title(v)));
	cli_printf(cli, CLI_ERR, "volume %s of %s stays on %s%s: %s\n", volume_answer_title(v),
		   name_pinned_users(a, v), v->host, *why ? arena_printf(a, " (%s)", why) : "",
		   way_out);
}

void node_volumes_print(struct cli *cli, const struct node_volumes *s)
{
	const struct list entries =
		has_any_project(s) ? read_project_entries(cli, s) : (struct list){};
	struct strings projects = {};

	OBJECTS_EACH(volume_answer, v, &s->volumes) {
		const bool needs_operator = *v->move_by_hand || *v->question;

		if (!is_needed_on(v, s->node_id))
			continue;
		if (needs_operator || !print_project(cli, &entries, v->stored.name, "", &projects))
			print_staying_volume(cli, v);
	}
}

/* ---- after a removal ---- */

/* Returns a text that says what happens to the volume when its data on the host h is gone. */
static const char *explain_removal(struct arena *a, const struct volume_answer *v,
				   const struct holder_answer *h)
{
	const char *users = name_pinned_users(a, v), *who = *users ? users : "its next task";
	const bool is_home = h->standing == HOLDER_HOME;
	const bool is_old = h->standing == HOLDER_LEFT || h->standing == HOLDER_DOOMED;
	/* If no node is chosen for the volume, or it awaits the user's decision, then any host with
	 * data under its name may have the valid data. */
	const bool may_count = is_home || !*v->node_id || *v->question;

	if (is_old && *v->host)
		return arena_printf(a, "that is old data, and its home is now %s", v->host);
	if (is_old)
		return "that is old data";
	if (is_home && v->stored.copy && v->stored.copy->copied_at)
		return arena_printf(a,
				    "%s continues from the copy, unless the copy is too "
				    "old",
				    who);
	if (is_home && v->stored.former)
		return arena_printf(a, "%s may continue from a former copy: see 'swarmbox health'",
				    who);
	if (*users && may_count)
		return arena_printf(a,
				    "%s waits until that host joins again, or until 'swarmbox "
				    "volume forget %s' gives the data up",
				    users, volume_argument(a, volume_answer_title(v)));
	return "the data stays there";
}

void node_volumes_print_removed(struct cli *cli, const struct node_volumes *s)
{
	const struct list entries =
		has_any_project(s) ? read_project_entries(cli, s) : (struct list){};
	struct strings projects = {};

	OBJECTS_EACH(volume_answer, v, &s->volumes) {
		const struct holder_answer *h = volume_answer_holder(v, s->node_id);

		/* Skip the volume if the removed host has no data of its own under that name. */
		if (!h || h->is_shared || (h->is_empty && h->standing != HOLDER_HOME))
			continue;
		if (print_project(cli, &entries, v->stored.name, "warning: ", &projects))
			continue;
		cli_printf(cli, CLI_ERR, "warning: volume %s is on %s: %s\n",
			   volume_answer_title(v), h->host, explain_removal(cli->arena, v, h));
	}
}
