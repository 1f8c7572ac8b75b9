/* Applies options to a spec. `create` is an update of the empty spec: each option changes its part,
 * the rest stays. */

#include "applets/swarm/service/spec.h"
#include "applets/lib/cli/words.h"
#include "applets/swarm/service/run_flags.h"
#include "docker/reference.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/scheduled_job.h"

static void set_text(const char **to, const char *value)
{
	/* --user "" removes the user. */
	if (value)
		*to = *value ? value : NULL;
}

/* value NULL: changes nothing; "": removes the label. */
static void change_label(struct arena *a, struct labels *to, const char *key, const char *value)
{
	if (value)
		*to = *value ? labels_with(a, to, key, value) : labels_without(a, to, key);
}

static void set_flag(int *to, int flag)
{
	if (flag)
		*to = flag == OPTION_YES;
}

static void set_i64(int64_t *to, struct option_number n)
{
	if (n.given)
		*to = n.value;
}

static void set_u64(uint64_t *to, struct option_number n)
{
	if (n.given)
		*to = (uint64_t)n.value;
}

static int command_line(struct arena *a, const char *name, const char *text, struct strings *to,
			struct errmsg *msg)
{
	int err;

	if (!text)
		return 0;
	err = words_split(a, slice_of(text), to, msg);
	return err < 0 ? errmsg_prefix(msg, err, "--%s", name) : 0;
}

static int apply_health(struct arena *a, const struct service_flags *f, struct container_spec *c,
			struct errmsg *msg)
{
	int given = f->health_cmd || f->health_interval.given || f->health_timeout.given ||
		f->health_retries.given || f->health_start_period.given ||
		f->health_start_interval.given;
	struct health_config *h;

	if (!given && f->no_healthcheck != OPTION_YES)
		return 0;
	if (given && f->no_healthcheck == OPTION_YES)
		return errmsg_set(msg, ERR_INVALID,
			"--no-healthcheck cannot be combined with --health-...");
	h = arena_new(a, sizeof(*h));
	if (given && c->healthcheck)
		*h = *c->healthcheck;
	c->healthcheck = h;
	if (!given || f->health_cmd) {
		h->test.items = arena_array(a, 2, sizeof(*h->test.items));
		h->test.items[0] = given ? "CMD-SHELL" : "NONE";
		h->test.items[1] = f->health_cmd;
		h->test.count = given ? 2 : 1;
	}
	set_i64(&h->interval, f->health_interval);
	set_i64(&h->timeout, f->health_timeout);
	set_i64(&h->retries, f->health_retries);
	set_i64(&h->start_period, f->health_start_period);
	set_i64(&h->start_interval, f->health_start_interval);
	return 0;
}

static int apply_container(struct arena *a, const struct service_flags *f,
			   struct container_spec *c, struct errmsg *msg)
{
	int err;

	if (f->image)
		c->image = reference_familiar(a, f->image);
	set_text(&c->hostname, f->hostname);
	set_text(&c->dir, f->workdir);
	set_text(&c->user, f->user);
	set_text(&c->stop_signal, f->stop_signal);
	set_text(&c->isolation, f->isolation);
	set_flag(&c->tty, f->tty);
	set_flag(&c->read_only, f->read_only);
	if (f->init) {
		c->init = arena_new(a, sizeof(*c->init));
		set_flag(c->init, f->init);
	}
	if (f->stop_grace_period.given) {
		c->stop_grace_period = arena_new(a, sizeof(*c->stop_grace_period));
		*c->stop_grace_period = f->stop_grace_period.value;
	}
	set_i64(&c->oom_score_adj, f->oom_score_adj);
	err = command_line(a, "entrypoint", f->entrypoint, &c->command, msg);
	if (err == 0)
		err = command_line(a, "args", f->args, &c->args, msg);
	return err == 0 ? apply_health(a, f, c, msg) : err;
}

static struct resource_limits *changed_limits(struct arena *a, const struct resource_limits *before,
					      struct option_number cpu, struct option_number memory)
{
	struct resource_limits *l = arena_new(a, sizeof(*l));

	if (before)
		*l = *before;
	set_i64(&l->nano_cpus, cpu);
	set_i64(&l->memory_bytes, memory);
	return l;
}

