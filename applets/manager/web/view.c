/*
 * GET /swarm/view, see private.h.
 *
 * A viewer has a set of changed objects instead of a queue of changes, and gets its next piece only
 * when it has received the last one. So a slow viewer skips versions, and costs one piece of
 * memory.
 */
#include "applets/manager/web/private.h"
#include <stdio.h>
#include "applets/manager/state/mounted.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/services/job_outcome.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/state/claims.h"
#include "applets/lib/routes/redact.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/route.h"
#include "base/mem.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/payload.h"

enum {
	VIEWERS_MAX = 32,
	VIEW_CHANGES_MAX = 128 << 10,	/* of all viewers; a viewer above its share starts again */
	VIEW_PIECE_BYTES = 64 << 10,
	VIEW_PAUSE_MS = 200,		/* between two pieces with differences */
	VIEW_HEALTH_MS = 1000,		/* between two evaluations while objects change */
};

/* The first part of a view. The cluster stands for the health. */
static const uint8_t summary_kinds[] = { OBJECT_NODE, OBJECT_SERVICE, OBJECT_NETWORK, OBJECT_SECRET,
					 OBJECT_CONFIG, OBJECT_CLUSTER, OBJECT_TASK };

struct viewer {
	struct address request;
	int follows, has_tasks, is_brief, is_stale;
	size_t part;			/* in summary_kinds; beyond it: the summary is complete */
	char after[ID_LEN + 1];		/* the smallest id of that part that is still due */
	char service[ID_LEN + 1];	/* brief tasks come by services: the current one */
	struct map changed;		/* the kind as one byte, then the id */
	struct arena arena;		/* owns the stacks */
	struct strings stacks;		/* of its login, see api/scope.h */
	struct map shown;		/* with stacks: the ids of the objects that it has got */
	struct view_health health;	/* with stacks; else it shares the monitor's */
	bool awaits_health;		/* an evaluation is running for it */
	int is_sent, is_lost;
	uint64_t next_ms;		/* send no differences before then */
	uint64_t pulse_ms;		/* when to send nodes and health again */
};

/* ---- lines ---- */

static void put_node_row(struct call *c, struct json_writer *w, const struct node *n,
			 uint64_t history)
{
	const struct load_history *l = monitor_load_of(c->api->monitor, n);
	const struct api_manager *m = api_manager_find(c->turn, n->meta.id);

	json_printf(w, "'name':%s,'role':%s,'state':%s,'availability':%s,'message':%s,'address':%s,"
		    "'engine':%s,'cpus':%jd", monitor_node_name(n),
		    !m ? "worker" : m->leader ? "leader" : "manager",
		    m && !m->reachable && n->status.state == NODE_READY ? "unreachable" :
		    node_state_names[n->status.state], availability_names[n->spec.availability],
		    n->status.message, n->status.addr, n->description.engine.engine_version,
		    n->description.resources.nano_cpus / SECOND_NS);
	model_write_labels(w, "labels", &n->spec.labels);
	if (n->down_at)
		json_put_i64(w, "down", n->down_at / MS_NS);
	if (!l)
		return;
	json_printf(w, "'memory':%ju,'disk':%ju,'reports':%ju", l->last.memory_bytes,
		    l->last.disk_bytes, l->count);
	json_put_array(w, "load");
	for (uint64_t i = l->count > history ? l->count - history : 0; i < l->count; i++) {
		const uint8_t *p = l->percents[i % LOAD_HISTORY];

		json_printf(w, "[%d,%d,%d]", p[0], p[1], p[2]);
	}
	json_close_array(w);
}

/* Gives the digest or pushed id apart, and short. */
static void put_image(struct json_writer *w, const struct task_spec *spec)
{
	struct slice image = slice_of(spec->container_spec ? spec->container_spec->image : NULL);

	json_put_slice(w, "image", slice_cut(&image, '@'));
	if (image_version_short(spec->container_spec).len)
		json_put_slice(w, "digest", image_version_short(spec->container_spec));
}

static void put_payload_ids(struct json_writer *w, const struct list *references)
{
	for (uint32_t i = 0; i < references->count; i++)
		json_write_str(w, LIST_AT(references, struct payload_reference, i)->id);
}

