/* Implements staged_parts.h. The upload may take hours, so the final request repeats all checks of
 * the dry run (?try=1). */
#include "applets/manager/api/volumes/staged_parts.h"
#include "applets/manager/api/backups/restore_notes.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/api/volumes/archive.h"
#include "applets/manager/backups/backup_loop.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/dumps.h"
#include "applets/manager/backups/restore_sharers.h"
#include "applets/manager/backups/saved_settings.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/placement/constraint.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/state/mounted.h"
#include "applets/lib/model/project.h"

enum { PARTS_MAX = 500 }; /* the restore requests of all parts must fit into one stored object */

static const char *name_repository(const struct call *c)
{
	return arena_printf(c->turn->arena, "stack-%s", c->ref);
}

static enum api_outcome send_answer(struct call *c, const struct table *table, const void *answer)
{
	struct body b;

	body_begin(&b);
	model_encode(&b.w, table, MODEL_API, answer);
	return body_send(c, 200, &b);
}

enum api_outcome staged_parts_read(struct call *c)
{
	const struct state *s = c->turn->state;
	const struct repository *r = repository_find(s, name_repository(c));
	struct sequence_progress answer = { r && repository_has_restore(r),
					    .err = r ? r->restore_err : nullptr };
	struct data_origin origin;

	if (scope_check(c, c->ref) < 0)
		return API_REPLIED;
	if (http_query_bool(c->query, "origin")) {
		const struct list services =
			coverage_services(c->turn->arena, s, name_repository(c));

		origin = saved_settings_describe(c->turn->arena, s, &services, c->ref,
						 c->turn->wall_ns);
		answer.origin = &origin;
	}
	return send_answer(c, &sequence_progress_table, &answer);
}

/* ---- dumps ---- */

/* Returns the database's volumes that must be emptied to load its dump, or an empty list if the
 * saved volumes are imported instead. The volumes are preferred, unless they would bring another
 * project's passwords. */
static struct strings list_emptied(struct call *c, const struct sequence_request *request,
				   const struct sequence_part *dump)
{
	struct arena *a = c->turn->arena;
	const struct state *s = c->turn->state;
	const struct service *db = state_find_name(s, OBJECT_SERVICE, dump->database);

	if (!db || !request->origin || !dumps_can_load(db) ||
	    strcmp(coverage_repository(a, db), name_repository(c)) != 0)
		return (struct strings){};
	const struct strings emptied = dumps_emptied(a, s, db);
	const struct settings_comparison both = { a, s, *request->origin, c->ref,
						  .services = { (void *)&db, 1 } };

	return saved_settings_find_risks(&both, &emptied).count ? emptied : (struct strings){};
}

/* A database is loaded either from its dump or from its volumes. Chooses one way, and marks the
 * other's archives as unused. */
static void choose_database_way(struct call *c, const struct sequence_request *request,
				struct sequence_part *dump)
{
	const struct strings emptied = list_emptied(c, request, dump);
	struct sequence_part *all = request->parts.items;

	dump->is_unused = !emptied.count;
	dump->volume = emptied.count ? emptied.items[0] : nullptr;
	for (struct sequence_part *part = all; part < all + request->parts.count; part++) {
		if (!part->database && part->volume && strings_have(&emptied, part->volume))
			part->is_unused = true;
	}
}

/* ---- the check of one part ---- */

static bool fits_part(const struct state *s, const struct sequence_part *part, const struct node *n)
{
	return node_query_is_open(n) &&
	       constraints_match(s, &(struct placement){ .constraints = part->constraints }, n);
}

/* Returns the id of the node that receives this archive; "" stands for its volume's home node. */
static const char *choose_node(const struct call *c, const struct sequence_part *part)
{
	const struct state *s = c->turn->state;

	if (part->node_id)
		return part->node_id;
	if (volume_source(state_volume(s, c->ref)))
		return "";
	if (part->preferred && fits_part(s, part, state_node(s, part->preferred)))
		return part->preferred;
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (fits_part(s, part, n))
			return n->meta.id;
	}
	return "";
}

/* Returns true if the service binds the host path of the volume that is being imported. The same
 * path on another host is a different folder, and is ignored. */
static bool binds_path(struct call *c, const struct service *s, const struct sequence_part *part)
{
	struct arena *a = c->turn->arena;
	const char *path = bind_volume_path(a, c->turn->state, nullptr, part->volume);
	const struct task first = mounted_slot_task(s, 1);
	const struct task *last = coverage_task(c->turn->state, s, 0);

	if (last && !s->spec.mode.global && strcmp(last->node_id, part->node_id) != 0)
		return false;
	return path && bind_volume_has_path(a, c->turn->state, &first, path);
}

/* Returns another project or service that uses the part's volume, or NULL. A project that is down
 * is a user if it was the last to write. */
static const char *find_other_user(struct call *c, const struct sequence_part *part)
{
	struct arena *a = c->turn->arena;
	const struct volume *v = state_volume(c->turn->state, part->volume);

	if (v && v->project && strcmp(v->project, c->ref) != 0)
		return arena_printf(a, "project %s", v->project);
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);
		const char *stack = labels_get(&s->spec.labels, VOLUME_STACK_LABEL);

		if (!s->spec.task_template.container_spec || slice_is(slice_of(stack), c->ref) ||
		    offsite_is_restore_test(s->spec.name))
			continue;
		if (mounted_by_service(a, s, part->volume, nullptr) || binds_path(c, s, part))
			return stack ? arena_printf(a, "project %s", stack) :
				       arena_printf(a, "service %s", s->spec.name);
	}
	return nullptr;
}

/* Chooses the node for one archive, and adds its restore request to r. Returns false after replying
 * with an error. */
