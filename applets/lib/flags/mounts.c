/* See mounts.h. Source of the short form: docker/cli cli/compose/loader/volume.go. */
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/lib/flags/mounts.h"
#include "base/timefmt.h"

enum { OPTIONS_MAX = 1 << 20 };	/* bytes of one kind of options: the labels of a volume */
enum { SHORT_OPTIONS_MAX = 128 };	/* bytes: room for each option of the short form */

const char *const mounts_types[] = { "volume", "bind", "tmpfs", NULL };

static int name_index(const char *const *names, struct slice text)
{
	for (int i = 0; names[i]; i++)
		if (slice_is(text, names[i]))
			return i;
	return -1;
}

static int is_propagation(struct slice text)
{
	static const char *const all[] = {
		"private", "rprivate", "shared", "rshared", "slave", "rslave", NULL,
	};

	return name_index(all, text) >= 0;
}

/* ---- the short form ------------------------------------------------------------ */

static void set_short_options(struct arena *a, struct slice rest, struct mount_draft *d,
			struct strings *ignored)
{
	while (rest.data) {
		struct slice option = slice_cut(&rest, ',');

		if (slice_is(option, "ro"))
			d->read_only = 1;
		else if (slice_is(option, "rw"))
			d->read_only = 0;
		else if (slice_is(option, "nocopy"))
			d->no_copy = 1;
		else if (slice_is_nocase(option, "z"))
			d->relabel = arena_str(a, option);
		else if (is_propagation(option))
			d->propagation = arena_str(a, option);
		else if (option.len)
			*ignored = strings_with(a, ignored, arena_str(a, option));
	}
}

int mounts_parse(struct arena *a, struct slice text, struct mount_draft *out,
		 struct strings *ignored, struct errmsg *msg)
{
	struct slice rest = text, first = slice_cut(&rest, ':'), second = slice_cut(&rest, ':');
	int is_path = first.len && memchr("./~", first.data[0], 3) != NULL;

	*out = (struct mount_draft){ .type = second.data && is_path ? MOUNT_BIND : MOUNT_VOLUME };
	*ignored = (struct strings){ NULL, 0 };
	if (first.len == 0 || (second.data && second.len == 0) || (rest.data && rest.len == 0))
		return errmsg_set(msg, ERR_INVALID,
			"invalid volume \"%.*s\": empty section between colons", SLICE_SHOWN(text));
	if (rest.data && slice_find(rest, ':') < rest.len)
		return errmsg_set(msg, ERR_INVALID, "invalid volume \"%.*s\": too many colons",
			SLICE_SHOWN(text));
	if (rest.len > SHORT_OPTIONS_MAX)
		return errmsg_set(msg, ERR_INVALID, "invalid volume \"%.*s\": too many options",
			SLICE_SHOWN(text));
	if (second.data)
		out->source = arena_str(a, first);
	out->target = arena_str(a, second.data ? second : first);
	set_short_options(a, rest, out, ignored);
	return 0;
}

/* ---- --mount ------------------------------------------------------------------- */

/* A field without a value is a yes. */
static int parse_truth(const char *value, int *out, struct errmsg *msg)
{
	static const char *const words[] = { "false", "0", "", "true", "1", NULL };
	int i = name_index(words, slice_of(value));

	*out = i >= 2;
	return i >= 0 ? 0 : errmsg_set(msg, ERR_INVALID, "\"%.*s\" is not true or false",
		SLICE_SHOWN(slice_of(value)));
}

static int parse_octal(const char *text, uint64_t *out, struct errmsg *msg)
{
	size_t n = strspn(text, "01234567");

	*out = 0;
	if (n == 0 || n > 5 || text[n])
		return errmsg_set(msg, ERR_INVALID, "tmpfs-mode is not an octal number");
	for (; *text; text++)
		*out = *out * 8 + (uint64_t)(*text - '0');
	return 0;
}

