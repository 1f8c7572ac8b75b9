/* `service inspect`, with --pretty as in docker. */
#include <string.h>

#include "applets/lib/cli/inspect.h"
#include "applets/lib/cli/job_cells.h"
#include "applets/lib/cli/placement_notes.h"
#include "applets/swarm/service/run_flags.h"
#include "applets/swarm/service/service.h"
#include "applets/lib/flags/ports.h"
#include "base/timefmt.h"
#include "applets/lib/model/service.h"
#include "applets/lib/model/settings.h"

const struct option service_inspect_options[] = {
	INSPECT_FORMAT, INSPECT_PRETTY, { .name = NULL },
};

static void print_labels(struct buf *out, const char *title, const char *indent,
			 const struct labels *l)
{
	if (!l->count)
		return;
	buf_printf(out, "%s\n", title);
	for (uint32_t i = 0; i < l->count; i++)
		buf_printf(out, "%s%s=%s\n", indent, l->items[i].key, l->items[i].value);
}

static void print_strings(struct buf *out, const char *title, const struct strings *s)
{
	if (!s->count)
		return;
	buf_add_str(out, title);
	for (uint32_t i = 0; i < s->count; i++)
		buf_printf(out, "%s%s", i ? " " : "", s->items[i]);
	buf_add_char(out, '\n');
}

static void put_duration(struct buf *out, const char *title, int64_t ns)
{
	char text[TIME_TEXT_MAX];

	duration_format(ns, text);
	buf_printf(out, "%s%s\n", title, text);
}

/* Writes a number in units of 10^-9 without trailing zeros: "0.1", "2". */
static void put_nano(struct buf *out, const char *title, int64_t value)
{
	unsigned long long rest = (unsigned long long)(value % 1000000000);
	int digits = 9;

	buf_printf(out, "%s%llu", title, (unsigned long long)(value / 1000000000));
	while (rest && rest % 10 == 0) {
		rest /= 10;
		digits--;
	}
	if (rest)
		buf_printf(out, ".%0*llu", digits, rest);
	buf_add_char(out, '\n');
}

/* Writes "50MiB", in the largest unit that is exact. */
static void put_bytes(struct buf *out, const char *title, int64_t bytes)
{
	static const char *const units[] = { "B", "KiB", "MiB", "GiB", "TiB" };
	unsigned unit = 0;

	while (bytes && unit < 4 && bytes % 1024 == 0) {
		bytes /= 1024;
		unit++;
	}
	buf_printf(out, "%s%lld%s\n", title, (long long)bytes, units[unit]);
}

static void put_mode(struct buf *out, const struct service_mode *m)
{
	static const char *const names[] = { "Global", "GlobalJob", "ReplicatedJob", "Replicated" };
	const struct job_mode *job = m->replicated_job;

	buf_printf(out, "Service Mode:\t%s\n",
		   names[m->global ? 0 : m->global_job ? 1 : job ? 2 : 3]);
	if (m->replicated && m->replicated->replicas)
		buf_printf(out, " Replicas:\t%llu\n",
			(unsigned long long)*m->replicated->replicas);
	if (job && job->max_concurrent && job->total_completions)
		buf_printf(out, " Max Concurrent:\t%llu\n Total Completions:\t%llu\n",
			(unsigned long long)*job->max_concurrent,
			(unsigned long long)*job->total_completions);
}

static void put_update_status(struct cli *cli, struct buf *out, const struct update_status *u)
{
	static const char *const names[] = { "", "updating", "paused", "completed",
		"rollback_started", "rollback_paused", "rollback_completed" };
	int64_t now_ns = cli->wall_ns(cli);

	if (!u || u->state == UPDATE_NONE)
		return;
	buf_printf(out, "UpdateStatus:\n State:\t\t%s\n", names[u->state]);
	buf_printf(out, " Started:\t%s\n", rows_ago(cli->arena, u->started_at, now_ns));
	if (u->completed_at)
		buf_printf(out, " Completed:\t%s\n",
			   rows_ago(cli->arena, u->completed_at, now_ns));
	buf_printf(out, " Message:\t%s\n", u->message ? u->message : "");
}

