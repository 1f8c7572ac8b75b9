/* Implements driver.h. */
#include "applets/machine/driver.h"
#include <stdio.h>
#include <string.h>
#include "applets/machine/script.h"
#include "applets/machine/ssh.h"

enum {
	DIAL_MS = 5000, SHUT_DOWN_MS = 30000, WAIT_MS = 600000, PAUSE_MS = 2000,
	USER_DATA_MAX = 64 << 10, SECRET_MAX = 16 << 10,
};

extern const struct driver driver_amazonec2, driver_digitalocean, driver_generic, driver_hetzner,
	driver_none, driver_qemu, driver_virtualbox;

const struct driver *const drivers[] = {
	&driver_amazonec2, &driver_digitalocean, &driver_generic, &driver_hetzner,
	&driver_none,	   &driver_qemu,	 &driver_virtualbox, NULL,
};

const struct driver *driver_find(const char *name)
{
	for (const struct driver *const *d = drivers; *d; d++)
		if (strcmp((*d)->name, name) == 0)
			return *d;
	return NULL;
}

static const struct tree *settings_of(const struct machine *m)
{
	return tree_find(m->config, "Driver");
}

static const char *path_of(const struct machine *m, const char *key)
{
	return arena_printf(m->arena, "Driver.%s", key);
}

const char *driver_text(const struct machine *m, const char *key)
{
	return tree_text(settings_of(m), key);
}

int64_t driver_number(const struct machine *m, const char *key)
{
	return tree_number(settings_of(m), key);
}

int driver_flag(const struct machine *m, const char *key)
{
	return tree_is_true(settings_of(m), key);
}

void driver_set_text(struct machine *m, const char *key, const char *value)
{
	tree_set_text(m->arena, m->config, path_of(m, key), value);
}

void driver_set_number(struct machine *m, const char *key, int64_t value)
{
	tree_set_number(m->arena, m->config, path_of(m, key), value);
}

int driver_read_secret(struct machine *m, const char *text, const char **value, struct errmsg *msg)
{
	struct buf file;
	int err;

	if (*text != '@') {
		*value = text;
		return 0;
	}
	buf_init(&file, SECRET_MAX);
	err = m->world->read_file(m->world, text + 1, SECRET_MAX, &file, msg);
	if (err == 0)
		*value = arena_str(m->arena, slice_trim(buf_slice(&file)));
	buf_wipe(&file);
	return err;
}

const struct setting *driver_setting(const struct machine *m, const char *key)
{
	const struct setting *s = m->driver->settings;

	while (strcmp(s->key, key) != 0)
		s++;
	return s;
}

