/* Implements machine.h. */
#include "applets/machine/machine.h"
#include <stdio.h>
#include <string.h>
#include "applets/lib/cli/rows.h"
#include "applets/machine/driver.h"

enum { KEY_MAX = 64 << 10 };

const char *const machine_states[] = {
	"", "Running", "Paused", "Saved", "Stopped", "Stopping", "Starting", "Error", "Timeout",
	"Not Found",
};

/* The config that docker-machine writes for a machine without options, with its names and order. */
static const char empty_config[] =
	"{\"ConfigVersion\":3,\"Driver\":{\"IPAddress\":\"\",\"MachineName\":\"\","
	"\"SSHUser\":\"root\",\"SSHPort\":22,\"SSHKeyPath\":\"\","
	"\"StorePath\":\"\",\"SwarmMaster\":false,"
	"\"SwarmHost\":\"\",\"SwarmDiscovery\":\"\"},\"DriverName\":\"\",\"HostOptions\":{"
	"\"Driver\":\"\",\"Memory\":0,\"Disk\":0,\"EngineOptions\":{\"ArbitraryFlags\":[],"
	"\"Dns\":null,\"GraphDir\":\"\",\"Env\":[],\"Ipv6\":false,\"InsecureRegistry\":[],"
	"\"Labels\":[],\"LogLevel\":\"\",\"StorageDriver\":\"\",\"SelinuxEnabled\":false,"
	"\"TlsVerify\":true,\"RegistryMirror\":[],\"InstallURL\":\"\"},\"SwarmOptions\":{"
	"\"IsSwarm\":false,\"Address\":\"\",\"Discovery\":\"\",\"Agent\":false,\"Master\":false,"
	"\"Host\":\"tcp://0.0.0.0:3376\",\"Image\":\"swarm:latest\",\"Strategy\":\"spread\","
	"\"Heartbeat\":0,\"Overcommit\":0,\"ArbitraryFlags\":[],\"ArbitraryJoinFlags\":[],"
	"\"Env\":null,\"IsExperimental\":false},\"AuthOptions\":{}},\"Name\":\"\"}";

int machine_name_is_valid(const char *name)
{
	size_t n = strlen(name);

	return n > 0 && n <= MACHINE_NAME_MAX && name[0] != '-' && name[0] != '.' &&
		strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-.") ==
			n;
}

/* ---- config.json ------------------------------------------------------------------- */

/* Sets AuthOptions: where the store and the host keep certificates. */
static void set_auth(struct machine *m)
{
	const struct {
		const char *key, *folder, *name;
	} paths[] = {
		{ "CertDir", m->store, "/certs" }, { "CaCertPath", m->store, "/certs/ca.pem" },
		{ "CaPrivateKeyPath", m->store, "/certs/ca-key.pem" },
		{ "CaCertRemotePath", "", "" }, { "ServerCertPath", m->folder, "/server.pem" },
		{ "ServerKeyPath", m->folder, "/server-key.pem" },
		{ "ClientKeyPath", m->store, "/certs/key.pem" },
		{ "ServerCertRemotePath", "", "" }, { "ServerKeyRemotePath", "", "" },
		{ "ClientCertPath", m->store, "/certs/cert.pem" },
	};

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++)
		tree_set_text(m->arena, m->config,
			arena_printf(m->arena, "HostOptions.AuthOptions.%s", paths[i].key),
			arena_printf(m->arena, "%s%s", paths[i].folder, paths[i].name));
	tree_set_list(m->arena, m->config, "HostOptions.AuthOptions.ServerCertSANs",
		(struct strings){ NULL, 0 });
	tree_set_text(m->arena, m->config, "HostOptions.AuthOptions.StorePath", m->folder);
}

static void place_machine(struct world *w, struct arena *a, const char *store, const char *name,
			  struct machine *m)
{
	*m = (struct machine){
		.name = arena_str(a, slice_of(name)), .store = arena_str(a, slice_of(store)),
		.folder = arena_printf(a, "%s/machines/%s", store, name), .secrets = tree_new(a),
		.arena = a, .world = w,
	};
}

static void set_preset(struct machine *m, const struct setting *s)
{
	const char *path = arena_printf(m->arena, "Driver.%s", s->key);
	const char *preset = s->preset ? s->preset : "";
	int64_t number = 0;

	switch (s->kind) {
	case SETTING_TEXT:
	case SETTING_WORDS:
		tree_set_text(m->arena, m->config, path, preset);
		break;
	case SETTING_NUMBER:
		/* Without a preset, the number is 0. */
		(void)slice_to_i64(slice_of(preset), &number);
		tree_set_number(m->arena, m->config, path, number);
		break;
	case SETTING_FLAG:
		tree_set_bool(m->arena, m->config, path, strcmp(preset, "true") == 0);
		break;
	case SETTING_LIST:
		tree_set_list(m->arena, m->config, path, (struct strings){ NULL, 0 });
		break;
	}
}

