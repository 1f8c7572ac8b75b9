/* Implements swarm.h. The scripts use functions of script.h. */
#include "applets/machine/swarm.h"
#include "applets/machine/context.h"
#include <string.h>

#include "model/version.h"
#include "applets/cli/service_file.h"
#include "applets/cli/words.h"
#include "applets/machine/driver.h"
#include "applets/machine/release.h"
#include "applets/machine/script.h"
#include "applets/machine/ssh.h"
#include "base/ip.h"
#include "codec/base64.h"
#include "crypt/sha256.h"

#define SCHEME "swarmbox://"
#define OPTIONS "HostOptions.SwarmOptions."

enum { STEP_MS = 180000, LINE_BYTES = 3072, SCRIPT_MAX = 2 * BINARY_MAX };

/* The service manager starts and stops the daemon, with the files of service_file.h: run_step
 * puts them into $systemd_file and $openrc_file. */
static const char functions[] =
"program=/usr/local/bin/swarmbox\n"
/* Flatcar's /usr is read-only. */
"[ -w /usr/local ] || program=/opt/bin/swarmbox\n"
"is_node() { [ -e /var/lib/swarmbox/node.json ]; }\n"
"links() { $program --install -s ${program%/*}; }\n"
"identify() {\n"
"	echo \"@processor $(uname -m)\"\n"
"	is_node || echo @outside yes\n"
"	[ -f $program ] || return 0\n"
"	echo \"@sum $(sha256sum $program | cut -d ' ' -f 1)\"\n"
"	echo \"@version $($program --version 2>/dev/null | cut -d ' ' -f 2)\"\n"
"	! grep -qs '" VERSION_OPENSSL_PATTERN "' $program /var/lib/swarmbox/swarmbox ||\n"
"		echo @openssl yes\n"
"}\n"
/* Gives a service file the program's path, and the API a port with the engine's certificate. */
"adapt() {\n"
"	d=/etc/docker\n"
"	tls=\"--tlscacert $d/ca.pem --tlscert $d/server.pem --tlskey $d/server-key.pem\"\n"
"	echo \"$1\" | sed \"s,/usr/local/bin/swarmbox,$program,\n"
"		s,manager,& --host tcp://0.0.0.0:" SWARM_API_PORT " $tls,\"\n"
"}\n"
"service() {\n"
"	if has_systemd; then\n"
"		put /etc/systemd/system/swarmbox.service 644 \"$(adapt \"$systemd_file\")\"\n"
"		systemctl -q enable swarmbox\n"
"	else\n"
"		put /etc/init.d/swarmbox 755 \"$(adapt \"$openrc_file\")\"\n"
"		rc-update -q add swarmbox default\n"
"	fi\n"
"	start swarmbox\n"
"}\n"
/* node NAME WORD...: names the host, and runs `swarmbox WORD...` unless it already is a node.
 * 4790 is VXLAN inside the tunnel: firewalld sees it there, and our own rules drop it elsewhere. */
"node() {\n"
"	echo $1 | tee /etc/hostname >/proc/sys/kernel/hostname\n"
"	grep -qw $1 /etc/hosts || echo 127.0.1.1 $1 >>/etc/hosts\n"
"	shift\n"
"	links\n"
"	allow 2377/tcp 2377/udp " SWARM_API_PORT "/tcp 4789/udp 4790/udp\n"
"	service\n"
"	for n in $(seq 100); do $program info >/dev/null 2>&1 && break; sleep 0.2; done\n"
"	$program info >/dev/null || die 'the service swarmbox does not start'\n"
"	is_node || $program \"$@\"\n"
"	echo \"@node $($program info --format '{{.Swarm.NodeID}}')\"\n"
"}\n"
/* Prints the id and the role of the node that the host already is. It may be restarting. A stopped
 * node starts without the service, which opens a port, and later takes over. */
