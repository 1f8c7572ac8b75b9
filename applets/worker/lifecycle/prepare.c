/* Gets what a task needs before its container can be created. See lifecycle.h.
 *
 * Each prerequisite, such as the image or a network, answers ready, wait or fail. Before it waits,
 * it asks the engine or another module of the worker, and the task runs again when the answer
 * arrives. Those modules only store their answer in the task: prepare_go alone chooses the next
 * step. */
#include "applets/worker/lifecycle/lifecycle.h"
#include <assert.h>
#include "applets/lib/engine/podman.h"
#include "applets/lib/engine/project_labels.h"

enum { PAYLOAD_TRIES = 8, VOLUME_TRIES = 2 };

static enum readiness refuse_need(struct worker_task *t, const char *why)
{
	errmsg_set(&t->why, 0, "%s", why);
	return NEED_FAILS;
}

/* Returns true if only our nftables rules keep the task from reaching the outside through the
 * ingress network. The managers recognise such a task and set its `level`
 * (manager/pass/confinement.h). The netmap cannot be used here, because it does not yet list a
 * replacement task that is being prepared. */
static bool needs_own_rules(const struct lifecycle *life, const struct task *task)
{
	const struct network_attachment *all = task->networks_attachments.items;
	uint32_t internal = 0, ingress = 0;

	if (!task->level || !labels_get(&task->service_labels, PROJECT_NAME_LABEL))
		return false;
	for (uint32_t i = 0; i < task->networks_attachments.count; i++) {
		const struct slice id = slice_of(all[i].network.id);
		const struct task_bridge *b = bridge_get(life->bridges, id);

		if (!b || !b->spec)
			return false;
		internal += b->spec->spec.internal != 0;
		ingress += b->spec->spec.ingress != 0;
	}
	return internal && ingress && internal + ingress == task->networks_attachments.count;
}

/* Checks that the task's networks exist. bridges.c queues the waiting tasks again when a network
 * has been created. */
static enum readiness need_networks(struct lifecycle *life, struct worker_task *t)
{
	const struct list *nets = &t->spec->networks_attachments;
	int missing = 0;

	for (uint32_t i = 0; i < nets->count; i++) {
		struct network_attachment *n = LIST_AT(nets, struct network_attachment, i);
		const struct task_bridge *have = bridge_get(life->bridges, slice_of(n->network.id));
		const int got =
			n->is_local ? 1 : bridge_need(life->bridges, slice_of(n->network.id));
		const char *name = n->network.spec.name ? n->network.spec.name : n->network.id;

		host_networks_describe(life->bridges, n);
		if (i && n->mac && n->has_one_mac)
			return refuse_need(t, "a second MAC address needs Docker 25 or later");
		if (got < 0)
			return refuse_need(t, arena_printf(life->step->arena,
							   "network %s is not known on this node",
							   name));
		if (!n->is_local)
			bridge_describe(t, n, have);
		missing += !got;
	}
	if (missing)
		return NEED_WAITS;
	const struct data_plane *plane = life->bridges->plane;

	if (plane->no_vips && !plane->accepted_tables && needs_own_rules(life, t->spec))
		return refuse_need(t, "its route would give it a way out of its internal "
				      "networks, as this node lacks nftables or VXLAN");
	return NEED_IS_READY;
}

/* Writes the task's secrets and configs. The manager sends a secret's data only once, as long as it
 * knows of a live task here that uses it. If that task ended just before the new one arrived, the
 * data has been wiped, and the manager must send everything again. */
static enum readiness need_files(struct lifecycle *life, struct worker_task *t)
{
	const struct strings resolvers = resolver_texts(life->bridges, t);
	struct errmsg msg = { { 0 } };

	if ((t->has_files && !t->has_outdated_files) || (!payloads_has(t) && !resolvers.count))
		return NEED_IS_READY;
	const int err = payloads_write(life->payloads, t, &resolvers, &msg);

	if (err == ERR_NOT_FOUND && (t->tries < PAYLOAD_TRIES || t->ran)) {
		lifecycle_retry(life, t, PHASE_PREPARE);
		status_resync(life->session);
		return NEED_WAITS;
	}
	if (err == ERR_NOT_FOUND)
		return refuse_need(t, "its secrets have not arrived from the managers");
	if (err < 0)
		return refuse_need(t, msg.text);
	t->tries = 0;
	return NEED_WAITS;
}

