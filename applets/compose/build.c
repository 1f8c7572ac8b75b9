/* `compose build`. The user's docker has BuildKit, the user's logins and agents, so it builds if it
 * can; its image then goes to the manager's engine. Else that engine's classic builder gets the
 * folder (context.c). */
#include <string.h>

#include "applets/cli/words.h"
#include "applets/compose/private.h"
#include "applets/spec/environment.h"
#include "base/path.h"
#include "http/url.h"

/* Runs docker with these words, and returns its output; NULL if it fails or is missing. */
static const char *ask_users_docker(struct project *p, const char *const *argv)
{
	const struct compose_program program = { .argv = argv, .is_read = 1, .is_silent = 1 };
	const char *text;
	struct buf out;

	if (p->edge->start(p->cli->arena, &program, NULL) < 0)
		return NULL;
	buf_init(&out, CLI_FILE_MAX);
	while (!out.failed && p->edge->read(&out))
		;
	text = arena_str(p->cli->arena, slice_trim(buf_slice(&out)));
	buf_done(&out);
	return p->edge->finish(p->cli) ? text : NULL;
}

/* Returns 1 if the user's docker has an engine with the manager's architecture. */
static int has_fitting_docker(struct project *p)
{
	const char *own = ask_users_docker(
		p, (const char *[]){ "docker", "version", "--format", "{{.Server.Arch}}", NULL });
	struct errmsg ignored = { "" };
	const struct json *version;

	return own && cli_get(p->cli, p->cli->arena, "/version", &version, &ignored) == 0 &&
	       slice_is(json_string(json_get(version, "Arch")), own);
}

static void add_docker_flag(struct arena *a, struct strings *argv, const char *flag,
			    const char *value)
{
	if (value)
		*argv = strings_with(a, argv, arena_printf(a, "--%s=%s", flag, value));
}

static void add_docker_flags(struct arena *a, struct strings *argv, const char *flag,
			     const struct strings *values)
{
	for (uint32_t i = 0; i < values->count; i++)
		add_docker_flag(a, argv, flag, values->items[i]);
}

static const char *const *docker_build_words(struct arena *a, const struct stack_build *b,
					     int quiet)
{
	struct strings argv = { (const char *[]){ "docker", "build" }, 2 };
	const char *file = b->dockerfile;

	if (file && !b->is_remote)
		file = path_clean(a, b->context, slice_of(file));
	add_docker_flags(a, &argv, "tag", &b->tags);
	add_docker_flag(a, &argv, "file", b->dockerfile_text ? "-" : file);
	add_docker_flag(a, &argv, "target", b->target);
	add_docker_flag(a, &argv, "platform", b->platform);
	add_docker_flag(a, &argv, "network", b->network);
	add_docker_flag(a, &argv, "no-cache", b->no_cache ? "true" : NULL);
	add_docker_flag(a, &argv, "pull", b->pulls ? "true" : NULL);
	add_docker_flag(a, &argv, "quiet", quiet ? "true" : NULL);
	add_docker_flag(a, &argv, "shm-size",
			b->shm_bytes ? arena_printf(a, "%lld", (long long)b->shm_bytes) : NULL);
	add_docker_flags(a, &argv, "build-arg", &b->args);
	add_docker_flags(a, &argv, "label", &b->labels);
	add_docker_flags(a, &argv, "add-host", &b->hosts);
	add_docker_flags(a, &argv, "cache-from", &b->cache_from);
	add_docker_flags(a, &argv, "cache-to", &b->cache_to);
	add_docker_flags(a, &argv, "build-context", &b->contexts);
	add_docker_flags(a, &argv, "secret", &b->secrets);
	add_docker_flags(a, &argv, "ssh", &b->ssh);
	argv = strings_with(a, &argv, "--");
	argv = strings_with(a, &argv, b->context);
	argv = strings_with(a, &argv, "");
	argv.items[argv.count - 1] = NULL;
	return argv.items;
}

