/* Gives `web` and `health` their edge, see commands.h. */
#include "applets/cli/terminal.h"
#include "applets/machine/edge/edge.h"
#include "applets/web/commands.h"
#include "io/entropy.h"

static int post_to_hook(const char *url, struct slice body, struct errmsg *msg)
{
	const struct world_request request = { .method = "POST", .url = url, .body = body };
	struct world_answer answer;
	struct edge e;
	int err;

	edge_init(&e);
	err = e.world.exchange(&e.world, &request, &e.arena, &answer, msg);
	edge_done(&e);
	if (err == 0 && answer.status / 100 != 2)
		return errmsg_set(msg, ERR_IO, "status %d", answer.status);
	return err;
}

static struct web_edge edge = { entropy_fill, post_to_hook };

int web_main(int argc, char **argv)
{
	static const struct applet applet = { .name = "web", .commands = web_commands };

	return cli_main_edge(&applet, &edge, argc, argv);
}

int health_main(int argc, char **argv)
{
	static const struct applet applet = { .name = "health", .commands = health_commands };

	return cli_main_edge(&applet, &edge, argc, argv);
}
