/*
 * The driver `amazonec2`: instances and their key pairs. The config has docker-machine's members. A
 * client token makes sure that repeating a request creates no second instance, and finds an
 * instance whose answer was lost (cloud.h); a key pair is found by its name and its public key.
 */
#include <string.h>

#include "applets/machine/drivers/amazon_api.h"
#include "applets/machine/drivers/amazon_choice.h"
#include "applets/machine/drivers/amazon_groups.h"
#include "applets/machine/drivers/amazon_keys.h"
#include "codec/base64.h"

enum { ENCODED_MAX = 128 << 10, PUBLIC_KEY_MAX = 16 << 10, PRICE_PLACES = 6 };

static const struct setting settings[] = {
	{ "amazonec2-access-key", "AWS_ACCESS_KEY_ID", "AccessKey", SETTING_TEXT, SETTING_KEY_ID,
	  NULL, "AWS access key (default: that of $AWS_PROFILE, or of this host's role)" },
	{ "amazonec2-ami", "AWS_AMI", "AMI", SETTING_TEXT, 0, NULL,
	  "AWS machine image (default: the newest Debian)" },
	{ "amazonec2-block-duration-minutes", NULL, "BlockDurationMinutes", SETTING_NUMBER, 0, NULL,
	  "Has no effect: Amazon no longer sells spot instances with a fixed duration" },
	{ "amazonec2-device-name", "AWS_DEVICE_NAME", "DeviceName", SETTING_TEXT, 0, NULL,
	  "Root device (default: the image's)" },
	{ "amazonec2-endpoint", "AWS_ENDPOINT", "Endpoint", SETTING_TEXT, SETTING_FIXED, NULL,
	  "URL or host of the API (default: the region's)" },
	{ "amazonec2-iam-instance-profile", "AWS_INSTANCE_PROFILE", "IamInstanceProfile",
	  SETTING_TEXT, 0, NULL, "Name or ARN of an instance profile for the machine" },
	{ "amazonec2-insecure-transport", "AWS_INSECURE_TRANSPORT", "DisableSSL", SETTING_FLAG, 0,
	  NULL, "Reach the host of --amazonec2-endpoint without TLS" },
	{ "amazonec2-instance-type", "AWS_INSTANCE_TYPE", "InstanceType", SETTING_TEXT, 0,
	  "t3.micro", "AWS instance type" },
	{ "amazonec2-ipv6-address-only", "AWS_IPV6_ADDRESS_ONLY", AMAZON_BY_IPV6, SETTING_FLAG,
	  SETTING_FIXED, NULL, "Give the machine IPv6 and no public IPv4; its subnet needs IPv6" },
	{ "amazonec2-keypair-name", "AWS_KEYPAIR_NAME", "KeyPairName", SETTING_TEXT, SETTING_FIXED,
	  NULL, "Key pair of the account; needs --amazonec2-ssh-keypath (default: a new one)" },
	{ "amazonec2-metadata-token", NULL, "MetadataTokenSetting", SETTING_TEXT, 0, NULL,
	  "Whether the metadata service needs a token: required or optional" },
	{ "amazonec2-metadata-token-response-hop-limit", NULL, "MetadataTokenResponseHopLimit",
	  SETTING_NUMBER, 0, NULL, "Hops that such a token may travel; containers need 2" },
	{ "amazonec2-monitoring", NULL, "Monitoring", SETTING_FLAG, 0, NULL,
	  "Enable detailed monitoring in CloudWatch" },
	{ "amazonec2-open-port", NULL, "OpenPorts", SETTING_LIST, 0, NULL,
	  "Port to open to all in the first security group: 80, 53/udp, 8000-8010" },
	{ "amazonec2-private-address-only", NULL, "PrivateIPOnly", SETTING_FLAG, 0, NULL,
	  "Give the machine no public address" },
	{ "amazonec2-region", "AWS_REGION AWS_DEFAULT_REGION", "Region", SETTING_TEXT,
	  SETTING_FIXED, NULL, "AWS region (default: that of $AWS_PROFILE, or us-east-1)" },
	{ "amazonec2-request-spot-instance", NULL, "RequestSpotInstance", SETTING_FLAG, 0, NULL,
	  "Create a spot instance, which Amazon may terminate at any time" },
	{ "amazonec2-retries", NULL, "RetryCount", SETTING_NUMBER, SETTING_SIGNED, "5",
	  "How often to repeat a request that failed; -1: never" },
	{ "amazonec2-root-size", "AWS_ROOT_SIZE", "RootSize", SETTING_NUMBER, 0, NULL,
	  "Size of the root disk in GB (default: the image's; as docker-machine, at least 16)" },
	{ "amazonec2-secret-key", "AWS_SECRET_ACCESS_KEY", "SecretKey", SETTING_TEXT,
	  SETTING_SECRET, NULL, "AWS secret key, or @FILE" },
	{ "amazonec2-security-group", "AWS_SECURITY_GROUP", "SecurityGroupNames", SETTING_LIST, 0,
	  "docker-machine", "AWS security group; is created if it does not exist" },
	{ "amazonec2-security-group-readonly", "AWS_SECURITY_GROUP_READONLY",
	  "SecurityGroupReadOnly", SETTING_FLAG, 0, NULL, "Create and change no security group" },
	{ "amazonec2-session-token", "AWS_SESSION_TOKEN", "SessionToken", SETTING_TEXT,
	  SETTING_SECRET, NULL, "AWS session token" },
	{ "amazonec2-spot-price", NULL, "SpotPrice", SETTING_TEXT, 0, NULL,
	  "Highest price of a spot instance, in dollars an hour (default: the price on demand)" },
	{ "amazonec2-ssh-keypath", "AWS_SSH_KEYPATH", "SSHPrivateKeyPath", SETTING_TEXT, 0, NULL,
	  "SSH private key for the machine (default: a new key)" },
	{ "amazonec2-ssh-port", "AWS_SSH_PORT", MACHINE_SSH_PORT, SETTING_NUMBER, 0, "22",
	  "SSH port" },
	{ "amazonec2-ssh-user", "AWS_SSH_USER", MACHINE_SSH_USER, SETTING_TEXT, 0, NULL,
	  "SSH user (default: that of the image's distribution)" },
	{ "amazonec2-subnet-id", "AWS_SUBNET_ID", "SubnetId", SETTING_TEXT, 0, NULL,
	  "AWS subnet (default: one of the VPC, in a zone that has the type)" },
	{ "amazonec2-tags", "AWS_TAGS", "Tags", SETTING_WORDS, 0, NULL,
	  "Tags of the instance: key1,value1,key2,value2" },
	{ "amazonec2-use-ebs-optimized-instance", NULL, "UseEbsOptimizedInstance", SETTING_FLAG, 0,
	  NULL, "Create an EBS-optimized instance" },
	{ "amazonec2-use-private-address", NULL, "UsePrivateIP", SETTING_FLAG, 0, NULL,
	  "Reach the machine at its private address" },
	{ "amazonec2-userdata", "AWS_USERDATA", "UserDataFile", SETTING_TEXT, 0, NULL,
	  "File with user data for cloud-init" },
	{ "amazonec2-volume-type", "AWS_VOLUME_TYPE", "VolumeType", SETTING_TEXT, 0, NULL,
	  "Type of the root disk, such as gp3 (default: the image's)" },
	{ "amazonec2-vpc-id", "AWS_VPC_ID", "VpcId", SETTING_TEXT, 0, NULL,
	  "AWS VPC (default: the region's default VPC)" },
	{ "amazonec2-zone", "AWS_ZONE", "Zone", SETTING_TEXT, 0, NULL,
	  "Zone in the region: a, b (default: the first that has the type)" },
	{ .flag = NULL },
};

