/* Implements saved_project.h. No other request answers with a secret's data, so the audit log
 * notes each one before its answer. */
#include "applets/manager/api/volumes/saved_project.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/api/volumes/archive.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/state/mounted.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/sequence_answer.h"

enum { EXPORTED_MAX = 500 }; /* the most that `compose load` accepts */

/* Returns the services of the project c->ref, each a const struct service *. */
static struct list list_services(const struct call *c)
{
	return coverage_services(c->turn->arena, c->turn->state,
				 arena_printf(c->turn->arena, "stack-%s", c->ref));
}

/* Returns true if the service binds that host path, and the path is either tracked like a volume or
 * a version of the project's release files. */
static bool binds_folder(struct arena *a, const struct service *s, const char *path)
{
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct labels folders = persistent_folders(a, c);

	for (uint32_t i = 0; i < folders.count; i++) {
		if (slice_is(slice_of(persistent_path(folders.items[i].key)), path))
			return true;
	}
	return projects_version_of(path).len && persistent_has_bind(c, path);
}

static bool is_mounted(const struct call *c, const struct list *services, const char *name)
{
	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);

		if (*name == '/' ? binds_folder(c->turn->arena, s, name) :
				   mounted_by_service(c->turn->arena, s, name, nullptr))
			return true;
	}
	return false;
}

/* Returns true if the project mounts the volume `name`, and that node can export it. Otherwise
 * replies with an error. */
static bool may_export(struct call *c, const struct list *services, const char *name,
		       const char *node_id)
{
	const struct volume *v = state_volume(c->turn->state, name);
	const struct volume_holder *h = volume_holder(v, node_id);
	const char *project = c->ref;

	if (!persistent_name_is_valid(name) || !is_mounted(c, services, name)) {
		fail(c, 404, "project %s does not mount %.200s", project, name);
		return false;
	}
	if (h && volume_is_missing(h)) {
		fail(c, 409, "the host of volume %s %s: see 'swarmbox health'", name, h->err);
		return false;
	}
	c->ref = name;
	const bool may_read = archive_may_read(c, v, node_id, "bring it back");

	c->ref = project;
	return may_read;
}

enum api_outcome saved_project_export(struct call *c)
{
	const struct list services = list_services(c);
	struct project_export request;
	struct errmsg msg = { "" };

	if (scope_check(c, c->ref) < 0)
		return API_REPLIED;
	if (model_parse(c->turn->arena, &project_export_table, MODEL_API, c->request->body,
			&request, &msg) < 0)
		return fail_text(c, 400, "", &msg);
	if (!request.volumes.count || request.volumes.count > EXPORTED_MAX)
		return fail(c, 400, "give from 1 to %d volumes", EXPORTED_MAX);
	int status = 0;
	const struct node *node = resolve(c, OBJECT_NODE, query_text(c, "node"), &status, &msg);

	if (!node)
		return fail(c, status, "cannot export %.200s: %s", request.volumes.items[0],
			    msg.text);
	if (node_query_level(c->turn->state, node->meta.id) < SEQUENCE_LEVEL)
		return fail(c, 409, "saving a project needs level %d: run 'swarmbox upgrade'",
			    SEQUENCE_LEVEL);
	for (uint32_t i = 0; i < request.volumes.count; i++) {
		if (!may_export(c, &services, request.volumes.items[i], node->meta.id))
			return API_REPLIED;
	}
	return exec_archive(c, node,
			    &(struct transfer){ TRANSFER_EXPORT, .volumes = request.volumes });
}

static void add_secrets(const struct call *c, const struct container_spec *container,
			struct project_secrets *all)
{
	struct arena *a = c->turn->arena;

	for (uint32_t i = 0; i < container->secrets.count; i++) {
		const struct payload_reference *r =
			LIST_AT(&container->secrets, struct payload_reference, i);
		const struct payload *p = state_find(c->turn->state, OBJECT_SECRET, r->id);

		if (!p)
			continue;
		if (retained_specs_is_file(c->turn->state, container, r))
			all->files = labels_with(a, &all->files, r->id, p->spec.data);
		else if (http_query_bool(c->query, "values"))
			all->values = labels_with(a, &all->values, r->id, p->spec.data);
		if (p->spec.templating)
			all->templates = strings_with(a, &all->templates, r->id);
	}
}

enum api_outcome saved_project_secrets(struct call *c)
{
	const struct list services = list_services(c);
	struct project_secrets answer = {};
	struct body b;

	if (scope_check(c, c->ref) < 0)
		return API_REPLIED;
	if (state_level(c->turn->state) < SEQUENCE_LEVEL)
		return fail(c, 409, "saving a project needs level %d: upgrade all managers first",
			    SEQUENCE_LEVEL);
	c->deed.detail = http_query_bool(c->query, "values") ? "with values" : "only files";
	if (!audit_admit(c, "read"))
		return API_RECORD;
	for (uint32_t i = 0; i < services.count; i++) {
		const struct service *s = *LIST_AT(&services, const struct service *, i);

		add_secrets(c, s->spec.task_template.container_spec, &answer);
	}
	body_begin(&b);
	model_encode(&b.w, &project_secrets_table, MODEL_API, &answer);
	return body_send(c, 200, &b);
}
