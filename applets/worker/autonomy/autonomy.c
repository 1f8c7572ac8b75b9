/* Decides when the node stores its tasks on disk, and when it runs them from there. See
 * autonomy.h. */
#include "applets/worker/autonomy/autonomy.h"
#include <string.h>

enum {
	/* the wait for a leader, which knows the start order and missed updates */
	RECALL_MS = 5000,
	/* the extra wait in a session: the leader may be checking for a cloned host */
	ANSWER_MS = 7000,
	SAVE_DELAY_MS = 1000,
	/* the average time between writes, so that frequent changes do not wear out flash memory */
	SAVE_COST_MS = 60000,
	SAVE_CREDIT_MS = 20 * SAVE_COST_MS,
};

void autonomy_init(struct autonomy *a)
{
	const struct worker_config *config = &a->step->config;
	struct errmsg why;

	buf_init(&a->keyring, JSON_TEXT_MAX);
	buf_init(&a->unread, STORED_BYTES_MAX);
	buf_add_slice(&a->unread, config->stored);
	sha256(config->stored, a->digest);
	a->has_file = config->stored.len || config->stored_error.len;
	if (!config->stored_error.len)
		return;
	errmsg_set(&why, 0, "%.*s", SLICE_ARGS(config->stored_error));
	problems_set(&a->step->problems, PROBLEM_UNRECALLED, NULL, why.text);
}

void autonomy_done(struct autonomy *a)
{
	buf_wipe(&a->unread);
	buf_wipe(&a->keyring);
}

/* ---- storing ---- */

static void store_if_changed(struct autonomy *a, struct slice text)
{
	uint8_t digest[SHA256_LEN];

	sha256(text, digest);
	if (text.len ? memcmp(digest, a->digest, sizeof(digest)) == 0 : !a->has_file)
		return;
	memcpy(a->digest, digest, sizeof(digest));
	a->has_file = text.len > 0;
	if (a->paid_ms <= a->step->now_ms + SAVE_CREDIT_MS)
		a->paid_ms = (a->paid_ms > a->step->now_ms ? a->paid_ms : a->step->now_ms) +
			     SAVE_COST_MS;
	effects_add(a->step->fx, EFFECT_STORE)->store.text = arena_copy(a->step->arena, text);
}

void autonomy_end(struct autonomy *a)
{
	a->session->is_autonomous = 0;
	a->save_ms = a->saved_tasks = 0;
	autonomy_done(a);
	problems_clear(&a->step->problems, PROBLEM_UNSAVED, "size");
	store_if_changed(a, SLICE(""));
}

void autonomy_note(struct autonomy *a, const struct session_order *order)
{
	if (order->node && (!order->node->is_autonomous || a->session->leaving)) {
		autonomy_end(a);
	} else if (order->node) {
		a->session->is_autonomous = 1;
		buf_wipe(&a->keyring);
		buf_add_slice(&a->keyring, slice_of(order->keyring ? order->keyring->data : NULL));
	}
	if (order->assign)
		a->open_tasks = 0;
	if (order->assign && !order->assign->more)
		buf_wipe(&a->unread);
	if (!a->session->is_autonomous || a->save_ms || !(order->node || order->assign))
		return;
	a->save_ms = a->step->now_ms + SAVE_DELAY_MS;
	if (a->paid_ms > a->save_ms + SAVE_CREDIT_MS)
		a->save_ms = a->paid_ms - SAVE_CREDIT_MS;
}

/* FNV-1a of the task's id and a number. */
static uint64_t hash_task_fact(uint64_t hash, const struct worker_task *t, uint64_t fact)
{
	const uint64_t prime = UINT64_C(0x100000001b3);

	for (const char *at = t->id; *at; at++)
		hash = (hash ^ (uint8_t)*at) * prime;
	return (hash ^ fact) * prime;
}

/* Hashes the facts that decide whether a container starts after a boot. The restart count is
 * included only if restarts are limited. */
static uint64_t hash_lasting_tasks(const struct autonomy *a)
{
	uint64_t hash = 1;

	for (struct map_entry *e = map_first(&a->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!restartable_outlasts_boot(a->tasks, t))
			continue;
		const struct restart_policy *p = t->spec->spec.restart_policy;

		if (p && p->max_attempts && !(p->window && *p->window))
			hash = hash_task_fact(hash, t, t->restart.run.restarts);
		hash = hash_task_fact(hash, t, t->spec->wish ? t->spec->wish->serial : 0);
		hash = hash_task_fact(hash, t,
				      (restartable_is_at_rest(t) ? 4U : 0U) |
					      (restartable_find_desired_state(t) ? 2U : 0U) |
					      (t->restart.run.started_at ? 1U : 0U));
	}
	return hash;
}

