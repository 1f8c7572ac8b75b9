/* layers.h - moves an image from one engine to another. I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_LAYERS_H
#define SB_APPLETS_TRANSFER_LAYERS_H

struct peer;

void layers_send(struct peer *peer);
void layers_fetch(struct peer *peer);
#endif
