/* offsite_answers.h - the API's answers about the backups off site. Pure.
 *
 * The managers encode these structs, and the commands decode them. None of them is stored.
 * answer.h has the rule for absent strings; it does not apply to the plan.
 */
#ifndef SB_APPLETS_LIB_MODEL_OFFSITE_ANSWERS_H
#define SB_APPLETS_LIB_MODEL_OFFSITE_ANSWERS_H
#include "applets/lib/model/answer.h"
#include "applets/lib/model/offsite.h"

/* What it means for a backup run that it omits a volume, folder, dump or image. */
enum offsite_gap {
	GAP_NONE, /* it is saved, a label excludes it, or it has no lasting data */
	GAP_NAMED, /* the backup run is reported as incomplete, but the command succeeds */
	/* the run is not complete, and the user expects the data to be saved: the command fails */
	GAP_FAILING,
};

/* A volume, folder, dump or image, or the state; also if the backups omit it. */
struct offsite_part_status {
	const char *title, *repository;
	/* the time of its last complete backup, in RFC 3339; "" if there is none */
	const char *saved_at;
	/* the size of that backup; NULL for a volume that the backups do not know */
	const uint64_t *bytes;
	const char *omitted; /* why the backups omit it, or "" if they save it */
	/* errors of its last attempt, and of its repository's last check */
	const char *err, *repository_err;
	int gap; /* enum offsite_gap */
	const char *outside; /* the path of a folder outside its project */
	int is_loose; /* a folder that is not a volume */
	int is_dumped; /* a dump has the volume's newest data */
	/* the error of the volume's own backup, if the same run has saved its dump instead */
	const char *excused;
	int is_empty, had_files; /* it had no files; its previous backup had some */
	const char *obstacle; /* what prevents a restore in place */
};

struct offsite_repository_status {
	const char *name;
	const char *activity, *progress; /* the state of its job, or what its restore waits for */
	uint64_t restoring; /* the number of parts being restored; 0: no restore runs */
	/* errors of its last restore, and of its last check or pruning */
	const char *restore_err, *err;
	int is_reverting; /* a failed restore brings the former data back */
	struct strings warnings; /* the warnings of its last restore */
};

/* GET /swarm/offsite. It has no key or credentials. */
struct offsite_status {
	struct offsite_plan plan;
	const char *next_run; /* in RFC 3339; "" while backups are off */
	const char *drill; /* the description of the recovery drill, if this swarm is one */
	int is_sealed; /* the drill's containers are cut off from the outside */
	struct list parts; /* struct offsite_part_status */
	struct list repositories; /* struct offsite_repository_status */
};

/* POST /swarm/offsite/restore, and its preview by GET. */
struct offsite_restore_answer {
	const char *repository; /* the repository whose services get the data */
	const char *state; /* id of the snapshot from which the client must create the services */
	struct strings notes;
	int is_shortened; /* some notes are omitted; the preview has all of them */
	/* These are NULL except in a preview: */
	/* The notes for which the POST needs ?yes=1: who else may use the replaced data, and what a
	 * dump may lose. */
	const struct strings *shared, *risks;
	const struct strings *services; /* names of the services that must run afterwards */
	const struct strings *volumes; /* names of the volumes that get other content */
};

/* POST /swarm/offsite/verify */
struct offsite_verify_answer {
	const char *repository; /* "": all */
};

/* GET /swarm/offsite/key */
struct offsite_key_answer {
	const char *key;
};

extern const struct table offsite_status_table, offsite_part_status_table;
extern const struct table offsite_restore_answer_table, offsite_verify_answer_table;
extern const struct table offsite_key_answer_table;

/* Decodes a status into a, like answer_decode. An enum offsite_gap value that this version does not
 * know becomes GAP_NAMED. Returns 0, or ERR_INVALID with msg if the answer has no plan. */
[[nodiscard]] int offsite_answers_read_status(struct arena *a, const struct json *json,
					      struct offsite_status *out, struct errmsg *msg);
/* Returns part->saved_at in Unix ns; 0: never. */
int64_t offsite_answers_saved_ns(const struct offsite_part_status *part);
#endif
