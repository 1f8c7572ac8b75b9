/* sequence.h - the common steps by which a command replaces the data of volumes. Pure.
 *
 * The problem. A restore, a recovery, an import, a load and a move all replace the content of
 * volumes or folders. Each volume or folder is called a "part". If each command had its own checks,
 * a fix would reach only one of them.
 *
 * The design. The commands differ only in the source of the data: a backup, a client's stream, or
 * another node. All take these steps, and each step is one function:
 *
 *	check	obstacles_require_place (daemon/transfer/volumes/obstacles.h) looks at the target
 *		on its node: what is there, who uses it, and whether it can be replaced. Before
 *		that, the managers check what only they know, such as other projects
 *	fetch	the source's job stores the part in a staging folder of that node: as a manifest
 *		and blocks (daemon/transfer/blocks/blocks.h), or unpacked (restore/staged_tree.h
 *		there). The services still run, and nothing has changed
 *	stop	data_stop_find (manager/orchestrate/data_stop.h) stops the tasks of each volume.
 *		With several parts, the tasks stay stopped until the last part is in place
 *	swap	marks_replace (daemon/transfer/volumes/marks.h) exchanges the content, and keeps
 *		the former content as old data. If one of several parts fails, all are swapped back
 *	start	the scheduler starts the tasks that have run before; stopped ones stay stopped
 *	judge	sequence_judge waits for the services, and prints how to undo the change
 *
 * The managers carry out stop, swap and start, so Ctrl-C or a lost client cannot leave a mix of old
 * and new data. The managers also begin each fetch from a backup (manager/backups/restore_steps.h)
 * or from another node (move_client.h). A command with a stream of several parts calls:
 *
 *	sequence_check	once, with all parts
 *	sequence_ask	after it has refused the parts that other projects use
 *	sequence_fetch	for each part that is used, in the order of the stream
 *	sequence_keep	often, while it reads the stream
 *	sequence_swap	once, when the whole stream has proved to be sound
 *	sequence_drop	instead of sequence_swap, after a failure
 *	sequence_judge	last
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_SWARM_VOLUME_SEQUENCE_H
#define SB_APPLETS_SWARM_VOLUME_SEQUENCE_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/sequence_answer.h"

struct volume_tar_exchange;

/* The state of one command that replaces the content of volumes or folders ("parts"). All results
 * are in cli->arena. Each function with a msg returns 0, or an error with msg. */
struct sequence {
	struct cli *cli;
	const char *project; /* the project that receives the data; it may have no services yet */
	/* the caller's request; each part needs only `volume`, and a node if that volume is new */
	struct sequence_request request;
	struct sequence_plan plan; /* the result of sequence_check */
	/* whether the user accepted plan.shared and plan.risks; set by sequence_ask */
	bool has_consent;
	const char *owner; /* private: distinguishes this command's parts from others on a node */
	uint64_t kept_ms; /* private: when sequence_keep last told the nodes, or began to wait */
};

/* Reads the digests of a project's present secrets and variables, to be saved beside its data
 * (data_origin_table) and later given as request.origin. */
[[nodiscard]] int sequence_read_origin(struct cli *cli, const char *project,
				       struct data_origin *out, struct errmsg *msg);
/* Asks the managers to check all parts (the volumes and folders to replace), and stores each part's
 * node and result. Changes nothing in the swarm. */
[[nodiscard]] int sequence_check(struct sequence *s, struct errmsg *msg);
/* Prints the plan's notes and warnings. */
void sequence_tell(const struct sequence *s);
/* Calls sequence_tell, and asks for confirmation if the plan has warnings or if `step` is not NULL
 * (see cli_require_consent). Returns ERR_DENIED if the user does not confirm. */
[[nodiscard]] int sequence_ask(struct sequence *s, const char *step, bool has_yes,
			       struct errmsg *msg);
/* Lets the node check one volume or folder, and sends it the new content as a tar archive. The
 * caller sets `title`, `read`, `context`, `size` and `is_quiet` of the input. The content is only
 * staged: the node discards it after 10 minutes, unless sequence_keep or sequence_swap follows. */
[[nodiscard]] int sequence_fetch(struct sequence *s, struct sequence_part *part,
				 struct volume_tar_exchange *input, struct errmsg *msg);
/* Tells the nodes to keep the staged content for longer, if it has not done so recently. */
void sequence_keep(struct sequence *s);
/* Tells the nodes to delete the staged content now. Call it only after sequence_check, and never
 * during sequence_swap. */
void sequence_drop(const struct sequence *s);
/* Tells one node to delete the fetched parts that wait there. owner: a project, or the id of a
 * staged part. */
[[nodiscard]] int sequence_drop_on_node(struct cli *cli, const char *node_id, const char *owner,
					struct errmsg *msg);
/* Asks the managers to stop the services, put all staged content in place and start the services,
 * and waits until they are done. After ERR_IO, each volume and folder has its previous content
 * again. */
[[nodiscard]] int sequence_swap(struct sequence *s, struct errmsg *msg);

/* What a command has done, as input for sequence_judge. */
struct sequence_result {
	const char *done; /* begins the message about a failed service: "the data is back" */
	struct strings services; /* names of the services that must run */
	/* the volumes whose content was replaced, and can be restored from old data */
	struct strings volumes;
	const char *undo; /* for a move, the command that moves back; else NULL */
	bool is_quiet; /* no progress is shown */
};

/* Waits until the services run. Returns the exit status. Prints a line for each service that does
 * not run, and then the commands that undo the change.
 *
 * A service runs if its replicas have worked for PROGRESS_STABLE_MS without a failure. A program
 * may fail until its database is ready, so the wait ends only after WAITING_STALL_MS without a
 * successful start. Jobs, the services of `compose run`, and services that a user has stopped are
 * ignored. */
[[nodiscard]] int sequence_judge(struct cli *cli, const struct sequence_result *result);
/* Adds the names of a stack's services to *names; with stack = NULL, those of the whole swarm. */
[[nodiscard]] int sequence_list_services(struct cli *cli, const char *stack, struct strings *names,
					 struct errmsg *msg);
#endif
