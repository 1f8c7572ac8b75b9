/* The phases of a task: each makes an engine call and handles the answer. Every call may be
 * repeated after a crash, or after the engine disappeared in the middle of it; engine_sync.c then
 * finds out what the engine has done. */
#include "applets/worker/lifecycle/lifecycle.h"
#include "applets/worker/tasks/group_members.h"
#include <stdio.h>
#include <string.h>
#include "docker/podman.h"

enum {
	RETRY_FIRST_MS = 250, RETRY_MAX_MS = 10000,
	PAYLOAD_TRIES = 8, VOLUME_TRIES = 2,
	UNHEALTHY_EXIT = 137,	/* as in Docker's own swarm */
};
#define CHECK_INTERVAL_NS INT64_C(30000000000)	/* the engines' default */

static const char *name_in_log(struct worker *w, const struct worker_task *t)
{
	return t->spec ? task_name(&w->fx->arena, t->spec) : t->container;
}

static const char *engine_error_text(struct worker *w, const struct event_engine_reply *ev)
{
	return docker_error(&w->fx->arena, ev->status, ev->body);
}

static void ask_for_task(struct worker *w, struct worker_task *t, struct docker_request request)
{
	t->call = call_start(w, CALL_TASK, t, &request, 0);
}

static void again_later(struct worker *w, struct worker_task *t, enum phase phase)
{
	t->retry_ms = w->now_ms + worker_backoff(w, t->tries++, RETRY_FIRST_MS, RETRY_MAX_MS);
	task_to(w, t, phase);
}

/* Ends a task that has no running container: it has reached the desired state. */
static void end_as_asked(struct worker *w, struct worker_task *t)
{
	guests_explain_end(t);
	task_observe(w, t, TASK_SHUTDOWN);
	task_to(w, t, PHASE_DEAD);
}

static int is_attachment(const struct worker_task *t)
{
	return t->spec && task_is_attachment(t->spec);
}

static void container_vanished(struct worker *w, struct worker_task *t)
{
	const char *name = name_in_log(w, t);

	if (is_attachment(t)) {
		attach_end(w, t);
		return;
	}
	t->container[0] = '\0';
	t->running = 0;
	t->pid = 0;
	w->net_check = 1;
	if (task_desired(t) >= TASK_SHUTDOWN || guests_has_lost_owner(t))
		end_as_asked(w, t);
	else
		task_fail(w, t, "No such container: %s", name);
}

static void held_go(struct worker *w, struct worker_task *t)
{
	if (!t->spec && !t->removed)
		return;
	if (t->container[0])
		task_to(w, t, task_has_failed(t) && !t->running ? PHASE_DEAD : PHASE_INSPECT);
	else if (task_has_failed(t))
		task_to(w, t, PHASE_DEAD);
	else if (task_must_stop(t))
		end_as_asked(w, t);
	else if (is_attachment(t) && attach_is_wanted(w, t->id))
		task_to(w, t, PHASE_NETWORK);
	else if (is_attachment(t) || t->state >= TASK_READY)
		container_vanished(w, t);
	else if (t->spec->level > binary_level(w))
		task_fail(w, t, "this node's swarmbox is too old for the service's settings");
	else
		task_to(w, t, PHASE_IMAGE);
}

/* Returns the name under which the engine may have the task's image. A pushed image has our tag,
 * unless a client or a node of level 1 has brought it. */
static const char *image_to_inspect(struct worker *w, const struct worker_task *t)
{
	const char *id = task_image_id(t->spec);
	const char *key = own_tags_of_id(&w->fx->arena, OWN_TAG_PUSHED, id);

	if (key && !t->looks_for_id)
		return own_tags_reference(&w->fx->arena, key);
	return id ? id : t->spec->spec.container_spec->image;
}

static void image_go(struct worker *w, struct worker_task *t)
{
	const char *image = image_to_inspect(w, t);

	if (task_must_stop(t)) {
		end_as_asked(w, t);
		return;
	}
	task_observe(w, t, TASK_PREPARING);
	if (!image || !*image)
		task_fail(w, t, "the service names no image");
	else
		ask_for_task(w, t, image_inspect_request(&w->fx->arena, image));
}

