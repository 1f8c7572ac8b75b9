/* Implements engine_routing.h. */
#include "applets/manager/api/engine_routing.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/pass/current_task.h"
#include "applets/manager/mounts/holder.h"
#include "docker/docker.h"
#include "applets/lib/engine/netview.h"
#include "applets/lib/engine/project_labels.h"
#include "docker/reference.h"
#include "http/url.h"

enum { SHORT_ID_LEN = 12 }; /* as `docker ps` prints ids */

static bool is_id_prefix(struct slice text)
{
	for (size_t i = 0; i < text.len; i++)
		if (http_hex_value(text.data[i]) < 0)
			return false;
	return text.len >= SHORT_ID_LEN;
}

static bool is_full_id(struct slice text)
{
	return text.len == ENGINE_ROUTING_ID_LEN && is_id_prefix(text);
}

static struct slice reported_container(const struct task *t)
{
	const struct container_status *c = t->status.container_status;

	return slice_of(c ? c->container_id : NULL);
}

const char *engine_routing_container_id(const struct task *t)
{
	const struct slice id = reported_container(t);

	return t->node_id && !task_is_attachment(t) && is_full_id(id) ? id.data : NULL;
}

struct claimants {
	const char *task_id, *node_id, *container; /* the last task that matches the name or id */
	int count;
};

static struct claimants add_task_claim(struct claimants found, const struct task *t)
{
	return (struct claimants){ t->meta.id, t->node_id, engine_routing_container_id(t),
				   found.count + 1 };
}

static void claim_by_name(struct arena *a, const struct state *state, const struct service *s,
			  const char *name, struct claimants *found)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it))
		if (slice_is(slice_of(project_labels_name(a, s, t)), name) &&
		    engine_routing_container_id(t) &&
		    current_task_slot(state, t).with_container == t)
			*found = add_task_claim(*found, t);
}

static struct claimants find_stored_name(struct arena *a, const struct state *state,
					 const char *name)
{
	const char *dot = strrchr(name, '.');
	const struct task *t = dot ? state_task(state, dot + 1) : NULL;
	struct claimants found = { .count = 0 };

	if (t && engine_routing_container_id(t) && strcmp(task_name(a, t), name) == 0)
		return add_task_claim(found, t);
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e))
		if (project_labels_may_name(state_entry(e), name))
			claim_by_name(a, state, state_entry(e), name, &found);
	return found;
}

static struct claimants find_own_name(struct engine_routing_origin o, const char *name)
{
	const struct netview_name *own = o.names.items;

	for (uint32_t i = 0; i < o.names.count; i++)
		if (strcmp(own[i].name, name) == 0)
			return (struct claimants){ own[i].task_id, o.node_id, own[i].container, 1 };
	return (struct claimants){ .count = 0 };
}

static struct claimants find_name_claims(struct arena *a, struct engine_routing_origin o,
					 const char *name)
{
	const struct claimants own = find_own_name(o, name);

	if (!o.state || (own.count && !o.has_leader))
		return own;
	const struct claimants stored = find_stored_name(a, o.state, name);

	return stored.count ? stored : own;
}

static struct claimants find_id_claims(const struct state *state, const char *prefix)
{
	struct claimants found = { .count = 0 };

	for (struct map_entry *e = state_first(state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (slice_has_prefix(reported_container(t), prefix) &&
		    engine_routing_container_id(t))
			found = add_task_claim(found, t);
	}
	return found;
}

/* Returns true if a request with this verb may be forwarded to another node. Renames and updates
 * may not, because the managers own a container's name and settings. The verb "" is a removal. */
static bool is_passed_verb(struct slice verb)
{
	static const char *const verbs[] = { "",       "archive", "attach", "changes", "exec",
					     "export", "json",	  "kill",   "logs",    "pause",
					     "resize", "restart", "start",  "stats",   "stop",
					     "top",    "unpause", "wait" };

	for (size_t i = 0; i < sizeof(verbs) / sizeof(*verbs); i++)
		if (slice_is(verb, verbs[i]))
			return true;
	return false;
}

/* Returns the audit log's action for a request about a container, or NULL if it only reads. */
static const char *name_container_action(struct arena *a, struct slice method, struct slice verb)
{
	static const char *const verbs[] = { "attach", "commit",  "export",  "kill",
					     "pause",  "rename",  "restart", "start",
					     "stop",   "unpause", "update" };

	if (slice_is(verb, "exec"))
		return "exec";
	if (slice_is(verb, "archive") && !slice_is(method, "HEAD"))
		return slice_is(method, "GET") ? "container copy out" : "container copy in";
	if (slice_is(verb, "attach/ws"))
		return "container attach";
	if (slice_is(method, "DELETE"))
		return "container rm";
	for (size_t i = 0; i < sizeof(verbs) / sizeof(*verbs); i++)
		if (slice_is(verb, verbs[i]))
			return arena_printf(a, "container %s", verbs[i]);
	return NULL;
}

/* Routes a request about a container. `path` is what follows "/containers/". */
static struct engine_route route_container(struct arena *a, struct engine_routing_origin o,
					   struct slice method, struct slice path)
{
	const char *word = arena_str(a, slice_cut(&path, '/'));
	struct claimants found = find_name_claims(a, o, word);
	struct engine_route r = { .word = word, .is_name = found.count > 0 };

