/* Tests applets/stack/compose/data/own_checkout.c. The scenario compose_own_checkout has the
 * commands. */
#include "applets/stack/compose/data/own_checkout.h"
#include "unit.h"

static const struct project_checkout first = { "laptop", "/home/me/all/shop", "git.example/me/all",
					       "/shop" };

static struct project_record make_record(struct arena *a)
{
	struct project_record r = { .computer = first.computer,
				    .checkout = first.folder,
				    .remote = first.remote };

	r.checkouts = own_checkout_add(a, &(struct project_record){}, &first);
	return r;
}

static int judge_clone(struct arena *a, const struct project_record *r, const char *url,
		       const char *subfolder)
{
	const struct project_checkout clone = { "ci", "/builds/1",
						checkout_name_remote(a, slice_of(url)), subfolder };

	return (int)own_checkout_judge(a, r, &clone);
}

TEST(a_clone_belongs_to_the_project_in_each_spelling_of_its_origin)
{
	struct arena a;

	arena_init(&a);
	const struct project_record r = make_record(&a);

	CHECK_INT(judge_clone(&a, &r, "https://ci:token@git.example/me/all.git", "/shop"),
		  CHECKOUT_BELONGS);
	CHECK_INT(judge_clone(&a, &r, "git@git.example:Me/All", "/shop"), CHECKOUT_BELONGS);
	CHECK_INT(judge_clone(&a, &r, "ssh://git@git.example:2222/me/all/", "/shop"),
		  CHECKOUT_BELONGS);
	CHECK_INT(judge_clone(&a, &r, "git@git.example:you/all", "/shop"),
		  CHECKOUT_OF_OTHER_ORIGIN);
	arena_done(&a);
}

TEST(a_hosting_services_address_for_ssh_is_the_same_origin)
{
	const struct project_record azure = { .remote = "dev.azure.com/team/all/_git/shop" };
	const struct project_record github = { .remote = "github.com/team/shop" };
	struct arena a;

	arena_init(&a);
	CHECK_INT(judge_clone(&a, &azure, "git@ssh.dev.azure.com:v3/team/all/shop", ""),
		  CHECKOUT_BELONGS);
	CHECK_INT(judge_clone(&a, &azure, "git@ssh.dev.azure.com:v3/team/all/blog", ""),
		  CHECKOUT_OF_OTHER_ORIGIN);
	CHECK_INT(judge_clone(&a, &github, "ssh://git@ssh.github.com:443/team/shop.git", ""),
		  CHECKOUT_BELONGS);
	CHECK_INT(judge_clone(&a, &github, "https://github.com/team/shop/more", ""),
		  CHECKOUT_OF_OTHER_ORIGIN);
	arena_done(&a);
}

TEST(another_folder_of_the_same_repository_does_not_belong_to_the_project)
{
	struct arena a;

	arena_init(&a);
	const struct project_record r = make_record(&a);

	CHECK_INT(judge_clone(&a, &r, "https://git.example/me/all", "/blog"), CHECKOUT_UNLISTED);
	arena_done(&a);
}

TEST(a_record_without_a_list_of_checkouts_knows_that_of_its_last_up)
{
	struct arena a;

	arena_init(&a);
	struct project_record r = make_record(&a);
	const struct project_checkout other = { .computer = "laptop2", .folder = first.folder };

	r.checkouts.count = 0;
	CHECK_INT(judge_clone(&a, &r, "https://git.example/me/all", "/shop"), CHECKOUT_BELONGS);
	CHECK_INT(own_checkout_judge(&a, &r, &other), CHECKOUT_UNLISTED);
	r.checkouts = own_checkout_add(&a, &r, &other);
	r.computer = other.computer;
	CHECK_INT(own_checkout_judge(&a, &r, &first), CHECKOUT_BELONGS);
	CHECK_INT(own_checkout_judge(&a, &(struct project_record){}, &other), CHECKOUT_BELONGS);
	arena_done(&a);
}

TEST(the_folders_of_ci_jobs_displace_no_other_checkout)
{
	const struct project_checkout server = { .computer = "h1", .folder = "/srv/shop" };
	struct project_record r = {};
	struct arena a;

	arena_init(&a);
	r.checkouts = own_checkout_add(&a, &r, &server);
	for (int i = 0; i < 2 * PROJECTS_CHECKOUTS_MAX; i++) {
		struct project_checkout job = first;

		job.folder = arena_printf(&a, "/builds/%d", i);
		r.checkouts = own_checkout_add(&a, &r, &job);
	}
	CHECK_INT(r.checkouts.count, PROJECTS_CHECKOUTS_MAX);
	CHECK_INT(own_checkout_judge(&a, &r, &server), CHECKOUT_BELONGS);
	arena_done(&a);
}