void lifecycle_has_image(struct worker *w, struct worker_task *t)
{
	pulls_served(w, t);
	task_to(w, t, PHASE_NETWORK);
}

static void saw_pushed_image(struct worker *w, struct worker_task *t, const struct image *found)
{
	int was_id = t->looks_for_id;

	t->origin = found->origin;
	t->looks_for_id = t->origin == IMAGE_MISSING && !was_id;
	errmsg_set(&t->why, 0, "no node has the pushed version");
	if (t->looks_for_id) {
		task_to(w, t, PHASE_IMAGE);
	} else if (t->origin == IMAGE_MISSING && t->has_fetched) {
		pulls_reject(w, t, "it was removed at once");
	} else if (t->origin == IMAGE_MISSING) {
		task_to(w, t, PHASE_FETCH);
	} else {
		if (was_id)
			stock_hold(w, task_image_id(t->spec));
		snprintf(t->image_id, sizeof(t->image_id), "%s",
			 *found->id ? found->id : task_image_id(t->spec));
		lifecycle_has_image(w, t);
	}
}

static void image_reply(struct worker *w, struct worker_task *t,
			const struct event_engine_reply *ev)
{
	struct image found = { .origin = IMAGE_MISSING };

	if (ev->status == 200)
		found = image_parse(&w->fx->arena, ev->body, t->spec->spec.container_spec->image,
				    w->versions.is_podman);
	if (ev->status != 200 && ev->status != 404)
		task_fail(w, t, "%s", engine_error_text(w, ev));
	else if (task_image_id(t->spec))
		saw_pushed_image(w, t, &found);
	else if (t->has_fetched || pulls_is_current(w, t, found.origin))
		lifecycle_has_image(w, t);
	else
		task_to(w, t, PHASE_PULL);
}

static void pull_go(struct worker *w, struct worker_task *t)
{
	const char *image = t->spec->spec.container_spec->image;
	enum pull_outcome outcome;

	if (task_must_stop(t)) {
		end_as_asked(w, t);
		return;
	}
	outcome = pulls_ask(w, t);
	if (outcome == PULL_WAIT)
		return;
	/* Only a pull gives an image its digest. */
	if (outcome == PULL_FETCH && w->config.transfer_port && !strchr(image, '@'))
		task_to(w, t, PHASE_FETCH);
	else if (outcome == PULL_FETCH && t->origin == IMAGE_MISSING)
		pulls_reject(w, t, t->why.text);
	else
		lifecycle_has_image(w, t);
}

static void fetch_go(struct worker *w, struct worker_task *t)
{
	if (task_must_stop(t))
		end_as_asked(w, t);
	else
		duties_fetch(w, t);
}

void lifecycle_describe_network(struct worker_task *t, struct network_attachment *n,
				const struct task_bridge *bridge)
{
	const struct list *config = bridge->spec ? &bridge->spec->spec.ipam.config : NULL;
	struct slice gateway;

	if (!slice_is(slice_of(n->network.spec.name), bridge->name))
		n->network.spec.name = arena_str(&t->arena, slice_of(bridge->name));
	if (!config || !config->count || n->gateway || n->is_outside)
		return;
	gateway = slice_of(LIST_AT(config, struct ipam_config, 0)->gateway);
	n->gateway = arena_str(&t->arena, slice_cut(&gateway, '/'));
}

/* Continues when all networks exist; bridges.c runs the waiting tasks when one was created. */
static void network_go(struct worker *w, struct worker_task *t)
{
	const struct list *nets = &t->spec->networks_attachments;
	int missing = 0;

	if (task_must_stop(t)) {
		end_as_asked(w, t);
		return;
	}
	for (uint32_t i = 0; i < nets->count; i++) {
		struct network_attachment *n = LIST_AT(nets, struct network_attachment, i);
		const struct task_bridge *have = bridge_get(w, slice_of(n->network.id));
		int got = n->is_local ? 1 : bridge_need(w, slice_of(n->network.id));

		host_networks_describe(w, n);
		if (i && n->mac && n->has_one_mac) {
			task_fail(w, t, "a second MAC address needs Docker 25 or later");
			return;
		}
		if (got < 0) {
			task_fail(w, t, "network %s is not known on this node",
				  n->network.spec.name ? n->network.spec.name : n->network.id);
			return;
		}
		if (!n->is_local)
			lifecycle_describe_network(t, n, have);
		missing += !got;
	}
	if (!missing)
		task_to(w, t, is_attachment(t) ? PHASE_ATTACHED :
			payloads_has(t) || resolver_text(w, t->spec) ? PHASE_FILES : PHASE_CREATE);
}

