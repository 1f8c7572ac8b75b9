/* Implements file.h. Traefik runs each file as a Go template, with its own environment. If lb
 * cannot read a value as Traefik would, only that definition becomes invalid, because a file often
 * has middlewares that no router uses. */
#include "applets/lib/routes/traefik/file.h"
#include "codec/yaml.h"
#include "http/parse.h"

enum { TYPE_DEPTH = 3 }; /* the depth of "compress" in http.middlewares.NAME.compress, from 0 */

struct file_reader {
	struct arena *arena, *scratch;
	const char *name;
	struct labels labels;
	size_t bytes;
	struct errmsg *msg;
};

static bool has_key_suffix(const char *key, const char *suffix)
{
	size_t n = strlen(key), length = strlen(suffix);

	return n >= length && slice_is_nocase(slice_of(key + n - length), suffix);
}

static void add_file_label(struct file_reader *r, const char *key, const char *value)
{
	struct labels *l = &r->labels;

	r->bytes += strlen(value);
	/* lb cannot evaluate a Go template, so rename the key of a label that has one; it is then
	 * refused as unknown. In a list of middlewares, the template is already an unknown name. */
	if ((strstr(value, "{{") || strstr(key, "{{")) && !has_key_suffix(key, ".middlewares"))
		key = arena_printf(r->scratch, "%s (a template)", key);
	l->items = arena_grow(r->scratch, l->items, l->count, sizeof(*l->items));
	l->items[l->count++] = (struct label){ key, value };
}

static bool is_list_of_scalars(const struct yaml *node)
{
	for (const struct yaml *item = node->first; item; item = item->next)
		if (item->type != YAML_SCALAR)
			return false;
	return node->type == YAML_LIST;
}

/* Joins a list with commas, as in a label. A comma within a regular expression or a path would then
 * split the item, so such a list gets an unknown key. */
static void add_file_list(struct file_reader *r, const char *key, const struct yaml *list)
{
	int has_comma = 0;
	struct buf text;

	buf_init(&text, TRAEFIK_FILE_EXPANDED_MAX);
	for (const struct yaml *item = list->first; item; item = item->next) {
		has_comma |= strchr(item->text.data, ',') != NULL;
		buf_add_str(&text, item->text.data);
		buf_add_str(&text, item->next ? "," : "");
	}
	if (text.failed)
		r->bytes += TRAEFIK_FILE_EXPANDED_MAX;
	if (has_comma && (has_key_suffix(key, "regex") || has_key_suffix(key, ".prefixes")))
		key = arena_printf(r->scratch, "%s (an item with a comma)", key);
	add_file_label(r, key, arena_str(r->scratch, buf_slice(&text)));
	buf_done(&text);
}

/* Adds a label for each leaf. The items of a list of maps share the list's key. */
static int flatten_file(struct file_reader *r, const struct yaml *root)
{
	const struct yaml *nodes[YAML_DEPTH_MAX + 1] = { root->first };
	const char *paths[YAML_DEPTH_MAX + 1] = { "" };
	int depth = 0;

	while (depth || nodes[0]) {
		const struct yaml *node = nodes[depth];

		if (!node) {
			depth--;
			continue;
		}
		const char *key = arena_printf(r->scratch, "%s%s%s", paths[depth], depth ? "." : "",
					       node->key.len ? node->key.data : "[]");

		nodes[depth] = node->next;
		r->bytes += strlen(key) + 1;
		if (node->type == YAML_SCALAR) {
			add_file_label(r, key, yaml_is_null(node) ? "" : node->text.data);
		} else if (is_list_of_scalars(node)) {
			add_file_list(r, key, node);
		} else if (node->first && depth < YAML_DEPTH_MAX) {
			nodes[++depth] = node->first;
			paths[depth] = key;
		} else if (depth == TYPE_DEPTH || depth == TYPE_DEPTH - 1) {
			add_file_label(r, key, depth == TYPE_DEPTH ? "true" : "");
		}
		if (r->bytes > TRAEFIK_FILE_EXPANDED_MAX || depth == YAML_DEPTH_MAX)
			return errmsg_set(r->msg, ERR_LIMIT,
					  "%s:%u: the keys and values have more than 1 MiB: divide "
					  "the file",
					  r->name, node->line);
	}
	return 0;
}

