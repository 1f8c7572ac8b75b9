/* Implements resolve.h. */
#include "applets/lib/cli/resolve.h"
#include <string.h>
#include "applets/lib/cli/provenance.h"
#include "applets/lib/cli/registry_auth.h"
#include "base/map.h"
#include "applets/lib/engine/images/image_version.h"
#include "applets/lib/engine/own_tags.h"
#include "codec/tzif.h"
#include "docker/reference.h"
#include "applets/lib/model/settings.h"

struct resolver {
	struct cli *cli;
	struct provenance provenance;
	struct map known;	/* image -> struct task_spec that has it resolved */
	struct strings missing;	/* images without an answer */
	struct strings built;	/* likewise: no registry has them, but the engine */
	struct errmsg why;	/* of the first failure */
	int is_slow;		/* the registries do not answer */
};

static void use_platforms(struct arena *a, struct task_spec *task, struct list platforms)
{
	struct placement *placement = arena_new(a, sizeof(*placement));

	if (task->placement)
		*placement = *task->placement;
	placement->platforms = platforms;
	task->placement = placement;
}

static enum image_origin origin_in_engine(struct cli *cli, struct provenance_query *q)
{
	struct cli_request request = { .path = image_inspect_request(cli->arena, q->name).target };
	struct errmsg ignored = { "" };
	struct cli_answer answer;

	if (cli->exchange(cli, &request, cli->arena, &answer, &ignored) < 0 || answer.status != 200)
		return IMAGE_MISSING;
	(void)json_parse(cli->arena, answer.body, &q->about, NULL); /* else it shows no digest */
	return image_describe(cli->arena, q->about, q->name, IMAGE_STORE_DOCKER).origin;
}

/* For a tag without an answer: returns 1 if the engine's image of it counts as made here. In doubt,
 * that holds for a name without a registry. Podman has not asked the registry so far. */
static int is_local_image(struct resolver *r, struct provenance_query *q, int status)
{
	struct arena *a = r->cli->arena;
	const enum image_store store = provenance_store(&r->provenance);
	const int names_registry = !slice_is(reference_registry(a, q->name), REFERENCE_HUB);
	enum image_origin origin = image_describe(a, q->about, q->name, store).origin;

	if (origin == IMAGE_UNSURE && store != IMAGE_STORE_PODMAN)
		origin = image_settle(a, origin, q->name, status);
	else if (origin == IMAGE_UNSURE && names_registry)
		origin = provenance_find(&r->provenance, q);
	if (origin == IMAGE_PULLED && store == IMAGE_STORE_PODMAN)
		errmsg_set(&q->why, 0, "Podman cannot ask for a tag's digest");
	return origin == IMAGE_UNSURE ? !names_registry : origin != IMAGE_PULLED;
}

/* Giving up early on an image from a registry would deploy an old version. */
static uint64_t registry_patience_ms(const char *image, enum image_origin origin)
{
	int is_local = origin == IMAGE_FETCHED || (origin == IMAGE_FIXED && !strchr(image, '@'));

	return is_local ? RESOLVE_LOCAL_MS : RESOLVE_TIMEOUT_MS;
}

/* Returns the status; 0: no answer. login: as in the header X-Registry-Auth, or NULL. */
static int ask_registry(struct cli *cli, struct task_spec *task, const char *login,
			uint64_t timeout_ms, struct errmsg *msg)
{
	const char *image = task->container_spec->image, *digest;
	struct arena *a = cli->arena;
	struct cli_request request = {
		.path = arena_printf(a, "/distribution/%s/json", image),
		.registry_auth = login, .timeout_ms = timeout_ms,
	};
	struct cli_answer answer;
	const struct json *root = NULL, *platforms;
	int err = cli->exchange(cli, &request, a, &answer, msg);

	if (err == 0 && answer.status != 200)
		return errmsg_set(msg, answer.status, "%s",
				  cli_error_text(a, answer.status, answer.body));
	if (err == 0)
		err = json_parse(a, answer.body, &root, msg);
	if (err < 0)
		return 0;
	digest = json_text(a, json_get(root, "Descriptor"), "digest");
	if (*digest && !strchr(image, '@'))
		task->container_spec->image = arena_printf(a, "%s@%s", image, digest);
	platforms = json_get(root, "Platforms");
	if (json_count(platforms))
		use_platforms(a, task, provenance_platforms(a, platforms));
	return 200;
}

static int resolve_image(struct resolver *r, struct task_spec *task, int with_login,
			 struct errmsg *msg)
{
	const char *image = task->container_spec->image, *login = "";
	const struct task_spec *same = map_get(&r->known, slice_of(image));
	struct provenance_query q = { .name = image, .timeout_ms = RESOLVE_LOCAL_MS };
	enum image_origin origin;
	int status = 0;
	struct strings *list;
	uint64_t begin_ms;

	if (!reference_is_valid(slice_of(image)))
		return 0; /* the manager refuses it, and says why */
	if (same) {
		task->container_spec->image = same->container_spec->image;
		if (same->placement && same->placement->platforms.count)
			use_platforms(r->cli->arena, task, same->placement->platforms);
		return 0;
	}
	if (with_login && registry_auth_query(r->cli, image, &login, msg) < 0)
		return ERR_INVALID;
	map_set(&r->known, slice_of(image), task);
	q.login = *login ? strchr(login, '=') + 1 : NULL;
	origin = origin_in_engine(r->cli, &q);
	begin_ms = r->cli->now_ms(r->cli);
	if (!r->is_slow)
		status = ask_registry(r->cli, task, q.login, registry_patience_ms(image, origin),
				      &q.why);
	if (status == 200)
		return 0;
	r->is_slow |= r->cli->now_ms(r->cli) - begin_ms >= RESOLVE_SLOW_MS;
	list = origin == IMAGE_MISSING ? &r->missing : &r->built;
	if ((origin == IMAGE_PULLED || origin == IMAGE_UNSURE) && !is_local_image(r, &q, status))
		list = &r->missing;
	if (!r->missing.count && q.why.text[0])
		r->why = q.why;
	*list = strings_with(r->cli->arena, list, image);
	return 0;
}

