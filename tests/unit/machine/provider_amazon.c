/* EC2 for provider.h, after its API reference: the region us-east-1, whose zone e has no t3 and is
 * listed first. vpc-1 is the default VPC; vpc-2 has a private and a public subnet in zone b; vpc-6
 * has one of each kind of addresses. The role of the metadata service has the ids "ROLE0",
 * "ROLE1"..., each for weather.role_ms. */
#include <fnmatch.h>
#include <string.h>

#include "applets/machine/call.h"
#include "applets/machine/sigv4.h"
#include "base/timefmt.h"
#include "codec/base64.h"
#include "provider.h"

enum { TRANSITION_MS = 10000, KEY_TEXT_MAX = 4096, RULES_MAX = 8 };

static const struct amazon_subnet {
	const char *id, *vpc, *zone;
	int is_default, is_public, lacks_ipv4;
	const char *ipv6_state; /* the state of its IPv6 block, or NULL if it never had one */
} subnets[] = {
	{ "subnet-e", "vpc-1", "us-east-1e", 1, 1, 0, NULL },
	{ "subnet-b", "vpc-1", "us-east-1b", 1, 1, 0, NULL },
	{ "subnet-a", "vpc-1", "us-east-1a", 1, 1, 0, NULL },
	{ "subnet-private", "vpc-2", "us-east-1b", 0, 0, 0, NULL },
	{ "subnet-public", "vpc-2", "us-east-1b", 0, 1, 0, "disassociated" },
	{ "subnet-six", "vpc-6", "us-east-1a", 0, 0, 1, "associated" },
	{ "subnet-four", "vpc-6", "us-east-1b", 0, 1, 0, NULL },
	{ "subnet-both", "vpc-6", "us-east-1b", 0, 1, 0, "associated" },
};

static const char *const instance_types[] = { "t2.micro", "t3.micro", "t4g.micro", "m4.2xlarge" };
static const char *const zones[] = { "us-east-1a", "us-east-1b", "us-east-1e" };

#define COUNT(array) (sizeof(array) / sizeof(*(array)))

static void refuse_at_amazon(struct provider_call *c, int status, const char *code)
{
	provider_answer(
		c, status,
		"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Response><Errors><Error><Code>%s"
		"</Code><Message>It&apos;s refused</Message></Error></Errors></Response>",
		code);
}

static void answer_action(struct provider_call *c, const char *content)
{
	const char *action = provider_parameter(c, "Action");

	provider_answer(
		c, 200,
		"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<%sResponse xmlns=\"http://ec2."
		"amazonaws.com/doc/2016-11-15/\">\n  <requestId>1</requestId>\n  %s\n"
		"</%sResponse>",
		action, content, action);
}

static void answer_amazon_page(struct provider *p, struct provider_call *c, const char *set,
			       struct strings list)
{
	int64_t page = 1 + provider_number(provider_parameter(c, "NextToken"));
	int has_more;
	const char *items = provider_page(p, c, list, page, "</item>\n<item>", &has_more);

	if (!*items)
		answer_action(c, arena_printf(c->arena, "<%s/>", set));
	else
		answer_action(c, arena_printf(c->arena,
					      "<%s><item>%s</item></%s><nextToken>%.*d</nextToken>",
					      set, items, set, has_more, has_more ? (int)page : 0));
}

/* Returns false if a filter with this name refuses the value. */
static bool passes_filter(const struct provider_call *c, const char *name, const char *value)
{
	if (strcmp(provider_parameter(c, "Filter.1.Name"), name) == 0)
		return fnmatch(provider_parameter(c, "Filter.1.Value.1"), value, 0) == 0;
	return strcmp(provider_parameter(c, "Filter.2.Name"), name) != 0 ||
	       fnmatch(provider_parameter(c, "Filter.2.Value.1"), value, 0) == 0;
}

/* ---- what is on offer -------------------------------------------------------------------- */

static bool is_offered(const char *type, const char *zone)
{
	return strcmp(zone, "us-east-1e") != 0 || type[1] == '2' || type[0] == 'm';
}