static void put_update_config(struct buf *out, const char *title, const struct update_config *u)
{
	static const char *const actions[] = { "pause", "continue", "rollback" };

	if (!u)
		return;
	buf_printf(out, "%s:\n Parallelism:\t%llu\n", title, (unsigned long long)u->parallelism);
	if (u->delay)
		put_duration(out, " Delay:\t\t", u->delay);
	buf_printf(out, " On failure:\t%s\n", actions[u->failure_action]);
	put_duration(out, " Monitoring Period: ", u->monitor ? u->monitor :
		UPDATE_MONITOR_DEFAULT);
	put_nano(out, " Max failure ratio: ", u->max_failure_ratio);
	buf_printf(out, " %-19s%s\n", *title == 'U' ? "Update order:" : "Rollback order:",
		u->order == ORDER_START_FIRST ? "start-first" : "stop-first");
}

static void print_container(struct buf *out, const struct container_spec *c)
{
	const struct mount *m = c->mounts.items;

	buf_printf(out, "ContainerSpec:\n Image:\t\t%s\n", c->image ? c->image : "");
	print_strings(out, " Command:\t", &c->command);
	print_strings(out, " Args:\t\t", &c->args);
	print_strings(out, " Env:\t\t", &c->env);
	if (c->dir)
		buf_printf(out, " Dir:\t\t%s\n", c->dir);
	if (c->user)
		buf_printf(out, " User:\t\t%s\n", c->user);
	if (c->mounts.count)
		buf_add_str(out, "Mounts:\n");
	for (uint32_t i = 0; i < c->mounts.count; i++)
		buf_printf(out, " Target:\t%s\n  Source:\t%s\n  ReadOnly:\t%s\n  Type:\t\t%s\n",
			m[i].target ? m[i].target : "", m[i].source ? m[i].source : "",
			m[i].read_only ? "true" : "false", m[i].type ? m[i].type : "");
}

static void put_limits(struct buf *out, const char *title, const struct resource_limits *l)
{
	if (!l || (!l->nano_cpus && !l->memory_bytes && !l->pids))
		return;
	buf_printf(out, " %s:\n", title);
	if (l->nano_cpus)
		put_nano(out, "  CPU:\t\t", l->nano_cpus);
	if (l->memory_bytes)
		put_bytes(out, "  Memory:\t", l->memory_bytes);
	if (l->pids)
		buf_printf(out, "  PIDs:\t\t%lld\n", (long long)l->pids);
}

static void print_ports(struct buf *out, const struct service *s)
{
	static const char *const protocols[] = { "tcp", "udp", "sctp" };
	const struct port_config *p = s->endpoint.ports.items;

	buf_printf(out, "Endpoint Mode:\t%s\n",
		s->endpoint.spec.mode == ENDPOINT_DNSRR ? "dnsrr" : "vip");
	if (s->endpoint.ports.count)
		buf_add_str(out, "Ports:\n");
	for (uint32_t i = 0; i < s->endpoint.ports.count; i++) {
		buf_printf(out, " PublishedPort = %llu\n  Protocol = %s\n  TargetPort = %llu\n"
			"  PublishMode = %s\n", (unsigned long long)p[i].published_port,
			protocols[p[i].protocol], (unsigned long long)p[i].target_port,
			p[i].publish_mode == PUBLISH_HOST ? "host" : "ingress");
		if (ports_limit(&p[i]))
			buf_printf(out, "  HostIP = %s\n", ports_limit(&p[i]));
	}
}

/* A service stores the networks' ids. */
static void print_networks(struct cli *cli, struct buf *out, const struct list *networks)
{
	const struct network_target *n = networks->items;
	struct errmsg ignored = { "" };

	for (uint32_t i = 0; i < networks->count; i++) {
		const char *path = cli_path(cli->arena, "/networks/%s?scope=swarm", n[i].target);
		struct slice name = slice_of(n[i].target);
		const struct json *network;

		if (cli_get(cli, cli->arena, path, &network, &ignored) == 0)
			name = json_string(json_get(network, "Name"));
		buf_printf(out, "%s%.*s", i ? " " : "Networks: ", SLICE_ARGS(name));
	}
	if (networks->count)
		buf_add_char(out, '\n');
}

