/* Opens the host's firewalls for the swarm's networks, reports what they allow, and keeps the
 * kernel's settings that tasks need. Implements the firewall part of network.h. The rules are in
 * firewall.sh, whose text the Makefile defines as SB_FIREWALL. */
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/host/child_output.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/network/network.h"
#include "io/file.h"
#include "io/log.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/firewall.h"
#include "applets/lib/net/nft.h"

enum {
	LOOK_MS = 5000, /* the polling period for changes that send no notification */
	IPV6_LOOKS_MAX = 512, /* the most polls between two retries of a failing ip6tables */
	RULES_MAX = 4 << 20, /* bytes of a list of rules */
	/* conntrack forgets a half-closed connection after 60 s, so a late answer could not be
	 * translated back. kube-proxy sets the same time. */
	CLOSE_WAIT_S = 3600,
	NO_IPTABLES = 3, /* an exit status of firewall.sh */
};

#define IP_FORWARD	"ipv4/ip_forward"
#define IPV6_FORWARD	"ipv6/conf/all/forwarding"
#define CLOSE_WAIT	"netfilter/nf_conntrack_tcp_timeout_close_wait"
#define HAS_DOCKER	"-N DOCKER-USER"
#define IS_REFUSED	"firewall-cmd is refused"
#define IPV6_REFUSED	"ip6tables is refused"
#define APPARMOR_OPTION "--security-opt apparmor=unconfined"

/* clang-format off */
/* The constants that firewall.sh shares with the C code, and then that script. */
static const char firewall_script[] =
	"TUNNEL_INTERFACE='" TUNNEL_INTERFACE "'\n"
	"PODMAN_CHAIN='" FIREWALL_PODMAN_CHAIN "'\n"
	"CLIENTS='" FIREWALL_CLIENTS "'\n"
	"HAS_DOCKER='" HAS_DOCKER "'\n"
	"IS_REFUSED='" IS_REFUSED "'\n"
	"IPV6_REFUSED='" IPV6_REFUSED "'\n"
	SB_FIREWALL;
/* clang-format on */

/* Raises a setting of the kernel. Returns 1 if it was lower, 0 if not, or an error with msg. */
static int raise_setting(const char *name, uint64_t least, struct errmsg *msg)
{
	uint64_t value = least;
	struct buf text;
	char path[96];
	int err;

	snprintf(path, sizeof(path), "%s/%s", in_image_net_settings(), name);
	buf_init(&text, 64);
	if (file_read(path, text.max, &text, NULL) == 0) /* the kernel may lack it */
		(void)slice_to_u64(slice_trim(buf_slice(&text)), UINT64_MAX, &value);
	buf_reset(&text);
	buf_printf(&text, "%llu\n", (unsigned long long)least);
	err = value < least ? file_append(path, buf_slice(&text), msg) : 0;
	buf_done(&text);
	return err < 0 ? err : value < least;
}

/* Raises the kernel settings that tasks need. Returns the result of raise_setting for IPv4
 * forwarding. Podman turns forwarding on only for its first container, and Docker with nftables
 * never does. */
static int keep_settings(struct daemon_firewall *f)
{
	struct errmsg msg = { { 0 } };
	int result = raise_setting(IP_FORWARD, 1, &msg);

	/* errors are ignored: few programs need this */
	(void)raise_setting(CLOSE_WAIT, CLOSE_WAIT_S, NULL);
	if (result < 0)
		problems_set(f->problems, PROBLEM_FORWARDING, "net.ipv4.ip_forward", msg.text);
	else if (f->has_ipv6 && raise_setting(IPV6_FORWARD, 1, &msg) < 0)
		problems_set(f->problems, PROBLEM_FORWARDING, "net.ipv6.conf.all.forwarding",
			     msg.text);
	else
		problems_clear(f->problems, PROBLEM_FORWARDING, NULL);
	return result;
}

