/* The first line of the input is an option's name, and the rest is its label's value. Any value
 * must give valid JSON for the engine, and must stay the same when it is parsed and written
 * again. */
#include <stdint.h>

#include "applets/manager/placement/requirements.h"
#include "applets/lib/engine/container.h"
#include "fuzz.h"
#include "applets/lib/model/run.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct template_node names = { "n", "host", "linux", "x86_64" };
	static const struct container_files files = { .dir = "/f" };
	struct slice text = { (const char *)data, size }, name = slice_cut(&text, '\n');
	struct container_spec c = { .image = "i" };
	const struct task t = { .meta.id = "t", .spec.container_spec = &c };
	struct docker_request r;
	const struct json *root;
	struct requirements needs;
	struct arena a;

	arena_init(&a);
	/* Use an empty text if the input is not ASCII, because the API accepts only valid UTF-8. */
	for (size_t i = 0; i < size; i++)
		text.len = data[i] > INT8_MAX ? 0 : text.len;
	c.labels =
		labels_with(&a, &c.labels, arena_printf(&a, RUN_PREFIX "%.*s", SLICE_SHOWN(name)),
			    arena_str(&a, text));
	(void)run_check_label(c.labels.items->key, c.labels.items->value, NULL);
	if (container_create_request(&a, &t, &names, files, &r, NULL) == 0)
		fuzz_require(json_parse(&a, r.body, &root, NULL) == 0);
	needs = requirements_read(&a, &t.spec);
	(void)requirements_missing(&needs, &(struct node){ .meta.id = "n" });
	for (enum run_id id = 0; id < RUN_IDS; id++) {
		const struct strings values = run_get(&a, &c.labels, id);
		const struct labels again = run_set(&a, &c.labels, id, &values);
		const struct strings read = run_get(&a, &again, id);

		fuzz_require(strings_equal(&values, &read));
	}
	arena_done(&a);
	return 0;
}
