/* Implements cloud.h. */
#include "applets/machine/cloud.h"

#include <string.h>

#include "applets/machine/call.h"
#include "base/timefmt.h"
#include "crypt/sha256.h"

enum { REQUEST_TRIES = 3, INSIST_PAUSE_MS = 1000, INSIST_PAUSE_MAX_MS = 16000 };
enum { MARK_LEN = 16, TOKEN_LEN = 32 }; /* hex digits */

/* Member of "Driver": a hash of the secret that created the machine's objects. */
#define SECRET_MARK "SecretMark"

bool cloud_has_id(const struct machine *m, const struct cloud_object *o)
{
	return driver_number(m, o->id_key) || *driver_text(m, o->id_key);
}

static bool is_object_pending(const struct machine *m, const struct cloud_object *o)
{
	if (o->old_sign && !tree_find(tree_find(m->config, "Driver"), o->pending_key))
		return *driver_text(m, o->old_sign) != 0;
	return driver_number(m, o->pending_key) != 0;
}

bool cloud_may_exist(const struct machine *m, const struct cloud_object *o)
{
	return (cloud_has_id(m, o) || is_object_pending(m, o)) &&
	       !(o->is_borrowed && o->is_borrowed(m));
}

const char *cloud_describe(const struct machine *m, const struct cloud_object *o)
{
	const struct tree *id = tree_find(tree_find(m->config, "Driver"), o->id_key);

	return arena_printf(m->arena, "%s %s", o->noun, cloud_has_id(m, o) ? id->text : m->name);
}

const char *cloud_request_token(struct machine *m, const char *key)
{
	uint8_t bytes[SHA256_LEN];
	char text[SHA256_HEX];

	if (*driver_text(m, key))
		return driver_text(m, key);
	m->world->random(m->world, bytes, sizeof(bytes));
	sha256_hex(bytes, text);
	text[TOKEN_LEN] = '\0';
	driver_set_text(m, key, text);
	return driver_text(m, key);
}

int cloud_public_key(struct machine *m, const char **text, struct errmsg *msg)
{
	int err = machine_make_key(m, text, msg);

	return err == ERR_NOT_FOUND ? ERR_INVALID : err;
}

/* Returns the second word of "ssh-ed25519 AAAA... comment". */
static struct slice key_material(const char *line)
{
	struct slice rest = slice_of(line);

	(void)slice_cut(&rest, ' '); /* skips the type, which the base64 repeats */
	return slice_trim(slice_cut(&rest, ' '));
}

bool cloud_is_same_key(const char *a, const char *b)
{
	return key_material(a).len && slice_equal(key_material(a), key_material(b));
}

/* Returns the time from which the provider's "not found" can be trusted, on the clock of
 * world->now_ms. */
static uint64_t settled_at_ms(struct machine *m)
{
	int64_t asked_s = driver_number(m, CALL_TIME);
	int64_t now_s = m->world->wall_ns(m->world) / SECOND_NS;
	int64_t age_s = asked_s <= 0 ? CLOUD_SETTLE_S : asked_s > now_s ? 0 : now_s - asked_s;

	return age_s >= CLOUD_SETTLE_S ?
		       0 :
		       m->world->now_ms(m->world) + 1000 * (uint64_t)(CLOUD_SETTLE_S - age_s);
}

int cloud_insist(struct machine *m, cloud_step step, struct errmsg *msg)
{
	uint64_t until_ms = settled_at_ms(m), pause_ms = INSIST_PAUSE_MS;

	for (;;) {
		uint64_t asked_ms = m->world->now_ms(m->world);
		int err = step(m, msg);

		if (err != ERR_NOT_FOUND || asked_ms >= until_ms)
			return err;
		if (pause_ms == INSIST_PAUSE_MAX_MS / 2)
			machine_say(
				m, "%s may not list new objects yet: asking for up to %u s more",
				m->driver->cloud->name, (unsigned)((until_ms - asked_ms) / 1000));
		if (m->world->wait(m->world, pause_ms))
			return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted");
		pause_ms *= pause_ms < INSIST_PAUSE_MAX_MS ? 2 : 1;
	}
}

/* Decides whether to trust a provider's "not found", which a wrong account would also answer. The
 * command has checked the account before, but that check may have failed, or have used an API
 * secret that was refused since. */
static int accept_absence(struct machine *m, struct errmsg *msg)
{
	return m->is_saved_secret_refused || m->is_account_unproven ? cloud_check_account(m, msg) :
								      0;
}

int cloud_settle(struct machine *m, const struct cloud_object *o, struct errmsg *msg)
{
	if (!is_object_pending(m, o))
		return 0;
	int err = cloud_has_id(m, o) ? 0 : cloud_insist(m, o->search, msg);

	if (err == ERR_NOT_FOUND)
		err = accept_absence(m, msg);
	if (err < 0)
		return err;
	driver_set_number(m, o->pending_key, 0);
	return 0;
}

/* Computes a hash of the provider's API secret that is in use, truncated so that it does not help
 * to guess the secret. */
static int find_secret_mark(struct machine *m, const char **mark, struct errmsg *msg)
{
	uint8_t hash[SHA256_LEN];
	char text[SHA256_HEX];
	const char *secret;
	int err = m->driver->cloud->secret(m, &secret, msg);

	if (err < 0)
		return err;
	sha256_hmac(slice_of(secret), SLICE("swarmbox machine"), hash);
	sha256_hex(hash, text);
	*mark = arena_str(m->arena, (struct slice){ text, MARK_LEN });
	return 0;
}