static int give_saved_piece(void *edge, struct buf *out, struct errmsg *msg)
{
	(void)msg;
	return (*(const struct compose_edge **)edge)->read(out);
}

/* Copies an image from the user's engine, unless that is the manager's. */
static int bring_to_manager(struct project *p, const char *name, int quiet, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	const char *id = ask_users_docker(p, (const char *[]){ "docker", "image", "inspect",
							       "--format", "{{.Id}}", name, NULL });
	const struct compose_program save = {
		.argv = (const char *[]){ "docker", "save", name, NULL },
		.is_read = 1,
	};
	struct cli_request r = { .path = "/images/load?quiet=1", .upload = give_saved_piece };
	const struct json *had;
	int err;

	if (id && cli_get(p->cli, a, arena_printf(a, "/images/%s/json", name), &had, msg) == 0 &&
	    slice_is(json_string(json_get(had, "Id")), id))
		return 0;
	if (!quiet)
		cli_printf(p->cli, CLI_ERR, "Sending %s to the manager\n", name);
	err = p->edge->start(a, &save, msg);
	if (err < 0)
		return err;
	err = images_post(p->cli, &r, (void *)&p->edge, 1, msg);
	if (!p->edge->finish(p->cli) && err == 0)
		return errmsg_set(msg, ERR_IO, "'docker save' failed");
	return err;
}

static int build_with_docker(struct project *p, const struct stack_build *b, int quiet,
			     struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	/* An attestation has the time of its build, and would change the image's id each time. */
	const struct compose_program build = {
		.argv = docker_build_words(a, b, quiet),
		.variables = strings_with(a, &b->variables, "BUILDX_NO_DEFAULT_ATTESTATIONS=1"),
		.input = slice_of(b->dockerfile_text),
	};
	int err = p->edge->start(a, &build, msg);

	if (err < 0)
		return err;
	if (!p->edge->finish(p->cli))
		return errmsg_set(msg, ERR_IO, "'docker build' failed");
	return bring_to_manager(p, b->tags.items[b->tags.count - 1], quiet, msg);
}

/* Appends "&KEY=" and the texts as JSON: an object of "NAME=value", or else an array. */
static void add_json_parameter(struct arena *a, struct buf *query, const char *key,
			       const struct strings *all, int is_object)
{
	struct labels pairs = { NULL, 0 };
	struct json_writer w;
	struct buf text;

	if (!all->count)
		return;
	buf_init(&text, CLI_TEXT_MAX);
	json_begin(&w, &text);
	(is_object ? json_open_object : json_open_array)(&w);
	for (uint32_t i = 0; i < all->count; i++) {
		const char *value, *name = words_key(a, all->items[i], &value);

		if (is_object)
			pairs = labels_with(a, &pairs, name, value);
		else
			json_write_str(&w, all->items[i]);
	}
	for (uint32_t i = 0; i < pairs.count; i++)
		json_put_str(&w, pairs.items[i].key, pairs.items[i].value);
	(is_object ? json_close_object : json_close_array)(&w);
	buf_printf(query, "&%s=", key);
	http_url_encode(query, buf_slice(&text));
	buf_done(&text);
}

static int build_with_manager(struct project *p, const struct stack_build *b, int quiet,
			      struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct buf query;
	int err;

	if (b->secrets.count + b->ssh.count + b->contexts.count + b->cache_to.count ||
	    (b->is_remote && b->dockerfile_text))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "secrets, ssh, additional_contexts, cache_to and an inline file "
				  "for a URL need BuildKit: install docker with buildx here");
	buf_init(&query, CLI_TEXT_MAX);
	buf_printf(&query, "forcerm=1&nocache=%d&shmsize=%lld%s", b->no_cache,
		   (long long)b->shm_bytes, b->pulls ? "&pull=1" : "");
	for (uint32_t i = 0; i < b->tags.count; i++)
		buf_add_str(&query, cli_path(a, "&t=%s", b->tags.items[i]));
	for (uint32_t i = 0; i < b->hosts.count; i++)
		buf_add_str(&query, cli_path(a, "&extrahosts=%s", b->hosts.items[i]));
	if (b->target)
		buf_add_str(&query, cli_path(a, "&target=%s", b->target));
	if (b->platform)
		buf_add_str(&query, cli_path(a, "&platform=%s", b->platform));
	if (b->network)
		buf_add_str(&query, cli_path(a, "&networkmode=%s", b->network));
	add_json_parameter(a, &query, "buildargs", &b->args, 1);
	add_json_parameter(a, &query, "labels", &b->labels, 1);
	add_json_parameter(a, &query, "cachefrom", &b->cache_from, 0);
	err = context_build(p, b, buf_str(&query), quiet, msg);
	buf_done(&query);
	return err;
}

