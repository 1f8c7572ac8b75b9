/* Implements volume_change.h. A move may take hours and outlive a leader, so watching it has no
 * time limit, and tolerates a minute without an answer. */
#include "applets/swarm/volume/volume_change.h"
#include <string.h>
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/placement_notes.h"
#include "applets/lib/cli/progress.h"
#include "applets/swarm/volume/volume_tar.h"
#include "applets/swarm/volume/move_client.h"
#include "applets/swarm/volume/sequence.h"
#include "applets/swarm/volume/volume_show.h"
#include "base/timefmt.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/swarm/volume/stack_volumes.h"

enum { REMINDER_MS = 30000 }; /* the interval at which the line about a lasting step is repeated */

struct watch {
	struct cli *cli;
	const char *name; /* as the user has typed it */
	/* the name with any alias resolved, because the alias may soon refer to another volume */
	const char *stored;
	const char *node_id, *host; /* the id and the hostname of a move's target */
	struct strings others; /* the volumes that move with it */
	/* Checks the volume's state. v is NULL if the volume is gone. Returns the same values as
	 * `look` of struct waiting_loop, with errors in w->msg. */
	int (*judge)(struct watch *w, struct arena *a, const struct volume_answer *v);
	const char *removal; /* the path of the request that deletes the volume */
	uint64_t begin_ms, told_ms;
	struct errmsg told, msg;
};

/* Shows a step when it begins, and now and then while it lasts. */
static void tell_step(struct watch *w, const char *text)
{
	const struct volume_change_options *o = w->cli->options;
	uint64_t now_ms = w->cli->now_ms(w->cli);
	int is_new = strncmp(text, w->told.text, sizeof(w->told.text) - 1) != 0;
	char spent[TIME_TEXT_MAX];

	if (o->quiet == OPTION_YES || (!is_new && now_ms < w->told_ms + REMINDER_MS))
		return;
	errmsg_set(&w->told, 0, "%s", text);
	w->told_ms = now_ms;
	duration_format((int64_t)(now_ms - w->begin_ms) * MS_NS / SECOND_NS * SECOND_NS, spent);
	if (is_new)
		cli_printf(w->cli, CLI_ERR, "%s: %s\n", w->name, text);
	else
		cli_printf(w->cli, CLI_ERR, "%s: %s (%s so far)\n", w->name, text, spent);
}

static int look_at_volume(void *context, struct arena *a, struct errmsg *msg)
{
	struct watch *w = context;
	struct volume_answer v;
	const int err = volume_query_named(w->cli, a, w->stored, &v, msg);

	return err < 0 && err != ERR_NOT_FOUND ? err : w->judge(w, a, err == 0 ? &v : NULL);
}

static int watch_volume(struct watch *w)
{
	const struct waiting_loop loop = { w->cli, look_at_volume, w,
					   .is_eager = w->removal != NULL,
					   .outlasts_elections = 1 };

	w->begin_ms = w->cli->now_ms(w->cli);
	const int result = waiting_run(&loop, &w->msg);

	if (result == 0)
		errmsg_set(&w->msg, 0,
			   "interrupted (the managers continue: see 'swarmbox volume ls')");
	return result <= 0 ? cli_failed(w->cli, &w->msg) : 0;
}

static int post_request(struct cli *cli, const char *path, const struct json **answer,
			struct errmsg *msg)
{
	const struct cli_request r = { .method = "POST", .path = path };
	struct cli_answer got;
	int err = cli_call(cli, &r, cli->arena, &got, msg);

	*answer = NULL;
	return err < 0 || !got.body.len ?
		       err :
		       json_parse(cli->arena, json_shown(cli->arena, got.body, 1), answer, msg);
}

/* ---- move ---- */

static const char *describe_move(struct watch *w, struct arena *a, const struct volume_answer *v)
{
	const struct volume_copy *copy = &v->stored.move->copy;

	if (copy->err && *copy->err)
		return arena_printf(a, "a copy has failed, trying again: %s", copy->err);
	if (copy->copied_at)
		return "stopping its tasks, and copying the last changes";
	return arena_printf(a, "copying to %s", w->host);
}

/* Remembers which other volumes move together with this one. This is done during the move, because
 * afterwards the volume may also be grouped with volumes that were already on the target. */