static bool file_has_text(const char *path, const char *text)
{
	struct buf content;
	bool has;

	buf_init(&content, RULES_MAX);
	has = file_read(path, content.max, &content, NULL) == 0 && strstr(buf_str(&content), text);
	buf_done(&content);
	return has;
}

/* Returns true if a program on this host uses VRRP. /proc/net/raw shows a raw socket's protocol as
 * its port, and VRRP is 112 (0x70). */
static bool has_vrrp_socket(void)
{
	return file_has_text("/proc/net/raw", ":0070 ");
}

/* Returns a number that changes with the table "filter" of iptables-legacy, for which the kernel
 * sends no notifications. Returns 0 if the table does not exist, because querying it would create
 * it. */
static uint64_t measure_legacy_filter(void)
{
	enum { GET_INFO = 64 }; /* IPT_SO_GET_INFO; its header clashes with the C library's */
	struct {
		char name[32];
		uint32_t hooks, first[5], last[5], rules, bytes;
	} info = { .name = "filter" };
	socklen_t size = sizeof(info);
	int fd;

	if (!file_has_text("/proc/net/ip_tables_names", "filter\n"))
		return 0;
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd >= 0) {
		/* on failure, `info` stays zero */
		(void)getsockopt(fd, IPPROTO_IP, GET_INFO, &info, &size);
		close(fd);
	}
	return (uint64_t)info.bytes << 32 | (uint64_t)info.last[2] << 1 | 1;
}

/* Counts a poll, and returns true if a failing ip6tables should be retried: at the polls 1, 2, 4, 8
 * and so on. */
static bool is_ip6tables_due(struct daemon_firewall *f)
{
	unsigned *looks = &f->ipv6_looks;

	*looks = problems_find(f->problems, PROBLEM_IPV6_RULES, "ip6tables") ? *looks + 1 : 0;
	return *looks && ((*looks & (*looks - 1)) == 0 || *looks % IPV6_LOOKS_MAX == 0);
}

static void on_firewall_timer(struct loop_timer *t)
{
	struct event news = { .kind = EVENT_FIREWALL, .firewall.has_changed = 1 };
	struct daemon_firewall *f = t->context;
	int could_forward = !problems_find(f->problems, PROBLEM_FORWARDING, NULL);
	int forwarding = keep_settings(f);

	if (forwarding > 0)
		log_printf(LOG_WARNING, "another program has set net.ipv4.ip_forward to 0; "
					"containers need it, so it is 1 again");
	netlink_watch_bridges(&f->network->links_watch);
	loop_timer_set(f->loop, t, loop_now_ms(f->loop) + LOOK_MS);
	if (is_ip6tables_due(f) || (could_forward && forwarding < 0) ||
	    f->legacy != measure_legacy_filter() || f->has_vrrp != has_vrrp_socket())
		daemon_deliver(f->queue, WORKER, &news);
}

/* Lists the rules of a table of nftables. If that fails, the list is empty or short. */
static void list_table_rules(struct nft_table table, struct buf *listed)
{
	struct buf request;

	buf_init(&request, 256);
	nft_list_rules(&request, table);
	buf_init(listed, RULES_MAX);
	(void)netlink_list(NETLINK_RULES, buf_slice(&request), listed, NULL);
	buf_done(&request);
}

/* Adds our rules to Docker's table in nftables. If the engine removes a chain meanwhile, this
 * fails, and the notification of that removal causes another attempt. */
static void open_docker_table(struct daemon_firewall *f, enum ip_family family)
{
	struct buf listed, rules;

	list_table_rules((struct nft_table){ FIREWALL_DOCKER_TABLE, family }, &listed);
	buf_init(&rules, RULES_MAX);
	firewall_open_docker(family, buf_slice(&listed), &rules);
	if (rules.len)
		(void)netlink_send_kept(&f->network->rules_fd, NETLINK_RULES, buf_slice(&rules),
					NULL);
	buf_done(&rules);
	buf_done(&listed);
}

/* Returns true if the host has firewall rules in the table "filter", to which only iptables can add
 * swarmbox's exceptions. */
