/* Implements swarm.h. The scripts use functions of script.h. */
#include "applets/machine/swarm.h"
#include "applets/machine/context.h"
#include <string.h>

#include "applets/lib/model/version.h"
#include "applets/lib/cli/service_file.h"
#include "applets/lib/cli/words.h"
#include "applets/machine/driver.h"
#include "applets/machine/node_address.h"
#include "applets/machine/release_download.h"
#include "applets/machine/script.h"
#include "applets/machine/ssh.h"
#include "base/ip.h"
#include "codec/base64.h"
#include "crypt/sha256.h"

#define SCHEME "swarmbox://"
#define OPTIONS "HostOptions.SwarmOptions."

enum { STEP_MS = 180000, LINE_BYTES = 3072, SCRIPT_MAX = 2 * BINARY_MAX };

/* The values that a script reports in lines that begin with '@'. */
struct report {
	struct machine *machine;
	const char *processor, *sum, *token, *node, *version, *second, *openssl;
	const char *outside, *role, *stranger, *lacking, *nodes, *encrypts;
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
		{ "@stranger", &r->stranger }, { "@lacking", &r->lacking },
		{ "@nodes", &r->nodes }, { "@encrypts", &r->encrypts },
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

	*report = (struct report){ m, "", "", "", "", "", "", "", "", "", "", "", "", "" };
	buf_init(&text, SCRIPT_MAX);
	buf_printf(&text, "addresses=%s\n", script_addresses(m));
	buf_printf(&text, "systemd_file=%s\n", quote_service_file(m->arena, INIT_SYSTEMD));
	buf_printf(&text, "openrc_file=%s\n", quote_service_file(m->arena, INIT_OPENRC));
	buf_add_str(&text, "api_port=" SWARM_API_PORT "\n");
	buf_add_str(&text, "openssl_pattern='" VERSION_OPENSSL_PATTERN "'\n");
	buf_add_str(&text, script_engine);
	buf_add_str(&text, script_setup);
	buf_add_str(&text, script_node);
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

/* A host keeps its build, and a new host gets OpenSSL. host: the report of `identify`, as below. */
static struct release_build choose_host_build(const struct report *host)
{
	const bool is_new = !*host->sum && version_offers_openssl(slice_of(host->processor));

	return (struct release_build){ host->processor,
				       *host->openssl || is_new ? BUILD_OPENSSL : BUILD_SMALL,
				       .is_required = *host->openssl != 0 };
}

static int install_program(struct machine *m, const struct report *host, struct strings binaries,
			   struct errmsg *msg)
{
	const struct release_build build = choose_host_build(host);
	uint8_t hash[SHA256_LEN];
	char sum[SHA256_HEX];
	struct buf program;
	int err;

	buf_init(&program, BINARY_MAX);
	err = release_download_read(m, build, binaries, &program, msg);
	const bool has_openssl = err == 0 && version_has_openssl(buf_slice(&program));
	const bool is_other_build = err == 0 && has_openssl != (build.wanted == BUILD_OPENSSL);