/* Fields that take a text as it is. */
static const struct {
	const char *name;
	size_t offset;
} texts[] = {
	{ "source", offsetof(struct mount_draft, source) },
	{ "src", offsetof(struct mount_draft, source) },
	{ "target", offsetof(struct mount_draft, target) },
	{ "destination", offsetof(struct mount_draft, target) },
	{ "dst", offsetof(struct mount_draft, target) },
	{ "consistency", offsetof(struct mount_draft, consistency) },
	{ "bind-propagation", offsetof(struct mount_draft, propagation) },
	{ "volume-subpath", offsetof(struct mount_draft, subpath) },
	{ "volume-driver", offsetof(struct mount_draft, driver) },
};

static int set_mount_field(struct arena *a, struct mount_draft *d, const char *key,
			   const char *value, struct errmsg *msg)
{
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		if (strcmp(key, texts[i].name) == 0) {
			*(const char **)(void *)((char *)d + texts[i].offset) = value;
			return 0;
		}
	if (strcmp(key, "readonly") == 0 || strcmp(key, "ro") == 0)
		return parse_truth(value, &d->read_only, msg);
	if (strcmp(key, "bind-nonrecursive") == 0)
		return parse_truth(value, &d->non_recursive, msg);
	if (strcmp(key, "volume-nocopy") == 0)
		return parse_truth(value, &d->no_copy, msg);
	if (strcmp(key, "volume-slot") == 0)
		return parse_truth(value, &d->of_slot, msg);
	if (strcmp(key, "tmpfs-mode") == 0)
		return parse_octal(value, &d->tmpfs_mode, msg);
	if (strcmp(key, "tmpfs-size") == 0) {
		if (size_parse(slice_of(value), &d->tmpfs_size) < 0)
			return errmsg_set(msg, ERR_INVALID, "tmpfs-size is not a size such as 64m");
	} else if (strcmp(key, "type") == 0) {
		d->type = name_index(mounts_types, slice_of(value));
		if (d->type < 0)
			return errmsg_set(msg, ERR_INVALID,
				"the type is not volume, bind or tmpfs");
	} else if (strcmp(key, "volume-label") == 0 || strcmp(key, "volume-opt") == 0) {
		struct labels *to = key[7] == 'l' ? &d->labels : &d->driver_options;
		const char *name = words_key(a, value, &value);

		*to = labels_with(a, to, name, value);
	} else {
		return errmsg_set(msg, ERR_INVALID, "unknown field \"%.*s\"",
			SLICE_SHOWN(slice_of(key)));
	}
	return 0;
}

int mounts_parse_flag(struct arena *a, const char *text, struct mount *out, struct errmsg *msg)
{
	struct mount_draft d = { .type = MOUNT_VOLUME };
	struct strings fields;
	int err = words_csv(a, text, &fields, msg);

	for (uint32_t i = 0; err == 0 && i < fields.count; i++) {
		const char *value, *key = words_key(a, fields.items[i], &value);

		err = set_mount_field(a, &d, key, value, msg);
	}
	if (err == 0 && d.type == MOUNT_BIND && d.source && d.source[0] != '/')
		err = errmsg_set(msg, ERR_INVALID,
			"the source of a bind mount must be an absolute path");
	if (err == 0)
		err = mounts_finish(a, &d, out, msg);
	return err < 0 ? errmsg_prefix(msg, err, "\"%.*s\"", SLICE_SHOWN(slice_of(text))) : 0;
}

/* ---- what the API gets --------------------------------------------------------- */

/* Sets *to to the JSON of the options; without a table, they are a string. */
static int write_options(struct arena *a, const struct table *table, const void *options,
			 struct slice *to, struct errmsg *msg)
{
	struct json_writer w;
	struct buf out;
	int err = 0;

	buf_init(&out, OPTIONS_MAX);
	json_begin(&w, &out);
	if (table)
		model_encode(&w, table, MODEL_API, options);
	else
		json_write_str(&w, options);
	if (out.failed)
		err = errmsg_set(msg, ERR_LIMIT, "a mount's options have more than %d bytes",
			OPTIONS_MAX);
	else
		*to = arena_copy(a, buf_slice(&out));
	buf_done(&out);
	return err;
}