static void apply_resources(struct arena *a, const struct service_flags *f, struct task_spec *t)
{
	int limits = f->limit_cpu.given || f->limit_memory.given || f->limit_pids.given;
	int reservations = f->reserve_cpu.given || f->reserve_memory.given;
	struct resources *r;

	if (!limits && !reservations)
		return;
	r = arena_new(a, sizeof(*r));
	if (t->resources)
		*r = *t->resources;
	t->resources = r;
	if (limits) {
		r->limits = changed_limits(a, r->limits, f->limit_cpu, f->limit_memory);
		set_i64(&r->limits->pids, f->limit_pids);
	}
	if (reservations)
		r->reservations = changed_limits(a, r->reservations, f->reserve_cpu,
			f->reserve_memory);
}

static bool sets_restart_policy(const struct service_flags *f)
{
	return f->restart_condition.given || f->restart_delay.given ||
		f->restart_max_attempts.given || f->restart_window.given;
}

static void apply_restart(struct arena *a, const struct service_flags *f, struct task_spec *t)
{
	struct restart_policy *p;

	if (!sets_restart_policy(f))
		return;
	p = arena_new(a, sizeof(*p));
	if (t->restart_policy)
		*p = *t->restart_policy;
	if (f->restart_condition.given)
		p->condition = (int)f->restart_condition.value;
	if (f->restart_delay.given || !t->restart_policy) {
		p->delay = arena_new(a, sizeof(*p->delay));
		*p->delay = f->restart_delay.given ? f->restart_delay.value : RESTART_DELAY_DEFAULT;
	}
	t->restart_policy = p;
	set_u64(&p->max_attempts, f->restart_max_attempts);
	if (f->restart_window.given) {
		p->window = arena_new(a, sizeof(*p->window));
		*p->window = f->restart_window.value;
	}
}

static void apply_update(struct arena *a, const struct service_update_flags *f,
			 struct update_config **config)
{
	struct update_config *u;

	if (!f->parallelism.given && !f->delay.given && !f->monitor.given &&
	    !f->failure_action.given && !f->max_failure_ratio.given && !f->order.given)
		return;
	u = arena_new(a, sizeof(*u));
	if (*config)
		*u = **config;
	else
		*u = (struct update_config){ .parallelism = 1, .monitor = UPDATE_MONITOR_DEFAULT };
	*config = u;
	set_u64(&u->parallelism, f->parallelism);
	set_i64(&u->delay, f->delay);
	set_i64(&u->monitor, f->monitor);
	set_i64(&u->max_failure_ratio, f->max_failure_ratio);
	if (f->failure_action.given)
		u->failure_action = (int)f->failure_action.value;
	if (f->order.given)
		u->order = (int)f->order.value;
}

/* Sets the mode that the options name, unless the service has a mode. */
static void choose_mode(struct arena *a, int64_t wanted, struct service_mode *mode)
{
	if (mode->replicated || mode->global || mode->replicated_job || mode->global_job)
		return;
	switch (wanted) {
	case SERVICE_MODE_GLOBAL:
		mode->global = arena_new(a, sizeof(*mode->global));
		break;
	case SERVICE_MODE_REPLICATED_JOB:
		mode->replicated_job = arena_new(a, sizeof(*mode->replicated_job));
		break;
	case SERVICE_MODE_GLOBAL_JOB:
		mode->global_job = arena_new(a, sizeof(*mode->global_job));
		break;
	default:
		mode->replicated = arena_new(a, sizeof(*mode->replicated));
	}
}

static void set_count(struct arena *a, uint64_t **to, struct option_number n)
{
	if (!n.given)
		return;
	*to = arena_new(a, sizeof(**to));
	**to = (uint64_t)n.value;
}

static int apply_mode(struct arena *a, const struct service_flags *f, struct service_mode *mode,
		      struct errmsg *msg)
{
	struct replicated_mode *r = arena_new(a, sizeof(*r));
	struct job_mode *job = arena_new(a, sizeof(*job));

