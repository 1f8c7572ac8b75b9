/* room.h - keeps a job from filling a disk. I/O; an error ends the job (job.h).
 *
 * A job leaves 5 % of each disk's inodes and bytes, but at most 256 MB. On a manager's disk it also
 * leaves what the log may still take, and twice the size of the snapshots. room.c implements
 * job_check_room of job.h, too.
 */
#ifndef SB_APPLETS_TRANSFER_ROOM_H
#define SB_APPLETS_TRANSFER_ROOM_H
#include <stdint.h>

struct job;

/* Measures the manager's log and snapshots, to know how much space to leave for them. Call it
 * before the job is sandboxed. */
void room_init(struct job *job);
/* Returns how many bytes the job may still write to fd's disk; UINT64_MAX if that is unknown. */
uint64_t room_left(struct job *job, int fd);
/* Returns whose disk it is, for a message, such as "sender's". */
const char *room_name_owner(struct job *job);
/* Fails with ERR_FULL. needed_bytes: 0 if only known to be more than left_bytes. */
_Noreturn void room_refuse(struct job *job, uint64_t needed_bytes, uint64_t left_bytes);
/* Fails unless so many bytes fit. */
void room_require(struct job *job, int fd, uint64_t bytes);
#endif
