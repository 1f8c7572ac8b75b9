/* Implements images.h. */
#include <string.h>

#include "applets/lib/cli/prefetch.h"
#include "applets/lib/cli/provenance.h"
#include "applets/lib/cli/registry_auth.h"
#include "applets/lib/cli/resolve.h"
#include "applets/stack/compose/images/images.h"
#include "applets/stack/compose/images/engine_progress.h"
#include "applets/stack/compose/images/image_build.h"
#include "applets/stack/compose/images/image_origins.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/deploy/stack_reading.h"
#include "docker/docker.h"
#include "applets/lib/engine/images/image_flush.h"
#include "applets/lib/engine/images/image_version.h"
#include "docker/reference.h"
#include "applets/lib/model/settings.h"

enum { PULL_BY_POLICY = PULL_BUILD + 1 }; /* the value of `--pull policy` */
enum { SHORT_ID_DIGITS = 12, OTHER_ENGINE_MS = 3000 };

/* ---- the manager's engine ------------------------------------------------------ */

static const char *path_of_image(struct arena *a, const char *name)
{
	return arena_printf(a, "/images/%s/json", name);
}

int images_inspect(struct project *p, struct declared_service *d, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const char *path = path_of_image(a, d->container->image);
	const char *written = labels_get(&d->spec->labels, STACK_IMAGE_LABEL);
	int err = cli_get(p->cli, a, path, &d->image, msg);

	/* The engine also accepts a prefix of an image id. */
	if (err == ERR_NOT_FOUND && strlen(written) >= SHORT_ID_DIGITS &&
	    !written[strspn(written, "0123456789abcdef")]) {
		err = cli_get(p->cli, a, cli_path(a, "/images/%s/json", written), &d->image, msg);
		if (err == 0)
			d->container->image = json_text(a, d->image, "Id");
	}
	if (err < 0)
		d->image = NULL;
	return err == ERR_NOT_FOUND ? 0 : err;
}

/* Asks the manager for one step of flushing pulled images to disk. Returns the answer's "Torn": an
 * image whose pull a crash has interrupted, or "". Errors are ignored, since the release is then as
 * safe as under Compose. */
static const char *ask_for_flush(struct cli *cli, enum image_flush_step step, const char *name)
{
	struct cli_request r = { .method = "POST", .path = IMAGE_FLUSH_PATH };
	const struct json *answer = NULL;
	struct json_writer w;
	struct buf body;

	buf_init(&body, JSON_TEXT_MAX);
	json_begin(&w, &body);
	json_printf(&w, "{'Step':%d,'Name':%s}", step, name);
	r.body = buf_slice(&body);
	(void)cli_call_shown(cli, &r, cli->arena, &answer, &(struct errmsg){ "" });
	buf_done(&body);
	return json_text(cli->arena, answer, "Torn");
}

void images_flush(struct project *p, const struct host *host)
{
	(void)ask_for_flush(p->cli, IMAGE_FLUSH_RELEASE, host->is_here ? p->folder : "");
}

static int post_image_pull(struct cli *cli, const char *name, int quiet, struct errmsg *msg)
{
	struct cli_request r = {
		.path = cli_path(cli->arena, "/images/create?fromImage=%s", name),
		.registry_auth = engine_progress_login_header(cli, name),
	};
	int err = engine_progress_post(cli, &r, NULL, quiet, msg);

	/* a stored login may be outdated, so retry without it (see image_may_blame_login) */
	if (err < 0 && r.registry_auth) {
		r.registry_auth = NULL;
		err = engine_progress_post(cli, &r, NULL, quiet, &(struct errmsg){ "" }) < 0 ? err :
											       0;
	}
	return err;
}

/* Deletes the images that may share the damaged layers of an interrupted (torn) pull. An engine
 * deletes a layer only with an image, and may have lost the torn image's name. So each image is
 * first pulled completely, which also proves that the registry has it. The engine keeps an image
 * that a container uses, but creating that container has flushed the image to disk. */
static void remove_torn_layers(struct cli *cli, const char *torn, const char *pulled)
{
	struct errmsg ignored = { "" };

	cli_printf(cli, CLI_ERR, "Pulling %s again: the host went down during a pull of %s\n",
		   pulled, torn);
	if (strcmp(torn, pulled) != 0 && post_image_pull(cli, torn, 1, &ignored) == 0)
		(void)cli_send(cli, "DELETE", arena_printf(cli->arena, "/images/%s", torn),
			       SLICE(""), &ignored);
	(void)cli_send(cli, "DELETE", arena_printf(cli->arena, "/images/%s", pulled), SLICE(""),
		       &ignored);
}

static int pull_service_image(struct project *p, struct declared_service *d, int quiet,
			      struct errmsg *msg)
{
	const char *name = d->container->image;
	struct list moves;

	if (image_origins_begin_move(p, &(struct strings){ &name, 1 }, &moves, msg) < 0)
		return ERR_IO;
	const char *torn = ask_for_flush(p->cli, IMAGE_FLUSH_PULLING, name);
	int err = post_image_pull(p->cli, name, quiet, msg);

