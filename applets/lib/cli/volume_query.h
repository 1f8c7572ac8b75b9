/* volume_query.h - reads the swarm's volumes, and has the nodes measure them. Pure. */
#ifndef SB_APPLETS_LIB_CLI_VOLUME_QUERY_H
#define SB_APPLETS_LIB_CLI_VOLUME_QUERY_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/volume_answer.h"

#define VOLUME_QUERY_ALL "/swarm/volumes"
/* how long a command that only shows volumes' sizes waits for the nodes to measure them */
enum { VOLUME_QUERY_MEASURE_MS = 3000 };

/* Both send GET path, and decode one volume or a list of struct volume_answer into a. They return
 * 0, or an error of cli_get with msg, and then *out is empty. */
[[nodiscard]] int volume_query_get(struct cli *cli, struct arena *a, const char *path,
				   struct volume_answer *out, struct errmsg *msg);
[[nodiscard]] int volume_query_list(struct cli *cli, struct arena *a, const char *path,
				    struct list *out, struct errmsg *msg);
/* As volume_query_get, for a name that a user has typed (volume_ref.h), and with texts that are
 * ready to print (cli_parse_shown). ERR_NOT_FOUND for an unknown name. */
[[nodiscard]] int volume_query_named(struct cli *cli, struct arena *a, const char *name,
				     struct volume_answer *out, struct errmsg *msg);
/* Returns the name by which messages show a volume (volume_answer_title), given its stored name; in
 * cli->arena or borrowed. Only an anonymous volume or a folder below PROJECTS_FOLDER costs a
 * request. If that request fails, the result is the stored name. */
const char *volume_query_title(struct cli *cli, const char *name);
/* Returns the stored name for an alias that a user has typed, in cli->arena or borrowed. Any other
 * text, or an alias that matches no volume, is returned unchanged. */
const char *volume_query_resolve(struct cli *cli, const char *typed);
/* Has the nodes list and measure the volumes at that path, and waits at most limit_ms for them.
 * Returns 0, also after Ctrl-C or the limit; or an error of cli_get with msg, which may be NULL. */
[[nodiscard]] int volume_query_measure(struct cli *cli, const char *path, uint64_t limit_ms,
				       struct errmsg *msg);
/* Waits until the managers no longer list old data of the volume `name` that a node has deleted, so
 * that the next command does not show it. The node reports its volumes only after it has answered
 * the deletion. `path` is a folder with replaced content of the volume, "" for the volume itself,
 * or nullptr for all such folders. The data is gone already, so neither the time limit nor an error
 * is a failure. */
void volume_query_await_deletion(struct cli *cli, const char *name, const char *node_id,
				 const char *path, uint64_t limit_ms);
#endif
