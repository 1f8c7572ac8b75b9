/* Implements project_disks.h. The managers know no sizes of images, so the answer only tells a
 * client how to recognise the project's images in an engine's list. */
#include "applets/manager/api/volumes/project_disks.h"
#include <string.h>
#include "applets/lib/engine/own_tags.h"
#include "applets/lib/model/answer.h"
#include "applets/manager/api/volumes/old_data.h"
#include "applets/manager/api/volumes/project_images.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/api/volumes/volumes.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/project_inventory.h"
#include "applets/manager/mounts/volume_alias.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/state/revisions.h"
#include "docker/reference.h"

/* ---- volumes and folders ---- */

/* Appends `place`, one location of a volume's data, to `all`. bytes: its size, or -1 if unknown. */
static void add_place(struct arena *a, struct list *all, struct disk_place place, int64_t bytes)
{
	place.bytes = bytes < 0 ? nullptr : answer_number(a, (uint64_t)bytes);
	all->items = arena_grow(a, all->items, all->count, sizeof(place));
	*LIST_AT(all, struct disk_place, all->count++) = place;
}

static void add_holder(struct call *c, const struct volume *v, const struct volume_holder *h,
		       const struct list *old_data, struct list *all)
{
	const struct sizes *sizes = &c->api->sizes;
	const int64_t own = sizes_find(sizes, h->node_id, v->name);
	const int64_t beside = (int64_t)sizes_find_former(sizes, h->node_id, v->name);
	const bool is_old = h->standing >= HOLDER_LEFT || old_data_find(old_data, h, nullptr);
	struct disk_place place = { h->node_id, holder_hostname(c->turn->state, h),
				    .use = DISK_USE_DATA };

	if (!is_old)
		add_place(c->turn->arena, all, place, own);
	if (!is_old && !h->displaced.count)
		return;
	place.use = DISK_USE_OLD;
	place.has_outdated = is_old;
	const int64_t outdated = is_old && own <= INT64_MAX - beside ? own : 0;

	add_place(c->turn->arena, all, place, own < 0 ? -1 : outdated + beside);
}

/* Returns true if h's host has joined the swarm again as a new node, under which the volume lists
 * the same old data a second time. */
static bool is_listed_anew(const struct state *s, const struct volume *v,
			   const struct volume_holder *h)
{
	const struct node *was = state_node(s, h->node_id);

	for (uint32_t i = 0; i < v->holders.count && h->standing != HOLDER_HOME; i++) {
		const struct volume_holder *heir = LIST_AT(&v->holders, struct volume_holder, i);
		const struct node *is = state_node(s, heir->node_id);

		if (heir != h && is &&
		    strcmp(holder_hostname(s, h), holder_hostname(s, heir)) == 0 &&
		    (!was || node_query_has_rejoined(was, is)))
			return true;
	}
	return false;
}

static struct list list_places(struct call *c, const struct volume *v)
{
	struct arena *a = c->turn->arena;
	const struct state *s = c->turn->state;
	const struct sizes *sizes = &c->api->sizes;
	const struct list old_data = old_data_list(a, s, sizes, v);
	struct list all = {};

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (!holder_removes_only_copy(s, h) && !is_listed_anew(s, v, h))
			add_holder(c, v, h, &old_data, &all);
	}
	/* Any node may still store a copy of the volume, even if it no longer receives the
	 * copies. */
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		const char *id = n->meta.id;
		const int64_t bytes = sizes_find_stored(sizes, id, v->name) -
				      (int64_t)sizes_find_former(sizes, id, v->name);

		if (bytes > 0 || (v->copy && slice_is(slice_of(v->copy->peer), id)))
			add_place(a, &all,
				  (struct disk_place){ id, monitor_node_name(n),
						       .use = DISK_USE_COPY },
				  bytes > 0 ? bytes : -1);
	}
	return all;
}

