/*
 * steps [PROJECTS [SERVICES]]: the leader's longest single step while a simulated swarm operates
 * that many projects of that many services. Without arguments: 1 of 990, which is near a stack's
 * limit, and 200 of 5. Each service has a task; four of five have a route, and the fifth a volume.
 *
 * steps data [VOLUMES]: the commands for a project's data and releases, with 8 volumes and with 80.
 * Each volume has a service and a secret, each second one a job, and each fourth one a folder. The
 * project is copied, and one of its two running services mounts all data, as a backup tool does.
 *
 * The linker sends the simulator's calls of manager_step here (--wrap). The times are the thread's
 * CPU time, so a loaded machine changes them little.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "applets/manager/private.h"
#include "codec/metrics.h"
#include "tests/sim/scenario.h"
#include "tests/sim/witness.h"

enum { SERVICES_MAX = 990, PROJECTS_MAX = 1000, VOLUMES_MAX = 100 };
constexpr double LONG_STEP_MS = 5;

/* The leader's steps during one row of the table. */
static struct measured {
	double longest_ms, sum_ms;
	unsigned long_steps;
	struct scenario_tally commands;
} measured;

static double read_cpu_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static void note_bench_step(double took_ms)
{
	measured.sum_ms += took_ms;
	measured.long_steps += took_ms > LONG_STEP_MS;
	if (took_ms > measured.longest_ms)
		measured.longest_ms = took_ms;
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
void __real_manager_step(struct manager *m, const struct event *ev, struct effects *fx);
void __wrap_manager_step(struct manager *m, const struct event *ev, struct effects *fx);
void __wrap_check_derived_step(struct host *host, bool has_committed);

void __wrap_manager_step(struct manager *m, const struct event *ev, struct effects *fx)
{
	/* The simulator splits lists into tiny pieces; use the default size instead. The cast is
	 * safe, because the simulated hosts own their configs. */
	((struct manager_config *)m->config)->list_piece_bytes = 0;
	const double begin_ms = read_cpu_ms();

	__real_manager_step(m, ev, fx);
	const double took_ms = read_cpu_ms() - begin_ms;

	if (m->lead)
		note_bench_step(took_ms);
}

/* Turns off the simulator's check of the managers' derived state. That check reads all services at
 * each step, which would take hours here. */
void __wrap_check_derived_step(struct host *, bool)
{
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

[[noreturn]] static void fail_benchmark(const char *what, const char *why)
{
	(void)fprintf(stderr, "steps: %.200s: %s\n", what, why);
	exit(1);
}

static void play_bench_step(struct scenario *s, const char *step)
{
	const char *output = scenario_do(s, step);

	if (s->error.text[0] || s->sim->failed)
		fail_benchmark(step, s->error.text);
	if (strstr(output, "exit status"))
		fail_benchmark(step, output);
}

/* Lets the leader finish its work, prints the measured times as the table row `what`, and resets
 * them for the next row. */
static void print_bench_row(struct scenario *s, const char *what)
{
	play_bench_step(s, "after 2 s");
	printf("  %-32s %10.1f %10u %10.1f %12ju\n", what, measured.longest_ms, measured.long_steps,
	       measured.sum_ms, (uintmax_t)measured.commands.round_trips);
	(void)fflush(stdout);
	measured = (struct measured){};
}

static void measure_command(struct scenario *s, const char *what, const char *command)
{
	s->tally = &measured.commands;
	play_bench_step(s, arena_printf(&s->arena, "laptop$ swarmbox %s", command));
	s->tally = nullptr;
	print_bench_row(s, what);
}

/* The daemon asks the manager for the metrics outside its steps, but in the same thread. */
static void measure_metrics(struct scenario *s)
{
	struct buf text;

	buf_init(&text, SCENARIO_TEXT_MAX);
	struct metrics metrics = { .out = &text };
	const double begin_ms = read_cpu_ms();

	manager_metrics(scenario_host(s, "leader")->manager, &metrics);
	note_bench_step(read_cpu_ms() - begin_ms);
	buf_done(&text);
	print_bench_row(s, "/metrics");
}

static void measure_request(struct scenario *s, const char *path)
{
	int status = 0;
	const char *body = scenario_ask(s, scenario_host(s, "leader"), "GET", path, "", &status);

	if (status != 200)
		fail_benchmark(path, body);
	print_bench_row(s, path);
}

static void write_bench_service(struct buf *file, unsigned project, unsigned i, const char *version)
{
	buf_printf(file, ">   s%u:\n>     image: app0\n>     restart: always\n", i);
	buf_printf(file, ">     environment: {VERSION: %s}\n", version);
	if (i % 5 == 0)
		buf_printf(file, ">     volumes: [data%u:/data]\n", i);
	else
		buf_printf(file,
			   ">     labels: {swarmbox.http.host: s%u.p%u.example, "
			   "swarmbox.http.port: 80}\n",
			   i, project);
}

/* Enters the project's folder and writes its Compose file. `version` applies only to the second
 * service, so that a new version changes one service. */
static void write_bench_project(struct scenario *s, unsigned project, unsigned services,
				const char *version)
{
	struct buf file;

	play_bench_step(s, arena_printf(&s->arena, "laptop$ cd /home/me/p%u", project));
	buf_init(&file, SCENARIO_TEXT_MAX);
	buf_add_str(&file, "laptop$ cat > compose.yaml\n> volumes:\n");
	for (unsigned i = 0; i < services; i += 5)
		buf_printf(&file, ">   data%u: {}\n", i);
	if (services > 100) /* the default network has too few addresses */
		buf_add_str(&file, "> networks:\n"
				   ">   default: {ipam: {config: [{subnet: 10.99.0.0/20}]}}\n");
	buf_add_str(&file, "> services:\n");
	for (unsigned i = 0; i < services; i++)
		write_bench_service(&file, project, i, i == 1 ? version : "one");
	play_bench_step(s, arena_str(&s->arena, buf_slice(&file)));
	buf_done(&file);
}

static void measure_reads(struct scenario *s)
{
	measure_command(s, "health", "health");
	measure_command(s, "service ls", "service ls");
	measure_request(s, "/swarm/view?tasks=1");
	measure_metrics(s);
	play_bench_step(s, "after 60 s");
	print_bench_row(s, "an idle minute");
	scenario_send(s, scenario_host(s, "leader"), "GET", "/swarm/view?follow=1", "");
	play_bench_step(s, "after 60 s");
	print_bench_row(s, "a minute with the page open");
	scenario_give_up(s, s->backgrounds);
}

static void measure_failures(struct scenario *s)
{
	play_bench_step(s, "host4 loses power");
	play_bench_step(s, "after 60 s");
	print_bench_row(s, "a node goes down");
	play_bench_step(s, "host4 starts");
	play_bench_step(s, "after 60 s");
	print_bench_row(s, "it returns");
	play_bench_step(s, "leader is restarted");
	play_bench_step(s, "after 30 s");
	print_bench_row(s, "a new leader");
}

static void begin_bench_table(struct scenario *s, const char *title, const char *nodes)
{
	printf("%-34s %10s %10s %10s %12s\n", arena_printf(&s->arena, "%s (CPU ms)", title),
	       "longest", "above 5", "all steps", "round trips");
	witness_dismiss(s->sim);
	play_bench_step(s, arena_printf(&s->arena, "a swarm of %s", nodes));
	play_bench_step(s, "events are not shown");
}

/* The commands after the first `up` concern the last project, whose home is the worker host4. */
static void measure_swarm(unsigned projects, unsigned services)
{
	struct scenario *s = scenario_new(0);

	begin_bench_table(s, arena_printf(&s->arena, "%u x %u services", projects, services),
			  "3 managers and 2 workers");
	/* The usual ingress network has addresses for 250 tasks. */
	play_bench_step(s, "host1$ swarmbox network rm ingress");
	play_bench_step(s,
			"host1$ swarmbox network create --ingress --subnet 10.98.0.0/20 ingress");
	measured = (struct measured){};
	for (unsigned i = 1; i <= projects; i++) {
		write_bench_project(s, i, services, "one");
		play_bench_step(s, i < projects ? "laptop$ swarmbox compose up -d" :
						  "laptop$ swarmbox compose up -d --home host4");
	}
	print_bench_row(s, "up of each project");
	measure_command(s, "up without a change", "compose up -d");
	write_bench_project(s, projects, services, "two");
	measure_command(s, "up with one changed service", "compose up -d");
	measure_reads(s);
	measure_command(s, "stop", "compose stop");
	measure_command(s, "start", "compose start");
	measure_failures(s);
	measure_command(s, "down", "compose down");
	scenario_free(s);
}

static void write_data_service(struct buf *file, unsigned i, unsigned volumes, const char *version)
{
	buf_printf(file, ">   s%u:\n>     image: app0\n>     secrets: [k%u]\n", i, i);
	buf_printf(file, ">     environment: {VERSION: %s}\n", i % 2 ? version : "one");
	buf_printf(file, ">     deploy: {replicas: %d, labels: {%s}}\n>     volumes:\n", i < 2,
		   i ? "" : "swarmbox.copy: 1h");
	for (unsigned k = i; k < (i ? i + 1 : volumes); k++) {
		buf_printf(file, ">       - v%u:/data%u\n", k, k);
		if (k % 4 == 1)
			buf_printf(file, ">       - ./folder%u:/folder%u\n", k, k);
	}
}

/* Writes the project for `steps data`. version applies to every second service. */
static void write_data_project(struct scenario *s, unsigned volumes, const char *version)
{
	struct buf file;

	buf_init(&file, SCENARIO_TEXT_MAX);
	buf_add_str(&file, "laptop$ cat > compose.yaml\n> services:\n");
	for (unsigned i = 0; i < volumes; i++)
		write_data_service(&file, i, volumes, version);
	buf_add_str(&file, "> volumes:\n");
	for (unsigned i = 0; i < volumes; i++)
		buf_printf(&file, ">   v%u: {}\n", i);
	buf_add_str(&file, "> secrets:\n");
	for (unsigned i = 0; i < volumes; i++)
		buf_printf(&file, ">   k%u: {environment: KEY}\n", i);
	buf_add_str(&file, "> jobs:\n");
	for (unsigned i = 0; i < volumes; i += 2)
		buf_printf(&file, ">   j%u: {image: app0, triggers: {schedule: [30 3 1 7 *]}}\n",
			   i);
	play_bench_step(s, arena_str(&s->arena, buf_slice(&file)));
	buf_done(&file);
}

static void measure_releases(struct scenario *s, unsigned volumes)
{
	write_data_project(s, volumes, "one");
	measure_command(s, "the first up", "compose up -d --home host2");
	measure_command(s, "up without a change", "compose up -d");
	write_data_project(s, volumes, "two");
	measure_command(s, "up --dry-run", "compose --dry-run up -d");
	measure_command(s, "up with changes", "compose up -d");
	measure_command(s, "history", "compose history");
	measure_command(s, "rollback", "compose rollback");
	measure_command(s, "set-image", "stack set-image --force shop s1=app0:2");
}

static void measure_data(unsigned volumes)
{
	struct scenario *s = scenario_new(0);

	begin_bench_table(s, arena_printf(&s->arena, "%u volumes", volumes),
			  "1 manager and 2 workers");
	play_bench_step(s, "laptop$ cd /home/me/shop");
	play_bench_step(s, "laptop$ export KEY=secret");
	measured = (struct measured){};
	measure_releases(s, volumes);
	measure_command(s, "move", "compose move host3");
	measure_command(s, "volume ls", "volume ls");
	measure_command(s, "compose ls", "compose ls");
	measure_command(s, "df", "compose df");
	measure_request(s, "/swarm/health");
	measure_request(s, "/swarm/view?tasks=1");
	measure_command(s, "offsite enable", "offsite enable -q /mnt/backups");
	measure_command(s, "backup", "compose backup");
	measure_command(s, "restore", "compose restore --yes");
	measure_command(s, "destroy", "compose destroy --yes");
	scenario_free(s);
}

static unsigned read_count(const char *text, unsigned max)
{
	uint64_t count = 0;

	if (slice_to_u64(slice_of(text), max, &count) < 0 || count == 0)
		fail_benchmark(text, "is no count within the limits");
	return (unsigned)count;
}

int main(int argc, char **argv)
{
	if (argc > 1 && strcmp(argv[1], "data") == 0) {
		if (argc == 2)
			measure_data(8);
		measure_data(argc > 2 ? read_count(argv[2], VOLUMES_MAX) : 80);
		return 0;
	}
	if (argc > 1) {
		measure_swarm(read_count(argv[1], PROJECTS_MAX),
			      argc > 2 ? read_count(argv[2], SERVICES_MAX) : 5);
		return 0;
	}
	measure_swarm(1, SERVICES_MAX);
	measure_swarm(200, 5);
	return 0;
}
