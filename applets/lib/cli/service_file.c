/* Implements service_file.h. The Makefile passes the files' texts as macros, in which FOLDER_MARK
 * stands for the binary's folder. */
#include "applets/lib/cli/service_file.h"

#define FOLDER_MARK "@FOLDER@"
#define UNIT	    "/systemd/system/swarmbox.service"

const char *const *service_file_paths(enum init_system system)
{
	static const char *const units[] = { "/etc" UNIT, "/usr/local/lib" UNIT, "/usr/lib" UNIT,
					     "/lib" UNIT, NULL };
	static const char *const scripts[] = { SERVICE_FILE_SCRIPT, NULL };

	return system == INIT_SYSTEMD ? units : scripts;
}

const char *service_file_text(struct arena *a, enum init_system system, const char *folder)
{
	static const char *const texts[INIT_SYSTEMS] = { SB_SYSTEMD, SB_OPENRC, SB_PROCD };
	const char *done = "";

	for (const char *rest = texts[system];;) {
		const char *mark = strstr(rest, FOLDER_MARK);

		if (!mark)
			return arena_printf(a, "%s%s", done, rest);
		done = arena_printf(a, "%s%.*s%s", done, (int)(mark - rest), rest, folder);
		rest = mark + strlen(FOLDER_MARK);
	}
}
