/* completion.h - what Tab offers after `compose`. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_COMPLETION_H
#define SB_APPLETS_STACK_COMPOSE_COMPLETION_H
#include "applets/stack/compose/compose.h"

struct completion {
	struct compose_edge edge; /* only `look` must be set */
	char **words; /* "compose", and all that follows up to the cursor */
	int count; /* at least 2 */
	struct buf *out; /* receives the candidates, as from applet_complete */
	int takes_file; /* result: a file name is also valid at the cursor */
};

/* A command whose cli->edge is a struct completion. It asks no manager, prints nothing, and returns
 * 0. */
int completion_list(struct cli *cli);
#endif