void autonomy_save(struct autonomy *a, bool is_last)
{
	struct buf text;

	if (!a->session->is_autonomous || !(a->session->settled || a->session->is_recalled))
		return;
	const uint64_t tasks = hash_lasting_tasks(a);

	if (tasks == a->saved_tasks && !a->save_ms)
		return;
	if (tasks == a->saved_tasks && a->step->now_ms < a->save_ms && !is_last) {
		worker_retry_at(a->step, a->save_ms);
		return;
	}
	a->saved_tasks = tasks;
	a->save_ms = 0;
	buf_init(&text, STORED_BYTES_MAX);
	stored_orders_build(a, &text);
	if (text.failed)
		problems_set(&a->step->problems, PROBLEM_UNSAVED, "size", "they exceed 64 MiB");
	else
		problems_clear(&a->step->problems, PROBLEM_UNSAVED, "size");
	store_if_changed(a, text.failed ? SLICE("") : buf_slice(&text));
	buf_wipe(&text);
}

void autonomy_stored(struct autonomy *a, struct slice why)
{
	problems_clear(&a->step->problems, PROBLEM_UNRECALLED, NULL);
	if (!why.len) {
		problems_clear(&a->step->problems, PROBLEM_UNSAVED, "");
		return;
	}
	problems_set(&a->step->problems, PROBLEM_UNSAVED, "", arena_str(a->step->arena, why));
	memset(a->digest, 0, sizeof(a->digest));
	a->has_file = true;
	a->save_ms = a->step->now_ms + SAVE_COST_MS;
}

/* ---- recalling ---- */

static void log_damaged_store(const struct autonomy *a)
{
	const struct problem *p = problems_find(&a->step->problems, PROBLEM_UNRECALLED, NULL);

	if (p)
		effects_log(a->step->fx, LOG_ERROR,
			    "cannot read the stored tasks, so waiting for a manager: %s",
			    p->detail);
}

/* Removes the parts of a stored leader's message for which this process has newer facts: from the
 * leader's first messages, from fencing, and from running containers. */
static void update_stored_order(struct autonomy *a, struct session_order *order)
{
	struct session_assign *m = order->assign;

	if (a->session->is_autonomous)
		order->node = NULL;
	if (order->node && order->keyring)
		effects_add(a->step->fx, EFFECT_NODE)->node = (struct effect_node){
			.is_stored = 1,
			.keyring = slice_of(order->keyring->data),
		};
	if (m && m->tasks.count) {
		const struct task *stored = m->tasks.items;
		const struct worker_task *t = task_get(a->tasks, slice_of(stored->meta.id));

		m->tasks.count = !t || !t->spec;
	}
	if (m && m->complete)
		start_checks_list(a->duties, &m->transfers);
	for (uint32_t i = 0; m && i < m->netmap.count; i++)
		m->netmap.items[i] = own_records_amend(a->tasks, m->netmap.items[i], false);
}

struct list autonomy_recall(struct autonomy *a)
{
	struct list orders = { 0 };
	struct errmsg why = { "" };

	if (!a->recall_ms) {
		a->recall_ms = a->step->now_ms + RECALL_MS;
		log_damaged_store(a);
	}
	if (!a->unread.len || a->session->synced || a->tasks->engine->state != ENGINE_UP)
		return orders;
	const uint64_t due_ms = a->recall_ms + (a->session->is_up ? ANSWER_MS : 0);

	if (a->step->now_ms < due_ms) {
		worker_retry_at(a->step, due_ms);
		return orders;
	}
	if (stored_orders_parse(a->step->arena, buf_slice(&a->unread), &orders, &why) < 0) {
		problems_set(&a->step->problems, PROBLEM_UNRECALLED, NULL, why.text);
		log_damaged_store(a);
	} else {
		a->session->is_recalled = 1;
		effects_log(a->step->fx, LOG_WARNING,
			    "no manager answers: starting the tasks stored on this node");
	}
	buf_wipe(&a->unread);
	for (uint32_t i = 0; i < orders.count; i++)
		update_stored_order(a, LIST_AT(&orders, struct session_order, i));
	return orders;
}

struct strings autonomy_netmap(struct autonomy *a)
{
	uint64_t hash = 1;

	if (!a->session->is_recalled && (!a->session->is_autonomous || a->session->is_up))
		return (struct strings){ 0 };
	for (struct map_entry *e = map_first(&a->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->running)
			hash = hash_task_fact(hash, t, own_records_is_open(t, false));
	}
	if (hash == a->open_tasks)
		return (struct strings){ 0 };
	a->open_tasks = hash;
	return own_records_list(a, false);
}
