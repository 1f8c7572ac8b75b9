/* Implements podman.h. */
#include "applets/lib/engine/podman.h"
#include <string.h>
#include "applets/lib/engine/container.h"
#include "applets/lib/engine/container_run.h"
#include "applets/lib/model/run.h"

/* Podman creates a bind's missing source only if its path is absolute. This prefix makes a path
 * relative: it leads from Podman's working directory to the root. Podman stores the path without
 * it. */
#define UP_TO_ROOT "../../../../../../../../../../../../../../../../../../../../../../../.."

/* ---- mounts ---- */

/* Returns "" for an error in the template, which fails the container's request later. */
static const char *expand_path(struct arena *a, const struct template_values *values,
			       const char *path)
{
	const char *text = path ? template_expand(a, values, path, NULL) : NULL;

	return text ? text : "";
}

/* Converts the mount to the short form "SOURCE:TARGET:OPTIONS", because Podman drops `option`
 * otherwise. Leaves the mount unchanged if a path has a colon, which the short form cannot
 * express. */
static void shorten_mount(struct arena *a, const struct template_values *values, struct mount *m,
			  const char *option)
{
	if (!m->target || strchr(expand_path(a, values, m->source), ':') ||
	    strchr(expand_path(a, values, m->target), ':'))
		return;
	m->type = PODMAN_SHORT_MOUNT;
	m->source = arena_printf(a, "%s:%s:%s,%s", m->source, m->target, m->read_only ? "ro" : "rw",
				 option);
}

/* Adapts a bind mount to Podman. With any BindOptions, Podman would leave out the mounts below the
 * source, so a recursive bind is converted to the short form. */
static void fit_bind(struct arena *a, const struct template_values *values, struct mount *m)
{
	const struct bind_options *o = m->bind_options;

	if (*expand_path(a, values, m->source) == '/' && !(o && o->create_mountpoint))
		m->source = arena_printf(a, UP_TO_ROOT "%s", m->source);
	if (o && !o->non_recursive)
		shorten_mount(a, values, m,
			      slice_of(o->propagation).len ? o->propagation : "rprivate");
}

/* Returns the mount as a value of RUN_TMPFS, or NULL. In TmpfsOptions, Podman would treat an absent
 * mode or size as 0. */
static const char *tmpfs_as_flag(struct arena *a, const struct template_values *values,
				 const struct mount *m)
{
	const struct tmpfs_options *o = m->tmpfs_options;
	const char *text = expand_path(a, values, m->target);

	if (*text != '/' || strpbrk(text, ":\n"))
		return NULL;
	text = arena_printf(a, "%s:%s", text, m->read_only ? "ro" : "rw");
	if (o && o->size_bytes)
		text = arena_printf(a, "%s,size=%jd", text, o->size_bytes);
	return o && o->mode ? arena_printf(a, "%s,mode=%jo", text, o->mode) : text;
}

/* Adds the option notmpcopyup, unless the user has chosen otherwise. Without it, Podman would fill
 * the tmpfs with the image's files. */
static const char *keep_tmpfs_empty(struct arena *a, const char *flag)
{
	struct slice path = run_key(RUN_TMPFS, flag), options = run_detail(RUN_TMPFS, flag);

	if (options.len && strstr(options.data, "tmpcopyup"))
		return flag;
	return arena_printf(a, "%.*s:%.*s%snotmpcopyup", SLICE_ARGS(path), SLICE_ARGS(options),
			    options.len ? "," : "");
}

static void fit_mounts(struct arena *a, const struct template_values *values,
		       struct container_spec *c)
{
	struct strings tmpfs = run_get(a, &c->labels, RUN_TMPFS);
	struct mount *all = c->mounts.items;
	uint32_t count = 0;

	for (uint32_t i = 0; i < c->mounts.count; i++) {
		struct mount m = all[i];
		struct slice type = slice_of(m.type);
		const struct volume_options *o = m.volume_options;
		const char *flag = slice_is(type, "tmpfs") ? tmpfs_as_flag(a, values, &m) : NULL;
		int has_source = m.source && *m.source;

		if (flag) {
			tmpfs = strings_with(a, &tmpfs, flag);
			continue;
		}
		if (has_source && slice_is(type, "bind") &&
		    !container_run_bind_options(a, &c->labels, &m))
			fit_bind(a, values, &m);
		else if (has_source && slice_is(type, "volume") && *m.source != '/' &&
			 *m.source != '.' && o && o->no_copy && !slice_of(o->subpath).len)
			shorten_mount(a, values, &m, "nocopy");
		all[count++] = m;
	}
	c->mounts.count = count;
	for (uint32_t i = 0; i < tmpfs.count; i++)
		tmpfs.items[i] = keep_tmpfs_empty(a, tmpfs.items[i]);
	if (tmpfs.count)
		c->labels = run_set(a, &c->labels, RUN_TMPFS, &tmpfs);
}

