/* Implements task_names.h. */
#include "applets/manager/dispatch/task_names.h"
#include <string.h>
#include "applets/lib/engine/container.h"
#include "applets/lib/engine/hostname.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/engine/template.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/task.h"

enum { NAMES_OF_TASK = 3 }; /* the task's name, its host name, and Compose's container name */

/* Returns the hostname of the task's container, or NULL. The engines' default is the beginning of
 * the container's id, which the task's node reports. */
static const char *task_hostname(struct arena *a, const struct task *t, const struct node *home)
{
	const char *chosen = hostname_of_task(a, t);
	const struct container_status *seen = t->status.container_status;
	const struct node_description *about = &home->description;
	const struct template_node node = { home->meta.id, about->hostname, about->platform.os,
					    about->platform.architecture };
	const struct template_values values = { .task = t,
						.task_name = task_name(a, t),
						.node = &node };
	const char *id = seen && seen->container_id ? seen->container_id : "";
	struct errmsg ignored = { "" };

	/* Clients of the service must not resolve its hostname to a container of `compose run`. */
	if (chosen && settings_of_container(t->spec.container_spec).is_one_off)
		return NULL;
	if (chosen)
		return template_expand(a, &values, chosen, &ignored);
	return strspn(id, "0123456789abcdef") >= TASK_NAMES_SHORT_ID ?
		       arena_str(a, (struct slice){ id, TASK_NAMES_SHORT_ID }) :
		       NULL;
}

/* Adds what the node has reported about a container that a user has attached to the network outside
 * any service: its DNS settings and its MAC address. Ignores a MAC address that may belong to
 * another container. */
static void add_attached_facts(const struct task *t, struct netmap_task *to)
{
	const struct container_status *seen = t->status.container_status;
	const struct network_attachment *only = t->networks_attachments.items;

	if (seen->has_other_dns)
		to->flags |= NETMAP_OWN_SERVERS | NETMAP_OWN_SHORT_NAMES;
	if (only->addresses.count && container_mac_is_free(seen->mac, only->addresses.items[0]))
		to->mac = seen->mac;
}

/* Returns the MAC address that the service has chosen in the network of this address, or 0. */
static uint64_t chosen_mac(const struct task *t, uint32_t address)
{
	const struct network_attachment *all = t->networks_attachments.items;

	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		const struct labels options = task_driver_opts(t, all[i].network.id);
		struct slice text =
			slice_of(all[i].addresses.count ? all[i].addresses.items[0] : "");
		uint32_t own;

		if (options.count && ipv4_parse(slice_cut(&text, '/'), &own) == 0 && own == address)
			return container_mac_parse(
				slice_of(settings_of_interface(&options).mac_address));
	}
	return 0;
}

static bool awaits_own_health(const struct task *t)
{
	if (t->status.run && t->status.run->started_at)
		return container_state_is_up(t) && !in_place_is_well(t);
	return t->status.state < TASK_RUNNING && t->desired_state >= TASK_RUNNING &&
	       !in_place_is_stopped(t);
}

void task_names_make_sole(const struct strings *aliases, struct netmap_task *to)
{
	to->flags |= NETMAP_SOLE;
	if (to->name_count > 1 && strings_have(aliases, to->names[1]))
		to->name_count--;
}

/* Returns the number of replicas if s belongs to a project and has is_confined set, else 0. */
static uint64_t count_project_replicas(const struct service *s)
{
	const struct replicated_mode *mode = s->spec.mode.replicated;

	if (!s->is_confined || !labels_get(&s->spec.labels, PROJECT_NAME_LABEL))
		return 0;
	if (s->spec.mode.replicated_job)
		return *s->spec.mode.replicated_job->total_completions;
	return mode && mode->replicas ? *mode->replicas : 0;
}

bool task_names_is_single(const struct service *s)
{
	return count_project_replicas(s) == 1;
}

const char *task_names_of_first(struct arena *a, const struct service *s)
{
	const char *key = labels_get(&s->spec.labels, PROJECT_SERVICE_LABEL);

	if (count_project_replicas(s) <= 1 || !key)
		return NULL;
	return arena_printf(a, "%s-%s-1", labels_get(&s->spec.labels, PROJECT_NAME_LABEL), key);
}

void task_names_add_replica(struct arena *a, const struct service *s, const struct task *t,
			    const struct strings *aliases, struct netmap_task *to)
{
	const int is_first = t->slot <= 1;
	const char *name = is_first ? task_names_of_first(a, s) : project_labels_name(a, s, t);

	if (!name || (!is_first && strings_have(aliases, name)))
		return;
	if (strcmp(to->names[to->name_count - 1], name) != 0)
		to->names[to->name_count++] = name;
}

void task_names_fill(struct arena *a, const struct task *t, const struct node *home,
		     struct netmap_task *to)
{
	const struct container_spec *spec = t->spec.container_spec;
	const char *hostname = task_hostname(a, t, home);

	to->names = (const char **)arena_array(a, NAMES_OF_TASK, sizeof(*to->names));
	to->names[to->name_count++] = task_name(a, t);
	if (hostname && *hostname && strlen(hostname) <= TASK_NAMES_HOST_MAX)
		to->names[to->name_count++] = hostname;
	/* The task's node is about to drain the task's connections and stop it, so send it no new
	 * clients. A node that is not ready would not stop the task. */
	if (in_place_must_halt(t) && home->status.state == NODE_READY)
		to->closed = 1;
	if (awaits_own_health(t) && task_is_active(t) && home->status.state != NODE_DOWN)
		to->flags |= NETMAP_STARTING;
	if (spec && spec->dns_config && spec->dns_config->nameservers.count)
		to->flags |= NETMAP_OWN_SERVERS;
	if (!task_is_attachment(t))
		to->mac = chosen_mac(t, to->address);
	else if (t->status.container_status)
		add_attached_facts(t, to);
}
