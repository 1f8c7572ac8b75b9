/* Asks the kernel where tasks listen: for named_ports.h, and to report the route ports at which a
 * task refuses connections (model/condition.h). Implements a part of kernel.h. The tasks' programs
 * see no connection from this check.
 *
 * The kernel's socket tables do not show whether a listener at :: accepts IPv4, which lb uses. So a
 * line of the query may end with " ADDRESS PORT,PORT". The daemon's I/O code tries such listeners
 * at that address, and ends the task's answer with "!PORT,PORT" for the ports that refuse.
 *
 * No event reports that a program has opened a port, and each query makes the kernel walk a table
 * of the whole host. So the node queries often after a start and less often later. It also queries
 * after a change, for example before a healthy task gets clients. */
#include <linux/in.h>
#include <stdio.h>
#include "applets/worker/network/kernel.h"
#include "applets/worker/network/named_ports.h"
#include "applets/worker/network/private.h"
#include "base/mem.h"
#include "http/parse.h"
#include "applets/lib/model/condition.h"

enum {
	LOOK_MIN_MS = 100,
	/* while a task should soon listen, the pause is the task's age divided by this */
	LOOK_AGE_PARTS = 16,
	LOOK_AWAITED_MS = 3000, /* the longest pause while a rollout may be waiting for the port */
	/* the longest pause for any missing listener; also the end of frequent queries */
	LOOK_EXPECTED_MS = 60000,
	LOOK_MAX_MS = 300000,
	QUESTION_BYTES_MAX = 1 << 20,
	/* with this many listeners, the answer may be truncated, so no port is reported as
	 * refusing */
	LISTENERS_MAX = 90,
	ENGINE_RESOLVER = 0x7f00000b, /* Docker listens there in each container */
};

/* ---- when to look ---- */

static bool may_listen_at_name(const struct data_plane *d, const struct plane_record *r,
			       const struct worker_task *t)
{
	return d->table != TABLE_NONE && t->spec->networks_attachments.count > 1 &&
	       (r->has_ports || r->has_routes) && in_place_is_set(&t->spec->spec);
}

/* Returns the ports at which the task should listen now, or "". */
static const char *find_awaited_ports(const struct plane_record *r, const struct worker_task *t)
{
	const struct task_run *run = &t->restart.run;
	const int is_well =
		t->pid > 0 && t->state == TASK_RUNNING && run->activity == ACTIVITY_UP &&
		(run->health == HEALTH_STATUS_NONE || run->health == HEALTH_STATUS_HEALTHY);

	return is_well && !task_must_stop(t) ? r->awaited_ports : "";
}

static uint64_t next_look_ms(const struct named_task *n, const struct worker_task *t)
{
	const uint64_t age_ms = n->looked_ms - (n->refused_ms ? n->refused_ms : n->started_ms);
	uint64_t pause_ms = age_ms / LOOK_AGE_PARTS, max_ms = LOOK_EXPECTED_MS;

	if (t->refusal.stage == REFUSAL_AWAITED) {
		max_ms = LOOK_AWAITED_MS;
	} else if (n->has_listener && !t->refusal.stage) {
		pause_ms = age_ms;
		max_ms = LOOK_MAX_MS;
	} else if (age_ms > LOOK_EXPECTED_MS) {
		pause_ms = age_ms / 2;
	}
	if (pause_ms < LOOK_MIN_MS)
		return n->looked_ms + LOOK_MIN_MS;
	return n->looked_ms + (pause_ms < max_ms ? pause_ms : max_ms);
}

static void forget_removed_tasks(struct worker_kernel *kernel)
{
	struct map *all = &kernel->plane->named_tasks;

	for (struct map_entry *e = map_first(all), *next; e; e = next) {
		next = map_next(e);
		if (!map_find(&kernel->tasks->all, e->key))
			mem_free(map_remove(all, e->key));
	}
}

static void set_task_refusal(struct worker_kernel *kernel, struct worker_task *t,
			     const struct seen_refusal *now)
{
	if (t->refusal.stage == now->stage && strcmp(t->refusal.ports, now->ports) == 0 &&
	    strcmp(t->refusal.listeners, now->listeners) == 0)
		return;
	t->refusal = *now;
	/* a delayed report is pending; reporting now would let a crash loop bypass the rate
	 * limit */
	if (!t->restart.is_report_owed)
		task_changed(kernel->tasks, t);
}

/* Returns true if clients arrive at this address of one of the record's containers. */
static bool is_clients_address(const struct data_plane *d, const struct plane_record *r,
			       struct ip address)
{
	for (const struct member *m = r->members; m < r->members + r->member_count; m++) {
		if (m->forwarded_address && ip_equal(address, ip_of_v4(m->forwarded_address)))
			return true;
	}
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *net = e->value;
		const struct ip_subnet subnet = { ip_of_v4(net->subnet), net->subnet_bits };

