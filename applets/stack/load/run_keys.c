/* Loads the keys that become options of model/run.h. As in Compose, an empty text, a zero and false
 * leave the engine's default. */
#include <string.h>

#include "applets/lib/flags/profile.h"
#include "applets/lib/flags/run_keys.h"
#include "applets/stack/load/private.h"
#include "base/timefmt.h"

int run_keys_add(struct loader *l, const struct yaml *at, enum run_id id, const char *value)
{
	if (run_check(id, value, l->msg) < 0)
		return load_placed(l, ERR_INVALID, at);
	load_string(l, &l->run[id], value);
	return load_spend(l, at, strlen(value));
}

/* ---- items of lists ---- */

struct run_item {
	const char *source, *target, *permissions, *path, *amount;
};

#define ITEM(name_, member) { name_, value_text, offsetof(struct run_item, member), KEY_LOAD }

static const struct key device_keys[] = {
	ITEM("source", source),
	ITEM("target", target),
	ITEM("permissions", permissions),
	{ .name = NULL },
};

static const struct key disk_keys[] = {
	ITEM("path", path),
	ITEM("rate", amount),
	ITEM("weight", amount),
	{ .name = NULL },
};

static int load_long_device(struct loader *l, const struct yaml *item, const char **text)
{
	struct run_item d = { .target = "", .permissions = "" };
	int err = load_map(l, item, device_keys, &d);

	if (err < 0 || !d.source)
		return err < 0 ? err : load_fail(l, item, "a device needs \"source\"");
	*text = d.source;
	if (*d.target && strcmp(d.source, d.target) != 0)
		*text = arena_printf(l->arena, "%s:%s", *text, d.target);
	if (*d.permissions && *d.source == '/')
		*text = arena_printf(l->arena, "%s:%s", *text, d.permissions);
	return 0;
}

static int load_disk_limit(struct loader *l, const struct yaml *item, const char **text)
{
	struct run_item d = { .path = "", .amount = "" };
	int err = load_map(l, item, disk_keys, &d);

	*text = arena_printf(l->arena, "%s:%s", d.path, d.amount);
	return err;
}

/* Replaces the path of a seccomp profile with the profile. */
static int load_seccomp_file(struct loader *l, const struct yaml *item, const char **text)
{
	const char *path = files_path(l, l->source->dir, run_profile_path(*text));
	struct buf content;
	int err;

	buf_init(&content, PROFILE_BYTES_MAX);
	err = files_read(l, item, path, &content);
	if (err == 0 && profile_option(l->arena, path, buf_slice(&content), text, l->msg) < 0)
		err = load_placed(l, ERR_INVALID, item);
	buf_done(&content);
	return err;
}

static int load_run_item(struct loader *l, const struct yaml *item, enum run_id id)
{
	enum run_kind kind = run_options[id].kind;
	const char *text = "";
	int err;

	if (kind == RUN_AS_RATE || kind == RUN_AS_WEIGHT)
		err = load_disk_limit(l, item, &text);
	else if (kind == RUN_AS_DEVICE && item->type == YAML_MAP)
		err = load_long_device(l, item, &text);
	else
		err = value_text(l, item, (void *)&text);
	if (err == 0 && kind == RUN_AS_SECURITY && run_profile_path(text).len)
		err = load_seccomp_file(l, item, &text);
	return err < 0 ? err : run_keys_add(l, item, id, text);
}

/* ---- keys ---- */

static int load_run_pairs(struct loader *l, const struct yaml *value, enum run_id id)
{
	struct labels pairs;
	int err = value_labels(l, value, &pairs);

	for (uint32_t i = 0; i < pairs.count && err == 0; i++)
		err = run_keys_add(
			l, value, id,
			arena_printf(l->arena, "%s=%s", pairs.items[i].key, pairs.items[i].value));
	return err;
}

