/* kernel.h - gives the kernel, lb and dns what data_plane.h has computed. Pure.
 *
 * Repeats whatever was refused, as long as it is needed. Calls step_context.h and tasks/. */
#ifndef SB_APPLETS_WORKER_KERNEL_H
#define SB_APPLETS_WORKER_KERNEL_H
#include "applets/worker/network/data_plane.h"
#include "applets/worker/tasks/tasks.h"

struct port_errors {
	struct step_context *step;
	struct worker_tasks *tasks;
	struct data_plane *plane;
	struct map errors; /* "SERVICE-ID tcp/80" -> struct errmsg */
	size_t netmap_bytes; /* size of lb's netmap file; 0: write it as a whole */
	/* the netmap has changed since the last EVENT_PUBLISHED that was reported */
	int netmap_new;
	struct errmsg netmap_why; /* why the netmap file cannot be written, or "" */
	uint64_t netmap_retry_ms; /* when to try writing it again; 0: not needed */
};

enum firewall { FIREWALL_UNKNOWN, FIREWALL_SHUT, FIREWALL_OPEN, FIREWALL_OPEN_IPV6 };

struct worker_kernel {
	struct step_context *step;
	const struct worker_session *session;
	struct worker_tasks *tasks;
	struct data_plane *plane;
	struct port_errors *ports;
	int plane_due; /* recompute the kernel's settings */
	int has_run; /* this process has computed the kernel's settings from a complete netmap */
	/* the number of EFFECT_SOCKETS requests that await their EVENT_SOCKETS; other events may
	 * come in between */
	int awaits_listeners;
	/* true while task states are not reported until EVENT_SOCKETS arrives; otherwise a task
	 * that does not listen would look ready */
	int holds_reports;
	/* When to send settings again that the kernel refused; 0: it refused none. */
	uint64_t plane_retry_ms;
	uint64_t ipv6_retry_ms; /* like plane_retry_ms, for the IPv6 table */
	uint64_t ipv6_pause_ms; /* the pause before the last retry of the IPv6 table */
	enum firewall firewall; /* UNKNOWN: the engine has restarted and may have changed it */
	enum firewall firewall_asked; /* UNKNOWN: no request is under way */
	int firewall_again; /* the firewall has changed since the request */
	uint64_t firewall_retry_ms; /* when to repeat a failed request; 0: not needed */
	unsigned firewall_tries;
	/* the engine needs IPv6 forwarding before it creates an IPv6 network */
	int engine_needs_forwarding;
	struct buf firewall_rules; /* the firewall's rules, from the last answer */
	enum tunnel_state { TUNNEL_UNKNOWN, TUNNEL_STOPPED, TUNNEL_RUNS } tunnel;
	/* Whether the kernel has the rules of net/tunnel_rules.h. The state is also UNKNOWN after
	 * the kernel has refused them, or another program has changed them. */
	enum guard_state { GUARD_UNKNOWN, GUARD_REMOVED, GUARD_SENT } guard;
	struct kernel_refusal {
		int is_open; /* the kernel refused the last messages */
		int is_lasting; /* no removed interface explains the refusal, so it is logged */
		uint64_t since_ms;
	} refused[NETLINK_RULES + 1]; /* by family */
	struct arena routes_arena; /* owns routes and interfaces */
	/* the host's routes and interfaces, for the node's description */
	struct strings routes, interfaces;
	/* the host's address in the other IP family, for the node's description; may be unset */
	struct ip second_address;
	uint64_t rebuild_ms; /* when to look for removed bridges; 0: not needed */
};

/* A network whose bridge the kernel should have. */
struct expected_bridge {
	const char *id, *name;
};

/* ---- kernel.c: networks and ports in the node's kernel ---- */

/* Handles changes of the netmap, or that this node leaves the swarm. */
void kernel_netmap(struct worker_kernel *kernel);
/* Handles EVENT_LINKS: interfaces, addresses, and rules that other programs have removed. */
void kernel_links(struct worker_kernel *kernel, struct slice messages);
/* Removes the bridge of a network that the engine has removed: Podman leaves it behind if our VXLAN
 * device was still connected when the last container ended. */
void kernel_drop_bridge(struct worker_kernel *kernel, const char *network_id);
/* Creates the bridge of the ingress network. Podman would wait for the first container, but a node
 * without tasks forwards clients, too. */
void kernel_add_ingress(struct worker_kernel *kernel, const char *network_id);
/* Handles lb's status file. */
void kernel_ports(struct worker_kernel *kernel, struct slice status, int whole);
void kernel_answered(struct worker_kernel *kernel, const struct event_network_done *ev);
/* Sends refused settings again, if that is due. */
void kernel_retry(struct worker_kernel *kernel);
/* Sets our firewall rules again, as after the engine's restart, which may put its rules first. */
void kernel_check_firewall(struct worker_kernel *kernel);
void kernel_firewall(struct worker_kernel *kernel, const struct event_firewall *ev);
/* Stops new connections to the tasks of these nodes. */
void kernel_silent(struct worker_kernel *kernel, struct slice peers);
/* Sends the changed settings to the kernel. If kernel_is_rebuild_due, also creates those of
 * `bridges`, a list of struct expected_bridge, that are missing. */
void kernel_run(struct worker_kernel *kernel, struct list bridges);
/* While leaving: returns 1 if the kernel has none of our settings left. */
int kernel_is_clean(const struct worker_kernel *kernel);
/* Returns 1 if it is time to look for bridges that another program has removed. */
int kernel_is_rebuild_due(const struct worker_kernel *kernel);
/* Returns the netmap's records of services, by their ids; the texts are borrowed. */
struct labels kernel_records(const struct worker_kernel *kernel, struct arena *a);
void kernel_done(struct worker_kernel *kernel);

/* ---- listeners.c: where the tasks' programs listen ---- */

/* Emits an EFFECT_SOCKETS, if one is due. Returns 1 until its answer has come. */
int listeners_ask(struct worker_kernel *kernel);
/* Handles EVENT_SOCKETS, the list of listening sockets, and records the ports at which each task
 * refuses connections. */
void listeners_take(struct worker_kernel *kernel, struct slice lines);

/* ---- port_errors.c: published ports that lb cannot serve here ---- */

void port_errors_done(struct port_errors *ports);
/* Reads lb's status file (lb_status in lb/routing/lb.h). If `whole` is set, the text replaces all
 * earlier lines. */
void port_errors_status(struct port_errors *ports, struct slice status, int whole);
/* Writes the changes of the netmap for lb and dns, and retries until that succeeds. */
void port_errors_publish(struct port_errors *ports);
void port_errors_retry(struct port_errors *ports);
/* Handles EVENT_PUBLISHED. why: the error, or empty. */
void port_errors_published(struct port_errors *ports, struct slice why);
/* Returns why a port of the task's service is not served, or NULL. *causes: set if another program
 * has the port; may be NULL. */
const char *port_errors_error(const struct port_errors *ports, const struct worker_task *t,
			      uint64_t *causes);
#endif
