/* `compose build`. The user's docker has BuildKit, the user's logins and agents, so it builds if it
 * can; its image is then sent to the manager's engine (image_push.h). Otherwise the folder is sent
 * to that engine's classic builder (build_context.c). A docker without buildx uses a classic
 * builder, too. */
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/stack/compose/images/image_build.h"
#include "applets/stack/compose/images/build_context.h"
#include "applets/stack/compose/images/image_origins.h"
#include "applets/stack/compose/images/image_push.h"
#include "applets/lib/flags/environment.h"
#include "base/path.h"
#include "docker/docker.h"
#include "applets/lib/engine/dockerfile.h"
#include "applets/lib/engine/processor.h"
#include "docker/reference.h"
#include "http/url.h"

#define GET_BUILDKIT \
	"install docker with buildx here, start it, and set neither DOCKER_BUILDKIT=0 nor --builder"

enum {
	PODMAN_HEREDOCS_MINOR = 8, /* Podman 4.8 is the first with heredocs */
	/* From version 19 up to, but not including, 23, docker can use BuildKit without buildx. */
	OWN_BUILDKIT_FIRST = 19,
	OWN_BUILDKIT_END = 23,
};

struct chosen_builder {
	int is_users; /* the user's docker builds, and not the manager */
	int has_buildkit;
	int is_crossing; /* buildx builds for another processor than its own */
	enum dockerfile_builder kind; /* the kind of classic builder, if BuildKit is not used */
	const char *platform; /* platform of the engine that builds */
	const char *managers_platform, *managers_processor;
	const char *name; /* the buildx builder that the user has chosen, or NULL */
};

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

/* Returns the number at that index in a version such as "20.10.24", or 0. version may be NULL. */
static uint64_t read_version_number(const char *version, int index)
{
	struct slice rest = slice_of(version);
	uint64_t number = 0;

	for (int i = 0; i < index; i++)
		(void)slice_cut(&rest, '.');
	(void)slice_to_u64(slice_cut(&rest, '.'), UINT32_MAX, &number); /* else it is unknown */
	return number;
}

/* Returns true if the user's docker has BuildKit without buildx, and the user has not declined
 * it. */
static bool can_switch_to_buildkit(struct project *p)
{
	const char *const argv[] = { "docker", "version", "--format", "{{.Client.Version}}", NULL };

	if (slice_of(p->cli->env(p->cli, "DOCKER_BUILDKIT")).len)
		return false;
	const uint64_t major = read_version_number(ask_users_docker(p, argv), 0);

	return major >= OWN_BUILDKIT_FIRST && major < OWN_BUILDKIT_END;
}

static bool has_users_buildkit(struct project *p)
{
	const char *requested = p->cli->env(p->cli, "DOCKER_BUILDKIT");

	if (requested && *requested)
		return strchr("1tT", *requested) != NULL;
	return ask_users_docker(p, (const char *[]){ "docker", "buildx", "version", NULL }) != NULL;
}

/* Looks for a value in a line of buildx such as "Platforms: linux/amd64*, linux/386". */
static bool has_buildx_value(struct project *p, const struct chosen_builder *c, const char *key,
			     const char *value)
{
	struct slice lines =
		slice_of(ask_users_docker(p, (const char *[]){ "docker", "buildx", "inspect",
							       "--bootstrap", c->name, NULL }));

	while (lines.len) {
		struct slice list = slice_cut(&lines, '\n');
		const int has_key = slice_is(slice_cut(&list, ':'), key);

		while (has_key && list.len) {
			struct slice offered = slice_trim(slice_cut(&list, ','));

			if (slice_is(slice_cut(&offered, '*'), value))
				return true;
		}
	}
	return false;
}

static const char *platform_of_engine(struct arena *a, const char *architecture)
{
	const char *known = processor_platform(architecture);

	return known ? known : arena_printf(a, "linux/%s", architecture);
}

