/* Implements projects.h. */
#include "applets/manager/api/volumes/projects.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/volumes/project_images.h"
#include "applets/manager/api/volumes/project_variables.h"
#include "applets/manager/api/volumes/volumes.h"
#include "applets/manager/placement/constraint.h"
#include "applets/manager/project_placement/project_home.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/mounts/unfit_files.h"
#include "applets/manager/mounts/wanted_files.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/release.h"

/* Returns 0, or -1 after replying with an error. */
static int check_project(struct call *c)
{
	if (projects_name_is_valid(c->ref))
		return 0;
	fail(c, 400,
	     "\"%.80s\" is not a valid name for a project: use letters, digits, '_' and "
	     "'-'",
	     c->ref);
	return -1;
}

static const char *id_of_project(struct call *c)
{
	char *id = arena_new(c->turn->arena, ID_LEN + 1);

	volume_id(c->ref, id);
	return id;
}

static void write_listed_record(struct call *c, struct body *b, const void *object,
				const struct filters *f)
{
	struct project_record brief = *(const struct project_record *)object;

	(void)c, (void)f;
	if (projects_has_only_home(&brief))
		return;
	brief.files.count = 0;
	brief.checkouts.count = 0;
	brief.variables.count = 0;
	body_object(b, &project_record_table, &brief, SLICE(""));
}

enum api_outcome projects_list(struct call *c)
{
	return listing_of(c, OBJECT_PROJECT, &(struct filters){ 0 }, write_listed_record);
}

/* Returns the project's ended tasks whose containers the nodes keep (RETENTION_KEPT), each a const
 * struct task *. */
static struct list list_kept_tasks(struct call *c)
{
	const struct state *s = c->turn->state;
	struct stacks_cursor members;
	struct list all = { 0 };

	for (const struct service *service = stacks_first(&s->stacks, c->ref, &members); service;
	     service = stacks_next(&members)) {
		struct state_tasks it;

		for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
		     t = state_tasks_next(&it)) {
			if (t->retention != RETENTION_KEPT)
				continue;
			all.items =
				arena_grow(c->turn->arena, all.items, all.count, sizeof(void *));
			*LIST_AT(&all, const struct task *, all.count++) = t;
		}
	}
	return all;
}

/* Lets the nodes remove the containers that they have kept of the project's ended tasks. Tasks that
 * do not fit into the transaction keep their containers until the next `up`. */
static void end_retention(struct call *c)
{
	const struct list all = list_kept_tasks(c);

	for (uint32_t i = 0; i < all.count && txn_has_room(c->turn->txn, 1); i++) {
		struct task changed = **LIST_AT(&all, const struct task *, i);

		changed.retention = RETENTION_ENDED;
		txn_put(c->turn->txn, OBJECT_TASK, &changed);
	}
}

enum api_outcome projects_inspect(struct call *c)
{
	const struct project_record *r = state_project(c->turn->state, c->ref);
	struct body b;

	if (!r || projects_has_only_home(r))
		return fail(c, 404, "project %.80s not found", c->ref);
	const char *more =
		arena_printf(c->turn->arena, "%s\"EnvFileNames\":%s",
			     list_kept_tasks(c).count ? "\"HasOldContainers\":true," : "",
			     project_variables_list_saved(c->turn->arena, r));

	body_begin(&b);
	body_object(&b, &project_record_table, r, slice_of(more));
	return body_send(c, 200, &b);
}

/* Copies `identities` and `edits_kept`, which describe the project's folders, from the old record
 * to r in two cases: an older client has omitted them, or the swarm's level is too low for new
 * values. old may be NULL. */
static void keep_folder_facts(const struct call *c, const struct project_record *old,
			      struct project_record *r)
{
	const bool is_storable = state_level(c->turn->state) >= PROJECTS_FOLDER_FACTS_LEVEL;

	if (!is_storable || !r->identities.count)
		r->identities = old ? old->identities : (struct labels){};
	if (!is_storable || !r->edits_kept.count)
		r->edits_kept = old ? old->edits_kept : (struct labels){};
}

enum api_outcome projects_store(struct call *c)
{
	const struct project_record *old = state_project(c->turn->state, c->ref);
	const bool is_known = old && !projects_has_only_home(old);
	struct errmsg msg = { "" };
	struct project_record r;
	const struct json *root;

