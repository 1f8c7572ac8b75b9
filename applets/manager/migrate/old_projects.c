/* Implements old_projects.h.
 *
 * Easy to get wrong: a constraint on a node's id may be the user's own, or may keep a service with
 * data that the swarm does not know. Such constraints stay. And replicas that have data on several
 * hosts must stay as they are. */
#include "applets/manager/migrate/old_projects.h"
#include <string.h>
#include "applets/lib/flags/needs.h"
#include "codec/base64.h"
#include "docker/reference.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"

struct conversion {
	struct arena *arena;
	const struct state *state;
	const struct revision *revision; /* may be NULL */
	struct needs_project project;
};

const char *old_projects_of_spec(const struct service_spec *spec)
{
	if (!labels_get(&spec->labels, PROJECT_HASH_LABEL) || !spec->task_template.container_spec)
		return NULL;
	return labels_get(&spec->labels, VOLUME_STACK_LABEL);
}

/* ---- the project, as its files had it ---- */

static const struct network *find_network(const struct conversion *x, const char *id)
{
	for (uint32_t i = 0; x->revision && i < x->revision->networks.count; i++) {
		const struct network *n = LIST_AT(&x->revision->networks, struct network, i);

		if (strcmp(n->meta.id, id) == 0)
			return n;
	}
	return state_network(x->state, id);
}

static void note_network(struct conversion *x, const struct network_spec *n)
{
	struct needs_project *p = &x->project;

	if (labels_get(&p->drivers, n->name))
		return;
	p->drivers = labels_with(x->arena, &p->drivers, n->name, n->driver ? n->driver : "");
	if (!slice_is(slice_of(labels_get(&n->labels, VOLUME_STACK_LABEL)), p->name)) {
		p->externals = strings_with(x->arena, &p->externals, n->name);
		return;
	}
	p->networks.items = arena_grow(x->arena, p->networks.items, p->networks.count, sizeof(*n));
	*LIST_AT(&p->networks, struct network_spec, p->networks.count++) = *n;
}

static void note_volumes(struct conversion *x, const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *name = LIST_AT(&c->mounts, struct mount, i)->source;

		if (volume_name_is_valid(name))
			x->project.volumes = strings_with(x->arena, &x->project.volumes, name);
	}
}

/* Adds the spec to the project, with names in the place of its networks' ids. */
static void add_member(struct conversion *x, struct service_spec spec)
{
	struct list *targets = &spec.task_template.networks, *all = &x->project.specs;
	struct network_target *named = arena_array(x->arena, targets->count + 1, sizeof(*named));

	for (uint32_t i = 0; i < targets->count; i++) {
		named[i] = *LIST_AT(targets, struct network_target, i);
		const struct network *n = find_network(x, named[i].target);

		if (!n)
			continue;
		named[i].target = n->spec.name;
		note_network(x, &n->spec);
	}
	targets->items = named;
	note_volumes(x, spec.task_template.container_spec);
	all->items = arena_grow(x->arena, all->items, all->count, sizeof(spec));
	*LIST_AT(all, struct service_spec, all->count++) = spec;
}

static void add_other_member(struct conversion *x, const struct service_spec *spec)
{
	const struct service_spec *first = x->project.specs.items;

	if (slice_is(slice_of(old_projects_of_spec(spec)), x->project.name) &&
	    strcmp(spec->name, first->name) != 0)
		add_member(x, *spec);
}

/* Collects the specs of all services of the given spec's project in x->project, with that spec
 * first. */
static void gather_project(struct conversion *x, const struct service_spec *spec)
{
	x->project.name = old_projects_of_spec(spec);
	add_member(x, *spec);
	if (x->revision) {
		for (uint32_t i = 0; i < x->revision->services.count; i++)
			add_other_member(x,
					 &LIST_AT(&x->revision->services, struct service, i)->spec);
		return;
	}
	for (struct map_entry *e = state_first(x->state, OBJECT_SERVICE); e; e = map_next(e))
		add_other_member(x, &((const struct service *)state_entry(e))->spec);
}

/* ---- the tie ---- */

/* Returns the id of the node that the spec's only constraint names, or NULL. */
static const char *find_tie(const struct service_spec *spec)
{
	const struct placement *p = spec->task_template.placement;

	if (!p || p->constraints.count != 1 ||
	    !slice_has_prefix(slice_of(p->constraints.items[0]), PERSISTENT_CONSTRAINT))
		return NULL;
	return p->constraints.items[0] + strlen(PERSISTENT_CONSTRAINT);
}

static bool is_persistent_path(const struct labels *folders, const char *path)
{
	for (uint32_t i = 0; i < folders->count; i++) {
		if (host_path_is_within(path, persistent_path(folders->items[i].key)))
			return true;
	}
	return false;
}

