/* page.h - runs what the swarm's settings (model/web.h) ask of a manager: the web page's port, and
 * the process that posts alerts. I/O. */
#ifndef SB_APPLETS_DAEMON_MANAGING_PAGE_H
#define SB_APPLETS_DAEMON_MANAGING_PAGE_H
#include "applets/daemon/managing/alerter.h"
#include "applets/daemon/managing/command_runs.h"
#include "applets/daemon/managing/releases.h"

struct page {
	struct loop *loop;
	struct daemon_config *config;
	struct event_queue *queue;
	struct daemon_process *process;
	struct ports *ports;
	struct managing *managing;
	/* Answers GET /metrics, maybe later. */
	void (*metrics)(void *context, struct api_server *server, uint64_t id);
	void *context;
	struct alerter alerter;
	struct api_server server;	/* read: answers the ids from SERVER_PUBLIC_IDS on */
	struct releases releases;	/* also for the clients of the API's socket */
	struct command_runs runs;	/* read */
	struct errmsg why;		/* read: why the port or a new certificate fails, or "" */
	struct api_server_handler handler;	/* private, as all below */
	uint64_t version;		/* of the cluster when the settings were last applied */
	char address[64];		/* where the port listens; "": nowhere */
	uint8_t cert_source[SHA256_LEN];	/* hash of what the certificate is made from */
	struct page_request {		/* unanswered requests, which end with their login */
		uint64_t id;
		char login[SHA256_HEX];
		int is_program;
	} requests[SERVER_PUBLIC_MAX];
};

/* Applies the settings if they have changed. is_due: in any case, because logins and certificates
 * expire, and a port may have become free. Does nothing on a worker. */
void page_follow(struct page *p, int is_due);
void page_done(struct page *p);
#endif
