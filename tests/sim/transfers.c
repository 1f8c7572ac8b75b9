/* Implements transfers.h. A job takes effect at its end, unless it is cancelled before. */
#include "transfers.h"
#include <stdio.h>
#include "base/mem.h"
#include "bucket.h"
#include "compose/deliveries.h"
#include "images.h"
#include "scenario.h"
#include "volume_jobs.h"
#include "witness.h"

enum { RESULT_MAX = 1 << 20 };

struct sim_job {
	struct host *host, *sender;
	unsigned sender_life;
	uint64_t id, sender_id, began_us;
	int is_cancelled;
	int err;			/* of a sender's capture */
	struct effect_transfer order;	/* without the writers */
	const struct transfer *what;
	struct content_copy *sent;
	struct slice input;		/* from the client, so far */
};

static bool has_client_input(const struct transfer *x)
{
	return x->action == TRANSFER_RELEASE || (x->action == TRANSFER_STAGE && !x->backup);
}

static struct sim_job *job_of_host(struct host *host, uint64_t id)
{
	struct sim *sim = host->sim;
	char key[64];

	snprintf(key, sizeof(key), "%d %u %ju", host->number, host->life, id);
	if (!map_get(&sim->jobs, slice_of(key)))
		map_set(&sim->jobs, slice_of(key), arena_new(&sim->data, sizeof(struct sim_job)));
	return map_get(&sim->jobs, slice_of(key));
}

static void end_sim_job(struct sim_job *job, int err, struct slice result)
{
	const char *why = err == ERR_NO_COPY ? SESSION_COPY_LOST : err ? err_text(err) : "";
	struct event ev = { .kind = EVENT_TRANSFER_DONE,
			    .transfer_done = { job->id, err, slice_of(why), result } };

	sim_trace(job->host->sim, "%s: job %ju, action %d, %s, generation %ju: %s", job->host->name,
		  job->id, job->what->action, job->what->volumes.count ?
		  job->what->volumes.items[0] : "-", job->what->generation % 1000000,
		  err ? why : "done");
	if (err && job->what->action == TRANSFER_RESTORE && job->what->volumes.count)
		map_set(&job->host->sim->checks.not_unpacked, slice_of(job->what->volumes.items[0]),
			NULL);
	host_deliver(job->host, 1, WORKER, &ev);
}

/* Jobs ask the engine for their volumes, and may fail for other reasons. */
static int fault_of_job(const struct sim_job *job)
{
	struct sim *sim = job->host->sim;

	if (job->host->engine.away && job->what->action != TRANSFER_FETCH &&
	    job->what->action != TRANSFER_COMPARE)
		return ERR_IO;
	if (!sim_fault(sim, OPT_ERROR, 5000))
		return 0;
	sim->marks[MARK_JOB_FAILED]++;
	witness_mishap(job->host);
	return rng_chance(&sim->rng, 1, 2) ? ERR_IO : ERR_FULL;
}

static uint64_t time_of_job(struct sim *sim, uint64_t least_us)
{
	uint64_t times = sim_fault(sim, OPT_DISK_SLOW, 1000) ? 30 : 2;

	return sim_between(sim, least_us, times * least_us);
}

static int can_transfer(const struct host *a, const struct host *b)
{
	return host_runs(a) && !a->sim->cut[a->number][b->number] &&
	       !a->sim->cut[b->number][a->number];
}

static void show_sending(const struct sim_job *job, const struct host *to)
{
	const struct transfer *x = job->what;

	for (uint32_t i = 0; x->action == TRANSFER_SEND && i < x->volumes.count; i++)
		judge_sent(witness_look(to->sim), to->number, x->volumes.items[i]);
}

uint64_t transfers_ask(struct host *from, const struct host *to, const char *request)
{
	struct event ev = { .kind = EVENT_TRANSFER_ASKED,
			    .transfer_asked = { slice_of(to->node_id), slice_of(request) } };

	from->sim->accepted_job = 0;
	host_step_worker(from, &ev);
	if (!from->up || !from->sim->accepted_job)
		return 0;
	show_sending(job_of_host(from, from->sim->accepted_job), to);
	return from->sim->accepted_job;
}