/* Writes the task's secrets and configs. The manager sends a secret's data once, as long as it
 * knows a living task here; if that ended just before the new task arrived, the data is gone, and
 * the manager must send everything again. */
static void files_go(struct worker *w, struct worker_task *t)
{
	struct errmsg msg = { { 0 } };
	int err;

	if (t->writing_files)
		return;
	if (task_must_stop(t)) {
		end_as_asked(w, t);
		return;
	}
	err = payloads_write(w, t, &msg);
	if (err == ERR_NOT_FOUND && t->tries < PAYLOAD_TRIES) {
		again_later(w, t, PHASE_FILES);
		status_resync(w);
	} else if (err < 0) {
		task_fail(w, t, "%s", err == ERR_NOT_FOUND ?
			  "its secrets have not arrived from the managers" : msg.text);
	} else {
		t->tries = 0;
	}
}

struct template_node task_template_node(const struct worker *w)
{
	return (struct template_node){
		.id = w->config.node_id, .hostname = w->description.hostname,
		.os = w->description.platform.os,
		.architecture = w->description.platform.architecture,
	};
}

/* Returns how many of the task's networks the create request contains. Docker 28 ignores the MAC
 * address of a network that is connected later, so it is all of them if the engine permits. */
static uint32_t networks_at_create(const struct worker *w, const struct worker_task *t)
{
	uint32_t count = t->spec->networks_attachments.count;

	return count > 1 && w->versions.highest < API_MANY_NETWORKS ? 1 : count;
}

/* Returns the mount by which a task such as Traefik expects to reach the swarm, or NULL. */
static struct mount *find_api_mount(const struct worker *w, const struct task *t)
{
	const struct container_spec *spec = t && w->config.api_path ? t->spec.container_spec : NULL;

	for (uint32_t i = 0; spec && i < spec->mounts.count; i++) {
		struct mount *m = LIST_AT(&spec->mounts, struct mount, i);

		if (slice_is(slice_of(m->source), "/var/run/docker.sock"))
			return m;
	}
	return NULL;
}

/* Returns the next mount whose volume must be created before the container, or NULL. */
static const struct mount *next_early_volume(const struct worker *w, struct worker_task *t)
{
	const struct list *mounts = &t->spec->spec.container_spec->mounts;

	for (; w->versions.is_podman && t->mounts_ready < mounts->count; t->mounts_ready++) {
		if (podman_needs_volume(LIST_AT(mounts, struct mount, t->mounts_ready)))
			return LIST_AT(mounts, struct mount, t->mounts_ready);
	}
	return NULL;
}

static void volumes_go(struct worker *w, struct worker_task *t)
{
	const struct template_node node = task_template_node(w);
	const struct mount *m = next_early_volume(w, t);
	struct docker_request request;
	struct errmsg msg = { { 0 } };

	if (!m || task_must_stop(t))
		task_to(w, t, PHASE_CREATE);
	else if (podman_volume_request(&w->fx->arena, t->spec, &node, m, &request, &msg) < 0)
		task_fail(w, t, "%s", msg.text);
	else
		ask_for_task(w, t, request);
}

/* If several tasks create one volume at once, Podman may refuse all but the first. */
static void volumes_reply(struct worker *w, struct worker_task *t,
			  const struct event_engine_reply *ev)
{
	if (ev->status == 201) {
		t->mounts_ready++;
		t->tries = 0;
		task_to(w, t, PHASE_VOLUMES);
	} else if (t->tries < VOLUME_TRIES) {
		again_later(w, t, PHASE_VOLUMES);
	} else {
		task_fail(w, t, "its volume cannot be created: %s", engine_error_text(w, ev));
	}
}

