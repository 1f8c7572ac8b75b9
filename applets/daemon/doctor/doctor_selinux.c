/* Asks the loaded SELinux policy what it denies to tasks. Implements that check of doctor.h. */
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>
#include "applets/daemon/doctor/doctor.h"
#include "applets/daemon/host/daemon_client.h"
#include "docker/docker.h"
#include "applets/lib/engine/project_labels.h"
#include "io/file.h"
#include "applets/lib/model/persistent.h"

#define SELINUX_FS	  "/sys/fs/selinux/"
#define SELINUX_CONTAINER "system_u:system_r:container_t:s0:c1,c2"
#define SELINUX_SHARED	  "system_u:object_r:container_file_t:s0"
#define SELINUX_PROGRAM	  "system_u:object_r:bin_t:s0" /* the label of the engines' init program */

enum { SELINUX_TEXT_MAX = 512 }; /* enough, because a container's label has only two categories */

/* Returns "" if the kernel has no such file. */
static const char *read_selinux_file(struct arena *a, const char *name)
{
	struct buf text;

	buf_init(&text, SELINUX_TEXT_MAX);
	(void)file_read(arena_printf(a, SELINUX_FS "%s", name), SELINUX_TEXT_MAX, &text, NULL);
	const char *copy = arena_str(a, buf_slice(&text));

	buf_done(&text);
	return copy;
}

/* Asks the policy about a process and a file, by their labels. Returns "" after a failure. */
static const char *ask_selinux(struct arena *a, const char *name, const char *process,
			       const char *file)
{
	const char *question = arena_printf(a, "%s %s %s", process, file,
					    read_selinux_file(a, "class/file/index"));
	char *answer = arena_new(a, SELINUX_TEXT_MAX);
	const int fd = open(arena_printf(a, SELINUX_FS "%s", name), O_RDWR | O_CLOEXEC);

	if (fd < 0)
		return "";
	if (write(fd, question, strlen(question)) > 0)
		(void)!read(fd, answer, SELINUX_TEXT_MAX - 1);
	close(fd);
	return answer;
}

/* Returns true if the SELinux policy denies the permission. The kernel's answer begins with a
 * hexadecimal mask of the allowed permissions, whose bits are numbered from 1. */
static bool is_denied_by_selinux(struct arena *a, const char *process, const char *file,
				 const char *permission)
{
	const char *name = arena_printf(a, "class/file/perms/%s", permission);
	const char *answer = ask_selinux(a, "access", process, file);
	const size_t digits = strcspn(answer, " ");
	uint64_t number;

	if (!digits || slice_to_u64(slice_of(read_selinux_file(a, name)), 32, &number) < 0 ||
	    !number)
		return false;
	const uint64_t bit = number - 1;
	const int digit = bit / 4 < digits ? answer[digits - 1 - bit / 4] : '0';

	return !((digit <= '9' ? digit - '0' : digit - 'a' + 10) & 1 << bit % 4);
}

static bool is_mount_denied(struct arena *a, const char *process, const char *path, int writes)
{
	char label[SELINUX_TEXT_MAX] = "";

	return getxattr(path, "security.selinux", label, sizeof(label) - 1) > 0 &&
	       (is_denied_by_selinux(a, process, label, "read") ||
		(writes && is_denied_by_selinux(a, process, label, "write")));
}

/* Reports the mounts of a container or a service's spec that the policy denies. System folders are
 * skipped: their files have many labels, and a monitoring tool may need only some of them. */
static void check_selinux_mounts(struct arena *a, const char *service, const char *process,
				 const struct json *owner, struct buf *found)
{
	for (const struct json *m = json_first(json_get(owner, "Mounts")); m; m = json_next(m)) {
		const char *source = json_text(a, m, "Source");
		const int writes = json_get(m, "RW") ? json_is_true(json_get(m, "RW")) :
						       !json_is_true(json_get(m, "ReadOnly"));
		struct stat st;

		if (*source == '/' && stat(source, &st) == 0 &&
		    (S_ISSOCK(st.st_mode) || !host_path_is_of_system(source)) &&
		    is_mount_denied(a, process, source, writes))
			buf_printf(found, "selinux %s\t%s\n", service, source);
	}
}

/* A task that the engine could not start leaves no container, so a manager also checks the services
 * that lack tasks. */
void doctor_check_selinux(struct arena *a, const char *path, const char *api_path,
			  struct buf *found)
{
	if (*read_selinux_file(a, "enforce") != '1' ||
	    !docker_has_security_option(daemon_client_json(path, a, "/info"), "name=selinux"))
		return;
	const struct json *c = json_first(daemon_client_json(path, a, "/containers/json"));

	for (; c; c = json_next(c)) {
		const char *service = json_text(a, json_get(c, "Labels"), LABEL_SERVICE_NAME);
		const char *target = arena_printf(a, "/containers/%s/json", json_text(a, c, "Id"));
		const struct json *whole = *service ? daemon_client_json(path, a, target) : NULL;

		check_selinux_mounts(a, service, json_text(a, whole, "ProcessLabel"), whole, found);
	}
	if (strstr(ask_selinux(a, "create", SELINUX_CONTAINER, SELINUX_SHARED), ":s0:c"))
		buf_add_str(found, "selinux_range\n");
	c = json_first(daemon_client_json(api_path, a, "/services?status=true"));
	for (; c; c = json_next(c)) {
		/* tidy: typed: objects.h asks $SWARMBOX_HOST, which may be another host */
		const struct json *spec = json_get(c, "Spec");
		const struct json *status = json_get(c, "ServiceStatus");
		const struct json *own = json_get(json_get(spec, "TaskTemplate"), "ContainerSpec");
		uint64_t running, desired;

		if (json_to_u64(json_get(status, "RunningTasks"), &running) < 0 ||
		    json_to_u64(json_get(status, "DesiredTasks"), &desired) < 0 ||
		    running >= desired ||
		    json_first(json_get(json_get(own, "Privileges"), "SELinuxContext")))
			continue;
		check_selinux_mounts(a, json_text(a, spec, "Name"), SELINUX_CONTAINER, own, found);
		if (json_is_true(json_get(own, "Init")) &&
		    is_denied_by_selinux(a, SELINUX_CONTAINER, SELINUX_PROGRAM, "entrypoint"))
			buf_printf(found, "selinux_init %s\n", json_text(a, spec, "Name"));
	}
}