static void describe_offerings(struct provider *p, struct provider_call *c)
{
	int is_by_zone = strcmp(provider_parameter(c, "LocationType"), "availability-zone") == 0;
	struct strings list = { NULL, 0 };

	for (size_t i = 0; i < COUNT(instance_types); i++)
		for (size_t k = 0; k < (is_by_zone ? COUNT(zones) : 1); k++)
			if (passes_filter(c, "instance-type", instance_types[i]) &&
			    is_offered(instance_types[i], zones[k]))
				provider_append(c, &list,
						arena_printf(c->arena,
							     "<instanceType>%s</instanceType>"
							     "<location>%s</location>",
							     instance_types[i],
							     is_by_zone ? zones[k] : "us-east-1"));
	answer_amazon_page(p, c, "instanceTypeOfferingSet", list);
}

static void describe_types(struct provider *p, struct provider_call *c)
{
	int is_arm = strcmp(provider_parameter(c, "InstanceType.1"), "t4g.micro") == 0;

	(void)p;
	answer_action(
		c, arena_printf(
			   c->arena,
			   "<instanceTypeSet><item><processorInfo><supportedArchitectures>%s"
			   "</supportedArchitectures></processorInfo></item></instanceTypeSet>",
			   is_arm ? "<item>arm64</item>" : "<item>i386</item><item>x86_64</item>"));
}

static const char *write_ipv6_blocks(struct provider_call *c, const struct amazon_subnet *s)
{
	if (!s->ipv6_state)
		return "";
	return arena_printf(c->arena,
			    "<item><ipv6CidrBlock>2001:db8::/64</ipv6CidrBlock><ipv6CidrBlockState>"
			    "<state>%s</state></ipv6CidrBlockState></item>",
			    s->ipv6_state);
}

static void describe_subnets(struct provider *p, struct provider_call *c)
{
	struct strings list = { NULL, 0 };

	for (size_t i = 0; i < COUNT(subnets); i++) {
		const char *is_default = subnets[i].is_default ? "true" : "false";

		if (passes_filter(c, "subnet-id", subnets[i].id) &&
		    passes_filter(c, "vpc-id", subnets[i].vpc) &&
		    passes_filter(c, "default-for-az", is_default))
			provider_append(
				c, &list,
				arena_printf(
					c->arena,
					"<subnetId>%s</subnetId><vpcId>%s</vpcId><availabilityZone>"
					"%s</availabilityZone><defaultForAz>%s</defaultForAz>"
					"<mapPublicIpOnLaunch>%s</mapPublicIpOnLaunch>"
					"<ipv6Native>%s</ipv6Native><ipv6CidrBlockAssociationSet>%s"
					"</ipv6CidrBlockAssociationSet>",
					subnets[i].id, subnets[i].vpc, subnets[i].zone, is_default,
					subnets[i].is_public ? "true" : "false",
					subnets[i].lacks_ipv4 ? "true" : "false",
					write_ipv6_blocks(c, &subnets[i])));
	}
	answer_amazon_page(p, c, "subnetSet", list);
}

/* Adds the image to the list if it matches the request. An image's id is "ami-" and its name. */
static void offer_image(struct provider_call *c, struct strings *list, const char *name)
{
	const char *id = provider_parameter(c, "ImageId.1");
	const char *device = *name == 'd' ? "/dev/xvda" : "/dev/sda1";

	if (!passes_filter(c, "name", name) || (*id && strcmp(id + strlen("ami-"), name) != 0))
		return;
	provider_append(
		c, list,
		arena_printf(c->arena,
			     "<imageId>ami-%s</imageId><architecture>%s</architecture><name>%s"
			     "</name><rootDeviceName>%s</rootDeviceName><blockDeviceMapping><item>"
			     "<deviceName>%s</deviceName><ebs><volumeSize>8</volumeSize>"
			     "<deleteOnTermination>%s</deleteOnTermination></ebs></item>"
			     "</blockDeviceMapping>",
			     name, strstr(name, "arm64") ? "arm64" : "x86_64", name, device, device,
			     *name == 'o' ? "false" : "true"));
}

