/* Implements stale_files.h.
 *
 * Easy to get wrong: a file that differs is not always an edit. An outdated clone has content that
 * was replaced since. And with -p alone, the compose files here may use another file for a secret
 * than the project's `up` did. The managers store the facts about both cases (file_senders.h). */
#include <string.h>

#include "applets/stack/compose/data/stale_files.h"
#include "applets/stack/compose/data/file_senders.h"
#include "applets/stack/compose/data/file_versions.h"
#include "applets/stack/compose/data/own_checkout.h"
#include "applets/stack/compose/data/own_folder.h"
#include "applets/stack/compose/data/project_record.h"
#include "applets/stack/compose/data/projection.h"
#include "applets/stack/compose/data/release_files.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/deploy/send.h"
#include "crypt/sha256.h"
#include "applets/lib/model/projected.h"

struct stale_files {
	const struct project *project;
	const struct list *services; /* const struct service * */
	enum desired_action kind;
	enum { CHECKOUT_NEEDLESS, CHECKOUT_UNKNOWN, CHECKOUT_COMPARED } state;
	struct list tasks;
	struct project checkout;
	struct release_plan release; /* empty unless a service uses the swarm's own folder */
	/* id of a deployed secret or config -> digest of its file in this checkout */
	struct labels digests[PAYLOAD_KINDS];
	struct strings changed; /* the ids in `digests` whose file differs */
	/* the ids in `changed` whose content in this checkout was deployed, and then rolled back */
	struct strings rolled_back;
	/* the ids in `changed` whose file in this checkout has older content that was replaced
	 * since */
	struct strings former;
	/* id in `changed` -> the source file that the managers have stored for it, if any */
	struct labels files;
	struct checkout_verdict verdict;
	struct errmsg why; /* the reason for CHECKOUT_UNKNOWN */
	bool is_up; /* the command is `up --no-recreate`, so these are the project's files */
	int has_sent; /* changed files were sent, so the services must be read again */
};

static const struct list *references_of_kind(const struct container_spec *c, int kind)
{
	return kind == PAYLOAD_SECRET ? &c->secrets : &c->configs;
}

/* Loads the services with their files, and suppresses the warnings, which `up` prints. */
static int load_checkout(struct cli *cli, struct stale_files *x, int has_own_folder)
{
	static const struct host elsewhere = { .node_id = "", .name = "", .time = "" };
	static const struct up_options none;
	const struct strings keys = project_arguments(cli);
	void (*write)(struct cli *, int, struct slice) = cli->write;
	struct errmsg ignored = { "" };

	cli->write = project_write_nothing;
	int err = project_load(cli, PROJECT_WHOLE, &keys, &x->checkout, &x->why);

	x->release = (struct release_plan){ &x->checkout, &elsewhere, &none, .is_one_off = 1 };
	if (err == 0 && has_own_folder)
		err = project_record_read(&x->release, &x->why);
	if (err == 0)
		projection_prepare(&x->checkout, &elsewhere);
	for (uint32_t i = 0; i < x->checkout.count && err == 0; i++)
		x->checkout.declared[i].is_chosen = 1;
	if (err == 0 && has_own_folder)
		/* after an error, the bound paths found so far are compared */
		(void)own_folder_choose(&x->release, &ignored);
	cli->write = write;
	return err;
}

static const struct stack_payload *find_payload(const struct stale_files *x, int kind,
						const struct payload_reference *r)
{
	const struct list *all = &x->checkout.stack.payloads[kind];
	const struct stack_payload *files = all->items;

	for (uint32_t i = 0; i < all->count; i++)
		if (strcmp(files[i].spec.name, r->name) == 0)
			return &files[i];
	return NULL;
}

/* Returns the checkout's content for the secret or config that r refers to. Returns NULL if the
 * checkout lacks it, or declares it external. */
static const struct stack_payload *find_own_payload(const struct stale_files *x, int kind,
						    const struct payload_reference *r)
{
	const struct stack_payload *p = find_payload(x, kind, r);

	return p && !p->external ? p : NULL;
}

static void add_file_digests(struct stale_files *x, const struct service *s, int kind)
{
	const struct list *used = references_of_kind(s->spec.task_template.container_spec, kind);
	struct arena *a = x->checkout.cli->arena;

	for (uint32_t i = 0; i < used->count; i++) {
		const struct payload_reference *r = LIST_AT(used, struct payload_reference, i);
		const struct stack_payload *file = find_own_payload(x, kind, r);
		uint8_t hash[SHA256_LEN];
		char hex[SHA256_HEX];

		if (!file || labels_get(&x->digests[kind], r->id))
			continue;
		sha256(slice_of(file->spec.data), hash);
		sha256_hex(hash, hex);
		x->digests[kind] =
			labels_with(a, &x->digests[kind], r->id, arena_str(a, slice_of(hex)));
	}
}