"standing() {\n"
"	is_node || return 0\n"
"	$program info >/dev/null 2>&1 || $program manager --foreground=false >/dev/null 2>&1 || :\n"
"	for n in $(seq 100); do\n"
"		set -- $($program info --format '{{.Swarm.LocalNodeState}} {{.Swarm.NodeID}} "
"{{if .Swarm.Cluster}}manager{{else}}worker{{end}}' 2>/dev/null)\n"
"		[ \"${1:-}\" != active ] || { echo \"@node $2\"; echo \"@role $3\"; return; }\n"
"		sleep 0.2\n"
"	done\n"
"	die \"it has a node whose state is ${1:-stopped}: see 'swarmbox health' there\"\n"
"}\n"
"knows() { $program node inspect \"$1\" >/dev/null 2>&1 || echo @stranger yes; }\n"
/* release ID: a demoted manager can be removed when the others have agreed. */
"release() {\n"
"	$program node demote \"$1\" >/dev/null 2>&1 || :\n"
"	for n in $(seq 50); do\n"
"		why=$($program node rm --force \"$1\" 2>&1) && return\n"
"		case $why in *'not found'*) return ;; esac\n"
"		sleep 0.2\n"
"	done\n"
"	die \"$why\"\n"
"}\n"
/* Prints the IPv6 address of a manager whose own is IPv4. A new node reports it within seconds. */
"second() {\n"
"	for n in $(seq 25); do\n"
"		a=$($program node inspect -f '{{.Description.SwarmboxSecondAddress}}' self) || :\n"
"		case $a in *:*) echo \"@second $a\" && return ;; esac\n"
"		sleep 0.2\n"
"	done\n"
"}\n"
"token() {\n"
"	is_node || { echo @outside yes; exit; }\n"
"	for n in $(seq 50); do\n"
"		t=$($program swarm join-token -q \"$1\" 2>&1) && echo \"@token $t\" && return\n"
"		sleep 0.2\n"
"	done\n"
"	die \"$t\"\n"
"}\n";

/* The values that a script reports in lines that begin with '@'. */
struct report {
	struct machine *machine;
	const char *processor, *sum, *token, *node, *version, *second, *openssl;
	const char *outside, *role, *stranger;
};

static void take_report_line(void *context, struct slice line)
{
	struct report *r = context;
	struct slice key = slice_cut(&line, ' ');
	const struct {
		const char *key, **value;
	} known[] = {
		{ "@processor", &r->processor }, { "@sum", &r->sum }, { "@token", &r->token },
		{ "@node", &r->node }, { "@version", &r->version }, { "@second", &r->second },
		{ "@openssl", &r->openssl }, { "@outside", &r->outside }, { "@role", &r->role },
		{ "@stranger", &r->stranger },
	};

	for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++)
		if (slice_is(key, known[i].key))
			*known[i].value = arena_str(r->machine->arena, line);
}

static const char *quote_service_file(struct arena *a, enum init_system system)
{
	return words_quote(a, service_file_text(a, system, "/usr/local/bin"));
}

/* Runs our functions and then `end`, the last lines of the script. */
static int run_step(struct machine *m, const char *end, struct report *report, struct errmsg *msg)
{
	struct ssh_script script = { .timeout_ms = STEP_MS, .line = take_report_line,
				     .context = report };
	struct buf text;
	int err;

	*report = (struct report){ m, "", "", "", "", "", "", "", "", "", "" };
	buf_init(&text, SCRIPT_MAX);
	buf_printf(&text, "addresses=%s\n", script_addresses(m));
	buf_printf(&text, "systemd_file=%s\n", quote_service_file(m->arena, INIT_SYSTEMD));
	buf_printf(&text, "openrc_file=%s\n", quote_service_file(m->arena, INIT_OPENRC));
	buf_add_str(&text, script_engine);
	buf_add_str(&text, script_setup);
	buf_add_str(&text, functions);
	buf_add_str(&text, end);
	script.text = buf_slice(&text);
	err = ssh_run(m, &script, msg);
	buf_wipe(&text);
	return err;
}

/* ---- the program ------------------------------------------------------------------------- */

