/* `compose config`. As in Compose's output, the project has its name, and `environment` has what
 * the env files say. Other keys keep the form in which the files have them, except in the canonical
 * form. */

#include "applets/lib/cli/stream.h"
#include "applets/lib/cli/words.h"
#include "applets/stack/compose/config/compose_config.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/deployed/deployed.h"
#include "applets/lib/routes/labelled.h"
#include "applets/stack/load/config.h"
#include "applets/stack/load/job_tree.h"
#include "codec/indent.h"
#include "crypt/sha256.h"
#include "applets/lib/model/settings.h"

static void append_yaml_child(struct yaml *map, struct yaml ***end, struct yaml *child)
{
	child->next = NULL;
	**end = child;
	*end = &child->next;
	map->count++;
}

static struct yaml *copy_yaml_node(struct arena *a, const struct yaml *from)
{
	struct yaml *node = arena_new(a, sizeof(*node));

	*node = *from;
	return node;
}

static struct yaml *environment_node(struct arena *a, const struct strings *env)
{
	struct yaml *map = copy_yaml_node(a, &(struct yaml){ .type = YAML_MAP }),
		    **end = &map->first;

	map->key = SLICE("environment");
	for (uint32_t i = 0; i < env->count; i++) {
		struct yaml pair = { .text = slice_of(env->items[i]) };

		pair.key = slice_cut(&pair.text, '=');
		pair.plain = !pair.text.data;
		append_yaml_child(map, &end, copy_yaml_node(a, &pair));
	}
	return map;
}

/* Returns true if the service's env files must not be merged into its `environment`. A pre_start
 * step's env_file overrides the service's env_file, but not the service's `environment`. And a tag
 * such as !reset on a step removes only the service's `environment`. */
static bool needs_env_files_apart(const struct yaml *service)
{
	const struct yaml *steps = yaml_get(service, "pre_start");

	for (const struct yaml *step = steps ? steps->first : NULL; step; step = step->next) {
		const struct yaml *own = yaml_get(step, "environment");

		if (yaml_get(step, "env_file") || (own && own->merge != YAML_MERGE))
			return true;
	}
	return false;
}

static struct yaml *resolved_services(const struct project *p)
{
	struct arena *a = p->cli->arena;
	const struct yaml *from = yaml_get(p->stack.tree, "services");
	struct yaml *all = copy_yaml_node(a, &(struct yaml){ .type = YAML_MAP, .key = from->key });
	struct yaml **last = &all->first;
	const struct declared_service *d = p->declared;

	for (const struct yaml *s = from->first; s; s = s->next, d++) {
		struct yaml *one =
			copy_yaml_node(a, &(struct yaml){ .type = YAML_MAP, .key = s->key });
		struct yaml **end = &one->first;

		if (!d->is_chosen)
			continue;
		const bool keeps_files = needs_env_files_apart(s);

		for (const struct yaml *key = s->first; key; key = key->next)
			if (keeps_files || !words_have("environment env_file", key->key))
				append_yaml_child(one, &end, copy_yaml_node(a, key));
		if (d->details->env.count && !keeps_files)
			append_yaml_child(one, &end, environment_node(a, &d->details->env));
		append_yaml_child(all, &last, one);
	}
	return all;
}

static struct yaml *resolved_tree(const struct project *p)
{
	const struct yaml name = { .key = SLICE("name"), .text = slice_of(p->name) };
	struct arena *a = p->cli->arena;
	struct yaml *root = copy_yaml_node(a, &(struct yaml){ .type = YAML_MAP });
	struct yaml **end = &root->first;

	append_yaml_child(root, &end, copy_yaml_node(a, &name));
	for (const struct yaml *key = p->stack.tree->first; key; key = key->next) {
		if (slice_is(key->key, "services") && p->count)
			append_yaml_child(root, &end, resolved_services(p));
		else if (!slice_is(key->key, "name") && !slice_is(key->key, "version"))
			append_yaml_child(root, &end, copy_yaml_node(a, key));
	}
	return root;
}

static void write_json_text(struct slice text, int doubles, struct buf *out)
{
	struct json_writer w;
	struct buf all;

	buf_init(&all, CLI_TEXT_MAX);
	for (size_t i = 0; i < text.len; i++)
		buf_add(&all, text.data[i] == '$' ? "$$" : text.data + i,
			text.data[i] == '$' && doubles ? 2 : 1);
	json_begin(&w, out);
	json_write_string(&w, buf_slice(&all));
	buf_done(&all);
}

static void write_json_scalar(const struct yaml *node, int has_variables, struct buf *out)
{
	uint64_t n;

	if (yaml_is_null(node))
		buf_add_str(out, "null");
	else if (node->plain && (slice_is(node->text, "true") || slice_is(node->text, "false") ||
				 (slice_to_u64(node->text, INT32_MAX, &n) == 0 &&
				  (node->text.len == 1 || node->text.data[0] != '0'))))
		buf_add_slice(out, node->text);
	else
		write_json_text(node->text, !has_variables, out);
}