/* Describes the manager's builder. Only /info tells the variants of ARM's 32 bits apart. */
static int read_managers_builder(struct cli *cli, struct chosen_builder *c, struct errmsg *msg)
{
	struct docker_versions versions;
	struct arena *a = cli->arena;
	struct cli_answer answer;
	const struct json *about;

	if (cli_call(cli, &(struct cli_request){ .path = "/version" }, a, &answer, msg) < 0 ||
	    docker_version_parse(a, answer.body, &versions, msg) < 0 ||
	    json_parse(a, answer.body, &about, msg) < 0)
		return ERR_IO;
	const char *architecture = json_text(a, about, "Arch");
	const uint64_t minor = read_version_number(json_text(a, about, "Version"), 1);

	if (strcmp(architecture, "arm") == 0 && cli_get(cli, a, "/info", &about, msg) == 0 &&
	    slice_is(json_string(json_get(about, "Architecture")), "armv6l"))
		architecture = "armv6l";
	c->managers_processor = architecture;
	c->platform = c->managers_platform = platform_of_engine(a, architecture);
	if (versions.podman_major)
		c->kind = versions.podman_major < 5 ? DOCKERFILE_PODMAN_4 : DOCKERFILE_PODMAN_5;
	if (versions.podman_major == 4 && minor >= PODMAN_HEREDOCS_MINOR)
		c->kind = DOCKERFILE_PODMAN_4_8;
	return 0;
}

/* Chooses the user's docker as the builder if it can build for the manager's processor, or if
 * `must` is set. */
static void consider_users_docker(struct project *p, int must, struct chosen_builder *c)
{
	const char *own = ask_users_docker(
		p, (const char *[]){ "docker", "version", "--format", "{{.Server.Arch}}", NULL });
	struct chosen_builder users = { 1, .platform = c->platform,
					.managers_platform = c->platform,
					.managers_processor = c->managers_processor,
					.name = c->name };
	struct slice managers = slice_after(slice_of(c->platform), "linux/");

	if (!own && !must)
		return;
	const int fits = !own || slice_is(slice_cut(&managers, '/'), own);

	users.has_buildkit = c->name || has_users_buildkit(p);
	if (!fits) {
		users.platform = platform_of_engine(p->cli->arena, own);
		users.is_crossing =
			users.has_buildkit && has_buildx_value(p, c, "Platforms", c->platform);
	}
	if (must || fits || users.is_crossing)
		*c = users;
}

/* Returns ERR_UNSUPPORTED if the build uses a feature that a classic builder (one without BuildKit)
 * would misread. Reads the Dockerfile into *text. */
static int check_classic_build(struct project *p, const struct stack_build *b,
			       const struct chosen_builder *c, struct slice *text,
			       struct errmsg *msg)
{
	struct errmsg why;

	if (b->secrets.count + b->ssh.count + b->contexts.count + b->cache_to.count ||
	    (b->is_remote && b->dockerfile_text && !c->is_users))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "secrets, ssh, additional_contexts, cache_to and an inline file "
				  "for a URL need BuildKit: " GET_BUILDKIT);
	if (b->is_remote && !b->dockerfile_text)
		return 0;
	if (build_context_read_dockerfile(p->cli, b, text, msg) < 0)
		return ERR_IO;
	if (dockerfile_check(*text, b->target, c->kind, &why) < 0)
		return errmsg_set(msg, ERR_UNSUPPORTED, "%s, which needs BuildKit: " GET_BUILDKIT,
				  why.text);
	return 0;
}

/* Returns the path of the Dockerfile's own ignore file (NAME.dockerignore), or NULL. */
static const char *find_own_rules(struct project *p, const struct stack_build *b)
{
	struct arena *a = p->cli->arena;
	struct tar_entry unused;
	struct errmsg why;

	if (b->is_remote || b->dockerfile_text)
		return NULL;
	const char *rules = arena_printf(a, "%s.dockerignore", build_context_dockerfile(a, b));

	return p->edge->look(a, rules, 1, &unused, &why) == 0 ? rules : NULL;
}

/* Keeps a classic builder if it reads the build correctly; otherwise switches to a builder that
 * does, or refuses. *text receives the Dockerfile for a classic builder. */
static int settle_classic_builder(struct project *p, const struct stack_build *b, int is_requested,
				  struct chosen_builder *c, struct slice *text, struct errmsg *msg)
{
	const char *rules = c->is_users ? find_own_rules(p, b) : NULL;
	struct errmsg why = { "" };
	int err = check_classic_build(p, b, c, text, &why);

