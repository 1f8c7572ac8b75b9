/* `swarmbox upgrade`. The swarm stores nothing about an upgrade's progress: each node finishes or
 * undoes its own change (program.h), and the same command continues with the
 * rest. */
#include "applets/swarm/commands.h"
#include <string.h>
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/swarm/swarm.h"
#include "codec/base64.h"
#include "crypt/sha256.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/version.h"

enum {
	PIECE_BYTES = 64 << 10,
	AGAIN_MS = 250,
	CHECKS_MAX = 40,	/* a node that has just restarted gets 10 s to be listed as ready */
	PATIENCE_MS = 60000,	/* without progress: a trial, and the old version's start */
};

/* Workers come last, as a new worker may need a new manager. The leader hands over once. */
enum upgrade_turn { FOLLOWERS, LEADER, WORKERS, TURNS };

struct upgrade_options {
	struct strings nodes;
	struct option_number build;	/* enum version_build */
	int hold_level;
};

struct upgrade_target {
	struct node node;
	const char *name;
	struct slice binary;
	enum version_build build;	/* of the binary */
	bool only_switches;		/* the node has the version, but the other build */
};

struct upgrade_file {
	struct slice bytes;		/* empty: no swarmbox */
	enum version_build build;
};

struct upgrade {
	struct cli *cli;
	struct arena *arena;		/* for requests and targets */
	const char *version;
	uint32_t level;
	struct upgrade_file *binaries;	/* for each argument */
	struct upgrade_target *targets;	/* the nodes that have another version or build */
	uint32_t count;
	struct cluster swarm;
	struct strings absent;		/* ids of the autonomous workers that are left out */
	const char *outdated;		/* a node whose installed command keeps its version */
	int name_width;
	struct errmsg msg;
};

/* Skips other files, so that a pattern may name a whole release. */
static int read_binaries(struct upgrade *u)
{
	struct cli *cli = u->cli;

	u->binaries = arena_array(cli->arena, (size_t)cli->arg_count, sizeof(*u->binaries));
	for (int i = 0; i < cli->arg_count; i++) {
		const struct version *v;
		struct slice bytes;
		struct buf file;
		int err;

		buf_init(&file, BINARY_MAX);
		err = cli->read_file(cli, cli->args[i], BINARY_MAX, &file, &u->msg);
		bytes = arena_copy(cli->arena, buf_slice(&file));
		buf_done(&file);
		if (err == ERR_LIMIT && cli->arg_count == 1)
			return errmsg_set(&u->msg, err, "%s has more than %d MiB, so it is no "
					  "release's binary: if you have built it, strip it",
					  cli->args[0], BINARY_MAX >> 20);
		if (err < 0 && err != ERR_LIMIT)
			return err;
		v = err == 0 && slice_has_prefix(bytes, "\177ELF") ? version_find(bytes) : NULL;
		if (!v)
			continue;
		if (u->version && strcmp(u->version, v->text) != 0)
			return errmsg_set(&u->msg, ERR_INVALID, "the files have two versions, %s "
					  "and %s: name only one", u->version, v->text);
		u->version = v->text;
		u->level = version_level(v);
		u->binaries[i] = (struct upgrade_file){
			bytes, version_has_openssl(bytes) ? BUILD_OPENSSL : BUILD_SMALL };
	}
	if (!u->version)
		return errmsg_set(&u->msg, ERR_INVALID, "%s is no swarmbox binary, or a version "
				  "without 'upgrade'", cli->args[0]);
	if (u->level < LEVEL_OLDEST)
		return errmsg_set(&u->msg, ERR_UNSUPPORTED, "%s is too old to run beside this "
				  "version: to downgrade, restore a backup from that "
				  "time", u->version);
	return 0;
}

/* Returns such a binary, or an empty slice. A whole release also has the files with symbols, so
 * the smallest counts. */
static struct slice find_build(const struct upgrade *u, struct slice processor,
			       enum version_build build)
{
	struct slice found = { NULL, 0 };

