/* restic.h - one job with one of restic's repositories, and its result. Pure.
 *
 * An order describes the job to a node. The job's slot is its staging folder on that node. A part
 * is one saved item of a snapshot. Each part has a path, under which restic alone finds it, too:
 *
 *	/volumes/shop_db	a volume
 *	/folders/srv/shop/data	the host's folder or file /srv/shop/data
 *	/dumps/shop_db		the output of a service's command
 *	/images/KEY		the engine's archive of an image (engine/own_tags.h)
 *	/state/swarm		the file of `swarmbox backup`; its key is the repository's password
 */
#ifndef SB_MODEL_RESTIC_H
#define SB_MODEL_RESTIC_H
#include "applets/lib/model/table.h"

#define RESTIC_NO_SHARE "none" /* restic_order.share for a check that reads no data */
#define RESTIC_IMAGE	"docker.io/restic/restic:0.19.1"
/* The line of the credentials that has restic's options, such as s3.bucket-lookup=dns. */
#define RESTIC_OPTIONS_LINE "RESTIC_EXTENDED_OPTIONS"

enum { RESTIC_CREDENTIALS_MAX = 16 << 10 }; /* bytes: a key, and some certificates */
enum { RESTIC_VACANT_LEVEL = 8 };
enum { RESTIC_ID_LEN = 64 }; /* hexadecimal digits of a snapshot's id */
/* limits of RESTIC_TAIL's lines, which the managers store */
enum { RESTIC_LINES_MAX = 12, RESTIC_LINE_MAX = 400 };

enum restic_verb {
	RESTIC_INIT, /* opens the repository, or creates it */
	RESTIC_SAVE, /* makes one snapshot of all parts; creates a repository, except the state's */
	RESTIC_LIST, /* lists the snapshots, oldest first; sets err if it omits unreadable ones */
	RESTIC_FETCH, /* brings parts of a snapshot back: see enum restic_kind */
	RESTIC_PRUNE, /* forgets snapshots, and frees their room */
	RESTIC_CHECK, /* checks the structure, and reads a share of the data */
	RESTIC_CAPTURE, /* snapshots the parts now, for a later RESTIC_SAVE with is_captured */
	RESTIC_LOAD, /* pipes the fetched dump into the database's load command, at most once */
	RESTIC_PROBE, /* only opens the repository, to tell whether the destination works */
	/* For a restore test: */
	/* Puts a file or folder into the job's staging folder, where a container can bind it. With
	 * a snapshot, the source is the path `inside` within the saved volume. Without one, it is
	 * the host path in restic_part.name; a folder's content is then copied only with
	 * is_live. */
	RESTIC_COPY,
	RESTIC_TAIL, /* reads the last output of the task restic_part.task_id */
};

enum restic_kind {
	/* a volume or folder; a fetch puts it into the job's staging folder, like an archive */
	RESTIC_VOLUME,
	RESTIC_DUMP, /* a fetch puts it into the staging folder, as an archive without files */
	RESTIC_OWN_IMAGE, /* a container image; a fetch loads it into the engine, with its tags */
	RESTIC_STATE,
};

struct restic_part {
	int kind; /* enum restic_kind */
	/* the name of the volume (persistent.h) or service, the image's key, or "swarm" */
	const char *name;
	/* May be NULL. For a volume, the name that a fetch gives it. For a dump, the service that
	 * gets it. For an image, its name in the spec, unless it is pushed. For the state, the file
	 * that a fetch writes. */
	const char *target;
	int is_live; /* restic reads the volume itself, while its tasks write */
	/* for a dump: `sh -c` runs the command in the task's container */
	const char *task_id, *command;
	/* RESTIC_LOAD: the dump's own command, whose success shows that the server has started. */
	const char *probe;
	/* for an image: a name that the fetched image gets, unless another image has that name */
	const char *alias;
	int is_only_checked; /* a fetch makes sure that the part is whole, and discards it */
	/* The folder may be huge. So a save reads it while tasks write if there is no space for a
	 * consistent copy, and a fetch writes it directly to the folder's own disk. */
	int may_be_live;
	int is_dry_run; /* with is_only_checked: a fetch only checks that the target can take it */
	/* the local driver's options for a fetched volume that binds a folder */
	struct labels options;
	/* A fetch restores the part only if these volumes and folders are missing or empty.
	 * Otherwise each volume keeps its content. Never stored, and only for nodes of level 8. */
	struct strings vacant;
	/* For a dump: the volumes that must be completely empty for its database to start, so their
	 * old data cannot be kept inside them. Never stored. */
	struct strings bare;
};