	if (!found.count && o.state && is_id_prefix(slice_of(word)))
		found = find_id_claims(o.state, word);
	if (!found.count)
		return r;
	if (!is_passed_verb(path) && strcmp(found.node_id, o.node_id) != 0)
		return r;
	if (o.state) {
		r.action = name_container_action(a, method, path);
		r.object_id = arena_str(a, slice_of(found.task_id));
	}
	if (found.count > 1)
		r.refusal = arena_printf(
			a, "%d tasks have a container %.80s: name it SERVICE.SLOT.TASK-ID",
			found.count, word);
	r.node_id = arena_str(a, slice_of(found.node_id));
	r.target = arena_printf(a, "/containers/%s%s%.*s", found.container, path.len ? "/" : "",
				SLICE_ARGS(path));
	r.creates_exec = slice_is(path, "exec");
	return r;
}

/* Returns v's record of the node that has the volume's most current data, or NULL if the data on
 * the client's own node is as good. v may be NULL. */
static const struct volume_holder *find_far_holder(struct engine_routing_origin o,
						   const struct volume *v)
{
	const struct volume_holder *own = volume_holder(v, o.node_id);
	const struct volume_holder *best = own && own->standing != HOLDER_UNSORTED ? own : NULL;

	if (!v || !o.has_leader || persistent_path(v->name) || pinned_writer(o.state, v, o.node_id))
		return NULL;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (h->standing != HOLDER_UNSORTED && (!best || h->standing < best->standing))
			best = h;
	}
	return best == own || (own && own->is_shared) ? NULL : best;
}

static struct engine_route route_volume(struct arena *a, struct engine_routing_origin o,
					struct slice method, const char *path)
{
	const struct volume *v = state_volume(o.state, path + strlen("/volumes/"));
	const struct volume_holder *h = find_far_holder(o, v);
	const char *node_id = h ? arena_str(a, slice_of(h->node_id)) : NULL;
	struct engine_route r = { .node_id = node_id, .target = path, .volume = v };

	if (volume_holder(v, o.node_id) && slice_is(method, "DELETE")) {
		r.action = "volume rm";
		r.object_id = arena_str(a, slice_of(v->meta.id));
	}
	return r;
}

/* Refuses to mount a volume whose data is on another node. mounts: Binds or Mounts. A mount with
 * driver options is allowed for shared storage, because it reaches the data from any host. */
static void refuse_far_mounts(struct arena *a, struct engine_routing_origin o,
			      const struct json *mounts, struct engine_route *r)
{
	for (const struct json *m = json_first(mounts); m; m = json_next(m)) {
		struct slice text = json_string(json_get(m, "Source") ? json_get(m, "Source") : m);
		const char *name = arena_str(a, slice_cut(&text, ':'));
		const struct volume_holder *h = find_far_holder(o, state_volume(o.state, name));

		if (h && h->standing < HOLDER_LEFT &&
		    !(h->is_shared && json_get(json_get(m, "VolumeOptions"), "DriverConfig")))
			r->refusal = arena_printf(
				a, "volume %s is on %s: use 'swarmbox volume export' or 'import'",
				name, holder_hostname(o.state, h));
	}
}

/* text consists of the prefix, a container, and perhaps ":ro". Returns the text with a task's name
 * replaced by its container's id. */
