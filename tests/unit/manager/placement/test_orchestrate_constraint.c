/* Placement constraints and the nodes that match them. */
#include "applets/manager/placement/constraint.h"
#include "control_fixture.h"
#include "unit.h"

static const struct node *a_node(void)
{
	static struct label labels[] = { { "disk", "SSD" }, { "zone", "a" } };
	static struct node n = { .meta.id = "n1" };

	n.spec.labels = (struct labels){ labels, 2 };
	n.spec.role = ROLE_MANAGER;
	n.description.hostname = "Host-1";
	n.description.platform = (struct platform){ "x86_64", "linux" };
	n.description.engine.labels = (struct labels){ labels, 1 };
	n.status.addr = "192.0.2.7";
	return &n;
}

static int matches_placement(const struct placement *p)
{
	struct world *w = world_new(1);
	int yes;

	world_put_node(w, a_node());
	yes = constraints_match(&w->state, p, state_node(&w->state, "n1"));
	world_free(w);
	return yes;
}

static int fits_constraint(const char *text)
{
	return matches_placement(&(struct placement){ .constraints = { &text, 1 } });
}

TEST(keys)
{
	CHECK(fits_constraint("node.id==n1") && !fits_constraint("node.id!=n1") &&
	      !fits_constraint("node.id==n"));
	CHECK(fits_constraint("node.hostname==host-1") &&
	      fits_constraint("NODE.HOSTNAME == HOST-1"));
	CHECK(fits_constraint("node.role==manager") && !fits_constraint("node.role==worker") &&
	      fits_constraint("node.role!=worker"));
	CHECK(fits_constraint("node.platform.os==linux") &&
	      !fits_constraint("node.platform.os==windows"));
	CHECK(fits_constraint("node.platform.arch==amd64") &&
	      fits_constraint("node.platform.arch==x86_64"));
	CHECK(!fits_constraint("node.platform.arch==aarch64") &&
	      fits_constraint("node.platform.arch!=arm64"));
	CHECK(fits_constraint("node.labels.disk==ssd") &&
	      !fits_constraint("node.labels.disk!=ssd"));
	CHECK(!fits_constraint("node.labels.none==x") && fits_constraint("node.labels.none!=x"));
	CHECK(fits_constraint("engine.labels.disk==ssd") &&
	      !fits_constraint("engine.labels.zone==a"));
	CHECK(!fits_constraint("node.colour==red") && !fits_constraint("node.colour!=red"));
	CHECK(!fits_constraint("no operator"));
}

TEST(addresses_and_prefixes)
{
	CHECK(fits_constraint("node.ip==192.0.2.7") && !fits_constraint("node.ip==192.0.2.8"));
	CHECK(fits_constraint("node.ip==192.0.2.0/24") && fits_constraint("node.ip==0.0.0.0/0"));
	CHECK(!fits_constraint("node.ip==192.0.3.0/24") &&
	      fits_constraint("node.ip!=192.0.3.0/24"));
	CHECK(!fits_constraint("node.ip==192.0.2.0/33") && !fits_constraint("node.ip==here"));
}

/* Tasks contain their environment, maybe with passwords. */
TEST(a_node_that_claims_anothers_name_or_address_gets_none_of_its_tasks)
{
	static const char *const texts[] = { "node.hostname==host-1", "node.ip==192.0.2.7",
					     "node.hostname!=host-1", "node.ip==192.0.2.0/24" };
	struct world *w = world_new(1);
	struct node other = *a_node();

	world_put_node(w, a_node());
	world_pass(w, 1);
	other.meta.id = "a1";	/* sorts before the first node */
	other.description.hostname = "HOST-1";
	world_put_node(w, &other);
	for (int i = 0; i < 4; i++) {
		struct placement p = { .constraints = { (const char **)(uintptr_t)&texts[i], 1 } };

		CHECK_INT(constraints_match(&w->state, &p, state_node(&w->state, "n1")), i != 2);
		CHECK_INT(constraints_match(&w->state, &p, state_node(&w->state, "a1")), i == 3);
	}
	world_node_remove(w, "n1");
	for (int i = 0; i < 2; i++) {
		struct placement p = { .constraints = { (const char **)(uintptr_t)&texts[i], 1 } };

		CHECK(constraints_match(&w->state, &p, state_node(&w->state, "a1")));
	}
	world_free(w);
}

TEST(all_must_match)
{
	const char *both[] = { "node.role==manager", "node.labels.zone==b" };
	struct placement p = { .constraints = { both, 2 } };

	CHECK(!matches_placement(&p));
	both[1] = "node.labels.zone==a";
	CHECK(matches_placement(&p));
	CHECK(matches_placement(NULL));
}

TEST(platforms)
{
	struct platform list[] = { { "arm64", "linux" }, { "amd64", NULL } };
	struct placement p = { .platforms = { list, 2 } };

	CHECK(platforms_match(&p, a_node()));
	list[1].os = "windows";
	CHECK(!platforms_match(&p, a_node()));
	p.platforms.count = 0;
	CHECK(platforms_match(&p, a_node()) && platforms_match(NULL, a_node()));
}

TEST(an_image_for_386_fits_an_i686_node)
{
	struct platform image = { "386", "linux" };
	struct placement placement = { .platforms = { &image, 1 } };
	struct node n = { .description.platform = { "i686", "linux" } };

	CHECK(platforms_match(&placement, &n) && !platforms_match(&placement, a_node()));
}
