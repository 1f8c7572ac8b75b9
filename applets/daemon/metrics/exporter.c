/* Implements exporter.h. A scrape first asks the engine, and then reads a few containers in each
 * iteration of the loop. All clients that ask meanwhile get the same answer. */
#include <stdio.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <stdlib.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/device_list.h"
#include "applets/daemon/host/disk_state.h"
#include "applets/daemon/managing/disk.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/managing/page.h"
#include "applets/daemon/metrics/exporter.h"
#include "applets/daemon/metrics/own_problems.h"
#include "applets/daemon/network/network.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/ports/ports.h"
#include "applets/daemon/processes/processes.h"
#include "applets/daemon/working/working.h"
#include "applets/lib/io/host_root.h"
#include "applets/lib/model/devices.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/log.h"

enum {
	SCRAPE_CLIENTS_MAX = 16,
	SCRAPE_CONTAINERS_MAX = 500,	/* 5 KB each */
	SCRAPE_BYTES_MAX = 10 << 20,	/* half of it for lb: about 2,000 routes */
	SCRAPE_AT_ONCE = 4,		/* containers: about a millisecond */
	SCRAPE_ENGINE_MS = 3000,	/* Prometheus waits 10 s */
	KERNEL_FILE_MAX = 1 << 20,
	FOLDERS = 3,
};

struct scrape {
	struct {
		uint64_t id;
		struct api_server *server;	/* NULL: the leader asks */
	} clients[SCRAPE_CLIENTS_MAX];
	int client_count, container_count;
	struct engine_client engine;
	struct engine_client_handler handler;
	struct loop_timer timer;
	char after[ID_LEN + 1];		/* id of the last task that was read */
	struct buf texts[HOST_CONTAINER_FAMILIES], text;
	struct metrics families[HOST_CONTAINER_FAMILIES];
};

static struct slice read_kernel_file(struct arena *a, const char *path)
{
	struct slice text = { NULL, 0 };
	struct buf b;

	buf_init(&b, KERNEL_FILE_MAX);
	if (file_read(path, KERNEL_FILE_MAX, &b, NULL) == 0)
		text = arena_copy(a, buf_slice(&b));
	buf_done(&b);
	return text;
}

/* A file system that the node needs, in bytes. */
enum { SIZE, FREE, AVAILABLE, AMOUNTS };
struct disk_room {
	const char *folder;
	uint64_t amounts[AMOUNTS];
};

/* Returns the number of different writable file systems. */
static int measure_disks(const struct exporter *x, struct disk_room disks[FOLDERS])
{
	const char *folders[FOLDERS] = { "/", x->config->data_dir,
					 worker_engine_dir(x->working->worker) };
	unsigned long ids[FOLDERS];
	struct statvfs s;
	int count = 0;

	for (int i = 0; i < FOLDERS; i++) {
		int is_new = statvfs(folders[i], &s) == 0 && !(s.f_flag & ST_RDONLY);

		for (int n = 0; n < count && is_new; n++)
			is_new = ids[n] != s.f_fsid;
		if (!is_new)
			continue;
		ids[count] = s.f_fsid;
		disks[count++] = (struct disk_room){ folders[i], {
			s.f_blocks * s.f_frsize, s.f_bfree * s.f_frsize,
			s.f_bavail * s.f_frsize } };
	}
	return count;
}

/* ---- load ---- */

/* Returns the seconds that a certificate has left, if nine tenths of its life are over; else 0. A
 * node renews its own certificate after four fifths at the latest. */
static uint64_t overdue_cert_s(const struct exporter *x)
{
	const struct site_cert *page = x->ports->page.site.cert;
	const struct x509_cert *own = &x->node->trust->cert;
	int64_t now_s = clock_wall_ns() / SECOND_NS, left_s = own->not_after_s - now_s;

	if (left_s >= identity_life_s(x->node->trust) / 10) {
		if (!page || now_s < site_cert_age_s(page, 90))
			return 0;
		left_s = site_cert_age_s(page, 100) - now_s;
	}
	if (!x->load.cert_left_s)
		log_printf(LOG_WARNING, "a certificate expires soon: %s",
			   now_s + left_s == own->not_after_s ? "this node cannot renew its own" :
			   "rotate the secret of --web-cert");
	return left_s > 0 ? (uint64_t)left_s : 1;
}

