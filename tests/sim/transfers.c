/* Implements transfers.h. A volume's content is the number of containers that have started on it,
 * and a copy also has its time. */
#include "transfers.h"
#include <stdio.h>
#include "base/mem.h"
#include "scenario.h"

/* What a node has of a slot. */
struct slot_store {
	uint64_t starts;		/* the volume's content */
	uint64_t restored;		/* the volume's generation after a move */
	uint64_t moved_in;		/* the last generation that must begin here from a copy */
	struct stored_copy {
		uint64_t generation, starts, at_us;
	} copy;
};

struct sim_job {
	struct host *host, *sender;
	unsigned sender_life;
	uint64_t id, sender_id;
	int is_cancelled;
	struct arena arena;
	struct transfer *what;
	const char *request;
	struct stored_copy sent;
};

static void *find_or_add(struct map *m, const char *key, size_t size)
{
	if (!map_get(m, slice_of(key)))
		map_set(m, slice_of(key), mem_new(size));
	return map_get(m, slice_of(key));
}

static struct slot_store *store_of_slot(struct sim *sim, const char *node_id, const char *slot)
{
	char key[128];

	snprintf(key, sizeof(key), "%s %s", node_id, slot);
	return find_or_add(&sim->slot_stores, key, sizeof(struct slot_store));
}

static struct slot_store *store_of_task(struct sim *sim, const char *node_id, const struct task *t)
{
	char slot[64];

	snprintf(slot, sizeof(slot), "%s.%ju", t->service_id, t->slot);
	return store_of_slot(sim, node_id, slot);
}

static struct sim_job *job_of_host(struct host *host, uint64_t id)
{
	char key[64];

	snprintf(key, sizeof(key), "%d %u %ju", host->number, host->life, id);
	return find_or_add(&host->sim->jobs, key, sizeof(struct sim_job));
}

static void end_sim_job(struct host *host, uint64_t id, int err)
{
	struct event ev = { .kind = EVENT_TRANSFER_DONE,
			    .transfer_done = { id, err, slice_of(err ? err_text(err) : "") } };

	if (err == ERR_NOT_FOUND && job_of_host(host, id)->what->slot) {
		int restores = job_of_host(host, id)->what->restores != 0;

		ev.transfer_done.err = restores ? ERR_NO_COPY : ERR_NO_VOLUME;
		ev.transfer_done.why = slice_of(restores ? SESSION_COPY_LOST : SESSION_VOLUME_LOST);
	}
	host_deliver(host, 1, WORKER, &ev);
}

static int can_transfer(const struct host *a, const struct host *b)
{
	return host_runs(a) && !a->sim->cut[a->number][b->number] &&
	       !a->sim->cut[b->number][a->number];
}

uint64_t transfers_ask(struct host *from, const struct host *to, const char *request)
{
	struct event ev = { .kind = EVENT_TRANSFER_ASKED,
			    .transfer_asked = { slice_of(to->node_id), slice_of(request) } };

	from->sim->accepted_job = 0;
	host_step_worker(from, &ev);
	return from->up ? from->sim->accepted_job : 0;
}

static int receive_sim_image(struct sim_job *job)
{
	const char *name = job->what->image;
	int i = slice_has_prefix(slice_of(name), "app") ? name[3] - '0' : -1;

	if (i < 0 || i > 7 || !job->sender->engine.images[i])
		return ERR_NOT_FOUND;
	job->host->engine.images[i] = 1;
	scenario_event(job->host->sim, "%s fetches %s from %s", job->host->name, name,
		       job->sender->name);
	return 0;
}

static void fetch_ends(struct sim *sim, struct happening *h)
{
	struct sim_job *job = job_of_host(h->host, h->id);
	int err = 0;

	if (job->is_cancelled || job->sender->life != job->sender_life ||
	    !can_transfer(job->sender, job->host) ||
	    job_of_host(job->sender, job->sender_id)->is_cancelled)
		err = ERR_IO;
	else if (job->what->image)
		err = receive_sim_image(job);
	else
		store_of_slot(sim, job->host->node_id, job->what->slot)->copy = job->sent;
	end_sim_job(job->host, job->id, err);
}

static void fetch_begins(struct sim *sim, struct happening *h)
{
	struct sim_job *job = job_of_host(h->host, h->id);

	for (struct host *other = sim->hosts; other < sim->hosts + HOSTS; other++) {
		if (strcmp(other->node_id, job->what->peer) == 0 && can_transfer(other, job->host))
			job->sender = other;
	}
	if (job->sender)
		job->sender_id = transfers_ask(job->sender, job->host, job->request);
	if (!job->sender || !job->sender_id) {
		end_sim_job(job->host, job->id, job->sender ? ERR_DENIED : ERR_IO);
		return;
	}
	job->sender_life = job->sender->life;
	job->sent = job_of_host(job->sender, job->sender_id)->sent;
	sim_at_host(job->host, 0, 200 * MS, fetch_ends, NULL)->id = job->id;
}

