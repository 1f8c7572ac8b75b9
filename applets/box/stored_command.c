/* Implements stored_command.h. */
#include "applets/box/stored_command.h"
#include <string.h>
#include "applets/box/applets.h"
#include "applets/daemon/host/config.h"
#include "applets/daemon/processes/stored_binary.h"

#define DATA_DIR_OPTION "--data-dir"

static bool is_one_of(struct slice word, const char *const *names)
{
	while (*names && !slice_is(word, *names))
		names++;
	return *names != NULL;
}

static bool means_installed_file(struct slice command, const char *next)
{
	/* These choose their binary themselves (daemon/processes/program.h). */
	static const char *const daemons[] = { "init", "join", "manager", "worker", NULL };
	/* Packages and `machine` ask for the file's version. The others copy the file, or write its
	 * path into links and units. */
	static const char *const of_file[] = { "--version", "--install", "daemon", "docker-socket",
					       NULL };
	const struct applet *applet = applet_find(applets, command);

	if (applet && (applet->flags & APPLET_HELPER))
		return true; /* it has the version of the daemon that starts it */
	if (slice_is(command, "swarm"))
		return is_one_of(slice_of(next), daemons);
	return is_one_of(command, daemons) || is_one_of(command, of_file);
}

/* After other commands, the option's name may be a word for a container. */
static const char *find_data_dir(struct slice command, char **words)
{
	static const char *const with_option[] = { "backup", "doctor", "offsite", "restore", NULL };
	const char *data_dir = DAEMON_DATA_DIR;

	if (!is_one_of(command, with_option))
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
