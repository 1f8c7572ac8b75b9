/* The fields that 0.8 added to the state must have the values that fill_level_7 of
 * tests/lab/fill.sh gave them. */
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/initial_labels.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/volume.h"
#include "applets/manager/backups/repository.h"
#include "applets/manager/state/state.h"
#include "golden.h"
#include "unit.h"

static struct arena arena;
static struct state state;

static void end_radio_test(void)
{
	state_done(&state);
	arena_done(&arena);
}

static void begin_radio_test(void)
{
	arena_init(&arena);
	state_init(&state);
	unit_after_test(end_radio_test);
	CHECK_INT(state_load(&state, golden_read("d94d3e7d/manager.state"), nullptr), 0);
	CHECK_INT(state_level(&state), 7);
}

TEST(a_released_swarm_encrypts_and_lacks_no_label)
{
	begin_radio_test();
	CHECK(!unit_failed());
	const struct cluster *cluster = state_cluster(&state);
	const struct network *shop = state_find_name(&state, OBJECT_NETWORK, "shop");

	CHECK(encryption_is_on(cluster));
	CHECK(shop && shop->is_made_for_tunnel);
	CHECK_INT(settings_of_swarm(&cluster->spec).notify_format, NOTIFY_GOTIFY);
	CHECK(!initial_labels_describe_unset(&arena, &cluster->spec.labels));
}

TEST(released_services_are_confined_and_have_their_settings)
{
	begin_radio_test();
	const struct service *player = state_find_name(&state, OBJECT_SERVICE, "radio_player");
	const struct service *tuner = state_find_name(&state, OBJECT_SERVICE, "radio_tuner");

	CHECK(player && player->is_confined && player->endpoint.ports.count == 1);
	CHECK_INT(LIST_AT(&player->endpoint.ports, struct port_config, 0)->host_family, IP_ONLY_V4);
	CHECK_STR(settings_of_service(&player->spec).copy_exclude, "/buffer");
	CHECK(tuner);
	CHECK_STR(
		labels_get(&tuner->spec.task_template.container_spec->labels, RESTART_NEVER_LABEL),
		"true");
}

TEST(a_released_project_has_its_move_and_its_volume_knows_its_stack)
{
	begin_radio_test();
	const struct project_record *radio = state_project(&state, "radio");
	const struct volume *songs = state_volume(&state, "radio_songs");

	CHECK(radio && radio->move);
	CHECK_STR(radio->move->to, state_node_named(&state, "h1")->meta.id);
	CHECK(songs && strings_have(&songs->stacks, "radio"));
}

TEST(a_released_run_of_the_backups_has_its_stacks_secrets)
{
	begin_radio_test();
	const struct repository *saved = repository_find(&state, "stack-radio");

	CHECK(saved && saved->runs.count > 0);
	CHECK_INT(LIST_AT(&saved->runs, struct offsite_run, 0)->secrets.count, 1);
}
