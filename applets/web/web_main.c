/* The entry point of `web`: connects its pure commands to their I/O functions. See web.h. */
#include "applets/lib/cli/terminal.h"
#include "applets/web/web.h"
#include "io/entropy.h"

static struct web_edge edge = { entropy_fill };

int web_main(int argc, char **argv)
{
	static const struct applet applet = { .name = "web", .commands = web_commands };

	return cli_main_edge(&applet, &edge, argc, argv);
}
