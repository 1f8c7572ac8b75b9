/* webhook.h - posts a message to a web hook, in the body that its service asks for. Pure.
 *
 * The services' manuals: Slack's incoming webhooks, Discord's "Execute Webhook", Teams' "When a
 * Teams webhook request is received", ntfy's "Publishing", Google Chat's "Format messages",
 * Gotify's CreateMessage, and Telegram's sendMessage.
 *
 * docs/reference/monitoring.md has the formats, the URLs that choose them, and their bodies.
 */
#ifndef SB_APPLETS_SWARM_HEALTH_WEBHOOK_H
#define SB_APPLETS_SWARM_HEALTH_WEBHOOK_H
#include "applets/swarm/health/commands.h"

struct hook_message {
	const char *url; /* may have USER:PASSWORD@ */
	int format; /* enum notify_format */
	struct slice json; /* the body for programs: an object with members */
	struct slice text; /* lines for people; those beyond a service's limit are only counted */
	int is_critical;
	uint32_t retry_after_s; /* a result: the pause that a refusing hook asks for, or 0 */
};

/* Returns 0 if the hook has accepted the message. Else an error with msg, which has the hook's
 * reason, but no secret part of its URL. */
[[nodiscard]] int webhook_post(const struct alert_io *edge, struct arena *a, struct hook_message *m,
			       struct errmsg *msg);
#endif
