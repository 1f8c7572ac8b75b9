/* Implements create_flags.h. */
#include "applets/machine/create_flags.h"

#include <stddef.h>
#include <string.h>

#include "applets/machine/cloud.h"
#include "applets/machine/host_values.h"

static const char *const roles[] = { "worker", "manager", NULL };

#define ROW(name_, letter_, kind_, member, help_) \
	{ name_, letter_, kind_, NULL, NULL, help_, offsetof(struct create_options, member), NULL }

const struct option create_options[] = {
	ROW("context", 0, OPTION_FLAG, context,
	    "Also create a Docker context: docker --context NAME"),
	ROW("driver", 'd', OPTION_STRING, driver, "Where to create the machine [$MACHINE_DRIVER]"),
	ROW("keep", 0, OPTION_FLAG, keep, "Keep everything that was created if the command fails"),
	ROW("resume", 0, OPTION_FLAG, resume, "Continue a create that failed"),
	ROW("save-secrets", 0, OPTION_FLAG, save_secrets,
	    "Write tokens to config.json (default: only under the name docker-machine)"),
	ROW("swarm", 0, OPTION_STRING, swarm,
	    "Make the machines nodes of this swarm; if no "
	    "machine belongs to it yet, create it on the first one"),
	ROW("swarm-binary", 0, OPTION_LIST, binaries,
	    "swarmbox for hosts with another processor, or a release's folder"),
	ROW("swarm-init", 0, OPTION_FLAG, swarm_init, "Create the swarm; fail if it exists"),
	{ "swarm-join", 0, OPTION_CHOICE, NULL, NULL,
	  "Role in the swarm: by default, three "
	  "or more machines at once give three managers",
	  offsetof(struct create_options, swarm_join), roles },
	{ .name = NULL },
};

const struct option create_join_options[] = {
	{ "role", 0, OPTION_CHOICE, NULL, NULL,
	  "Role in the swarm: by default, three or more machines at once give three managers",
	  offsetof(struct create_options, swarm_join), roles },
	ROW("swarm", 0, OPTION_STRING, swarm,
	    "The swarm's name (required); if no machine belongs to it yet, create it on the first "
	    "one"),
	ROW("swarm-binary", 0, OPTION_LIST, binaries,
	    "swarmbox for hosts with another processor, or a release's folder"),
	{ .name = NULL },
};

enum { OWN_OPTIONS = sizeof(create_options) / sizeof(*create_options) - 1 };

#define ENGINE "HostOptions.EngineOptions."

/* The flags that all drivers have; `key` is a path in config.json. */
static const struct setting common_settings[] = {
	{ "engine-env", NULL, ENGINE "Env", SETTING_LIST, 0, NULL,
	  "Environment variable for the engine, NAME=VALUE" },
	{ "engine-insecure-registry", NULL, ENGINE "InsecureRegistry", SETTING_LIST, 0, NULL,
	  "Registry that the engine may use without TLS" },
	{ "engine-install-url", "MACHINE_DOCKER_INSTALL_URL", ENGINE "InstallURL", SETTING_TEXT, 0,
	  NULL, "Script that installs the engine, instead of the distribution's package" },
	{ "engine-label", NULL, ENGINE "Labels", SETTING_LIST, 0, NULL, "Label of the engine" },
	{ "engine-opt", NULL, ENGINE "ArbitraryFlags", SETTING_LIST, 0, NULL,
	  "Option of dockerd, NAME=VALUE" },
	{ "engine-registry-mirror", "ENGINE_REGISTRY_MIRROR", ENGINE "RegistryMirror", SETTING_LIST,
	  0, NULL, "Registry mirror of the engine" },
	{ "engine-storage-driver", NULL, ENGINE "StorageDriver", SETTING_TEXT, 0, NULL,
	  "Storage driver of the engine" },
	{ "tls-san", NULL, "HostOptions.AuthOptions.ServerCertSANs", SETTING_LIST, 0, NULL,
	  "Another name or address for the engine's certificate" },
};

enum { COMMON_SETTINGS = sizeof(common_settings) / sizeof(*common_settings) };

/* Returns the i-th setting: the common ones, then the driver's, if there is a driver. flag = NULL
 * after the last one. */
static const struct setting *setting_at(const struct driver *driver, size_t i)
{
	static const struct setting end = { .flag = NULL };

	if (i < COMMON_SETTINGS)
		return &common_settings[i];
	return driver ? &driver->settings[i - COMMON_SETTINGS] : &end;
}

/* The value of one setting's flag; the values follow struct create_options. */
union value {
	int flag;
	const char *text;
	struct strings list;
	struct option_number number;
};

