/* Loads secrets and configs: those of the top level, with the content of their files, and the list
 * of a service. */
#include <stdlib.h>
#include <string.h>

#include "applets/lib/flags/payloads.h"
#include "applets/stack/load/private.h"
#include "base/mem.h"
#include "base/path.h"
#include "codec/base64.h"

static const char *const nouns[PAYLOAD_KINDS] = { "secret", "config" };

/* ---- the top level ------------------------------------------------------------- */

struct payload_draft {
	const char *name, *file, *environment, *content, *template_driver;
	struct labels labels;
	struct external external;
};

static int refuse_store(struct loader *l, const struct yaml *value, void *to)
{
	(void)to;
	return load_error(l, ERR_UNSUPPORTED, value, "the swarm stores its secrets itself");
}

#define KEY(name_, load_, member) \
	{ name_, load_, offsetof(struct payload_draft, member), KEY_LOAD }

static const struct key payload_keys[] = {
	KEY("name", value_text, name),
	KEY("file", value_text, file),
	KEY("environment", value_text, environment),
	KEY("content", value_text, content),	/* only configs */
	KEY("external", external_load, external),
	KEY("labels", value_labels, labels),
	KEY("template_driver", value_text, template_driver),
	{ "driver", refuse_store, 0, KEY_LOAD },
	{ "driver_opts", refuse_store, 0, KEY_LOAD },
	{ NULL },
};

const char *payloads_variable(struct loader *l, const struct yaml *name)
{
	const char *value = files_variable(l, arena_str(l->arena, name->text));

	if (value)
		return value;
	/* See keep_payload_variables. */
	return map_get(&l->variables, slice_of(arena_printf(l->arena, "%s=%.*s", name->file,
							    SLICE_ARGS(name->text))));
}

/* Reads the data from its one source, as base64. */
static int read_payload(struct loader *l, const struct yaml *node, enum payload_kind kind,
			const struct payload_draft *d, const char **data)
{
	size_t max = kind == PAYLOAD_SECRET ? SECRET_DATA_MAX : CONFIG_DATA_MAX;
	const char *inline_text = d->content, *from = d->file;
	struct buf bytes, text;
	int err = 0;

	if (d->environment) {
		from = d->environment;
		inline_text = payloads_variable(l, yaml_get(node, "environment"));
		if (!inline_text)
			return load_fail(l, node, "the environment has no variable %s", from);
	}
	buf_init(&bytes, max);
	buf_init(&text, 2 * max);
	if (inline_text)
		buf_add_str(&bytes, inline_text);
	else
		err = files_read(l, node, d->file, &bytes);
	if (err == 0 && bytes.failed)
		err = load_error(l, ERR_LIMIT, node, "has more than %zu bytes", max);
	else if (err == 0 && bytes.len == 0 && !load_is_compose(l))
		err = load_fail(l, node, "%s is empty", from ? from : "content");
	base64_encode(buf_slice(&bytes), &text);
	*data = load_copy(l, node, buf_slice(&text));
	if (bytes.len)
		mem_wipe(bytes.data, bytes.len);
	buf_done(&bytes);
	buf_done(&text);
	return err == 0 && !*data ? ERR_LIMIT : err;
}

static void set_templating(struct loader *l, struct payload_spec *spec, const char *driver)
{
	spec->templating = arena_new(l->arena, sizeof(*spec->templating));
	spec->templating->name = driver;
}

static int is_folder_payload(const struct payload_entry *entry)
{
	return entry->path && entry->file.kind == TAR_FOLDER;
}

static int load_payload(struct loader *l, const struct yaml *node, enum payload_kind kind,
			struct payload_entry *entry)
{
	struct payload_draft d = { .name = NULL };
	int err = load_map(l, node, payload_keys, &d);

	entry->unread = NULL;
	if (err < 0)
		return err;
	entry->external = d.external.set;
	entry->spec.name = external_name(l, node, &d.external, d.name);
	entry->spec.labels = load_stack_labels(l, &d.labels);
	if (!entry->spec.name)
		return ERR_INVALID;
	if (d.template_driver)
		set_templating(l, &entry->spec, d.template_driver);
	if (d.external.set)
		return 0;
	if (d.content && kind == PAYLOAD_SECRET)
		return load_fail(l, node, "a secret has no \"content\": use \"environment\" or "
				 "\"file\"");
	if (!d.file + !d.environment + !d.content != 2)
		return load_fail(l, node, "a %s needs one of \"file\", \"environment\"%s and "
				 "\"external\"", nouns[kind],
				 kind == PAYLOAD_CONFIG ? ", \"content\"" : "");
	if (d.file && l->source->look) {
		const char *path = files_path(l, l->source->dir, slice_of(d.file));

		if (l->source->look(l->source->context, path, &entry->file) == 0 &&
		    entry->file.kind != TAR_FIFO)
			entry->path = path;
	}
	if (is_folder_payload(entry))
		return 0;
	err = read_payload(l, node, kind, &d, &entry->spec.data);
	if (err < 0) {
		entry->unread = node;	/* the next service gets the error, too */
		return load_defer(l, err, NULL, NULL);
	}
	if (!*entry->spec.data) {
		entry->spec.data = STACK_EMPTY_TEMPLATE;
		set_templating(l, &entry->spec, "golang");
	}
	return err;
}

