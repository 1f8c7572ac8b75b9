/* verdicts.h - judges the shop by what a user sees: curl, and the output of commands. Pure.
 *
 * Each function types its own commands, and fails the run on a wrong answer (console.h). Its
 * comment states what it checks.
 */
#ifndef SB_TESTS_SIM_COMPOSE_VERDICTS_H
#define SB_TESTS_SIM_COMPOSE_VERDICTS_H
#include "shop.h"

enum { LEDGER_MAX = 64 };

/* The writes that a command has acknowledged. Each is a line with its index. */
struct ledger {
	const char *stores[LEDGER_MAX]; /* as from shop_store, or LEDGER_UPLOADS */
	int count;
};

#define LEDGER_UPLOADS "uploads"

/* Exactly the release's replicas answer, each with the release's variable and files. */
void verdicts_serves(struct console *c, const struct shop_release *r);
/* If `health` finds nothing wrong, release a or b serves as verdicts_serves demands. */
void verdicts_is_whole(struct console *c, const struct shop_release *a,
		       const struct shop_release *b);
/* While another release fails, a replica of r still answers. */
void verdicts_serves_on(struct console *c, const struct shop_release *r);
/* No request to the site is answered. */
void verdicts_is_down(struct console *c, const struct shop_release *r);
/* The release's services find everything that was written to their volumes and folders. */
void verdicts_has_data(struct console *c, const struct shop_release *r, const struct ledger *l);
/* If `next` leaves written data of `last` behind, the output of its commands says so. */
void verdicts_names_left_data(struct console *c, const struct shop_release *last,
			      const struct shop_release *next, const struct ledger *l,
			      const char *output);
/* `ps`, `exec` and `top` mean the containers that answer for the service. */
void verdicts_same_containers(struct console *c, const char *service);
/* `pause` freezes those containers, `ps` keeps listing them, and `unpause` frees them. */
void verdicts_pause(struct console *c, const char *service);
/* If `health` finds nothing wrong, each replica of each service answers. */
void verdicts_health(struct console *c);
/* Another `up` keeps all containers, and makes no revision. */
void verdicts_second_up(struct console *c, const struct shop_release *r);
#endif
