/* Implements project.h. */
#include "applets/lib/model/project.h"
#include <string.h>
#include "applets/lib/model/host_path.h"
#include "applets/lib/model/volume.h"
#include "model_private.h"

static const char *const move_state_names[] = { "moving", "moved", "failed", NULL };

static const struct field move_fields[] = {
	ROW(project_move, to, "To", FIELD_STRING, OMIT),
	ROW(project_move, at, "At", FIELD_TIME, 0),
	ROW_ENUM(project_move, state, "State", move_state_names, 0),
	ROW(project_move, err, "Err", FIELD_STRING, OMIT),
	ROW(project_move, earlier_to, "EarlierTo", FIELD_STRING, SINCE(8) | FIELD_INTERNAL),
	ROW(project_move, earlier_at, "EarlierAt", FIELD_TIME, SINCE(8) | FIELD_INTERNAL),
	{ 0 },
};
const struct table project_move_table = { "ProjectMove", sizeof(struct project_move),
					  TABLE_NO_EXTRA, move_fields };

static const struct field checkout_fields[] = {
	ROW(project_checkout, computer, "Computer", FIELD_STRING, OMIT),
	ROW(project_checkout, folder, "Folder", FIELD_STRING, OMIT),
	ROW(project_checkout, remote, "Remote", FIELD_STRING, OMIT),
	ROW(project_checkout, subfolder, "Subfolder", FIELD_STRING, OMIT),
	{ 0 },
};
static const struct table checkout_table = { "ProjectCheckout", sizeof(struct project_checkout),
					     TABLE_NO_EXTRA, checkout_fields };

static const struct field home_fields[] = {
	ROW(stored_home, node_id, "NodeID", FIELD_STRING, OMIT | SINCE(8)),
	ROW(stored_home, reason, "Reason", FIELD_STRING, OMIT | SINCE(8)),
	ROW(stored_home, at, "At", FIELD_TIME, SINCE(8)),
	ROW(stored_home, awaited_tasks, "AwaitedTasks", FIELD_U64, OMIT | SINCE(8)),
	ROW(stored_home, follows, "Follows", FIELD_BOOL, OMIT | SINCE(8)),
	{ 0 },
};
static const struct table home_table = { "ProjectHome", sizeof(struct stored_home), TABLE_NO_EXTRA,
					 home_fields };

static const struct field request_fields[] = {
	ROW_TABLE(home_request, specs, "Services", FIELD_LIST, OMIT, &service_spec_table),
	ROW(home_request, data_nodes, "DataNodes", FIELD_STRINGS, OMIT),
	{ 0 },
};
const struct table home_request_table = { "HomeRequest", sizeof(struct home_request),
					  TABLE_NO_EXTRA, request_fields };

static const struct field image_fields[] = {
	ROW(project_image, name, "Name", FIELD_STRING, OMIT),
	ROW(project_image, node_id, "NodeID", FIELD_STRING, OMIT),
	ROW(project_image, id, "ID", FIELD_STRING, OMIT),
	ROW(project_image, is_built, "Built", FIELD_BOOL, OMIT),
	ROW(project_image, holds_name, "HoldsName", FIELD_BOOL, OMIT),
	ROW(project_image, is_newest, "Newest", FIELD_BOOL, OMIT),
	{},
};
const struct table project_image_table = { "ProjectImage", sizeof(struct project_image),
					   TABLE_NO_EXTRA, image_fields };

static const struct field variables_fields[] = {
	ROW(project_variables, service, "Service", FIELD_STRING, OMIT),
	ROW(project_variables, set, "Set", FIELD_STRINGS, OMIT),
	ROW(project_variables, unset, "Unset", FIELD_STRINGS, OMIT),
	ROW(project_variables, hashes, "Hashes", FIELD_STRINGS, OMIT),
	{},
};
static const struct table variables_table = { "ProjectVariables", sizeof(struct project_variables),
					      TABLE_NO_EXTRA, variables_fields };

