/* Implements amazon_choice.h. */
#include "applets/machine/drivers/amazon_choice.h"

#include <string.h>

#include "applets/machine/drivers/amazon_api.h"
#include "applets/machine/rest.h"

enum { NAMES_MAX = 100, DOCKER_MACHINE_ROOT_GB = 16 }; /* NAMES_MAX: characters in a message */

/* Debian's account at Amazon: https://wiki.debian.org/Cloud/AmazonEC2Image */
#define DEBIAN "136693071363"

/* ---- type and zones ---------------------------------------------------------------------- */

static int list_offerings(struct machine *m, const char *where, const char *type,
			  const struct tree **first, struct errmsg *msg)
{
	const char *form = amazon_api_add(m, "", "LocationType", where);
	const struct amazon_request r = { .action = "DescribeInstanceTypeOfferings",
					  .parameters = amazon_api_filter(m, form, 1,
									  "instance-type", type) };

	return amazon_api_list(m, r, "instanceTypeOfferingSet", first, msg);
}

/* Returns the member `key` of each item from `first` on, joined as " a b c". Leaves out the value
 * `except`. */
static const char *join_members(struct machine *m, const struct tree *first, const char *key,
				const char *except)
{
	const char *text = "";

	for (const struct tree *t = first; t && strlen(text) < NAMES_MAX; t = t->next)
		if (strcmp(tree_text(t, key), except) != 0)
			text = arena_printf(m->arena, "%s %s", text, tree_text(t, key));
	return text;
}

/* Returns a sentence with the region's other types of the same size, or else of the same family;
 * "" if there are no such types. */
static const char *name_similar_types(struct machine *m)
{
	const char *type = driver_text(m, "InstanceType");
	int dot = (int)strcspn(type, ".");
	const char *const patterns[] = { arena_printf(m->arena, "*%s", type + dot),
					 arena_printf(m->arena, "%.*s.*", dot, type) };

	for (int i = !type[dot]; i < 2; i++) {
		const struct tree *first = NULL;

		/* a failure only omits the hint */
		(void)list_offerings(m, "region", patterns[i], &first, NULL);
		const char *names = join_members(m, first, "instanceType", type);

		if (*names)
			return arena_printf(m->arena, ". The region also offers:%s", names);
	}
	return "";
}

int amazon_choice_sold_out(struct machine *m, struct errmsg *msg)
{
	const char *why = arena_printf(m->arena, "%.240s", msg ? msg->text : "");
	int is_pinned = *driver_text(m, "Zone") || *driver_text(m, "SubnetId");

	(void)driver_refuse(m, "InstanceType", msg, "not available in %s now: %s%s",
			    is_pinned ? "the zone of --amazonec2-zone or --amazonec2-subnet-id" :
					"any zone",
			    why, name_similar_types(m));
	return ERR_FULL;
}

/* Returns true if the subnet is in the user's zone: "a", or "us-east-1a". */
static bool is_in_wanted_zone(struct machine *m, const struct tree *subnet)
{
	const char *zone = driver_text(m, "Zone"), *has = tree_text(subnet, "availabilityZone");

	return !*zone || strcmp(has, zone) == 0 ||
	       strcmp(has, arena_printf(m->arena, "%s%s", driver_text(m, "Region"), zone)) == 0;
}

static bool lacks_ipv4(const struct tree *subnet)
{
	return strcmp(tree_text(subnet, "ipv6Native"), "true") == 0;
}

/* Returns true if the subnet has addresses of the family in which the machine is reached. */
static bool has_wanted_family(struct machine *m, const struct tree *subnet)
{
	if (!driver_flag(m, AMAZON_BY_IPV6))
		return !lacks_ipv4(subnet);
	return rest_find(tree_items(subnet, "ipv6CidrBlockAssociationSet"),
			 "ipv6CidrBlockState.state", "associated") != NULL;
}

