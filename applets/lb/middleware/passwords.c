/* Implements passwords.h. What is remembered is a keyed hash of user, password and the file's hash,
 * so a changed or removed line counts at once. An unknown user costs as much time as a known
 * user. */
#include "applets/lb/middleware/passwords.h"
#include "base/bytes.h"
#include "base/mem.h"

struct user_file {
	struct map hashes; /* user -> its hash */
	struct arena arena;
};

static void free_user_file(struct user_file *f)
{
	if (!f)
		return;
	for (struct map_entry *e = map_first(&f->hashes); e; e = map_next(e))
		mem_wipe(e->value, strlen(e->value));
	map_done(&f->hashes);
	arena_done(&f->arena);
	mem_free(f);
}

void passwords_forget_files(struct lb_passwords *passwords)
{
	for (struct map_entry *e = map_first(&passwords->files); e; e = map_next(e))
		free_user_file(e->value);
	map_done(&passwords->files);
}

void passwords_done(struct lb_passwords *passwords)
{
	passwords_forget_files(passwords);
	mem_free(passwords->known);
	passwords->known = NULL;
}

int passwords_add_file(struct lb_passwords *passwords, const char *name, struct slice text,
		       struct errmsg *msg)
{
	struct user_file *f = mem_new(sizeof(*f));
	char line_end = slice_find(text, '\n') < text.len ? '\n' : '\r';
	int err = 0;

	map_init(&f->hashes);
	arena_init(&f->arena);
	if (slice_find(text, '\0') < text.len)
		err = errmsg_set(msg, ERR_INVALID, "%s: is not a text in UTF-8: convert it", name);
	for (unsigned number = 1; text.len; number++) {
		struct htpasswd_user u;
		int found = htpasswd_parse(slice_cut(&text, line_end), &u);

		if (found < 0 && err == 0)
			err = errmsg_set(msg, ERR_INVALID, "%s: line %u is not " HTPASSWD_WANTED,
					 name, number);
		/* the first entry wins, as in Apache */
		if (found > 0 && !map_find(&f->hashes, u.name))
			map_set(&f->hashes, u.name, arena_str(&f->arena, u.hash));
	}
	if (!f->hashes.count && err == 0)
		err = errmsg_set(msg, ERR_INVALID, "%s: has no line " HTPASSWD_WANTED, name);
	free_user_file(map_set(&passwords->files, slice_of(name), f));
	return err;
}

const char *passwords_find_missing(const struct lb_passwords *passwords,
				   const struct lb_settings *s)
{
	for (uint32_t i = 0; i < s->basic_auth.count; i++) {
		const struct user_file *f =
			map_get(&passwords->files, slice_of(s->basic_auth.items[i]));

		if (!f || !f->hashes.count)
			return s->basic_auth.items[i];
	}
	return NULL;
}

/* Returns 1 and the user's hash. For an unknown user, returns 0 and another user's hash, if the
 * route has any. */
static int find_user_hash(const struct lb_passwords *passwords, const struct lb_settings *s,
			  struct slice name, struct slice *hash)
{
	for (uint32_t i = 0; i < s->basic_auth_users.count; i++) {
		struct htpasswd_user u;

		if (htpasswd_parse(slice_of(s->basic_auth_users.items[i]), &u) <= 0)
			continue;
		*hash = u.hash;
		if (slice_equal(u.name, name))
			return 1;
	}
	for (uint32_t i = 0; i < s->basic_auth.count; i++) {
		const struct user_file *f =
			map_get(&passwords->files, slice_of(s->basic_auth.items[i]));
		const struct map_entry *e = f ? map_find(&f->hashes, name) : NULL;

		if (f && f->hashes.count)
			*hash = slice_of((e ? e : map_first(&f->hashes))->value);
		if (e)
			return 1;
	}
	return 0;
}

static uint8_t *place_of_digest(struct lb_passwords *passwords, const uint8_t *digest)
{
	if (!passwords->known)
		passwords->known = mem_new(PASSWORDS_KNOWN * sizeof(*passwords->known));
	return passwords->known[bytes_get_u32(digest) % PASSWORDS_KNOWN];
}

void passwords_prepare(struct lb_passwords *passwords, const struct lb_settings *s,
		       struct slice credentials, struct lb_login *login)
{
	struct slice password = credentials, name = slice_cut(&password, ':'), hash = { 0 };
	uint8_t key[SHA256_LEN];

	*login = (struct lb_login){ .state = LOGIN_WRONG };
	login->is_decoy = !find_user_hash(passwords, s, name, &hash);
	if (!password.data || password.len > PASSWORD_MAX || !hash.len ||
	    hash.len > PASSWORD_HASH_MAX || slice_find(password, '\0') < password.len)
		return;
	memcpy(login->password, password.data, password.len);
	memcpy(login->hash, hash.data, hash.len);
	sha256_hmac((struct slice){ (const char *)passwords->key, sizeof(passwords->key) }, hash,
		    key);
	key[0] ^= (uint8_t)login->is_decoy;
	sha256_hmac((struct slice){ (const char *)key, sizeof(key) }, credentials, login->digest);
	login->state = mem_equal_secret(place_of_digest(passwords, login->digest), login->digest,
					SHA256_LEN) ?
			       LOGIN_RIGHT :
			       LOGIN_NEW;
}

bool passwords_are_equal(const struct lb_login *a, const struct lb_login *b)
{
	return mem_equal_secret(a->digest, b->digest, SHA256_LEN);
}

int passwords_add(struct lb_passwords *passwords, struct lb_login *login)
{
	struct lb_login **at = &passwords->first;
	uint32_t all = 0, own = 0;

	login->turn = passwords->turn;
	for (const struct lb_login *other = passwords->first; other; other = other->next, all++)
		if (other->source == login->source) {
			login->turn = other->turn + 1;
			own++;
		}
	if (own >=
	    (all < PASSWORDS_WAITING_MAX / 2 ? PASSWORDS_OF_CLIENT_MAX : PASSWORDS_OF_CLIENT_FEW))
		return ERR_DENIED;
	if (all == PASSWORDS_WAITING_MAX)
		return ERR_LIMIT;
	/* a client's further checks move to a later turn; otherwise a client that sends passwords
	 * in sequence would never let others go first */
	login->turn += !own;
	while (*at && (*at)->turn <= login->turn)
		at = &(*at)->next;
	login->next = *at;
	login->state = LOGIN_WAITS;
	*at = login;
	passwords->wake(passwords->context);
	return 0;
}

void passwords_cancel(struct lb_passwords *passwords, struct lb_login *login)
{
	struct lb_login **at = &passwords->first;

	if (login->state != LOGIN_WAITS)
		return;
	while (*at != login)
		at = &(*at)->next;
	*at = login->next;
	login->state = LOGIN_NEW;
}

bool passwords_next(struct lb_passwords *passwords, struct lb_login *copy)
{
	if (!passwords->first)
		return false;
	*copy = *passwords->first;
	passwords->turn = copy->turn;
	return true;
}

void passwords_finish(struct lb_passwords *passwords, const struct lb_login *copy, int is_match)
{
	int is_right = is_match && !copy->is_decoy;

	if (is_right)
		memcpy(place_of_digest(passwords, copy->digest), copy->digest, SHA256_LEN);
	for (struct lb_login **at = &passwords->first; *at;) {
		struct lb_login *login = *at;

		if (!passwords_are_equal(login, copy)) {
			at = &login->next;
			continue;
		}
		*at = login->next;
		login->state = is_right ? LOGIN_RIGHT : LOGIN_WRONG;
		login->wake(login->context);
	}
}