/* ---- the health check ---- */

/* Returns true for Podman before 5.8, which joins the words of a health check's command, and splits
 * them again at white space. */
static bool splits_checks(const char *version)
{
	struct slice rest = slice_of(version);
	uint64_t major = 0, minor = 0;

	return slice_to_u64(slice_cut(&rest, '.'), UINT16_MAX, &major) == 0 &&
	       slice_to_u64(slice_cut(&rest, '.'), UINT16_MAX, &minor) == 0 &&
	       (major < 5 || (major == 5 && minor < 8));
}

/* Rewrites a check as one word that holds a JSON array. Podman before 5.8 reads such a word as a
 * program and its arguments. */
static void fit_check(struct arena *a, struct strings *test)
{
	struct json_writer w;
	struct buf text;
	int is_split = 0;

	if (test->count < 3 || strcmp(test->items[0], "CMD") != 0)
		return;
	buf_init(&text, DOCKER_BODY_MAX);
	json_begin(&w, &text);
	json_open_array(&w);
	for (uint32_t i = 1; i < test->count; i++) {
		json_write_str(&w, test->items[i]);
		is_split |= !*test->items[i] || strpbrk(test->items[i], " \t\n\v\f\r");
	}
	json_close_array(&w);
	if (is_split && !text.failed) /* a failed text would not fit the request either */
		*test = strings_with(a, &(struct strings){ NULL, 0 },
				     arena_str(a, buf_slice(&text)));
	buf_done(&text);
}

void podman_fit(struct arena *a, struct task *t, const struct template_node *node,
		const char *version)
{
	struct container_spec *c = t->spec.container_spec;
	size_t work = 0;

	/* Drop a seccomp profile that is given as text, because Podman would interpret it as a
	 * path. */
	if (c->privileges && container_seccomp_profile(a, c->privileges->seccomp)) {
		struct privileges *own = arena_new(a, sizeof(*own));

		*own = *c->privileges;
		own->seccomp = NULL;
		c->privileges = own;
	}
	/* Drop the swappiness: with cgroup v2, Podman starts no container that has one. */
	if (t->spec.resources)
		t->spec.resources->swappiness = NULL;
	if (c->healthcheck && splits_checks(version))
		fit_check(a, &c->healthcheck->test);
	fit_mounts(a, &(struct template_values){ t, task_name(a, t), node, 0, &work }, c);
}

/* ---- volumes ---- */

bool podman_needs_volume(const struct mount *m)
{
	const struct volume_options *o = m->volume_options;

	return slice_is(slice_of(m->type), "volume") && m->source && *m->source && o &&
	       (o->driver || o->labels.count);
}

int podman_volume_request(struct arena *a, const struct task *t, const struct template_node *node,
			  const struct mount *m, struct docker_request *out, struct errmsg *msg)
{
	const struct driver_config *driver = m->volume_options->driver;
	size_t work = 0;
	const struct template_values values = { t, task_name(a, t), node, 1, &work };
	struct json_writer w;
	struct buf text;

	buf_init(&text, DOCKER_BODY_MAX);
	json_begin(&w, &text);
	json_open_object(&w);
	json_put_str(&w, "Name", m->source);
	model_write_labels(&w, "Labels", &m->volume_options->labels);
	if (driver) {
		json_put_str(&w, "Driver", driver->name ? driver->name : "");
		model_write_labels(&w, "DriverOpts", &driver->options);
	}
	json_close_object(&w);
	const char *body = text.failed ? NULL : arena_str(a, buf_slice(&text));

	buf_done(&text);
	if (!body)
		return errmsg_set(msg, ERR_LIMIT, "a volume's options exceed %d bytes",
				  DOCKER_BODY_MAX);
	body = template_expand(a, &values, body, msg);
	if (!body)
		return ERR_INVALID;
	*out = docker_request(a, "POST", CONTAINER_CREATE_MS, "/volumes/create");
	out->body = slice_of(body);
	return 0;
}