/* In its image, swarmbox has a /dev of its own, and may lack the host's. */
static void list_host_devices(struct exporter *x)
{
	const char *root = host_root_path();

	arena_done(&x->devices_arena);
	arena_init(&x->devices_arena);
	if (!*root && getenv(HOST_ROOT_IN_IMAGE))
		x->devices = strings_with(&x->devices_arena, &(struct strings){ 0 }, DEVICES_MORE);
	else
		x->devices = device_list_read(&x->devices_arena, root);
}

/* The node keeps the name that its host had at the daemon's start. Constraints ignore its case. */
static void review_hostname(const struct exporter *x)
{
	const char *known = x->config->node.hostname;
	struct utsname host;

	problems_clear(x->own_problems->problems, PROBLEM_RENAMED, NULL);
	if (uname(&host) == 0 && !slice_is_nocase(slice_of(host.nodename), known))
		problems_set(x->own_problems->problems, PROBLEM_RENAMED, host.nodename, known);
}

static void measure_load(struct loop_timer *t)
{
	struct exporter *x = t->context;
	struct session_load *load = &x->load;
	struct disk_room disks[FOLDERS];
	uint64_t fullest = 0;
	struct arena a;
	const struct host_files files = { &a, read_kernel_file };
	const int64_t oom_kills_before = x->oom_kills;

	arena_init(&a);
	host_load(&files, &x->ticks, load);
	x->oom_kills = host_oom_kills(&files);
	arena_done(&a);
	if (load->number && x->oom_kills > oom_kills_before)
		x->oom_kill_ms = loop_now_ms(x->loop);
	/* As in df, the blocks that are reserved for root do not count. */
	for (int i = measure_disks(x, disks); i--;) {
		uint64_t used = disks[i].amounts[SIZE] - disks[i].amounts[FREE];
		uint64_t bytes = used + disks[i].amounts[AVAILABLE];

		if (!bytes || used * 100 / bytes < fullest)
			continue;
		fullest = used * 100 / bytes;
		load->disk_used = used;
		load->disk_bytes = bytes;
	}
	page_follow(x->page, 1); /* shares this timer, so that an idle node wakes only once */
	load->cert_left_s = overdue_cert_s(x);
	load->number++;
	list_host_devices(x);
	review_hostname(x);
	managing_review_time(x->managing, x->own_problems->problems);
	disk_state_review(x->config->data_dir, worker_engine_dir(x->working->worker),
			  x->own_problems->problems);
	ports_retry_dual_stack(x->ports);
	own_problems_gather(x->own_problems, x->config->node.lost_ms != 0);
	network_follow_traffic(x->network);
	loop_timer_set(x->loop, t, loop_now_ms(x->loop) + SESSION_LOAD_MS);
	daemon_deliver(x->queue, WORKER, &(struct event){ .kind = EVENT_TIMER });
}

void exporter_start(struct exporter *x)
{
	x->timer = (struct loop_timer){ .call = measure_load, .context = x };
	measure_load(&x->timer);
}

void exporter_time_commits(struct exporter *x)
{
	const struct raft *r = managing_raft(x->managing);

	if (!r || r->leader != r->id) {
		x->timed_index = 0;
	} else if (x->timed_index && r->commit >= x->timed_index) {
		metrics_observe(&x->commits, clock_now_us() - x->timed_us);
		x->timed_index = 0;
	} else if (!x->timed_index && r->commit < r->base_index + r->count) {
		x->timed_index = r->base_index + r->count;
		x->timed_us = clock_now_us();
	}
}

/* ---- metrics ---- */

static int64_t engine_number(const struct json *info, const char *key)
{
	int64_t n = 0;

	(void)json_to_i64(json_get(info, key), &n);	/* else 0 */
	return n;
}

