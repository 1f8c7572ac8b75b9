/* `compose up`. All that can be checked is checked before the first build, and the host's folders
 * and containers change only just before the deploy. */
#include <string.h>

#include "applets/cli/progress.h"
#include "applets/cli/resolve.h"
#include "applets/compose/groups.h"
#include "applets/compose/steps/steps.h"
#include "applets/stack/externals.h"
#include "crypt/sha256.h"

/* On a service: the hash of its container's settings. */
#define HASH_LABEL "com.docker.compose.config-hash"
/* On a container: these hashes of the services that it restarts with. */
#define DEPENDS_LABEL "com.docker.compose.depends_on.hashes"

enum { HASH_DIGITS_SHOWN = 16 };

struct up {
	struct project project;
	struct up_options o;
	struct host host;
	const struct json *containers; /* of Docker's Compose */
	struct strings folders; /* to create */
	struct errmsg msg;
};

void up_warn_of_timeout(struct cli *cli, const struct option_number *timeout)
{
	if (timeout->given)
		cli_printf(cli, CLI_ERR,
			   "warning: --timeout is ignored: stop_grace_period applies\n");
}

/* Returns why the options do not go together, or NULL. */
static const char *find_option_conflict(const struct up_options *o)
{
	if (o->builds > 0 && o->no_build > 0)
		return "--build and --no-build exclude each other";
	if (o->no_recreate > 0 && (o->force_recreate > 0 || o->renews_volumes > 0))
		return "--no-recreate excludes --force-recreate and --renew-anon-volumes";
	if ((o->detach > 0 || o->wait > 0) && (o->aborts_on_exit > 0 || o->aborts_on_failure > 0 ||
					       o->exit_code_from || o->attach.count))
		return "--detach and --wait exclude --abort-on-container-*, --exit-code-from and "
		       "--attach";
	return NULL;
}

static struct member *find_by_key(struct up *u, struct slice key)
{
	for (uint32_t i = 0; i < u->project.count; i++)
		if (slice_is(key, u->project.members[i].details->key))
			return &u->project.members[i];
	errmsg_set(&u->msg, 0, "no such service: %.*s", SLICE_SHOWN(key));
	return NULL;
}

static int apply_up_scales(struct up *u)
{
	struct arena *a = u->project.cli->arena;

	for (uint32_t i = 0; i < u->o.scales.count; i++) {
		struct slice number = slice_of(u->o.scales.items[i]);
		struct member *m = find_by_key(u, slice_cut(&number, '='));
		uint64_t *replicas = arena_new(a, sizeof(*replicas));

		if (!m)
			return ERR_NOT_FOUND;
		if (!m->spec->mode.replicated || slice_to_u64(number, REPLICAS_MAX, replicas) < 0)
			return errmsg_set(&u->msg, ERR_INVALID,
					  "--scale %s: needs a replicated service and a number",
					  u->o.scales.items[i]);
		m->spec->mode.replicated->replicas = replicas;
		groups_scale(&u->project, m);
	}
	return u->o.exit_code_from && !find_by_key(u, slice_of(u->o.exit_code_from)) ?
		       ERR_NOT_FOUND :
		       0;
}

/* A socket may be forwarded from elsewhere, and two computers may have one name: both must fit. */
static int find_manager_host(struct up *u)
{
	struct cli *cli = u->project.cli;
	struct slice address = slice_of(cli->host);
	const struct json *info, *swarm = NULL;
	uint64_t nodes = 0;
	struct buf name;
	int err = cli_get(cli, cli->arena, "/info", &info, &u->msg);

	if (err == 0)
		err = cli_get(cli, cli->arena, "/swarm", &swarm, &u->msg);
	if (err < 0)
		return err;
	(void)json_to_u64(json_get(swarm, "SwarmboxLevel"), &u->host.level); /* absent at level 1 */
	u->host.is_alone =
		json_to_u64(json_get(json_get(info, "Swarm"), "Nodes"), &nodes) == 0 && nodes == 1;
	u->host.node_id = json_text(cli->arena, json_get(info, "Swarm"), "NodeID");
	u->host.name = json_text(cli->arena, info, "Name");
	u->host.time = json_text(cli->arena, info, "SystemTime");
	buf_init(&name, ERRMSG_MAX);
	u->host.is_here =
		(slice_has_prefix(address, "unix:") || slice_has_prefix(address, "tcp://127.")) &&
		cli->read_file(cli, "/proc/sys/kernel/hostname", ERRMSG_MAX, &name, &u->msg) == 0 &&
		slice_is(slice_trim(buf_slice(&name)), u->host.name);
	buf_done(&name);
	return 0;
}

