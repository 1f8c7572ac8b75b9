/* Gives `import-swarm` its edge, see import.h. */
#include <stdlib.h>
#include <unistd.h>

#include "applets/lib/cli/terminal.h"
#include "applets/stack/import/import.h"
#include "io/file.h"

static int write_into_folder(const char *folder, const char *path, struct slice content,
			     struct errmsg *msg)
{
	int err = file_mkdirs(folder, 0700, msg);

	if (access(path, F_OK) == 0)
		return errmsg_set(msg, ERR_EXISTS, "%s exists: name a new folder", path);
	return err < 0 ? err : file_write(path, content, 0600, FILE_DURABLE, msg);
}

int import_main(int argc, char **argv)
{
	static const struct applet applet = { .name = "import-swarm", .commands = import_commands };
	static struct import_edge edge = { write_into_folder };

	setenv("SWARMBOX_HOST", "unix:///var/run/docker.sock", 0);
	return cli_main_edge(&applet, &edge, argc, argv);
}
