/* Implements host.h. All these files are lines of words, and a few functions read them all. */
#include "applets/daemon/metrics/host.h"

enum {
	TICK_US = 10000,	/* USER_HZ is 100 on every architecture that an engine runs on */
	SECTOR_BYTES = 512,	/* in diskstats, whatever the disk's own size */
	CPU_MODES = 8, MODE_IDLE = 4, MODE_IOWAIT = 5,	/* words of a line in /proc/stat */
	RECEIVED = 1, TRANSMITTED = 9,			/* and in net/dev */
};

static int ends_word(char c)
{
	return c == ' ' || c == ':' || c == '=' || c == '\n';
}

/* Removes the next word, and returns it. */
static struct slice cut_kernel_word(struct slice *text)
{
	size_t n = 0;
	struct slice word;

	while (text->len && ends_word(text->data[0]))
		*text = slice_skip(*text, 1);
	while (n < text->len && !ends_word(text->data[n]))
		n++;
	word = (struct slice){ text->data, n };
	if (n)
		*text = slice_skip(*text, n);
	return word;
}

static struct slice word_at(struct slice text, int index)
{
	while (index--)
		(void)cut_kernel_word(&text);
	return cut_kernel_word(&text);
}

/* Returns the number in word `index`, or -1. */
static int64_t number_at(struct slice text, int index)
{
	int64_t n;

	return slice_to_i64(word_at(text, index), &n) < 0 ? -1 : n;
}

/* Returns the sum of the numbers that follow the word `key`; -1 if the text has no such word. */
static int64_t sum_after(struct slice text, const char *key)
{
	int64_t sum = -1;

	while (text.len) {
		if (slice_is(cut_kernel_word(&text), key))
			sum = (sum < 0 ? 0 : sum) + number_at(text, 0);
	}
	return sum;
}

void host_load(const struct host_files *f, struct host_ticks *ticks, struct session_load *load)
{
	struct slice stat = f->read(f->arena, "/proc/stat");
	struct slice memory = f->read(f->arena, "/proc/meminfo");
	struct host_ticks now = { 0, number_at(stat, MODE_IDLE) + number_at(stat, MODE_IOWAIT) };
	int64_t total = sum_after(memory, "MemTotal"), idle = now.idle - ticks->idle, all;

	for (int i = 1; i <= CPU_MODES; i++)
		now.all += number_at(stat, i);
	all = now.all - ticks->all;
	*ticks = now;
	if (idle >= 0 && all >= idle && all)
		load->cpu_percent = (uint64_t)((all - idle) * 100 / all);
	if (total <= 0)
		return;
	load->memory_bytes = (uint64_t)total << 10;
	load->memory_used = (uint64_t)(total - sum_after(memory, "MemAvailable")) << 10;
}

static int64_t oom_kills_in(const struct host_files *f, const char *slice)
{
	const char *path = arena_printf(f->arena, "/sys/fs/cgroup/%s.slice/memory.events", slice);
	int64_t kills = sum_after(f->read(f->arena, path), "oom_kill");

	return kills < 0 ? 0 : kills;
}

int64_t host_oom_kills(const struct host_files *f)
{
	return oom_kills_in(f, "system") + oom_kills_in(f, "machine");
}

/* ---- the host ---- */

static void write_cpu_metrics(const struct host_files *f, struct metrics *m)
{
	struct arena *a = f->arena;
	struct slice stat = f->read(a, "/proc/stat"), loads = f->read(a, "/proc/loadavg");
	int64_t load;

	for (int i = 0; i < 3 && slice_to_fixed(word_at(loads, i), 6, &load) == 0; i++)
		metrics_single(m, arena_printf(a, "node_load%d gauge Load average.",
					       i ? 10 * i - 5 : 1), load);
	if (stat.len)
		metrics_single(m, "node_boot_time_seconds gauge When the host started.",
			       sum_after(stat, "btime") * 1000000);
	metrics_family(m, "node_cpu_seconds_total counter Time of each CPU in each mode.");
	for ((void)slice_cut(&stat, '\n'); slice_has_prefix(stat, "cpu");) {
		struct slice line = slice_after(slice_cut(&stat, '\n'), "cpu");
		struct slice modes = SLICE("user nice system idle iowait irq softirq steal");

		for (int i = 1; modes.len && number_at(line, i) >= 0; i++)
			metrics_sample(m, number_at(line, i) * TICK_US, "cpu mode",
				       arena_str(a, word_at(line, 0)),
				       arena_str(a, cut_kernel_word(&modes)));
	}
}

