/* archive.h - `volume export` and `volume import`. Pure. */
#ifndef SB_APPLETS_VOLUME_ARCHIVE_H
#define SB_APPLETS_VOLUME_ARCHIVE_H
#include "applets/cli/cli.h"

struct archive_options {
	const char *node, *output;
	struct option_number strip;
	int force, quiet;
};

extern const struct option archive_export_options[], archive_import_options[];

int archive_export_run(struct cli *cli);
int archive_import_run(struct cli *cli);
#endif
