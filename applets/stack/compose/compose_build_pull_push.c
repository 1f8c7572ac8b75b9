/* `compose build`, `pull` and `push`. The next `up` rolls out what the manager's engine has. */
#include <string.h>

#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/images/engine_progress.h"
#include "applets/stack/compose/images/image_build.h"
#include "applets/stack/compose/images/images.h"
#include "codec/yaml.h"
#include "docker/reference.h"

static int choose_registry_services(struct cli *cli, struct project *p, struct errmsg *msg)
{
	const struct pull_push_options *o = cli->options;
	const struct strings keys = project_arguments(cli);
	int err = project_load(cli, PROJECT_WHOLE, &keys, p, msg);

	p->is_quiet |= o->quiet > 0;
	return err < 0 ? err : project_choose(p, &keys, o->with_dependencies > 0, msg);
}

/* Returns the progress text that says why the service's image is not pulled, or NULL if it must be
 * pulled. */
static const char *find_pull_skip(struct project *p, struct declared_service *d)
{
	const struct pull_push_options *o = p->cli->options;
	const struct yaml *service = yaml_get(yaml_get(p->stack.tree, "services"), d->details->key);
	int policy = yaml_get(service, "pull_policy") ? d->details->pull : PULL_ALWAYS;
	struct errmsg ignored = { "" };

	policy = o->policy.given ? (int)o->policy.value : policy;
	if (!d->details->has_own_image)
		return "Skipped No image to be pulled";
	if (policy == PULL_NEVER || policy == PULL_BUILD)
		return "Skipped";
	if (d->details->build && o->skips_buildable > 0)
		return "Skipped Image can be built";
	if (policy == PULL_MISSING &&
	    !slice_is(slice_of(strrchr(d->container->image, ':')), ":latest") &&
	    images_inspect(p, d, &ignored) == 0 && d->image)
		return "Skipped Image is already present locally";
	return NULL;
}

/* Returns true if the error fails the command; else prints it as a warning. */
static bool is_registry_fatal(const struct project *p, const struct declared_service *d,
			      int is_forgiven, struct errmsg *msg)
{
	errmsg_prefix(msg, 0, "%s", d->details->key);
	if (is_forgiven)
		cli_printf(p->cli, CLI_ERR, "warning: %s\n", msg->text);
	return !is_forgiven;
}

static bool is_built_image(const struct project *p, const char *image)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->details->build && strcmp(d->container->image, image) == 0)
			return true;
	}
	return false;
}

/* Pulls the images that the service's pre_start steps name. Returns the command's exit status. */
static int pull_step_images(struct project *p, const struct declared_service *d,
			    struct strings *pulled)
{
	const struct pull_push_options *o = p->cli->options;
	struct arena *a = p->cli->arena;
	struct errmsg msg = { "" };
	int status = 0;

	OBJECTS_EACH(hook, step, &d->details->hooks.at[HOOK_PRE_START]) {
		if (!step->image || step->pull == HOOK_PULL_NEVER)
			continue;
		struct container_spec container = { .image = reference_familiar(a, step->image) };
		struct label written = { STACK_IMAGE_LABEL, step->image };
		struct service_spec spec = { .labels = { &written, 1 } };
		struct declared_service of_step = { .spec = &spec, .container = &container };

		if (strings_have(pulled, container.image) || is_built_image(p, container.image))
			continue;
		if (images_pull(p, &of_step, p->is_quiet, &msg) == 0)
			*pulled = strings_with(a, pulled, container.image);
		else if (is_registry_fatal(p, d, o->forgives > 0, &msg))
			status = cli_failed(p->cli, &msg);
	}
	return status;
}

