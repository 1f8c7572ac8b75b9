/* sim.h - a cluster in simulated time: the real manager, worker, log and snapshots of several
 * hosts, with simulated disks, network, clocks, engines and clients that fail, all driven by one
 * seed. Pure.
 *
 *	main.c          seeds, options, statistics, output
 *	sim.c           time: the queue of events; the phases of a run
 *	host.c          a process: steps, effects, crash, pause, restart
 *	clocks.c        a host's clocks
 *	store.c         timing and faults of a host's log and snapshots (storage.h)
 *	disk.c          the simulated disk (disk.h)
 *	net.c           connections between managers
 *	nodes.c         certificates and roles of hosts
 *	agents.c        sessions between workers' agents and managers
 *	authority.c     the swarm's root certificate; certificate requests
 *	faults.c        faults that a timer causes
 *	operators.c     administrators: roles, removals, lost machines, tokens
 *	versions.c      hosts with different levels, and their checks (versions.h)
 *	log_observer.c  records the hosts' logs and checks Raft's guarantees
 *	durability.c    checks messages against what is on disk
 *	engine.c        containers, networks and their faults; engine_calls.c: the engine's API
 *	stops.c         containers that stop slowly, or hang (stops.h)
 *	contents.c      what volumes and copies contain (contents.h)
 *	transfers.c     jobs (transfers.h); volume_jobs.c: those with volumes
 *	backups.c       a backup and its restore; machines that join again (backups.h)
 *	volume_users.c  runs about volumes: users, faults, the operator (volume_users.h)
 *	project_users.c runs about projects; check_affinity.c has their invariants
 *	clients.c       users of services and networks
 *	kv_users.c      users of the key-value store, and checks of their answers
 *	check.c         invariants of the state, and conditions at the end
 *	check_nodes.c   invariants about nodes and their roles
 *	check_tasks.c   invariants of updates, jobs, placement and scaling (check_tasks.h)
 *	judge/          the promises about data (judge.h); witness.c shows it the run
 *	check_volumes.c the managers' records of volumes against the disks (check_volumes.h)
 *	check_engine.c  invariants while an engine does not answer
 *	scenario.c      plays files of tests/sim/scenario; scenario_steps.c, scenario_command.c and
 *	                scenario_events.c are its parts (scenario.h)
 */
#ifndef SB_SIM_H
#define SB_SIM_H
#include <stdint.h>
#include "applets/daemon/managing/local_node.h"
#include "applets/daemon/managing/recover.h"
#include "applets/daemon/store/storage.h"
#include "applets/manager/state/state.h"
#include "applets/worker/worker.h"
#include "base/map.h"
#include "base/rng.h"
#include "codec/json.h"
#include "committed.h"
#include "bridge_net.h"
#include "container.h"
#include "crypt/token.h"
#include "disk.h"
#include "coverage.h"
#include "judge/excuses.h"
#include "nodes.h"
#include "raft/raft.h"

/* Lines kept for a failed run, and their length. */
enum { SIM_TRACE_LINES = 80, SIM_TRACE_WIDTH = 240 };

enum { US = 1, MS = 1000 * US, SECOND = 1000 * MS, MINUTE = 60 * SECOND };
#define NEVER_US (1000 * 3600 * (uint64_t)SECOND)

enum who { MANAGER, WORKER };

struct sim;
struct host;
struct scenario;

/* A future event of the simulation. */
struct happening {
	uint64_t at_us, sequence;
	void (*run)(struct sim *sim, struct happening *h);
	struct host *host;
	unsigned life;		/* only in this life of the host's process; 0 = in any life */
	enum who who;
	uint64_t id, more;	/* arguments for run */
	char frame;		/* kind of a frame between an agent and its manager */
	int status;		/* HTTP status of the answer to a certificate request */
	struct happening *next;	/* queue of events for a process that does not run now */
	int kept;		/* 1 = in that queue, so do not free it after run */
	struct event ev;	/* its bytes follow this struct */
};

/* An event that the engine remembers for clients that ask for past events. */
struct past_event {
	int64_t wall_ns;
	struct slice text;	/* on the heap */
};

