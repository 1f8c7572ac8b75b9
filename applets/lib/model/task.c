/* The tables of task.h. */
#include "applets/lib/model/task.h"
#include <string.h>
#include "applets/lib/model/settings.h"
#include "model_private.h"

const char *const task_state_names[] = {
	"new", "pending", "assigned", "accepted", "preparing", "ready", "starting", "running",
	"complete", "shutdown", "failed", "rejected", "remove", "orphaned", NULL,
};

static const struct field container_status_fields[] = {
	ROW(container_status, container_id, "ContainerID", FIELD_STRING, OMIT),
	ROW(container_status, pid, "PID", FIELD_I64, 0),
	ROW(container_status, exit_code, "ExitCode", FIELD_I64, 0),
	ROW(container_status, mac, "MAC", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(container_status, has_other_dns, "OtherDNS", FIELD_BOOL,
	    OMIT | FIELD_INTERNAL),
	ROW(container_status, image_volumes, "ImageVolumes", FIELD_STRINGS,
	    OMIT | FIELD_INTERNAL),
	ROW(container_status, anonymous, "Anonymous", FIELD_STRINGS,
	    OMIT | FIELD_INTERNAL),
	{ 0 },
};
static const struct table container_status_table = {
	"ContainerStatus", sizeof(struct container_status), TABLE_NO_EXTRA,
	container_status_fields,
};

static const struct field port_status_fields[] = {
	ROW_TABLE(port_status, ports, "Ports", FIELD_LIST, OMIT, &port_config_table),
	{ 0 },
};
static const struct table port_status_table = {
	"PortStatus", sizeof(struct port_status), TABLE_NO_EXTRA, port_status_fields,
};

static const char *const refusal_names[] = { "none", "excused", "awaited", "overdue", NULL };
static const struct field refusal_fields[] = {
	ROW_ENUM(task_refusal, stage, "Stage", refusal_names, OMIT),
	ROW(task_refusal, ports, "Ports", FIELD_STRING, OMIT),
	ROW(task_refusal, listeners, "Listeners", FIELD_STRING, OMIT),
	{ 0 },
};
static const struct table refusal_table = {
	"TaskRefusal", sizeof(struct task_refusal), TABLE_NO_EXTRA, refusal_fields,
};

static const struct field task_status_fields[] = {
	ROW(task_status, timestamp, "Timestamp", FIELD_TIME, 0),
	ROW_ENUM(task_status, state, "State", task_state_names, 0),
	ROW(task_status, message, "Message", FIELD_STRING, OMIT),
	ROW(task_status, err, "Err", FIELD_STRING, OMIT),
	ROW_TABLE(task_status, container_status, "ContainerStatus", FIELD_POINTER, OMIT,
		  &container_status_table),
	ROW_TABLE(task_status, port_status, "PortStatus", FIELD_STRUCT, 0, &port_status_table),
	ROW(task_status, causes, "SwarmboxCauses", FIELD_U64, OMIT),
	ROW(task_status, restarts_alone, "RestartsAlone", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW_TABLE(task_status, run, "SwarmboxRun", FIELD_POINTER, OMIT, &task_run_table),
	ROW_TABLE(task_status, refusal, "SwarmboxRefusal", FIELD_POINTER, OMIT,
		  &refusal_table),
	ROW(task_status, awaited, "SwarmboxAwaited", FIELD_STRING, OMIT),
	{ 0 },
};
const struct table task_status_table = {
	"TaskStatus", sizeof(struct task_status), TABLE_NO_EXTRA, task_status_fields,
};

static const struct field attached_spec_fields[] = {
	ROW(attached_network_spec, name, "Name", FIELD_STRING, OMIT),
	ROW(attached_network_spec, labels, "Labels", FIELD_LABELS, 0),
	{ 0 },
};
static const struct table attached_spec_table = {
	"NetworkSpec", sizeof(struct attached_network_spec), TABLE_NO_EXTRA, attached_spec_fields,
};

static const struct field attached_fields[] = {
	ROW(attached_network, id, "ID", FIELD_STRING, 0),
	ROW_TABLE(attached_network, spec, "Spec", FIELD_STRUCT, 0, &attached_spec_table),
	{ 0 },
};
static const struct table attached_table = {
	"Network", sizeof(struct attached_network), TABLE_NO_EXTRA, attached_fields,
};

static const struct field attachment_fields[] = {
	ROW_TABLE(network_attachment, network, "Network", FIELD_STRUCT, 0, &attached_table),
	ROW(network_attachment, addresses, "Addresses", FIELD_STRINGS, OMIT),
	ROW(network_attachment, aliases, "Aliases", FIELD_STRINGS, OMIT | FIELD_INTERNAL),
	ROW(network_attachment, takes_clients, "TakesClients", FIELD_BOOL,
	    OMIT | SINCE(8) | FIELD_INTERNAL),
	{ 0 },
};
static const struct table attachment_table = {
	"NetworkAttachment", sizeof(struct network_attachment), TABLE_NO_EXTRA, attachment_fields,
};

static const struct field failures_fields[] = {
	ROW(node_failures, node_id, "NodeID", FIELD_STRING, OMIT),
	ROW(node_failures, count, "Count", FIELD_U64, OMIT),
	{ 0 },
};
static const struct table failures_table = {
	"NodeFailures", sizeof(struct node_failures), TABLE_NO_EXTRA, failures_fields,
};

static const char *const retention_names[] = { "none", "kept", "ended", NULL };

static const struct field task_fields[] = {
	ROW_TABLE(task, meta, NULL, FIELD_FLAT, 0, &meta_table),
	ROW(task, labels, "Labels", FIELD_LABELS, 0),
	ROW_TABLE(task, spec, "Spec", FIELD_STRUCT, 0, &task_spec_table),
	ROW(task, service_id, "ServiceID", FIELD_STRING, OMIT),
	ROW(task, slot, "Slot", FIELD_U64, OMIT),
	ROW(task, node_id, "NodeID", FIELD_STRING, OMIT),
	ROW_TABLE(task, status, "Status", FIELD_STRUCT, 0, &task_status_table),
	ROW_ENUM(task, desired_state, "DesiredState", task_state_names, 0),
	ROW_TABLE(task, networks_attachments, "NetworksAttachments", FIELD_LIST, OMIT,
		  &attachment_table),
	ROW(task, spec_version, "SpecVersion", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(task, service_name, "ServiceName", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(task, service_labels, "ServiceLabels", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW_TABLE(task, ports, "Ports", FIELD_LIST, OMIT | FIELD_INTERNAL, &port_config_table),
	ROW(task, start_after, "StartAfter", FIELD_TIME, OMIT | FIELD_INTERNAL),
	ROW(task, running_at, "RunningAt", FIELD_TIME, OMIT | FIELD_INTERNAL),
	ROW(task, registry_auth, "RegistryAuth", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW_TABLE(task, job_iteration, "JobIteration", FIELD_POINTER, OMIT, &version_table),
	ROW_TABLE(task, generic_resources, "GenericResources", FIELD_LIST, OMIT,
		  &generic_resource_table),
	ROW(task, home, "Home", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(task, move_to, "MoveTo", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW_TABLE(task, copy, "VolumeCopy", FIELD_POINTER, OMIT, &volume_copy_table),
	ROW(task, level, "Level", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW_TABLE(task, log_driver, "LogDriver", FIELD_POINTER, OMIT | FIELD_INTERNAL,
		  &driver_table),
	ROW(task, awaits_check, "AwaitsCheck", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(task, owners, "Owners", FIELD_STRINGS, OMIT | FIELD_INTERNAL),
	ROW(task, awaits_health, "AwaitsHealth", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW_TABLE(task, group_volumes, "PodVolumes", FIELD_LIST, OMIT | FIELD_INTERNAL,
		  &mount_table),
	ROW_TABLE(task, wish, "SwarmboxWish", FIELD_POINTER, OMIT, &desired_container_table),
	ROW_TABLE(task, failures, "Failures", FIELD_LIST, OMIT | FIELD_INTERNAL,
		  &failures_table),
	ROW(task, is_lost, "Lost", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(task, attempts_used, "AttemptsUsed", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(task, may_restart_alone, "RestartsAlone", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(task, is_held, "Held", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(task, replaces, "Replaces", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(task, is_trial, "Trial", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(task, starts_first, "StartsFirst", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(task, needed_host, "NeededHost", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(task, follows_home, "FollowsHome", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(task, leaves_at, "LeavesAt", FIELD_TIME, OMIT | FIELD_INTERNAL),
	ROW(task, dependencies, "Dependencies", FIELD_STRINGS, OMIT | FIELD_INTERNAL),
	ROW(task, refused_until, "RefusedUntil", FIELD_TIME,
	    OMIT | FIELD_INTERNAL),
	ROW(task, is_relieved, "Relieved", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(task, is_sealed, "Sealed", FIELD_BOOL, SINCE(8) | FIELD_INTERNAL),
	ROW(task, was_healthy, "WasHealthy", FIELD_BOOL, SINCE(8) | FIELD_INTERNAL),
	ROW_ENUM(task, retention, "Retention", retention_names, OMIT | FIELD_INTERNAL),
	{ 0 },
};
const struct table task_table = { "Task", sizeof(struct task), TABLE_NO_EXTRA, task_fields };

int task_is_attachment(const struct task *t)
{
	return t->spec.runtime && strcmp(t->spec.runtime, RUNTIME_ATTACHMENT) == 0;
}

int task_is_active(const struct task *t)
{
	return t->desired_state <= TASK_COMPLETE && !t->is_lost && !t->replaces &&
	       !(t->job_iteration && t->status.state == TASK_COMPLETE);
}

int task_is_prepared(const struct task *t)
{
	return !task_is_dead(t) && t->status.state >= TASK_READY;
}

int task_shown_desire(const struct task *t)
{
	return t->is_lost ? TASK_SHUTDOWN : t->desired_state;
}

int task_is_of_run(const struct service *s, const struct task *t)
{
	return !s->job_status ||
	       (t->job_iteration && *t->job_iteration == s->job_status->iteration);
}

int task_is_dead(const struct task *t)
{
	return t->status.state > TASK_RUNNING;
}

int task_ended_by_itself(const struct task *t)
{
	if (t->status.state == TASK_FAILED || t->status.state == TASK_REJECTED)
		return !(t->status.causes & CAUSE_INTERRUPTED);
	return t->status.state == TASK_COMPLETE || in_place_has_ended(t);
}

static int is_one_off(const struct task_spec *spec)
{
	return spec->restart_policy && spec->restart_policy->condition != RESTART_ANY;
}

int task_may_succeed(const struct service *s)
{
	return s->job_status || is_one_off(&s->spec.task_template);
}

int task_has_succeeded(const struct task *t)
{
	if (in_place_has_ended(t))
		return t->status.run->exit_code == 0 && is_one_off(&t->spec);
	return t->status.state == TASK_COMPLETE && (t->job_iteration || is_one_off(&t->spec));
}

int task_ended_badly(const struct task *t)
{
	return task_ended_by_itself(t) && !task_has_succeeded(t);
}

int task_occupies_node(const struct task *t)
{
	return t->node_id && t->status.state >= TASK_ASSIGNED && !task_is_dead(t);
}

const struct resource_limits *task_reservations(const struct task *t)
{
	static const struct resource_limits none;

	return t->spec.resources && t->spec.resources->reservations ?
		t->spec.resources->reservations : &none;
}

int task_has_begun(const struct task *t)
{
	const struct container_status *c = t->status.container_status;

	if (t->status.run && (!task_is_dead(t) || in_place_has_ended(t)))
		return t->status.run->started_at && t->status.run->activity != ACTIVITY_STOPPED &&
		       !t->status.run->is_in_hook;
	if (t->status.state == TASK_STARTING)
		return c && c->pid;
	if (t->status.state == TASK_FAILED)
		return c && c->exit_code;
	return t->status.state == TASK_RUNNING || t->status.state == TASK_COMPLETE;
}

/* The engine, too, takes this for an id, and not for a tag of the repository "sha256". */
static int is_full_id(struct slice image)
{
	enum { DIGITS = 64 };

	return slice_is(slice_cut(&image, ':'), "sha256") && image.len == DIGITS &&
	       strspn(image.data, "0123456789abcdef") == DIGITS;
}

const char *task_image_id(const struct task *t)
{
	return task_image_id_of(t->spec.container_spec);
}

const char *task_image_id_of(const struct container_spec *c)
{
	struct slice id = slice_of(c && c->labels.count ? settings_of_container(c).pushed_image :
				   NULL);
	struct slice name = slice_cut(&id, '@');

	if (c && is_full_id(slice_of(c->image)))
		return c->image;
	return id.len && slice_equal(name, slice_of(c->image)) ? id.data : NULL;
}

const char *task_name(struct arena *a, const struct task *t)
{
	const char *service = t->service_name ? t->service_name : "";

	if (t->slot == 0)
		return arena_printf(a, "%s.%s.%s", service, t->node_id ? t->node_id : "",
				    t->meta.id);
	return arena_printf(a, "%s.%llu.%s", service, (unsigned long long)t->slot, t->meta.id);
}

const struct driver_config *task_log_driver(const struct task *t)
{
	const struct driver_config *own = t->spec.log_driver;

	return own && (slice_of(own->name).len || own->options.count) ? own : t->log_driver;
}

struct labels task_driver_opts(const struct task *t, const char *network_id)
{
	const struct network_target *targets = t->spec.networks.items;

	for (uint32_t i = 0; i < t->spec.networks.count; i++) {
		if (slice_is(slice_of(targets[i].target), network_id))
			return targets[i].driver_opts;
	}
	return (struct labels){ NULL, 0 };
}
