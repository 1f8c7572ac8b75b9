/* `compose stats` (Engine API: ContainerStats). An engine takes a second or two for a rate, so the
 * command takes single samples of all containers, and compares each with the one before. */
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/project_containers.h"
#include "applets/swarm/volume/volume_show.h"
#include "base/timefmt.h"

#define ONE_SAMPLE "stats?stream=0&one-shot=1"

/* Intervals between the starts of two rounds of samples. A running process's CPU time advances in
 * steps of up to 10 ms, so the first rate is accurate to 2 %. */
enum { FIRST_SAMPLE_MS = 500, SAMPLE_MS = 1000 };

struct cpu_sample {
	uint64_t own_ns;
	int64_t read_ns; /* by the engine's clock, or 0 if there is no sample */
};

/* One round of sampling: the project's containers, and a CPU sample of each. */
struct round {
	struct arena arena;
	uint64_t next_ms; /* when the next round begins */
	struct containers containers;
	struct cpu_sample *samples; /* one for each container */
};

static uint64_t read_counter(const struct json *object, const char *key)
{
	uint64_t n = 0;

	/* 0 if this engine or cgroup version lacks the key */
	(void)json_to_u64(json_get(object, key), &n);
	return n;
}

/* Returns the sum of the counters `key` whose operation is `op`, ignoring case, as a size. */
static const char *sum_counters(struct arena *a, const struct json *all, const char *op,
				const char *key)
{
	uint64_t sum = 0;

	for (const struct json *e = json_first(all); e; e = json_next(e))
		if (slice_is_nocase(json_string(json_get(e, "op")), op))
			sum += read_counter(e, key);
	return volume_show_size(a, sum);
}

/* As Docker's CLI shows memory: four digits, in powers of 1024. */
static const char *memory_text(struct arena *a, uint64_t bytes)
{
	static const char *const units[] = { "B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB" };
	double size = (double)bytes;
	size_t unit = 0;

	for (; size >= 1024; unit++)
		size /= 1024;
	return arena_printf(a, "%.4g%s", size, units[unit]);
}

static const char *percent_text(struct arena *a, uint64_t part, uint64_t whole)
{
	const uint64_t hundredths = whole ? part * 10000 / whole : 0;

	return arena_printf(a, "%ju.%02ju%%", hundredths / 100, hundredths % 100);
}

static struct cpu_sample read_cpu_sample(const struct json *stats)
{
	const struct json *usage = json_get(json_get(stats, "cpu_stats"), "cpu_usage");
	struct cpu_sample now = { .own_ns = read_counter(usage, "total_usage") };

	return time_parse(json_string(json_get(stats, "read")), &now.read_ns) == 0 ?
		       now :
		       (struct cpu_sample){};
}

/* Returns the CPU usage between two samples, by their timestamps. Docker's CLI uses
 * system_cpu_usage instead, but Podman's value lacks the host's idle time. */
static const char *cpu_percent_text(struct arena *a, struct cpu_sample last, struct cpu_sample now)
{
	if (last.read_ns <= 0 || now.read_ns <= last.read_ns || now.own_ns < last.own_ns)
		return percent_text(a, 0, 0);
	return percent_text(a, now.own_ns - last.own_ns, (uint64_t)(now.read_ns - last.read_ns));
}

/* Returns the inactive page cache. cgroup v1 has both keys, and only the total includes
 * subgroups. */
static uint64_t read_inactive_cache(const struct json *memory)
{
	const struct json *all = json_get(memory, "stats");
	const uint64_t total = read_counter(all, "total_inactive_file");

	return total ? total : read_counter(all, "inactive_file");
}

static void add_usage_row(struct rows *rows, struct arena *a, const struct chosen_container *x,
			  const struct json *stats, struct cpu_sample *last, int no_trunc)
{
	const struct json *net = json_get(stats, "networks");
	const struct json *memory = json_get(stats, "memory_stats");
	const struct json *disks =
		json_get(json_get(stats, "blkio_stats"), "io_service_bytes_recursive");
	const struct cpu_sample now = read_cpu_sample(stats);
	const uint64_t cache = read_inactive_cache(memory);
	const uint64_t all = read_counter(memory, "usage"), limit = read_counter(memory, "limit");
	const uint64_t used = all > cache ? all - cache : all;
	const char *cells[] = {
		rows_id(a, x->task->status.container_status->container_id, no_trunc),
		x->name,
		cpu_percent_text(a, *last, now),
		arena_printf(a, "%s / %s", memory_text(a, used), memory_text(a, limit)),
		percent_text(a, used, limit),
		arena_printf(a, "%s / %s", sum_counters(a, net, "", "rx_bytes"),
			     sum_counters(a, net, "", "tx_bytes")),
		arena_printf(a, "%s / %s", sum_counters(a, disks, "read", "value"),
			     sum_counters(a, disks, "write", "value")),
		arena_printf(a, "%ju", read_counter(json_get(stats, "pids_stats"), "current")),
		x->task->status.container_status->container_id,
	};

	memcpy((void *)rows_add(rows), (const void *)cells, rows->width * sizeof(*cells));
	*last = now;
}

