/* Implements log_level.h. */
#include "base/log_level.h"

/* Hashes with FNV-1a. */
uint64_t effects_log_kind(const char *format)
{
	uint64_t hash = 0xcbf29ce484222325;

	for (; *format; format++)
		hash = (hash ^ (uint8_t)*format) * 0x100000001b3;
	return hash;
}
