/* nodes.h - simulated nodes: their certificates and roles, the users who change these, and
 * invariants. Part of sim.h. Pure. */
#ifndef SB_SIM_NODES_H
#define SB_SIM_NODES_H
#include "applets/manager/state/state.h"
#include "applets/lib/step/step.h"
#include "crypt/token.h"
#include "crypt/x509.h"

struct sim;
struct host;
struct client_request;
struct entry_seen;
struct netmap;
struct raft;

enum { HOSTS = 9 };

/* A host's identity in the swarm. */
struct identity {
	int enrolled;		/* the host has a certificate */
	enum node_role role;	/* role in the certificate */
	uint64_t certified;	/* serial number of the certificate (the manager's authority.h) */
	int64_t not_after_s, renew_at_s;
	int due;		/* renew at once */
	int removed;		/* the host knows that its node was removed */
	struct slice stored;	/* the last EFFECT_STORE, in the run's arena */
	unsigned store_count;	/* since a scenario has shown it */
	/* before the host is enrolled: */
	enum node_role wanted;	/* role that the token gives */
	char token[TOKEN_TEXT_LEN + 1];
	int request;		/* number of the certificate request; 0 = none yet */
	char first_cert[X509_PEM_MAX];	/* begins with the certificate for that request */
	/* during a request: */
	uint64_t asking;	/* counts the attempts */
	int under_way;
	int tried;		/* number of managers asked so far */
	/* when the request was sent: */
	int token_fits, was_removed;
	uint32_t asked_level;	/* that its request named */
	uint64_t version;	/* version of its node object */
};

/* The connection of a worker's agent to a manager. */
struct agent_link {
	uint64_t epoch;		/* 0 = not connected */
	struct host *at, *last, *caller;
	uint64_t id;		/* the manager's id of the session */
	uint64_t last_us[2], held_us[2];	/* as in struct peer_end; [0] to the agent, [1] to
						 * the manager */
	int restarting, closing;	/* the manager ignores the agent's messages */
	int dialing;
	uint64_t wait_us;
};

/* Simulated administrators. */
struct admins {
	char tokens[2][TOKEN_TEXT_LEN + 1], old_tokens[2][TOKEN_TEXT_LEN + 1];	/* indexed by
										 * role */
	int is_last;		/* the only manager got the order to become a worker */
	int busy;		/* a change of the swarm's settings is under way */
	int is_rotating;	/* that change replaces this token, whose old value was: */
	enum node_role rotating;
	char before[TOKEN_TEXT_LEN + 1];
	int requests;		/* number of certificate requests used so far */
	uint64_t clean_us;	/* when dead nodes were last removed */
};

/* ---- authority.c ---- */

enum {
	AUTHORITY_REQUESTS = 96,
	AUTHORITY_RENEWAL = 0,	/* its key does not matter */
	AUTHORITY_NAMED = 1,	/* contains a subject, which is not allowed */
	AUTHORITY_FIRST = 2,	/* the first of those for one node each */
};

/* Return PEM. */
const char *authority_cert(void);
const char *authority_key(void);
const char *authority_request(int number);
/* Reads the first certificate of a text. ERR_INVALID: no certificate in it. */
int authority_read(struct slice pem, struct x509_cert *cert);

/* ---- nodes.c ---- */