static void put_setting(struct buf *out, const char *title, const struct service *s,
			const char *label, const char *unit)
{
	const char *value = labels_get(&s->spec.labels, label);

	if (value)
		buf_printf(out, " %s:\t%s%s\n", title, value, unit);
}

/* The answer shows a tab as '?', which no valid schedule has. */
static void mend_shown_schedule(struct arena *a, struct labels *labels)
{
	const char *shown = labels_get(labels, SCHEDULE_LABEL);
	char *text;

	if (!shown || !strchr(shown, '?'))
		return;
	text = arena_printf(a, "%s", shown);
	for (char *at = strchr(text, '?'); at; at = strchr(at, '?'))
		*at = ' ';
	*labels = labels_with(a, labels, SCHEDULE_LABEL, text);
}

static void put_job_runs(struct cli *cli, struct buf *out, const struct json *service)
{
	const struct job_cells job = job_cells_of(cli->arena, service, cli->wall_ns(cli));
	const char *next = job.cells[JOB_CELL_NEXT_AT];

	if (job.has_report)
		buf_printf(out, " Last run:\t%s\n", job.cells[JOB_CELL_LAST_RUN]);
	if (*job.cells[JOB_CELL_NEXT_RUN])
		buf_printf(out, " Next run:\t%s\n", *next ? next : job.cells[JOB_CELL_NEXT_RUN]);
}

static void put_affinity(struct arena *a, struct buf *out, const struct json *placement)
{
	static const struct {
		char key[8], title[12];
	} rows[] = { { "Hold", "Affinity:" }, { "WayOut", "Way out:" }, { "Apart", "Apart:\t" } };

	if (json_get(placement, "Home"))
		buf_printf(out, " Project home:\t%s (%s)\n", json_text(a, placement, "Home"),
			   json_text(a, placement, "HomeReason"));
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		const char *text = json_text(a, placement, rows[i].key);

		if (*text)
			buf_printf(out, " %s\t%s\n", rows[i].title, text);
	}
}

static int print_service(struct cli *cli, const struct json *object, struct buf *out,
			 struct errmsg *msg)
{
	const struct task_spec *t;
	struct service s;
	int err = model_decode(cli->arena, &service_table, MODEL_API, object, &s, msg);

	if (err < 0)
		return err;
	t = &s.spec.task_template;
	buf_printf(out, "ID:\t\t%s\nName:\t\t%s\n", s.meta.id ? s.meta.id : "",
		s.spec.name ? s.spec.name : "");
	/* Its lines are for the managers; "Placement" has what follows from them. */
	s.spec.labels = labels_without(cli->arena, &s.spec.labels, NEEDS_LABEL);
	print_labels(out, "Labels:", " ", &s.spec.labels);
	put_mode(out, &s.spec.mode);
	put_setting(out, "Autoscale", &s, AUTOSCALE_LABEL, "");
	put_setting(out, "Rebalance", &s, REBALANCE_LABEL, " a minute");
	mend_shown_schedule(cli->arena, &s.spec.labels);
	put_setting(out, "Schedule", &s, SCHEDULE_LABEL, "");
	put_job_runs(cli, out, object);
	put_update_status(cli, out, s.update_status);
	buf_add_str(out, "Placement:\n");
	if (t->placement)
		print_strings(out, " Constraints:\t", &t->placement->constraints);
	put_affinity(cli->arena, out, json_get(object, PLACEMENT_MEMBER));
	put_update_config(out, "UpdateConfig", s.spec.update_config);
	put_update_config(out, "RollbackConfig", s.spec.rollback_config);
	if (t->container_spec)
		print_container(out, t->container_spec);
	run_flags_print(cli->arena, t, out);
	buf_add_str(out, "Resources:\n");
	if (t->resources) {
		put_limits(out, "Reservations", t->resources->reservations);
		put_limits(out, "Limits", t->resources->limits);
	}
	print_networks(cli, out, &t->networks);
	print_ports(out, &s);
	return 0;
}

static const char *service_path(struct cli *cli, const char *name)
{
	return cli_path(cli->arena, "/services/%s?insertDefaults=true", name);
}

int service_inspect_run(struct cli *cli)
{
	return inspect_run(cli, service_path, print_service);
}
