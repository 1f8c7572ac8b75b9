/* scenario.h - plays a file of steps against a simulated swarm, and compares what happens with what
 * the file expects. I/O.
 *
 * A file is text for readers. A line that begins with # is a comment. Other lines are steps: a
 * command on a host ("host1$ swarmbox node ls"), or an event from outside ("host2 is killed"). The
 * indented lines after a step are what the simulator must observe between this step and the next:
 * the command's output, then events, sorted by their first word. A file always gives the same run.
 * Lines that begin with > are the input of the command before them.
 *
 *	scenario.c		reads the file, compares
 *	scenario_steps.c	events from outside
 *	scenario_command.c	commands: the real ones of applets/, and single requests
 *	scenario_events.c	events that are observed
 *	compose/		laptops, files and programs, for `swarmbox compose` (computers.h)
 */
#ifndef SB_SIM_SCENARIO_H
#define SB_SIM_SCENARIO_H
#include "applets/lib/cli/cli.h"
#include "applets/manager/peer_message.h"
#include "sim.h"

enum {
	SCENARIO_EVENTS = 1000, SCENARIO_WORDS = 40, SCENARIO_KEYS = 9,
	SCENARIO_TEXT_MAX = 1 << 20, SCENARIO_IMAGES = 4,
};

/* An image whose containers end by themselves. */
struct scenario_image {
	const char *name;
	uint64_t after_us;	/* from the start */
	int exit_code;
};

/* One or several equal requests of a step. */
struct scenario_call {
	struct scenario_call *next;
	struct host *host;
	int number;		/* in the background: its number; 0 = the step waits */
	uint64_t first, count;	/* ids of the requests */
	uint64_t open;		/* requests that are not answered completely */
	int *statuses;		/* by request, on the heap; 0 = no answer */
	struct buf body;	/* of a single request's answer */
};

/* What a command has cost its link. */
struct scenario_tally {
	uint64_t round_trips, requests;
	uint64_t bytes;		/* of the answers */
	struct buf *log;	/* gets each round trip's requests in a line; or NULL */
};

struct scenario {
	struct sim *sim;
	struct arena arena;		/* emptied at the end of the scenario */
	struct buf output;		/* of the current step's command, by line */
	const char *events[SCENARIO_EVENTS];	/* since the current step began */
	uint32_t event_count;
	struct map seen;		/* id of an object -> its state in the last event */
	struct map members;		/* raft id -> struct host, also of former members */
	uint64_t leader;		/* raft id of the last leader */
	const char *keys[SCENARIO_KEYS];	/* the swarm's unlock keys so far */
	struct scenario_image images[SCENARIO_IMAGES];	/* whose containers end by themselves */
	int image_count;
	enum { REGISTRY_WORKING, REGISTRY_LIMITED, REGISTRY_SILENT } registry;
	int pulls, published, builds;	/* counts of images.c */
	const char *ill_image;		/* its health checks fail, or NULL */
	const char *busy_image;		/* its containers share the load, or NULL */
	uint64_t load;			/* percent of a CPU that they need together */
	const char *asked_service;	/* its name: each host receives requests for it */
	uint64_t request_rate;		/* a second, at each host */
	struct balancers *balancers;	/* traffic/balancer.h; NULL at first */
	struct bucket *bucket;		/* of bucket.c; NULL at first */
	struct computers *computers;	/* compose/computers.h; NULL at first */
	struct slice input;		/* of the current step's command */
	int hides_events, draws_times;
	uint64_t last_of_client;	/* the next command gets so many requests through; 0: all */
	int is_client_killed;		/* then; else it only loses its link */
	struct scenario_tally *tally;	/* unless NULL, commands send their announced reads ahead */
	struct scenario_call *calls;
	uint64_t last_request;
	int backgrounds;		/* number of calls in the background so far */
	struct errmsg error;		/* why the current step cannot be carried out */
};

/* Plays a file. Returns 1 if everything happens as it expects; otherwise prints the differences.
 * write: writes what happened into the file. trace: as `sim --trace`. */
int scenario_play(const char *path, int write, int trace);

/* For tests in C: begins a scenario without a file. */
struct scenario *scenario_new(int trace);
void scenario_free(struct scenario *s);
/* Plays a step, with the lines of its input. Returns what happened, by line, in s->arena. */
const char *scenario_do(struct scenario *s, const char *step);

/* ---- scenario_steps.c ---- */

/* Runs a step that is no command. Errors: s->error. */
void scenario_step(struct scenario *s, char *const *words, int count);
/* Returns the host called "host2", "leader" or "follower"; or NULL with s->error. */
struct host *scenario_host(struct scenario *s, const char *name);

/* ---- scenario_command.c ---- */

/* Runs a command on a host. Errors: s->error. */
void scenario_command(struct scenario *s, struct host *host, char **words, int count);
/* The same for a line with a prompt: on a laptop, or on a host. */
void scenario_type(struct scenario *s, const char *name, char **words, int count);
/* As cli->exchange, straight to the host's manager or worker. */
int scenario_exchange(struct host *host, const struct cli_request *r, struct arena *a,
		      struct cli_answer *answer, struct errmsg *msg);
/* For tests in C: sends a request, and returns the answer's body, in s->arena; *status 0: no
 * answer. */
const char *scenario_ask(struct scenario *s, struct host *host, const char *method,
			 const char *path, const char *body, int *status);
/* The same in the background: the request is the first of s->calls until its answer has ended. */
void scenario_send(struct scenario *s, struct host *host, const char *method, const char *path,
		   const char *body);
/* For tests in C: sends a manager a message in the name of a raft id, which needs no connection. */
void scenario_say(struct host *to, uint64_t raft_id, const struct peer_message *m);
/* For clients.c: a piece of an answer (status 0: not the first one); no more answers, because the
 * process ended. */
void scenario_answered(struct host *host, uint64_t id, int status, struct slice body, int more);
void scenario_lost(struct host *host);
void scenario_calls_done(struct scenario *s);
/* The client of call `number` disconnects. */
void scenario_give_up(struct scenario *s, int number);

/* ---- scenario_events.c ---- */

/* Notes an event. The first word is what it is about. Does nothing in a run from a seed. */
void scenario_event(struct sim *sim, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Observes a change of the committed state. */
void scenario_changed(struct sim *sim, const struct change *change);
/* Observes a committed change of the managers. */
void scenario_members(struct sim *sim, const struct raft_config *old,
		      const struct raft_config *now);
/* The host has sealed its data folder with another key. */
void scenario_sealed(struct host *host);
/* To be called after each step of a manager: observes the leader. */
void scenario_look(struct sim *sim);
/* Returns the text with names instead of ids, which differ from run to run. */
const char *scenario_readable(struct scenario *s, const char *text);
/* Returns how much CPU time a container of this image has used since it was last measured. */
int64_t scenario_used(const struct sim *sim, const char *image, uint64_t us);
/* Observes the secrets that the host's lb gets. */
void scenario_keyring(struct host *host, const struct effect_node *x);
/* Returns how containers of this image end, or NULL if they run until they are stopped. */
const struct scenario_image *scenario_end_of(const struct sim *sim, const char *image);
#endif