	for (const struct upgrade_file *f = u->binaries; f < u->binaries + u->cli->arg_count; f++) {
		if (version_runs_on(f->bytes, processor) && f->build == build &&
		    (!found.len || f->bytes.len <= found.len))
			found = f->bytes;
	}
	return found;
}

/* Returns 1 if the others need not wait for this node, which does not answer. */
static int leave_behind(struct upgrade *u, const struct upgrade_target *t)
{
	struct arena *a = u->cli->arena;

	if (t->node.manager_status || t->node.spec.role == ROLE_MANAGER ||
	    ((const struct upgrade_options *)u->cli->options)->nodes.count ||
	    !node_is_autonomous(&t->node, &u->swarm.spec))
		return 0;
	u->absent = strings_with(a, &u->absent, arena_str(a, slice_of(t->node.meta.id)));
	if (!slice_is(slice_of(t->node.description.swarmbox_version), u->version))
		cli_printf(u->cli, CLI_ERR, "%s is autonomous and absent: upgrade again when it is "
			   "back.\n", t->name);
	return 1;
}

static enum version_build build_of_node(const struct node *n)
{
	return n->description.has_openssl ? BUILD_OPENSSL : BUILD_SMALL;
}

/* A node keeps its build, unless --build names another that exists for its processor. */
static enum version_build choose_build(const struct upgrade *u, const struct node *n)
{
	const struct option_number asked = ((const struct upgrade_options *)u->cli->options)->build;

	if (!asked.given || !version_offers_openssl(slice_of(n->description.platform.architecture)))
		return build_of_node(n);
	return (enum version_build)asked.value;
}

static int refuse_missing_binary(struct upgrade *u, const struct upgrade_target *t)
{
	const struct slice processor = slice_of(t->node.description.platform.architecture);
	const enum version_build other = t->build == BUILD_SMALL ? BUILD_OPENSSL : BUILD_SMALL;
	const char *kind = t->build == BUILD_SMALL ? "without" : "with";

	if (!find_build(u, processor, other).len)
		return errmsg_set(&u->msg, ERR_NOT_FOUND, "%s needs a binary for %.*s%s: name that "
				  "file, too", t->name, SLICE_ARGS(processor),
				  t->build == BUILD_SMALL ? "" : " with OpenSSL");
	if (t->build != build_of_node(&t->node))
		return errmsg_set(&u->msg, ERR_NOT_FOUND, "--build %s: name a binary for %.*s %s "
				  "OpenSSL", version_build_names[t->build], SLICE_ARGS(processor),
				  kind);
	return errmsg_set(&u->msg, ERR_NOT_FOUND, "%s needs a binary for %.*s %s OpenSSL, to keep "
			  "its build: name that file, too, or change the build with --build %s",
			  t->name, SLICE_ARGS(processor), kind, version_build_names[other]);
}

static int add_upgrade_target(struct upgrade *u, const struct json *object)
{
	struct upgrade_target t = { 0 };
	const struct node_description *d = &t.node.description;
	int err = model_decode(u->arena, &node_table, MODEL_API, object, &t.node, &u->msg);
	struct slice processor = slice_of(d->platform.architecture);

	if (err < 0)
		return err;
	t.name = d->hostname ? d->hostname : arena_str(u->arena, slice_of(t.node.meta.id));
	t.build = choose_build(u, &t.node);
	t.binary = find_build(u, processor, t.build);
	if (node_is_older(&t.node))
		return errmsg_set(&u->msg, ERR_UNSUPPORTED, "%s is too old for 'upgrade': install "
				  "the new version by a package or by hand, on all managers first",
				  t.name);
	if (strings_have(&u->absent, t.node.meta.id) ||
	    (t.node.status.state != NODE_READY && leave_behind(u, &t)))
		return 0;
	if (t.node.status.state != NODE_READY || (t.node.manager_status &&
	    !slice_is(slice_of(t.node.manager_status->reachability), "reachable")))
		return errmsg_set(&u->msg, ERR_UNAVAILABLE, "%s is not ready: see 'swarmbox node "
				  "ls'", t.name);
	if (d->installed_level && d->installed_level < STORED_COMMAND_LEVEL)
		u->outdated = arena_str(u->cli->arena, slice_of(t.name));
	t.only_switches = slice_is(slice_of(d->swarmbox_version), u->version);
	if (t.only_switches && t.build == build_of_node(&t.node))
		return 0;
	if (!t.binary.len)
		return refuse_missing_binary(u, &t);
	if (t.only_switches &&
	    (u->level < BUILD_SWITCH_LEVEL || level_of_number(u->swarm.level) < BUILD_SWITCH_LEVEL))
		return errmsg_set(&u->msg, ERR_UNSUPPORTED, "%s runs %s already, and changing only "
				  "its build needs level %d: upgrade all nodes, and release "
				  "--hold-level", t.name, u->version, BUILD_SWITCH_LEVEL);
	if ((int)strlen(t.name) > u->name_width)
		u->name_width = (int)strlen(t.name);
	u->targets[u->count++] = t;
	return 0;
}