static const char *add_base64_parameter(struct machine *m, const char *form, const char *name,
					const char *value)
{
	struct buf encoded;

	buf_init(&encoded, ENCODED_MAX);
	base64_encode(slice_of(value), &encoded);
	form = amazon_api_add(m, form, name, buf_str(&encoded));
	buf_done(&encoded);
	return form;
}

/* ---- the key pair ------------------------------------------------------------------------- */

static int has_borrowed_pair(const struct machine *m)
{
	return driver_flag(m, "ExistingKey");
}

/* Reads the file beside a private key. Never ERR_NOT_FOUND. */
static int read_public_half(struct machine *m, const char *path, const char **text,
			    struct errmsg *msg)
{
	struct buf file;
	int err;

	buf_init(&file, PUBLIC_KEY_MAX);
	err = m->world->read_file(m->world, arena_printf(m->arena, "%s.pub", path), PUBLIC_KEY_MAX,
		&file, msg);
	*text = arena_str(m->arena, slice_trim(buf_slice(&file)));
	buf_done(&file);
	return err < 0 ? errmsg_prefix(msg, ERR_INVALID, "--amazonec2-ssh-keypath") : 0;
}

static int find_own_public_key(struct machine *m, const char **text, struct errmsg *msg)
{
	return *driver_text(m, "SSHPrivateKeyPath") ?
		read_public_half(m, driver_text(m, MACHINE_SSH_KEY), text, msg) :
		cloud_public_key(m, text, msg);
}