static size_t offset_of(size_t i)
{
	size_t first = sizeof(struct create_options), align = _Alignof(union value);

	return (first + align - 1) / align * align + i * sizeof(union value);
}

static const char *describe_setting(struct arena *a, const struct setting *s)
{
	const char *text = s->help;

	for (struct slice rest = slice_of(s->variable); rest.len;) {
		const struct slice name = slice_word(&rest);

		text = arena_printf(a, "%s [$%.*s]", text, SLICE_ARGS(name));
	}
	return text;
}

const struct command *create_flags_command(struct arena *a, const struct command *row,
					   const struct driver *driver)
{
	static const enum option_kind kinds[] = {
		[SETTING_TEXT] = OPTION_STRING, [SETTING_NUMBER] = OPTION_COUNT,
		[SETTING_FLAG] = OPTION_FLAG,	[SETTING_LIST] = OPTION_LIST,
		[SETTING_WORDS] = OPTION_LIST,
	};
	struct command *c = arena_new(a, sizeof(*c));
	struct option *o;
	size_t count = 0;

	while (setting_at(driver, count)->flag)
		count++;
	o = arena_array(a, OWN_OPTIONS + count + 1, sizeof(*o));
	memcpy(o, create_options, OWN_OPTIONS * sizeof(*o));
	for (size_t i = 0; i < count; i++) {
		const struct setting *s = setting_at(driver, i);

		o[OWN_OPTIONS + i] = (struct option){
			s->flag,
			0,
			s->flags & SETTING_EACH	  ? OPTION_LIST :
			s->flags & SETTING_SIGNED ? OPTION_INT :
						    kinds[s->kind],
			NULL,
			s->preset,
			describe_setting(a, s),
			offset_of(i),
			NULL,
		};
	}
	*c = *row;
	c->options = o;
	c->size = offset_of(count);
	return c;
}

static const union value *value_at(const struct cli *cli, size_t i)
{
	return (const void *)((const char *)cli->options + offset_of(i));
}

/* Returns the value of a setting's environment variable, or NULL if it is not set. Also returns
 * NULL for a secret if the flags name another key id than the environment, because the secret
 * belongs to the environment's key. */
static const char *variable_for(struct cli *cli, const struct machine *m, const struct setting *s)
{
	for (size_t i = 0; (s->flags & SETTING_SECRET) && setting_at(m->driver, i)->flag; i++) {
		const struct setting *id = setting_at(m->driver, i);
		const char *other = id->flags & SETTING_KEY_ID ? cli->env(cli, id->variable) : NULL;

		if (other && *other && slice_of(value_at(cli, i)->text).len &&
		    strcmp(value_at(cli, i)->text, other) != 0)
			return NULL;
	}
	const char *value = NULL;

	for (struct slice rest = slice_of(s->variable); rest.len && !slice_of(value).len;)
		value = m->world->env(m->world, arena_str(m->arena, slice_word(&rest)));
	return value;
}

static bool saves_secrets(const struct cli *cli)
{
	const struct create_options *o = cli->options;

	return o->save_secrets ? o->save_secrets > 0 : commands_world(cli)->is_docker_machine;
}

static void take_secret(struct cli *cli, struct machine *m, const struct setting *s,
			const char *text)
{
	if (text[0] == '@' && text[1] != '/')
		text = arena_printf(m->arena, "@%s/%s", cli->folder(cli), text + 1);
	tree_set_text(m->arena, m->secrets, s->key, text);
	if (*text == '@' || (*text && saves_secrets(cli)))
		driver_set_text(m, s->key, text);
}

/* Returns the items that are not empty: those of the flags, or else of the variable's "a,b". */
static struct strings gather_items(struct arena *a, struct strings flags, const char *variable)
{
	struct slice rest = slice_of(flags.count ? NULL : variable);
	struct strings all = { arena_array(a, flags.count + rest.len + 1, sizeof(*all.items)), 0 };

	for (uint32_t i = 0; i < flags.count || rest.len; i++) {
		all.items[all.count] = flags.count ?
					       flags.items[i] :
					       arena_str(a, slice_trim(slice_cut(&rest, ',')));
		all.count += *all.items[all.count] != 0;
	}
	return all;
}

/* Returns 1 if a flag, or else its variable, says "on"; -1: "off"; 0: neither is given. */
static int read_switch(const union value *v, const char *variable)
{
	if (v->flag || !variable || !*variable)
		return v->flag;
	return strcmp(variable, "0") != 0 && strcmp(variable, "false") != 0 ? 1 : -1;
}