/* Which swarm has made a snapshot of the state: see model/backup_origin.h. */
struct restic_origin {
	/* the name of the swarm that wrote the snapshot, or NULL if that swarm had no name */
	const char *writer;
	int64_t run_at;
	/* a swarm's name -> run_at of its last accepted backup (RFC 3339) */
	struct labels accepted;
	/* only for RESTIC_LIST: the time by which the snapshot's backup run had read all data */
	int64_t saved_at;
};

struct restic_order {
	int verb; /* enum restic_verb */
	const char *image; /* NULL: RESTIC_IMAGE */
	const char *destination; /* as restic writes it: s3:..., sftp:..., rest:... or /FOLDER */
	const char *repository; /* a folder's name in the destination */
	const char *password;
	const char *credentials; /* see restic_read_credentials; may be NULL */
	uint64_t deadline_ms; /* how long the job may take; 0: a day */
	struct list parts; /* struct restic_part */
	/* Snapshot ids: the one to fetch from, those to forget if they exist, or those that a check
	 * looks for. */
	struct strings snapshots;
	/* RESTIC_CHECK: the fraction of the data to read, such as "3/30", or RESTIC_NO_SHARE; NULL:
	 * all data */
	const char *share;
	int64_t run_at; /* RESTIC_SAVE: when its run began; the snapshot gets that as a tag */
	struct strings tags; /* RESTIC_SAVE: additional tags */
	int is_captured; /* RESTIC_SAVE: a RESTIC_CAPTURE of the same run has read the parts */
	uint64_t upload_rate; /* bytes a second; 0: unlimited */
	/* for a copy or a client's fetch: the path within the part, "" or "/a/b" */
	const char *inside;
};

/* A node's report on a restic job. The node repeats the last report in each session with the
 * leader, until the leader withdraws the job. */
struct restic_report {
	const char *id; /* the transfer's task_id */
	int is_over;
	const char *err; /* NULL: success */
	/* With err: the engine lacks the image to save, or the destination lacks the repository.
	 * RESTIC_COPY, without err: the snapshot lacks the path, or the folder was left empty. */
	int is_absent;
	const char *progress;
	/* Snapshot ids. RESTIC_SAVE: the new one, or none if a registry has the image. RESTIC_LIST:
	 * all. RESTIC_CHECK: those of restic_order.snapshots that exist, or all if that list is
	 * empty. */
	struct strings snapshots;
	/* struct restic_origin. RESTIC_LIST: one for each snapshot. RESTIC_INIT and RESTIC_CHECK of
	 * the state: one for each recent snapshot of each swarm that has written there. */
	struct list origins;
	uint64_t bytes, added_bytes; /* the size of the saved files, and the repository's growth */
	/* RESTIC_SAVE: a folder -> why no restore could replace it, or why it is in `unmounted`. */
	struct labels doubts;
	/* RESTIC_COPY: the copy's path on the host, or NULL if there is no copy */
	const char *path;
	struct strings lines; /* RESTIC_TAIL: the task's last output */
	struct strings empty; /* RESTIC_SAVE: the volumes without files */
	uint64_t upload_ms; /* RESTIC_SAVE: the time from its last read of live data to its end */
	struct strings
		image_volumes; /* RESTIC_CAPTURE of a dump: the VOLUMEs of its task's image */
	struct strings unmounted; /* RESTIC_SAVE: the folders whose files lie on an absent disk */
	/* RESTIC_SAVE: the folders that were read while tasks wrote to them (see may_be_live) */
	struct strings uncaptured;
	struct strings occupied; /* RESTIC_FETCH: those of the part's `vacant` that have data */
};

/* Returns true for a verb for which restic writes a snapshot's files. */
bool restic_is_restore(int verb);
/* Returns the part's path in a snapshot. */
const char *restic_path(struct arena *a, const struct restic_part *part);

struct restic_credentials {
	struct labels variables; /* lines NAME=VALUE, such as AWS_ACCESS_KEY_ID */
	const char *ssh_key, *known_hosts, *authorities; /* PEM; ssh-keyscan's lines; PEM; or "" */
	struct labels options; /* for restic's -o; only from restic_read_credentials */
};

/* Parses a text in the format of the credentials, for a program other than restic. Returns 0, or
 * ERR_INVALID with msg, which quotes no secret. */
[[nodiscard]] int restic_read_lines(struct arena *a, struct slice rest,
				    struct restic_credentials *c, struct errmsg *msg);
/* Checks a destination, and parses its secret, which may have variables, an SSH key, known hosts
 * and certificates in any order. base64 may be NULL. Returns 0, or ERR_INVALID with msg, which
 * quotes no secret. */
[[nodiscard]] int restic_read_credentials(struct arena *a, const char *destination,
					  const char *base64, struct restic_credentials *out,
					  struct errmsg *msg);

extern const struct table restic_order_table, restic_part_table, restic_report_table;
extern const char *const restic_kind_names[];
#endif