/* Says what the services will run whose tags got no answer. */
static void settle_unresolved(struct resolver *r, struct task_spec *const *tasks,
			      const struct task_spec *const *stored, uint32_t n, int keeps)
{
	enum { KEPT, MISSING, BUILT, OUTCOMES };
	struct strings named[OUTCOMES] = { { 0 } };
	const char *texts[OUTCOMES] = { "", "", "" };
	struct arena *a = r->cli->arena;

	for (uint32_t i = 0; i < n; i++) {
		const char *image = tasks[i]->container_spec->image;
		int outcome = strings_have(&r->missing, image) ? MISSING : BUILT;

		if (outcome == BUILT && !strings_have(&r->built, image))
			continue;
		if (stored && stored[i] && image_version_keep(a, stored[i], keeps ? tasks[i] :
		    model_copy(a, &task_spec_table, tasks[i])))
			outcome = KEPT;
		if (strings_have(&named[outcome], image))
			continue;
		named[outcome] = strings_with(a, &named[outcome], image);
		texts[outcome] = arena_printf(a, "%s%s%s", texts[outcome],
					      *texts[outcome] ? ", " : "", image);
	}
	if (*texts[MISSING])
		r->cli->warning = arena_printf(a, "no registry gave the digest of %s: each "
			"node uses the version that it finds, or that of the last 'swarmbox image "
			"push' (%s)", texts[MISSING], r->why.text);
	else if (*texts[KEPT])
		r->cli->warning = arena_printf(a, "no registry gave the digest of %s%s (%s)",
			texts[KEPT], keeps ? ": the service keeps the version that it has" : "",
			r->why.text);
	else if (*texts[BUILT] && !r->cli->is_quiet)
		r->cli->warning = arena_printf(a, "no registry gave the digest of %s: using "
			"the local image", texts[BUILT]);
}

int resolve_images(struct cli *cli, struct task_spec *const *tasks,
		   const struct task_spec *const *stored, uint32_t n, int how, struct errmsg *msg)
{
	struct resolver r = { .cli = cli, .provenance.cli = cli };
	int err = 0;

	map_init(&r.known);
	for (uint32_t i = 0; i < n && err == 0; i++)
		err = resolve_image(&r, tasks[i], how & RESOLVE_WITH_LOGIN, msg);
	map_done(&r.known);
	settle_unresolved(&r, tasks, stored, n, how & RESOLVE_KEEPS);
	return err;
}

int resolve_hold(struct cli *cli, const char *id, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const char *key = own_tags_of_id(a, OWN_TAG_PUSHED, id);

	if (!key)
		return errmsg_set(msg, ERR_INVALID, "the engine gave the image an invalid id");
	return cli_send(cli, "POST", image_tag_request(a, id, own_tags_reference(a, key)).target,
			SLICE(""), msg);
}

#define ZONES "/usr/share/zoneinfo/"

/* Returns the zone in a file as base/cron.h reads it, or NULL. */
static const char *read_zone_rule(struct cli *cli, const char *path)
{
	struct errmsg ignored = { "" };
	const char *text = NULL;
	struct buf file, zone;

	buf_init(&file, CLI_FILE_MAX);
	buf_init(&zone, CLI_FILE_MAX);
	if (cli->read_file(cli, path, CLI_FILE_MAX, &file, &ignored) == 0 &&
	    tzif_write_zone(buf_slice(&file), &zone) == 0)
		text = arena_str(cli->arena, buf_slice(&zone));
	buf_done(&zone);
	buf_done(&file);
	return text;
}

static const char *resolve_zone_name(struct cli *cli, const char *name)
{
	/* A computer without zone files knows this one, too. */
	if (strcmp(name, "UTC") == 0 || strcmp(name, "Etc/UTC") == 0)
		return "UTC0";
	if (!*name || strchr(name, '.'))
		return name;
	const char *rule = read_zone_rule(cli, arena_printf(cli->arena, ZONES "%s", name));

	return rule ? rule : name;
}

void resolve_zone(struct cli *cli, struct labels *labels)
{
	const char *names = labels_get(labels, SCHEDULE_ZONE_LABEL), *all = "";
	const uint32_t count = schedule_count(names);

	if (!count || count > SCHEDULES_MAX)
		return;
	for (uint32_t i = 0; i < count; i++) {
		const char *name = arena_str(cli->arena, schedule_value(names, i));

		all = arena_printf(cli->arena, "%s%s%s", all, i ? ";" : "",
				   resolve_zone_name(cli, name));
	}
	*labels = labels_with(cli->arena, labels, SCHEDULE_ZONE_LABEL, all);
}

const char *resolve_local_zone(struct cli *cli)
{
	const char *name = cli->env(cli, "TZ");

	if (!name)
		name = "/etc/localtime";
	name += *name == ':';
	if (!*name)
		return "";
	const char *rule = read_zone_rule(cli, *name == '/' ? name :
		arena_printf(cli->arena, ZONES "%s", name));

	return rule ? rule : name;	/* TZ may be a rule itself */
}
