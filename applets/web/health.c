/*
 * `swarmbox health`: prints the problems that the managers see, or posts their changes to a web
 * hook.
 *
 * With `--notify swarm`, as the daemons run it, every manager follows the problems, and only the
 * leader posts. A new leader posts the open alerts again, because its predecessor may have failed
 * to. Managers without a leader all post: none of them knows whether another can.
 */
#include "applets/cli/rows.h"
#include "applets/web/commands.h"
#include "base/timefmt.h"
#include "model/node.h"
#include "model/settings.h"

enum {
	EXIT_WARNING = 1, EXIT_CRITICAL, EXIT_UNKNOWN,	/* as for the plug-ins of Nagios */
	NOTIFY_EVERY_MS = 5000,
};

struct health_options {
	const char *notify;
	struct option_number format;
	int routes;
};

struct health {
	struct arena arena;
	struct slice text;
	const struct json *root;	/* NULL: not asked yet */
	int wants_routes;
};

static void copy_problems(struct json_writer *w, const struct json *root, int only_versions)
{
	for (const struct json *p = json_first(json_get(root, "problems")); p; p = json_next(p)) {
		struct slice rule = json_string(json_get(p, "rule"));

		if (!only_versions || slice_is(rule, "version") || slice_is(rule, "level"))
			json_write_node(w, p);
	}
}

/* A leader of level 1 says nothing about versions. Adds those notices of the manager here. */
static void add_versions(struct cli *cli, struct health *h)
{
	const struct json *here;
	struct errmsg ignored;
	struct json_writer w;
	struct buf text;

	if (cli_get(cli, &h->arena, "/swarm/health?stale", &here, &ignored) < 0)
		return;
	buf_init(&text, CLI_TEXT_MAX);
	json_begin(&w, &text);
	json_open_object(&w);
	for (const struct json *m = json_first(h->root); m; m = json_next(m)) {
		json_write_key_slice(&w, json_key(m));
		if (!slice_is(json_key(m), "problems")) {
			json_write_node(&w, m);
			continue;
		}
		json_open_array(&w);
		copy_problems(&w, h->root, 0);
		copy_problems(&w, here, 1);
		json_close_array(&w);
	}
	json_close_object(&w);
	buf_add_char(&text, '\n');
	if (!text.failed && cli_parse_shown(&h->arena, buf_slice(&text), &h->root, &ignored) == 0)
		h->text = arena_copy(&h->arena, buf_slice(&text));
	buf_done(&text);
}

/* Without a leader, takes what the manager here knows. */
static int ask_health(struct cli *cli, struct health *h, struct errmsg *msg)
{
	struct cli_answer answer;
	struct cli_request ask = { .path = h->wants_routes ? "/swarm/health?routes=1" :
							     "/swarm/health" };
	int err = cli_call(cli, &ask, &h->arena, &answer, msg);

	ask.path = h->wants_routes ? "/swarm/health?stale&routes=1" : "/swarm/health?stale";
	if (err == ERR_UNAVAILABLE)
		err = cli_call(cli, &ask, &h->arena, &answer, msg);
	if (err < 0)
		return err;
	h->text = answer.body;
	return cli_parse_shown(&h->arena, answer.body, &h->root, msg);
}

static const struct json *first_problem(const struct health *h)
{
	return json_first(json_get(h->root, "problems"));
}

static const char *show_expiry(struct arena *a, const struct json *certificate)
{
	char date[TIME_TEXT_MAX] = "missing";
	int64_t ms;

	if (json_to_i64(json_get(certificate, "expires"), &ms) == 0 && ms > 0)
		time_format(ms < INT64_MAX / MS_NS ? ms * MS_NS : INT64_MAX, date);
	return certificate ? arena_str(a, slice_of(date)) : "";
}

static void print_routes(struct cli *cli, struct health *h)
{
	static const struct column columns[] = {
		{ "HOST", "host" }, { "SERVICE", "service" }, { "ROUTE", "route" },
		{ "CERTIFICATE", "secret" }, { "EXPIRES", "expires" },
	};
	enum { SECRET = 3, EXPIRES, WIDTH };
	struct rows rows;
	struct buf text;

	rows_init(&rows, &h->arena, columns, WIDTH);
	for (const struct json *r = json_first(json_get(h->root, "routes")); r; r = json_next(r)) {
		const struct json *c = json_first(json_get(r, "certificates"));

		do {
			const char **cells = rows_add(&rows);

			for (int i = 0; i <= SECRET; i++)
				cells[i] =
					json_text(&h->arena, i < SECRET ? r : c, columns[i].field);
			cells[EXPIRES] = show_expiry(&h->arena, c);
			c = c ? json_next(c) : NULL;
		} while (c);
	}
	buf_init(&text, CLI_TEXT_MAX);
	buf_add_char(&text, '\n');
	if (json_get(h->root, "routes"))
		rows_write(&rows, ROWS_TABLE, &text);
	else
		buf_add_str(&text, "The leader's version lists no routes: upgrade it.\n");
	cli->write(cli, CLI_OUT, buf_slice(&text));
	buf_done(&text);
}