static int request_object(struct machine *m, const struct cloud_object *o, struct errmsg *msg)
{
	const char *mark;
	int err = find_secret_mark(m, &mark, msg);

	if (err < 0)
		return err;
	driver_set_text(m, SECRET_MARK, mark);
	err = o->request(m, msg);
	if (err == 0 && !cloud_has_id(m, o))
		return errmsg_set(msg, ERR_CORRUPT, "%s: its answer has no id for the %s",
				  m->driver->cloud->name, o->noun);
	return err;
}

int cloud_create(struct machine *m, const struct cloud_object *o, struct errmsg *msg)
{
	struct errmsg why = { { 0 } };
	int err = cloud_settle(m, o, msg), failure = 0;

	for (int i = 0; err == 0 && !cloud_has_id(m, o); i++) {
		if (i == REQUEST_TRIES)
			return errmsg_set(msg, failure, "%s", why.text);
		failure = request_object(m, o, &why);
		if (failure < 0 && !driver_number(m, o->pending_key)) {
			/* on failure, the request's error is reported */
			(void)machine_save(m, NULL);
			return errmsg_set(msg, failure, "%s", why.text);
		}
		if (failure < 0)
			machine_say(m, "%s. The %s may exist nevertheless: searching for it",
				    why.text, o->noun);
		err = cloud_settle(m, o, msg);
	}
	return err < 0 ? err : machine_save(m, msg);
}

int cloud_wait(struct machine *m, driver_look look, struct errmsg *msg)
{
	int err = driver_watch(m, look, MACHINE_RUNNING, settled_at_ms(m), msg);

	if (err == 0)
		driver_set_number(m, CALL_TIME, 0);
	return err;
}

int cloud_delete(struct machine *m, const struct cloud_object *o, struct errmsg *msg)
{
	const char *mark;

	if (!cloud_may_exist(m, o))
		return 0;
	int err = cloud_settle(m, o, msg);

	if (err < 0 || !cloud_has_id(m, o))
		return err;
	err = cloud_insist(m, o->delete, msg);
	if (err == 0 && find_secret_mark(m, &mark, NULL) == 0)
		/* the deletion proves this secret's account */
		driver_set_text(m, SECRET_MARK, mark);
	if (err == ERR_NOT_FOUND)
		err = accept_absence(m, msg);
	if (err < 0)
		return err;
	tree_remove(m->config, arena_printf(m->arena, "Driver.%s", o->id_key));
	/* A full disk must not stop a removal. If the id stays in the config, the deletion is
	 * merely repeated later. */
	(void)machine_save(m, NULL);
	return 0;
}

int cloud_remove(struct machine *m, struct errmsg *msg)
{
	int err = cloud_delete(m, &m->driver->cloud->server, msg);

	return err < 0 ? err : cloud_delete(m, &m->driver->cloud->key, msg);
}

/* Decides whether the machine's server and SSH key are gone, when the API secret differs from the
 * recorded one and its account has neither. A config of docker-machine or of the first release
 * records no secret (SECRET_MARK). Then both count as gone unless the machine's address answers. */
static int judge_empty_account(struct machine *m, struct errmsg *msg)
{
	const char *noun = m->driver->cloud->server.noun;
	const char *address = driver_text(m, MACHINE_ADDRESS);
	enum machine_state state;

	if (*driver_text(m, SECRET_MARK))
		return errmsg_set(msg, ERR_AMBIGUOUS,
				  "this account has neither its %s nor its SSH key, and they were "
				  "created with another secret",
				  noun);
	if (!*address)
		return 0;
	(void)driver_dial(m, &state); /* it cannot fail */
	if (state == MACHINE_RUNNING)
		return errmsg_set(msg, ERR_AMBIGUOUS,
				  "this account has neither its %s nor its SSH key, but %s answers",
				  noun, address);
	machine_say(m, "This account has neither its %s nor its SSH key, and %s does not answer",
		    noun, address);
	return 0;
}

/* Looks up the machine's SSH key. An account that has the key is the right account. */
static int find_witness_key(struct machine *m, struct errmsg *msg)
{
	const struct cloud *cloud = m->driver->cloud;

	if (cloud_may_exist(m, &cloud->key) && !cloud_has_id(m, &cloud->key))
		return cloud->key.search(m, msg);
	return cloud->find_key(m, msg);
}

bool cloud_has_objects(const struct machine *m)
{
	const struct cloud *cloud = m->driver->cloud;

	return cloud && (cloud_may_exist(m, &cloud->server) || cloud_may_exist(m, &cloud->key));
}

int cloud_check_account(struct machine *m, struct errmsg *msg)
{
	const struct cloud *cloud = m->driver->cloud;
	enum machine_state state;
	const char *mark;

	if (!cloud_has_objects(m))
		return 0;
	int err = cloud->secret(m, &mark, msg);

	if (err < 0)
		return err;
	err = cloud_has_id(m, &cloud->server) ? m->driver->state(m, &state, msg) : ERR_NOT_FOUND;
	if (err == ERR_NOT_FOUND)
		err = find_witness_key(m, msg);
	if (err != ERR_NOT_FOUND)
		return err;
	/* Hash the secret only now, because the requests above may have replaced a saved secret
	 * that was revoked. */
	err = find_secret_mark(m, &mark, msg);
	if (err < 0 || strcmp(mark, driver_text(m, SECRET_MARK)) == 0)
		return err;
	err = cloud_insist(m, find_witness_key, msg);
	return err == ERR_NOT_FOUND ? judge_empty_account(m, msg) : err;
}
