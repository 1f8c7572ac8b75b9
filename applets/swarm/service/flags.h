/* flags.h - the options of `service create` and `service update`. Pure.
 *
 * Both use the same struct: what create sets (--env), update adds (--env-add), so the same code
 * applies both. Only update can remove (--env-rm).
 */
#ifndef SB_APPLETS_SERVICE_FLAGS_H
#define SB_APPLETS_SERVICE_FLAGS_H
#include "applets/lib/cli/option.h"
#include "applets/lib/model/run.h"

struct run_flag {	/* an option of model/run.h uses the members that fit its kind */
	int flag;
	const char *text;
	struct strings add, remove;
};

struct service_update_flags {	/* --update-* and --rollback-* */
	struct option_number parallelism, delay, monitor, failure_action, max_failure_ratio, order;
};

struct service_flags {
	int detach, quiet, agrees;	/* for the command itself, not for the service */
	int force, rollback;		/* only update */
	const char *name;		/* only create */
	const char *image, *args;	/* only update; for create they are arguments */
	const char *entrypoint, *hostname, *workdir, *user, *stop_signal, *isolation;
	const char *log_driver, *health_cmd, *schedule, *autoscale, *rebalance, *copy_every;
	const char *deadline;
	const char *share_network, *share_pid, *share_ipc, *share_volumes;
	int tty, read_only, init, no_healthcheck, with_registry_auth,
		no_resolve_image;
	struct option_number stop_grace_period, oom_score_adj;
	struct option_number health_interval, health_timeout, health_retries,
		health_start_period, health_start_interval;
	struct option_number limit_cpu, limit_memory, limit_pids, reserve_cpu, reserve_memory;
	struct option_number restart_condition, restart_delay, restart_max_attempts,
		restart_window;
	struct option_number mode, replicas, max_concurrent, replicas_max_per_node, endpoint_mode;
	struct service_update_flags update, roll_back;
	struct strings label, container_label, env, env_file, group, mount, dns, dns_search,
		dns_option, host, sysctl, cap_add, cap_drop, ulimit, network, constraint,
		placement_pref, publish, log_opt, secret, config, generic_resource;
	struct strings label_rm, container_label_rm, env_rm, group_rm, mount_rm, dns_rm,
		dns_search_rm, dns_option_rm, host_rm, sysctl_rm, ulimit_rm, network_rm,
		constraint_rm, placement_pref_rm, publish_rm, secret_rm, config_rm,
		generic_resource_rm;
	const char *memory_swap, *memory_swappiness;
	struct run_flag run[RUN_IDS];
};

enum {	/* flags.mode */
	SERVICE_MODE_REPLICATED, SERVICE_MODE_GLOBAL, SERVICE_MODE_REPLICATED_JOB,
	SERVICE_MODE_GLOBAL_JOB,
};

extern const struct option service_create_options[], service_update_options[];
#endif