static void add_listed_ids(struct arena *a, const struct json *array, struct strings *ids)
{
	for (const struct json *e = json_first(array); e; e = json_next(e))
		*ids = strings_with(a, ids, arena_str(a, json_string(e)));
}

static int ask_for_changes(struct stale_files *x, int kind)
{
	struct cli *cli = x->checkout.cli;
	struct cli_request r = {
		.method = "POST",
		.path = cli_path(cli->arena, "/%s/compare?sender=%s",
				 kind == PAYLOAD_SECRET ? "secrets" : "configs",
				 file_senders_identify(cli->arena, &x->verdict.here)),
	};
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
	int err = cli_call(cli, &r, cli->arena, &answer, &x->why);

	if (err == 0)
		err = json_parse(cli->arena, answer.body, &root, &x->why);
	buf_wipe(&body);
	add_listed_ids(cli->arena, json_get(root, "Changed"), &x->changed);
	add_listed_ids(cli->arena, json_get(root, "RolledBack"), &x->rolled_back);
	add_listed_ids(cli->arena, json_get(root, "Former"), &x->former);
	for (const struct json *e = json_first(json_get(root, "Files")); e; e = json_next(e))
		x->files = labels_with(cli->arena, &x->files, arena_str(cli->arena, json_key(e)),
				       arena_str(cli->arena, json_string(e)));
	return err;
}

/* Returns true if all of the service's tasks mount the read-only binds directly from this checkout,
 * instead of reading copies. */
static bool reads_originals(struct arena *a, const struct declared_service *d,
			    const struct service *s, const struct list *tasks)
{
	for (const struct task *t = NULL; project_next_task(tasks, s, &t);) {
		if (!task_is_active(t) || !t->node_id)
			continue;
		const struct labels sources = projected_sources(a, &s->spec, t->node_id);

		if (!sources.count)
			return false;
		for (uint32_t i = 0; i < sources.count; i++)
			if (!strings_have(&d->copied_sources, sources.items[i].value))
				return false;
	}
	return true;
}

/* Returns true if the file of this secret or config has changed in the checkout, and the service's
 * containers would see that change under Compose, but do not in the swarm. */
static bool is_outdated_file(const struct stale_files *x, const struct service *s, int kind,
			     const struct payload_reference *r)
{
	const struct declared_service *d = project_find(&x->checkout, s->spec.name);

	if (!d || !strings_have(&x->changed, r->id))
		return false;
	if (!find_own_payload(x, kind, r)->is_mounted_file)
		return false;
	if (!projected_path_of(s->spec.task_template.container_spec, r))
		return true;
	return !reads_originals(x->checkout.cli->arena, d, s, &x->tasks);
}

static const char *path_in_container(const struct container_spec *c,
				     const struct payload_reference *r)
{
	const char *in_tree = projected_path_of(c, r);

	return in_tree ? strchr(in_tree, '/') : r->file->name;
}

/* What it means that a file here differs from the deployed one. */
enum file_change {
	FILE_EDITED,
	FILE_FORMER, /* the project has had this content, and has replaced it */
	FILE_DOUBTFUL, /* the last `up` may have read another file for this secret or config */
};

static enum file_change classify_change(const struct stale_files *x, int kind,
					const struct payload_reference *r)
{
	const struct stack_payload *here = find_own_payload(x, kind, r);

	/* For `up`, each difference is an edit, since `up` deploys what the checkout has. */
	if (x->is_up)
		return FILE_EDITED;
	/* With -p alone, this command lacks the options and variables of the project's last `up`,
	 * and so may read another file for the secret or config. The change is doubtful unless both
	 * have read the same file. */
	if (!x->project->has_files && here->path &&
	    !slice_is(slice_of(labels_get(&x->files, r->id)), here->file))
		return FILE_DOUBTFUL;
	return strings_have(&x->former, r->id) ? FILE_FORMER : FILE_EDITED;
}

/* Returns the path of one of the service's outdated files with such a change, or NULL. */
static const char *find_outdated_file(const struct stale_files *x, const struct service *s,
				      enum file_change change)
{
	const struct container_spec *c = s->spec.task_template.container_spec;

