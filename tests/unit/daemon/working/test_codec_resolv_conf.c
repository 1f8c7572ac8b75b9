/* The DNS settings of a task, its engine and its host. */
#include "applets/daemon/working/resolv_conf.h"
#include "base/ip.h"
#include "unit.h"

static const char *merged_text(const char *task, const char *engine, const char *host)
{
	static struct buf out;

	buf_done(&out);
	buf_init(&out, RESOLV_CONF_MAX);
	resolv_conf_merge(slice_of(task), slice_of(engine), slice_of(host), &out);
	return buf_str(&out);
}

static const char *engine_text(struct slice arguments, const char *config)
{
	static struct buf out;

	buf_done(&out);
	buf_init(&out, RESOLV_CONF_MAX);
	resolv_conf_of_engine(arguments, slice_of(config), &out);
	return buf_str(&out);
}

TEST(each_dns_setting_comes_from_the_task_else_the_engine_else_the_host)
{
	const char *host = "nameserver 192.0.2.1\nsearch host\noptions edns0\noptions rotate\n";

	CHECK_STR(merged_text("nameserver 10.0.1.1\n", "", host),
		  "nameserver 10.0.1.1\nsearch host\noptions edns0 rotate ndots:0\n");
	CHECK_STR(merged_text("nameserver 10.0.1.1\n", "nameserver 192.0.2.2\nsearch a b\n", host),
		  "nameserver 10.0.1.1\nsearch a b\noptions edns0 rotate ndots:0\n");
	CHECK_STR(merged_text("nameserver 10.0.1.1\nsearch own\noptions ndots:2\n",
			      "search a\noptions debug\n", host),
		  "nameserver 10.0.1.1\nsearch own\noptions ndots:2\n");
	CHECK_STR(merged_text("search .\n", "", "search host"), "options ndots:0\n");
}

TEST(a_hosts_resolv_conf_is_read_as_people_save_it)
{
	CHECK_STR(merged_text("", "", "# search no\r\n search\ta  b \r\n;options no\r\nsearches"),
		  "search a b\noptions ndots:0\n");
	CHECK_STR(merged_text("", "", "search first\ndomain last"),
		  "search last\noptions ndots:0\n");
	CHECK_STR(merged_text("", "", "\n\nsearch\noptions"), "options ndots:0\n");
}

TEST(the_engines_dns_settings_are_in_its_file_or_its_arguments)
{
	CHECK_STR(engine_text(SLICE("dockerd\0"), "{\"dns\":[\"192.0.2.1\",\"::1\"],"
						  "\"dns-search\":[\"a\",\"b\"],\"dns-opts\":[]}"),
		  "nameserver 192.0.2.1\nnameserver ::1\nsearch a b\n");
	CHECK_STR(engine_text(SLICE("dockerd\0--dns\000192.0.2.1\0--dns-opt=ndots:3\0--dns=::1\0"),
			      ""),
		  "nameserver 192.0.2.1\nnameserver ::1\noptions ndots:3\n");
	CHECK_STR(engine_text(SLICE("dockerd\0--dns"), "{\"dns\":[7,null],\"dns-search\":"), "");
	CHECK_STR(engine_text(SLICE(""), "{\"dns\":[7],\"dns-search\":[\"a\\nnameserver x\"]}"),
		  "search a nameserver x\n");
	CHECK(slice_is(resolv_conf_engine_path(SLICE("dockerd\0--config-file\0/x.json\0")),
		       "/x.json"));
	CHECK(slice_is(resolv_conf_engine_path(SLICE("")), "/etc/docker/daemon.json"));
}

TEST(an_engine_forwards_ipv6_clients_from_docker_27_on_or_by_its_setting)
{
	enum { DOCKER_20 = 141, DOCKER_26 = 145, DOCKER_27 = 146 };
	const struct slice none = SLICE("");

	CHECK(!resolv_conf_engine_forwards_ipv6(none, none, DOCKER_20));
	CHECK(!resolv_conf_engine_forwards_ipv6(none, SLICE("{\"ipv6\":true}"), DOCKER_26));
	CHECK(!resolv_conf_engine_forwards_ipv6(none, SLICE("{\"ip6tables\":null}"), DOCKER_26));
	CHECK(resolv_conf_engine_forwards_ipv6(none, SLICE("{\"ip6tables\":true}"), DOCKER_26));
	CHECK(resolv_conf_engine_forwards_ipv6(SLICE("d\0--ip6tables\0"), none, DOCKER_20));
	CHECK(resolv_conf_engine_forwards_ipv6(none, none, DOCKER_27));
	CHECK(!resolv_conf_engine_forwards_ipv6(SLICE("d\0--ip6tables=false\0"), none, DOCKER_27));
}