struct engine {
	struct container *containers;
	struct bridge_net *networks;
	struct map calls;	/* life and id of the call, as one number -> struct ecall */
	int away, was_cold;	/* was_cold: its last outage ended the containers */
	uint64_t docker;	/* its major version; 0: it is 20.10 */
	uint64_t docker_minor;	/* with `docker` */
	int gets_live_restore;	/* it has it after that outage all the same */
	uint64_t told_us;	/* when a worker first learned that the engine is away */
	unsigned told_life;	/* life of that worker's process */
	int ignores_changes;	/* it answers no POST or DELETE below /containers/ */
	int takes_no_calls;	/* it shuts down: it answers nothing new, but sends events */
	int hides_images;	/* it answers each GET below /images/ with an error */
	int alone;		/* no caller waits for what is carried out now */
	int is_overdue;		/* the call that is carried out now has waited for a container */
	uint64_t awaited, await_us;	/* that call waits so long for this container's end */
	uint64_t serial, since_ns;	/* since_ns: when it last came back from that */
	struct image_store *store;	/* images.c */
	uint64_t events_call;	/* 0 = none */
	struct past_event *past;	/* since the engine started */
	size_t past_count, past_capacity;
};

/* ---- the log as the simulator observed it -------------------------------------------- */

/* An entry that some host wrote; one object for each index and term. */
struct entry_seen {
	struct entry_seen *next;	/* next entry with the same hash */
	uint64_t index, term, previous;	/* previous: term of the previous entry; 0 = not known */
	enum raft_kind kind;
	struct slice data;
	uint32_t confirmed_by;		/* a bit for each host that has told a leader it has this */
};

/* A record that a host wrote. */
struct record_seen {
	enum raft_record_type type;
	struct raft_hard hard;
	struct entry_seen *entry;
};

/* The expected content of a host's log. */
struct log_seen {
	struct record_seen *records;	/* starting with number `first` */
	uint64_t first, count, capacity;
	struct entry_seen **entries;	/* the valid entries, starting with index base + 1 */
	uint64_t *numbers;		/* number of each entry's record */
	uint64_t base, entry_count, entry_capacity;
	uint64_t durable;		/* the last record number that the manager knows to be
					 * durable */
	uint64_t durable_entries;	/* the last index that it knows to be durable */
	struct raft_hard hard;		/* the newest durable one */
	uint64_t snapshot_index;	/* index of the newest durable snapshot */
	uint64_t installed;		/* index of the last snapshot received completely from a
					 * leader */
};

/* The hosts that would vote for a host in a term. */
struct prevotes_seen {
	uint64_t term;
	uint64_t from[HOSTS];	/* raft ids */
	int count;
};

/* The other managers' addresses. */
struct contacts {
	char texts[RAFT_MEMBERS_MAX][24];
	const char *items[RAFT_MEMBERS_MAX];	/* into the texts of the host's store */
	uint32_t count;
};

struct store {
	struct folder folder;
	struct disk disk;
	struct seal_key key;
	struct storage storage;
	struct recovery recovery;
	int cut;		/* the recovery may have lost a part of the log */
	int open;		/* storage.wal is open */
	int syncing;		/* a sync is unfinished, or its end not reported yet */
	/* Where the last synced records begin, if the records of the present sync were appended too
	 * early to prove them durable; else 0. */
	uint32_t unproven_at;
	int disk_hangs;		/* no sync ends */
	int disk_fails;		/* all writes fail */
	struct buf saving;	/* the host's own snapshot while it is written */
	struct sim_committed committed;
	/* node.json: */
	uint64_t raft_id;
	int founder;		/* starts its own swarm */
	int created;		/* a log exists or existed */
	int forced;		/* start as the only remaining manager */
	struct contacts contacts;
	/* The unlock key that seals the folder ("" = none), and the version of the cluster object
	 * that set it. */
	char lock[UNLOCK_TEXT_LEN + 1];
	uint64_t lock_version;
	uint32_t level;		/* the folder's mark; 0 = none */
};

/* A copy of a host's data folder. */
struct copy {
	struct disk_image disk;
	uint64_t raft_id, entries, term;	/* identity and log at that time */
	struct contacts contacts;
	char lock[UNLOCK_TEXT_LEN + 1];
	uint64_t lock_version;
	uint32_t level;
	int alone;		/* it was the only voter */
};

/* One end of a connection between managers. */
struct peer_end {
	uint64_t epoch;		/* id of the connection; 0 = not connected */
	uint64_t raft_id;	/* raft id of the other end */
	uint64_t up_us;		/* when the manager learns that it is connected */
	uint64_t last_us;	/* arrival of the last message: later ones arrive after it */
	uint64_t held_us;	/* messages are blocked until then */
	int wanted;		/* requested by EFFECT_PEERS */
	uint64_t wanted_id;
	int is_silent;		/* the connection will end without a word of the other host */
	int dialing;		/* a connection attempt is under way */
	int unheard_downs;	/* connections whose end the manager has yet to learn of */
};

