/* Implements project_removal.h.
 *
 * Easy to get wrong: a login without stacks can access all stacks. So a login must be removed with
 * its last stack. */
#include "applets/manager/router/project_removal.h"
#include <string.h>
#include "applets/lib/engine/own_tags.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/disk_answer.h"
#include "applets/lib/model/web.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/scope.h"
#include "applets/manager/api/volumes/project_images.h"
#include "applets/manager/backups/repository.h"
#include "applets/manager/history/down_history.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/state/retained_specs.h"

enum {
	DESTROY_LEVEL = 8,
	DOOMED_IMAGES_MAX = 1000, /* for all projects: each change rewrites the cluster's object */
};

/* Returns false after replying with an error. */
static bool check_request(struct call *c)
{
	if (!projects_name_is_valid(c->ref))
		fail(c, 400, "\"%.80s\" is not a valid name for a project", c->ref);
	else if (state_level(c->turn->state) < DESTROY_LEVEL)
		fail(c, 409,
		     "the swarm destroys projects only after its upgrade: see 'swarmbox health'");
	else
		return true;
	return false;
}

static bool is_of_project(const struct call *c, enum object_kind kind, const void *object)
{
	return slice_is(slice_of(scope_stack_of(c->turn->state, kind, object)), c->ref);
}

static bool reaches_project(const struct call *c, const struct web_login *l)
{
	return slice_is(slice_of(l->stack), c->ref) || strings_have(&l->stacks, c->ref);
}

/* ---- the list ---- */

static void add_object(struct call *c, struct list *all, struct project_object object)
{
	all->items = arena_grow(c->turn->arena, all->items, all->count, sizeof(object));
	*LIST_AT(all, struct project_object, all->count++) = object;
}

static bool has_reference(const struct list *references, const char *id)
{
	for (uint32_t i = 0; i < references->count; i++) {
		if (slice_is(slice_of(LIST_AT(references, struct payload_reference, i)->id), id))
			return true;
	}
	return false;
}

static bool uses_object(const struct service *s, enum object_kind kind, const char *id)
{
	const struct task_spec *task = &s->spec.task_template;
	const struct container_spec *spec = task->container_spec;

	if (kind != OBJECT_NETWORK)
		return spec &&
		       has_reference(kind == OBJECT_SECRET ? &spec->secrets : &spec->configs, id);
	for (uint32_t i = 0; i < task->networks.count; i++) {
		if (slice_is(slice_of(LIST_AT(&task->networks, struct network_target, i)->target),
			     id))
			return true;
	}
	return false;
}

/* Returns a service that uses the object, or nullptr. is_inside: look in the project, instead of
 * outside it. */
static const struct service *find_user(const struct call *c, enum object_kind kind, const char *id,
				       bool is_inside)
{
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (is_of_project(c, OBJECT_SERVICE, s) == is_inside && uses_object(s, kind, id))
			return s;
	}
	return nullptr;
}

/* Returns true if a service of the project uses the object, or did so before `down`. */
static bool is_used_by_project(const struct call *c, enum object_kind kind, const char *id)
{
	const struct revision *last = revisions_newest(c->turn->state, c->ref);

	if (!last)
		return find_user(c, kind, id, true) != nullptr;
	for (uint32_t i = 0; i < last->services.count; i++) {
		if (uses_object(LIST_AT(&last->services, struct service, i), kind, id))
			return true;
	}
	return false;
}

static bool names_payload(const struct service *s, enum object_kind kind, const char *name)
{
	const struct container_spec *spec = s->spec.task_template.container_spec;

	if (!spec)
		return false;
	const struct list *all = kind == OBJECT_SECRET ? &spec->secrets : &spec->configs;

	for (uint32_t i = 0; i < all->count; i++) {
		if (slice_is(slice_of(LIST_AT(all, struct payload_reference, i)->name), name))
			return true;
	}
	return false;
}

/* Returns another project whose next `up` needs the secret or config, or nullptr. It compares
 * names, because the value may have been replaced since that project's `down`. */
static const char *find_resting_user(const struct call *c, enum object_kind kind, const char *name)
{
	const struct state *s = c->turn->state;

	for (struct map_entry *e = state_first(s, OBJECT_REVISION); e && kind != OBJECT_NETWORK;
	     e = map_next(e)) {
		const struct revision *r = state_entry(e);

		if (strcmp(r->stack, c->ref) == 0 || r != revisions_newest(s, r->stack))
			continue;
		for (uint32_t i = 0; i < r->services.count; i++) {
			if (names_payload(LIST_AT(&r->services, struct service, i), kind, name))
				return r->stack;
		}
	}
	return nullptr;
}

