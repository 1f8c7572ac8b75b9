/* history.h - `history`, `rollback` and --rollback-on-failure, of stacks and projects. Pure.
 *
 * The problem. A deploy may fail minutes after its request, and its rollback must not depend on a
 * terminal that stays open.
 *
 * The design. The managers decide everything (applets/manager/history/). These commands only poll
 * the history, and follow a failed revision into its rollback. So they may end at any time.
 *
 * The functions that return an int print their messages, and that int is an exit status.
 * docs/reference/revisions.md describes the history and rollbacks, and audit.md the authors.
 */
#ifndef SB_STACK_HISTORY_H
#define SB_STACK_HISTORY_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/provenance.h"

struct stack_deploy;

struct rollback_options {
	int detach, force, quiet, unused;
	const char *format; /* --format of a project's dry run, or NULL */
};

#define HISTORY_ROLLBACK_ROWS \
	{ "detach", \
	  'd', \
	  OPTION_FLAG, \
	  NULL, \
	  NULL, \
	  "Do not wait until the services run", \
	  offsetof(struct rollback_options, detach), \
	  NULL }, \
		{ "force", \
		  0, \
		  OPTION_FLAG, \
		  NULL, \
		  NULL, \
		  "Do not ask the registries whether they still have the images", \
		  offsetof(struct rollback_options, force), \
		  NULL }, \
		{ "quiet", \
		  'q', \
		  OPTION_FLAG, \
		  NULL, \
		  NULL, \
		  "Do not show progress", \
		  offsetof(struct rollback_options, quiet), \
		  NULL }, \
	{ \
		"yes", 'y', OPTION_FLAG, NULL, NULL, "No effect: a rollback asks nothing", \
			offsetof(struct rollback_options, unused), NULL \
	}

extern const struct option history_rows[], history_rollback_rows[];

#define HISTORY_UNDO_HELP    "If the deploy fails, restore the services that it has changed"
#define HISTORY_FORMAT_HELP  "With --dry-run: print each change as a line of JSON"
#define HISTORY_MESSAGE_HELP "A note for the history, of at most 500 bytes"

/* Returns the query string for a deploy's request, with its '?', or "". It has what the history
 * records, such as the author and the message. The result is in the command's arena. */
const char *history_query(struct cli *cli, const char *stack, const struct stack_deploy *how,
			  const struct provenance *origin);
/* Returns why this cannot be a --message, or NULL. Here and below, `message` may be NULL. */
[[nodiscard]] const char *history_refuse_message(const char *message);
/* For a deploy that has made no revision: says that the history lacks its --message. */
void history_warn_of_message(struct cli *cli, const char *message);
/* Prints the history. The command's options are struct rows_options. */
[[nodiscard]] int history_print(struct cli *cli, const char *stack);
/* Ends the history of a project that is down, if it has one. */
[[nodiscard]] int history_end(struct cli *cli, const char *stack);
/* Restores a revision; NULL means the last working one. The options are struct rollback_options. */
[[nodiscard]] int history_roll_back(struct cli *cli, const char *stack, const char *revision);
/* Waits until the revision has an outcome, and for the rollback that its failure causes. `status`
 * is the result of the deploy's own wait for its services, or 0. If `status` is a failure, this
 * function waits only briefly, and the rollout continues without it. */
[[nodiscard]] int history_conclude(struct cli *cli, const char *stack, uint64_t revision,
				   int status);
/* Waits up to about a minute for the outcome of a revision whose services run. Fails if the
 * revision has failed, or still has no outcome. */
[[nodiscard]] int history_await(struct cli *cli, const char *stack, uint64_t revision);

struct history_review {
	const char *stack;
	uint64_t revision; /* 0 if the command has changed nothing; then the newest is reviewed */
	/* a replaced network, whose new settings a rollback would keep; or NULL */
	const char *network;
	bool needs_success; /* exit status 0 must mean that the release works */
	uint64_t limit_ms; /* how long a failed revision may take to recover; 0: about a minute */
};

/* Ends a deploy that does not wait for its revision's outcome. `status` is as for history_conclude.
 * Fails if the awaited services run a later revision, or if this revision has removed a route. With
 * needs_success, it also fails if the history lists the revision as failed; a command that has only
 * repeated that revision first waits for its recovery. After a failure, it prints the command that
 * undoes the deploy. */
[[nodiscard]] int history_review(struct cli *cli, const struct history_review *what, int status);
#endif
