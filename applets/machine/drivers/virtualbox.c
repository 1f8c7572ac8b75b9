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
#include "applets/machine/ssh.h"
#include "applets/lib/net/netmap.h"

enum {
	RUN_MS = 900000,		/* enough to copy an image on a slow disk */
	FIRST_HOST = 2, HOSTS = 98,	/* VirtualBox's DHCP server has 100 and above */
	PROCESSORS_MAX = 32,		/* for "as many as this computer has" */
	MOUNT_MS = 60000, IMAGE_HEAD_MAX = 16 << 10,
	CLAIMS_MAX = 500, UNLOCK_TRIES = 20, UNLOCK_PAUSE_MS = 500,
};

#define DISK_NAME "disk.vdi"

static const struct setting settings[] = {
	{ "virtualbox-boot2docker-url", NULL, "Boot2DockerURL", SETTING_TEXT, 0, NULL,
	  "Refused: use --virtualbox-image" },
	{ "virtualbox-cpu-count", "VIRTUALBOX_CPU_COUNT", "CPU", SETTING_NUMBER, SETTING_SIGNED,
	  "1", "Number of processors; -1: as many as this computer has" },
	{ "virtualbox-disk-size", "VIRTUALBOX_DISK_SIZE", "DiskSize", SETTING_NUMBER, 0, "20000",
	  "Size of the disk in MB" },
	{ "virtualbox-host-dns-resolver", "VIRTUALBOX_HOST_DNS_RESOLVER", "HostDNSResolver",
	  SETTING_FLAG, 0, NULL, "Resolve names with this computer's resolver" },
	{ "virtualbox-hostonly-cidr", "VIRTUALBOX_HOSTONLY_CIDR", "HostOnlyCIDR", SETTING_TEXT, 0,
	  "192.168.56.1/24", "This computer's address in the host-only network, and its length" },
	{ "virtualbox-hostonly-nicpromisc", "VIRTUALBOX_HOSTONLY_NIC_PROMISC",
	  "HostOnlyPromiscMode", SETTING_TEXT, 0, "deny",
	  "Promiscuous mode in the host-only network: deny, allow-vms or allow-all" },
	{ "virtualbox-hostonly-nictype", "VIRTUALBOX_HOSTONLY_NIC_TYPE", "HostOnlyNicType",
	  SETTING_TEXT, 0, "82540EM", "Type of the host-only interface, such as virtio" },
	{ "virtualbox-hostonly-no-dhcp", "VIRTUALBOX_HOSTONLY_NO_DHCP", "HostOnlyNoDHCP",
	  SETTING_FLAG, 0, NULL, "No effect: the address is always static, and no DHCP server is "
				 "created" },
	{ "virtualbox-image", "VIRTUALBOX_IMAGE", "Image", SETTING_TEXT, 0, NULL,
	  "Raw disk image with cloud-init, such as debian-13-generic-amd64.raw; is copied" },
	{ "virtualbox-import-boot2docker-vm", NULL, "Boot2DockerImportVM", SETTING_TEXT, 0, NULL,
	  "Refused: use --virtualbox-image" },
	{ "virtualbox-memory", "VIRTUALBOX_MEMORY_SIZE", "Memory", SETTING_NUMBER, 0, "1024",
	  "Size of the memory in MB" },
	{ "virtualbox-nat-nictype", "VIRTUALBOX_NAT_NICTYPE", "NatNicType", SETTING_TEXT, 0,
	  "82540EM", "Type of the NAT interface, such as virtio" },
	{ "virtualbox-no-dns-proxy", "VIRTUALBOX_NO_DNS_PROXY", "NoDNSProxy", SETTING_FLAG, 0, NULL,
	  "No effect: VirtualBox's DNS proxy is always off" },
	{ "virtualbox-no-share", "VIRTUALBOX_NO_SHARE", "NoShare", SETTING_FLAG, 0, NULL,
	  "Share no folder, even with --virtualbox-share-folder" },
	{ "virtualbox-no-vtx-check", "VIRTUALBOX_NO_VTX_CHECK", "NoVTXCheck", SETTING_FLAG, 0, NULL,
	  "No effect: VirtualBox itself reports a processor without virtualization" },
	{ "virtualbox-share-folder", "VIRTUALBOX_SHARE_FOLDER", "ShareFolder", SETTING_TEXT, 0,
	  NULL, "FOLDER:NAME: mount a folder of this computer at /NAME in the machine" },
	{ "virtualbox-ui-type", "VIRTUALBOX_UI_TYPE", "UIType", SETTING_TEXT, 0, "headless",
	  "How the machine starts: gui, sdl, headless or separate" },
	{ .flag = NULL },
};

