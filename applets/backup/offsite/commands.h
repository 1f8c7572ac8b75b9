/* commands.h - `swarmbox offsite`: backups by restic (model/offsite.h). Pure.
 *
 * The managers do the work. A command stores a request and follows it, so it can be run again.
 */
#ifndef SB_APPLETS_OFFSITE_COMMANDS_H
#define SB_APPLETS_OFFSITE_COMMANDS_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/extract.h"
#include "applets/lib/model/offsite_answers.h"

struct offsite_options {
	struct rows_options rows;
	struct offsite_settings settings;
	const char *credentials, *key_file, *at, *as, *stack, *writer, *from;
	const char *advertise_addr, *data_dir, *engine, *run_dir;
	struct option_number deadline, nodes, run, upload_rate;
	int append_only, detach, read_all, drill, list, take_over, new_key, no_services, prune;
	int force, agrees, skips_shared, is_dry;
};

enum offsite_path { PATH_FREE, PATH_FOLDER, PATH_TAKEN };

/* The I/O functions that these commands find in cli->edge. */
struct offsite_edge {
	/* Makes this host a manager, from the last swarm state that was saved up to at_ns. With
	 * --list, only prints the saved states. Returns 0, or an error with msg. */
	int (*recover)(struct cli *cli, const struct offsite_settings *settings, int64_t at_ns,
		       struct errmsg *msg);
	/* Fetches the state selected by a query of POST /swarm/offsite/get, and reads the named
	 * stack from it into cli->arena. Like make_folder, returns 0 or an error with msg. */
	int (*read_stack)(struct cli *cli, const char *query, const char *name,
			  struct offsite_stack *out, struct errmsg *msg);
	enum offsite_path (*look)(const char *path);
	int (*make_folder)(const char *path, struct errmsg *msg); /* the folder may already exist */
	const struct extractor *extract;
};

extern const struct command offsite_commands[];
/* Returns cli->edge for these commands. From then on, no debugger can read this process. */
void *offsite_main_edge(void);
[[nodiscard]] int offsite_main(int argc, char **argv);
#endif
