/* Puts users' containers into networks of the swarm, see clients.h.
 *
 * A client's request to create such a container, or to connect one, waits here until the managers
 * have assigned a task for each network, which only owns the container's address there
 * (task_is_attachment). Then the engine gets the request with that address. Such a task lasts as
 * long as the container has that address: lifecycle.c.
 *
 * The engine ignores a request to connect a stopped container to a network that it already has. For
 * a network of the swarm, Docker takes the new settings. So such a container is disconnected first:
 * when it has its new address, or, to get its present one again, before it asks for that.
 * Most versions of Docker would lose the user's own MAC address that way. There the container stays
 * in the network, and only its task is replaced: the engine does not need to know the aliases.
 *
 * A request to disconnect a container waits for nothing. Only the network's id is replaced by its
 * name, because the engine does not know the swarm's ids.
 *
 * Docker's Compose prints the warnings of a new container. So the answer for a project's first
 * container says that the swarm does not run it.
 *
 * We offer API_MANY_NETWORKS whatever the engine has, so clients create a container with several
 * networks at once. An older engine gets one, and a further request for each of the others. */
#include "applets/worker/clients/clients.h"
#include <stdio.h>
#include <string.h>
#include "applets/worker/clients/reconnect.h"
#include "base/id.h"
#include "base/mem.h"
#include "codec/json.h"
#include "applets/lib/engine/bridge.h"
#include "applets/lib/engine/netview.h"
#include "applets/lib/engine/project_labels.h"
#include "http/url.h"

enum {
	ATTACH_MS = 20000,	/* as docker's */
	WAITING_MAX = 512,	/* docker compose creates all its containers at once */
	RELAYED_MAX = 32 << 10,	/* REPLY_BY_ENGINE cannot pass a much longer body on */
	SHORT_ID_LEN = 12,	/* as "docker network ls" prints ids */
	WARN_AGAIN_MS = 60000,	/* most runs of "docker compose up" get one warning */
};

enum rejoining {
	REJOIN_NONE,
	REJOIN_LEAVING,
	REJOIN_LEFT,
	REJOIN_STAYING,		/* the container has kept its address, but its task has ended */
	REJOIN_EVICTING,	/* it has got no new task, so it must give that address up */
};

/* A client's request. */
struct attach_request {
	struct attach_request *next;
	struct arena arena;		/* owns all that follows */
	uint64_t client;		/* number of the request */
	uint64_t end_ms;
	uint64_t call;			/* the engine call in progress, or 0 */
	uint64_t session;		/* in which the managers got the request; 0: none */
	struct slice query;
	const struct json *body;
	const char *container;		/* to connect; NULL: to create */
	const char *name;		/* of the container; NULL: not known yet */
	struct strings named;		/* networks, as the client names them */
	struct strings wanted;		/* the same, as the managers know them */
	struct strings tasks;		/* ids of their tasks */
	uint32_t looked;		/* how many of `named` are known to be the swarm's */
	struct strings resting_in;	/* that container's networks, if it is stopped */
	enum rejoining rejoining;
	struct reconnect kept;		/* of the container to connect */
	int passed;			/* the engine has received the request */
	/* The engine's request if the client disconnects a container; else its method is NULL. */
	struct docker_request leave;
	struct docker_request relay;	/* a rewritten request to connect, for a local network */
	int splits;			/* the engine cannot get the request as it is */
	struct list later;		/* from container_split_request, not yet connected */
	const char *created;		/* the container's id, while it gets these networks */
	struct event_engine_reply answer;	/* for the client */
	struct strings warnings;	/* for that answer */
	const char *project;		/* of Docker's Compose, if it needs a warning; else NULL */
	struct slice target, raw;	/* the client's target and body; only with `project` */
};

/* ---- the client ---- */

static void free_attach(struct attach_requests *attach, struct attach_request *r)
{
	struct attach_request **at = &attach->first;

	while (*at != r)
		at = &(*at)->next;
	*at = r->next;
	arena_done(&r->arena);
	mem_free(r);
}

/* Ends the request, and the tasks that the managers have assigned for it. A container must not keep
 * an address without a task: then the request lasts until the engine has disconnected it. */