int compose_pull_run(struct cli *cli)
{
	const struct pull_push_options *o = cli->options;
	struct strings pulled = { NULL, 0 };
	struct errmsg msg = { "" };
	const char *unbuilt = "";
	struct project p;
	int status = 0;

	if (choose_registry_services(cli, &p, &msg) < 0)
		return cli_failed(cli, &msg);
	for (struct declared_service *d = p.declared; d < p.declared + p.count; d++) {
		if (!d->is_chosen || strings_have(&pulled, d->container->image))
			continue;
		const char *skip = find_pull_skip(&p, d);

		if (skip)
			project_tell(&p, "Image", labels_get(&d->spec->labels, STACK_IMAGE_LABEL),
				     skip);
		else if (images_pull(&p, d, p.is_quiet, &msg) == 0)
			pulled = strings_with(cli->arena, &pulled, d->container->image);
		else if (is_registry_fatal(&p, d, o->forgives > 0 || d->details->build, &msg))
			status = cli_failed(cli, &msg);
		else if (d->details->build)
			unbuilt = arena_printf(cli->arena, "%s %s", unbuilt, d->details->key);
	}
	for (const struct declared_service *d = p.declared; d < p.declared + p.count; d++) {
		const int step_status = d->is_chosen ? pull_step_images(&p, d, &pulled) : 0;

		status = status ? status : step_status;
	}
	if (*unbuilt)
		cli_printf(cli, CLI_ERR,
			   "warning: Some service image(s) must be built from source by running: "
			   "swarmbox compose build%s\n",
			   unbuilt);
	return status;
}

/* Returns true only if the image is not found. After any other error, the push reports it. */
static bool is_missing_image(const struct project *p, const char *image)
{
	struct arena *a = p->cli->arena;
	struct errmsg ignored = { "" };
	const struct json *found;

	return cli_get(p->cli, a, arena_printf(a, "/images/%s/json", image), &found, &ignored) ==
	       ERR_NOT_FOUND;
}

static int push_tagged_image(struct project *p, const char *name, bool skips_missing,
			     struct errmsg *msg)
{
	struct arena *a = p->cli->arena;

	if (!reference_is_valid(slice_of(name)) || strchr(name, '@'))
		return errmsg_set(msg, ERR_INVALID, "\"%s\" is not a name with a tag", name);
	const char *image = reference_familiar(a, name), *colon = strrchr(image, ':');
	const char *login = engine_progress_login_header(p->cli, image);
	struct cli_request r = {
		.path = arena_printf(a, "/images/%.*s/push?tag=%s", (int)(colon - image), image,
				     colon + 1),
		.registry_auth = login ? login : "e30=", /* the engine needs at least {} */
	};

	if (skips_missing && is_missing_image(p, image)) {
		project_tell(p, "Image", name, "Skipped No local image");
		return 0;
	}
	project_tell(p, "Image", name, "Pushing");
	if (engine_progress_post(p->cli, &r, NULL, p->is_quiet, msg) < 0)
		return ERR_IO;
	project_tell(p, "Image", name, "Pushed");
	return 0;
}

/* Pushes the built images of the services that the command applies to. Returns the exit status. */
static int push_chosen_services(struct project *p, const struct pull_push_options *o)
{
	struct errmsg msg = { "" };

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		struct strings tags = { NULL, 0 };

		if (d->is_chosen && d->details->build && d->details->has_own_image)
			tags = strings_with(p->cli->arena, &d->details->build->tags,
					    d->container->image);
		else if (d->is_chosen)
			project_tell(p, "Image", d->container->image, "Skipped");
		for (uint32_t i = 0; i < tags.count; i++)
			if (push_tagged_image(p, tags.items[i], o->skips_missing > 0, &msg) < 0 &&
			    is_registry_fatal(p, d, o->forgives > 0, &msg))
				return cli_failed(p->cli, &msg);
	}
	return 0;
}

int compose_push_run(struct cli *cli)
{
	const struct pull_push_options *o = cli->options;
	struct errmsg msg = { "" };
	struct project p;

	if (choose_registry_services(cli, &p, &msg) < 0)
		return cli_failed(cli, &msg);
	return push_chosen_services(&p, o);
}

int compose_build_run(struct cli *cli)
{
	const struct build_options *o = cli->options;
	const struct strings keys = project_arguments(cli);
	struct errmsg msg = { "" };
	struct project p;

	if (project_load(cli, PROJECT_WHOLE, &keys, &p, &msg) < 0 ||
	    project_choose(&p, &keys, o->with_dependencies > 0, &msg) < 0 ||
	    image_build_chosen(&p, o, &msg) < 0)
		return cli_failed(cli, &msg);
	p.is_quiet |= o->quiet > 0;
	return o->pushes > 0 ? push_chosen_services(&p, &(struct pull_push_options){}) : 0;
}
