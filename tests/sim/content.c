/* Implements content.h. */
#include "content.h"
#include <string.h>

bool content_includes(const struct write *content, const struct write *wanted)
{
	while (wanted && content && content != wanted && content->at_us >= wanted->at_us)
		content = content->before;
	return !wanted || content == wanted;
}

const struct content *content_in_copy(const struct content_copy *copy, const char *name)
{
	for (uint32_t i = 0; copy && i < copy->count; i++) {
		if (strcmp(copy->volumes[i].name, name) == 0)
			return &copy->volumes[i];
	}
	return NULL;
}

bool content_is_written_by(const struct container *c, const char *name)
{
	for (int i = 0; c->state == RUNNING && i < c->volume_count; i++) {
		if (!c->is_read_only[i] && strcmp(c->volumes[i], name) == 0)
			return true;
	}
	return false;
}