static int load_payloads(struct loader *l, const struct yaml *node, enum payload_kind kind)
{
	int err = 0;

	if (yaml_is_null(node))
		return 0;
	if (node->type != YAML_MAP)
		return load_fail(l, node, "must be a mapping");
	for (const struct yaml *child = node->first; child && err == 0; child = child->next) {
		struct payload_entry *entry = arena_new(l->arena, sizeof(*entry));

		entry->unread = child;
		map_set(&l->payload_specs[kind], child->key, entry);
		err = load_check_key(l, child);
		load_enter(l, child->key);
		if (err == 0 && !load_is_compose(l))
			err = load_payload(l, child, kind, entry);
		load_leave(l);
	}
	return err;
}

int secrets_load(struct loader *l, const struct yaml *node)
{
	return load_payloads(l, node, PAYLOAD_SECRET);
}

int configs_load(struct loader *l, const struct yaml *node)
{
	return load_payloads(l, node, PAYLOAD_CONFIG);
}

void payloads_finish(struct loader *l)
{
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++) {
		struct map *all = &l->payload_specs[kind];

		for (struct map_entry *e = map_first(all); e; e = map_next(e)) {
			const struct payload_entry *entry = e->value;
			struct stack_payload *to;

			if (entry->unread || is_folder_payload(entry))
				continue;
			to = load_item(l, &l->stack->payloads[kind], sizeof(*to));
			*to = (struct stack_payload){ entry->spec, entry->external, NULL,
						      entry->path != NULL, .path = entry->path };
		}
	}
}

/* ---- in a service ------------------------------------------------------------------ */

struct reference_draft {
	const char *source, *target, *uid, *gid;
	int64_t mode;	/* -1: the default */
};

#define REFERENCE(name_, load_, member) \
	{ name_, load_, offsetof(struct reference_draft, member), KEY_LOAD }

static const struct key reference_keys[] = {
	REFERENCE("source", value_text, source),
	REFERENCE("target", value_text, target),
	REFERENCE("uid", value_text, uid),
	REFERENCE("gid", value_text, gid),
	REFERENCE("mode", value_mode, mode),
	{ NULL },
};

static int attach_payload(struct loader *l, const struct yaml *item, enum payload_kind kind,
			  struct container_spec *c, struct strings *from_checkout)
{
	struct list *to = kind == PAYLOAD_SECRET ? &c->secrets : &c->configs;
	struct reference_draft d = { .mode = -1 };
	struct payload_entry *entry;
	int err = item->type == YAML_MAP ? load_map(l, item, reference_keys, &d) :
		value_text(l, item, (void *)&d.source);

	if (err < 0)
		return err;
	if (!d.source)
		return load_fail(l, item, "\"source\" is missing");
	entry = map_get(&l->payload_specs[kind], slice_of(d.source));
	if (!entry)
		return load_fail_undefined(l, item,
			arena_printf(l->arena, "undefined %s", nouns[kind]), slice_of(d.source),
			&l->payload_specs[kind]);
	err = entry->unread ? load_payload(l, entry->unread, kind, entry) : 0;
	if (err < 0)
		return err;
	if (is_folder_payload(entry))
		return mounts_add_folder(l, item, entry->path,
			path_clean(l->arena, kind == PAYLOAD_SECRET ? "/run/secrets" : "/",
				   slice_of(d.target ? d.target : d.source)), &c->mounts);
	/* Compose mounts the file itself. */
	if (entry->path && d.mode < 0 && !d.uid && !d.gid) {
		d.mode = entry->file.mode & 0777;
		d.uid = arena_printf(l->arena, "%u", entry->file.uid);
		d.gid = arena_printf(l->arena, "%u", entry->file.gid);
		*from_checkout = strings_with(l->arena, from_checkout,
					      d.target ? d.target : d.source);
	}
	*(struct payload_reference *)load_item(l, to, sizeof(struct payload_reference)) =
		payload_reference_new(l->arena, entry->spec.name, d.target ? d.target : d.source,
				      d.uid, d.gid, d.mode);
	return 0;
}

static int by_payload_name(const void *a, const void *b)
{
	const struct payload_reference *x = a, *y = b;
	int order = strcmp(x->name, y->name);

	return order ? order : strcmp(x->file->name, y->file->name);
}

int payloads_attach(struct loader *l, const struct yaml *node, enum payload_kind kind,
		    struct container_spec *c, struct stack_service *details)
{
	struct list *to = kind == PAYLOAD_SECRET ? &c->secrets : &c->configs;
	int err;

	if (!node || yaml_is_null(node))
		return 0;
	load_enter(l, node->key);
	err = load_check_list(l, node);
	for (const struct yaml *item = node->first; item && err == 0; item = item->next)
		err = attach_payload(l, item, kind, c, &details->from_checkout[kind]);
	if (err == 0 && to->count)
		qsort(to->items, to->count, sizeof(struct payload_reference), by_payload_name);
	load_leave(l);
	return err;
}
