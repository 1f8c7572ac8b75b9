/* Implements driver.h. */
#include "applets/machine/driver.h"
#include <string.h>
#include "applets/machine/script.h"
#include "applets/machine/ssh.h"

enum {
	DIAL_MS = 5000, SHUT_DOWN_MS = 30000, WAIT_MS = 600000, PAUSE_MS = 2000,
	USER_DATA_MAX = 64 << 10,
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

static int load_secret(struct machine *m, const char *path, const char **value, struct errmsg *msg)
{
	struct buf text;
	int err;

	buf_init(&text, ERRMSG_MAX * 8);
	err = m->world->read_file(m->world, path, ERRMSG_MAX * 8, &text, msg);
	if (err == 0)
		*value = arena_str(m->arena, slice_trim(buf_slice(&text)));
	buf_done(&text);
	return err;
}

static const struct setting *setting_with_key(const struct machine *m, const char *key)
{
	const struct setting *s = m->driver->settings;

	while (strcmp(s->key, key) != 0)
		s++;
	return s;
}

const char *driver_text_or_default(const struct machine *m, const char *key)
{
	const struct setting *s = setting_with_key(m, key);
	const char *text = driver_text(m, key);

	if (!*text)
		text = m->world->env(m->world, s->variable);
	return text && *text ? text : s->preset;
}

/* A provider does not know the machine: it is deleted, or the secret is another account's. */
static int check_really_gone(struct machine *m, struct errmsg *msg)
{
	enum machine_state state;
	int err = m->driver->find_key ? m->driver->find_key(m, msg) : 0;

	if (err != ERR_NOT_FOUND)
		return err;
	(void)driver_dial(m, &state);	/* it cannot fail */
	if (state == MACHINE_RUNNING)
		return errmsg_set(msg, ERR_AMBIGUOUS, "this account has neither its %s nor its SSH "
			"key, but %s answers", m->driver->noun, driver_text(m, MACHINE_ADDRESS));
	machine_say(m, "This account has neither its %s nor its SSH key, and %s does not answer",
		m->driver->noun, driver_text(m, MACHINE_ADDRESS));
	return 0;
}

int driver_check_access(struct machine *m, struct errmsg *msg)
{
	const struct setting *s = m->driver->settings;
	enum machine_state state;
	const char *secret;
	int err;

	while (s->flag && !(s->flags & SETTING_SECRET))
		s++;
	if (!s->flag || !*driver_text(m, MACHINE_ADDRESS))
		return 0;
	err = driver_secret(m, s->key, &secret, msg);
	if (err == 0)
		err = m->driver->state(m, &state, msg);
	return err == ERR_NOT_FOUND ? check_really_gone(m, msg) : err;
}

/* As driver_secret, but a missing secret is ERR_NOT_FOUND. */
static int find_given_secret(struct machine *m, const char *key, const char **value,
			     struct errmsg *msg)
{
	const struct setting *s = setting_with_key(m, key);
	const char *found = tree_text(m->secrets, key);

	if (!*found && s->variable)
		found = m->world->env(m->world, s->variable);
	if (!found || !*found)
		found = driver_text(m, key);
	if (*found == '@')
		return load_secret(m, found + 1, value, msg);
	if (!*found)
		return errmsg_set(msg, ERR_NOT_FOUND, "%s driver requires a secret in $%s, or "
			"in --%s of 'create' (\"@FILE\" reads it from a file)", m->driver->name,
			s->variable, s->flag);
	*value = found;
	return 0;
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
				setting_with_key(m, *keys)->flag, driver_text(m, *keys));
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
	uint64_t until_ms = m->world->now_ms(m->world) + WAIT_MS;

	for (;;) {
		enum machine_state state = MACHINE_NONE;
		int err = m->driver->state(m, &state, msg);

		if (err < 0)
			return err;
		if (state == wanted &&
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
