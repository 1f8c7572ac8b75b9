/* Implements run.h. The checks refuse what no engine would accept, so that the command fails
 * instead of each task. Whatever depends on the node is left to its engine. */
#include "applets/lib/model/run.h"
#include <string.h>
#include "base/timefmt.h"
#include "base/typos.h"

enum { LIST_BYTES_MAX = 4 << 20 }; /* more than a request to the API may have */

#define OF_FLAG(id, name, member, help)		      { name, member, "", RUN_AS_FLAG },
#define OF_ONE(id, name, kind, member, choices, help) { name, member, choices, RUN_AS_##kind },
#define OF_MANY(id, name, kind, member, help)	      { name, member, "", RUN_AS_##kind },

const struct run_option run_options[RUN_IDS] = { RUN_OPTIONS(OF_FLAG, OF_ONE, OF_MANY) };

static bool is_made_of(struct slice text, const char *letters)
{
	for (size_t i = 0; i < text.len; i++) {
		if (!strchr(letters, text.data[i]))
			return false;
	}
	return text.len > 0;
}

static bool is_among_words(struct slice word, const char *words)
{
	for (struct slice rest = slice_of(words); rest.len;) {
		if (slice_equal(slice_cut(&rest, ' '), word))
			return true;
	}
	return false;
}

/* Returns the length of the text in front of the last colon; without a colon, of the whole text. */
static size_t before_last_colon(struct slice text)
{
	for (size_t i = text.len; i > 0; i--) {
		if (text.data[i - 1] == ':')
			return i - 1;
	}
	return text.len;
}

/* ---- values ---- */

int run_parse_mask(struct slice value, int64_t *out)
{
	int64_t mask = 0;

	if (!is_made_of(value, "01234567"))
		return ERR_INVALID;
	for (size_t i = 0; i < value.len; i++) {
		mask = 8 * mask + (value.data[i] - '0');
		if (mask > RUN_MASK_MAX)
			return ERR_INVALID;
	}
	*out = mask;
	return 0;
}

static bool is_cdi_name(struct slice name)
{
	struct slice kind = slice_cut(&name, '='), vendor = slice_cut(&kind, '/');

	return vendor.len && kind.len && name.len;
}

int run_parse_device(struct slice value, struct run_device *out)
{
	struct run_device d = { value, value, SLICE("rwm"), !slice_has_prefix(value, "/") };
	size_t n = before_last_colon(value);

	if (d.is_cdi) {
		*out = d;
		return is_cdi_name(value) ? 0 : ERR_INVALID;
	}
	if (n < value.len && is_made_of(slice_skip(value, n + 1), "rwm")) {
		d.permissions = slice_skip(value, n + 1);
		d.source.len = d.target.len = n;
	}
	n = before_last_colon(d.source);
	if (n < d.source.len && slice_has_prefix(slice_skip(d.source, n), ":/")) {
		d.target = slice_skip(d.source, n + 1);
		d.source.len = n;
	}
	for (size_t i = 0; i < d.source.len; i++) { /* refuse an empty part, or a third path */
		if (d.source.data[i] == ':' &&
		    (i + 1 == d.source.len || d.source.data[i + 1] == '/'))
			return ERR_INVALID;
	}
	*out = d;
	return d.permissions.len <= 3 ? 0 : ERR_INVALID;
}

/* Cuts off a field of CSV, which may stand in quotes. */
static struct slice cut_gpus_field(struct slice *rest)
{
	struct slice field;

	if (!slice_has_prefix(*rest, "\""))
		return slice_cut(rest, ',');
	*rest = slice_skip(*rest, 1);
	field = slice_cut(rest, '"');
	return rest->data && !slice_cut(rest, ',').len ? field : SLICE("");
}

static int read_gpus_field(struct arena *a, struct slice key, struct slice value,
			   struct run_gpus *g)
{
	int is_id = slice_is(key, "device");