	if (err == 0 && *torn) {
		remove_torn_layers(p->cli, torn, name);
		err = post_image_pull(p->cli, name, quiet, msg);
	}
	if (err == 0 || !*torn)
		(void)ask_for_flush(p->cli, IMAGE_FLUSH_PULLED, name);
	else if (d->image)
		cli_printf(p->cli, CLI_ERR,
			   "warning: the host went down during a pull of %s, "
			   "which may have empty files: '--pull never' uses it anyway\n",
			   torn);
	if (err == 0)
		err = image_origins_end_move(p, &moves, false, msg);
	if (err == 0)
		project_tell(p, "Image", labels_get(&d->spec->labels, STACK_IMAGE_LABEL), "Pulled");
	return err < 0 ? err : images_inspect(p, d, msg);
}

int images_pull(struct project *p, struct declared_service *d, int quiet, struct errmsg *msg)
{
	project_tell(p, "Image", labels_get(&d->spec->labels, STACK_IMAGE_LABEL), "Pulling");
	if (!quiet && !p->is_dry)
		cli_printf(p->cli, CLI_ERR, "Pulling %s\n", d->container->image);
	return pull_service_image(p, d, quiet, msg);
}

/* Tries a pull first: as in Compose, an image from the registry makes the build unnecessary.
 * Usually the pull finds nothing. */
static int pull_before_build(struct project *p, struct declared_service *d, int quiet,
			     struct errmsg *msg)
{
	if (!quiet && !p->is_dry)
		cli_printf(p->cli, CLI_ERR, "Asking the registry for %s before building it\n",
			   d->container->image);
	return pull_service_image(p, d, quiet, msg);
}

/* ---- versions ------------------------------------------------------------------ */

struct engines {
	const char *self; /* id of this manager's node */
	struct objects nodes;
	struct strings silent; /* ids of managers that are not asked again */
	struct strings
		built; /* names that are not pulled, because a service's build supplies them */
	struct provenance provenance;
	struct list taken; /* struct project_image: found in the engine, and not yet recorded */
	/* image names for which the conflict with another project is printed */
	struct strings told;
	/* Caches by image name, valid until the next pull or build: */
	struct map inspections; /* the engine's description of each image */
	struct map origins; /* struct image_origins */
	/* the image ids that the other managers' engines have, in the form of
	 * IMAGE_ENGINES_LABEL */
	struct map other_engines;
	struct strings whole; /* images that are known to be completely on disk */
	enum image_origin origin; /* origin of the current service's image, as far as it is known */
};

/* Call it after a pull or a build. */
static void forget_known_images(struct engines *all)
{
	map_done(&all->inspections);
	map_done(&all->other_engines);
	map_done(&all->origins);
	all->inspections = all->other_engines = all->origins = (struct map){};
	all->whole = (struct strings){};
}

/* Like images_inspect, but with a cache. */
static int inspect_image_once(struct project *p, struct declared_service *d, struct engines *all,
			      struct errmsg *msg)
{
	const char *name = d->container->image;

	d->image = map_get(&all->inspections, slice_of(name));
	const int err = d->image ? 0 : images_inspect(p, d, msg);

	if (d->image && d->container->image == name)
		map_set(&all->inspections, slice_of(name), (void *)d->image);
	return err;
}

/* Like image_origins_read for the service's image name, but with a cache. */
static int read_origins_once(struct project *p, const struct declared_service *d,
			     struct engines *all, const struct image_origins **out,
			     struct errmsg *msg)
{
	const char *name = d->container->image;
	struct image_origins *origins = map_get(&all->origins, slice_of(name));

	if (!origins) {
		origins = arena_new(p->cli->arena, sizeof(*origins));
		if (image_origins_read(p, name, ORIGINS_BRIEF, origins, msg) < 0)
			return ERR_IO;
		map_set(&all->origins, slice_of(name), origins);
	}
	*out = origins;
	return 0;
}

static const char *stored_label_of(const struct declared_service *d, const char *key)
{
	return d->stored ? objects_label(&d->stored->spec.labels, key) : "";
}

static const struct task_spec *stored_with_same_image(const struct declared_service *d)
{
	const char *had = d->stored ? labels_get(&d->stored->spec.labels, STACK_IMAGE_LABEL) : NULL;

	return had && strcmp(had, labels_get(&d->spec->labels, STACK_IMAGE_LABEL)) == 0 &&
			       d->stored->spec.task_template.container_spec->image ?
		       &d->stored->spec.task_template :
		       NULL;
}

static void keep_stored_version(struct arena *a, struct declared_service *d,
				const struct task_spec *had)
{
	const char *pushed = settings_of_container(had->container_spec).pushed_image;
	const char *former = labels_get(&had->container_spec->labels, IMAGE_FORMER_LABEL);

	d->container->image = had->container_spec->image;
	if (former)
		d->container->labels =
			labels_with(a, &d->container->labels, IMAGE_FORMER_LABEL, former);
	if (pushed)
		d->container->labels = labels_with(a, &d->container->labels, PUSHED_LABEL, pushed);
	if (had->placement)
		d->spec->task_template.placement->platforms = had->placement->platforms;
}