/* Devices that come and go with containers would make new series forever. */
static int is_passing_device(const char *name)
{
	struct slice prefixes = SLICE("lo ram veth br- sb");

	while (prefixes.len) {
		struct slice prefix = cut_kernel_word(&prefixes);

		if (strncmp(name, prefix.data, prefix.len) == 0)
			return 1;
	}
	return 0;
}

static void write_device_metrics(const struct host_files *f, struct metrics *m)
{
	static const struct {
		const char *about;
		int16_t name_at, value_at, factor;
	} families[] = {
		{ "node_network_receive_bytes_total counter Bytes received.", 0, RECEIVED, 1 },
		{ "node_network_transmit_bytes_total counter Bytes sent.", 0, TRANSMITTED, 1 },
		{ "node_disk_reads_completed_total counter Reads.", 2, 3, 1 },
		{ "node_disk_read_bytes_total counter Bytes read.", 2, 5, SECTOR_BYTES },
		{ "node_disk_writes_completed_total counter Writes.", 2, 7, 1 },
		{ "node_disk_written_bytes_total counter Bytes written.", 2, 9, SECTOR_BYTES },
	};
	struct slice interfaces = f->read(f->arena, "/proc/net/dev");
	struct slice disks = f->read(f->arena, "/proc/diskstats");

	for (size_t i = 0; i < sizeof(families) / sizeof(families[0]); i++) {
		struct slice text = families[i].name_at ? disks : interfaces;

		metrics_family(m, families[i].about);
		while (text.len) {
			struct slice line = slice_cut(&text, '\n');
			const char *name = arena_str(f->arena, word_at(line, families[i].name_at));
			int64_t value = number_at(line, families[i].value_at);

			/* A partition has no such file; its disk counts its bytes, too. */
			if (value >= 0 && !is_passing_device(name) && (!families[i].name_at ||
			    f->read(f->arena,
				    arena_printf(f->arena, "/sys/block/%s/dev", name)).len))
				metrics_sample(m, value * families[i].factor, "device", name);
		}
	}
}

/* node_exporter puts the fields into the names, which Prometheus' conventions forbid: the manual
 * has the rule that restores them. */
void host_metrics(const struct host_files *f, struct metrics *m)
{
	struct slice memory = f->read(f->arena, "/proc/meminfo");
	struct slice fields = SLICE("MemTotal MemFree MemAvailable Buffers Cached Slab SwapTotal "
				    "SwapFree");

	write_cpu_metrics(f, m);
	write_device_metrics(f, m);
	metrics_family(m, "node_memory_bytes gauge Fields of /proc/meminfo.");
	while (fields.len && memory.len) {
		const char *field = arena_str(f->arena, cut_kernel_word(&fields));

		metrics_sample(m, sum_after(memory, field) * 1024, "field", field);
	}
}

/* ---- containers ---- */

enum { SEEN, TASKS, CPU, USAGE, CACHE, RSS, READS, WRITES, NET_IN, NET_OUT };