static int describe_key_pair(struct machine *m, const char *name, const struct tree **pair,
			     struct errmsg *msg)
{
	const struct tree *answer = NULL;
	int err = amazon_api_ask(m, "DescribeKeyPairs",
		amazon_api_add(m, "&IncludePublicKey=true", "KeyName.1", name), &answer, msg);

	*pair = tree_items(answer, "keySet");
	return err < 0 || *pair ? err : ERR_NOT_FOUND;
}

static void take_key_pair(struct machine *m, const char *name, const struct tree *pair)
{
	driver_set_text(m, "KeyName", name);
	driver_set_text(m, "KeyPairId", tree_text(pair, "keyPairId"));
}

static int request_key_pair(struct machine *m, struct errmsg *msg)
{
	struct amazon_request r = { .action = "ImportKeyPair", .pending = "KeyPending" };
	const struct tree *answer = NULL;
	const char *text;
	int err = find_own_public_key(m, &text, msg);

	if (err < 0)
		return err;
	r.parameters = add_base64_parameter(m, amazon_api_add(m, "", "KeyName", m->name),
		"PublicKeyMaterial", text);
	err = amazon_api_send(m, &r, &answer, msg);
	if (err == 0)
		take_key_pair(m, m->name, answer);
	return err;
}

static int search_key_pair(struct machine *m, struct errmsg *msg)
{
	const struct tree *pair;
	const char *text;
	int err = find_own_public_key(m, &text, msg);

	if (err == 0)
		err = describe_key_pair(m, m->name, &pair, msg);
	if (err < 0)
		return err;
	if (!cloud_is_same_key(tree_text(pair, "publicKey"), text))
		return ERR_NOT_FOUND;
	take_key_pair(m, m->name, pair);
	return 0;
}

/* Another key pair may have got the name, also in another account. */
static int find_key_pair(struct machine *m, struct errmsg *msg)
{
	const char *name = driver_text(m, "KeyName"), *id = driver_text(m, "KeyPairId");
	const struct tree *pair = NULL;
	int err = *name ? describe_key_pair(m, name, &pair, msg) : ERR_NOT_FOUND;

	return err == 0 && *id && strcmp(id, tree_text(pair, "keyPairId")) != 0 ? ERR_NOT_FOUND :
		err;
}

