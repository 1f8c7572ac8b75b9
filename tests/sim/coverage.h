/* coverage.h - events counted over all seeds, and the kinds of faults in a run. Pure. */
#ifndef SB_TESTS_SIM_COVERAGE_H
#define SB_TESTS_SIM_COVERAGE_H

/* Events that must occur at least once, or the run proves little. */
#define SIM_MARKS(X) \
	/* the process */ \
	X(MARK_CRASH, "crash") \
	X(MARK_MID_STEP, "crash between two effects, as of a failed allocation") \
	X(MARK_MID_DISK, "crash between two operations of the disk") \
	X(MARK_POWER, "power cut") \
	X(MARK_ALL_DOWN, "power cut of all managers") \
	X(MARK_REBOOT, "reboot") \
	X(MARK_STOP, "stop in good order") \
	X(MARK_PAUSE, "process stopped and continued") \
	X(MARK_CLOCK_BACK, "clock set back") \
	X(MARK_CLOCK_ON, "clock set forward") \
	X(MARK_DRIFT, "clocks of different speed") \
	/* the network */ \
	X(MARK_LOSS, "message lost") \
	X(MARK_DOUBLED, "message doubled") \
	X(MARK_LATE_MESSAGE, "message late or out of order") \
	X(MARK_RESET, "connection reset") \
	X(MARK_CUT_ONE, "one manager cut off") \
	X(MARK_CUT_LEADER, "leader cut off") \
	X(MARK_CUT_HALF, "split in two") \
	X(MARK_CUT_ONE_WAY, "cut one way") \
	X(MARK_CUT_PARTIAL, "two managers cut off from each other only") \
	/* the disk */ \
	X(MARK_LOST_SECTOR, "unsynced sectors lost") \
	X(MARK_KEPT_SECTOR, "unsynced sectors kept") \
	X(MARK_REORDERED, "sectors written out of order") \
	X(MARK_TORN, "write torn") \
	X(MARK_TAIL_CUT, "torn end of the log cut") \
	X(MARK_WRITE_FAILED, "write failed") \
	X(MARK_SYNC_FAILED, "sync failed") \
	X(MARK_DISK_FULL, "disk full") \
	X(MARK_DISK_BACK, "manager back after its disk failed") \
	X(MARK_DISK_SLOW, "sync stalls") \
	X(MARK_ROT, "bit rot") \
	X(MARK_MISDIRECTED, "sector written to another's place") \
	X(MARK_MISDIRECTED_FOUND, "and found") \
	X(MARK_ROT_LOG, "rot of the log found") \
	X(MARK_ROT_LAST, "rot of the last record told from a torn one") \
	X(MARK_ROT_SNAPSHOT, "rot of a snapshot found") \
	X(MARK_ROT_REFUSED, "rot on a manager alone refused") \
	X(MARK_LOST_FOLDER, "data folder lost") \
	X(MARK_SET_BACK, "disk set back to an older copy") \
	X(MARK_OUTDATED, "outdated log detected") \
	X(MARK_REPAIRED, "damaged or lost manager votes again") \
	/* the log */ \
	X(MARK_ELECTION, "leader elected") \
	X(MARK_TRUNCATED, "log overwritten at its end") \
	X(MARK_SNAPSHOT, "snapshot saved") \
	X(MARK_SNAPSHOT_FAILED, "snapshot failed") \
	X(MARK_SNAPSHOT_LOST, "crash while a snapshot is saved") \
	X(MARK_SNAPSHOT_LOADED, "snapshot recovered") \
	X(MARK_INSTALLED, "snapshot installed from the leader") \
	X(MARK_INSTALL_BROKEN, "installation broken off") \
	X(MARK_JOIN, "manager joined") \
	X(MARK_GONE, "manager left or removed") \
	X(MARK_MEMBER_FAULT, "membership changed while something is broken") \
	X(MARK_FORCED, "swarm of one made from a lost quorum") \
	/* trust and roles */ \
	X(MARK_ENROLLED_MANAGER, "certificate given to a manager that joins") \
	X(MARK_ENROLLED_WORKER, "certificate given to a worker that joins") \
	X(MARK_RENEWED, "certificate renewed") \
	X(MARK_EXPIRED, "certificate that has ended refused") \
	X(MARK_AWAY_LONG, "node away until its certificate ends") \
	X(MARK_PROMOTED, "worker became a manager") \
	X(MARK_DEMOTED, "manager became a worker") \
	X(MARK_DEMOTE_LEADER, "leader to be demoted") \
	X(MARK_REMOVE_NODE, "node removed by force") \
	X(MARK_REMOVE_DOWN, "node removed that is down") \
	X(MARK_REMOVED_TOLD, "removed node hears of it") \
	X(MARK_REMOVED_LEFT, "removed node left") \
	X(MARK_DROPPED, "connection of a removed node ended") \
	X(MARK_UNWELCOME, "manager not let in by another") \
	X(MARK_LOST_MANAGER, "manager's machine lost for good") \
	X(MARK_LOST_WORKER, "worker's machine lost for good") \
	X(MARK_CLEANED, "lost machine's node removed") \
	X(MARK_AGENT_MOVED, "agent went to another manager") \
	X(MARK_TOKEN_ROTATED, "join token rotated") \
	X(MARK_JOIN_LATE, "node joins with a token that is old by then") \
	X(MARK_ATTACK_TOKEN, "wrong token refused") \
	X(MARK_ATTACK_OLD, "old token refused") \
	X(MARK_ATTACK_REPLAY, "repeated request for a certificate refused") \
	X(MARK_ATTACK_NAMED, "request that names somebody refused") \
	X(MARK_ATTACK_REMOVED, "renewal for a removed node refused") \
	X(MARK_ATTACK_MEMBER, "removal of a manager refused") \
	X(MARK_ATTACK_LAST, "demotion of the last manager refused") \
	X(MARK_IMPOSTOR, "another's raft id refused") \
	/* levels */ \
	X(MARK_UPGRADED, "host upgraded") \
	X(MARK_DOWNGRADED, "host downgraded") \
	X(MARK_TRIAL_FAILED, "host back at its old version after a trial") \
	X(MARK_LEVEL_ROSE, "level risen") \
	X(MARK_FOLDER_REFUSED, "data folder refused by an old binary") \
	X(MARK_UNMARKED, "data folder's level lowered with its log") \
	X(MARK_OLD_JOIN, "old binary refused as a new manager") \
	X(MARK_NEW_SETTING, "task with a new setting placed") \
	/* users of the store */ \
	X(MARK_PUT, "value put") \
	X(MARK_CAS, "value compared and set") \
	X(MARK_CAS_REFUSED, "value not set: it is another") \
	X(MARK_DELETED, "value deleted") \
	X(MARK_GOT, "value read") \
	X(MARK_LISTED, "list read in pieces while its values change") \
	X(MARK_FORWARDED, "value read or put through a follower") \
	X(MARK_STALE, "value read from a follower's state") \
	X(MARK_STALE_OLD, "stale read that was old") \
	X(MARK_WAITED, "blocking read woken") \
	X(MARK_READ_HELD, "read sent to a former leader") \
	X(MARK_TWICE, "request asked again, applied once") \
	/* volumes */ \
	X(MARK_RENAMED, "service renamed") \
	X(MARK_SLOW_STOP, "stop of more than a minute") \
	X(MARK_HUNG_STOP, "stop that hangs") \
	X(MARK_DRILL, "home lost for good while all was well") \
	X(MARK_PREDICTED, "home lost after a failover was predicted") \
	X(MARK_LOST_IN_MOVE, "the same during a move or a drain") \
	X(MARK_DATA_SET_BACK, "disk with volumes set back") \
	X(MARK_DATA_HIDDEN, "disk with volumes hidden") \
	X(MARK_COPIED, "volume copied") \
	X(MARK_VOLUME_MOVED, "volume moved") \
	X(MARK_IMPORTED, "archive imported") \
	X(MARK_FAILOVER, "failover to a copy") \
	X(MARK_WAITED_OUT, "wait for a volume ended by a setting") \
	X(MARK_FORGOTTEN, "home given up by the operator") \
	X(MARK_VANISHED, "failover from a home without its volume") \
	X(MARK_FOLLOWED, "command of a waiting task followed") \
	X(MARK_JOB_FAILED, "job with volumes failed") \
	X(MARK_OFF_LONG, "machine off for minutes") \
	X(MARK_RESTORED, "backup restored") \
	X(MARK_REJOINED, "machine joined again with its volumes") \
	/* engines and services */ \
	X(MARK_ERROR, "engine error") \
	X(MARK_ERROR_DONE, "engine error for what was done") \
	X(MARK_HANG, "engine call without an answer") \
	X(MARK_LATE, "call carried out after a crash") \
	X(MARK_AWAY, "engine absent") \
	X(MARK_SILENT, "engine absent for longer than its tasks' grace") \
	X(MARK_LIVE, "engine restart, containers live") \
	X(MARK_COLD, "engine restart, containers end") \
	X(MARK_PULL_FAILED, "pull failed") \
	X(MARK_DEATH, "container died") \
	X(MARK_UNHEALTHY, "container unhealthy") \
	X(MARK_BY_HAND, "container removed by hand") \
	X(MARK_ADOPTED, "container adopted") \
	X(MARK_SESSION, "session cut") \
	X(MARK_STOP_FIRST, "update stopped a running task first") \
	X(MARK_MOVED, "task moved by rebalancing") \
	X(MARK_JOB_TASK, "task of a job completed") \
	X(MARK_DRAIN, "node drained") \
	X(MARK_LOCKED, "data folder sealed with an unlock key") \
	X(MARK_OPENED, "and with none again") \
	X(MARK_CREATED, "service created") \
	X(MARK_UPDATED, "service updated") \
	X(MARK_REMOVED, "service removed") \
	X(MARK_GUEST, "container started that shares with another") \
	X(MARK_ATTACHED, "user's container put into a network") \
	X(MARK_NETWORK, "network removed") \
	X(MARK_REFUSED, "request refused") \
	X(MARK_UNKNOWN, "request lost in a crash") \
	X(MARK_PAUSED, "update paused") \
	X(MARK_ROLLED_BACK, "update rolled back") \
	X(MARK_LOGS, "log read") \
	X(MARK_LEFT, "swarm left")

