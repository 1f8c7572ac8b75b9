/* The binds and anonymous volumes that a service keeps, and what the next spec inherits. */
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"
#include "unit.h"

#define BIND(path, to) ((struct mount){ .type = "bind", .source = (path), .target = (to) })

static struct service_spec spec_with_mount(struct arena *a, struct mount m, const char *keep)
{
	struct container_spec *c = arena_new(a, sizeof(*c));

	persistent_add_mount(a, c, &m);
	if (keep)
		c->labels = labels_with(a, &c->labels, KEEP_LABEL, keep);
	return (struct service_spec){ .name = "shop_db", .task_template.container_spec = c };
}

static const char *source_at_data(const struct service_spec *spec)
{
	return persistent_find_mount(spec->task_template.container_spec, "/data")->source;
}

TEST(a_folder_has_one_name)
{
	static const char *const wrong[] = { "/",   "/a/",   "//a",   "/a/../b",	 "/a/./b",
					     "a/b", "/a\nb", "/a\tb", "/{{.Task.Slot}}", "data",
					     "" };

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		CHECK(!persistent_path(wrong[i]));
	CHECK_STR(persistent_path("/my shop/100%"), "/my shop/100%");
	CHECK_STR(persistent_path("shop:/run/shop"), "/run/shop");
	CHECK(persistent_is_tie("shop:/run/shop") && !persistent_is_tie("/a:/b"));
}

TEST(only_the_systems_paths_below_run_belong_to_each_host)
{
	CHECK(host_path_is_of_system("/var/run/docker.sock") && host_path_is_of_system("/run"));
	CHECK(host_path_is_of_system("/run/dbus/system_bus_socket") && host_path_is_of_system("/"));
	CHECK(!host_path_is_of_system("/run/shop") && !host_path_is_of_system("/var/run/users"));
	CHECK(!host_path_is_volatile("/run/media/disk") && !host_path_is_volatile("/running"));
}

TEST(the_label_keeps_only_writable_binds_with_data)
{
	struct arena a;

	arena_init(&a);
	struct container_spec *c =
		spec_with_mount(&a, BIND("/srv/db/", "/data"), "true").task_template.container_spec;

	persistent_add_mount(&a, c, &BIND("/var/run/docker.sock", "/socket"));
	persistent_add_mount(&a, c,
			     &(struct mount){ "bind", "/srv/media", "/media", .read_only = 1 });
	CHECK_INT(persistent_folders(&a, c).count, 1);
	CHECK_STR(persistent_folders(&a, c).items[0].key, "/srv/db");
	c->labels.count = 0;
	CHECK(!persistent_has_folders(c));
	arena_done(&a);
}

TEST(a_bind_below_another_is_a_part_of_that_folder)
{
	struct arena a;

	arena_init(&a);
	struct container_spec *c = spec_with_mount(&a, BIND("/srv/db/log", "/log"), "true")
					   .task_template.container_spec;

	persistent_add_mount(&a, c, &BIND("/srv/db/", "/data"));
	persistent_add_mount(&a, c, &BIND("/srv/db2", "/other"));
	const struct labels all = persistent_folders(&a, c);

	CHECK(all.count == 2 && labels_get(&all, "/srv/db") && labels_get(&all, "/srv/db2"));
	arena_done(&a);
}

TEST(a_stack_inherits_a_projects_folder_from_another_checkout_unless_it_declines)
{
	struct arena a;

	arena_init(&a);
	struct service_spec stored = spec_with_mount(&a, BIND("/a/data", "/data"), NULL);
	struct service_spec same = spec_with_mount(&a, BIND("/b/data", "/data"), NULL);
	struct service_spec other = spec_with_mount(&a, BIND("/b/newdata", "/data"), NULL);
	struct service_spec declined = spec_with_mount(&a, BIND("/a/data", "/data"), "false");

	persistent_add_folder(&a, stored.task_template.container_spec, "/a/data", "shop:./data");
	CHECK(!persistent_follow_project(&a, &stored, &same, "/a"));
	CHECK(!persistent_follow_project(&a, &stored, &other, NULL));
	CHECK(persistent_follow_project(&a, &stored, &same, "/b"));
	persistent_complete(&a, &stored, &same);
	persistent_complete(&a, &stored, &other);
	persistent_complete(&a, &stored, &declined);
	CHECK(model_equal(&service_spec_table, &stored, &same));
	CHECK_STR(source_at_data(&other), "/b/newdata");
	CHECK(!persistent_has_folders(declined.task_template.container_spec));
	arena_done(&a);
}

TEST(without_a_checkout_the_end_of_a_path_decides_unless_the_stored_spec_was_edited)
{
	struct arena a;

	arena_init(&a);
	struct service_spec stored = spec_with_mount(&a, BIND("/a/data", "/data"), NULL);
	struct service_spec sent = spec_with_mount(&a, BIND("/b/data", "/data"), NULL);
	struct service_spec edited = spec_with_mount(&a, BIND("/b/data", "/data"), NULL);

	persistent_add_folder(&a, stored.task_template.container_spec, "/a/data", "shop:./data");
	edited.task_template.container_spec->labels = stored.task_template.container_spec->labels;
	CHECK(persistent_follow_project(&a, &stored, &sent, NULL));
	CHECK_STR(source_at_data(&sent), "/a/data");
	CHECK(!persistent_follow_project(&a, &stored, &edited, NULL));
	arena_done(&a);
}

TEST(an_anonymous_volume_keeps_the_name_that_an_earlier_release_gave_it)
{
	const struct mount old = { .source = "shop_db.anonymous.0123456789ab", .target = "/data/" };
	struct arena a;

	arena_init(&a);
	struct service_spec stored = spec_with_mount(&a, old, NULL);
	struct service_spec next = spec_with_mount(&a, (struct mount){ .target = "/data" }, "true");

	persistent_complete(&a, &stored, &next);
	CHECK_STR(source_at_data(&next), old.source);
	arena_done(&a);
}
