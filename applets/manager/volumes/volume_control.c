/* The memory and the timer of the volumes' loop. Implements a part of volume_control.h. */
#include "applets/manager/volumes/volume_control.h"
#include "applets/manager/volumes/private.h"

void volume_control_init(struct volume_control *c, struct work_queue *queue)
{
	*c = (struct volume_control){ .queue = queue };
	map_init(&c->due);
	map_init(&c->lists);
	map_init(&c->copied);
	map_init(&c->full);
}

void volume_control_done(struct volume_control *c)
{
	map_done_with_values(&c->copied);
	map_done(&c->full);
	map_done(&c->due);
	inventory_done(c);
}

void volume_control_all(struct volume_control *c)
{
	c->all_due = 1;
	c->has_adopted = 0;
	c->next_volume[0] = '\0';
}

void volume_control_wake(struct volume_control *c, int64_t at_ns)
{
	if (at_ns && (!c->all_due_ns || at_ns < c->all_due_ns))
		c->all_due_ns = at_ns;
}
