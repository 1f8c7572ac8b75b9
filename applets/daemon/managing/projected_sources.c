/* Implements projected_sources.h. The engine resolves a link at each start, so only the kernel's
 * list of a process's mounts tells what a running task reads. */
#include "applets/daemon/managing/projected_sources.h"
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/host/config.h"
#include "applets/manager/manager.h"
#include "base/mem.h"
#include "base/path.h"
#include "codec/base64.h"
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/io/host_root.h"
#include "io/log.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/projected.h"
#include "applets/lib/model/settings.h"

enum {
	ROUND_MS = 1000,
	ROUNDS_PER_COMPARISON = 5, /* a comparison reads all files, so it is rarer */
	MOUNTS_TEXT_MAX = 1 << 20,
};

/* One bind mount of one service, whose original on this host (`source`) was copied to the nodes. */
struct watched {
	struct projected_sources *sources;
	struct arena *arena;
	const struct state *state;
	const struct service *service;
	const char *target, *source;
};

/* ---- has the source changed? ---- */

static bool has_sent_content(const struct watched *w, const char *path, uint32_t index)
{
	const struct list *secrets = &w->service->spec.task_template.container_spec->secrets;
	const struct payload *p = state_find(w->state, OBJECT_SECRET,
					     LIST_AT(secrets, struct payload_reference, index)->id);
	struct buf now, sent;
	bool is_same;

	buf_init(&now, SECRET_DATA_MAX);
	buf_init(&sent, SECRET_DATA_MAX);
	/* An empty file is stored as a secret with templating, so such a secret is compared as
	 * empty. */
	is_same = p && (p->spec.templating || base64_decode(slice_of(p->spec.data), &sent) == 0) &&
		  file_read(path, SECRET_DATA_MAX, &now, NULL) == 0 &&
		  slice_equal(buf_slice(&now), buf_slice(&sent));
	buf_wipe(&now);
	buf_wipe(&sent);
	return is_same;
}

static uint32_t count_source_names(const char *path)
{
	struct dir d = dir_open(path);
	uint32_t n = 0;

	while (n < PROJECTED_ENTRIES_MAX && dir_next(&d))
		n += strcmp(d.name, ".git") != 0;
	return dir_close(&d) < 0 ? 0 : n;
}

static const struct projected_entry *find_sent_entry(const struct list *all,
						     enum projected_kind kind, const char *target)
{
	const struct projected_entry *entries = all->items;

	for (uint32_t i = 0; i < all->count; i++)
		if (entries[i].kind == kind && strcmp(projected_target(&entries[i]), target) == 0)
			return &entries[i];
	return NULL;
}

/* Returns true if the original file or folder on this host differs from the copy that was sent to
 * the nodes. A missing original counts as unchanged, because only the copy is left. */
static bool has_source_changed(const struct watched *w)
{
	const struct list all =
		projected_list(w->arena, w->service->spec.task_template.container_spec);
	const struct projected_entry *bind = find_sent_entry(&all, PROJECTED_BIND, w->target);
	uint32_t sent = 0, present = 1;
	struct stat s;

	if (!bind || stat(w->source, &s) < 0)
		return false;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct projected_entry *e = LIST_AT(&all, struct projected_entry, i);
		const char *path;

		if (e->kind == PROJECTED_BIND || !slice_has_prefix(slice_of(e->path), bind->path))
			continue;
		if (strstr(arena_printf(w->arena, "%s/", e->path + strlen(bind->path)), "/.git/"))
			continue; /* ignore .git, which clients before 0.5 have sent */
		sent++;
		path = arena_printf(w->arena, "%s%s", w->source, e->path + strlen(bind->path));
		if (stat(path, &s) < 0)
			return true;
		if (e->kind == PROJECTED_FOLDER)
			present += count_source_names(path);
		else if (!S_ISREG(s.st_mode) || !has_sent_content(w, path, e->number))
			return true;
	}
	return present != sent;
}

/* ---- what a task gets at its next start ---- */

