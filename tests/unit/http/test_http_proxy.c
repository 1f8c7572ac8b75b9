/* Which proxy a URL gets. */
#include <stdio.h>
#include <string.h>

#include "http/proxy.h"
#include "unit.h"

static const char *const *variables;

static const char *find_proxy_variable(const char *name)
{
	for (const char *const *v = variables; *v; v += 2)
		if (strcmp(v[0], name) == 0)
			return v[1];
	return NULL;
}

/* Returns "NAME PORT HEADERS", "direct", or the error's message. */
static const char *choose_way(const char *url, const char *const *set)
{
	static struct errmsg text;
	struct proxy_url to;
	struct proxy p;
	struct arena a;

	variables = set;
	arena_init(&a);
	if (proxy_split_url(&a, url, &to, &text) == 0 &&
	    proxy_choose(&a, &to, find_proxy_variable, &p, &text) == 0)
		(void)snprintf(text.text, sizeof(text.text), p.name ? "%s %u %s" : "%s",
			       p.name ? p.name : "direct", p.port, p.headers);
	arena_done(&a);
	return text.text;
}

#define WAY(url, ...) choose_way(url, (const char *const[]){ __VA_ARGS__, NULL })

TEST(each_scheme_has_its_proxy_variable_in_either_case)
{
	CHECK_STR(WAY("https://a.example", "HTTPS_PROXY", "http://p:3128/"), "p 3128 ");
	CHECK_STR(WAY("https://a.example", "HTTPS_PROXY", "", "https_proxy", " p\n"), "p 80 ");
	CHECK_STR(WAY("https://a.example", "HTTPS_PROXY", "p:1", "https_proxy", "q:2"), "p 1 ");
	CHECK_STR(WAY("https://a.example", "HTTP_PROXY", "p"), "direct");
	CHECK_STR(WAY("http://a.example", "HTTPS_PROXY", "p"), "direct");
	CHECK_STR(WAY("http://a.example", "http_proxy", "HTTP://[fd00::1]:8"), "fd00::1 8 ");
	CHECK_STR(WAY("https://a.example", "HTTPS_PROXY", "p", "no_proxy", "example"), "direct");
}

TEST(a_proxy_login_is_decoded_into_its_header)
{
	CHECK_STR(WAY("https://a", "HTTPS_PROXY", "http://Aladdin:open%20sesame@p:1"),
		  "p 1 Proxy-Authorization: Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==\r\n");
	CHECK_STR(WAY("https://a", "HTTPS_PROXY", "a:b@c/d@p:1"),
		  "p 1 Proxy-Authorization: Basic YTpiQGMvZA==\r\n");
	CHECK_STR(WAY("https://a", "HTTPS_PROXY", "a@p:1"),
		  "p 1 Proxy-Authorization: Basic YTo=\r\n");
}

TEST(a_wrong_proxy_is_named_without_its_password)
{
	static const char *const wrong[] = {
		"socks5://u:secret@p:1", "https://u:secret@p", "http://u:secret%@p",
		"u:secret@p:0",		 "u:secret@",	       "u:secret",
		"u:secret@p\r\nX:1",	 "u:secret@[p]:1",
	};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		const char *said = WAY("https://a", "HTTPS_PROXY", wrong[i]);

		CHECK(slice_has_prefix(slice_of(said), "$HTTPS_PROXY") && !strstr(said, "secret"));
		CHECK_STR(WAY("https://a", "HTTPS_PROXY", wrong[i], "NO_PROXY", "a"), "direct");
	}
}

TEST(no_proxy_has_domains_addresses_subnets_and_ports)
{
	static const char *const direct[][2] = {
		{ "https://a.example", "*" },
		{ "https://a.example", "x, A.Example ,y" },
		{ "https://a.example", "x a.example" },
		{ "https://b.a.example", "a.example" },
		{ "https://a.example", ".a.example" },
		{ "https://b.a.example.", "*.a.example" },
		{ "https://a.example", "a.example:443" },
		{ "https://10.1.2.3", "10.1.2.3" },
		{ "https://10.1.2.3:8", "10.1.2.3:8" },
		{ "https://10.127.2.3", "10.0.0.0/9" },
		{ "https://[fd00::1]", "fd00::1" },
		{ "https://[fd00::1]:8", "[fd00::1]:8" },
		{ "https://[fd00::1]", "fc00::/7" },
		{ "https://localhost:1", "" },
		{ "https://127.0.0.2", "" },
		{ "https://[::1]", "" },
		{ "https://169.254.1.1", "" },
	};
	static const char *const proxied[][2] = {
		{ "https://ba.example", "a.example" }, { "https://example", "a.example" },
		{ "https://a.example", ",.,*., ," },   { "https://a.example", "a.example:80" },
		{ "https://10.1.2.3", "2.3" },	       { "https://10.128.2.3", "10.0.0.0/9" },
		{ "https://10.1.2.3", "10.1.2.3/33" }, { "https://a.example", "0.0.0.0/0" },
		{ "https://[fd00::1]", "0.0.0.0/0" },  { "https://localhost.example", "" },
	};

	for (size_t i = 0; i < sizeof(direct) / sizeof(*direct); i++)
		CHECK_STR(WAY(direct[i][0], "HTTPS_PROXY", "p:1", "NO_PROXY", direct[i][1]),
			  "direct");
	for (size_t i = 0; i < sizeof(proxied) / sizeof(*proxied); i++)
		CHECK_STR(WAY(proxied[i][0], "HTTPS_PROXY", "p:1", "NO_PROXY", proxied[i][1]),
			  "p 1 ");
}