static bool request_part(struct call *c, struct sequence_part *part, struct repository *r)
{
	const char *project = c->ref, *staged = part->staged ? part->staged : "";
	const bool is_trial = http_query_bool(c->query, "try");

	c->ref = part->volume ? part->volume : "";
	part->node_id = archive_choose_import_node(c, choose_node(c, part));
	c->ref = project;
	if (!part->node_id)
		return false;
	const struct restic_part wanted = { part->database ? RESTIC_DUMP : RESTIC_VOLUME,
					    .name = part->database ? part->database :
								     part->volume };

	if (repository_find_request(r, wanted.kind, wanted.name)) {
		fail(c, 400, "two parts are meant for %s", wanted.name);
		return false;
	}
	part->other_user = find_other_user(c, part);
	if (part->other_user && !is_trial) {
		fail(c, 409, "%s is shared with %s, so nothing has changed", part->volume,
		     part->other_user);
		return false;
	}
	struct restore_request *request =
		repository_request(c->turn->arena, r, &wanted,
				   &(struct offsite_snapshot){ staged, .node_id = part->node_id });

	request->stage = OFFSITE_STAGED;
	request->folder = is_trial ? "" : archive_find_staged(c, staged);
	return request->folder != nullptr;
}

/* Returns false after replying with an error. */
static bool request_parts(struct call *c, const struct sequence_request *request,
			  struct repository *r)
{
	struct sequence_part *all = request->parts.items, *end = all + request->parts.count;

	for (struct sequence_part *part = all; part < end; part++) {
		if (part->database)
			choose_database_way(c, request, part);
	}
	for (struct sequence_part *part = all; part < end; part++) {
		/* In the final request, the client must have uploaded exactly the parts that the
		 * plan uses. It has learned these from the dry run (?try=1). */
		if (!http_query_bool(c->query, "try") && part->is_unused == !!part->staged) {
			fail(c, 409, "a part is missing, or the project has changed: try again");
			return false;
		}
		if (!part->is_unused && !request_part(c, part, r))
			return false;
	}
	return true;
}

/* ---- the whole request ---- */

/* Returns the answer that describes the import: affected services, shared data and risks. r: the
 * project's backup repository, which already has a restore request for each archive. */
static struct sequence_plan describe_plan(struct call *c, const struct sequence_request *request,
					  struct repository *r)
{
	struct arena *a = c->turn->arena;
	const struct state *s = c->turn->state;
	const struct restore_plan chosen = { r, .requests = r->requests };
	const struct strings volumes = restore_notes_volumes(a, s, &chosen);
	const struct list services =
		restore_notes_services(a, s, &(struct restore_query){ .stack = c->ref }, &chosen);
	const struct restore_sharers sharing = { a, s, c->ref, r, &(struct offsite_run){} };
	struct sequence_plan plan = { .parts = request->parts };

	for (uint32_t i = 0; i < services.count; i++)
		plan.services =
			strings_with(a, &plan.services,
				     (*LIST_AT(&services, const struct service *, i))->spec.name);
	for (uint32_t i = 0; i < volumes.count; i++) {
		const struct strings why =
			restore_sharers_explain(&sharing, RESTIC_VOLUME, volumes.items[i]);

		if (why.count)
			plan.shared = strings_with(a, &plan.shared, why.items[0]);
	}
	if (!request->origin)
		return plan;
	const struct settings_comparison both = {
		a, s, *request->origin, c->ref, coverage_services(a, s, r->name), r->requests
	};
	struct strings files = {};

	for (uint32_t i = 0; i < volumes.count; i++) {
		if (repository_find_request(r, RESTIC_VOLUME, volumes.items[i]))
			files = strings_with(a, &files, volumes.items[i]);
	}
	plan.notes = saved_settings_explain(&both);
	plan.risks = saved_settings_find_risks(&both, &files);
	return plan;
}

enum api_outcome staged_parts_put(struct call *c)
{
	struct arena *a = c->turn->arena;
	struct repository *r = repository_edit(a, c->turn->state, name_repository(c));
	struct sequence_request request;
	struct errmsg msg = { "" };

	if (scope_check(c, c->ref) < 0)
		return API_REPLIED;
	if (state_level(c->turn->state) < SEQUENCE_LEVEL)
		return fail(c, 409, "loading a project needs level %d: upgrade all managers first",
			    SEQUENCE_LEVEL);
	if (model_parse(a, &sequence_request_table, MODEL_API, c->request->body, &request, &msg) <
	    0)
		return fail_text(c, 400, "", &msg);
	if (!name_is_valid(slice_of(c->ref)) || !request.parts.count ||
	    request.parts.count > PARTS_MAX)
		return fail(c, 400, "give a project's name, and from 1 to %d parts", PARTS_MAX);
	if (repository_has_restore(r))
		return fail(c, 409,
			    "the data of project %s is already being replaced: try again "
			    "afterwards",
			    c->ref);
	if (!request_parts(c, &request, r))
		return API_REPLIED;
	const struct sequence_plan plan = describe_plan(c, &request, r);
	const struct strings *questions = plan.shared.count ? &plan.shared : &plan.risks;

	if (http_query_bool(c->query, "try"))
		return send_answer(c, &sequence_plan_table, &plan);
	if (questions->count && !http_query_bool(c->query, "yes"))
		return fail(c, 409, "%s; to go on, add --yes", questions->items[0]);
	r->restore = (struct offsite_restore){ .is_requested = 1,
					       .is_staged = 1,
					       .era = c->turn->offsite->era };
	r->restore_err = nullptr;
	r->restore_warnings.count = 0;
	r->restore_at = c->turn->wall_ns;
	txn_put(c->turn->txn, OBJECT_REPOSITORY, r);
	return reply_later(c, 202, nullptr);
}