static void add_shared_objects(struct call *c, struct list *all, enum object_kind kind,
			       const char *type)
{
	for (struct map_entry *e = state_first(c->turn->state, kind); e; e = map_next(e)) {
		const void *object = state_entry(e);
		const bool is_own = is_of_project(c, kind, object);

		if (is_going(kind, object) ||
		    (!is_own && !is_used_by_project(c, kind, e->key.data)))
			continue;
		const struct service *user = find_user(c, kind, e->key.data, false);
		struct project_object entry = { type, .name = scope_name_of(kind, object) };
		const char *other = user ? user->spec.name : find_resting_user(c, kind, entry.name);

		if (other)
			entry.kept_for = arena_printf(c->turn->arena, "used by %s", other);
		else if (!is_own)
			entry.kept_for = "external";
		add_object(c, all, entry);
	}
}

static void add_services(struct call *c, struct list *all)
{
	struct stacks_cursor it;

	for (const struct service *s = stacks_first(&c->turn->state->stacks, c->ref, &it); s;
	     s = stacks_next(&it))
		add_object(c, all, (struct project_object){ "service", .name = s->spec.name });
}

static void add_records(struct call *c, struct list *all)
{
	const struct state *s = c->turn->state;
	uint32_t count = 0;

	for (const struct revision *r = revisions_next(s, c->ref, 0); r;
	     r = revisions_next(s, c->ref, r->number))
		count++;
	const char *history =
		arena_printf(c->turn->arena, "%u revision%s", count, count == 1 ? "" : "s");

	if (count)
		add_object(c, all, (struct project_object){ "history", .name = history });
	if (state_project(s, c->ref))
		add_object(c, all, (struct project_object){ "record", .name = c->ref });
}

static void add_logins(struct call *c, struct list *all)
{
	const struct list *logins = &state_cluster(c->turn->state)->logins;

	for (uint32_t i = 0; i < logins->count; i++) {
		const struct web_login *l = LIST_AT(logins, struct web_login, i);
		struct project_object entry = { web_login_is_token(l) ? "token" : "login",
						.name = l->name };

		if (l->stacks.count > 1)
			entry.kept_for = "keeps only its other projects";
		if (reaches_project(c, l))
			add_object(c, all, entry);
	}
}

static void add_backups(struct call *c, struct list *all)
{
	struct arena *a = c->turn->arena;
	const struct repository *r =
		repository_find(c->turn->state, arena_printf(a, "stack-%s", c->ref));
	uint64_t bytes = 0;

	if (!r || !(r->snapshots.count || r->elsewhere.count || r->runs.count))
		return;
	for (uint32_t i = 0; i < r->snapshots.count; i++)
		bytes += LIST_AT(&r->snapshots, struct offsite_snapshot, i)->added_bytes;
	add_object(c, all,
		   (struct project_object){ "backups", r->name,
					    http_query_bool(c->query, "backups") ?
						    nullptr :
						    "--backups removes them",
					    answer_number(a, bytes) });
}

static void describe_doomed_images(struct call *c, struct destroy_answer *answer)
{
	const struct state *s = c->turn->state;
	const struct list *all = &state_cluster(s)->doomed_images;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct doomed_image *image = LIST_AT(all, struct doomed_image, i);

		if (strcmp(image->project, c->ref) != 0)
			continue;
		if (!image->node_id || node_query_is_up(s, image->node_id)) {
			answer->is_deleting_images = 1;
			continue;
		}
		const char *host = node_query_name(s, image->node_id);

		if (!strings_have(&answer->awaited_hosts, host))
			answer->awaited_hosts =
				strings_with(c->turn->arena, &answer->awaited_hosts, host);
	}
}

enum api_outcome project_removal_list(struct call *c)
{
	struct destroy_answer answer = {};
	struct body b;

	if (!check_request(c))
		return API_REPLIED;
	add_services(c, &answer.objects);
	add_shared_objects(c, &answer.objects, OBJECT_NETWORK, "network");
	add_shared_objects(c, &answer.objects, OBJECT_SECRET, "secret");
	add_shared_objects(c, &answer.objects, OBJECT_CONFIG, "config");
	add_records(c, &answer.objects);
	add_logins(c, &answer.objects);
	add_backups(c, &answer.objects);
	describe_doomed_images(c, &answer);
	body_begin(&b);
	model_encode(&b.w, &destroy_answer_table, MODEL_API, &answer);
	return body_send(c, 200, &b);
}

/* ---- logins ---- */

enum api_outcome project_removal_revoke(struct call *c)
{
	if (!check_request(c))
		return API_REPLIED;
	struct cluster cluster = *state_cluster(c->turn->state);
	const struct list all = cluster.logins;
	struct web_login *kept = arena_array(c->turn->arena, all.count + 1, sizeof(*kept));

