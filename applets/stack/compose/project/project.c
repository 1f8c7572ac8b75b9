/* Finds a project's files, variables and name in Compose's order (compose-spec/compose-go,
 * cli/options.go). Implements a part of project.h. */
#include <string.h>

#include "applets/lib/cli/resolve.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/load/dotenv.h"
#include "base/ascii.h"
#include "base/id.h"
#include "base/path.h"
#include "codec/yaml.h"
#include "applets/lib/model/persistent.h"
#include "codec/base64.h"

struct search {
	struct project *project;
	struct map values, ingredients; /* from the env files, as in struct dotenv */
	bool has_named_env_files; /* the user has chosen env files instead of the folder's .env */
	/* the env files' paths and contents, in the order of reading */
	struct strings env_paths, env_texts;
	struct strings texts; /* contents of all other files that were read */
	struct strings files, warnings;
	struct slice typed;
	struct errmsg *msg;
};

/* ---- variables ----------------------------------------------------------------- */

static const char *find_project_variable(void *context, const char *name)
{
	const struct search *s = context;
	struct cli *cli = s->project->cli;
	const char *value = labels_get(&s->project->variables, name);

	if (!value)
		value = cli->env(cli, name);
	if (!value && strcmp(name, "PWD") == 0)
		value = cli->folder(cli);
	return value ? value : map_get(&s->values, slice_of(name));
}

/* Keeps a file's text for the backups. path: absolute. */
static void keep_source_text(struct project *p, const char *path, struct slice text)
{
	struct arena *a = p->cli->arena;
	struct buf encoded;

	buf_init(&encoded, 2 * (size_t)YAML_TEXT_MAX);
	base64_encode(text, &encoded);
	p->sources = labels_with(a, &p->sources, path, arena_str(a, buf_slice(&encoded)));
	buf_wipe(&encoded);
}

static const char *absolute_source_path(const struct project *p, const char *path)
{
	return path_clean(p->cli->arena, p->cli->folder(p->cli), slice_of(path));
}

/* A command may load its project several times, but standard input can be read only once. */
static int read_file_or_input(struct cli *cli, const char *path, struct buf *out,
			      struct errmsg *msg)
{
	struct slice *input = &((struct compose_edge *)cli->edge)->input;
	const bool is_input = strcmp(path, "/dev/stdin") == 0;

	if (is_input && input->len) {
		buf_add_slice(out, *input);
		return 0;
	}
	const int err = cli->read_file(cli, path, out->max, out, msg);

	if (is_input && err >= 0)
		*input = arena_copy(cli->arena, buf_slice(out));
	return err;
}

static int read_project_file(void *context, const char *path, struct buf *out, struct errmsg *msg)
{
	struct search *s = context;
	struct project *p = s->project;
	struct arena *a = p->cli->arena;
	const int err = read_file_or_input(p->cli, path, out, msg);

	/* keep only compose and env files; secrets and configs are read with other size limits */
	if (err < 0 || out->max != YAML_TEXT_MAX)
		return err;
	keep_source_text(p, absolute_source_path(p, path), buf_slice(out));
	s->texts = strings_with(a, &s->texts, arena_str(a, buf_slice(out)));
	return 0;
}

/* Reads an env file of the project, or of a project that it includes, and remembers its text. */
static int read_variables_file(void *context, const char *path, struct buf *out, struct errmsg *msg)
{
	struct search *s = context;
	struct cli *cli = s->project->cli;
	const char *absolute = absolute_source_path(s->project, path);
	const int err = cli->read_file(cli, path, out->max, out, msg);

	if (err < 0 || strings_have(&s->env_paths, absolute))
		return err;
	s->env_paths = strings_with(cli->arena, &s->env_paths, absolute);
	s->env_texts =
		strings_with(cli->arena, &s->env_texts, arena_str(cli->arena, buf_slice(out)));
	return 0;
}

/* Keeps only the used variables of each env file for the backups: a .env may have credentials of
 * other programs, which must not reach the swarm. A file that is also a service's env_file is among
 * the sources already, and stays whole. */
