/* Implements health_rules.h.
 *
 * A row has the rule's name, and then says when the rule reports a notice, a warning and a critical
 * problem. "" means that it never does. Only tools/docs reads the sentences, and a HEADING begins
 * a new table of the manual.
 */
#include "applets/lib/model/health_rules.h"
#include <assert.h>

#ifndef RULE_ROW
#define HEADING(title)
#define IF_DESCRIBED(text, severity) (sizeof(text) > 1 ? 1U << (severity) : 0)
#define RULE_ROW(name, notice, warning, critical) \
	{ name, IF_DESCRIBED(notice, SEVERITY_NOTICE) | IF_DESCRIBED(warning, SEVERITY_WARNING) | \
			IF_DESCRIBED(critical, SEVERITY_CRITICAL) }
#endif

/* clang-format off */
const struct health_rule_row health_rules[HEALTH_RULES] = {
	HEADING("Nodes and managers")
	[RULE_QUORUM] = RULE_ROW("quorum",
		"",
		"A manager does not answer, a new manager has had no vote for 30 seconds, or "
		"the swarm has exactly two managers.",
		"The managers have no leader, or no majority of them answers."),
	[RULE_SAFE_MODE] = RULE_ROW("safe-mode",
		"",
		"",
		"The leader runs in [safe mode](troubleshooting.md#the-managers-keep-crashing), "
		"so no task is started or replaced."),
	[RULE_NODE] = RULE_ROW("node",
		"A node is not connected to the leader yet, or a drained node is down.",
		"A node is down, is not ready, or is [too "
		"old](nodes.md#a-node-that-is-too-old).",
		"On a worker: an error keeps this node from taking part in the swarm."),
	[RULE_CLONE] = RULE_ROW("clone",
		"",
		"A second host [claims to be the same node](nodes.md#clones).",
		""),
	[RULE_NAMESAKE] = RULE_ROW("namesake",
		"A node that is down has the same name as a newer node, so constraints on that "
		"name select the old one.",
		"",
		""),
	[RULE_DISK] = RULE_ROW("disk",
		"",
		"`/`, or the file system with swarmbox's or the engine's data, is 90 % full.",
		"Such a file system is 97 % full, or this manager cannot write its log."),
	[RULE_MEMORY] = RULE_ROW("memory",
		"",
		"A node uses 95 % of its memory.",
		""),
	[RULE_CERTIFICATE] = RULE_ROW("certificate",
		"",
		"The certificate of a node or of the web page is in the last tenth of its life, "
		"or the secret of `--web-cert` is missing.",
		""),
	[RULE_VERSION] = RULE_ROW("version",
		"The nodes run different versions of swarmbox.",
		"Another manager is too old for the swarm's data.",
		"This manager's version cannot work with the swarm's data."),
	[RULE_LEVEL] = RULE_ROW("level",
		"Something keeps the swarm from completing an [upgrade](upgrades.md).",
		"",
		""),
	[RULE_INSTALLED] = RULE_ROW("installed",
		"The swarmbox command on a manager is too old to open that manager's data, so "
		"`swarmbox backup` fails there.",
		"",
		""),
	[RULE_UNIT] = RULE_ROW("unit",
		"",
		"A node's systemd unit withholds a capability that swarmbox needs.",
		""),
	[RULE_BEHIND] = RULE_ROW("behind",
		"An autonomous node is down, and has missed an upgrade or a change of its "
		"tasks.",
		"",
		""),
	[RULE_MOVABLE] = RULE_ROW("movable",
		"Without a manager, an autonomous node would start only a part of a project or "
		"stack.",
		"",
		""),
	[RULE_DEFAULTS] = RULE_ROW("defaults",
		"The swarm lacks [labels that `init` sets in a new "
		"swarm](labels.md#labels-that-init-sets).",
		"",
		""),
	[RULE_LABEL] = RULE_ROW("label",
		"A `swarmbox.*` label is unknown or has a wrong value.",
		"",
		""),
	[RULE_TOKEN] = RULE_ROW("token",
		"A token that has been used expires within 14 days.",
		"",
		""),

	HEADING("Services")
	[RULE_REPLICAS] = RULE_ROW("replicas",
		"Replicas are missing but not overdue, a rollout is replacing them, or no node "
		"suits a global service.",
		"Missing replicas are overdue, or the tasks of a service keep failing.",
		"No replica works, and the replicas are overdue or keep failing."),
	[RULE_RESTARTS] = RULE_ROW("restarts",
		"",
		"A container that restarts in place keeps failing.",
		"It fails within 5 minutes of each start, and no other replica works."),
	[RULE_UNHEALTHY] = RULE_ROW("unhealthy",
		"",
		"A container that restarts in place fails its health check.",
		"A container fails its health check, and no other replica works."),
	[RULE_STARTING] = RULE_ROW("starting",
		"A container waits for the first result of its health check.",
		"That result is overdue.",
		"That result is overdue, and no other replica works."),
	[RULE_STOPPED] = RULE_ROW("stopped",
		"",
		"",
		"The swarm has no leader, and a service's container on this manager is not "
		"running."),
	[RULE_UNHEARD] = RULE_ROW("unheard",
		"The node of a running task does not report the task to the leader.",
		"That report is overdue.",
		""),
	[RULE_ABSENT] = RULE_ROW("absent",
		"A service's autonomous node is out of reach, although its tasks may still run.",
		"That node is overdue.",
		""),
	[RULE_INTERRUPTED] = RULE_ROW("interrupted",
		"",
		"A container with `restart: \"no\"` has stopped together with its engine, host "
		"or node.",
		"The interrupted service has a port or a route, and no replica works."),
	[RULE_EXITED] = RULE_ROW("exited",
		"",
		"A container with a port or a route has exited with status 0, and does not "
		"restart.",
		"No other replica of that service works."),
	[RULE_PAUSED] = RULE_ROW("paused",
		"",
		"A container is paused.",
		""),
	[RULE_LEAVING] = RULE_ROW("leaving",
		"",
		"A task must leave its node, and its replacement has failed or is overdue.",
		""),
	[RULE_PLACEMENT] = RULE_ROW("placement",
		"A task waits for the host that it needs, while its data is on the way.",
		"A task waits for a host that it needs, or for a service that must run on the "
		"same host.",
		"A task waits for such a host or service, and no replica runs."),
	[RULE_NEIGHBOURS] = RULE_ROW("neighbours",
		"[Services that must run on the same "
		"host](placement.md#services-that-must-run-on-the-same-host) run on different "
		"hosts.",
		"",
		""),
	[RULE_PROJECT_SPLIT] = RULE_ROW("project-split",
		"A service runs away from its project's home, but will return by itself, must "
		"stay beside another service, or has no home that takes tasks.",
		"A service with one replica runs away from [its project's "
		"home](placement.md#a-projects-home).",
		""),
	[RULE_WAITING] = RULE_ROW("waiting",
		"A replacement task or a job's task is waiting for a node, or is being "
		"prepared.",
		"Such a task is overdue to find a node, or a job's task is overdue to start.",
		""),
	[RULE_UPDATE] = RULE_ROW("update",
		"A rollout waits for a dependency or a node.",
		"A rollout has stopped, is overdue, or was rolled back automatically in the "
		"last hour.",
		""),
	[RULE_SECRET] = RULE_ROW("secret",
		"",
		"A service still has the old content of a [rotated "
		"secret](secrets.md#rotation).",
		""),
	[RULE_SCHEDULE] = RULE_ROW("schedule",
		"An outage has prevented a run of a job with `swarmbox.schedule.missed=skip`.",
		"A scheduled run is overdue, for example because the previous run hangs.",
		""),
	[RULE_JOB] = RULE_ROW("job",
		"",
		"A job's last run has failed, or was replaced by the next run before it ended.",
		""),
	[RULE_SETTLED] = RULE_ROW("settled",
		"After a [rollback](revisions.md#rolling-back), no service waits any longer for "
		"a one-off or a job that has not completed.",
		"",
		""),
	[RULE_IMAGE] = RULE_ROW("image",
		"An image that only a rollback needs is gone.",
		"No running node has a service's [built or pushed image](images.md#pruning).",
		""),
	[RULE_UPDATER] = RULE_ROW("updater",
		"",
		"A program such as Watchtower has replaced a container in the last day, and the "
		"service has not been updated, restarted or stopped since.",
		""),

	HEADING("Volumes and backups")
	[RULE_VOLUME] = RULE_ROW("volume",
		"A task waits for data that is on its way.",
		"A task [waits for its volume](volumes.md#when-a-task-waits), and the data is "
		"overdue or not on its way.",
		"A task waits for its volume in that way, and no replica runs."),
	[RULE_VOLUME_CHOICE] = RULE_ROW("volume-choice",
		"",
		"Several hosts have data of a running task's volume, and swarmbox cannot tell "
		"which is the newest.",
		""),
	[RULE_VOLUME_SPLIT] = RULE_ROW("volume-split",
		"",
		"A project's replicas use the same volume name [on several "
		"hosts](volumes.md#one-name-on-several-hosts).",
		""),
	[RULE_VOLUME_LEFT] = RULE_ROW("volume-left",
		"",
		"A host has [old data that the replicas "
		"lack](volumes.md#which-tasks-follow-their-volume).",
		""),
	[RULE_VOLUME_MISSING] = RULE_ROW("volume-missing",
		"A project has moved to another folder, and only a copy of the old folder "
		"remains.",
		"A volume's home lacks the newest data, or is lost while the task waits for "
		"something else.",
		"The data is missing, and a container waits on that host to restart."),
	[RULE_VOLUME_LOSS] = RULE_ROW("volume-loss",
		"After a failover, the data has been moved back to the host that was lost.",
		"In the last day, tasks have continued from a copy or with an empty volume, or "
		"a lost host is back with [newer "
		"writes](volumes.md#old-data-with-newer-writes).",
		""),
	[RULE_VOLUME_MOVE] = RULE_ROW("volume-move",
		"",
		"A move cannot copy its data, or a move or import has failed in the last hour.",
		""),
	[RULE_VOLUME_OPTIONS] = RULE_ROW("volume-options",
		"",
		"A volume lacks the driver or the options that its mount asks for.",
		""),
	[RULE_VOLUME_UNUSED] = RULE_ROW("volume-unused",
		"A release has [left an anonymous volume "
		"behind](mounts.md#the-data-is-gone-after-a-rename) that contains data.",
		"",
		""),
	[RULE_VOLUME_BUG] = RULE_ROW("volume-bug",
		"",
		"",
		"The leader's decision about a volume has [failed an internal "
		"check](troubleshooting.md#the-managers-keep-crashing)."),
	[RULE_RELEASE_FILES] = RULE_ROW("release-files",
		"A folder has the files of another release, and no node stores the right ones.",
		"A service's folder or checkout has the [files of another "
		"release](revisions.md#rolling-back-files).",
		""),
	[RULE_CHANGED_FILES] = RULE_ROW("changed-files",
		"A rollback has kept files that a container had changed, or a restore has set "
		"files back.",
		"",
		""),
	[RULE_COPY] = RULE_ROW("copy",
		"The last attempt to copy a volume or project has failed, but the copy is still "
		"recent.",
		"The copy of a volume or project is missing or old, or a stopped volume has no "
		"copy of its last writes.",
		""),
	[RULE_FAILOVER] = RULE_ROW("failover",
		"Only some services would fail over, or the managers would have no quorum "
		"without the data's home.",
		"A volume or project has a copy, but [would not fail "
		"over](volumes.md#would-it-fail-over).",
		""),
	[RULE_PROJECT_COPY] = RULE_ROW("project-copy",
		"A label or a setting that depends on the host keeps a part of a project from "
		"failing over.",
		"A project would [fail over only in part](placement.md#a-projects-data) for "
		"another reason.",
		""),
	[RULE_BACKUP] = RULE_ROW("backup",
		"Data has no backup yet, has become empty since its last backup, or has a dump "
		"that must be loaded by hand.",
		"A [backup](backups.md#when-a-backup-fails) has failed, has missed two runs by "
		"an hour, contains only a dump, or could not be restored in place.",
		""),
	[RULE_BACKUP_COVER] = RULE_ROW("backup-cover",
		"The backups omit data that is probably not needed, such as a volume that a "
		"service only reads.",
		"The backups omit lasting data that you have not excluded.",
		""),
	[RULE_BACKUP_VERIFY] = RULE_ROW("backup-verify",
		"A [verification](backups.md#verifying-backups) could not start any service on "
		"the restored data.",
		"The verification of a backup has failed.",
		""),
	[RULE_BACKUP_CHECK] = RULE_ROW("backup-check",
		"",
		"The check or the pruning of a backup repository has failed.",
		""),
	[RULE_BACKUP_DRILL] = RULE_ROW("backup-drill",
		"This swarm is a [drill](backups.md#drills).",
		"",
		""),
	[RULE_SEALED] = RULE_ROW("sealed",
		"This swarm is a sealed drill, or the seal keeps a service from starting.",
		"",
		""),
	[RULE_RESTORE] = RULE_ROW("restore",
		"A restore has ended with a warning.",
		"A restore has failed in the last hour.",
		""),
	[RULE_RECOVERY] = RULE_ROW("recovery",
		"",
		"A recovered swarm is still restoring its data, so missing images and volumes "
		"are not reported yet.",
		""),

	HEADING("Routes and networks")
	[RULE_ROUTE] = RULE_ROW("route",
		"",
		"A [route](load-balancer.md) lacks a secret, its port or its error page, has "
		"unsupported labels, or needs a newer node.",
		""),
	[RULE_ROUTE_ERRORS] = RULE_ROW("route_errors",
		"A route has begun to [answer almost only with "
		"errors](#routes-that-answer-with-errors).",
		"The errors have lasted for `swarmbox.alert-after`.",
		""),
	[RULE_ROUTE_HOST] = RULE_ROW("route_host",
		"Two projects or stacks use the same host name, and no label says that they "
		"share it.",
		"A service claims a host name that belongs to another project or stack.",
		""),
	[RULE_ROUTE_PORT] = RULE_ROW("route_port",
		"A port in host mode takes a route's port on some nodes.",
		"A port in host mode takes a route's port on all nodes.",
		""),
	[RULE_NOT_LISTENING] = RULE_ROW("not_listening",
		"A replica refuses connections to a route's port, or all tasks have refused all "
		"published ports for a minute.",
		"The refusals have lasted for `swarmbox.alert-after`.",
		""),
	[RULE_GUARD] = RULE_ROW("guard",
		"A service without routes has an unused middleware, or an empty label drops an "
		"access rule.",
		"An [access rule](middlewares.md#protection) in a service's labels applies to "
		"no route, or a route lacks an access rule until its next deploy.",
		""),
	[RULE_CLEAR_TEXT] = RULE_ROW("clear_text",
		"",
		"Traffic crosses the hosts unencrypted, and you have not [chosen for or against "
		"encryption](networks.md#switching-a-running-swarm).",
		""),
	[RULE_TRAEFIK] = RULE_ROW("traefik",
		"A service has Traefik's labels, no service runs Traefik, and you have not "
		"[chosen who serves them](traefik.md#who-serves-the-labels).",
		"",
		""),
	[RULE_TRAEFIK_HOST] = RULE_ROW("traefik_host",
		"",
		"Traefik does not see a service, because that service runs on another host.",
		""),

	HEADING("Only on a worker")
	[RULE_MANAGERS] = RULE_ROW("managers",
		"",
		"This worker cannot reach a leader.",
		""),
	[RULE_ENGINE] = RULE_ROW("engine",
		"",
		"",
		"This worker's engine does not answer."),
	[RULE_TASK] = RULE_ROW("task",
		"A task on this worker is starting.",
		"A task on this worker is not running, is paused or unhealthy, or keeps "
		"failing.",
		""),
};
/* clang-format on */

const char *health_rules_name(enum health_rule rule, [[maybe_unused]] enum severity severity)
{
	/* Only test builds assert: a gap in the manual must not stop a manager. */
#ifdef SB_CHECK_TYPES
	assert(health_rules[rule].severities & (1U << severity));
#endif
	return health_rules[rule].name;
}