void machine_new(struct world *w, struct arena *a, const char *store, const char *name,
		 const struct driver *driver, struct machine *m)
{
	place_machine(w, a, store, name, m);
	m->driver = driver;
	m->config = tree_parse(a, slice_of(empty_config), NULL);
	tree_set_text(a, m->config, "Driver.MachineName", name);
	tree_set_text(a, m->config, "Driver.StorePath", store);
	tree_set_text(a, m->config, "DriverName", driver->name);
	tree_set_text(a, m->config, "Name", name);
	set_auth(m);
	for (const struct setting *s = driver->settings; s->flag; s++)
		set_preset(m, s);
}

int machine_save(struct machine *m, struct errmsg *msg)
{
	struct buf text;
	int err;

	buf_init(&text, MACHINE_CONFIG_MAX);
	tree_write(m->config, 4, &text);
	err = text.failed ? errmsg_set(msg, ERR_LIMIT, "%s: its configuration is too "
		"long", m->name) :
		m->world->write_file(m->world, machine_path(m, "config.json"),
			buf_slice(&text), 0600, msg);
	buf_done(&text);
	return err;
}

/* Replaces the old root in every path, because a store may be moved or copied. */
static void move_paths(struct arena *a, struct tree *t, const char *from, const char *to)
{
	size_t n = strlen(from);

	if (t->type == JSON_STRING && strncmp(t->text, from, n) == 0 &&
	    (t->text[n] == '/' || t->text[n] == '\0'))
		t->text = arena_printf(a, "%s%s", to, t->text + n);
	for (struct tree *n_ = t->first; n_; n_ = n_->next)
		move_paths(a, n_, from, to);
}

/* Completes an older version of docker-machine's config. All versions have the same Driver and
 * DriverName; later ones have more members, which docker-machine needs. */
static void migrate_config(struct machine *m)
{
	struct machine fresh = *m;

	fresh.config = tree_parse(m->arena, slice_of(empty_config), NULL);
	set_auth(&fresh);
	tree_add_missing(m->config, fresh.config);
	tree_set_text(m->arena, m->config, "Driver.StorePath", m->store);
	tree_set_text(m->arena, m->config, "Name", m->name);
	tree_set_number(m->arena, m->config, "ConfigVersion", MACHINE_VERSION);
}

static int read_config(struct machine *m, struct buf *text, struct errmsg *msg)
{
	const char *path = machine_path(m, "config.json");
	const char *old;
	int err = m->world->read_file(m->world, path, MACHINE_CONFIG_MAX, text, msg);
	int64_t version;

	if (err == ERR_NOT_FOUND)
		return errmsg_set(msg, err, "Docker machine \"%s\" does not exist. "
			"\"%s ls\" lists all machines", m->name, m->world->program);
	if (err < 0)
		return err;
	m->config = tree_parse(m->arena, buf_slice(text), msg);
	if (!m->config || m->config->type != JSON_OBJECT || !tree_find(m->config, "Driver"))
		return errmsg_prefix(msg, m->config ?
			errmsg_set(msg, ERR_CORRUPT, "not a machine's configuration") :
			ERR_CORRUPT, "%s", path);
	version = tree_number(m->config, "ConfigVersion");
	if (version > MACHINE_VERSION)
		return errmsg_set(msg, ERR_UNSUPPORTED, "%s: config version is from the future -- "
			"made by a newer version of swarmbox or docker-machine; use that version",
			path);
	tree_remove(m->config, "RawDriver");
	old = tree_text(m->config, "Driver.StorePath");
	if (*old && strcmp(old, m->store) != 0)
		move_paths(m->arena, m->config, old, m->store);
	if (version == MACHINE_VERSION)
		return 0;
	migrate_config(m);
	err = m->world->write_file(m->world, arena_printf(m->arena, "%s.bak", path),
		buf_slice(text), 0600, msg);
	return err < 0 ? err : machine_save(m, msg);
}

int machine_load(struct world *w, struct arena *a, const char *store, const char *name,
		 struct machine *m, struct errmsg *msg)
{
	struct buf text;
	int err;

	place_machine(w, a, store, name, m);
	if (!machine_name_is_valid(name))
		return errmsg_set(msg, ERR_NOT_FOUND, "Docker machine \"%s\" does not exist: such "
			"a "
			"name is not allowed", name);
	buf_init(&text, MACHINE_CONFIG_MAX);
	err = read_config(m, &text, msg);
	buf_done(&text);
	if (err == 0)
		m->driver = driver_find(tree_text(m->config, "DriverName"));
	return err;
}

int machine_names(struct world *w, struct arena *a, const char *store, struct strings *names,
		  struct errmsg *msg)
{
	struct strings all = { NULL, 0 };
	int err = w->list(w, arena_printf(a, "%s/machines", store), a, &all, msg);