static void keep_used_variables(struct search *s)
{
	struct project *p = s->project;

	for (uint32_t i = s->env_paths.count; i-- > 0;) {
		if (!labels_get(&p->sources, s->env_paths.items[i]))
			keep_source_text(p, s->env_paths.items[i],
					 dotenv_omit_unused(p->cli->arena,
							    slice_of(s->env_texts.items[i]),
							    &s->texts));
	}
}

static void keep_env_file_values(struct search *s)
{
	struct arena *a = s->project->cli->arena;
	struct list *all = &s->project->env_file_values;

	for (struct map_entry *e = map_first(&s->values); e; e = map_next(e)) {
		all->items = arena_grow(a, all->items, all->count, sizeof(struct label));
		*LIST_AT(all, struct label, all->count++) =
			(struct label){ arena_str(a, e->key), arena_str(a, slice_of(e->value)) };
	}
}

static int look_at_project_file(void *context, const char *path, struct tar_entry *out)
{
	const struct project *p = ((struct search *)context)->project;

	return p->edge->look(p->cli->arena, path, 1, out, NULL);
}

bool project_is_missing(const struct project *p, const char *path)
{
	struct tar_entry unused;

	return p->edge->look(p->cli->arena, path, 1, &unused, NULL) == ERR_NOT_FOUND;
}

static bool is_plain_file(const struct project *p, const char *path)
{
	struct tar_entry found;

	return p->edge->look(p->cli->arena, path, 1, &found, NULL) == 0 && found.kind != TAR_FOLDER;
}

/* Adds the variables that are not set yet. Among these files, the later one wins. */
static int read_env_files(struct search *s, const struct strings *paths)
{
	struct arena *a = s->project->cli->arena;
	struct map added;
	struct buf text;
	int err = 0;

	map_init(&added);
	buf_init(&text, YAML_TEXT_MAX);
	for (uint32_t i = 0; i < paths->count && err == 0; i++) {
		struct dotenv file = {
			.arena = a,
			.path = paths->items[i],
			.outside = { s, find_project_variable, DIALECT_COMPOSE },
			.values = &added,
			.ingredients = &s->ingredients,
			.warnings = s->warnings,
		};

		buf_reset(&text);
		err = read_variables_file(s, file.path, &text, s->msg);
		if (err == 0)
			err = dotenv_read(&file, buf_slice(&text), s->msg);
		s->warnings = file.warnings;
	}
	for (struct map_entry *e = map_first(&added); e; e = map_next(e))
		if (!map_get(&s->values, e->key))
			map_set(&s->values, e->key, e->value);
	buf_wipe(&text);
	map_done(&added);
	return err;
}

static int read_default_env(struct search *s, const char *folder)
{
	struct cli *cli = s->project->cli;
	struct slice off = slice_of(cli->env(cli, "COMPOSE_DISABLE_ENV_FILE"));
	const char *path = path_clean(cli->arena, folder, SLICE(".env"));

	if (slice_is(off, "1") || slice_is_nocase(off, "true") || !is_plain_file(s->project, path))
		return 0;
	return read_env_files(s, &(struct strings){ &path, 1 });
}

static struct strings split_variable(struct arena *a, const char *text, char separator)
{
	struct strings all = { NULL, 0 };

	for (struct slice rest = slice_of(text); rest.len;)
		all = strings_with(a, &all, arena_str(a, slice_cut(&rest, separator)));
	return all;
}

/* ---- files --------------------------------------------------------------------- */

/* Adds the first of the four files in `names` that the folder has, and warns that later ones are
 * not read. Returns true if the folder has any of them. */
static bool add_first_file(struct search *s, const char *folder, const char *const *names)
{
	struct arena *a = s->project->cli->arena;
	const char *first = NULL;

	for (int i = 0; i < 4; i++) {
		const char *path = path_clean(a, folder, slice_of(names[i]));

		if (!is_plain_file(s->project, path))
			continue;
		if (first)
			s->warnings = strings_with(
				a, &s->warnings,
				arena_printf(a, "%s is not read, because of %s", names[i], first));
		else
			s->files = strings_with(a, &s->files, path);
		first = first ? first : names[i];
	}
	return first != NULL;
}