/* Nodes choose their own texts, and this command prints them. Errors as cli_call. */
static int call_shown(struct upgrade *u, const struct cli_request *r, const struct json **root)
{
	return cli_call_shown(u->cli, r, u->arena, root, &u->msg);
}

static int read_upgraded_swarm(struct upgrade *u)
{
	const struct json *root;
	int err = call_shown(u, &(struct cli_request){ .path = CLI_SWARM }, &root);

	return err < 0 ? err : model_decode(u->arena, &cluster_table, MODEL_API, root, &u->swarm,
					    &u->msg);
}

/* Checks the chosen nodes, and lists those that have another version. */
static int plan_upgrade(struct upgrade *u)
{
	const struct strings *names = &((const struct upgrade_options *)u->cli->options)->nodes;
	struct cli_request r = { .path = "/nodes" };
	const struct json *all = NULL, *node = NULL;
	uint32_t count;

	if (!names->count && call_shown(u, &r, &all) < 0)
		return ERR_UNAVAILABLE;
	count = all ? (uint32_t)json_count(all) : names->count;
	u->targets = arena_array(u->arena, count, sizeof(*u->targets));
	for (uint32_t i = 0; i < count; i++) {
		if (all) {
			node = i ? json_next(node) : json_first(all);
		} else {
			r.path = cli_path(u->arena, "/nodes/%s", names->items[i]);
			if (call_shown(u, &r, &node) < 0)
				return ERR_UNAVAILABLE;
		}
		if (add_upgrade_target(u, node) < 0)
			return ERR_UNAVAILABLE;
	}
	return 0;
}

/* Refuses a version that is too old for the swarm's managers. For a newer level, holds the level if
 * the user wants that, and says whether the way back stays open. */
static int plan_level(struct upgrade *u)
{
	int holds = ((const struct upgrade_options *)u->cli->options)->hold_level == OPTION_YES;
	const struct upgrade_target *manager = NULL;
	const struct cluster swarm = u->swarm;
	const uint32_t level = level_of_number(swarm.level);

	for (const struct upgrade_target *t = u->targets; t < u->targets + u->count; t++) {
		if (t->node.manager_status || t->node.spec.role == ROLE_MANAGER)
			manager = t;
	}
	if (manager && u->level < level)
		return errmsg_set(&u->msg, ERR_UNSUPPORTED, "%s is too old for manager %s: it has "
				  "level %u, but the swarm's data has level %u. To "
				  "downgrade, restore a backup from before the "
				  "upgrade", u->version, manager->name,
				  u->level, level);
	if (holds && u->level <= level)
		cli_printf(u->cli, CLI_ERR, "The swarm has level %u already: --hold-level has "
			   "nothing to hold.\n", level);
	if (u->level <= level || (!holds && !manager))
		return 0;
	if (holds && !cluster_holds_level(&swarm.spec) && swarm_hold_level(u->cli, &u->msg) < 0)
		return ERR_UNAVAILABLE;
	if (holds || cluster_holds_level(&swarm.spec))
		cli_printf(u->cli, CLI_ERR, "The swarm is held at level %u, so you can go back. "
			   "'swarmbox swarm update --hold-level=false' lets it rise.\n", level);
	else
		cli_printf(u->cli, CLI_ERR, "When all managers run %s, the swarm rises from level "
			   "%u to %u, and they cannot go back. --hold-level keeps that way open.\n",
			   u->version, level, u->level);
	return 0;
}