	if (c->is_users && (err == ERR_UNSUPPORTED || rules) && can_switch_to_buildkit(p)) {
		c->has_buildkit = 1;
		return 0;
	}
	if (err < 0)
		return errmsg_set(msg, err, "%s", why.text);
	if (rules && is_requested)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "a docker without buildx ignores %s: install buildx, or use "
				  "--builder manager",
				  rules);
	if (rules) { /* switch to the manager's builder: build_context.c applies the ignore file */
		*c = (struct chosen_builder){ 0 };
		return read_managers_builder(p->cli, c, msg);
	}
	if (b->is_remote && !b->dockerfile_text && !is_requested && c->kind != DOCKERFILE_PODMAN_5)
		cli_printf(p->cli, CLI_ERR,
			   "warning: the Dockerfile at a URL cannot be checked, and the classic "
			   "builder may skip heredocs and ADD --checksum: install docker with "
			   "buildx here\n");
	return 0;
}

/* Warns that a classic builder gives a new WORKDIR to root. It does not refuse, because most
 * programs never write there. */
static void warn_of_roots_workdir(struct cli *cli, struct slice dockerfile)
{
	const unsigned line = dockerfile_find_users_workdir(dockerfile);

	if (line)
		cli_printf(cli, CLI_ERR,
			   "warning: without BuildKit, a new WORKDIR (line %u of the Dockerfile) "
			   "belongs to root despite USER: create it before with RUN and chown, or "
			   "install docker with buildx here\n",
			   line);
}

/* Gives a classic builder the build arguments that BuildKit sets. The user's arguments come later,
 * and win. A passed argument survives a bare ARG before FROM, but would override a default in the
 * Dockerfile, so it is omitted if there is one. */
static void add_buildkits_arguments(struct arena *a, const struct chosen_builder *c,
				    struct slice dockerfile, struct stack_build *b)
{
	const char *text = dockerfile.data ? arena_str(a, dockerfile) : NULL;
	struct strings all = { 0 };
	const struct strings known =
		dockerfile_arguments(a, text, b->platform ? b->platform : c->platform, c->platform);

	if (text && known.count)
		b->dockerfile_text = dockerfile_declare(a, text, &known);
	for (uint32_t i = 0; i < known.count; i++) {
		const char *value, *name = words_key(a, known.items[i], &value);

		if (!text || !strstr(text, arena_printf(a, "%s=", name)))
			all = strings_with(a, &all, known.items[i]);
	}
	for (uint32_t i = 0; i < b->args.count; i++)
		all = strings_with(a, &all, b->args.items[i]);
	b->args = all;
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

static struct strings ulimit_words(struct arena *a, const struct stack_build *b)
{
	const struct ulimit *all = b->ulimits.items;
	struct strings words = { 0 };

