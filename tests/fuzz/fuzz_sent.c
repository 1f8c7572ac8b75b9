/* Uses the input as both labels of model/projected.h, and as a file name. No path may lead out of
 * the tree.
 */
#include <stdint.h>
#include <string.h>

#include "fuzz.h"
#include "applets/lib/model/projected.h"
#include "applets/lib/model/settings.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct arena a;

	arena_init(&a);
	const char *text = arena_str(&a, (struct slice){ (const char *)data, size });
	struct payload_file file = { .name = arena_printf(&a, PROJECTED_PREFIX "%s", text) };
	struct container_spec c = { .secrets = { &(struct payload_reference){ .file = &file },
						 1 } };
	struct service_spec s = { .name = NULL };

	c.labels = labels_with(&a, &c.labels, FILES_LABEL, text);
	s.labels = labels_with(&a, &s.labels, SOURCES_LABEL, text);
	const struct list all = projected_list(&a, &c);
	const struct labels sources = projected_sources(&a, &s, "n");

	for (uint32_t i = 0; i < all.count; i++) {
		const struct projected_entry *e = LIST_AT(&all, struct projected_entry, i);
		const char *path = arena_printf(&a, "/%s/", e->path);

		fuzz_require(!strstr(path, "/../") && !strstr(path, "//") && projected_target(e) &&
			     e->mode <= 0777);
	}
	for (uint32_t i = 0; i < sources.count; i++)
		fuzz_require(*sources.items[i].value == '/');
	arena_done(&a);
	return 0;
}
