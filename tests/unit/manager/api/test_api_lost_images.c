/* What the leader concludes from the nodes' reports about their images. */
#include "api_fake.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/lib/model/session.h"
#include "unit.h"

TEST(a_report_of_images_counts_although_it_comes_before_its_node)
{
	const struct container_spec spec = {
		.image = "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
	};
	const struct session_images none = { { NULL, 0 } };
	struct pushed reports = { 0 };
	struct api_fake f;

	api_fake_init(&f);
	(void)pushed_report(&reports, NULL, &f.state, "node2", &none);
	api_fake_put(&f, OBJECT_NODE, "{\"ID\":\"node2\",\"Status\":{\"State\":\"ready\"}}");
	CHECK(!pushed_is_lost(&reports, &f.state, "service1", &spec)); /* node1 may have it */
	(void)pushed_report(&reports, NULL, &f.state, "node1", &none);
	CHECK(pushed_is_lost(&reports, &f.state, "service1", &spec));
	pushed_done(&reports);
	api_fake_done(&f);
}
