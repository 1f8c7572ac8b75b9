/* Implements project_images.h. */
#include "applets/manager/api/volumes/project_images.h"
#include <string.h>
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/persistent.h"
#include "applets/manager/api/private.h"
#include "applets/manager/state/revisions.h"
#include "docker/reference.h"

enum {
	PROJECT_IMAGES_MAX = 1000, /* per project: a CI job may use a new tag for each commit */
	UNDEPLOYED_MAX = 100, /* records with only images, e.g. of removed previews */
	IMAGE_TEXT_MAX = 512, /* more than the longest name that an engine accepts */
};

#define EACH_IMAGE(x, images) \
	for (const struct project_image *(x) = (images)->items; \
	     (x) && (x) < (const struct project_image *)(images)->items + (images)->count; (x)++)

static bool has_only_images(const struct project_record *r)
{
	return !r->home && projects_has_only_home(r);
}

static void add_given_image(struct arena *a, struct list *to, struct project_image image)
{
	if (to->count == PROJECT_IMAGES_MAX || (!image.holds_name && !image.is_newest))
		return;
	to->items = arena_grow(a, to->items, to->count, sizeof(image));
	*LIST_AT(to, struct project_image, to->count++) = image;
}

/* Stores these images in the project's record, or removes the record if it would then be empty. */
static void put_given_images(struct call *c, struct project_record r, struct list images)
{
	if (!images.count && has_only_images(&r)) {
		txn_remove(c->turn->txn, OBJECT_PROJECT, r.meta.id, r.meta.version);
		return;
	}
	r.stored_at = projects_last_up(&r);
	r.given_images = images;
	txn_put(c->turn->txn, OBJECT_PROJECT, &r);
}

static void limit_undeployed_records(struct call *c)
{
	const struct project_record *oldest = nullptr;
	uint32_t count = 0;

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_PROJECT); e;
	     e = map_next(e)) {
		const struct project_record *r = state_entry(e);

		if (!has_only_images(r) || txn_touches(c->turn->txn, OBJECT_PROJECT, r->meta.id))
			continue;
		count++;
		if (!oldest || r->meta.updated_at < oldest->meta.updated_at)
			oldest = r;
	}
	if (count >= UNDEPLOYED_MAX)
		txn_remove(c->turn->txn, OBJECT_PROJECT, oldest->meta.id, oldest->meta.version);
}

void project_images_remove_record(struct call *c, const struct project_record *r)
{
	struct project_record rest = { r->meta, .name = r->name };

	EACH_IMAGE(x, &r->given_images) {
		struct project_image held = *x;

		held.is_newest = 0;
		add_given_image(c->turn->arena, &rest.given_images, held);
	}
	if (!rest.given_images.count) {
		txn_remove(c->turn->txn, OBJECT_PROJECT, r->meta.id, r->meta.version);
		return;
	}
	txn_put(c->turn->txn, OBJECT_PROJECT, &rest);
	limit_undeployed_records(c);
}

/* ---- reading ---- */

/* node_id: nullptr for any node. */
static const struct project_image *find_given_image(const struct list *images, const char *name,
						    const char *node_id)
{
	EACH_IMAGE(x, images)
		if (strcmp(x->name, name) == 0 && (!node_id || strcmp(x->node_id, node_id) == 0))
			return x;
	return nullptr;
}

static void write_given_image(struct arena *a, struct body *b, const char *project,
			      const struct project_image *x)
{
	body_object(b, &project_image_table, x,
		    slice_of(arena_printf(a, "\"Project\":\"%s\"", project)));
}

static bool has_image_in_label(struct arena *a, const struct service *s, const char *label,
			       const char *name)
{
	const char *written = labels_get(&s->spec.labels, label);

	return written && strcmp(reference_familiar(a, written), name) == 0;
}

static bool uses_image_name(struct arena *a, const struct service *s, const char *name)
{
	const struct container_spec *container = s->spec.task_template.container_spec;
	struct slice image = slice_of(container ? container->image : nullptr);

	if (slice_is(image, name))
		return true;
	return strcmp(reference_familiar(a, arena_str(a, slice_cut(&image, '@'))), name) == 0;
}