static int print_health(struct cli *cli, struct health *h, int is_json)
{
	const char *status = json_text(&h->arena, h->root, "status");

	if (is_json)
		cli->write(cli, CLI_OUT, h->text);
	else if (!first_problem(h))
		cli_printf(cli, CLI_OUT, "All is well: %s.\n",
			   json_text(&h->arena, h->root, "summary"));
	for (const struct json *p = first_problem(h); p && !is_json; p = json_next(p))
		cli_printf(cli, CLI_OUT, "%-10s%s\n", json_text(&h->arena, p, "severity"),
			   json_text(&h->arena, p, "text"));
	if (h->wants_routes && !is_json)
		print_routes(cli, h);
	return strcmp(status, "ok") == 0 ? 0 :
	       strcmp(status, "warning") == 0 ? EXIT_WARNING : EXIT_CRITICAL;
}

/* ---- web hooks ---- */

static int is_same_member(const struct json *a, const struct json *b, const char *key)
{
	return slice_equal(json_string(json_get(a, key)), json_string(json_get(b, key)));
}

static int is_alert(const struct json *problem)
{
	return !slice_is(json_string(json_get(problem, "severity")), "notice");
}

/* Returns the problem of h that has this rule and the object of `like`; or NULL. */
static const struct json *find_problem(const struct health *h, const struct json *like,
				       struct slice rule)
{
	const struct json *p = first_problem(h);

	while (p && !(is_same_member(p, like, "object") &&
		      (!json_get(p, "subject") || is_same_member(p, like, "subject")) &&
		      slice_equal(json_string(json_get(p, "rule")), rule)))
		p = json_next(p);
	return p;
}

enum news { NEW, RESOLVED, OPEN, NEWS };

/* Returns the news about a present problem, or about a posted one; NEWS: none. An alert remains
 * open as a notice, and while its end cannot be known: without a leader, or without its node. */
static enum news judge_news(const struct json *p, int is_posted, const struct health *told,
			    const struct health *now)
{
	const struct json *same = find_problem(is_posted ? now : told, p,
					       json_string(json_get(p, "rule")));

	if (!is_posted)
		return !is_alert(p) ? NEWS : is_same_member(p, same, "severity") &&
		       is_same_member(told->root, now->root, "leader") ? OPEN : NEW;
	if (same)
		return is_alert(same) ? NEWS : OPEN;
	return find_problem(now, p, SLICE("node")) ||
	       !json_string(json_get(now->root, "leader")).len ? OPEN : RESOLVED;
}

/* Writes the alerts of one kind as a member, and the changes also as lines of text. */
static void put_alerts(struct json_writer *w, enum news kind, const struct health *told,
		       struct health *now, struct buf *text)
{
	static const char keys[NEWS][9] = { "new", "resolved", "problems" };

	json_write_key(w, keys[kind]);
	json_open_array(w);
	for (int is_posted = 0; is_posted < 2; is_posted++) {
		const struct json *p = first_problem(is_posted ? told : now);

		for (; p; p = json_next(p)) {
			enum news news = judge_news(p, is_posted, told, now);

			if (news == kind || (news == NEW && kind == OPEN))
				json_write_node(w, p);
			if (news == kind && kind != OPEN)
				buf_printf(text, "%s: %s\n", is_posted ? keys[kind] :
					   json_text(&now->arena, p, "severity"),
					   json_text(&now->arena, p, "text"));
		}
	}
	json_close_array(w);
}

/* Returns 0 if the hook has taken the body, or another manager posts it. */
static int post_alerts(struct cli *cli, const char *url, struct health *now, struct slice body,
		       struct errmsg *msg)
{
	const struct web_edge *edge = cli->edge;
	struct arena *a = &now->arena;
	const char *leader = json_text(a, now->root, "leader");
	const struct json *swarm;
	struct cluster cluster;
	int err;

