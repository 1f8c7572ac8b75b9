/* service_manager.h - asks systemd what it does with the daemon, and keeps its helpers alive. I/O.
 *
 * SIGTERM does not say whether a restart follows, or the host shuts down. systemd's list of jobs
 * does; the scripts of OpenRC and procd write it into the file `stopping` in the runtime folder.
 */
#ifndef SB_APPLETS_DAEMON_HOST_SERVICE_MANAGER_H
#define SB_APPLETS_DAEMON_HOST_SERVICE_MANAGER_H
#include <stdbool.h>
#include <sys/types.h>
#include "base/slice.h"

#define SERVICE_MANAGER_UNIT "swarmbox.service"

enum { UNIT_NAME_MAX = 256 }; /* with the NUL, systemd.unit(5) */

/* Why the daemon ends. */
enum stop_reason {
	STOP_FAILURE, /* without a signal; the init system starts it again */
	STOP_RESTART,
	STOP_ASKED, /* an explicit stop */
	STOP_SHUTDOWN, /* of the host */
	STOP_ALL, /* Ctrl-C, or the daemon's container stops; the helper processes exit, too */
};

struct loop;

/* Returns true if systemd runs this host. */
bool service_manager_is_systemd(void);
/* Returns true if systemd has started this very process as a service. */
bool service_manager_is_parent(void);
/* Names the service that a process belongs to; "" if there is no such service. */
void service_manager_unit_of(pid_t pid, char unit[UNIT_NAME_MAX]);
/* Returns true if the unit runs or is about to. Waits for systemctl. */
bool service_manager_wants(const char *unit);
/* Runs systemctl with up to three words, ended by NULL, and waits. Returns true if it succeeds. */
[[nodiscard]] bool service_manager_run(const char *const *words);
/* Starts the program that writes systemd's jobs to the descriptor. Returns as spawn_start. */
pid_t service_manager_list_jobs(const struct loop *l, int output);
/* Derives from the output of service_manager_list_jobs why the unit received SIGTERM. */
enum stop_reason service_manager_parse_jobs(struct slice jobs, const char *unit);
/* Returns the reason in the file `stopping` and removes the file, or STOP_ASKED without the
 * file. */
enum stop_reason service_manager_take_note(const char *run_dir);
/* Writes the file `stopping`, to record that the next SIGTERM is for a restart. */
void service_manager_note_restart(const char *run_dir);
/* Moves a process out of the unit's control group. Returns false if the kernel refuses. */
[[nodiscard]] bool service_manager_release(pid_t pid);
/* Returns true if the unit is from before 0.8, which `swarmbox upgrade` does not replace: systemd
 * stops such a unit when the kernel kills any of its processes for lack of memory. */
bool service_manager_stops_at_oom(void);
/* Moves a helper process out of the daemon's cgroup if the init system kills that whole cgroup
 * whenever the daemon exits. procd does that, and so does the systemd unit of swarmbox's first
 * release. */
void service_manager_shelter(pid_t helper);
/* Waits for the socket of a service that has just been started, for up to 20 s. */
void service_manager_await(const char *api_path);
#endif