	for (uint32_t i = 0; i < b->ulimits.count; i++)
		words = strings_with(a, &words,
				     arena_printf(a, "%s=%lld:%lld", all[i].name,
						  (long long)all[i].soft, (long long)all[i].hard));
	return words;
}

static const char *const *docker_build_words(struct arena *a, const struct stack_build *b,
					     const struct chosen_builder *c, int quiet)
{
	/* `docker build` would not use the buildx builder that supports the platform. */
	const struct strings crossing = { (const char *[]){ "docker", "buildx", "build", "--load" },
					  4 };
	const struct strings usual = { (const char *[]){ "docker", "build" }, 2 };
	struct strings argv = c->is_crossing || c->name ? crossing : usual;
	const struct strings ulimits = ulimit_words(a, b);
	const char *file = b->dockerfile;

	if (file && !b->is_remote)
		file = path_clean(a, b->context, slice_of(file));
	add_docker_flags(a, &argv, "tag", &b->tags);
	add_docker_flag(a, &argv, "file", b->dockerfile_text ? "-" : file);
	add_docker_flag(a, &argv, "target", b->target);
	add_docker_flag(a, &argv, "builder", c->name);
	add_docker_flag(a, &argv, "platform", b->platforms.count ? NULL : b->platform);
	add_docker_flags(a, &argv, "platform", &b->platforms);
	add_docker_flag(a, &argv, "provenance", b->provenance);
	add_docker_flag(a, &argv, "sbom", b->sbom);
	add_docker_flags(a, &argv, "allow", &b->entitlements);
	add_docker_flags(a, &argv, "no-cache-filter", &b->uncached_stages);
	add_docker_flags(a, &argv, "ulimit", &ulimits);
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

static int bring_to_manager(struct project *p, const char *name, int quiet, struct errmsg *msg)
{
	const char *text =
		ask_users_docker(p, (const char *[]){ "docker", "image", "inspect", name, NULL });
	const struct json *all;

	if (json_parse(p->cli->arena, slice_of(text), &all, NULL) < 0 || !json_first(all))
		return errmsg_set(
			msg, ERR_NOT_FOUND,
			"docker lacks %s after its build: choose a builder that loads images",
			name);
	return image_push_send(p->cli, name, json_first(all), quiet, msg);
}

/* Copies the builder's steps to standard output, and its errors to standard error. BuildKit writes
 * both to its standard error; a step's line begins with "#", or as JSON with "{". */
static void sort_builders_lines(struct project *p)
{
	int to = CLI_OUT, is_line_start = 1;
	struct buf piece;

	buf_init(&piece, CLI_FILE_MAX);
	for (; p->edge->read(&piece); buf_reset(&piece)) {
		for (struct slice rest = buf_slice(&piece); rest.len;) {
			const size_t end = slice_find(rest, '\n'), n = end + (end < rest.len);

			if (is_line_start && end)
				to = *rest.data == '#' || *rest.data == '{' ? CLI_OUT : CLI_ERR;
			p->cli->write(p->cli, to, (struct slice){ rest.data, n });
			is_line_start = end < rest.len;
			rest = slice_skip(rest, n);
		}
	}
	buf_done(&piece);
}

static int build_with_docker(struct project *p, const struct stack_build *b,
			     const struct chosen_builder *c, int quiet, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	/* BuildKit shows its live display only if its standard error is the terminal. */
	const int draws = p->cli->err_is_tty &&
			  (p->cli->out_is_tty ||
			   slice_is(slice_of(p->cli->env(p->cli, "BUILDKIT_PROGRESS")), "tty"));
	/* An attestation has the time of its build, and would change the image's id each time. */
	struct compose_program build = {
		.argv = docker_build_words(a, b, c, quiet),
		.variables = strings_with(a, &b->variables, "BUILDX_NO_DEFAULT_ATTESTATIONS=1"),
		.input = slice_of(b->dockerfile_text),
		.is_shown = !quiet && project_steps_stream(p->cli) == CLI_OUT && !draws,
	};

	if (c->has_buildkit) /* before version 23, docker uses BuildKit only on request */
		build.variables = strings_with(a, &build.variables, "DOCKER_BUILDKIT=1");
	int err = p->edge->start(a, &build, msg);

	if (err < 0)
		return err;
	if (build.is_shown)
		sort_builders_lines(p);
	if (!p->edge->finish(p->cli))
		return errmsg_set(msg, ERR_IO, "'docker build' failed");
	for (uint32_t i = b->tags.count; i > 0 && err == 0; i--)
		err = bring_to_manager(p, b->tags.items[i - 1], quiet, msg);
	return err;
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

/* Appends the build's ulimits and extra hosts to the query. Docker and Podman expect them in
 * different forms. */
static void add_engines_parameters(struct arena *a, struct buf *query, const struct stack_build *b,
				   int is_podman)
{
	const struct strings words = ulimit_words(a, b);
	const struct ulimit *all = b->ulimits.items;

	if (is_podman) {
		add_json_parameter(a, query, "ulimits", &words, 0);
		add_json_parameter(a, query, "extrahosts", &b->hosts, 0);
		return;
	}
	for (uint32_t i = 0; i < b->hosts.count; i++)
		buf_add_str(query, cli_path(a, "&extrahosts=%s", b->hosts.items[i]));
	struct json_writer w;
	struct buf text;

	buf_init(&text, CLI_TEXT_MAX);
	json_begin(&w, &text);
	json_open_array(&w);
	for (uint32_t i = 0; i < b->ulimits.count; i++) {
		json_open_object(&w);
		json_put_str(&w, "Name", all[i].name);
		json_put_i64(&w, "Soft", all[i].soft);
		json_put_i64(&w, "Hard", all[i].hard);
		json_close_object(&w);
	}
	json_close_array(&w);
	if (b->ulimits.count)
		buf_add_str(query, cli_path(a, "&ulimits=%s", buf_str(&text)));
	buf_done(&text);
}

static int build_with_manager(struct project *p, const struct stack_build *b,
			      const struct chosen_builder *c, int quiet, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct buf query;
	int err;

	buf_init(&query, CLI_TEXT_MAX);
	buf_printf(&query, "forcerm=1&nocache=%d&shmsize=%lld%s", b->no_cache,
		   (long long)b->shm_bytes, b->pulls ? "&pull=1" : "");
	for (uint32_t i = 0; i < b->tags.count; i++)
		buf_add_str(&query, cli_path(a, "&t=%s", b->tags.items[i]));
	add_engines_parameters(a, &query, b, c->kind != DOCKERFILE_CLASSIC);
	if (b->target)
		buf_add_str(&query, cli_path(a, "&target=%s", b->target));
	if (b->platform)
		buf_add_str(&query, cli_path(a, "&platform=%s", b->platform));
	if (b->network)
		buf_add_str(&query, cli_path(a, "&networkmode=%s", b->network));
	add_json_parameter(a, &query, "buildargs", &b->args, 1);
	add_json_parameter(a, &query, "labels", &b->labels, 1);
	add_json_parameter(a, &query, "cachefrom", &b->cache_from, 0);
	err = build_context_build(p, b, buf_str(&query), quiet, msg);
	buf_done(&query);
	return err;
}

/* Returns the file's settings with those of the command line. The image's name is the last tag. */
static struct stack_build settings_of_build(struct cli *cli, const struct stack_build *file,
					    const struct build_options *o)
{
	struct stack_build b = *file;
	struct arena *a = cli->arena;

	b.no_cache |= o->no_cache > 0;
	b.pulls |= o->pulls > 0;
	b.provenance = o->provenance ? o->provenance : b.provenance;
	b.sbom = o->sbom ? o->sbom : b.sbom;
	b.tags = strings_with(a, &b.tags, reference_familiar(a, b.image));
	for (uint32_t i = 0; i < o->ssh.count; i++)
		b.ssh = strings_with(a, &b.ssh, *o->ssh.items[i] ? o->ssh.items[i] : "default");
	for (uint32_t i = 0; i < o->args.count; i++) {
		const char *arg = o->args.items[i];
		const char *value = strchr(arg, '=') ? NULL : cli->env(cli, arg);

		if (value || strchr(arg, '='))
			b.args = strings_with(
				a, &b.args,
				value ? environment_join(a, slice_of(arg), slice_of(value)) : arg);
	}
	b.hosts.count = 0;
	for (uint32_t i = 0; i < file->hosts.count; i++) {
		struct slice name = slice_of(file->hosts.items[i]);
		struct slice address = slice_cut(&name, ' ');

		b.hosts = strings_with(
			a, &b.hosts,
			arena_printf(a, "%.*s:%.*s", SLICE_ARGS(name), SLICE_ARGS(address)));
	}
	return b;
}

static bool has_context_file(struct project *p, const struct stack_build *b, const char *name)
{
	struct arena *a = p->cli->arena;
	struct tar_entry unused;
	struct errmsg why;

	return p->edge->look(a, path_clean(a, b->context, slice_of(name)), 1, &unused, &why) == 0;
}

static void warn_of_omission(struct project *p, const struct stack_build *b, const char *what,
			     const char *why)
{
	cli_printf(p->cli, CLI_ERR, "warning: %s: building without %s: %s\n", b->place, what, why);
}

/* Reduces b->platforms to those to build for. An image that is about to run needs only one. */
static int settle_platforms(struct project *p, struct stack_build *b,
			    const struct chosen_builder *c, int is_whole, struct errmsg *msg)
{
	struct slice first = slice_after(slice_of(b->platforms.items[0]), "linux/");
	const char *processor = arena_str(p->cli->arena, slice_cut(&first, '/'));
	const int is_one = b->platforms.count == 1;

	if (b->platform && !strings_have(&b->platforms, b->platform))
		return errmsg_set(msg, ERR_INVALID,
				  "\"platforms\" lacks the service's platform %s: add it",
				  b->platform);
	if (is_whole && !is_one && !c->has_buildkit)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "several platforms need BuildKit: " GET_BUILDKIT);
	if (is_whole)
		return 0;
	if (is_one && !b->platform && !processor_runs(c->managers_processor, 0, processor))
		return errmsg_set(msg, ERR_INVALID,
				  "the manager does not run %s: add %s to \"platforms\", or give "
				  "the service that \"platform\"",
				  b->platforms.items[0], c->managers_platform);
	if (!is_one)
		b->platforms.count = 0;
	return 0;
}

static const char *attestation_if_wanted(const char *value, int is_whole)
{
	return is_whole && value && *value && !slice_is_nocase(slice_of(value), "false") ? value :
											   NULL;
}

/* Removes the build options that the user has not allowed, and those that a classic builder ignores
 * under Compose, too. */
static int settle_optional_keys(struct project *p, struct stack_build *b,
				const struct chosen_builder *c, const struct build_options *o,
				struct errmsg *msg)
{
	const struct strings asked = b->entitlements;

	if (!c->has_buildkit && strings_have(&asked, "security.insecure"))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "a privileged build needs BuildKit: " GET_BUILDKIT);
	b->entitlements.count = 0;
	for (uint32_t i = 0; i < asked.count; i++)
		if (strings_have(&o->allowed, asked.items[i]))
			b->entitlements =
				strings_with(p->cli->arena, &b->entitlements, asked.items[i]);
		else
			warn_of_omission(p, b, asked.items[i], "grant it with --allow");
	if (b->platforms.count && settle_platforms(p, b, c, o->is_whole, msg) < 0)
		return ERR_UNSUPPORTED;
	b->provenance = attestation_if_wanted(b->provenance, o->is_whole);
	b->sbom = attestation_if_wanted(b->sbom, o->is_whole);
	if (b->no_cache) /* buildx refuses --no-cache together with --no-cache-filter */
		b->uncached_stages.count = 0;
	if (c->has_buildkit ||
	    !(b->provenance || b->sbom || b->uncached_stages.count || b->entitlements.count))
		return 0;
	warn_of_omission(p, b, "entitlements, no_cache_filter, provenance and sbom",
			 "they need BuildKit");
	b->provenance = b->sbom = NULL;
	b->uncached_stages.count = b->entitlements.count = 0;
	return 0;
}

/* Makes sure that the builder takes another service's image, which is a base, from docker's local
 * store. A registry could have a different image of that name. */
static int keep_bases_local(struct project *p, struct stack_build *b,
			    const struct chosen_builder *c, struct errmsg *msg)
{
	if ((c->is_crossing || c->name || slice_of(p->cli->env(p->cli, "BUILDX_BUILDER")).len) &&
	    !has_buildx_value(p, c, "Driver", "docker"))
		return errmsg_set(
			msg, ERR_UNSUPPORTED,
			"this builder does not see the image of service:NAME: choose one with "
			"the driver docker from 'docker buildx ls'");
	if (b->pulls)
		warn_of_omission(p, b, "pull", "it would also pull the image of service:NAME");
	b->pulls = 0;
	return 0;
}

static int attempt_build(struct project *p, struct stack_build b, const struct chosen_builder *c,
			 struct slice dockerfile, int quiet, struct errmsg *msg)
{
	if (b.platforms.count == 1)
		b.platform = b.platforms.items[0];
	if (c->is_crossing && !b.platform)
		b.platform = c->managers_platform;
	if (!c->has_buildkit && c->kind == DOCKERFILE_CLASSIC) {
		warn_of_roots_workdir(p->cli, dockerfile);
		add_buildkits_arguments(p->cli->arena, c, dockerfile, &b);
	}
	return (c->is_users ? build_with_docker : build_with_manager)(p, &b, c, quiet, msg);
}

static int run_build(struct project *p, struct stack_build b, const struct build_options *o,
		     struct errmsg *msg)
{
	const struct slice requested = slice_of(o->builder);
	const int is_requested = requested.len && !slice_is(requested, "auto");
	struct chosen_builder c = { 0 };
	struct slice text = { NULL, 0 };