/* Returns the mountinfo of a process. The text is cached until the end of the round. */
static struct slice read_process_mounts(const struct watched *w, int64_t pid)
{
	const struct slice key = { (const char *)&pid, sizeof(pid) };
	struct buf text;

	if (!map_find(&w->sources->mounts, key)) {
		buf_init(&text, MOUNTS_TEXT_MAX);
		(void)file_read(arena_printf(w->arena, "/proc/%lld/mountinfo", (long long)pid),
				MOUNTS_TEXT_MAX, &text, NULL); /* empty if the process has ended */
		map_set(&w->sources->mounts, key,
			memcpy(mem_new(text.len + 1), buf_str(&text), text.len));
		buf_done(&text);
	}
	return slice_of(map_get(&w->sources->mounts, key));
}

/* Returns true if a file system is mounted inside the source. The container could write to it,
 * because its read-only mount is not recursive (engine/container.c). */
static bool has_mount_in_source(const struct watched *w)
{
	char real[PATH_MAX];

	if (!realpath(w->source, real))
		return false;
	const char *inside = arena_printf(w->arena, "%s/", real);

	for (struct slice rest = read_process_mounts(w, getpid()); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		for (int i = 0; i < 4; i++)
			(void)slice_word(&line); /* the fields before the mount point */
		if (slice_has_prefix(slice_of(path_unescape(w->arena, slice_word(&line))), inside))
			return true;
	}
	return false;
}

static bool is_source_usable(const struct watched *w, const char *copy)
{
	const struct update_status *update = w->service->update_status;
	struct stat source, sent;
	char label[256] = "";

	if (host_root_check(w->source, NULL) < 0 || stat(w->source, &source) < 0 ||
	    stat(copy, &sent) < 0 || (source.st_mode & S_IFMT) != (sent.st_mode & S_IFMT))
		return false;
	if (S_ISDIR(source.st_mode) && has_mount_in_source(w))
		return false;
	if (getxattr(w->source, "security.selinux", label, sizeof(label) - 1) > 0 &&
	    !strstr(label, ":container_file_t:"))
		return false;
	return !update || update->state < UPDATE_ROLLBACK_STARTED || !has_source_changed(w);
}

static void point_bind_link(const struct watched *w, struct slice task_id,
			    const struct projected_entry *bind)
{
	const char *folder =
		arena_printf(w->arena, "%s/tasks/%.*s", w->sources->managing->config->run_dir,
			     SLICE_ARGS(task_id));
	const char *link = arena_printf(w->arena, "%s/" PROJECTED_LINK "%u", folder, bind->number);
	const char *copy = arena_printf(w->arena, "%s/" PROJECTED_TREE "/%s", folder, bind->path);
	const char *fresh = arena_printf(w->arena, "%s.new", link);
	const char *wanted = is_source_usable(w, copy) ? w->source : copy;
	char now[FILE_PATH_MAX] = "";

	if (readlink(link, now, sizeof(now) - 1) < 0 || strcmp(now, wanted) == 0)
		return;
	(void)unlink(fresh); /* a crash may have left this temporary link */
	if (symlink(wanted, fresh) < 0 || rename(fresh, link) < 0)
		log_printf(LOG_WARNING, "cannot link %s to %s", link, wanted);
}

void projected_sources_link(struct projected_sources *s, const struct effect_task_files *x)
{
	struct labels all = { NULL, 0 };
	struct arena a;
	struct watched w = { .sources = s, .arena = &a };

	if (!x->sent_count || !s->managing->manager)
		return;
	arena_init(&a);
	w.state = manager_state(s->managing->manager);
	w.service = state_service(w.state, arena_str(&a, x->service_id));
	if (w.service)
		all = projected_sources(&a, &w.service->spec, s->managing->config->node.node_id);
	for (uint32_t i = 0; i < x->sent_count && w.service; i++) {
		w.target = projected_target(&x->sent[i]);
		w.source = labels_get(&all, w.target);
		if (w.source && x->sent[i].kind == PROJECTED_BIND)
			point_bind_link(&w, x->task_id, &x->sent[i]);
	}
	map_done_with_values(&s->mounts);
	arena_done(&a);
}

/* ---- what a task reads now ---- */

