/* image_archive.h - a backup's archive of one image. I/O; an error ends the job (job.h).
 *
 * The format is that of the Docker Image Specification 1.2, which all engines also write.
 */
#ifndef SB_APPLETS_TRANSFER_IMAGE_ARCHIVE_H
#define SB_APPLETS_TRANSFER_IMAGE_ARCHIVE_H

struct job;

/* Fails unless the archive has the configuration and all layers, and moves fd to its start. */
void image_archive_require_whole(struct job *job, int fd);
/* Writes the engine's whole export to a new file. Fails with ERR_FULL if there is no room. */
void image_archive_save(struct job *job, const char *image, int fd);
/* Loads an archive into the engine. Fails if it is incomplete, or with ERR_FULL without space. */
void image_archive_load(struct job *job, int fd);
#endif
