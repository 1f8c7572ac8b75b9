/* Implements amazon_groups.h. Several `create`s may prepare one group at the same time. */
#include "applets/machine/drivers/amazon_groups.h"

#include <string.h>

#include "applets/machine/drivers/amazon_api.h"
#include "applets/machine/rest.h"
#include "applets/machine/swarm.h"
#include "base/ip.h"

enum { VISIBLE_PAUSE_MS = 3000, VISIBLE_TRIES = CLOUD_SETTLE_S * 1000 / VISIBLE_PAUSE_MS };

#define DEFAULT_GROUP "docker-machine"
#define DESCRIPTION   "Docker Machine"

/* "80", "53/udp", "8000-8010/tcp" */
struct port_range {
	const char *protocol;
	uint64_t from, to;
};

static int parse_port_range(const char *text, struct port_range *r)
{
	struct slice protocol = slice_of(text), last = slice_cut(&protocol, '/');
	int is_range = slice_find(last, '-') < last.len;
	struct slice first = slice_cut(&last, '-');

	r->protocol = slice_is_nocase(protocol, "udp") ? "udp" : "tcp";
	if (slice_to_u64(first, UINT16_MAX, &r->from) < 0 ||
	    slice_to_u64(is_range ? last : first, UINT16_MAX, &r->to) < 0 || !r->from ||
	    r->to < r->from || (strchr(text, '/') && !slice_is_nocase(protocol, r->protocol)))
		return ERR_INVALID;
	return 0;
}

static struct strings wanted_group_names(struct machine *m)
{
	struct strings names = tree_list(m->arena, m->config, "Driver.SecurityGroupNames");
	/* the first release stored a single group, under this key */
	const char *old = driver_text(m, "SecurityGroupName");

	if (!names.count) {
		names = (struct strings){ arena_new(m->arena, sizeof(*names.items)), 1 };
		names.items[0] = *old ? old : DEFAULT_GROUP;
	}
	return names;
}

/* Returns 1 if the text is a security group's id. Amazon forbids names that begin like an id. */
static bool is_group_id(const char *name)
{
	return strncmp(name, "sg-", 3) == 0;
}

/* *group = NULL: there is no such group. */
static int find_group(struct machine *m, const char *name, const struct tree **group,
		      struct errmsg *msg)
{
	const char *form = amazon_api_filter(m, "", 1, "vpc-id", driver_text(m, "VpcId"));
	const struct amazon_request r = {
		.action = "DescribeSecurityGroups",
		.parameters = amazon_api_filter(m, form, 2,
						is_group_id(name) ? "group-id" : "group-name", name)
	};

	return amazon_api_list(m, r, "securityGroupInfo", group, msg);
}

int amazon_groups_check(struct machine *m, struct errmsg *msg)
{
	struct strings ports = tree_list(m->arena, m->config, "Driver.OpenPorts");
	struct strings names = wanted_group_names(m);
	int is_read_only = driver_flag(m, "SecurityGroupReadOnly");
	struct port_range range;

	for (uint32_t i = 0; i < ports.count; i++)
		if (parse_port_range(ports.items[i], &range) < 0)
			return errmsg_set(
				msg, ERR_INVALID,
				"--amazonec2-open-port %s: not a port, such as 80, 53/udp "
				"or 8000-8010",
				ports.items[i]);
	if (ports.count && is_read_only)
		return errmsg_set(msg, ERR_INVALID,
				  "--amazonec2-open-port changes a security group, which "
				  "--amazonec2-security-group-readonly forbids");
	for (uint32_t i = 0; i < names.count; i++) {
		const struct tree *group = NULL;

		if (!is_read_only && !is_group_id(names.items[i]))
			continue;
		int err = find_group(m, names.items[i], &group, msg);

		if (err < 0)
			return err;
		if (!group)
			return errmsg_set(msg, ERR_INVALID,
					  "--amazonec2-security-group %s: %s has no such group",
					  names.items[i], driver_text(m, "VpcId"));
	}
	return 0;
}

/* How Amazon names the sources of a rule: in an answer, in a request, and "all addresses". */
static const struct source_names {
	const char *set, *member, *parameter, *all;
} sources[IP_FAMILIES] = {
	[IP_V4] = { "ipRanges", "cidrIp", "IpRanges.1.CidrIp", "0.0.0.0/0" },
	[IP_V6] = { "ipv6Ranges", "cidrIpv6", "Ipv6Ranges.1.CidrIpv6", "::/0" },
};

