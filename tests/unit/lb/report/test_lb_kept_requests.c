/* Which requests lb keeps, what their lines say, and how a flood is limited. */
#include "applets/lb/report/kept_requests.h"
#include "applets/lib/routes/request_log.h"
#include "base/timefmt.h"
#include "golden.h"
#include "unit.h"

#define SERVICE "aaaaaaaaaaaaaaaaaaaaaaaaa"
#define WALL_NS (INT64_C(1800000000) * SECOND_NS + 123456789)

enum { START_MS = 1000000, HOUR_MS = 3600000 };

static struct lb_router router;
static struct lb_member *member;
static struct http_message request;
static struct origin from;
static struct buf out;

static void end_kept_test(void)
{
	router_done(&router);
	message_done(&request);
	buf_done(&out);
}

static void begin_kept_test(const char *route_text, struct slice target, struct slice agent)
{
	struct lb_route *route;

	router_init(&router);
	message_init(&request);
	buf_init(&out, KEPT_WAITING_MAX);
	unit_after_test(end_kept_test);
	CHECK_INT(route_parse(route_text, &route, nullptr), 0);
	router_add(&router, SERVICE, route);
	router_settle(&router);
	member = map_first(&router.members)->value;
	origin_set(&from, 0, ip_of_v4(0xc0000209), 0);
	message_set_part(&request, HTTP_METHOD, SLICE("GET"));
	message_set_part(&request, HTTP_AUTHORITY, SLICE("shop.test"));
	message_set_part(&request, HTTP_TARGET, target);
	message_add(&request, SLICE("User-Agent"), agent);
}

static void begin_plain_test(const char *route_text)
{
	begin_kept_test(route_text, SLICE("/cart?token=secret"), SLICE("curl/8"));
}

static bool keep_request(int status, uint64_t response_ms, uint64_t now_ms)
{
	const struct lb_access a = { &from,
				     &request,
				     request.parts[HTTP_AUTHORITY],
				     request.parts[HTTP_TARGET],
				     .id = "id1",
				     .route = "web",
				     .status = status,
				     .tries = 1,
				     .duration_ms = response_ms,
				     .response_ms = response_ms,
				     .wall_ns = WALL_NS };

	return kept_requests_add(member, &a, now_ms, &out);
}

TEST(only_failed_and_slow_requests_are_notable)
{
	CHECK(!kept_requests_is_notable(&route_default,
					&(struct lb_access){ .status = 404, .response_ms = 1000 }));
	CHECK(!kept_requests_is_notable(
		&route_default, &(struct lb_access){ .status = 101, .duration_ms = HOUR_MS }));
	CHECK(!kept_requests_is_notable(
		&route_default, &(struct lb_access){ .status = 499, .reason = LB_CLIENT_GONE }));
	CHECK(kept_requests_is_notable(&route_default,
				       &(struct lb_access){ .status = 200, .response_ms = 1001 }));
	CHECK(kept_requests_is_notable(&route_default, &(struct lb_access){ .status = 500 }));
	CHECK(kept_requests_is_notable(
		&route_default, &(struct lb_access){ .status = 200, .reason = LB_BACKEND_GONE }));
	CHECK(kept_requests_is_notable(&route_default,
				       &(struct lb_access){ .reason = LB_NO_BACKEND })); /* TCP */
}

TEST(a_route_can_change_what_is_slow)
{
	begin_plain_test("name=web\nport=80\nslow-request=30s\n");
	CHECK(!kept_requests_is_notable(member->route,
					&(struct lb_access){ .response_ms = 30000 }));
	CHECK(kept_requests_is_notable(member->route, &(struct lb_access){ .response_ms = 30001 }));
}

TEST(the_spool_has_its_golden_lines_without_a_query)
{
	begin_plain_test("name=web\nport=80\n");
	CHECK(keep_request(502, 3, START_MS) && keep_request(200, 2500, START_MS));
	member->log.dropped = 7;
	CHECK(!kept_requests_tell_dropped(&router, START_MS, WALL_NS, &out));
	CHECK(!strstr(buf_str(&out), "secret"));
	golden_check("level-8/requests.spool", buf_slice(&out));
}