static void write_json_tree(const struct yaml *root, int has_variables, struct buf *out)
{
	const struct yaml *parents[YAML_DEPTH_MAX + 1], *node = root;
	unsigned depth = 0;

	for (;;) {
		if (depth && parents[depth - 1]->type == YAML_MAP) {
			write_json_text(node->key, 0, out);
			buf_add_char(out, ':');
		}
		if (node->first) {
			buf_add_char(out, node->type == YAML_MAP ? '{' : '[');
			parents[depth++] = node;
			node = node->first;
			continue;
		}
		if (node->type == YAML_SCALAR)
			write_json_scalar(node, has_variables, out);
		else
			buf_add_str(out, node->type == YAML_MAP ? "{}" : "[]");
		while (depth && !node->next) {
			node = parents[--depth];
			buf_add_char(out, node->type == YAML_MAP ? '}' : ']');
		}
		buf_add_char(out, depth ? ',' : '\n');
		if (!depth)
			return;
		node = node->next;
	}
}

static void write_section_keys(const struct yaml *root, const char *section, struct buf *out)
{
	const struct yaml *all = yaml_get(root, section);

	for (const struct yaml *e = all ? all->first : NULL; e; e = e->next)
		buf_printf(out, "%.*s\n", SLICE_ARGS(e->key));
}

static void write_model_names(const struct yaml *models, struct buf *out)
{
	for (const struct yaml *e = models ? models->first : NULL; e; e = e->next)
		if (yaml_get(e, "model"))
			buf_printf(out, "%.*s\n", SLICE_ARGS(yaml_get(e, "model")->text));
}

/* Prints each service's config hash. A service that the loader has not checked has no such label,
 * so the hash of its text is printed. */
static void write_service_hashes(const struct project *p, const struct yaml *services,
				 const struct strings *keys, struct buf *out)
{
	for (const struct yaml *s = services ? services->first : NULL; s; s = s->next) {
		const struct declared_service *d = project_find_key(p, s->key);
		const char *key = arena_str(p->cli->arena, s->key);
		uint8_t hash[SHA256_LEN];
		char hex[SHA256_HEX];
		struct buf text;

		if (keys->count && !strings_have(keys, key))
			continue;
		buf_init(&text, CLI_TEXT_MAX);
		config_write(s, 0, &text);
		sha256(buf_slice(&text), hash);
		sha256_hex(hash, hex);
		buf_done(&text);
		const char *label = d ? labels_get(&d->spec->labels, PROJECT_HASH_LABEL) : NULL;

		buf_printf(out, "%s %s\n", key, label ? label : hex);
	}
}

static void indent_whole_json(struct arena *a, struct buf *out)
{
	const struct slice text = arena_copy(a, slice_trim(buf_slice(out)));

	if (out->failed)
		return;
	buf_reset(out);
	indent_json(out, text, 0);
	buf_add_char(out, '\n');
}

static void write_image_names(const struct declared_service *d, struct buf *out)
{
	buf_printf(out, "%s\n", labels_get(&d->spec->labels, STACK_IMAGE_LABEL));
	OBJECTS_EACH(hook, step, &d->details->hooks.at[HOOK_PRE_START]) {
		if (step->image)
			buf_printf(out, "%s\n", step->image);
	}
}

static void write_project(const struct project *p, const struct strings *keys, struct buf *out)
{
	const struct config_options *o = p->cli->options;
	const int is_canonical =
		o->no_normalize <= 0 && (o->normalizes ? o->normalizes > 0 : p->edge->is_stand_in);
	struct yaml *root = resolved_tree(p);

	if (o->format.value == FORMAT_JSON)
		config_remove_step_tags(root);
	if ((is_canonical || o->hash) && o->variables <= 0 && o->services <= 0)
		canonical_apply(p, root);
	if (o->variables <= 0 && !(o->hash && keys->count))
		job_tree_separate(p->cli->arena, root);
	if (o->variables > 0) {
		variables_write(p, out);
		if (o->format.value == FORMAT_JSON)
			indent_whole_json(p->cli->arena, out);
	} else if (o->environment > 0) {
		variables_write_environment(p, out);
	} else if (o->hash) {
		write_service_hashes(p, yaml_get(root, "services"), keys, out);
	} else if (o->models > 0) {
		write_model_names(yaml_get(root, "models"), out);
	} else if (o->services > 0 || o->volumes > 0 || o->networks > 0) {
		write_section_keys(root,
				   o->services > 0 ? "services" :
				   o->volumes > 0  ? "volumes" :
						     "networks",
				   out);
	} else if (o->profiles > 0) {
		for (uint32_t i = 0; i < p->stack.profiles.count; i++)
			buf_printf(out, "%s\n", p->stack.profiles.items[i]);
	} else if (o->images > 0) {
		for (const struct declared_service *d = p->declared; d < p->declared + p->count;
		     d++)
			if (d->is_chosen)
				write_image_names(d, out);
	} else if (o->format.value == FORMAT_JSON) {
		write_json_tree(root, o->no_interpolate > 0, out);
		if (is_canonical)
			indent_whole_json(p->cli->arena, out);
	} else {
		config_write(root,
			     (o->no_interpolate > 0 ? CONFIG_VARIABLES : 0) |
				     (is_canonical ? CONFIG_COMPOSE : 0),
			     out);
	}
}