/* Asks the registry for the digest and platforms of the service's image. Returns true if it
 * answers. */
static bool ask_services_registry(struct project *p, struct declared_service *d)
{
	struct task_spec *task = &d->spec->task_template;
	struct errmsg ignored = { "" };
	int err = resolve_images(p->cli, &task, NULL, 1,
				 engine_progress_login_header(p->cli, d->container->image) != NULL,
				 &ignored);
	bool has_answered = err == 0 && !p->cli->warning;

	p->cli->warning = NULL;
	return has_answered;
}

/* Returns true if container c refers to the engine's image, by one of its digests or by its id. */
static bool has_engines_version(struct arena *a, const struct declared_service *d,
				const struct container_spec *c, int is_built)
{
	struct slice digest = slice_of(c->image);

	if (!slice_is(slice_cut(&digest, '@'), d->container->image))
		return false;
	for (const struct json *e = json_first(json_get(d->image, "RepoDigests"));
	     e && digest.len && !is_built; e = json_next(e)) {
		struct slice other = json_string(e);

		(void)slice_cut(&other, '@'); /* the repository */
		if (slice_equal(other, digest))
			return true;
	}
	return slice_is(slice_of(task_image_id_of(c)), json_text(a, d->image, "Id"));
}

/* Finds out whether the image came from a registry, and sets all->origin. If is_new, the version is
 * about to be deployed, so a longer timeout applies. */
static struct provenance_query ask_for_origin(struct project *p, const struct declared_service *d,
					      struct engines *all, int is_new)
{
	struct provenance_query q = {
		.name = d->container->image,
		.about = d->image,
		.timeout_ms = is_new ? RESOLVE_TIMEOUT_MS : RESOLVE_LOCAL_MS,
		.is_pulled = all->origin == IMAGE_PULLED,
	};

	if (json_count(json_get(d->image, "RepoDigests")))
		q.login = engine_progress_login_header(p->cli, q.name);
	all->origin = provenance_find(&all->provenance, &q);
	return q;
}

/* Returns true if the service refers to its image by id, although a registry may have the image. If
 * the name includes a private registry, "built" is never final: the image may be pushed there
 * later. */
static bool is_origin_open(struct arena *a, const struct declared_service *d,
			   const struct container_spec *c)
{
	return d->details->has_own_image && !d->details->build &&
	       settings_of_container(c).pushed_image && task_image_id_of(c) &&
	       (!strstr(stored_label_of(d, IMAGE_ENGINES_LABEL), IMAGE_ENGINES_BUILT) ||
		!slice_is(reference_registry(a, c->image), REFERENCE_HUB));
}

/* Replaces the image id of an unchanged service by its registry's digest. Jobs are skipped, because
 * the change would run them again. */
static void correct_running_version(struct project *p, struct declared_service *d,
				    struct engines *all)
{
	struct arena *a = p->cli->arena;

	if (p->is_dry || d->spec->mode.replicated_job || d->spec->mode.global_job || !d->image ||
	    !is_origin_open(a, d, d->container) || !has_engines_version(a, d, d->container, 1))
		return;
	const struct provenance_query q = ask_for_origin(p, d, all, 0);

	if (all->origin != IMAGE_PULLED)
		return;
	image_version_correct(a, d->container, q.digest);
	d->spec->task_template.placement->platforms = q.platforms;
}

static void use_image_id(struct arena *a, struct declared_service *d, const char *pushed)
{
	struct platform *platform = arena_new(a, sizeof(*platform));

	platform->os = json_text(a, d->image, "Os");
	platform->architecture = json_text(a, d->image, "Architecture");
	d->container->labels = labels_with(a, &d->container->labels, PUSHED_LABEL, pushed);
	/* Do not restrict a 32-bit ARM image to "arm": such nodes report their variant instead, and
	 * would not match. */
	if (*platform->os && *platform->architecture && strcmp(platform->architecture, "arm") != 0)
		d->spec->task_template.placement->platforms = (struct list){ platform, 1 };
}

/* Makes the service's spec refer to the version of the image that the manager's engine has. */
static void use_engines_version(struct project *p, struct declared_service *d, struct engines *all)
{
	struct arena *a = p->cli->arena;
	const struct task_spec *had = stored_with_same_image(d);
	const char *name = d->container->image;
	struct provenance_query q = { .name = name };

	if (strchr(name, '@') || slice_has_prefix(slice_of(name), "sha256:"))
		return;
	if (had && has_engines_version(a, d, had->container_spec, all->origin == IMAGE_FIXED)) {
		keep_stored_version(a, d, had);
		correct_running_version(p, d, all);
		return;
	}
	if (all->origin != IMAGE_FIXED)
		q = ask_for_origin(p, d, all, 1);
	if (all->origin == IMAGE_PULLED) {
		d->container->image = arena_printf(a, "%s@%s", name, q.digest);
		d->spec->task_template.placement->platforms = q.platforms;
		return;
	}
	if (all->origin == IMAGE_UNSURE && !slice_is(reference_registry(a, name), REFERENCE_HUB))
		cli_printf(p->cli, CLI_ERR,
			   "warning: nodes get %s from this manager until a later 'up' finds it in "
			   "its registry: %s\n",
			   name, q.why.text);
	use_image_id(a, d, arena_printf(a, "%s@%s", name, json_text(a, d->image, "Id")));
}