	if (strcmp(url, "swarm") == 0) {
		err = cli_get(cli, a, "/info?scope=swarm", &swarm, msg);
		if (err < 0)
			return err;
		swarm = json_get(swarm, "Swarm");
		if (*leader && strcmp(leader, json_text(a, swarm, "NodeID")) != 0)
			return 0;
		err = model_decode(a, &cluster_table, MODEL_API, json_get(swarm, "Cluster"),
				   &cluster, msg);
		if (err < 0)
			return err;
		url = settings_of_swarm(&cluster.spec).notify_url;
		url = url ? url : "";
	}
	err = edge->post(url, body, msg);
	return err < 0 ? errmsg_prefix(msg, err, "the web hook") : 0;
}

/* Returns 1 if `now` differs from what the hook knows; then also writes the body for it. */
static int write_alert_changes(struct health *told, struct health *now, struct buf *body)
{
	struct json_writer w;
	struct buf text;
	int differs;

	buf_init(&text, CLI_TEXT_MAX);
	json_begin(&w, body);
	json_open_object(&w);
	for (enum news kind = NEW; kind < NEWS; kind++)
		put_alerts(&w, kind, told, now, &text);
	/* Nodes write parts of the text, and chat programs make links and mentions of these. */
	for (size_t i = 0; i < text.len; i++)
		text.data[i] = strchr("<[@", text.data[i]) ? '?' : text.data[i];
	json_put_slice(&w, "text", slice_trim(buf_slice(&text)));
	json_put_str(&w, "leader", json_text(&now->arena, now->root, "leader"));
	json_close_object(&w);
	differs = text.len > 0;
	buf_done(&text);
	return differs;
}

/* Posts a difference when it has lasted two rounds: a manager's restart is no news. After a
 * failure the difference remains, and so the next round posts it again. */
static int notify_forever(struct cli *cli, const char *url)
{
	struct health both[2] = { { .root = NULL } }, *told = &both[0];
	int rounds = 0, has_failed = 0;
	struct buf body;

	buf_init(&body, CLI_TEXT_MAX);
	do {
		struct health *now = &both[told == both];
		struct errmsg msg = { "" };
		int err;

		arena_done(&now->arena);
		buf_done(&body);
		err = ask_health(cli, now, &msg);
		if (err == 0)
			rounds = write_alert_changes(told, now, &body) ? rounds + 1 : 0;
		if (err == 0 && rounds > 1)
			err = post_alerts(cli, url, now, buf_slice(&body), &msg);
		if (err == 0 && rounds > 1) {
			/* The body has the form of a health, with the open alerts. */
			err = cli_parse_shown(&now->arena, buf_slice(&body), &now->root, &msg);
			told = now;
			rounds = 0;
		}
		if (err < 0 && !has_failed)
			cli_fail(cli, "%s; retrying", msg.text);
		has_failed = err < 0;
	} while (!cli->wait(cli, NOTIFY_EVERY_MS));
	arena_done(&both[0].arena);
	arena_done(&both[1].arena);
	buf_done(&body);
	return 0;
}

static int run_health(struct cli *cli)
{
	const struct health_options *o = cli->options;
	struct health h = { .wants_routes = o->routes };
	struct errmsg msg = { "" };
	int status = EXIT_UNKNOWN;

	if (o->notify && strcmp(o->notify, "swarm") != 0 && strncmp(o->notify, "http", 4) != 0)
		return cli_usage(cli, "--notify: must begin with https:// or http://");
	if (o->notify)
		return notify_forever(cli, o->notify);
	if (ask_health(cli, &h, &msg) < 0) {
		cli_failed(cli, &msg);
	} else {
		if (!json_get(h.root, "level"))
			add_versions(cli, &h);
		status = print_health(cli, &h, o->format.value != 0);
	}
	arena_done(&h.arena);
	return status;
}

static const char *const health_formats[] = { "text", "json", NULL };
static const struct option health_options[] = {
	{ "format", 0, OPTION_CHOICE, NULL, NULL, "Output format",
	  offsetof(struct health_options, format), health_formats },
	{ "notify", 0, OPTION_STRING, "URL", NULL,
	  "Keep running, and post changes to this web hook",
	  offsetof(struct health_options, notify), NULL },
	{ "routes", 0, OPTION_FLAG, NULL, NULL, "Also list routes, and when certificates expire",
	  offsetof(struct health_options, routes), NULL },
	{ .name = NULL },
};

const struct command health_commands[] = {
	{ .name = "", .summary = "Say what is wrong now; exit status 1: a warning, 2: critical, 3: "
	  "no answer", .arguments = "", .options = health_options,
	  .example = "--routes",
	  .size = sizeof(struct health_options), .run = run_health },
	{ .name = NULL },
};