struct host {
	struct sim *sim;
	int number;		/* from 0 */
	char node_id[32], name[16], address[32];
	struct identity identity;
	struct agent_link agent;
	uint64_t own;		/* a worker's session with its own manager part */
	uint64_t removed_index;	/* index of the entry that removed its node; 0 = none */
	uint64_t removed_us;	/* when that entry was committed */
	unsigned begun;		/* number of sessions opened since then */
	struct manager_config config;
	int is_worker;		/* since its last start */
	struct strings devices, runtimes;	/* that a scenario has given it */
	uint64_t oom_kill_ms;			/* for its worker */
	struct session_load load;		/* likewise; see traffic/balancer.h */
	/* the process: */
	unsigned life;		/* counts starts, from 1 */
	int used;		/* this run uses the host */
	int up, stopping;	/* the second: it got the order to stop */
	int exited;		/* has left the swarm */
	int restarting;		/* restarts at once after its end */
	int dying;		/* the disk decided that the process ends during this call */
	struct happening *waiting, **waiting_last;	/* events that wait until the process runs
							 * and is not busy */
	int stopped;		/* suspended by SIGSTOP until SIGCONT */
	int busy;		/* blocked in a sync */
	uint64_t busy_us;	/* since when */
	struct manager *manager;
	struct local_node *local;	/* of a worker, which has no manager */
	struct worker *worker;
	struct effects fx[2];
	size_t longest_bytes;	/* of the effects of one step of its manager */
	uint64_t timer[2];	/* id of the current timer */
	uint64_t deadline[2];	/* the timer's deadline; 0 = not set */
	uint64_t session, worker_session;	/* the latter as its worker knows; 0: none */
	uint64_t channel_us[2];	/* arrival of the last message to each machine: later ones arrive
				 * after it */
	struct worker_program program;
	char version[48];	/* after an upgrade; else "" */
	struct {
		uint32_t level;
		int is_on_trial;
		uint32_t top_level, settled_level;	/* the highest run; also without a trial */
	} binary;		/* for its next start */
	uint32_t orders_level;	/* see older_orders.h; 0: orders stay as they are */
	int restore_error, dies_restoring, is_full, is_behind_nat, listens;	/* for its jobs */
	int is_tight;			/* its disk takes a copy, but has no room to unpack it */
	char tunnel_key[32], fences[1024];	/* for its worker_config */
	char confirmations[2048];	/* likewise */
	char saved_confirmations[2048];	/* these outlive a boot */
	uint64_t fetch_count;	/* of the copies that it has received */
	uint64_t counted_index;	/* of its log, at the last "counts its work" */
	int is_idle;		/* its containers write to volumes only when they start */
	const char *encryption_obstacle;	/* likewise */
	bool has_closed_path[2];	/* its firewall drops plain VXLAN; the tunnel */
	struct map netmap;	/* as the worker published it: id of a record -> its text */
	int flush_due;		/* EVENT_FLUSH is requested */
	int turn_due;		/* the end of the turn is scheduled */
	/* its clocks: */
	int64_t drift_ppm;
	int64_t wall_ns;	/* total of all forward changes */
	/* disk and network: */
	struct store store;
	struct copy copy;
	struct engine engine;
	struct map volumes, copies;	/* contents.h: by name, and by folder */
	const struct data_image *saved, *restored, *hidden;	/* data_disks.h; NULL: none */
	int has_rejoined;	/* the machine is another host now */
	struct peer_end peers[HOSTS];
	struct log_seen log, log_before;	/* log_before: the log before an unfinished
						 * recovery */
	int recovering;
	struct prevotes_seen prevotes;
	uint64_t confirmed;	/* confirmed round of reads after the last step */
	/* A candidate that asked for this host's vote while the host knew a leader, and its term:
	 * the host must refuse. 0 = the last candidate may get the vote. */
	uint64_t refused, refused_term;
	struct raft_config voters;	/* after the previous step */
	uint64_t config_changes;	/* Raft's counter of configuration changes at that time */
	uint64_t config_us;		/* when the configuration last changed */
	uint64_t resumed_us;	/* when it last resumed after SIGSTOP */
	int ready;		/* was ready at some time in this life */
	uint64_t applied;	/* the manager's applied index at the last check */
	uint64_t compared;	/* index at which its state was last compared */
	uint64_t led_term;	/* the newest term in which it led */
	/* Its disk lost data: no other disk may lose data before this host votes again. */
	enum damage { WHOLE, ROTTEN, LOST, SET_BACK, REBUILDING, DEAD } damaged;
	int rival;		/* it leads a swarm of its own, from an old copy: checks nothing */
	uint64_t damaged_id;	/* raft id that the host had then */
	uint64_t damaged_entries;	/* index up to which its log was durable then */
	int joining;		/* will become a voter for the first time */
	int to_leave;		/* its user wants it to leave */
	int leaving;		/* it got that order in this life */
	uint64_t demoting_us;	/* when its demotion was requested; 0 = not requested */
	int dead;		/* the machine is lost for good: remove its node */
	int away;		/* stays away until its certificate has expired */
};