static int refuse_subnet_family(struct machine *m, struct errmsg *msg)
{
	const char *subnet = driver_text(m, "SubnetId"), *zone = driver_text(m, "Zone");
	const char *place =
		*subnet ? arena_printf(m->arena, "the subnet %s", subnet) :
			  arena_printf(m->arena, "the VPC %s%s%s", driver_text(m, "VpcId"),
				       *zone ? " in zone " : "", zone);

	if (!driver_flag(m, AMAZON_BY_IPV6))
		return errmsg_set(msg, ERR_INVALID,
				  "%s has only IPv6: add --amazonec2-ipv6-address-only", place);
	return errmsg_set(
		msg, ERR_INVALID,
		"--amazonec2-ipv6-address-only: found no IPv6 block for %s: give a subnet "
		"such a block and a route for ::/0, and name it with --amazonec2-subnet-id",
		place);
}

/* Returns the subnet's rank; a higher one is better. Default subnets come first, then those that
 * are meant for the kind of address in use. A subnet without IPv4 does not show whether it is
 * public. */
static int rank_subnet(struct machine *m, const struct tree *subnet)
{
	int is_public = strcmp(tree_text(subnet, "mapPublicIpOnLaunch"), "true") == 0;

	if (strcmp(tree_text(subnet, "defaultForAz"), "true") == 0)
		return 3;
	if (lacks_ipv4(subnet))
		return 1;
	return is_public != driver_flag(m, "PrivateIPOnly") ? 2 : 0;
}

static int list_wanted_subnets(struct machine *m, const struct tree **first, struct errmsg *msg)
{
	const char *subnet = driver_text(m, "SubnetId"), *vpc = driver_text(m, "VpcId");
	const struct amazon_request r = {
		.action = "DescribeSubnets",
		.parameters = *subnet ? amazon_api_filter(m, "", 1, "subnet-id", subnet) :
			      *vpc    ? amazon_api_filter(m, "", 1, "vpc-id", vpc) :
					amazon_api_filter(m, "", 1, "default-for-az", "true")
	};
	const char *region = driver_text(m, "Region");
	int err = amazon_api_list(m, r, "subnetSet", first, msg);

	if (err < 0)
		return err;
	if (!*first && (*subnet || *vpc))
		return driver_refuse(m, *subnet ? "SubnetId" : "VpcId", msg,
				     "Amazon has no such subnet in --amazonec2-region %s", region);
	if (!*first)
		return errmsg_set(
			msg, ERR_INVALID,
			"the account has no default VPC in %s: give --amazonec2-vpc-id or "
			"--amazonec2-subnet-id",
			region);
	if (*vpc && strcmp(tree_text(*first, "vpcId"), vpc) != 0)
		return driver_refuse(m, "VpcId", msg, "the subnet %s belongs to %s", subnet,
				     tree_text(*first, "vpcId"));
	driver_set_text(m, "VpcId", tree_text(*first, "vpcId"));
	return 0;
}

/* Returns the subnet of the best rank in the first zone after `after` that can have the instance,
 * or NULL. offers = NULL: any zone can. */
static const struct tree *find_next_subnet(struct machine *m, const struct tree *subnets,
					   const struct tree *offers, const char *after)
{
	const struct tree *best = NULL;

	for (const struct tree *t = subnets; t; t = t->next) {
		const char *zone = tree_text(t, "availabilityZone");
		int order = best ? strcmp(zone, tree_text(best, "availabilityZone")) : -1;

		if (is_in_wanted_zone(m, t) && has_wanted_family(m, t) && strcmp(zone, after) > 0 &&
		    (!offers || rest_find(offers, "location", zone)) &&
		    (order < 0 || (order == 0 && rank_subnet(m, t) > rank_subnet(m, best))))
			best = t;
	}
	return best;
}