static int send_program(struct machine *m, struct slice program, struct errmsg *msg)
{
	struct report report;
	struct buf text;
	int err;

	buf_init(&text, SCRIPT_MAX);
	buf_add_str(&text, "install() {\n\tbase64 -d >$program.new <<'END'\n");
	while (program.len) {
		size_t n = program.len < LINE_BYTES ? program.len : LINE_BYTES;

		base64_encode((struct slice){ program.data, n }, &text);
		buf_add_char(&text, '\n');
		program = slice_skip(program, n);
	}
	buf_add_str(&text, "END\n\tchmod 755 $program.new\n"
		"\t$program.new --version >/dev/null || { rm $program.new; "
		"die \"$program would not run on this host\"; }\n"
		"\tmv $program.new $program\n}\nmkdir -p ${program%/*}\ninstall\nlinks\n");
	if (*swarm_name(m))
		buf_add_str(&text, "changed=1\nservice\n");
	err = run_step(m, buf_str(&text), &report, msg);
	buf_done(&text);
	return err;
}

/* host: the report of `identify`. */
static int install_program(struct machine *m, const struct report *host, struct strings binaries,
			   struct errmsg *msg)
{
	uint8_t hash[SHA256_LEN];
	char sum[SHA256_HEX];
	struct buf program;
	int err;

	buf_init(&program, BINARY_MAX);
	err = release_read(m, (struct release_build){ host->processor, *host->openssl != 0 },
			   binaries, &program, msg);
	if (err == ERR_NOT_FOUND && strcmp(host->version, version_text) == 0) {
		buf_done(&program);
		return 0;
	}
	if (err == 0) {
		sha256(buf_slice(&program), hash);
		sha256_hex(hash, sum);
	}
	if (err == 0 && strcmp(host->sum, sum) != 0) {
		machine_say(m, "Installing swarmbox...");
		err = send_program(m, buf_slice(&program), msg);
	}
	buf_done(&program);
	return err;
}

int swarm_install(struct machine *m, struct strings binaries, struct errmsg *msg)
{
	struct report host;
	int err = run_step(m, "identify\n", &host, msg);

	return err < 0 ? err : install_program(m, &host, binaries, msg);
}

/* ---- membership -------------------------------------------------------------------------- */

const char *swarm_name(const struct machine *m)
{
	const char *name = tree_text(m->config, OPTIONS "Discovery");

	return strncmp(name, SCHEME, strlen(SCHEME)) == 0 ? name + strlen(SCHEME) : "";
}

int swarm_is_manager(const struct machine *m)
{
	return *swarm_name(m) && tree_is_true(m->config, OPTIONS "Master");
}

const char *swarm_url(const struct machine *m)
{
	int64_t port = 0;

	(void)slice_to_i64(SLICE(SWARM_API_PORT), &port);	/* it is a number */
	return machine_url_at(m, (int)port);
}

/* name and node are "" for a machine that is in no swarm. */
static int remember_swarm(struct machine *m, const char *name, int is_manager, const char *node,
			  struct errmsg *msg)
{
	int err;

	tree_set_text(m->arena, m->config, OPTIONS "Node", node);
	tree_set_text(m->arena, m->config, OPTIONS "Discovery",
		*name ? arena_printf(m->arena, SCHEME "%s", name) : "");
	tree_set_bool(m->arena, m->config, OPTIONS "Master", is_manager);
	err = machine_save(m, msg);
	return err < 0 ? err : context_write(m, &(struct certificates){ .cert = "" }, msg);
}

/* what: "a worker of another swarm" */
static int ask_to_leave(struct machine *m, const char *what, struct errmsg *msg)
{
	return errmsg_set(msg, ERR_EXISTS, "it is %s: first run '%s ssh %s swarmbox leave', which "
		"removes its tasks", what, m->world->program, m->name);
}

int swarm_prepare(struct machine *m, const char *name, struct strings binaries, struct errmsg *msg)
{
	const char *before = swarm_name(m);
	struct report host;
	int err = run_step(m, "identify\n", &host, msg);

	if (err < 0)
		return err;
	if (*before && !*host.outside && strcmp(before, name) != 0)
		return ask_to_leave(m, arena_printf(m->arena, "a node of the swarm %s", before),
			msg);
	/* While the swarm is remembered, a new program restarts the service that still runs. */
	err = install_program(m, &host, binaries, msg);
	return err == 0 && *before && *host.outside ? remember_swarm(m, "", 0, "", msg) : err;
}