/* Leaves the pull to the nodes, for an image that the manager cannot pull, such as one for another
 * architecture. `why` holds the manager's error. */
static int leave_to_nodes(struct project *p, struct declared_service *d, struct errmsg *why)
{
	const char *name = d->container->image;

	if (ask_services_registry(p, d))
		return 0;
	errmsg_prefix(why, 0, "%s: cannot pull %s", d->details->place, name);
	if (d->spec->mode.replicated && !d->details->is_placed)
		return ERR_NOT_FOUND;
	cli_printf(p->cli, CLI_ERR, "warning: %s\n", why->text);
	return 0;
}

/* ---- what the managers' engines had at the last deploy ------------------------- */

static const char *entry_of_id(struct arena *a, const char *node_id, const char *id)
{
	return arena_printf(a, "%s=%.*s,", node_id, (int)strlen("sha256:") + SHORT_ID_DIGITS, id);
}

/* Returns the item of IMAGE_ENGINES_LABEL that says which image id a node's engine has under the
 * service's image name. `image` is NULL if that engine lacks the name. */
static const char *entry_of_engine(struct arena *a, const char *node_id, const struct json *image)
{
	return entry_of_id(a, node_id, json_text(a, image, "Id"));
}

/* Returns this engine's description of an image that may have lost its name, or NULL. */
static const struct json *inspect_version(struct cli *cli, const char *version)
{
	struct errmsg ignored = { "" };
	const struct json *image;

	if (cli_get(cli, cli->arena, path_of_image(cli->arena, version), &image, &ignored) < 0)
		return NULL;
	return image;
}

static const struct json *inspect_stored_image(struct cli *cli, const struct service *s)
{
	const struct container_spec *c = s->spec.task_template.container_spec;

	return inspect_version(cli, task_image_id_of(c) ? task_image_id_of(c) : c->image);
}

/* Returns this engine's description of the image that the service runs, or NULL. */
static const struct json *inspect_running_image(struct project *p, const struct declared_service *d)
{
	if (d->image && slice_is(json_string(json_get(d->image, "Id")),
				 stored_label_of(d, PROJECT_LABELS "image")))
		return d->image;
	return inspect_stored_image(p->cli, d->stored);
}

/* Returns true if this engine's image of the service's name has changed since the last deploy. If
 * that deploy has recorded nothing for this engine, the name must now refer to a newer image than
 * the running one. */
static bool has_engine_changed(struct project *p, const struct declared_service *d,
			       const struct engines *all)
{
	const char *record = stored_label_of(d, IMAGE_ENGINES_LABEL);
	struct arena *a = p->cli->arena;

	if (strstr(record, all->self))
		return !strstr(record, entry_of_engine(a, all->self, d->image));
	if (all->nodes.count == 1)
		return true;
	const struct json *running = inspect_running_image(p, d);

	return running && d->image && running != d->image &&
	       strcmp(json_text(a, d->image, "Created"), json_text(a, running, "Created")) >= 0;
}

/* Asks the other managers' engines for the id of the image with this name, and returns the answers
 * in the form of IMAGE_ENGINES_LABEL. A manager that does not answer is left out. */
static const char *ask_other_engines(struct project *p, const char *name, struct engines *all)
{
	struct arena *a = p->cli->arena;
	const char *record = "";

	OBJECTS_EACH(node, n, &all->nodes) {
		const char *id = n->meta.id;
		const struct json *image = NULL;
		struct errmsg ignored = { "" };
		struct cli_answer answer;

		if (!n->manager_status || strcmp(id, all->self) == 0 ||
		    strings_have(&all->silent, id))
			continue;
		const struct cli_request r = {
			.path = arena_printf(a, "/nodes/%s/images/%s/json", id, name),
			.timeout_ms = OTHER_ENGINE_MS,
		};
		int err = cli_call(p->cli, &r, a, &answer, &ignored);

		if (err == ERR_NOT_FOUND ||
		    (err == 0 && json_parse(a, answer.body, &image, NULL) == 0))
			record = arena_printf(a, "%s%s", record, entry_of_engine(a, id, image));
		else
			all->silent = strings_with(a, &all->silent, id);
	}
	return record;
}

/* Returns a new value for IMAGE_ENGINES_LABEL, which lists the id that each manager's engine has
 * under this image name. */