/* Returns true if a label may keep the file's spelling, such as 64m, for that many bytes. */
static bool is_plain_size(struct slice text, int64_t bytes)
{
	int64_t parsed;

	return size_parse(text, &parsed) == 0 && parsed == bytes;
}

static int load_run_scalar(struct loader *l, const struct yaml *value, enum run_id id)
{
	enum run_kind kind = run_options[id].kind;
	const char *text = "";
	int64_t number = 0;
	int is_set = 0, err;

	if (kind == RUN_AS_FLAG) {
		err = value_bool(l, value, &is_set);
		text = is_set ? "true" : "";
	} else if (kind == RUN_AS_NUMBER || kind == RUN_AS_SIZE) {
		err = (kind == RUN_AS_SIZE ? value_size : value_integer)(l, value, &number);
		if (number)
			text = arena_printf(l->arena, "%lld", (long long)number);
		if (number && kind == RUN_AS_SIZE && is_plain_size(value->text, number))
			text = value->text.data;
	} else {
		err = id == RUN_PID && yaml_is_null(value) ? 0 :
							     value_text(l, value, (void *)&text);
	}
	if ((id == RUN_PID || id == RUN_IPC) && shares_is_reference(value))
		return err;
	return err < 0 || !*text ? err : run_keys_add(l, value, id, text);
}

/* Loads a umask. Like Compose, it reads "027" as octal; 0 is a valid mask. The higher bits are
 * dropped, as the kernel ignores them. */
static int load_run_mask(struct loader *l, const struct yaml *value, enum run_id id)
{
	struct yaml plain = *value;
	uint64_t mask = 0;

	if (yaml_is_null(value))
		return 0;
	plain.plain = 1;
	if (value_count(l, &plain, &mask) < 0)
		return ERR_INVALID;
	return run_keys_add(l, value, id, arena_printf(l->arena, "%04jo", mask & RUN_MASK_MAX));
}

int run_keys_load(struct loader *l, const struct yaml *value, void *to)
{
	enum run_id id = run_keys_option(l->arena, value->key);
	enum run_kind kind = run_options[id].kind;
	int err;

	(void)to;
	if (kind == RUN_AS_MASK)
		return load_run_mask(l, value, id);
	if (kind < RUN_AS_PAIR)
		return load_run_scalar(l, value, id);
	if (kind == RUN_AS_PAIR)
		return load_run_pairs(l, value, id);
	if (kind == RUN_AS_TMPFS && value->type == YAML_SCALAR)
		return load_run_item(l, value, id);
	err = load_check_list(l, value);
	for (const struct yaml *item = value->first; item && err == 0; item = item->next)
		err = load_run_item(l, item, id);
	return err;
}

static const struct key blkio_keys[] = {
	{ "device_read_bps device_read_iops device_write_bps device_write_iops weight "
	  "weight_device",
	  run_keys_load, 0, KEY_LOAD },
	{ .name = NULL },
};

int run_keys_load_blkio(struct loader *l, const struct yaml *value, void *to)
{
	return load_map(l, value, blkio_keys, to);
}

/* ---- GPUs ---- */

struct gpus_draft {
	const char *driver, *count;
	struct strings ids, capabilities;
	struct labels options;
};

#define GPUS(name_, load_, member) { name_, load_, offsetof(struct gpus_draft, member), KEY_LOAD }

static const struct key gpus_keys[] = {
	GPUS("capabilities", value_strings, capabilities),
	GPUS("count", value_text, count),
	GPUS("device_ids", value_strings, ids),
	GPUS("driver", value_text, driver),
	GPUS("options", value_labels, options),
	{ .name = NULL },
};

/* Appends a field. Returns false if its value has a comma, and so would be read as several
 * fields. */
static bool add_gpus_field(struct buf *text, const char *name, const char *value)
{
	buf_printf(text, "%s%s=%s", text->len ? "," : "", name, value);
	return !strchr(value, ',');
}

