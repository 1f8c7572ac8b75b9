/* Names the copies that differ from the checkout's files. Implements a part of verbs.h.
 *
 * The containers have started by now, so an error here fails no command. */
#include <string.h>

#include "applets/compose/record/record.h"
#include "applets/compose/steps/steps.h"
#include "applets/compose/verbs/verbs.h"
#include "crypt/sha256.h"
#include "model/sent.h"

struct comparison {
	struct project checkout;
	struct record record; /* empty unless a service uses the swarm's own folder */
	struct labels digests[PAYLOAD_KINDS]; /* id of a deployed version -> that of its file */
	struct strings changed; /* ids among these */
};

static const struct list *references_of_kind(const struct container_spec *c, int kind)
{
	return kind == PAYLOAD_SECRET ? &c->secrets : &c->configs;
}

static void write_nothing(struct cli *cli, int to, struct slice text)
{
	(void)cli, (void)to, (void)text;
}

/* Loads the services with their files. Its warnings are those of `up`. */
static int load_checkout(struct cli *cli, struct comparison *x, int has_own_folder)
{
	static const struct host elsewhere = { .node_id = "", .name = "", .time = "" };
	static const struct up_options none;
	const struct strings keys = project_arguments(cli);
	void (*write)(struct cli *, int, struct slice) = cli->write;
	struct errmsg ignored = { "" };

	cli->write = write_nothing;
	int err = project_load(cli, PROJECT_WHOLE, &keys, &x->checkout, &ignored);

	x->record = (struct record){ &x->checkout, &elsewhere, &none, .is_one_off = 1 };
	if (err == 0 && has_own_folder)
		err = record_read(&x->record, &ignored);
	if (err == 0)
		travel_prepare(&x->checkout, &elsewhere);
	for (uint32_t i = 0; i < x->checkout.count && err == 0; i++)
		x->checkout.members[i].is_chosen = 1;
	if (err == 0 && has_own_folder)
		(void)places_choose(&x->record, &ignored); /* the places so far still count */
	cli->write = write;
	return err;
}

static void add_file_digests(struct comparison *x, const struct service *s, int kind)
{
	const struct list *used = references_of_kind(s->spec.task_template.container_spec, kind);
	const struct list *all = &x->checkout.stack.payloads[kind];
	struct arena *a = x->checkout.cli->arena;

	for (uint32_t i = 0; i < used->count; i++) {
		const struct payload_reference *r = LIST_AT(used, struct payload_reference, i);
		const struct stack_payload *files = all->items;
		uint8_t hash[SHA256_LEN];
		char hex[SHA256_HEX];
		uint32_t k = 0;

		while (k < all->count && strcmp(files[k].spec.name, r->name) != 0)
			k++;
		if (k == all->count || files[k].external || labels_get(&x->digests[kind], r->id))
			continue;
		sha256(slice_of(files[k].spec.data), hash);
		sha256_hex(hash, hex);
		x->digests[kind] =
			labels_with(a, &x->digests[kind], r->id, arena_str(a, slice_of(hex)));
	}
}

static void ask_for_changes(struct comparison *x, int kind)
{
	struct cli_request r = { .method = "POST",
				 .path = kind == PAYLOAD_SECRET ? "/secrets/compare" :
								  "/configs/compare" };
	struct cli *cli = x->checkout.cli;
	struct errmsg ignored = { "" };
	const struct json *root = NULL;
	struct cli_answer answer;
	struct json_writer w;
	struct buf body;

	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	json_open_object(&w);
	for (uint32_t i = 0; i < x->digests[kind].count; i++)
		json_put_str(&w, x->digests[kind].items[i].key, x->digests[kind].items[i].value);
	json_close_object(&w);
	r.body = buf_slice(&body);
	if (cli_call(cli, &r, cli->arena, &answer, &ignored) == 0)
		(void)json_parse(cli->arena, answer.body, &root, NULL); /* else root stays */
	buf_wipe(&body);
	for (const struct json *e = json_first(json_get(root, "Changed")); e; e = json_next(e))
		x->changed = strings_with(cli->arena, &x->changed,
					  arena_str(cli->arena, json_string(e)));
}

/* Returns 1 if all of the service's tasks read the binds of this checkout themselves. */
static int reads_originals(struct arena *a, const struct member *m, const struct service *s,
			   const struct list *tasks)
{
	for (const struct task *t = NULL; project_next_task(tasks, s, &t);) {
		if (!task_is_active(t) || !t->node_id)
			continue;
		const struct labels sources = sent_sources(a, &s->spec, t->node_id);

		if (!sources.count)
			return 0;
		for (uint32_t i = 0; i < sources.count; i++)
			if (!strings_have(&m->copied_sources, sources.items[i].value))
				return 0;
	}
	return 1;
}

