/*
 * The driver `amazonec2`: instances, with EC2's Query API of 2016-11-15, whose answers are XML. A
 * client token, saved before the request, makes sure that repeating it creates no second instance,
 * and finds an instance whose answer was lost.
 */
#include <string.h>

#include "applets/machine/call.h"
#include "applets/machine/driver.h"
#include "applets/machine/sigv4.h"
#include "applets/machine/swarm.h"
#include "codec/base64.h"
#include "http/url.h"

enum { FORM_MAX = 128 << 10, TOKEN_BYTES = 12, KNOWN_TRIES = 60 };

/* Debian's account at Amazon: https://wiki.debian.org/Cloud/AmazonEC2Image */
#define DEBIAN "136693071363"

static const struct setting settings[] = {
	{ "amazonec2-access-key", "AWS_ACCESS_KEY_ID", "AccessKey", SETTING_TEXT, 0, NULL,
	  "AWS access key" },
	{ "amazonec2-ami", "AWS_AMI", "AMI", SETTING_TEXT, 0, NULL,
	  "AWS machine image (default: the newest Debian 13)" },
	{ "amazonec2-device-name", "AWS_DEVICE_NAME", "DeviceName", SETTING_TEXT, 0, "/dev/xvda",
	  "Root device of the image" },
	{ "amazonec2-endpoint", "AWS_ENDPOINT", "Endpoint", SETTING_TEXT, 0, NULL,
	  "Address of the API (default: the region's)" },
	{ "amazonec2-instance-type", "AWS_INSTANCE_TYPE", "InstanceType", SETTING_TEXT, 0,
	  "t3.micro", "AWS instance type" },
	{ "amazonec2-region", "AWS_DEFAULT_REGION", "Region", SETTING_TEXT, 0, "us-east-1",
	  "AWS region" },
	{ "amazonec2-root-size", "AWS_ROOT_SIZE", "RootSize", SETTING_NUMBER, 0, NULL,
	  "Size of the root disk in GB" },
	{ "amazonec2-secret-key", "AWS_SECRET_ACCESS_KEY", "SecretKey", SETTING_TEXT,
	  SETTING_SECRET, NULL, "AWS secret key, or @FILE" },
	{ "amazonec2-security-group", "AWS_SECURITY_GROUP", "SecurityGroupName", SETTING_TEXT, 0,
	  "docker-machine", "AWS security group; is created if it does not exist" },
	{ "amazonec2-session-token", "AWS_SESSION_TOKEN", "SessionToken", SETTING_TEXT,
	  SETTING_SECRET, NULL, "AWS session token" },
	{ "amazonec2-ssh-user", "AWS_SSH_USER", MACHINE_SSH_USER, SETTING_TEXT, 0, "admin",
	  "SSH user of the image" },
	{ "amazonec2-subnet-id", "AWS_SUBNET_ID", "SubnetId", SETTING_TEXT, 0, NULL,
	  "AWS subnet (default: one of the default VPC)" },
	{ "amazonec2-userdata", "AWS_USERDATA", "UserDataFile", SETTING_TEXT, 0, NULL,
	  "File with user data for cloud-init" },
	{ "amazonec2-vpc-id", "AWS_VPC_ID", "VpcId", SETTING_TEXT, 0, NULL, "AWS VPC" },
	{ "amazonec2-zone", "AWS_ZONE", "Zone", SETTING_TEXT, 0, NULL, "Zone in the region: a, b" },
	{ .flag = NULL },
};

/* ---- requests and answers --------------------------------------------------------------- */

/* Appends "&NAME=value", encoded. */
static void add_parameter(struct buf *form, const char *name, const char *value)
{
	buf_printf(form, "&%s=", name);
	http_url_encode(form, slice_of(value));
}

static void add_base64_parameter(struct buf *form, const char *name, const char *value)
{
	struct buf encoded;

	buf_init(&encoded, FORM_MAX);
	base64_encode(slice_of(value), &encoded);
	add_parameter(form, name, buf_str(&encoded));
	buf_done(&encoded);
}

/* Returns the text of the first element with this name in *rest, and moves *rest behind its tag; ""
 * without such an element. */