	for (int kind = 0; kind < PAYLOAD_KINDS; kind++)
		OBJECTS_EACH(payload_reference, r, references_of_kind(c, kind))
			if (is_outdated_file(x, s, kind, r) &&
			    classify_change(x, kind, r) == change)
				return path_in_container(c, r);
	return NULL;
}

/* Returns the path of a changed secret or config of any origin, such as a variable; or NULL. */
static const char *find_changed_payload(const struct stale_files *x, const struct container_spec *c)
{
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++)
		OBJECTS_EACH(payload_reference, r, references_of_kind(c, kind))
			if (!projected_path_of(c, r) && strings_have(&x->changed, r->id))
				return r->file->name;
	return NULL;
}

/* Returns the path of a file that c has in a bind, and `other` lacks in the same bind; or NULL. */
static const char *find_extra_file(struct arena *a, const struct container_spec *c,
				   const struct container_spec *other)
{
	const struct list binds = projected_list(a, other);

	OBJECTS_EACH(payload_reference, r, &c->secrets) {
		const char *in_tree = projected_path_of(c, r);

		if (!in_tree || file_versions_find_file(&other->secrets, r->file->name))
			continue;
		OBJECTS_EACH(projected_entry, bind, &binds)
			if (bind->kind == PROJECTED_BIND &&
			    host_path_is_within(in_tree, bind->path))
				return path_in_container(c, r);
	}
	return NULL;
}

/* Returns a file in the service's binds whose content in this checkout differs from that in the
 * project's folder on the hosts, or NULL. */
static const char *find_stale_release(const struct release_plan *r,
				      const struct declared_service *d)
{
	const char *path = NULL;

	for (uint32_t i = 0; i < d->details->binds.count && !path; i++) {
		const char *source = project_bind_at(d, i)->source;
		const struct bind_root *root = release_plan_find_root(r, source);

		if (root && root->source)
			path = release_files_find_change(
				r, root, project_path_of_key(project_path_key(r->project, source)));
	}
	return path;
}

static bool uses_own_folder(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		if (projects_is_own(LIST_AT(&c->mounts, struct mount, i)->source))
			return true;
	}
	return false;
}

/* Returns true after a rollback, when the checkout still has the release that has failed. */
static bool is_rolled_back(const struct stale_files *x, const struct service *s)
{
	if (x->rolled_back.count)
		return true;
	return s->update_status && s->update_status->state >= UPDATE_ROLLBACK_STARTED;
}

/* Returns the path of a file that the service's containers would have in another version under
 * Compose, or NULL. */
static const char *find_stale_file(const struct stale_files *x, const struct service *s,
				   const struct declared_service *d)
{
	const struct container_spec *had = s->spec.task_template.container_spec;
	struct arena *a = x->checkout.cli->arena;
	const int reads_copies = !reads_originals(a, d, s, &x->tasks);
	const char *path = find_outdated_file(x, s, FILE_EDITED);

	if (!path && reads_copies)
		path = find_extra_file(a, had, d->container);
	if (!path && reads_copies)
		path = find_extra_file(a, d->container, had);
	return path ? path : find_stale_release(&x->release, d);
}

/* Returns true if the checkout has data for each secret and config, or declares it external. */
static bool has_read_all_payloads(const struct stale_files *x, const struct container_spec *c)
{
	uint32_t missing = 0;

	for (int kind = 0; kind < PAYLOAD_KINDS; kind++)
		OBJECTS_EACH(payload_reference, r, references_of_kind(c, kind))
			missing += !projected_path_of(c, r) && !find_payload(x, kind, r);
	return !missing;
}

/* Warns if the checkout lacks the file of a secret or config, since the user may have deleted it to
 * revoke the secret. */
static void warn_of_unread_payload(const struct stale_files *x, const struct service *s,
				   const char *key)
{
	if (has_read_all_payloads(x, s->spec.task_template.container_spec))
		return;
	OBJECTS_EACH(stack_fault, f, &x->checkout.stack.faults)
		if (!f->claim && strcmp(f->key, key) == 0)
			cli_printf(x->checkout.cli, CLI_ERR,
				   "warning: %s keeps its copy of the files: %s\n", key, f->text);
}

/* Prints a warning or an error if the service keeps an older copy of a file in the checkout, and
 * returns the exit status. is_started is true if the command has started the service's
 * containers. */
