/* Implements image_origins.h. */
#include "applets/stack/compose/images/image_origins.h"
#include <string.h>
#include "applets/lib/cli/prefetch.h"
#include "applets/lib/engine/own_tags.h"
#include "docker/reference.h"

static const char *path_of_origins(const struct project *p, const char *name,
				   enum image_origins_extent extent)
{
	return cli_path(p->cli->arena, "/swarm/projects/%s/images?node=%s&name=%s&all=%s", p->name,
			p->manager_id, name, extent == ORIGINS_ALL ? "1" : "0");
}

void image_origins_announce(const struct project *p, const char *name)
{
	prefetch_announce(p->cli, path_of_origins(p, name, ORIGINS_BRIEF));
}

static int find_answering_manager(struct project *p, struct errmsg *msg)
{
	const struct json *info;

	if (p->manager_id)
		return 0;
	if (cli_get(p->cli, p->cli->arena, "/info", &info, msg) < 0)
		return ERR_IO;
	const struct json *swarm = json_get(info, "Swarm");

	p->manager_id = json_is_true(json_get(swarm, "ControlAvailable")) ?
				json_text(p->cli->arena, swarm, "NodeID") :
				"";
	return 0;
}

static struct strings read_answered_names(struct arena *a, const struct json *array)
{
	struct strings names = {};

	for (const struct json *e = json_first(array); e; e = json_next(e))
		names = strings_with(a, &names, arena_str(a, json_string(e)));
	return names;
}

int image_origins_read(struct project *p, const char *name, enum image_origins_extent extent,
		       struct image_origins *out, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct errmsg why = { "" };
	const struct json *root;

	*out = (struct image_origins){};
	if (find_answering_manager(p, msg) < 0)
		return ERR_IO;
	if (!*p->manager_id)
		return 0;
	const int err = cli_get(p->cli, a, path_of_origins(p, name, extent), &root, &why);

	if (err == ERR_NOT_FOUND) /* the manager runs the previous release */
		return 0;
	if (err < 0)
		return errmsg_set(msg, err, "cannot tell which project owns the image %s: %s", name,
				  why.text);
	out->is_recorded = json_get(root, "Images") != nullptr;
	out->users = read_answered_names(a, json_get(root, "Users"));
	out->set = read_answered_names(a, json_get(root, "Set"));
	struct image_gift *gifts =
		arena_array(a, json_count(json_get(root, "Images")) + 1, sizeof(*gifts));

	out->others.items = gifts;
	for (const struct json *e = json_first(json_get(root, "Images")); e; e = json_next(e)) {
		struct image_gift gift = { .project = json_text(a, e, "Project") };

		if (model_decode(a, &project_image_table, MODEL_API, e, &gift.image, msg) < 0 ||
		    !gift.image.id)
			return errmsg_set(msg, ERR_INVALID, "the API's answer has no valid image");
		if (strcmp(gift.project, p->name) != 0)
			gifts[out->others.count++] = gift;
		else if (gift.image.is_newest)
			out->own = model_copy(a, &project_image_table, &gift.image);
	}
	return 0;
}

const struct image_gift *image_origins_find_holder(const struct image_origins *o, const char *id)
{
	if (o->own && strcmp(o->own->id, id) == 0)
		return nullptr;
	for (uint32_t i = 0; i < o->others.count; i++) {
		const struct image_gift *gift = LIST_AT(&o->others, struct image_gift, i);

		if (gift->image.holds_name && strcmp(gift->image.id, id) == 0)
			return gift;
	}
	return nullptr;
}

/* Sets *id to the id of the image with this name, or to "" if the engine has none. */
static int read_image_id(struct cli *cli, const char *name, const char **id, struct errmsg *msg)
{
	const struct json *image = nullptr;
	const int err = cli_get(cli, cli->arena, arena_printf(cli->arena, "/images/%s/json", name),
				&image, msg);

	*id = json_text(cli->arena, err == 0 ? image : nullptr, "Id");
	return err == ERR_NOT_FOUND ? 0 : err;
}

static int keep_others_images(struct cli *cli, const struct image_origins *o,
			      const struct project_image *named, struct errmsg *msg)
{
	for (uint32_t i = 0; i < o->others.count; i++) {
		const struct image_gift *gift = LIST_AT(&o->others, struct image_gift, i);

		if (!gift->image.is_newest || strcmp(gift->image.id, named->id) != 0)
			continue;
		const char *kept = own_tags_kept_name(cli->arena, gift->project, named->name);
		const char *path = cli_path(cli->arena, "/images/%s/tag?repo=%s&tag=%s", named->id,
					    OWN_TAGS_KEPT, strchr(kept, ':') + 1);

		if (cli_send(cli, "POST", path, SLICE(""), msg) < 0)
			return errmsg_prefix(msg, ERR_IO, "cannot keep the image %s of project %s",
					     named->name, gift->project);
	}
	return 0;
}

int image_origins_begin_move(struct project *p, const struct strings *names, struct list *moves,
			     struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct project_image *all = arena_array(a, names->count + 1, sizeof(*all));

	*moves = (struct list){ all, 0 };
	for (uint32_t i = 0; i < names->count && !p->is_dry; i++) {
		struct project_image named = { .name = reference_familiar(a, names->items[i]) };
		struct image_origins origins;

		/* Skip a name with a digest, which always means the same image, and an invalid
		 * name, which the engine refuses. */
		if (strchr(named.name, '@') || !reference_is_valid(slice_of(named.name)))
			continue;
		if (image_origins_read(p, named.name, ORIGINS_ALL, &origins, msg) < 0)
			return ERR_IO;
		if (!origins.is_recorded)
			continue;
		if (read_image_id(p->cli, named.name, &named.id, msg) < 0 ||
		    keep_others_images(p->cli, &origins, &named, msg) < 0)
			return ERR_IO;
		all[moves->count++] = named;
	}
	return 0;
}

int image_origins_end_move(struct project *p, const struct list *moves, bool is_built,
			   struct errmsg *msg)
{
	struct project_image *all = arena_array(p->cli->arena, moves->count + 1, sizeof(*all));
	struct list given = { all, 0 };
	struct json_writer w;
	struct buf body;

	for (uint32_t i = 0; i < moves->count; i++) {
		const struct project_image *before = LIST_AT(moves, struct project_image, i);
		struct project_image now = { before->name, p->manager_id, .is_built = is_built };

		if (read_image_id(p->cli, now.name, &now.id, msg) < 0)
			return ERR_IO;
		/* The project owns the name only if its build or pull has changed the image. So an
		 * image that was put there by hand stays available to all projects. */
		now.holds_name = strcmp(now.id, before->id) != 0;
		if (*now.id)
			all[given.count++] = now;
	}
	if (!given.count)
		return 0;
	buf_init(&body, JSON_TEXT_MAX);
	json_begin(&w, &body);
	model_encode(&w, &project_record_table, MODEL_STORE,
		     &(struct project_record){ .given_images = given });
	const char *path = cli_path(p->cli->arena, "/swarm/projects/%s/images", p->name);
	const int err = cli_send(p->cli, "POST", path, buf_slice(&body), msg);

	buf_done(&body);
	return err < 0 ? errmsg_prefix(msg, err, "cannot record the images of %s", p->name) : 0;
}
