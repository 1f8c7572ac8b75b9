/* The commands of `swarmbox volume`, sorted by name. Implements volume.h. */
#include "applets/volume/volume.h"
#include "applets/cli/inspect.h"
#include "applets/volume/archive.h"
#include "applets/volume/show.h"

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
	  .arguments = "VOLUME [FILE]",
	  .options = archive_export_options,
	  .size = sizeof(struct archive_options),
	  .run = archive_export_run,
	  .args_min = 1,
	  .args_max = 2 },
	{ .name = "import",
	  .summary = "Replace a volume's content by a tar archive, from a file or standard input",
	  .arguments = "VOLUME [FILE]",
	  .options = archive_import_options,
	  .size = sizeof(struct archive_options),
	  .run = archive_import_run,
	  .args_min = 1,
	  .args_max = 2 },
	{ .name = "inspect",
	  .summary = "Show details of one or more volumes",
	  .arguments = "VOLUME [VOLUME...]",
	  .options = inspect_options,
	  .size = sizeof(struct inspect_options),
	  .run = show_details,
	  .shows = 1,
	  .args_min = 1,
	  .args_max = -1 },
	{ .name = "ls",
	  .summary = "List the volumes of all hosts",
	  .arguments = "",
	  .options = list_options,
	  .size = sizeof(struct rows_options),
	  .run = show_list,
	  .shows = 1 },
	{ .name = NULL },
};
