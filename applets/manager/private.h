/* private.h - the manager's struct and what its files call of each other. Pure.
 *
 *	manager.c      the step: events in, log and state, timer
 *	leadership.c   all that begins and ends with a leadership; the control loops' transactions
 *	requests.c     API requests: here, for the leader, for other managers
 *	serving.c      runs those that are for this manager
 *	sessions.c     agents' sessions, of our own agent and through other managers
 *	membership.c   who is a manager: joining, leaving, promoting
 *	levels.c       the levels of our log and of the other managers; raises the swarm's
 *	clocks.c       the leader's clock, for all managers
 *	outdated.c     ends the leadership of an old copy of the first manager
 *	snapshots.c    snapshots: our own, from the leader, for followers
 *	unlock_key.c   what the data folder's key is sealed with
 *	step.c         what all of these use; it calls none of them
 *
 * manager.c calls the others, and they call it back for one reason: after calling Raft, they let
 * manager.c carry out its decisions (step_take, step_propose). requests.c also passes on a
 * user's request to leave. No other files here call each other both ways.
 */
#ifndef SB_APPLETS_MANAGER_PRIVATE_H
#define SB_APPLETS_MANAGER_PRIVATE_H
#include "applets/manager/api/audit_outcomes.h"
#include "applets/manager/dispatch/worker_calls.h"
#include "applets/manager/history/history.h"
#include "applets/manager/leaving.h"
#include "applets/manager/migrate/migrate.h"
#include "applets/manager/health/monitor.h"
#include "applets/manager/backups/backup_loop.h"
#include "applets/manager/orchestrate/autoscale.h"
#include "applets/manager/older_nodes.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/peer_message.h"
#include "applets/manager/request_list.h"
#include "applets/manager/reports/reports.h"
#include "applets/manager/router/router.h"
#include "applets/manager/web/web.h"
#include "crypt/token.h"

enum {
	PEERS_MAX = 2 * RAFT_MEMBERS_MAX,	/* connections: members, and nodes that want to
						 * join */
};

/* An agent's session. A manager has the sessions of the agents that are connected to it, including
 * its own agent; the leader has all sessions. */
struct agent_session {
	struct agent_session *next, *previous;	/* in the list of agents connected to us */
	struct address at;
	char node_id[ID_LEN + 1];
	struct ip address;	/* at the leader: its agent connects from there */
	struct recipient *to;	/* at the leader: what the agent knows (assignments.h) */
	uint64_t leadership;	/* if the agent is connected to us: the leadership that was last
				 * told about the session */
	int announced;
	bool is_held;		/* at the leader: not served, see older_nodes.h */
	int told_leave;		/* own agent: it got the order to leave */
};

struct sessions {
	struct map all;		/* struct address -> struct agent_session */
	/* Agents connected to us; sessions of an older leadership come first. */
	struct agent_session *first, *last;
	uint64_t leadership;	/* counts leaderships: agents open a new session with each */
	enum session_end end;		/* how to end the sessions of an older leadership */
	uint64_t next_ms;		/* end no more of them before then */
	uint64_t alone_ms;		/* no leader is known: close the agents' connections then */
	uint64_t alone_wait_ms;
	struct older_nodes older;	/* at the leader */
};

/* A node that asked to join or to leave the managers. */
struct wish {
	uint64_t raft_id;
	int leaves;
	char about[RAFT_ABOUT_MAX];
};

enum { WISHES_MAX = RAFT_MEMBERS_MAX };

struct clock_reading {
	struct leader_clock clock;
	uint64_t at_ms;			/* by our monotonic clock */
	bool is_set;
};

/* Another manager that we are connected to. */
struct peer_up {
	uint64_t id;
	char node_id[ID_LEN + 1];	/* from its certificate */
	uint64_t certified;		/* log index in it: when it became a manager */
	int awaited;			/* it has no rights; its first message may be PEER_MEMBERS
					 * (outdated.c) */
	uint32_t level, log_level;	/* from PEER_LEVEL; 0 = none has arrived */
	int is_reported;		/* we have logged that one of us is too old */
	struct clock_reading told;	/* from its last PEER_CLOCK */
	bool knows_our_clock;		/* we have sent PEER_CLOCK on this connection */
};