	if (slice_is(key, "driver")) {
		g->driver = arena_str(a, value);
		return 1;
	}
	if (slice_is(key, "count")) {
		g->count = -1;
		return slice_is(value, "all") ||
		       (slice_to_i64(value, &g->count) == 0 && g->count >= -1);
	}
	if (!is_id && !is_among_words(key, "options capability capabilities"))
		return 0;
	do {
		struct slice item = slice_cut(&value, ',');
		struct strings *list = is_id ? &g->ids : &g->capabilities;

		if (!item.len || list->count + g->options.count >= UINT8_MAX)
			return 0;
		if (slice_is(key, "options")) {
			const char *name = arena_str(a, slice_cut(&item, '='));

			g->options = labels_with(a, &g->options, name, arena_str(a, item));
		} else {
			*list = strings_with(a, list, arena_str(a, item));
		}
	} while (value.data);
	return 1;
}

int run_parse_gpus(struct arena *a, struct slice value, struct run_gpus *out)
{
	struct run_gpus g = { .driver = "" };
	int has_count = 0, is_exact = 0;

	do {
		struct slice field = cut_gpus_field(&value), key = slice_cut(&field, '=');

		if (!field.data) {
			field = key;
			key = SLICE("count");
		}
		if ((has_count && slice_is(key, "count")) || !read_gpus_field(a, key, field, &g))
			return ERR_INVALID;
		has_count |= slice_is(key, "count");
		is_exact |= slice_is(key, "capability");
	} while (value.data);
	if (g.count && g.ids.count)
		return ERR_INVALID;
	if (!has_count && !g.ids.count)
		g.count = 1;
	if (!is_exact && !strings_have(&g.capabilities, "gpu"))
		g.capabilities = strings_with(a, &g.capabilities, "gpu");
	*out = g;
	return 0;
}

int run_parse_ports(struct slice value, struct run_ports *out)
{
	struct slice last = slice_cut(&value, '/'), first = slice_cut(&last, '-');
	struct run_ports p = { .protocol = value.data ? value : SLICE("tcp") };

	if (slice_to_u64(first, UINT16_MAX, &p.first) < 0 ||
	    slice_to_u64(last.data ? last : first, UINT16_MAX, &p.last) < 0 || p.last < p.first ||
	    !is_among_words(p.protocol, "tcp udp sctp"))
		return ERR_INVALID;
	*out = p;
	return 0;
}

static bool is_device_rule(struct slice rule)
{
	struct slice type = slice_cut(&rule, ' '), minor = slice_cut(&rule, ' ');
	struct slice major = slice_cut(&minor, ':');

	return is_among_words(type, "a b c") && is_made_of(rule, "rwm") && rule.len <= 3 &&
	       (slice_is(major, "*") || is_made_of(major, "0123456789")) &&
	       (slice_is(minor, "*") || is_made_of(minor, "0123456789"));
}

struct slice run_profile_path(const char *value)
{
	struct slice text = slice_of(value);

	if (!slice_has_prefix(text, "seccomp=") && !slice_has_prefix(text, "seccomp:"))
		return SLICE("");
	text = slice_after(text, "seccomp=");
	return is_among_words(text, "unconfined builtin") || slice_has_prefix(text, "{") ?
		       SLICE("") :
		       text;
}

static bool is_security_option(const char *value)
{
	size_t n = strcspn(value, "=:");

	if (!value[n])
		return is_among_words(slice_of(value),
				      "no-new-privileges writable-cgroups disable");
	return n && value[n + 1] && !run_profile_path(value).len;
}

static bool is_platform_name(struct slice text)
{
	for (int i = 0; i < 3 && text.data; i++) {
		if (!is_made_of(slice_cut(&text, '/'), "abcdefghijklmnopqrstuvwxyz0123456789_-."))
			return false;
	}
	return !text.data;
}

struct slice run_key(enum run_id id, const char *value)
{
	enum run_kind kind = run_options[id].kind;
	struct slice text = slice_of(value);
	struct run_device device;

