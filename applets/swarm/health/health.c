/*
 * `swarmbox health`: prints the problems that the managers see, or posts their changes to a web
 * hook.
 *
 * With `--notify swarm`, as the daemons run it, every manager follows the problems, and only the
 * leader posts. A new leader posts the open alerts again, because its predecessor may have failed
 * to. Managers without a leader all post: none of them knows whether another can.
 */
#include "applets/lib/cli/advice.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/rows.h"
#include "applets/swarm/health/commands.h"
#include "applets/swarm/health/webhook.h"
#include "base/timefmt.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/health_answer.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/settings.h"

enum {
	EXIT_WARNING = 1, EXIT_CRITICAL, EXIT_UNKNOWN,	/* as for the plug-ins of Nagios */
	NOTIFY_EVERY_MS = 5000,
	PAUSE_ROUNDS_MAX = 5,		/* between two tries of a hook that keeps failing */
	RETRY_MAX_S = 3600,		/* the same, if the hook asks for a longer pause */
	TRIAL_MS = 3 * REMOTE_TIMEOUT_MS,	/* another post may be under way */
};

#define TRIAL_TEXT "trial: the alerts of this swarm arrive here"

struct health_options {
	const char *notify;
	struct option_number format, notify_format;
	int routes, is_trial;
};

struct health {
	struct arena arena;
	struct slice text;
	struct health_answer answer;	/* zeroed: not asked yet */
	int wants_routes;
	int is_for_swarm;		/* its alerts go to the swarm's own hook */
	uint32_t retry_after_s;		/* as the hook has asked at the last post */
};

/* After an error, the answer is empty. */
static int parse_health(struct health *h, struct slice text, struct errmsg *msg)
{
	const struct json *root = NULL;
	const int err = cli_parse_shown(&h->arena, text, &root, msg);

	h->answer = health_answer_decode(&h->arena, root);
	return err;
}

/* Returns the leader's id, or "". */
static const char *leader_of(const struct health *h)
{
	return h->answer.summary.leader ? h->answer.summary.leader : "";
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
	return parse_health(h, answer.body, msg);
}

static const char *show_expiry(struct arena *a, const struct certificate_answer *certificate)
{
	char date[TIME_TEXT_MAX] = "missing";
	const int64_t ms = certificate->expires_ms;

	if (ms > 0)
		time_format(ms < INT64_MAX / MS_NS ? ms * MS_NS : INT64_MAX, date);
	return arena_str(a, slice_of(date));
}

static void print_routes(struct cli *cli, struct health *h)
{
	static const struct column columns[] = {
		{ "HOST", "host" }, { "SERVICE", "service" }, { "ROUTE", "route" },
		{ "CERTIFICATE", "secret" }, { "EXPIRES", "expires" },
	};
	enum { HOST, SERVICE, ROUTE, SECRET, EXPIRES, WIDTH };
	struct rows rows;
	struct buf text;

	rows_init(&rows, &h->arena, columns, WIDTH);
	OBJECTS_EACH(route_answer, r, &h->answer.routes) {
		const struct certificate_answer *all = r->certificates.items;

		for (uint32_t i = 0; i == 0 || i < r->certificates.count; i++) {
			const char **cells = rows_add(&rows);

			cells[HOST] = r->host;
			cells[SERVICE] = r->service;
			cells[ROUTE] = r->route;
			if (!r->certificates.count)
				continue;
			cells[SECRET] = all[i].secret;
			cells[EXPIRES] = show_expiry(&h->arena, &all[i]);
		}
	}
	buf_init(&text, CLI_TEXT_MAX);
	buf_add_char(&text, '\n');
	rows_write(&rows, ROWS_TABLE, &text);
	cli->write(cli, CLI_OUT, buf_slice(&text));
	buf_done(&text);
}