struct membership {
	struct peer_up up[PEERS_MAX];
	uint32_t up_count;
	int purge_due;			/* check `up` again: a node may have lost its role */
	int admitted;			/* we are or were a member */
	char about[RAFT_ABOUT_MAX];	/* our text in the configuration: "NODE-ID ADDRESS:PORT" */
	int unsettled;			/* the configuration has learners, or two members of the
					 * same node */
	int out;			/* the leader has told us that we were removed */
	uint64_t alone_ms;		/* when to ask for the reason, if no leader is known, or if
					 * we lead alone and other nodes are silent; 0 = never */
	char asked[RAFT_ABOUT_MAX];	/* the silent node that was asked last; form: `about` */
	uint64_t ask_ms;		/* when to ask again to join; 0 = no need */
	uint64_t alone_wait_ms, ask_wait_ms;	/* the last pause between two tries, for each; 0 =
						 * no try yet */
	struct raft_config settled;	/* the newest configuration that we saw committed */
	uint64_t seen_index, seen_ms;	/* the newest configuration's entry, and when we saw it */
	int is_settling;		/* a newer one is not committed yet */
	/* The managers as the API shows them: the members of Raft's configuration, and until that
	 * is committed also the members that it removes. */
	struct api_manager list[RAFT_MEMBERS_MAX];
	char text[RAFT_MEMBERS_MAX][RAFT_ABOUT_MAX];
	uint32_t count;
};

/* Snapshots that are being written or received. */
struct snapshots {
	uint64_t saving_index;		/* our own, being saved; 0 = none */
	uint64_t retry_ms;		/* after a failure: when to try again */
	int unreadable;			/* our newest snapshot is unreadable: write another */
	uint64_t saved_bytes;		/* size of the newest snapshot: the log must grow in
					 * proportion before the next one */
	/* A snapshot from the leader: */
	struct raft_snapshot meta;	/* our metadata for it; index 0 = none */
	struct state state;		/* the objects received so far */
	struct state_loader loader;
	int loading;
	/* For recovery: */
	struct buf head;		/* the first bytes, until the metadata is complete */
};

/* Everything that begins and ends with a leadership. Exists only while this manager leads. */
struct leadership {
	struct orchestrator orchestrator;
	struct assignments assignments;
	struct rollout_watch verdicts;
	struct audit_outcomes outcomes;
	struct backup_loop offsite;
	struct autoscaler autoscaler;
	struct reports reports;
	struct worker_calls calls;
	struct migration migration;
	bool is_migrating;		/* meanwhile it does nothing else (migrate/migrate.h) */
	struct clock_reading clock;	/* as last sent to all managers */
	uint64_t began_ms;
	uint64_t user_index;		/* index of a user's unfinished transaction; 0 = none */
	uint64_t own_index;		/* index of our own unfinished transaction; 0 = none */
	struct batch *batch;		/* of the first held request, while it is being checked */
	struct request_id batch_id;	/* that request */
	int users_first;		/* the last transaction was our own: users come first now */
	int pass_due;			/* something has changed since the control loops ran */
	uint32_t changes;		/* objects that this step has changed */
	bool owes_assignments;		/* the next step is theirs, if they are due */
	int has_report;			/* this step has read an agent's report */
	uint64_t pass_ms;		/* when the control loops must run in any case; 0 = no
					 * need */
	uint64_t proof;			/* read ticket for assignments_proved; 0 = none */
	struct wish wishes[WISHES_MAX];
	uint32_t wish_count;
	/* Node ids of former managers that a repair has made workers, until their next session.
	 * Their logs are about to be dropped, so a vote for one of them could cost the quorum. */
	struct map returning;
	uint64_t away_id, away_ms;	/* a disconnected learner, and when to remove it */
};

/* Returns 1 if a transaction, a user's or our own, is being checked, or is in the log but not
 * applied yet. */
static inline int leadership_has_txn(const struct leadership *lead)
{
	return lead->own_index || lead->user_index || lead->batch;
}

/* The unlock key that seals the data folder, and the entry from which on the state is newer than
 * the folder. */
struct unlock_key {
	char key[UNLOCK_TEXT_LEN + 1];	/* "" = none */
	uint64_t after;
};

struct levels {
	/* The log has entries of this level, which is above the state's, until this entry is
	 * applied. */
	uint32_t ahead;
	uint64_t ahead_index;
	uint32_t marked;		/* of the last EFFECT_LEVEL; 0 = none yet */
	uint32_t told;			/* to the other managers, likewise */
	int is_stopped;			/* we have met an entry that is too new for us */
};