	choose_mode(a, f->schedule && !f->mode.given ? SERVICE_MODE_REPLICATED_JOB : f->mode.value,
		mode);
	if (f->replicas.given && !mode->replicated && !mode->replicated_job)
		return errmsg_set(msg, ERR_INVALID, "--replicas can only be used with replicated "
			"or replicated-job mode");
	if (f->max_concurrent.given && !mode->replicated_job)
		return errmsg_set(msg, ERR_INVALID,
			"--max-concurrent can only be used with replicated-job mode");
	if (mode->replicated) {
		*r = *mode->replicated;
		set_count(a, &r->replicas, f->replicas);
		mode->replicated = r;
	} else if (mode->replicated_job) {
		*job = *mode->replicated_job;
		set_count(a, &job->total_completions, f->replicas);
		set_count(a, &job->max_concurrent,
			f->max_concurrent.given ? f->max_concurrent : f->replicas);
		mode->replicated_job = job;
	}
	return 0;
}

static int apply_log(struct arena *a, const struct service_flags *f, struct task_spec *t,
		     struct errmsg *msg)
{
	struct driver_config *d;

	if (!f->log_driver && !f->log_opt.count)
		return 0;
	if (!f->log_driver)
		return errmsg_set(msg, ERR_INVALID, "--log-opt needs --log-driver");
	d = arena_new(a, sizeof(*d));
	d->name = f->log_driver;
	for (uint32_t i = 0; i < f->log_opt.count; i++) {
		const char *value, *key = words_key(a, f->log_opt.items[i], &value);

		d->options = labels_with(a, &d->options, key, value);
	}
	t->log_driver = d;
	return 0;
}

void service_spec_init(struct arena *a, struct service_spec *spec)
{
	struct container_spec *c = arena_new(a, sizeof(*c));
	struct task_spec *t = &spec->task_template;

	*spec = (struct service_spec){ .name = NULL };
	c->dns_config = arena_new(a, sizeof(*c->dns_config));
	c->init = arena_new(a, sizeof(*c->init));
	t->container_spec = c;
	t->placement = arena_new(a, sizeof(*t->placement));
	t->resources = arena_new(a, sizeof(*t->resources));
	t->resources->limits = arena_new(a, sizeof(*t->resources->limits));
	t->resources->reservations = arena_new(a, sizeof(*t->resources->reservations));
	spec->endpoint_spec = arena_new(a, sizeof(*spec->endpoint_spec));
}

int service_spec_apply(struct arena *a, const struct service_flags *f, struct service_spec *spec,
		       struct errmsg *msg)
{
	struct task_spec *t = &spec->task_template;
	struct container_spec *c = arena_new(a, sizeof(*c));
	int err;

	if (t->container_spec)
		*c = *t->container_spec;
	t->container_spec = c;
	if (f->name)
		spec->name = f->name;
	err = apply_container(a, f, c, msg);
	apply_resources(a, f, t);
	apply_restart(a, f, t);
	apply_update(a, &f->update, &spec->update_config);
	apply_update(a, &f->roll_back, &spec->rollback_config);
	if (f->force == OPTION_YES)
		t->force_update++;
	change_label(a, &spec->labels, SCHEDULE_LABEL, f->schedule);
	change_label(a, &spec->labels, AUTOSCALE_LABEL, f->autoscale);
	change_label(a, &spec->labels, REBALANCE_LABEL, f->rebalance);
	change_label(a, &spec->labels, DEADLINE_LABEL, f->deadline);
	change_label(a, &spec->labels, COPY_LABEL, f->copy_every);
	change_label(a, &c->labels, SHARE_NETWORK_LABEL, f->share_network);
	change_label(a, &c->labels, SHARE_PID_LABEL, f->share_pid);
	change_label(a, &c->labels, SHARE_IPC_LABEL, f->share_ipc);
	change_label(a, &c->labels, SHARE_VOLUMES_LABEL, f->share_volumes);
	if (err == 0)
		err = apply_log(a, f, t, msg);
	if (err == 0)
		err = apply_mode(a, f, &spec->mode, msg);
	if (err == 0)
		err = service_lists_apply(a, f, spec, msg);
	if (err == 0 && sets_restart_policy(f))
		scheduled_job_keep_policy(spec);
	return err == 0 ? run_flags_apply(a, f, t, msg) : err;
}