static void search_upwards(struct search *s, const char *folder)
{
	static const char *const names[] = { "compose.yaml", "compose.yml", "docker-compose.yml",
					     "docker-compose.yaml" };
	static const char *const overrides[] = { "compose.override.yml", "compose.override.yaml",
						 "docker-compose.override.yml",
						 "docker-compose.override.yaml" };

	while (!add_first_file(s, folder, names)) {
		if (!folder[1])
			return;
		folder = path_clean(s->project->cli->arena, folder, SLICE(".."));
	}
	(void)add_first_file(s, folder, overrides); /* it is optional */
}

static const char *working_folder(const struct search *s)
{
	const struct project *p = s->project;
	struct arena *a = p->cli->arena;
	const char *here = p->cli->folder(p->cli);

	if (p->edge->globals.folder)
		return path_clean(a, here, slice_of(p->edge->globals.folder));
	if (!s->files.count || strcmp(s->files.items[0], "-") == 0)
		return here;
	return path_clean(a, path_clean(a, here, slice_of(s->files.items[0])), SLICE(".."));
}

/* Finds the compose files. The working directory's .env may select them, and their folder may have
 * a second .env. */
static int find_project_files(struct search *s)
{
	struct project *p = s->project;
	struct arena *a = p->cli->arena;
	struct strings env_files = p->edge->globals.env_files;
	const char *first, *separator;
	int err;

	if (!env_files.count)
		env_files = split_variable(a, p->cli->env(p->cli, "COMPOSE_ENV_FILES"), ',');
	s->has_named_env_files = env_files.count > 0;
	s->files = p->edge->globals.files;
	first = working_folder(s);
	if (p->cli->env(p->cli, PROJECT_WITHOUT_FILES)) {
		p->folder = first;
		return 0;
	}
	err = env_files.count ? read_env_files(s, &env_files) : read_default_env(s, first);
	separator = find_project_variable(s, "COMPOSE_PATH_SEPARATOR");
	if (!s->files.count)
		s->files = split_variable(a, find_project_variable(s, "COMPOSE_FILE"),
					  separator && *separator ? *separator : ':');
	if (!s->files.count)
		search_upwards(s, first);
	p->folder = working_folder(s);
	if (err == 0 && !env_files.count && strcmp(first, p->folder) != 0)
		err = read_default_env(s, p->folder);
	return err;
}

static int read_sources(struct search *s, struct stack_source *sources)
{
	struct cli *cli = s->project->cli;
	const char *here = cli->folder(cli);
	struct buf text;
	int err = 0;

	buf_init(&text, YAML_TEXT_MAX);
	for (uint32_t i = 0; i < s->files.count && err == 0; i++) {
		const char *path = s->files.items[i];
		int is_input = strcmp(path, "-") == 0;

		if (here[1] && host_path_is_within(path, here) && path[strlen(here)])
			path += strlen(here) + 1;
		buf_reset(&text);
		err = read_project_file(s, is_input ? "/dev/stdin" : path, &text, s->msg);
		if (err == ERR_NOT_FOUND && files_is_remote(slice_of(path)))
			err = errmsg_set(s->msg, ERR_UNSUPPORTED, FILES_REMOTE_REFUSAL, path);
		sources[i].file = is_input ? "stdin" : path;
		sources[i].text = arena_copy(cli->arena, buf_slice(&text));
		sources[i].over = i + 1 < s->files.count ? &sources[i + 1] : NULL;
	}
	buf_done(&text);
	return err;
}

/* ---- the name ------------------------------------------------------------------ */