		if (net->is_ingress && ip_in_subnet(address, &subnet))
			return true;
	}
	return false;
}

static void add_task_question(const struct data_plane *d, const struct plane_record *r,
			      const struct worker_task *t, const char *awaited,
			      struct buf *question)
{
	const struct network_attachment *n = t->spec->networks_attachments.items;

	buf_printf(question, "%s %jd", t->id, t->pid);
	for (uint32_t i = 0; i < t->spec->networks_attachments.count && *awaited; i++) {
		struct slice rest = slice_of(n[i].addresses.count ? n[i].addresses.items[0] : NULL);
		const struct slice text = slice_cut(&rest, '/');
		struct ip address;

		if (ip_parse(text, &address) == 0 && is_clients_address(d, r, address))
			buf_printf(question, " %.*s %s", SLICE_ARGS(text), awaited);
	}
	buf_add_char(question, '\n');
}

static void consider_task_look(struct worker_kernel *kernel, struct worker_task *t,
			       const struct plane_record *r, struct buf *question)
{
	struct named_task *n = map_get(&kernel->plane->named_tasks, slice_of(t->id));
	const int is_named = t->pid > 0 && may_listen_at_name(kernel->plane, r, t);
	const char *awaited = find_awaited_ports(r, t);
	const uint64_t now_ms = kernel->step->now_ms;

	if (!*awaited)
		set_task_refusal(kernel, t, &(struct seen_refusal){ 0 });
	if (!*awaited && n)
		n->awaited_ports[0] = '\0';
	if (!*awaited && !is_named)
		return;
	if (!n) {
		n = mem_new(sizeof(*n));
		map_set(&kernel->plane->named_tasks, slice_of(t->id), n);
	}
	const int is_new = n->pid != t->pid || strcmp(n->awaited_ports, awaited) != 0;

	if (n->pid && n->pid != t->pid)
		set_task_refusal(kernel, t, &(struct seen_refusal){ 0 });
	if (n->pid != t->pid) {
		n->started_ms = now_ms;
		n->has_listened = 0;
	}
	if (is_new || now_ms >= next_look_ms(n, t) ||
	    (n->change != r->change && (is_named || t->refusal.stage))) {
		add_task_question(kernel->plane, r, t, awaited, question);
		(void)snprintf(n->awaited_ports, sizeof(n->awaited_ports), "%s", awaited);
		kernel->holds_reports |= is_new && *awaited;
		n->pid = t->pid;
		n->change = r->change;
		n->looked_ms = now_ms;
	}
	worker_retry_at(kernel->step, next_look_ms(n, t));
}

static const struct plane_record *find_task_record(const struct worker_kernel *kernel,
						   const struct worker_task *t)
{
	return t && t->spec ? map_get(&kernel->plane->records, slice_of(t->spec->service_id)) :
			      NULL;
}

int listeners_ask(struct worker_kernel *kernel)
{
	struct buf question;

	if (!kernel->plane->known)
		return 0;
	forget_removed_tasks(kernel);
	buf_init(&question, QUESTION_BYTES_MAX);
	for (struct map_entry *e = map_first(&kernel->tasks->all); e; e = map_next(e)) {
		const struct plane_record *r = find_task_record(kernel, e->value);

		if (r)
			consider_task_look(kernel, e->value, r, &question);
		else
			set_task_refusal(kernel, e->value, &(struct seen_refusal){ 0 });
	}
	if (question.len) {
		kernel->awaits_listeners++;
		effects_add(kernel->step->fx, EFFECT_SOCKETS)->sockets.lines =
			arena_copy(kernel->step->arena, buf_slice(&question));
	}
	buf_done(&question);
	return kernel->awaits_listeners > 0;
}

/* ---- what a task refuses ---- */

/* Returns true if lb's connections reach this listener. */
static bool is_reached_listener(const struct data_plane *d, const struct plane_record *r,
				const struct named_task *n, const struct named_port *p,
				struct ip address)
{
	for (uint32_t i = 0; i < n->count && !d->nodes.is_routable; i++) {
		if (n->ports[i].address == p->address && n->ports[i].port == p->port)
			return true;
	}
	return !ip_is_set(address) || is_clients_address(d, r, address);
}

/* Adds a word to a list with commas, unless the list has it or is full. */
static void add_list_word(char *list, size_t size, const char *word)
{
	const size_t len = strlen(list);

	if (len + 1 + strlen(word) < size && !http_list_has(slice_of(list), word))
		(void)snprintf(list + len, size - len, "%s%s", len ? "," : "", word);
}

/* Returns the awaited ports that the task refuses; the caller sets the stage. Sets
 * n->has_listener. */
