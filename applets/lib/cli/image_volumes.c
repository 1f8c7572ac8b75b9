/* Implements image_volumes.h. */
#include "applets/lib/cli/image_volumes.h"
#include "docker/reference.h"
#include "applets/lib/model/settings.h"

void image_volumes_add(struct arena *a, struct container_spec *c, const char *path)
{
	struct volume_options *o = arena_new(a, sizeof(*o));
	const struct mount m = {
		.type = "volume",
		.target = path,
		.volume_options = o,
		.volume_options_text = SLICE("{\"Labels\":{\"" PERSISTENT_IMAGE_LABEL "\":\"\"}}"),
	};

	o->labels = labels_with(a, &o->labels, PERSISTENT_IMAGE_LABEL, "");
	if (!persistent_find_mount(c, path))
		persistent_add_mount(a, c, &m);
}

static void add_declared_volumes(struct arena *a, struct container_spec *c,
				 const struct json *image)
{
	for (const struct json *e = json_first(json_get(json_get(image, "Config"), "Volumes")); e;
	     e = json_next(e)) {
		const char *path = arena_str(a, json_key(e));

		image_volumes_add(a, c, *path == '/' ? path : arena_printf(a, "/%s", path));
	}
}

void image_volumes_add_all(struct cli *cli, struct container_spec *c)
{
	struct arena *a = cli->arena;
	const struct json *image = NULL;
	struct errmsg ignored = { "" };

	if (reference_is_valid(slice_of(c->image)) &&
	    cli_get(cli, a, arena_printf(a, "/images/%s/json", c->image), &image, &ignored) == 0)
		add_declared_volumes(a, c, image);
}

void image_volumes_apply(struct cli *cli, struct service_spec *spec)
{
	struct arena *a = cli->arena;
	struct container_spec *c = spec->task_template.container_spec;
	const struct settings set = settings_of_container(c);
	const struct json *image = NULL;
	struct errmsg ignored = { "" };

	if (!(set.keeps_data || persistent_wants_warning(spec)) || set.shared_volumes ||
	    !reference_is_valid(slice_of(c->image)))
		return;
	if (cli_get(cli, a, arena_printf(a, "/images/%s/json", c->image), &image, &ignored) < 0 &&
	    set.keeps_data)
		cli_printf(cli, CLI_ERR,
			   "warning: the manager lacks the image %s, so " KEEP_LABEL " misses any "
			   "new VOLUME of it: pull it there, or mount a volume at that path\n",
			   c->image);
	if (set.keeps_data) {
		add_declared_volumes(a, c, image);
		return;
	}
	for (const struct json *e = json_first(json_get(json_get(image, "Config"), "Volumes")); e;
	     e = json_next(e)) {
		const char *path = arena_str(a, json_key(e));

		if (!persistent_find_mount(c, path))
			cli_printf(cli, CLI_ERR, "warning: " PERSISTENT_VOLUME_WARNING "\n",
				   spec->name ? spec->name : c->image, path);
	}
}
