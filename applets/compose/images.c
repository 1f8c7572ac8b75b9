/* Chooses the version of each image. The manager's engine stands for Compose's one engine: what it
 * has under the image's name runs on all nodes, so `up` alone never brings a newer version. A
 * registry's image is named by its digest, any other by its id, which nodes fetch from the
 * manager. */
#include <string.h>

#include "applets/cli/registry_auth.h"
#include "applets/cli/resolve.h"
#include "applets/compose/private.h"
#include "docker/docker.h"
#include "docker/reference.h"
#include "model/settings.h"

enum { PULL_BY_POLICY = PULL_BUILD + 1 }; /* of --pull */
enum { SHORT_ID_DIGITS = 12 };

/* ---- an engine's progress ------------------------------------------------------ */

struct engine_call {
	struct cli *cli;
	int (*upload)(void *source, struct buf *out, struct errmsg *msg);
	void *source;
	struct lines lines;
	int quiet;
	struct errmsg error;
};

static void take_progress_line(struct engine_call *x, struct arena *a, struct slice line)
{
	const struct json *root = NULL;
	struct slice status;

	if (json_parse(a, json_shown(a, line, 1), &root, NULL) < 0)
		return;
	if (json_get(root, "error"))
		errmsg_set(&x->error, 0, "%.*s",
			   SLICE_ARGS(slice_trim(json_string(json_get(root, "error")))));
	if (x->quiet)
		return;
	x->cli->write(x->cli, CLI_ERR, json_string(json_get(root, "stream")));
	status = json_string(json_get(root, "status"));
	if (status.len && !json_get(root, "progress"))
		cli_printf(x->cli, CLI_ERR, "%s%s%.*s\n", json_text(a, root, "id"),
			   json_get(root, "id") ? ": " : "", SLICE_ARGS(status));
}

static int take_progress_piece(void *context, struct slice bytes)
{
	struct engine_call *x = context;
	struct slice line;
	struct arena a;

	arena_init(&a);
	lines_feed(&x->lines, bytes);
	while (lines_next(&x->lines, &line))
		take_progress_line(x, &a, line);
	arena_done(&a);
	return 0;
}

static int give_upload_piece(void *context, struct buf *out, struct errmsg *msg)
{
	struct engine_call *x = context;

	return x->upload(x->source, out, msg);
}

int images_post(struct cli *cli, struct cli_request *r, void *source, int quiet, struct errmsg *msg)
{
	struct engine_call x = {
		.cli = cli, .upload = r->upload, .source = source, .quiet = quiet
	};
	struct cli_request request = *r;
	struct cli_answer answer;
	int err;

	request.method = "POST";
	request.piece = take_progress_piece;
	request.upload = r->upload ? give_upload_piece : NULL;
	request.context = &x;
	lines_init(&x.lines);
	err = cli_call(cli, &request, cli->arena, &answer, msg);
	(void)take_progress_piece(&x, SLICE("\n")); /* ends the last line */
	lines_done(&x.lines);
	return err == 0 && *x.error.text ? errmsg_set(msg, ERR_IO, "%s", x.error.text) : err;
}

/* ---- the manager's engine ------------------------------------------------------ */

int images_login(struct cli *cli, const char *image, const char **query, struct errmsg *msg)
{
	if (registry_auth_query(cli, image, query, msg) < 0)
		*query = "";
	return 0;
}

const char *images_login_header(struct cli *cli, const char *image)
{
	struct errmsg ignored = { "" };
	const char *query;

	(void)images_login(cli, image, &query, &ignored); /* it never fails */
	return *query ? strchr(query, '=') + 1 : NULL;
}