static void note_others(struct watch *w, const struct volume *v)
{
	struct arena *a = w->cli->arena;

	for (uint32_t i = 0; i < v->set.count; i++) {
		const char *name = v->set.items[i];

		if (strcmp(name, v->name) != 0 && !persistent_is_tie(name) &&
		    !strings_have(&w->others, name))
			w->others = strings_with(a, &w->others, arena_str(a, slice_of(name)));
	}
}

static int judge_move(struct watch *w, struct arena *a, const struct volume_answer *v)
{
	const struct holder_answer *home = volume_answer_home(v);
	int is_there = home && strcmp(home->node_id, w->node_id) == 0;

	if (!v)
		return errmsg_set(&w->msg, ERR_IO, "%s has vanished", w->name);
	if (v->stored.move && slice_is(slice_of(v->stored.move->to), w->node_id)) {
		note_others(w, &v->stored);
		tell_step(w, describe_move(w, a, v));
		return 0;
	}
	if (is_there && v->stored.arrival) {
		tell_step(w, arena_printf(a, "unpacking on %s", w->host));
		return 0;
	}
	if (is_there)
		return 1;
	return errmsg_set(&w->msg, ERR_IO, "%s %s%s: %s", w->name,
			  home ? "stays on " : "has not moved", v->host,
			  v->stored.err ? v->stored.err : "the move was cancelled");
}

static void tell_moved(struct cli *cli, const char *stored, const char *to, const char *from)
{
	const char *name = volume_query_title(cli, stored);

	if (persistent_is_tie(stored))
		cli_printf(cli, CLI_ERR, "%s: is on %s. The old folder remains on %s\n", name, to,
			   from);
	else if (strchr(stored, '/') && !projects_owns_data(stored))
		cli_printf(
			cli, CLI_ERR,
			"%s: is on %s. Old data remains on %s, and edits there have no effect: "
			"'swarmbox volume prune' deletes it, unless it is edited or a checkout\n",
			name, to, from);
	else
		cli_printf(cli, CLI_ERR,
			   "%s: is on %s. Old data remains on %s: 'swarmbox volume prune' deletes "
			   "it\n",
			   name, to, from);
}

/* Follows a move that has begun. services: their placement before it. Returns the exit status. */
static int follow_move(struct watch *w, const char *from, const struct objects *services)
{
	struct cli *cli = w->cli;
	const struct volume_change_options *o = cli->options;
	const struct strings users =
		services->count ? volume_show_users_of_set(cli, w->name) : (struct strings){ 0 };
	const int is_quiet = o->quiet == OPTION_YES;

	placement_notes_warn_lifted(cli, services, NULL, &users);
	const int status = o->detach == OPTION_YES ? 0 : watch_volume(w);

	if (status != 0 || o->detach == OPTION_YES)
		return status;
	for (uint32_t i = 0; !is_quiet && i <= w->others.count; i++)
		tell_moved(cli, i ? w->others.items[i - 1] : w->stored, w->host, from);
	const char *name = volume_argument(cli->arena, w->name);
	const struct sequence_result result = {
		arena_printf(cli->arena, "%s is on %s", w->name, w->host),
		volume_show_users_of_set(cli, w->name),
		.undo = arena_printf(cli->arena, "swarmbox volume move %s %s", name, from),
		.is_quiet = is_quiet,
	};
	const int verdict = sequence_judge(cli, &result);

	placement_notes_warn_left(cli, services, &users);
	return verdict;
}

/* Like follow_move, for when the managers answer that the volume's whole project moves. */
static int follow_project(struct watch *w, const struct move_answer *answer,
			  const struct objects *services)
{
	struct cli *cli = w->cli;
	const struct volume_change_options *o = cli->options;
	const struct move_client r = { cli, answer->projects.items[0], o->detach == OPTION_YES,
				       o->quiet == OPTION_YES, *answer };

	if (!answer->is_unchanged)
		tell_step(w,
			  arena_printf(cli->arena, "belongs to project %s, which moves as a whole",
				       r.project));
	if (move_client_follow(&r, &w->msg) < 0)
		return cli_failed(cli, &w->msg);
	if (!r.detaches)
		placement_notes_warn_left(cli, services, &answer->services);
	return 0;
}

