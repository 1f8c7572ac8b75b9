/* Data folders that an earlier version made: tests/golden/folder/README.md says how. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "applets/daemon/store/identity.h"
#include "applets/manager/state/state.h"
#include "place.h"
#include "unit.h"

#define FIXTURES "tests/golden/folder/"

static void check_service_and_pairs(const struct place *n, uint64_t pairs)
{
	const struct state *state = manager_state(n->manager);
	const struct pair *pair = pairs_find(&state->kv.pairs, SLICE("color"));

	CHECK(state_find_name(state, OBJECT_SERVICE, "web") != NULL);
	CHECK(pair && slice_is(pair_value(pair), "red"));
	CHECK_INT(state->kv.pairs.count, pairs);
}

/* Opens the folder, writes to it, and opens it again. */
static void open_folder(const char *fixture, const char *unlock)
{
	static struct identity identity;
	static struct place n;

	place_copy(&n, fixture);
	place_open(&n, RAFT_JOIN, unlock);
	CHECK(!unit_failed());
	CHECK_INT(identity_load(&identity, &n.dir, NULL), 0);
	identity_done(&identity);
	place_start(&n);
	check_service_and_pairs(&n, 1);
	place_put(&n, "/v1/kv/size");
	place_stop(&n);

	place_open(&n, RAFT_JOIN, unlock);
	place_start(&n);
	check_service_and_pairs(&n, 2);
	place_end(&n);
}

TEST(a_data_folder_of_the_version_before_opens)
{
	open_folder("folder/2026-12-17", NULL);
}

TEST(a_locked_data_folder_of_the_version_before_opens)
{
	char key[128] = "";
	size_t n = 0;
	char *text = scratch_read(FIXTURES "2026-12-17-locked/unlock-key", &n);

	CHECK(text != NULL);
	snprintf(key, sizeof(key), "%.*s", (int)strcspn(text, "\n"), text);
	free(text);
	open_folder("folder/2026-12-17-locked", key);
}