static void put_words(struct json_writer *w, const char *key, const struct strings *words)
{
	json_put_strings(w, key, words->items, words->count);
}

static void put_route_row(const struct state *state, struct json_writer *w, struct lb_route *route)
{
	static const char *const schemes[] = { [LB_HTTP] = "http", [LB_TCP] = "tcp",
					       [LB_UDP] = "udp", [LB_HTTPS] = "https" };

	json_open_object(w);
	json_put_str(w, "name", route->set.name);
	put_words(w, "hosts", &route->set.host);
	put_words(w, "paths", &route->set.path);
	json_write_key(w, "chains");	/* for each host, or for all if it names none */
	json_open_array(w);
	for (uint32_t i = 0; i < route->set.host.count || i == 0; i++) {
		struct strings chains = route_certificates_chains(state, route,
			route->set.host.count ? route->set.host.items[i] : "*");

		json_write_strings(w, chains.items, chains.count);
	}
	json_close_array(w);
	json_put_array(w, "listens");
	for (const struct lb_listen *l = route->listens; l < route->listens + route->listen_count;
	     l++) {
		if (l->kind <= LB_HTTPS)
			json_printf(w, "[%s,%d]", schemes[l->kind], l->port);
	}
	json_close_array(w);
	json_close_object(w);
}

static void put_routes(struct call *c, struct json_writer *w, const struct service *s)
{
	struct lb_route *route;

	if (!labelled_needs_ingress(s))
		return;
	const struct claimant *by = claims_find(deploy_routes_claims(c), s->meta.id);

	json_put_array(w, "routes");
	for (uint32_t i = 0; i < by->routes.texts.count; i++) {
		if (claims_parse_route(by, by->routes.texts.items[i], &route) < 0)
			continue;
		put_route_row(c->turn->state, w, route);
		route_free(route);
	}
	json_close_array(w);
}

/* A task's own row is not sent again when another task of its slot changes. */
static void put_successors(struct call *c, struct json_writer *w, const struct service *s)
{
	const struct conditions all = service_slots(c->turn->arena, c->turn->state, s);

	json_put_array(w, "successors");
	for (uint32_t i = 0; i < all.count; i++)
		if (all.slots[i].replacement)
			json_write_str(w, all.slots[i].replacement->meta.id);
	json_close_array(w);
}

static void put_service_row(struct call *c, struct json_writer *w, const struct service *s)
{
	const struct service_counts n = service_count(c->turn->state, s);
	const struct task_spec *t = &s->spec.task_template;
	const struct update_status *u = s->update_status;
	const struct labels labels = redact_labels(c->turn->arena, &s->spec.labels);

	json_printf(w, "'name':%s,'mode':%s,'running':%ju,'desired':%ju,'completed':%ju,"
		    "'previous':%d", s->spec.name, service_mode_name(s), n.running,
		    s->job_status ? n.active : n.desired, n.completed + n.succeeded,
		    s->previous_spec != NULL);
	json_put_u64(w, "ready", n.well);
	json_put_i64(w, "edited", service_changed_at(s) / MS_NS);
	if (n.stopped)
		json_put_u64(w, "stopped", n.stopped);
	if (s->wish && in_place_is_set(t))	/* a new replica inherits it */
		json_put_str(w, "wish", desired_action_names[s->wish->kind]);
	put_image(w, t);
	model_write_labels(w, "labels", &labels);
	put_routes(c, w, s);
	put_successors(c, w, s);
	job_outcome_put_row(c->turn, s, w);
	if (mounted_data(t) != DATA_NONE)
		json_put_bool(w, "volumes", 1);
	if (u)
		json_printf(w, "'update':%s,'message':%s,'started':%jd,'ended':%jd",
			    update_state_names[u->state], u->message, u->started_at / MS_NS,
			    u->completed_at / MS_NS);
	if (u && u->paused_at)
		json_put_i64(w, "paused", u->paused_at / MS_NS);
	json_put_array(w, "ports");
	for (uint32_t i = 0; i < s->endpoint.ports.count; i++)
		model_encode(w, &port_config_table, MODEL_API,
			     LIST_AT(&s->endpoint.ports, struct port_config, i));
	json_close_array(w);
	put_words(w, "constraints", t->placement ? &t->placement->constraints :
		  &(struct strings){ 0 });
	json_put_array(w, "uses");
	for (uint32_t i = 0; i < t->networks.count; i++)
		json_write_str(w, LIST_AT(&t->networks, struct network_target, i)->target);
	if (t->container_spec) {
		put_payload_ids(w, &t->container_spec->secrets);
		put_payload_ids(w, &t->container_spec->configs);
	}
	json_close_array(w);
}

