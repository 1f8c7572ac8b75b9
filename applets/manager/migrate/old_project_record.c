/* The record of a project of 0.3 or 0.4. Implements a part of old_projects.h. */
#include <string.h>
#include "applets/manager/migrate/old_projects.h"
#include "applets/lib/engine/project_labels.h"
#include "docker/reference.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"

#define IMAGE_LABEL "com.docker.stack.image"

const char *old_projects_of_volume(struct arena *a, const struct volume *v)
{
	struct slice path = slice_of(v->key);
	const char *name = arena_str(a, slice_cut(&path, ':'));
	const bool is_path =
		slice_is(path, ".") || slice_has_prefix(path, "./") || slice_has_prefix(path, "/");

	if (!volume_home(v)) /* a record ends with the last home of its folders */
		return NULL;
	return is_path && persistent_path(v->name) && projects_name_is_valid(name) ? name : NULL;
}

/* Of several folders with one key, the one in use has the data, or else the newest. */
static bool is_better_folder(const struct volume *v, const struct volume *other)
{
	if (!other)
		return true;
	if (v->is_released != other->is_released)
		return other->is_released;
	return v->meta.created_at > other->meta.created_at;
}

static void add_folders_of_volumes(struct arena *a, const struct state *s, struct project_record *r)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (!slice_is(slice_of(old_projects_of_volume(a, v)), r->name))
			continue;
		const char *known = labels_get(&r->folders, v->key);

		if (is_better_folder(v, known ? state_volume(s, known) : NULL))
			r->folders = labels_with(a, &r->folders, v->key, v->name);
	}
}

static void add_folders_of_service(struct arena *a, const struct service_spec *spec,
				   struct project_record *r)
{
	const struct labels used = persistent_folders(a, spec->task_template.container_spec);
	const char *prefix = arena_printf(a, "%s:", r->name);

	for (const struct label *f = used.items; f < used.items + used.count; f++) {
		const bool hides_folder =
			persistent_is_tie(f->key) && labels_get(&r->folders, f->value);

		if (slice_has_prefix(slice_of(f->value), prefix) && !hides_folder)
			r->folders = labels_with(a, &r->folders, f->value, f->key);
	}
}

/* An image that is named after its service says nothing of the application. */
static void add_image(struct arena *a, const struct service_spec *spec, struct project_record *r)
{
	const char *image = labels_get(&spec->labels, IMAGE_LABEL);
	const char *key = labels_get(&spec->labels, PROJECT_SERVICE_LABEL);

	if (!image)
		return;
	const char *repository = arena_str(a, reference_repository(image));
	const bool is_built =
		key && strcmp(repository, arena_printf(a, "%s-%s", r->name, key)) == 0;

	if (!is_built && !strings_have(&r->images, repository))
		r->images = strings_with(a, &r->images, repository);
}

struct project_record *old_projects_derive_record(struct arena *a, const struct state *s,
						  const char *name)
{
	uint64_t newest_version = 0;

	if (!projects_name_is_valid(name) || state_project(s, name))
		return NULL;
	struct project_record *r = arena_new(a, sizeof(*r));
	char *id = arena_new(a, ID_LEN + 1);

	volume_id(name, id);
	*r = (struct project_record){ .meta.id = id, .name = name };
	add_folders_of_volumes(a, s, r);
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);
		const char *checkout = labels_get(&service->spec.labels, PROJECT_FOLDER_LABEL);

		if (!slice_is(slice_of(old_projects_of_spec(&service->spec)), name))
			continue;
		add_folders_of_service(a, &service->spec, r);
		add_image(a, &service->spec, r);
		if (checkout && service->spec_version >= newest_version) {
			r->checkout = checkout;
			newest_version = service->spec_version;
		}
	}
	return r;
}
