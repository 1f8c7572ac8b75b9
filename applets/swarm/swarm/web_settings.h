/* web_settings.h - the options of `init` and `swarm update` that set the swarm's labels. Pure. */
#ifndef SB_APPLETS_SWARM_WEB_SETTINGS_H
#define SB_APPLETS_SWARM_WEB_SETTINGS_H
#include "applets/lib/cli/option.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/web.h"

enum { WEB_SETTINGS_MAX = 20 };

struct web_settings {
	const char *texts[5];
	int is_on, is_ipv6_open, is_ingress_open, is_routable, prunes_images;
	int limits_logs;
	int encrypts;
	struct option_number notify_format;	/* enum notify_format */
	struct strings route_defaults, traefik_configs, traefik_acme;
	int has_exclusive_hosts;
	int follows_manager;
	struct option_number short_names;	/* enum short_names */
	struct option_number traefik_labels;	/* enum traefik_labels */
	struct option_number volumes;	/* enum volumes_mode */
};

extern const char *const web_settings_volumes[], *const web_settings_short_names[];
extern const char *const web_settings_traefik_labels[];

/* Rows for a command whose struct has a struct web_settings named `web`. */
#define WEB_SETTINGS_OPTIONS(type) \
	{ "encryption", 0, OPTION_FLAG, NULL, NULL, \
	  "Encrypt all traffic between the nodes; on in a new swarm", \
	  offsetof(type, web.encrypts), NULL }, \
	{ "exclusive-hosts", 0, OPTION_FLAG, NULL, NULL, \
	  "Reserve each routed host name for one project or stack; on in a new swarm", \
	  offsetof(type, web.has_exclusive_hosts), NULL }, \
	{ "follow-manager", 0, OPTION_FLAG, NULL, NULL, \
	  "Let the leader contact a worker that has lost its managers; on in a new swarm", \
	  offsetof(type, web.follows_manager), NULL }, \
	{ "ipv6", 0, OPTION_FLAG, NULL, NULL, \
	  "Ports answer at the nodes' IPv6 addresses, too; on in a new swarm", \
	  offsetof(type, web.is_ipv6_open), NULL }, \
	{ "limit-logs", 0, OPTION_FLAG, NULL, NULL, \
	  "A new task's log keeps 30 MB, unless it has another limit; on in a new swarm", \
	  offsetof(type, web.limits_logs), NULL }, \
	{ "notify", 0, OPTION_STRING, "URL", NULL, "Post alerts to this web hook", \
	  offsetof(type, web.texts[0]), NULL }, \
	{ "notify-format", 0, OPTION_CHOICE, NULL, "auto", "The message format for the web hook", \
	  offsetof(type, web.notify_format), settings_notify_formats }, \
	{ "open-ingress", 0, OPTION_FLAG, NULL, NULL, \
	  "Tasks reach each other in the ingress network, at any port", \
	  offsetof(type, web.is_ingress_open), NULL }, \
	{ "prune-images", 0, OPTION_FLAG, NULL, NULL, \
	  "Nodes remove the images that they pulled and nothing needs; on in a new swarm", \
	  offsetof(type, web.prunes_images), NULL }, \
	{ "routable", 0, OPTION_FLAG, NULL, NULL, "Other hosts may route to tasks' addresses", \
	  offsetof(type, web.is_routable), NULL }, \
	{ "route-defaults", 0, OPTION_LIST, "KEY=VALUE,...", NULL, \
	  "For all routes: trust, *-proxy, access-log, *-timeout, hold, error-page, " \
	  "slow-request", \
	  offsetof(type, web.route_defaults), NULL }, \
	{ "short-names", 0, OPTION_CHOICE, NULL, "forward", \
	  "Whether unknown names without a dot stay inside, or go to outside DNS servers", \
	  offsetof(type, web.short_names), web_settings_short_names }, \
	{ "traefik-acme", 0, OPTION_LIST, "KEY=VALUE,...", NULL, \
	  "The authority of Traefik's routers: url, email, eab, profile, dns, domain", \
	  offsetof(type, web.traefik_acme), NULL }, \
	{ "traefik-cert", 0, OPTION_STRING, "SECRET|acme", NULL, \
	  "The default certificate of Traefik's routers", offsetof(type, web.texts[4]), NULL }, \
	{ "traefik-config", 0, OPTION_LIST, "CONFIG,...", NULL, \
	  "Traefik's files with the middlewares NAME@file", \
	  offsetof(type, web.traefik_configs), NULL }, \
	{ "traefik-labels", 0, OPTION_CHOICE, NULL, "ignore", \
	  "Whether lb serves Traefik's labels", \
	  offsetof(type, web.traefik_labels), web_settings_traefik_labels }, \
	{ "volumes", 0, OPTION_CHOICE, NULL, "wait", \
	  "Whether a task waits for its volume's node, or leaves its data as in Docker", \
	  offsetof(type, web.volumes), web_settings_volumes }, \
	{ "web", 0, OPTION_FLAG, NULL, NULL, "Managers serve the web page, metrics and catalog", \
	  offsetof(type, web.is_on), NULL }, \
	{ "web-addr", 0, OPTION_STRING, "ADDRESS:PORT", WEB_ADDRESS_DEFAULT, \
	  "Where the page listens", offsetof(type, web.texts[1]), NULL }, \
	{ "web-cert", 0, OPTION_STRING, "SECRET", NULL, "The page's certificates and key, in PEM", \
	  offsetof(type, web.texts[2]), NULL }, \
	{ "web-name", 0, OPTION_STRING, "NAME", NULL, "The page's name in the DNS", \
	  offsetof(type, web.texts[3]), NULL }

/* Returns the given options as labels of the swarm, in a. */
struct labels web_settings_labels(struct arena *a, const struct web_settings *s);
#endif