static void describe_images(struct provider *p, struct provider_call *c)
{
	static const char *const ends[] = { "amd64-20260101-1", "amd64-20261101-3",
					    "amd64-20260601-2", "arm64-20261101-3",
					    "backports-amd64-20261201-4" };
	const char *id = provider_parameter(c, "ImageId.1");
	struct strings list = { NULL, 0 };

	if (*id && strncmp(id, "ami-", 4) != 0) {
		refuse_at_amazon(c, 400, "InvalidAMIID.Malformed");
		return;
	}
	offer_image(c, &list, "ubuntu-noble");
	offer_image(c, &list, "our-own");
	offer_image(c, &list, "debian-12-amd64-20261220-9");
	offer_image(c, &list, "debian-19-amd64-daily-20261220-9");
	for (int version = p->weather.newest_debian; version >= 13; version--)
		for (size_t i = 0; i < COUNT(ends); i++)
			offer_image(c, &list,
				    arena_printf(c->arena, "debian-%d-%s", version, ends[i]));
	if (*id && !list.count)
		refuse_at_amazon(c, 400, "InvalidAMIID.NotFound");
	else
		answer_amazon_page(p, c, "imagesSet", list);
}

/* ---- key pairs and groups ---------------------------------------------------------------- */

static struct provider_object *find_known_pair(struct provider *p, struct provider_call *c,
					       const char *parameter)
{
	struct provider_object *o =
		provider_named(p, PROVIDER_KEY, provider_parameter(c, parameter));

	return o ? provider_find(p, c, PROVIDER_KEY, o->id) : NULL;
}

static void describe_pairs(struct provider *p, struct provider_call *c)
{
	const struct provider_object *o = find_known_pair(p, c, "KeyName.1");

	if (!o)
		refuse_at_amazon(c, 400, "InvalidKeyPair.NotFound");
	else
		answer_action(
			c, arena_printf(c->arena,
					"<keySet><item><keyPairId>key-%d</keyPairId><publicKey>%s\n"
					"</publicKey></item></keySet>",
					o->id,
					*provider_parameter(c, "IncludePublicKey") ? o->text : ""));
}

static void import_pair(struct provider *p, struct provider_call *c)
{
	const char *name = provider_parameter(c, "KeyName");
	struct buf text;

	buf_init(&text, KEY_TEXT_MAX);
	if (base64_decode(slice_of(provider_parameter(c, "PublicKeyMaterial")), &text) < 0)
		refuse_at_amazon(c, 400, "InvalidKey.Format");
	else if (provider_named(p, PROVIDER_KEY, name))
		refuse_at_amazon(c, 400, "InvalidKeyPair.Duplicate");
	else
		answer_action(c, arena_printf(c->arena, "<keyPairId>key-%d</keyPairId>",
					      provider_add(p, PROVIDER_KEY, name,
							   arena_str(c->arena, buf_slice(&text)))
						      ->id));
	buf_done(&text);
}

/* Deletes a key pair. This also succeeds for an unknown pair. */
static void delete_pair(struct provider *p, struct provider_call *c)
{
	struct provider_object *o = find_known_pair(p, c, "KeyName");

	if (o)
		o->is_deleted = 1;
	answer_action(c, "<return>true</return>");
}

static void describe_groups(struct provider *p, struct provider_call *c)
{
	struct strings list = { NULL, 0 };

	for (const struct provider_object *o = p->objects; o < p->objects + p->object_count; o++)
		if (o->kind == PROVIDER_GROUP && provider_is_listed(p, c, o) &&
		    passes_filter(c, "group-name", o->name) &&
		    passes_filter(c, "group-id", arena_printf(c->arena, "sg-%d", o->id)))
			provider_append(
				c, &list,
				arena_printf(c->arena,
					     "<groupId>sg-%d</groupId><groupDescription>%s"
					     "</groupDescription><ipPermissions>%s</ipPermissions>",
					     o->id, o->text, o->place));
	answer_amazon_page(p, c, "securityGroupInfo", list);
}

static void create_amazon_group(struct provider *p, struct provider_call *c)
{
	const char *name = provider_parameter(c, "GroupName");

	if (provider_named(p, PROVIDER_GROUP, name)) {
		refuse_at_amazon(c, 400, "InvalidGroup.Duplicate");
		return;
	}
	provider_add(p, PROVIDER_GROUP, name, provider_parameter(c, "GroupDescription"));
	answer_action(c, "<return>true</return>");
}