int driver_refuse(const struct machine *m, const char *key, struct errmsg *msg,
		  const char *format, ...)
{
	const struct tree *value = tree_find(settings_of(m), key);
	char text[ERRMSG_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	return errmsg_set(msg, ERR_INVALID, "--%s %.100s: %s", driver_setting(m, key)->flag,
		value && value->text && *value->text ? value->text : "\"\"", text);
}

const char *driver_text_or_default(const struct machine *m, const char *key)
{
	const struct setting *s = driver_setting(m, key);
	const char *text = driver_text(m, key);

	if (!*text)
		text = m->world->env(m->world, s->variable);
	return text && *text ? text : s->preset;
}

/* As driver_secret, but a missing secret is ERR_NOT_FOUND. */
static int find_given_secret(struct machine *m, const char *key, const char **value,
			     struct errmsg *msg)
{
	const struct setting *s = driver_setting(m, key);
	const char *found = tree_text(m->secrets, key), *saved = driver_text(m, key);
	int err;

	if (!*found && *saved && !m->is_saved_secret_refused &&
	    driver_read_secret(m, saved, value, NULL) == 0)
		return 0;
	if (!*found && s->variable)
		found = m->world->env(m->world, s->variable);
	if (!found || !*found)
		found = saved;
	if (!*found)
		return errmsg_set(msg, ERR_NOT_FOUND, "%s driver requires a secret in $%s, or "
			"in --%s of 'create' (\"@FILE\" reads it from a file)", m->driver->name,
			s->variable, s->flag);
	err = driver_read_secret(m, found, value, msg);
	return err < 0 ? errmsg_prefix(msg, err, "--%s", s->flag) : 0;
}

int driver_secret(struct machine *m, const char *key, const char **value, struct errmsg *msg)
{
	int err = find_given_secret(m, key, value, msg);

	return err == ERR_NOT_FOUND ? ERR_DENIED : err;	/* callers take that code for "deleted" */
}

int driver_lacks_secret(struct machine *m, const char *key)
{
	const char *value;

	return find_given_secret(m, key, &value, NULL) == ERR_NOT_FOUND;
}

int driver_name_settings(const struct machine *m, const char *const *keys, int err,
			 struct errmsg *msg)
{
	const char *text;

	if (!msg || (err != ERR_INVALID && err != ERR_NOT_FOUND))
		return err;
	text = arena_printf(m->arena, "%.300s. The request had", msg->text);
	for (; *keys; keys++)
		if (*driver_text(m, *keys))
			text = arena_printf(m->arena, "%s --%s %s", text,
				driver_setting(m, *keys)->flag, driver_text(m, *keys));
	return errmsg_set(msg, err, "%s", text);
}

int driver_user_data(struct machine *m, const char **data, struct errmsg *msg)
{
	const char *path = driver_text(m, "UserDataFile");
	struct buf text;
	int err;

	*data = script_for_first_boot(m);
	if (!*path)
		return 0;
	buf_init(&text, USER_DATA_MAX);
	err = m->world->read_file(m->world, path, USER_DATA_MAX, &text, msg);
	if (err == 0)
		*data = arena_str(m->arena, buf_slice(&text));
	buf_done(&text);
	return err;
}

int driver_check_files(struct machine *m, const char *key, struct errmsg *msg)
{
	const char *const keys[] = { "UserDataFile", key };

	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++) {
		const char *path = driver_text(m, keys[i]);
		struct buf text;
		int err;

		buf_init(&text, USER_DATA_MAX);
		err = *path ? m->world->read_file(m->world, path, USER_DATA_MAX, &text, msg) : 0;
		buf_wipe(&text);
		if (err < 0)
			return errmsg_prefix(msg, ERR_INVALID, "--%s",
				driver_setting(m, keys[i])->flag);
	}
	return 0;
}

int driver_take_address(struct machine *m, const char *address, const char *field,
			struct errmsg *msg)
{
	if (!*address || address[0] == '-' ||
	    strspn(address, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.:-") !=
	    strlen(address))
		return errmsg_set(msg, ERR_CORRUPT, "\"%s\" in %s is not an address", address,
				  field);
	driver_set_text(m, MACHINE_ADDRESS, address);
	return 0;
}

int driver_dial(struct machine *m, enum machine_state *state)
{
	int64_t port = driver_number(m, MACHINE_SSH_PORT);

	*state = m->world->dial(m->world, driver_text(m, MACHINE_ADDRESS),
		port > 0 && port < 65536 ? (uint16_t)port : 22, DIAL_MS) < 0 ? MACHINE_STOPPED :
		MACHINE_RUNNING;
	return 0;
}

int driver_shut_down(struct machine *m, int restart, struct errmsg *msg)
{
	/* The connection must end before the system does. */
	const struct ssh_script script = {
		.text = restart ? SLICE("(sleep 1; shutdown -r now || reboot) >/dev/null 2>&1 "
			"</dev/null &\n") :
			SLICE("(sleep 1; poweroff) >/dev/null 2>&1 </dev/null &\n"),
		.timeout_ms = SHUT_DOWN_MS,
	};

	return ssh_run(m, &script, msg);
}

int driver_wait(struct machine *m, enum machine_state wanted, struct errmsg *msg)
{
	return driver_watch(m, m->driver->state, wanted, 0, msg);
}

int driver_watch(struct machine *m, driver_look look, enum machine_state wanted, uint64_t known_ms,
		 struct errmsg *msg)
{
	uint64_t until_ms = m->world->now_ms(m->world) + WAIT_MS;

	for (;;) {
		enum machine_state state = MACHINE_NONE;
		int is_known = m->world->now_ms(m->world) >= known_ms;
		int err = look(m, &state, msg);

		if (err < 0 && (err != ERR_NOT_FOUND || is_known))
			return err;
		if (err == 0 && state == wanted &&
		    (state != MACHINE_RUNNING || *driver_text(m, MACHINE_ADDRESS)))
			return 0;
		if (m->world->now_ms(m->world) >= until_ms)
			return errmsg_set(msg, ERR_TIMEOUT, "after %d minutes it is still %s",
				WAIT_MS / 60000, state == wanted ? "without an address" :
				machine_states[state]);
		if (m->world->wait(m->world, PAUSE_MS))
			return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
	}
}
