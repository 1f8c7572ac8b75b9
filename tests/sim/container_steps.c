/* Implements container_steps.h. */
#include "container_steps.h"
#include <endian.h>
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "shares.h"

enum { KILLED_EXIT = 137 };

/* Gives the engine a new container with the settings and labels of c. */
static struct container *create_twin(struct host *host, const struct container *c)
{
	struct container *twin = mem_new(sizeof(*twin));

	*twin = *c;
	twin->serial = ++host->engine.serial;
	snprintf(twin->id, sizeof(twin->id), "%c%011x%052x", TWIN_ID_MARK, (unsigned)twin->serial,
		 0U);
	twin->state = CREATED;
	twin->started_ns = twin->ended_ns = twin->starts = 0;
	twin->is_hidden = twin->exit_code = 0;
	twin->next = host->engine.containers;
	host->engine.containers = twin;
	engine_event(host, twin, "create");
	return twin;
}

static void act_on_container(struct host *host, struct container *c, const char *what)
{
	if (strcmp(what, "crashes") == 0) {
		engine_ended(host, c, 1);
	} else if (strcmp(what, "removed") == 0) {
		engine_event(host, c, "destroy");
		c->is_hidden = 1; /* its settings stay for "recreated" */
	} else if (strcmp(what, "recreated") == 0) {
		create_twin(host, c);
		engine_free(host, c);
	} else if (strcmp(what, "copied") == 0) {
		struct container *twin = create_twin(host, c);

		snprintf(twin->name, sizeof(twin->name), "copy.%s", c->task);
		twin->network_count = 0;
		engine_started(host, twin);
		engine_event(host, twin, "start");
	} else if (strcmp(what, "stopped") == 0 || strcmp(what, "killed") == 0) {
		engine_event(host, c, "kill");
		engine_ended(host, c, strcmp(what, "killed") == 0 ? KILLED_EXIT : 0);
	} else if (strcmp(what, "killed-in-vain") == 0) {
		host->engine.is_overdue = 1;
		engine_event(host, c, "kill");
		host->engine.is_overdue = 0;
	} else if (strcmp(what, "signalled") == 0) {
		engine_event(host, c, "kill");
	} else if (strcmp(what, "started") == 0) {
		engine_started(host, c);
		engine_event(host, c, "start");
	} else if (strcmp(what, "paused") == 0 || strcmp(what, "unpaused") == 0) {
		c->is_paused = strcmp(what, "paused") == 0;
		engine_event(host, c, c->is_paused ? "pause" : "unpause");
	} else if (strcmp(what, "oom") == 0) {
		host->oom_kill_ms = host_now_ms(host);
		engine_event(host, c, what);
	} else if (strcmp(what, "starved") == 0) {
		host->oom_kill_ms = host_now_ms(host);
		engine_ended(host, c, KILLED_EXIT);
	} else if (strcmp(what, "killed-outside") == 0) {
		engine_ended(host, c, KILLED_EXIT);
	} else if (strcmp(what, "restarted") == 0) {
		shares_restart(host, c);
	} else {
		c->health = strcmp(what, "healthy") == 0 ? HEALTHY : UNHEALTHY;
		engine_event(host, c, arena_printf(&host->sim->data, "health_status: %s", what));
	}
}

static bool suits_action(const struct container *c, const char *what)
{
	if (strcmp(what, "recreated") == 0)
		return c->is_hidden;
	if (strcmp(what, "started") == 0 || strcmp(what, "removed") == 0)
		return c->state != RUNNING && !c->is_hidden;
	return c->state == RUNNING || strcmp(what, "copied") == 0;
}

static void act_on_task(struct scenario *s, const char *task, const char *what)
{
	const char *prefix = arena_printf(&s->arena, "%s.", task);

	for (struct host *host = s->sim->hosts; host < s->sim->hosts + HOSTS; host++) {
		for (struct container *c = host->engine.containers, *next; c; c = next) {
			next = c->next;
			if (suits_action(c, what) && slice_has_prefix(slice_of(c->name), prefix))
				act_on_container(host, c, what);
		}
	}
}

void container_steps_act(struct scenario *s, char *const *args)
{
	act_on_task(s, args[0], args[1]);
}

void container_steps_crash(struct scenario *s, char *const *args)
{
	act_on_task(s, args[0], "crashes");
}

void container_steps_starve(struct scenario *s, char *const *args)
{
	act_on_task(s, args[0], "oom");
}

void container_steps_starve_unnoticed(struct scenario *s, char *const *args)
{
	act_on_task(s, args[0], "starved");
}

static const char *describe_stored_run(struct scenario *s, const struct task *t)
{
	const struct task_run *run = t ? t->status.run : NULL;

	if (!run)
		return "";
	const char *text = arena_printf(&s->arena, "; stored: %s, restarts %u",
					activity_names[run->activity], (unsigned)run->restarts);

	if (run->health)
		text = arena_printf(&s->arena, "%s, %s", text, health_status_names[run->health]);
	if (run->health_output)
		text = arena_printf(&s->arena, "%s: %s", text, run->health_output);
	return text;
}

void container_steps_show(struct scenario *s, char *const *args)
{
	(void)args;
	for (struct host *host = s->sim->hosts; host < s->sim->hosts + HOSTS; host++) {
		for (const struct container *c = host->engine.containers; c; c = c->next)
			scenario_event(s->sim, "%s on %s: %s, starts %u%s", c->task, host->name,
				       c->state == RUNNING ? "running" : "down", c->starts,
				       describe_stored_run(
					       s, state_task(&s->sim->checks.shadow, c->task)));
	}
}

void container_steps_count(struct scenario *s, char *const *args)
{
	const struct host *host = scenario_host(s, args[0]);
	int count = 0;

	for (const struct container *c = host ? host->engine.containers : NULL; c; c = c->next)
		count++;
	buf_printf(&s->output, "%d\n", count);
}

static void add_socket_table(const struct host *host, const struct container *c, struct buf *out)
{
	const uint64_t age_s = (host->sim->now_us - c->started_us) / SECOND;
	struct slice rest = slice_of(c->listens);
	uint64_t from_s = 0, until_s = UINT64_MAX;
	struct ip address;
	uint16_t port;

	if (ip_parse_port(slice_cut(&rest, '/'), &address, &port) < 0)
		return;
	(void)slice_to_u64(slice_cut(&rest, '/'), UINT64_MAX, &from_s);
	(void)slice_to_u64(rest, UINT64_MAX, &until_s);
	buf_printf(out, "=%s\n  sl  local_address rem_address   st\n", c->task);
	if (age_s >= from_s && age_s < until_s)
		buf_printf(out, "   0: %08X:%04X 00000000:0000 0A\n", htobe32(ip_v4(address)),
			   port);
}

void container_steps_sockets(struct host *host, struct slice lines)
{
	struct event ev = { .kind = EVENT_SOCKETS };
	struct buf tables;

	buf_init(&tables, 1 << 20);
	while (lines.len) {
		struct slice line = slice_cut(&lines, '\n');
		const struct slice id = slice_cut(&line, ' ');

		for (const struct container *c = host->engine.containers; c; c = c->next) {
			if (c->state == RUNNING && slice_is(id, c->task))
				add_socket_table(host, c, &tables);
		}
	}
	ev.sockets.lines = buf_slice(&tables);
	host_deliver(host, 0, WORKER, &ev);
	buf_done(&tables);
}
