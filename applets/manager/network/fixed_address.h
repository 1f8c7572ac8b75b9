/* fixed_address.h - gives a fixed address to one task at a time (model/interface.h). Pure. */
#ifndef SB_APPLETS_MANAGER_NETWORK_FIXED_ADDRESS_H
#define SB_APPLETS_MANAGER_NETWORK_FIXED_ADDRESS_H

struct pass;
struct state;
struct task;

/* Returns why a task with a fixed address cannot get a node yet, or NULL. */
const char *fixed_address_must_wait(const struct pass *turn, const struct task *t);
/* Returns 1 if a task's successor has got its fixed address, as after the loss of its node. */
int fixed_address_is_succeeded(const struct state *s, const struct task *t);
#endif