/* Finds the object of a parameter such as "sg-107". */
static struct provider_object *find_by_parameter(struct provider *p, struct provider_call *c,
						 enum provider_kind kind, const char *name)
{
	const char *dash = strchr(provider_parameter(c, name), '-');

	return dash ? provider_find(p, c, kind, provider_number(dash + 1)) : NULL;
}

static const char *read_rule_part(struct provider_call *c, int n, const char *part)
{
	return provider_parameter(c, arena_printf(c->arena, "IpPermissions.%d.%s", n, part));
}

static void authorize_ingress(struct provider *p, struct provider_call *c)
{
	struct provider_object *o = find_by_parameter(p, c, PROVIDER_GROUP, "GroupId");
	const char *rules = "";

	if (!o) {
		refuse_at_amazon(c, 400, "InvalidGroup.NotFound");
		return;
	}
	for (int n = 1; n < RULES_MAX && *read_rule_part(c, n, "IpProtocol"); n++) {
		const char *peer = read_rule_part(c, n, "Groups.1.GroupId");
		const char *six = read_rule_part(c, n, "Ipv6Ranges.1.CidrIpv6");
		const char *rule = arena_printf(
			c->arena,
			*six  ? "<item><ipProtocol>%s</ipProtocol><fromPort>%s</fromPort><toPort>%s"
				"</toPort><ipv6Ranges><item><cidrIpv6>%s</cidrIpv6></item>"
				"</ipv6Ranges></item>" :
			*peer ? "<item><ipProtocol>%s</ipProtocol>%s%s<groups><item><groupId>%s"
				"</groupId></item></groups></item>" :
				"<item><ipProtocol>%s</ipProtocol><fromPort>%s</fromPort><toPort>%s"
				"</toPort><ipRanges><item><cidrIp>%s</cidrIp></item>"
				"</ipRanges></item>",
			read_rule_part(c, n, "IpProtocol"), read_rule_part(c, n, "FromPort"),
			read_rule_part(c, n, "ToPort"),
			*six  ? six :
			*peer ? peer :
				read_rule_part(c, n, "IpRanges.1.CidrIp"));

		if (strstr(o->place, rule)) {
			refuse_at_amazon(c, 400, "InvalidPermission.Duplicate");
			return;
		}
		rules = arena_printf(c->arena, "%s%s", rules, rule);
	}
	o->place = arena_printf(c->arena, "%s%s", o->place, rules);
	answer_action(c, "<return>true</return>");
}

/* ---- instances --------------------------------------------------------------------------- */

static const struct amazon_subnet *find_subnet(const char *id)
{
	static const struct amazon_subnet unknown = { .zone = "" };

	for (size_t i = 0; i < COUNT(subnets); i++)
		if (strcmp(subnets[i].id, id) == 0)
			return &subnets[i];
	return &unknown;
}

static const char *write_amazon_instance(struct provider *p, struct provider_call *c,
					 const struct provider_object *o)
{
	int is_busy = o->busy_ms > p->now_ms,
	    has_ended = o->is_deleted || (o->is_doomed && !is_busy);
	const char *state = has_ended ? "terminated" :
			    o->is_off ? (is_busy ? "stopping" : "stopped") :
					(is_busy ? "pending" : "running");
	const char *address =
		strcmp(state, "running") == 0 ?
			arena_printf(c->arena, "<ipAddress>192.0.2.%d</ipAddress>", o->id) :
			"";
	const char *inner =
		arena_printf(c->arena, "<privateIpAddress>10.0.0.%d</privateIpAddress>", o->id);

	if (o->has_ipv6)
		address = arena_printf(c->arena, "<ipv6Address>2001:db8::%d</ipv6Address>", o->id);
	return arena_printf(
		c->arena,
		"<instancesSet><item><instanceId>i-%d</instanceId><instanceState><code>0"
		"</code><name>%s</name></instanceState><subnetId>%s</subnetId>"
		"%s%s<stateReason><message>"
		"Server.InternalError</message></stateReason><clientToken>%s</clientToken>"
		"</item></instancesSet>",
		o->id, state, o->place, find_subnet(o->place)->lacks_ipv4 ? "" : inner, address,
		o->text);
}

