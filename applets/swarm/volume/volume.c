/* The commands of `swarmbox volume`, sorted by name. Implements volume.h. */
#include "applets/swarm/volume/volume.h"
#include "applets/lib/cli/inspect.h"
#include "applets/swarm/volume/volume_tar.h"
#include "applets/swarm/volume/volume_change.h"
#include "applets/swarm/volume/volume_prune.h"
#include "applets/swarm/volume/volume_show.h"

#define CHANGE(name_, letter_, kind_, member, placeholder_, help_) \
	{ name_, \
	  letter_, \
	  kind_, \
	  placeholder_, \
	  NULL, \
	  help_, \
	  offsetof(struct volume_change_options, member), \
	  NULL }

static const struct option forget_options[] = {
	CHANGE("force", 'f', OPTION_FLAG, force, NULL,
	       "Proceed even if a task uses the data, and stop that task"),
	CHANGE("keep", 0, OPTION_STRING, keep, "HOST", "Give up the data of all other hosts"),
	CHANGE("node", 0, OPTION_STRING, node, "HOST", "Give up only this host's data"),
	CHANGE("stack", 0, OPTION_STRING, stack, "NAME",
	       "For all volumes and folders of this project or stack"),
	CHANGE("warnings", 0, OPTION_FLAG, warnings, NULL,
	       "Only clear the warnings about a loss or a failed move"),
	{ .name = NULL },
};

static const struct option move_options[] = {
	CHANGE("cancel", 0, OPTION_FLAG, cancel, NULL,
	       "Cancel the move: the volume stays where it is"),
	CHANGE("detach", 'd', OPTION_FLAG, detach, NULL, "Do not wait until the data has arrived"),
	CHANGE("quiet", 'q', OPTION_FLAG, quiet, NULL, "Do not show the progress"),
	{ .name = NULL },
};

static const struct option remove_options[] = {
	CHANGE("force", 'f', OPTION_FLAG, force, NULL,
	       "Also on hosts that are down, or that have data of their own"),
	CHANGE("former", 0, OPTION_FLAG, former, NULL, "The same as --old-data"),
	CHANGE("node", 0, OPTION_STRING, node, "HOST", "Delete only this host's old data"),
	CHANGE("old-data", 0, OPTION_FLAG, former, NULL,
	       "Keep the volume, and delete the old data beside it; with --node, all on that host"),
	CHANGE("yes", 'y', OPTION_FLAG, yes, NULL,
	       "Do not ask before deleting the files in a project's folder on the hosts"),
	{ .name = NULL },
};

static const struct option inspect_options[] = {
	INSPECT_FORMAT,
	INSPECT_PRETTY,
	{ .name = NULL },
};

static const struct option list_options[] = {
	ROWS_FILTER,
	ROWS_FORMAT,
	ROWS_OPTION('q', "quiet", OPTION_FLAG, quiet, NULL, "Only print names"),
	{ .name = NULL },
};

const struct command volume_commands[] = {
	{ .name = "export",
	  .summary = "Write a volume as a tar archive, to a file or to standard output",
	  .example = "data db.tar",
	  .arguments = "VOLUME [FILE]",
	  .options = volume_tar_export_options,
	  .size = sizeof(struct volume_tar_options),
	  .run = volume_tar_export_run,
	  .args_min = 1,
	  .args_max = 2 },
	{ .name = "forget",
	  .summary = "Give up a volume's data, so that its tasks stop waiting; deletes nothing",
	  .arguments = "[VOLUME...]",
	  .options = forget_options,
	  .size = sizeof(struct volume_change_options),
	  .run = volume_change_forget,
	  .args_max = -1 },
	{ .name = "import",
	  .summary = "Replace a volume's content by a tar archive, from a file or standard input",
	  .example = "data db.tar",
	  .arguments = "VOLUME [FILE]",
	  .options = volume_tar_import_options,
	  .size = sizeof(struct volume_tar_options),
	  .run = volume_tar_import_run,
	  .args_min = 1,
	  .args_max = 2 },
	{ .name = "inspect",
	  .summary = "Show details of one or more volumes",
	  .arguments = "VOLUME [VOLUME...]",
	  .options = inspect_options,
	  .size = sizeof(struct inspect_options),
	  .run = volume_show_details,
	  .shows = 1,
	  .args_min = 1,
	  .args_max = -1 },
	{ .name = "ls",
	  .summary = "List the volumes of all hosts, with their copies and old data",
	  .arguments = "",
	  .options = list_options,
	  .size = sizeof(struct rows_options),
	  .run = volume_show_list,
	  .shows = 1 },
	{ .name = "move",
	  .summary = "Move a volume and its tasks to another node",
	  .example = "data h2",
	  .arguments = "VOLUME NODE",
	  .options = move_options,
	  .size = sizeof(struct volume_change_options),
	  .run = volume_change_move,
	  .args_min = 1,
	  .args_max = 2 },
	{ .name = "prune",
	  .summary = "Delete old data on all hosts, unless it may have writes that a volume lacks",
	  .arguments = "",
	  .options = volume_prune_options,
	  .size = sizeof(struct volume_prune_options),
	  .run = volume_prune_run },
	{ .name = "rm",
	  .summary = "Delete volumes that no service uses, on all hosts",
	  .arguments = "VOLUME [VOLUME...]",
	  .options = remove_options,
	  .size = sizeof(struct volume_change_options),
	  .run = volume_change_remove,
	  .args_min = 1,
	  .args_max = -1 },
	{ .name = NULL },
};
