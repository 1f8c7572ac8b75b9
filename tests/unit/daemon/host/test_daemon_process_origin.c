/* Whether a process runs in a container, by the files that need no capability. */
#include <unistd.h>
#include "applets/daemon/host/process.h"
#include "unit.h"

#define SOME_ID	 "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define OTHER_ID "fedcba9876543210fedcba9876543210fedcba9876543210fedcba9876543210"
#define ON_HOST	 "Name:\tsh\nNStgid:\t71\nNSpid:\t71\nNSsid:\t3\n"
#define NESTED	 "Name:\tsh\nNStgid:\t71\t1\nNSpid:\t71\t1\nNSsid:\t71\t1\n"
#define SERVICE	 "0::/system.slice/swarmbox.service\n"

static enum process_origin origin_of(const char *status, const char *cgroup, const char *own_cgroup)
{
	return process_judge_origin((struct process_files){ slice_of(status), slice_of(cgroup) },
				    (struct process_files){ SLICE(ON_HOST), slice_of(own_cgroup) });
}

TEST(a_container_shows_in_its_pid_namespace_or_in_its_cgroup)
{
	CHECK(origin_of(ON_HOST, "0::/user.slice/session-4.scope\n", SERVICE) == PROCESS_BESIDE);
	CHECK(origin_of(NESTED, "0::/lxc.payload.a\n", SERVICE) == PROCESS_IN_CONTAINER);
	CHECK(origin_of(ON_HOST, "0::/system.slice/docker-" SOME_ID ".scope\n", SERVICE) ==
	      PROCESS_IN_CONTAINER);
}

TEST(a_command_in_the_daemons_own_container_is_a_users)
{
	static const char own[] = "0::/docker/" SOME_ID "\n";

	CHECK(origin_of(ON_HOST, own, own) == PROCESS_BESIDE);
	CHECK(origin_of(ON_HOST, "0::/docker/" OTHER_ID "\n", own) == PROCESS_IN_CONTAINER);
}

TEST(a_process_that_cannot_be_read_is_not_taken_for_a_users)
{
	CHECK(origin_of("", "", SERVICE) == PROCESS_UNKNOWN);
	CHECK(process_find_origin(0) == PROCESS_UNKNOWN);
	CHECK(process_find_origin(getpid()) == PROCESS_BESIDE);
}
