/* image_archive.h - reads the engine's archive of one image. I/O; an error ends the job (job.h).
 *
 * The format is that of the Docker Image Specification 1.2, which all engines also write.
 */
#ifndef SB_APPLETS_TRANSFER_IMAGE_ARCHIVE_H
#define SB_APPLETS_TRANSFER_IMAGE_ARCHIVE_H
#include <stdint.h>

struct job;
struct json;

/* Moves fd to the content of a file in the archive, and returns its size. */
uint64_t image_archive_seek(struct job *job, int fd, const char *name);
/* Returns the image's entry in manifest.json, with "Config" and "Layers". */
const struct json *image_archive_describe(struct job *job, int fd);
/* Fails unless the archive has the configuration and all layers, and moves fd to its start.
 * containerd's store omits a layer that it has only in another compression, and reports no error
 * (moby/moby#53615). */
void image_archive_require_whole(struct job *job, int fd);
#endif