/* Writes the image that service s runs, as if its project had recorded it under `name`. This covers
 * projects that have no record of that image name. ids: the images that have been written so
 * far. */
static void write_unrecorded_image(struct call *c, struct body *b, const struct service *s,
				   const char *name, struct strings *ids)
{
	const struct labels *labels = &s->spec.labels;
	const char *project = labels_get(labels, PROJECT_NAME_LABEL);
	const char *engines = labels_get(labels, IMAGE_ENGINES_LABEL);
	const struct project_image x = { .name = name,
					 .id = labels_get(labels, PROJECT_LABELS "image"),
					 .is_built =
						 engines && strstr(engines, IMAGE_ENGINES_BUILT),
					 .holds_name = 1 };

	if (!projects_name_is_valid(project) || !slice_of(x.id).len || strings_have(ids, x.id) ||
	    labels_get(labels, IMAGE_FILE_LABEL))
		return;
	const struct project_record *r = state_project(c->turn->state, project);

	if (r && find_given_image(&r->given_images, name, nullptr))
		return;
	*ids = strings_with(c->turn->arena, ids, x.id);
	write_given_image(c->turn->arena, b, project, &x);
}

/* Writes the member "Images": which project was given which image under that name. users: the other
 * projects' services that use the name, each a const struct service *. */
static void write_given_images(struct call *c, struct body *b, const char *name,
			       const struct list *users)
{
	struct strings ids = {};

	json_put_array(&b->w, "Images");
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_PROJECT); e;
	     e = map_next(e)) {
		const struct project_record *r = state_entry(e);
		const struct project_image *x =
			find_given_image(&r->given_images, name, query_text(c, "node"));

		if (x && (x->holds_name || strcmp(r->name, c->ref) == 0 ||
			  http_query_bool(c->query, "all")))
			write_given_image(c->turn->arena, b, r->name, x);
	}
	for (uint32_t i = 0; i < users->count; i++)
		write_unrecorded_image(c, b, *LIST_AT(users, const struct service *, i), name,
				       &ids);
	json_close_array(&b->w);
}

/* Returns true if `name`, the image in the service's compose file, has been replaced by `stack
 * set-image`. If the service lacks IMAGE_FILE_LABEL, the file's image is that of the first revision
 * with the current configuration hash, because only `compose up` changes that hash. */
static bool has_replaced_image(struct call *c, const struct service *s, const char *name)
{
	const char *hash = labels_get(&s->spec.labels, PROJECT_HASH_LABEL);
	const struct state *state = c->turn->state;
	struct arena *a = c->turn->arena;

	if (!hash || has_image_in_label(a, s, IMAGE_WRITTEN_LABEL, name))
		return false;
	if (labels_get(&s->spec.labels, IMAGE_FILE_LABEL))
		return has_image_in_label(a, s, IMAGE_FILE_LABEL, name);
	if (!reference_is_same_repository(a, s->spec.task_template.container_spec->image, name))
		return false;
	for (const struct revision *r = revisions_next(state, c->ref, 0); r;
	     r = revisions_next(state, c->ref, r->number)) {
		const struct service *then = revisions_service(r, s->spec.name);

		if (then &&
		    slice_is(slice_of(labels_get(&then->spec.labels, PROJECT_HASH_LABEL)), hash))
			return has_image_in_label(a, then, IMAGE_WRITTEN_LABEL, name) ||
			       has_image_in_label(a, then, IMAGE_FILE_LABEL, name);
	}
	return false;
}

enum api_outcome project_images_read(struct call *c)
{
	struct arena *a = c->turn->arena;
	const char *name = query_text(c, "name");
	struct strings user_names = {}, replaced = {};
	struct list users = {};
	struct body b;

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);
		const char *stack = monitor_stack(&s->spec.labels);
		const char *user = stack ? stack : s->spec.name;

		if (stack && strcmp(stack, c->ref) == 0) {
			if (has_replaced_image(c, s, name))
				replaced = strings_with(a, &replaced, s->spec.name);
		} else if (uses_image_name(a, s, name)) {
			users.items = arena_grow(a, users.items, users.count, sizeof(void *));
			*LIST_AT(&users, const struct service *, users.count++) = s;
			if (!strings_have(&user_names, user))
				user_names = strings_with(a, &user_names, user);
		}
	}
	strings_sort(&user_names);
	body_begin(&b);
	json_open_object(&b.w);
	if (state_level(c->turn->state) >= PROJECTS_ORIGINS_LEVEL)
		write_given_images(c, &b, name, &users);
	if (http_query_bool(c->query, "all"))
		json_put_strings(&b.w, "Users", user_names.items, user_names.count);
	json_put_strings(&b.w, "Set", replaced.items, replaced.count);
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}