int images_inspect(struct project *p, struct member *m, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const char *path = arena_printf(a, "/images/%s/json", m->container->image);
	const char *written = labels_get(&m->spec->labels, STACK_IMAGE_LABEL);
	int err = cli_get(p->cli, a, path, &m->image, msg);

	/* The engine takes the start of an id, too. */
	if (err == ERR_NOT_FOUND && strlen(written) >= SHORT_ID_DIGITS &&
	    !written[strspn(written, "0123456789abcdef")]) {
		err = cli_get(p->cli, a, cli_path(a, "/images/%s/json", written), &m->image, msg);
		if (err == 0)
			m->container->image = json_text(a, m->image, "Id");
	}
	if (err < 0)
		m->image = NULL;
	return err == ERR_NOT_FOUND ? 0 : err;
}

int images_pull(struct project *p, struct member *m, int quiet, struct errmsg *msg)
{
	struct cli_request r = {
		.path = cli_path(p->cli->arena, "/images/create?fromImage=%s", m->container->image),
		.registry_auth = images_login_header(p->cli, m->container->image),
	};
	int err;

	project_tell(p, "Image", labels_get(&m->spec->labels, STACK_IMAGE_LABEL), "Pulling");
	if (!quiet && !p->is_dry)
		cli_printf(p->cli, CLI_ERR, "Pulling %s\n", m->container->image);
	err = images_post(p->cli, &r, NULL, quiet, msg);
	if (err == 0)
		project_tell(p, "Image", labels_get(&m->spec->labels, STACK_IMAGE_LABEL), "Pulled");
	return err < 0 ? err : images_inspect(p, m, msg);
}

/* ---- versions ------------------------------------------------------------------ */

static const struct task_spec *stored_with_same_image(const struct member *m)
{
	const char *had = m->stored ? labels_get(&m->stored->spec.labels, STACK_IMAGE_LABEL) : NULL;

	return had && strcmp(had, labels_get(&m->spec->labels, STACK_IMAGE_LABEL)) == 0 &&
			       m->stored->spec.task_template.container_spec->image ?
		       &m->stored->spec.task_template :
		       NULL;
}

static void keep_stored_version(struct arena *a, struct member *m, const struct task_spec *had)
{
	const char *pushed = settings_of_container(had->container_spec).pushed_image;

	m->container->image = had->container_spec->image;
	if (pushed)
		m->container->labels = labels_with(a, &m->container->labels, PUSHED_LABEL, pushed);
	if (had->placement)
		m->spec->task_template.placement->platforms = had->placement->platforms;
}

/* Asks the registry for the digest and platforms of the member's image. Returns 1 if it answers. */
static int ask_members_registry(struct project *p, struct member *m)
{
	struct task_spec *task = &m->spec->task_template;
	struct errmsg ignored = { "" };
	int err =
		resolve_images(p->cli, &task, 1,
			       images_login_header(p->cli, m->container->image) != NULL, &ignored);
	int has_answered = err == 0 && !p->cli->warning;

	p->cli->warning = NULL;
	return has_answered;
}

/* Returns the digest that the image has in the repository of its name, or NULL. */
static const char *find_repository_digest(struct arena *a, const struct member *m)
{
	const char *name = m->container->image, *colon = strrchr(name, ':');
	struct slice repository = { name, colon ? (size_t)(colon - name) : strlen(name) };

	for (const struct json *e = json_first(json_get(m->image, "RepoDigests")); e;
	     e = json_next(e)) {
		struct slice digest = json_string(e);
		const char *other = reference_familiar(a, arena_str(a, slice_cut(&digest, '@')));

		if (slice_equal((struct slice){ other, strlen(other) - strlen(":latest") },
				repository) &&
		    digest.len)
			return arena_str(a, digest);
	}
	return NULL;
}

static void use_image_id(struct arena *a, struct member *m, const char *pushed)
{
	struct platform *platform = arena_new(a, sizeof(*platform));

	platform->os = json_text(a, m->image, "Os");
	platform->architecture = json_text(a, m->image, "Architecture");
	m->container->labels = labels_with(a, &m->container->labels, PUSHED_LABEL, pushed);
	/* Nodes with ARM's 32 bits report their variant. */
	if (*platform->os && *platform->architecture && strcmp(platform->architecture, "arm") != 0)
		m->spec->task_template.placement->platforms = (struct list){ platform, 1 };
}

