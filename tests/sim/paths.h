/* paths.h - the two paths between simulated hosts: the tunnel, and plain VXLAN. Pure. */
#ifndef SB_SIM_PATHS_H
#define SB_SIM_PATHS_H
#include "applets/lib/net/netmap.h"

struct effect_check;
struct host;
struct scenario;

/* Answers EFFECT_CHECK, as daemon/doctor does for the paths. */
void paths_check(struct host *host, const struct effect_check *x);
/* The invariant of a settled swarm: if it encrypts, no host has a plain network. */
bool paths_are_as_chosen(const struct host *host, const struct netmap *record, char why[256]);

/* Steps of scenarios: "HOST closes the PATH path", "HOST opens all paths", and "the machines show
 * their paths". */
void paths_close(struct scenario *s, char *const *args);
void paths_open(struct scenario *s, char *const *args);
void paths_show(struct scenario *s, char *const *args);
#endif
