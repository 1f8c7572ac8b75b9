/*
 * The driver `virtualbox`: virtual machines on this computer, through the program VBoxManage. Each
 * has two interfaces: NAT for the internet, and VirtualBox's host-only network, where this computer
 * and the machines reach each other. Their addresses there are static, below the range of
 * VirtualBox's DHCP server, so that a restart does not change them.
 *
 * VBoxManage accepts the path of a machine's settings in place of its name. Names need not be
 * unique, so a name might hit a machine that the user has made.
 */
#include <string.h>

#include "applets/machine/driver.h"
#include "applets/machine/seed.h"
#include "codec/netmap.h"

enum {
	RUN_MS = 900000,		/* enough to copy an image on a slow disk */
	FIRST_HOST = 2, HOSTS = 98,	/* VirtualBox's DHCP server has 100 and above */
	CLAIMS_MAX = 500, UNLOCK_TRIES = 10, UNLOCK_PAUSE_MS = 500,
};

static const struct setting settings[] = {
	{ "virtualbox-cpu-count", "VIRTUALBOX_CPU_COUNT", "CPU", SETTING_NUMBER, 0, "1",
	  "Number of processors" },
	{ "virtualbox-disk-size", "VIRTUALBOX_DISK_SIZE", "DiskSize", SETTING_NUMBER, 0, "20000",
	  "Size of the disk in MB" },
	{ "virtualbox-hostonly-cidr", "VIRTUALBOX_HOSTONLY_CIDR", "HostOnlyCIDR", SETTING_TEXT, 0,
	  "192.168.56.1/24", "This computer's address in the host-only network, and its length" },
	{ "virtualbox-image", "VIRTUALBOX_IMAGE", "Image", SETTING_TEXT, 0, NULL,
	  "Raw disk image with cloud-init, such as debian-13-generic-amd64.raw; is copied" },
	{ "virtualbox-memory", "VIRTUALBOX_MEMORY_SIZE", "Memory", SETTING_NUMBER, 0, "1024",
	  "Size of the memory in MB" },
	{ .flag = NULL },
};

/* ---- VBoxManage -------------------------------------------------------------------------- */

#define WORDS(...) (const char *const[]){ "VBoxManage", __VA_ARGS__, NULL }

/* Takes the message from lines like "VBoxManage: error: TEXT". What follows "Details:" is for
 * VirtualBox's developers. */
static int explain_failure(struct slice output, struct errmsg *msg)
{
	static const char prefix[] = "VBoxManage: error: ";
	struct buf text;
	int err;

	buf_init(&text, WORLD_OUTPUT_MAX);
	while (output.len) {
		struct slice line = slice_cut(&output, '\n');

		if (!slice_has_prefix(line, prefix))
			continue;
		line = slice_after(line, prefix);
		if (slice_has_prefix(line, "Details:"))
			break;
		buf_printf(&text, "%s%.*s", text.len ? ": " : "", SLICE_ARGS(line));
	}
	err = strstr(buf_str(&text), "Could not find a registered machine") ? ERR_NOT_FOUND :
		ERR_IO;
	errmsg_set(msg, err, "VBoxManage: %s", buf_str(&text));
	buf_done(&text);
	return err;
}

/* Runs VBoxManage. answer may be NULL. ERR_NOT_FOUND: no such machine. */
static int run_vbox(struct machine *m, const char *const *words, const char **answer,
		    struct errmsg *msg)
{
	struct world_program p = { .argv = words, .timeout_ms = RUN_MS };
	struct buf output;
	int status = 0, err;

	buf_init(&output, WORLD_OUTPUT_MAX);
	err = m->world->run(m->world, &p, &status, &output, msg);
	if (err == ERR_NOT_FOUND)
		err = errmsg_set(msg, ERR_UNSUPPORTED, "VirtualBox is not installed here: there is "
			"no program VBoxManage");
	else if (err == 0 && status != 0)
		err = explain_failure(buf_slice(&output), msg);
	if (err == 0 && answer)
		*answer = arena_str(m->arena, buf_slice(&output));
	buf_done(&output);
	return err;
}

/* Returns the path of the machine's settings, where docker-machine has them, too. */
static const char *settings_path(const struct machine *m)
{
	return machine_path(m, arena_printf(m->arena, "%s/%s.vbox", m->name, m->name));
}

static int show_info(struct machine *m, const char **info, struct errmsg *msg)
{
	return run_vbox(m, WORDS("showvminfo", settings_path(m), "--machinereadable"), info, msg);
}

/* Returns the value in a line that begins with `name`, without blanks and quotes; "" if there is no
 * such line. Lines: 'VMState="poweroff"', 'Name:            vboxnet0'. */