	if (read_managers_builder(p->cli, &c, msg) < 0)
		return ERR_IO;
	if (!slice_is(requested, "manager")) {
		c.name = is_requested && !slice_is(requested, "docker") ? o->builder : NULL;
		consider_users_docker(p, is_requested, &c);
	}
	if (!b.is_remote && !b.dockerfile && !has_context_file(p, &b, "Dockerfile") &&
	    has_context_file(p, &b, "dockerfile"))
		b.dockerfile = "dockerfile";
	if ((!c.has_buildkit && settle_classic_builder(p, &b, is_requested, &c, &text, msg) < 0) ||
	    (b.bases.count && keep_bases_local(p, &b, &c, msg) < 0))
		return ERR_UNSUPPORTED;
	if (settle_optional_keys(p, &b, &c, o, msg) < 0)
		return ERR_UNSUPPORTED;
	return attempt_build(p, b, &c, text, o->quiet > 0 || p->is_quiet, msg);
}

static int run_recorded_build(struct project *p, const struct stack_build *b,
			      const struct build_options *o, struct errmsg *msg)
{
	struct list moves;

	if (image_origins_begin_move(p, &b->tags, &moves, msg) < 0)
		return ERR_IO;
	const int err = run_build(p, *b, o, msg);

	return err < 0 ? err : image_origins_end_move(p, &moves, true, msg);
}

static int build_one_image(struct project *p, const struct stack_build *file,
			   const struct build_options *o, struct errmsg *msg)
{
	const struct stack_build b = settings_of_build(p->cli, file, o);
	const char *name = b.tags.items[b.tags.count - 1];
	struct tar_entry folder = { .kind = TAR_FOLDER };
	int err = b.is_remote ? 0 : p->edge->look(p->cli->arena, b.context, 1, &folder, msg);

	if (err == 0 && folder.kind != TAR_FOLDER)
		err = errmsg_set(msg, ERR_INVALID, "%s is not a folder", b.context);
	if (err == 0 && b.refusal)
		err = errmsg_set(msg, ERR_INVALID, "%s", b.refusal);
	if (err == 0 && p->is_dry) {
		project_tell(p, "Image", name, "Built");
		return 0;
	}
	if (err == 0 && o->quiet <= 0)
		cli_printf(p->cli, CLI_ERR, "Building %s\n", name);
	if (err == 0)
		err = run_recorded_build(p, &b, o, msg);
	if (err == 0 && o->quiet <= 0)
		project_tell(p, "Image", b.image, "Built");
	return err < 0 ? errmsg_prefix(msg, err, "%s: build", b.place) : 0;
}

/* Returns true if `up` has already chosen an existing image for this base, and the builder has
 * one. */
static bool is_base_settled(struct project *p, const struct stack_build *b)
{
	const char *const argv[] = { "docker", "image", "inspect", b->image, NULL };

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->details->build == b && d->image)
			return ask_users_docker(p, argv) != NULL;
	return false;
}

