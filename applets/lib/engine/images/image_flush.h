/* image_flush.h - the request by which a client makes a release safe from a power cut. Pure.
 *
 * An engine registers a layer before its files are on the disk. After a power cut it has that layer
 * with empty files, and a later pull skips it. So the daemon notes each pull, until it has synced
 * the engine's disk.
 *
 * A client posts {"Step", "Name"}. The answer's "Torn" names an image of the same repository whose
 * pull an earlier boot has left unsynced, or is empty.
 */
#ifndef SB_DOCKER_IMAGE_FLUSH_H
#define SB_DOCKER_IMAGE_FLUSH_H

#define IMAGE_FLUSH_PATH "/swarm/images/flush"

enum image_flush_step {
	IMAGE_FLUSH_LOOK, /* only returns the answer */
	IMAGE_FLUSH_PULLING, /* notes the image's pull, unless the answer names a torn image */
	IMAGE_FLUSH_PULLED, /* syncs the node's disks, and removes the repository's note */
	/* syncs the node's disks, and the disk of "Name", which is a checkout on this host or "" */
	IMAGE_FLUSH_RELEASE,
};
#endif