static const char *list_engines(struct project *p, const struct declared_service *d,
				const char *name, struct engines *all)
{
	struct arena *a = p->cli->arena;
	const char *others = map_get(&all->other_engines, slice_of(name));

	if (!others)
		others = ask_other_engines(p, name, all);
	map_set(&all->other_engines, slice_of(name), (void *)others);
	return arena_printf(a, "%s%s%s", entry_of_engine(a, all->self, d->image), others,
			    all->origin == IMAGE_FIXED ? IMAGE_ENGINES_BUILT : "");
}

/* Sets IMAGE_ENGINES_LABEL. It changes only with the image's version, so that an `up` without
 * changes creates no update. */
static void record_engines(struct project *p, struct declared_service *d, const char *name,
			   struct engines *all)
{
	const struct task_spec *had = stored_with_same_image(d);
	struct arena *a = p->cli->arena;

	if (had && slice_equal(image_version_short(had->container_spec),
			       image_version_short(d->container)))
		image_version_carry(a, &d->stored->spec, d->spec);
	else if (!strchr(name, '@'))
		d->spec->labels = labels_with(a, &d->spec->labels, IMAGE_ENGINES_LABEL,
					      list_engines(p, d, name, all));
}

/* Returns true if the service runs the compose file's image. The label alone does not show this,
 * because `service update --image` does not change it. */
static bool runs_written_image(struct arena *a, const struct declared_service *d)
{
	const char *image = d->stored->spec.task_template.container_spec->image;
	const char *written = labels_get(&d->spec->labels, STACK_IMAGE_LABEL);
	struct slice running = slice_of(reference_familiar(a, image));

	if (slice_has_prefix(slice_of(image), arena_printf(a, "sha256:%s", written)))
		return true;
	return slice_is(running, d->container->image) ||
	       slice_is(slice_cut(&running, '@'), d->container->image);
}

/* Returns true if the service runs a pinned version of the file's image, and this engine's image of
 * that name has not changed. */
static bool keeps_running_version(struct project *p, const struct declared_service *d,
				  const struct engines *all)
{
	const struct container_spec *c = d->stored->spec.task_template.container_spec;
	struct slice running = slice_of(c->image);

	return slice_is(slice_cut(&running, '@'), d->container->image) &&
	       image_version_short(c).len && !has_engine_changed(p, d, all);
}

/* Returns true if a prune has removed the running image from the only node, and a registry may have
 * it (is_origin_open), so that only a pull can help. */
static bool is_open_version_lost(struct project *p, const struct declared_service *d,
				 const struct engines *all)
{
	return !d->image && all->nodes.count == 1 &&
	       is_origin_open(p->cli->arena, d, d->stored->spec.task_template.container_spec) &&
	       !inspect_running_image(p, d);
}

/* Returns true if the engine lacks the service's image, or has it from a pull that was not
 * synced. */
static bool is_image_lacking(struct project *p, const struct declared_service *d,
			     struct engines *all)
{
	const char *name = d->container->image;

	if (!d->image)
		return true;
	if (!json_count(json_get(d->image, "RepoDigests")) || strings_have(&all->whole, name))
		return false;
	if (strcmp(ask_for_flush(p->cli, IMAGE_FLUSH_LOOK, name), name) == 0)
		return true;
	all->whole = strings_with(p->cli->arena, &all->whole, name);
	return false;
}

/* Returns true if the engine has tagged the image within the period of the service's pull_policy.
 * Compose uses the same timestamp, which Docker's classic store does not set at a pull. */
static bool is_image_recent(struct cli *cli, const struct declared_service *d)
{
	const struct json *named = json_get(json_get(d->image, "Metadata"), "LastTagTime");
	int64_t named_ns;

	if (!d->details->pull_period_ns || time_parse(json_string(named), &named_ns) < 0)
		return false;
	return named_ns > cli->wall_ns(cli) - d->details->pull_period_ns;
}

/* ---- where a service's image comes from ---- */

/* What the options and the compose file allow `up` to do about one service's image. */
struct image_rules {
	int policy; /* enum stack_pull */
	bool may_build;
	bool must_build;
	/* Only if the image's name refers to another project's build or pull: */
	const struct service *model; /* the service of this project whose image version is reused */
	bool has_lost_image; /* the project's own image is not deployed yet, and was pruned */
};

enum image_source {
	SOURCE_RUNNING, /* the service keeps the version that it runs */
	SOURCE_MODEL, /* the service gets the image version of the service in image_rules.model */
	SOURCE_REGISTRY,
	SOURCE_BUILD,
	SOURCE_ENGINE, /* what the manager's engine has under that name */
};

static bool has_written_name(struct arena *a, const struct service_spec *spec, const char *name)
{
	return strcmp(reference_familiar(a, objects_label(&spec->labels, STACK_IMAGE_LABEL)),
		      name) == 0;
}

/* Returns a service of the project that runs a version of d's image name, preferring d itself; or
 * NULL. */
static const struct service *find_running_namesake(const struct project *p,
						   const struct declared_service *d)
{
	const struct service *found = nullptr;

	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		struct slice running = slice_of(s->spec.task_template.container_spec->image);

		if (slice_is(slice_cut(&running, '@'), d->container->image) &&
		    (!found || s == d->stored))
			found = s;
	}
	return found;
}

