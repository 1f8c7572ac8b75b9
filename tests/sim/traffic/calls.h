/* calls.h - which tasks a task reaches by a name, and which source address they see. Pure.
 *
 * Each host's own netmap decides, with the tables of applets/dns. The kernel is not simulated: a
 * task's flags say whether its node translates the source.
 */
#ifndef SB_TESTS_SIM_TRAFFIC_CALLS_H
#define SB_TESTS_SIM_TRAFFIC_CALLS_H

struct scenario;

/* The step "SERVICE calls NAME", also with an address. For each of the service's open tasks and
 * each task that it may reach, it shows the address, the source that the server sees, that source's
 * reverse name, and whether the reverse name leads back to the source. */
void calls_show(struct scenario *s, char *const *args);
#endif