static void fetch_ends(struct sim *sim, struct happening *h)
{
	struct sim_job *job = job_of_host(h->host, h->id);
	int err;

	if (job->is_cancelled || job->sender->life != job->sender_life ||
	    !can_transfer(job->sender, job->host) ||
	    job_of_host(job->sender, job->sender_id)->is_cancelled)
		err = ERR_IO;
	else if (job->what->is_image)
		err = images_transfer(job->sender, job->host, job->what);
	else
		err = job_of_host(job->sender, job->sender_id)->err ? ERR_IO : fault_of_job(job);
	const bool is_same =
		volume_jobs_is_same(contents_copy(job->host, job->what->slot), job->sent);
	const bool is_tight =
		job->host->is_tight && job->what->slot && !transfer_is_move(job->what);
	const char *obstacle = volume_jobs_lack_files(job->host, job->what) ? "no files" : "";

	if (!err && !job->what->is_image) {
		err = volume_jobs_receive(job->host, &job->order, job->sent);
		job->host->fetch_count++;
	}
	end_sim_job(job, err,
		    slice_of(arena_printf(&sim->data, "%ju,%s,%s,1,1 %s", job->sent->step,
					  is_tight ? TRANSFER_RESULT_FULL : "",
					  is_same ? TRANSFER_RESULT_SAME : "",
					  is_tight ? "no room" : obstacle)));
}

static uint64_t step_of_copy(const struct host *host, const struct transfer *x)
{
	const struct content_copy *last = contents_copy(host, x->slot);

	return last && last->generation == x->generation ? last->step : 0;
}

static void dial_times_out(struct sim *sim, struct happening *h)
{
	(void)sim;
	end_sim_job(job_of_host(h->host, h->id), ERR_UNAVAILABLE, SLICE(""));
}

/* Returns the job that the peer starts for this one. Else it ends this one, and returns NULL. */
static struct sim_job *dial_job_peer(struct sim *sim, struct sim_job *job)
{
	struct host *peer = NULL;

	for (struct host *other = sim->hosts; other < sim->hosts + HOSTS; other++) {
		if (strcmp(other->node_id, job->what->peer) == 0 && can_transfer(other, job->host))
			peer = other;
	}
	if (peer && peer->is_behind_nat) {
		sim_at_host(job->host, 0, 10 * SECOND, dial_times_out, NULL)->id = job->id;
		return NULL;
	}
	if (peer && job->what->action == TRANSFER_SEND && (!peer->listens || job->is_cancelled))
		peer = NULL;
	uint64_t id = peer ? transfers_ask(peer, job->host, job->order.request) : 0;

	if (!id)
		end_sim_job(job, peer ? ERR_DENIED : ERR_UNAVAILABLE, SLICE(""));
	return id ? job_of_host(peer, id) : NULL;
}

static void begin_fetching(struct sim *sim, struct sim_job *job, const struct sim_job *sending)
{
	job->sender = sending->host;
	job->sender_id = sending->id;
	job->sender_life = job->sender->life;
	job->sent = sending->sent;
	sim_at_host(job->host, 0, time_of_job(sim, 200 * MS), fetch_ends, NULL)->id = job->id;
}

static void fetch_begins(struct sim *sim, struct happening *h)
{
	struct sim_job *job = job_of_host(h->host, h->id), *sending;

	if (job->what->slot)
		job->order.request = arena_printf(&sim->data, "%s+%ju", job->order.request,
						  step_of_copy(h->host, job->what));
	sending = dial_job_peer(sim, job);
	if (sending)
		begin_fetching(sim, job, sending);
}

static void send_ends(struct sim *sim, struct happening *h)
{
	struct sim_job *job = job_of_host(h->host, h->id);

	(void)sim;
	end_sim_job(job, job->err, SLICE(""));
}

static void begin_sending(struct sim *sim, struct sim_job *job)
{
	job->sent = arena_new(&sim->data, sizeof(*job->sent));
	if (job->what->slot)
		job->err = fault_of_job(job);
	if (job->what->slot && !job->err)
		job->err = volume_jobs_capture(job->host, &job->order, job->sent);
	sim_at_host(job->host, 0, 200 * MS, send_ends, NULL)->id = job->id;
}

static void call_begins(struct sim *sim, struct happening *h)
{
	struct sim_job *job = job_of_host(h->host, h->id), *fetching = dial_job_peer(sim, job);
	struct transfer *x = transfer_clone(&sim->data, job->what);

	if (!fetching)
		return;
	x->as.copy.receiver_step = step_of_copy(fetching->host, x);
	job->order.what = x;
	show_sending(job, fetching->host);
	begin_sending(sim, job);
	begin_fetching(sim, fetching, job);
}

/* A job that fails may have done its work. */
static void local_job_ends(struct sim *sim, struct happening *h)
{
	struct sim_job *job = job_of_host(h->host, h->id);
	int fault = job->is_cancelled ? ERR_IO : fault_of_job(job), err = 0;
	struct buf result;

	if (job->what->action == TRANSFER_RESTORE && !transfer_is_move(job->what) &&
	    h->host->dies_restoring) {
		h->host->dies_restoring = 0;
		host_crash_for(h->host, 1, NEVER_US);
		engine_leave(h->host, NEVER_US, 1);
		return;
	}
	if (!fault && bucket_is_hanging(sim, job->what)) {
		sim_at_host(h->host, 0, SECOND, local_job_ends, NULL)->id = h->id;
		return;
	}
	buf_init(&result, RESULT_MAX);
	if (job->what->action == TRANSFER_COMPARE && !fault)
		volume_jobs_compare(job->host, job->what, job->began_us, &result);
	else if (job->what->action == TRANSFER_COMPARE)
		err = fault;
	else if (!fault ||
		 (!job->is_cancelled && !h->host->engine.away && rng_chance(&sim->rng, 1, 4)))
		err = job->what->backup ? bucket_run(job->host, job->what, &result) :
					  volume_jobs_run(job->host, &job->order, &result);
	end_sim_job(job, err ? err : fault, buf_slice(&result));
	buf_done(&result);
}