struct strings project_images_list_sharers(struct call *c, const struct project_image *image)
{
	const struct state *state = c->turn->state;
	struct arena *a = c->turn->arena;
	struct strings names = {};

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const char *stack = monitor_stack(&s->spec.labels);
		const char *user = stack ? stack : s->spec.name;
		const char *id = task_image_id_of(s->spec.task_template.container_spec);
		const bool has_same_image = !id || strcmp(id, image->id) == 0;

		if (!slice_is(slice_of(stack), c->ref) && has_same_image &&
		    uses_image_name(a, s, image->name) && !strings_have(&names, user))
			names = strings_with(a, &names, user);
	}
	for (struct map_entry *e = state_first(state, OBJECT_PROJECT); e; e = map_next(e)) {
		const struct project_record *r = state_entry(e);
		const struct project_image *x =
			find_given_image(&r->given_images, image->name, image->node_id);

		if (x && x->is_newest && strcmp(x->id, image->id) == 0 &&
		    strcmp(r->name, c->ref) != 0 && !strings_have(&names, r->name))
			names = strings_with(a, &names, r->name);
	}
	return names;
}

/* If the service's image has the default name of a build, PROJECT-SERVICE:latest, adds it to `all`
 * once for each manager. */
static void add_default_images(struct call *c, const struct service *s, struct list *all)
{
	struct arena *a = c->turn->arena;
	const char *written = labels_get(&s->spec.labels, IMAGE_WRITTEN_LABEL);
	const char *id = task_image_id_of(s->spec.task_template.container_spec);
	const char *prefix = arena_printf(a, "%s_", c->ref);

	if (!written || !id || !slice_has_prefix(slice_of(s->spec.name), prefix))
		return;
	const char *name = reference_familiar(a, written), *key = s->spec.name + strlen(prefix);

	if (!slice_is_nocase(slice_of(name), arena_printf(a, "%s-%s:latest", c->ref, key)))
		return;
	if (find_given_image(all, name, nullptr))
		return;
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->spec.role == ROLE_MANAGER)
			add_given_image(a, all,
					(struct project_image){ name, n->meta.id, id, .is_built = 1,
								.is_newest = 1 });
	}
}

struct list project_images_list_built(struct call *c)
{
	const struct project_record *r = state_project(c->turn->state, c->ref);
	const struct revision *last = revisions_newest(c->turn->state, c->ref);
	const struct list given = r ? r->given_images : (struct list){};
	struct list all = {};

	EACH_IMAGE(x, &given) {
		if (x->is_built)
			add_given_image(c->turn->arena, &all, *x);
	}
	/* The project's record lacks images that an older swarmbox has built, or that were built
	 * before a restore. So infer those from the last revision's services. */
	for (uint32_t i = 0; last && i < last->services.count; i++)
		add_default_images(c, LIST_AT(&last->services, struct service, i), &all);
	return all;
}

/* ---- storing ---- */

static bool is_image_text(const char *text)
{
	return slice_of(text).len && strlen(text) <= IMAGE_TEXT_MAX;
}

/* Clears holds_name in the project's record r for each image name that another project has now
 * built or pulled, as `reported` shows. */
static void release_moved_names(struct call *c, const struct project_record *r,
				const struct list *reported)
{
	struct list rest = {};
	bool is_changed = false;

	EACH_IMAGE(x, &r->given_images) {
		const struct project_image *next = find_given_image(reported, x->name, x->node_id);
		struct project_image kept = *x;

		if (x->holds_name && next && (next->holds_name || strcmp(next->id, x->id) != 0)) {
			kept.holds_name = 0;
			is_changed = true;
		}
		add_given_image(c->turn->arena, &rest, kept);
	}
	if (is_changed)
		put_given_images(c, *r, rest);
}