static const char *cut_xml_element(struct machine *m, const char *name, struct slice *rest)
{
	const char *tag = arena_printf(m->arena, "<%s>", name);
	const char *at = rest->len ? memmem(rest->data, rest->len, tag, strlen(tag)) : NULL;
	char *text;

	if (!at)
		return "";
	*rest = slice_skip(*rest, (size_t)(at - rest->data) + strlen(tag));
	text = arena_str(m->arena, (struct slice){ rest->data, slice_find(*rest, '<') });
	/* The text may reach config.json, which must stay valid UTF-8. */
	for (char *c = text; *c; c++)
		*c = *c < ' ' || *c > '~' ? '?' : *c;
	return text;
}

static const char *find_xml_element(struct machine *m, const char *name, struct slice text)
{
	return cut_xml_element(m, name, &text);
}

/* Sends an action with its parameters, "&Name=value..." or "". An error's msg has Amazon's code and
 * message; 400 with a code that contains "NotFound" is ERR_NOT_FOUND, one with "Duplicate"
 * ERR_EXISTS. */
static int ask_amazon(struct machine *m, const char *action, const char *parameters,
		      struct slice *answer, struct errmsg *msg)
{
	const char *region = driver_text(m, "Region"), *endpoint = driver_text(m, "Endpoint");
	struct sigv4 s = {
		.access_key = driver_text(m, "AccessKey"), .session_token = "", .region = region,
		.service = "ec2", .method = "POST", .query = "", .content_type = CALL_FORM,
		.now_ns = m->world->wall_ns(m->world),
	};
	struct call c = { .provider = "Amazon" };
	const char *code;
	int err = driver_secret(m, "SecretKey", &s.secret_key, msg);

	if (err < 0)
		return err;
	/* Only temporary keys have a session token. */
	(void)driver_secret(m, "SessionToken", &s.session_token, NULL);
	if (strpbrk(s.access_key, "\r\n") || strpbrk(s.session_token, "\r\n"))
		return errmsg_set(msg, ERR_INVALID, "Amazon: a key has more than one line");
	c.url = *endpoint ? endpoint :
		arena_printf(m->arena, "https://ec2.%s.amazonaws.com", call_encode(m, region));
	s.host = strstr(c.url, "://") ? strstr(c.url, "://") + 3 : c.url;
	s.host = arena_str(m->arena, (struct slice){ s.host, strcspn(s.host, "/") });
	c.form = arena_printf(m->arena, "Action=%s&Version=2016-11-15%s", action, parameters);
	s.body = slice_of(c.form);
	c.headers = sigv4_headers(&s, m->arena);
	err = call_text(m, &c, answer, msg);
	if (err < 0 || c.status / 100 == 2)
		return err;
	code = find_xml_element(m, "Code", *answer);
	err = strstr(code, "NotFound") ? ERR_NOT_FOUND : strstr(code, "Duplicate") ? ERR_EXISTS :
		c.status >= 500 ? ERR_UNAVAILABLE : ERR_INVALID;
	return errmsg_set(msg, err, "Amazon: %s: %s (HTTP status %d)", code,
			  find_xml_element(m, "Message", *answer), c.status);
}

/* Sends an action with one parameter. name may begin with others: "Force=true&InstanceId.1". */
static int ask_about(struct machine *m, const char *action, const char *name, const char *value,
		     struct slice *answer, struct errmsg *msg)
{
	struct buf form;
	int err;

	buf_init(&form, FORM_MAX);
	add_parameter(&form, name, value);
	err = ask_amazon(m, action, buf_str(&form), answer, msg);
	buf_done(&form);
	return err;
}

/* ---- image, key, security group ----------------------------------------------------------- */

/* Chooses the newest image: its name ends with the date. */
static int choose_image(struct machine *m, struct errmsg *msg)
{
	const char *newest = "";
	struct slice answer = { NULL, 0 };
	int err;

	if (*driver_text(m, "AMI"))
		return 0;
	err = ask_amazon(m, "DescribeImages", "&Owner.1=" DEBIAN "&Filter.1.Name=name"
		"&Filter.1.Value.1=debian-13-amd64-%2A", &answer, msg);
	while (err == 0 && answer.len) {
		const char *id = cut_xml_element(m, "imageId", &answer);
		const char *name = cut_xml_element(m, "name", &answer);

		if (!*id)
			break;
		if (strcmp(name, newest) > 0) {
			newest = name;
			driver_set_text(m, "AMI", id);
		}
	}
	return err < 0 || *newest ? err : errmsg_set(msg, ERR_NOT_FOUND, "Amazon has no image of "
		"Debian 13 in %s: name one with --amazonec2-ami", driver_text(m, "Region"));
}

