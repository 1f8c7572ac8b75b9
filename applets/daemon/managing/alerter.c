/* Implements alerter.h. The process reads the hook's URL from the API, because it is a secret. */
#include "applets/daemon/managing/alerter.h"
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/managing/managing.h"
#include "applets/swarm/health/commands.h"
#include "io/spawn.h"

static void answer_trial(struct alerter *a, const char *why)
{
	const uint64_t id = a->trial;

	a->trial = 0;
	if (id && *why)
		daemon_refuse(a->server, id, 502, why);
	else if (id)
		api_server_reply(a->server, id, &(struct http_reply){ .status = 200 });
}

static void on_alerter_report(struct loop_watch *w, uint32_t events)
{
	struct alerter *a = w->context;
	char packet[2 + ERRMSG_MAX];
	ssize_t n;

	(void)events;
	while ((n = recv(w->fd, packet, sizeof(packet) - 1, MSG_DONTWAIT)) > 0) {
		packet[n] = '\0';
		if (packet[1])
			problems_set(a->problems, PROBLEM_ALERTS, NULL, packet + 1);
		else
			problems_clear(a->problems, PROBLEM_ALERTS, NULL);
		if (packet[0] == ALERTS_TRIAL)
			answer_trial(a, packet + 1);
	}
}

static void on_alerter_end(struct loop_child *c, int status)
{
	struct alerter *a = c->context;

	(void)status;
	a->is_running = false;
	loop_close(a->loop, &a->reports);
	answer_trial(a, "the process that posts alerts has ended: try again");
}

static void start_alerter(struct alerter *a, const char *api_path)
{
	char host[FILE_PATH_MAX + 16];
	const char *argv[] = { "swarmbox", "health", "--notify=swarm", host, NULL };
	struct errmsg msg = { "the daemon has too many open files" };
	int ends[2] = { -1, -1 };

	(void)snprintf(host, sizeof(host), "--host=unix://%s", api_path); /* it fits */
	a->reports = (struct loop_watch){ .call = on_alerter_report, .context = a };
	a->child = (struct loop_child){ .call = on_alerter_end, .context = a };
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == 0 &&
	    loop_watch(a->loop, &a->reports, ends[0], EPOLLIN | EPOLLET) == 0) {
		const int streams[] = { ends[1], SPAWN_OURS, SPAWN_OURS };
		const struct spawn_program program = { .path = SPAWN_SELF,
						       .argv = argv,
						       .streams = streams,
						       .loop = a->loop,
						       .closes_others = true,
						       .death_signal = SIGKILL };
		const pid_t pid = spawn_start(&program, &msg);

		a->is_running = pid > 0;
		if (a->is_running)
			loop_child(a->loop, &a->child, pid);
		else
			loop_unwatch(a->loop, &a->reports);
	}
	close(ends[1]);
	if (a->is_running)
		return;
	close(ends[0]);
	problems_set(a->problems, PROBLEM_ALERTS, NULL, msg.text);
}

static bool order_alerter(struct alerter *a, uint8_t order)
{
	return a->is_running && send(a->reports.fd, &order, 1, MSG_DONTWAIT | MSG_NOSIGNAL) == 1;
}

void alerter_stop(struct alerter *a)
{
	if (!a->is_running)
		return;
	if (kill(a->child.pid, SIGKILL) == 0)
		(void)waitpid(a->child.pid, NULL, 0); /* its status is known */
	loop_child_forget(a->loop, &a->child);
	on_alerter_end(&a->child, 0);
}

void alerter_follow(struct alerter *a, const struct settings *set, const char *api_path,
		    bool is_news)
{
	uint8_t hash[SHA256_LEN];

	sha256(slice_of(set->notify_url), hash);
	const bool has_changed =
		memcmp(hash, a->url_hash, sizeof(hash)) != 0 || set->notify_format != a->format;

	memcpy(a->url_hash, hash, sizeof(hash));
	a->format = set->notify_format;
	if (has_changed) { /* a new process posts the open alerts again */
		alerter_stop(a);
		problems_clear(a->problems, PROBLEM_ALERTS, NULL);
	}
	if (!set->notify_url || a->is_running)
		return;
	start_alerter(a, api_path);
	if ((has_changed && is_news) || problems_find(a->problems, PROBLEM_ALERTS, NULL))
		(void)order_alerter(a, ALERTS_PROVE); /* a failed start is already reported */
}

void alerter_try(struct alerter *a, uint64_t id)
{
	if (a->trial)
		daemon_refuse(a->server, id, 409, "another test alert is being sent: try again");
	else if (order_alerter(a, ALERTS_TRIAL))
		a->trial = id;
	else
		daemon_refuse(a->server, id, 409,
			      "this node posts no alerts: only managers do, after "
			      "'swarmbox swarm update --notify URL'");
}