enum mark {
#define X(name, text) name,
	SIM_MARKS(X)
#undef X
	MARKS
};

/* Kinds of faults and their frequencies. Each is off in a third of the runs. */
#define SIM_OPTIONS(X) \
	X(OPT_CRASH, "crash", 20)		/* in 10000 effects */ \
	X(OPT_DISK_DIES, "disk-crash", 40)	/* in 10000 disk operations */ \
	X(OPT_POWER, "power", 10)		/* of 10 such crashes */ \
	X(OPT_WRITE_FAIL, "write-fail", 15)	/* in 10000 writes */ \
	X(OPT_SYNC_FAIL, "sync-fail", 30)	/* in 10000 syncs */ \
	X(OPT_DISK_SLOW, "sync-stall", 200)	/* in 10000 syncs */ \
	X(OPT_DISK_MS, "sync-ms", 20)		/* maximum duration of a sync */ \
	X(OPT_LOSS, "loss", 1000)		/* in 10000 messages */ \
	X(OPT_DOUBLE, "double", 500)		/* in 10000 messages */ \
	X(OPT_LATE, "late", 500)		/* in 10000 messages */ \
	X(OPT_NET_MS, "net-ms", 10)		/* maximum delay of a message */ \
	/* relative frequencies of the faults that a timer causes */ \
	X(OPT_CUT, "cut", 10) \
	X(OPT_RESET, "reset", 6) \
	X(OPT_PAUSE, "pause", 6) \
	X(OPT_KILL, "kill", 6) \
	X(OPT_ALL_DOWN, "all-down", 2) \
	X(OPT_FULL, "disk-full", 3) \
	X(OPT_ROT, "rot", 4) \
	X(OPT_MISDIRECT, "misdirect", 4) \
	X(OPT_LOSE, "lose-folder", 3) \
	X(OPT_SET_BACK, "set-back", 10) \
	X(OPT_MEMBERS, "members", 6) \
	X(OPT_ROLES, "roles", 6) \
	X(OPT_REMOVE, "node-rm", 3) \
	X(OPT_LOSE_NODE, "lose-node", 2) \
	X(OPT_TOKENS, "tokens", 6) \
	X(OPT_AWAY_LONG, "node-away", 1)	/* only in runs with short-lived certificates */ \
	X(OPT_STOP, "stop", 4) \
	X(OPT_CLOCK, "clock-step", 3) \
	X(OPT_DRIFT, "drift", 50000)		/* maximum deviation of a clock */ \
	/* engines */ \
	X(OPT_ERROR, "engine-error", 500)	/* in 10000 calls */ \
	X(OPT_HANG, "engine-hang", 200)		/* in 10000 calls */ \
	X(OPT_AWAY, "engine-away", 6)		/* in 10 simulated minutes */ \
	X(OPT_COLD, "engine-cold", 10)		/* of 10 restarts that end containers */ \
	X(OPT_PULL, "pull-fail", 4000)		/* in 10000 pulls */ \
	X(OPT_DEATH, "death", 5000)		/* in 10000 containers */ \
	X(OPT_UNHEALTHY, "unhealthy", 5000)	/* in 10000 containers with a health check */ \
	X(OPT_BY_HAND, "by-hand", 6)		/* in 10 simulated minutes */ \
	X(OPT_SESSION, "session-cut", 10)	/* in 10 simulated minutes */ \
	X(OPT_DELAY, "session-delay", 50)	/* maximum delay of a session's message */

enum sim_option {
#define X(name, text, max) name,
	SIM_OPTIONS(X)
#undef X
	OPTIONS
};
#endif
