/* host.h - turns the kernel's files about a host and its containers into metrics, with the names of
 * node_exporter and cAdvisor. Pure.
 *
 * Sources: proc(5), and the kernel's admin-guide for cgroup-v1, cgroup-v2 and iostats. A missing
 * file or number leaves its samples out.
 */
#ifndef SB_APPLETS_WEB_HOST_H
#define SB_APPLETS_WEB_HOST_H
#include "codec/metrics.h"
#include "applets/lib/model/session.h"

enum { HOST_CONTAINER_FAMILIES = 10 };

struct host_files {
	struct arena *arena;
	/* Returns the content of a file, in a; empty if it cannot be read. */
	struct slice (*read)(struct arena *a, const char *path);
};

/* CPU time of all processors since the host started, in the kernel's ticks. */
struct host_ticks {
	int64_t all, idle;
};

struct host_container {
	const struct task *task;
	const char *id;		/* the engine's */
	int64_t pid;
};

/* Sets the load's memory, and its CPU since *ticks, which it advances. */
void host_load(const struct host_files *f, struct host_ticks *ticks, struct session_load *load);
/* Returns how many processes the kernel has killed for lack of memory in the slices where systemd
 * puts containers; 0 without systemd or cgroup v2. */
int64_t host_oom_kills(const struct host_files *f);
/* Writes the node_* families about CPUs, memory, disks and network interfaces. */
void host_metrics(const struct host_files *f, struct metrics *m);
/* Begins the container_* families; each needs a buf of its own. */
void host_containers_begin(struct metrics m[HOST_CONTAINER_FAMILIES]);
/* Adds one container to these families, unless its process has ended. now_us: Unix time. */
void host_container(const struct host_files *f, const struct host_container *c, int64_t now_us,
		    struct metrics m[HOST_CONTAINER_FAMILIES]);
#endif