/* Returns 1 if all of the service's tasks have ended for good, or for a long delay. */
static int has_service_ended(const struct service *s, const struct list *tasks)
{
	int has_any = 0;

	for (uint32_t i = 0; i < tasks->count; i++) {
		const struct task *t = LIST_AT(tasks, struct task, i);

		if (strcmp(t->service_id, s->meta.id) != 0)
			continue;
		if (task_is_active(t) && !task_is_dead(t) &&
		    !progress_find_put_off(tasks->items, tasks->count, t))
			return 0;
		has_any = 1;
	}
	return has_any;
}

/* As Compose starts stopped containers, `up` runs the services again that have ended. Each update
 * of a job is a new run. */
static int choose_restarts(struct up *u)
{
	struct project *p = &u->project;
	struct list tasks = { NULL, 0 };
	int err = p->service_count ? project_tasks(p, p->cli->arena, 1, &tasks, &u->msg) : 0;

	for (uint32_t i = 0; i < p->count && err == 0; i++) {
		struct member *m = &p->members[i];
		const struct replicated_mode *had =
			m->stored ? m->stored->spec.mode.replicated : NULL;
		int has_ended =
			m->stored && !m->stored->job_status && has_service_ended(m->stored, &tasks);
		int is_stopped = had && had->replicas && !*had->replicas;

		if (m->stored && u->o.no_recreate > 0 && !has_ended && !is_stopped)
			m->is_chosen = 0;
		m->spec->task_template.force_update =
			m->stored && (has_ended || u->o.force_recreate > 0);
	}
	return err;
}

static const char *hash_of_container(struct arena *a, const struct member *m)
{
	const struct task_spec settings = { .container_spec = m->container,
					    .resources = m->spec->task_template.resources };
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];
	struct json_writer w;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &task_spec_table, MODEL_API, &settings);
	sha256(buf_slice(&text), hash);
	buf_done(&text);
	sha256_hex(hash, hex);
	return arena_str(a, (struct slice){ hex, HASH_DIGITS_SHOWN });
}

/* Applies `restart: true` of depends_on: the dependency's new settings change a label. */
static void label_restarts(struct project *p)
{
	struct arena *a = p->cli->arena;

	for (struct member *m = p->members; m < p->members + p->count; m++)
		if (m->is_chosen)
			m->spec->labels = labels_with(a, &m->spec->labels, HASH_LABEL,
						      hash_of_container(a, m));
	for (struct member *m = p->members; m < p->members + p->count; m++) {
		const char *all = "";

		for (uint32_t k = 0; k < m->details->restarts_with.count; k++) {
			const struct member *d =
				project_find(p, m->details->restarts_with.items[k]);
			const struct service_spec *spec =
				d->is_chosen || !d->stored ? d->spec : &d->stored->spec;
			const char *hash = labels_get(&spec->labels, HASH_LABEL);

			all = arena_printf(a, "%s%s%s", all, k ? "," : "", hash ? hash : "");
		}
		if (*all)
			m->container->labels =
				labels_with(a, &m->container->labels, DEPENDS_LABEL, all);
	}
}

static int check_project(struct up *u)
{
	struct project *p = &u->project;
	struct strings keys = project_arguments(p->cli);
	struct stack stack;
	struct plan plan;

	if (project_choose(p, &keys, u->o.no_deps <= 0, &u->msg) < 0 ||
	    project_check(p, 1, &u->msg) < 0 || apply_up_scales(u) < 0 ||
	    project_read_swarm(p, &u->msg) < 0 || find_manager_host(u) < 0 ||
	    groups_find_outside(p, &u->msg) < 0 || choose_restarts(u) < 0 ||
	    takeover_find(p, &u->host, &u->containers, &u->msg) < 0)
		return ERR_INVALID;
	travel_prepare(p, &u->host);
	if (binds_prepare(p, &u->host, &u->folders, &u->msg) < 0 ||
	    lans_prepare(p, &u->host, &u->msg) < 0)
		return ERR_INVALID;
	stack = project_chosen_stack(p);
	if (externals_check(p->cli, &stack, DIALECT_COMPOSE, &u->msg) < 0)
		return ERR_INVALID;
	return plan_deploy(p->cli->arena, &stack, 0, &p->state, &plan, &u->msg);
}