static const char *normal_project_name(struct arena *a, struct slice text)
{
	char *name = arena_new(a, text.len + 1);
	size_t n = 0;

	for (size_t i = 0; i < text.len; i++)
		if (ascii_is_alnum(text.data[i]) ||
		    (n && (text.data[i] == '-' || text.data[i] == '_')))
			name[n++] = ascii_lower(text.data[i]);
	return name;
}

/* Returns the last `name` of the files, which may come out empty; or NULL if they have no name. The
 * loader reports their errors. */
static const char *name_in_files(struct search *s, const struct stack_source *source)
{
	const struct variables all = { s, find_project_variable, DIALECT_COMPOSE };
	struct arena *a = s->project->cli->arena, scratch;
	struct errmsg ignored = { "" };
	const char *name;
	int has_name = 0;
	struct buf text;

	arena_init(&scratch);
	buf_init(&text, YAML_TEXT_MAX);
	for (; source; source = source->over) {
		struct yaml *root = NULL;
		struct slice unset;

		if (yaml_parse_all(&scratch, source->file, source->text, &root, &ignored) < 0)
			continue;
		for (; root; root = root->next) {
			const struct yaml *given = yaml_get(root, "name");

			if (yaml_is_null(given))
				continue;
			has_name = given->text.len > 0;
			buf_reset(&text);
			(void)interpolate(&all, given->text, &text, &unset, &ignored);
		}
	}
	name = has_name ? normal_project_name(a, buf_slice(&text)) : NULL;
	buf_done(&text);
	arena_done(&scratch);
	return name;
}

/* Chooses and checks the project's name. `source` is NULL if there are no files. */
static int choose_project_name(struct search *s, const struct stack_source *source)
{
	struct project *p = s->project;
	struct arena *a = p->cli->arena;

	if (!*p->name)
		p->name = name_in_files(s, source);
	p->is_named_by_folder = !p->name;
	if (!p->name)
		p->name = normal_project_name(a, slice_of(strrchr(p->folder, '/')));
	if (!*p->name || strlen(p->name) > NAME_MAX_LEN ||
	    strcmp(p->name, normal_project_name(a, slice_of(p->name))) != 0)
		return errmsg_set(s->msg, ERR_INVALID,
				  "invalid project name \"%.*s\": give -p with 1 to %d lowercase "
				  "letters, digits, - and _, beginning with a letter or digit",
				  SLICE_SHOWN(slice_of(p->name)), NAME_MAX_LEN);
	p->variables = labels_with(a, &p->variables, PROJECT_NAME_VARIABLE, p->name);
	return 0;
}

/* ---- loading ------------------------------------------------------------------- */

static void list_services(struct project *p)
{
	p->count = p->stack.services.count;
	p->declared = arena_array(p->cli->arena, p->count + 1, sizeof(*p->declared));
	for (uint32_t i = 0; i < p->count; i++) {
		struct service_spec *spec = LIST_AT(&p->stack.services, struct service_spec, i);

		resolve_zone(p->cli, &spec->labels);
		p->declared[i] = (struct declared_service){
			.spec = spec,
			.container = spec->task_template.container_spec,
			.details = LIST_AT(&p->stack.details, struct stack_service, i),
			.after = LIST_AT(&p->stack.after, struct strings, i),
		};
	}
}