/* Outside of `create`, which replaces it, the config's AccessKey shows the right account, too. */
static int find_account_witness(struct machine *m, struct errmsg *msg)
{
	struct amazon_keys keys;
	int err = find_key_pair(m, msg);

	if (err == ERR_NOT_FOUND && !tree_find(m->secrets, "SecretKey") &&
	    amazon_keys_find(m, &keys, NULL) == 0 &&
	    strcmp(keys.id, driver_text(m, "AccessKey")) == 0)
		return 0;
	return err;
}

/* DeleteKeyPair also succeeds for a key pair that Amazon does not know yet. */
static int delete_key_pair(struct machine *m, struct errmsg *msg)
{
	int err = find_key_pair(m, msg);

	return err < 0 ? err : amazon_api_ask(m, "DeleteKeyPair",
		amazon_api_add(m, "", "KeyName", driver_text(m, "KeyName")), NULL, msg);
}

/* ---- the instance ------------------------------------------------------------------------- */

/* Appends the tags: the machine's name, unless the user gives "Name", and the user's. */
static const char *add_instance_tags(struct machine *m, const char *form)
{
	struct slice rest = slice_of(driver_text(m, "Tags"));
	int has_name = 0;

	for (int n = 1; rest.len || !has_name; n++) {
		const char *key = "Name", *value = m->name;

		if (rest.len) {
			key = arena_str(m->arena, slice_cut(&rest, ','));
			value = arena_str(m->arena, slice_cut(&rest, ','));
		}
		has_name |= strcmp(key, "Name") == 0;
		form = amazon_api_add(m, form,
			arena_printf(m->arena, "TagSpecification.1.Tag.%d.Key", n), key);
		form = amazon_api_add(m, form,
			arena_printf(m->arena, "TagSpecification.1.Tag.%d.Value", n), value);
	}
	return arena_printf(m->arena, "%s&TagSpecification.1.ResourceType=instance", form);
}

/* Appends a parameter for each setting that is set. A row: the parameter, the setting's key. */
static const char *add_settings(struct machine *m, const char *form, const char *const rows[][2])
{
	for (; (*rows)[0]; rows++) {
		const char *key = (*rows)[1];

		form = amazon_api_add(m, form, (*rows)[0], driver_flag(m, key) ? "true" :
			!driver_number(m, key) ? driver_text(m, key) :
			arena_printf(m->arena, "%lld", (long long)driver_number(m, key)));
	}
	return form;
}

