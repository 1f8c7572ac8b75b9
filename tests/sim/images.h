/* images.h - the images of simulated engines, and their registry. Pure.
 *
 * The images are app0 to app7, each in numbered versions. At first each engine has app0 and app1,
 * which were built there. In scenarios, no registry has app6, and steps change what it does with
 * app5.
 */
#ifndef SB_SIM_IMAGES_H
#define SB_SIM_IMAGES_H
#include "sim.h"

struct scenario;
struct transfer;

void images_init(struct host *host);
void images_done(struct host *host);
bool images_is_call(struct slice target);
/* Sets whether a user has a container of each image on this host. */
void images_set_used(struct host *host, int is_used);
/* Carries out a request about images. Returns its status. */
int images_call(struct host *host, const struct call_seen *request, struct buf *out);
/* Returns how long a pull takes. */
uint64_t images_pull_us(struct sim *sim);
/* Sets the image of a new container. Returns false if the engine has no such image. */
[[nodiscard]] bool images_use(struct host *host, struct container *c, struct slice name);
/* Returns true if the engine has ever had a version of the named app. */
bool images_has_had(const struct host *host, struct slice name);
/* Does what a transfer's job does. Returns its error. */
[[nodiscard]] int images_transfer(struct host *from, struct host *to, const struct transfer *x);
/* Builds the version N that a line "ENV VERSION=N" in the Dockerfile gives, from 1 to 99. The same
 * version gives the same id, and the word BROKEN an image whose containers fail. Returns false if
 * the Dockerfile is NULL or lacks that line. */
[[nodiscard]] bool images_build_dockerfile(struct host *host, const char *dockerfile,
					   const char *name);
/* As `docker tag`. Returns false if the engine lacks the source. */
[[nodiscard]] bool images_tag(struct host *host, const char *source, const char *name);
/* Returns true if the text contains the id of an image that was built, which no registry has. */
bool images_names_build(const struct host *host, struct slice text);
/* Returns true if the engine has that image, and its containers fail. */
bool images_is_broken(struct host *host, struct slice name);
/* Returns "build N" or "release N" for the container's image; in a. */
const char *images_version_of(struct arena *a, const struct container *c);

/* The steps of scenario_steps.c. */
void images_build(struct scenario *s, char *const *args);
void images_build_broken(struct scenario *s, char *const *args);
void images_prune(struct scenario *s, char *const *args);
void images_remove(struct scenario *s, char *const *args);
void images_hide(struct scenario *s, char *const *args);
void images_use_containerd(struct scenario *s, char *const *args);
void images_publish(struct scenario *s, char *const *args);
void images_set_registry(struct scenario *s, char *const *args);
void images_count_pulls(struct scenario *s, char *const *args);
void images_show(struct scenario *s, char *const *args);
#endif