static int load_found_files(struct search *s, enum project_depth depth, const struct strings *named)
{
	struct project *p = s->project;
	const struct strings *profiles = &p->edge->globals.profiles;
	struct arena *a = p->cli->arena;
	struct stack_source *source = arena_array(a, s->files.count, sizeof(*source));
	const char *active = "";
	int err = read_sources(s, source);

	if (err == 0)
		err = choose_project_name(s, source);
	if (err < 0 || depth == PROJECT_NAME)
		return err;
	for (uint32_t i = 0; i < profiles->count; i++)
		active = arena_printf(a, "%s%s%s", active, i ? "," : "", profiles->items[i]);
	if (profiles->count)
		p->variables = labels_with(a, &p->variables, "COMPOSE_PROFILES", active);
	source->dir = p->folder;
	source->dialect = DIALECT_COMPOSE;
	source->named = *named;
	source->skip_interpolation = depth == PROJECT_TEXT || depth == PROJECT_TEXT_IF_ANY;
	source->skip_services = depth == PROJECT_OUTLINE || depth == PROJECT_UNCHECKED;
	source->ingredients = &s->ingredients;
	source->context = s;
	source->env = find_project_variable;
	source->read = read_project_file;
	source->read_variables = read_variables_file;
	source->look = look_at_project_file;
	source->typed = s->typed;
	source->defers_faults = 1;
	source->keeps_unused = p->edge->globals.keeps_unused > 0;
	p->has_files = 1;
	for (uint32_t i = 0; i < s->files.count; i++)
		p->files = arena_printf(
			a, "%s%s%s", i ? p->files : "", i ? "," : "",
			path_clean(a, p->cli->folder(p->cli), slice_of(s->files.items[i])));
	err = stack_load(a, p->name, source, &p->stack, s->msg);
	if (err == 0) {
		list_services(p);
		keep_used_variables(s);
		keep_env_file_values(s);
	}
	return err;
}

static void print_load_warnings(struct cli *cli, const struct strings *all)
{
	for (uint32_t i = 0; i < all->count; i++)
		cli_printf(cli, CLI_ERR, "warning: %s\n", all->items[i]);
}

static int exchange_for_project(struct cli *cli, const struct cli_request *r, struct arena *a,
				struct cli_answer *answer, struct errmsg *msg)
{
	const struct compose_edge *edge = cli->edge;
	const char *method = r->method ? r->method : "GET";

	/* Omit the query string, which may contain a login. */
	if (edge->globals.is_verbose > 0)
		cli_printf(cli, CLI_ERR, "%s %.*s\n", method, (int)strcspn(r->path, "?"), r->path);
	if (edge->globals.is_dry <= 0 || strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0)
		return edge->plain.exchange(cli, r, a, answer, msg);
	*answer = (struct cli_answer){ .status = 200, .body = SLICE("{}") };
	return 0;
}

static void apply_global_options(struct cli *cli)
{
	struct compose_edge *edge = cli->edge;

	if (cli->exchange != exchange_for_project)
		edge->plain = *cli;
	cli->exchange = exchange_for_project;
}

static void write_errors_only(struct cli *cli, int to, struct slice text)
{
	if (to & CLI_ERR)
		((struct compose_edge *)cli->edge)->plain.write(cli, to, text);
}

void project_write_nothing(struct cli *cli, int to, struct slice text)
{
	(void)cli, (void)to, (void)text;
}

void project_mute(const struct project *p, int is_on)
{
	p->cli->write = is_on ? write_errors_only : p->edge->plain.write;
}

int project_steps_stream(const struct cli *cli)
{
	return cli->write == write_errors_only ? CLI_ERR : CLI_OUT;
}

static int refuse_missing_files(const struct project *p, struct errmsg *msg)
{
	if (*p->name)
		return errmsg_set(
			msg, ERR_NOT_FOUND,
			"no compose.yaml or docker-compose.yml in %s or above, and this "
			"command needs the files of %s: run it in the checkout, or name a "
			"file with -f",
			p->folder, p->name);
	return errmsg_set(msg, ERR_NOT_FOUND,
			  "no compose.yaml or docker-compose.yml in %s or above: name a file with "
			  "-f, or a deployed project with -p",
			  p->folder);
}

int project_load(struct cli *cli, enum project_depth depth, const struct strings *named,
		 struct project *p, struct errmsg *msg)
{
	return project_load_typed(cli, depth, named, SLICE(""), p, msg);
}

static bool needs_files(enum project_depth depth)
{
	return depth != PROJECT_NAME && depth != PROJECT_TEXT_IF_ANY && depth != PROJECT_OUTLINE;
}

/* Returns true if -p, the environment or --env-file names the project. */
static bool is_named_by_command(const struct search *s)
{
	const struct project *p = s->project;

	if (slice_of(p->name).len || slice_of(p->cli->env(p->cli, PROJECT_NAME_VARIABLE)).len)
		return true;
	return p->edge->globals.env_files.count &&
	       map_find(&s->values, SLICE(PROJECT_NAME_VARIABLE));
}

