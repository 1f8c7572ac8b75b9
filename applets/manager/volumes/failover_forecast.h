/* failover_forecast.h - would a volume's tasks fail over if its home were lost now? Pure.
 *
 * A complete copy is not enough for that. The other managers must keep their quorum, the copy's
 * node (the "peer") needs room for the data and for the tasks, and it must be able to get the
 * images. `up`, `health`, `compose ls`, the page and `drain --dry-run` all call the same function
 * here, so they cannot disagree. It uses the rules that would decide (set/failover.c), and assumes
 * that all other nodes and the registries stay as they are. Results are in the pass's arena.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_FAILOVER_FORECAST_H
#define SB_APPLETS_MANAGER_VOLUMES_FAILOVER_FORECAST_H
#include "applets/manager/pass/pass.h"

struct pushed;

/* The state, and what only a running manager knows. */
struct failover_site {
	struct pass *pass;
	const struct pushed *images; /* nullptr, unless this manager leads */
	uint32_t voter_count; /* managers with a vote */
	struct strings reachable_voters; /* the node ids of the voters that answer */
};

enum failover_verdict {
	FORECAST_NOT_COPIED,
	FORECAST_FAILS_OVER,
	FORECAST_NOT_YET, /* a copy of the data or of an image has yet to arrive */
	FORECAST_NO_QUORUM,
	/* the copy's node has reported that it lacks room, or that a path is taken */
	FORECAST_CANNOT_UNPACK,
	FORECAST_CANNOT_RUN,
};

struct failover_forecast {
	enum failover_verdict verdict;
	const char *to; /* the id of the copy's node, or nullptr if there is none */
	const char *why; /* nullptr for the first two verdicts */
	/* For each service that would not follow the data: its name, the reason, and what to do.
	 * Empty if the whole failover is blocked. */
	struct strings staying;
};

/* Returns the forecast for v, which must have a home. If `service` is given, checks only whether
 * that service could start; otherwise checks all that would follow the data. */
[[nodiscard]] struct failover_forecast failover_forecast_find(const struct failover_site *site,
							      const struct volume *v,
							      const struct service *service);
/* Returns true if the verdict lasts until the operator changes something. */
[[nodiscard]] bool failover_forecast_is_blocked(const struct failover_forecast *f);
/* Returns "cannot fail over to HOST: WHY", for a forecast with a `why`. */
[[nodiscard]] const char *failover_forecast_explain(const struct failover_site *site,
						    const struct failover_forecast *f);
/* Returns why the service would wait for a lost node whatever happens to its local data, or
 * nullptr. The text lacks its subject: "writes to ...". t is the task to check. */
[[nodiscard]] const char *failover_forecast_check_writer(const struct failover_site *site,
							 const struct service *service,
							 const struct task *t);
/* Returns why the managers could decide nothing without that node, or nullptr. */
[[nodiscard]] const char *failover_forecast_check_quorum(const struct failover_site *site,
							 const char *node_id);
#endif
