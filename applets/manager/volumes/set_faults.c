/* Implements set_faults.h. */
#include "applets/manager/volumes/set_faults.h"

void set_faults_add(struct pass *pass, const char *volume, const char *text)
{
	struct set_faults *faults = pass->set_faults;

	if (!faults)
		return;
	map_set(&faults->texts, slice_of(volume), arena_str(&faults->arena, slice_of(text)));
	/* limit the log lines: a thousand volumes may fail in one pass */
	if (effects_room(pass->fx) > EFFECTS_MAX / 2)
		effects_log(pass->fx, LOG_ERROR, "%s", text);
}

const char *set_faults_find(struct pass *pass, const struct volume_set *set)
{
	for (uint32_t i = 0; pass->set_faults && i < set->count; i++) {
		const char *text =
			map_get(&pass->set_faults->texts, slice_of(set->members[i]->name));

		if (text)
			return arena_str(pass->arena, slice_of(text));
	}
	return NULL;
}

void set_faults_clear(struct set_faults *faults)
{
	map_done(&faults->texts);
	arena_done(&faults->arena);
}