static void put_task_row(struct json_writer *w, const struct task *t)
{
	json_printf(w, "'service':%s,'slot':%ju,'node':%s,'state':%s,'active':%d,'started':%jd,"
		    "'since':%jd", t->service_id, t->slot, t->node_id,
		    container_state_word(t), task_is_active(t), t->running_at / MS_NS,
		    container_state_since(t) / MS_NS);
	put_image(w, &t->spec);
	if (container_state_complaint(t))
		json_put_str(w, "error", container_state_complaint(t));
	if (t->status.run)
		json_printf(w, "'restarts':%ju,'exit':%jd,'ended':%jd", t->status.run->restarts,
			    container_state_last_exit(t), t->status.run->ended_at / MS_NS);
}

static void put_network_row(struct call *c, struct json_writer *w, const struct network *n)
{
	const struct list *subnets = &n->spec.ipam.config;

	json_printf(w, "'name':%s,'subnet':%s,'ingress':%d,'internal':%d,'attachable':%d,"
		    "'encrypted':%d", n->spec.name,
		    subnets->count ? LIST_AT(subnets, struct ipam_config, 0)->subnet : "",
		    n->spec.ingress, n->spec.internal, n->spec.attachable,
		    encryption_covers(state_cluster(c->turn->state), n));
}

static void put_payload_row(struct json_writer *w, const struct payload *p, int is_secret)
{
	int64_t expiry_ms = is_secret && !p->replaced ? route_certificates_expiry_ms(p) : 0;

	json_put_str(w, "name", p->spec.name);
	if (expiry_ms)
		json_put_i64(w, "expires", expiry_ms);
}

static struct view_health *health_of_viewer(struct call *c, struct viewer *v)
{
	return v->stacks.count ? &v->health : &c->api->monitor->health;
}

/* Returns true if the viewer's health is ready for its line. Else call it again in the next piece.
 * A viewer joins a running evaluation, and after its first also takes one of this second. */
static bool prepare_view_health(struct call *c, struct viewer *v, bool is_first)
{
	struct view_health *h = health_of_viewer(c, v);
	const bool is_recent = h->began_ms / VIEW_HEALTH_MS == c->turn->now_ms / VIEW_HEALTH_MS;

	if (!v->awaits_health && !h->is_running && (is_first || !is_recent))
		view_health_begin(h, c);
	if (h->is_running)
		view_health_continue(h, c);
	v->awaits_health = h->is_running;
	return !h->is_running;
}

static void write_swarm_line(struct call *c, struct body *b, struct viewer *v,
			     const struct meta *cluster)
{
	struct json_writer *w = &b->w;

	json_open_object(w);
	json_printf(w, "'type':%s,'id':%s,'created':%jd,'changed':%jd", "swarm", cluster->id,
		    cluster->created_at / MS_NS, cluster->updated_at / MS_NS);
	json_put_i64(w, "now", c->turn->wall_ns / MS_NS);
	json_write_key(w, "health");
	json_write_raw(w, buf_slice(&health_of_viewer(c, v)->text));
	json_close_object(w);
	buf_add_char(&b->text, '\n');
}

/* object NULL: it is gone. is_first: the viewer has not seen the object before. */
static void write_view_line(struct call *c, struct body *b, enum object_kind kind, const char *id,
			    const void *object, int is_first)
{
	const struct payload *payload = object;
	const struct meta *meta = object;
	struct json_writer *w = &b->w;

	if (object && kind == OBJECT_TASK && task_is_attachment(object))
		object = NULL;
	json_open_object(w);
	json_printf(w, "'type':%s,'id':%s", object_kind_names[kind], id);
	if (object)
		json_printf(w, "'created':%jd,'changed':%jd", meta->created_at / MS_NS,
			    meta->updated_at / MS_NS);
	if (!object)
		json_put_bool(w, "gone", 1);
	else if (kind == OBJECT_TASK)
		put_task_row(w, object);
	else if (kind == OBJECT_SERVICE)
		put_service_row(c, w, object);
	else if (kind == OBJECT_NODE)
		put_node_row(c, w, object, is_first ? LOAD_HISTORY : 1);
	else if (kind == OBJECT_NETWORK)
		put_network_row(c, w, object);
	else
		put_payload_row(w, payload, kind == OBJECT_SECRET);
	json_close_object(w);
	buf_add_char(&b->text, '\n');
}