static void create_go(struct worker *w, struct worker_task *t)
{
	const struct template_node node = task_template_node(w);
	struct task task = *t->spec;
	struct docker_request request;
	struct errmsg msg = { { 0 } };

	if (!task_must_stop(t) && (duties_hold_task(w, t) || guests_hold_task(w, t))) {
		t->mounts_ready = 0;	/* a duty or a prune may remove a volume meanwhile */
		return;
	}
	if (!task_must_stop(t) && next_early_volume(w, t)) {
		task_to(w, t, PHASE_VOLUMES);
		return;
	}
	t->mounts_ready = 0;
	host_networks_complete(w, t);
	if (!task_must_stop(t))
		guests_fill_request(w, &task);
	if (t->has_resolver)
		resolver_mount(w, &task);
	resolver_hide_names(w, &task);
	t->is_new = 1;
	if (find_api_mount(w, &task) || t->image_id[0] || w->versions.is_podman)
		task.spec = *(struct task_spec *)model_copy(&w->fx->arena, &task_spec_table,
							    &task.spec);
	if (find_api_mount(w, &task))
		find_api_mount(w, &task)->source = w->config.api_path;
	if (t->image_id[0])
		task.spec.container_spec->image = t->image_id;
	if (w->versions.is_podman)
		podman_fit(&w->fx->arena, &task, &node, w->description.engine.engine_version);
	task.networks_attachments.count = networks_at_create(w, t);
	if (task_must_stop(t))
		end_as_asked(w, t);
	else if (container_create_request(&w->fx->arena, &task, &node, w->config.files_dir,
					  &request, &msg) < 0)
		task_fail(w, t, "%s", msg.text);
	else
		ask_for_task(w, t, request);
}

static int keep_id(struct worker_task *t, const char *id)
{
	size_t n = id ? strlen(id) : 0;

	if (n == 0 || n > WORKER_ID_MAX)
		return ERR_INVALID;
	memcpy(t->container, id, n + 1);
	return 0;
}

static void create_reply(struct worker *w, struct worker_task *t,
			 const struct event_engine_reply *ev)
{
	const char *warnings = "";

	if (ev->status == 409) {	/* the container exists: from an earlier call of ours, or
					 * from another program */
		task_to(w, t, PHASE_INSPECT);
		return;
	}
	if (ev->status != 201) {
		bridge_doubt(w, t->spec);
		task_fail(w, t, "%s", engine_error_text(w, ev));
		return;
	}
	if (keep_id(t, container_created_id(&w->fx->arena, ev->body)) < 0) {
		task_fail(w, t, "the engine returned no container id");
		return;
	}
	for (const struct json *e = container_warnings(&w->fx->arena, ev->body); e;
	     e = json_next(e)) {
		effects_log(w->fx, LOG_WARNING, "task %s: the engine warns: %.*s",
			    name_in_log(w, t), SLICE_ARGS(json_string(e)));
		warnings = arena_printf(&w->fx->arena, "%s%s%.*s", warnings, *warnings ? " " : "",
					SLICE_ARGS(json_string(e)));
	}
	problems_task_created(w, t, warnings);
	t->attached = networks_at_create(w, t);
	task_to(w, t, PHASE_CONNECT);
}

static void inspect_go(struct worker *w, struct worker_task *t)
{
	const char *name = t->container[0] ? t->container : name_in_log(w, t);

	t->again = 0;
	ask_for_task(w, t, container_inspect_request(&w->fx->arena, name));
}

/* Returns 1 if we must request a health check. Podman lets systemd run health checks, so without
 * systemd they never run: if none has begun for an interval, we request one. */
static int must_check(struct worker *w, struct worker_task *t, const struct container *c)
{
	const struct container_spec *s = t->spec ? t->spec->spec.container_spec : NULL;
	int64_t interval = s && s->healthcheck ? s->healthcheck->interval : 0;

	if (!w->versions.is_podman || c->health == HEALTH_NONE || task_must_stop(t))
		return 0;
	if (t->check_ms && w->now_ms >= t->check_ms && slice_is(c->checked, t->checked))
		return 1;
	if (t->check_ms && slice_is(c->checked, t->checked))
		return 0;
	snprintf(t->checked, sizeof(t->checked), "%.*s", SLICE_ARGS(c->checked));
	t->check_ms = w->now_ms + (uint64_t)(interval > 0 ? interval : CHECK_INTERVAL_NS) / 1000000;
	return 0;
}

