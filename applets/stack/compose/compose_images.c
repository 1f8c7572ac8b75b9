/* `compose images`: the images of a project's containers, as their nodes' engines have them. */
#include "applets/lib/cli/prefetch.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/project_containers.h"
#include "applets/swarm/volume/volume_show.h"
#include "base/timefmt.h"
#include "docker/reference.h"

enum { CONTAINER, REPOSITORY, TAG, PLATFORM, IMAGE_ID, SIZE, CREATED, TAGGED, IMAGE_COLUMNS };

static void name_containers_image(struct arena *a, const struct chosen_container *x,
				  const char **cells)
{
	const char *written = labels_get(&x->service->spec.labels, STACK_IMAGE_LABEL);
	const char *own = x->task->spec.container_spec->image;
	/* During a rollout and after a failed one, the label may describe another task's image. */
	const int is_current =
		strcmp(own, x->service->spec.task_template.container_spec->image) == 0;
	struct slice rest = slice_of(reference_familiar(a, written && is_current ? written : own));
	const char *name = arena_str(a, slice_cut(&rest, '@')), *colon = strrchr(name, ':');
	const int has_tag = colon && !strchr(colon, '/');

	cells[CONTAINER] = x->name;
	cells[REPOSITORY] = has_tag ? arena_printf(a, "%.*s", (int)(colon - name), name) : name;
	cells[TAG] = has_tag ? colon + 1 : "<none>";
}

/* What `images` has learnt of a container. */
struct used_image {
	const char *digits; /* hex digits of the image's id, or NULL if the inspection has failed */
	const char *path; /* request path that inspects the image on the container's node */
};

/* Inspects all containers, and requests each image's inspection ahead of time, once. Returns the
 * exit status. */
static int find_used_images(struct containers *c, struct used_image *used)
{
	struct cli *cli = c->project.cli;
	struct arena *a = cli->arena;
	struct strings paths = {};
	int status = 0;

	project_containers_announce(c, "json");
	for (uint32_t i = 0; i < c->count; i++) {
		const struct chosen_container *x = &c->items[i];
		const struct json *container;

		if (cli_get(cli, a, arena_printf(a, "%s/json", x->path), &container, &c->msg) < 0) {
			status = cli_fail(cli, "%s: %s", x->name, c->msg.text);
			continue;
		}
		const char *id = json_text(a, container, "Image");

		used[i].digits = strchr(id, ':') ? strchr(id, ':') + 1 : id;
		used[i].path =
			cli_path(a, "/nodes/%s/images/%s/json", x->task->node_id, used[i].digits);
		if (!strings_have(&paths, used[i].path))
			paths = strings_with(a, &paths, used[i].path);
	}
	for (uint32_t i = 0; i < paths.count; i++)
		prefetch_announce(cli, paths.items[i]);
	return status;
}

/* Inspects an image, with `known` as a cache of answers by path. Sets *image to NULL if the image
 * is gone, since a container may outlive its image. */
static int inspect_used_image(struct containers *c, const struct used_image *used,
			      struct map *known, const struct json **image)
{
	struct cli *cli = c->project.cli;

	*image = map_get(known, slice_of(used->path));
	if (map_find(known, slice_of(used->path)))
		return 0;
	const int err = cli_get(cli, cli->arena, used->path, image, &c->msg);

	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	map_set(known, slice_of(used->path), (void *)*image);
	return 0;
}

static void describe_used_image(struct cli *cli, const char *digits, const struct json *image,
				int is_table, const char **cells)
{
	struct arena *a = cli->arena;
	uint64_t size = 0;
	int64_t ns;
	const char *variant = json_text(a, image, "Variant");

	(void)json_to_u64(json_get(image, "Size"), &size); /* else it stays 0 */
	cells[PLATFORM] =
		arena_printf(a, "%s/%s%s%s", json_text(a, image, "Os"),
			     json_text(a, image, "Architecture"), *variant ? "/" : "", variant);
	cells[IMAGE_ID] = is_table ? rows_id(a, digits, 0) : arena_printf(a, "sha256:%s", digits);
	cells[SIZE] = is_table ? volume_show_size(a, size) : arena_printf(a, "%ju", size);
	cells[CREATED] = json_text(a, image, "Created");
	if (is_table)
		cells[CREATED] = time_parse(slice_of(cells[CREATED]), &ns) < 0 ?
					 "N/A" :
					 rows_ago(a, ns, cli->wall_ns(cli));
	cells[TAGGED] = json_text(a, json_get(image, "Metadata"), "LastTagTime");
}

int compose_images_run(struct cli *cli)
{
	static const struct column columns[] = {
		{ "CONTAINER", "ContainerName" },
		{ "REPOSITORY", "Repository" },
		{ "TAG", "Tag" },
		{ "PLATFORM", "Platform" },
		{ "IMAGE ID", "ID" },
		{ "SIZE", "Size" },
		{ "CREATED", "Created" },
		{ "TAGGED", "LastTagTime" },
	};
	const struct strings keys = project_arguments(cli);
	struct strings ids = { NULL, 0 };
	struct containers c = { .count = 0 };
	enum rows_form form;
	struct map known = {};
	struct rows rows;

	if (rows_form(cli->options, &form, &c.msg) < 0)
		return cli_usage(cli, "%s", c.msg.text);
	if (project_containers_find(cli, &keys, WITH_RESTING | WITH_ONE_OFFS | WITH_ORPHANS, &c) <
	    0)
		return cli_failed(cli, &c.msg);
	const unsigned width = form == ROWS_TABLE ? TAGGED : IMAGE_COLUMNS;
	struct used_image *used = arena_array(cli->arena, c.count + 1, sizeof(*used));
	int status = find_used_images(&c, used);

	rows_init(&rows, cli->arena, columns, width);
	rows.json_columns = 1U << SIZE;
	for (uint32_t i = 0; i < c.count; i++) {
		const char *cells[IMAGE_COLUMNS];
		const struct json *image;

		if (!used[i].digits)
			continue;
		if (inspect_used_image(&c, &used[i], &known, &image) < 0) {
			status = cli_fail(cli, "%s: %s", c.items[i].name, c.msg.text);
			continue;
		}
		name_containers_image(cli->arena, &c.items[i], cells);
		describe_used_image(cli, used[i].digits, image, form == ROWS_TABLE, cells);
		if (form != ROWS_QUIET) {
			memcpy((void *)rows_add(&rows), (const void *)cells,
			       width * sizeof(*cells));
		} else if (!strings_have(&ids, cells[IMAGE_ID])) {
			ids = strings_with(cli->arena, &ids, cells[IMAGE_ID]);
			rows_add(&rows)[0] = cells[IMAGE_ID] + strlen("sha256:");
		}
	}
	map_done(&known);
	status |= project_containers_report_absent(&c);
	return compose_ls_print(cli, &rows, form, 1) || status;
}
