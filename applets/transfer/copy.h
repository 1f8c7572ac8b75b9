/* copy.h - sends and fetches volumes. I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_COPY_H
#define SB_APPLETS_TRANSFER_COPY_H
#include "base/slice.h"

/* Carry out TRANSFER_SEND and TRANSFER_FETCH of volumes, without and with is_move. */
void copy_send(void);
void copy_fetch(void);
void move_send(void);
void move_fetch(void);

/* For a receiver: blocks_enter and blocks_open, with its connection and its rights. */
struct slice copy_begin_fetch(void);
#endif
