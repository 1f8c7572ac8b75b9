/* edge.h - implements struct world for a process: network, programs, files, terminal. I/O. */
#ifndef SB_MACHINE_EDGE_H
#define SB_MACHINE_EDGE_H
#include "applets/machine/world.h"
#include "applets/lib/io/remote_client.h"

/* struct world with the data that it keeps between calls. */
struct edge {
	struct world world;	/* the functions; must be the first member */
	struct arena arena;
	struct remote_client client;
	int lock_fd;
};

void edge_init(struct edge *e);
void edge_done(struct edge *e);

/* These functions of struct world start processes: edge/process.c. */
int edge_run(struct world *w, const struct world_program *p, int *status, struct buf *out,
	     struct errmsg *msg);
void edge_each(struct world *w, const struct world_jobs *jobs);
int edge_wait(struct world *w, uint64_t ms);
void edge_forget_interrupt(struct world *w);

int machine_main(int argc, char **argv);
#endif
