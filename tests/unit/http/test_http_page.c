#include "http/page.h"
#include <stdio.h>
#include "unit.h"

/* headers: lines of a request. */
static int check_page(const char *headers, struct errmsg *msg)
{
	static struct http_head head;
	char text[512];
	int n = snprintf(text, sizeof(text), "GET / HTTP/1.0\r\n%s\r\n", headers);

	if (http_parse_request((struct slice){ text, (size_t)n }, 0, &head) != n)
		return ERR_INVALID;
	return http_check_page(&head, msg);
}

TEST(programs_of_this_host_are_answered)
{
	static const char *const good[] = {
		"", "Host: localhost\r\n", "Host: LocalHost:2375\r\n", "Host: 127.0.0.1:2375\r\n",
		"Host: 127.8.9.1\r\n", "Host: [::1]:2375\r\n",
		"Host: 127.0.0.1:2375\r\nOrigin: http://127.0.0.1:2375\r\n",
	};

	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++)
		CHECK_INT(check_page(good[i], NULL), 0);
}

TEST(pages_of_others_are_refused)
{
	static const char *const bad[] = {
		"Host: a.example\r\n", "Host: a.example:2375\r\n", "Host: 192.0.2.1\r\n",
		"Host: 127.0.0.1.a.example\r\n", "Host: localhost.a.example\r\n", "Host: [::2]\r\n",
		"Host: 127.1\r\n", "Host: 2130706433\r\n", "Host: :2375\r\n",
		"Host: localhost\r\nOrigin: https://a.example\r\n",
		"Host: localhost\r\nOrigin: null\r\n", "Host: localhost\r\nOrigin:\r\n",
		"Origin: http://\r\n",
		/* Another server of this host, such as a container's published port. */
		"Host: localhost:2375\r\nOrigin: http://localhost:8080\r\n",
		"Host: localhost\r\nOrigin: http://localhost\r\nOrigin: http://a.example\r\n",
	};
	struct errmsg msg;

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		msg.text[0] = '\0';
		CHECK_INT(check_page(bad[i], &msg), ERR_DENIED);
		CHECK(msg.text[0] != '\0');
	}
}