int volume_change_move(struct cli *cli)
{
	const struct volume_change_options *o = cli->options;
	struct watch w = { .cli = cli, .name = cli->args[0], .judge = judge_move };
	int cancels = o->cancel == OPTION_YES, status = 0;
	struct arena *a = cli->arena;
	const struct json *answer = NULL;
	struct move_answer move;

	if (cli->arg_count != (cancels ? 1 : 2))
		return cli_usage(cli, cancels ? "--cancel takes no node" : "the node is missing");
	w.stored = volume_query_resolve(cli, w.name);
	const struct objects services = cancels ? (struct objects){ 0 } : placement_notes_read(cli);

	if (post_request(cli,
			 cancels ? cli_path(a, "/swarm/volumes/%s/move?cancel=1",
					    volume_ref_of(cli, a, w.name)) :
				   cli_path(a, "/swarm/volumes/%s/move?node=%s",
					    volume_ref_of(cli, a, w.name), cli->args[1]),
			 &answer, &w.msg) < 0)
		return cli_failed(cli, &w.msg);
	answer_decode(a, &move_answer_project_table, answer, &move);
	w.node_id = move.node_id;
	w.host = move.host;
	if (move.projects.count)
		status = follow_project(&w, &move, &services);
	else if (move.is_unchanged)
		tell_step(&w, arena_printf(a, "is already on %s", w.host));
	else if (*w.node_id)
		status = follow_move(&w, move.from, &services);
	if (status == 0 && move.keeps_old_data && !move.projects.count)
		tell_step(&w, arena_printf(a, VOLUME_KEPT_DATA, w.host));
	if (status == 0)
		cli_printf(cli, CLI_OUT, "%s\n", w.name);
	return status;
}

/* ---- forget ---- */

static int forget_volume(struct cli *cli, const char *name, const char *title, struct errmsg *msg)
{
	const struct volume_change_options *o = cli->options;
	const char *key = o->node ? "node" : "keep", *value = o->node ? o->node : o->keep;
	const struct json *answer = NULL;

	if (!value) {
		key = "warnings";
		value = o->warnings == OPTION_YES ? "1" : "0";
	}
	const char *path = cli_path(cli->arena, "/swarm/volumes/%s/forget?force=%s&%s=%s",
				    volume_ref_of(cli, cli->arena, name),
				    o->force == OPTION_YES ? "1" : "0", key, value);
	const int err = post_request(cli, path, &answer, msg);
	const char *text = json_text(cli->arena, answer, "Text");

	if (err < 0)
		return err;
	if (*text && cli->arg_count != 1)
		cli_printf(cli, CLI_OUT, "%s: ", title);
	cli_printf(cli, CLI_OUT, "%s\n", *text ? text : title);
	return 0;
}

static int forget_stack(struct cli *cli)
{
	struct errmsg msg = { "" };
	struct list all;

	if (stack_volumes_to_forget(cli, cli->options, &all, &msg) < 0)
		return cli_failed(cli, &msg);
	OBJECTS_EACH(volume_answer, v, &all)
		if (forget_volume(cli, v->stored.name, volume_answer_title(v), &msg) < 0)
			return cli_failed(cli, &msg);
	return 0;
}

/* All names are checked first, so that a misspelt name does not leave the command half done. */
int volume_change_forget(struct cli *cli)
{
	const struct volume_change_options *o = cli->options;
	struct errmsg msg = { "" };
	struct volume_answer known;

	if (!!o->node + !!o->keep + (o->warnings == OPTION_YES) > 1)
		return cli_usage(cli, "--node, --keep and --warnings cannot be combined");
	if (!o->stack == !cli->arg_count)
		return cli_usage(cli, "give either volumes or --stack NAME");
	if (o->stack)
		return forget_stack(cli);
	for (int i = 0; i < cli->arg_count && cli->arg_count > 1; i++) {
		if (volume_query_named(cli, cli->arena, cli->args[i], &known, &msg) < 0)
			return cli_failed(cli, &msg);
	}
	for (int i = 0; i < cli->arg_count; i++) {
		if (forget_volume(cli, cli->args[i], cli->args[i], &msg) < 0)
			return cli_failed(cli, &msg);
	}
	return 0;
}

/* ---- rm ---- */

/* Returns true if the command's options select h, a host that has data of the volume. */
static bool is_addressed(const struct volume_change_options *o, const struct holder_answer *h)
{
	if (o->spared)
		return !strstr(o->spared, h->node_id);
	return !o->node || slice_is_nocase(slice_of(h->host), o->node) ||
	       slice_has_prefix(slice_of(h->node_id), o->node);
}