/* Completes the subnet and its VPC from what the user has named. */
static int choose_vpc_subnet(struct machine *m, struct errmsg *msg)
{
	const char *subnet = driver_text(m, "SubnetId"), *vpc = driver_text(m, "VpcId");
	struct slice answer;
	int err = ask_about(m, "DescribeSubnets", arena_printf(m->arena, "Filter.1.Name="
		"availability-zone&Filter.1.Value.1=%%2A%s&Filter.2.Name=%s&Filter.2.Value.1",
		call_encode(m, driver_text(m, "Zone")),
		*subnet ? "subnet-id" : *vpc ? "vpc-id" : "default-for-az"),
		*subnet ? subnet : *vpc ? vpc : "true", &answer, msg);

	if (err < 0)
		return err;
	driver_set_text(m, "SubnetId", find_xml_element(m, "subnetId", answer));
	driver_set_text(m, "VpcId", find_xml_element(m, "vpcId", answer));
	return *driver_text(m, "SubnetId") ? 0 : errmsg_set(msg, ERR_NOT_FOUND, "Amazon has no "
		"such subnet: check --amazonec2-subnet-id, -vpc-id and -zone");
}

static int import_key(struct machine *m, struct errmsg *msg)
{
	struct slice answer;
	struct buf form;
	const char *text;
	int err = machine_make_key(m, &text, msg);

	if (err < 0 || *driver_text(m, "KeyName"))
		return err;
	driver_set_text(m, "KeyName", m->name);
	err = machine_save(m, msg);
	if (err < 0)
		return err;
	buf_init(&form, FORM_MAX);
	add_parameter(&form, "KeyName", m->name);
	add_base64_parameter(&form, "PublicKeyMaterial", text);
	err = ask_amazon(m, "ImportKeyPair", buf_str(&form), &answer, msg);
	buf_done(&form);
	return err;
}

#define RULE "&IpPermissions.1."
#define FROM_ALL(port) "tcp" RULE "FromPort=" port RULE "ToPort=" port RULE "IpRanges.1.CidrIp"

/* Opens SSH and the ports with TLS to all, and every port to the group's own machines. */
static int open_ports(struct machine *m, const char *group, struct errmsg *msg)
{
	const char *const rules[][2] = {
		{ FROM_ALL("22"), "0.0.0.0/0" }, { FROM_ALL("2376"), "0.0.0.0/0" },
		{ FROM_ALL(SWARM_API_PORT), "0.0.0.0/0" }, { "-1" RULE "Groups.1.GroupId", group },
	};
	int err = 0;

	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules) && err == 0; i++) {
		struct slice answer;

		err = ask_about(m, "AuthorizeSecurityGroupIngress", arena_printf(m->arena,
			"GroupId=%s" RULE "IpProtocol=%s", call_encode(m, group), rules[i][0]),
			rules[i][1], &answer, msg);
		err = err == ERR_EXISTS ? 0 : err;
	}
	return err;
}

/* Finds the security group, which all machines of a VPC share, or creates it. ERR_EXISTS: another
 * machine's `create` was faster. */
static int prepare_group(struct machine *m, const char **group, struct errmsg *msg)
{
	const char *name = driver_text(m, "SecurityGroupName");
	const char *vpc = call_encode(m, driver_text(m, "VpcId"));
	struct slice answer;
	int err = ask_about(m, "DescribeSecurityGroups", arena_printf(m->arena, "Filter.1.Name="
		"vpc-id&Filter.1.Value.1=%s&Filter.2.Name=group-name&Filter.2.Value.1", vpc), name,
		&answer, msg);

	*group = err == 0 ? find_xml_element(m, "groupId", answer) : "";
	if (**group && strcmp(name, "docker-machine") != 0)
		return 0;	/* the user's own group */
	if (err == 0 && !**group)
		err = ask_about(m, "CreateSecurityGroup", arena_printf(m->arena, "VpcId=%s"
			"&GroupDescription=Docker+Machine&GroupName", vpc), name, &answer, msg);
	if (err < 0)
		return err;
	*group = find_xml_element(m, "groupId", answer);
	return open_ports(m, *group, msg);
}

