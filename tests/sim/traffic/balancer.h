/* balancer.h - simulates the clients of routes, and each host's counters of their requests. Pure.
 *
 * Requests go in turn to the tasks that accept connections according to the host's own netmap
 * (routing table). A request gets a 5xx if there is no such task, or if the task's program is BUGGY
 * (compose/programs.h). A scenario's step may also let a percentage of requests fail. As the daemon
 * does, a host gives its worker the counters and a load every SESSION_LOAD_MS.
 */
#ifndef SB_TESTS_SIM_TRAFFIC_BALANCER_H
#define SB_TESTS_SIM_TRAFFIC_BALANCER_H
#include "base/slice.h"

struct effect_requests;
struct host;
struct scenario;

/* The step "HOST gets N requests a minute for ROUTE with P percent errors". It replaces the host's
 * last such step for the same ROUTE. ROUTE stands for all routes whose names begin with it. */
void balancer_send_requests(struct scenario *s, char *const *args);
/* The step "HOST also gets N requests a minute for ROUTE that no task answers": lb counts them as
 * 4xx, and as unserved. Use it after the step above, because that step resets it. */
void balancer_send_unserved(struct scenario *s, char *const *args);
/* The step "each host gets N requests a second for SERVICE", for autoscaling. */
void balancer_set_load(struct scenario *s, char *const *args);
/* Answers EFFECT_TRAFFIC with the requests that balancer_set_load has configured. */
void balancer_tell_requests(struct host *host);
/* The step "HOST keeps a request for PATH to SERVICE": adds an entry to its request log. */
void balancer_keep_request(struct scenario *s, char *const *args);
/* Answers EFFECT_REQUESTS, with one entry in each page. */
void balancer_read_requests(struct host *host, const struct effect_requests *x);
/* The step "the lb of HOST restarts": its counters begin at 0. */
void balancer_restart(struct scenario *s, char *const *args);
/* The step "the messages about answers are counted": shows those since the last such step. */
void balancer_show_messages(struct scenario *s, char *const *args);
/* Call it for each message of a session, so that balancer_show_messages can count them. */
void balancer_note_message(struct host *host, struct slice message);
void balancer_done(struct scenario *s);
#endif
