/* VBoxManage 7.2.22 gave these answers to the same commands; those for paused and saved machines,
 * refused addresses and `list hostinfo` follow its manual and its source. */
#include <string.h>

#include "base/bytes.h"
#include "machine_fake.h"
#include "unit.h"

#define VBOX "RUN VBoxManage "
#define CREATE "create m -d virtualbox --virtualbox-image /i/debian.raw"
#define SETTINGS "/s/machines/m/m/m.vbox"
#define INFO VBOX "showvminfo " SETTINGS " --machinereadable"
#define ERROR "VBoxManage: error: "
#define PROGRESS "0%...10%...20%...30%...40%...50%...60%...70%...80%...90%...100%\n"
#define LAST { NULL, 0, NULL, 0, 0 }

#define INTERFACE(name, address) "Name:            " name "\n" \
	"GUID:            f000042a-dae8-4abf-8000-ee8d00be8a87\n" \
	"DHCP:            Disabled\n" \
	"IPAddress:       " address "\n" \
	"NetworkMask:     255.255.255.0\n" \
	"IPV6Address:     \n" \
	"IPV6NetworkMaskPrefixLength: 0\n" \
	"HardwareAddress: ee:8d:00:be:8a:87\n" \
	"MediumType:      Ethernet\n" \
	"Wireless:        No\n" \
	"Status:          Down\n" \
	"VBoxNetworkName: HostInterfaceNetworking-" name "\n"

#define STATE(state, seed) "name=\"m\"\nCfgFile=\"" SETTINGS "\"\nmemory=1024\ncpus=1\n" \
	"VMState=\"" state "\"\nVMStateChangeTime=\"2026-11-23T13:48:08.715000000\"\n" \
	"\"SATA-0-0\"=\"" seed "\"\n\"SATA-1-0\"=\"/s/machines/m/disk.vdi\"\n" \
	"natnet1=\"nat\"\nmacaddress1=\"080027975BB4\"\nnic1=\"nat\"\n" \
	"hostonlyadapter2=\"vboxnet0\"\nmacaddress2=\"080027822543\"\nnic2=\"hostonly\"\n"
#define COMPLETE(state) STATE(state, "/s/machines/m/seed.iso")

#define ONCE(state) { INFO, 0, COMPLETE(state), 1, 0 }

#define VERSION { VBOX "--version", 0, "7.2.22_Debianr175245\n", 0, 0 }
#define NO_MACHINE { INFO, 1, ERROR "Could not find a registered machine named '" SETTINGS "'\n" \
	ERROR "Details: code VBOX_E_OBJECT_NOT_FOUND (0x80bb0001), component VirtualBoxWrap, " \
	"interface IVirtualBox, callee nsISupports\n", 1, 0 }
#define LOCKED(command, text) { VBOX command, 1, ERROR text "\n" ERROR "Details: code " \
	"VBOX_E_INVALID_OBJECT_STATE (0x80bb0007), component MachineWrap, interface IMachine, " \
	"callee nsISupports\n", 1, 0 }
#define FORGET(kind, file) VBOX "closemedium " kind " /s/machines/m/" file "\n"
#define NETWORK { VBOX "list hostonlyifs", 0, INTERFACE("vboxnet0", "192.168.56.1"), 0, 0 }
#define KEY { "RUN ssh-keygen", 0, "ssh-ed25519 AAAA m\n", 0, 0 }
#define BUILT \
	{ VBOX "convertfromraw", 0, "Converting from raw image file=\"/i/debian.raw\" to " \
	  "file=\"/s/machines/m/disk.vdi\"...\n" \
	  "Creating dynamic image with size 20971520 bytes (20MB)...\n", 0, 0 }, \
	{ VBOX "modifymedium", 0, PROGRESS, 0, 0 }, \
	{ VBOX "createvm", 0, "Virtual machine 'm' is created and registered.\n" \
	  "UUID: 2cad2c9c-ffb5-4732-ba98-b650ee02eae4\nSettings file: '" SETTINGS "'\n", 0, 0 }, \
	{ VBOX "modifyvm", 0, "", 0, 0 }, { VBOX "storage", 0, "", 0, 0 }