static void saw_running(struct worker *w, struct worker_task *t, const struct container *c)
{
	/* Others may wait for the start alone (task_has_begun). */
	if (c->health == HEALTH_STARTING && t->pid != c->pid)
		task_changed(w, t);
	if (t->pid && t->pid != c->pid)
		guests_owner_restarted(w, t);
	t->running = t->ran = 1;
	t->pid = c->pid;
	t->stop_signal = c->stop_signal;
	t->exit_code = 0;
	arena_reset(&t->seen);
	t->ports.items = arena_array(&t->seen, c->ports.count, sizeof(struct port_config));
	t->ports.count = c->ports.count;
	if (c->ports.count)
		memcpy(t->ports.items, c->ports.items, c->ports.count * sizeof(struct port_config));
	if (!task_has_failed(t))
		task_observe(w, t, TASK_STARTING);
	if (w->config.api_is_new && !t->is_new && find_api_mount(w, t->spec))
		task_fail(w, t, "swarmbox has restarted: the mounted docker.sock is closed");
	if (c->health == HEALTH_UNHEALTHY && !task_must_stop(t)) {
		t->unhealthy = 1;
		task_changed(w, t);
	} else if (c->health != HEALTH_STARTING && !task_has_failed(t)) {
		task_observe(w, t, TASK_RUNNING);
	}
	if (!early_task_check(w, t, c))
		task_to(w, t, must_check(w, t, c) ? PHASE_CHECK : PHASE_RUNNING);
}

static void saw_exited(struct worker *w, struct worker_task *t, const struct container *c)
{
	const char *more = c->error ? c->error : c->out_of_memory ? "out of memory" : NULL;

	t->running = 0;
	t->ran = 1;
	if (guests_may_be_killed(t, c)) {
		again_later(w, t, PHASE_INSPECT);
		return;
	}
	t->tries = 0;
	if (!task_has_failed(t)) {
		t->pid = 0;
		t->exit_code = c->exit_code;
	}
	w->net_check = 1;
	if (task_has_failed(t))
		task_to(w, t, PHASE_DEAD);
	else if (t->is_evicted)
		task_fail(w, t, FAREWELL_SHUTDOWN_TEXT);
	else if (t->unhealthy)
		task_fail(w, t, "task: non-zero exit (%d): dockerexec: unhealthy container",
			  UNHEALTHY_EXIT);
	else if (task_desired(t) >= TASK_SHUTDOWN || guests_has_lost_owner(t))
		end_as_asked(w, t);
	else if (c->exit_code)
		task_fail(w, t, "task: non-zero exit (%lld)%s%s", (long long)c->exit_code,
			  more ? ": " : "", more ? more : "");
	else
		task_observe(w, t, TASK_COMPLETE);
	task_to(w, t, PHASE_DEAD);
}

/* Checks whether a user's container still has the task's address. */
static void saw_attached(struct worker *w, struct worker_task *t, const struct container *c)
{
	const struct network_attachment *n = t->spec->networks_attachments.items;
	struct slice rest = slice_of(n->addresses.items[0]), address = slice_cut(&rest, '/');
	uint32_t i = 0;

	while (i < c->networks.count && strcmp(c->networks.items[i], n->network.spec.name) != 0)
		i++;
	attached_saw(w, t, c, i);
	if (i == c->networks.count || (*c->addresses.items[i] &&
				       !slice_is(address, c->addresses.items[i]))) {
		attach_end(w, t);
		return;
	}
	t->running = c->state == CONTAINER_RUNNING;
	task_observe(w, t, t->running ? TASK_RUNNING : TASK_READY);
	task_to(w, t, PHASE_ATTACHED);
}

static void attached_go(struct worker *w, struct worker_task *t)
{
	const struct network_attachment *n = t->spec->networks_attachments.items;

	if (task_must_stop(t) && t->container[0])
		ask_for_task(w, t, container_disconnect_request(&w->fx->arena, t->container,
								n->network.spec.name));
	else if (task_must_stop(t))
		attach_end(w, t);
}