static int report_service_copy(const struct stale_files *x, const struct service *s, int is_started)
{
	const struct declared_service *d = project_find(&x->checkout, s->spec.name);
	struct cli *cli = x->checkout.cli;

	if (!d)
		return 0;
	const char *key = d->details->key, *path = find_stale_file(x, s, d);
	const char *doubtful = find_outdated_file(x, s, FILE_DOUBTFUL);
	const char *former = find_outdated_file(x, s, FILE_FORMER);
	const bool was_due = is_started && !is_rolled_back(x, s);
	const char *named = x->checkout.edge->globals.name;
	const char *up =
		arena_printf(cli->arena, "swarmbox compose %s%s%sup -d %s", named ? "-p " : "",
			     named ? named : "", named ? " " : "", key);

	warn_of_unread_payload(x, s, key);
	if (path && x->is_up && !is_rolled_back(x, s))
		return cli_fail(cli,
				"%s has changed, but --no-recreate keeps the old version in %s: "
				"run '%s'",
				path, key, up);
	if ((path || former) && was_due && x->verdict.standing != CHECKOUT_BELONGS)
		return cli_fail(
			cli,
			"%s runs with its deployed version of %s, because this checkout does "
			"not belong to project %s: to deploy from here, run '%s'",
			key, path ? path : former, x->project->name, up);
	if (doubtful && was_due)
		return cli_fail(
			cli,
			"%s runs with its deployed version of %s, which may have come from "
			"another file than the one here: to deliver an edit, add the -f and "
			"--env-file options of the project's 'up'",
			key, doubtful);
	if (path && was_due)
		return cli_fail(cli,
				"%s runs, but only a new container can get the change of %s: run "
				"'%s'",
				key, path, up);
	if (!path && former) {
		cli_printf(
			cli, CLI_ERR,
			"warning: %s keeps its version of %s, because this checkout has an earlier "
			"version: to return to it, run '%s'\n",
			key, former, up);
		return 0;
	}
	if (!path)
		path = find_changed_payload(x, s->spec.task_template.container_spec);
	if (path)
		cli_printf(cli, CLI_ERR,
			   "warning: %s keeps its copy of the files, and %s has changed: run "
			   "'%s'\n",
			   key, path, up);
	return 0;
}

/* Returns true if the service has a secret or config that `up` has made. */
static bool has_project_payload(const struct project *p, const struct container_spec *c)
{
	const char *prefix = arena_printf(p->cli->arena, "%s_", p->name);

	for (int kind = 0; kind < PAYLOAD_KINDS; kind++)
		OBJECTS_EACH(payload_reference, r, references_of_kind(c, kind))
			if (slice_has_prefix(slice_of(r->name), prefix))
				return true;
	return false;
}

/* Fails because the files could not be compared, so that any of them may have an edit. Returns the
 * exit status. */
static int report_unchecked_files(const struct stale_files *x, const struct service *s)
{
	const struct project *p = x->project;

	if (!has_project_payload(p, s->spec.task_template.container_spec))
		return 0;
	return cli_fail(p->cli,
			"%s runs with its deployed secrets and files, because the command cannot "
			"check those here for edits: %s",
			project_key_of(p, s), x->why.text);
}

static void compare_with_checkout(struct stale_files *x)
{
	const struct service *const *all = x->services->items;
	const struct project *p = x->project;
	uint32_t files = 0;
	int has_own_folder = 0;

	for (uint32_t i = 0; i < x->services->count; i++) {
		const struct container_spec *c = all[i]->spec.task_template.container_spec;

		files += c->secrets.count + c->configs.count;
		has_own_folder |= uses_own_folder(c);
	}
	if (!files && !has_own_folder)
		return;
	const int err = load_checkout(p->cli, x, has_own_folder);
	const bool is_judged = x->checkout.has_files && x->checkout.name &&
			       own_checkout_read(&x->checkout, &x->verdict, &x->why) == 0;

	/* With -p alone, the working directory may have another application's files. Compare only
	 * if it is a checkout of this project. */
	if (!p->has_files && !x->is_up && (!is_judged || x->verdict.standing != CHECKOUT_BELONGS))
		return;
	x->state = CHECKOUT_UNKNOWN;
	if (err < 0 || !is_judged ||
	    project_tasks(p, p->cli->arena, TASKS_ALL, &x->tasks, &x->why) < 0)
		return;
	file_senders_note(&x->checkout, &x->verdict.here);
	for (int kind = 0; kind < PAYLOAD_KINDS; kind++) {
		for (uint32_t i = 0; i < x->services->count; i++)
			add_file_digests(x, all[i], kind);
		if (x->digests[kind].count && ask_for_changes(x, kind) < 0)
			return;
	}
	x->state = CHECKOUT_COMPARED;
}