/* Returns true if the container mounts data that the swarm does not track, so that only a node
 * constraint keeps the container on that data's host. */
static bool has_transient_mount(struct arena *a, const struct container_spec *c)
{
	const struct labels folders = persistent_folders(a, c);

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const char *source = LIST_AT(&c->mounts, struct mount, i)->source;

		if (volume_name_is_anonymous(source))
			return true;
		if (slice_has_prefix(slice_of(source), "/") && !host_path_is_of_system(source) &&
		    !is_persistent_path(&folders, source))
			return true;
	}
	return false;
}

static bool has_hosts_gateway(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->hosts.count; i++) {
		if (slice_has_prefix(slice_of(c->hosts.items[i]), "host-gateway "))
			return true;
	}
	return false;
}

enum search_result { FILES_UNKNOWN, FILES_NAME_A_NODE, FILES_NAME_NO_NODE };

/* Searches the compose and env files of the project's last `up` for "node.id", which shows whether
 * the user may have written the node constraint. */
static enum search_result search_files(const struct conversion *x)
{
	const struct project_record *r = state_project(x->state, x->project.name);
	enum search_result found = FILES_UNKNOWN;
	const struct json *files = NULL;
	struct buf all, one;

	buf_init(&all, PROJECTS_SOURCES_MAX);
	buf_init(&one, PROJECTS_SOURCES_MAX);
	if (r && r->sources && base64_decode(slice_of(r->sources), &all) == 0 &&
	    json_parse(x->arena, buf_slice(&all), &files, NULL) == 0)
		found = FILES_NAME_NO_NODE;
	for (const struct json *f = json_first(files); f; f = json_next(f)) {
		buf_reset(&one);
		if (base64_decode(json_string(f), &one) < 0 || strstr(buf_str(&one), "node.id"))
			found = FILES_NAME_A_NODE;
	}
	buf_wipe(&all);
	buf_wipe(&one);
	return found;
}

/* Returns true if an older `up` added the spec's node constraint only because of a host-dependent
 * setting. NEEDS_LABEL now records such settings, so the constraint can be removed. */
static bool is_tie_replaced(const struct conversion *x, const struct service_spec *spec,
			    const struct list *needs)
{
	const struct container_spec *c = spec->task_template.container_spec;

	if (!state_node(x->state, find_tie(spec)) || spec->mode.global || spec->mode.global_job)
		return false;
	if (!affinity_label_find(needs, AFFINITY_NETWORK) && !has_hosts_gateway(c))
		return false;
	if (has_transient_mount(x->arena, c))
		return false;
	const enum search_result files = search_files(x);

	if (files != FILES_UNKNOWN)
		return files == FILES_NAME_NO_NODE;
	/* Without the project's files, remove the constraint only from a job. For other services,
	 * the next `up` removes it at no cost. A job would run again after that change, and the new
	 * label keeps the job on the same host anyway. */
	return spec->mode.replicated_job && !affinity_label_is_set(spec);
}

static void remove_tie(struct arena *a, struct service_spec *spec)
{
	struct placement *without = arena_new(a, sizeof(*without));

	*without = *spec->task_template.placement;
	without->constraints = (struct strings){ 0 };
	spec->task_template.placement = without;
}

/* ---- the needs ---- */

static bool is_bridge_on(const struct node *n, const struct network_target *t)
{
	const char *driver = n ? labels_get(&n->description.networks, t->target) : NULL;

	return n && interface_is_local(t) && !interface_is_direct_driver(driver);
}

/* Returns the service's settings that depend on the host. Only the node constraint shows that a
 * service needs the bridge of one host, and not just any host's bridge. */
static struct list find_own_needs(const struct conversion *x, const struct service_spec *spec)
{
	struct arena *a = x->arena;
	const struct needs_service service = { spec,
					       .hooks = hooks_of_spec(a, &spec->task_template) };
	const struct list *targets = &spec->task_template.networks;
	const struct node *tied = state_node(x->state, find_tie(spec));
	struct list needs = needs_find(a, &x->project, &service);

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *t = LIST_AT(targets, struct network_target, i);

		if (is_bridge_on(tied, t))
			needs_add_bridge(a, &needs, t->target);
	}
	needs_add_of_addresses(a, &needs, &x->project, spec);
	return needs;
}

static bool is_guest_of(struct arena *a, const struct service_spec *guest,
			const struct service_spec *owner)
{
	const struct list shares = share_list(a, guest->task_template.container_spec);

	for (uint32_t i = 0; i < shares.count; i++) {
		if (share_is_of(LIST_AT(&shares, struct share, i), owner->name))
			return true;
	}
	return false;
}

/* Returns the host-dependent settings of the service being converted, which is first in x->project,
 * including those of its sidecar group. */