/* Returns true if the compose file gives a deployed service this image name by changing only its
 * tag. */
static bool is_promoted_name(const struct project *p, const char *name)
{
	struct arena *a = p->cli->arena;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->stored && has_written_name(a, d->spec, name) &&
		    reference_is_same_repository(
			    a, d->stored->spec.task_template.container_spec->image, name))
			return true;
	return false;
}

/* What a service gets when its image's name means another project's build or pull. */
enum taken_name_choice {
	CHOOSE_RUNNING, /* the version that the project runs */
	CHOOSE_OWN, /* the newest image that this project has built or pulled */
	CHOOSE_NEW, /* a new build or pull for this project */
	CHOOSE_NAMED, /* the other project's image, because the user has just asked for that name */
};

static enum taken_name_choice choose_for_taken_name(struct project *p,
						    const struct declared_service *d,
						    const struct image_origins *origins,
						    bool may_build)
{
	const struct service *running = find_running_namesake(p, d);

	/* The service has already been deployed with the project's newest image. Keep what it runs,
	 * which may be older after a rollback. */
	if (origins->own && running && running == d->stored &&
	    strstr(stored_label_of(d, IMAGE_ENGINES_LABEL),
		   entry_of_id(p->cli->arena, p->manager_id, origins->own->id)))
		return CHOOSE_RUNNING;
	if (origins->own)
		return CHOOSE_OWN;
	if (running)
		return CHOOSE_RUNNING;
	return may_build && !is_promoted_name(p, d->container->image) ? CHOOSE_NEW : CHOOSE_NAMED;
}

static void tell_of_taken_name(struct project *p, const struct declared_service *d,
			       const struct image_gift *holder, struct engines *all)
{
	const char *name = d->container->image;
	const char *remedy = "'swarmbox compose pull' gets the registry's newest one";

	if (p->is_quiet || strings_have(&all->told, name) ||
	    slice_is(json_string(json_get(d->image, "Id")), holder->image.id))
		return;
	all->told = strings_with(p->cli->arena, &all->told, name);
	if (d->details->build)
		remedy = "--build builds a new one";
	else if (holder->image.is_built)
		remedy = "to deploy the other one, give it a new tag and put that in the file";
	cli_printf(p->cli, CLI_ERR,
		   "%s keeps its own version of %s, because the manager's was %s for project %s: "
		   "%s\n",
		   p->name, name, holder->image.is_built ? "built" : "pulled", holder->project,
		   remedy);
}

/* If the name refers to another project's image, replaces d->image by this project's image. */
static void avoid_others_image(struct project *p, struct declared_service *d,
			       const struct image_origins *origins, struct engines *all,
			       struct image_rules *rules)
{
	const struct image_gift *holder =
		image_origins_find_holder(origins, json_text(p->cli->arena, d->image, "Id"));

	if (!holder)
		return;
	switch (choose_for_taken_name(p, d, origins, rules->may_build)) {
	case CHOOSE_RUNNING:
		rules->model = find_running_namesake(p, d);
		d->image = inspect_stored_image(p->cli, rules->model);
		break;
	case CHOOSE_OWN:
		d->image = inspect_version(p->cli, origins->own->id);
		rules->has_lost_image = !d->image;
		rules->must_build = !d->image && rules->may_build && origins->own->is_built;
		break;
	/* build instead of pulling if the other project has built the image: it may have pushed it,
	 * too */
	case CHOOSE_NEW:
		d->image = nullptr;
		rules->must_build = holder->image.is_built;
		break;
	case CHOOSE_NAMED:
		return;
	}
	if ((d->image || rules->model) && rules->policy != PULL_ALWAYS)
		tell_of_taken_name(p, d, holder, all);
}

/* Fills in *rules. It also sets d->image, unless the image is built anyway. */
static int read_image_rules(struct project *p, struct declared_service *d,
			    const struct up_options *o, struct engines *all,
			    struct image_rules *rules, struct errmsg *msg)
{
	const bool has_option = o->pull.given && o->pull.value != PULL_BY_POLICY;

	rules->policy = has_option ? (int)o->pull.value : d->details->pull;
	rules->may_build = d->details->build && o->no_build <= 0;
	/* An image that was built as another one's base counts as built. */
	rules->must_build = rules->may_build && (o->builds > 0 || rules->policy == PULL_BUILD ||
						 d->details->build->state == BUILD_DONE);
	if (rules->must_build)
		return 0;
	const struct image_origins *origins;
	int err = inspect_image_once(p, d, all, msg);

	if (err < 0)
		return err;
	err = read_origins_once(p, d, all, &origins, msg);
	if (err < 0)
		return err;
	avoid_others_image(p, d, origins, all, rules);
	/* A policy such as `daily` does not pull again until its period has passed. */
	if (!has_option && is_image_recent(p->cli, d))
		rules->policy = PULL_MISSING;
	/* Build again if `compose build` has left an image for another processor under this
	 * name. */
	if (rules->may_build && image_build_is_foreign(p, d))
		rules->must_build = true;
	return 0;
}