#define STARTED { VBOX "startvm", 0, "Waiting for VM \"m\" to power on...\n" \
	"VM \"m\" has been successfully started.\n", 0, 0 }
#define CONNECT VBOX "list hostonlyifs\n" \
	VBOX "modifyvm " SETTINGS " --nic2 hostonly --nictype2 82540EM --nicpromisc2 deny " \
	"--hostonlyadapter2 vboxnet0 --cableconnected2 on\n"
#define HOST { "RUN ssh", 0, "", 0, 0 }, \
	{ "GET https://192.168.56.13:2376/version", 200, "{\"Version\":\"27\"}", 0, 0 }

static struct machine_fake fake;

/* Checks that the log contains these commands, in their order. */
static void expect_commands(const char *const *commands)
{
	const char *at = buf_str(&fake.cli.log);

	for (; *commands; commands++) {
		const char *found = strstr(at, *commands);

		CHECK_STR(found ? *commands : at, *commands);
		at = found + strlen(*commands);
	}
}

/* Finds a file in the seed by its directory record, as a reader of ISO 9660 does. */
static void expect_seed(const char *name, const char *text)
{
	const struct slice *image = map_get(&fake.files, SLICE("/s/machines/m/seed.iso"));
	size_t folder, record;

	CHECK(image && image->len % 2048 == 0);
	CHECK_MEM(image->data + 16 * 2048, 7, "\1CD001\1");
	CHECK_MEM(image->data + 16 * 2048 + 40, 7, "cidata ");
	CHECK_INT(bytes_get_u32(image->data + 16 * 2048 + 80), image->len / 2048);
	folder = bytes_get_u32(image->data + 16 * 2048 + 156 + 2) * 2048;
	for (record = folder; image->data[record]; record += (uint8_t)image->data[record])
		if ((size_t)image->data[record + 32] == strlen(name) &&
		    memcmp(image->data + record + 33, name, strlen(name)) == 0)
			break;
	CHECK_INT(bytes_get_u32(image->data + record + 10), strlen(text));
	CHECK_MEM(image->data + bytes_get_u32(image->data + record + 2) * 2048, strlen(text), text);
}

TEST(a_virtualbox_machine_is_created_with_the_commands_that_vboxmanage_accepted)
{
	static const struct fake_answer answers[] = {
		VERSION, NO_MACHINE, NETWORK, BUILT, KEY,
		{ INFO, 0, STATE("poweroff", "none"), 1, 0 },
		{ INFO, 0, COMPLETE("poweroff"), 1, 0 }, STARTED,
		{ INFO, 0, COMPLETE("running"), 0, 0 }, HOST, LAST,
	};
	static const char *const commands[] = {
		VBOX "--version\n" INFO "\n" VBOX "list hostonlyifs\n" FORGET("disk", "disk.vdi")
		VBOX "convertfromraw /i/debian.raw /s/machines/m/disk.vdi --format VDI\n"
		VBOX "modifymedium disk /s/machines/m/disk.vdi --resizebyte 20971520000\n"
		VBOX "createvm --basefolder /s/machines/m --name m --register\n"
		VBOX "modifyvm " SETTINGS " --ostype Linux26_64 --cpus 2 --memory 1024 --acpi on "
		"--ioapic on --rtcuseutc on --boot1 disk\n"
		VBOX "modifyvm " SETTINGS " --uart1 0x3F8 4 --uartmode1 file "
		"/s/machines/m/console.log\n"
		VBOX "modifyvm " SETTINGS " --nic1 nat --nictype1 82540EM --cableconnected1 on "
		"--natdnshostresolver1 off\n"
		VBOX "storagectl " SETTINGS " --name SATA --add sata --hostiocache on "
		"--portcount 2\n"
		VBOX "storageattach " SETTINGS " --storagectl SATA --port 1 --device 0 --type hdd "
		"--medium /s/machines/m/disk.vdi\n"
		CONNECT INFO "\n",
		VBOX "storageattach " SETTINGS " --storagectl SATA --port 0 --device 0 --type "
		"dvddrive --medium /s/machines/m/seed.iso\n"
		INFO "\n" CONNECT VBOX "startvm " SETTINGS " --type headless\n" INFO "\n", NULL,
	};

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE " --virtualbox-cpu-count 2");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
	expect_commands(commands);
	expect_seed("meta-data", "instance-id: \"m\"\nlocal-hostname: \"m\"\n");
	expect_seed("network-config", "version: 1\nconfig:\n"
		"- type: physical\n  name: eth0\n  mac_address: \"08:00:27:97:5b:b4\"\n"
		"  subnets: [{type: dhcp}]\n"
		"- type: physical\n  name: eth1\n  mac_address: \"08:00:27:82:25:43\"\n"
		"  subnets: [{type: static, address: 192.168.56.13/24}]\n");
	expect_seed("user-data", "#cloud-config\ndisable_root: false\nssh_authorized_keys:\n"
		"- ssh-ed25519 AAAA m\n");
	machine_fake_done(&fake);
}