struct stale_files *stale_files_find(const struct project *p, const struct list *services,
				     enum desired_action kind)
{
	struct stale_files *x = arena_new(p->cli->arena, sizeof(*x));

	*x = (struct stale_files){ .project = p, .services = services, .kind = kind };
	compare_with_checkout(x);
	return x;
}

/* Returns true if the command starts the service's containers. `start` leaves running ones
 * alone. */
static bool is_started_by_command(const struct stale_files *x, const struct service *s)
{
	return x->kind == DESIRED_RESTART || project_all_rest(s, &x->tasks);
}

/* Adds the service's outdated files to a stack, and the ids of their deployed versions. */
static void add_outdated_files(const struct stale_files *x, const struct service *s, int kind,
			       struct stack *files, struct strings *ids)
{
	struct arena *a = x->checkout.cli->arena;
	struct list *all = &files->payloads[kind];

	OBJECTS_EACH(payload_reference, r,
		     references_of_kind(s->spec.task_template.container_spec, kind)) {
		if (strings_have(ids, r->id) || !is_outdated_file(x, s, kind, r))
			continue;
		if (strings_have(&x->rolled_back, r->id) ||
		    classify_change(x, kind, r) != FILE_EDITED)
			continue;
		const struct stack_payload *file = find_own_payload(x, kind, r);
		int is_listed = 0;

		*ids = strings_with(a, ids, r->id);
		OBJECTS_EACH(stack_payload, other, all)
			is_listed |= other->spec.name == file->spec.name;
		if (is_listed)
			continue;
		all->items = arena_grow(a, all->items, all->count, sizeof(*file));
		*LIST_AT(all, struct stack_payload, all->count++) = *file;
	}
}

int stale_files_send(struct stale_files *x, struct strings *renewed, struct errmsg *msg)
{
	const struct service *const *all = x->services->items;
	struct stack files = { .name = x->project->name };
	struct cli *cli = x->project->cli;
	struct strings ids = { NULL, 0 };
	struct plan plan;

	if (x->state != CHECKOUT_COMPARED || x->project->is_dry ||
	    x->verdict.standing != CHECKOUT_BELONGS)
		return 0;
	for (uint32_t i = 0; i < x->services->count; i++) {
		if (!is_started_by_command(x, all[i]))
			continue;
		for (int kind = 0; kind < PAYLOAD_KINDS; kind++)
			add_outdated_files(x, all[i], kind, &files, &ids);
	}
	if (!ids.count)
		return 0;
	if (project_read_swarm(&x->checkout, msg) < 0 ||
	    projection_check(&x->checkout, 0, msg) < 0 ||
	    plan_deploy(cli->arena, &files, 0, &x->checkout.state, &plan, msg) < 0 ||
	    send_plan(cli, &plan, msg) < 0)
		return ERR_IO;
	x->has_sent = 1;
	*renewed = ids;
	return 0;
}

int stale_files_report(struct stale_files *x)
{
	const struct service *const *all = x->services->items;
	struct errmsg msg = { "" };
	int status = 0;

	if (x->has_sent && project_read_swarm(&x->checkout, &msg) < 0)
		return cli_failed(x->project->cli, &msg);
	for (uint32_t i = 0; i < x->services->count; i++) {
		const struct service *s = all[i];
		const struct declared_service *d =
			x->has_sent ? project_find(&x->checkout, s->spec.name) : NULL;
		const int is_started = !x->project->is_dry && is_started_by_command(x, s);

		if (x->state == CHECKOUT_UNKNOWN && is_started)
			status |= report_unchecked_files(x, s);
		else if (x->state == CHECKOUT_COMPARED)
			status |=
				report_service_copy(x, d && d->stored ? d->stored : s, is_started);
	}
	return status;
}

void stale_files_warn(const struct project *p, const struct list *services)
{
	const struct service *const *all = services->items;
	const struct stale_files *x = stale_files_find(p, services, DESIRED_START);

	for (uint32_t i = 0; i < services->count && x->state == CHECKOUT_COMPARED; i++)
		(void)report_service_copy(x, all[i], 0);
}

int stale_files_refuse_kept(const struct project *p, const struct list *services)
{
	struct stale_files x = {
		.project = p, .services = services, .kind = DESIRED_START, .is_up = true
	};
	int status = 0;

	compare_with_checkout(&x);
	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);

		if (x.state == CHECKOUT_UNKNOWN)
			status |= report_unchecked_files(&x, s);
		else if (x.state == CHECKOUT_COMPARED)
			status |= report_service_copy(&x, s, 0);
	}
	return status;
}