bool image_build_is_foreign(struct project *p, const struct declared_service *d)
{
	const struct stack_build *b = d->details->build;
	struct chosen_builder c = { 0 };
	struct errmsg ignored = { "" };

	return d->image && b->platforms.count && !b->platform &&
	       read_managers_builder(p->cli, &c, &ignored) == 0 &&
	       !processor_runs(c.managers_processor, 0,
			       json_text(p->cli->arena, d->image, "Architecture"));
}

int image_build_service(struct project *p, const struct declared_service *d,
			const struct build_options *o, struct errmsg *msg)
{
	int err = 0;

	while (err == 0 && d->details->build->state != BUILD_DONE) {
		struct stack_build *next = build_find_next(d->details->build, BUILD_DONE);

		if (next == d->details->build || !is_base_settled(p, next))
			err = build_one_image(p, next, o, msg);
		next->state = BUILD_DONE;
	}
	return err;
}

int image_build_chosen(struct project *p, const struct build_options *o, struct errmsg *msg)
{
	struct build_options whole = *o;
	int count = 0;

	whole.is_whole = 1;
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen || !d->details->build)
			continue;
		if (image_build_service(p, d, &whole, msg) < 0)
			return ERR_IO;
		count++;
	}
	if (!count)
		p->cli->warning = "no service has \"build\"";
	return 0;
}