static int prepare_project(struct up *u)
{
	struct project *p = &u->project;
	int err = images_prepare(p, &u->o, &u->msg);

	if (err < 0)
		return err;
	adopt_volumes(p, &u->host, u->containers, u->o.renews_volumes > 0);
	label_restarts(p);
	for (struct member *m = p->members; m < p->members + p->count; m++) {
		resolve_zone(p->cli, &m->spec->labels);
		if (u->o.no_start > 0 && m->is_chosen && !m->spec->mode.replicated)
			return errmsg_set(&u->msg, ERR_INVALID,
					  "%s: --no-start needs a replicated service",
					  m->details->place);
		if (u->o.no_start > 0 && m->is_chosen)
			m->spec->mode.replicated->replicas =
				arena_new(p->cli->arena, sizeof(uint64_t));
	}
	for (uint32_t i = 0; i < u->folders.count; i++) {
		err = p->edge->make_folder(u->folders.items[i], &u->msg);
		if (err < 0)
			return errmsg_prefix(&u->msg, err, "create the folder of a bind yourself");
	}
	return takeover_remove_networks(p, &u->msg);
}

static void warn_of_orphans(const struct project *p)
{
	for (uint32_t i = 0; i < p->service_count; i++) {
		const struct service *s = &p->services[i];

		if (!project_find(p, s->spec.name) &&
		    !strings_have(&p->stack.inactive, project_key_of(p, s)))
			cli_printf(p->cli, CLI_ERR,
				   "warning: the files no longer have the service %s: "
				   "--remove-orphans removes it\n",
				   project_key_of(p, s));
	}
}

/* Returns 1 if another chosen service needs more of this one than its start. */
static int is_awaited_fully(const struct project *p, const struct member *m)
{
	for (const struct member *o = p->members; o < p->members + p->count; o++)
		for (uint32_t k = 0; k < o->after->count && o->is_chosen; k++)
			if (project_find(p, o->after->items[k]) == m &&
			    !strings_have(&o->details->started, m->spec->name))
				return 1;
	return 0;
}

static int wait_for_members(struct up *u, int quiet)
{
	struct project *p = &u->project;
	struct arena *a = p->cli->arena;
	struct progress_goal goal = {
		.quiet = quiet,
		.ends_at_failure = 1,
		.retry = "up",
		.is_eager = 1,
		.timeout_ms = u->o.wait_timeout.value < INT32_MAX ?
				      (uint64_t)u->o.wait_timeout.value * 1000 :
				      0,
	};
	struct strings names = { NULL, 0 };

	for (const struct member *m = p->members; m < p->members + p->count; m++) {
		if (!m->is_chosen)
			continue;
		names = strings_with(a, &names, m->spec->name);
		progress_add_order(a, &goal, m->after);
		if (u->o.wait <= 0 && !is_awaited_fully(p, m))
			goal.started = strings_with(a, &goal.started, m->spec->name);
	}
	return progress_wait_for(p->cli, names.items, names.count, &goal);
}

int up_run(struct cli *cli)
{
	struct up u = { .o = *(const struct up_options *)cli->options };
	struct strings keys = project_arguments(cli);
	struct project *p = &u.project;
	struct stack_deploy how = { .login = u.o.with_logins < 0 ? NULL : images_login };
	struct stack stack;
	struct plan plan;
	int status, quiet;

	if (find_option_conflict(&u.o))
		return cli_usage(cli, "%s", find_option_conflict(&u.o));
	up_warn_of_timeout(cli, &u.o.timeout);
	if (project_load(cli, PROJECT_WHOLE, &keys, p, &u.msg) < 0)
		return cli_failed(cli, &u.msg);
	quiet = slice_is(slice_of(p->edge->globals.progress), "quiet");
	if (quiet)
		u.o.quiet_pull = u.o.build.quiet = OPTION_YES;
	proxies_apply(p);
	if (check_project(&u) < 0 || prepare_project(&u) < 0)
		return cli_failed(cli, &u.msg);
	how.prunes = project_removes_orphans(p, u.o.remove_orphans);
	if (!how.prunes && !project_is_set(p, "COMPOSE_IGNORE_ORPHANS"))
		warn_of_orphans(p);
	stack = project_chosen_stack(p);
	status = stack_deploy(cli, &stack, &how, &plan);
	if (status != 0)
		return status;
	travel_tell(p, &u.host);
	takeover_remove_containers(p, u.containers);
	if (u.o.detach <= 0 && u.o.wait <= 0 && u.o.no_start <= 0)
		return attach_project(p, &u.o, u.host.time);
	status = wait_for_members(&u, quiet);
	return status == 0 && p->service_count ? stack_prune(cli, &p->stack) : status;
}
