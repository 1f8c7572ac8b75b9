/* manifest_chain.h - derives the digests of an image's blobs from one digest that we trust. Pure.
 *
 * A service names its image by the digest of a manifest, or of an index of manifests. That digest
 * comes from the registry, or is the image's id on a manager with containerd's store. So a sender
 * proves each blob's digest by sending the index and the manifest (OCI Image Format, "Content
 * Descriptors").
 *
 * A receiver writes a manifest of its own (image_offer.h). That manifest keeps the original texts
 * in annotations, so that the receiver can later send the image on.
 */
#ifndef SB_DOCKER_MANIFEST_CHAIN_H
#define SB_DOCKER_MANIFEST_CHAIN_H
#include "applets/lib/engine/images/image_offer.h"

enum {
	MANIFEST_CHAIN_TEXT_MAX = 64 << 10, /* a manifest of 128 layers has about 25 KB */
};

/* Keeps only those of o->manifests that lead from the digest `root` to the offer's configuration,
 * and sets each layer's trusted_digest. If none do, or root is NULL, no layer has one. */
void manifest_chain_follow(struct arena *a, struct image_offer *o, const char *root);
/* Adds the texts that the sender's manifest keeps in its annotations. A sender calls it after
 * manifest_chain_follow. */
void manifest_chain_add_kept(struct arena *a, struct image_offer *o);
#endif
