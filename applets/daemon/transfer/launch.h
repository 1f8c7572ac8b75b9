/* launch.h - starts a job (job.h) in a new program, `swarmbox transfer`. I/O.
 *
 * That program has none of the daemon's memory. The only keys that it receives are those of its
 * connection, or, if it dials, the node's key for the handshake. They are passed in a file in
 * memory, which the program closes at once. Its environment is empty, except for the variable that
 * marks swarmbox's image (io/host_root.h) and, in restic's job, the variables of
 * lib/runner/tool_policy.h.
 */
#ifndef SB_APPLETS_TRANSFER_LAUNCH_H
#define SB_APPLETS_TRANSFER_LAUNCH_H
#include "applets/lib/cli/option.h"

struct channel_config;
struct effect_transfer;
struct tls;

struct launch {
	const struct effect_transfer *order;
	const char *folder, *frozen_link, *engine_path; /* as in struct job and its runner */
	const char *remapped_dir; /* for owners_read; may be NULL */
	const struct channel_config *channels;
	int result_fd; /* gets the text of an error, or a note for the log */
	int fd; /* the job's connection (peer_connection.fd), or -1 if it is given none */
	struct tls *tls; /* the TLS state of fd, with the request still unread, or NULL */
};

/* Replaces a forked copy of the daemon by the job. It runs the daemon's own binary, even if that
 * file has been replaced. The exit status is as for job_run. */
_Noreturn void launch_job(const struct launch *l);

/* The applet; its only command provides the help. */
extern const struct command launch_commands[];
[[nodiscard]] int launch_main(int argc, char **argv);
#endif
