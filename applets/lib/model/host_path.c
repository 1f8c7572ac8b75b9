/* Implements host_path.h. */
#include "applets/lib/model/host_path.h"
#include <string.h>
#include "base/slice.h"

bool host_path_is_within(const char *path, const char *folder)
{
	size_t n = strlen(folder);

	return strncmp(path, folder, n) == 0 && (n == 1 || !path[n] || path[n] == '/');
}

static bool is_within_any(const char *path, const char *const *folders)
{
	while (*folders && !host_path_is_within(path, *folders))
		folders++;
	return *folders != nullptr;
}

bool host_path_is_of_system(const char *path)
{
	static const char *const folders[] = {
		"/dev",
		"/proc",
		"/sys",
		"/var/log",
		"/var/lib/docker",
		"/var/lib/containers",
		"/lib/modules",
		"/etc/localtime",
		"/etc/timezone",
		"/etc/machine-id",
		"/etc/os-release",
		"/etc/ssl/certs",
		"/usr/share/zoneinfo",
		nullptr,
	};
	static const char *const in_run[] = {
		"/containerd", "/dbus",	   "/docker", "/log",  "/netns", "/podman",
		"/swarmbox",   "/systemd", "/udev",   "/user", "/utmp",	 nullptr,
	};

	if (!host_path_is_within(path, "/run") && !host_path_is_within(path, "/var/run"))
		return !path[1] || is_within_any(path, folders);
	path = strstr(path, "/run") + strlen("/run");
	return !*path || strstr(path, ".sock") || strstr(path, ".lock") ||
	       is_within_any(path, in_run);
}

bool host_path_is_volatile(const char *path)
{
	static const char *const folders[] = { "/run", "/var/run", "/tmp", nullptr };

	return is_within_any(path, folders) && !host_path_is_within(path, "/run/media");
}

bool host_path_is_socket(const char *path)
{
	const char *name = strrchr(path, '/') + 1, *end = strrchr(name, '.');

	if (end && (strcmp(end, ".sock") == 0 || strcmp(end, ".socket") == 0))
		return true;
	return slice_has_prefix(slice_of(name), ".s.PGSQL.") ||
	       (host_path_is_of_system(path) &&
		(strcmp(name, "socket") == 0 || strcmp(name, "system_bus_socket") == 0));
}

bool host_path_is_placeholder(const char *name)
{
	return !strcmp(name, ".gitkeep") || !strcmp(name, ".gitignore") || !strcmp(name, ".keep");
}
