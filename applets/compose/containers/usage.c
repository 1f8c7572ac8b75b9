/* `compose stats` (Engine API: ContainerStats). An engine takes a second or two for a rate, so the
 * command takes single samples of all containers, and compares each with the one before. */
#include "applets/compose/containers/containers.h"
#include "applets/compose/verbs/verbs.h"
#include "applets/volume/show.h"

enum { SAMPLE_MS = 1000 };

struct cpu_sample {
	uint64_t own_ns, host_ns;
};

static uint64_t read_counter(const struct json *object, const char *key)
{
	uint64_t n = 0;

	(void)json_to_u64(json_get(object, key), &n); /* engines and cgroups differ in their keys */
	return n;
}

/* op: counts only the items of this operation, in any case. */
static const char *sum_counters(struct arena *a, const struct json *all, const char *op,
				const char *key)
{
	uint64_t sum = 0;

	for (const struct json *e = json_first(all); e; e = json_next(e))
		if (slice_is_nocase(json_string(json_get(e, "op")), op))
			sum += read_counter(e, key);
	return show_size(a, sum);
}

static const char *percent_text(struct arena *a, uint64_t part, uint64_t whole)
{
	const uint64_t hundredths = whole ? part * 10000 / whole : 0;

	return arena_printf(a, "%ju.%02ju%%", hundredths / 100, hundredths % 100);
}

static void add_usage_row(struct rows *rows, struct arena *a, const struct chosen *x,
			  const struct json *stats, struct cpu_sample *last)
{
	const struct json *cpu = json_get(stats, "cpu_stats"), *net = json_get(stats, "networks");
	const struct json *memory = json_get(stats, "memory_stats");
	const struct json *disks =
		json_get(json_get(stats, "blkio_stats"), "io_service_bytes_recursive");
	const struct cpu_sample now = { read_counter(json_get(cpu, "cpu_usage"), "total_usage"),
					read_counter(cpu, "system_cpu_usage") };
	const uint64_t busy_ns =
		last->host_ns && now.own_ns > last->own_ns ? now.own_ns - last->own_ns : 0;
	const uint64_t cache = read_counter(json_get(memory, "stats"), "inactive_file");
	const uint64_t all = read_counter(memory, "usage"), limit = read_counter(memory, "limit");
	const uint64_t used = all > cache ? all - cache : all;
	const char *cells[] = {
		rows_id(a, x->task->status.container_status->container_id, 0),
		x->name,
		percent_text(a, busy_ns * read_counter(cpu, "online_cpus"),
			     now.host_ns - last->host_ns),
		arena_printf(a, "%s / %s", show_size(a, used), show_size(a, limit)),
		percent_text(a, used, limit),
		arena_printf(a, "%s / %s", sum_counters(a, net, "", "rx_bytes"),
			     sum_counters(a, net, "", "tx_bytes")),
		arena_printf(a, "%s / %s", sum_counters(a, disks, "read", "value"),
			     sum_counters(a, disks, "write", "value")),
		arena_printf(a, "%ju", read_counter(json_get(stats, "pids_stats"), "current")),
	};

	memcpy((void *)rows_add(rows), (const void *)cells, sizeof(cells));
	*last = now;
}

/* Returns the exit status. */
static int sample_containers(struct containers *c, struct cpu_sample *last, enum rows_form form,
			     int prints)
{
	static const struct column columns[] = {
		{ "CONTAINER ID", "ID" },   { "NAME", "Name" },
		{ "CPU %", "CPUPerc" },	    { "MEM USAGE / LIMIT", "MemUsage" },
		{ "MEM %", "MemPerc" },	    { "NET I/O", "NetIO" },
		{ "BLOCK I/O", "BlockIO" }, { "PIDS", "PIDs" },
	};
	struct cli round = *c->project.cli;
	const struct containers_options *o = round.options;
	struct rows rows;
	struct arena a;
	int status = 0;

	arena_init(&a);
	round.arena = &a;
	rows_init(&rows, &a, columns, sizeof(columns) / sizeof(*columns));
	for (uint32_t i = 0; i < c->count; i++) {
		const char *path =
			arena_printf(&a, "%s/stats?stream=0&one-shot=1", c->items[i].path);
		const struct json *stats;
		const int err = cli_get(&round, &a, path, &stats, &c->msg);

		if (err == 0)
			add_usage_row(&rows, &a, &c->items[i], stats, &last[i]);
		else if (err != ERR_NOT_FOUND && prints)
			status = cli_fail(&round, "%s: %s", c->items[i].name, c->msg.text);
	}
	if (prints && status == 0 && round.out_is_tty && o->no_stream <= 0)
		cli_printf(&round, CLI_OUT | CLI_RAW, "\033[H\033[J");
	if (prints)
		status |= overview_print(&round, &rows, form, 0);
	arena_done(&a);
	return status;
}

int usage_run(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	const struct strings keys = project_arguments(cli);
	struct containers c = { .count = 0 };
	enum rows_form form;

	if (rows_form(&o->rows, &form, &c.msg) < 0)
		return cli_usage(cli, "%s", c.msg.text);
	if (containers_find(cli, &keys,
			    WITH_ONE_OFFS | WITH_ORPHANS | (o->all > 0 ? WITH_RESTING : 0), &c) < 0)
		return cli_failed(cli, &c.msg);
	struct cpu_sample *last = arena_array(cli->arena, c.count + 1, sizeof(*last));

	for (int prints = 0; !prints || !cli->wait(cli, SAMPLE_MS); prints = 1) {
		const int status = sample_containers(&c, last, form, prints);

		if (prints && o->no_stream > 0)
			return status;
	}
	return PROJECT_INTERRUPTED;
}
