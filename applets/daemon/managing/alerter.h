/* alerter.h - runs the process that posts the alerts, and learns whether they arrive. I/O.
 *
 * Alerts are posted to a webhook, the "hook". The leader first posts a test alert to a new hook.
 *
 * docs/reference/monitoring.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_ALERTER_H
#define SB_APPLETS_DAEMON_MANAGING_ALERTER_H
#include "applets/daemon/server/api_server.h"
#include "crypt/sha256.h"
#include "applets/lib/model/problem.h"
#include "applets/lib/model/settings.h"

struct alerter {
	struct loop *loop;
	struct problems *problems; /* where a failing hook is reported */
	struct api_server *server; /* answers the requests for test alerts */
	struct loop_child child; /* private, as all below */
	struct loop_watch reports;
	bool is_running;
	uint8_t url_hash[SHA256_LEN];
	int format;
	uint64_t trial; /* the id of the request that waits for a test alert, or 0 */
};

/* Starts, replaces or stops the process to match the settings. is_news means that the settings have
 * just changed, so a changed hook receives a test alert. */
void alerter_follow(struct alerter *a, const struct settings *set, const char *api_path,
		    bool is_news);
/* Answers the request to ALERTS_TRIAL_PATH, maybe later. */
void alerter_try(struct alerter *a, uint64_t id);
void alerter_stop(struct alerter *a);
#endif
