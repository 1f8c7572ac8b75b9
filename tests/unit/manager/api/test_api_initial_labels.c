/* The labels that `init` sets: a swarm that has had one never lacks it again. */
#include <string.h>
#include "api_fake.h"
#include "applets/lib/model/initial_labels.h"
#include "applets/lib/model/settings.h"
#include "applets/swarm/swarm/web_settings.h"
#include "unit.h"

static struct api_fake fake;

static const struct labels *labels_of_swarm(void)
{
	return &state_cluster(&fake.state)->spec.labels;
}

/* Returns the API's message; "" after a success. */
static const char *replace_labels(const struct labels *labels)
{
	const char *target = arena_printf(&fake.arena, "/swarm/update?version=%ju",
					  state_cluster(&fake.state)->meta.version);
	const char *members = "";

	for (uint32_t i = 0; i < labels->count; i++)
		members = arena_printf(&fake.arena, "%s%s\"%s\":\"%s\"", members, i ? "," : "",
				       labels->items[i].key, labels->items[i].value);
	return api_fake_error(&fake, "POST", target,
			      arena_printf(&fake.arena, "{\"Labels\":{%s}}", members));
}

TEST(a_client_that_removes_the_initial_labels_turns_them_off_and_causes_no_notice)
{
	api_fake_init(&fake);
	const struct labels initial = initial_labels_add(&fake.arena, (struct labels){});

	CHECK_STR(replace_labels(&initial), "");
	CHECK(settings_of_swarm(&state_cluster(&fake.state)->spec).is_ipv6_open);
	CHECK_STR(replace_labels(&(struct labels){}), "");
	CHECK_STR(labels_get(labels_of_swarm(), IPV6_LABEL), "false");
	CHECK_STR(labels_get(labels_of_swarm(), SHORT_NAMES_LABEL), "inside");
	CHECK_STR(labels_get(labels_of_swarm(), ENCRYPTION_LABEL), "true");
	CHECK(!initial_labels_describe_unset(&fake.arena, labels_of_swarm()));
	api_fake_done(&fake);
}

TEST(an_update_adds_no_initial_label_that_the_swarm_has_never_had)
{
	api_fake_init(&fake);
	CHECK_STR(replace_labels(&(struct labels){ &(struct label){ "team", "a" }, 1 }), "");
	CHECK_INT(labels_of_swarm()->count, 1);
	api_fake_done(&fake);
}

TEST(init_keeps_a_given_value_and_adds_all_other_initial_labels)
{
	api_fake_init(&fake);
	const struct labels given = { &(struct label){ IPV6_LABEL, "false" }, 1 };
	const struct labels all = initial_labels_add(&fake.arena, given);

	CHECK_STR(labels_get(&all, IPV6_LABEL), "false");
	CHECK_STR(labels_get(&all, SHORT_NAMES_LABEL), "forward");
	CHECK(!initial_labels_describe_unset(&fake.arena, &all));
	api_fake_done(&fake);
}

/* The notice about these labels derives the name of each option from its label's name. */
TEST(each_initial_label_has_an_option_of_its_name)
{
	struct update {
		struct web_settings web;
	};
	static const struct option options[] = { WEB_SETTINGS_OPTIONS(struct update), {} };

	for (const struct label_setting *s = settings_table; s->name; s++) {
		const struct option *o = options;

		while (s->initial && o->name && strcmp(o->name, strchr(s->name, '.') + 1) != 0)
			o++;
		CHECK(o->name);
	}
}
