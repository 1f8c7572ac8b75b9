/*
 * The simulator: runs clusters of the real manager and worker in simulated time, each from one
 * seed.
 *
 *	sim --seeds 1-300	runs these seeds; prints failures, then statistics
 *	sim --seeds 7 --trace	runs one seed and prints every step
 *	sim --kind volumes --seeds 1-300	runs of one kind: see enum sim_kind
 *	sim --kind compose --seeds 7 --write	prints that run as a scenario
 *	sim --scenario FILE...	plays files of tests/sim/scenario (scenario.h); with --write, it
 *				updates what they expect; with --only-judge, no other check counts
 *	sim --replay FILE	replays a recording of a real manager (replay.c)
 *
 * With the same code, a seed always gives the same run. Phase 1 injects faults (the seed determines
 * which and how often) and checks invariants after every step. Phase 2 has no faults, and the
 * cluster must reach the desired state within simulated seconds (minutes in runs with services). A
 * failed seed runs a second time, to print its last lines.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "crypt/seal.h"
#include "base/mem.h"
#include "scenario.h"
#include "compose/checkouts.h"
#include "compose/operator.h"
#include "witness.h"

enum { COVERED_FROM = 1000 };	/* from this number of seeds on, every event of coverage.h must have
				 * occurred */

static const char *const mark_names[MARKS] = {
#define X(name, text) text,
	SIM_MARKS(X)
#undef X
};

static const char *const option_names[OPTIONS] = {
#define X(name, text, max) text,
	SIM_OPTIONS(X)
#undef X
};

static const char *const kind_names[SIM_KINDS] = {
	[SIM_MIXED] = "mixed", [SIM_SERVICES] = "services", [SIM_COMPOSE] = "compose",
	[SIM_PROJECTS] = "projects", [SIM_VOLUMES] = "volumes", [SIM_CHECKOUTS] = "checkouts",
};

static enum sim_kind kind;	/* of all seeds of this process */
static struct sim *running;	/* for the signal handler of failed assertions */
static struct buf transcript;	/* of a run that types commands */

static void print_last_commands(const struct sim *sim, const char *why)
{
	size_t from = transcript.len;

	for (int lines = 0; from > 0 && lines <= SIM_TRACE_LINES / 2;)
		lines += transcript.data[--from] == '\n';
	printf("seed %ju fails at %.3f s: %s\n%s"
	       "  all steps: build/sim --kind %s --seeds %ju --write\n",
	       sim->seed, (double)sim->now_us / 1e6, why, buf_str(&transcript) + from,
	       kind_names[kind], sim->seed);
}

static void print_failure(const struct sim *sim, const char *why)
{
	uint64_t first = sim->line_count > SIM_TRACE_LINES ? sim->line_count - SIM_TRACE_LINES : 0;

	if (sim->scenario) {
		print_last_commands(sim, why);
		return;
	}
	printf("seed %llu fails at %.3f s: %s\n  options:", (unsigned long long)sim->seed,
	       (double)sim->now_us / 1e6, why);
	for (int i = 0; i < OPTIONS; i++)
		printf(" %s=%llu", option_names[i], (unsigned long long)sim->options[i]);
	printf("\n");
	for (uint64_t i = first; i < sim->line_count && !sim->trace; i++)
		printf("  %s\n", sim->lines[i % SIM_TRACE_LINES]);
	printf("  again: make sim KIND=%s SEED=%ju (all lines: build/sim --kind %s --seeds %ju "
	       "--trace)\n", kind_names[kind], sim->seed, kind_names[kind], sim->seed);
}

/* An assertion of the tested code failed. */
static void on_abort(int signal)
{
	char seed[24];
	sigset_t none;

	(void)signal;
	if (!running->tracing && !running->scenario) {
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);	/* else the same signal ends the new run */
		snprintf(seed, sizeof(seed), "%llu", (unsigned long long)running->seed);
		execl("/proc/self/exe", "sim", "--kind", kind_names[kind], "--seeds", seed,
		      "--last", (char *)NULL);
	}
	print_failure(running, "the program aborts");
	printf("0 passed, 1 failed\n");
	fflush(stdout);
	_exit(1);
}