static bool may_keep_version(struct project *p, const struct declared_service *d,
			     const struct image_rules *rules, const struct engines *all)
{
	if (!stored_with_same_image(d) || rules->policy == PULL_ALWAYS)
		return false;
	if (rules->has_lost_image || is_open_version_lost(p, d, all))
		return false;
	/* This engine lacks the name, so it has no newer version; the nodes have the running
	 * one. */
	if (!d->image && !rules->may_build && runs_written_image(p->cli->arena, d))
		return true;
	return keeps_running_version(p, d, all);
}

static bool needs_pull(struct project *p, const struct declared_service *d,
		       const struct image_rules *rules, struct engines *all)
{
	/* No registry has the name that Compose makes up for a build. */
	if (!d->details->has_own_image)
		return false;
	/* Another service's build supplies it. */
	if (strings_have(&all->built, d->container->image))
		return false;
	if (rules->policy == PULL_ALWAYS)
		return true;
	return rules->policy == PULL_MISSING && is_image_lacking(p, d, all);
}

static enum image_source choose_source(struct project *p, const struct declared_service *d,
				       const struct image_rules *rules, struct engines *all)
{
	if (rules->must_build)
		return SOURCE_BUILD;
	if (rules->model && rules->policy != PULL_ALWAYS)
		return SOURCE_MODEL;
	if (may_keep_version(p, d, rules, all))
		return SOURCE_RUNNING;
	if (needs_pull(p, d, rules, all))
		return SOURCE_REGISTRY;
	return rules->may_build && !d->image ? SOURCE_BUILD : SOURCE_ENGINE;
}

static void take_running_image(struct project *p, struct declared_service *d, struct engines *all)
{
	d->image = d->image ? inspect_running_image(p, d) : nullptr;
	keep_stored_version(p->cli->arena, d, stored_with_same_image(d));
	correct_running_version(p, d, all);
}

/* Notes the engine's image for the project's record. After `down`, only the record shows which
 * image the project has run. */
static int note_taken_image(struct project *p, const struct declared_service *d,
			    struct engines *all, struct errmsg *msg)
{
	const struct project_image taken = { d->container->image, p->manager_id,
					     .id = json_text(p->cli->arena, d->image, "Id") };
	const struct image_origins *origins;

	if (strchr(taken.name, '@') || slice_has_prefix(slice_of(taken.name), "sha256:"))
		return 0;
	if (read_origins_once(p, d, all, &origins, msg) < 0)
		return ERR_IO;
	if (!origins->is_recorded || (origins->own && strcmp(origins->own->id, taken.id) == 0))
		return 0;
	for (uint32_t i = 0; i < all->taken.count; i++)
		if (strcmp(LIST_AT(&all->taken, struct project_image, i)->name, taken.name) == 0)
			return 0;
	all->taken.items =
		arena_grow(p->cli->arena, all->taken.items, all->taken.count, sizeof(taken));
	*LIST_AT(&all->taken, struct project_image, all->taken.count++) = taken;
	return 0;
}

static int take_engines_image(struct project *p, struct declared_service *d, bool is_built,
			      struct engines *all, struct errmsg *msg)
{
	/* A dry run has neither pulled nor built. */
	if (!d->image && p->is_dry)
		return 0;
	if (!d->image)
		return errmsg_set(
			msg, ERR_NOT_FOUND,
			"%s: the manager has no image %s, and the options or pull_policy allow "
			"neither a pull nor a build",
			d->details->place, d->container->image);
	if (is_built || !d->details->has_own_image)
		all->origin = IMAGE_FIXED;
	use_engines_version(p, d, all);
	return 0;
}

static int take_built_image(struct project *p, struct declared_service *d,
			    const struct up_options *o, struct engines *all, struct errmsg *msg)
{
	all->built = strings_with(p->cli->arena, &all->built, d->container->image);
	int err = image_build_service(p, d, &o->build, msg);

	forget_known_images(all);
	if (err == 0)
		err = images_inspect(p, d, msg);
	return err < 0 ? err : take_engines_image(p, d, true, all, msg);
}

static int take_pulled_image(struct project *p, struct declared_service *d,
			     const struct up_options *o, bool may_build, struct engines *all,
			     struct errmsg *msg)
{
	const int err = (may_build ? pull_before_build : images_pull)(p, d, o->quiet_pull > 0, msg);

	if (err == 0)
		all->origin = IMAGE_PULLED;
	forget_known_images(all);
	if (err < 0 && !may_build)
		return leave_to_nodes(p, d, msg);
	if (may_build && !d->image)
		return take_built_image(p, d, o, all, msg);
	/* If the pull has failed, an earlier build's image is used, and no other service needs to
	 * try the pull. */
	if (err < 0)
		all->built = strings_with(p->cli->arena, &all->built, d->container->image);
	return take_engines_image(p, d, false, all, msg);
}