/* Returns what the process has mounted at the target, as a path in its file system; or NULL. A
 * link of the image may have moved the target, as from /var/run to /run. */
static const char *find_mounted_root(const struct watched *w, int64_t pid)
{
	const char *found = NULL;

	for (struct slice rest = read_process_mounts(w, pid); rest.len;) {
		struct slice line = slice_cut(&rest, '\n'), root;
		const char *point;

		for (int i = 0; i < 4; i++)
			root = slice_word(&line);
		point = path_unescape(w->arena, slice_word(&line));
		if (slice_is(slice_of(strrchr(point, '/')), strrchr(w->target, '/')))
			found = path_unescape(w->arena, root);
		if (strcmp(point, w->target) == 0)
			break;
	}
	return found;
}

/* Restarts a task whose folder was deleted, once. Adds its pid to `restarted`, which becomes the
 * next s->restarted. */
static void restart_emptied_task(const struct watched *w, const struct task *t,
				 struct map *restarted)
{
	struct projected_sources *s = w->sources;
	struct slice pid = { (const char *)&t->status.container_status->pid, sizeof(int64_t) };
	const char *which = t->slot ? arena_printf(w->arena, "slot=%u", (unsigned)t->slot) :
				      arena_printf(w->arena, "node=%s", t->node_id);
	const struct engine_client_request request = {
		.id = ++s->calls,
		.method = SLICE("POST"),
		.target = slice_of(
			arena_printf(w->arena, "/services/%s/restart?%s", t->service_id, which)),
	};

	if (map_set(restarted, pid, s) || map_get(&s->restarted, pid))
		return;
	log_printf(LOG_INFO, "%s was deleted: restarting a task of %s", w->source, t->service_name);
	engine_client_call(&s->api, &request);
}

/* Updates the link through which a task on this node mounts the original or its copy, and restarts
 * the task if its folder was deleted. Returns true if the task runs and does not read the
 * original. */
static bool tend_local_reader(const struct watched *w, const struct task *t, struct map *restarted)
{
	const struct list all = projected_list(w->arena, t->spec.container_spec);
	const struct projected_entry *bind = find_sent_entry(&all, PROJECTED_BIND, w->target);
	const struct container_status *c = t->status.container_status;
	const char *root = bind && c && c->pid ? find_mounted_root(w, c->pid) : NULL;
	char real[PATH_MAX];

	if (bind)
		point_bind_link(w, slice_of(t->meta.id), bind);
	if (!root)
		return false;
	/* Restart a task whose mounted folder was deleted, because the task sees that folder as
	 * empty. A deleted file stays readable, and needs no restart. */
	if (strstr(root, "//deleted") && find_sent_entry(&all, PROJECTED_FOLDER, w->target) &&
	    !settings_of_container(t->spec.container_spec).is_one_off)
		restart_emptied_task(w, t, restarted);
	return strstr(root, t->meta.id) || !realpath(w->source, real) ||
	       (root[1] && !slice_is(slice_of(strrchr(root, '/')), strrchr(real, '/')));
}

/* Calls tend_local_reader for the service's tasks on this node. Returns true if a task on any node
 * reads a copy instead of the original file. */
static bool tend_source_readers(const struct watched *w, struct map *restarted)
{
	struct state_tasks it;
	bool has_copy = false;

	for (const struct task *t = state_service_tasks(w->state, w->service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_is_active(t) || !task_occupies_node(t))
			continue;
		if (strcmp(t->node_id, w->sources->managing->config->node.node_id) == 0)
			has_copy |= tend_local_reader(w, t, restarted);
		else
			has_copy = true;
	}
	return has_copy;
}

static void watch_service_sources(struct watched *w, struct problems *stale, struct map *restarted)
{
	const struct labels all = projected_sources(w->arena, &w->service->spec,
						    w->sources->managing->config->node.node_id);

	for (uint32_t i = 0; i < all.count; i++) {
		w->target = all.items[i].key;
		w->source = all.items[i].value;
		if (tend_source_readers(w, restarted) && stale && has_source_changed(w))
			problems_set(stale, PROBLEM_STALE_FILES, w->service->meta.id, w->source);
	}
}