/* ---- VBoxManage -------------------------------------------------------------------------- */

#define WORDS(...) (const char *const[]){ "VBoxManage", __VA_ARGS__, NULL }

/* Takes the message from lines like "VBoxManage: error: TEXT". What follows "Details:" is for
 * VirtualBox's developers; only its code is not translated. */
static int explain_failure(struct slice output, struct errmsg *msg)
{
	static const char prefix[] = "VBoxManage: error: ";
	struct buf text;
	int err = ERR_IO;

	buf_init(&text, WORLD_OUTPUT_MAX);
	while (output.len) {
		struct slice line = slice_cut(&output, '\n');

		if (!slice_has_prefix(line, prefix))
			continue;
		line = slice_after(line, prefix);
		if (memmem(line.data, line.len, "(0x80bb0001)", 12))	/* OBJECT_NOT_FOUND */
			err = ERR_NOT_FOUND;
		if (memmem(line.data, line.len, "(0x80bb0007)", 12))	/* INVALID_OBJECT_STATE */
			err = ERR_LOCKED;
		if (slice_has_prefix(line, "Details:") || err != ERR_IO)
			break;
		buf_printf(&text, "%s%.*s", text.len ? ": " : "", SLICE_ARGS(line));
	}
	errmsg_set(msg, err, "VBoxManage: %s", buf_str(&text));
	buf_done(&text);
	return err;
}