static int is_like_task(const struct task *a, const struct task *b)
{
	return strcmp(a->service_id, b->service_id) == 0 && a->spec_version == b->spec_version &&
	       a->status.state == b->status.state && task_is_active(a) == task_is_active(b) &&
	       !a->status.run && !b->status.run &&
	       slice_equal(slice_of(a->status.err), slice_of(b->status.err));
}

static int64_t ms_between(int64_t from_ns, int64_t to_ns)
{
	return to_ns / MS_NS - from_ns / MS_NS;
}

static void write_brief_line(struct body *b, const struct task *t, const struct task *like)
{
	json_printf(&b->w, "[%s,%ju,%s,%jd,%jd,%jd,%jd]\n", t->meta.id, t->slot, t->node_id,
		    ms_between(like->meta.created_at, t->meta.created_at),
		    ms_between(like->meta.updated_at, t->meta.updated_at),
		    ms_between(like->running_at, t->running_at),
		    ms_between(like->status.timestamp, t->status.timestamp));
}

/* ---- pieces ---- */

static int has_summary(const struct viewer *v)
{
	return v->part == sizeof(summary_kinds) - !v->has_tasks;
}

/* Returns 1 if the viewer may see the object, and then remembers that it has. object may be
 * NULL. */
static int admit_object(struct call *c, struct viewer *v, enum object_kind kind, const void *object)
{
	if (!v->stacks.count || kind == OBJECT_NODE)
		return 1;
	if (!scope_allows(&v->stacks, scope_stack_of(c->turn->state, kind, object)))
		return 0;
	map_set(&v->shown, slice_of(((const struct meta *)object)->id), v);
	return 1;
}

/* Continues with the objects from v->after. Returns 1 if more follow in the next piece. */
static int write_summary_map(struct call *c, struct viewer *v, struct body *b, size_t bytes,
			     const struct map *objects)
{
	enum object_kind kind = summary_kinds[v->part];
	int is_brief = v->is_brief && kind == OBJECT_TASK;
	struct map_entry *e = map_from(objects, slice_of(v->after));

	for (const void *whole = NULL; e && b->text.len < bytes; e = map_next(e)) {
		if (!admit_object(c, v, kind, state_entry(e)))
			continue;
		if (is_brief && whole && is_like_task(state_entry(e), whole)) {
			write_brief_line(b, state_entry(e), whole);
			continue;
		}
		whole = state_entry(e);
		write_view_line(c, b, kind, ((const struct meta *)whole)->id, whole, 1);
	}
	snprintf(v->after, sizeof(v->after), "%s", e ? e->key.data : "");
	return e != NULL;
}

/* The same for the tasks of each service from v->service. */
static int write_brief_tasks(struct call *c, struct viewer *v, struct body *b, size_t bytes)
{
	const struct map *groups = &c->turn->state->service_tasks;

	for (struct map_entry *e = map_from(groups, slice_of(v->service)); e; e = map_next(e)) {
		if (!slice_is(e->key, v->service))
			v->after[0] = '\0';
		snprintf(v->service, sizeof(v->service), "%s", e->key.data);
		if (write_summary_map(c, v, b, bytes, &((struct task_group *)e->value)->tasks))
			return 1;
	}
	return 0;
}

static void write_summary(struct call *c, struct viewer *v, struct body *b, size_t bytes)
{
	for (; !has_summary(v); v->part++, v->after[0] = v->service[0] = '\0') {
		enum object_kind kind = summary_kinds[v->part];

		if (kind == OBJECT_CLUSTER) {
			if (!prepare_view_health(c, v, true))
				return;
			write_swarm_line(c, b, v, &state_cluster(c->turn->state)->meta);
			continue;
		}
		if (v->is_brief && kind == OBJECT_TASK ? write_brief_tasks(c, v, b, bytes) :
		    write_summary_map(c, v, b, bytes, &c->turn->state->objects[kind]))
			return;
	}
	buf_add_str(&b->text, "{\"type\":\"ready\"}\n");
}