static const char *find_name_tag(struct provider_call *c)
{
	for (int n = 1;; n++) {
		const char *tag = arena_printf(c->arena, "TagSpecification.1.Tag.%d", n);
		const char *key = provider_parameter(c, arena_printf(c->arena, "%s.Key", tag));

		if (!*key || strcmp(key, "Name") == 0)
			return provider_parameter(c, arena_printf(c->arena, "%s.Value", tag));
	}
}

static bool asks_for_ipv6(struct provider_call *c)
{
	return *provider_parameter(c, "NetworkInterface.1.Ipv6AddressCount") != 0;
}

static bool has_addresses_asked_for(struct provider_call *c, const struct amazon_subnet *s)
{
	const char *four = provider_parameter(c, "NetworkInterface.1.AssociatePublicIpAddress");

	if (s->lacks_ipv4 && strcmp(four, "true") == 0)
		return false;
	return !asks_for_ipv6(c) || (s->ipv6_state && strcmp(s->ipv6_state, "associated") == 0);
}

/* With a subnet, a client token is idempotent only within its zone. In another zone, the same token
 * starts another instance. */
static void run_instances(struct provider *p, struct provider_call *c)
{
	const char *token = provider_parameter(c, "ClientToken");
	const char *subnet = provider_parameter(c, "NetworkInterface.1.SubnetId");
	const char *type = provider_parameter(c, "InstanceType"), *zone = find_subnet(subnet)->zone;
	int is_spot = *provider_parameter(c, "InstanceMarketOptions.MarketType") != 0;

	p->order = arena_str(c->arena, c->query);
	for (struct provider_object *o = p->objects; o < p->objects + p->object_count; o++)
		if (o->kind == PROVIDER_SERVER && strcmp(o->text, token) == 0 &&
		    strcmp(find_subnet(o->place)->zone, zone) == 0) {
			if (strcmp(o->place, subnet) == 0)
				answer_action(c, write_amazon_instance(p, c, o));
			else
				refuse_at_amazon(c, 400, "IdempotentParameterMismatch");
			return;
		}
	if (!find_known_pair(p, c, "KeyName")) {
		refuse_at_amazon(c, 400, "InvalidKeyPair.NotFound");
	} else if (!find_by_parameter(p, c, PROVIDER_GROUP,
				      "NetworkInterface.1.SecurityGroupId.1")) {
		refuse_at_amazon(c, 400, "InvalidGroup.NotFound");
	} else if (*provider_parameter(c,
				       "InstanceMarketOptions.SpotOptions.BlockDurationMinutes") ||
		   !has_addresses_asked_for(c, find_subnet(subnet))) {
		refuse_at_amazon(c, 400, "InvalidParameterValue");
	} else if (!is_offered(type, zone)) {
		refuse_at_amazon(c, 400, "Unsupported");
	} else if (provider_is_sold_out(p, type, zone)) {
		refuse_at_amazon(c, is_spot ? 400 : 500,
				 is_spot ? "UnfulfillableCapacity" :
					   "InsufficientInstanceCapacity");
	} else {
		struct provider_object *o =
			provider_add(p, PROVIDER_SERVER, find_name_tag(c), token);

		o->place = subnet;
		o->has_ipv6 = asks_for_ipv6(c);
		answer_action(c, write_amazon_instance(p, c, o));
	}
}

static void describe_instances(struct provider *p, struct provider_call *c)
{
	const struct provider_object *named =
		find_by_parameter(p, c, PROVIDER_SERVER, "InstanceId.1");
	int is_by_id = *provider_parameter(c, "InstanceId.1") != 0;
	struct strings list = { NULL, 0 };

	for (const struct provider_object *o = p->objects; o < p->objects + p->object_count; o++)
		if (is_by_id ? o == named :
			       o->kind == PROVIDER_SERVER && provider_is_listed(p, c, o) &&
				       passes_filter(c, "client-token", o->text))
			provider_append(c, &list, write_amazon_instance(p, c, o));
	if (is_by_id && !named)
		refuse_at_amazon(c, 400, "InvalidInstanceID.NotFound");
	else
		answer_amazon_page(p, c, "reservationSet", list);
}