struct recheck {
	struct upgrade *upgrade;
	uint32_t done, checks;
	int err;
};

static int look_at_nodes(void *context, struct arena *a, struct errmsg *msg)
{
	struct recheck *x = context;
	struct upgrade now = *x->upgrade;

	now.arena = a;
	now.count = 0;
	now.outdated = NULL;
	x->err = plan_upgrade(&now);
	if (x->err == 0 && now.count > x->upgrade->count - x->done)
		x->err = errmsg_set(&now.msg, ERR_UNAVAILABLE, "a node has returned to its old "
				    "version, or has joined with another version");
	*msg = now.msg;
	x->upgrade->absent = now.absent;
	x->upgrade->outdated = now.outdated;
	return x->err == 0 || x->checks++ == CHECKS_MAX;
}

/* Checks the nodes again: the new version may have failed on a node after its trial. */
static int check_nodes_again(struct upgrade *u, uint32_t done)
{
	struct recheck x = { u, .done = done };
	const struct waiting_loop loop = { u->cli, look_at_nodes, &x, .pause_ms = AGAIN_MS };

	(void)waiting_run(&loop, &u->msg); /* the last check counts */
	return x.err;
}

/* Sends the piece at offset; after the last piece, the checksum. Errors as cli_call. */
static int send_binary_piece(struct upgrade *u, const struct upgrade_target *t, size_t offset,
			     const char *sum, struct session_output *answer)
{
	struct arena *a = u->arena;
	struct slice piece = slice_skip(t->binary, offset);
	struct cli_request r = { "POST", .path = cli_path(a, "/nodes/%s/upgrade",
							  t->node.meta.id) };
	const struct json *root;
	struct json_writer w;
	struct buf text, body;
	int err;

	piece.len = piece.len < PIECE_BYTES ? piece.len : PIECE_BYTES;
	buf_init(&text, EXEC_REQUEST_MAX);
	buf_init(&body, EXEC_REQUEST_MAX);
	base64_encode(piece, &text);
	json_begin(&w, &body);
	model_encode(&w, &session_upgrade_table, MODEL_API, &(struct session_upgrade){
		NULL, u->version, offset, buf_str(&text), piece.len ? NULL : sum,
		.build = t->only_switches ? version_build_names[t->build] : NULL });
	r.body = buf_slice(&body);
	err = call_shown(u, &r, &root);
	buf_done(&text);
	buf_done(&body);
	return err < 0 ? err : model_decode(a, &session_output_table, MODEL_API, root, answer,
					    &u->msg);
}

/* Sends what the node asks for until it runs the new version. Requests fail while the node, the
 * leader or our own manager restarts. ERR_DENIED: the node keeps its version. ERR_TIMEOUT: it fell
 * silent before it had the binary, which therefore is not the cause. */
