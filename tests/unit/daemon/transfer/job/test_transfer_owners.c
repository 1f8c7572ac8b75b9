/* The owners of files under userns-remap. */
#include "applets/daemon/transfer/job/owners.h"
#include "unit.h"

static const char subids[] =
	"other:100000:65536\n#me:1000:9\nme:1000:1\n\nme:x\nme:200000:65535\r\n";

static struct owners split_owners(void)
{
	struct owners o = { 0 };

	owners_parse(slice_of(subids), 1000, o.ranges[OWNERS_USER]);
	owners_parse(SLICE(""), 300000, o.ranges[OWNERS_GROUP]);
	return o;
}

TEST(a_containers_owners_follow_the_ranges_of_the_engines_user)
{
	const struct owners o = split_owners();

	CHECK_INT(owners_map(&o, OWNERS_TO_HOST, OWNERS_USER, 0), 1000);
	CHECK_INT(owners_map(&o, OWNERS_TO_HOST, OWNERS_USER, 70), 200069);
	CHECK_INT(owners_map(&o, OWNERS_TO_HOST, OWNERS_GROUP, 70), 300070);
	/* As in an archive of an earlier release. */
	CHECK_INT(owners_map(&o, OWNERS_TO_HOST, OWNERS_USER, 200069), 200069);
}

TEST(all_owners_of_a_host_return_unchanged)
{
	const struct owners o = split_owners(), plain = owners_read(NULL);
	uint32_t wrong = 0;

	for (uint32_t id = 0; id < 400000; id++) {
		const uint32_t sent = owners_map(&o, OWNERS_FROM_HOST, OWNERS_USER, id);

		wrong += owners_map(&o, OWNERS_TO_HOST, OWNERS_USER, sent) != id;
		wrong += owners_map(&plain, OWNERS_FROM_HOST, OWNERS_USER, id) != id;
		wrong += owners_map(&plain, OWNERS_TO_HOST, OWNERS_USER, id) != id;
	}
	CHECK_INT(wrong, 0);
}

TEST(a_cut_list_of_owners_keeps_the_containers_root)
{
	for (size_t n = 0; n < sizeof(subids); n++) {
		struct owners o = { 0 };

		owners_parse((struct slice){ unit_guard(subids, n), n }, 1000, o.ranges[0]);
		CHECK_INT(owners_map(&o, OWNERS_TO_HOST, OWNERS_USER, 0), 1000);
	}
}

TEST(the_owners_in_acls_and_capabilities_are_translated)
{
	const struct owners o = split_owners();
	char acl[] = "\2\0\0\0\1\0\6\0\0\0\0\0\2\0\6\0\0\0\0\0\10\0\6\0\0\0\0\0";
	char capability[24] = { [20] = '\xe8', 3 };

	owners_map_attribute(&o, OWNERS_TO_HOST, "user.note", acl, sizeof(acl));
	CHECK_INT(acl[16], 0);
	owners_map_attribute(&o, OWNERS_TO_HOST, "system.posix_acl_access", acl, sizeof(acl));
	CHECK(memcmp(acl, "\2\0\0\0\1\0\6\0\0\0\0\0\2\0\6\0\xe8\3\0\0\10\0\6\0\xe0\x93\4\0",
		     sizeof(acl)) == 0);
	owners_map_attribute(&o, OWNERS_FROM_HOST, "security.capability", capability, 24);
	CHECK(!capability[20] && !capability[21]);
}