/* The users' services, by the number in their name. */
enum {
	SERVICE_PLAIN, SERVICE_REBALANCED, SERVICE_WITH_VOLUME, SERVICE_SCALED, SERVICE_JOB,
	SERVICE_GLOBAL, SERVICES,
};
enum { NETWORKS = 3, USER_REQUESTS = 64, REQUESTS = USER_REQUESTS + HOSTS };

/* A service as its user sees it. */
struct client_service {
	char id[32];		/* "" = none acknowledged */
	uint64_t acked;		/* mark of the last acknowledged spec */
	uint64_t undone;	/* mark of the spec that the last rollback has replaced */
	int removing;		/* its removal was requested */
	int busy;		/* a request is under way */
	int rolls_back;		/* a rollback may return to an older spec */
	uint64_t unsure_us;	/* an answer was lost: until this time the change may still
				 * happen */
};

struct client_network {
	char id[32];
	int removing, busy;
	uint64_t unsure_us;
};

enum request_kind {
	REQUEST_NONE, REQUEST_CREATE, REQUEST_UPDATE, REQUEST_REMOVE, REQUEST_NET_CREATE,
	REQUEST_NET_REMOVE, REQUEST_NODE, REQUEST_SWARM, REQUEST_READ, REQUEST_LOGS,
	REQUEST_LEAVE, REQUEST_MEMBER, REQUEST_ATTACH, REQUEST_VOLUME,
	/* by administrators: */
	REQUEST_ROLE, REQUEST_REMOVE_NODE, REQUEST_SETTINGS, REQUEST_ENROL, REQUEST_ATTACK,
	/* by users of the key-value store, from here on: */
	REQUEST_PUT, REQUEST_CAS, REQUEST_DELETE, REQUEST_GET, REQUEST_STALE, REQUEST_WAIT,
	REQUEST_LIST,
};

struct client_request {
	uint64_t id;
	enum request_kind kind;
	struct host *host;	/* the host that got it */
	unsigned life;
	int slot;		/* number of the service, network or key */
	uint64_t mark;		/* mark of the spec; or the value to write */
	uint64_t index;		/* for cas and blocking reads */
	uint64_t sent_us;
	uint64_t sent_applied;	/* the committed index at that time */
	struct host *asker;	/* for REQUEST_ENROL */
};

struct clients {
	struct client_service services[SERVICES];
	struct client_network networks[NETWORKS];
	struct client_request requests[REQUESTS];
	uint64_t last_request, last_mark;
	int node_busy;
	int leaving, left;
};

enum { KV_KEYS = 8 };

/* The value of a key from an index on. */
struct kv_version {
	uint64_t index;		/* index of the entry */
	uint64_t value;		/* 0 = no value */
};

struct kv_history {
	struct kv_version *versions;
	size_t count, capacity;
};

struct kv_users {
	struct kv_history keys[KV_KEYS];
	struct kv_write *writes;	/* starting with value 1 */
	uint64_t last_value, write_capacity;
	struct buf list;		/* the answer to the newest REQUEST_LIST so far */
	uint64_t list_request;
	uint64_t acked;			/* number of acknowledged writes and reads */
	uint64_t whole_us;		/* when the last fault ended */
	unsigned served;		/* hosts that have answered since then, one bit each */
	int over;			/* no more requests */
};

enum { RETIRED = 32 };

struct checks {
	struct state shadow;	/* a state with every committed entry applied once */
	struct entry_seen **committed;	/* starting with index 1 */
	uint64_t *commit_terms;		/* term in which each was first seen as committed */
	uint64_t committed_count, committed_capacity;
	struct map hashes;	/* index -> hash of the state */
	struct map tasks;	/* id -> struct seen_task */
	struct map services;	/* ids of services that ever used start-first */
	struct map removed;	/* ids of removed nodes */
	struct map not_unpacked;	/* names of volumes whose copy a host failed to unpack */
	struct map out;		/* raft ids of former members */
	struct raft_config config;	/* the newest committed configuration */
	struct map leaders;	/* term -> host and raft id of its leader */
	struct map votes;	/* raft id and term -> candidate that got the vote */
	struct map rounds;	/* raft id, term and leader -> newest answered round of reads */
	struct entry_seen *entries[1024];	/* hash table by index and term */
	struct arena arena;	/* owns the entries */
	struct {
		uint64_t raft_id, entries;	/* the length of its durable log when it gave up the
						 * log */
	} retired[RETIRED];
	int retired_count;
	uint64_t scaled_to;	/* replicas of SERVICE_SCALED */
	int has_shrunk;		/* that service, since the faults have ended */
	int64_t restored_ns;	/* the time of the last backup that was restored; 0: none was */
	uint64_t hashed;	/* newest index in hashes */
};

