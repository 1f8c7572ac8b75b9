/* fixed_address.h - what a task's networks mean for its placement (model/interface.h). Pure. */
#ifndef SB_APPLETS_MANAGER_NETWORK_FIXED_ADDRESS_H
#define SB_APPLETS_MANAGER_NETWORK_FIXED_ADDRESS_H

struct arena;
struct node;
struct pass;
struct state;
struct task;
struct task_spec;

/* Returns what the node lacks for the spec's networks, as in "interface eth1" or "network lan", in
 * a; or NULL. */
const char *fixed_missing_network(struct arena *a, const struct state *s,
				  const struct task_spec *spec, const struct node *node);
/* Returns why a task with a fixed address cannot get a node yet, or NULL. */
const char *fixed_must_wait(const struct pass *turn, const struct task *t);
/* Returns 1 if a task's successor has got its fixed address, as after the loss of its node. */
int fixed_is_succeeded(const struct state *s, const struct task *t);
#endif