static const struct field record_fields[] = {
	ROW_TABLE(project_record, meta, NULL, FIELD_FLAT, 0, &meta_table),
	ROW(project_record, name, "Name", FIELD_STRING, OMIT),
	ROW(project_record, computer, "Computer", FIELD_STRING, OMIT),
	ROW(project_record, checkout, "Checkout", FIELD_STRING, OMIT),
	ROW(project_record, remote, "Remote", FIELD_STRING, OMIT),
	ROW(project_record, images, "Images", FIELD_STRINGS, OMIT),
	ROW_TABLE(project_record, checkouts, "Checkouts", FIELD_LIST, SINCE(8), &checkout_table),
	ROW(project_record, has_own_folder, "OwnFolder", FIELD_BOOL, OMIT),
	ROW(project_record, folders, "Folders", FIELD_LABELS, OMIT),
	ROW(project_record, listed, "Listed", FIELD_STRINGS, OMIT),
	ROW(project_record, unsure, "Unsure", FIELD_STRINGS, OMIT),
	ROW(project_record, files, "Files", FIELD_LABELS, OMIT),
	ROW(project_record, sources, "Data", FIELD_STRING, OMIT | FIELD_HIDDEN),
	ROW(project_record, sources_digest, "SourcesDigest", FIELD_STRING, OMIT),
	ROW(project_record, replaced, "Replaced", FIELD_LABELS, OMIT),
	ROW(project_record, identities, "Identities", FIELD_LABELS, SINCE(8)),
	ROW(project_record, edits_kept, "EditsKept", FIELD_LABELS, SINCE(8)),
	ROW(project_record, earlier, "Earlier", FIELD_STRINGS, OMIT),
	ROW_TABLE(project_record, move, "Move", FIELD_POINTER, OMIT, &project_move_table),
	ROW_TABLE(project_record, home, "Home", FIELD_POINTER, OMIT | SINCE(8) | FIELD_INTERNAL,
		  &home_table),
	ROW_TABLE(project_record, variables, "Variables", FIELD_LIST, SINCE(8), &variables_table),
	ROW_TABLE(project_record, given_images, "GivenImages", FIELD_LIST, SINCE(8) | FIELD_HIDDEN,
		  &project_image_table),
	ROW(project_record, stored_at, "StoredAt", FIELD_TIME, SINCE(8) | FIELD_INTERNAL),
	{ 0 },
};
const struct table project_record_table = { "Project", sizeof(struct project_record),
					    TABLE_NO_EXTRA, record_fields };

bool projects_has_only_home(const struct project_record *r)
{
	const struct project_record blank = { r->meta, .name = r->name, .home = r->home,
					      .given_images = r->given_images,
					      .stored_at = r->stored_at };

	return (r->home || r->given_images.count) && model_equal(&project_record_table, r, &blank);
}

bool projects_name_is_valid(const char *name)
{
	return name && name_is_valid(slice_of(name));
}

const char *projects_folder(struct arena *a, const char *name, const char *below)
{
	return arena_printf(a, PROJECTS_FOLDER "/%s%s", name, below);
}

bool projects_is_own(const char *path)
{
	return slice_has_prefix(slice_of(path), PROJECTS_FOLDER "/");
}

struct slice projects_name_in(const char *path)
{
	if (!projects_is_own(path))
		return SLICE("");
	struct slice rest = slice_of(path + strlen(PROJECTS_FOLDER "/"));

	return slice_cut(&rest, '/');
}

bool projects_owns_data(const char *name)
{
	if (!name_is_valid(projects_name_in(name)) || strstr(name, "/../"))
		return false;
	const char *below = name + strlen(PROJECTS_FOLDER "/") + projects_name_in(name).len;

	if (!*below || strcmp(strrchr(below, '/'), "/..") == 0)
		return false;
	return host_path_is_within(below, "/" PROJECTS_WRITTEN) || projects_is_releases(name);
}

bool projects_is_releases(const char *name)
{
	return projects_is_own(name) &&
	       slice_is(slice_of(strchr(name + strlen(PROJECTS_FOLDER "/"), '/')),
			"/" PROJECTS_RELEASES);
}

struct slice projects_version_of(const char *path)
{
	if (!projects_is_own(path))
		return SLICE("");
	struct slice rest = slice_of(path + strlen(PROJECTS_FOLDER "/"));

	(void)slice_cut(&rest, '/'); /* skips the project's name */
	return slice_is(slice_cut(&rest, '/'), PROJECTS_RELEASES) ? slice_cut(&rest, '/') :
								    SLICE("");
}

int64_t projects_last_up(const struct project_record *r)
{
	return r->stored_at ? r->stored_at : r->meta.updated_at;
}