static int print_health(struct cli *cli, struct health *h, int is_json)
{
	const int status = h->answer.summary.status;
	const char *at_boot = cli->out_is_tty ? advice_no_service(cli) : NULL;

	if (is_json)
		cli->write(cli, CLI_OUT, h->text);
	else if (at_boot)
		cli_printf(cli, CLI_OUT, "%-10s%s\n", "notice", at_boot);
	else if (!h->answer.problems.count)
		cli_printf(cli, CLI_OUT, "All is well: %s.\n", h->answer.summary.text);
	OBJECTS_EACH(problem_answer, p, &h->answer.problems)
		if (!is_json)
			cli_printf(cli, CLI_OUT, "%-10s%s\n",
				   answer_name(&h->arena, p->severity_text), p->text);
	if (h->wants_routes && !is_json)
		print_routes(cli, h);
	return status == SEVERITY_OK ? 0 :
	       status == SEVERITY_WARNING ? EXIT_WARNING : EXIT_CRITICAL;
}

/* ---- web hooks ---- */

static int is_alert(const struct problem_answer *p)
{
	return p->severity != SEVERITY_NOTICE;
}

/* Returns the problem of h that has this rule and the object of `like`; or NULL. */
static const struct problem_answer *find_problem(const struct health *h,
						 const struct problem_answer *like,
						 const char *rule)
{
	OBJECTS_EACH(problem_answer, p, &h->answer.problems)
		if (strcmp(p->object, like->object) == 0 && strcmp(p->rule, rule) == 0 &&
		    (!p->subject || slice_is(slice_of(like->subject), p->subject)))
			return p;
	return NULL;
}

/* A worker's health has no such member. */
static int lacks_leader(const struct health *h)
{
	return h->answer.summary.leader && !*h->answer.summary.leader;
}

enum news { NEW, RESOLVED, OPEN, NEWS };

/* Returns the news about a present problem, or about a posted one; NEWS: none. An alert remains
 * open as a notice, and while its end cannot be known: without a leader, or without its node. */
static enum news judge_news(const struct problem_answer *p, int is_posted,
			    const struct health *told, const struct health *now)
{
	const struct problem_answer *same = find_problem(is_posted ? now : told, p, p->rule);

	if (now->is_for_swarm && strcmp(p->rule, problem_kinds[PROBLEM_ALERTS].name) == 0)
		return NEWS;	/* it would be over when it arrives */
	if (!is_posted)
		return !is_alert(p) ? NEWS : same && same->severity == p->severity &&
		       strcmp(leader_of(told), leader_of(now)) == 0 ? OPEN : NEW;
	if (same)
		return is_alert(same) ? NEWS : OPEN;
	return find_problem(now, p, "node") || lacks_leader(now) ? OPEN : RESOLVED;
}

/* Writes the alerts of one kind as a member, and the changes also as lines of text. */
static void put_alerts(struct json_writer *w, enum news kind, const struct health *told,
		       struct health *now, struct buf *text)
{
	static const char keys[NEWS][9] = { "new", "resolved", "problems" };

	json_put_array(w, keys[kind]);
	for (int is_posted = 0; is_posted < 2; is_posted++) {
		const struct health *h = is_posted ? told : now;

		OBJECTS_EACH(problem_answer, p, &h->answer.problems) {
			enum news news = judge_news(p, is_posted, told, now);

			if (news == kind || (news == NEW && kind == OPEN))
				json_write_node(w, p->json);
			if (news == kind && kind != OPEN)
				buf_printf(text, "%s: %s\n", is_posted ? keys[kind] :
					   answer_name(&now->arena, p->severity_text), p->text);
		}
	}
	json_close_array(w);
}

/* Sets the swarm's hook. Returns 1 if another manager leads, 0, or an error with msg. */
static int find_swarm_hook(struct cli *cli, struct health *now, struct hook_message *m,
			   struct errmsg *msg)
{
	struct arena *a = &now->arena;
	const char *leader = leader_of(now);
	const struct json *swarm;
	struct cluster cluster;
	int err = cli_get(cli, a, "/info?scope=swarm", &swarm, msg);

	if (err < 0)
		return err;
	swarm = json_get(swarm, "Swarm");
	err = model_decode(a, &cluster_table, MODEL_API, json_get(swarm, "Cluster"), &cluster, msg);
	if (err < 0)
		return err;
	const struct settings set = settings_of_swarm(&cluster.spec);