struct manager {
	const struct manager_config *config;
	struct rng rng;
	struct raft raft;
	struct state state;
	struct state_loader loader;	/* for recovery */
	int loading;
	struct leadership *lead;	/* NULL: this manager does not lead the swarm */
	struct api api;
	struct requests requests;
	struct sessions sessions;
	struct membership members;
	struct snapshots snapshots;
	struct unlock_key unlock_key;
	struct levels levels;
	struct arena scratch;		/* scratch memory of one step */
	struct buf out;			/* the message that is being built */
	uint64_t last_forwarded;	/* newest number of a request sent to another manager */
	uint64_t leader, leader_term;	/* the manager that gets our sessions and requests */
	uint64_t forward_ms;		/* when to try forwarding again; 0 = nothing waits */
	int flushing;			/* waiting for EVENT_FLUSH */
	int64_t time_ns;		/* the swarm's time in the last step */
	int64_t started_ns;		/* and at EVENT_START */
	/* An earlier process has applied the entries up to the first index. It may have applied
	 * those up to the second, unless a leader replaces them. */
	uint64_t shown_index, maybe_shown_index;
	uint64_t time_ms;		/* the monotonic clock at time_ns */
	int64_t ahead_ns;		/* difference between the swarm's time and this host's
					 * clock */
	char *disk_error;		/* on the heap: why the log cannot be written; NULL = it
					 * can */
	uint64_t stop_ms;		/* when to exit at the latest; 0 = not stopping */
	uint64_t stop_after_ms;		/* when to exit at the earliest */
	int stop_led;			/* we led other managers when we got the order to stop */
	struct leaving leaving;
	int leave_asked;		/* our agent got the order to leave */
};

/* The context of one step. */
struct step {
	struct manager *m;
	const struct event *ev;
	struct effects *fx;
	struct raft_update update;
};

/* ---- step.c ---- */

/* Returns the update for the next call of Raft. */
struct raft_update *step_update(struct step *s);
/* Returns the entry of a connected manager, or NULL. */
struct peer_up *membership_peer(const struct manager *m, uint64_t peer);
/* Returns 1 if the state has everything that the API needs. */
int step_is_set_up(const struct manager *m);
/* Returns 1 if we may answer for the swarm: we lead, can write the log, and are not handing over
 * the leadership. */
int step_is_leader(const struct step *s);
/* Returns 1 if this manager is the only member. */
int step_is_alone(const struct manager *m);
/* Tells the driver to connect to the other members of this configuration. */
void step_set_peers(struct step *s, const struct raft_config *c);
/* Returns the earlier of two deadlines; 0 = none. */
uint64_t step_sooner(uint64_t a, uint64_t b);
void step_send(struct step *s, uint64_t peer, const struct peer_message *message);
/* Like step_send, but replaces an existing effect. */
void step_send_as(struct step *s, uint64_t peer, const struct peer_message *message,
		  struct effect *x);
void step_send_raft(struct step *s, const struct raft_message *message);

/* ---- manager.c ---- */

/* Carries out the decisions of the last call of Raft. */
void step_take(struct step *s);
/* Proposes a transaction's entry. Returns 0 and *index, or the error of raft_propose. */
int step_propose(struct step *s, struct slice entry, uint64_t *index);
/* Starts leaving the swarm, at a user's request. */
void step_leave(struct step *s);

/* ---- leadership.c ---- */

/* To be called when Raft's role, term or leader has changed: a leadership may begin or end. */
void leadership_changed(struct step *s);
/* There is a new leader: agents open new sessions, and waiting requests are forwarded. */
void leadership_seek(struct step *s);
/* At the leader: observe a change of the state; the entry at index was applied (err < 0:
 * refused). */
void leadership_note(struct leadership *lead, const struct change *change);
void leadership_applied(struct manager *m, uint64_t index, int err);
/* To be called after each event: answers reads, runs the control loops, proposes changes, and sends
 * agents their orders. Does nothing unless we lead. */
void leadership_run(struct step *s);
/* Returns when leadership_run is due; 0 = never. */
uint64_t leadership_deadline_ms(const struct step *s);
/* After a disk failure, lets the only voter lead without changing anything, so that it still serves
 * the requests that need the nodes' sessions. Only its own node gets assignments: the others must
 * go on restarting their containers as without a manager. */
void leadership_keep_reading(struct step *s);
void leadership_free(struct manager *m);

/* ---- requests.c, serving.c ---- */