static const char *with_tasks_id(struct arena *a, struct engine_routing_origin o,
				 const char *prefix, struct slice text, struct engine_route *r)
{
	struct slice mode = slice_after(text, prefix);
	const struct engine_route to = route_container(a, o, SLICE("GET"), slice_cut(&mode, ':'));
	const struct json *locals = NULL;

	if (!*to.word || !to.node_id)
		return arena_str(a, text);
	/* If parsing fails, no local container's name takes precedence over the task's name. */
	(void)json_parse(a, o.locals, &locals, NULL);
	for (const struct json *e = json_first(locals); e; e = json_next(e))
		for (const struct json *n = json_first(json_get(e, "Names")); n; n = json_next(n))
			if (slice_is(json_string(n), arena_printf(a, "/%s", to.word)))
				return arena_str(a, text);
	r->word = to.target + strlen("/containers/");
	if (to.refusal)
		r->refusal = to.refusal;
	else if (strcmp(to.node_id, o.node_id) != 0)
		r->refusal = arena_printf(a, "%s is on %s: there, use the id %.12s", to.word,
					  volume_use_host(o.state, NULL, to.node_id), r->word);
	return arena_printf(a, "%s%s%s%.*s", prefix, r->word, mode.len ? ":" : "",
			    SLICE_ARGS(mode));
}

static void route_creation(struct arena *a, struct engine_routing_origin o, struct engine_route *r)
{
	const struct json *root = NULL;
	struct body b;

	(void)json_parse(a, o.body, &root, NULL); /* the engine refuses invalid JSON */
	if (json_type(json_get(root, "HostConfig")) != JSON_OBJECT)
		return;
	body_begin(&b);
	docker_open_copy(&b.w, root, (const char *const[]){ "HostConfig", NULL });
	json_put_object(&b.w, "HostConfig");
	for (const struct json *m = json_first(json_get(root, "HostConfig")); m; m = json_next(m)) {
		if (o.state && (slice_is(json_key(m), "Binds") || slice_is(json_key(m), "Mounts")))
			refuse_far_mounts(a, o, m, r);
		json_write_key_slice(&b.w, json_key(m));
		if (slice_is(json_key(m), "VolumesFrom") && json_type(m) == JSON_ARRAY) {
			json_open_array(&b.w);
			for (const struct json *e = json_first(m); e; e = json_next(e))
				json_write_str(&b.w, with_tasks_id(a, o, "", json_string(e), r));
			json_close_array(&b.w);
		} else if (slice_has_prefix(json_string(m), "container:")) { /* e.g. NetworkMode */
			json_write_str(&b.w, with_tasks_id(a, o, "container:", json_string(m), r));
		} else {
			json_write_node(&b.w, m);
		}
	}
	json_close_object(&b.w);
	json_close_object(&b.w);
	r->body = arena_copy(a, buf_slice(&b.text));
	buf_done(&b.text);
}

/* Handles a request that connects a container to a network, or disconnects it: replaces a task's
 * name in the body by the id of the task's container. */
static void route_connection(struct arena *a, struct engine_routing_origin o,
			     struct engine_route *r)
{
	const struct json *root = NULL;
	struct body b;

	(void)json_parse(a, o.body, &root, NULL); /* the engine refuses invalid JSON */
	const struct slice word = json_string(json_get(root, "Container"));

	if (!word.len || !find_own_name(o, arena_str(a, word)).count)
		return;
	body_begin(&b);
	docker_open_copy(&b.w, root, (const char *const[]){ "Container", NULL });
	json_put_str(&b.w, "Container", with_tasks_id(a, o, "", word, r));
	json_close_object(&b.w);
	r->body = arena_copy(a, buf_slice(&b.text));
	buf_done(&b.text);
}

/* Returns an error text if Docker's Compose lists the containers of a project that the swarm runs,
 * or else NULL. Refusing the list is enough: each Compose command lists the project's containers
 * before it changes one. */
static const char *refuse_dockers_compose(struct arena *a, const struct state *state,
					  const struct http_head *head, struct slice query)
{
	struct slice filters;

	if (!strstr(arena_str(a, http_head_find(head, "User-Agent")), "compose/") ||
	    http_query_find(query, "filters", a, &filters) < 0)
		return NULL;
	struct slice rest = slice_of(strstr(arena_str(a, filters), "\"" PROJECT_NAME_LABEL "="));

	(void)slice_cut(&rest, '='); /* the label's key */
	const struct slice project = slice_cut(&rest, '"');

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e && project.len;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (slice_is(project, labels_get(&s->spec.labels, PROJECT_NAME_LABEL)))
			return arena_printf(
				a,
				"the swarm runs the project %.*s: use 'swarmbox compose' "
				"in place of Docker's Compose",
				SLICE_SHOWN(project));
	}
	return NULL;
}

/* Routes a request to the engine of the node that it names. `path` is what follows "/nodes/". */
static struct engine_route route_node(struct arena *a, struct slice path)
{
	const char *node_id = arena_str(a, slice_cut(&path, '/'));

	return (struct engine_route){ .node_id = node_id,
				      .target = arena_printf(a, "/%.*s", SLICE_ARGS(path)) };
}

