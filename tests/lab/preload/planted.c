/* Bugs for test_safe_mode.sh. The linker puts them in front of the product's functions (--wrap).
 * Each bug is triggered by an object with a certain name or label. */
#include <stdlib.h>
#include "applets/manager/dispatch/netmap.h"
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/volumes/set/private.h"

void real_scale(struct service_pass *sc) __asm__("__real_replicated_scale");
void planted_scale(struct service_pass *sc) __asm__("__wrap_replicated_scale");
void real_netmap(struct netmap_feed *f, const struct state *s) __asm__("__real_netmap_run");
void planted_netmap(struct netmap_feed *f, const struct state *s) __asm__("__wrap_netmap_run");
void real_start(struct set_step *x, struct volume *v) __asm__("__real_homes_start");
void planted_start(struct set_step *x, struct volume *v) __asm__("__wrap_homes_start");
void real_check(struct set_step *x, struct volume *v) __asm__("__real_homes_check");
void planted_check(struct set_step *x, struct volume *v) __asm__("__wrap_homes_check");
const char *real_command(struct set_step *x, struct volume *v) __asm__("__real_set_commands_run");
const char *planted_command(struct set_step *x,
			    struct volume *v) __asm__("__wrap_set_commands_run");

static bool has_bug_label(const struct state *state, const char *bug)
{
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (slice_is(slice_of(labels_get(&s->spec.labels, "bug")), bug))
			return true;
	}
	return false;
}

void planted_scale(struct service_pass *sc)
{
	if (has_bug_label(sc->turn->state, "scale"))
		abort();
	real_scale(sc);
}

void planted_netmap(struct netmap_feed *f, const struct state *s)
{
	real_netmap(has_bug_label(s, "netmap") ? NULL : f, s);
}

/* Corrupts the volume "victim", and so breaks an invariant that the product checks after the
 * step. */
static void spoil_volume(const struct set_step *x, struct volume *v, const char *bug)
{
	if (strcmp(v->name, "victim") == 0 && has_bug_label(x->state, bug))
		v->generation = 0;
}

void planted_start(struct set_step *x, struct volume *v)
{
	real_start(x, v);
	spoil_volume(x, v, "start");
}

void planted_check(struct set_step *x, struct volume *v)
{
	real_check(x, v);
	spoil_volume(x, v, "check");
}

const char *planted_command(struct set_step *x, struct volume *v)
{
	const char *refusal = real_command(x, v);

	spoil_volume(x, v, "command");
	return refusal;
}