static const char *write_instance(struct machine *m)
{
	static const char *const plain[][2] = {
		{ "ImageId", "AMI" }, { "InstanceType", "InstanceType" }, { "KeyName", "KeyName" },
		{ "Monitoring.Enabled", "Monitoring" },
		{ "EbsOptimized", "UseEbsOptimizedInstance" },
		{ "MetadataOptions.HttpTokens", "MetadataTokenSetting" },
		{ "MetadataOptions.HttpPutResponseHopLimit", "MetadataTokenResponseHopLimit" },
		{ NULL, NULL },
	};
	static const char *const disk[][2] = {
		{ "BlockDeviceMapping.1.DeviceName", "DeviceName" },
		{ "BlockDeviceMapping.1.Ebs.VolumeSize", "RootSize" },
		{ "BlockDeviceMapping.1.Ebs.VolumeType", "VolumeType" }, { NULL, NULL },
	};
	struct strings groups = tree_list(m->arena, m->config, "Driver.SecurityGroupIds");
	const char *role = driver_text(m, "IamInstanceProfile");
	const char *form = arena_printf(m->arena, "&MinCount=1&MaxCount=1"
		"&NetworkInterface.1.DeviceIndex=0&NetworkInterface.1.AssociatePublicIpAddress=%s",
		driver_flag(m, "PrivateIPOnly") || driver_flag(m, AMAZON_BY_IPV6) ? "false" :
		"true");

	if (driver_flag(m, AMAZON_BY_IPV6))
		form = amazon_api_add(m, form, "NetworkInterface.1.Ipv6AddressCount", "1");
	/* cloud-init reads the SSH key from the metadata service. */
	if (driver_flag(m, AMAZON_BY_IPV6) && driver_flag(m, AMAZON_NO_IPV4))
		form = amazon_api_add(m, form, "MetadataOptions.HttpProtocolIpv6", "enabled");
	for (uint32_t i = 0; i < groups.count; i++)
		form = amazon_api_add(m, form, arena_printf(m->arena,
			"NetworkInterface.1.SecurityGroupId.%u", i + 1), groups.items[i]);
	form = add_instance_tags(m, add_settings(m, form, plain));
	form = amazon_api_add(m, form, strncmp(role, "arn:", 4) == 0 ? "IamInstanceProfile.Arn" :
		"IamInstanceProfile.Name", role);
	/* A root disk that outlived its instance would cost money, too. */
	if (driver_number(m, "RootSize") || *driver_text(m, "VolumeType") ||
	    driver_flag(m, AMAZON_KEEPS_ROOT))
		form = amazon_api_add(m, add_settings(m, form, disk),
			"BlockDeviceMapping.1.Ebs.DeleteOnTermination", "true");
	if (!driver_flag(m, "RequestSpotInstance"))
		return form;
	/* Such a request is fulfilled at once or refused: it cannot create an instance later. */
	return amazon_api_add(m, arena_printf(m->arena, "%s&InstanceMarketOptions.MarketType=spot"
		"&InstanceMarketOptions.SpotOptions.SpotInstanceType=one-time", form),
		"InstanceMarketOptions.SpotOptions.MaxPrice", driver_text(m, "SpotPrice"));
}

static void take_instance_id(struct machine *m, const struct tree *instance)
{
	driver_set_text(m, "InstanceId", tree_text(instance, "instanceId"));
	if (*tree_text(instance, "instanceId"))
		driver_set_text(m, "SubnetId", tree_text(instance, "subnetId"));
}

static int run_in_subnet(struct machine *m, const char *form, const char *subnet,
			 struct errmsg *msg)
{
	struct amazon_request r = {
		.action = "RunInstances", .pending = "InstancePending", .is_patient = 1,
	};
	const struct tree *answer = NULL;
	int err;

	form = amazon_api_add(m, form, "NetworkInterface.1.SubnetId", subnet);
	r.parameters = amazon_api_add(m, form, "ClientToken",
		cloud_request_token(m, "ClientToken"));
	err = amazon_api_send(m, &r, &answer, msg);
	take_instance_id(m, tree_items(answer, "instancesSet"));
	/* Amazon refuses a token that it has seen with other parameters. */
	if (!driver_number(m, "InstancePending"))
		driver_set_text(m, "ClientToken", "");
	return err;
}

/* Tries one zone after the other: they have the same price. */
static int request_instance(struct machine *m, struct errmsg *msg)
{
	struct strings subnets = tree_list(m->arena, m->config, "Driver." AMAZON_SUBNETS);
	const char *data, *form;
	int err = driver_user_data(m, &data, msg);

	if (err < 0)
		return err;
	form = add_base64_parameter(m, write_instance(m), "UserData", data);
	/* The first release has chosen one subnet. */
	err = run_in_subnet(m, form, subnets.count ? subnets.items[0] : driver_text(m, "SubnetId"),
		msg);
	for (uint32_t i = 1; i < subnets.count && err == ERR_FULL &&
	     !driver_number(m, "InstancePending"); i++)
		err = run_in_subnet(m, form, subnets.items[i], msg);
	if (err == ERR_FULL)
		return amazon_choice_sold_out(m, msg);
	return driver_name_settings(m, (const char *const[]){ "AMI", "InstanceType", "Region",
		"IamInstanceProfile", "VolumeType", NULL }, err, msg);
}

