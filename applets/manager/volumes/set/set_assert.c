/* Abandons the handling of a volume's event (a "step") when a SET_ASSERT fails. Implements the
 * set_assert part of private.h.
 *
 * A step changes only its own copy of the volumes' records, in an arena. So it can be dropped at
 * any point, and no code continues with a broken precondition. */
#include <assert.h>
#include "applets/manager/volumes/set/private.h"

static bool discards_failed_steps;

void volume_set_discard_failures(void)
{
	discards_failed_steps = true;
}

void set_assert_fail(struct set_step *x, const char *file, int line)
{
	if (!discards_failed_steps)
		__assert_fail("SET_ASSERT", file, (uint16_t)line, "volume_set_step");
	x->result.fault = arena_printf(
		x->arena,
		"volume %s is left as it is, because of an internal error at %s:%d: undo the last "
		"change of the volume or its services, and report this bug",
		x->event->volume, file, line);
	longjmp(x->discard, 1);
}

void set_assert_run(struct set_step *x, void (*step)(struct set_step *x))
{
	if (setjmp(x->discard) == 0)
		step(x);
}