/* Returns the file's settings with those of the command line. The image's name is the last tag. */
static struct stack_build settings_of_build(struct cli *cli, const struct member *m,
					    const struct build_options *o)
{
	struct stack_build b = *m->details->build;
	struct arena *a = cli->arena;

	b.no_cache |= o->no_cache > 0;
	b.pulls |= o->pulls > 0;
	b.tags = strings_with(a, &b.tags, m->container->image);
	for (uint32_t i = 0; i < o->ssh.count; i++)
		b.ssh = strings_with(a, &b.ssh, o->ssh.items[i]);
	for (uint32_t i = 0; i < o->args.count; i++) {
		const char *arg = o->args.items[i];
		const char *value = strchr(arg, '=') ? NULL : cli->env(cli, arg);

		if (value || strchr(arg, '='))
			b.args = strings_with(
				a, &b.args,
				value ? environment_join(a, slice_of(arg), slice_of(value)) : arg);
	}
	b.hosts.count = 0;
	for (uint32_t i = 0; i < m->details->build->hosts.count; i++) {
		struct slice name = slice_of(m->details->build->hosts.items[i]);
		struct slice address = slice_cut(&name, ' ');

		b.hosts = strings_with(
			a, &b.hosts,
			arena_printf(a, "%.*s:%.*s", SLICE_ARGS(name), SLICE_ARGS(address)));
	}
	return b;
}

int build_member(struct project *p, const struct member *m, const struct build_options *o,
		 struct errmsg *msg)
{
	const struct stack_build b = settings_of_build(p->cli, m, o);
	struct tar_entry folder = { .kind = TAR_FOLDER };
	int err = b.is_remote ? 0 : p->edge->look(p->cli->arena, b.context, 1, &folder, msg);

	if (err == 0 && folder.kind != TAR_FOLDER)
		err = errmsg_set(msg, ERR_INVALID, "%s is not a folder", b.context);
	if (err == 0 && p->is_dry) {
		project_tell(p, "Image", m->container->image, "Built");
		return 0;
	}
	if (err == 0 && o->quiet <= 0)
		cli_printf(p->cli, CLI_ERR, "Building %s\n", m->container->image);
	if (err == 0 && (o->builder.value == BUILDER_DOCKER ||
			 (o->builder.value == BUILDER_AUTO && has_fitting_docker(p))))
		err = build_with_docker(p, &b, o->quiet > 0, msg);
	else if (err == 0)
		err = build_with_manager(p, &b, o->quiet > 0, msg);
	if (err == 0 && o->quiet <= 0)
		project_tell(p, "Image", labels_get(&m->spec->labels, STACK_IMAGE_LABEL), "Built");
	return err < 0 ? errmsg_prefix(msg, err, "%s: build", m->details->place) : 0;
}

int build_chosen(struct project *p, const struct build_options *o, struct errmsg *msg)
{
	int count = 0;

	for (const struct member *m = p->members; m < p->members + p->count; m++) {
		if (!m->is_chosen || !m->details->build)
			continue;
		if (build_member(p, m, o, msg) < 0)
			return ERR_IO;
		count++;
	}
	if (!count)
		p->cli->warning = "no service has \"build\"";
	return 0;
}
