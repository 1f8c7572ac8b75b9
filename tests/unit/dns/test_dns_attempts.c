/* Which outside DNS server receives a query, and when. */
#include <stdio.h>
#include <string.h>
#include "applets/dns/attempts.h"
#include "unit.h"

#define ONE_SERVER  "nameserver 192.0.2.1\n"
#define TWO_SERVERS ONE_SERVER "nameserver 192.0.2.2\n"

static struct forward servers;
static struct attempts question;
static uint64_t asked_ms, now_ms;

static void begin_question(void)
{
	memset(&question, 0, sizeof(question));
	asked_ms = ++now_ms;
}

static void begin_with_servers(const char *text)
{
	memset(&servers, 0, sizeof(servers));
	forward_read_servers(&servers, slice_of(text));
	begin_question();
}

/* Returns what happens until the question has that age, as "MS:ACTION" with the server. */
static const char *run_until_age(uint64_t age_ms)
{
	static const char *const words[] = { "ask", "repeat", "watch", "", "end" };
	static char text[512];
	size_t n = 0;

	*text = '\0';
	for (;;) {
		const struct attempts_order o = attempts_step(&question, &servers, now_ms);

		if (o.action == ATTEMPTS_WAIT && o.until_ms > asked_ms + age_ms) {
			now_ms = asked_ms + age_ms;
			return text;
		}
		if (o.action == ATTEMPTS_WAIT)
			now_ms = o.until_ms;
		else
			n += (size_t)snprintf(text + n, sizeof(text) - n, "%ju:%s%u ",
					      now_ms - asked_ms, words[o.action], o.server);
		if (o.action == ATTEMPTS_GIVE_UP)
			return text;
	}
}

static void begin_with_silent_server(void)
{
	begin_with_servers(TWO_SERVERS);
	run_until_age(5000);
	begin_question();
}

TEST(a_dns_answer_is_awaited_as_long_as_glibc_does)
{
	begin_with_servers(ONE_SERVER);
	CHECK_STR(run_until_age(60000),
		  "0:ask0 1000:repeat0 3000:repeat0 4800:watch0 7000:repeat0 9800:end0 ");
}

TEST(a_name_without_an_answer_does_not_shorten_its_dns_servers_turn)
{
	begin_with_servers(TWO_SERVERS);
	CHECK_STR(run_until_age(1001), "0:ask0 1000:repeat0 ");
	attempts_heard(&servers, 0, now_ms); /* the probe */
	CHECK_STR(run_until_age(5000), "3000:repeat0 4800:ask1 ");
	begin_question();
	CHECK_STR(run_until_age(4700), "0:ask0 1000:repeat0 3000:repeat0 ");
}

TEST(a_silent_dns_server_has_only_a_head_start_until_it_replies)
{
	begin_with_silent_server();
	CHECK(!forward_read_servers(&servers, SLICE(TWO_SERVERS)));
	CHECK_STR(run_until_age(500), "0:ask0 100:watch0 100:ask1 ");
	attempts_heard(&servers, 0, now_ms);
	begin_question();
	CHECK_STR(run_until_age(500), "0:ask0 ");
}

TEST(a_new_dns_server_does_not_inherit_silence)
{
	begin_with_silent_server();
	CHECK(forward_read_servers(&servers, SLICE("nameserver 192.0.2.3\n" TWO_SERVERS)));
	CHECK_STR(run_until_age(500), "0:ask0 ");
}

TEST(a_silent_dns_server_does_not_hold_back_an_error)
{
	begin_with_silent_server();
	run_until_age(110);
	attempts_failed(&question, 1);
	CHECK_STR(run_until_age(120), "110:ask1 ");
	attempts_failed(&question, 1);
	CHECK_STR(run_until_age(60000), "120:end0 ");
}

TEST(the_timeout_of_resolv_conf_ends_a_dns_servers_turn)
{
	begin_with_servers(TWO_SERVERS TWO_SERVERS "options ndots:2\ttimeout:1 edns0\n");
	CHECK_STR(run_until_age(900), "0:ask0 200:repeat0 600:repeat0 800:watch0 800:ask1 ");
	begin_with_servers(TWO_SERVERS "options timeout:99 timeout:x timeout:");
	CHECK(strstr(run_until_age(30000), " 29800:ask1 "));
}

TEST(a_later_dns_servers_answer_is_cached_only_briefly_during_silence)
{
	const struct dns_reply found = { .ttl = 60 }, missing = { .ttl = 60, .code = DNS_NO_NAME };

	begin_with_silent_server();
	CHECK_INT(attempts_ttl_s(&servers, 1, &found), 2);
	CHECK_INT(attempts_ttl_s(&servers, 1, &missing), 0);
	attempts_heard(&servers, 0, now_ms);
	CHECK_INT(attempts_ttl_s(&servers, 1, &found), 0);
	CHECK_INT(attempts_ttl_s(&servers, 0, &missing), 60);
}