/* The job's connection is a call to the engine for the worker, with frames as output. */
static void delivery_ends(struct sim *sim, struct happening *h)
{
	struct sim_job *job = job_of_host(h->host, h->id);
	struct event data = { .kind = EVENT_ENGINE_DATA, .engine_data.id = h->id };
	struct event end = { .kind = EVENT_ENGINE_REPLY, .engine_reply = { h->id, 101 } };
	struct event done = { .kind = EVENT_TRANSFER_DONE, .transfer_done.id = h->id };
	struct errmsg why = { "" };
	struct buf out;

	if (job->is_cancelled)
		return;
	buf_init(&out, RESULT_MAX);
	buf_add(&out, "\1\0\0\0\0\0\0", 8);
	if (job->what->action == TRANSFER_DISCARD)
		done.transfer_done.err = volume_jobs_discard(h->host, job->what, &why);
	else if (job->what->action == TRANSFER_RELEASE)
		done.transfer_done.err = deliveries_run(h->host, job->what, job->input, &out, &why);
	else if (!job->what->as.stage.dropped)	/* a drop finds no part that waits here */
		done.transfer_done.err = deliveries_stage(h->host, job->what, job->input, &why);
	done.transfer_done.why = slice_of(why.text);
	sim_trace(sim, "%s: job %ju delivers: %s", h->host->name, h->id, why.text);
	out.data[6] = (char)((out.len - 8) >> 8);
	out.data[7] = (char)(out.len - 8);
	data.engine_data.body = buf_slice(&out);
	if (out.len > 8)
		host_deliver(h->host, 1, WORKER, &data);
	host_deliver(h->host, 2, WORKER, &end);
	host_deliver(h->host, 3, WORKER, &done);
	buf_done(&out);
}

int transfers_flow(struct host *host, const struct effect_engine_flow *x)
{
	struct sim_job *job = job_of_host(host, x->id);
	struct event written = { .kind = EVENT_ENGINE_DATA, .engine_data.id = x->id };

	if (!job->what || !has_client_input(job->what))
		return 0;
	struct buf all;		/* an archive contains NUL bytes */

	buf_init(&all, job->input.len + x->input.len + 1);
	buf_add_slice(&all, job->input);
	buf_add_slice(&all, x->input);
	job->input = arena_copy(&host->sim->data, buf_slice(&all));
	buf_done(&all);
	if (x->input.len)
		host_deliver(host, 0, WORKER, &written);
	if (x->closes)
		sim_at_host(host, 0, time_of_job(host->sim, 10 * MS), delivery_ends, NULL)->id =
			x->id;
	return 1;
}

void transfers_effect(struct host *host, const struct effect_transfer *x)
{
	struct sim_job *job = job_of_host(host, x->id);
	struct sim *sim = host->sim;

	job->is_cancelled = !x->what;
	if (!x->what)
		return;
	job->host = host;
	job->id = x->id;
	job->began_us = sim->now_us;
	job->what = transfer_clone(&sim->data, x->what);
	job->order = (struct effect_transfer){ .what = job->what, .measures = x->measures };
	job->order.request = arena_str(&sim->data, slice_of(x->request));
	if (has_client_input(x->what))
		return;		/* transfers_flow brings its input */
	if (x->what->action == TRANSFER_DISCARD) {
		sim_at_host(host, 0, time_of_job(sim, 10 * MS), delivery_ends, NULL)->id = x->id;
		return;
	}
	contents_notice(host, x->what);
	if (x->what->address) {
		sim_at_host(host, 0, 1 * MS,
			    x->what->action == TRANSFER_FETCH ? fetch_begins : call_begins, NULL)
			->id = x->id;
	} else if (x->what->action == TRANSFER_SEND || x->what->action == TRANSFER_FETCH) {
		sim->accepted_job = job->id;
		if (x->what->action == TRANSFER_SEND)
			begin_sending(sim, job);
	} else {
		sim_at_host(host, 0,
			    time_of_job(sim, (x->what->slot || x->what->backup ? 300 : 10) * MS),
			    local_job_ends, NULL)->id = x->id;
	}
}

void transfers_free(struct sim *sim)
{
	map_done(&sim->jobs);
}