void mounts_set_bind_options(struct arena *a, struct mount *m, const struct bind_options *o)
{
	m->bind_options = model_copy(a, &bind_options_table, o);
	/* A checked propagation is short. */
	(void)write_options(a, &bind_options_table, o, &m->bind_options_text, NULL);
}

static int set_mount_options(struct arena *a, const struct mount_draft *d, struct mount *m,
			     struct errmsg *msg)
{
	struct bind_options bind = { .propagation = d->propagation,
				     .non_recursive = d->non_recursive,
				     .read_only_non_recursive = d->read_only_top,
				     .read_only_force_recursive = d->read_only_all };
	struct tmpfs_options tmpfs = { .size_bytes = d->tmpfs_size, .mode = d->tmpfs_mode };
	struct driver_config driver = { d->driver, d->driver_options };
	struct volume_options volume = { d->no_copy, d->labels, d->subpath,
					 d->driver || d->driver_options.count ? &driver : NULL };

	if (d->type == MOUNT_BIND) {
		mounts_set_bind_options(a, m, &bind);
		return 0;
	}
	if (d->type == MOUNT_TMPFS) {
		m->tmpfs_options = model_copy(a, &tmpfs_options_table, &tmpfs);
		return write_options(a, &tmpfs_options_table, &tmpfs, &m->tmpfs_options_text, msg);
	}
	m->volume_options = model_copy(a, &volume_options_table, &volume);
	return write_options(a, &volume_options_table, &volume, &m->volume_options_text, msg);
}

static int has_options(const struct mount_draft *d, int type)
{
	if (type == MOUNT_BIND)
		return d->propagation || d->non_recursive || d->read_only_top || d->read_only_all;
	if (type == MOUNT_TMPFS)
		return d->tmpfs_size || d->tmpfs_mode;
	return d->has_volume_options || d->no_copy || d->subpath || d->driver || d->labels.count ||
		d->driver_options.count;
}

static int check_draft(const struct mount_draft *d, struct errmsg *msg)
{
	if (!d->target || !*d->target)
		return errmsg_set(msg, ERR_INVALID, "a mount needs a target");
	for (int i = 0; mounts_types[i]; i++)
		if (i != d->type && has_options(d, i))
			return errmsg_set(msg, ERR_INVALID, "%s options are incompatible with type "
				"%s", mounts_types[i], mounts_types[d->type]);
	if (d->type == MOUNT_BIND && (!d->source || !*d->source))
		return errmsg_set(msg, ERR_INVALID, "a bind mount needs a source");
	if (d->of_slot && (d->type != MOUNT_VOLUME || !d->source || !*d->source))
		return errmsg_set(msg, ERR_INVALID, "only a named volume can belong to a slot");
	if (d->type == MOUNT_TMPFS && d->source)
		return errmsg_set(msg, ERR_INVALID, "a tmpfs has no source");
	if (d->propagation && !is_propagation(slice_of(d->propagation)))
		return errmsg_set(msg, ERR_INVALID, "\"%.*s\" is not a propagation: private, "
			"rprivate, shared, rshared, slave or rslave",
			SLICE_SHOWN(slice_of(d->propagation)));
	return 0;
}

int mounts_finish(struct arena *a, const struct mount_draft *d, struct mount *out,
		  struct errmsg *msg)
{
	int err = check_draft(d, msg);

	if (err < 0)
		return err;
	*out = (struct mount){
		.type = mounts_types[d->type], .source = d->source, .target = d->target,
		.read_only = d->read_only,
	};
	if (d->of_slot)
		out->source = arena_printf(a, "%s.{{" SLOT_TEMPLATE "}}", d->source);
	if (d->consistency) {
		err = write_options(a, NULL, d->consistency, &out->extra, msg);
		if (err < 0)
			return err;
		out->extra = slice_of(arena_printf(a, "\"Consistency\":%.*s",
						   SLICE_ARGS(out->extra)));
	}
	return has_options(d, d->type) ? set_mount_options(a, d, out, msg) : 0;
}