static void write_engine_metrics(struct arena *a, const struct json *info, struct metrics *m)
{
	metrics_family(m, "engine_daemon_engine_info gauge The engine and its host.");
	metrics_sample(m, 1, "architecture graphdriver kernel os version",
		       json_text(a, info, "Architecture"), json_text(a, info, "Driver"),
		       json_text(a, info, "KernelVersion"), json_text(a, info, "OperatingSystem"),
		       json_text(a, info, "ServerVersion"));
	metrics_single(m, "engine_daemon_engine_cpus_cpus gauge CPUs.",
		       engine_number(info, "NCPU"));
	metrics_single(m, "engine_daemon_engine_memory_bytes gauge Memory.",
		       engine_number(info, "MemTotal"));
	metrics_family(m, "engine_daemon_container_states_containers gauge Containers by state.");
	metrics_sample(m, engine_number(info, "ContainersRunning"), "state", "running");
	metrics_sample(m, engine_number(info, "ContainersPaused"), "state", "paused");
	metrics_sample(m, engine_number(info, "ContainersStopped"), "state", "stopped");
}

static void add_helper_metrics(const char *path, struct buf *out)
{
	size_t len = out->len;

	if (file_read(path, SCRAPE_BYTES_MAX / 2, out, NULL) < 0)
		out->len = len;
}

static void write_node_metrics(struct exporter *x, struct arena *a, struct metrics *m)
{
	static const char amounts[AMOUNTS][6] = { "size", "free", "avail" };
	const struct manager_config *node = &x->config->node;
	struct disk_room disks[FOLDERS];
	int count = measure_disks(x, disks);

	metrics_family(m, "swarm_node_info gauge This node and its swarm.");
	metrics_sample(m, 1, "swarm_id node_id", x->node->trust->cert.subject.organisation,
		       node->node_id);
	metrics_single(m, "swarm_node_manager gauge 1 on a manager.", x->managing->manager != NULL);
	metrics_single(m, "swarm_node_certificate_expiry_seconds gauge Unix time.",
		       x->node->trust->cert.not_after_s * 1000000);
	metrics_family(m, "node_meta gauge Names of this node, for joins.");
	metrics_sample(m, 1, "node_id container_label_com_docker_swarm_node_id node_name",
		       node->node_id, node->node_id, node->hostname);
	metrics_single(m, "node_time_seconds gauge Unix time.", clock_wall_ns() / 1000);
	for (int amount = SIZE; amount < AMOUNTS; amount++) {
		metrics_family(m,
			       arena_printf(a, "node_filesystem_%s_bytes gauge As in statvfs(3).",
					       amounts[amount]));
		for (int i = 0; i < count; i++)
			metrics_sample(m, (int64_t)disks[i].amounts[amount], "mountpoint",
				       disks[i].folder);
	}
	host_metrics(&(struct host_files){ a, read_kernel_file }, m);
	add_helper_metrics(arena_printf(a, "%s.metrics", x->helpers->lb.netmap), m->out);
	add_helper_metrics(arena_printf(a, "%s.dns", x->helpers->lb.netmap), m->out);
	if (!x->managing->manager)
		return;
	metrics_histogram(m, "swarm_raft_transaction_latency_seconds histogram From a log entry to "
			  "its commit, sampled.", &x->commits);
	metrics_histogram(m, "swarm_raft_disk_latency_seconds histogram Syncs of the log.",
			  &x->disk->syncs);
	managing_metrics(x->managing, m);
}

/* why: NULL, or why there is no text. */
static void answer_scrape(struct exporter *x, uint64_t id, struct api_server *server,
			  struct slice text, const char *why)
{
	if (!server)
		daemon_deliver(x->queue, WORKER, &(struct event){ .kind = EVENT_CHECKED,
			.checked = { id, text, slice_of(why), 1 } });
	else
		api_server_reply(server, id, &(struct http_reply){ .status = why ? 503 : 200,
			.content_type = SLICE(METRICS_TYPE), .body = why ? slice_of(why) : text });
}

