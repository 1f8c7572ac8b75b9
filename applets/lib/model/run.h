/* run.h - the options of `docker run` for which Docker's service API has no field. Pure.
 *
 * They are stored as labels of a service's container, which every client keeps in an update:
 * "swarmbox.run.shm-size=1g". A label has the name and the value of the option. Several values of
 * an option are a JSON list of texts.
 *
 * RUN_OPTIONS is the only table of these options. It drives the API's checks, the engine's request
 * (engine/container_run.h) and the flags of `service create` and `service update`.
 */
#ifndef SB_MODEL_RUN_H
#define SB_MODEL_RUN_H
#include "applets/lib/model/table.h"

#define RUN_PREFIX "swarmbox.run."

enum run_kind {
	RUN_AS_FLAG, /* "true" or "false" */
	RUN_AS_TEXT,
	RUN_AS_NUMBER, /* -1 or more */
	RUN_AS_SIZE,
	RUN_AS_MASK, /* see run_parse_mask */
	RUN_AS_PLATFORM, /* "OS[/ARCHITECTURE[/VARIANT]]" */
	/* An option of the following kinds may have several values. */
	RUN_AS_PAIR, /* "KEY=VALUE" */
	RUN_AS_TMPFS, /* "PATH[:OPTIONS]" */
	RUN_AS_RELABEL, /* "TARGET:z" or "TARGET:Z" */
	RUN_AS_RATE, /* "PATH:SIZE" */
	RUN_AS_WEIGHT, /* "PATH:NUMBER" */
	RUN_AS_DEVICE, /* see run_parse_device */
	RUN_AS_RULE, /* "c 189:* rwm" */
	RUN_AS_GPUS, /* see run_parse_gpus */
	RUN_AS_SECURITY, /* "KEY=VALUE"; a seccomp profile is its JSON, not its path */
	RUN_AS_PORTS, /* "PORT[-PORT][/PROTOCOL]" */
};

/* A row has an id, a name, a kind, the member of the engine's request, and a text for the help. A
 * row of one value also has the choices, with blanks between them; "": any value. */
/* clang-format off */
#define RUN_OPTIONS(FLAG, ONE, MANY) \
	MANY(ANNOTATION, "annotation", PAIR, "Annotations", "an annotation for the runtime") \
	ONE(BLKIO_WEIGHT, "blkio-weight", NUMBER, "BlkioWeight", "", \
	    "Share of the disks' time, 10 to 1000") \
	MANY(BLKIO_DEVICE, "blkio-weight-device", WEIGHT, "BlkioWeightDevice", \
	     "a share of one disk's time (PATH:WEIGHT)") \
	ONE(CGROUP_PARENT, "cgroup-parent", TEXT, "CgroupParent", "", "Parent of the cgroup") \
	ONE(CGROUPNS, "cgroupns", TEXT, "CgroupnsMode", "host private", \
	    "Cgroup namespace: host or private") \
	ONE(CPU_COUNT, "cpu-count", NUMBER, "CpuCount", "", "Number of CPUs, on Windows") \
	ONE(CPU_PERCENT, "cpu-percent", NUMBER, "CpuPercent", "", "Part of the CPUs, on Windows") \
	ONE(CPU_PERIOD, "cpu-period", NUMBER, "CpuPeriod", "", \
	    "Period of --cpu-quota, in microseconds") \
	ONE(CPU_QUOTA, "cpu-quota", NUMBER, "CpuQuota", "", \
	    "CPU time in each period, in microseconds") \
	ONE(CPU_RT_PERIOD, "cpu-rt-period", NUMBER, "CpuRealtimePeriod", "", \
	    "Period of --cpu-rt-runtime, in microseconds") \
	ONE(CPU_RT_RUNTIME, "cpu-rt-runtime", NUMBER, "CpuRealtimeRuntime", "", \
	    "Real-time CPU time in each period, in microseconds") \
	ONE(CPU_SHARES, "cpu-shares", NUMBER, "CpuShares", "", "Share of busy CPUs; usually 1024") \
	ONE(CPUSET_CPUS, "cpuset-cpus", TEXT, "CpusetCpus", "", "CPUs to run on (0-3,6)") \
	ONE(CPUSET_MEMS, "cpuset-mems", TEXT, "CpusetMems", "", "Memory nodes to use (0,1)") \
	MANY(DEVICE, "device", DEVICE, "Devices", \
	     "a device of the node: PATH[:TARGET][:rwm], or its CDI name") \
	MANY(DEVICE_RULE, "device-cgroup-rule", RULE, "DeviceCgroupRules", \
	     "a rule that allows devices (\"c 189:* rwm\")") \
	MANY(READ_BPS, "device-read-bps", RATE, "BlkioDeviceReadBps", \
	     "a limit on bytes read each second (PATH:SIZE)") \
	MANY(READ_IOPS, "device-read-iops", RATE, "BlkioDeviceReadIOps", \
	     "a limit on reads each second (PATH:NUMBER)") \
	MANY(WRITE_BPS, "device-write-bps", RATE, "BlkioDeviceWriteBps", \
	     "a limit on bytes written each second (PATH:SIZE)") \
	MANY(WRITE_IOPS, "device-write-iops", RATE, "BlkioDeviceWriteIOps", \
	     "a limit on writes each second (PATH:NUMBER)") \
	ONE(DOMAINNAME, "domainname", TEXT, "Domainname", "", "Domain name of the containers") \
	MANY(EXPOSE, "expose", PORTS, "ExposedPorts", "a port that the containers declare") \
	MANY(GPUS, "gpus", GPUS, "DeviceRequests", \
	     "a request for GPUs: all, a number, or device=,driver=,...") \
	ONE(IPC, "ipc", TEXT, "IpcMode", "host none private shareable", \
	    "IPC namespace: host, none, private or shareable") \
	FLAG(OOM_KILL_DISABLE, "oom-kill-disable", "OomKillDisable", \
	     "Do not kill the containers when memory runs out") \
	ONE(PID, "pid", TEXT, "PidMode", "host", "PID namespace: host") \
	ONE(PLATFORM, "platform", PLATFORM, "", "", "Platform of the nodes (linux/arm64)") \
	FLAG(PRIVILEGED, "privileged", "Privileged", \
	     "Give the containers all capabilities and devices") \
	MANY(RELABEL, "relabel", RELABEL, "", "a bind that SELinux relabels (TARGET:z, TARGET:Z)") \
	ONE(RUNTIME, "runtime", TEXT, "Runtime", "", "The engine's runtime for the containers") \
	MANY(SECURITY, "security-opt", SECURITY, "SecurityOpt", \
	     "a security option (apparmor=NAME, seccomp=FILE, ...)") \
	ONE(SHM_SIZE, "shm-size", SIZE, "ShmSize", "", "Size of /dev/shm") \
	MANY(STORAGE, "storage-opt", PAIR, "StorageOpt", "an option of the storage driver") \
	MANY(TMPFS, "tmpfs", TMPFS, "Tmpfs", "a tmpfs (PATH[:OPTIONS])") \
	ONE(UMASK, "umask", MASK, "Umask", "", "Permissions that new files lack, in octal (027)") \
	ONE(USERNS, "userns", TEXT, "UsernsMode", "", "User namespace, such as host") \
	ONE(UTS, "uts", TEXT, "UTSMode", "host", "UTS namespace: host")