static bool binds_part_of(const struct service *s, const char *folder)
{
	const struct container_spec *spec = s->spec.task_template.container_spec;

	for (uint32_t i = 0; spec && i < spec->mounts.count; i++) {
		const char *source = LIST_AT(&spec->mounts, struct mount, i)->source;

		if (source && host_path_is_within(source, folder))
			return true;
	}
	return false;
}

static void add_other_user(struct call *c, const struct service *s, struct strings *names)
{
	if (!slice_is(slice_of(labels_get(&s->spec.labels, VOLUME_STACK_LABEL)), c->ref) &&
	    !strings_have(names, s->spec.name))
		*names = strings_with(c->turn->arena, names, s->spec.name);
}

static void add_volumes_users(struct call *c, const struct volume *v, struct strings *names)
{
	const struct state *s = c->turn->state;
	const struct list users = volume_use_shown_users(c->turn->arena, s, v);

	for (uint32_t i = 0; i < users.count; i++)
		add_other_user(c, LIST_AT(&users, struct volume_user, i)->service, names);
	for (uint32_t i = 0; i < v->stacks.count; i++) {
		const char *other = v->stacks.items[i];
		const struct project_record *r = state_project(s, other);

		if (strcmp(other, c->ref) != 0 && r && !projects_has_only_home(r) &&
		    !revisions_has_services(s, other) && !strings_have(names, other))
			*names = strings_with(c->turn->arena, names, other);
	}
}

/* Returns true if v is inside a project's folder on the hosts, and is within or contains
 * `folder`. */
static bool shares_files(const struct volume *v, const char *folder)
{
	const char *path = persistent_path(v->name);

	return path && projects_is_own(path) &&
	       (host_path_is_within(path, folder) || host_path_is_within(folder, path));
}

static struct strings list_other_users(struct call *c, const struct volume *v)
{
	const struct state *s = c->turn->state;
	struct strings names = {};

	add_volumes_users(c, v, &names);
	if (!projects_is_own(v->name))
		return names;
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		if (binds_part_of(state_entry(e), v->name))
			add_other_user(c, state_entry(e), &names);
	}
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		if (shares_files(state_entry(e), v->name))
			add_volumes_users(c, state_entry(e), &names);
	}
	return names;
}

/* Returns the host path in the volume's option `device`, or nullptr. A volume without a home node
 * has no stored options, so the path then comes from the nodes' reports. */
static const char *find_device(const struct volume *v)
{
	const char *device = labels_get(&v->options, "device");

	for (uint32_t i = 0; !device && i < v->holders.count; i++)
		device = LIST_AT(&v->holders, struct volume_holder, i)->device;
	return device && *device == '/' ? device : nullptr;
}

static struct list list_items(struct call *c)
{
	const struct list found = project_inventory_list(c->turn->arena, c->turn->state, c->ref);
	struct disk_item *all = arena_array(c->turn->arena, found.count + 1, sizeof(*all));

	for (uint32_t i = 0; i < found.count; i++) {
		const struct inventory_item *x = LIST_AT(&found, struct inventory_item, i);

		all[i] = (struct disk_item){
			.name = x->volume->name,
			.title = volume_alias_show(c->turn->arena, c->turn->state, x->volume->name),
			.kind = (int)x->kind,
			.mounts = x->mounts,
			.is_mounted = x->is_mounted,
			.other_users = list_other_users(c, x->volume),
			.places = list_places(c, x->volume),
			.device = find_device(x->volume)
		};
	}
	return (struct list){ all, found.count };
}

/* ---- images ---- */

/* Adds the image to `all` unless it is there, and returns its element, which is valid until the
 * next call. id: the image's id if it was pushed to the nodes, or else nullptr. */