struct totals {
	uint64_t passed, failed, simulated_us, steps;
	uint64_t marks[MARKS], excused[EXCUSES];
};

enum lines { LINES_NONE, LINES_LAST, LINES_ALL };

static bool types_commands(void)
{
	return kind == SIM_COMPOSE || kind == SIM_CHECKOUTS;
}

static struct sim *run_commands(uint64_t seed, enum lines lines)
{
	struct scenario *s = scenario_new(lines == LINES_ALL);
	struct console c = { s, &s->arena, .transcript = &transcript };

	running = s->sim;
	running->seed = seed;
	buf_reset(&transcript);
	if (kind == SIM_CHECKOUTS)
		checkouts_play(&c, seed);
	else
		operator_play(&c, seed);
	return s->sim;
}

static struct sim *run_whole_sim(uint64_t seed, enum lines lines)
{
	struct sim *sim;

	if (types_commands())
		return run_commands(seed, lines);
	sim = mem_new(sizeof(*sim));
	sim->kind = kind;
	sim->seed = seed;
	sim->trace = lines == LINES_ALL;
	sim->tracing = lines != LINES_NONE;
	running = sim;
	sim_run(sim);
	return sim;
}

static void free_sim(struct sim *sim)
{
	if (sim->scenario) {
		scenario_free(sim->scenario);
		return;
	}
	sim_done(sim);
	mem_free(sim);
}

static void show_failure(struct sim *sim)
{
	struct sim *again;

	if (sim->tracing || sim->scenario) {
		print_failure(sim, sim->why);
		return;
	}
	again = run_whole_sim(sim->seed, LINES_LAST);
	print_failure(again, sim->why);
	if (!again->failed || strcmp(again->why, sim->why) != 0)
		printf("  THE SECOND RUN IS ANOTHER: %s\n",
		       again->failed ? again->why : "it passes");
	free_sim(again);
}

static void run_seed(struct totals *t, uint64_t seed, enum lines lines)
{
	struct sim *sim = run_whole_sim(seed, lines);

	if (sim->failed)
		show_failure(sim);
	t->failed += sim->failed != 0;
	t->passed += !sim->failed;
	t->simulated_us += sim->now_us;
	t->steps += sim->steps;
	for (int i = 0; i < MARKS; i++)
		t->marks[i] += sim->marks[i];
	for (int i = 0; i < EXCUSES; i++)
		t->excused[i] += sim->excused[i];
	free_sim(sim);
}

/* count: of the seeds that draw from all kinds of runs. */
static void print_marks(struct totals *t, uint64_t count)
{
	for (int i = 0; i < MARKS; i++) {
		printf("  %10llu %s\n", (unsigned long long)t->marks[i], mark_names[i]);
		if (t->marks[i] == 0 && count >= COVERED_FROM) {
			printf("  \"%s\" never came up\n", mark_names[i]);
			t->failed++;
		}
	}
}

static void print_excuses(const struct totals *t)
{
	for (enum excuse i = EXCUSE_NONE; i < EXCUSES; i++) {
		if (i == EXCUSE_NONE || i == EXCUSE_FAULTS)
			printf("the judge has excused %s:\n",
			       i == EXCUSE_NONE ? "what cannot be known" : "known faults");
		else
			printf("  %10ju %s\n", t->excused[i], witness_excuse_text(i));
	}
}

static double cpu_seconds(void)
{
	return (double)clock() / CLOCKS_PER_SEC;
}

static int read_range(const char *text, uint64_t *first, uint64_t *last)
{
	struct slice rest = slice_of(text), head = slice_cut(&rest, '-');

	if (slice_to_u64(head, INT64_MAX, first) < 0)
		return -1;
	*last = *first;
	return rest.len ? slice_to_u64(rest, INT64_MAX, last) : 0;
}

static int read_kind(const char *name)
{
	for (kind = 0; kind < SIM_KINDS; kind++) {
		if (strcmp(name, kind_names[kind]) == 0)
			return 0;
	}
	return -1;
}