static int run_vbox_once(struct machine *m, const char *const *words, const char **answer,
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

/*
 * Runs VBoxManage. answer may be NULL. ERR_NOT_FOUND: no such machine or other object.
 *
 * A machine that is off stays locked until its process has ended. At that moment, showvminfo may
 * fail with one of several codes.
 */
static int run_vbox(struct machine *m, const char *const *words, const char **answer,
		    struct errmsg *msg)
{
	for (int i = 0;; i++) {
		int err = run_vbox_once(m, words, answer, msg);
		/* `ls` must still have time to show the error. */
		int may_pass = err == ERR_LOCKED ||
			       (err == ERR_IO && strcmp(words[1], "showvminfo") == 0 &&
				i < UNLOCK_TRIES / 3);

		if (!may_pass || i == UNLOCK_TRIES || m->world->wait(m->world, UNLOCK_PAUSE_MS))
			return err;
	}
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
	if (n->address << n->bits == 0 || ~n->address << n->bits == 0)
		return driver_refuse(m, "HostOnlyCIDR", msg, "name this computer's address in the "
			"network, like 192.168.56.1/24, not the network's first or last one");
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

static int find_or_create_interface(struct machine *m, struct network *n, struct errmsg *msg)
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
	if (err < 0) {
		/* Each try would leave one more; the first error is the one to report. */
		(void)run_vbox(m, WORDS("hostonlyif", "remove", created), NULL, NULL);
		return errmsg_prefix(msg, ERR_INVALID, "--virtualbox-hostonly-cidr %s: VirtualBox "
			"allows 192.168.56.0/21, or else the ranges in /etc/vbox/networks.conf",
			driver_text(m, "HostOnlyCIDR"));
	}
	err = find_interface(m, n, msg);
	return err < 0 || *n->interface ? err : errmsg_set(msg, ERR_CORRUPT, "VBoxManage lists no "
		"host-only interface with the address %s", n->address_text);
}

/* Machines that are created in parallel take turns: of two interfaces with one address, the one
 * without machines might get the route. */
static int prepare_interface(struct machine *m, struct network *n, struct errmsg *msg)
{
	int err;

	m->world->lock(m->world, m->store);
	err = find_or_create_interface(m, n, msg);
	m->world->lock(m->world, NULL);
	return err;
}

/* Connects the machine to the network. That is needed before each start, too: the interface may be
 * gone after this computer has restarted. */
static int connect_machine(struct machine *m, struct network *n, struct errmsg *msg)
{
	int err = prepare_interface(m, n, msg);

	return err < 0 ? err : run_vbox(m, WORDS("modifyvm", settings_path(m), "--nic2", "hostonly",
		"--nictype2", driver_text_or_default(m, "HostOnlyNicType"), "--nicpromisc2",
		driver_text_or_default(m, "HostOnlyPromiscMode"), "--hostonlyadapter2",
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
	if (err == 0)	/* --resume needs the new key's path */
		err = machine_save(m, msg);
	return err < 0 ? err : run_vbox(m, WORDS("storageattach", settings_path(m), "--storagectl",
		"SATA", "--port", "0", "--device", "0", "--type", "dvddrive", "--medium",
		machine_path(m, SEED_NAME)), NULL, msg);
}

static const char *number_text(struct machine *m, const char *key)
{
	return arena_printf(m->arena, "%lld", (long long)driver_number(m, key));
}

static int count_processors(struct machine *m, struct errmsg *msg)
{
	const char *info;
	uint64_t count;
	int err = run_vbox(m, WORDS("list", "hostinfo"), &info, msg);

	if (err < 0)
		return err;
	if (slice_to_u64(slice_of(find_value(m, info, "Processor online count:")), UINT32_MAX,
			 &count) < 0)
		return driver_refuse(m, "CPU", msg, "VBoxManage does not report the number of "
			"processors: give a number");
	driver_set_number(m, "CPU", count < PROCESSORS_MAX ? (int64_t)count : PROCESSORS_MAX);
	return 0;
}

/* A shared folder; `folder` is NULL without one. */
struct share {
	const char *folder, *name;
};

/* Parses "FOLDER:NAME". As in docker-machine, an empty name is the folder's path. */
static int parse_share(struct machine *m, struct share *s, struct errmsg *msg)
{
	const char *text = driver_text(m, "ShareFolder"), *colon = strrchr(text, ':');

	*s = (struct share){ NULL, NULL };
	if (!*text || driver_flag(m, "NoShare"))
		return 0;
	if (!colon || text[0] != '/')
		return driver_refuse(m, "ShareFolder", msg, "write an absolute path and a name, "
			"like /home/me/src:src");
	s->folder = arena_str(m->arena, (struct slice){ text, (size_t)(colon - text) });
	s->name = colon[1] ? colon + 1 : s->folder;
	s->name += strspn(s->name, "/");
	/* The name becomes a part of a script, and of /etc/fstab. */
	if (!*s->name || strchr("-.", *s->name) || strstr(s->name, "..") ||
	    s->name[strspn(s->name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
			   "0123456789._-/")])
		return driver_refuse(m, "ShareFolder", msg, "the name may have only letters, "
			"digits, and . _ - / between them");
	return 0;
}

static int add_share(struct machine *m, struct errmsg *msg)
{
	struct share s;
	int err = parse_share(m, &s, msg);

	if (err < 0 || !s.folder)
		return err;
	err = run_vbox(m, WORDS("sharedfolder", "add", settings_path(m), "--name", s.name,
		"--hostpath", s.folder), NULL, msg);
	return err < 0 ? err : run_vbox(m, WORDS("setextradata", settings_path(m),
		arena_printf(m->arena, "VBoxInternal2/SharedFoldersEnableSymlinksCreate/%s",
			s.name), "1"), NULL, msg);
}

/* Linux has the file system since 5.6, so a cloud image needs no guest additions. */
static int mount_share(struct machine *m, struct errmsg *msg)
{
	struct ssh_script script = { .timeout_ms = MOUNT_MS, .patient = 1 };
	struct share s;
	int err = parse_share(m, &s, msg);

	if (err < 0 || !s.folder)
		return err;
	script.text = slice_of(arena_printf(m->arena, "set -e\nn=%s\nmkdir -p /$n\n"
		"grep -q \"^$n /$n vboxsf \" /etc/fstab ||\n"
		"\techo \"$n /$n vboxsf nofail,x-systemd.before=docker.service 0 0\" >>/etc/fstab\n"
		"grep -q \" /$n vboxsf \" /proc/mounts || mount -t vboxsf $n /$n\n", s.name));
	err = ssh_run(m, &script, msg);
	return err != ERR_IO ? err : errmsg_prefix(msg, err, "--virtualbox-share-folder needs an "
		"image whose kernel has vboxsf");
}

/* VirtualBox remembers a file that no machine uses, and refuses a new disk at its path. The command
 * fails for a file that VirtualBox does not know. */
static void forget_medium(struct machine *m, const char *kind, const char *name)
{
	(void)run_vbox_once(m, WORDS("closemedium", kind, machine_path(m, name)), NULL, NULL);
}

static int build_virtual_machine(struct machine *m, struct errmsg *msg)
{
	const char *path = settings_path(m), *disk = machine_path(m, DISK_NAME);
	const char *disk_bytes = arena_printf(m->arena, "%lld",
		(long long)driver_number(m, "DiskSize") << 20);
	struct network n;
	int err = parse_hostonly(m, &n, msg);

	if (err == 0 && driver_number(m, "CPU") < 1)
		err = count_processors(m, msg);
	if (err == 0)	/* before the long copy, because VirtualBox may refuse the address */
		err = prepare_interface(m, &n, msg);
	if (err == 0)
		err = claim_address(m, &n, msg);
	/* An interrupted copy may have left a part. */
	if (err == 0)
		err = m->world->remove(m->world, disk, msg);
	if (err < 0)
		return err;
	forget_medium(m, "disk", DISK_NAME);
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
		WORDS("modifyvm", path, "--nic1", "nat", "--nictype1",
			driver_text_or_default(m, "NatNicType"), "--cableconnected1", "on",
			"--natdnshostresolver1", driver_flag(m, "HostDNSResolver") ? "on" : "off"),
		/* The BIOS would wait for each of 30 ports. */
		WORDS("storagectl", path, "--name", "SATA", "--add", "sata", "--hostiocache", "on",
			"--portcount", "2"),
		WORDS("storageattach", path, "--storagectl", "SATA", "--port", "1", "--device", "0",
			"--type", "hdd", "--medium", disk),
	};
	for (size_t i = 0; i < sizeof(steps) / sizeof(*steps) && err == 0; i++)
		err = run_vbox(m, steps[i], NULL, msg);
	if (err == 0)
		err = add_share(m, msg);
	if (err == 0)
		err = connect_machine(m, &n, msg);
	return err < 0 ? err : attach_seed(m, &n, msg);
}

/* Checks that a setting has one of the values in a list like "a, b". */
static int check_vbox_choice(struct machine *m, const char *key, const char *list,
			     struct errmsg *msg)
{
	for (struct slice rest = slice_of(list); rest.len;)
		if (slice_is_nocase(slice_trim(slice_cut(&rest, ',')),
				    driver_text_or_default(m, key)))
			return 0;
	return driver_refuse(m, key, msg, "choose one of %s", list);
}

static int check_vbox_flags(struct machine *m, struct errmsg *msg)
{
	static const char types[] = "82540EM, 82543GC, 82545EM, Am79C970A, Am79C973, virtio";
	static const char *const retired[] = { "Boot2DockerURL", "Boot2DockerImportVM" };
	struct strings names;
	struct share s;
	int err;

	for (size_t i = 0; i < sizeof(retired) / sizeof(*retired); i++)
		if (*driver_text(m, retired[i]))
			return driver_refuse(m, retired[i], msg, "boot2docker has ended with "
				"Docker 19.03, and cannot be provisioned: name a raw disk image "
				"with cloud-init in --virtualbox-image");
	err = check_vbox_choice(m, "NatNicType", types, msg);
	if (err == 0)
		err = check_vbox_choice(m, "HostOnlyNicType", types, msg);
	if (err == 0)
		err = check_vbox_choice(m, "HostOnlyPromiscMode", "deny, allow-vms, allow-all",
			msg);
	if (err == 0)
		err = check_vbox_choice(m, "UIType", "gui, sdl, headless, separate", msg);
	if (err == 0)
		err = parse_share(m, &s, msg);
	if (err == 0 && s.folder && m->world->list(m->world, s.folder, m->arena, &names, msg) < 0)
		return errmsg_prefix(msg, ERR_INVALID, "--virtualbox-share-folder");
	return err;
}

/* VBoxManage takes any bytes for a raw image; such a machine would never boot. */
static int check_image_format(struct machine *m, struct errmsg *msg)
{
	static const char *const formats[][2] = {
		{ "QFI\xfb", "qcow2" }, { "KDMV", "VMDK" }, { "<<< ", "VDI" },
		{ "conectix", "VHD" }, { "vhdxfile", "VHDX" },
		{ "\xfd" "7zXZ", NULL }, { "\x1f\x8b", NULL }, { "PK\3\4", NULL },
	};
	struct buf head;
	int err = 0;

	buf_init(&head, IMAGE_HEAD_MAX);
	/* Only the beginning fits. VBoxManage reports a file that it cannot read. */
	(void)m->world->read_file(m->world, driver_text(m, "Image"), IMAGE_HEAD_MAX, &head, NULL);
	for (size_t i = 0; i < sizeof(formats) / sizeof(*formats); i++)
		if (slice_has_prefix(buf_slice(&head), formats[i][0]))
			err = !formats[i][1] ? driver_refuse(m, "Image", msg, "it is compressed: "
				"unpack it") : driver_refuse(m, "Image", msg, "it is %s, not a raw "
				"image: convert it with qemu-img", formats[i][1]);
	buf_done(&head);
	return err;
}

static int check_virtualbox(struct machine *m, struct errmsg *msg)
{
	const char *answer, *warning;
	struct network n;
	int err = parse_hostonly(m, &n, msg);

	if (err == 0)
		err = check_vbox_flags(m, msg);
	if (err == 0)
		err = check_image_format(m, msg);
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
		{ "aborted-saved", MACHINE_SAVED }, { "saving", MACHINE_STOPPING },
		{ "livesnapshotting", MACHINE_RUNNING }, { "onlinesnapshotting", MACHINE_PAUSED },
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

static int control_vm(struct machine *m, const char *action, struct errmsg *msg)
{
	return run_vbox(m, WORDS("controlvm", settings_path(m), action), NULL, msg);
}

static int start_virtualbox(struct machine *m, enum machine_state state, struct errmsg *msg)
{
	struct network n;
	int err;

	if (state == MACHINE_PAUSED)
		return control_vm(m, "resume", msg);
	err = parse_hostonly(m, &n, msg);
	/* VirtualBox changes no machine whose memory it has saved. */
	if (err == 0)
		err = state == MACHINE_STOPPED ? connect_machine(m, &n, msg) :
			prepare_interface(m, &n, msg);
	return err < 0 ? err : run_vbox(m, WORDS("startvm", settings_path(m), "--type",
		driver_text_or_default(m, "UIType")), NULL, msg);
}

static int act_on_virtualbox(struct machine *m, enum driver_act act, struct errmsg *msg)
{
	enum machine_state state = MACHINE_NONE;
	int err = get_virtualbox_state(m, &state, msg);

	if (err < 0)
		return err;
	if (act == DRIVER_KILL && state == MACHINE_SAVED)
		return run_vbox(m, WORDS("discardstate", settings_path(m)), NULL, msg);
	if (act == DRIVER_KILL)
		return control_vm(m, "poweroff", msg);
	if (act == DRIVER_START && (state == MACHINE_ERROR || state == MACHINE_STOPPING))
		return errmsg_set(msg, ERR_UNAVAILABLE, "its state is %s: wait until it has "
			"stopped, or run '%s kill %s'", machine_states[state], m->world->program,
			m->name);
	/* Only a running system can shut down. */
	if (state == MACHINE_SAVED || state == MACHINE_PAUSED ||
	    (state == MACHINE_STOPPED && act != DRIVER_STOP))
		err = start_virtualbox(m, state, msg);
	if (err < 0 || act == DRIVER_START)
		return err;
	if (act == DRIVER_STOP && state != MACHINE_STOPPED)
		return control_vm(m, "acpipowerbutton", msg);
	return state == MACHINE_STOPPED ? 0 : driver_shut_down(m, 1, msg);
}

static int remove_virtualbox(struct machine *m, struct errmsg *msg)
{
	enum machine_state state = MACHINE_NONE;
	int err = get_virtualbox_state(m, &state, msg);

	/* It may have stopped meanwhile. If it still runs, the next command fails. */
	if (err == 0 && state != MACHINE_STOPPED && state != MACHINE_SAVED)
		(void)control_vm(m, "poweroff", NULL);
	if (err == 0)
		err = run_vbox(m, WORDS("unregistervm", settings_path(m), "--delete"), NULL, msg);
	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	forget_medium(m, "disk", DISK_NAME);
	forget_medium(m, "dvd", SEED_NAME);
	return 0;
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
	if (err == 0)
		err = driver_wait(m, MACHINE_RUNNING, msg);
	return err < 0 ? err : mount_share(m, msg);
}

const struct driver driver_virtualbox = {
	.name = "virtualbox", .settings = settings, .check = check_virtualbox,
	.create = create_virtualbox, .remove = remove_virtualbox, .act = act_on_virtualbox,
	.state = get_virtualbox_state,
};