static struct disk_image *add_image(struct arena *a, struct list *all, const char *reference,
				    const char *id)
{
	struct slice digest = slice_of(reference);
	const char *name = reference_familiar(a, arena_str(a, slice_cut(&digest, '@')));
	const char *key = own_tags_of_id(a, OWN_TAG_PUSHED, id);
	struct strings marks = {};

	/* An image has a different id in another image store, so the swarm's tag identifies it,
	 * too. */
	if (key)
		marks = strings_with(a, &marks, own_tags_reference(a, key));
	marks = strings_with(a, &marks, id ? id : digest.len ? arena_str(a, digest) : name);
	for (uint32_t i = 0; i < all->count; i++) {
		if (strings_equal(&LIST_AT(all, struct disk_image, i)->marks, &marks))
			return LIST_AT(all, struct disk_image, i);
	}
	all->items = arena_grow(a, all->items, all->count, sizeof(struct disk_image));
	*LIST_AT(all, struct disk_image, all->count++) =
		(struct disk_image){ name, .marks = marks };
	return LIST_AT(all, struct disk_image, all->count - 1);
}

static void add_service_image(struct arena *a, struct list *all, const struct service *s)
{
	const struct container_spec *c = s->spec.task_template.container_spec;

	if (c && c->image)
		(void)add_image(a, all, c->image, task_image_id_of(c));
}

/* If the project builds an image, the earlier images with that name are marked as built, too. */
static void add_built_image(struct call *c, struct list *all, const struct project_image *built)
{
	struct disk_image *last = add_image(c->turn->arena, all, built->name, built->id);

	last->is_built = 1;
	last->other_users = project_images_list_sharers(c, built);
	for (uint32_t i = 0; i < all->count; i++) {
		struct disk_image *image = LIST_AT(all, struct disk_image, i);

		image->is_built |= strcmp(image->name, built->name) == 0;
	}
}

static struct list list_images(struct call *c)
{
	struct arena *a = c->turn->arena;
	const struct state *state = c->turn->state;
	struct stacks_cursor it;
	struct list all = {};

	for (const struct service *s = stacks_first(&state->stacks, c->ref, &it); s;
	     s = stacks_next(&it))
		add_service_image(a, &all, s);
	for (const struct revision *r = revisions_next(state, c->ref, 0); r;
	     r = revisions_next(state, c->ref, r->number)) {
		for (uint32_t i = 0; i < r->services.count; i++)
			add_service_image(a, &all, LIST_AT(&r->services, struct service, i));
	}
	const struct list built = project_images_list_built(c);

	for (uint32_t i = 0; i < built.count; i++)
		add_built_image(c, &all, LIST_AT(&built, struct project_image, i));
	return all;
}

/* ---- the answer ---- */

/* Returns true if the node is down, and its host has joined again as another node. */
static bool is_former_node(const struct state *s, const struct node *n)
{
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && n->status.state == NODE_DOWN;
	     e = map_next(e)) {
		const struct node *heir = state_entry(e);

		if (node_query_has_rejoined(n, heir) &&
		    strcmp(monitor_node_name(n), monitor_node_name(heir)) == 0)
			return true;
	}
	return false;
}

static struct list list_hosts(struct call *c)
{
	const struct state *s = c->turn->state;
	struct disk_host *all =
		arena_array(c->turn->arena, s->objects[OBJECT_NODE].count + 1, sizeof(*all));
	uint32_t count = 0;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		const int64_t logs = sizes_find_logs(&c->api->sizes, n->meta.id, c->ref);
		const bool is_ready = n->status.state == NODE_READY && c->turn->dispatch &&
				      assignments_session(c->turn->dispatch, n->meta.id).id;

		if (is_former_node(s, n))
			continue;
		all[count++] = (struct disk_host){
			.node_id = n->meta.id,
			.host = monitor_node_name(n),
			.is_ready = is_ready,
			.is_measuring = is_ready && sizes_is_awaited(&c->api->sizes, n->meta.id,
								     c->turn->now_ms),
			.log_bytes =
				logs < 0 ? nullptr : answer_number(c->turn->arena, (uint64_t)logs),
		};
	}
	return (struct list){ all, count };
}

enum api_outcome project_disks_read(struct call *c)
{
	struct body b;

	volumes_order_measuring(c, nullptr);
	const struct disk_answer answer = { list_items(c), list_images(c), list_hosts(c) };

	body_begin(&b);
	model_encode(&b.w, &disk_answer_table, MODEL_API, &answer);
	return body_send(c, 200, &b);
}
