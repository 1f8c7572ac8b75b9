/*
 * The driver `qemu`: virtual machines on this computer, without a service or rights of root. User
 * networking needs neither, but reaches a machine only through ports of 127.0.0.1: one for SSH, one
 * for the engine, and the user's own. The engine has the same port inside.
 */
#include <endian.h>
#include <string.h>

#include "applets/machine/driver.h"
#include "applets/machine/seed.h"

#define PID_NAME "qemu.pid"

enum {
	COPY_MS = 900000,
	/* Ports below the range from which Linux takes those of outgoing connections */
	FIRST_PORT = 20000, PORT_PAIRS = 6000, PORT_TRIES = 50, DIAL_MS = 1000,
};

static const struct setting settings[] = {
	{ "qemu-accel", "QEMU_ACCEL", "Accel", SETTING_TEXT, 0, "kvm",
	  "Accelerator; tcg (software) where KVM hangs" },
	{ "qemu-cpu-count", "QEMU_CPU_COUNT", "CPU", SETTING_NUMBER, 0, "1",
	  "Number of processors" },
	{ "qemu-disk-size", "QEMU_DISK_SIZE", "DiskSize", SETTING_NUMBER, 0, "20000",
	  "Size of the disk in MB" },
	{ "qemu-image", "QEMU_IMAGE", "Image", SETTING_TEXT, 0, NULL,
	  "Disk image with cloud-init, such as debian-13-generic-amd64.qcow2; is copied" },
	{ "qemu-memory", "QEMU_MEMORY", "Memory", SETTING_NUMBER, 0, "1024",
	  "Size of the memory in MB" },
	{ "qemu-program", "QEMU_PROGRAM", "Program", SETTING_TEXT, 0, "qemu-system-x86_64",
	  "QEMU's program" },
	{ "qemu-publish", NULL, "Publish", SETTING_LIST, 0, NULL,
	  "Forward a port of 127.0.0.1 to the machine, such as 8080:80; may be repeated" },
	{ .flag = NULL },
};

/* Runs a program that must succeed. If it fails, its output says why, after the program's name. */
static int run_tool(struct machine *m, const char *const *argv, struct errmsg *msg)
{
	struct world_program p = { .argv = argv, .timeout_ms = COPY_MS };
	struct buf output;
	int status = 0, err;

	buf_init(&output, WORLD_OUTPUT_MAX);
	err = m->world->run(m->world, &p, &status, &output, msg);
	if (err == 0 && status != 0)
		err = errmsg_set(msg, ERR_IO, "%s", output.len ?
			arena_str(m->arena, slice_trim(buf_slice(&output))) :
			arena_printf(m->arena, "%s: exit status %d", argv[0], status));
	buf_done(&output);
	return err;
}

#define RUN(m, msg, ...) run_tool(m, (const char *const[]){ __VA_ARGS__, NULL }, msg)

static int is_port_free(struct machine *m, int port)
{
	return m->world->dial(m->world, "127.0.0.1", (uint16_t)port, DIAL_MS) == ERR_UNAVAILABLE;
}

/* Chooses two ports of 127.0.0.1 that are free now: for SSH, and the next one for the engine. */
static int choose_ports(struct machine *m, struct errmsg *msg)
{
	for (int i = 0; i < PORT_TRIES; i++) {
		uint16_t random;
		int port;

		m->world->random(m->world, &random, sizeof(random));
		port = FIRST_PORT + 2 * ((le16toh(random) + i) % PORT_PAIRS);
		if (!is_port_free(m, port) || !is_port_free(m, port + 1))
			continue;
		driver_set_number(m, MACHINE_SSH_PORT, port);
		driver_set_number(m, "EnginePort", port + 1);
		return 0;
	}
	return errmsg_set(msg, ERR_LIMIT, "no free ports on 127.0.0.1 after %d tries", PORT_TRIES);
}

/* Writes the network's option, with a rule for each port. */
static int write_rules(struct machine *m, struct buf *out, struct errmsg *msg)
{
	struct strings publish = tree_list(m->arena, m->config, "Driver.Publish");
	int engine = (int)driver_number(m, "EnginePort");

	buf_printf(out, "user,id=net,hostfwd=tcp:127.0.0.1:%d-:22,hostfwd=tcp:127.0.0.1:%d-:%d",
		(int)driver_number(m, MACHINE_SSH_PORT), engine, engine);
	for (uint32_t i = 0; i < publish.count; i++) {
		struct slice inner = slice_of(publish.items[i]), outer = slice_cut(&inner, ':');
		uint64_t from, to;

		if (slice_to_u64(outer, 65535, &from) < 0 || slice_to_u64(inner, 65535, &to) < 0)
			return errmsg_set(msg, ERR_INVALID, "--qemu-publish: \"%s\" is not a pair "
				"of ports like 8080:80", publish.items[i]);
		buf_printf(out, ",hostfwd=tcp:127.0.0.1:%d-:%d", (int)from, (int)to);
	}
	return 0;
}