/* ---- the instance ------------------------------------------------------------------------- */

static int make_client_token(struct machine *m, struct errmsg *msg)
{
	uint8_t bytes[TOKEN_BYTES];
	struct buf text;

	if (*driver_text(m, "ClientToken"))
		return 0;
	m->world->random(m->world, bytes, sizeof(bytes));
	buf_init(&text, FORM_MAX);
	base64_encode((struct slice){ (const char *)bytes, sizeof(bytes) }, &text);
	driver_set_text(m, "ClientToken", buf_str(&text));
	buf_done(&text);
	return machine_save(m, msg);
}

static int run_instance(struct machine *m, const char *group, struct errmsg *msg)
{
	static const char *const texts[][2] = {
		{ "ImageId", "AMI" }, { "InstanceType", "InstanceType" }, { "KeyName", "KeyName" },
		{ "ClientToken", "ClientToken" }, { "NetworkInterface.1.SubnetId", "SubnetId" },
	};
	struct slice answer;
	struct buf form;
	const char *data;
	int err = driver_user_data(m, &data, msg);

	if (err == 0)
		err = make_client_token(m, msg);
	if (err < 0)
		return err;
	buf_init(&form, FORM_MAX);
	buf_add_str(&form, "&MinCount=1&MaxCount=1&TagSpecification.1.ResourceType=instance"
		"&TagSpecification.1.Tag.1.Key=Name&NetworkInterface.1.DeviceIndex=0"
		"&NetworkInterface.1.AssociatePublicIpAddress=true");
	add_parameter(&form, "TagSpecification.1.Tag.1.Value", m->name);
	add_parameter(&form, "NetworkInterface.1.SecurityGroupId.1", group);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		if (*driver_text(m, texts[i][1]))
			add_parameter(&form, texts[i][0], driver_text(m, texts[i][1]));
	if (driver_number(m, "RootSize"))
		buf_printf(&form, "&BlockDeviceMapping.1.DeviceName=%s"
			"&BlockDeviceMapping.1.Ebs.VolumeSize=%d",
			call_encode(m, driver_text(m, "DeviceName")),
			(int)driver_number(m, "RootSize"));
	add_base64_parameter(&form, "UserData", data);
	err = ask_amazon(m, "RunInstances", buf_str(&form), &answer, msg);
	buf_done(&form);
	if (err < 0)
		return driver_name_settings(m, (const char *const[]){ "AMI", "InstanceType",
			"Region", NULL }, err, msg);
	if (!*find_xml_element(m, "instanceId", answer))
		return errmsg_set(msg, ERR_CORRUPT, "Amazon: its answer has no instanceId");
	driver_set_text(m, "InstanceId", find_xml_element(m, "instanceId", answer));
	return machine_save(m, msg);
}

static int get_instance_state(struct machine *m, enum machine_state *state, struct errmsg *msg)
{
	static const struct {
		const char *name;
		enum machine_state state;
	} states[] = {
		{ "pending", MACHINE_STARTING }, { "running", MACHINE_RUNNING },
		{ "stopping", MACHINE_STOPPING }, { "stopped", MACHINE_STOPPED },
	};
	const char *name, *address;
	struct slice answer;
	int err;

	/* `ls` and `ip` work without the key, which is not saved. */
	if (driver_lacks_secret(m, "SecretKey"))
		return driver_dial(m, state);
	err = ask_about(m, "DescribeInstances", "InstanceId.1", driver_text(m, "InstanceId"),
			&answer, msg);
	if (err < 0)
		return err;
	driver_set_text(m, "PrivateIPAddress", find_xml_element(m, "privateIpAddress", answer));
	address = find_xml_element(m, "ipAddress", answer);
	cut_xml_element(m, "instanceState", &answer);
	name = cut_xml_element(m, "name", &answer);
	*state = MACHINE_ERROR;
	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
		if (strcmp(states[i].name, name) == 0)
			*state = states[i].state;
	return *address ? driver_take_address(m, address, "Amazon's ipAddress", msg) : 0;
}

