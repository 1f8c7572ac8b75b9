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
	IMAGE_FLUSH_LOOK, /* only answers */
	IMAGE_FLUSH_PULLING, /* notes the image, unless the answer names one */
	IMAGE_FLUSH_PULLED, /* syncs the node's disks, and removes the repository's note */
	IMAGE_FLUSH_RELEASE, /* syncs them, and that of "Name": a checkout on this host, or "" */
};
#endif