void step_api_turn(struct step *s, struct api_context *turn, struct txn *txn);
void requests_request(struct step *s);
void requests_gone(struct step *s, uint64_t id);
void requests_sent(struct step *s, uint64_t id);
void requests_peer(struct step *s, uint64_t peer, const struct peer_message *message);
void requests_peer_down(struct step *s, uint64_t peer);
/* The entry at index was applied, or refused if err < 0. */
void requests_applied(struct step *s, uint64_t index, int err, const struct errmsg *msg);
/* Answers the reads whose ticket is confirmed. requests_may_read returns 1 if there are any. */
void requests_reads(struct step *s);
int requests_may_read(const struct manager *m);
/* Answers the reads that the leader has confirmed and whose entries we have applied. */
void requests_local(struct step *s);
/* Runs waiting changes until one of them starts a transaction, and waiting commands while there is
 * room. requests_may_go returns 1 if one of them can run. */
void requests_held(struct step *s);
int requests_may_go(const struct step *s);
/* Runs the next piece of the leader's batch, which must exist. */
void requests_continue(struct step *s);
/* Frees the leader's batch, if it has one. A request that is still held then begins again. */
void requests_drop_batch(struct leadership *lead);
/* We are no longer the leader: forwards all requests to the next one. */
void requests_lost(struct step *s);
/* Sends requests that wait for a leader, and refuses those that waited too long. */
void requests_forward(struct step *s);
/* At the end of a step: turns replies to other managers' clients into messages. */
void requests_outgoing(struct step *s);

/* ---- sessions.c ---- */

void sessions_begin(struct manager *m);
void sessions_up(struct step *s);
void sessions_down(struct step *s);
void sessions_message(struct step *s);
void sessions_peer(struct step *s, uint64_t peer, const struct peer_message *message);
void sessions_peer_down(struct step *s, uint64_t peer);
/* After sessions_peer_down: that manager's host has stopped answering. */
void sessions_peer_silent(struct step *s, uint64_t peer);
/* There is a new leader or a new term: agents need new sessions. sessions_run opens them in
 * groups. */
void sessions_leader(struct step *s);
/* Returns when sessions_run is due; 0 = never. */
uint64_t sessions_deadline_ms(const struct manager *m);
void sessions_run(struct step *s);
/* Returns 1 if it is the session of this node's own agent. */
int sessions_is_own(const struct manager *m, uint64_t session);
/* At the leader, after assignments_run: if the state lacks a session's node, first makes sure that
 * we still lead, before the agent learns that its node was removed. */
void sessions_prove(struct step *s);
/* We are no longer the leader: forget the sessions of agents that are connected to other
 * managers. */
void sessions_lost(struct step *s);
/* Turns EFFECT_SESSION_SEND and _DROP for other managers' agents into messages to those
 * managers. */
void sessions_outgoing(struct step *s, struct effect *x);
void sessions_done(struct manager *m);

/* ---- membership.c ---- */

void membership_init(struct manager *m);
void membership_up(struct step *s, uint64_t peer);
void membership_down(struct step *s, uint64_t peer);
int membership_is_up(const struct manager *m, uint64_t peer);
/* Returns the current standing of a peer (peer_message.h). */
enum standing membership_standing(const struct manager *m, uint64_t peer);
/* Returns 1 if the sender may send this message now. Answers a request from a manager that is not
 * in our state yet with "try again". */
int membership_hears(struct step *s, const struct peer_message *message);
/* Handles PEER_JOIN and PEER_LEAVE. */
void membership_wish(struct step *s, const struct peer_message *message);
/* Handles PEER_ASK_LEADER. */
void membership_ask_leader(struct step *s, const struct peer_message *message);
/* Handles PEER_LEFT: we are no longer a manager, because we asked to leave or a user demoted us. */
void membership_left(struct step *s, uint64_t raft_id);
/* Our log is outdated (raft/raft.h); `had`: what another manager knows about our former log. */
void membership_outdated(struct step *s, const struct raft_message *had);
/* To be called when Raft's configuration, commit index or role, or a connection, changed. */
void membership_view(struct step *s);
/* Passes another manager's message to Raft, and logs if that manager's log turns out to be
 * outdated. */
void membership_raft(struct step *s, uint64_t peer, const struct raft_message *message);
/* Returns 1 if we vote and no other member has our address: such a member could never answer. */
int membership_is_whole(const struct manager *m);
/* Returns 1 if the configuration was committed since the last membership_view. */
int membership_is_settled(const struct manager *m);
/* After each step: closes the connections with nodes that are no longer managers. */
void membership_purge(struct step *s);
/* Tells the driver which managers to connect to. */
void membership_connect(struct step *s);
/* At the leader: makes the next change of the configuration. At a node that is not a member: asks
 * to join. */