static const char *find_value(struct machine *m, const char *text, const char *name)
{
	struct slice rest = slice_of(text);

	while (rest.len) {
		struct slice line = slice_cut(&rest, '\n');

		if (!slice_has_prefix(line, name))
			continue;
		line = slice_trim(slice_after(line, name));
		if (slice_has_prefix(line, "\"") && line.len > 1)
			line = (struct slice){ line.data + 1, line.len - 2 };
		return arena_str(m->arena, line);
	}
	return "";
}

/* ---- the host-only network --------------------------------------------------------------- */

struct network {
	uint32_t address;	/* this computer's */
	uint64_t bits;
	char address_text[16], mask_text[16];
	const char *interface;
};

static int parse_hostonly(struct machine *m, struct network *n, struct errmsg *msg)
{
	const char *text = driver_text(m, "HostOnlyCIDR");
	struct slice bits = slice_of(text), address = slice_cut(&bits, '/');

	*n = (struct network){ .interface = "" };
	if (ipv4_parse(address, &n->address) < 0 || slice_to_u64(bits, 24, &n->bits) < 0 ||
	    n->bits < 8)
		return errmsg_set(msg, ERR_INVALID, "--virtualbox-hostonly-cidr: \"%s\" is not an "
			"address with a length from 8 to 24, like 192.168.56.1/24", text);
	ipv4_format(n->address, n->address_text);
	ipv4_format(~(uint32_t)0 << (32 - n->bits), n->mask_text);
	return 0;
}

/* Finds the interface that has this computer's address. Each one's lines follow its name. */
static int find_interface(struct machine *m, struct network *n, struct errmsg *msg)
{
	const char *list;
	int err = run_vbox(m, WORDS("list", "hostonlyifs"), &list, msg);

	for (const char *at = err == 0 ? strstr(list, "Name: ") : NULL; at;
	     at = strstr(at + 1, "\nName: "))
		if (strcmp(find_value(m, at, "IPAddress:"), n->address_text) == 0) {
			n->interface = find_value(m, at, "Name:");
			break;
		}
	return err;
}

/* Finds or creates the interface. Machines that are created in parallel may each create one: all
 * then use the first. */
static int prepare_interface(struct machine *m, struct network *n, struct errmsg *msg)
{
	const char *answer, *created;
	int err = find_interface(m, n, msg);

	if (err < 0 || *n->interface)
		return err;
	err = run_vbox(m, WORDS("hostonlyif", "create"), &answer, msg);
	if (err < 0)
		return err;
	created = find_value(m, answer, "Interface '");
	created = arena_str(m->arena, (struct slice){ created, strcspn(created, "'") });
	err = run_vbox(m, WORDS("hostonlyif", "ipconfig", created, "--ip", n->address_text,
		"--netmask", n->mask_text), NULL, msg);
	if (err == 0)
		err = find_interface(m, n, msg);
	return err < 0 || *n->interface ? err : errmsg_set(msg, ERR_CORRUPT, "VBoxManage lists no "
		"host-only interface with the address %s", n->address_text);
}

/* Connects the machine to the network. That is needed before each start, too: the interface may be
 * gone after this computer has restarted. */
static int connect_machine(struct machine *m, struct network *n, struct errmsg *msg)
{
	int err = prepare_interface(m, n, msg);

	return err < 0 ? err : run_vbox(m, WORDS("modifyvm", settings_path(m), "--nic2", "hostonly",
		"--nictype2", "82540EM", "--nicpromisc2", "deny", "--hostonlyadapter2",
		n->interface, "--cableconnected2", "on"), NULL, msg);
}

static int is_claimed(struct machine *m, const char *address)
{
	struct strings names = { NULL, 0 };
	struct machine other;

	/* The store is readable: this machine was just saved there. */
	(void)machine_names(m->world, m->arena, m->store, &names, NULL);
	for (uint32_t i = 0; i < names.count; i++)
		if (strcmp(names.items[i], m->name) != 0 && machine_load(m->world, m->arena,
			m->store, names.items[i], &other, NULL) == 0 &&
		    strcmp(driver_text(&other, MACHINE_ADDRESS), address) == 0)
			return 1;
	return 0;
}

/* Chooses the machine's address. It is saved before the other machines are compared, so of two that
 * choose the same address in parallel at least one notices. */