	m->url = set.notify_url ? set.notify_url : "";
	m->format = set.notify_format;
	return *leader && strcmp(leader, json_text(a, swarm, "NodeID")) != 0;
}

/* Returns 0 if the hook has taken the body, or another manager posts it. */
static int post_alerts(struct cli *cli, enum alerts_order order, struct health *now,
		       struct slice body, struct errmsg *msg)
{
	const struct health_options *o = cli->options;
	struct hook_message m = { .url = o->notify, .format = (int)o->notify_format.value,
				  .json = body };
	const struct json *root;
	int err = json_parse(&now->arena, body, &root, msg);

	if (err == 0 && now->is_for_swarm)
		err = find_swarm_hook(cli, now, &m, msg);
	if (err < 0 || (err > 0 && order != ALERTS_TRIAL))
		return err < 0 ? err : 0;
	m.text = json_string(json_get(root, "text"));
	const struct list news = answer_decode_list(&now->arena, &health_answer_problem_table,
						    json_get(root, "new"));

	OBJECTS_EACH(problem_answer, p, &news)
		m.is_critical |= p->severity == SEVERITY_CRITICAL;
	err = webhook_post(cli->edge, &now->arena, &m, msg);
	now->retry_after_s = m.retry_after_s < RETRY_MAX_S ? m.retry_after_s : RETRY_MAX_S;
	return err;
}

/* For programs, a trial leaves the open alerts as they were told. */
static int post_trial(struct cli *cli, enum alerts_order order, const struct health *told,
		      struct health *now, struct errmsg *msg)
{
	struct json_writer w;
	struct buf body;
	int err;

	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	json_open_object(&w);
	json_printf(&w, "'trial':true,'new':[],'resolved':[],'text':%s,'leader':%s", TRIAL_TEXT,
		    leader_of(now));
	json_put_array(&w, "problems");
	OBJECTS_EACH(problem_answer, p, &told->answer.problems)
		json_write_node(&w, p->json);
	json_close_array(&w);
	json_close_object(&w);
	err = post_alerts(cli, order, now, buf_slice(&body), msg);
	buf_done(&body);
	return err;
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
	json_put_str(&w, "leader", leader_of(now));
	json_close_object(&w);
	differs = text.len > 0;
	buf_done(&text);
	return differs;
}

struct notifier {
	struct health told, now;
	int rounds;		/* in a row in which the two have differed */
	int is_unproven;	/* the hook is new, or has refused the last post */
	int failures;		/* in a row */
	int pause_rounds;
};

/* Posts a difference when it has lasted two rounds: a manager's restart is no news. After a
 * failure the difference remains, and so a later round posts it again. Returns 1 if nothing was
 * due. */
static int post_due_alerts(struct cli *cli, struct notifier *n, struct errmsg *msg)
{
	struct buf body;
	int err = 1;

	buf_init(&body, CLI_TEXT_MAX);
	n->rounds = write_alert_changes(&n->told, &n->now, &body) ? n->rounds + 1 : 0;
	if (n->pause_rounds)
		n->pause_rounds--;
	else if (n->rounds > 1)
		err = post_alerts(cli, ALERTS_WATCH, &n->now, buf_slice(&body), msg);
	else if (n->is_unproven && !n->rounds)
		err = post_trial(cli, ALERTS_PROVE, &n->told, &n->now, msg);
	if (err == 0 && n->rounds > 1) {
		/* The body has the form of a health, with the open alerts. */
		arena_done(&n->told.arena);
		n->rounds = 0;
		err = parse_health(&n->told, buf_slice(&body), msg);
	}
	buf_done(&body);
	return err;
}

/* why: "" after a success. One failure is no problem yet, unless a user waits for the outcome, or
 * the hook delays the next try. */
static void note_post_outcome(struct cli *cli, struct notifier *n, enum alerts_order order,
			      const char *why)
{
	const struct alert_io *edge = cli->edge;
	const int asked_rounds = (int)(n->now.retry_after_s * 1000 / NOTIFY_EVERY_MS);

	n->pause_rounds = !*why ? 0 : n->failures < PAUSE_ROUNDS_MAX ? n->failures :
								       PAUSE_ROUNDS_MAX;
	if (asked_rounds > n->pause_rounds)
		n->pause_rounds = asked_rounds;
	n->now.retry_after_s = 0;
	n->failures = *why ? n->failures + 1 : 0;
	n->is_unproven = *why && n->now.is_for_swarm;
	if (n->now.is_for_swarm && (n->failures != 1 || asked_rounds || order == ALERTS_TRIAL))
		edge->report(order, why);
}