#define RUN_ID_OF(id, ...) RUN_##id,
enum run_id { RUN_OPTIONS(RUN_ID_OF, RUN_ID_OF, RUN_ID_OF) RUN_IDS };
/* clang-format on */

enum { RUN_UMASK_LEVEL = 8 }; /* the feature level (model/level.h) that added umask */

struct run_option {
	const char *name, *member, *choices;
	enum run_kind kind;
};

extern const struct run_option run_options[RUN_IDS];

/* Returns the values of an option, in a. A label that run_check_label refuses has no values. */
struct strings run_get(struct arena *a, const struct labels *labels, enum run_id id);
/* Returns a copy of the labels in which the option has these values; without any, it is absent. */
struct labels run_set(struct arena *a, const struct labels *labels, enum run_id id,
		      const struct strings *values);
/* Returns true if some label begins with RUN_PREFIX. */
bool run_is_used(const struct labels *labels);
/* Returns the part of a value that identifies it among the option's values, such as a tmpfs'
 * path. */
struct slice run_key(enum run_id id, const char *value);

/* Checks one value. 0, or ERR_INVALID with the msg "\"VALUE\" is not ...". */
[[nodiscard]] int run_check(enum run_id id, const char *value, struct errmsg *msg);
/* Checks a label that begins with RUN_PREFIX. 0, or ERR_INVALID with msg, which may be NULL. */
[[nodiscard]] int run_check_label(const char *key, const char *value, struct errmsg *msg);

/* The following parse a value. They return 0, or ERR_INVALID. Slices point into the value. */

enum { RUN_MASK_MAX = 0777 };
/* Parses an octal number up to RUN_MASK_MAX. */
[[nodiscard]] int run_parse_mask(struct slice value, int64_t *out);

struct run_device {
	struct slice source, target, permissions;
	int is_cdi; /* the source is "VENDOR/CLASS=NAME" (Container Device Interface) */
};
/* Parses "PATH[:TARGET][:PERMISSIONS]", or a CDI name. PATH may contain colons. */
[[nodiscard]] int run_parse_device(struct slice value, struct run_device *out);

struct run_gpus {
	const char *driver;
	int64_t count; /* -1 for all GPUs; 0 for those in `ids` */
	struct strings ids, capabilities;
	struct labels options;
};
/* Parses docker's --gpus: "all", a number, or fields of CSV named count, device, driver,
 * capabilities and options. The capability "gpu" is added, unless a field is named "capability". */
[[nodiscard]] int run_parse_gpus(struct arena *a, struct slice value, struct run_gpus *out);

struct run_ports {
	uint64_t first, last;
	struct slice protocol;
};
[[nodiscard]] int run_parse_ports(struct slice value, struct run_ports *out);

/* Returns the part of the value after its key (run_key) and the separator, such as a tmpfs'
 * options. Only for the kinds from RUN_AS_PAIR to RUN_AS_WEIGHT. */
struct slice run_detail(enum run_id id, const char *value);
/* Returns the file that a security option names as seccomp's profile, or the empty slice. Clients
 * replace it with the file's content. */
struct slice run_profile_path(const char *value);
#endif