static const struct {
	const char *about;
	/* The file and key in version 1 of cgroups, then in version 2. "-": the only number. */
	const char *source;
} container_families[HOST_CONTAINER_FAMILIES] = {
	{ "container_last_seen gauge Unix time of this sample.", NULL },
	{ "container_tasks_state gauge Threads.", "pids.current - pids.current -" },
	{ "container_cpu_usage_seconds_total counter CPU time.",
	  "cpuacct.usage - cpu.stat usage_usec" },
	{ "container_memory_usage_bytes gauge Memory, with the page cache.",
	  "memory.usage_in_bytes - memory.current -" },
	{ "container_memory_cache gauge Bytes of page cache.",
	  "memory.stat total_cache memory.stat file" },
	{ "container_memory_rss gauge Bytes of anonymous memory.",
	  "memory.stat total_rss memory.stat anon" },
	{ "container_fs_reads_total counter Reads.",
	  "blkio.throttle.io_serviced Read io.stat rios" },
	{ "container_fs_writes_total counter Writes.",
	  "blkio.throttle.io_serviced Write io.stat wios" },
	{ "container_network_receive_bytes_total counter Bytes received.", NULL },
	{ "container_network_transmit_bytes_total counter Bytes sent.", NULL },
};

void host_containers_begin(struct metrics m[HOST_CONTAINER_FAMILIES])
{
	for (int i = 0; i < HOST_CONTAINER_FAMILIES; i++)
		metrics_family(&m[i], container_families[i].about);
}

/* cgroups: lines of "NUMBER:CONTROLLERS:PATH"; that of version 2 has no controllers, and is the
 * last one. Returns -1 without a value. */
static int64_t read_cgroup(const struct host_files *f, struct slice cgroups, int family)
{
	struct slice source = slice_of(container_families[family].source), rest = source;
	struct arena *a = f->arena;
	const char *controller = arena_str(a, slice_cut(&rest, '.'));

	while (cgroups.len) {
		struct slice path = slice_cut(&cgroups, '\n'), text;
		const char *owners, *key;
		int64_t value;

		(void)slice_cut(&path, ':');
		owners = arena_str(a, slice_cut(&path, ':'));
		if (*owners && !strstr(owners, controller))
			continue;
		key = arena_str(a, word_at(source, *owners ? 1 : 3));
		text = f->read(a,
			       arena_printf(a, "/sys/fs/cgroup/%s%s/%s", owners, arena_str(a, path),
					       arena_str(a, word_at(source, *owners ? 0 : 2))));
		value = *key == '-' ? number_at(text, 0) : sum_after(text, key);
		if (value < 0)		/* a container that has not used a disk has no line */
			return family >= READS ? 0 : -1;
		return family == CPU && *owners ? value / 1000 : value;
	}
	return -1;
}

void host_container(const struct host_files *f, const struct host_container *c, int64_t now_us,
		    struct metrics m[HOST_CONTAINER_FAMILIES])
{
	static const char labels[] = "id name image container_label_com_docker_swarm_node_id "
		"container_label_com_docker_swarm_service_name "
		"container_label_com_docker_swarm_task_name "
		"container_label_com_docker_stack_namespace";
	const struct container_spec *spec = c->task->spec.container_spec;
	struct arena *a = f->arena;
	struct slice cgroups = f->read(a, arena_printf(a, "/proc/%jd/cgroup", c->pid));
	struct slice lines = f->read(a, arena_printf(a, "/proc/%jd/net/dev", c->pid));
	int64_t values[HOST_CONTAINER_FAMILIES] = { [SEEN] = now_us / 1000000 };
	const char *name = task_name(a, c->task);

	if (!spec || !strstr(arena_str(a, cgroups), c->id))
		return;
	while (lines.len) {
		struct slice line = slice_cut(&lines, '\n');

		if (number_at(line, TRANSMITTED) < 0 || slice_is(word_at(line, 0), "lo"))
			continue;
		values[NET_IN] += number_at(line, RECEIVED);
		values[NET_OUT] += number_at(line, TRANSMITTED);
	}
	/* Dashboards look for this form of the id, whatever the cgroup's real path. */
	for (int i = 0; i < HOST_CONTAINER_FAMILIES; i++) {
		if (container_families[i].source)
			values[i] = read_cgroup(f, cgroups, i);
		if (values[i] >= 0)
			metrics_sample(&m[i], values[i], labels,
				       arena_printf(a, "/docker/%s", c->id),
				       name, spec->image, c->task->node_id, c->task->service_name,
				       name,
				       labels_get(&spec->labels, "com.docker.stack.namespace"));
	}
}