static int load_gpus_item(struct loader *l, const struct yaml *item, int is_reservation)
{
	struct gpus_draft d = { .driver = "" };
	int err = load_map(l, item, gpus_keys, &d), is_plain = 1;
	struct buf text;

	if (err < 0)
		return err;
	if (is_reservation && !yaml_get(item, "capabilities"))
		return load_fail(l, item, "a device needs \"capabilities\", such as [gpu]");
	if (d.count && d.ids.count)
		return load_fail(l, item, "has both \"count\" and \"device_ids\"");
	if (!is_reservation && !strings_have(&d.capabilities, "gpu"))
		load_string(l, &d.capabilities, "gpu");
	buf_init(&text, STACK_TEXT_MAX);
	if (*d.driver)
		is_plain &= add_gpus_field(&text, "driver", d.driver);
	if (!d.ids.count)
		is_plain &= add_gpus_field(&text, "count", d.count ? d.count : "all");
	for (uint32_t i = 0; i < d.ids.count; i++)
		is_plain &= add_gpus_field(&text, "device", d.ids.items[i]);
	for (uint32_t i = 0; i < d.capabilities.count; i++)
		is_plain &= add_gpus_field(&text, "capability", d.capabilities.items[i]);
	for (uint32_t i = 0; i < d.options.count; i++)
		is_plain &= add_gpus_field(&text, "options",
					   arena_printf(l->arena, "%s=%s", d.options.items[i].key,
							d.options.items[i].value));
	err = is_plain ? run_keys_add(l, item, RUN_GPUS, arena_str(l->arena, buf_slice(&text))) :
			 load_fail(l, item, "a value has a comma: write a list of values");
	buf_done(&text);
	return err;
}

int run_keys_load_gpus(struct loader *l, const struct yaml *value, void *to)
{
	int is_reservation = !slice_is(value->key, "gpus"), err;

	(void)to;
	if (!is_reservation && value->type == YAML_SCALAR)
		return slice_is(value->text, "all") ? run_keys_add(l, value, RUN_GPUS, "all") :
						      load_fail(l, value, "must be all, or a list");
	err = load_check_list(l, value);
	for (const struct yaml *item = value->first; item && err == 0; item = item->next)
		err = load_gpus_item(l, item, is_reservation);
	return err;
}

/* ---- swap ---- */

int run_keys_load_swap(struct loader *l, const struct yaml *service, struct resources *r)
{
	const struct yaml *limit = yaml_get(service, "memswap_limit");
	const struct yaml *swappiness =
		load_is_compose(l) ? yaml_get(service, "mem_swappiness") : NULL;
	int64_t *values = arena_array(l->arena, 2, sizeof(*values));
	int64_t memory = r->limits ? r->limits->memory_bytes : 0;

	if (swappiness && (value_integer(l, swappiness, &values[0]) < 0 || values[0] < -1 ||
			   values[0] > SWAPPINESS_MAX))
		return load_fail(l, swappiness, "\"mem_swappiness\" must be 0 to 100");
	if (values[0] > 0)
		r->swappiness = &values[0];
	if (limit && slice_is(limit->text, "-1"))
		values[1] = -1;
	else if (limit && value_size(l, limit, &values[1]) < 0)
		return load_fail(l, limit, "\"memswap_limit\" must be a size such as 1g, or -1");
	if (values[1] > 0 && (!memory || values[1] < memory))
		return load_fail(l, limit,
				 "\"memswap_limit\" is the limit for memory and swap together: it "
				 "needs a \"mem_limit\" that is not larger");
	if (values[1] && memory) {
		values[1] -= values[1] > 0 ? memory : 0;
		r->swap_bytes = &values[1];
	}
	return 0;
}

void run_keys_finish(struct loader *l, struct labels *labels)
{
	for (enum run_id id = 0; id < RUN_IDS; id++) {
		if (l->run[id].count)
			*labels = run_set(l->arena, labels, id, &l->run[id]);
		l->run[id] = (struct strings){ NULL, 0 };
	}
}