static int claim_address(struct machine *m, const struct network *n, struct errmsg *msg)
{
	uint32_t first = (n->address & ~(uint32_t)0 << (32 - n->bits)) + FIRST_HOST;

	for (uint32_t i = 0; i < CLAIMS_MAX; i++) {
		uint8_t byte;
		char text[16];
		int err;

		m->world->random(m->world, &byte, 1);
		if (first + (byte + i) % HOSTS == n->address)
			continue;
		ipv4_format(first + (byte + i) % HOSTS, text);
		driver_set_text(m, MACHINE_ADDRESS, text);
		err = machine_save(m, msg);
		if (err < 0 || !is_claimed(m, text))
			return err;
	}
	return errmsg_set(msg, ERR_LIMIT, "the machines in %s use all %d addresses of the "
		"host-only network", m->store, HOSTS);
}

/* ---- the machine ------------------------------------------------------------------------- */

/* Writes "08:00:27:97:5b:b4" for "080027975BB4". */
static const char *format_mac(struct machine *m, const char *mac)
{
	char text[18] = "";

	for (size_t i = 0, at = 0; i < 12 && mac[i]; i++) {
		text[at++] = (char)(mac[i] >= 'A' && mac[i] <= 'F' ? mac[i] + 'a' - 'A' : mac[i]);
		if (i % 2 && i < 11)
			text[at++] = ':';
	}
	return arena_str(m->arena, slice_of(text));
}

/* Attaches the seed as the last part: a machine that has it is complete. */
static int attach_seed(struct machine *m, const struct network *n, struct errmsg *msg)
{
	const char *info;
	int err = show_info(m, &info, msg);

	if (err == 0)
		err = seed_write(m, arena_printf(m->arena, "version: 1\nconfig:\n"
			"- type: physical\n  name: eth0\n  mac_address: \"%s\"\n"
			"  subnets: [{type: dhcp}]\n"
			"- type: physical\n  name: eth1\n  mac_address: \"%s\"\n"
			"  subnets: [{type: static, address: %s/%d}]\n",
			format_mac(m, find_value(m, info, "macaddress1=")),
			format_mac(m, find_value(m, info, "macaddress2=")),
			driver_text(m, MACHINE_ADDRESS), (int)n->bits), msg);
	return err < 0 ? err : run_vbox(m, WORDS("storageattach", settings_path(m), "--storagectl",
		"SATA", "--port", "0", "--device", "0", "--type", "dvddrive", "--medium",
		machine_path(m, SEED_NAME)), NULL, msg);
}

static const char *number_text(struct machine *m, const char *key)
{
	return arena_printf(m->arena, "%lld", (long long)driver_number(m, key));
}

static int build_virtual_machine(struct machine *m, struct errmsg *msg)
{
	const char *path = settings_path(m), *disk = machine_path(m, "disk.vdi");
	const char *disk_bytes = arena_printf(m->arena, "%lld",
		(long long)driver_number(m, "DiskSize") << 20);
	struct network n;
	int err = parse_hostonly(m, &n, msg);

	if (err == 0)
		err = claim_address(m, &n, msg);
	/* An interrupted copy may have left a part. */
	if (err == 0)
		err = m->world->remove(m->world, disk, msg);
	if (err < 0)
		return err;
	machine_say(m, "Copying the image...");
	const char *const *const steps[] = {
		WORDS("convertfromraw", driver_text(m, "Image"), disk, "--format", "VDI"),
		/* --resize refuses to enlarge a small image much. */
		WORDS("modifymedium", "disk", disk, "--resizebyte", disk_bytes),
		WORDS("createvm", "--basefolder", m->folder, "--name", m->name, "--register"),
		WORDS("modifyvm", path, "--ostype", "Linux26_64", "--cpus", number_text(m, "CPU"),
			"--memory", number_text(m, "Memory"), "--acpi", "on", "--ioapic", "on",
			"--rtcuseutc", "on", "--boot1", "disk"),
		/* Some cloud images do not boot without a serial port. */
		WORDS("modifyvm", path, "--uart1", "0x3F8", "4", "--uartmode1", "file",
			machine_path(m, "console.log")),
		WORDS("modifyvm", path, "--nic1", "nat", "--nictype1", "82540EM",
			"--cableconnected1", "on"),
		WORDS("storagectl", path, "--name", "SATA", "--add", "sata", "--hostiocache", "on"),
		WORDS("storageattach", path, "--storagectl", "SATA", "--port", "1", "--device", "0",
			"--type", "hdd", "--medium", disk),
	};
	for (size_t i = 0; i < sizeof(steps) / sizeof(*steps) && err == 0; i++)
		err = run_vbox(m, steps[i], NULL, msg);
	if (err == 0)
		err = connect_machine(m, &n, msg);
	return err < 0 ? err : attach_seed(m, &n, msg);
}