static const char *copy_parameter(struct arena *a, struct slice query, const char *name)
{
	struct slice value = { NULL, 0 };

	(void)http_query_find(query, name, a, &value); /* an absent value stays empty */
	return arena_str(a, value);
}

/* Routes `docker commit`. If the query's container belongs to a task, replaces its name in *query
 * by the container's id. */
static struct engine_route route_commit(struct arena *a, struct engine_routing_origin o,
					struct slice method, struct slice *query)
{
	const char *word = copy_parameter(a, *query, "container");
	struct engine_route r =
		route_container(a, o, method, slice_of(arena_printf(a, "%s/commit", word)));

	if (!r.target)
		return r;
	struct slice path = slice_after(slice_of(r.target), "/containers/");
	const struct slice id = slice_cut(&path, '/');
	const char *changed = arena_printf(a, "container=%.*s", SLICE_ARGS(id));

	while (query->len) {
		const struct slice parameter = slice_cut(query, '&');

		if (!slice_has_prefix(parameter, "container="))
			changed = arena_printf(a, "%s&%.*s", changed, SLICE_ARGS(parameter));
	}
	*query = slice_of(changed);
	r.target = "/commit";
	return r;
}

/* Returns a query for the events of tasks only, so the client learns nothing of other
 * containers. */
static struct slice ask_for_task_events(struct arena *a, struct slice query)
{
	return slice_of(arena_printf(a, "since=%s&until=%s&filters=%s",
				     docker_escape(a, copy_parameter(a, query, "since")),
				     docker_escape(a, copy_parameter(a, query, "until")),
				     docker_escape(a, "{\"label\":[\"" LABEL_TASK_ID "\"]}")));
}

/* Returns a query for the containers of one stack's tasks, which hides all other containers. */
static struct slice ask_for_task_containers(struct arena *a, struct slice query)
{
	struct body b;

	body_begin(&b);
	json_open_object(&b.w);
	json_printf(&b.w, "'label':[%s,%s]", LABEL_TASK_ID,
		    arena_printf(a, VOLUME_STACK_LABEL "=%s", copy_parameter(a, query, "stack")));
	json_close_object(&b.w);
	const char *filters = docker_escape(a, arena_str(a, buf_slice(&b.text)));

	buf_done(&b.text);
	return slice_of(arena_printf(a, "all=1&filters=%s", filters));
}

/* Returns NAME of "NAME/json", or else an empty slice. */
static struct slice name_before_json(struct slice text)
{
	size_t len = text.len > strlen("/json") ? text.len - strlen("/json") : 0;

	return (struct slice){ text.data, slice_is(slice_skip(text, len), "/json") ? len : 0 };
}

/* Returns true if the request inspects an image: by its id, or on a manager also by its name. Also
 * returns true for an export by id. */
static bool inspects_nodes_image(struct arena *a, const struct state *state, struct slice path)
{
	struct slice parts[3];

	if (http_path_match(path, "/nodes/{}/images/{}/json", parts) && is_full_id(parts[1]))
		return true;
	/* an export needs the id with "sha256:" */
	if (http_path_match(path, "/nodes/{}/images/{}/get", parts))
		return slice_has_prefix(parts[1], "sha256:") &&
		       is_full_id(slice_after(parts[1], "sha256:"));
	if (!http_path_match(path, "/nodes/{}/images/{}/...", parts))
		return false;
	const struct node *n = state_node(state, arena_str(a, parts[0]));
	struct slice name = slice_skip(path, (size_t)(parts[1].data - path.data));

	return n && n->spec.role == ROLE_MANAGER && reference_is_valid(name_before_json(name));
}

/* What a request to the engine is about. */
enum request_subject {
	ABOUT_OTHER, /* the client's own engine answers it unchanged */
	ABOUT_CONTAINER,
	ABOUT_CREATION,
	ABOUT_CONNECTION,
	ABOUT_COMMIT,
	ABOUT_VOLUME,
	ABOUT_VOLUME_PRUNE,
	ABOUT_CONTAINER_LIST,
	ABOUT_EXEC,
	ABOUT_NODE_EVENTS,
	ABOUT_NODE_CONTAINERS,
	ABOUT_NODE_IMAGE,
	ABOUT_NODE_IMAGES,
};