static void report_stale_sources(struct projected_sources *s, const struct problems *stale)
{
	for (struct map_entry *e = map_first(&s->stale.items); e; e = map_next(e)) {
		const struct problem *old = e->value;

		if (!problems_find(stale, PROBLEM_STALE_FILES, old->subject))
			problems_clear(s->problems, PROBLEM_STALE_FILES, old->subject);
	}
	for (struct map_entry *e = map_first(&stale->items); e; e = map_next(e))
		problems_add(s->problems, e->value);
	problems_done(&s->stale);
	s->stale = *stale;
}

/* Returns a hash that changes with the swarm's state, and when the original of a copied bind mount
 * is replaced, moved or deleted. Returns 0 if this host has no such original. */
static uint64_t digest_sources(const struct watched *w)
{
	uint64_t digest = 0;

	for (struct map_entry *e = state_first(w->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);
		const struct labels all = projected_sources(
			w->arena, &service->spec, w->sources->managing->config->node.node_id);

		for (uint32_t i = 0; i < all.count; i++) {
			struct stat s = { 0 };

			(void)stat(all.items[i].value, &s); /* zeros if it is gone */
			digest = digest * 31 + w->state->applied + s.st_ino +
				 (uint64_t)s.st_ctim.tv_sec + (uint64_t)s.st_ctim.tv_nsec;
		}
		arena_reset(w->arena);
	}
	return digest;
}

static void watch_all_sources(struct watched *w, int compares)
{
	struct projected_sources *s = w->sources;
	struct problems stale = { .changes = 0 };
	struct map restarted;

	map_init(&restarted);
	for (struct map_entry *e = state_first(w->state, OBJECT_SERVICE); e; e = map_next(e)) {
		w->service = state_entry(e);
		watch_service_sources(w, compares ? &stale : NULL, &restarted);
		arena_reset(w->arena);
	}
	if (compares)
		report_stale_sources(s, &stale);
	map_done_with_values(&s->mounts);
	map_done(&s->restarted);
	s->restarted = restarted;
}

static void on_sources_timer(struct loop_timer *timer)
{
	struct projected_sources *s = timer->context;
	const int compares = s->rounds++ % ROUNDS_PER_COMPARISON == 0;
	struct arena a;
	struct watched w = { s, &a, manager_state(s->managing->manager), NULL, NULL, NULL };

	arena_init(&a);
	const uint64_t digest = digest_sources(&w);
	const uint64_t pause_ms = digest ? ROUND_MS : ROUND_MS * ROUNDS_PER_COMPARISON;

	if (compares || digest != s->digest)
		watch_all_sources(&w, compares || !digest);
	s->digest = digest;
	arena_done(&a);
	loop_timer_set(s->loop, timer, loop_now_ms(s->loop) + pause_ms);
}

/* Logs a failed restart of a task. After a temporary failure, such as a missing leader, forgets the
 * restarted tasks, so that the next check tries again. */
static void on_restart_reply(void *context, uint64_t id, int status, struct slice body,
			     const char *why)
{
	struct projected_sources *s = context;

	(void)id;
	if (status != 200)
		log_printf(LOG_WARNING, "cannot restart a task whose folder was deleted: %s%.*s",
			   status ? "" : why, SLICE_SHOWN(body));
	if (!status || status >= 500) {
		map_done(&s->restarted);
		map_init(&s->restarted);
	}
}

void projected_sources_start(struct projected_sources *s)
{
	s->handler = (struct engine_client_handler){ .context = s, .reply = on_restart_reply };
	engine_client_init(&s->api, s->loop, &s->handler, s->managing->config->api_path);
	s->timer = (struct loop_timer){ .call = on_sources_timer, .context = s };
	if (s->managing->manager)
		loop_timer_set(s->loop, &s->timer, loop_now_ms(s->loop) + ROUND_MS);
}

void projected_sources_done(struct projected_sources *s)
{
	engine_client_done(&s->api);
	problems_done(&s->stale);
	map_done(&s->restarted);
}