	if (err < 0 && err != ERR_NOT_FOUND)
		return err;
	*names = (struct strings){ arena_array(a, all.count, sizeof(*names->items)), 0 };
	for (uint32_t i = 0; i < all.count; i++) {
		uint32_t at = names->count;

		if (!machine_name_is_valid(all.items[i]))
			continue;
		for (; at > 0 && rows_compare_names(all.items[i], names->items[at - 1]) < 0; at--)
			names->items[at] = names->items[at - 1];
		names->items[at] = all.items[i];
		names->count++;
	}
	return 0;
}

/* ---- functions for drivers ------------------------------------------------------------ */

/* Finds the public key in the output of ssh-keygen or dropbearkey. */
static const char *find_public_key(struct arena *a, struct slice text)
{
	while (text.len) {
		struct slice line = slice_trim(slice_cut(&text, '\n'));

		if (slice_has_prefix(line, "ssh-"))
			return arena_str(a, line);
	}
	return NULL;
}

int machine_make_key(struct machine *m, const char **public_key, struct errmsg *msg)
{
	const char *path = machine_path(m, "id_ed25519");
	const char *public_path = arena_printf(m->arena, "%s.pub", path);
	const char *const openssh[] = { "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C",
		m->name,
					"-f", path, NULL };
	const char *const dropbear[] = { "dropbearkey", "-t", "ed25519", "-f", path, NULL };
	struct world_program program = { .argv = openssh };
	struct world *w = m->world;
	struct buf text;
	int status = 0, err;

	buf_init(&text, ERRMSG_MAX * 8);
	err = w->read_file(w, public_path, ERRMSG_MAX * 8, &text, msg);
	/* A command that was killed may have left the private half of a key that was never used. */
	if (err == ERR_NOT_FOUND && !*driver_text(m, MACHINE_SSH_KEY))
		(void)w->remove(w, path, NULL);
	if (err == ERR_NOT_FOUND)
		err = w->run(w, &program, &status, &text, msg);
	if (err == ERR_NOT_FOUND) {
		program.argv = dropbear;
		err = w->run(w, &program, &status, &text, msg);
		if (err == 0 && status == 0)
			err = w->write_file(w, public_path, buf_slice(&text), 0600, msg);
	}
	if (err == 0 && status == 0 && text.len == 0)
		err = w->read_file(w, public_path, ERRMSG_MAX * 8, &text, msg);
	*public_key = err == 0 ? find_public_key(m->arena, buf_slice(&text)) : NULL;
	if (err == 0 && !*public_key)
		err = errmsg_set(msg, ERR_IO, "%s created no key: %.*s", program.argv[0],
			SLICE_ARGS(slice_trim(buf_slice(&text))));
	else if (err == ERR_NOT_FOUND)
		errmsg_set(msg, err, "no SSH client is installed: ssh-keygen and ssh are needed "
			"(package openssh-client)");
	buf_done(&text);
	if (err == 0)
		driver_set_text(m, MACHINE_SSH_KEY, path);
	return err;
}

int machine_copy_file(struct machine *m, const char *from, const char *to, struct errmsg *msg)
{
	struct buf key;
	int err;

	buf_init(&key, KEY_MAX);
	err = m->world->read_file(m->world, from, KEY_MAX, &key, msg);
	if (err == 0)
		err = m->world->write_file(m->world, to, buf_slice(&key), 0600, msg);
	buf_wipe(&key);
	return err;
}

int machine_copy_key(struct machine *m, const char *from, struct errmsg *msg)
{
	const char *slash = strrchr(from, '/');
	const char *to = machine_path(m, slash ? slash + 1 : from);
	int err;

	if (!*from)
		return 0;
	err = machine_copy_file(m, from, to, msg);
	if (err < 0)
		return err;
	driver_set_text(m, MACHINE_SSH_KEY, to);
	/* The public key may be missing: ssh does not need it. */
	(void)machine_copy_file(m, arena_printf(m->arena, "%s.pub", from),
		arena_printf(m->arena, "%s.pub", to), NULL);
	return 0;
}

const char *machine_path(const struct machine *m, const char *name)
{
	return arena_printf(m->arena, "%s/%s", m->folder, name);
}

const char *machine_url(const struct machine *m)
{
	int64_t port = driver_number(m, "EnginePort");
	const char *address = driver_text(m, MACHINE_ADDRESS);

	if (m->driver && m->driver->engine_only)
		return driver_text(m, "URL");
	return !*address ? "" : machine_url_at(m, port > 0 && port < 65536 ? (int)port :
							    MACHINE_ENGINE_PORT);
}

const char *machine_url_at(const struct machine *m, int port)
{
	const char *address = driver_text(m, MACHINE_ADDRESS);

	return arena_printf(m->arena, strchr(address, ':') ? "tcp://[%s]:%d" : "tcp://%s:%d",
			    address, port);
}

void machine_say(const struct machine *m, const char *format, ...)
{
	struct errmsg line;
	char text[ERRMSG_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	/* The text may be from outside: errmsg_set hides its control characters. */
	(void)errmsg_set(&line, 0, "(%s) %s", m->name, text);
	world_printf(m->world, WORLD_OUT, "%s\n", line.text);
}