/* Returns 1 if the host's certificate says so. */
int nodes_is_manager(const struct host *host);
/* Lists the managers that the host knows; returns their number. */
int nodes_contacts(const struct host *host, struct host *list[HOSTS]);
void nodes_set_contacts(struct host *host, struct host *const *list, int n);
/* Tells the host about managers that will stay; returns their number. */
int nodes_look_up(struct host *host);
/* Returns 1 if both hosts accept each other's certificate. */
int nodes_trust(const struct host *a, const struct host *b);
/* Returns 1 if `to` answers calls of `from` at its cluster port. */
int nodes_reach(const struct host *from, const struct host *to);
/* Builds the body of a certificate request in out; token may be NULL. */
struct slice nodes_request(int request, const char *token, struct buf *out);
/* Returns the next unused request number. */
int nodes_new_request(struct sim *sim);
/* Requests a certificate until the host gets one, then starts it. */
void nodes_join(struct host *host);
/* The host's process has started. */
void nodes_begin(struct host *host);
void nodes_answered(struct client_request *r, const struct effect_reply *x);
/* Uses the certificate in a manager's answer. */
void nodes_take_certificate(struct host *host, const struct json *root);
/* No answer will come to this request. */
void nodes_lost(struct client_request *r);
/* The host has learned that its node was removed. */
void nodes_removed(struct host *host);
/* Handle EFFECT_NODE and EFFECT_ASK_REMOVED. */
void nodes_told(struct host *host, const struct effect_node *x);
void nodes_ask_removed(struct host *host, struct slice address);

/* ---- agents.c ---- */

/* A worker's process has started. */
void agents_begin(struct host *host);
/* The process has ended; silent: see net_crash. */
void agents_crash(struct host *host, int silent);
/* Ends the agent's connection. */
void agents_reset(struct host *agent);
/* As agent_client_follow. */
void agents_follow(struct host *agent, struct host *leader);
/* No message passes: both ends notice it after CHANNEL_SILENT_MS. */
void agents_cut(struct host *agent);
/* On a worker: a message from its worker part; a message from its manager part. */
void agents_send_up(struct host *host, const struct effect_session_send *x);
void agents_send_down(struct host *host, const struct effect_session_send *x);
/* On a manager: a message for another host's agent. */
void agents_send(struct host *manager, const struct effect_session_send *x);
void agents_drop(struct host *manager, const struct effect_session_drop *x);

/* ---- operators.c ---- */

void admins_start(struct sim *sim);
/* Changes roles now and then. */
void admins_roles(struct sim *sim);
void admins_remove(struct sim *sim);
void admins_lose(struct sim *sim);
void admins_tokens(struct sim *sim);
/* Replaces the join token of that role. */
void admins_rotate(struct sim *sim, enum node_role role);
void admins_away(struct sim *sim);
/* Phase 2: turns one worker into a manager and one manager into a worker. */
void admins_change_all(struct sim *sim);
/* Called every second for each host. */
void admins_look(struct host *host);
/* The host has joined. */
void admins_joined(struct host *host);
/* Observes a change of the state. */
void admins_note(struct sim *sim, const struct change *change);
int admins_was_removed(const struct sim *sim, const char *node_id);
/* Returns 1 if every host knows another manager than this one. */
int admins_may_go(const struct host *host);
/* Returns 1 if short-lived certificates are already set in the swarm. */
int admins_lives_set(const struct sim *sim);
void admins_answered(struct sim *sim, struct client_request *r, const struct effect_reply *x);

/* ---- check_nodes.c ---- */

/* Returns 1 if the newest committed configuration contains the id. */
int check_nodes_member(const struct sim *sim, uint64_t raft_id);
/* Returns 1 if the host's record of all nodes contains the current key of each running node. */
int check_tunnel_keys(const struct host *host, const struct netmap *nodes, char why[256]);
/* Observes the next committed entry. */
void check_nodes_commit(struct sim *sim, const struct entry_seen *e);
/* Checks a change of the state: only reports of members may change it. */
void check_nodes_note(struct sim *sim, const struct change *change);
/* Checks a certificate's lifetime against the swarm's settings. */
void check_nodes_life(struct sim *sim, const struct x509_cert *cert);
/* The host's agent gets the order to open a new session. */
void check_nodes_begins(struct host *host);
/* To be called before the manager handles a message. */
void check_nodes_heard(struct host *host, const struct event_peer_message *ev);
/* Returns 1 if the host has the role that it should have; otherwise explains it in why. */
int check_nodes_agreed(const struct host *host, const struct raft *leader, char why[256]);
#endif
