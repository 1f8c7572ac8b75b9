/* Parses one file, checks its top level, and gives its variables their values. */
#include "applets/stack/load/interpolate.h"
#include "applets/stack/load/private.h"

/* ---- variables ----------------------------------------------------------------- */

/* Returns true if Compose would interpolate the text to another value than a stack does. `value` is
 * the stack's result, or NULL if it has none. */
static bool is_read_otherwise(struct loader *l, struct slice text, const struct buf *value)
{
	struct variables vars = { l, files_variable, DIALECT_COMPOSE };
	struct slice unset;
	struct buf out;
	bool differs;

	if (load_is_compose(l))
		return false;
	buf_init(&out, l->text_left);
	differs = interpolate(&vars, text, &out, &unset, NULL) == 0 &&
		  (!value || !slice_equal(buf_slice(&out), buf_slice(value)));
	buf_done(&out);
	return differs;
}

static int interpolate_text(struct loader *l, struct yaml *node)
{
	struct variables vars = { l, files_variable, l->source->dialect };
	const struct variable_use *uses = NULL;
	struct slice unset;
	struct buf out;
	int err;

	if (l->source->skip_interpolation || slice_find(node->text, '$') == node->text.len)
		return 0;
	buf_init(&out, l->text_left);
	l->uses = &uses;
	err = interpolate(&vars, node->text, &out, &unset, l->msg);
	l->uses = NULL;
	node->note = uses;
	if (err < 0 && l->msg && is_read_otherwise(l, node->text, NULL))
		err = load_fail(l, node, "%s, except for " LOAD_COMPOSE_UP, l->msg->text);
	else if (err < 0)
		err = load_placed(l, err, node);
	else if (out.failed)
		err = load_error(l, ERR_LIMIT, node, "the texts add up to more than %d bytes",
				 STACK_TEXT_MAX);
	else
		err = load_spend(l, node, out.len);
	if (err == 0 && is_read_otherwise(l, node->text, &out))
		load_warn(l, node,
			  "a $ or { in a variable's default is read as in docker's "
			  "stacks; " LOAD_COMPOSE_UP " gives another value");
	if (err == 0) {
		node->text = arena_copy(l->arena, buf_slice(&out));
		/* The value of a variable is always a text, never null or a boolean. */
		node->plain = 0;
		if (unset.len)
			load_warn(l, node, "variable %.*s is not set: taken as empty",
				  SLICE_SHOWN(unset));
	}
	buf_done(&out);
	return err;
}

/* Interpolates the variables in a section's scalars, and rebases their paths, in the file's
 * order. */
static int interpolate_section(struct loader *l, struct yaml *section)
{
	struct yaml *parents[YAML_DEPTH_MAX + 1], *node = section;
	unsigned depth = 0;
	int err;

	for (;;) {
		load_enter(l, node->key);
		err = node->type == YAML_SCALAR ? interpolate_text(l, node) : 0;
		if (err == 0 && node->type == YAML_SCALAR && l->folder)
			err = pre_start_steps_rebase(l, node);
		if (err < 0)
			return err;
		if (node->first) {
			parents[depth++] = node;
			node = node->first;
			continue;
		}
		load_leave(l);
		while (depth && !node->next) {
			node = parents[--depth];
			load_leave(l);
		}
		if (depth == 0)
			return 0;
		node = node->next;
	}
}

/* ---- the top level -------------------------------------------------------------- */

const struct key top_keys[] = {
	/* The Compose Specification has replaced the versions 2 and 3. */
	{ "version", value_node, offsetof(struct top, version_at), KEY_LOAD },
	/* Not used here: the command supplies the stack's name. */
	{ "name", value_node, offsetof(struct top, name), KEY_LOAD },
	{ "include", value_node, offsetof(struct top, include), KEY_LOAD },
	{ "services", value_node, offsetof(struct top, services), KEY_LOAD },
	{ "jobs", value_node, offsetof(struct top, jobs), KEY_LOAD },
	{ "networks", value_node, offsetof(struct top, networks), KEY_LOAD },
	{ "volumes", value_node, offsetof(struct top, volumes), KEY_LOAD },
	{ "secrets", value_node, offsetof(struct top, secrets), KEY_LOAD },
	{ "configs", value_node, offsetof(struct top, configs), KEY_LOAD },
	/* Ignored here: the services that use models cause a warning. */
	{ "models", NULL, 0, KEY_VOID(CLASS_HARMLESS(NULL)) },
	{},
};

static int load_document(struct loader *l, struct yaml *root)
{
	struct top top = { .version_at = NULL };
	int err;

	if (!root || root->type != YAML_MAP)
		return load_fail(l, root, "a compose file is a mapping with \"services\"");
	err = load_map(l, root, top_keys, &top);
	for (struct yaml *child = root->first; child && err == 0; child = child->next)
		if (child != top.version_at && !slice_has_prefix(child->key, "x-"))
			err = interpolate_section(l, child);
	return err;
}

int load_file(struct loader *l, const struct stack_source *source, struct yaml **root)
{
	int err;

	l->file = source->file;
	err = yaml_parse_all(l->arena, source->file, source->text, root, l->msg);
	if (err < 0)
		return err;
	if (!*root && load_is_compose(l)) {
		*root = arena_new(l->arena, sizeof(**root));
		**root = (struct yaml){ .type = YAML_MAP, .line = 1, .column = 1 };
	}
	if (*root && (*root)->next && !load_is_compose(l))
		return load_error(
			l, ERR_UNSUPPORTED, (*root)->next,
			"a further document may "
			"restrict the services, but a stack would drop it: put it into its own "
			"file and add another -c, or deploy with " LOAD_COMPOSE_UP);
	err = load_document(l, *root);
	for (struct yaml *d = err == 0 ? (*root)->next : NULL; d && err == 0; d = d->next)
		err = load_document(l, d);
	return err;
}