/* Returns the list with "@file" behind each name that has no provider. */
static const char *qualify_file_names(struct arena *a, const char *names)
{
	struct buf text;

	buf_init(&text, (size_t)6 * TRAEFIK_FILE_EXPANDED_MAX); /* more than the names can need */
	for (struct slice rest = slice_of(names); rest.len;) {
		struct slice name = slice_trim(slice_cut(&rest, ','));

		if (name.len)
			buf_printf(&text, "%s%.*s%s", text.len ? "," : "", SLICE_ARGS(name),
				   slice_find(name, '@') < name.len ? "" : "@file");
	}
	const char *all = arena_str(a, buf_slice(&text));

	buf_done(&text);
	return all;
}

/* Refuses protection for all routers of an entry point, and a file without a known section. */
static int check_file_sections(struct file_reader *r, const struct yaml *root)
{
	struct labels points = traefik_labels_under(r->scratch, &r->labels, "entrypoints");
	int is_known = 0;

	for (uint32_t i = 0; i < points.count; i++)
		if (has_key_suffix(points.items[i].key, ".middlewares") ||
		    has_key_suffix(points.items[i].key, ".tls.options"))
			return errmsg_set(r->msg, ERR_INVALID,
					  "%s: lb cannot apply entryPoints.%.80s: add that to each "
					  "router, and remove it here",
					  r->name, points.items[i].key);
	for (const struct yaml *top = root->first; top; top = top->next)
		is_known |= top->key.len && http_list_has(SLICE("http,tls,tcp,udp"), top->key.data);
	return is_known ? 0 :
			  errmsg_set(r->msg, ERR_INVALID,
				     "%s has no section http or tls: use Traefik's dynamic "
				     "configuration, in YAML",
				     r->name);
}

static const char *list_unread_sections(struct file_reader *r)
{
	struct strings seen = { 0 };
	const char *all = "";

	for (uint32_t i = 0; i < r->labels.count && seen.count < 8; i++) {
		struct slice rest = slice_of(r->labels.items[i].key), top = slice_cut(&rest, '.');
		struct slice second = slice_cut(&rest, '.');
		const char *section = arena_printf(r->scratch, "%.*s%s%.*s", SLICE_SHOWN(top),
						   second.len ? "." : "", SLICE_SHOWN(second));

		if (strings_have(&seen, section) || slice_has_prefix(top, "x-") ||
		    http_list_has(SLICE("http,tls,http.middlewares,http.serverstransports,"
					"tls.options"),
				  section))
			continue;
		seen = strings_with(r->scratch, &seen, section);
		all = arena_printf(r->arena, "%s%s%s", all, *all ? ", " : "", section);
	}
	return all;
}

static int read_file_labels(struct file_reader *r, struct slice text)
{
	struct yaml *root = NULL;

	if (text.len > TRAEFIK_FILE_BYTES_MAX)
		return errmsg_set(r->msg, ERR_LIMIT, "%s has more than 256 KiB: divide it",
				  r->name);
	int err = yaml_parse(r->scratch, r->name, text, &root, r->msg);

	if (err > 0)
		return errmsg_set(r->msg, ERR_INVALID,
				  "%s:%d: a second document begins: give it a config of its own",
				  r->name, err);
	if (err < 0 || yaml_is_null(root))
		return err;
	if (root->type == YAML_MAP && flatten_file(r, root) < 0)
		return ERR_LIMIT;
	traefik_labels_sort(&r->labels);
	for (struct label *l = r->labels.items; l && l < r->labels.items + r->labels.count; l++)
		if (has_key_suffix(l->key, ".middlewares"))
			l->value = qualify_file_names(r->scratch, l->value);
	return check_file_sections(r, root);
}

int traefik_file_share(struct arena *a, const char *name, struct slice text,
		       struct traefik_shared *shared, const char **unread, struct errmsg *msg)
{
	struct arena scratch;
	struct file_reader r = { .arena = a, .scratch = &scratch, .name = name, .msg = msg };

	arena_init(&scratch);
	int err = read_file_labels(&r, text);

	if (err == 0) {
		traefik_labels_define(a, &r.labels, arena_printf(a, "config %s", name), 1, shared);
		*unread = list_unread_sections(&r);
	}
	arena_done(&scratch);
	return err;
}