static struct seen_refusal read_task_refusal(struct worker_kernel *kernel,
					     const struct plane_record *r, struct named_task *n,
					     struct slice answer)
{
	struct slice lines = slice_cut(&answer, '!');
	const struct slice without_ipv4 = slice_cut(&answer, '\n');
	struct seen_refusal seen = { 0 };
	char open[sizeof("65535") * LISTENERS_MAX] = "", text[IP_TEXT_MAX];
	struct arena *a = kernel->step->arena;
	uint32_t count = 0;

	n->has_listener = 0;
	while (lines.len) {
		struct named_port p;
		struct ip address;

		if (!named_ports_parse(slice_cut(&lines, '\n'), &p, &address))
			continue;
		n->has_listener |= !ip_is_loopback(address);
		if (p.protocol != IPPROTO_TCP || p.address == ENGINE_RESOLVER)
			continue;
		const char *port = arena_printf(a, "%u", p.port);
		const int lacks_ipv4 =
			ip_family(address) == IP_V6 && http_list_has(without_ipv4, port);

		count++;
		n->has_listened = 1;
		add_list_word(seen.listeners, sizeof(seen.listeners),
			      arena_printf(a, "%s%s", ip_format_port(address, p.port, text),
					   lacks_ipv4 ? " without IPv4" : ""));
		if (!lacks_ipv4 && is_reached_listener(kernel->plane, r, n, &p, address))
			add_list_word(open, sizeof(open), port);
	}
	for (struct slice rest = slice_of(n->awaited_ports); rest.len && count < LISTENERS_MAX;) {
		const char *port = arena_str(a, slice_cut(&rest, ','));

		if (!http_list_has(slice_of(open), port))
			add_list_word(seen.ports, sizeof(seen.ports), port);
	}
	return seen.ports[0] ? seen : (struct seen_refusal){ 0 };
}

static bool are_ports_excused(struct arena *a, const struct plane_record *r, const char *ports)
{
	for (struct slice rest = slice_of(ports); rest.len;) {
		if (!http_list_has(slice_of(r->excused_ports), arena_str(a, slice_cut(&rest, ','))))
			return false;
	}
	return true;
}

/* Returns how long the task may take to listen. A health check that passes before the program
 * listens anywhere does not show that the program has started. */
static uint64_t time_to_listen_s(const struct plane_record *r, const struct worker_task *t,
				 const struct named_task *n)
{
	if (t->has_check && n->has_listened)
		return CONDITION_HEALTHY_PORT_S;
	return r->deadline_s > CONDITION_PORT_S ? r->deadline_s : CONDITION_PORT_S;
}

/* Updates which of the task's ports refuse connections, from the kernel's answer in `lines`. An
 * overdue port stays overdue, even though a new daemon restarts the timer. */
static void judge_task_ports(struct worker_kernel *kernel, struct worker_task *t,
			     struct named_task *n, struct slice lines)
{
	const struct plane_record *r = find_task_record(kernel, t);
	const int had_listened = n->has_listened;
	struct seen_refusal seen = read_task_refusal(kernel, r, n, lines);
	const int is_same = strcmp(seen.ports, t->refusal.ports) == 0;
	const int has_opened = t->has_check && n->has_listened && !had_listened;
	const uint64_t now_ms = kernel->step->now_ms;

	if (!is_same || !n->refused_ms || has_opened)
		n->refused_ms = now_ms;
	if (!seen.ports[0])
		n->refused_ms = 0;
	else if (are_ports_excused(kernel->step->arena, r, seen.ports))
		seen.stage = REFUSAL_EXCUSED;
	else if ((is_same && t->refusal.stage == REFUSAL_OVERDUE) ||
		 (now_ms - n->refused_ms) / 1000 >= time_to_listen_s(r, t, n))
		seen.stage = REFUSAL_OVERDUE;
	else
		seen.stage = REFUSAL_AWAITED;
	set_task_refusal(kernel, t, &seen);
}

void listeners_take(struct worker_kernel *kernel, struct slice lines)
{
	kernel->awaits_listeners -= kernel->awaits_listeners > 0;
	if (!kernel->awaits_listeners)
		kernel->holds_reports = 0;
	while (lines.len) {
		struct slice part = slice_cut(&lines, '=');
		const struct slice id = slice_cut(&part, '\n');
		struct worker_task *t = map_get(&kernel->tasks->all, id);
		struct named_task *n = map_get(&kernel->plane->named_tasks, id);
		const struct plane_record *r = find_task_record(kernel, t);

		if (!r || !n || !part.len) /* the answer has no socket tables for this task */
			continue;
		if (may_listen_at_name(kernel->plane, r, t))
			kernel->plane_due |= named_ports_read(kernel->plane, t->spec, part);
		judge_task_ports(kernel, t, n, part);
	}
}
