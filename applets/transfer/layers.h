/* layers.h - moves an image from one engine to another. I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_LAYERS_H
#define SB_APPLETS_TRANSFER_LAYERS_H

void layers_send(void);
void layers_fetch(void);
#endif
