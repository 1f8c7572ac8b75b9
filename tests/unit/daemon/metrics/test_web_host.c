/* Metrics from the kernel's files, and their format. */
#include "applets/daemon/metrics/host.h"
#include "unit.h"

static struct slice read_prepared(struct arena *a, const char *path)
{
	static const char *const files[][2] = {
		{ "/proc/stat",
		  "cpu  130 0 100 660 110 0 0 0 0 0\ncpu0 130 0 100 660 110 0 0 0\n" },
		{ "/proc/meminfo", "MemTotal:   1000 kB\nMemFree: 1 kB\nMemAvailable:  400 kB\n" },
		{ "/proc/1/cgroup", "4:cpu,cpuacct:/docker/abc\n3:blkio:/docker/abc\n0::/\n" },
		{ "/sys/fs/cgroup/cpu,cpuacct/docker/abc/cpuacct.usage", "1500000000\n" },
		{ "/sys/fs/cgroup/blkio/docker/abc/blkio.throttle.io_serviced",
		  "8:0 Read 3\n8:0 Write 9\n8:16 Read 4\nTotal 16\n" },
		{ "/proc/2/cgroup", "0::/docker-abc.scope\n" },
		{ "/sys/fs/cgroup//docker-abc.scope/cpu.stat",
		  "usage_usec 1500000\nuser_usec 1\n" },
		{ "/sys/fs/cgroup//docker-abc.scope/io.stat", "8:0 rios=3 wios=9\n8:16 rios=4\n" },
		{ "/proc/3/cgroup", "0::/user.slice\n" },
		{ "/sys/fs/cgroup/system.slice/memory.events",
		  "low 0\nhigh 0\nmax 56449\noom 1\noom_kill 3\noom_group_kill 2\n" },
	};

	(void)a;
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		if (strcmp(path, files[i][0]) == 0)
			return slice_of(files[i][1]);
	}
	return (struct slice){ NULL, 0 };
}

static int container_has(int64_t pid, const char *part)
{
	struct container_spec spec = { .image = "a\"b\\c\n\xff" };
	const struct task task = { .meta.id = "t", .spec.container_spec = &spec };
	struct metrics m[HOST_CONTAINER_FAMILIES];
	struct arena a;
	struct buf out;
	int has;

	arena_init(&a);
	buf_init(&out, 1 << 20);
	for (int i = 0; i < HOST_CONTAINER_FAMILIES; i++)
		m[i].out = &out;
	host_containers_begin(m);
	host_container(&(struct host_files){ &a, read_prepared },
		       &(struct host_container){ &task, "abc", pid }, 0, m);
	has = strstr(buf_str(&out), part) != NULL;
	buf_done(&out);
	arena_done(&a);
	return has;
}

TEST(both_versions_of_cgroups_give_the_same_samples)
{
	for (int pid = 1; pid <= 2; pid++) {
		CHECK(container_has(pid, "} 1.500000\ncontainer_fs_reads_total{"));
		CHECK(container_has(pid, "} 7\ncontainer_fs_writes_total{"));
	}
}

TEST(a_reused_process_id_gives_no_samples)
{
	CHECK(!container_has(3, "{"));
}

TEST(a_label_cannot_break_the_format)
{
	CHECK(container_has(1, "image=\"a\\\"b\\\\c??\","));
}

TEST(the_load_is_that_since_the_last_measurement)
{
	struct host_ticks ticks = { 900, 700 };
	struct session_load load = { 0 };

	host_load(&(struct host_files){ NULL, read_prepared }, &ticks, &load);
	CHECK_INT(load.cpu_percent, 30);
	CHECK_INT(load.memory_used, 600 * 1024);
}

TEST(kills_for_memory_are_counted_in_the_slices_that_exist)
{
	struct arena a;

	arena_init(&a);
	CHECK_INT(host_oom_kills(&(struct host_files){ &a, read_prepared }), 3);
	arena_done(&a);
}

TEST(a_histograms_buckets_include_the_smaller_ones)
{
	struct metrics_histogram h = { .sum_us = 0 };
	struct buf out;

	buf_init(&out, 4096);
	metrics_observe(&h, 250);
	metrics_observe(&h, 251);
	metrics_observe(&h, 9000000);
	metrics_histogram(&(struct metrics){ .out = &out }, "x histogram X.", &h);
	CHECK(strstr(buf_str(&out), "x_bucket{le=\"0.000250\"} 1\nx_bucket{le=\"0.001000\"} 2\n"));
	CHECK(strstr(buf_str(&out), "} 2\nx_bucket{le=\"+Inf\"} 3\nx_sum 9.000501\nx_count 3\n"));
	buf_done(&out);
}
