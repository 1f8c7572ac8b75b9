/* The labels "swarmbox.*": values, defaults, and the errors for wrong values. */
#include "applets/lib/model/node.h"
#include "applets/lib/model/service.h"
#include "applets/lib/model/settings.h"
#include "unit.h"

#define LABELS(...) \
	((struct labels){ (struct label[]){ __VA_ARGS__ }, \
			  sizeof((struct label[]){ __VA_ARGS__ }) / sizeof(struct label) })

TEST(labels_give_typed_values)
{
	const struct service_spec spec = {
		.labels =
			LABELS({ AUTOSCALE_LABEL, "2-10:cpu=60,requests=5" }, { COPY_LABEL, "1m" },
			       { SCHEDULE_LABEL, "@daily" }, { SCHEDULE_MISSED_LABEL, "skip" }),
	};
	const struct settings set = settings_of_service(&spec);

	CHECK(set.autoscale.min == 2 && set.autoscale.max == 10);
	CHECK(set.autoscale.target[METRIC_CPU] == 60 && set.autoscale.target[METRIC_REQUESTS] == 5);
	CHECK_INT(set.copy_every_ns, 60 * SECOND_NS);
	CHECK(set.schedule.is_set);
	CHECK_STR(set.schedule.missed, "skip");
}

TEST(parsed_settings_count_until_a_copy_gets_other_labels)
{
	struct container_spec container = { .labels = LABELS({ KEEP_LABEL, "true" }) };
	struct service_spec spec = { .labels = LABELS({ COPY_LABEL, "1m" }),
				     .task_template.container_spec = &container };
	struct arena a;

	arena_init(&a);
	settings_parse_service(&a, &spec);
	struct service_spec shallow = spec;

	/* Only this test changes a label in place, to show which call parses the labels again. */
	spec.labels.items[0].value = "2m";
	container.labels.items[0].value = "false";
	CHECK_INT(settings_of_service(&shallow).copy_every_ns, 60 * SECOND_NS);
	CHECK(settings_of_container(&container).keeps_data);
	shallow.labels = labels_with(&a, &spec.labels, COPY_LABEL, "3m");
	CHECK_INT(settings_of_service(&shallow).copy_every_ns, 180 * SECOND_NS);
	const struct service_spec *deep = model_copy(&a, &service_spec_table, &spec);

	CHECK(!deep->parsed && !deep->task_template.container_spec->parsed);
	arena_done(&a);
}

TEST(a_stored_label_that_cannot_be_read_has_its_default)
{
	for (const struct label_setting *s = settings_table; s->name; s++) {
		const struct service_spec spec = { .labels = LABELS({ s->name, "?" }) };
		const struct node_spec node = { .labels = spec.labels };
		const struct settings set = settings_of_service(&spec);

		CHECK(!set.autoscale.max && !set.copy_every_ns && !set.moves_per_minute);
		CHECK(!set.schedule.is_set && set.catalog_port == -1);
		CHECK(set.alert_after_ns == 120 * SECOND_NS && set.copy_wait_ns == HOME_WAIT_NS);
		CHECK(!settings_of_node(&node).address && !settings_of_node(&node).has_tls_keys);
		CHECK(!(s->places & SETTING_OF_NODE) || (!s->usual && !s->usual_text));
		CHECK(s->help && s->places);
	}
}

TEST(a_wrong_value_is_refused_unless_it_is_stored)
{
	const struct labels wrong = LABELS({ REBALANCE_LABEL, "often" });
	const struct labels other = LABELS({ REBALANCE_LABEL, "never" });
	struct errmsg msg = { "" };

	CHECK_INT(settings_check(&wrong, SETTING_OF_SERVICE, NULL, &msg), ERR_INVALID);
	CHECK_STR(msg.text, "rebalance: \"often\" is not a number of tasks a minute, 1 to 600");
	CHECK_INT(settings_check(&wrong, SETTING_OF_SERVICE, &other, &msg), ERR_INVALID);
	CHECK_INT(settings_check(&wrong, SETTING_OF_SERVICE, &wrong, &msg), 0);
}

TEST(a_label_is_checked_once_it_has_an_effect)
{
	const struct labels idle = LABELS({ COPY_WAIT_LABEL, "long" });
	const struct labels used = LABELS({ COPY_LABEL, "1m" }, { COPY_WAIT_LABEL, "long" });

	CHECK_INT(settings_check(&idle, SETTING_OF_SERVICE, NULL, NULL), 0);
	CHECK_INT(settings_check(&used, SETTING_OF_SERVICE, &idle, NULL), ERR_INVALID);
}

TEST(a_mistake_that_a_release_accepted_is_named_but_not_refused)
{
	static const char *const cases[][3] = {
		{ "swarmbox.zoen", "a", "(did you mean swarmbox.zone?)" },
		{ COPY_LABEL, "1m", "(it belongs to a service)" },
		{ TLS_LABEL, "yes", "\"yes\" is not true or false" },
		{ ADDRESS_LABEL, "host", "\"host\" is not an IP address" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct labels labels = LABELS({ cases[i][0], cases[i][1] });
		struct errmsg msg = { "" };

		CHECK_INT(settings_check(&labels, SETTING_OF_NODE, NULL, &msg), 0);
		CHECK_INT(settings_find_ignored(&labels, SETTING_OF_NODE, &msg), 1);
		CHECK(strstr(msg.text, cases[i][2]));
	}
}

TEST(a_misspelt_route_gets_its_nearest_name)
{
	const struct labels labels = LABELS({ "swarmbox.htp.host", "a" });
	struct errmsg msg = { "" };

	CHECK_INT(settings_check(&labels, SETTING_OF_SERVICE, NULL, &msg), ERR_INVALID);
	CHECK(strstr(msg.text, "(did you mean swarmbox.http.host?)"));
}

TEST(a_route_with_a_wrong_prefix_is_named_but_not_another_programs_label)
{
	static const char *const keys[] = { "swarmbx.http.host", "swrambox.http.host",
					    "swarmbox.host",	 "swarmbox.http",
					    "swarmbox.htp",	 "swarmbox.route",
					    "swarmbox.domain" };
	const struct labels other = LABELS({ "swarmpit.http.host", "a" }, { "swarm.cronjob", "a" });
	struct errmsg msg = { "" };

	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++) {
		const struct labels labels = LABELS({ keys[i], "a" });

		CHECK_INT(settings_find_ignored(&labels, SETTING_OF_CONTAINER, &msg), 1);
		CHECK(strstr(msg.text, "(did you mean swarmbox.http.host?)"));
	}
	CHECK_INT(settings_find_ignored(&other, SETTING_OF_CONTAINER, &msg), 0);
}
