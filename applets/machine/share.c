/*
 * `export` and `import`: a machine with its keys and certificates as one encrypted file, for a
 * colleague or another computer. The file is MAGIC, a salt, and the sealed text
 * [{"name":"config.json","text":"..."},...].
 */
#include <string.h>

#include "applets/machine/commands.h"
#include "applets/machine/context.h"
#include "base/mem.h"
#include "crypt/seal.h"
#include "crypt/token.h"

#define MAGIC_WORDS "swarmbox machine "
#define MAGIC MAGIC_WORDS "1\n"

enum {
	HEAD_LEN = sizeof(MAGIC) - 1 + SEAL_SALT_LEN,
	SHARED_FILE_MAX = 1 << 20,
	SHARED_MAX = 4 << 20,
};

/* Derives this file's own key: the salt is random, so the nonce may be constant. */
static void derive_file_key(const struct seal_key *master, const char *head, struct seal_key *key,
			    uint8_t nonce[SEAL_NONCE_LEN])
{
	uint8_t salt[SEAL_SALT_LEN];

	memcpy(salt, head + sizeof(MAGIC) - 1, sizeof(salt));
	seal_derive(master, salt, "machine", key);
	seal_nonce(0, 0, nonce);
}

/* Writes all files in the machine's folder as JSON. */
static int collect_files(struct machine *m, struct buf *out, struct errmsg *msg)
{
	struct strings names = { NULL, 0 };
	struct json_writer w;
	struct buf text;
	int err = m->world->list(m->world, m->folder, m->arena, &names, msg);

	buf_init(&text, SHARED_FILE_MAX);
	json_begin(&w, out);
	json_open_array(&w);
	for (uint32_t i = 0; i < names.count && err == 0; i++) {
		buf_reset(&text);
		err = m->world->read_file(m->world, machine_path(m, names.items[i]),
					  SHARED_FILE_MAX, &text, msg);
		json_open_object(&w);
		json_put_str(&w, "name", names.items[i]);
		json_put_slice(&w, "text", buf_slice(&text));
		json_close_object(&w);
	}
	json_close_array(&w);
	buf_wipe(&text);
	return err < 0 || !out->failed ? err
				       : errmsg_set(msg, ERR_LIMIT, "its files are too large");
}

static int write_shared(struct machine *m, const char *path, const struct seal_key *master,
			struct errmsg *msg)
{
	uint8_t nonce[SEAL_NONCE_LEN], salt[SEAL_SALT_LEN];
	struct seal_key key;
	struct buf plain, file;
	int err;

	buf_init(&plain, SHARED_MAX);
	buf_init(&file, SHARED_MAX + HEAD_LEN + SEAL_TAG_LEN);
	err = collect_files(m, &plain, msg);
	if (err == 0) {
		size_t n = plain.len + SEAL_TAG_LEN;

		m->world->random(m->world, salt, sizeof(salt));
		buf_add_str(&file, MAGIC);
		buf_add(&file, salt, sizeof(salt));
		derive_file_key(master, file.data, &key, nonce);
		/* There is room: the maximum allows for it. */
		seal_close(&key, nonce, SLICE(MAGIC), buf_slice(&plain),
			(uint8_t *)buf_reserve(&file, n));
		file.len += n;
		err = m->world->write_file(m->world, path, buf_slice(&file), 0600, msg);
		mem_wipe(&key, sizeof(key));
	}
	buf_wipe(&plain);
	buf_done(&file);
	return err;
}

int share_export(struct cli *cli)
{
	char text[UNLOCK_TEXT_LEN + 1];
	struct errmsg msg = { { 0 } };
	struct seal_key master;
	struct machine m;
	int status = commands_open(cli, 0, &m);

	if (status)
		return status;
	m.world->random(m.world, master.bytes, sizeof(master.bytes));
	if (write_shared(&m, cli->args[1], &master, &msg) < 0) {
		mem_wipe(&master, sizeof(master));
		return commands_failed(cli, &m, &msg);
	}
	unlock_build(&master, text);
	mem_wipe(&master, sizeof(master));
	cli_printf(cli, CLI_OUT, "%s\n", text);
	mem_wipe(text, sizeof(text));
	cli_printf(cli, CLI_ERR,
		   "%s has the machine's SSH key, and your client key, which opens ALL "
		   "machines of this store.\n'%s import %s' asks for the "
		   "key above: send it another way.\n",
		   cli->args[1], m.world->program, cli->args[1]);
	for (const struct setting *s = m.driver ? m.driver->settings : NULL; s && s->flag; s++)
		if ((s->flags & SETTING_SECRET) && !strchr("@", *driver_text(&m, s->key)))
			cli_printf(cli, CLI_ERR, "It also has the saved --%s, which opens your "
				"account at the provider.\n", s->flag);
	return 0;
}

/* ---- import ------------------------------------------------------------------------------- */

static int open_shared(struct buf *file, const struct seal_key *master, struct slice *plain,
		       struct errmsg *msg)
{
	uint8_t nonce[SEAL_NONCE_LEN];
	struct slice sealed;
	struct seal_key key;
	int err;