/* Returns the address at which other nodes reach the machine. */
static const char *address_in_swarm(const struct machine *m)
{
	const char *inner = driver_text(m, "PrivateIPAddress");

	return *inner ? inner : driver_text(m, MACHINE_ADDRESS);
}

int swarm_init(struct machine *m, const char *name, struct errmsg *msg)
{
	struct report report;
	int err = run_step(m, "standing\n", &report, msg);

	if (err < 0)
		return err;
	if (strcmp(report.role, "worker") == 0)
		return ask_to_leave(m, "a worker of another swarm", msg);
	if (*report.role)
		machine_say(m, "It already manages a swarm, which gets the name %s", name);
	else
		machine_say(m, "Creating the swarm %s...", name);
	err = run_step(m, arena_printf(m->arena, "node %s init --advertise-addr %s\n", m->name,
		words_quote(m->arena, address_in_swarm(m))), &report, msg);
	return err < 0 ? err : remember_swarm(m, name, 1, report.node, msg);
}

static int is_written_in(const char *text, enum ip_family family)
{
	struct ip address;

	return ip_parse(slice_of(text), &address) == 0 && ip_family(address) == family;
}

int swarm_join(struct machine *m, struct machine *manager, int as_manager, struct errmsg *msg)
{
	const char *role = as_manager ? "manager" : "worker";
	const char *address = address_in_swarm(m), *at = address_in_swarm(manager);
	const int needs_second = is_written_in(address, IP_V6) && is_written_in(at, IP_V4);
	struct report own, report;
	int err = run_step(m, "standing\n", &own, msg);

	if (err < 0)
		return err;
	err = run_step(manager, arena_printf(m->arena, "token %s\n%s%s%s\n", role,
		needs_second ? "second\n" : "", *own.role ? "knows " : "",
		*own.role ? words_quote(m->arena, own.node) : ""), &report, msg);
	if (err == 0 && *report.outside)
		err = errmsg_set(msg, ERR_STALE, "it has left the swarm, so it gives no token: run "
			"'%s join --swarm %s %s', or remove it", m->world->program,
			swarm_name(manager), manager->name);
	if (err == 0 && !*report.token)
		err = errmsg_set(msg, ERR_CORRUPT, "it gives no join token");
	if (err == 0 && needs_second && !is_written_in(report.second, IP_V6))
		err = errmsg_set(msg, ERR_UNAVAILABLE, "it has no IPv6 address, at which %s could "
			"join: give it one, on the interface of %s", m->name, at);
	if (err < 0)
		return errmsg_prefix(msg, err, "%s", manager->name);
	if (*report.stranger)
		return ask_to_leave(m, "a node of another swarm", msg);
	if (*own.role) {
		as_manager = strcmp(own.role, "manager") == 0;
		machine_say(m, "It already is a %s of the swarm %s. 'swarmbox node %s %s' would "
			"change its role", own.role, swarm_name(manager),
			as_manager ? "demote" : "promote", m->name);
	} else {
		machine_say(m, "Joining the swarm %s as a %s...", swarm_name(manager), role);
	}
	err = run_step(m, arena_printf(m->arena, "node %s join --advertise-addr %s --token %s %s\n",
		m->name, words_quote(m->arena, address), words_quote(m->arena, report.token),
		words_quote(m->arena, needs_second ? report.second : at)), &report, msg);
	return err < 0 ? err : remember_swarm(m, swarm_name(manager), as_manager, report.node, msg);
}

int swarm_release(struct machine *m, struct machine *manager, struct errmsg *msg)
{
	const char *node = tree_text(m->config, OPTIONS "Node");
	struct report report;
	int err = run_step(manager, arena_printf(m->arena, "release %s\n",
		words_quote(m->arena, node)), &report, msg);

	return err < 0 ? errmsg_prefix(msg, err, "%s cannot remove node %s", manager->name, node) :
		0;
}
