/* computers.h - the hosts and laptops on which a scenario's user has a shell. Pure.
 *
 * Files exist from a scenario's first `cd` on. Until then there are no computers, containers run
 * no programs, and volumes have only their histories of writes (../contents.h).
 *
 *	laptop$ cd /home/me/shop	creates the folder. The others are laptop2, and the hosts
 *	laptop$ cat > compose.yaml	and the other commands of tools.h
 *	> services:			such lines are the input of the command before them
 *	laptop$ export SWARMBOX_HOST=ssh://host2	at first, a laptop talks to host1
 *	laptop$ git commit		adds all but the paths in .gitignore, commits and pushes
 *	laptop2$ git pull		clones or updates; folders of one name share their origin
 *	host1$ docker build -t NAME .	see images_build_dockerfile; `compose build` also reads the
 *					Dockerfile of the working directory
 *	host1$ docker tag NAME NAME
 *	laptop$ curl shop_web/PATH	see programs.h
 */
#ifndef SB_TESTS_SIM_COMPOSE_COMPUTERS_H
#define SB_TESTS_SIM_COMPOSE_COMPUTERS_H
#include "../scenario.h"
#include "tools.h"

struct cli;
struct compose_edge;

struct computer {
	struct memfs fs;
	struct tools_view view;
	struct host *host; /* its host, or NULL for a laptop */
	struct labels commits; /* private: a checkout's folder -> the number of its commit */
};

/* Returns the laptop or host of that name; NULL before the first `cd`, or for another name. */
struct computer *computers_find(const struct scenario *s, const char *name);
/* Returns the host's files, or NULL before the first `cd`. */
struct memfs *computers_disk(const struct host *host);
/* Returns the host whose socket gets the computer's requests; or NULL with s->error. */
struct host *computers_manager(struct scenario *s, const struct computer *c);
/* Plays a command other than swarmbox. Errors: s->error. */
void computers_run(struct scenario *s, const char *name, struct strings words);
/* Lets a command see the computer's files, variables and git, until the next call. */
void computers_equip(struct computer *c, struct cli *cli, struct compose_edge *edge);
/* Returns the Dockerfile in the working directory of the computer from the last computers_equip, or
 * NULL. */
const char *computers_dockerfile(void);
void computers_done(struct scenario *s);
#endif