/* The kind of a run. */
struct plan {
	int hosts;		/* number of initial managers */
	int workers;		/* number of initial workers */
	int spare;		/* number of hosts that may join later */
	int short_lives;	/* certificates expire during the run */
	uint64_t faults_us;	/* length of phase 1 */
	uint64_t load;		/* percent of a CPU that SERVICE_SCALED needs; 0: no scaling */
	int services;		/* with users of services */
	int has_volumes;	/* with the users of volume_users.c */
	uint64_t habits;	/* of those users, as bits */
	int has_projects;	/* project_users.c stands in for them */
	uint64_t user_us;	/* longest pause between two of their requests */
	uint64_t kv_us;		/* pause between two requests; 0 = no users of the key-value
				 * store */
	uint64_t nemesis_us;	/* pause between two faults that a timer causes */
	int blocking;		/* a sync blocks the process, as in a daemon without threads */
	int force;		/* only one manager survives in the end */
	int is_mixed;		/* hosts have different levels */
	size_t piece_bytes;	/* bytes of a snapshot's piece for a follower */
	uint32_t snapshot_entries;
	uint32_t segment_bytes;	/* size of a log segment */
};

/* What a run from a seed is about. */
enum sim_kind {
	SIM_MIXED,	/* the seed chooses: mostly Raft, sometimes services or volumes */
	SIM_SERVICES,	/* five nodes with services: check_tasks.h */
	SIM_COMPOSE,	/* the commands of compose: compose/operator.h */
	SIM_CHECKOUTS,	/* what these commands may change: compose/checkouts.h */
	SIM_PROJECTS,	/* the placement of projects: project_users.h */
	SIM_VOLUMES,	/* volume_users.h */
	SIM_KINDS
};

struct sim {
	struct map jobs;	/* transfers.c, as the next */
	uint64_t accepted_job;
	struct arena data;	/* for contents.c and the checks */
	struct witness *witness;
	struct requirements *needs;	/* check_affinity.c; NULL at first */
	struct backup *backup;	/* NULL: no backup was made */
	enum sim_kind kind;
	uint64_t seed;
	struct scenario *scenario;	/* NULL: the run follows from its seed */
	struct rng rng;
	uint64_t options[OPTIONS];
	struct plan plan;
	int trace;		/* print every line at once */
	int tracing;		/* build trace lines, to print or keep them */
	/* time: */
	uint64_t now_us;
	uint64_t sequence;
	struct happening **heap;
	size_t heap_count, heap_capacity;
	uint64_t steps, steps_now;	/* steps_now: at the current time */
	int faults;		/* 1 = phase 1 */
	/* No other faults until then: a disk was restored from an older copy, and the managers that
	 * know its former content must be able to say so (raft/raft.h explains what cannot be
	 * recognised). */
	uint64_t calm_us;
	struct host hosts[HOSTS];
	int host_count;
	/* network: */
	uint64_t epoch;		/* id of the newest connection */
	uint64_t dials;		/* number of EFFECT_PEER_DIALs */
	uint64_t last_session;
	uint8_t cut[HOSTS][HOSTS];	/* [from][to]: 1 = blocked */
	uint64_t cut_token;	/* id of the current partition */
	uint64_t cut_us;	/* when it began */
	struct clients clients;
	struct admins admins;
	struct kv_users kv;
	struct checks checks;
	/* result: */
	int failed;
	char why[1024];
	uint64_t marks[MARKS], excused[EXCUSES];
	char lines[SIM_TRACE_LINES][SIM_TRACE_WIDTH];
	uint64_t line_count;
};

/* ---- sim.c ---- */