static void attached_reply(struct worker *w, struct worker_task *t,
			   const struct event_engine_reply *ev)
{
	(void)ev;	/* the container may be gone */
	attach_end(w, t);
}

static void saw_container(struct worker *w, struct worker_task *t, const struct container *c)
{
	if (is_attachment(t)) {
		saw_attached(w, t, c);
		return;
	}
	switch (c->state) {
	case CONTAINER_CREATED:
		t->running = 0;
		t->attached = 1;
		task_to(w, t, PHASE_CONNECT);
		break;
	case CONTAINER_RUNNING:
		saw_running(w, t, c);
		break;
	case CONTAINER_EXITED:
		saw_exited(w, t, c);
		break;
	case CONTAINER_REMOVING:
		again_later(w, t, PHASE_INSPECT);
		break;
	}
}

static void inspect_reply(struct worker *w, struct worker_task *t,
			  const struct event_engine_reply *ev)
{
	struct container c;
	struct errmsg msg = { { 0 } };

	if (ev->status == 404 && t->container[0]) {
		container_vanished(w, t);
		return;
	}
	if (ev->status == 404) {	/* the old container with that name was removed meanwhile */
		again_later(w, t, PHASE_CREATE);
		return;
	}
	if (ev->status != 200 || container_parse(&w->fx->arena, ev->body, &c, &msg) < 0) {
		again_later(w, t, PHASE_INSPECT);
		return;
	}
	if (!t->container[0] && (!c.task_id || strcmp(c.task_id, t->id) != 0)) {
		task_fail(w, t, "the container name %s is in use", name_in_log(w, t));
		return;
	}
	if (keep_id(t, c.id) < 0)
		task_fail(w, t, "the engine returned no container id");
	else if (t->again)
		task_to(w, t, PHASE_INSPECT);
	else
		saw_container(w, t, &c);
}

static void connect_go(struct worker *w, struct worker_task *t)
{
	const struct list *nets = t->spec ? &t->spec->networks_attachments : NULL;

	if (task_must_stop(t)) {
		end_as_asked(w, t);
	} else if (nets && t->attached < nets->count) {
		const struct network_attachment n = resolver_attachment(w, t->spec, t->attached);

		ask_for_task(w, t, container_connect_request(&w->fx->arena, t->container, &n));
	} else {
		task_to(w, t, PHASE_READY);
	}
}

static void connect_reply(struct worker *w, struct worker_task *t,
			  const struct event_engine_reply *ev)
{
	const char *err = engine_error_text(w, ev);

	/* The call may have been made before a crash. */
	if (ev->status == 200 || container_was_connected(ev->status, err)) {
		t->attached++;
		task_to(w, t, PHASE_CONNECT);
		return;
	}
	bridge_doubt(w, t->spec);
	task_fail(w, t, "%s", err);
}

static void ready_go(struct worker *w, struct worker_task *t)
{
	if (task_must_stop(t)) {
		end_as_asked(w, t);
		return;
	}
	if (t->spec && !t->spec->awaits_check && t->spec->copy && !t->is_restored)
		return;		/* duties.c first restores volumes that are outdated or lost */
	if (duties_hold_task(w, t) || guests_hold_task(w, t))
		return;
	task_observe(w, t, TASK_READY);
	if (task_desired(t) >= TASK_RUNNING)
		task_to(w, t, PHASE_START);
}

static void start_go(struct worker *w, struct worker_task *t)
{
	if (task_must_stop(t)) {
		end_as_asked(w, t);
		return;
	}
	task_observe(w, t, TASK_STARTING);
	ask_for_task(w, t, container_start_request(&w->fx->arena, t->container));
}

static void start_reply(struct worker *w, struct worker_task *t,
			const struct event_engine_reply *ev)
{
	if (ev->status == 204 || ev->status == 304) {
		bridge_started(w, t->spec);
		task_to(w, t, PHASE_INSPECT);
	} else {
		bridge_doubt(w, t->spec);
		task_fail(w, t, "starting container failed: %s", engine_error_text(w, ev));
	}
}