	cluster.logins = (struct list){ kept, 0 };
	for (uint32_t i = 0; i < all.count; i++) {
		const struct web_login *l = LIST_AT(&all, struct web_login, i);
		struct web_login rest = *l;

		rest.stacks = (struct strings){};
		for (uint32_t n = 0; n < l->stacks.count; n++) {
			if (strcmp(l->stacks.items[n], c->ref) != 0)
				rest.stacks = strings_with(c->turn->arena, &rest.stacks,
							   l->stacks.items[n]);
		}
		if (!reaches_project(c, l) || rest.stacks.count)
			kept[cluster.logins.count++] = rest;
	}
	txn_put(c->turn->txn, OBJECT_CLUSTER, &cluster);
	return reply_later(c, 200, nullptr);
}

/* ---- the last step ---- */

static bool is_same_entry(const struct doomed_image *a, const struct doomed_image *b)
{
	return strcmp(a->id, b->id) == 0 && slice_equal(slice_of(a->name), slice_of(b->name)) &&
	       slice_equal(slice_of(a->node_id), slice_of(b->node_id));
}

static void doom_image(struct call *c, struct list *all, struct doomed_image image)
{
	if (!own_tags_of_id(c->turn->arena, OWN_TAG_PUSHED, image.id))
		return;
	for (uint32_t i = 0; i < all->count; i++) {
		if (is_same_entry(LIST_AT(all, struct doomed_image, i), &image))
			return;
	}
	image.project = c->ref;
	*(struct doomed_image *)repository_append(c->turn->arena, all, sizeof(image)) = image;
}

static void doom_names(struct call *c, struct list *all)
{
	const struct project_record *r = state_project(c->turn->state, c->ref);
	const struct list built = project_images_list_built(c);

	for (uint32_t i = 0; i < built.count; i++) {
		const struct project_image *x = LIST_AT(&built, struct project_image, i);

		if (!project_images_list_sharers(c, x).count)
			doom_image(c, all,
				   (struct doomed_image){ .id = x->id, x->node_id, x->name });
	}
	for (uint32_t i = 0; r && i < r->given_images.count; i++) {
		const struct project_image *x = LIST_AT(&r->given_images, struct project_image, i);
		const char *kept = own_tags_kept_name(c->turn->arena, c->ref, x->name);

		/* Also remove the image's spare name, which it has only if another project has
		 * taken its real name. */
		if (!x->holds_name)
			doom_image(c, all, (struct doomed_image){ .id = x->id, x->node_id, kept });
	}
}

/* Adds the ids of the images in the project's revisions to `all`, the list of images to delete.
 * That only speeds up their deletion, so they use at most half of the list, and leave the rest for
 * named images. */
static void doom_own_tags(struct call *c, struct list *all)
{
	const struct state *s = c->turn->state;
	struct list specs = {};

	for (const struct revision *r = revisions_next(s, c->ref, 0); r;
	     r = revisions_next(s, c->ref, r->number))
		retained_specs_add_object(c->turn->arena, OBJECT_REVISION, r, &specs);
	for (uint32_t i = 0; i < specs.count && all->count < DOOMED_IMAGES_MAX / 2; i++) {
		const struct service_spec *spec = LIST_AT(&specs, struct retained_spec, i)->spec;

		doom_image(c, all,
			   (struct doomed_image){
				   .id = task_image_id_of(spec->task_template.container_spec) });
	}
}

enum api_outcome project_removal_finish(struct call *c)
{
	const struct state *s = c->turn->state;
	struct stacks_cursor it;

	if (!check_request(c))
		return API_REPLIED;
	if (stacks_first(&s->stacks, c->ref, &it))
		return fail(c, 409, "project %s still has services: remove them first", c->ref);
	const struct project_record *r = state_project(s, c->ref);
	struct cluster cluster = *state_cluster(s);

	doom_names(c, &cluster.doomed_images);
	if (cluster.doomed_images.count > DOOMED_IMAGES_MAX)
		return fail(c, 409,
			    "more than %d images would wait for their removal: start or remove the "
			    "managers that are down, and try again",
			    DOOMED_IMAGES_MAX);
	doom_own_tags(c, &cluster.doomed_images);
	if (cluster.doomed_images.count > state_cluster(s)->doomed_images.count)
		txn_put(c->turn->txn, OBJECT_CLUSTER, &cluster);
	down_history_end(c->turn, c->ref);
	if (r)
		txn_remove(c->turn->txn, OBJECT_PROJECT, r->meta.id, r->meta.version);
	return reply_later(c, 200, nullptr);
}