	if (kind == RUN_AS_PAIR || kind == RUN_AS_TMPFS)
		return slice_cut(&text, kind == RUN_AS_PAIR ? '=' : ':');
	if (kind >= RUN_AS_RELABEL && kind <= RUN_AS_WEIGHT)
		return (struct slice){ value, before_last_colon(text) };
	if (kind == RUN_AS_DEVICE && run_parse_device(text, &device) == 0)
		return device.target;
	if (kind == RUN_AS_SECURITY && !slice_has_prefix(text, "label"))
		text.len = strcspn(value, "=:");
	return text;
}

struct slice run_detail(enum run_id id, const char *value)
{
	const char *end = value + run_key(id, value).len;

	return slice_of(*end ? end + 1 : end);
}

/* Returns a description of the expected value, or NULL if the value is valid. */
static const char *find_wanted_form(struct arena *a, enum run_id id, const char *value)
{
	const struct run_option *o = &run_options[id];
	struct slice text = slice_of(value), detail = run_detail(id, value);
	int is_path = *value == '/';
	int64_t n = 0;

	switch (o->kind) {
	case RUN_AS_FLAG:
		return is_among_words(text, "true false") ? NULL : "true or false";
	case RUN_AS_TEXT:
		if (*o->choices && !is_among_words(text, o->choices))
			return arena_printf(a, "one of: %s", o->choices);
		return text.len ? NULL : "a name";
	case RUN_AS_NUMBER:
		return slice_to_i64(text, &n) == 0 && n >= -1 ? NULL : "a number";
	case RUN_AS_SIZE:
		return size_parse(text, &n) == 0 ? NULL : "a size such as 64m";
	case RUN_AS_MASK:
		return run_parse_mask(text, &n) == 0 ? NULL : "an octal mask such as 027";
	case RUN_AS_PLATFORM:
		return is_platform_name(text) ? NULL : "a platform such as linux/arm64";
	case RUN_AS_PAIR:
		return run_key(id, value).len ? NULL : "KEY=VALUE";
	case RUN_AS_TMPFS:
		return is_path ? NULL : "an absolute path, as in /run or /run:size=64m,exec";
	case RUN_AS_RELABEL:
		return is_path && is_among_words(detail, "z Z") ? NULL : "TARGET:z or TARGET:Z";
	case RUN_AS_RATE:
		return is_path && size_parse(detail, &n) == 0 ? NULL : "as in /dev/sda:10m";
	case RUN_AS_WEIGHT:
		return is_path && slice_to_u64(detail, 1000, &(uint64_t){ 0 }) == 0 ?
			       NULL :
			       "as in /dev/sda:300";
	case RUN_AS_DEVICE:
		return run_parse_device(text, &(struct run_device){ 0 }) == 0 ?
			       NULL :
			       "/PATH[:/TARGET][:rwm], or a CDI name such as vendor.com/gpu=0";
	case RUN_AS_RULE:
		return is_device_rule(text) ? NULL : "a rule such as \"c 189:* rwm\"";
	case RUN_AS_GPUS:
		return run_parse_gpus(a, text, &(struct run_gpus){ 0 }) == 0 ?
			       NULL :
			       "all, a number, or as in driver=nvidia,device=0 (with a count or "
			       "devices)";
	case RUN_AS_SECURITY:
		return is_security_option(value) ? NULL :
						   "an option such as no-new-privileges, "
						   "apparmor=NAME or seccomp={JSON}";
	case RUN_AS_PORTS:
		break;
	}
	return run_parse_ports(text, &(struct run_ports){ 0 }) == 0 ? NULL :
								      "as in 80 or 5000-5009/udp";
}

int run_check(enum run_id id, const char *value, struct errmsg *msg)
{
	const char *wanted;
	struct arena a;
	int err = 0;

	arena_init(&a);
	wanted = find_wanted_form(&a, id, value);
	if (wanted)
		err = errmsg_set(msg, ERR_INVALID, "\"%.*s\" is not %s",
				 SLICE_SHOWN(slice_of(value)), wanted);
	arena_done(&a);
	return err;
}