	if (check_project(c) < 0 || read_body(c, &root) < 0 ||
	    check_version(c, "project", is_known ? old->meta.version : 0) < 0)
		return API_REPLIED;
	if (model_decode(c->turn->arena, &project_record_table, MODEL_API, root, &r, &msg) < 0)
		return fail_text(c, 400, INVALID_ARGUMENT, &msg);
	r.meta = old ? old->meta : (struct meta){ .id = id_of_project(c) };
	r.name = c->ref;
	r.move = old ? old->move : NULL;
	if (!r.checkouts.count || state_level(c->turn->state) < PROJECTS_CHECKOUTS_LEVEL)
		r.checkouts = old ? old->checkouts : (struct list){ 0 };
	r.home = old ? old->home : NULL;
	if (!project_images_merge(c, old, &r.given_images))
		return API_REPLIED;
	r.stored_at = 0;
	if (state_level(c->turn->state) < PROJECTS_ORIGINS_LEVEL)
		r.variables = (struct list){};
	else if (old && !r.variables.count) /* an older client omits the variables */
		r.variables = old->variables;
	if (old && !r.sources && r.sources_digest &&
	    slice_is(slice_of(old->sources_digest), r.sources_digest))
		r.sources = old->sources;
	if (!r.sources)
		r.sources_digest = NULL;
	keep_folder_facts(c, old, &r);
	txn_put(c->turn->txn, OBJECT_PROJECT, &r);
	if (txn_is_full(c->turn->txn))
		return fail(c, 413, "the record is larger than %d bytes", TXN_TEXT_MAX);
	if (http_query_bool(c->query, "up"))
		end_retention(c);
	return reply_later(c, 200, NULL);
}

enum api_outcome projects_remove(struct call *c)
{
	const struct project_record *r = state_project(c->turn->state, c->ref);

	if (!r)
		return fail(c, 404, "project %.80s not found", c->ref);
	project_images_remove_record(c, r);
	return reply_later(c, 200, NULL);
}

/* ---- the own folder ---- */

enum api_outcome projects_files(struct call *c)
{
	const struct state *s = c->turn->state;
	const char *folder = projects_folder(c->turn->arena, c->ref, "");
	int is_pending = 0;
	struct body b;

	body_begin(&b);
	json_open_object(&b.w);
	json_put_array(&b.w, "Warnings");
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (!host_path_is_within(v->name, folder))
			continue;
		const struct unfit_files found = unfit_files_of_volume(c->turn->arena, s, v);

		/* without has_store, the rollback has already warned */
		if (found.other && found.has_store) {
			json_write_str(&b.w, found.other);
			is_pending = 1;
		}
		if (found.changed)
			json_write_str(&b.w, found.changed);
	}
	json_close_array(&b.w);
	json_put_bool(&b.w, "Pending", is_pending);
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}

static bool can_take_folder(struct call *c, const struct node *n, const struct placement *placement)
{
	return n && assignments_session(c->turn->dispatch, n->meta.id).id &&
	       n->spec.availability == AVAILABILITY_ACTIVE &&
	       constraints_match(c->turn->state, placement, n);
}

/* Returns the node that receives the project's files, or NULL after replying with an error. */
static const struct node *choose_folder_node(struct call *c, const struct placement *placement)
{
	const struct state *s = c->turn->state;
	const struct node *n = state_node(s, query_text(c, "node"));

	if (http_query_bool(c->query, "any")) {
		const struct node *home = state_node(s, project_home_id(placement_view(c), c->ref));

		n = can_take_folder(c, home, placement) ? home : n;
		for (struct map_entry *e = state_first(s, OBJECT_NODE);
		     e && !can_take_folder(c, n, placement); e = map_next(e))
			n = state_entry(e);
		if (can_take_folder(c, n, placement))
			return n;
		fail(c, 409,
		     "no active node meets the constraints of all services that "
		     "need the project's folder: change them, or use named volumes");
	} else if (!n || !assignments_session(c->turn->dispatch, n->meta.id).id) {
		fail(c, 409,
		     "%s, the host of the project's folder, is not connected: see "
		     "'swarmbox health'",
		     n ? monitor_node_name(n) : "a removed node");
	} else {
		return n;
	}
	return NULL;
}