	if ((err == ERR_NOT_FOUND || (is_other_build && !binaries.count)) &&
	    strcmp(host->version, version_text) == 0) {
		buf_done(&program);
		return 0;
	}
	if (err == 0) {
		sha256(buf_slice(&program), hash);
		sha256_hex(hash, sum);
	}
	if (err == 0 && strcmp(host->sum, sum) != 0) {
		machine_say(m, "Installing swarmbox...");
		if (is_other_build && has_openssl)
			machine_say(m, "Only the build with OpenSSL is available, so it replaces "
				"the small build.");
		else if (is_other_build)
			machine_say(m, "Only the small build is available, which lacks TLS 1.3. To "
				"change that later, run 'swarmbox upgrade --build openssl FILE'.");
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

/* Reports the node that the host already is, and whether the host lacks its private address. */
static int read_standing(struct machine *m, struct report *report, struct errmsg *msg)
{
	const char *inner = node_address_inner(m);

	return run_step(m, !inner ? "standing\n" :
		arena_printf(m->arena, "holds %s\nstanding\n", words_quote(m->arena, inner)),
		report, msg);
}

/* Returns the private address if the host has it, or NULL. standing: of read_standing. */
static const char *find_usable_inner(const struct machine *m, const struct report *standing)
{
	return *standing->lacking ? NULL : node_address_inner(m);
}

int swarm_init(struct machine *m, const char *name, struct errmsg *msg)
{
	struct report report;
	int err = read_standing(m, &report, msg);

	if (err < 0)
		return err;
	const char *inner = find_usable_inner(m, &report);

	if (strcmp(report.role, "worker") == 0)
		return ask_to_leave(m, "a worker of another swarm", msg);
	if (*report.role)
		machine_say(m, "It already manages a swarm, which gets the name %s", name);
	else
		machine_say(m, "Creating the swarm %s...", name);
	err = run_step(m, arena_printf(m->arena, "node %s init --advertise-addr %s\n", m->name,
		words_quote(m->arena, inner ? inner : node_address_outer(m))), &report, msg);
	return err < 0 ? err : remember_swarm(m, name, 1, report.node, msg);
}

static int is_written_in(const char *text, enum ip_family family)
{
	struct ip address;

	return ip_parse(slice_of(text), &address) == 0 && ip_family(address) == family;
}

/* ---- from private to public addresses ---------------------------------------------------- */

/* A machine of the store whose node has its private address. */
struct mover {
	struct machine machine;
	struct report standing;
};

static const char *node_of_machine(const struct machine *m)
{
	return tree_text(m->config, OPTIONS "Node");
}

/* survey: a manager's report. */
static int is_at_inner_address(const struct machine *m, const struct report *survey)
{
	const char *inner = node_address_inner(m);

	for (struct slice rest = slice_of(survey->nodes); rest.len && inner;) {
		struct slice address = slice_cut(&rest, ' ');

		if (slice_is(slice_cut(&address, '='), node_of_machine(m)))
			return slice_is(address, inner);
	}
	return 0;
}

/* Lists the movers, of which `manager` is the first if it is among them. Sets known to the ids of
 * all nodes that the store has. */
static int list_movers(const struct machine *manager, const struct report *survey,
		       struct list *movers, struct strings *known, struct errmsg *msg)
{
	struct arena *a = manager->arena;
	struct strings names;
	int err = machine_names(manager->world, a, manager->store, &names, msg);

	if (err < 0)
		return err;
	struct mover *all = arena_array(a, names.count + 1, sizeof(*all));

	*movers = (struct list){ all, 0 };
	if (is_at_inner_address(manager, survey))
		all[movers->count++].machine = *manager;
	for (uint32_t i = 0; i < names.count; i++) {
		struct machine m;

		if (machine_load(manager->world, a, manager->store, names.items[i], &m, NULL) < 0 ||
		    strcmp(swarm_name(&m), swarm_name(manager)) != 0)
			continue;
		*known = strings_with(a, known, node_of_machine(&m));
		if (strcmp(m.name, manager->name) != 0 && is_at_inner_address(&m, survey))
			all[movers->count++].machine = m;
	}
	return 0;
}

/* Returns 1 for an address of RFC 1918, from which the providers' private networks come. */
static int is_private_address(struct slice text)
{
	struct ip address;

	if (ip_parse(text, &address) < 0 || ip_family(address) != IP_V4)
		return 0;
	const uint32_t number = ip_v4(address);

	return number >> 24 == 10 || number >> 20 == 0xac1 || number >> 16 == 0xc0a8;
}

/* Refuses a move that would send clear text, or leave a node behind. Changes nothing. */
static int check_movers(const struct report *survey, const struct list *movers,
			const struct strings *known, struct errmsg *msg)
{
	struct mover *all = movers->items;

	if (strcmp(survey->encrypts, "true") != 0)
		return errmsg_set(msg, ERR_UNSUPPORTED, "it is outside the swarm's private "
			"network, and the swarm does not encrypt: first run 'swarmbox swarm update "
			"--encryption' on a manager");
	for (struct slice rest = slice_of(survey->nodes); rest.len;) {
		struct slice address = slice_cut(&rest, ' ');
		const char *node = arena_str(all->machine.arena, slice_cut(&address, '='));

		if (!strings_have(known, node) && is_private_address(address))
			return errmsg_set(msg, ERR_UNSUPPORTED, "it is outside the swarm's private "
				"network, and cannot reach node %s at %.*s, which is not in this "
				"store: import that machine, or remove its node", node,
				SLICE_ARGS(address));
	}
	for (struct mover *x = all; x < all + movers->count; x++) {
		int err = run_step(&x->machine, "standing\n", &x->standing, msg);

		if (err == 0 && !*x->standing.role)
			err = errmsg_set(msg, ERR_STALE, "it has left the swarm: remove its node");
		if (err < 0)
			return errmsg_prefix(msg, err, "it is outside the swarm's private network, "
				"and %s cannot move to its public address", x->machine.name);
	}
	return 0;
}

/* A node that joins again keeps its id, its role and its containers. */
static int move_to_outer_address(struct mover *x, struct machine *manager, struct errmsg *msg)
{
	struct machine *m = &x->machine;
	const char *address = words_quote(m->arena, node_address_outer(m));
	struct report report;

	machine_say(m, "Moving to its public address %s...", node_address_outer(m));
	int err = run_step(manager, arena_printf(m->arena, "token %s\n",
		words_quote(m->arena, x->standing.role)), &report, msg);

	if (err == 0)
		err = run_step(m, arena_printf(m->arena,
			"$program join --advertise-addr %s --token %s %s\n", address,
			words_quote(m->arena, report.token),
			words_quote(m->arena, node_address_outer(manager))), &report, msg);
	if (err == 0)
		err = run_step(manager, arena_printf(m->arena, "arrived %s %s\n",
			words_quote(m->arena, node_of_machine(m)), address), &report, msg);
	return err < 0 ? errmsg_prefix(msg, err, "%s cannot move to its public address", m->name) :
		0;
}

/* Moves the nodes that have private addresses, for the newcomer m. The managers come first: a
 * worker's address is that from which it connects to them. Each node is reachable at both addresses
 * meanwhile, and a repeated command moves the rest. */
static int leave_private_network(struct machine *m, struct machine *manager,
				 const struct report *survey, struct errmsg *msg)
{
	static const char *const roles[] = { "manager", "worker" };
	struct strings known = { NULL, 0 };
	struct list movers;
	int err = list_movers(manager, survey, &movers, &known, msg);

	if (err < 0 || !movers.count)
		return err;
	err = check_movers(survey, &movers, &known, msg);
	if (err < 0)
		return err;
	machine_say(m, "It is outside the private network of the swarm %s, so all nodes move to "
		"their public addresses", swarm_name(manager));
	for (size_t k = 0; k < sizeof(roles) / sizeof(*roles); k++)
		for (uint32_t i = 0; i < movers.count && err == 0; i++) {
			struct mover *x = LIST_AT(&movers, struct mover, i);

			if (strcmp(x->standing.role, roles[k]) == 0)
				err = move_to_outer_address(x, manager, msg);
		}
	return err;
}

/* ---- joining and leaving ----------------------------------------------------------------- */

/* A newcomer's address, and that at which it joins. */
struct join_path {
	const char *own, *manager;
};

/* standing: of m. survey: of the manager. */
static int choose_join_path(struct machine *m, struct machine *manager,
			    const struct report *standing, const struct report *survey,
			    struct join_path *path, struct errmsg *msg)
{
	const char *inner = find_usable_inner(m, standing);

	if (inner && node_address_is_near(m, manager) && is_at_inner_address(manager, survey)) {
		*path = (struct join_path){ inner, node_address_inner(manager) };
		return 0;
	}
	*path = (struct join_path){ node_address_outer(m),
		*survey->second ? survey->second : node_address_outer(manager) };
	return *survey->nodes ? leave_private_network(m, manager, survey, msg) : 0;
}

/* Gets a token for the role, and what else m needs to know. standing: of m. */
static int ask_manager(struct machine *m, struct machine *manager, const char *role,
		       const struct report *standing, struct report *report, struct errmsg *msg)
{
	const char *at = node_address_outer(manager), *further = "";
	const int needs_second =
		is_written_in(node_address_outer(m), IP_V6) && is_written_in(at, IP_V4);

	if (*standing->role)
		further = arena_printf(m->arena, "knows %s", words_quote(m->arena, standing->node));
	else if (node_address_inner(manager))
		further = "survey";
	int err = run_step(manager, arena_printf(m->arena, "token %s\n%s%s\n", role,
		needs_second ? "second\n" : "", further), report, msg);

	if (err == 0 && *report->outside)
		err = errmsg_set(msg, ERR_STALE, "it has left the swarm, so it has no join token: "
			"run '%s join --swarm %s %s', or remove "
			"it", m->world->program,
			swarm_name(manager), manager->name);
	if (err == 0 && !*report->token)
		err = errmsg_set(msg, ERR_CORRUPT, "it gives no join token");
	if (err == 0 && needs_second && !is_written_in(report->second, IP_V6))
		err = errmsg_set(msg, ERR_UNAVAILABLE, "it has no IPv6 address, at which %s could "
			"join: give it one, on the interface of %s", m->name, at);
	if (!needs_second)
		report->second = "";
	return err < 0 ? errmsg_prefix(msg, err, "%s", manager->name) : 0;
}

/* Another provider's servers cannot connect to a confined node, but they do answer it. */
static int must_be_worker(const struct machine *m, const struct machine *manager)
{
	return node_address_is_confined(m) && manager->driver && manager->driver->cloud &&
	       manager->driver != m->driver;
}

int swarm_join(struct machine *m, struct machine *manager, int as_manager, struct errmsg *msg)
{
	const char *role = as_manager ? "manager" : "worker";
	struct report own, report;
	struct join_path path = { NULL, NULL };
	int err = read_standing(m, &own, msg);

	if (err == 0 && !*own.role && as_manager && must_be_worker(m, manager))
		err = errmsg_set(msg, ERR_UNSUPPORTED, "the other managers cannot reach its "
			"private address: let it join as a worker");
	if (err == 0)
		err = ask_manager(m, manager, role, &own, &report, msg);
	if (err == 0 && *report.stranger)
		err = ask_to_leave(m, "a node of another swarm", msg);
	if (err == 0)
		err = choose_join_path(m, manager, &own, &report, &path, msg);
	if (err < 0)
		return err;
	if (*own.role) {
		as_manager = strcmp(own.role, "manager") == 0;
		machine_say(m, "It already is a %s of the swarm %s. 'swarmbox node %s %s' would "
			"change its role", own.role, swarm_name(manager),
			as_manager ? "demote" : "promote", m->name);
	} else {
		machine_say(m, "Joining the swarm %s as a %s...", swarm_name(manager), role);
	}
	err = run_step(m, arena_printf(m->arena, "node %s join --advertise-addr %s --token %s %s\n",
		m->name, words_quote(m->arena, path.own), words_quote(m->arena, report.token),
		words_quote(m->arena, path.manager)), &report, msg);
	if (err < 0 && node_address_is_confined(manager) && !node_address_is_near(m, manager))
		return errmsg_prefix(msg, err, "it needs a route into the private network of %s",
			manager->name);
	return err < 0 ? err : remember_swarm(m, swarm_name(manager), as_manager, report.node, msg);
}

int swarm_release(struct machine *m, struct machine *manager, struct errmsg *msg)
{
	const char *node = node_of_machine(m);
	struct report report;
	int err = run_step(manager, arena_printf(m->arena, "release %s\n",
		words_quote(m->arena, node)), &report, msg);

	return err < 0 ? errmsg_prefix(msg, err, "%s cannot remove node %s", manager->name, node) :
		0;
}
