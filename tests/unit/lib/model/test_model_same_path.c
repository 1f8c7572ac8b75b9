/* Which paths mean the same file in a node's container and on its host. */
#include <string.h>

#include "applets/lib/model/same_path.h"
#include "unit.h"

enum { IMAGE = 1, DISK, OTHER_DISK };

/* Most folders of the host are mounted at their own path; /tank is the host's /opt/wiki. */
static const struct {
	const char *path;
	struct same_path_file file;
} files[] = {
	{ "/", { IMAGE, 1, NULL } },
	{ "/host", { DISK, 1, NULL } },
	{ "/host/", { DISK, 1, NULL } },
	{ "/host/opt", { DISK, 2, NULL } },
	{ "/host/opt/wiki", { DISK, 3, NULL } },
	{ "/tank", { DISK, 3, NULL } },
	{ "/host/srv", { DISK, 4, NULL } },
	{ "/srv", { DISK, 4, NULL } },
	{ "/host/srv/shop", { DISK, 5, NULL } },
	{ "/srv/shop", { DISK, 5, NULL } },
	{ "/host/srv/away", { DISK, 6, "/opt/wiki" } },
	{ "/srv/away", { DISK, 6, "/opt/wiki" } },
	{ "/host/srv/near", { DISK, 7, "../srv/./shop" } },
	{ "/srv/near", { DISK, 7, "../srv/./shop" } },
	{ "/host/srv/loop", { DISK, 8, "loop" } },
	{ "/srv/loop", { DISK, 8, "loop" } },
	{ "/host/srv/late", { OTHER_DISK, 9, NULL } },
	{ "/srv/late", { DISK, 9, NULL } },
	{ "/host/home", { DISK, 10, "/opt/wiki" } },
	{ "/home", { DISK, 3, NULL } },
};

static bool look_at_listed_file(struct arena *a, const char *path, struct same_path_file *out)
{
	(void)a;
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		if (strcmp(files[i].path, path) == 0) {
			*out = files[i].file;
			return true;
		}
	}
	return false;
}

static void check_path_verdict(bool has_host, const char *path, int err, const char *option)
{
	const char *named = "";
	struct arena a;

	arena_init(&a);
	const struct same_path_views views = { &a, look_at_listed_file, has_host };

	CHECK_INT(same_path_compare(&views, path, &named), err);
	CHECK_STR(named, option);
	arena_done(&a);
}

TEST(a_folder_that_is_mounted_at_its_own_path_is_the_hosts)
{
	check_path_verdict(true, "/srv/shop", 0, "");
	check_path_verdict(true, "/srv//shop/", 0, "");
}

TEST(a_missing_folder_is_the_hosts_if_it_would_be_created_there)
{
	check_path_verdict(true, "/srv/shop/data/new", 0, "");
	check_path_verdict(true, "/mnt/new/data", ERR_UNSUPPORTED, "-v /mnt/new:/mnt/new");
}

TEST(a_folder_without_a_mount_asks_for_the_folder_above)
{
	check_path_verdict(true, "/opt/wiki", ERR_UNSUPPORTED, "-v /opt:/opt");
	check_path_verdict(true, "/opt", ERR_UNSUPPORTED, "-v /opt:/opt");
	check_path_verdict(true, "/", ERR_UNSUPPORTED, "-v /:/");
}

TEST(a_folder_at_another_path_is_not_the_hosts)
{
	check_path_verdict(true, "/tank/data", ERR_UNSUPPORTED, "-v /tank:/tank");
	check_path_verdict(true, "/host/srv/shop/data", ERR_UNSUPPORTED, "-v /srv/shop:/srv/shop");
}

TEST(a_disk_that_only_the_host_has_mounted_is_noticed)
{
	check_path_verdict(true, "/srv/late/data", ERR_UNSUPPORTED, "-v /srv/late:/srv/late");
}

TEST(each_view_follows_its_own_links)
{
	check_path_verdict(true, "/home/data", 0, "");
	check_path_verdict(true, "/srv/near/data", 0, "");
	check_path_verdict(true, "/srv/away/data", ERR_UNSUPPORTED, "-v /opt/wiki:/opt/wiki");
}

TEST(a_loop_of_links_is_missing_in_both_views)
{
	check_path_verdict(true, "/srv/loop/data", 0, "");
}

TEST(without_the_hosts_root_only_a_path_without_a_mount_is_certain)
{
	check_path_verdict(false, "/srv/shop", ERR_AMBIGUOUS, "-v /:/host:ro");
	check_path_verdict(false, "/tank/data", ERR_AMBIGUOUS, "-v /:/host:ro");
	check_path_verdict(false, "/opt/wiki/data", ERR_UNSUPPORTED, "-v /opt/wiki:/opt/wiki");
}

TEST(the_hosts_file_is_found_behind_an_absolute_link)
{
	struct same_path_file file = { 0 };
	struct arena a;

	arena_init(&a);
	const struct same_path_views views = { &a, look_at_listed_file, true };

	CHECK(same_path_find_on_host(&views, "/srv/away", &file));
	CHECK_INT(file.inode, 3);
	CHECK(!same_path_find_on_host(&views, "/tank", &file));
	arena_done(&a);
}

TEST(a_refusal_below_the_hosts_root_names_the_path_to_use)
{
	struct errmsg msg = { "" };

	CHECK_INT(same_path_explain(ERR_UNSUPPORTED, "/host/srv/a/b", "-v /srv/a:/srv/a", &msg),
		  ERR_UNSUPPORTED);
	CHECK(strstr(msg.text, "with '-v /srv/a:/srv/a', and use /srv/a/b"));
}