static bool needs_iptables(const struct daemon_firewall *f)
{
	struct netlink_message first;
	struct nft_listed rule;
	struct buf listed;
	struct slice rest;
	int has_rule;

	list_table_rules((struct nft_table){ "filter", IP_V4 }, &listed);
	rest = buf_slice(&listed);
	has_rule = netlink_next(&rest, &first) && nft_parse_listed(&first, &rule) == 0;
	buf_done(&listed);
	return has_rule || f->legacy;
}

static void on_firewall_done(struct loop_child *c, int status)
{
	struct event ev = { .kind = EVENT_FIREWALL };
	struct daemon_firewall *f = c->context;
	struct buf rules;

	buf_init(&rules, RULES_MAX);
	(void)child_output_end(f->output, &rules); /* on failure, no closed port is reported */
	f->has_seen_docker |= slice_has_prefix(buf_slice(&rules), HAS_DOCKER "\n");
	if (in_image() && strstr(buf_str(&rules), IS_REFUSED "\n"))
		problems_set(f->problems, PROBLEM_IMAGE_OPTION, APPARMOR_OPTION, "firewalld");
	else
		problems_clear(f->problems, PROBLEM_IMAGE_OPTION, APPARMOR_OPTION);
	if (f->has_vrrp)
		buf_add_str(&rules, "\n" FIREWALL_VRRP_USER "\n");
	ev.firewall.rules = buf_slice(&rules);
	if (strstr(buf_str(&rules), IPV6_REFUSED "\n"))
		problems_set(f->problems, PROBLEM_IPV6_RULES, "ip6tables", NULL);
	else
		problems_clear(f->problems, PROBLEM_IPV6_RULES, "ip6tables");
	problems_clear(f->problems, PROBLEM_IPTABLES, NULL);
	if (status != 0 && (WEXITSTATUS(status) != NO_IPTABLES || needs_iptables(f))) {
		ev.firewall.why = SLICE("iptables failed, or is not installed");
		problems_set(f->problems, PROBLEM_IPTABLES, NULL, NULL);
	} else if (f->timer.place && keep_settings(f) < 0) {
		ev.firewall.why = SLICE("net.ipv4.ip_forward cannot be set");
	}
	daemon_deliver(f->queue, WORKER, &ev);
	buf_done(&rules);
}

void firewall_set(struct daemon_firewall *f, int families)
{
	char interfaces[ADDRESS_INTERFACES_MAX];
	const char *argv[] = { "sh",
			       "-c",
			       firewall_script,
			       "sh",
			       families ? "open" : "close",
			       f->has_seen_docker ? "docker" : "",
			       interfaces,
			       families == IP_FAMILIES ? "ipv6" : "",
			       NULL };

	f->has_ipv6 = families == IP_FAMILIES;
	address_interfaces(&f->config->node, interfaces);
	firewall_stop(f);
	problems_clear(f->problems, PROBLEM_FORWARDING, NULL);
	if (families) {
		/* Measure before the script runs, so that a change during the script causes another
		 * run. */
		f->legacy = measure_legacy_filter();
		f->has_vrrp = has_vrrp_socket();
		(void)keep_settings(f); /* on_firewall_done reports a failure */
		for (enum ip_family family = IP_V4; (int)family < families; family++)
			open_docker_table(f, family);
		f->timer = (struct loop_timer){ .call = on_firewall_timer, .context = f };
		loop_timer_set(f->loop, &f->timer, loop_now_ms(f->loop) + LOOK_MS);
	}
	f->output = child_output_open();
	f->script.call = on_firewall_done;
	f->script.context = f;
	if (!network_start_program(f->network, &f->script, "/bin/sh", argv, f->output))
		/* an exit status, encoded as by waitpid */
		on_firewall_done(&f->script, NO_IPTABLES << 8);
}

void firewall_stop(struct daemon_firewall *f)
{
	loop_timer_clear(f->loop, &f->timer);
}
