/* Each key of a service has a class. tools/docs checks the same for the keys of nested mappings. */
#include "applets/lib/flags/needs.h"
#include "applets/lib/flags/run_keys.h"
#include "applets/stack/load/private.h"
#include "unit.h"

static struct slice find_key_without_class(const struct key *keys)
{
	for (; keys->name; keys++) {
		for (struct slice rest = slice_of(keys->name); rest.len;) {
			const struct slice name = slice_cut(&rest, ' ');

			if (needs_class_of("", name) == NEEDS_UNKNOWN)
				return name;
		}
	}
	return SLICE("");
}

TEST(each_key_of_a_service_has_a_class)
{
	const struct key planted[] = { { .name = "image" }, { .name = "tty planted" }, { 0 } };
	struct arena a;

	arena_init(&a);
	CHECK_STR(arena_str(&a, find_key_without_class(service_keys)), "");
	CHECK_STR(arena_str(&a, find_key_without_class(planted)), "planted");
	arena_done(&a);
}

TEST(each_option_of_a_container_has_a_class)
{
	struct arena a;

	arena_init(&a);
	for (enum run_id id = 0; id < RUN_IDS; id++) {
		const char *key = run_keys_name(&a, id);

		CHECK_STR(needs_class_of(NULL, slice_of(key)) == NEEDS_UNKNOWN ? key : "", "");
	}
	arena_done(&a);
}

TEST(a_key_that_the_table_lacks_needs_its_host)
{
	const char *text = "services: {a: {tty: true, x-mine: 1, planted: secret, "
			   "volumes: [{type: tmpfs, bind: {planted: 1}}], healthcheck: {any: 1}, "
			   "networks: {n: {aliases: [b], planted: 1}}}}";
	const struct service_spec spec = { .task_template.container_spec =
						   &(struct container_spec){ .image = "i" } };
	struct service_spec labelled = spec;
	struct errmsg msg = { "" };
	struct yaml *tree = NULL;
	struct arena a;

	arena_init(&a);
	CHECK_INT(yaml_parse(&a, "F", slice_of(text), &tree, &msg), 0);
	const struct needs_service service = { &spec,
					       .keys = yaml_get(yaml_get(tree, "services"), "a") };
	const struct list needs = needs_find(&a, &(struct needs_project){ .name = "p" }, &service);

	affinity_label_write(&a, &labelled, &needs);
	CHECK_STR(labelled.labels.items[0].value, "host\t\tplanted: ...\n"
						  "host\t\tnetworks.*.planted: ...\n"
						  "host\t\tvolumes.bind.planted: ...");
	arena_done(&a);
}