void sim_trace(struct sim *sim, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Reports a failure; only the first one of a run counts. */
void sim_fail(struct sim *sim, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The same for a verdict of the judge. */
void sim_convict(struct sim *sim, const char *verdict);
/* 1: sim_fail does nothing, so that no other check ends a scenario before the judge has seen it. */
extern int sim_hears_only_judge;

/* Runs both phases. sim->failed is the result. */
void sim_run(struct sim *sim);
/* Prepares hosts that do not run yet, without faults and users, for a scenario. */
void sim_begin(struct sim *sim);
void sim_pass(struct sim *sim, uint64_t us);
/* Lets only the next thing happen, also if others are due at the same time. */
void sim_pass_one(struct sim *sim);
void sim_done(struct sim *sim);
/* Schedules an event in delay_us; copies ev, which may be NULL. */
struct happening *sim_at(struct sim *sim, uint64_t delay_us,
			 void (*run)(struct sim *, struct happening *), const struct event *ev);
/* Schedules an event for a host; any: 1 = in every life of its process. */
struct happening *sim_at_host(struct host *host, int any, uint64_t delay_us,
			      void (*run)(struct sim *, struct happening *),
			      const struct event *ev);
/* Runs a list of queued events now, in their order. first may be NULL. */
void sim_again(struct sim *sim, struct happening *first);
/* Returns 1 with the probability (value of the option) / of; always 0 after phase 1. */
int sim_fault(struct sim *sim, enum sim_option option, uint64_t of);
/* Returns 1 in a run whose swarm has only one node. */
int sim_is_one_node(const struct sim *sim);
/* Seeds the simulated io/entropy.h. */
void entropy_seed(uint64_t seed);
/* Returns a uniformly distributed number from low to high; in a scenario always low. */
uint64_t sim_between(struct sim *sim, uint64_t low, uint64_t high);
struct slice sim_key(uint64_t id, char key[8]);

/* ---- host.c ---- */

#define WALL_BASE (INT64_C(1767225600) * 1000000000)	/* 2026-01-01 */

void host_init(struct host *host, int number);
void host_done(struct host *host);
/* Return the host's clocks. */
uint64_t host_now_ms(const struct host *host);
int64_t host_wall_ns(const struct host *host);
/* Returns the time until the host's own clock reaches the deadline; never less. */
uint64_t host_us_until(const struct host *host, uint64_t deadline_ms);
void host_start(struct host *host, uint64_t delay_us);
/* Sends an event to a machine, if the process still lives then. */
void host_deliver(struct host *host, uint64_t delay_us, enum who who, const struct event *ev);
/* The same for the worker of a host that runs, at once. */
void host_step_worker(struct host *host, struct event *ev);
/* Delivers EVENT_PEER_DOWN for the connection to `other`. */
void host_loses_peer(struct host *host, const struct host *other, const struct event *ev);
/* For tests: a message from a raft id that need not be connected. */
void host_hears(struct host *host, uint64_t raft_id, struct slice body);
/* power: loses everything that is not durable, and the other hosts do not notice at once. */
void host_crash(struct host *host, int power, const char *why);
/* Ends the host's process, with `power` as above, and starts it after this time. */
void host_crash_for(struct host *host, int power, uint64_t for_us);
/* Empties its netmap file. */
void host_forget_netmap(struct host *host);
void host_stop(struct host *host);		/* SIGTERM */
void host_pause(struct host *host, uint64_t for_us);	/* SIGSTOP, SIGCONT */
void host_resume(struct host *host);
void host_cut_session(struct host *host);
/* Returns 1 if the disk ended the process during the last call; then the crash is already
 * handled. */
int host_died(struct host *host);
/* The process restarts itself. */
void host_restart(struct host *host);
/* Schedules the end of the event loop's turn. */
void host_turn(struct host *host);
/* Runs the events that waited because the process was busy. */
void host_idle(struct host *host);
/* Returns 1 if the process exists and is not suspended. */
int host_runs(const struct host *host);
struct slice host_address(const struct host *host);

/* ---- trace.c ---- */

/* For --trace: print one line for each event or effect. */
void trace_event(struct host *host, enum who who, const struct event *ev);
void trace_effect(struct host *host, enum who who, const struct effect *x);

/* ---- store.c ---- */

void store_init(struct host *host);
void store_done(struct host *host);
void store_append(struct host *host, const struct effect_wal_append *x);
void store_save(struct host *host, const struct effect_snapshot_save *x);
void store_piece(struct host *host, const struct effect_snapshot_store *x);
void store_restart(struct host *host, const struct effect_restart *x);
/* The host is no longer a manager: deletes its log. */
void store_wipe(struct host *host);
/* Handles EFFECT_LOCK. */
void store_lock(struct host *host, struct slice key);
/* At the end of a turn: syncs the appended records. */
void store_sync(struct host *host);
int store_due(const struct host *host);
/* Copies the data folder, if that is possible now; restores it. */
void store_copy(struct host *host);
void store_set_back(struct host *host);
/* The process has ended. */
void store_crash(struct host *host, int power);
/* Replaces the other managers' addresses in the simulated node.json. */
void store_set_contacts(struct host *host, const struct manager_address *managers, uint32_t count);
/* Recovers a new manager. Returns 0; otherwise it cannot start: host->dying, or the run has
 * failed. */
int store_recover(struct host *host);

/* ---- net.c ---- */

void net_peers(struct host *host, const struct effect_peers *x);
void net_dial(struct host *host, struct slice address);
void net_send(struct host *host, uint64_t raft_id, struct slice body);
/* Handles EFFECT_PEER_DROP. */
void net_drop(struct host *host, uint64_t raft_id);
/* Returns 1 if the host receives messages from this manager. */
int net_hears(const struct host *host, uint64_t raft_id);
/* The process has ended. silent: the other hosts do not notice at once. */
void net_crash(struct host *host, int silent);
/* Ends the connection between two hosts, if there is one. */
void net_reset(struct sim *sim, struct host *a, struct host *b);
void net_heal(struct sim *sim);
/* Creates a random partition for this time. */
void net_partition(struct sim *sim, uint64_t for_us);

/* ---- faults.c ---- */

/* Returns 1 if the host votes and the swarm can tolerate damage to its disk. */
int faults_may_damage(struct sim *sim, const struct host *host);
/* Marks the host as damaged: this life will not vote again. */
void faults_damage(struct host *host, enum damage how);
/* Orders the host to leave; call it again until the host has left. */
void faults_tell_to_leave(struct host *host);
/* Returns 1 if some fault still has an effect. */
int faults_is_broken(const struct sim *sim);
void faults_start(struct sim *sim);
/* Starts phase 2: ends all temporary faults. */
void faults_end(struct sim *sim);
/* Ends all managers but one for good, which then starts with --force-new-cluster. Returns 0 if this
 * run does not include it. */
int faults_force(struct sim *sim);
/* Checks whether hosts with a damaged disk have recovered. */
void faults_look(struct sim *sim);

/* ---- log_observer.c ---- */

void seen_append(struct host *host, const struct effect_wal_append *x);
/* To be called before the manager learns that all records up to number are durable. */
void seen_durable(struct host *host, uint64_t number);
/* A recovery starts; it reads a record; it ends. damaged: a part of the log may be missing. */
void seen_recovery(struct host *host);
void seen_loaded(struct host *host, const struct raft *r, uint64_t number, struct slice record);
void seen_recovered(struct host *host, int damaged);
/* The host gives up its log, and is no longer bound by its promises. */
void seen_retire(struct host *host);
/* The process has ended: an unfinished recovery has no effect. */
void seen_crash(struct host *host);
/* A snapshot is durable: the host's own, or (installed) the leader's. */
void seen_snapshot(struct host *host, uint64_t index, int installed);
/* Observes the bytes of a snapshot that is being written. */
void seen_snapshot_meta(struct host *host, struct slice bytes, int ours);
/* Before a partition ends: checks that no leader was without a majority for that long. */
void seen_cut(struct sim *sim);
/* To be called after each step of the manager. */
void seen_check(struct host *host);
void seen_init(struct sim *sim);
void seen_done(struct sim *sim);
/* Returns the term of an entry in the host's log; 0 = not known. */
uint64_t seen_term(const struct host *host, uint64_t index);
/* Returns the running host that leads in the newest term, or NULL. */
struct host *seen_leader(struct sim *sim);

/* For durability.c: return the entry at an index, or NULL; the last index. */
struct entry_seen *seen_entry(const struct log_seen *l, uint64_t index);
uint64_t seen_end(const struct log_seen *l);
/* Returns 1 if the entry is on that host's disk. */
int seen_has(const struct host *host, const struct entry_seen *e);
/* Returns the host that has this raft id now, or NULL. */
struct host *seen_host(struct sim *sim, uint64_t raft_id);
/* Notes a fact. Returns 0 if the map has a different one, in *other. */
int seen_note(struct map *map, struct slice key, uint64_t id, uint64_t *other);

/* ---- durability.c ---- */

/* Checks a message to another manager. */
void seen_send(struct host *host, const struct effect_peer_send *x);
/* To be called after each step of the manager: checks which reads it confirmed. */
void promises_rounds(struct host *host);
/* Notes a message from another manager. */
void seen_receive(struct host *host, const struct event_peer_message *ev);
/* Notes the end of the connection with another manager. */
void seen_down(struct host *host, uint64_t id);

/* ---- engine.c ---- */

void engine_init_sim(struct host *host);
void engine_done_sim(struct host *host);
void engine_call_sim(struct host *host, const struct effect_engine_call *x);
void engine_flow_sim(struct host *host, const struct effect_engine_flow *x);
void engine_cancel_sim(struct host *host, uint64_t id);
/* The process has ended: its unfinished calls are carried out, delayed or dropped. */
void engine_crash(struct host *host);
/* Stops the engine for this time; cold: ends its containers, too. */
void engine_leave(struct host *host, uint64_t for_us, int cold);
/* Ends an outage, and breaks the calls that hang. */
void engine_return(struct host *host);
/* Handles EFFECT_PROCESSES: the kernel knows processes even while the engine is silent. */
void engine_processes(struct host *host, struct slice lines);
void engine_remove_by_hand(struct host *host);
/* Returns 1 if only streams are open. */
int engine_quiet(const struct host *host);

void engine_event(struct host *host, const struct container *c, const char *action);
void engine_volume_event(struct host *host, const char *name, const char *action);
void engine_image_event(struct host *host, const char *name, const char *action);
void engine_started(struct host *host, struct container *c);
void engine_ended(struct host *host, struct container *c, int code);
void engine_free(struct host *host, struct container *c);
struct container *engine_find(struct host *host, struct slice key);
struct bridge_net *engine_network(struct host *host, const char *name);

/* ---- engine_calls.c ---- */

struct call_seen {
	struct slice method, target, body;
};
/* Carries out a call. Returns the status, and appends the answer to out. */
int engine_carry_out(struct host *host, const struct call_seen *r, struct buf *out);

/* ---- clients.c ---- */

void clients_start(struct sim *sim);
/* Sends a request to a host; host NULL = any that runs. Returns NULL if there is none, or no
 * room. */
struct client_request *clients_send(struct sim *sim, struct host *host, enum request_kind kind,
				    const char *method, const char *target, struct slice body);
/* Phase 2: updates every service that is stuck because its update was paused or its tasks ended for
 * good. Apart from this, users only end a drain in phase 2. */
void clients_push(struct sim *sim);
void clients_leave(struct sim *sim);
void clients_reply(struct host *host, const struct effect_reply *x);
void clients_chunk(struct host *host, const struct effect_reply_chunk *x);
/* The process has ended: no answers will come. */
void clients_crash(struct host *host);
/* Returns 1 if no request is open. */
int clients_quiet(const struct sim *sim);

/* ---- kv.c ---- */

void kv_users_start(struct sim *sim);
void kv_users_done(struct sim *sim);
void kv_users_answered(struct sim *sim, struct client_request *r, const struct effect_reply *x);
/* Receives the first or next piece of a REQUEST_LIST. */
void kv_users_listed(struct sim *sim, struct client_request *r, struct slice body, int more);
/* Observes an entry that was applied to the shadow state. */
void kv_users_applied(struct sim *sim, const struct entry_seen *e);
/* Phase 2: returns 1 when every manager has answered a request; then stops sending more. */
int kv_users_served(struct sim *sim, char why[256]);

/* ---- check.c ---- */

void check_init(struct sim *sim);
void check_done(struct sim *sim);
/* To be called after a step of the manager, before its effects. */
void check_step(struct host *host);
/* Applies the next committed entry to the shadow state. */
void check_commit(struct sim *sim, const struct entry_seen *e);
/* A client's request was acknowledged. */
void check_acked(struct sim *sim, const struct client_request *r, const char *id);
/* To be called before the engine creates a container. */
void check_create(struct host *host, const struct container *c);
void check_start(struct host *host, const struct container *c);
void check_stop(struct host *host, const struct container *c);
/* Returns 1 if a user's container has the task's address. */
int check_has_user(const struct sim *sim, const struct task *t);
/* c is about to start with the address of `other`, which runs. */
void check_address(struct host *host, const struct container *c, const struct container *other);
/* Returns 1 when all managers agree, every node has its desired role, and one manager leads. why: a
 * buffer of 256 bytes for the reason if not. */
int check_agreed(struct sim *sim, char why[256]);
/* Returns 1 when the cluster is in the desired state. pushed: includes services that may be
 * stuck. */
int check_converged(struct sim *sim, int pushed, char why[256]);
int check_left(struct sim *sim, char why[256]);
/* Returns 1 when a service runs as its spec says. */
int check_service(struct sim *sim, const struct service *s, char why[256]);
/* Returns 1 if a service may be stuck: its update was paused, its tasks ended for good, or a stuck
 * service uses a network with the same name. */
int check_may_rest(const struct sim *sim, const struct service *s);
/* Returns the mark in a spec's environment; 0 without a mark. */
uint64_t check_mark(const struct task_spec *t);
void check_explain(char why[256], const char *format, ...) __attribute__((format(printf, 2, 3)));

/* ---- replay.c ---- */

/* Replays a recording; stop_at: the event before which to stop for a debugger, 0 = none. Returns
 * the exit status. */
int replay_main(const char *path, uint64_t stop_at, int trace);

/* ---- check_engine.c ---- */

/* The scheduler has just assigned the task. */
void check_engine_placed(struct sim *sim, const struct task *t);
/* The worker has stored other fences. */
void check_engine_fences(struct host *host);
/* To be called before the engine answers again. */
void check_engine_back(struct host *host);
#endif
