#include <string.h>

#include "machine_fake.h"
#include "unit.h"

#define CREATE "create m -d qemu --qemu-image debian.qcow2"
#define FOLDER "/s/machines/m/"
#define START "RUN qemu-system-x86_64 -name m -accel kvm -accel tcg -cpu max -smp 1 -m 1024M " \
	"-drive if=virtio,format=qcow2,file=" FOLDER "disk.qcow2 " \
	"-drive if=virtio,format=raw,readonly=on,file=" FOLDER "seed.iso " \
	"-netdev user,id=net,hostfwd=tcp:127.0.0.1:20598-:22," \
	"hostfwd=tcp:127.0.0.1:20599-:20599,hostfwd=tcp:127.0.0.1:8080-:80 " \
	"-device virtio-net-pci,netdev=net -device virtio-rng-pci -display none -monitor none " \
	"-serial file:" FOLDER "console.log -pidfile " FOLDER "qemu.pid -daemonize"
#define END "RUN pkill -L -F " FOLDER "qemu.pid\n"
#define HOST { "RUN ssh", 0, "", 0, 0 }, \
	{ "GET https://127.0.0.1:20599/version", 200, "{\"Version\":\"27\"}", 0, 0 }
#define IMAGE { "RUN qemu-system-x86_64 --version", 0, "QEMU emulator version 7.2.22\n", 0, 0 }, \
	{ "RUN qemu-img info debian.qcow2", 0, "file format: qcow2\n", 0, 0 }, \
	{ "RUN ssh-keygen", 0, "ssh-ed25519 AAAA m\n", 0, 0 }, \
	{ "RUN qemu-img convert", 0, "", 0, 0 }, \
	{ "RUN qemu-img resize", 0, "Image resized.\n", 0, 0 }
#define LAST { NULL, 0, NULL, 0, 0 }

static struct machine_fake fake;

static void expect_command(const char *text)
{
	const char *log = buf_str(&fake.cli.log);

	CHECK_STR(strstr(log, text) ? text : log, text);
}

static void run_without_error(const char *words)
{
	machine_fake_run(&fake, words);
	CHECK_STR(buf_str(&fake.cli.err), "");
	CHECK_INT(fake.cli.status, 0);
}

TEST(a_qemu_machine_is_created_restarted_and_removed)
{
	static const struct fake_answer answers[] = {
		IMAGE, { START, 0, "", 0, 0 }, HOST, { "RUN pkill", 0, "", 0, 0 }, LAST,
	};

	machine_fake_init(&fake, answers);
	fake.ended = 2;
	run_without_error(CREATE " --qemu-publish 8080:80");
	expect_command("RUN qemu-img convert -O qcow2 debian.qcow2 " FOLDER "disk.qcow2\n"
		"RUN qemu-img resize " FOLDER "disk.qcow2 20000M\n" START "\n");
	CHECK(machine_fake_file(&fake, FOLDER "seed.iso") != NULL);
	buf_reset(&fake.cli.log);
	run_without_error("url m");
	CHECK_STR(buf_str(&fake.cli.out), "tcp://127.0.0.1:20599\n");
	run_without_error("restart m");
	expect_command("shutdown -r now");
	buf_reset(&fake.cli.log);
	machine_fake_put(&fake, FOLDER "qemu.pid", "123\n");
	run_without_error("rm -y m");
	CHECK_STR(buf_str(&fake.cli.log), END);
	machine_fake_done(&fake);
}

TEST(a_qemu_machine_that_has_stopped_is_started_again)
{
	static const struct fake_answer answers[] = { IMAGE, { START, 0, "", 0, 0 }, HOST, LAST };

	machine_fake_init(&fake, answers);
	fake.ended = 2;
	run_without_error(CREATE " --qemu-publish 8080:80");
	buf_reset(&fake.cli.log);
	fake.ended = 1;
	run_without_error("start m");
	expect_command("DIAL 127.0.0.1:20598\n" START "\n");
	machine_fake_done(&fake);
}

TEST(a_qemu_port_that_would_be_another_option_is_refused)
{
	static const struct fake_answer answers[] = { IMAGE, LAST };

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE " --qemu-publish 8080:80,restrict=off");
	CHECK_INT(fake.cli.status, 3);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error with pre-create check: "
		"--qemu-publish: \"8080:80,restrict=off\" is not a pair of ports like 8080:80\n");
	machine_fake_done(&fake);
}

TEST(a_qemu_machine_cannot_be_a_node_of_a_swarm)
{
	static const struct fake_answer answers[] = { IMAGE, LAST };

	machine_fake_init(&fake, answers);
	machine_fake_run(&fake, CREATE " --swarm shop");
	CHECK(strstr(buf_str(&fake.cli.err), "--swarm: the machines of this driver cannot reach"));
	CHECK_STR(buf_str(&fake.cli.log), "");
	machine_fake_done(&fake);
}

TEST(a_failed_qemu_create_says_why_and_leaves_nothing)
{
	static const struct fake_answer answers[] = {
		IMAGE, { "RUN qemu-system-x86_64", 1, "qemu-system-x86_64: -netdev user: Could not "
			 "set up host forwarding rule\n", 0, 0 }, LAST,
	};

	machine_fake_init(&fake, answers);
	fake.ended = 2;
	machine_fake_run(&fake, CREATE);
	CHECK_INT(fake.cli.status, 1);
	CHECK_STR(buf_str(&fake.cli.err), "swarmbox: test create: m: Error creating machine: "
		"qemu-system-x86_64: -netdev user: Could not set up host forwarding rule\n");
	CHECK(machine_fake_file(&fake, FOLDER "config.json") == NULL);
	machine_fake_done(&fake);
}
