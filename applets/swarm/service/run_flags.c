/* Implements run_flags.h. An added value replaces the one with the same key (run_key). A value is
 * removed by its key or its whole text, and a device also by its path on the node. */
#include "applets/swarm/service/run_flags.h"
#include <string.h>

#include "applets/lib/flags/profile.h"
#include "base/timefmt.h"

int run_flags_read_files(struct cli *cli, struct service_flags *f, struct errmsg *msg)
{
	struct strings *all = &f->run[RUN_SECURITY].add;
	int err = 0;

	for (uint32_t i = 0; i < all->count && err == 0; i++) {
		const char *path = arena_str(cli->arena, run_profile_path(all->items[i]));
		struct buf content;

		if (!*path)
			continue;
		buf_init(&content, PROFILE_BYTES_MAX);
		err = cli->read_file(cli, path, PROFILE_BYTES_MAX, &content, msg);
		if (err == 0)
			err = profile_option(cli->arena, path, buf_slice(&content), &all->items[i],
					     msg);
		buf_done(&content);
	}
	return err < 0 ? errmsg_prefix(msg, err, "--security-opt") : 0;
}

static bool names_run_value(enum run_id id, const char *name, const char *value)
{
	struct run_device d;

	return strcmp(name, value) == 0 || slice_is(run_key(id, value), name) ||
	       (id == RUN_GPUS && strcmp(name, "all") == 0) ||
	       (id == RUN_DEVICE && run_parse_device(slice_of(value), &d) == 0 &&
		slice_is(d.source, name));
}

/* Removes the values that match `name`. With is_key, removes only the value that has the same key
 * as `name`. */
static void drop_run_values(enum run_id id, struct strings *all, const char *name, int is_key)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		if (is_key ? !slice_equal(run_key(id, name), run_key(id, all->items[i])) :
			     !names_run_value(id, name, all->items[i]))
			all->items[count++] = all->items[i];
	}
	all->count = count;
}

static int apply_run_flag(struct arena *a, enum run_id id, const struct run_flag *f,
			  struct labels *labels, struct errmsg *msg)
{
	const char *text = !f->flag ? f->text : f->flag == OPTION_YES ? "true" : "";
	struct strings all = { NULL, 0 }, add = f->add;

	if (!text && !add.count && !f->remove.count)
		return 0;
	if (!text)
		all = run_get(a, labels, id);
	else if (*text)
		add = strings_with(a, &add, text);
	for (uint32_t i = 0; i < f->remove.count; i++)
		drop_run_values(id, &all, f->remove.items[i], 0);
	for (uint32_t i = 0; i < add.count; i++) {
		if (run_check(id, add.items[i], msg) < 0)
			return errmsg_prefix(msg, ERR_INVALID, "--%s", run_options[id].name);
		drop_run_values(id, &all, add.items[i], 1);
		all = strings_with(a, &all, add.items[i]);
	}
	*labels = run_set(a, labels, id, &all);
	return 0;
}

/* Applies the value `text` of a swap flag to *to. NULL changes nothing, and "" removes the
 * setting. */
static int apply_swap_flag(struct arena *a, const char *text, int64_t max, int64_t **to)
{
	int64_t *value = arena_new(a, sizeof(*value));

	if (!text)
		return 0;
	*value = -1;
	*to = *text ? value : NULL;
	if (!*text || strcmp(text, "-1") == 0)
		return 0;
	return size_parse(slice_of(text), value) < 0 || *value > max ? ERR_INVALID : 0;
}

static int check_relabelled(const struct strings *added, const struct list *mounts,
			    struct errmsg *msg)
{
	for (uint32_t i = 0; i < added->count; i++) {
		struct slice target = run_key(RUN_RELABEL, added->items[i]);
		const struct mount *m = mounts->items;
		uint32_t k = 0;

		while (k < mounts->count && !(slice_is(slice_of(m[k].type), "bind") &&
					      slice_equal(slice_of(m[k].target), target)))
			k++;
		if (k == mounts->count)
			return errmsg_set(msg, ERR_INVALID,
					  "--relabel: no bind mount has the target %.*s",
					  SLICE_SHOWN(target));
	}
	return 0;
}

int run_flags_apply(struct arena *a, const struct service_flags *f, struct task_spec *t,
		    struct errmsg *msg)
{
	struct resources *r;

	for (enum run_id id = 0; id < RUN_IDS; id++) {
		if (apply_run_flag(a, id, &f->run[id], &t->container_spec->labels, msg) < 0)
			return ERR_INVALID;
	}
	if (check_relabelled(&f->run[RUN_RELABEL].add, &t->container_spec->mounts, msg) < 0)
		return ERR_INVALID;
	if (!f->memory_swap && !f->memory_swappiness)
		return 0;
	r = arena_new(a, sizeof(*r));
	if (t->resources)
		*r = *t->resources;
	t->resources = r;
	if (apply_swap_flag(a, f->memory_swap, INT64_MAX, &r->swap_bytes) < 0)
		return errmsg_set(msg, ERR_INVALID, "--memory-swap: must be a size, or -1");
	if (apply_swap_flag(a, f->memory_swappiness, SWAPPINESS_MAX, &r->swappiness) < 0)
		return errmsg_set(msg, ERR_INVALID, "--memory-swappiness: must be 0 to 100");
	return 0;
}

void run_flags_print(struct arena *a, const struct task_spec *t, struct buf *out)
{
	const struct resources *r = t->resources;
	const char *title = "Container options:\n";

	for (enum run_id id = 0; id < RUN_IDS && t->container_spec; id++) {
		const struct strings all = run_get(a, &t->container_spec->labels, id);

		for (uint32_t i = 0; i < all.count; i++, title = "")
			buf_printf(out, "%s %s:\t%.200s%s\n", title, run_options[id].name,
				   all.items[i], strlen(all.items[i]) > 200 ? "..." : "");
	}
	if (r && r->swap_bytes) {
		buf_printf(out, "%s memory-swap:\t%lld\n", title, (long long)*r->swap_bytes);
		title = "";
	}
	if (r && r->swappiness)
		buf_printf(out, "%s memory-swappiness:\t%lld\n", title, (long long)*r->swappiness);
}