/* Keeps the variables for project_is_set. */
static void keep_setting_variables(struct search *s)
{
	static const char *const settings[] = { "COMPOSE_REMOVE_ORPHANS",
						"COMPOSE_IGNORE_ORPHANS" };
	struct project *p = s->project;

	for (size_t i = 0; i < sizeof(settings) / sizeof(*settings); i++) {
		const char *value = find_project_variable(s, settings[i]);

		if (value)
			p->variables =
				labels_with(p->cli->arena, &p->variables, settings[i], value);
	}
}

static int find_and_load(struct search *s, enum project_depth depth, const struct strings *named)
{
	struct project *p = s->project;
	const int err = find_project_files(s);

	p->is_named_by_command = is_named_by_command(s);
	if (!p->name)
		p->name = arena_str(p->cli->arena,
				    slice_of(find_project_variable(s, PROJECT_NAME_VARIABLE)));
	if (err < 0)
		return err;
	if (s->files.count)
		return load_found_files(s, depth, named);
	if (*p->name && !needs_files(depth))
		return choose_project_name(s, nullptr);
	return refuse_missing_files(p, s->msg);
}

int project_load_typed(struct cli *cli, enum project_depth depth, const struct strings *named,
		       struct slice typed, struct project *p, struct errmsg *msg)
{
	const struct compose_globals *globals = &((struct compose_edge *)cli->edge)->globals;
	const char *progress =
		globals->progress ? globals->progress : cli->env(cli, "COMPOSE_PROGRESS");
	struct search s = { .project = p, .typed = typed, .msg = msg };

	*p = (struct project){ .cli = cli, .edge = cli->edge, .name = globals->name };
	p->is_quiet = slice_is(slice_of(progress), "quiet");
	p->is_dry = globals->is_dry > 0;
	apply_global_options(cli);
	/* A script's unset variable must not select the project of the working directory. */
	if (p->name && !*p->name)
		return errmsg_set(msg, ERR_INVALID,
				  "the project's name is empty: give -p a name, or omit it");
	/* With -p alone, do not read the working directory's compose files, which may be another
	 * project's. */
	if (p->name && !globals->files.count && (depth == PROJECT_NAME || depth == PROJECT_OUTLINE))
		return choose_project_name(&s, nullptr);
	map_init(&s.values);
	const int err = find_and_load(&s, depth, named);

	keep_setting_variables(&s);
	if (depth == PROJECT_WHOLE) {
		print_load_warnings(cli, &s.warnings);
		print_load_warnings(cli, &p->stack.warnings);
	}
	map_done(&s.values);
	map_done(&s.ingredients);
	return err;
}

bool project_is_set(const struct project *p, const char *name)
{
	struct slice value = slice_of(labels_get(&p->variables, name));

	return slice_is(value, "1") || slice_is_nocase(value, "true");
}

bool project_removes_orphans(const struct project *p, int flag)
{
	return flag ? flag > 0 : project_is_set(p, "COMPOSE_REMOVE_ORPHANS");
}

struct strings project_arguments(const struct cli *cli)
{
	const char **items = arena_array(cli->arena, (size_t)cli->arg_count + 1, sizeof(*items));

	for (int i = 0; i < cli->arg_count; i++)
		items[i] = cli->args[i];
	return (struct strings){ items, (uint32_t)cli->arg_count };
}

struct declared_service *project_find(const struct project *p, const char *name)
{
	struct slice wanted = { name, strcspn(name, ":") };

	for (uint32_t i = 0; i < p->count; i++)
		if (slice_is(wanted, p->declared[i].spec->name))
			return &p->declared[i];
	return NULL;
}

struct declared_service *project_find_key(const struct project *p, struct slice key)
{
	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (slice_is(key, d->details->key))
			return d;
	return NULL;
}