static void change_instance(struct provider *p, struct provider_call *c)
{
	struct provider_object *o = find_by_parameter(p, c, PROVIDER_SERVER, "InstanceId.1");
	const char *action = provider_parameter(c, "Action");

	if (!o) {
		refuse_at_amazon(c, 400, "InvalidInstanceID.NotFound");
		return;
	}
	o->is_deleted |= strcmp(action, "TerminateInstances") == 0;
	o->is_off = strcmp(action, "StopInstances") == 0;
	o->has_lost_power = strcmp(provider_parameter(c, "SkipOsShutdown"), "true") == 0;
	o->busy_ms = p->now_ms + TRANSITION_MS;
	answer_action(c, "<return>true</return>");
}

/* ---- credentials and limits -------------------------------------------------------------- */

static const char *current_role_id(struct provider *p, struct arena *a)
{
	return arena_printf(a, "ROLE%d",
			    p->weather.role_ms ? (int)(p->now_ms / p->weather.role_ms) : 0);
}

/* Returns true if the request may read the credentials. The agent of ECS needs no token; that of
 * EKS needs the pod's. */
static bool may_read_metadata(const struct provider_call *c, const char *headers)
{
	if (slice_is(c->path, "/v2/credentials/task"))
		return true;
	if (slice_is(c->path, "/v1/credentials"))
		return strcmp(headers, "Authorization: pod token\r\n") == 0;
	return strstr(headers, "X-aws-ec2-metadata-token: ticket\r\n") != nullptr;
}

static void refuse_at_sts(struct provider_call *c, int status, const char *code)
{
	provider_answer(c, status,
			"<ErrorResponse xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\"><Error>"
			"<Type>Sender</Type><Code>%s</Code><Message>no</Message></Error>"
			"<RequestId>1</RequestId></ErrorResponse>",
			code);
}

void provider_amazon_sts(struct provider *p, struct provider_call *c)
{
	const char *id = current_role_id(p, c->arena);

	c->query = c->request->body;
	if (strcmp(provider_parameter(c, "Action"), "AssumeRoleWithWebIdentity") != 0 ||
	    strcmp(provider_parameter(c, "Version"), "2011-06-15") != 0)
		refuse_at_sts(c, 400, "InvalidAction");
	else if (strlen(provider_parameter(c, "RoleSessionName")) < 2)
		refuse_at_sts(c, 400, "ValidationError");
	else if (strcmp(provider_parameter(c, "WebIdentityToken"), "jwt") != 0)
		refuse_at_sts(c, 400, "InvalidIdentityToken");
	else if (strcmp(provider_parameter(c, "RoleArn"), "arn:ci") != 0)
		refuse_at_sts(c, 403, "AccessDenied");
	else
		provider_answer(c, 200,
				"<AssumeRoleWithWebIdentityResponse>\n"
				"<AssumeRoleWithWebIdentityResult><Credentials>\n"
				"<AccessKeyId>%s</AccessKeyId>\n"
				"<SecretAccessKey>%s-secret</SecretAccessKey>\n"
				"<SessionToken>%s-token</SessionToken>\n"
				"</Credentials></AssumeRoleWithWebIdentityResult>\n"
				"</AssumeRoleWithWebIdentityResponse>\n",
				id, id, id);
}

void provider_amazon_metadata(struct provider *p, struct provider_call *c)
{
	const char *word, *headers = c->request->headers ? c->request->headers : "";
	const char *id = current_role_id(p, c->arena);

	p->metadata_requests++;
	if (provider_is(c, "PUT", "/latest/api/token", &word) && strstr(headers, "-ttl-seconds: "))
		provider_answer(c, 200, "ticket");
	else if (!may_read_metadata(c, headers))
		provider_answer(c, 401, "%s", "");
	else if (slice_is(c->path, "/latest/meta-data/iam/security-credentials/"))
		provider_answer(c, 200, "runner");
	else
		provider_answer(c, 200,
				"{\"AccessKeyId\":\"%s\",\"SecretAccessKey\":\"%s-secret\","
				"\"Token\":\"%s-token\"}",
				id, id, id);
}