/* Returns one of the folder's volumes that a move or an import is about to replace, or NULL. */
static const struct volume *find_changing_volume(const struct state *s, const char *folder)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (host_path_is_within(v->name, folder) && (v->move || v->import || v->arrival))
			return v;
	}
	return NULL;
}

/* Returns true if the node has yet to delete a part of the folder, e.g. of a destroyed project. */
static bool is_being_deleted(const struct state *s, const char *folder, const struct node *n)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);
		const struct volume_holder *h = volume_holder(v, n->meta.id);

		if (h && h->standing == HOLDER_DOOMED && h->deletes_files &&
		    host_path_is_within(v->name, folder))
			return true;
	}
	return false;
}

static void note_version(struct arena *a, const char *path, struct strings *versions)
{
	const char *version = arena_str(a, projects_version_of(path));

	if (*version && !strings_have(versions, version))
		*versions = strings_with(a, versions, version);
}

static void note_mounted_versions(struct arena *a, const struct container_spec *c,
				  const char *folder, struct strings *versions)
{
	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const char *source = LIST_AT(&c->mounts, struct mount, i)->source;

		if (source && host_path_is_within(source, folder))
			note_version(a, source, versions);
	}
}

/* Returns the versions of the project's release files that a task uses, or that a service would
 * need after a rollback. */
static struct strings find_needed_versions(struct call *c, const char *folder)
{
	struct arena *a = c->turn->arena;
	const struct project_record *r = state_project(c->turn->state, c->ref);
	const struct list specs = retained_specs_all(a, c->turn->state);
	struct strings versions = { 0 };

	for (uint32_t i = 0; r && i < r->folders.count; i++)
		note_version(a, r->folders.items[i].value, &versions);
	for (uint32_t i = 0; i < specs.count; i++) {
		const struct service_spec *spec = LIST_AT(&specs, struct retained_spec, i)->spec;

		note_mounted_versions(a, spec->task_template.container_spec, folder, &versions);
		if (slice_is(slice_of(labels_get(&spec->labels, VOLUME_STACK_LABEL)), c->ref))
			wanted_files_of_spec(a, spec, &versions);
	}
	for (const struct revision *v = revisions_next(c->turn->state, c->ref, 0); v;
	     v = revisions_next(c->turn->state, c->ref, v->number)) {
		for (uint32_t i = 0; i < v->files.count; i++)
			versions = strings_with(a, &versions, v->files.items[i].key);
	}
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (!task_is_dead(t))
			note_mounted_versions(a, t->spec.container_spec, folder, &versions);
	}
	return versions;
}

enum api_outcome projects_deliver(struct call *c)
{
	struct arena *a = c->turn->arena;
	const char *folder = projects_folder(a, c->ref, "");
	const struct volume *changing = find_changing_volume(c->turn->state, folder);
	struct errmsg msg = { "" };
	struct placement placement = { 0 };
	const struct json *root;
	struct transfer_message wished;

	if (check_project(c) < 0 || read_body(c, &root) < 0)
		return API_REPLIED;
	if (model_decode(a, &transfer_message_table, MODEL_API, root, &wished, &msg) < 0)
		return fail_text(c, 400, INVALID_ARGUMENT, &msg);
	for (const struct json *e = json_first(json_get(root, "Constraints")); e;
	     e = json_next(e)) {
		const char *text = arena_str(a, json_string(e));

		if (constraint_check(text, &msg) < 0)
			return fail_text(c, 400, INVALID_ARGUMENT, &msg);
		placement.constraints = strings_with(a, &placement.constraints, text);
	}
	if (changing)
		return fail(c, 409, "%s is being moved or imported: try again afterwards",
			    changing->name);
	const struct node *n = choose_folder_node(c, &placement);
	struct transfer x = { .action = TRANSFER_RELEASE,
			      .volumes = { &folder, 1 },
			      .as.release.sources = wished.sources,
			      .as.release.kept_versions = find_needed_versions(c, folder) };

	if (!n)
		return API_REPLIED;
	if (is_being_deleted(c->turn->state, folder, n))
		return fail(c, 409,
			    "%s is still deleting earlier files in %s: try again afterwards",
			    monitor_node_name(n), folder);
	struct wanted_files_study study = {};

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (host_path_is_within(v->name, folder))
			wanted_files_order(a, c->turn->state, v, n->meta.id, &study,
					   &x.as.release.tracked);
	}
	return exec_archive(c, n, &x);
}