/* Returns the path of a file of c that has changed, or that is in a bind and `other` lacks it; or
 * NULL. */
static const char *find_stale_file(const struct comparison *x, const struct container_spec *c,
				   const struct container_spec *other, int skips_binds)
{
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++) {
		const struct list *used = references_of_kind(c, kind);

		for (uint32_t i = 0; i < used->count; i++) {
			const struct payload_reference *r =
				LIST_AT(used, struct payload_reference, i);
			const char *in_tree = sent_path_of(c, r);
			const int has_changed = r->id && strings_have(&x->changed, r->id);

			if (!in_tree && has_changed)
				return r->file->name;
			if (in_tree && !skips_binds &&
			    (has_changed || !versions_find_file(&other->secrets, r->file->name)))
				return strchr(in_tree, '/');
		}
	}
	return NULL;
}

/* Returns a file of the member's binds that the own folder has in another version, or NULL. */
static const char *find_stale_release(const struct record *r, const struct member *m)
{
	const char *path = NULL;

	for (uint32_t i = 0; i < m->details->binds.count && !path; i++) {
		const char *source = binds_mount(m, i)->source;
		const struct place *x = places_find(r, source);

		if (x && x->source)
			path = files_find_change(r, x, record_path(record_key(r->project, source)));
	}
	return path;
}

static int uses_own_folder(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		if (projects_is_own(LIST_AT(&c->mounts, struct mount, i)->source))
			return 1;
	}
	return 0;
}

static void warn_of_service_copy(const struct comparison *x, const struct service *s,
				 const struct list *tasks)
{
	const struct container_spec *had = s->spec.task_template.container_spec;
	const struct member *m = project_find(&x->checkout, s->spec.name);
	struct cli *cli = x->checkout.cli;

	if (!m)
		return;
	const int skips_binds = reads_originals(cli->arena, m, s, tasks);
	const char *path = find_stale_file(x, had, m->container, skips_binds);

	if (!path)
		path = find_stale_file(x, m->container, had, skips_binds);
	if (!path)
		path = find_stale_release(&x->record, m);
	if (path)
		cli_printf(cli, CLI_ERR,
			   "warning: %s keeps its copy of the files, and %s has changed: run "
			   "'swarmbox compose up -d %s'\n",
			   m->details->key, path, m->details->key);
}

/* Without the files, any secret that `up` has made may be outdated. */
static void note_unchecked_secret(const struct project *p, const struct service *s)
{
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct payload_reference *r = c->secrets.items;
	const char *prefix = arena_printf(p->cli->arena, "%s_", p->name);
	uint32_t i = 0;

	while (i < c->secrets.count &&
	       (sent_path_of(c, &r[i]) || !slice_has_prefix(slice_of(r[i].name), prefix)))
		i++;
	if (i < c->secrets.count)
		cli_printf(p->cli, CLI_ERR,
			   "%s keeps its secrets: if a file has changed, run 'swarmbox compose up "
			   "-d %s' in the project's folder\n",
			   project_key_of(p, s), project_key_of(p, s));
}

void stale_warn(const struct project *p, const struct list *services)
{
	const struct service *const *all = services->items;
	struct comparison x = { .changed = { NULL, 0 } };
	struct errmsg ignored = { "" };
	uint32_t files = 0;
	int has_own_folder = 0;
	struct list tasks;

	for (uint32_t i = 0; i < services->count; i++) {
		const struct container_spec *c = all[i]->spec.task_template.container_spec;

		files += c->secrets.count + c->configs.count;
		has_own_folder |= uses_own_folder(c);
	}
	if (!files && !has_own_folder)
		return;
	if (!p->has_files || strings_have(&p->edge->globals.files, "-") ||
	    load_checkout(p->cli, &x, has_own_folder) < 0 ||
	    project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, &ignored) < 0) {
		for (uint32_t i = 0; i < services->count; i++)
			note_unchecked_secret(p, all[i]);
		return;
	}
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++) {
		for (uint32_t i = 0; i < services->count; i++)
			add_file_digests(&x, all[i], kind);
		if (x.digests[kind].count)
			ask_for_changes(&x, kind);
	}
	for (uint32_t i = 0; i < services->count; i++)
		warn_of_service_copy(&x, all[i], &tasks);
}