/* Returns true if the request was signed with exactly this id, secret and token, at the time that
 * it names. */
static bool is_signed_with(struct provider_call *c, const char *id, const char *secret,
			   const char *token)
{
	const char *d = c->request->headers + strlen("X-Amz-Date: ");
	const char *date =
		arena_printf(c->arena, "%.4s-%.2s-%.5s:%.2s:%.3s", d, d + 4, d + 6, d + 11, d + 13);
	struct sigv4 s = { .access_key = id,
			   .secret_key = secret,
			   .session_token = token,
			   .region = "us-east-1",
			   .service = "ec2",
			   .host = strstr(c->request->url, "://") + 3,
			   .method = "POST",
			   .query = "",
			   .content_type = CALL_FORM,
			   .body = c->request->body };

	return strstr(d, arena_printf(c->arena, "Credential=%s/", id)) &&
	       time_parse(slice_of(date), &s.now_ns) == 0 &&
	       strcmp(sigv4_headers(&s, c->arena), c->request->headers) == 0;
}

static bool is_authentic(struct provider *p, struct provider_call *c)
{
	const char *role = current_role_id(p, c->arena);

	if (is_signed_with(c, strcmp(p->secret, "rotated") == 0 ? "ROTATED" : "AKID", p->secret,
			   ""))
		return true;
	c->is_other_account = is_signed_with(c, "OTHER", "other", "");
	return c->is_other_account ||
	       is_signed_with(c, role, arena_printf(c->arena, "%s-secret", role),
			      arena_printf(c->arena, "%s-token", role));
}

void provider_amazon(struct provider *p, struct provider_call *c, int trouble)
{
	/* The token buckets for reads, for changes, and for launches. */
	static const uint32_t sizes[] = { 100, 50, 5 }, gaps_ms[] = { 50, 200, 500 };
	static const struct {
		const char *action;
		void (*serve)(struct provider *p, struct provider_call *c);
		int bucket, needs_wide_policy;
	} actions[] = {
		{ "DescribeInstances", describe_instances, 0, 0 },
		{ "DescribeInstanceTypeOfferings", describe_offerings, 0, 1 },
		{ "DescribeInstanceTypes", describe_types, 0, 1 },
		{ "DescribeImages", describe_images, 0, 1 },
		{ "DescribeSubnets", describe_subnets, 0, 0 },
		{ "DescribeKeyPairs", describe_pairs, 0, 0 },
		{ "DescribeSecurityGroups", describe_groups, 0, 0 },
		{ "ImportKeyPair", import_pair, 1, 0 },
		{ "DeleteKeyPair", delete_pair, 1, 0 },
		{ "CreateSecurityGroup", create_amazon_group, 1, 0 },
		{ "AuthorizeSecurityGroupIngress", authorize_ingress, 1, 0 },
		{ "RunInstances", run_instances, 2, 0 },
		{ "StartInstances", change_instance, 2, 0 },
		{ "StopInstances", change_instance, 1, 0 },
		{ "RebootInstances", change_instance, 1, 0 },
		{ "TerminateInstances", change_instance, 1, 0 },
	};
	size_t i = 0;

	c->query = c->request->body;
	while (i < COUNT(actions) &&
	       strcmp(actions[i].action, provider_parameter(c, "Action")) != 0)
		i++;
	int b = i < COUNT(actions) ? actions[i].bucket : 0;

	if (trouble == 500)
		refuse_at_amazon(c, 500, "InternalError");
	else if (trouble || !provider_take(p, &p->buckets[b], sizes[b], gaps_ms[b]))
		refuse_at_amazon(c, 503, "RequestLimitExceeded");
	else if (!is_authentic(p, c))
		refuse_at_amazon(c, 401, "AuthFailure");
	else if (i == COUNT(actions))
		refuse_at_amazon(c, 400, "InvalidAction");
	else if (actions[i].needs_wide_policy && p->weather.has_narrow_policy)
		refuse_at_amazon(c, 403, "UnauthorizedOperation");
	else
		actions[i].serve(p, c);
}