static const char *path_of_setting(struct machine *m, const struct setting *s)
{
	return strchr(s->key, '.') ? s->key : arena_printf(m->arena, "Driver.%s", s->key);
}

/* Stores a text setting. flag and variable are the values of its flag and its environment variable,
 * or NULL. An empty flag is stored, but an empty variable is ignored. */
static void take_text(struct cli *cli, struct machine *m, const struct setting *s, const char *flag,
		      const char *variable)
{
	const char *text = flag || !slice_of(variable).len ? flag : variable;

	if (!(s->flags & SETTING_SECRET)) {
		if (text)
			tree_set_text(m->arena, m->config, path_of_setting(m, s), text);
	} else if (text) {
		take_secret(cli, m, s, text);
	} else if (m->secrets->first) {
		/* the stored value belonged to the secret that is being replaced */
		driver_set_text(m, s->key, "");
	}
}

/* Returns the flags' values as "a,b"; without a flag, the variable, which may be NULL. */
static const char *join_words(struct arena *a, struct strings flags, const char *variable)
{
	const struct strings items = gather_items(a, flags, NULL);
	const char *text = flags.count ? "" : variable;

	for (uint32_t i = 0; i < items.count; i++)
		text = arena_printf(a, "%s%s%s", text, i ? "," : "", items.items[i]);
	return text;
}

/* Stores a setting from its flag, or else from the environment. */
static void take_setting(struct cli *cli, struct machine *m, const struct setting *s,
			 const union value *v)
{
	const char *path = path_of_setting(m, s);
	const char *text = variable_for(cli, m, s);
	struct strings items;
	int64_t number;

	switch (s->kind) {
	case SETTING_TEXT:
		take_text(cli, m, s, v->text, text);
		break;
	case SETTING_WORDS:
		text = join_words(m->arena, v->list, text);
		if (text)
			tree_set_text(m->arena, m->config, path, text);
		break;
	case SETTING_NUMBER:
		if (v->number.given)
			tree_set_number(m->arena, m->config, path, v->number.value);
		else if (text && slice_to_i64(slice_of(text), &number) == 0)
			tree_set_number(m->arena, m->config, path, number);
		break;
	case SETTING_FLAG:
		if (read_switch(v, text))
			tree_set_bool(m->arena, m->config, path, read_switch(v, text) > 0);
		break;
	case SETTING_LIST:
		items = gather_items(m->arena, v->list, text);
		if (items.count)
			tree_set_list(m->arena, m->config, path, items);
		break;
	}
}

void create_flags_take(struct cli *cli, struct machine *m)
{
	for (size_t i = 0; setting_at(m->driver, i)->flag; i++)
		if (!(setting_at(m->driver, i)->flags & SETTING_EACH))
			take_setting(cli, m, setting_at(m->driver, i), value_at(cli, i));
}

int create_flags_take_own(struct cli *cli, struct machine *m, uint32_t index, struct errmsg *msg)
{
	int err = 0;

	for (size_t i = 0; err == 0 && setting_at(m->driver, i)->flag; i++) {
		const union value *v = value_at(cli, i);

		if (setting_at(m->driver, i)->flags & SETTING_EACH)
			err = host_values_take(
				m, setting_at(m->driver, i), v->list,
				(struct host_values_place){ index, (uint32_t)cli->arg_count }, msg);
	}
	return err;
}

/* Returns the stored value of a text or boolean setting if the command gives a different value;
 * otherwise NULL. */
static const char *find_changed_value(struct cli *cli, struct machine *m, const struct setting *s,
				      const union value *v)
{
	const char *text = variable_for(cli, m, s), *stored = driver_text(m, s->key);

	if (s->kind == SETTING_FLAG) {
		int given = read_switch(v, text), is_on = driver_flag(m, s->key);

		return !given || (given > 0) == is_on ? NULL : is_on ? "true" : "false";
	}
	text = v->text ? v->text : text;
	return text && (*text || v->text) && strcmp(text, stored) != 0 ? stored : NULL;
}

int create_flags_check_fixed(struct cli *cli, struct machine *m)
{
	if (!cloud_has_objects(m))
		return 0;
	for (size_t i = 0; setting_at(m->driver, i)->flag; i++) {
		const struct setting *s = setting_at(m->driver, i);
		const char *stored = s->flags & SETTING_FIXED ?
					     find_changed_value(cli, m, s, value_at(cli, i)) :
					     NULL;

		if (stored)
			return cli_fail(cli,
					"%s: its creation began with --%s \"%s\", which --resume "
					"cannot change",
					m->name, s->flag, stored);
	}
	return 0;
}
