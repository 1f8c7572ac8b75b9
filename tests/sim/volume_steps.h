/* volume_steps.h - a scenario's steps at the engines' volumes. Pure. */
#ifndef SB_SIM_VOLUME_STEPS_H
#define SB_SIM_VOLUME_STEPS_H
#include "scenario.h"

/* "HOST has data in volume NAME" */
void volume_steps_fill(struct scenario *s, char *const *args);
/* "HOST gets the empty volume NAME" */
void volume_steps_add_empty(struct scenario *s, char *const *args);
/* "HOST gets the NFS volume NAME" */
void volume_steps_add_nfs(struct scenario *s, char *const *args);
/* "volume NAME of HOST is pruned" */
void volume_steps_prune(struct scenario *s, char *const *args);
/* "the machines show their volumes" */
void volume_steps_show(struct scenario *s, char *const *args);
/* "the data disk of HOST is saved", or reverted, unmounted, mounted, full */
void volume_steps_change_disk(struct scenario *s, char *const *args);
/* "HOST reports N free bytes". The disk itself stays as it is. */
void volume_steps_report_room(struct scenario *s, char *const *args);
/* Makes the host unreachable for transfers. */
void volume_steps_hide_host(struct scenario *s, char *const *args);
/* Fails unless each service with volumes runs, and has fresh copies. First calls
 * stops_start_forgotten. */
void volume_steps_judge(struct scenario *s, char *const *args);
/* Switches the host off for good. The judge then demands each predicted failover, with all but the
 * last interval's writes. */
void volume_steps_lose_host(struct scenario *s, char *const *args);
/* Makes the host's containers "idle" or "busy"; idle ones write only when they start. */
void volume_steps_set_idle(struct scenario *s, char *const *args);
void volume_steps_write_once(struct scenario *s, char *const *args);
/* Shows how many transfers and log entries there have been since the last such step. */
void volume_steps_count_work(struct scenario *s, char *const *args);
#endif
