/* Why a daemon got SIGTERM. The lists are as systemd 252 prints them. */
#include "applets/daemon/host/service_manager.h"
#include "unit.h"

static enum stop_reason reason_in(const char *jobs)
{
	return service_manager_parse_jobs(slice_of(jobs), SERVICE_MANAGER_UNIT);
}

TEST(a_restart_job_of_the_own_unit_is_a_restart)
{
	CHECK(reason_in("412 swarmbox.service restart running\n") == STOP_RESTART);
	CHECK(reason_in("  9 a.service        stop    waiting\n"
			"412 swarmbox.service start   waiting") == STOP_RESTART);
}

TEST(other_jobs_mean_an_explicit_stop)
{
	CHECK(reason_in("") == STOP_ASKED);
	CHECK(reason_in("No jobs running.\n") == STOP_ASKED);
	CHECK(reason_in("7 swarmbox.service stop running\n8 docker.service restart waiting\n") ==
	      STOP_ASKED);
	CHECK(reason_in("7 my-swarmbox.service restart running\n") == STOP_ASKED);
}

TEST(a_shutdown_wins_over_a_restart)
{
	CHECK(reason_in("3 swarmbox.service restart running\n4 shutdown.target  start waiting\n") ==
	      STOP_SHUTDOWN);
	CHECK(reason_in("4 shutdown.target stop waiting\n") == STOP_ASKED);
}