static struct list merge_given_images(struct arena *a, const struct list *reported,
				      const struct list *had)
{
	struct list all = {};

	EACH_IMAGE(x, reported) {
		const struct project_image *old = find_given_image(had, x->name, x->node_id);
		struct project_image next = *x;

		/* A build that gives the same image again changes nothing. */
		if (old && strcmp(old->id, x->id) == 0) {
			next.holds_name |= old->holds_name;
			next.is_built |= old->is_built;
		}
		add_given_image(a, &all, next);
	}
	EACH_IMAGE(x, had) {
		struct project_image kept = *x;

		kept.is_newest &= !find_given_image(reported, x->name, nullptr);
		if (!find_given_image(reported, x->name, x->node_id))
			add_given_image(a, &all, kept);
	}
	return all;
}

/* Cancels the pending deletion of a destroyed project's image, if another project has now been
 * given that image under the same name. */
static void withdraw_doomed_names(struct call *c, const struct list *reported)
{
	struct cluster cluster = *state_cluster(c->turn->state);
	const struct list all = cluster.doomed_images;
	struct doomed_image *rest = arena_array(c->turn->arena, all.count + 1, sizeof(*rest));

	cluster.doomed_images = (struct list){ rest, 0 };
	for (uint32_t i = 0; i < all.count; i++) {
		const struct doomed_image *doomed = LIST_AT(&all, struct doomed_image, i);
		const struct project_image *given =
			doomed->name ? find_given_image(reported, doomed->name, doomed->node_id) :
				       nullptr;

		if (!given || strcmp(given->id, doomed->id) != 0)
			rest[cluster.doomed_images.count++] = *doomed;
	}
	if (cluster.doomed_images.count < all.count)
		txn_put(c->turn->txn, OBJECT_CLUSTER, &cluster);
}

bool project_images_merge(struct call *c, const struct project_record *old, struct list *images)
{
	const struct state *state = c->turn->state;
	struct list reported = {};

	EACH_IMAGE(x, images) {
		struct project_image newest = *x;

		if (!is_image_text(x->name) || !is_image_text(x->node_id) ||
		    !is_image_text(x->id)) {
			fail(c, 400, "each image needs a Name, a NodeID and an ID");
			return false;
		}
		newest.is_newest = 1;
		if (state_level(state) >= PROJECTS_ORIGINS_LEVEL)
			add_given_image(c->turn->arena, &reported, newest);
	}
	for (struct map_entry *e = state_first(state, OBJECT_PROJECT); e && reported.count;
	     e = map_next(e))
		if (state_entry(e) != old)
			release_moved_names(c, state_entry(e), &reported);
	withdraw_doomed_names(c, &reported);
	*images = merge_given_images(c->turn->arena, &reported,
				     old ? &old->given_images : &(struct list){});
	return true;
}

enum api_outcome project_images_store(struct call *c)
{
	const struct project_record *old = state_project(c->turn->state, c->ref);
	struct project_record own = old ? *old : (struct project_record){ .name = c->ref }, sent;
	struct errmsg msg = { "" };
	const struct json *root;

	if (!projects_name_is_valid(c->ref))
		return fail(c, 400, "\"%.80s\" is not a valid name for a project", c->ref);
	if (read_body(c, &root) < 0)
		return API_REPLIED;
	if (model_decode(c->turn->arena, &project_record_table, MODEL_API, root, &sent, &msg) < 0)
		return fail_text(c, 400, INVALID_ARGUMENT, &msg);
	if (!project_images_merge(c, old, &sent.given_images))
		return API_REPLIED;
	if (!old) {
		char *id = arena_new(c->turn->arena, ID_LEN + 1);

		volume_id(c->ref, id);
		own.meta.id = id;
		limit_undeployed_records(c);
	}
	if (!model_equal_lists(&project_image_table, &sent.given_images, &own.given_images))
		put_given_images(c, own, sent.given_images);
	if (txn_is_full(c->turn->txn))
		return fail(c, 413, "the record is larger than %d bytes", TXN_TEXT_MAX);
	return reply_later(c, 200, nullptr);
}