static int check_amazonec2(struct machine *m, struct errmsg *msg)
{
	struct slice answer;
	int err;

	if (!*driver_text(m, "AccessKey"))
		return errmsg_set(msg, ERR_INVALID, "amazonec2 driver requires the "
			"--amazonec2-access-key option, or $AWS_ACCESS_KEY_ID");
	if (!*driver_text(m, "KeyName")) {
		err = ask_about(m, "DescribeKeyPairs", "KeyName.1", m->name, &answer, msg);
		if (err == 0)
			return errmsg_set(msg, ERR_EXISTS, "Amazon already has a key pair \"%s\"",
					  m->name);
		if (err != ERR_NOT_FOUND)
			return err;
	}
	err = choose_image(m, msg);
	return err < 0 ? err : choose_vpc_subnet(m, msg);
}

/* Waits until Amazon knows the new instance: its answers may be some seconds old. */
static int wait_until_known(struct machine *m, struct errmsg *msg)
{
	enum machine_state state;
	int err = ERR_NOT_FOUND;

	for (int i = 0; i < KNOWN_TRIES && err == ERR_NOT_FOUND; i++) {
		if (m->world->wait(m->world, 1000))
			return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
		err = get_instance_state(m, &state, msg);
	}
	return err;
}

static int create_amazonec2(struct machine *m, struct errmsg *msg)
{
	const char *group = "";
	int err = import_key(m, msg);

	if (err == 0 && !*driver_text(m, "InstanceId")) {
		err = prepare_group(m, &group, msg);
		/* A new group needs a moment until all of Amazon's servers know it. */
		if ((err == ERR_EXISTS || err == ERR_NOT_FOUND) && !m->world->wait(m->world, 3000))
			err = prepare_group(m, &group, msg);
		if (err == 0)
			err = run_instance(m, group, msg);
	}
	if (err < 0)
		return err;
	machine_say(m, "Instance %s is starting...", driver_text(m, "InstanceId"));
	err = wait_until_known(m, msg);
	return err < 0 ? err : driver_wait(m, MACHINE_RUNNING, msg);
}

/* Deletes the instance and its key pair. An instance whose answer was lost has our client token. */
static int remove_amazonec2(struct machine *m, struct errmsg *msg)
{
	const char *id = driver_text(m, "InstanceId"), *token = driver_text(m, "ClientToken");
	struct slice answer;
	int err = 0;

	if (!*id && *token) {
		err = ask_about(m, "DescribeInstances",
				"Filter.1.Name=client-token&Filter.1.Value.1", token, &answer, msg);
		if (err < 0)
			return err;
		id = find_xml_element(m, "instanceId", answer);
	}
	if (*id)
		err = ask_about(m, "TerminateInstances", "InstanceId.1", id, &answer, msg);
	if ((err == 0 || err == ERR_NOT_FOUND) && *driver_text(m, "KeyName") &&
	    !driver_flag(m, "ExistingKey"))
		err = ask_about(m, "DeleteKeyPair", "KeyName", driver_text(m, "KeyName"), &answer,
				msg);
	return err == ERR_NOT_FOUND ? 0 : err;
}

static int act_on_instance(struct machine *m, enum driver_act act, struct errmsg *msg)
{
	static const char *const actions[] = {
		[DRIVER_START] = "StartInstances", [DRIVER_STOP] = "StopInstances",
		[DRIVER_KILL] = "StopInstances", [DRIVER_RESTART] = "RebootInstances",
	};
	struct slice answer;

	return ask_about(m, actions[act], act == DRIVER_KILL ? "Force=true&InstanceId.1" :
		"InstanceId.1", driver_text(m, "InstanceId"), &answer, msg);
}

const struct driver driver_amazonec2 = {
	.name = "amazonec2", .settings = settings, .check = check_amazonec2,
	.create = create_amazonec2, .remove = remove_amazonec2, .act = act_on_instance,
	.state = get_instance_state, .noun = "instance", .id_key = "InstanceId",
};