static int notify_forever(struct cli *cli, int is_for_swarm)
{
	const struct alert_io *edge = cli->edge;
	struct notifier n = { .now.is_for_swarm = is_for_swarm };
	int has_failed = 0;

	do {
		const enum alerts_order order = is_for_swarm ? edge->take_order() : ALERTS_WATCH;
		struct errmsg msg = { "" };
		int err;

		n.is_unproven |= order == ALERTS_PROVE;
		arena_done(&n.now.arena);
		err = ask_health(cli, &n.now, &msg);
		const int has_health = err == 0;

		if (has_health && order == ALERTS_TRIAL)
			err = post_trial(cli, order, &n.told, &n.now, &msg);
		else if (has_health)
			err = post_due_alerts(cli, &n, &msg);
		if (err <= 0 && (has_health || order == ALERTS_TRIAL))
			note_post_outcome(cli, &n, order, err < 0 ? msg.text : "");
		if (err < 0 && !has_failed)
			cli_fail(cli, "%s; retrying", msg.text);
		has_failed = err < 0 || n.failures;
	} while (!cli->wait(cli, NOTIFY_EVERY_MS));
	arena_done(&n.told.arena);
	arena_done(&n.now.arena);
	return 0;
}

/* The swarm's hook gets the trial from the manager, by the way that real alerts take. */
static int try_alert(struct cli *cli, int is_for_swarm)
{
	const struct cli_request ask = { .method = "POST", .path = ALERTS_TRIAL_PATH,
					 .timeout_ms = TRIAL_MS };
	struct health none = { .wants_routes = 0 };
	struct errmsg msg = { "" };
	struct cli_answer answer;
	int err = is_for_swarm ? cli_call(cli, &ask, cli->arena, &answer, &msg) :
				 post_trial(cli, ALERTS_TRIAL, &none, &none, &msg);

	arena_done(&none.arena);
	if (err < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "The web hook has accepted a test alert.\n");
	return 0;
}

static int run_health(struct cli *cli)
{
	const struct health_options *o = cli->options;
	struct health h = { .wants_routes = o->routes };
	struct errmsg msg = { "" };
	const int is_for_swarm = !o->notify || strcmp(o->notify, "swarm") == 0;
	int status = EXIT_UNKNOWN;

	if (!is_for_swarm && strncmp(o->notify, "http", 4) != 0)
		return cli_usage(cli, "--notify: must begin with https:// or http://");
	if (is_for_swarm && o->notify_format.given)
		return cli_usage(cli, "--notify-format needs --notify URL");
	if (o->is_trial)
		return try_alert(cli, is_for_swarm);
	if (o->notify)
		return notify_forever(cli, is_for_swarm);
	if (ask_health(cli, &h, &msg) < 0) {
		cli_failed(cli, &msg);
	} else {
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
	{ "notify-format", 0, OPTION_CHOICE, NULL, "auto", "The message format for this web hook",
	  offsetof(struct health_options, notify_format), settings_notify_formats },
	{ "routes", 0, OPTION_FLAG, NULL, NULL, "Also list routes, and when certificates expire",
	  offsetof(struct health_options, routes), NULL },
	{ "test-alert", 0, OPTION_FLAG, NULL, NULL,
	  "Post a test alert to the swarm's web hook, or to the URL of --notify",
	  offsetof(struct health_options, is_trial), NULL },
	{ .name = NULL },
};

const struct command health_commands[] = {
	{ .name = "", .summary = "Say what is wrong now; exit status 1: a warning, 2: critical, 3: "
	  "no answer", .arguments = "", .options = health_options,
	  .example = "--routes",
	  .size = sizeof(struct health_options), .run = run_health },
	{ .name = NULL },
};