static void running_go(struct worker *w, struct worker_task *t)
{
	if (task_must_stop(t)) {
		if (!drain_must_wait(w, t) && !guests_hold_owner(w, t))
			task_to(w, t, PHASE_STOP);
	} else if (t->check_ms && w->now_ms >= t->check_ms) {
		task_to(w, t, PHASE_INSPECT);
	} else if (t->check_ms) {
		worker_retry_at(w, t->check_ms);
	}
}

static void check_go(struct worker *w, struct worker_task *t)
{
	if (task_must_stop(t))
		task_to(w, t, PHASE_RUNNING);
	else
		ask_for_task(w, t, container_check_request(&w->fx->arena, t->container));
}

/* Ignores the answer: the next inspection shows the result. If the check could not start, the next
 * attempt follows after an interval. */
static void check_reply(struct worker *w, struct worker_task *t,
			const struct event_engine_reply *ev)
{
	(void)ev;
	t->check_ms = 0;
	task_to(w, t, PHASE_INSPECT);
}

/* Stops the container. The engine kills it after the grace period. */
static void stop_go(struct worker *w, struct worker_task *t)
{
	ask_for_task(w, t, container_stop_request(&w->fx->arena, t->container, task_grace_ns(t)));
}

static void stop_reply(struct worker *w, struct worker_task *t, const struct event_engine_reply *ev)
{
	if (ev->status == 204 || ev->status == 304 || ev->status == 404)
		task_to(w, t, PHASE_INSPECT);
	else
		again_later(w, t, PHASE_INSPECT);
}

/* Keeps an ended container, but removes it at once if it never ran: an unanswered start, from
 * before a crash or an engine's failure, might still be executed. */
static void dead_go(struct worker *w, struct worker_task *t)
{
	if (is_attachment(t))
		t->container[0] = '\0';		/* it is the user's */
	payloads_remove_files(w, t);
	if (t->container[0] &&
	    (task_desired(t) >= TASK_REMOVE || !t->ran || guests_block_removal(w, t)))
		task_to(w, t, PHASE_REMOVE);
	else if (!t->container[0] && t->removed)
		task_forget(w, t);
}

static void remove_go(struct worker *w, struct worker_task *t)
{
	ask_for_task(w, t, container_remove_request(&w->fx->arena, t->container));
}

static void remove_reply(struct worker *w, struct worker_task *t,
			 const struct event_engine_reply *ev)
{
	if (ev->status != 200 && ev->status != 204 && ev->status != 404) {
		again_later(w, t, PHASE_REMOVE);	/* 409: the engine is already removing it */
		return;
	}
	t->container[0] = '\0';
	t->tries = 0;
	if (t->spec && !t->removed && !task_has_failed(t))
		container_vanished(w, t);	/* restored managers have assigned it meanwhile */
	else
		task_to(w, t, PHASE_DEAD);
}

static void no_reply(struct worker *w, struct worker_task *t, const struct event_engine_reply *ev)
{
	(void)ev;
	task_run(w, t);
}

const struct wphase_row lifecycle_table[PHASE_COUNT] = {
	[PHASE_HELD] = { held_go, no_reply },
	[PHASE_IMAGE] = { image_go, image_reply },
	[PHASE_PULL] = { pull_go, no_reply },
	[PHASE_FETCH] = { fetch_go, no_reply },
	[PHASE_NETWORK] = { network_go, no_reply },
	[PHASE_FILES] = { files_go, no_reply },
	[PHASE_VOLUMES] = { volumes_go, volumes_reply },
	[PHASE_CREATE] = { create_go, create_reply },
	[PHASE_INSPECT] = { inspect_go, inspect_reply },
	[PHASE_CONNECT] = { connect_go, connect_reply },
	[PHASE_READY] = { ready_go, no_reply },
	[PHASE_START] = { start_go, start_reply },
	[PHASE_RUNNING] = { running_go, no_reply },
	[PHASE_REJOIN] = { early_rejoin_go, early_rejoin_reply },
	[PHASE_CHECK] = { check_go, check_reply },
	[PHASE_STOP] = { stop_go, stop_reply },
	[PHASE_DEAD] = { dead_go, no_reply },
	[PHASE_REMOVE] = { remove_go, remove_reply },
	[PHASE_ATTACHED] = { attached_go, attached_reply },
};