TEST(a_virtualbox_machine_is_stopped_killed_started_and_removed)
{
	static const struct fake_answer answers[] = {
		ONCE("running"), ONCE("running"),
		{ INFO, 1, ERROR "The object is not ready\n" ERROR "Details: code E_ACCESSDENIED "
		  "(0x80070005), callee nsISupports\n", 1, 0 }, ONCE("poweroff"),
		ONCE("running"), ONCE("running"), ONCE("poweroff"),
		{ INFO, 0, COMPLETE("poweroff"), 1, 0 }, { INFO, 0, COMPLETE("poweroff"), 1, 0 },
		{ INFO, 0, COMPLETE("running"), 0, 0 }, { VBOX "controlvm", 0, PROGRESS, 0, 0 },
		LOCKED("modifyvm", "The machine 'm' is already locked for a session (or being "
		       "unlocked)"),
		NETWORK, { VBOX "modifyvm", 0, "", 0, 0 }, STARTED, KEY, HOST,
		LOCKED("unregistervm", "Cannot unregister the machine 'm' while it is locked"),
		{ VBOX "unregistervm", 0, PROGRESS, 0, 0 }, LAST,
	};
	static const char *const commands[] = {
		VBOX "controlvm " SETTINGS " acpipowerbutton\n",
		VBOX "controlvm " SETTINGS " poweroff\n",
		CONNECT, VBOX "startvm " SETTINGS " --type headless\n",
		VBOX "controlvm " SETTINGS " poweroff\n",
		VBOX "unregistervm " SETTINGS " --delete\n",
		VBOX "unregistervm " SETTINGS " --delete\n", NULL,
	};
	static const char *const words[] = { "stop m", "kill m", "start m", "rm -y m" };
	struct machine m;

	machine_fake_init(&fake, answers);
	machine_fake_new(&fake, "virtualbox", &m);
	driver_set_text(&m, MACHINE_ADDRESS, "192.168.56.13");
	CHECK_INT(machine_save(&m, NULL), 0);
	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++) {
		machine_fake_run(&fake, words[i]);
		CHECK_STR(buf_str(&fake.cli.err), "");
		CHECK_INT(fake.cli.status, 0);
	}
	expect_commands(commands);
	machine_fake_done(&fake);
}

