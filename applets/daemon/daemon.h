/* daemon.h - the node's daemon: runs manager, worker and lb. I/O. */
#ifndef SB_APPLETS_DAEMON_DAEMON_H
#define SB_APPLETS_DAEMON_DAEMON_H
#include "applets/daemon/host/config.h"

/* Runs the node until it is stopped. Returns the exit status; logs errors and writes them to
 * ready_fd. config must live as long. */
int daemon_run(struct daemon_config *config);

int init_main(int argc, char **argv);
int join_main(int argc, char **argv);
int manager_main(int argc, char **argv);
int worker_main(int argc, char **argv);
#endif
