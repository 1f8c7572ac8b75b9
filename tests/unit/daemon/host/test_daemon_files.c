/* The daemon and its service files give lb the descriptors for its connections. */
#include <string.h>
#include "applets/lib/cli/service_file.h"
#include "applets/daemon/host/process.h"
#include "applets/lb/edge/main.h"
#include "unit.h"

enum { USUAL_CEILING = 1048576 };

TEST(the_daemon_asks_for_the_descriptors_of_lb_whatever_it_has_inherited)
{
	CHECK(process_choose_files(4096, USUAL_CEILING) >= LB_FDS_WANTED);
	CHECK(process_choose_files(65536, USUAL_CEILING) >= LB_FDS_WANTED);
	CHECK_INT(process_choose_files(USUAL_CEILING, USUAL_CEILING), USUAL_CEILING);
}

TEST(the_daemon_asks_for_no_more_descriptors_than_the_kernel_allows)
{
	CHECK_INT(process_choose_files(4096, 100000), 100000);
	CHECK_INT(process_choose_files(USUAL_CEILING, 100000), 100000);
}

TEST(each_service_file_has_the_daemons_hard_limit)
{
	static const char *const settings[INIT_SYSTEMS] = {
		[INIT_SYSTEMD] = "\nLimitNOFILE=65536:",
		[INIT_OPENRC] = "\nrc_ulimit=\"-n ",
		[INIT_PROCD] = " limits nofile=\"65536 ",
	};
	struct arena a;
	int found = 0;

	arena_init(&a);
	for (enum init_system s = 0; s < INIT_SYSTEMS; s++)
		found += strstr(service_file_text(&a, s, "/b"),
				arena_printf(&a, "%s%d", settings[s], PROCESS_FILES_HARD)) != NULL;
	arena_done(&a);
	CHECK_INT(found, INIT_SYSTEMS);
}
