/* Gives `web` and `health` their edge, see commands.h. */
#include "applets/cli/terminal.h"
#include "applets/web/commands.h"
#include "io/entropy.h"
#include "io/remote_client.h"

static int post_to_hook(const char *url, struct slice body, struct errmsg *msg)
{
	const struct remote_request request = { .method = "POST", .url = url, .body = body };
	struct remote_answer answer;
	struct remote_client client;
	struct arena a;
	int err;

	arena_init(&a);
	remote_client_init(&client, &a);
	err = remote_client_exchange(&client, &request, &a, &answer, msg);
	arena_done(&a);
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
