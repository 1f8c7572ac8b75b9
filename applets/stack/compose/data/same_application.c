/* Implements same_application.h. */
#include "applets/stack/compose/data/same_application.h"
#include "applets/stack/compose/data/volume_owner.h"
#include <string.h>
#include "docker/reference.h"
#include "applets/lib/model/volume.h"

static int shares_image(struct arena *a, const struct strings *one, const struct strings *other)
{
	for (uint32_t i = 0; i < one->count * other->count; i++) {
		if (reference_is_same_repository(a, one->items[i / other->count],
						 other->items[i % other->count]))
			return 1;
	}
	return 0;
}

/* Returns a folder with data that this command would get from the record, or NULL. */
static const char *find_inherited_folder(const struct release_plan *r)
{
	const struct project *p = r->project;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->details->binds.count; i++) {
			const struct mount *bind = project_bind_at(d, i);
			const char *key = project_path_key(p, bind->source);
			const char *there =
				key ? release_plan_locate(r, project_path_of_key(key)) : NULL;
			struct tar_entry found;

			if (!there || bind->read_only)
				continue;
			/* A project that has moved on its host has left nothing there. */
			if (!r->host->is_here || projects_is_own(there) ||
			    (!release_plan_is_live(r, project_path_of_key(key)) &&
			     p->edge->look(p->cli->arena, there, 1, &found, NULL) != ERR_NOT_FOUND))
				return there;
		}
	}
	return NULL;
}

/* One repository may have several host names, by an alias of SSH or as a mirror. */
int same_application_may_share_remote(const char *one, const char *other)
{
	return !one || !other || slice_is_nocase(slice_of(strchr(one, '/')), strchr(other, '/'));
}

const char *same_application_find_volume(const struct release_plan *r, const struct strings *names)
{
	const struct project *p = r->project;

	if (!r->stored.meta.id) /* nothing tells where the project came from */
		return NULL;
	OBJECTS_EACH(volume_answer, v, &p->volumes) {
		const char *name = v->stored.name;

		if (volume_owner_lists_volume(names, name) && volume_owner_has_mounted(p, v))
			return arena_printf(p->cli->arena, "volume %s", name);
	}
	return NULL;
}

/* Returns the volumes that `up` would mount. The keys tell the anonymous ones. */
static struct strings list_wanted_volumes(const struct project *p)
{
	struct arena *a = p->cli->arena;
	struct strings names = { 0 };

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		for (uint32_t i = 0; i < d->container->mounts.count; i++) {
			const struct mount *mount = LIST_AT(&d->container->mounts, struct mount, i);
			const char *key = persistent_anonymous_key(a, d->spec->name, mount->target);
			const struct volume_answer *v = persistent_is_nameless(mount) ?
								project_volume_find_key(p, key) :
								NULL;

			if (v)
				names = strings_with(a, &names, v->stored.name);
			else if (mount->source && volume_is_declared(mount))
				names = strings_with(a, &names, mount->source);
		}
	}
	return names;
}

enum application { APPLICATION_SAME, APPLICATION_IN_DOUBT, APPLICATION_OTHER };

/* Compares this checkout with that of the last `up`. */
static enum application compare_application(const struct release_plan *r)
{
	const struct project *p = r->project;
	const struct project_record *last = &r->stored;
	const char *remote = r->checkout.remote;
	const bool has_images = last->images.count && r->next.images.count;
	const bool shares_an_image = shares_image(p->cli->arena, &last->images, &r->next.images);
	const bool is_same_checkout =
		slice_is(slice_of(last->checkout), p->folder) &&
		(!last->computer || slice_is(slice_of(r->next.computer), last->computer));

	/* Without two git origins, the images and the checkout's path are all that tells. */
	if (!last->remote || !remote) {
		if (shares_an_image || is_same_checkout)
			return APPLICATION_SAME;
		return has_images ? APPLICATION_OTHER : APPLICATION_IN_DOUBT;
	}
	/* One repository may have several applications, which then differ in images and path. */
	if (strcmp(last->remote, remote) == 0 &&
	    (shares_an_image || !has_images || is_same_checkout))
		return APPLICATION_SAME;
	/* Several applications may use one image, so that alone proves nothing. */
	if (shares_an_image || same_application_may_share_remote(last->remote, remote))
		return APPLICATION_IN_DOUBT;
	return APPLICATION_OTHER;
}

static const char *describe_origin(const struct release_plan *r)
{
	struct arena *a = r->project->cli->arena;
	const char *from = arena_printf(a, "%.100s",
					r->stored.checkout ? r->stored.checkout : "another folder");

	return r->stored.computer ? arena_printf(a, "%s on %.64s", from, r->stored.computer) : from;
}

int same_application_check_up(const struct release_plan *r, struct errmsg *msg)
{
	const struct project *p = r->project;
	const enum application application = compare_application(r);

	if (application == APPLICATION_SAME)
		return 0;
	/* With --folders=keep or checkout, the user has said which data is meant. */
	if (r->options->folders.given && r->options->folders.value != FOLDERS_SWARM)
		return 0;
	const struct strings volumes = list_wanted_volumes(p);
	const char *folder = find_inherited_folder(r);
	const char *data = folder ? folder : same_application_find_volume(r, &volumes);

	if (!data)
		return 0;
	if (application == APPLICATION_OTHER)
		return errmsg_set(
			msg, ERR_EXISTS,
			"project %s came from %s, with which this folder shares neither a git "
			"origin nor an image, and its data is in %.100s: choose another name "
			"with -p; or run 'up --folders=keep' if it is the same application",
			p->name, describe_origin(r), data);
	cli_printf(p->cli, CLI_ERR,
		   "warning: project %s came from %s, and keeps its data in %s: if this is another "
		   "application, choose another name with -p\n",
		   p->name, describe_origin(r), data);
	return 0;
}

int same_application_check_deletion(const struct release_plan *r, const char *data,
				    struct errmsg *msg)
{
	const struct project *p = r->project;
	const enum application application = compare_application(r);

	if (application == APPLICATION_OTHER)
		return errmsg_set(
			msg, ERR_EXISTS,
			"project %s came from %s, with which this folder shares neither a git "
			"origin nor an image, so nothing was removed: to delete its %.100s, run "
			"this command there; or omit -v, and then use 'swarmbox volume rm'",
			p->name, describe_origin(r), data);
	if (application == APPLICATION_IN_DOUBT && !p->is_named_by_command)
		return errmsg_set(msg, ERR_EXISTS,
				  "project %s came from %s, and this folder may have another "
				  "application, so nothing was removed: to delete its %.100s, add "
				  "-p %s -f FILE",
				  p->name, describe_origin(r), data, p->name);
	return 0;
}