TEST(a_missing_host_only_network_is_created_and_a_taken_address_avoided)
{
	static const struct fake_answer answers[] = {
		VERSION, NO_MACHINE, { VBOX "list hostonlyifs", 0, "", 1, 0 },
		{ VBOX "hostonlyif create", 0, PROGRESS "Interface 'vboxnet1' was successfully "
		  "created\n", 0, 0 },
		{ VBOX "hostonlyif ipconfig", 0, "", 0, 0 },
		{ VBOX "list hostonlyifs", 0, INTERFACE("vboxnet0", "192.168.56.1") "\n"
		  INTERFACE("vboxnet1", "192.168.99.1"), 0, 0 },
		BUILT, KEY, { INFO, 0, STATE("poweroff", "none"), 1, 0 },
		{ INFO, 0, COMPLETE("poweroff"), 1, 0 }, STARTED,
		{ INFO, 0, COMPLETE("running"), 0, 0 }, { "RUN ssh", 0, "", 0, 0 },
		{ "GET https://192.168.99.14:2376/version", 200, "{\"Version\":\"27\"}", 0, 0 },
		LAST,
	};
	static const char *const commands[] = {
		VBOX "hostonlyif create\n"
		VBOX "hostonlyif ipconfig vboxnet1 --ip 192.168.99.1 --netmask 255.255.255.0\n"
		VBOX "list hostonlyifs\n", " --hostonlyadapter2 vboxnet1 ", NULL,
	};

	machine_fake_init(&fake, answers);
	machine_fake_put(&fake, "/s/machines/other/config.json",
		"{\"ConfigVersion\":3,\"Driver\":{\"IPAddress\":\"192.168.99.13\"}}");
	machine_fake_run(&fake, CREATE " --virtualbox-hostonly-cidr 192.168.99.1/24");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
	expect_commands(commands);
	machine_fake_done(&fake);
}

TEST(a_failed_virtualbox_create_removes_the_machine)
{
	static const struct fake_answer answers[] = {
		VERSION, NO_MACHINE, NETWORK, BUILT, KEY, { INFO, 0, COMPLETE("poweroff"), 0, 0 },
		{ VBOX "startvm", 1, "Waiting for VM \"m\" to power on...\n" ERROR
		  "The virtual machine 'm' has terminated unexpectedly during startup with exit "
		  "code 1 (0x1)\n" ERROR "Details: code NS_ERROR_FAILURE (0x80004005), component "
		  "MachineWrap, interface IMachine\n", 0, 0 },
		{ VBOX "unregistervm", 0, PROGRESS, 0, 0 }, LAST,
	};
	static const char *const commands[] = {
		VBOX "startvm", VBOX "unregistervm " SETTINGS " --delete\n"
		FORGET("disk", "disk.vdi") FORGET("dvd", "seed.iso"), NULL,
	};

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE);
	CHECK_INT(fake.cli.status, 1);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error creating machine: "
		"VBoxManage: The virtual machine 'm' has terminated unexpectedly during startup "
		"with exit code 1 (0x1)\n");
	expect_commands(commands);
	CHECK(machine_fake_file(&fake, "/s/machines/m/config.json") == NULL);
	machine_fake_done(&fake);
}

TEST(a_virtualbox_machine_that_is_kept_after_a_failure_knows_its_key)
{
	static const struct fake_answer answers[] = {
		VERSION, NO_MACHINE, NETWORK, BUILT, KEY, { INFO, 0, COMPLETE("poweroff"), 0, 0 },
		{ VBOX "startvm", 1, "", 0, 0 }, LAST,
	};

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE " --keep");
	CHECK_INT(fake.cli.status, 1);
	CHECK(strstr(machine_fake_file(&fake, "/s/machines/m/config.json"), "/m/id_ed25519"));
	machine_fake_done(&fake);
}

TEST(virtualbox_without_its_kernel_module_is_refused_before_anything_is_created)
{
	static const struct fake_answer answers[] = {
		{ VBOX "--version", 0,
		  "WARNING: The character device /dev/vboxdrv does not exist.\n"
		  "\t Please install the virtualbox-dkms package and the appropriate\n"
		  "\t headers, most likely linux-headers-v657.\n\n"
		  "\t You will not be able to start VMs until this problem is fixed.\n"
		  "7.2.22_Debianr175245\n", 0, 0 }, LAST,
	};

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE);
	CHECK_INT(fake.cli.status, 3);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error with pre-create check: "
		"VirtualBox cannot start machines: The character device /dev/vboxdrv does not "
		"exist.\n");
	machine_fake_done(&fake);
}