static int prepare_service_image(struct project *p, struct declared_service *d,
				 const struct up_options *o, struct engines *all,
				 struct errmsg *msg)
{
	struct image_rules rules = {};
	const int err = read_image_rules(p, d, o, all, &rules, msg);

	if (err < 0)
		return err;
	all->origin = IMAGE_UNSURE;
	switch (choose_source(p, d, &rules, all)) {
	case SOURCE_RUNNING:
		take_running_image(p, d, all);
		break;
	case SOURCE_MODEL:
		keep_stored_version(p->cli->arena, d, &rules.model->spec.task_template);
		break;
	case SOURCE_REGISTRY:
		return take_pulled_image(p, d, o, rules.may_build, all, msg);
	case SOURCE_BUILD:
		return take_built_image(p, d, o, all, msg);
	case SOURCE_ENGINE:
		if (d->image && note_taken_image(p, d, all, msg) < 0)
			return ERR_IO;
		return take_engines_image(p, d, false, all, msg);
	}
	return 0;
}

/* Keeps the image that `stack set-image` has given the service. */
static int keep_set_image(struct project *p, struct declared_service *d, const struct up_options *o,
			  struct engines *all, struct errmsg *msg)
{
	const char *written = labels_get(&d->spec->labels, STACK_IMAGE_LABEL);
	const char *set = stored_label_of(d, STACK_IMAGE_LABEL), *name = d->container->image;
	struct arena *a = p->cli->arena;

	/* Honour --build anyway, since another service may run the image that this one builds. */
	if (d->details->build && o->builds > 0) {
		forget_known_images(all);
		if (image_build_service(p, d, &o->build, msg) < 0)
			return ERR_IO;
	}
	d->spec->labels = labels_with(a, &d->spec->labels, IMAGE_FILE_LABEL, written);
	d->spec->labels = labels_with(a, &d->spec->labels, STACK_IMAGE_LABEL, set);
	if (*stored_label_of(d, IMAGE_HASHED_LABEL))
		d->spec->labels = labels_with(a, &d->spec->labels, IMAGE_HASHED_LABEL,
					      stored_label_of(d, IMAGE_HASHED_LABEL));
	d->image = inspect_stored_image(p->cli, d->stored);
	keep_stored_version(a, d, &d->stored->spec.task_template);
	image_version_carry(a, &d->stored->spec, d->spec);
	if (!p->is_quiet)
		cli_printf(p->cli, CLI_ERR,
			   "%s keeps the image %s from 'stack set-image' until the file's image "
			   "changes. To return to the file's, run 'swarmbox stack set-image %s "
			   "%s=%s'\n",
			   d->details->key, set, p->name, d->details->key, name);
	return 0;
}

static int choose_service_image(struct project *p, struct declared_service *d,
				const struct up_options *o, struct engines *all, struct errmsg *msg)
{
	const char *name = d->container->image;
	const struct image_origins *origins;

	if (d->stored && !stored_with_same_image(d)) {
		if (read_origins_once(p, d, all, &origins, msg) < 0)
			return ERR_IO;
		if (strings_have(&origins->set, d->spec->name))
			return keep_set_image(p, d, o, all, msg);
	}
	const int err = prepare_service_image(p, d, o, all, msg);

	if (err == 0)
		record_engines(p, d, name, all);
	return err;
}

/* Returns true if the engine's version may be needed, to choose a builder or to ask a registry. */
static bool may_need_version(const struct project *p, const struct up_options *o)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->is_chosen && stored_with_same_image(d) &&
		    is_origin_open(p->cli->arena, d, d->stored->spec.task_template.container_spec))
			return true;
	return o->builds > 0;
}

static void announce_images(const struct project *p)
{
	struct map seen = {};

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen || map_find(&seen, slice_of(d->container->image)))
			continue;
		map_set(&seen, slice_of(d->container->image), NULL);
		prefetch_announce(p->cli, path_of_image(p->cli->arena, d->container->image));
		image_origins_announce(p, d->container->image);
	}
	map_done(&seen);
}

int images_prepare(struct project *p, const struct host *host, const struct up_options *o,
		   struct list *taken, struct errmsg *msg)
{
	struct engines all = { host->node_id, host->nodes, .provenance.cli = p->cli };
	const struct stack deployed = project_chosen_stack(p);
	int err = 0;

	p->manager_id = host->node_id;
	if (may_need_version(p, o))
		prefetch_announce(p->cli, "/version");
	announce_images(p);
	stack_reading_announce(p->cli, &(struct stack_reading){ p->name, .wanted = &deployed });
	/* Builds come first: another service may use their image. */
	for (int has_build = 1; has_build >= 0; has_build--) {
		for (struct declared_service *d = p->declared;
		     d < p->declared + p->count && err == 0; d++) {
			if (d->is_chosen && (d->details->build != NULL) == has_build)
				err = choose_service_image(p, d, o, &all, msg);
		}
	}
	forget_known_images(&all);
	*taken = all.taken;
	return err;
}