/* ---- labels ---- */

static int read_run_label(struct arena *a, enum run_id id, const char *text, struct strings *out,
			  struct errmsg *msg)
{
	const struct json *list = NULL;
	struct strings all = { NULL, 0 };
	int is_list = run_options[id].kind >= RUN_AS_PAIR && *text == '[';

	if (!is_list)
		all = strings_with(a, &all, text);
	else if (json_parse(a, slice_of(text), &list, NULL) == 0 &&
		 json_count(list) <= MODEL_LIST_MAX)
		all.items = arena_array(a, json_count(list) + 1, sizeof(*all.items));
	else
		return errmsg_set(msg, ERR_INVALID, "must be a JSON list of at most %d texts",
				  MODEL_LIST_MAX);
	for (const struct json *item = json_first(list); item; item = json_next(item))
		all.items[all.count++] = arena_str(a, json_string(item));
	for (uint32_t i = 0; i < all.count; i++) {
		if (run_check(id, all.items[i], msg) < 0)
			return ERR_INVALID;
	}
	*out = all;
	return 0;
}

static const char *run_label_of(struct arena *a, enum run_id id)
{
	return arena_printf(a, RUN_PREFIX "%s", run_options[id].name);
}

struct strings run_get(struct arena *a, const struct labels *labels, enum run_id id)
{
	const char *text = run_is_used(labels) ? labels_get(labels, run_label_of(a, id)) : NULL;
	struct strings all = { NULL, 0 };

	if (text) /* an invalid label leaves the list empty */
		(void)read_run_label(a, id, text, &all, NULL);
	return all;
}

struct labels run_set(struct arena *a, const struct labels *labels, enum run_id id,
		      const struct strings *values)
{
	struct json_writer w;
	const char *text;
	struct buf list;

	if (!values->count)
		return labels_without(a, labels, run_label_of(a, id));
	if (run_options[id].kind < RUN_AS_PAIR || (values->count == 1 && *values->items[0] != '['))
		return labels_with(a, labels, run_label_of(a, id), values->items[0]);
	buf_init(&list, LIST_BYTES_MAX);
	json_begin(&w, &list);
	json_write_strings(&w, values->items, values->count);
	/* if the buffer overflows, the API refuses the text */
	text = arena_str(a, buf_slice(&list));
	buf_done(&list);
	return labels_with(a, labels, run_label_of(a, id), text);
}

bool run_is_used(const struct labels *labels)
{
	for (uint32_t i = 0; i < labels->count; i++) {
		if (strncmp(labels->items[i].key, RUN_PREFIX, strlen(RUN_PREFIX)) == 0)
			return true;
	}
	return false;
}

int run_check_label(const char *key, const char *value, struct errmsg *msg)
{
	struct typos meant = { .typed = slice_of(key + strlen(RUN_PREFIX)) };
	enum run_id id = 0;
	struct arena a;
	int err;

	while (id < RUN_IDS && !slice_is(meant.typed, run_options[id].name))
		typos_offer(&meant, slice_of(run_options[id++].name));
	if (id == RUN_IDS && meant.nearest.len)
		return errmsg_set(msg, ERR_INVALID, "unknown label %s (did you mean %s%.*s?)", key,
				  RUN_PREFIX, SLICE_ARGS(meant.nearest));
	if (id == RUN_IDS)
		return errmsg_set(msg, ERR_INVALID,
				  "unknown label %.*s: it must end with an option of 'swarmbox "
				  "service create' that Docker's services lack, such as device",
				  SLICE_SHOWN(slice_of(key)));
	arena_init(&a);
	err = read_run_label(&a, id, value, &(struct strings){ NULL, 0 }, msg);
	arena_done(&a);
	return err < 0 ? errmsg_prefix(msg, err, "label %s", key) : 0;
}