static enum ip_family family_of_machine(const struct machine *m)
{
	return driver_flag(m, AMAZON_BY_IPV6) ? IP_V6 : IP_V4;
}

enum admission { ADMITS_NONE, ADMITS_SOME, ADMITS_ALL };

/* Returns whom the rules admit to the port in that family, apart from the group's own members. */
static enum admission admission_to(const struct tree *group, int64_t port, enum ip_family family)
{
	const struct source_names *names = &sources[family];
	enum admission widest = ADMITS_NONE;

	for (const struct tree *t = tree_items(group, "ipPermissions"); t; t = t->next) {
		const char *protocol = tree_text(t, "ipProtocol");
		const struct tree *peer = tree_items(t, "groups");
		int64_t from = 0, to = 0;

		if (peer && strcmp(tree_text(peer, "groupId"), tree_text(group, "groupId")) == 0)
			peer = peer->next;
		/* The protocol -1 has no ports. */
		(void)slice_to_i64(slice_of(tree_text(t, "fromPort")), &from);
		(void)slice_to_i64(slice_of(tree_text(t, "toPort")), &to);
		if (strcmp(protocol, "-1") != 0 &&
		    (strcmp(protocol, "tcp") != 0 || port < from || to < port))
			continue;
		if (rest_find(tree_items(t, names->set), names->member, names->all))
			return ADMITS_ALL;
		if (peer || tree_items(t, names->set) || tree_items(t, "prefixListIds"))
			widest = ADMITS_SOME;
	}
	return widest;
}

static bool has_rule_for(const struct machine *m, const struct tree *group, int64_t port)
{
	return admission_to(group, port, family_of_machine(m)) != ADMITS_NONE;
}

/* If the owner has restricted a port in one IP family, it is not opened to everyone in the
 * other. */
static bool may_open_port(const struct machine *m, const struct tree *group, int64_t port)
{
	enum ip_family other = family_of_machine(m) == IP_V4 ? IP_V6 : IP_V4;

	return !has_rule_for(m, group, port) && admission_to(group, port, other) != ADMITS_SOME;
}

static bool has_members_rule(const struct tree *group)
{
	for (const struct tree *t = tree_items(group, "ipPermissions"); t; t = t->next)
		for (const struct tree *peer = tree_items(t, "groups"); peer; peer = peer->next)
			if (strcmp(tree_text(t, "ipProtocol"), "-1") == 0 &&
			    strcmp(tree_text(peer, "groupId"), tree_text(group, "groupId")) == 0)
				return true;
	return false;
}

/* Appends rule n, which opens a range of ports to everyone. If range is NULL, the rule opens all
 * ports to the group's members. */
static const char *write_group_rule(struct machine *m, const char *form, int n,
				    const struct port_range *range, const char *id)
{
	const char *rule = arena_printf(m->arena, "IpPermissions.%d.", n);
	const struct source_names *names = &sources[family_of_machine(m)];

	if (!range)
		return amazon_api_add(m, arena_printf(m->arena, "%s&%sIpProtocol=-1", form, rule),
				      arena_printf(m->arena, "%sGroups.1.GroupId", rule), id);
	form = arena_printf(m->arena, "%s&%sIpProtocol=%s&%sFromPort=%u&%sToPort=%u", form, rule,
			    range->protocol, rule, (unsigned)range->from, rule,
			    (unsigned)range->to);
	return amazon_api_add(m, form, arena_printf(m->arena, "%s%s", rule, names->parameter),
			      names->all);
}

/* ERR_EXISTS: Amazon has refused all of the rules, because the group already has one of them. */
static int add_group_rules(struct machine *m, const char *id, const char *rules, struct errmsg *msg)
{
	struct amazon_request r = { .action = "AuthorizeSecurityGroupIngress",
				    .parameters = amazon_api_add(m, rules, "GroupId", id),
				    .is_patient = 1 };

	return amazon_api_send(m, &r, NULL, msg);
}

static int64_t ssh_port_of(const struct machine *m)
{
	return driver_number(m, MACHINE_SSH_PORT) ? driver_number(m, MACHINE_SSH_PORT) : 22;
}

