/* `swarmbox lb OPTIONS` means `swarmbox lb run OPTIONS`. This is a file of its own because cli_main
 * links all applets, and unit tests link lb without them. */
#include "applets/cli/terminal.h"
#include "applets/lb/main.h"

int lb_main(int argc, char **argv)
{
	struct command run[2] = { lb_commands[0] };
	struct applet applet = { .name = "lb", .summary = "Balance HTTP, TCP and UDP",
				 .commands = lb_commands };

	run->name = "";
	if (argc > 1 && argv[1][0] == '-' && strcmp(argv[1], "--help") != 0)
		applet.commands = run;
	return cli_main(&applet, argc, argv);
}