/* Names the version that the manager's engine has. */
static void use_engines_version(struct project *p, struct member *m, int is_built)
{
	struct arena *a = p->cli->arena;
	const struct task_spec *had = stored_with_same_image(m);
	const char *name = m->container->image;
	const char *digest = is_built ? NULL : find_repository_digest(a, m);
	const char *pushed = arena_printf(a, "%s@%s", name, json_text(a, m->image, "Id"));
	const char *pinned = digest ? arena_printf(a, "%s@%s", name, digest) : "";

	if (strchr(name, '@') || slice_has_prefix(slice_of(name), "sha256:"))
		return;
	if (had && (strcmp(had->container_spec->image, pinned) == 0 ||
		    (strcmp(had->container_spec->image, name) == 0 &&
		     slice_is(slice_of(settings_of_container(had->container_spec).pushed_image),
			      pushed)))) {
		keep_stored_version(a, m, had);
		return;
	}
	/* Some engines give a digest to an image that no registry has. */
	m->container->image = pinned;
	if (digest && ask_members_registry(p, m))
		return;
	m->container->image = name;
	use_image_id(a, m, pushed);
}

/* For an image that the manager cannot pull, as of another architecture. why: that error. */
static int leave_to_nodes(struct project *p, struct member *m, struct errmsg *why)
{
	const char *name = m->container->image;

	if (ask_members_registry(p, m))
		return 0;
	errmsg_prefix(why, 0, "%s: cannot pull %s", m->details->place, name);
	if (m->spec->mode.replicated && !m->details->is_placed)
		return ERR_NOT_FOUND;
	cli_printf(p->cli, CLI_ERR, "warning: %s\n", why->text);
	return 0;
}

static int prepare_member_image(struct project *p, struct member *m, const struct up_options *o,
				struct errmsg *msg)
{
	int policy = o->pull.given && o->pull.value != PULL_BY_POLICY ? (int)o->pull.value :
									m->details->pull;
	int can_build = m->details->build && o->no_build <= 0;
	int builds = can_build && (o->builds > 0 || policy == PULL_BUILD);
	const struct task_spec *had = stored_with_same_image(m);
	int err = builds ? 0 : images_inspect(p, m, msg);

	if (err < 0)
		return err;
	if (!builds && !m->image && had && policy != PULL_ALWAYS && !can_build) {
		keep_stored_version(p->cli->arena, m, had);
		return 0;
	}
	if (!builds && m->details->has_own_image &&
	    (policy == PULL_ALWAYS || (policy == PULL_MISSING && !m->image)))
		err = images_pull(p, m, o->quiet_pull > 0, msg);
	if (err < 0 && !can_build)
		return leave_to_nodes(p, m, msg);
	builds |= can_build && !m->image;
	err = builds ? build_member(p, m, &o->build, msg) : 0;
	if (err == 0 && builds)
		err = images_inspect(p, m, msg);
	if (!m->image && p->is_dry)
		return err;
	if (err == 0 && !m->image)
		err = errmsg_set(
			msg, ERR_NOT_FOUND,
			"%s: the manager has no image %s, and may neither pull nor build it",
			m->details->place, m->container->image);
	if (err == 0)
		use_engines_version(p, m, builds || !m->details->has_own_image);
	return err;
}

int images_prepare(struct project *p, const struct up_options *o, struct errmsg *msg)
{
	int err = 0;

	/* Builds come first: another service may use their image. */
	for (int has_build = 1; has_build >= 0; has_build--)
		for (struct member *m = p->members; m < p->members + p->count && err == 0; m++)
			if (m->is_chosen && (m->details->build != NULL) == has_build)
				err = prepare_member_image(p, m, o, msg);
	return err;
}
