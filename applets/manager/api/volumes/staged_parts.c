/* Implements staged_parts.h. Staging may take hours, so the real request checks everything
 * again. */
#include "applets/manager/api/volumes/staged_parts.h"
#include "applets/manager/api/backups/restore_notes.h"
#include "applets/manager/api/volumes/archive.h"
#include "applets/manager/backups/backup_loop.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/restore_sharers.h"
#include "applets/manager/backups/saved_settings.h"

enum { PARTS_MAX = 500 }; /* all requests lie in one object */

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

	if (http_query_bool(c->query, "origin")) {
		const struct list services =
			coverage_services(c->turn->arena, s, name_repository(c));

		origin = saved_settings_describe(c->turn->arena, s, &services, c->ref,
						 c->turn->wall_ns);
		answer.origin = &origin;
	}
	return send_answer(c, &sequence_progress_table, &answer);
}

/* Gives the part its node, and adds its request to r. Returns false after replying with an
 * error. */
static bool request_part(struct call *c, struct sequence_part *part, struct repository *r)
{
	const char *project = c->ref, *staged = part->staged ? part->staged : "";
	const bool is_trial = http_query_bool(c->query, "try");

	c->ref = part->volume ? part->volume : "";
	part->node_id = archive_choose_import_node(c, part->node_id ? part->node_id : "");
	c->ref = project;
	if (!part->node_id)
		return false;
	if (repository_find_request(r, RESTIC_VOLUME, part->volume)) {
		fail(c, 400, "two parts are meant for %s", part->volume);
		return false;
	}
	struct restore_request *w = repository_request(
		c->turn->arena, r, &(struct restic_part){ RESTIC_VOLUME, .name = part->volume },
		&(struct offsite_snapshot){ staged, .node_id = part->node_id });

	w->stage = OFFSITE_STAGED;
	w->folder = is_trial ? "" : archive_find_staged(c, staged);
	return w->folder != nullptr;
}

/* r: with the request of each part. */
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
	const struct settings_comparison both = { a, s, *request->origin, c->ref,
						  coverage_services(a, s, r->name) };

	plan.notes = saved_settings_explain(&both);
	plan.risks = saved_settings_find_risks(&both, &volumes);
	return plan;
}

enum api_outcome staged_parts_put(struct call *c)
{
	struct arena *a = c->turn->arena;
	struct repository *r = repository_edit(a, c->turn->state, name_repository(c));
	struct sequence_request request;
	struct errmsg msg = { "" };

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
		return fail(c, 409, "project %s is getting other data: try again afterwards",
			    c->ref);
	for (uint32_t i = 0; i < request.parts.count; i++) {
		if (!request_part(c, LIST_AT(&request.parts, struct sequence_part, i), r))
			return API_REPLIED;
	}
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