static int judge_removal(struct watch *w, struct arena *a, const struct volume_answer *v)
{
	const struct holder_answer *busy = NULL, *failed = NULL;
	const char *later = "";

	if (!v)
		return 1;
	OBJECTS_EACH(holder_answer, h, &v->holders) {
		if (!is_addressed(w->cli->options, h))
			continue;
		if (h->standing != HOLDER_DOOMED)
			failed = *h->err ? h : failed;
		else if (h->node_state == HOLDER_NODE_READY)
			busy = h;
		else
			later = arena_printf(a, "%s%s%s", later, *later ? ", " : "", h->host);
	}
	if (busy && w->cli->now_ms(w->cli) >= w->begin_ms + PROGRESS_STABLE_MS)
		tell_step(w, arena_printf(a, "deleting on %s", busy->host));
	if (busy)
		return 0;
	if (failed)
		return errmsg_set(&w->msg, ERR_IO, "%s remains on %s: %s", w->name, failed->host,
				  failed->err);
	if (*later)
		tell_step(w, arena_printf(a, "remains on %s until the host returns", later));
	return 1;
}

/* Tries to remove the volume. The caller retries, because the volume stays locked until the tasks
 * of a service that was just removed have ended. */
static int try_removal(void *context, struct arena *a, struct errmsg *msg)
{
	enum { LOCKED = 423 };
	struct watch *w = context;
	const struct cli_request r = { .method = "DELETE", .path = w->removal };
	struct cli_answer answer = { 0 };
	const int err = cli_call(w->cli, &r, a, &answer, msg);

	if (err != ERR_INVALID || answer.status != LOCKED)
		return err < 0 ? err : 1;
	tell_step(w, "waiting for its tasks to end");
	return 0;
}

/* Removes a volume. deletes_files: it is a folder that the swarm owns, and the user has agreed to
 * delete its files. */
static int remove_volume(struct cli *cli, const char *name, bool deletes_files)
{
	const struct volume_change_options *o = cli->options;
	const char *force = o->force == OPTION_YES ? "1" : "0";
	const char *stored = volume_query_resolve(cli, name);
	struct watch w = { cli, name, stored, .judge = judge_removal,
			   .begin_ms = cli->now_ms(cli) };
	const struct waiting_loop loop = { cli, try_removal, &w, .limit_ms = WAITING_STALL_MS,
					   .pause_ms = WAITING_PAUSE_MAX_MS };

	w.removal = o->node ? cli_path(cli->arena, "/swarm/volumes/%s?force=%s&node=%s",
				       volume_ref_of(cli, cli->arena, stored), force, o->node) :
			      cli_path(cli->arena, "/swarm/volumes/%s?force=%s",
				       volume_ref_of(cli, cli->arena, stored), force);
	if (o->spared)
		w.removal = arena_printf(cli->arena, "%s&spare=%s", w.removal, o->spared);
	if (o->dooms_all_copies)
		w.removal = arena_printf(cli->arena, "%s&copies=1", w.removal);
	if (deletes_files)
		w.removal = arena_printf(cli->arena, "%s&files=1", w.removal);
	if (waiting_run(&loop, &w.msg) <= 0)
		return cli_failed(cli, &w.msg);
	if (watch_volume(&w) != 0)
		return CLI_FAILED;
	if (strchr(stored, '/') && !deletes_files)
		tell_step(&w, "the swarm has forgotten the folder; its files remain");
	cli_printf(cli, CLI_OUT, "%s\n", name);
	return 0;
}

/* ---- rm --old-data ---- */

static int collect_output(void *context, struct slice bytes, struct errmsg *msg)
{
	(void)msg;
	buf_add_slice(context, bytes);
	return 0;
}

/* with_folder: also deletes the folder that was left behind. Returns an exit status. */
static int discard_on_host(struct cli *cli, const char *name, const struct holder_answer *h,
			   int with_folder)
{
	const char *path = volume_ref_path(cli, cli->arena, name);
	struct errmsg msg = { "" };
	struct buf deleted;
	struct volume_tar_exchange x = {
		.title = h->host,
		.path = arena_printf(cli->arena, "%s/discard?node=%s&left=%d", path, h->node_id,
				     with_folder),
		.write = collect_output,
		.context = &deleted,
		.is_quiet = 1,
	};

	buf_init(&deleted, CLI_TEXT_MAX);
	cli_printf(cli, CLI_ERR, "deleting on %s\n", h->host);
	const int err = volume_tar_exchange(cli, &x, &msg);

	for (struct slice rest = buf_slice(&deleted); rest.len;) {
		const struct slice line = slice_cut(&rest, '\n');

		cli_printf(cli, CLI_ERR, "  %.*s\n", SLICE_ARGS(line));
	}
	buf_done(&deleted);
	if (err < 0)
		return cli_failed(cli, &msg);
	volume_query_await_deletion(cli, name, h->node_id, nullptr, VOLUME_QUERY_MEASURE_MS);
	return 0;
}

