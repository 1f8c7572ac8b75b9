/* Implements volume_ref.h. */
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/host_path.h"
#include "base/path.h"

/* If the path is in the checkout of a project's last `up`, returns the folder in which the swarm
 * keeps that data. Otherwise returns the path itself. */
static const char *follow_project(struct cli *cli, struct arena *a, const char *path)
{
	struct errmsg ignored = { "" }; /* the command that follows reports the error */
	const struct json *all = NULL;
	const char *found = NULL;

	if (cli_get(cli, a, "/swarm/projects", &all, &ignored) < 0)
		return path;
	for (const struct json *p = json_first(all); p; p = json_next(p)) {
		const char *checkout = json_text(a, p, "Checkout");

		if (!checkout[0] || !host_path_is_within(path, checkout))
			continue;
		const char *key =
			arena_printf(a, "%s:.%s", json_text(a, p, "Name"), path + strlen(checkout));
		const char *name = json_text(a, json_get(p, "Folders"), key);

		if (*name != '/' || projects_version_of(name).len)
			continue;
		if (found && strcmp(found, name) != 0)
			return path; /* ambiguous: two projects were deployed from that folder */
		found = name;
	}
	return found ? found : path;
}

const char *volume_ref_of(struct cli *cli, struct arena *a, const char *name)
{
	if (!*name) /* no route accepts an empty name, so use a name that no volume has */
		return "''";
	if (*name != '.' && name[strcspn(name, "/:")] != '/')
		return strchr(name, '/') ? cli_path(a, "%s", name) : name;
	const char *path = path_clean(a, *name == '/' ? "" : cli->folder(cli), slice_of(name));

	return cli_path(a, "%s", *name == '/' ? path : follow_project(cli, a, path));
}

const char *volume_ref_path(struct cli *cli, struct arena *a, const char *name)
{
	return cli_path(a, "/swarm/volumes/%s", volume_ref_of(cli, a, name));
}