static int save_config(struct cli *cli, const char *path, struct slice text, struct errmsg *msg)
{
	uint64_t size;
	int err = cli->stream->open(path, CLI_STREAM_REPLACE, &size, msg);

	if (err < 0)
		return err;
	err = cli->stream->write(text, msg);
	return cli->stream->close(err == 0, err == 0 ? msg : NULL) < 0 ? ERR_IO : err;
}

/* Warns of labels that this client does not know. It does not refuse, because a newer swarm may
 * know them. */
static void warn_of_ignored_labels(const struct project *p)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		struct strings routes = { NULL, 0 };
		struct errmsg why = { "" };

		if (d->is_chosen &&
		    (settings_find_ignored(&d->spec->labels, SETTING_OF_SERVICE, &why) ||
		     labelled_routes(p->cli->arena, d->spec, &routes, &why) < 0 ||
		     settings_find_ignored(&d->container->labels, SETTING_OF_CONTAINER, &why)))
			cli_printf(p->cli, CLI_ERR, "warning: service %s: %s\n", d->details->key,
				   why.text);
	}
}

/* Returns a given option that needs the compose files, or NULL. */
static const char *find_files_option(const struct config_options *o)
{
	if (o->no_interpolate > 0)
		return "--no-interpolate";
	if (o->variables > 0)
		return "--variables";
	if (o->environment > 0)
		return "--environment";
	return o->profiles > 0 ? "--profiles" : NULL;
}

static int load_deployed_project(struct cli *cli, const struct strings *keys, struct up *u)
{
	struct project *p = &u->project;

	if (find_files_option(cli->options))
		return errmsg_set(&u->msg, ERR_UNSUPPORTED,
				  "%s needs the project's files: run this command in the checkout, "
				  "or name a file with -f",
				  find_files_option(cli->options));
	if (deployed_load(cli, keys, p, &u->msg) < 0 || project_choose(p, keys, 1, &u->msg) < 0)
		return ERR_NOT_FOUND;
	return as_compose_file_load(p, &u->msg);
}

static int load_shown_project(struct cli *cli, const struct strings *keys, struct up *u)
{
	const struct config_options *o = cli->options;
	struct compose_globals *globals = &((struct compose_edge *)cli->edge)->globals;
	enum project_depth depth = o->is_unchecked > 0 ? PROJECT_UNCHECKED : PROJECT_WHOLE;
	struct project *p = &u->project;
	struct list stored;
	struct errmsg unreachable = { "" }; /* `config` of files needs no swarm */

	if (deployed_is_meant(cli, o->is_deployed > 0, &unreachable) > 0)
		return load_deployed_project(cli, keys, u);
	if (o->no_interpolate > 0 || o->profiles > 0 || o->variables > 0)
		depth = PROJECT_TEXT;
	if (o->variables > 0)
		globals->profiles = strings_with(cli->arena, &globals->profiles, "*");
	globals->is_dry = OPTION_YES; /* up_preview needs a dry run */
	if (project_load(cli, depth, keys, p, &u->msg) < 0 ||
	    project_stored(p, keys, &stored, &u->msg) < 0)
		return ERR_INVALID;
	if (depth != PROJECT_WHOLE && keys->count && !o->hash && o->profiles <= 0)
		cli_printf(cli, CLI_ERR,
			   "warning: service filtering is not applied when --%s is set\n",
			   o->variables > 0	 ? "variables" :
			   o->no_interpolate > 0 ? "no-interpolate" :
						   "no-consistency");
	if (!p->count)
		return 0;
	if (o->hash)
		return up_preview(u, keys);
	if (project_choose(p, keys, 1, &u->msg) < 0)
		return ERR_NOT_FOUND;
	if (project_check(p, 0, &u->msg) < 0)
		return ERR_INVALID;
	warn_of_ignored_labels(p);
	return 0;
}

int compose_config_run(struct cli *cli)
{
	const struct config_options *o = cli->options;
	struct strings keys = project_arguments(cli);
	struct up u = { .one_off = NULL };
	struct buf out;
	int err = 0;

	if ((o->no_interpolate > 0 || o->is_unchecked > 0) && o->images > 0)
		return cli_usage(cli, "--images cannot be combined with --no-interpolate or "
				      "--no-consistency");
	for (struct slice rest = slice_of(o->hash); rest.len && !slice_is(rest, "*");)
		keys = strings_with(cli->arena, &keys,
				    arena_str(cli->arena, slice_cut(&rest, ',')));
	if (load_shown_project(cli, &keys, &u) < 0)
		return cli_failed(cli, &u.msg);
	if (o->quiet > 0)
		return 0;
	buf_init(&out, CLI_TEXT_MAX);
	write_project(&u.project, &keys, &out);
	if (out.failed)
		err = errmsg_set(&u.msg, ERR_LIMIT, "the result has more than %d bytes",
				 CLI_TEXT_MAX);
	else if (o->output)
		err = save_config(cli, o->output, buf_slice(&out), &u.msg);
	else
		cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &u.msg) : 0;
}