/* An answer may cause the next scrape. */
static void end_scrape(struct exporter *x, const char *why)
{
	struct scrape *s = x->scrape;

	x->scrape = NULL;
	for (int i = 0; i < HOST_CONTAINER_FAMILIES; i++) {
		buf_add_slice(&s->text, buf_slice(&s->texts[i]));
		buf_done(&s->texts[i]);
	}
	for (int i = 0; i < s->client_count; i++)
		answer_scrape(x, s->clients[i].id, s->clients[i].server, buf_slice(&s->text),
			      s->text.failed ? "too many metrics" : why);
	loop_timer_clear(x->loop, &s->timer);
	engine_client_done(&s->engine);
	buf_done(&s->text);
	mem_free(s);
}

static void scrape_containers(struct loop_timer *t)
{
	struct exporter *x = t->context;
	struct scrape *s = x->scrape;
	struct host_container c;
	struct arena a;

	for (int i = 0; i < SCRAPE_AT_ONCE; i++) {
		c.task = worker_next_running(x->working->worker, s->after, &c.id, &c.pid);
		if (!c.task || s->container_count++ == SCRAPE_CONTAINERS_MAX) {
			end_scrape(x, NULL);
			return;
		}
		snprintf(s->after, sizeof(s->after), "%s", c.task->meta.id);
		arena_init(&a);
		host_container(&(struct host_files){ &a, read_kernel_file }, &c,
			       clock_wall_ns() / 1000, s->families);
		arena_done(&a);
	}
	loop_timer_set(x->loop, t, loop_now_ms(x->loop));
}

static void on_engine_info(void *context, uint64_t id, int status, struct slice body,
			   const char *why)
{
	struct exporter *x = context;
	struct scrape *s = x->scrape;
	struct metrics m = { .out = &s->text };
	const struct json *info;
	struct arena a;

	(void)id;
	(void)why;
	arena_init(&a);
	if (status == 200 && json_parse(&a, body, &info, NULL) == 0)
		write_engine_metrics(&a, info, &m);
	write_node_metrics(x, &a, &m);
	arena_done(&a);
	loop_timer_set(x->loop, &s->timer, loop_now_ms(x->loop));
}

static void begin_scrape(struct exporter *x)
{
	struct scrape *s = x->scrape = mem_new(sizeof(*s));

	buf_init(&s->text, SCRAPE_BYTES_MAX);
	for (int i = 0; i < HOST_CONTAINER_FAMILIES; i++) {
		buf_init(&s->texts[i], SCRAPE_BYTES_MAX);
		s->families[i].out = &s->texts[i];
	}
	host_containers_begin(s->families);
	s->timer = (struct loop_timer){ .call = scrape_containers, .context = x };
	s->handler = (struct engine_client_handler){ .context = x, .reply = on_engine_info };
	engine_client_init(&s->engine, x->loop, &s->handler, x->config->engine_path);
	engine_client_call(&s->engine, &(struct engine_client_request){ .id = 1,
		.method = SLICE("GET"), .target = SLICE("/info"), .timeout_ms = SCRAPE_ENGINE_MS });
}

static void join_scrape(struct exporter *x, uint64_t id, struct api_server *server)
{
	struct scrape *s;

	if (!x->scrape)
		begin_scrape(x);
	s = x->scrape;
	if (s->client_count == SCRAPE_CLIENTS_MAX) {
		answer_scrape(x, id, server, SLICE(""), "too many scrapes at once");
		return;
	}
	s->clients[s->client_count].id = id;
	s->clients[s->client_count++].server = server;
}

void exporter_request(void *exporter, struct api_server *server, uint64_t id)
{
	join_scrape(exporter, id, server);
}

void exporter_check(struct exporter *x, const struct effect_check *check)
{
	join_scrape(x, check->id, NULL);
}

void exporter_done(struct exporter *x)
{
	arena_done(&x->devices_arena);
	x->devices.count = 0;
	own_problems_done(x->own_problems);
	loop_timer_clear(x->loop, &x->timer);
	if (x->scrape)
		end_scrape(x, "the daemon stops");
}