static struct list find_needs(const struct conversion *x)
{
	const struct service_spec *all = x->project.specs.items;
	const uint32_t count = x->project.specs.count;
	uint32_t *group = arena_array(x->arena, count, sizeof(*group)), group_count = 1;
	bool *is_in_group = arena_array(x->arena, count, sizeof(*is_in_group));
	struct list needs = find_own_needs(x, &all[0]);

	for (uint32_t i = 0; i < group_count; i++) {
		const struct service_spec *one = &all[group[i]];

		for (uint32_t k = 1; k < count; k++) {
			if (is_in_group[k] || !(is_guest_of(x->arena, one, &all[k]) ||
						is_guest_of(x->arena, &all[k], one)))
				continue;
			const struct list theirs = find_own_needs(x, &all[k]);

			needs_add_of_group(x->arena, &needs, &theirs);
			is_in_group[k] = true;
			group[group_count++] = k;
		}
	}
	return needs;
}

/* Returns the id of the node that the service's constraint names, or else of the node on which it
 * was deployed or runs; or NULL. */
static const char *find_origin(const struct state *s, const struct service_spec *spec)
{
	const struct service *service = state_find_name(s, OBJECT_SERVICE, spec->name);
	struct state_tasks it;

	if (find_tie(spec) || !service)
		return find_tie(spec);
	if (labels_get(&service->spec.labels, ORIGIN_LABEL))
		return labels_get(&service->spec.labels, ORIGIN_LABEL);
	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) && t->node_id)
			return t->node_id;
	}
	return NULL;
}

static void label_spec(const struct conversion *x, struct service_spec *spec,
		       const struct list *needs)
{
	const char *origin = find_origin(x->state, spec);
	const bool needs_host = affinity_label_find(needs, AFFINITY_HOST) ||
				affinity_label_find(needs, AFFINITY_NETWORK);

	affinity_label_write(x->arena, spec, needs);
	if (needs_host && origin && !labels_get(&spec->labels, ORIGIN_LABEL))
		spec->labels = labels_with(x->arena, &spec->labels, ORIGIN_LABEL, origin);
}

bool old_projects_lacks_needs(const struct service_spec *spec)
{
	return old_projects_of_spec(spec) && !affinity_label_is_set(spec);
}

bool old_projects_convert(struct arena *a, const struct state *s, const struct revision *r,
			  struct service_spec *spec)
{
	struct conversion x = { a, s, .revision = r };
	const bool had_needs = affinity_label_is_set(spec);
	/* The `up` of 0.7 may have left its node constraint on a job. Only the project's current
	 * files can confirm that, so a revision's spec is not examined. */
	const bool is_tied_job =
		!r && old_projects_of_spec(spec) && spec->mode.replicated_job && find_tie(spec);

	if (!old_projects_lacks_needs(spec) && !is_tied_job)
		return false;
	gather_project(&x, spec);
	const struct list needs = had_needs ? affinity_label_read(a, spec) : find_needs(&x);
	const bool loses_tie = is_tie_replaced(&x, spec, &needs);

	if (!had_needs)
		label_spec(&x, spec, &needs);
	if (loses_tie)
		remove_tie(a, spec);
	return !had_needs || loses_tie;
}

/* Replaces *spec by a converted copy, unless it is NULL. Returns true if the copy differs. */
static bool convert_stored_spec(struct arena *a, const struct state *s, struct service_spec **spec)
{
	if (!*spec)
		return false;
	struct service_spec *copy = arena_new(a, sizeof(*copy));

	*copy = **spec;
	*spec = copy;
	return old_projects_convert(a, s, NULL, copy);
}

struct service *old_projects_convert_service(struct arena *a, const struct state *s,
					     const struct service *stored)
{
	struct service *service = arena_new(a, sizeof(*service));

	*service = *stored;
	bool is_changed = old_projects_convert(a, s, NULL, &service->spec);

	/* Remember the host of the removed constraint. The service's tasks also show that host, but
	 * it may have no tasks. */
	if (find_tie(&stored->spec) && !find_tie(&service->spec))
		service->needed_host = find_tie(&stored->spec);
	is_changed |= convert_stored_spec(a, s, &service->previous_spec);
	is_changed |= convert_stored_spec(a, s, &service->good_spec);
	is_changed |= convert_stored_spec(a, s, &service->reserve_spec);
	return is_changed ? service : NULL;
}

