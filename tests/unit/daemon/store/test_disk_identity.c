/* The seeds of the tunnel's key in a node's identity. */
#include <string.h>
#include "applets/daemon/store/identity.h"
#include "scratch.h"
#include "unit.h"

static void found_identity(struct identity *t)
{
	CHECK_INT(identity_found(t, "node", "swarm", 1700000000, NULL), 0);
}

static bool is_same_seed(const struct seal_key *a, const struct seal_key *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

TEST(only_the_end_of_a_rotation_gives_the_tunnel_a_new_seed)
{
	struct identity first, second, renewed;

	found_identity(&first);
	found_identity(&second);
	identity_inherit(&second, &first);
	CHECK(!is_same_seed(&second.tunnel_seed, &first.tunnel_seed));
	CHECK(is_same_seed(&second.former_tunnel_seed, &first.tunnel_seed));
	found_identity(&renewed);
	/* A new issuer has renewed the node's certificate, while the rotation of the root is still
	 * in progress. */
	renewed.roots = slice_of(arena_printf(&renewed.arena, "%.*s%.*s", SLICE_ARGS(second.roots),
					      SLICE_ARGS(renewed.roots)));
	identity_inherit(&renewed, &second);
	CHECK(is_same_seed(&renewed.tunnel_seed, &second.tunnel_seed));
	CHECK(is_same_seed(&renewed.former_tunnel_seed, &first.tunnel_seed));
	identity_done(&first);
	identity_done(&second);
	identity_done(&renewed);
}

TEST(the_file_keeps_the_seeds_and_a_text_without_them_gives_the_first_seed)
{
	struct identity made, read;
	char path[SCRATCH_PATH];
	struct datadir dir;
	struct buf text;

	found_identity(&made);
	const struct seal_key derived = made.tunnel_seed;

	made.tunnel_seed = (struct seal_key){ { 1 } };
	made.former_tunnel_seed = (struct seal_key){ { 2 } };
	scratch_make(path);
	CHECK_INT(datadir_open(&dir, path, NULL), 0);
	CHECK_INT(identity_save(&made, &dir, NULL), 0);
	CHECK_INT(identity_load(&read, &dir, NULL), 0);
	datadir_close(&dir);
	scratch_remove(path);
	CHECK(is_same_seed(&read.tunnel_seed, &made.tunnel_seed));
	CHECK(is_same_seed(&read.former_tunnel_seed, &made.former_tunnel_seed));
	identity_done(&read);
	buf_init(&text, TRUST_TEXT_MAX);
	identity_build(&made, &text); /* as in the file of 0.7 */
	CHECK_INT(identity_parse(&read, buf_slice(&text)), 0);
	CHECK(is_same_seed(&read.tunnel_seed, &derived));
	identity_done(&read);
	identity_done(&made);
	buf_done(&text);
}