/* *instance = NULL: the list is empty. */
static int describe_instance(struct machine *m, const char *form, const struct tree **instance,
			     struct errmsg *msg)
{
	const struct tree *first = NULL;
	int err = amazon_api_list(m, (struct amazon_request){ .action = "DescribeInstances",
		.parameters = form }, "reservationSet", &first, msg);

	*instance = tree_items(first, "instancesSet");
	return err;
}

static int search_instance(struct machine *m, struct errmsg *msg)
{
	const struct tree *instance;
	int err = describe_instance(m, amazon_api_filter(m, "", 1, "client-token",
		driver_text(m, "ClientToken")), &instance, msg);

	if (err < 0)
		return err == ERR_NOT_FOUND ? ERR_INVALID : err;
	/* Compare the token, in case the server ignores the filter. */
	if (strcmp(tree_text(instance, "clientToken"), driver_text(m, "ClientToken")) == 0)
		take_instance_id(m, instance);
	return *driver_text(m, "InstanceId") ? 0 : ERR_NOT_FOUND;
}

/* Writes the instance's id as a parameter. Without one, an action would mean all instances. */
static int name_instance(struct machine *m, const char **form, struct errmsg *msg)
{
	*form = amazon_api_add(m, *form, "InstanceId.1", driver_text(m, "InstanceId"));
	return *driver_text(m, "InstanceId") ? 0 :
		errmsg_set(msg, ERR_NOT_FOUND, "no instance of it is known");
}

static int send_instance_action(struct machine *m, const char *action, const char *form,
				struct errmsg *msg)
{
	int err = name_instance(m, &form, msg);

	return err < 0 ? err : amazon_api_ask(m, action, form, NULL, msg);
}

static int terminate_instance(struct machine *m, struct errmsg *msg)
{
	return send_instance_action(m, "TerminateInstances", "", msg);
}

static int uses_private_address(const struct machine *m)
{
	return driver_flag(m, "PrivateIPOnly") || driver_flag(m, "UsePrivateIP");
}

/* Reads the state and the addresses. *end: Amazon's reason if it has ended the instance; else
 * NULL. */
static int read_instance(struct machine *m, enum machine_state *state, const char **end,
			 struct errmsg *msg)
{
	static const struct {
		const char *name;
		enum machine_state state;
		int has_ended;
	} states[] = {
		{ "pending", MACHINE_STARTING, 0 }, { "running", MACHINE_RUNNING, 0 },
		{ "stopping", MACHINE_STOPPING, 0 }, { "stopped", MACHINE_STOPPED, 0 },
		{ "shutting-down", MACHINE_STOPPING, 1 }, { "terminated", MACHINE_ERROR, 1 },
	};
	const char *form = "", *field = driver_flag(m, AMAZON_BY_IPV6) ? "ipv6Address" :
		uses_private_address(m) ? "privateIpAddress" : "ipAddress";
	const struct tree *instance = NULL;
	int err = name_instance(m, &form, msg);

	*end = NULL;
	if (err == 0)
		err = describe_instance(m, form, &instance, msg);
	if (err < 0)
		return err;
	if (!instance)
		return errmsg_set(msg, ERR_NOT_FOUND, "Amazon no longer lists the instance %s",
			driver_text(m, "InstanceId"));
	*state = MACHINE_ERROR;
	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
		if (strcmp(states[i].name, tree_text(instance, "instanceState.name")) == 0) {
			*state = states[i].state;
			*end = states[i].has_ended ? tree_text(instance, "stateReason.message") :
				NULL;
		}
	driver_set_text(m, DRIVER_PRIVATE_ADDRESS, tree_text(instance, "privateIpAddress"));
	return !*tree_text(instance, field) ? 0 : driver_take_address(m, tree_text(instance, field),
		arena_printf(m->arena, "Amazon's %s", field), msg);
}