/* Returns an option's value that ends with a path, in which QEMU reads ",," as a comma. */
static const char *with_path(struct machine *m, const char *option, const char *name)
{
	struct buf out;
	const char *result;

	buf_init(&out, 2 * strlen(m->folder) + ERRMSG_MAX);
	buf_add_str(&out, option);
	for (const char *at = machine_path(m, name); *at; at++)
		buf_printf(&out, *at == ',' ? ",," : "%c", *at);
	result = arena_str(m->arena, buf_slice(&out));
	buf_done(&out);
	return result;
}

/* QEMU opens the ports before it leaves the foreground, so an error of theirs is reported. */
static int start_qemu(struct machine *m, struct errmsg *msg)
{
	struct buf rules;
	int err;

	buf_init(&rules, 64 << 10);
	err = write_rules(m, &rules, msg);
	if (err == 0)
		err = RUN(m, msg, driver_text_or_default(m, "Program"), "-name", m->name,
			"-accel", driver_text_or_default(m, "Accel"),
			"-accel", "tcg", "-cpu", "max", "-smp",
			arena_printf(m->arena, "%d", (int)driver_number(m, "CPU")), "-m",
			arena_printf(m->arena, "%dM", (int)driver_number(m, "Memory")),
			"-drive", with_path(m, "if=virtio,format=qcow2,file=", "disk.qcow2"),
			"-drive", with_path(m, "if=virtio,format=raw,readonly=on,file=", SEED_NAME),
			"-netdev", buf_str(&rules), "-device", "virtio-net-pci,netdev=net",
			"-device", "virtio-rng-pci", "-display", "none", "-monitor", "none",
			"-serial", with_path(m, "file:", "console.log"),
			"-pidfile", machine_path(m, PID_NAME), "-daemonize");
	buf_done(&rules);
	return err;
}

/* Ends QEMU. pkill's -L checks that a process still holds the file's lock: the number may belong to
 * another process by now. */
static int end_qemu(struct machine *m, struct errmsg *msg)
{
	return RUN(m, msg, "pkill", "-L", "-F", machine_path(m, PID_NAME));
}

static int check_qemu(struct machine *m, struct errmsg *msg)
{
	struct buf rules;
	int err;

	if (!*driver_text(m, "Image"))
		return errmsg_set(msg, ERR_INVALID, "qemu driver requires the --qemu-image option: "
			"a disk image with cloud-init, such as debian-13-generic-amd64.qcow2");
	buf_init(&rules, 64 << 10);
	err = write_rules(m, &rules, msg);
	buf_done(&rules);
	if (err == 0)
		err = RUN(m, msg, driver_text(m, "Program"), "--version");
	return err < 0 ? err : RUN(m, msg, "qemu-img", "info", driver_text(m, "Image"));
}

static int get_qemu_state(struct machine *m, enum machine_state *state, struct errmsg *msg)
{
	(void)msg;
	/* QEMU itself accepts connections to the port, from its start to its end. */
	return driver_dial(m, state);
}

/* The address is set last: a machine that has one is complete. */
static int build_qemu_disks(struct machine *m, struct errmsg *msg)
{
	const char *disk = machine_path(m, "disk.qcow2");
	int err = choose_ports(m, msg);

	if (err == 0)
		err = seed_write(m, "", msg);
	if (err < 0)
		return err;
	machine_say(m, "Copying the image...");
	err = RUN(m, msg, "qemu-img", "convert", "-O", "qcow2", driver_text(m, "Image"), disk);
	if (err == 0)
		err = RUN(m, msg, "qemu-img", "resize", disk,
			arena_printf(m->arena, "%dM", (int)driver_number(m, "DiskSize")));
	if (err < 0)
		return err;
	driver_set_text(m, MACHINE_ADDRESS, "127.0.0.1");
	return machine_save(m, msg);
}

static int create_qemu(struct machine *m, struct errmsg *msg)
{
	enum machine_state state = MACHINE_STOPPED;
	int err = *driver_text(m, MACHINE_ADDRESS) ? driver_dial(m, &state) :
		build_qemu_disks(m, msg);

	return err < 0 || state == MACHINE_RUNNING ? err : start_qemu(m, msg);
}

static int act_on_qemu(struct machine *m, enum driver_act act, struct errmsg *msg)
{
	return act == DRIVER_START ? start_qemu(m, msg) : act == DRIVER_KILL ? end_qemu(m, msg) :
		driver_shut_down(m, act == DRIVER_RESTART, msg);
}

/* QEMU removes its file when it ends. After a crash the file remains, and pkill fails. */
static int remove_qemu(struct machine *m, struct errmsg *msg)
{
	struct buf number;
	int err;

	buf_init(&number, ERRMSG_MAX);
	err = m->world->read_file(m->world, machine_path(m, PID_NAME), ERRMSG_MAX, &number, msg);
	buf_done(&number);
	if (err == 0)
		err = end_qemu(m, msg);
	else if (err == ERR_NOT_FOUND)
		return 0;
	return err == ERR_IO ? 0 : err;
}

const struct driver driver_qemu = {
	.name = "qemu", .settings = settings, .check = check_qemu, .create = create_qemu,
	.remove = remove_qemu, .act = act_on_qemu, .state = get_qemu_state,
	.secluded = 1,
};
