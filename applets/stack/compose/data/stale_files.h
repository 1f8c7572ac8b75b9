/* stale_files.h - sends the checkout's changed files along with a start or restart. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_STALE_FILES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_STALE_FILES_H
#include "applets/stack/compose/project/project.h"

struct stale_files;

/* Compares the files of these services (const struct service *) with the checkout's. The result is
 * in the command's arena, and borrows both arguments. */
struct stale_files *stale_files_find(const struct project *p, const struct list *services,
				     enum desired_action kind);
/* Only warns of each service that keeps a changed file. */
void stale_files_warn(const struct project *p, const struct list *services);
/* For `up --no-recreate`: reports each service that keeps an old file, where Compose would show the
 * new version. Returns the exit status. After a rollback, it only warns. */
[[nodiscard]] int stale_files_refuse_kept(const struct project *p, const struct list *services);
/* Sends the changed files that containers would see after a restart under Compose, if this checkout
 * belongs to the project. *renewed receives the ids of the secrets and configs that the start or
 * restart requests must replace. Returns 0, or an error with msg. */
[[nodiscard]] int stale_files_send(struct stale_files *x, struct strings *renewed,
				   struct errmsg *msg);
/* After the requests, reports each service that keeps another version of a file. Returns the exit
 * status: a failure if a started service lacks an edit, or if the command cannot rule that out. */
[[nodiscard]] int stale_files_report(struct stale_files *x);
#endif