/* Returns the next mount whose volume must be created before the container, or NULL. */
static const struct mount *next_early_volume(const struct lifecycle *life, struct worker_task *t)
{
	const struct list *mounts = &t->spec->spec.container_spec->mounts;

	for (; life->engine->versions.is_podman && t->mounts_ready < mounts->count;
	     t->mounts_ready++) {
		if (podman_needs_volume(LIST_AT(mounts, struct mount, t->mounts_ready)))
			return LIST_AT(mounts, struct mount, t->mounts_ready);
	}
	return NULL;
}

/* Prepares the task's own volumes, and waits for the containers whose volumes and namespaces it
 * shares. */
static enum readiness need_volumes(struct lifecycle *life, struct worker_task *t)
{
	const struct template_node node = task_template_node(life->engine);
	struct docker_request request;

	if (t->container[0] || t->spec->is_trial) /* the task is restarting, or mounts no volumes */
		return NEED_IS_READY;
	if (volume_transfers_hold_task(life->duties, t) ||
	    group_members_hold_task(life->tasks, t)) {
		/* start over: a job or a prune may remove a volume during the wait */
		t->mounts_ready = 0;
		return NEED_WAITS;
	}
	const struct mount *m = next_early_volume(life, t);

	if (!m) {
		t->mounts_ready = 0;
		return NEED_IS_READY;
	}
	if (podman_volume_request(life->step->arena, t->spec, &node, m, &request, &t->why) < 0)
		return NEED_FAILS;
	t->call = call_start_task(life->engine, t, &request, 0);
	return NEED_WAITS;
}

/* If several tasks create one volume at once, Podman may refuse all but the first. */
static void note_created_volume(struct lifecycle *life, struct worker_task *t,
				const struct event_engine_reply *ev)
{
	if (ev->status == 201) {
		t->mounts_ready++;
		t->tries = 0;
		task_run(life->tasks, t);
	} else if (t->tries < VOLUME_TRIES) {
		lifecycle_retry(life, t, PHASE_PREPARE);
	} else {
		task_deny(life->tasks, t, "its volume cannot be created: %s",
			  docker_error(life->step->arena, ev->status, ev->body));
	}
}

static enum readiness ask_for_need(struct lifecycle *life, struct worker_task *t)
{
	if (t->is_denied)
		return NEED_FAILS;
	switch (t->need) {
	case NEED_IMAGE:
		return task_image_need(life, t);
	case NEED_NETWORKS:
		return need_networks(life, t);
	case NEED_FILES:
		return task_is_attachment(t->spec) ? NEED_IS_READY : need_files(life, t);
	case NEED_VOLUMES:
		return task_is_attachment(t->spec) ? NEED_IS_READY : need_volumes(life, t);
	case NEED_NOTHING:
		break;
	}
	return NEED_IS_READY;
}

void prepare_begin(struct lifecycle *life, struct worker_task *t, enum need first)
{
	t->need = first;
	t->image_step = IMAGE_STEP_LOOK;
	t->is_denied = 0;
	t->has_files &= first > NEED_FILES || t->container[0];
	task_to(life->tasks, t, PHASE_PREPARE);
}

void prepare_go(struct lifecycle *life, struct worker_task *t)
{
	assert(t->phase == PHASE_PREPARE && t->spec && !t->call);
	/* wait for the task's files to be written: a stop could not remove them yet */
	if (t->writing_files)
		return;
	if (task_must_stop(t) && !t->is_denied) {
		container_end_as_asked(life, t);
		return;
	}
	for (; t->need < NEED_NOTHING; t->need++) {
		const enum readiness answer = ask_for_need(life, t);

		if (answer == NEED_FAILS)
			task_fail(life->tasks, t, "%s", t->why.text);
		if (answer != NEED_IS_READY)
			return;
	}
	if (task_is_attachment(t->spec)) {
		task_to(life->tasks, t, PHASE_ATTACHED);
	} else if (t->container[0]) {
		t->attached = 0;
		task_to(life->tasks, t, t->has_stale_network ? PHASE_CONNECT : PHASE_READY);
	} else {
		lifecycle_create(life,
				 t); /* at once, so that no job takes a volume after the checks */
	}
}

void prepare_reply(struct lifecycle *life, struct worker_task *t,
		   const struct event_engine_reply *ev)
{
	assert(t->need == NEED_IMAGE || t->need == NEED_VOLUMES);
	if (t->need == NEED_IMAGE)
		task_image_reply(life, t, ev);
	else
		note_created_volume(life, t, ev);
}
