/* stack_look.h - reads all services of a stack, and the tasks of their newest specs, in two
 * requests. Pure. */
#ifndef SB_APPLETS_CLI_STACK_LOOK_H
#define SB_APPLETS_CLI_STACK_LOOK_H
#include "applets/lib/cli/objects.h"

struct stack_look;

/* Announces the two requests of stack_look_read, so that they are sent early (prefetch.h). a:
 * scratch memory. */
void stack_look_announce(struct cli *cli, struct arena *a, const char *stack);
/* Requests the stack's services and tasks, and returns the answers in a. If a request has failed,
 * stack_look_find returns its error. */
const struct stack_look *stack_look_read(struct cli *cli, struct arena *a, const char *stack);
/* Finds the named service and its tasks in the answers of stack_look_read. The results borrow from
 * `look`. Errors as objects_get_exact. */
[[nodiscard]] int stack_look_find(const struct stack_look *look, const char *name,
				  struct service *service, struct objects *tasks,
				  struct errmsg *msg);
#endif