static int choose_subnets(struct machine *m, const struct tree *offers, struct errmsg *msg)
{
	const struct tree *subnets = NULL;
	struct strings ids = { NULL, 0 };
	int err = list_wanted_subnets(m, &subnets, msg), best = -1;

	if (err < 0)
		return err;
	for (const struct tree *t = find_next_subnet(m, subnets, offers, "");
	     t && ids.count < NAMES_MAX;
	     t = find_next_subnet(m, subnets, offers, tree_text(t, "availabilityZone"))) {
		/* Keep only the subnets of the best rank, because a private subnet is no substitute
		 * for a public one. */
		ids.count = rank_subnet(m, t) > best ? 0 : ids.count;
		best = rank_subnet(m, t) > best ? rank_subnet(m, t) : best;
		if (rank_subnet(m, t) < best)
			continue;
		ids.items = arena_grow(m->arena, ids.items, ids.count, sizeof(*ids.items));
		ids.items[ids.count++] = tree_text(t, "subnetId");
		if (driver_flag(m, AMAZON_BY_IPV6))
			tree_set_bool(m->arena, m->config, "Driver." AMAZON_NO_IPV4, lacks_ipv4(t));
	}
	tree_set_list(m->arena, m->config, "Driver." AMAZON_SUBNETS, ids);
	if (ids.count)
		return 0;
	if (!find_next_subnet(m, subnets, NULL, "")) {
		for (const struct tree *t = subnets; t; t = t->next)
			if (is_in_wanted_zone(m, t))
				return refuse_subnet_family(m, msg);
		return driver_refuse(m, "Zone", msg, "it has no such subnet. They are in:%s",
				     join_members(m, subnets, "availabilityZone", ""));
	}
	return driver_refuse(m, "InstanceType", msg,
			     "not offered in the zone of --amazonec2-%s, only in:%s",
			     *driver_text(m, "SubnetId") ? "subnet-id" :
			     *driver_text(m, "Zone")	 ? "zone" :
							   "vpc-id",
			     join_members(m, offers, "location", ""));
}

/* Finds the type's processor, "x86_64" or "arm64"; "" if the policy forbids asking. */
static int find_type_processor(struct machine *m, const char **processor, struct errmsg *msg)
{
	const char *form = amazon_api_add(m, "", "InstanceType.1", driver_text(m, "InstanceType"));
	const struct tree *answer = NULL;
	int err = amazon_api_ask(m, "DescribeInstanceTypes", form, &answer, msg);
	const struct tree *all =
		tree_items(answer, "instanceTypeSet.item.processorInfo.supportedArchitectures");

	*processor = rest_find(all, "", "x86_64") ? "x86_64" : tree_text(all, "");
	return err == ERR_UNSUPPORTED ? 0 : err;
}

/* ---- image ------------------------------------------------------------------------------- */

/* Returns 13 for "debian-13-amd64-20260101-1"; 0 for backports and daily builds. */
static int64_t stable_debian_version(struct machine *m, const struct tree *image, const char *cpu)
{
	const char *name = tree_text(image, "name");
	const char *tail = strstr(name, arena_printf(m->arena, "-%s-", cpu));

	if (!tail || tail[strlen(cpu) + strspn(tail + strlen(cpu) + 1, "0123456789-") + 1])
		return 0;
	return rest_debian_version(name, tail);
}

static int find_newest_debian(struct machine *m, const char *processor, const struct tree **newest,
			      struct errmsg *msg)
{
	const char *cpu = strcmp(processor, "arm64") == 0 ? "arm64" : "amd64";
	const struct amazon_request r = { .action = "DescribeImages",
					  .parameters = amazon_api_filter(
						  m, "&Owner.1=" DEBIAN, 1, "name",
						  arena_printf(m->arena, "debian-?\?-%s-*", cpu)) };
	const struct tree *images = NULL;
	int64_t best = 0;
	int err = amazon_api_list(m, r, "imagesSet", &images, msg);

	for (const struct tree *t = images; t; t = t->next) {
		int64_t version = stable_debian_version(m, t, cpu);

		if (version > best ||
		    (version && version == best &&
		     strcmp(tree_text(t, "name"), tree_text(*newest, "name")) > 0)) {
			best = version;
			*newest = t;
		}
	}
	if (err == ERR_UNSUPPORTED)
		return errmsg_prefix(msg, err, "cannot search for Debian: give --amazonec2-ami");
	return err < 0 || best ? err :
				 errmsg_set(msg, ERR_INVALID,
					    "Amazon has no image of Debian in %s: name one with "
					    "--amazonec2-ami",
					    driver_text(m, "Region"));
}

/* Looks up the image that the setting AMI names. *image stays NULL if the IAM policy forbids the
 * lookup. */
static int find_named_image(struct machine *m, const char *processor, const struct tree **image,
			    struct errmsg *msg)
{
	const char *form = amazon_api_add(m, "", "ImageId.1", driver_text(m, "AMI"));
	const struct tree *answer = NULL;
	int err = amazon_api_ask(m, "DescribeImages", form, &answer, msg);