struct arguments {
	uint64_t first, last;		/* seeds */
	enum lines lines;
	char *const *scenarios;
	int scenario_count, write;
	const char *recording;
	uint64_t stop_at;
};

/* The files end at the next option. */
static int count_files(char *const *files)
{
	int n = 0;

	while (files[n] && files[n][0] != '-')
		n++;
	return n;
}

/* Returns 0 or -1. */
static int read_arguments(int argc, char **argv, struct arguments *out)
{
	int err = 0;

	for (int i = 1; i < argc && err == 0; i++) {
		if (strcmp(argv[i], "--trace") == 0) {
			out->lines = LINES_ALL;
		} else if (strcmp(argv[i], "--last") == 0) {
			out->lines = LINES_LAST;
		} else if (strcmp(argv[i], "--write") == 0) {
			out->write = 1;
		} else if (strcmp(argv[i], "--only-judge") == 0) {
			sim_hears_only_judge = 1;
		} else if (i + 1 == argc) {
			err = -1;
		} else if (strcmp(argv[i], "--kind") == 0) {
			err = read_kind(argv[++i]);
		} else if (strcmp(argv[i], "--seeds") == 0) {
			err = read_range(argv[++i], &out->first, &out->last);
		} else if (strcmp(argv[i], "--replay") == 0) {
			out->recording = argv[++i];
		} else if (strcmp(argv[i], "--stop") == 0) {
			err = slice_to_u64(slice_of(argv[++i]), INT64_MAX, &out->stop_at);
		} else if (strcmp(argv[i], "--scenario") == 0) {
			out->scenarios = argv + i + 1;
			out->scenario_count = count_files(out->scenarios);
			i += out->scenario_count;
		} else {
			err = -1;
		}
	}
	return err < 0 || out->first > out->last ? -1 : 0;
}

static void run_seeds(struct totals *t, const struct arguments *o)
{
	double cpu;

	for (uint64_t seed = o->first; seed <= o->last && t->failed < 5; seed++)
		run_seed(t, seed, o->lines);
	if (o->last > o->first)
		print_marks(t, kind == SIM_MIXED ? o->last - o->first + 1 : 0);
	print_excuses(t);
	cpu = cpu_seconds();
	printf("%.1f simulated hours, %llu steps, %.0f seeds a second\n",
	       (double)t->simulated_us / 3600e6, (unsigned long long)t->steps,
	       cpu > 0 ? (double)(t->passed + t->failed) / cpu : 0);
}

int main(int argc, char **argv)
{
	struct arguments o = { .lines = LINES_NONE };
	struct totals t = { 0 };

	seal_init();
	if (read_arguments(argc, argv, &o) < 0) {
		fprintf(stderr, "usage: sim [--kind mixed|services|compose|checkouts|projects|"
			"volumes] [--seeds FIRST[-LAST]] [--trace]\n"
			"       sim --scenario FILE... [--write] [--trace]\n"
			"       sim --replay FILE [--stop EVENT] [--trace]\n");
		return 2;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	if (o.recording)
		return replay_main(o.recording, o.stop_at, o.lines == LINES_ALL);
	for (int i = 0; i < o.scenario_count; i++) {
		int passed = scenario_play(o.scenarios[i], o.write, o.lines == LINES_ALL);

		t.passed += passed != 0;
		t.failed += !passed;
	}
	buf_init(&transcript, SCENARIO_TEXT_MAX);
	if (o.write && o.first && types_commands()) {
		free_sim(run_commands(o.first, o.lines));
		printf("%s", buf_str(&transcript));
		return 0;
	}
	signal(SIGABRT, on_abort);
	signal(SIGSEGV, on_abort);
	if (!o.first && !o.scenario_count)
		o = (struct arguments){ .first = 1, .last = 100, .lines = o.lines };
	if (o.first)
		run_seeds(&t, &o);
	printf("%llu passed, %llu failed\n", (unsigned long long)t.passed,
	       (unsigned long long)t.failed);
	return t.failed > 0;
}