static int get_instance_state(struct machine *m, enum machine_state *state, struct errmsg *msg)
{
	struct amazon_keys keys;
	const char *end;

	/* `ls` and `ip` work without the key, which may not be saved. */
	if (amazon_keys_find(m, &keys, NULL) < 0)
		return driver_dial(m, state);
	return read_instance(m, state, &end, msg);
}

static int look_at_new_instance(struct machine *m, enum machine_state *state, struct errmsg *msg)
{
	const char *end;
	int err = read_instance(m, state, &end, msg);

	return err < 0 || !end ? err :
		errmsg_set(msg, ERR_INVALID, "Amazon has terminated the instance: %s", end);
}

/* ---- the driver -------------------------------------------------------------------------- */

static int has_proper_tags(struct machine *m)
{
	const char *tags = driver_text(m, "Tags");
	size_t words = 0;

	for (const char *c = tags; *tags; c++, words++) {
		if (words % 2 == 0 && (*c == ',' || !*c))
			return 0;
		c += strcspn(c, ",");
		if (!*c)
			return words % 2 == 1;
	}
	return 1;
}

static int check_amazon_flags(struct machine *m, struct errmsg *msg)
{
	const char *tokens = driver_text(m, "MetadataTokenSetting"), *text;
	const char *price = driver_text(m, "SpotPrice");
	const char *path = driver_text(m, "SSHPrivateKeyPath");
	int64_t millionths;
	int err;

	if (driver_flag(m, "DisableSSL") && !*driver_text(m, "Endpoint"))
		return errmsg_set(msg, ERR_INVALID, "--amazonec2-insecure-transport needs "
			"--amazonec2-endpoint");
	if (*driver_text(m, "KeyPairName") && !*path)
		return errmsg_set(msg, ERR_INVALID, "--amazonec2-keypair-name needs "
			"--amazonec2-ssh-keypath");
	if (driver_flag(m, AMAZON_BY_IPV6) && uses_private_address(m))
		return errmsg_set(msg, ERR_INVALID, "--amazonec2-ipv6-address-only and "
			"--amazonec2-%s choose different addresses: give only one of them",
			driver_flag(m, "PrivateIPOnly") ? "private-address-only" :
			"use-private-address");
	if (!has_proper_tags(m))
		return driver_refuse(m, "Tags", msg, "not pairs, such as key1,value1,key2,value2");
	if (*price && (slice_to_fixed(slice_of(price), PRICE_PLACES, &millionths) < 0 ||
		       millionths <= 0) && driver_flag(m, "RequestSpotInstance"))
		return driver_refuse(m, "SpotPrice", msg, "not a price, such as 0.05");
	if (*tokens && strcmp(tokens, "required") != 0 && strcmp(tokens, "optional") != 0)
		return driver_refuse(m, "MetadataTokenSetting", msg, "not required or optional");
	err = driver_check_files(m, "SSHPrivateKeyPath", msg);
	return err < 0 || !*path || *driver_text(m, "KeyPairName") ? err :
		read_public_half(m, path, &text, msg);
}

static int choose_amazon_region(struct machine *m, struct errmsg *msg)
{
	const char *region = driver_text(m, "Region");
	const int err = *region ? 0 : amazon_keys_profile_setting(m, "region", &region, msg);

	if (err == 0)
		driver_set_text(m, "Region", *region ? region : "us-east-1");
	return err;
}

/* Finds the credentials of `create`, and records their profile for later commands. */
static int choose_credentials(struct machine *m, struct errmsg *msg)
{
	const char *id = driver_text(m, "AccessKey");
	struct amazon_keys keys;
	int err = amazon_keys_find(m, &keys, msg);

	if (err < 0)
		return err;
	if (*id && strcmp(id, keys.id) != 0 && !cloud_may_exist(m, &m->driver->cloud->key))
		return driver_refuse(m, "AccessKey", msg, "it needs its --amazonec2-secret-key; "
			"the secret of %s belongs to another key", keys.source);
	driver_set_text(m, "Profile", keys.profile);
	return 0;
}

