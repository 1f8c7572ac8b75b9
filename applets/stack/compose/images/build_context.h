/* build_context.h - packs the files of a build or of `cp` as a tar stream. Pure.
 *
 * Errors are as in project/project.h. */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_BUILD_CONTEXT_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_BUILD_CONTEXT_H
#include "applets/stack/compose/project/project.h"

/* Sends a build's folder and Dockerfile to the manager's engine. query: its other parameters. */
[[nodiscard]] int build_context_build(struct project *p, const struct stack_build *b,
				      const char *query, int quiet, struct errmsg *msg);
/* Sends request r with a tar archive of the file or folder at `path`. `name` is its name in the
 * archive; with "", only the folder's content is sent. */
[[nodiscard]] int build_context_send(struct project *p, struct cli_request *r, const char *path,
				     const char *name, struct errmsg *msg);

struct packer;
/* Begins a tar archive of a folder, with owners, named pipes and hard links. Borrows all arguments
 * until build_context_close. `choose` gets each entry's path below the folder, which is "" for the
 * folder itself. It may change the owner and the mode, and returns false to omit the entry. */
struct packer *build_context_open(struct project *p, const char *folder,
				  bool (*choose)(void *, const char *below, struct tar_entry *e),
				  void *context);
/* Reads at most `max` bytes of the archive into *bytes, which is valid until the next call, and
 * empty at the end. */
[[nodiscard]] int build_context_read(void *packer, size_t max, struct slice *bytes,
				     struct errmsg *msg);
void build_context_close(struct packer *x);

/* These two return the Dockerfile's path, and its text, which may be inline. The build must not be
 * remote. */
const char *build_context_dockerfile(struct arena *a, const struct stack_build *b);
[[nodiscard]] int build_context_read_dockerfile(struct cli *cli, const struct stack_build *b,
						struct slice *text, struct errmsg *msg);
/* Like base64_decode, but also accepts the URL-safe alphabet. */
[[nodiscard]] int build_context_decode(struct arena *a, struct slice encoded, struct buf *out);
#endif
