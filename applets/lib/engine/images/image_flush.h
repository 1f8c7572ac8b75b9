/* image_flush.h - the request by which a client makes a release safe from a power cut. Pure.
 *
 * An engine registers a layer before its files are on the disk. After a power cut it has that layer
 * with empty files, and a later pull skips it. Such an image is called torn. So the daemon keeps a
 * note of each pull until it has synced the engine's disk.
 *
 * A client posts {"Step", "Name"}. The answer's "Torn" names an image of the same repository whose
 * pull an earlier boot has left unsynced, or is empty.
 */
#ifndef SB_DOCKER_IMAGE_FLUSH_H
#define SB_DOCKER_IMAGE_FLUSH_H

#define IMAGE_FLUSH_PATH "/swarm/images/flush"

enum image_flush_step {
	IMAGE_FLUSH_LOOK, /* changes nothing, and only reports a damaged image */
	IMAGE_FLUSH_PULLING, /* records that a pull begins, unless the answer reports "Torn" */
	IMAGE_FLUSH_PULLED, /* syncs the node's disks, and removes the record of the pull */
	/* syncs the node's disks, and the disk of "Name", which is a checkout on this host or "" */
	IMAGE_FLUSH_RELEASE,
};
#endif
