/* init_options.h - the settings that the client who creates a swarm has asked for. Pure. */
#ifndef SB_APPLETS_MANAGER_INIT_OPTIONS_H
#define SB_APPLETS_MANAGER_INIT_OPTIONS_H
#include "applets/lib/model/node.h"

/* Changes the defaults in c to those of the request's body, which is decoded into a. */
void init_options_take(struct cluster *c, const char *options, struct arena *a);
#endif