static int upgrade_node(struct upgrade *u, const struct upgrade_target *t)
{
	struct cli *cli = u->cli;
	uint64_t progress_ms = cli->now_ms(cli);
	size_t offset = 0, furthest = 0;
	uint8_t hash[SHA256_LEN];
	char sum[SHA256_HEX];
	bool has_binary = false;

	sha256(t->binary, hash);
	sha256_hex(hash, sum);
	while (cli->now_ms(cli) < progress_ms + PATIENCE_MS) {
		struct session_output answer = { .offset = offset };
		int err = send_binary_piece(u, t, offset, sum, &answer);

		if (answer.err)
			return errmsg_set(&u->msg, ERR_DENIED, "%s", answer.err);
		if (answer.end || (err < 0 && err != ERR_UNAVAILABLE))
			return err;
		if (cli->wait(cli, answer.offset > offset ? 0 : AGAIN_MS))
			return errmsg_set(&u->msg, ERR_UNAVAILABLE, "interrupted");
		offset = answer.offset <= t->binary.len ? (size_t)answer.offset : 0;
		has_binary |= offset == t->binary.len;
		if (offset >= furthest + PIECE_BYTES) {
			furthest = offset;
			progress_ms = cli->now_ms(cli);
		}
	}
	return errmsg_set(&u->msg, has_binary ? ERR_UNAVAILABLE : ERR_TIMEOUT,
			  "no answer for a minute: see 'swarmbox node ls'");
}

static int upgrade_run(struct cli *cli)
{
	struct upgrade u = { .cli = cli, .arena = cli->arena };
	uint32_t done = 0;

	if (read_binaries(&u) < 0 || read_upgraded_swarm(&u) < 0 || plan_upgrade(&u) < 0 ||
	    plan_level(&u) < 0)
		return cli_failed(cli, &u.msg);
	for (enum upgrade_turn turn = FOLLOWERS; turn < TURNS; turn++) {
		for (const struct upgrade_target *t = u.targets; t < u.targets + u.count; t++) {
			const struct manager_status *m = t->node.manager_status;
			int err;

			if (turn != (!m ? WORKERS : m->leader ? LEADER : FOLLOWERS) ||
			    strings_have(&u.absent, t->node.meta.id))
				continue;
			cli_printf(cli, CLI_OUT, "%-*s   %s   %s -> %s%s   ", u.name_width, t->name,
				   m ? "manager" : "worker ", t->node.description.swarmbox_version,
				   u.version, t->build == build_of_node(&t->node) ? "" :
				   t->build == BUILD_SMALL ? " without OpenSSL" : " with OpenSSL");
			err = upgrade_node(&u, t);
			cli_printf(cli, CLI_OUT, "%s\n", err == 0 ? "done" : err == ERR_DENIED ?
				   "failed, keeps its version" : "unknown");
			done += err == 0;
			if (err == ERR_TIMEOUT && leave_behind(&u, t))
				continue;
			if (err < 0 || check_nodes_again(&u, done) < 0)
				return cli_fail(cli, "stopped after %u of %u nodes: %s", done,
						u.count, u.msg.text);
		}
	}
	if (!done)
		cli_printf(cli, CLI_OUT, "The %snodes run %s already.\n",
			   u.absent.count ? "present " : "", u.version);
	else
		cli_printf(cli, CLI_OUT, "These nodes run %s.\n", u.version);
	if (u.outdated)
		cli_printf(cli, CLI_ERR, "The installed command of 0.7 keeps its version, as on "
			   "%s: install %s there once. Later upgrades then include the command.\n",
			   u.outdated, u.version);
	return 0;
}

static const struct option upgrade_options[] = {
	{ "build", 0, OPTION_CHOICE, NULL, "each node keeps its build",
	  "Change to this build; openssl has TLS 1.3",
	  offsetof(struct upgrade_options, build), version_build_names },
	{ "hold-level", 0, OPTION_FLAG, NULL, NULL,
	  "Keep the swarm's level, so that the managers can return to their old version",
	  offsetof(struct upgrade_options, hold_level), NULL },
	{ "node", 0, OPTION_LIST, "NODE", NULL, "Upgrade only this node",
	  offsetof(struct upgrade_options, nodes), NULL },
	{ .name = NULL },
};

const struct command upgrade_commands[] = {
	{ .name = "", .summary = "Replace swarmbox on all nodes; name a binary for each processor",
	  .example = "swarmbox-linux-*",
	  .arguments = "FILE...", .options = upgrade_options,
	  .size = sizeof(struct upgrade_options), .run = upgrade_run, .args_min = 1,
	  .args_max = -1 },
	{ .name = NULL },
};