static int choose_amazonec2(struct machine *m, struct errmsg *msg)
{
	const char *name = driver_text(m, "KeyPairName");
	const struct tree *pair = NULL;
	int err = check_amazon_flags(m, msg);

	if (err == 0)
		err = choose_amazon_region(m, msg);
	if (err == 0)
		err = choose_credentials(m, msg);
	if (err == 0)
		err = amazon_choice_make(m, msg);
	if (err == 0)
		err = amazon_groups_check(m, msg);
	if (err < 0 || !*name)
		return err;
	err = describe_key_pair(m, name, &pair, msg);
	if (err < 0)
		return err != ERR_NOT_FOUND ? err : driver_refuse(m, "KeyPairName", msg,
			"the account has no such key pair in %s", driver_text(m, "Region"));
	take_key_pair(m, name, pair);
	tree_set_bool(m->arena, m->config, "Driver.ExistingKey", 1);
	return 0;
}

static int check_amazonec2(struct machine *m, struct errmsg *msg)
{
	const struct tree *pair;
	int err;

	if (has_borrowed_pair(m) || cloud_may_exist(m, &m->driver->cloud->key))
		return 0;
	err = describe_key_pair(m, m->name, &pair, msg);
	if (err == 0)
		return errmsg_set(msg, ERR_EXISTS, "Amazon already has a key pair \"%s\"", m->name);
	return err == ERR_NOT_FOUND ? 0 : err;
}

static int create_amazonec2(struct machine *m, struct errmsg *msg)
{
	const struct cloud *cloud = m->driver->cloud;
	int err = machine_copy_key(m, driver_text(m, "SSHPrivateKeyPath"), msg);

	if (driver_number(m, "BlockDurationMinutes"))
		machine_say(m, "--amazonec2-block-duration-minutes has no effect: Amazon no longer "
			"sells spot instances with a fixed duration");
	if (err == 0)
		err = cloud_create(m, &cloud->key, msg);
	if (err == 0 && !cloud_has_id(m, &cloud->server))
		err = amazon_groups_prepare(m, msg);
	if (err == 0)
		err = cloud_create(m, &cloud->server, msg);
	if (err < 0)
		return err;
	machine_say(m, "Instance %s is starting in %s...", driver_text(m, "InstanceId"),
		driver_text(m, "Region"));
	return cloud_wait(m, look_at_new_instance, msg);
}

static int act_on_instance(struct machine *m, enum driver_act act, struct errmsg *msg)
{
	static const char *const actions[] = {
		[DRIVER_START] = "StartInstances", [DRIVER_STOP] = "StopInstances",
		[DRIVER_KILL] = "StopInstances", [DRIVER_RESTART] = "RebootInstances",
	};

	/* Force alone tries a clean shutdown first. */
	return send_instance_action(m, actions[act],
		act == DRIVER_KILL ? "&Force=true&SkipOsShutdown=true" : "", msg);
}

static const struct cloud amazonec2 = {
	.name = "Amazon",
	.server = { "instance", "InstanceId", "InstancePending", request_instance, search_instance,
		    terminate_instance, NULL, "ClientToken" },
	.key = { "key pair", "KeyName", "KeyPending", request_key_pair, search_key_pair,
		 delete_key_pair, has_borrowed_pair, NULL },
	.choose = choose_amazonec2, .find_key = find_account_witness, .secret = amazon_api_secret,
	/* The tightest allowance of these actions is 50 requests, and 5 more each second. */
	.rate_limit = { "amazonec2", 40, 250 },
};

const struct driver driver_amazonec2 = {
	.name = "amazonec2", .settings = settings, .check = check_amazonec2,
	.create = create_amazonec2, .remove = cloud_remove, .act = act_on_instance,
	.state = get_instance_state, .cloud = &amazonec2, .confines_nodes = 1,
};
