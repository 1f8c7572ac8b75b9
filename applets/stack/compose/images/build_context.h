/* build_context.h - the files of a build, and of `cp`. Pure. Errors are as in project/project.h. */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_BUILD_CONTEXT_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_BUILD_CONTEXT_H
#include "applets/stack/compose/project/project.h"

/* Sends a build's folder and Dockerfile to the manager's engine. query: its other parameters. */
[[nodiscard]] int build_context_build(struct project *p, const struct stack_build *b,
				      const char *query, int quiet, struct errmsg *msg);
/* Sends r with a tar archive of a file or folder, which has this name there; "": its content. */
[[nodiscard]] int build_context_send(struct project *p, struct cli_request *r, const char *path,
				     const char *name, struct errmsg *msg);

struct packer;
/* Begins a tar archive of a folder, with owners, named pipes and hard links. Borrows all arguments
 * until build_context_close. `choose` gets each entry's path below the folder, which is "" for the
 * folder itself. It may change the owner and the mode, and returns false to omit the entry. */
struct packer *build_context_open(struct project *p, const char *folder,
				  bool (*choose)(void *, const char *below, struct tar_entry *e),
				  void *context);
/* Gives at most max of the archive's next bytes, valid until the next call; none at its end. */
[[nodiscard]] int build_context_read(void *packer, size_t max, struct slice *bytes,
				     struct errmsg *msg);
void build_context_close(struct packer *x);

/* For a build that is not remote: its Dockerfile's path, and its text, which may be inline. */
const char *build_context_dockerfile(struct arena *a, const struct stack_build *b);
[[nodiscard]] int build_context_read_dockerfile(struct cli *cli, const struct stack_build *b,
						struct slice *text, struct errmsg *msg);
/* As base64_decode, also for the alphabet of URLs. */
[[nodiscard]] int build_context_decode(struct arena *a, struct slice encoded, struct buf *out);
#endif