static void refuse_attach(struct attach_requests *attach, struct attach_request *r, int status,
			  const char *why)
{
	for (uint32_t i = 0; i < r->tasks.count; i++) {
		struct worker_task *t = task_get(attach->tasks, slice_of(r->tasks.items[i]));

		if (t)
			attach_end(attach->bridges, t);
	}
	if (why && r->rejoining == REJOIN_STAYING)
		why = arena_printf(&r->arena, "%s (it leaves network %s)", why, r->kept.stays_in);
	if (why)
		client_reply_error(attach->step, r->client, status, why);
	if (r->rejoining != REJOIN_STAYING) {
		free_attach(attach, r);
		return;
	}
	r->rejoining = REJOIN_EVICTING;
	r->tasks.count = 0;
	worker_retry_at(attach->step, attach->step->now_ms);
}

/* ---- the request ---- */

static const char disconnects[] = "/networks/{}/disconnect";

/* Returns the pattern that the target matches, or NULL. */
static const char *match_attach(struct arena *a, struct slice method, struct slice target,
				struct slice *query, struct slice *network)
{
	static const char *const patterns[] = {
		"/containers/create", "/networks/{}/connect", disconnects,
	};
	struct http_url url;
	struct slice path;

	if (!slice_is(method, "POST") || http_url_split(target, &url) < 0 ||
	    http_path_normal(a, url.path, &path) < 0)
		return NULL;
	(void)http_path_version(&path);
	*query = url.query;
	for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++) {
		if (http_path_match(path, patterns[i], network))
			return patterns[i];
	}
	return NULL;
}

int attach_serves(struct slice method, struct slice target)
{
	struct slice query, network;
	struct arena a;
	int serves;

	arena_init(&a);
	serves = match_attach(&a, method, target, &query, &network) != NULL;
	arena_done(&a);
	return serves;
}

static void want_attach(struct attach_request *r, const char *network)
{
	if (*network && strcmp(network, "default") != 0 && !network_is_engines(network) &&
	    !strchr(network, ':') && !strings_have(&r->named, network))
		r->named = strings_with(&r->arena, &r->named, network);
}

/* Returns the engine's name of the network with that id or name in the swarm; NULL if the engine
 * needs no other. */