/* The first matching row applies. A method of NULL matches all methods. */
static const struct subject_row {
	const char *method, *pattern;
	enum request_subject subject;
	bool needs_state; /* only a manager routes this request; a worker passes it to its engine */
} subject_rows[] = {
	{ nullptr, "/containers/{}/...", ABOUT_CONTAINER, false },
	{ "DELETE", "/containers/{}", ABOUT_CONTAINER, false },
	{ nullptr, "/containers/create", ABOUT_CREATION, false },
	{ nullptr, "/networks/{}/connect", ABOUT_CONNECTION, false },
	{ nullptr, "/networks/{}/disconnect", ABOUT_CONNECTION, false },
	{ nullptr, "/commit", ABOUT_COMMIT, false },
	{ "GET", "/volumes/{}", ABOUT_VOLUME, true },
	{ "DELETE", "/volumes/{}", ABOUT_VOLUME, true },
	{ "POST", "/volumes/prune", ABOUT_VOLUME_PRUNE, true },
	{ nullptr, "/containers/json", ABOUT_CONTAINER_LIST, true },
	{ nullptr, "/exec/{}/{}", ABOUT_EXEC, true },
	{ "GET", "/nodes/{}/events", ABOUT_NODE_EVENTS, true },
	{ "GET", "/nodes/{}/containers/json", ABOUT_NODE_CONTAINERS, true },
	{ "GET", "/nodes/{}/images/json", ABOUT_NODE_IMAGES, true },
	{ "GET", "/nodes/{}/images/{}/...", ABOUT_NODE_IMAGE, true },
};

/* Sets parts to the path's variable segments. */
static enum request_subject classify_request(struct slice method, struct slice path, bool has_state,
					     struct slice parts[3])
{
	for (size_t i = 0; i < sizeof(subject_rows) / sizeof(*subject_rows); i++) {
		const struct subject_row *row = &subject_rows[i];

		if (row->method && !slice_is(method, row->method))
			continue;
		if (http_path_match(path, row->pattern, parts))
			return row->needs_state && !has_state ? ABOUT_OTHER : row->subject;
	}
	return ABOUT_OTHER;
}

/* Decides which engine answers the request, and may replace *query. path: the request's path
 * without the API version. */
static struct engine_route route_request(struct arena *a, struct engine_routing_origin o,
					 const struct http_head *head, struct slice path,
					 struct slice *query)
{
	struct engine_route r = {};
	struct slice parts[3] = {};

	switch (classify_request(head->method, path, o.state != nullptr, parts)) {
	case ABOUT_OTHER:
		break;
	case ABOUT_CONTAINER:
		return route_container(a, o, head->method, slice_after(path, "/containers/"));
	case ABOUT_CREATION:
		route_creation(a, o, &r);
		break;
	case ABOUT_CONNECTION:
		route_connection(a, o, &r);
		break;
	case ABOUT_COMMIT:
		return route_commit(a, o, head->method, query);
	case ABOUT_VOLUME:
		return route_volume(a, o, head->method, arena_str(a, path));
	case ABOUT_VOLUME_PRUNE:
		r.action = "volume prune";
		break;
	case ABOUT_CONTAINER_LIST:
		r.refusal = refuse_dockers_compose(a, o.state, head, *query);
		break;
	case ABOUT_EXEC:
		if (is_full_id(parts[0]))
			return (struct engine_route){ .exec = arena_str(a, parts[0]),
						      .target = arena_str(a, path) };
		break;
	case ABOUT_NODE_EVENTS:
		*query = ask_for_task_events(a, *query);
		return route_node(a, slice_after(path, "/nodes/"));
	case ABOUT_NODE_CONTAINERS:
		*query = ask_for_task_containers(a, *query);
		return route_node(a, slice_after(path, "/nodes/"));
	case ABOUT_NODE_IMAGES:
		*query = SLICE("");
		return route_node(a, slice_after(path, "/nodes/"));
	case ABOUT_NODE_IMAGE:
		if (inspects_nodes_image(a, o.state, path))
			return route_node(a, slice_after(path, "/nodes/"));
		break;
	}
	return r;
}

struct engine_route engine_routing_find(struct arena *a, struct engine_routing_origin o,
					const struct http_head *head)
{
	struct slice whole;
	struct http_url url;

	if (http_url_split(head->target, &url) < 0 || http_path_normal(a, url.path, &whole) < 0)
		return (struct engine_route){};
	struct slice path = whole;

	(void)http_path_version(&path); /* strips the version from the path */
	struct engine_route r = route_request(a, o, head, path, &url.query);

	/* The other engine gets the client's version of the API, and its query. */
	if (r.target)
		r.target = arena_printf(a, "%.*s%s%s%.*s", (int)(whole.len - path.len), whole.data,
					r.target, url.query.len ? "?" : "", SLICE_ARGS(url.query));
	return r;
}