static int check_virtualbox(struct machine *m, struct errmsg *msg)
{
	const char *answer, *warning;
	struct network n;
	int err = parse_hostonly(m, &n, msg);

	if (err < 0)
		return err;
	if (!*driver_text(m, "Image"))
		return errmsg_set(msg, ERR_INVALID, "virtualbox driver requires the "
			"--virtualbox-image option: a raw disk image with cloud-init, such as "
			"debian-13-generic-amd64.raw");
	if (m->folder[0] != '/')
		return errmsg_set(msg, ERR_INVALID, "virtualbox driver requires an absolute path "
			"of the store, not \"%s\"", m->store);
	err = run_vbox(m, WORDS("--version"), &answer, msg);
	warning = err == 0 ? find_value(m, answer, "WARNING:") : "";
	return *warning ? errmsg_set(msg, ERR_UNAVAILABLE, "VirtualBox cannot start machines: %s",
		warning) : err;
}

static int get_virtualbox_state(struct machine *m, enum machine_state *state, struct errmsg *msg)
{
	static const struct {
		const char *name;
		enum machine_state state;
	} states[] = {
		{ "running", MACHINE_RUNNING }, { "paused", MACHINE_PAUSED },
		{ "saved", MACHINE_SAVED }, { "poweroff", MACHINE_STOPPED },
		{ "aborted", MACHINE_STOPPED }, { "starting", MACHINE_STARTING },
		{ "restoring", MACHINE_STARTING }, { "stopping", MACHINE_STOPPING },
	};
	const char *info, *name;
	int err = show_info(m, &info, msg);

	if (err < 0)
		return err;
	*state = MACHINE_ERROR;
	name = find_value(m, info, "VMState=");
	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
		if (strcmp(states[i].name, name) == 0)
			*state = states[i].state;
	return 0;
}

static int start_virtualbox(struct machine *m, struct errmsg *msg)
{
	enum machine_state state = MACHINE_NONE;
	struct network n;
	int err = get_virtualbox_state(m, &state, msg);

	/* VirtualBox changes no machine whose memory it has saved. */
	if (err == 0 && state == MACHINE_STOPPED)
		err = parse_hostonly(m, &n, msg);
	if (err == 0 && state == MACHINE_STOPPED)
		err = connect_machine(m, &n, msg);
	return err < 0 ? err : run_vbox(m, WORDS("startvm", settings_path(m), "--type", "headless"),
		NULL, msg);
}

static int act_on_virtualbox(struct machine *m, enum driver_act act, struct errmsg *msg)
{
	const char *path = settings_path(m);

	switch (act) {
	case DRIVER_START:
		return start_virtualbox(m, msg);
	case DRIVER_STOP:
		return run_vbox(m, WORDS("controlvm", path, "acpipowerbutton"), NULL, msg);
	case DRIVER_KILL:
		return run_vbox(m, WORDS("controlvm", path, "poweroff"), NULL, msg);
	case DRIVER_RESTART:
		break;
	}
	return driver_shut_down(m, 1, msg);
}

static int remove_virtualbox(struct machine *m, struct errmsg *msg)
{
	enum machine_state state = MACHINE_NONE;
	int err = get_virtualbox_state(m, &state, msg);

	if (err == 0 && state != MACHINE_STOPPED && state != MACHINE_SAVED)
		err = act_on_virtualbox(m, DRIVER_KILL, msg);
	/* The process that ran the machine may keep its lock for a moment. */
	for (int i = 0; err == 0; i++) {
		err = run_vbox(m, WORDS("unregistervm", settings_path(m), "--delete"), NULL, msg);
		if (err != ERR_IO || i == UNLOCK_TRIES)
			break;
		err = m->world->wait(m->world, UNLOCK_PAUSE_MS) ? ERR_IO : 0;
	}
	return err == ERR_NOT_FOUND ? 0 : err;
}

static int create_virtualbox(struct machine *m, struct errmsg *msg)
{
	const char *info = "";
	int err = show_info(m, &info, msg);

	if (err == 0 && !strstr(info, SEED_NAME)) {
		err = remove_virtualbox(m, msg);
		err = err < 0 ? err : ERR_NOT_FOUND;
	}
	if (err == ERR_NOT_FOUND)
		err = build_virtual_machine(m, msg);
	if (err == 0 && strcmp(find_value(m, info, "VMState="), "running") != 0)
		err = act_on_virtualbox(m, DRIVER_START, msg);
	return err < 0 ? err : driver_wait(m, MACHINE_RUNNING, msg);
}

const struct driver driver_virtualbox = {
	.name = "virtualbox", .settings = settings, .check = check_virtualbox,
	.create = create_virtualbox, .remove = remove_virtualbox, .act = act_on_virtualbox,
	.state = get_virtualbox_state,
};