TEST(docker_machines_flags_reach_vboxmanage)
{
	static const struct fake_answer answers[] = {
		VERSION, NO_MACHINE, NETWORK, BUILT, KEY, ONCE("poweroff"), ONCE("poweroff"),
		{ VBOX "list hostinfo", 0, "Processor online count: 6\nProcessor count: 8\n",
		  0, 0 },
		{ VBOX "sharedfolder", 0, "", 0, 0 }, { VBOX "setextradata", 0, "", 0, 0 }, STARTED,
		{ INFO, 0, COMPLETE("running"), 0, 0 }, HOST, LAST,
	};
	static const char *const commands[] = {
		" --cpus 6 ", " --nictype1 virtio --cableconnected1 on --natdnshostresolver1 on\n",
		VBOX "sharedfolder add " SETTINGS " --name my/src --hostpath /h/a:b\n",
		"SharedFoldersEnableSymlinksCreate/my/src 1\n",
		" --nictype2 Am79C973 --nicpromisc2 allow-vms ", " --type gui\n",
		"\nn=my/src\n", "mount -t vboxsf $n /$n\n", NULL,
	};

	machine_fake_init(&fake, answers);
	machine_fake_put(&fake, "/h/a:b/file", "");
	machine_fake_run(&fake, CREATE " --virtualbox-cpu-count=-1 --virtualbox-host-dns-resolver "
		"--virtualbox-nat-nictype virtio --virtualbox-hostonly-nictype Am79C973 "
		"--virtualbox-hostonly-nicpromisc allow-vms --virtualbox-ui-type gui "
		"--virtualbox-share-folder /h/a:b:/my/src --virtualbox-hostonly-no-dhcp "
		"--virtualbox-no-dns-proxy --virtualbox-no-vtx-check");
	CHECK_STR(buf_str(&fake.cli.err), "");
	expect_commands(commands);
	machine_fake_done(&fake);
	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE " --virtualbox-share-folder /h:h --virtualbox-no-share");
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK(!strstr(buf_str(&fake.cli.log), "sharedfolder"));
	machine_fake_done(&fake);
}

TEST(a_wrong_virtualbox_flag_is_refused_with_its_reason_before_anything_runs)
{
	static const char *const cases[][3] = {
		{ "boot2docker-url", "https://x/b.iso", "boot2docker has ended" },
		{ "import-boot2docker-vm", "old", "boot2docker has ended" },
		{ "nat-nictype", "e1000", "choose one of 82540EM" },
		{ "hostonly-nictype", "virt", "choose one of 82540EM" },
		{ "hostonly-nicpromisc", "allow", "deny, allow-vms, allow-all" },
		{ "ui-type", "none", "gui, sdl, headless, separate" },
		{ "hostonly-cidr", "192.168.56.0/24", "this computer's address" },
		{ "hostonly-cidr", "192.168.63.255/21", "this computer's address" },
		{ "share-folder", "/h", "a name, like" }, { "share-folder", "h:h", "absolute" },
		{ "share-folder", "/h:a;b", "only letters" },
		{ "share-folder", "/:", "only letters" },
		{ "share-folder", "/missing:m", "/missing: no such folder" },
		{ "image", "/i/a.img", "it is qcow2" }, { "image", "/i/a.xz", "unpack it" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *flag, *said;

		machine_fake_init(&fake, NULL);
		machine_fake_put(&fake, "/i/a.img", "QFI\xfb....");
		machine_fake_put(&fake, "/i/a.xz", "\xfd" "7zXZ");
		flag = arena_printf(&fake.cli.arena, "--virtualbox-%s", cases[i][0]);
		machine_fake_run(&fake, arena_printf(&fake.cli.arena, CREATE " %s %s", flag,
			cases[i][1]));
		said = buf_str(&fake.cli.err);
		CHECK_STR(strstr(said, flag) && strstr(said, cases[i][2]) ? flag : said, flag);
		CHECK_INT(fake.cli.status, 3);
		CHECK_STR(buf_str(&fake.cli.log), "");
		machine_fake_done(&fake);
	}
}

TEST(an_address_that_virtualbox_forbids_leaves_no_interface)
{
	static const struct fake_answer answers[] = {
		VERSION, NO_MACHINE, NO_MACHINE, NETWORK,
		{ VBOX "hostonlyif create", 0, "Interface 'vboxnet1' was successfully created\n",
		  0, 0 },
		{ VBOX "hostonlyif ipconfig", 1, ERROR "Code E_ACCESSDENIED (0x80070005)\n", 0, 0 },
		{ VBOX "hostonlyif remove", 0, PROGRESS, 0, 0 }, LAST,
	};

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE " --virtualbox-hostonly-cidr 192.168.99.1/24");
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error creating machine: "
		"--virtualbox-hostonly-cidr 192.168.99.1/24: VirtualBox allows 192.168.56.0/21, or "
		"else the ranges in /etc/vbox/networks.conf: VBoxManage: Code E_ACCESSDENIED "
		"(0x80070005)\n");
	CHECK(strstr(buf_str(&fake.cli.log), VBOX "hostonlyif remove vboxnet1\n"));
	CHECK(!strstr(buf_str(&fake.cli.log), "convertfromraw"));
	machine_fake_done(&fake);
}