/* One request adds all rules, so that a `create` that is killed leaves all or none. */
static int open_usual_ports(struct machine *m, const struct tree *group, struct errmsg *msg)
{
	const char *id = tree_text(group, "groupId"), *rules = "";
	int64_t ports[] = { ssh_port_of(m), MACHINE_ENGINE_PORT, 0 };
	int n = 0, err = ERR_EXISTS;

	(void)slice_to_i64(SLICE(SWARM_API_PORT), &ports[2]); /* it is a number */
	for (size_t i = 0; i < sizeof(ports) / sizeof(*ports); i++) {
		const struct port_range range = { "tcp", (uint64_t)ports[i], (uint64_t)ports[i] };

		if (may_open_port(m, group, ports[i]))
			rules = write_group_rule(m, rules, ++n, &range, id);
	}
	if (!has_members_rule(group))
		err = add_group_rules(m, id, write_group_rule(m, rules, n + 1, NULL, id), msg);
	/* A concurrent `create` has already added the rule for the group's members, but perhaps
	 * opened the ports for the other IP family. Retry without that rule. */
	if (err == ERR_EXISTS && n)
		err = add_group_rules(m, id, rules, msg);
	return err == ERR_EXISTS ? 0 : err;
}

/* Returns true for a group that `create` has made, but whose ports it has not opened yet. */
static bool is_unfinished_group(const struct tree *group)
{
	return strcmp(tree_text(group, "groupDescription"), DESCRIPTION) == 0 &&
	       !tree_items(group, "ipPermissions");
}

/* Creates the group, unless another `create` is faster, and waits until Amazon lists it. */
static int create_group(struct machine *m, const char *name, const struct tree **group,
			struct errmsg *msg)
{
	const char *form = amazon_api_add(m, "", "VpcId", driver_text(m, "VpcId"));

	form = amazon_api_add(m, form, "GroupDescription", DESCRIPTION);
	int err = amazon_api_ask(m, "CreateSecurityGroup",
				 amazon_api_add(m, form, "GroupName", name), NULL, msg);

	if (err < 0 && err != ERR_EXISTS)
		return errmsg_prefix(msg, err, "--amazonec2-security-group %s", name);
	for (int i = 0; i < VISIBLE_TRIES; i++) {
		err = find_group(m, name, group, msg);
		if (err < 0 || *group)
			return err;
		if (m->world->wait(m->world, VISIBLE_PAUSE_MS))
			return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
	}
	return errmsg_set(msg, ERR_TIMEOUT, "Amazon does not list the new security group %s", name);
}

static int open_extra_ports(struct machine *m, const char *id, struct errmsg *msg)
{
	struct strings ports = tree_list(m->arena, m->config, "Driver.OpenPorts");
	struct port_range range;
	int err = 0;

	for (uint32_t i = 0; i < ports.count && (err == 0 || err == ERR_EXISTS); i++)
		if (parse_port_range(ports.items[i], &range) == 0)
			err = add_group_rules(m, id, write_group_rule(m, "", 1, &range, id), msg);
	return err == ERR_EXISTS ? 0 : err;
}

int amazon_groups_prepare(struct machine *m, struct errmsg *msg)
{
	struct strings names = wanted_group_names(m);
	struct strings ids = { arena_array(m->arena, names.count, sizeof(*ids.items)), 0 };
	int has_ssh = 0, has_engine = 0, err = 0;

	for (; ids.count < names.count && err == 0; ids.count++) {
		const char *name = names.items[ids.count];
		const struct tree *group = NULL;
		int is_ours = strcmp(name, DEFAULT_GROUP) == 0;

		err = find_group(m, name, &group, msg);
		if (err == 0 && !group) {
			is_ours = 1;
			err = create_group(m, name, &group, msg);
		}
		is_ours = (is_ours || is_unfinished_group(group)) &&
			  !driver_flag(m, "SecurityGroupReadOnly");
		if (err == 0 && is_ours)
			err = open_usual_ports(m, group, msg);
		ids.items[ids.count] = tree_text(group, "groupId");
		has_ssh |= has_rule_for(m, group, ssh_port_of(m)) ||
			   (is_ours && may_open_port(m, group, ssh_port_of(m)));
		has_engine |= has_rule_for(m, group, MACHINE_ENGINE_PORT) ||
			      (is_ours && may_open_port(m, group, MACHINE_ENGINE_PORT));
	}
	if (err < 0)
		return err;
	tree_set_list(m->arena, m->config, "Driver.SecurityGroupIds", ids);
	if (!has_ssh || !has_engine)
		machine_say(
			m,
			"No rule of --amazonec2-security-group opens port %d to other groups or "
			"%saddresses; --amazonec2-open-port would",
			has_ssh ? MACHINE_ENGINE_PORT : (int)ssh_port_of(m),
			family_of_machine(m) == IP_V6 ? "IPv6 " : "");
	/* An instance gets the rules of all its groups, so it is enough to open the ports in the
	 * first group. */
	return open_extra_ports(m, ids.items[0], msg);
}
