/* send.h - sends the steps of a plan to the manager. Pure.
 *
 * All functions return 0, or an error of cli_call with msg.
 */
#ifndef SB_STACK_SEND_H
#define SB_STACK_SEND_H
#include "applets/lib/cli/cli.h"
#include "applets/stack/deploy/plan.h"

enum { SEND_BYTES_MAX = 1500000 };	/* of the steps' bodies; a log entry has at most 2 MiB */
/* Of a stack's secrets and configs: every manager keeps them in memory, and in each snapshot. */
enum { SEND_PAYLOAD_BYTES_MAX = 12 << 20 };

/* Sends nothing. Returns ERR_LIMIT with msg if the stack exceeds SEND_PAYLOAD_BYTES_MAX. */
int send_check_size(const struct stack *stack, struct errmsg *msg);
/* Makes the changes of all these steps or of none, and prints their lines. */
int send_steps(struct cli *cli, const struct plan_step *steps, uint32_t n, struct errmsg *msg);
/* Does the same for a plan, whose secrets and configs may have any size together: the manager keeps
 * their data out of sight until the change. ERR_LIMIT: the rest exceeds SEND_BYTES_MAX. */
int send_plan(struct cli *cli, struct plan *plan, struct errmsg *msg);
/* Sets has_new_data in the steps that update a secret. Changes nothing in the swarm. */
int send_comparisons(struct cli *cli, struct plan *plan, struct errmsg *msg);
/* Fails as send_plan would, and changes nothing. */
int send_rehearsal(struct cli *cli, struct plan *plan, struct errmsg *msg);
/* The same, but it also fails if another stack has the host or port of a route. */
int send_strict_rehearsal(struct cli *cli, struct plan *plan, struct errmsg *msg);
/* Prints the member "Warnings" of an answer. root may be NULL. */
void send_print_warnings(struct cli *cli, const struct json *root);
/* Prints the plan's own warnings. */
void send_print_plan_warnings(struct cli *cli, const struct plan *plan);
#endif