void membership_run(struct step *s);
/* Asks the leader to remove us. Returns 1 when that is done. */
int membership_leave(struct step *s);

/* ---- clocks.c ---- */

/* Returns the leader's clock in this step. */
struct leader_clock clocks_read(const struct step *s);
/* Handles PEER_CLOCK. */
void clocks_told(struct step *s, const struct peer_message *message);
/* On the leader: notices a jump of its clock, and sends PEER_CLOCK where it is due. */
void clocks_run(struct step *s);

/* ---- idle_copies.c ---- */

/* On the leader: handles a node's message of an idle round. */
void idle_copies_report(struct step *s, const char *from, const struct session_round *in);
/* On the leader: sends all confirmations to that manager. */
void idle_copies_tell_all(struct step *s, const struct peer_up *p);
/* Handles PEER_CONFIRMED. */
void idle_copies_told(struct step *s, const struct peer_message *message);

/* ---- levels.c ---- */

/* Returns the level of a member's binary; 0: it is not connected. A node that has lost its log, and
 * is too old to become a member again, counts under its old id. */
uint32_t levels_of_member(const struct manager *m, uint64_t id, const char *node_id);
/* Returns true if that manager is connected and understands all of our log. */
bool levels_follows(const struct manager *m, uint64_t id);
bool levels_may_send(const struct manager *m, const struct raft_message *message);
/* Returns the level that this binary lacks to take part in the swarm; 0: none. */
uint32_t levels_lacking(const struct manager *m);
/* To be called for each record of our log, in order. */
void levels_note_record(struct manager *m, struct slice record);
/* To be called before the leader's snapshot is stored completely. */
void levels_note_snapshot(struct step *s, const struct state *incoming);
/* Returns true if only a replaced entry keeps the data folder above the log's level. */
bool levels_need_snapshot(const struct manager *m);
/* Tells the driver and the other managers if the log's level has changed. To be called before
 * records are written, and after each step. */
void levels_mark(struct step *s);
/* We have met data that is too new: stops Raft for the life of this process. */
void levels_stop(struct step *s, const struct errmsg *why);
/* To be called for a new connection. */
void levels_tell(struct step *s, uint64_t peer);
/* To be called for each message. Returns false if its sender is refused for its age. */
bool levels_hears(struct step *s, enum peer_kind kind);
/* Handles PEER_LEVEL. */
void levels_told(struct step *s, const struct peer_message *message);
/* At the leader, at the end of a pass: raises the swarm's level in view->txn if it may. */
void levels_raise(struct step *s, const struct api_context *context);

/* ---- outdated.c ---- */

/* Tells a member, on a new connection, that several managers vote. */
void outdated_tell(struct step *s, uint64_t peer);
/* Handles PEER_MEMBERS: stops and restarts if that proves that our log is outdated. */
void outdated_told(struct step *s, const struct peer_message *message);
/* Returns 1 if a manager that is not in our state may connect and say PEER_MEMBERS. */
int outdated_listens(const struct manager *m, const char *node_id);
/* At a manager that leads alone: asks a silent node now and then whether we were removed. */
void outdated_ask(struct step *s);
/* Handles EVENT_REMOVED. */
void outdated_removed(struct step *s);
/* To be called for each message: a manager that we have listened to has no rights. */
void outdated_heard(struct step *s, enum peer_kind kind);
/* Our log is forked (raft/raft.h): restarts as a new member, without the log. */
void outdated_forked(struct step *s);
/* Restarts as a new member. is_other: see struct effect_restart. */
void outdated_restart(struct step *s, int is_other);

/* ---- snapshots.c ---- */

void snapshots_init(struct manager *m);
void snapshots_done(struct manager *m);
/* Saves our own snapshot when the log has grown enough. */
void snapshots_save(struct step *s);
void snapshots_saved(struct step *s);
void snapshots_failed(struct step *s);
/* Reads the piece that a follower needs. */
void snapshots_want(struct step *s, const struct raft_want *want);
void snapshots_read(struct step *s);
/* For a snapshot from the leader: receives a piece; gives it up; a piece was stored. */
void snapshots_piece(struct step *s, const struct raft_message *piece);
void snapshots_drop(struct step *s);
void snapshots_stored(struct step *s);

/* ---- unlock_key.c ---- */

void unlock_key_init(struct manager *m);
void unlock_key_done(struct manager *m);
/* To be called before Raft starts, when the log is loaded. */
void unlock_key_start(struct manager *m);
/* Tells the driver when the swarm's unlock key differs from our data folder's. */
void unlock_key_run(struct step *s);
#endif