TEST(a_virtualbox_machine_that_does_not_obey_gets_advice_and_can_be_removed)
{
	static const char *const cases[][3] = {
		{ COMPLETE("running"), "stop m", "still Running. 'swarmbox machine kill m' " },
		{ COMPLETE("gurumeditation"), "start m", "its state is Error: " },
		{ COMPLETE("stopping"), "start m", "its state is Stopping: " },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct fake_answer answers[] = {
			{ INFO, 0, cases[i][0], 0, 0 },
			{ VBOX "controlvm " SETTINGS " poweroff", 1, ERROR "Machine 'm' is not "
			  "currently running.\n", 0, 0 }, { VBOX, 0, "", 0, 0 }, LAST,
		};
		const char *said;
		struct machine m;

		machine_fake_init(&fake, answers);
		machine_fake_new(&fake, "virtualbox", &m);
		CHECK_INT(machine_save(&m, NULL), 0);
		machine_fake_run(&fake, cases[i][1]);
		said = buf_str(&fake.cli.err);
		CHECK_STR(strstr(said, cases[i][2]) ? cases[i][2] : said, cases[i][2]);
		machine_fake_run(&fake, "rm -y m");
		CHECK_INT(fake.cli.status, 0);
		machine_fake_done(&fake);
	}
}

TEST(paused_and_saved_machines_get_the_commands_that_their_state_allows)
{
#define CONTROL(action) VBOX "controlvm " SETTINGS " " action "\n"
#define START VBOX "list hostonlyifs\n" VBOX "startvm " SETTINGS " --type headless\n"
	static const struct {
		const char *info, *commands;
		enum driver_act act;
	} cases[] = {
		{ COMPLETE("paused"), INFO "\n" CONTROL("resume"), DRIVER_START },
		{ COMPLETE("paused"), INFO "\n" CONTROL("resume") CONTROL("acpipowerbutton"),
		  DRIVER_STOP },
		{ COMPLETE("saved"), INFO "\n" START CONTROL("acpipowerbutton"), DRIVER_STOP },
		{ COMPLETE("aborted-saved"), INFO "\n" START, DRIVER_START },
		{ COMPLETE("saved"), INFO "\n" VBOX "discardstate " SETTINGS "\n", DRIVER_KILL },
		{ COMPLETE("gurumeditation"), INFO "\n" CONTROL("poweroff"), DRIVER_KILL },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const struct fake_answer answers[] = {
			{ INFO, 0, cases[i].info, 0, 0 }, NETWORK, { VBOX, 0, "", 0, 0 }, LAST,
		};
		struct machine m;

		machine_fake_init(&fake, answers);
		machine_fake_new(&fake, "virtualbox", &m);
		CHECK_INT(m.driver->act(&m, cases[i].act, NULL), 0);
		CHECK_STR(buf_str(&fake.cli.log), cases[i].commands);
		machine_fake_done(&fake);
	}
}