static struct cpu_sample find_last_sample(const struct round *before,
					  const struct chosen_container *x)
{
	for (uint32_t i = 0; i < before->containers.count; i++)
		if (strcmp(before->containers.items[i].path, x->path) == 0)
			return before->samples[i];
	return (struct cpu_sample){ 0, 0 };
}

/* Takes a sample of each container, and with `prints` shows its usage since the round `before`.
 * Returns the exit status. */
static int sample_containers(struct round *now, const struct round *before, enum rows_form form,
			     int prints)
{
	static const struct column columns[] = {
		{ "CONTAINER ID", "ID" },     { "NAME", "Name" },
		{ "CPU %", "CPUPerc" },	      { "MEM USAGE / LIMIT", "MemUsage" },
		{ "MEM %", "MemPerc" },	      { "NET I/O", "NetIO" },
		{ "BLOCK I/O", "BlockIO" },   { "PIDS", "PIDs" },
		{ "CONTAINER", "Container" }, /* only for --format */
	};
	struct containers *c = &now->containers;
	struct cli *cli = c->project.cli;
	const struct containers_options *o = cli->options;
	struct arena *a = &now->arena;
	struct rows rows;
	int status = 0;

	rows_init(&rows, a, columns, sizeof(columns) / sizeof(*columns) - (form == ROWS_TABLE));
	now->samples = arena_array(a, c->count + 1, sizeof(*now->samples));
	project_containers_announce(c, ONE_SAMPLE);
	for (uint32_t i = 0; i < c->count; i++) {
		const char *path = arena_printf(a, "%s/" ONE_SAMPLE, c->items[i].path);
		const struct json *stats;
		const int err = cli_get(cli, a, path, &stats, &c->msg);

		now->samples[i] = find_last_sample(before, &c->items[i]);
		if (err == 0)
			add_usage_row(&rows, a, &c->items[i], stats, &now->samples[i],
				      o->rows.no_trunc);
		else if (err != ERR_NOT_FOUND && prints)
			status = cli_fail(cli, "%s: %s", c->items[i].name, c->msg.text);
	}
	if (prints)
		status |= project_containers_report_absent(c);
	if (prints && status == 0 && cli->out_is_tty && o->no_stream <= 0)
		cli_printf(cli, CLI_OUT | CLI_RAW, "\033[H\033[J");
	return prints ? status | compose_ls_print(cli, &rows, form, 0) : status;
}

/* Returns true after Ctrl-C. */
static bool await_next_round(struct cli *cli, const struct round *before)
{
	const uint64_t now_ms = cli->now_ms(cli);

	return cli->wait(cli, before->next_ms > now_ms ? before->next_ms - now_ms : 0);
}

int compose_stats_run(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	const unsigned kinds = WITH_ONE_OFFS | WITH_ORPHANS | (o->all > 0 ? WITH_RESTING : 0);
	const struct strings keys = project_arguments(cli);
	struct round rounds[2] = { { .samples = NULL } };
	struct containers first = { .count = 0 };
	enum rows_form form;
	int status = 0;

	if (rows_form(&o->rows, &form, &first.msg) < 0)
		return cli_usage(cli, "%s", first.msg.text);
	if (project_containers_find(cli, &keys, kinds, &first) < 0)
		return cli_failed(cli, &first.msg);
	struct cli brief = *cli; /* a copy that uses the current round's arena */

	arena_init(&rounds[0].arena);
	arena_init(&rounds[1].arena);
	for (uint64_t n = 0; n < 2 || o->no_stream <= 0; n++) {
		struct round *now = &rounds[n % 2];

		if (n && await_next_round(cli, &rounds[!(n % 2)])) {
			status = PROJECT_INTERRUPTED;
			break;
		}
		arena_done(&now->arena);
		arena_init(&now->arena);
		brief.arena = &now->arena;
		now->next_ms = cli->now_ms(cli) + (n ? SAMPLE_MS : FIRST_SAMPLE_MS);
		now->containers = first;
		now->containers.project.cli = &brief;
		if (n > 1 && project_containers_read(&keys, kinds, &now->containers) < 0) {
			now->containers.count = 0;
			status = cli_failed(cli, &now->containers.msg);
		} else {
			status = sample_containers(now, &rounds[!(n % 2)], form, n > 0);
		}
	}
	arena_done(&rounds[0].arena);
	arena_done(&rounds[1].arena);
	return status;
}