	if (err == ERR_UNSUPPORTED)
		return 0;
	if (err == ERR_INVALID)
		return errmsg_prefix(msg, err, "--amazonec2-ami %s", driver_text(m, "AMI"));
	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	*image = tree_items(answer, "imagesSet");
	if (!*image)
		return driver_refuse(m, "AMI", msg,
				     "Amazon has no such image in %s; each region has its own ids",
				     driver_text(m, "Region"));
	if (*processor && strcmp(tree_text(*image, "architecture"), processor) != 0)
		return driver_refuse(m, "AMI", msg,
				     "it is for %s, but --amazonec2-instance-type %s has %s",
				     tree_text(*image, "architecture"),
				     driver_text(m, "InstanceType"), processor);
	return 0;
}

/* Returns the user that the image's distribution creates. */
static const char *guess_image_user(struct machine *m, const struct tree *image)
{
	static const char *const users[][2] = {
		{ "ubuntu", "ubuntu" }, { "debian", "admin" },	  { "amzn", "ec2-user" },
		{ "al20", "ec2-user" }, { "rhel", "ec2-user" },	  { "suse", "ec2-user" },
		{ "alma", "ec2-user" }, { "centos", "ec2-user" }, { "fedora", "fedora" },
		{ "rocky", "rocky" },	{ "alpine", "alpine" },	  { "flatcar", "core" },
	};
	char *name = arena_str(m->arena, slice_of(tree_text(image, "name")));

	for (char *c = name; *c; c++)
		*c = *c >= 'A' && *c <= 'Z' ? (char)(*c - 'A' + 'a') : *c;
	for (size_t i = 0; i < sizeof(users) / sizeof(*users); i++)
		if (strstr(name, users[i][0]))
			return users[i][1];
	return m->world->is_docker_machine ? "ubuntu" : "admin";
}

static int take_image_defaults(struct machine *m, const struct tree *image, struct errmsg *msg)
{
	const char *device = tree_text(image, "rootDeviceName");
	const struct tree *root =
		rest_find(tree_items(image, "blockDeviceMapping"), "deviceName", device);
	int64_t size_gb = 0;

	/* stays 0 if unknown */
	(void)slice_to_i64(slice_of(tree_text(root, "ebs.volumeSize")), &size_gb);
	if (driver_number(m, "RootSize") && driver_number(m, "RootSize") < size_gb)
		return driver_refuse(m, "RootSize", msg, "the image needs %lld GB",
				     (long long)size_gb);
	if (!driver_number(m, "RootSize") && m->world->is_docker_machine &&
	    size_gb < DOCKER_MACHINE_ROOT_GB)
		driver_set_number(m, "RootSize", DOCKER_MACHINE_ROOT_GB);
	if (strcmp(tree_text(root, "ebs.deleteOnTermination"), "false") == 0)
		tree_set_bool(m->arena, m->config, "Driver." AMAZON_KEEPS_ROOT, 1);
	if (!*device)
		device = m->world->is_docker_machine ? "/dev/sda1" : "/dev/xvda";
	if (!*driver_text(m, "DeviceName"))
		driver_set_text(m, "DeviceName", device);
	if (!*driver_text(m, MACHINE_SSH_USER))
		driver_set_text(m, MACHINE_SSH_USER, guess_image_user(m, image));
	if (!*driver_text(m, "AMI"))
		driver_set_text(m, "AMI", tree_text(image, "imageId"));
	return 0;
}

int amazon_choice_make(struct machine *m, struct errmsg *msg)
{
	const char *type = driver_text(m, "InstanceType"), *processor = "";
	const struct tree *offers = NULL, *image = NULL;
	int err = list_offerings(m, "availability-zone", type, &offers, msg);

	if (err == 0 && !rest_find(offers, "instanceType", type))
		return driver_refuse(m, "InstanceType", msg, "Amazon has no such type in %s%s",
				     driver_text(m, "Region"), name_similar_types(m));
	if (err == 0 || err == ERR_UNSUPPORTED)
		err = choose_subnets(m, offers, msg);
	if (err == 0)
		err = find_type_processor(m, &processor, msg);
	if (err == 0)
		err = *driver_text(m, "AMI") ? find_named_image(m, processor, &image, msg) :
					       find_newest_debian(m, processor, &image, msg);
	return err < 0 ? err : take_image_defaults(m, image, msg);
}
