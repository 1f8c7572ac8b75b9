/* file.h - Traefik's dynamic configuration in YAML, as definitions for routers. Pure.
 *
 * The file has the tree that labels spell with dots, so it becomes labels, and the same code reads
 * both. Its names get the suffix "@file". lb serves none of the file's own routers.
 * Source: doc.traefik.io/traefik/reference/routing-configuration/other-providers/file/
 *
 * docs/reference/traefik.md has the rules that users see.
 */
#ifndef SB_APPLETS_ROUTES_TRAEFIK_FILE_H
#define SB_APPLETS_ROUTES_TRAEFIK_FILE_H
#include "applets/lib/routes/traefik/labels.h"

enum {
	/* Managers parse the file within a step, at each change of a service. This is room for
	 * some thousand lines. */
	TRAEFIK_FILE_BYTES_MAX = 256 << 10,
	TRAEFIK_FILE_EXPANDED_MAX = 1 << 20, /* all keys with their paths, and all values */
};

/* Adds the file's definitions to shared, in a. name: of the config, for messages. *unread: the
 * sections that have no effect, with commas; or "". Returns 0; else ERR_INVALID or ERR_LIMIT with
 * msg, and shared is unchanged. */
[[nodiscard]] int traefik_file_share(struct arena *a, const char *name, struct slice text,
				     struct traefik_shared *shared, const char **unread,
				     struct errmsg *msg);
#endif