static void mark_changed(struct viewer *v, enum object_kind kind, const char *id)
{
	char key[1 + ID_LEN] = { (char)kind };
	size_t len = strnlen(id, ID_LEN);

	memcpy(key + 1, id, len);
	map_set(&v->changed, (struct slice){ key, 1 + len }, NULL);
}

/* All viewers get the same times, and so share the health and the wake-up. */
static uint64_t next_multiple(uint64_t now_ms, uint64_t period_ms)
{
	return (now_ms / period_ms + 1) * period_ms;
}

static void write_differences(struct call *c, struct viewer *v, struct body *b, size_t bytes)
{
	const struct state *state = c->turn->state;
	uint64_t now_ms = c->turn->now_ms;
	int is_pulse = now_ms >= v->pulse_ms && !v->awaits_health;

	if (!v->awaits_health)
		v->pulse_ms =
			next_multiple(now_ms, v->changed.count ? VIEW_HEALTH_MS : SESSION_LOAD_MS);
	for (int kind = OBJECT_CLUSTER; is_pulse && kind <= OBJECT_NODE; kind++) {
		for (struct map_entry *e = map_first(&state->objects[kind]); e; e = map_next(e))
			mark_changed(v, (enum object_kind)kind, e->key.data);
	}
	while (v->changed.count && b->text.len < bytes) {
		struct slice key = map_first(&v->changed)->key;
		enum object_kind kind = (enum object_kind)key.data[0];
		const char *id = key.data + 1;
		const void *object = state_find(state, kind, id);

		if (kind == OBJECT_CLUSTER && !prepare_view_health(c, v, false))
			break;
		if (kind == OBJECT_CLUSTER)
			write_swarm_line(c, b, v, &state_cluster(state)->meta);
		else if (admit_object(c, v, kind, object))
			write_view_line(c, b, kind, id, object, 0);
		else if (map_remove(&v->shown, slice_of(id)))
			write_view_line(c, b, kind, id, NULL, 0);
		map_remove(&v->changed, key);
	}
	v->next_ms = v->changed.count ? 1 : next_multiple(now_ms, VIEW_PAUSE_MS);
}

/* The pieces under way share one size: Raft's heartbeats wait behind them on a follower's link. */
static size_t next_piece_bytes(const struct call *c)
{
	size_t pieces = 1;

	for (struct map_entry *e = map_first(&c->api->monitor->viewers); e; e = map_next(e))
		pieces += !((struct viewer *)e->value)->is_sent;
	return VIEW_PIECE_BYTES / pieces;
}

static void send_view_piece(struct call *c, struct viewer *v)
{
	struct effect_reply_chunk piece = { .to = v->request };
	struct body b;

	c->author.stacks = v->stacks;
	body_begin(&b);
	(has_summary(v) ? write_differences : write_summary)(c, v, &b, next_piece_bytes(c));
	piece.broken = v->is_lost || b.text.failed;
	piece.more = !piece.broken && (!has_summary(v) ||
		     (v->follows && !(v->is_stale && monitor_leader(c->turn))));
	piece.body = arena_copy(&c->turn->fx->arena, buf_slice(&b.text));
	buf_done(&b.text);
	effects_add(c->turn->fx, EFFECT_REPLY_CHUNK)->reply_chunk = piece;
	v->is_sent = 0;
	if (!piece.more)
		view_gone(c->api->monitor, v->request);
}

/* ---- viewers ---- */

static uint64_t viewer_deadline(const struct viewer *v)
{
	if (v->is_lost)
		return 1;
	if (!v->is_sent)
		return 0;
	return v->changed.count || !has_summary(v) ? v->next_ms : v->pulse_ms;
}

uint64_t view_deadline(const struct monitor *m, uint64_t deadline_ms)
{
	for (struct map_entry *e = map_first(&m->viewers); e; e = map_next(e)) {
		uint64_t due_ms = viewer_deadline(e->value);

		if (due_ms && (!deadline_ms || due_ms < deadline_ms))
			deadline_ms = due_ms;
	}
	return deadline_ms;
}

