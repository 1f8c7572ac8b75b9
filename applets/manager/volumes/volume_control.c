/* The memory and the timer of the volumes' loop. Implements a part of volume_control.h. */
#include "applets/manager/volumes/private.h"

void volume_control_init(struct volume_control *c, struct work_queue *queue)
{
	*c = (struct volume_control){ .queue = queue };
}

void volume_control_done(struct volume_control *c)
{
	job_reports_done(&c->reports);
	set_faults_clear(&c->faults);
	map_done(&c->due);
	while (c->lists.count)
		inventory_forget(c, map_first(&c->lists)->key.data);
}

void volume_control_all(struct volume_control *c)
{
	c->all_due = 1;
	c->has_checked_all = 0;
	c->next_volume[0] = '\0';
}

int64_t volume_control_deadline_ns(struct volume_control *c, int64_t wall_ns)
{
	if (c->faults.texts.count)
		volume_control_wake(c, time_after(wall_ns, SET_FAULTS_RETRY_NS));
	return c->all_due_ns;
}
