/* container.h - a container of a simulated engine. Part of sim.h. Pure. */
#ifndef SB_TESTS_SIM_CONTAINER_H
#define SB_TESTS_SIM_CONTAINER_H
#include <stdint.h>

enum life { CREATED, RUNNING, EXITED };
enum health { NO_CHECK, STARTING, HEALTHY, UNHEALTHY };

enum { CONTAINER_NETWORKS = 4, CONTAINER_VOLUMES = 6, TEXT = 64, CONTAINER_PID = 1000 };

struct attachment {
	char network[TEXT]; /* name of its network */
	char address[24];
};

struct container {
	struct container *next;
	char id[65], name[160], task[32], service[32];
	char image[TEXT];
	uint64_t mark; /* the number by which the simulated client identifies its spec */
	enum life state;
	enum health health;
	int is_paused, exit_code, app, image_version; /* for app and image_version, see images.h */
	uint64_t started_us;
	uint64_t ended_us, started_ns, ended_ns; /* the times in ns are by the host's clock */
	uint64_t measured_us; /* when its usage was last asked for */
	int64_t cpu_ns; /* its CPU time at measured_us */
	unsigned starts, is_restarted_alone; /* alone: restarted while its worker had no session */
	unsigned life; /* the `life` (start count) of the daemon that started it */
	int unasked; /* the daemon that asked for its start had already exited */
	int disowned; /* the start succeeded, but the engine reported an error */
	uint64_t serial, owners[3], owner_pids[3], restarts, is_in_doubt; /* see shares.c */
	struct attachment networks[CONTAINER_NETWORKS];
	int network_count;
	char volumes[CONTAINER_VOLUMES][2 * TEXT]; /* the name of each volume */
	char targets[CONTAINER_VOLUMES][TEXT]; /* the mount point of each volume */
	int is_read_only[CONTAINER_VOLUMES];
	int volume_count;
	uint64_t grace_us; /* the grace period of a stop request without a timeout */
	uint64_t stop_us; /* from the signal to its end; see stops.h */
	int hangs; /* no signal ends it before stop_us, or ever if that is 0 */
	uint64_t told_us; /* when this run was told to end; 0 = never */
	/* its daemon's `life` (start count) at told_us, and when that stop sent SIGKILL */
	unsigned told_life, killed_life;
	int is_hidden; /* the engine does not know it, but its process may run */
	/* its worker has been set to stop it if the managers become unreachable (fencing) */
	int was_fenced;
	char listens[TEXT]; /* its variable LISTEN, see container_steps.h */
	bool runs_check; /* the last exec in the container is its health check */
	uint64_t check_began_us; /* when the last health check was started */
	int runs_cat; /* the last exec in the container is `cat` */
	struct program *program; /* compose/programs.h; NULL in a run without files */
};
#endif
