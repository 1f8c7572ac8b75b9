/* programs.h - what runs in a container once a scenario has files (computers.h). Pure.
 *
 * A command of tools.h runs and exits. Any other program is a server at port 80. At each start it
 * reads its variables and its mounted files, and obeys these words in them:
 *
 *	BUGGY	it runs and is healthy, but answers each request with 500
 *	CRASH	it exits with 1 after 100 ms
 *	DEAF	it runs and is healthy, but does not listen
 *	DOOMED	it exits with 1 after 4 s
 *	FADING	the same after 12 s
 *	ILL	its health check fails
 *	NOEXEC	the engine refuses to start it
 *	SELDOM	it is well after 1 s, but the engine's first health check comes after 30 s
 *	SLUGGISH	its first health check passes after 20 s
 *
 * `curl SERVICE` asks each container to which the host would lead a request, for its variable
 * RELEASE; `curl SERVICE/PATH` asks for that file. `curl -v` names the containers by their ids.
 * `curl SERVICE/.image` asks for the version of the image (../images.h).
 *
 * A task always reads the copies of its read-only files, also on the host that has the originals.
 */
#ifndef SB_TESTS_SIM_COMPOSE_PROGRAMS_H
#define SB_TESTS_SIM_COMPOSE_PROGRAMS_H
#include "../scenario.h"

/* Carries out the part of EFFECT_TASK_FILES that writes the task's files. */
void programs_take_files(struct host *host, const struct effect_task_files *x);
/* Gives a new container its program. Returns a bind's source that is missing, or NULL. */
const char *programs_create(struct host *host, struct container *c, const struct json *body);
/* Returns true if the engine must refuse the start. */
bool programs_cannot_start(const struct container *c);
/* Returns true if the program answers with 500. */
bool programs_is_buggy(const struct container *c);
/* Returns true if the program needs long to get healthy. */
bool programs_is_slow(const struct container *c);
/* Returns true if the program is well long before the engine checks that. */
bool programs_is_seldom_checked(const struct container *c);
/* Returns true if the health check takes 3 s, although its timeout is 2 s. The keyword TARDY causes
 * that. */
bool programs_is_check_tardy(const struct container *c);
/* Returns true if, after a restart, the health check fails from the 10th second on, within a long
 * start_period. The keyword RELAPSING causes that. */
bool programs_is_relapsing(const struct container *c);
/* Starts the container's program. Returns true if its health check will fail. */
bool programs_start(struct host *host, struct container *c);
/* Appends what the container's command has printed, as the engine's stream. */
void programs_output(const struct container *c, struct buf *out);
/* Carries out a client's request for a container: like engine_carry_out, with exec, kill, pause,
 * unpause and top. */
int programs_call(struct host *host, const struct call_seen *request, struct buf *out);
/* Plays `curl URL`, whose request enters the swarm at the host `entry`. entry may be NULL after an
 * error. */
void programs_curl(struct scenario *s, const struct host *entry, struct slice url, int shows_ids);
#endif
