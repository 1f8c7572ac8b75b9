/* docker_info.h - describes a node by its engine's /info. Pure. */
#ifndef SB_DOCKER_DOCKER_INFO_H
#define SB_DOCKER_DOCKER_INFO_H
#include "applets/lib/model/node.h"

/*
 * Parses /info into a node's description, in a. hostname replaces the engine's name unless it is
 * NULL. 0, or ERR_INVALID with msg.
 */
int docker_info_parse(struct arena *a, struct slice body, const char *hostname,
		      struct node_description *out, struct errmsg *msg);
#endif
