/* Gives `health` its edge, see commands.h. */
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/lib/cli/terminal.h"
#include "applets/swarm/health/commands.h"
#include "applets/lib/io/remote_client.h"

static int post_to_hook(const struct remote_request *r, struct arena *a,
			struct remote_answer *answer, struct errmsg *msg)
{
	struct remote_client client;

	remote_client_init(&client, a);
	return remote_client_exchange(&client, r, a, answer, msg);
}

static enum alerts_order take_daemon_order(void)
{
	uint8_t order;

	return recv(STDIN_FILENO, &order, 1, MSG_DONTWAIT) == 1 ? order : ALERTS_WATCH;
}

static void report_to_daemon(enum alerts_order order, const char *why)
{
	char packet[1 + ERRMSG_MAX];

	snprintf(packet, sizeof(packet), "%c%s", (char)order, why);
	/* Without a daemon, the input is no socket. */
	(void)send(STDIN_FILENO, packet, 1 + strlen(packet + 1), MSG_NOSIGNAL);
}

static struct alert_io edge = { post_to_hook, take_daemon_order, report_to_daemon };

int health_main(int argc, char **argv)
{
	static const struct applet applet = { .name = "health", .commands = health_commands };

	return cli_main_edge(&applet, &edge, argc, argv);
}