/* Unlike is_addressed, this does not match a host whose id merely begins with the given name. */
static bool is_named_host(const struct volume_change_options *o, const struct holder_answer *h)
{
	return !o->node || slice_is_nocase(slice_of(h->host), o->node) ||
	       slice_is(slice_of(h->node_id), o->node);
}

static int remove_former(struct cli *cli, const char *name)
{
	const struct volume_change_options *o = cli->options;
	struct arena *a = cli->arena;
	const char *path = volume_ref_path(cli, a, name);
	struct errmsg msg = { "" };
	struct volume_answer v;
	int status = 0, hosts = 0;

	/* The next request reports any error. */
	(void)volume_query_measure(cli, path, VOLUME_QUERY_MEASURE_MS, nullptr);
	if (volume_query_named(cli, a, name, &v, &msg) < 0)
		return cli_failed(cli, &msg);
	const bool is_owned = projects_owns_data(v.stored.name);

	OBJECTS_EACH(holder_answer, h, &v.holders) {
		const int is_left = o->node && h->standing == HOLDER_LEFT;
		const int with_folder = is_left && *v.stored.name == '/' && !is_owned;

		if (!is_named_host(o, h) || h->node_state == HOLDER_NODE_REMOVED)
			continue;
		hosts++;
		if ((h->displaced.count || with_folder) &&
		    discard_on_host(cli, name, h, with_folder) != 0)
			status = CLI_FAILED;
		/* the DELETE clears the warning about the old data, and may fail if the node has
		 * cleared it already */
		else if (with_folder)
			(void)cli_send(cli, "DELETE",
				       arena_printf(a, "%s?node=%s", path, h->node_id), SLICE(""),
				       &msg);
		else if (is_left)
			return remove_volume(cli, name, is_owned);
	}
	if (o->node && !hosts)
		return cli_fail(cli, "%s has no volume %s: see 'swarmbox volume ls'", o->node,
				name);
	if (status == 0)
		cli_printf(cli, CLI_OUT, "%s\n", name);
	return status;
}

/* Asks before deleting the files of a project's folder under /var/lib/swarmbox-projects. owned:
 * receives the arguments that refer to such folders. Returns 0, or an error with msg. */
static int confirm_folders(struct cli *cli, struct strings *owned, struct errmsg *msg)
{
	const struct volume_change_options *o = cli->options;
	const char *step = NULL;

	for (int i = 0; i < cli->arg_count; i++) {
		const char *name = cli->args[i];
		struct volume_answer v;

		if (volume_name_is_valid(name))
			continue;
		const int err = volume_query_named(cli, cli->arena, name, &v, msg);

		/* Do not fail for an unknown name or a folder in use: the removal request that
		 * follows reports both. */
		if (err < 0 && err != ERR_NOT_FOUND)
			return err;
		if (!projects_owns_data(v.stored.name) || (v.users.count && !o->node))
			continue;
		*owned = strings_with(cli->arena, owned, name);
		step = "deleting a folder's files";
		if (o->yes != OPTION_YES)
			cli_printf(cli, CLI_ERR, "This deletes all files in %s on %s.\n",
				   v.stored.name,
				   o->node ? o->node : "all hosts, with its copies and old data");
	}
	return cli_require_consent(cli, step, o->yes == OPTION_YES, msg);
}

int volume_change_remove(struct cli *cli)
{
	const struct volume_change_options *o = cli->options;
	struct errmsg msg = { "" };
	struct strings owned = {};
	int status = 0;

	if (o->former != OPTION_YES && confirm_folders(cli, &owned, &msg) < 0)
		return cli_failed(cli, &msg);
	/* After Ctrl-C, no further volume is deleted. */
	for (int i = 0; i < cli->arg_count; i++) {
		const char *name = cli->args[i];

		if (i && cli->wait(cli, 0))
			return CLI_FAILED;
		if (o->former == OPTION_YES ? remove_former(cli, name) :
					      remove_volume(cli, name, strings_have(&owned, name)))
			status = CLI_FAILED;
	}
	return status;
}