	if (slice_has_prefix(buf_slice(file), MAGIC_WORDS) && file->len >= HEAD_LEN &&
	    !slice_has_prefix(buf_slice(file), MAGIC))
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "made by a newer version of swarmbox; use that version");
	if (file->len < HEAD_LEN || !slice_has_prefix(buf_slice(file), MAGIC))
		return errmsg_set(msg, ERR_CORRUPT, "not a file of 'swarmbox machine export'");
	sealed = slice_skip(buf_slice(file), HEAD_LEN);
	derive_file_key(master, file->data, &key, nonce);
	err = seal_open(&key, nonce, SLICE(MAGIC), sealed, (uint8_t *)file->data + HEAD_LEN);
	mem_wipe(&key, sizeof(key));
	if (err < 0)
		return errmsg_set(msg, err, "the key is wrong, or the file is damaged");
	*plain = (struct slice){ sealed.data, sealed.len - SEAL_TAG_LEN };
	return 0;
}

static int read_shared(struct cli *cli, struct buf *file, struct slice *plain, struct errmsg *msg)
{
	struct seal_key master;
	struct buf text;
	int err = commands_world(cli)->read_file(commands_world(cli), cli->args[0],
		SHARED_MAX + HEAD_LEN + SEAL_TAG_LEN, file, msg);

	if (err < 0)
		return err;
	buf_init(&text, CLI_SECRET_MAX);
	err = cli->read_secret(cli, "Please enter the key of this file: ", &text, msg);
	if (err == 0 && unlock_parse(slice_trim(buf_slice(&text)), &master) < 0)
		err = errmsg_set(msg, ERR_INVALID,
				 "not a key that 'swarmbox machine export' prints");
	buf_wipe(&text);
	if (err == 0)
		err = open_shared(file, &master, plain, msg);
	mem_wipe(&master, sizeof(master));
	return err;
}

/* Returns the machine's name in its config.json, or "". */
static const char *shared_name(struct arena *a, const struct json *files)
{
	for (const struct json *f = json_first(files); f; f = json_next(f))
		if (slice_is(json_string(json_get(f, "name")), "config.json"))
			return tree_text(tree_parse(a, json_string(json_get(f, "text")), NULL),
					 "Name");
	return "";
}

/* Removes what would let the sender read our files and tokens, or run programs here. */
static void distrust_config(struct machine *m)
{
	static const char *const paths[] = {
		"Driver.APIURL", "Driver.Endpoint", "Driver.Program", "Driver.UserDataFile",
		"Driver.Profile", "Driver.DisableSSL", CONTEXT_MEMBER,
	};

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++)
		tree_remove(m->config, paths[i]);
	for (struct tree *t = tree_find(m->config, "Driver")->first; t; t = t->next)
		if (t->type == JSON_STRING && *t->text == '@')
			t->text = "";
}

static int write_files(struct cli *cli, const char *name, const struct json *files,
		       struct errmsg *msg)
{
	struct world *w = commands_world(cli);
	int err = 0;

	for (const struct json *f = json_first(files); f && err == 0; f = json_next(f)) {
		const char *file = json_text(cli->arena, f, "name");

		if (!*file || *file == '.' || strchr(file, '/'))
			return errmsg_set(msg, ERR_CORRUPT, "\"%s\" is not a name for a file",
					  file);
		err = w->write_file(w,
				    arena_printf(cli->arena, "%s/machines/%s/%s",
						 commands_store(cli), name, file),
				    json_string(json_get(f, "text")), 0600, msg);
	}
	return err;
}

/* Writes the machine into m's folder, or nothing. */
static int store_imported(struct cli *cli, struct machine *m, const struct json *files,
			  struct errmsg *msg)
{
	int err = write_files(cli, m->name, files, msg);

	/* Loading replaces the paths of the other store. */
	if (err == 0)
		err = machine_load(m->world, m->arena, m->store, m->name, m, msg);
	if (err == 0) {
		distrust_config(m);
		err = machine_save(m, msg);
	}
	if (err < 0)
		(void)m->world->remove(m->world, m->folder, NULL);	/* err counts */
	return err;
}

int share_import(struct cli *cli)
{
	struct slice plain = { NULL, 0 };
	struct errmsg msg = { { 0 } };
	const struct json *files = NULL;
	const char *name = "";
	struct machine m;
	struct buf file;
	int err;

	buf_init(&file, SHARED_MAX + HEAD_LEN + SEAL_TAG_LEN);
	err = read_shared(cli, &file, &plain, &msg);
	if (err == 0)
		err = json_parse(cli->arena, plain, &files, &msg);
	if (err == 0)
		name = shared_name(cli->arena, files);
	if (err == 0 && !machine_name_is_valid(name))
		err = errmsg_set(&msg, ERR_CORRUPT, "it has no machine");
	if (err == 0 && machine_load(commands_world(cli), cli->arena, commands_store(cli), name, &m,
		NULL) != ERR_NOT_FOUND)
		err = errmsg_set(&msg, ERR_EXISTS, "Docker machine \"%s\" already exists", name);
	if (err == 0)
		err = store_imported(cli, &m, files, &msg);
	buf_wipe(&file);
	if (err < 0)
		return cli_fail(cli, "%s: %s", cli->args[0], msg.text);
	cli_printf(cli, CLI_OUT, "%s\n", name);
	return 0;
}
