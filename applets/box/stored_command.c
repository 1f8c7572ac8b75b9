/* Implements stored_command.h. */
#include "applets/box/stored_command.h"
#include <string.h>
#include "applets/box/applets.h"
#include "applets/lib/cli/words.h"
#include "applets/daemon/host/config.h"
#include "applets/daemon/processes/stored_binary.h"

#define DATA_DIR_OPTION	       "--data-dir"
#define COMMANDS_WITH_DATA_DIR "backup doctor offsite restore"
/* These commands choose their binary themselves (daemon/processes/program.h). */
#define DAEMON_COMMANDS "init join manager worker"
/* Packages and `machine` use --version to learn the installed file's version. The other commands
 * copy that file, or write its path into links and units. */
#define FILE_COMMANDS "--version --install daemon docker-socket"

static bool means_installed_file(struct slice command, const char *next)
{
	const struct applet *applet = applet_find(applets, command);

	if (applet && (applet->flags & APPLET_HELPER))
		return true; /* a helper must have the version of the daemon that starts it */
	if (slice_is(command, "swarm"))
		return words_have(DAEMON_COMMANDS, slice_of(next));
	return words_have(DAEMON_COMMANDS, command) || words_have(FILE_COMMANDS, command);
}

/* Returns the data folder. Only some commands have --data-dir: after others, that word may be an
 * argument for a container. */
static const char *find_data_dir(struct slice command, char **words)
{
	const char *data_dir = DAEMON_DATA_DIR;

	if (!words_have(COMMANDS_WITH_DATA_DIR, command))
		return data_dir;
	for (; *words && strcmp(*words, "--") != 0; words++) {
		if (strcmp(*words, DATA_DIR_OPTION) == 0 && words[1])
			data_dir = words[1];
		else if (slice_has_prefix(slice_of(*words), DATA_DIR_OPTION "="))
			data_dir = *words + strlen(DATA_DIR_OPTION "=");
	}
	return data_dir;
}

void stored_command_run(struct slice command, char **words, char **argv)
{
	if (!means_installed_file(command, words[0]))
		stored_binary_run(find_data_dir(command, words), argv);
}