static void send_ends(struct sim *sim, struct happening *h)
{
	(void)sim;
	end_sim_job(h->host, h->id, 0);
}

/* A capture replaces the sender's own copy, too. */
static void capture_sim_volume(struct sim *sim, struct sim_job *job)
{
	struct slot_store *s = store_of_slot(sim, job->host->node_id, job->what->slot);

	if (s->moved_in == job->what->generation && s->restored != s->moved_in)
		sim_fail(sim, "%s sends a volume that it has not restored", job->host->name);
	s->copy = job->sent = (struct stored_copy){ job->what->generation, s->starts, sim->now_us };
}

static void restore_ends(struct sim *sim, struct happening *h)
{
	struct sim_job *job = job_of_host(h->host, h->id);
	struct slot_store *s = store_of_slot(sim, job->host->node_id, job->what->slot);

	if ((job->what->restores || job->what->is_copied) && job->host->restore_error) {
		end_sim_job(job->host, job->id, job->host->restore_error);
		return;
	}
	if (!job->is_cancelled && job->what->restores && s->restored != job->what->generation) {
		if (s->copy.generation != job->what->restores)
			sim_fail(sim, "%s must restore a copy that it lacks", job->host->name);
		scenario_event(sim, "%s is restored on %s: the copy is %ju s old, from run %ju",
			       job->what->task_id, job->host->name,
			       (sim->now_us - s->copy.at_us) / SECOND, s->copy.starts);
		s->starts = s->copy.starts;
		s->restored = job->what->generation;
	}
	end_sim_job(job->host, job->id, 0);
}

void transfers_effect(struct host *host, const struct effect_transfer *x)
{
	struct sim_job *job = job_of_host(host, x->id);

	job->is_cancelled = !x->what;
	if (!x->what)
		return;
	job->host = host;
	job->id = x->id;
	arena_init(&job->arena);
	job->what = model_copy(&job->arena, &transfer_table, x->what);
	job->request = arena_str(&job->arena, slice_of(x->request));
	if (x->what->action == TRANSFER_FETCH) {
		sim_at_host(host, 0, 1 * MS, fetch_begins, NULL)->id = x->id;
	} else if (x->what->action == TRANSFER_RESTORE) {
		sim_at_host(host, 0, 300 * MS, restore_ends, NULL)->id = x->id;
	} else {
		host->sim->accepted_job = x->id;
		if (x->what->slot)
			capture_sim_volume(host->sim, job);
		sim_at_host(host, 0, 200 * MS, send_ends, NULL)->id = x->id;
	}
}

void transfers_changed(struct sim *sim, const struct change *change)
{
	const struct task *old = change->old, *t = change->object;
	struct slot_store *s;

	if (change->kind != OBJECT_TASK || !old || !t || !old->copy || !t->copy)
		return;
	if (t->copy->copied_at > old->copy->copied_at &&
	    store_of_task(sim, t->copy->peer, t)->copy.generation != t->copy->generation)
		sim_fail(sim, "task %s counts on a copy that its peer lacks", t->meta.id);
	if (old->node_id || !t->node_id || !old->home || strcmp(old->home, t->node_id) == 0)
		return;
	s = store_of_task(sim, t->node_id, t);
	if (t->copy->generation <= old->copy->generation)
		sim_fail(sim, "task %s moves within its generation", t->meta.id);
	if (!t->copy->restores && state_node(&sim->checks.shadow, old->home))
		sim_fail(sim, "task %s leaves its data behind", t->meta.id);
	if (old->copy->is_final && t->copy->restores &&
	    s->copy.starts != store_of_task(sim, old->home, t)->starts)
		sim_fail(sim, "task %s moves with a final copy that is outdated", t->meta.id);
	if (t->copy->restores)
		s->moved_in = t->copy->generation;
}

void transfers_check_start(struct host *host, const struct task *t)
{
	struct slot_store *s = store_of_task(host->sim, host->node_id, t);

	s->starts++;
	if (t->copy && t->copy->generation == s->moved_in && s->restored != s->moved_in)
		sim_fail(host->sim, "task %s starts on a volume of another generation", t->meta.id);
}

void transfers_free(struct sim *sim)
{
	for (struct map_entry *e = map_first(&sim->jobs); e; e = map_next(e)) {
		arena_done(&((struct sim_job *)e->value)->arena);
		mem_free(e->value);
	}
	for (struct map_entry *e = map_first(&sim->slot_stores); e; e = map_next(e))
		mem_free(e->value);
	map_done(&sim->jobs);
	map_done(&sim->slot_stores);
}