TEST(an_engine_stays_out_of_the_firewall_by_a_flag_or_by_its_file)
{
	enum { BOTH = 1 << IP_V4 | 1 << IP_V6, IPV6 = 1 << IP_V6 };
	const struct slice none = SLICE("");

	CHECK_INT(resolv_conf_engine_spares(SLICE("d\0--iptables\0--ip6tables=true\0"), none), 0);
	CHECK_INT(resolv_conf_engine_spares(none, SLICE("{\"iptables\":true}")), 0);
	CHECK_INT(resolv_conf_engine_spares(none, SLICE("{\"iptables\":null}")), 0);
	CHECK_INT(resolv_conf_engine_spares(SLICE("d\0--iptables=false\0"), SLICE("{")), BOTH);
	CHECK_INT(resolv_conf_engine_spares(SLICE("d\0--iptables=0\0"), none), BOTH);
	CHECK_INT(resolv_conf_engine_spares(SLICE("d\0--iptables=0\0--iptables\0"), none), 0);
	CHECK_INT(resolv_conf_engine_spares(none, SLICE("{\"iptables\": false}")), BOTH);
	CHECK_INT(resolv_conf_engine_spares(SLICE("d\0--ip6tables=False\0"), none), IPV6);
	CHECK_INT(resolv_conf_engine_spares(none, SLICE("{\"ip6tables\":false}")), IPV6);
}

#define BINDING "com.docker.network.bridge.host_binding_ipv4"
#define BINDINGS(network, bridge) \
	"{\"NetworkBinding\":\"" network "\",\"BridgeBinding\":\"" bridge "\"}"

static const char *bindings_text(struct slice arguments, const char *config)
{
	static struct buf out;

	buf_done(&out);
	buf_init(&out, RESOLV_CONF_MAX);
	resolv_conf_engine_bindings(arguments, slice_of(config), &out);
	return buf_str(&out);
}

TEST(an_engine_binds_ports_by_a_flag_or_by_its_file)
{
	const struct slice none = SLICE("");
	const struct slice flags = SLICE("d\0--ip=::2\0--ip\0::3\0--ipv6\0"
					 "--default-network-opt\0bridge=" BINDING "=127.0.0.1\0"
					 "--default-network-opt=overlay=" BINDING "=::4\0"
					 "--default-network-opt=bridge=mtu=1400\0");

	CHECK_STR(bindings_text(none, "{\"ip\":\"127.0.0.2\",\"default-network-opts\":"
				      "{\"bridge\":{\"" BINDING "\":\"127.0.0.1\"}}}"),
		  BINDINGS("127.0.0.1", "127.0.0.2"));
	CHECK_STR(bindings_text(flags, "{"), BINDINGS("127.0.0.1", "::3"));
	CHECK_STR(bindings_text(none, ""), BINDINGS("", ""));
	CHECK_STR(bindings_text(SLICE("d\0--ip"), "{\"ip\":7,\"default-network-opts\":[]}"),
		  BINDINGS("", ""));
	CHECK_STR(bindings_text(none, "{\"ip\":\"::1\""), BINDINGS("", ""));
	CHECK_STR(bindings_text(SLICE("d\0--ip=\"\0"), ""), BINDINGS("", "\\\""));
}

TEST(an_engine_limits_logs_by_a_flag_or_by_its_file)
{
	const struct slice plain = SLICE("dockerd\0--log-opt\0tag=max-size=\0");
	const struct slice file = SLICE("{\"log-opts\":{\"max-size\":\"1g\"}}");

	CHECK(!resolv_conf_engine_limits_logs(plain, SLICE("{\"log-opts\":{}}")));
	CHECK(resolv_conf_engine_limits_logs(plain, file));
	CHECK(resolv_conf_engine_limits_logs(SLICE("d\0--log-opt=max-size=1g\0"), SLICE("")));
	CHECK(resolv_conf_engine_limits_logs(SLICE("d\0--log-opt=a=b\0--log-opt\0max-size=1g\0"),
					     SLICE("{")));
}
