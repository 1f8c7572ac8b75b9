/* Implements setup.h. Both systemd and a shell read SETUP_DEFAULTS, and then split the value into
 * words. They agree about single quotes within double quotes, but not about escapes. */
#include "applets/daemon/install/setup.h"
#include "applets/daemon/host/detached.h"
#include "crypt/sha256.h"

#define VARIABLE "SWARMBOX_OPTIONS"
#define SCRIPT	 SERVICE_FILE_SCRIPT
#define SEAL	 "# 'swarmbox daemon' replaces or removes this file, unless you edit it: "

enum { SEAL_DIGITS = 16 };

/* /opt/bin is for hosts whose /usr is read-only, such as Flatcar. */
const struct setup_system setup_systems[INIT_SYSTEMS] = {
	[INIT_SYSTEMD] = {
		.folders = { "/usr/local/bin", "/opt/bin", "/usr/bin" },
		.enable = "systemctl enable swarmbox",
		.disable = "systemctl disable swarmbox",
		.start = "systemctl start swarmbox",
		.restart = "systemctl restart swarmbox",
		.stop = "systemctl stop swarmbox",
		.status = "systemctl is-active swarmbox",
		.reload = "systemctl daemon-reload",
		.log = "journalctl -u swarmbox",
	},
	[INIT_OPENRC] = {
		.folders = { "/usr/local/bin", "/opt/bin", "/usr/bin" },
		.enable = "/sbin/rc-update add swarmbox default",
		.disable = "/sbin/rc-update del swarmbox default",
		.start = SCRIPT " start",
		.restart = SCRIPT " restart",
		.stop = SCRIPT " stop",
		.status = SCRIPT " status",
		.log = "tail " DAEMON_RUN_DIR "/swarmbox.log",
	},
	[INIT_PROCD] = {
		.folders = { "/usr/bin", "/opt/bin" },
		.enable = SCRIPT " enable",
		.disable = SCRIPT " disable",
		.start = SCRIPT " start",
		.restart = SCRIPT " restart",
		.stop = SCRIPT " stop",
		.status = SCRIPT " status",
		.log = "logread -e swarmbox",
	},
};

static bool can_store_options(const char *options)
{
	for (struct slice rest = slice_of(options); rest.len; rest = slice_skip(rest, 1)) {
		if (slice_control(rest) || strchr("\"$`\\", rest.data[0]))
			return false;
	}
	return true;
}

static int refuse_other_options(const struct setup_facts *f, const char *running,
				struct errmsg *msg)
{
	const char *shown = *running ? running : "none";

	if (f->background)
		return errmsg_set(msg, ERR_IN_USE,
				  "the running daemon needs other options (%s): give only those, "
				  "or stop it first",
				  shown);
	return errmsg_set(msg, ERR_IN_USE,
			  "the service runs with other options (%s): to change them, stop it first",
			  shown);
}

int setup_choose_options(const struct setup_facts *f, const char **options, struct errmsg *msg)
{
	const char *present = f->background ? f->background : f->stored;
	const char *chosen = f->given ? f->given : present;

	if ((f->background || f->is_running) && strcmp(chosen, present) != 0)
		return refuse_other_options(f, present, msg);
	if (!can_store_options(chosen))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "a service cannot take %s: use paths without quotes, backslashes "
				  "and dollar signs",
				  chosen);
	if (*chosen && f->path && !strstr(f->file, VARIABLE))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "%s does not read " SETUP_DEFAULTS
				  ": remove or upgrade that file, "
				  "or add %s to its command and start it yourself",
				  f->path, chosen);
	if (f->background && f->path && f->system != INIT_SYSTEMD &&
	    !strstr(f->file, DETACHED_STARTED_BY))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "%s is too old to take over from the running daemon: remove or "
				  "upgrade that file, or stop the daemon first",
				  f->path);
	*options = chosen;
	return 0;
}

/* Returns true if ProtectSystem=full in the systemd unit makes the folder read-only. */
static bool is_protected_folder(const char *folder)
{
	struct slice path = slice_of(folder);

	return slice_has_prefix(path, "/usr/") || slice_has_prefix(path, "/etc/") ||
	       slice_has_prefix(path, "/boot/") || slice_has_prefix(path, "/efi/");
}

int setup_check_folders(enum init_system system, const char *data_dir, const char *run_dir,
			struct errmsg *msg)
{
	const char *suspect = is_protected_folder(data_dir) ? data_dir : run_dir;

	if (system == INIT_SYSTEMD && is_protected_folder(suspect))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "the service may not write to %s: stop the daemon, and move that "
				  "folder out of /usr, /etc, /boot and /efi",
				  suspect);
	/* The scripts of OpenRC and procd write the reason for a stop into the default runtime
	 * folder, so no other folder works. */
	if (system != INIT_SYSTEMD && strcmp(run_dir, DAEMON_RUN_DIR) != 0)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "the services of OpenRC and procd need " DAEMON_RUN_DIR
				  ": stop the daemon, and omit --run-dir");
	return 0;
}

static const char *seal_service_file(struct arena *a, struct slice body)
{
	uint8_t hash[SHA256_LEN];
	char sum[SHA256_HEX];

	sha256(body, hash);
	sha256_hex(hash, sum);
	return arena_printf(a, "%.*s" SEAL "%.*s\n", SLICE_ARGS(body), SEAL_DIGITS, sum);
}

const char *setup_build_file(struct arena *a, enum init_system system, const char *folder)
{
	return seal_service_file(a, slice_of(service_file_text(a, system, folder)));
}

bool setup_is_own_file(struct arena *a, const char *text)
{
	const char *seal = strstr(text, SEAL);

	return seal &&
	       strcmp(text, seal_service_file(a, (struct slice){ text, (size_t)(seal - text) })) ==
		       0;
}

const char *setup_parse_defaults(struct arena *a, const char *text)
{
	struct slice value = { NULL, 0 };

	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice line = slice_trim(slice_cut(&rest, '\n'));

		if (slice_is(slice_cut(&line, '='), VARIABLE))
			value = line;
	}
	if (value.len && (value.data[0] == '"' || value.data[0] == '\'')) {
		struct slice quoted = slice_skip(value, 1);

		value = slice_cut(&quoted, value.data[0]);
	}
	return arena_str(a, value);
}

const char *setup_build_defaults(struct arena *a, const char *text, const char *options)
{
	const char *kept = "";

	for (struct slice rest = slice_of(text); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		if (!slice_has_prefix(slice_trim(line), VARIABLE "="))
			kept = arena_printf(a, "%s%.*s\n", kept, SLICE_ARGS(line));
	}
	return arena_printf(a, "%s" VARIABLE "=\"%s\"\n", kept, options);
}