static const char *name_in_engine(const struct attach_requests *attach, struct slice id)
{
	const struct task_bridge *named = bridge_find_named(attach->bridges, id);

	if (named)
		return slice_is(id, named->name) ? NULL : named->name;
	if (id.len < SHORT_ID_LEN || id.len > ID_LEN)
		return NULL;
	for (struct map_entry *e = map_first(&attach->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		for (uint32_t i = 0; t->spec && i < t->spec->networks_attachments.count; i++) {
			const struct network_attachment *n = LIST_AT(
				&t->spec->networks_attachments, struct network_attachment, i);
			struct slice known = slice_of(n->network.id);

			if (known.len >= id.len && memcmp(known.data, id.data, id.len) == 0)
				return n->network.spec.name;
		}
	}
	return NULL;
}

/* Reads a request to disconnect a container, if the engine has another name for the network or for
 * the container. */
static void read_leave(struct attach_requests *attach, struct attach_request *r,
		       struct slice network, const struct event_request *ev)
{
	const char *name = name_in_engine(attach, network);

	if (!name && slice_equal(ev->type, NETVIEW_REWRITTEN))
		name = arena_str(&r->arena, network);
	if (!name)
		return;
	r->leave = docker_request(&r->arena, "POST", ATTACH_MS, "/networks/%s/disconnect",
				  docker_escape(&r->arena, name));
	r->leave.body = arena_copy(&r->arena, ev->body);
	r->container = r->name = "";
}

static int is_warned(const struct attach_requests *attach, const char *project)
{
	return attach->step->now_ms < attach->warn_again_ms &&
	       strncmp(attach->warned_project, project, sizeof(attach->warned_project) - 1) == 0;
}

static void read_project(struct attach_requests *attach, struct attach_request *r,
			 const struct event_request *ev)
{
	const struct json *labels = json_get(r->body, "Labels");
	const char *project = json_text(&r->arena, labels, PROJECT_NAME_LABEL);

	if (!*project || !json_get(labels, PROJECT_HASH_LABEL) || is_warned(attach, project))
		return;
	r->project = project;
	r->target = arena_copy(&r->arena, ev->target);
	r->raw = arena_copy(&r->arena, ev->body);
}

/* Finds the networks that the request names, except those that every engine has. */
static void read_attach(struct attach_requests *attach, struct attach_request *r,
			const struct event_request *ev)
{
	struct arena *a = &r->arena;
	struct slice query, network = { NULL, 0 }, name;
	const struct json *ends;

	if (match_attach(a, ev->method, ev->target, &query, &network) == disconnects) {
		read_leave(attach, r, network, ev);
		return;
	}
	r->query = arena_copy(a, query);
	if (json_parse(a, ev->body, &r->body, NULL) < 0)
		return;		/* the engine refuses it */
	if (network.len) {
		r->container = json_text(a, r->body, "Container");
		if (slice_equal(ev->type, NETVIEW_REWRITTEN)) {
			r->relay = docker_request(a, "POST", ATTACH_MS, "/networks/%s/connect",
						  arena_str(a, network));
			r->relay.body = arena_copy(a, ev->body);
		}
		if (*r->container && http_url_decode(a, network, &network) == 0)
			want_attach(r, arena_str(a, network));
		return;
	}
	if (http_query_find(r->query, "name", a, &name) < 0)
		name = SLICE("");
	r->name = arena_str(a, name);
	read_project(attach, r, ev);
	want_attach(r, json_text(a, json_get(r->body, "HostConfig"), "NetworkMode"));
	ends = json_get(json_get(r->body, "NetworkingConfig"), "EndpointsConfig");
	r->splits = ev->body.len > RELAYED_MAX || slice_equal(ev->type, NETVIEW_REWRITTEN) ||
		    (json_count(ends) > 1 && attach->engine->versions.highest < API_MANY_NETWORKS &&
		     !attach->engine->versions.is_podman);
	for (const struct json *e = json_first(ends); e; e = json_next(e))
		want_attach(r, arena_str(a, json_key(e)));
}

void attach_take(struct attach_requests *attach, const struct event_request *ev)
{
	struct attach_request *r = mem_new(sizeof(*r));
	uint32_t waiting = 0;

	for (const struct attach_request *o = attach->first; o; o = o->next)
		waiting++;
	arena_init(&r->arena);
	r->client = ev->id;
	r->end_ms = attach->step->now_ms + ATTACH_MS;
	r->next = attach->first;
	attach->first = r;
	read_attach(attach, r, ev);
	r->wanted.items = arena_array(&r->arena, r->named.count, sizeof(char *));
	if (!r->named.count && !r->leave.method && !r->relay.method && !r->splits && !r->project)
		refuse_attach(attach, r, REPLY_BY_ENGINE, "");
	else if (waiting >= WAITING_MAX)
		refuse_attach(attach, r, 503, "too many containers wait for an address: try again");
}

/* ---- the managers ---- */

/* Returns the client's settings for the network with this index, or NULL. */
static const struct json *asked_endpoint(const struct attach_request *r, uint32_t i)
{
	return r->container ? json_get(r->body, "EndpointConfig") :
	       json_get(json_get(json_get(r->body, "NetworkingConfig"), "EndpointsConfig"),
			r->named.items[i]);
}

/* Asks the managers for addresses. */
static void ask_addresses(struct attach_requests *attach, struct attach_request *r)
{
	struct arena *a = attach->step->arena;
	struct task *tasks = arena_array(a, r->named.count, sizeof(*tasks));
	struct list asked = { tasks, r->named.count };
	char id[ID_LEN + 1];

	for (uint32_t i = 0; i < r->named.count; i++) {
		struct network_target *target = arena_new(a, sizeof(*target));
		const struct json *end = asked_endpoint(r, i);

		if (r->tasks.count == i) {
			id_new(&attach->step->rng, id);
			r->tasks = strings_with(&r->arena, &r->tasks,
						arena_str(&r->arena, slice_of(id)));
		}
		target->target = r->wanted.items[i];
		target->address = json_text(a, json_get(end, "IPAMConfig"), "IPv4Address");
		if (r->kept.address)
			target->address = r->kept.address;
		if (*json_text(a, json_get(end, "IPAMConfig"), "IPv6Address")) {
			refuse_attach(attach, r, 400,
				      "in a swarm network, a container's IPv6 address is derived "
				      "from its IPv4 address: set the IPv4 address instead");
			return;
		}
		for (const struct json *n = json_first(json_get(end, "Aliases")); n;
		     n = json_next(n))
			target->aliases = strings_with(a, &target->aliases,
						       arena_str(a, json_string(n)));
		tasks[i].meta.id = r->tasks.items[i];
		tasks[i].service_name = r->name;
		tasks[i].spec.networks = (struct list){ target, 1 };
	}
	r->session = attach->session->id;
	status_attach(attach->session, &asked);
}

int attach_is_wanted(const struct attach_requests *attach, const char *task_id)
{
	for (const struct attach_request *r = attach->first; r; r = r->next) {
		if (strings_have(&r->tasks, task_id))
			return 1;
	}
	return 0;
}

/* ---- the engine ---- */

static void ask_attach(struct attach_requests *attach, struct attach_request *r,
		       struct docker_request request)
{
	r->call = call_start(attach->engine, CALL_ATTACH, r, &request, 0);
}

/* Returns the MAC address that the client wants and can have in that network, else the container's
 * former own one, or 0. */
static uint64_t granted_mac(struct attach_requests *attach, struct attach_request *r, uint32_t i,
			    const char *address)
{
	const struct json *mode = json_get(json_get(r->body, "HostConfig"), "NetworkMode");
	int is_first = slice_is(json_string(mode), r->named.items[i]);
	struct slice text = json_string(json_get(asked_endpoint(r, i), "MacAddress"));
	char derived[CONTAINER_MAC_TEXT] = "";
	const char *why;

	if (!text.len && is_first)
		text = json_string(json_get(r->body, "MacAddress"));
	(void)container_mac_text(address, derived);	/* else no text is equal to it */
	if (!text.len)
		return r->kept.mac;
	if (slice_is_nocase(text, derived))
		return 0;
	if (r->kept.mac && container_mac_parse(text) == r->kept.mac)
		return r->kept.mac;
	if (!container_mac_is_free(container_mac_parse(text), address))
		why = "it is not valid, or belongs to another address or a node";
	else if (r->container ? !reconnect_can_set_mac(attach->bridges) :
				host_networks_has_one_mac(attach->bridges) && !is_first)
		why = "this engine sets it only when it creates a container in its first network";
	else
		return container_mac_parse(text);
	why = arena_printf(&r->arena, "MacAddress %.*s has no effect in network %s: %s",
			   SLICE_SHOWN(text), r->named.items[i], why);
	effects_log(attach->step->fx, LOG_WARNING, "%s", why);
	r->warnings = strings_with(&r->arena, &r->warnings, why);
	return r->kept.mac;
}

/* Returns a client's target, with a version of the API that the engine has. */
static const char *limit_target(struct attach_requests *attach, struct slice target)
{
	const struct docker_versions *v = &attach->engine->versions;
	struct buf text;

	buf_init(&text, DOCKER_BODY_MAX);
	http_version_limit(target, v->lowest, v->highest, &text);
	const char *limited = arena_str(attach->step->arena, buf_slice(&text));

	buf_done(&text);
	return limited;
}

/* Returns 1 until the container to connect has left the network, and its task there has ended. */
static int leave_former_place(struct attach_requests *attach, struct attach_request *r,
			      const struct attached_network *n)
{
	int has_task = 0;

	if (!strings_have(&r->resting_in, n->spec.name))
		return 0;
	if (r->rejoining == REJOIN_NONE) {
		r->rejoining = REJOIN_LEAVING;
		ask_attach(attach, r, container_disconnect_request(attach->step->arena,
								   r->container, n->spec.name));
		return 1;
	}
	for (struct map_entry *e = map_first(&attach->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;
		const struct network_attachment *in =
			t->spec ? t->spec->networks_attachments.items : NULL;

		has_task |= in && task_is_attachment(t->spec) &&
			    strcmp(t->container, r->container) == 0 &&
			    strcmp(in->network.id, n->id) == 0;
	}
	return has_task;
}

/* Returns 1 until the managers have released the address that the container must get again. */
static int release_kept_address(struct attach_requests *attach, struct attach_request *r)
{
	struct worker_task *t =
		r->kept.address ? task_get(attach->tasks, slice_of(r->kept.task)) : NULL;

	if (!t)
		return 0;
	const struct network_attachment *n = t->spec->networks_attachments.items;

	if (n && !r->kept.stays_in)
		(void)leave_former_place(attach, r, &n->network);	/* the task must go, too */
	if (r->kept.stays_in && r->rejoining == REJOIN_NONE && !t->call) {
		r->rejoining = REJOIN_STAYING;
		attach_end(attach->bridges, t);
		worker_retry_at(attach->step, attach->step->now_ms);
	}
	return 1;
}

static void finish_attach(struct attach_requests *attach, struct attach_request *r,
			  const struct event_engine_reply *ev);

static struct strings choose_dns_options(struct attach_requests *attach, const struct json *body)
{
	const struct json *host = json_get(body, "HostConfig");
	struct arena *a = attach->step->arena;
	struct dns_config own = { 0 };

	for (const struct json *s = json_first(json_get(host, "Dns")); s; s = json_next(s))
		own.nameservers = strings_with(a, &own.nameservers, arena_str(a, json_string(s)));
	for (const struct json *s = json_first(json_get(host, "DnsOptions")); s; s = json_next(s))
		own.options = strings_with(a, &own.options, arena_str(a, json_string(s)));
	return resolver_safe_options(attach->bridges, &own);
}

/* Passes the request on when every network has an address and exists in the engine. */
static void pass_attach(struct attach_requests *attach, struct attach_request *r)
{
	struct arena *a = attach->step->arena;
	struct network_attachment *items = arena_array(a, r->tasks.count, sizeof(*items));
	const struct list attachments = { items, r->tasks.count };
	struct docker_request request;

	for (uint32_t i = 0; i < r->tasks.count; i++) {
		const struct worker_task *t = task_get(attach->tasks, slice_of(r->tasks.items[i]));

		if (!t || t->phase != PHASE_ATTACHED)
			return;
		items[i] = *LIST_AT(&t->spec->networks_attachments, struct network_attachment, 0);
	}
	const char *conflict =
		r->container ? reconnect_find_conflict(&r->kept, a, r->name, items) : NULL;

	if (conflict) {
		refuse_attach(attach, r, 403, conflict);
		return;
	}
	if (r->container && !r->kept.stays_in && leave_former_place(attach, r, &items->network))
		return;
	for (uint32_t i = 0; i < r->tasks.count; i++) {
		items[i].asked = asked_endpoint(r, i);
		items[i].has_one_mac = host_networks_has_one_mac(attach->bridges);
		items[i].mac = granted_mac(attach, r, i, items[i].addresses.items[0]);
		task_get(attach->tasks, slice_of(r->tasks.items[i]))->mac = items[i].mac;
	}
	if (r->kept.stays_in) {
		finish_attach(attach, r, &(struct event_engine_reply){ .status = 200 });
		return;
	}
	r->passed = 1;
	request = r->container ? container_connect_request(a, r->container, items) :
		  container_attach_request(a, r->query, r->body, &attachments, &r->named,
					   choose_dns_options(attach, r->body));
	if (r->splits) {
		r->later = container_split_request(&r->arena, &request);
		request.body = arena_copy(a, request.body);
	} else if (!r->named.count) {
		request.target = limit_target(attach, r->target);
		request.body = arena_copy(a, r->raw);	/* only the answer changes */
	}
	ask_attach(attach, r, request);
}

/* Asks again in each session: a complete assignment lacks the refused tasks. */
static int must_ask_managers(const struct attach_requests *attach, const struct attach_request *r)
{
	return attach->session->is_up && attach->session->synced &&
	       r->session != attach->session->id;
}

/* Makes the next step for a request without a call in progress. */
static void run_attach(struct attach_requests *attach, struct attach_request *r)
{
	struct arena *a = attach->step->arena;

	if (r->rejoining == REJOIN_EVICTING) {
		if (attach->engine->state == ENGINE_UP)
			ask_attach(attach, r, container_disconnect_request(a, r->container,
									   r->kept.stays_in));
		return;
	}
	if (attach->step->now_ms >= r->end_ms &&
	    (attach->engine->state != ENGINE_UP || r->looked)) {
		refuse_attach(attach, r, 503, "the managers have assigned no address for this "
			      "container: 'swarmbox info' may say why");
		return;
	}
	/* Also without an engine: the managers remove a refused task at once. */
	for (uint32_t i = 0; i < r->tasks.count; i++) {
		const struct worker_task *t = task_get(attach->tasks, slice_of(r->tasks.items[i]));

		if (t && task_has_failed(t)) {
			refuse_attach(attach, r, 403, t->err.text[0] ? t->err.text :
				      arena_str(a, slice_of(t->spec->status.err)));
			return;
		}
	}
	worker_retry_at(attach->step, r->end_ms);
	if (attach->engine->state != ENGINE_UP)
		return;
	if (!r->named.count && r->relay.method) {
		r->name = "";	/* the answer is the client's */
		ask_attach(attach, r, r->relay);
		return;
	}
	if (r->leave.method)
		ask_attach(attach, r, r->leave);
	else if (!r->named.count && (r->splits || r->project))
		pass_attach(attach, r);
	else if (!r->named.count)
		refuse_attach(attach, r, REPLY_BY_ENGINE, "");
	else if (r->looked < r->named.count)
		ask_attach(attach, r, bridge_inspect_request(a, r->named.items[r->looked]));
	else if (!r->name && !attach->session->settled)
		return;		/* the container's present tasks are not known yet */
	else if (!r->name)
		ask_attach(attach, r, container_inspect_request(a, r->container));
	else if (must_ask_managers(attach, r) && !release_kept_address(attach, r))
		ask_addresses(attach, r);
	else if (r->tasks.count)
		pass_attach(attach, r);
}

static int has_attach_room(const struct attach_requests *attach)
{
	int calls = 0;

	for (size_t i = 0; i < WORKER_CALLS_ALL; i++)
		calls += attach->engine->calls[i].kind == CALL_ATTACH;
	return calls < WORKER_ATTACHES_MAX;
}

void attach_pump(struct attach_requests *attach)
{
	struct attach_request *next;

	for (struct attach_request *r = attach->first; r && has_attach_room(attach); r = next) {
		next = r->next;
		if (!r->call)
			run_attach(attach, r);
	}
}

/* Returns how the managers know the network whose bridge has this id in its label. A leftover may
 * have a successor of its name. */
static const char *name_for_managers(struct attach_requests *attach, const char *label)
{
	const struct task_bridge *n = bridge_find_labelled(attach->bridges, label);

	if (!n)
		return label;
	return n->removed ? bridge_shown_name(n) : n->id;
}

/* The engine has a network with that name, or not. It may be the swarm's. */
static void saw_network(struct attach_requests *attach, struct attach_request *r,
			const struct event_engine_reply *ev)
{
	const char **at = &r->named.items[r->looked];
	struct bridge b = { 0 };

	if (ev->status == 200 && bridge_parse(attach->step->arena, ev->body, &b, NULL) == 0 &&
	    !b.network_id)
		*at = r->named.items[--r->named.count];
	else
		r->wanted.items[r->looked++] = b.network_id ?
			arena_str(&r->arena, slice_of(name_for_managers(attach, b.network_id))) :
			*at;
}

static void saw_attached_name(struct attach_requests *attach, struct attach_request *r,
			      const struct event_engine_reply *ev)
{
	struct container c;

	if (ev->status != 200 || container_parse(attach->step->arena, ev->body, &c, NULL) < 0) {
		refuse_attach(attach, r, REPLY_BY_ENGINE, "");	/* it says why */
		return;
	}
	r->container = arena_str(&r->arena, slice_of(c.id));
	r->name = arena_str(&r->arena, slice_of(c.name + (*c.name == '/')));
	for (uint32_t i = 0; i < c.networks.count && c.state != CONTAINER_RUNNING; i++)
		r->resting_in = strings_with(&r->arena, &r->resting_in,
					     arena_str(&r->arena, slice_of(c.networks.items[i])));
	const char *why = reconnect_decide(&r->kept, &r->arena, attach->bridges, &c,
					    r->wanted.items[0], asked_endpoint(r, 0));

	if (why)
		refuse_attach(attach, r, 403, why);
}

/* Returns the engine's answer with our warnings. */
static struct slice answer_with_warnings(struct attach_request *r, struct slice body)
{
	const struct json *root = NULL;
	struct json_writer writer;
	struct buf text;

	(void)json_parse(&r->arena, body, &root, NULL);	/* connecting has no answer */
	buf_init(&text, DOCKER_BODY_MAX);
	json_begin(&writer, &text);
	docker_open_copy(&writer, root, (const char *const[]){ "Warnings", NULL });
	json_put_array(&writer, "Warnings");
	for (const struct json *e = json_first(json_get(root, "Warnings")); e; e = json_next(e))
		json_write_node(&writer, e);
	for (uint32_t i = 0; i < r->warnings.count; i++)
		json_write_str(&writer, r->warnings.items[i]);
	json_close_array(&writer);
	json_close_object(&writer);
	body = arena_copy(&r->arena, buf_slice(&text));
	buf_done(&text);
	return body;
}

/* Compose does not mark the text as a warning. */
static void warn_of_project(struct attach_requests *attach, struct attach_request *r)
{
	const char *text = arena_printf(
		&r->arena,
		"warning: project %.64s is not part of the swarm, so it gets no routes, backups or "
		"failover: deploy it with 'swarmbox compose up' in place of Docker's Compose",
		r->project);

	r->warnings = strings_with(&r->arena, &r->warnings, text);
	snprintf(attach->warned_project, sizeof(attach->warned_project), "%s", r->project);
	attach->warn_again_ms = attach->step->now_ms + WARN_AGAIN_MS;
}

static void finish_attach(struct attach_requests *attach, struct attach_request *r,
			const struct event_engine_reply *ev)
{
	const char *id = r->container ? r->container :
			 container_created_id(attach->step->arena, ev->body);

	if (r->project && ev->status < 300 && !is_warned(attach, r->project))
		warn_of_project(attach, r);
	client_reply_json(attach->step, r->client, ev->status,
			  ev->status < 300 && r->warnings.count ?
				  answer_with_warnings(r, ev->body) :
				  ev->body);
	if (ev->status >= 300 || !id || strlen(id) > WORKER_ID_MAX) {
		refuse_attach(attach, r, 0, NULL);
		return;
	}
	for (uint32_t i = 0; i < r->tasks.count; i++) {
		struct worker_task *t = task_get(attach->tasks, slice_of(r->tasks.items[i]));

		if (!t)
			continue;
		memcpy(t->container, id, strlen(id) + 1);
		task_to(attach->tasks, t, PHASE_INSPECT);
	}
	free_attach(attach, r);
}

/* Connects the next of the remaining networks; after a failure, removes the container. */
static void connect_later(struct attach_requests *attach, struct attach_request *r,
			  const struct event_engine_reply *ev)
{
	struct arena *a = attach->step->arena;
	int is_first = !r->answer.status, fails = ev->status >= 300 && r->answer.status < 300;

	if (is_first || fails)
		r->answer = (struct event_engine_reply){ .status = ev->status,
							 .body = arena_copy(&r->arena, ev->body) };
	if (is_first && !fails)
		r->created = container_created_id(&r->arena, r->answer.body);
	if (r->created && fails)
		ask_attach(attach, r, container_remove_request(a, docker_escape(a, r->created)));
	else if (r->created && r->later.count && r->answer.status < 300)
		ask_attach(attach, r, container_endpoint_request(a, r->created,
			*LIST_AT(&r->later, const struct json *, --r->later.count)));
	else
		finish_attach(attach, r, &r->answer);
}

/* Not every engine has an event for a stopped container that leaves a network. After a refusal, the
 * client gets the engine's reason. */
static void saw_leaving(struct attach_requests *attach, struct attach_request *r,
			const struct event_engine_reply *ev)
{
	r->rejoining = REJOIN_LEFT;
	if (ev->status >= 300)
		finish_attach(attach, r, ev);
	else
		attach_event(attach, &(struct docker_event){ .container = slice_of(r->container) });
}

void attach_reply(struct attach_requests *attach, struct attach_request *r,
		  const struct event_engine_reply *ev)
{
	r->call = 0;
	if (r->looked < r->named.count)
		saw_network(attach, r, ev);
	else if (!r->name)
		saw_attached_name(attach, r, ev);
	else if (r->rejoining == REJOIN_EVICTING)
		free_attach(attach, r);
	else if (r->rejoining == REJOIN_LEAVING)
		saw_leaving(attach, r, ev);
	else if (r->splits)
		connect_later(attach, r, ev);
	else
		finish_attach(attach, r, ev);
}

void attach_lost(struct attach_requests *attach)
{
	struct attach_request *next;

	for (struct attach_request *r = attach->first; r; r = next) {
		next = r->next;
		r->call = 0;
		if (r->kept.stays_in)	/* it waits for the engine's return */
			continue;
		if (r->passed || r->rejoining)	/* the engine may have carried it out */
			refuse_attach(attach, r, 503, "the engine has failed during this request");
	}
}

void attach_event(struct attach_requests *attach, const struct docker_event *event)
{
	for (struct map_entry *e = map_first(&attach->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!t->spec || !task_is_attachment(t->spec) || !event->container.len ||
		    !slice_is(event->container, t->container))
			continue;
		if (t->call)
			t->again = t->phase == PHASE_INSPECT;
		else
			task_to(attach->tasks, t, PHASE_INSPECT);
	}
}

void attach_done(struct attach_requests *attach)
{
	while (attach->first)
		free_attach(attach, attach->first);
}