/* Returns the spec without what the migrations add or remove. */
static struct service_spec strip_form(struct arena *a, struct service_spec spec,
				      const struct service_spec *other)
{
	static const char *const added[] = { NEEDS_LABEL, ORIGIN_LABEL, TOGETHER_LABEL };
	const bool may_have_lost_tie = affinity_label_is_set(other) && !find_tie(other);

	for (size_t i = 0; i < sizeof(added) / sizeof(*added); i++) {
		if (labels_get(&spec.labels, added[i]))
			spec.labels = labels_without(a, &spec.labels, added[i]);
	}
	if (find_tie(&spec) && may_have_lost_tie)
		remove_tie(a, &spec);
	return spec;
}

bool old_projects_is_same_release(const struct service_spec *a, const struct service_spec *b)
{
	struct arena scratch;

	if (old_projects_lacks_needs(a) == old_projects_lacks_needs(b))
		return false;
	arena_init(&scratch);
	const struct service_spec one = strip_form(&scratch, *a, b);
	const struct service_spec other = strip_form(&scratch, *b, a);
	const bool is_same = model_equal(&service_spec_table, &one, &other);

	arena_done(&scratch);
	return is_same;
}

/* ---- the volumes with which replicas stay ---- */

static void add_node(struct arena *a, struct strings *nodes, const char *id)
{
	if (id && !strings_have(nodes, id))
		*nodes = strings_with(a, nodes, id);
}

/* Adds the nodes that have, or may have, data of that volume. */
static void add_volumes_nodes(struct arena *a, const struct volume *v, struct strings *nodes)
{
	for (uint32_t i = 0; v && i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const bool is_open = h->standing == HOLDER_OWN ||
				     (h->standing == HOLDER_UNSORTED && !volume_home(v));

		if (!h->is_shared && (h->standing == HOLDER_HOME || (is_open && !h->is_empty)))
			add_node(a, nodes, h->node_id);
	}
}

static bool mounts_one_of(const struct container_spec *c, const struct strings *names)
{
	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const char *source = LIST_AT(&c->mounts, struct mount, i)->source;

		if (source && strings_have(names, source))
			return true;
	}
	return false;
}

/* Returns true if the service's volumes, `names`, may have data on several nodes. A node's last
 * report may be older than a task's first write, so each node with a task counts as having data. */
static bool has_split_data(struct arena *a, const struct state *s, const struct service *service,
			   const struct strings *names)
{
	const char *own_prefix = arena_printf(a, "%s.anonymous.", service->spec.name);
	struct strings nodes = { 0 };

	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (strings_have(names, v->name) || slice_has_prefix(slice_of(v->name), own_prefix))
			add_volumes_nodes(a, v, &nodes);
	}
	for (struct map_entry *e = state_first(s, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (task_is_active(t) && mounts_one_of(t->spec.container_spec, names))
			add_node(a, &nodes, t->node_id);
	}
	return nodes.count > 1;
}

static bool needs_spread(const struct state *s, const struct service_spec *spec)
{
	const char *name = share_network_owner(spec->task_template.container_spec);
	const struct service *owner = name ? state_find_name(s, OBJECT_SERVICE, name) : NULL;

	return persistent_needs_spread(spec) || (owner && persistent_needs_spread(&owner->spec));
}

const char *old_projects_list_volumes(struct arena *a, const struct state *s,
				      const struct service *service)
{
	const struct service_spec *spec = &service->spec;
	struct strings names = { 0 };
	const char *label = NULL;

	if (!old_projects_lacks_needs(spec) || labels_get(&spec->labels, TOGETHER_LABEL) ||
	    needs_spread(s, spec))
		return NULL;
	const struct list *mounts = &spec->task_template.container_spec->mounts;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);

		if (persistent_is_data_volume(m) && !strings_have(&names, m->source))
			names = strings_with(a, &names, m->source);
	}
	if (!names.count || has_split_data(a, s, service, &names))
		return NULL;
	strings_sort(&names);
	for (uint32_t i = 0; i < names.count; i++)
		label = label ? arena_printf(a, "%s,%s", label, names.items[i]) : names.items[i];
	return label;
}

/* ---- the record of a project of 0.3 or 0.4 ---- */

#define IMAGE_LABEL "com.docker.stack.image"

const char *old_projects_of_volume(struct arena *a, const struct volume *v)
{
	struct slice path = slice_of(v->key);
	const char *name = arena_str(a, slice_cut(&path, ':'));
	const bool is_path =
		slice_is(path, ".") || slice_has_prefix(path, "./") || slice_has_prefix(path, "/");

	if (!volume_home(v)) /* such a folder must not keep the project's record alive */
		return NULL;
	return is_path && persistent_path(v->name) && projects_name_is_valid(name) ? name : NULL;
}

/* v and `other` (which may be NULL) stand for the same folder of a project. Returns true if v has
 * the project's data: the one in use does, or else the newest. */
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

/* Adds the service's image to the project's record, where images identify the application. A built
 * image that is only named PROJECT-SERVICE is left out, because its name says nothing of the
 * application. */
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