TEST(access_log_keeps_an_ordinary_request_with_its_query)
{
	begin_plain_test("name=web\nport=80\naccess-log=common\n");
	CHECK(keep_request(200, 3, START_MS));
	CHECK(slice_has_prefix(buf_slice(&out), SERVICE " 1 {"));
	CHECK(strstr(buf_str(&out), "\"/cart?token=secret\""));
}

TEST(hostile_and_long_texts_give_one_valid_line)
{
	static char text[MESSAGE_HEAD_MAX / 2];
	struct spooled_request line;

	memset(text, '\233', sizeof(text));
	memcpy(text, "/\033[2J\"\\\t", sizeof("/\033[2J\"\\\t") - 1);
	begin_kept_test("name=web\nport=80\n", (struct slice){ text, sizeof(text) },
			(struct slice){ text, sizeof(text) });
	CHECK(keep_request(500, 0, START_MS));
	CHECK(request_log_parse_spooled(slice_trim(buf_slice(&out)), &line));
	CHECK(strstr(buf_str(&out), "\"agent\":\"/%1B[2J%22%5C%09%9B"));
	CHECK(out.len < REQUEST_LOG_ENTRY_MAX / 2);
}

TEST(an_hour_of_errors_is_limited_and_each_one_is_kept_or_counted)
{
	uint64_t kept = 0, told = 0;

	begin_plain_test("name=web\nport=80\n");
	for (uint64_t ms = START_MS; ms < START_MS + HOUR_MS; ms += 10) {
		const uint64_t dropped = member->log.dropped;

		kept_requests_tell_dropped(&router, ms, WALL_NS, &out);
		told += out.len ? dropped : 0;
		kept += keep_request(503, 0, ms);
		buf_reset(&out);
	}
	CHECK_INT(kept, KEPT_NOTABLE_BURST + (HOUR_MS / KEPT_NOTABLE_EVERY_MS) - 1);
	CHECK_INT(kept + told + member->log.dropped, HOUR_MS / 10);
	CHECK(member->log.dropped <= KEPT_TELL_MS / 10);
}

TEST(a_flood_of_slow_requests_hides_no_error)
{
	begin_plain_test("name=web\nport=80\n");
	for (int i = 0; i < KEPT_NOTABLE_BURST; i++)
		CHECK(keep_request(200, 9000, START_MS));
	CHECK(!keep_request(200, 9000, START_MS));
	CHECK(keep_request(500, 0, START_MS));
}

TEST(ordinary_requests_leave_room_for_errors_while_the_spool_is_full)
{
	begin_plain_test("name=web\nport=80\naccess-log=json\n");
	while (keep_request(200, 0, START_MS))
		;
	CHECK(out.len <= KEPT_WAITING_MAX / 2);
	CHECK(keep_request(500, 0, START_MS) && !out.failed);
}

TEST(the_histogram_is_cumulative_and_includes_its_bounds)
{
	begin_plain_test("name=web\nport=80\n");
	latency_observe(&member->latency, 5);
	latency_observe(&member->latency, 2500);
	latency_observe(&member->latency, 30001);
	report_metrics(&router, &(struct lb_totals){}, &out);
	CHECK(strstr(buf_str(&out), "# TYPE swarmbox_lb_response_seconds histogram\n"));
	CHECK(strstr(buf_str(&out), "_bucket{route=\"web\",le=\"0.005\"} 1\n"));
	CHECK(strstr(buf_str(&out), "_bucket{route=\"web\",le=\"2.5\"} 2\n"));
	CHECK(strstr(buf_str(&out), "le=\"+Inf\"} 3\n"
				    "swarmbox_lb_response_seconds_sum{route=\"web\"} 32.506\n"
				    "swarmbox_lb_response_seconds_count{route=\"web\"} 3\n"));
}

TEST(each_time_has_three_decimals)
{
	begin_plain_test("name=web\n");
	request_log_begin_entry(WALL_NS / SECOND_NS * SECOND_NS, &out);
	request_log_begin_entry((WALL_NS / SECOND_NS * SECOND_NS) + (50 * MS_NS), &out);
	CHECK_STR(buf_str(&out), "{\"time\":\"2027-01-15T08:00:00.000Z\""
				 "{\"time\":\"2027-01-15T08:00:00.050Z\"");
}