void view_run(struct api *api, struct api_context *turn)
{
	struct call c = { .api = api, .turn = turn };
	struct map_entry *next, *e = map_first(&api->monitor->viewers);
	size_t end = turn->fx->arena.used + VIEW_PIECE_BYTES;

	for (; e && turn->fx->arena.used < end &&
	       effects_room(turn->fx) > EFFECTS_MAX / 4; e = next) {
		uint64_t due_ms = viewer_deadline(e->value);

		next = map_next(e);
		if (due_ms && due_ms <= turn->now_ms)
			send_view_piece(&c, e->value);
	}
}

/* ?placement=SERVICE gives only its member of GET /services/ID, whose other members the page must
 * not get. A stream would miss changes: a placement depends on many objects. */
static enum api_outcome reply_with_placement(struct call *c, const char *ref)
{
	struct body b;

	c->ref = ref;
	const struct service *s = find_object(c, OBJECT_SERVICE);

	if (!s)
		return API_REPLIED;
	const struct slice member = placement_member(c, s);

	body_begin(&b);
	buf_printf(&b.text, "{%.*s}", SLICE_ARGS(member));
	return body_send(c, 200, &b);
}

enum api_outcome view_open(struct call *c)
{
	const char *service = query_text(c, "placement");
	struct map *viewers = &c->api->monitor->viewers;
	struct viewer *v;

	if (*service)
		return reply_with_placement(c, service);
	if (viewers->count >= VIEWERS_MAX)
		return fail(c, 429, "%d views are open: close one first", VIEWERS_MAX);
	v = mem_new(sizeof(*v));
	v->request = c->from;
	v->follows = http_query_bool(c->query, "follow");
	v->has_tasks = http_query_bool(c->query, "tasks");
	v->is_brief = http_query_bool(c->query, "brief");
	v->is_stale = !c->turn->dispatch;
	v->next_ms = 1;
	v->pulse_ms = next_multiple(c->turn->now_ms, SESSION_LOAD_MS);
	map_init(&v->changed);
	map_init(&v->shown);
	view_health_init(&v->health);
	arena_init(&v->arena);
	v->stacks = scope_copy(&v->arena, &c->author.stacks);
	map_set(viewers, address_key(&v->request), v);
	effects_add(c->turn->fx, EFFECT_REPLY)->reply = (struct effect_reply){
		.to = c->from, .status = 200, .type = SLICE("application/x-ndjson"), .more = 1 };
	return API_REPLIED;
}

void view_note(struct monitor *m, enum object_kind kind, const char *id)
{
	if (kind == OBJECT_VOLUME || kind == OBJECT_REVISION || kind == OBJECT_REPOSITORY ||
	    kind == OBJECT_PROJECT)
		return;		/* they have routes of their own */
	for (struct map_entry *e = map_first(&m->viewers); e; e = map_next(e)) {
		struct viewer *v = e->value;

		v->is_lost |= v->changed.count > VIEW_CHANGES_MAX / m->viewers.count;
		if (v->follows && !v->is_lost && (v->has_tasks || kind != OBJECT_TASK))
			mark_changed(v, kind, id);
	}
}

void view_sent(struct monitor *m, struct address request)
{
	struct viewer *v = map_get(&m->viewers, address_key(&request));

	if (v)
		v->is_sent = 1;
}

void view_gone(struct monitor *m, struct address request)
{
	struct viewer *v = map_remove(&m->viewers, address_key(&request));

	if (!v)
		return;
	map_done(&v->changed);
	map_done(&v->shown);
	view_health_done(&v->health);
	arena_done(&v->arena);
	mem_free(v);
	if (!m->viewers.count)	/* a later viewer must not finish an old evaluation */
		m->health.is_running = false;
}

void view_lose_all(struct monitor *m)
{
	for (struct map_entry *e = map_first(&m->viewers); e; e = map_next(e))
		((struct viewer *)e->value)->is_lost = 1;
}

void view_free_all(struct monitor *m)
{
	while (m->viewers.count)
		view_gone(m, ((struct viewer *)map_first(&m->viewers)->value)->request);
}
