/* own_checkout.h - decides whether a checkout belongs to a project. Pure.
 *
 * The problem. A project is usually named after its folder, so two applications in folders named
 * "docker" are one project. And `-p shop` may be typed in the checkout of another application. Such
 * files must not replace the project's services, use its data or delete it by accident.
 *
 * The design. The project's record lists the checkouts that have deployed it, or that the user has
 * confirmed. own_checkout_judge compares a checkout with that list, and never with the services or
 * images in its files. A checkout belongs to the project if it is one of the listed folders, or if
 * it is the same folder of a listed git origin, as in any clone.
 *
 * Errors are as in project/project.h. docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_OWN_CHECKOUT_H
#define SB_APPLETS_STACK_COMPOSE_DATA_OWN_CHECKOUT_H
#include "applets/lib/model/project.h"
#include "applets/stack/compose/project/project.h"

enum checkout_standing {
	CHECKOUT_BELONGS, /* also if the record lists no checkout at all */
	CHECKOUT_UNLISTED, /* it does not belong, but no git origin contradicts it */
	/* the checkout and the project both have git origins, and these differ */
	CHECKOUT_OF_OTHER_ORIGIN,
};

/* Describes the project's folder on this computer, and stores what git says about it in *git. */
struct project_checkout own_checkout_describe(const struct project *p, struct checkout *git);
/* Compares a checkout with a record, which is empty if the swarm has none. */
enum checkout_standing own_checkout_judge(struct arena *a, const struct project_record *record,
					  const struct project_checkout *here);

struct checkout_verdict {
	struct project_record record; /* empty if the swarm has none */
	struct project_checkout here;
	enum checkout_standing standing;
};

/* Reads the project's record, and judges the folder of p's files by it. */
[[nodiscard]] int own_checkout_read(const struct project *p, struct checkout_verdict *out,
				    struct errmsg *msg);
/* Returns the new value for record->checkouts: the record's checkouts, including `here`. */
struct list own_checkout_add(struct arena *a, const struct project_record *record,
			     const struct project_checkout *here);

struct checkout_question {
	const char *step; /* what the command is about to do, such as "deleting its volumes" */
	bool has_yes; /* the command has --yes */
};

/* Asks for confirmation if the checkout does not belong to the project, unless the user has chosen
 * the project's name and no git origin contradicts it. A dry run only warns. Stores nothing.
 * Returns 1 if the user has confirmed, 0 if there was nothing to confirm, or ERR_DENIED. */
[[nodiscard]] int own_checkout_ask(const struct project *p, const struct project_record *record,
				   const struct project_checkout *here, struct checkout_question q,
				   struct errmsg *msg);
/* Reads the record, asks like own_checkout_ask, and stores a confirmation. Call it before the first
 * change of a command that deletes or replaces data. If p was loaded without files, it checks the
 * checkout in the working directory, if there is one. */
[[nodiscard]] int own_checkout_confirm(const struct project *p, struct checkout_question q,
				       struct errmsg *msg);
#endif
