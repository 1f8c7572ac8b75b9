/* Implements identity.h. The file contains a magic number, a salt, and then sealed: certificate,
 * key, roots and root key in PEM, each after its length u32 (little endian). The tunnel's two seeds
 * follow after a renewal; backups lack them. */
#include "applets/daemon/store/identity.h"
#include <stdio.h>
#include <string.h>
#include "applets/manager/authority.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "codec/json.h"
#include "crypt/seal.h"
#include "io/entropy.h"
#include "io/file.h"
#include "applets/lib/model/level.h"

#define MAGIC "SWBXIDN1"
#define PURPOSE "swarmbox identity"

enum {
	MAGIC_LEN = 8,
	HEAD_LEN = MAGIC_LEN + SEAL_SALT_LEN,
	FILE_MAX = TRUST_TEXT_MAX + 1024,
};

void identity_done(struct identity *t)
{
	mem_wipe(&t->identity, sizeof(t->identity));
	mem_wipe(&t->tunnel_seed, sizeof(t->tunnel_seed));
	mem_wipe(&t->former_tunnel_seed, sizeof(t->former_tunnel_seed));
	if (t->root_key.len)
		mem_wipe((void *)(uintptr_t)t->root_key.data, t->root_key.len);
	arena_done(&t->arena);
	*t = (struct identity){ .anchor_count = 0 };
}

/* ---- parsing ---------------------------------------------------------------------- */

/* Reads the certificates in a text into the arena. Returns their number, or ERR_INVALID. */
static int read_certs(struct arena *a, struct slice text, struct slice *out, int max)
{
	int n = 0, err = 0;

	while (err == 0 && n < max) {
		struct buf der;

		buf_init(&der, X509_DER_MAX);
		err = pem_next(&text, "CERTIFICATE", &der);
		if (err == 0)
			out[n++] = arena_copy(a, buf_slice(&der));
		buf_done(&der);
	}
	return err == 0 || err == ERR_NOT_FOUND ? n : err;
}

/* Fills in tls_info. The issuer of our certificate follows it in the chain. */
static int set_tls_info(struct identity *t, struct slice root, struct errmsg *msg)
{
	struct slice issuer = t->identity.chain_count > 1 ? t->identity.chain[1] : root;

	t->tls_info.trust_root = arena_str(&t->arena, t->roots);
	if (authority_tell_issuer(issuer, &t->arena, &t->tls_info) < 0)
		return errmsg_set(msg, ERR_INVALID, "the issuer's certificate cannot be read");
	return 0;
}

static int parse_roots(struct identity *t, struct errmsg *msg)
{
	struct slice ders[TLS_ANCHORS_MAX];
	int n = read_certs(&t->arena, t->roots, ders, TLS_ANCHORS_MAX);

	if (n <= 0)
		return errmsg_set(msg, ERR_INVALID, "no root certificate can be read");
	for (int i = 0; i < n; i++) {
		if (tls_anchor_init(&t->anchors[i], ders[i], msg) < 0)
			return ERR_INVALID;
	}
	t->anchor_count = (uint32_t)n;
	return set_tls_info(t, ders[0], msg);
}

static int take_own(struct identity *t, struct slice key, struct errmsg *msg)
{
	uint8_t point[X509_POINT_LEN];
	int n = read_certs(&t->arena, t->chain, t->identity.chain, TLS_CHAIN_MAX);

	if (n <= 0)
		return errmsg_set(msg, ERR_INVALID, "no certificate can be read");
	t->identity.chain_count = (uint32_t)n;
	if (x509_read(t->identity.chain[0], &t->cert, msg) < 0)
		return ERR_INVALID;
	t->issuer = t->cert.issuer;
	if (pem_read_key(key, t->identity.key) < 0 || x509_point(t->identity.key, point) < 0 ||
	    memcmp(point, t->cert.point, sizeof(point)) != 0)
		return errmsg_set(msg, ERR_INVALID, "the key does not match the certificate");
	return 0;
}

static struct seal_key derive_tunnel_seed(const struct identity *t)
{
	static const uint8_t no_salt[SEAL_SALT_LEN];
	struct seal_key own, seed;

	_Static_assert(sizeof(own) == sizeof(t->identity.key), "both are random bytes");
	memcpy(own.bytes, t->identity.key, sizeof(own));
	seal_derive(&own, no_salt, "swarmbox tunnel seed", &seed);
	mem_wipe(&own, sizeof(own));
	return seed;
}

/* The swarm's root comes first. During a rotation, the next root follows it. */
static bool has_same_root(const struct identity *a, const struct identity *b)
{
	struct slice roots[] = { a->roots, b->roots };
	struct buf first[2];

	for (int i = 0; i < 2; i++) {
		buf_init(&first[i], X509_DER_MAX);
		(void)pem_next(&roots[i], "CERTIFICATE", &first[i]); /* parse_roots has read it */
	}
	const bool is_same = slice_equal(buf_slice(&first[0]), buf_slice(&first[1]));

	buf_done(&first[0]);
	buf_done(&first[1]);
	return is_same;
}

void identity_inherit(struct identity *next, const struct identity *from)
{
	if (!has_same_root(next, from)) {
		next->former_tunnel_seed = from->tunnel_seed;
		return;
	}
	next->tunnel_seed = from->tunnel_seed;
	next->former_tunnel_seed = from->former_tunnel_seed;
}

int identity_take(struct identity *t, struct slice chain, struct slice key, struct slice roots,
		  struct slice root_key, struct errmsg *msg)
{
	int err;

	*t = (struct identity){ .anchor_count = 0 };
	arena_init(&t->arena);
	t->chain = arena_copy(&t->arena, chain);
	t->roots = arena_copy(&t->arena, roots);
	t->root_key = arena_copy(&t->arena, root_key);
	err = take_own(t, key, msg);
	if (err == 0)
		err = parse_roots(t, msg);
	if (err < 0)
		identity_done(t);
	else
		t->tunnel_seed = t->former_tunnel_seed = derive_tunnel_seed(t);
	return err;
}

/* ---- creating ------------------------------------------------------------------------- */

static void new_key(uint8_t key[X509_KEY_LEN])
{
	uint8_t seed[X509_SEED_LEN];

	entropy_fill(seed, sizeof(seed));
	x509_key(seed, key);
	mem_wipe(seed, sizeof(seed));
}

int identity_knows_token(const struct identity *t, const char *text)
{
	struct slice roots[TLS_ANCHORS_MAX];
	struct arena a = { NULL, 0 };
	uint8_t digest[TLS_PIN_LEN];
	struct token token;
	int knows = 0;

	if (token_parse(slice_of(text), &token) < 0)
		return 0;
	for (int i = read_certs(&a, t->roots, roots, TLS_ANCHORS_MAX); i-- > 0;) {
		token_digest(roots[i], digest);
		knows |= memcmp(digest, token.digest, sizeof(digest)) == 0;
	}
	mem_wipe(&token, sizeof(token));
	arena_done(&a);
	return knows;
}

void identity_request(struct buf *key, const struct trust_joiner *joiner, struct buf *request)
{
	const struct identity *earlier = joiner ? joiner->earlier : NULL;
	static const struct x509_name no_name;	/* empty: the swarm decides about the name */
	uint8_t secret[X509_KEY_LEN];
	struct json_writer w;
	struct buf der, csr;

	if (earlier)
		memcpy(secret, earlier->identity.key, sizeof(secret));
	else
		new_key(secret);
	buf_init(&der, X509_DER_MAX);
	buf_init(&csr, X509_PEM_MAX);
	(void)x509_request(secret, &no_name, &der);	/* cannot fail with this key */
	pem_write(&csr, "CERTIFICATE REQUEST", buf_slice(&der));
	pem_write_key(key, secret);
	mem_wipe(secret, sizeof(secret));
	json_begin(&w, request);
	json_open_object(&w);
	json_put_slice(&w, "CSR", buf_slice(&csr));
	if (earlier) {
		buf_reset(&csr);
		pem_write(&csr, "CERTIFICATE", earlier->identity.chain[0]);
		json_put_slice(&w, "Certificate", buf_slice(&csr));
		json_put_str(&w, "RepairToken", joiner->token);
		json_put_bool(&w, "Clone", joiner->is_clone);
	} else if (joiner) {
		json_put_str(&w, "Token", joiner->token);
		json_put_str(&w, "Hostname", joiner->hostname);
		json_put_u64(&w, "Level", LEVEL_OWN);
		if (joiner->encryption_obstacle)
			json_put_str(&w, "EncryptionObstacle", joiner->encryption_obstacle);
	}
	if (joiner && joiner->data_path_addr)
		json_put_str(&w, "DataPathAddr", joiner->data_path_addr);
	if (joiner && joiner->availability)
		json_put_str(&w, "Availability", joiner->availability);
	json_close_object(&w);
	buf_done(&der);
	buf_done(&csr);
}

static int issue_cert(struct x509_issue *what, const uint8_t key[X509_KEY_LEN], int64_t now_s,
		      int64_t life_s, struct buf *der, struct errmsg *msg)
{
	entropy_fill(what->serial, sizeof(what->serial));
	what->not_before_s = now_s - CA_BEFORE_S;
	what->not_after_s = now_s + life_s;
	if (x509_point(key, what->point) < 0)
		return ERR_INVALID;
	return x509_issue(what, der, msg);
}

enum { ROOT, OWN, BOTH };

static int issue_both(uint8_t keys[BOTH][X509_KEY_LEN], const struct x509_name *node,
		      int64_t now_s, struct buf der[BOTH], struct errmsg *msg)
{
	struct x509_issue what = { .subject.common_name = CA_ROOT_NAME, .is_authority = 1 };
	int err;

	memcpy(what.issuer_key, keys[ROOT], X509_KEY_LEN);
	err = issue_cert(&what, keys[ROOT], now_s, CA_ROOT_S, &der[ROOT], msg);
	what.issuer = buf_slice(&der[ROOT]);
	what.subject = *node;
	what.is_authority = 0;
	if (err == 0)
		err = issue_cert(&what, keys[OWN], now_s, CA_NODE_S, &der[OWN], msg);
	mem_wipe(&what, sizeof(what));
	return err;
}

int identity_found(struct identity *t, const char *node_id, const char *swarm_id, int64_t now_s,
		   struct errmsg *msg)
{
	enum { CHAIN, KEY, ROOTS, ROOT_KEY, TEXTS };
	uint8_t keys[BOTH][X509_KEY_LEN];
	struct x509_name node = { .common_name = "" };
	struct buf der[BOTH], pem[TEXTS];
	int err;

	snprintf(node.common_name, sizeof(node.common_name), "%s", node_id);
	snprintf(node.organisation, sizeof(node.organisation), "%s", swarm_id);
	snprintf(node.unit, sizeof(node.unit), "%s", authority_manager_unit);
	for (int i = 0; i < BOTH; i++) {
		new_key(keys[i]);
		buf_init(&der[i], X509_DER_MAX);
	}
	for (int i = 0; i < TEXTS; i++)
		buf_init(&pem[i], 2 * X509_PEM_MAX);
	err = issue_both(keys, &node, now_s, der, msg);
	if (err == 0) {
		/* Include the root for nodes that know only its digest. */
		pem_write(&pem[CHAIN], "CERTIFICATE", buf_slice(&der[OWN]));
		pem_write(&pem[CHAIN], "CERTIFICATE", buf_slice(&der[ROOT]));
		pem_write_key(&pem[KEY], keys[OWN]);
		pem_write(&pem[ROOTS], "CERTIFICATE", buf_slice(&der[ROOT]));
		pem_write_key(&pem[ROOT_KEY], keys[ROOT]);
		err = identity_take(t, buf_slice(&pem[CHAIN]), buf_slice(&pem[KEY]),
				    buf_slice(&pem[ROOTS]), buf_slice(&pem[ROOT_KEY]), msg);
	}
	for (int i = 0; i < BOTH; i++)
		buf_done(&der[i]);
	for (int i = 0; i < TEXTS; i++)
		buf_wipe(&pem[i]);
	mem_wipe(keys, sizeof(keys));
	return err;
}

int identity_with_roots(struct identity *t, const struct identity *from, struct slice roots,
			struct errmsg *msg)
{
	struct buf key;
	int err;

	buf_init(&key, X509_PEM_MAX);
	pem_write_key(&key, from->identity.key);
	err = identity_take(t, from->chain, buf_slice(&key), roots, from->root_key, msg);
	buf_wipe(&key);
	return err;
}

/* ---- the file ---------------------------------------------------------------------- */

static int identity_path(const struct datadir *dir, char path[FILE_PATH_MAX], struct errmsg *msg)
{
	int n = snprintf(path, FILE_PATH_MAX, "%s/" DATADIR_IDENTITY, dir->folder.path);

	return n < FILE_PATH_MAX ? 0 : errmsg_set(msg, ERR_INVALID, "path too long");
}

static void put_sized_text(struct buf *out, struct slice text)
{
	uint8_t length[4];

	bytes_put(length, sizeof(length), text.len);
	buf_add(out, length, sizeof(length));
	buf_add_slice(out, text);
}

void identity_build(const struct identity *t, struct buf *text)
{
	struct buf key;

	buf_init(&key, X509_PEM_MAX);
	pem_write_key(&key, t->identity.key);
	put_sized_text(text, t->chain);
	put_sized_text(text, buf_slice(&key));
	put_sized_text(text, t->roots);
	put_sized_text(text, t->root_key);
	buf_wipe(&key);
}

/* Seeds that follow from the identity's own key need no bytes. */
static void add_inherited_seeds(const struct identity *t, struct buf *text)
{
	struct seal_key derived = derive_tunnel_seed(t);

	if (memcmp(&derived, &t->tunnel_seed, sizeof(derived)) != 0 ||
	    memcmp(&derived, &t->former_tunnel_seed, sizeof(derived)) != 0) {
		buf_add(text, t->tunnel_seed.bytes, SEAL_KEY_LEN);
		buf_add(text, t->former_tunnel_seed.bytes, SEAL_KEY_LEN);
	}
	mem_wipe(&derived, sizeof(derived));
}

int identity_save(const struct identity *t, const struct datadir *dir, struct errmsg *msg)
{
	static const uint8_t nonce[SEAL_NONCE_LEN];	/* constant, because the salt makes the key
							 * unique */
	char path[FILE_PATH_MAX];
	uint8_t salt[SEAL_SALT_LEN];
	struct seal_key key;
	struct buf text, file;
	int err = identity_path(dir, path, msg);

	if (err < 0)
		return err;
	buf_init(&text, FILE_MAX);
	buf_init(&file, FILE_MAX + HEAD_LEN + SEAL_TAG_LEN);
	identity_build(t, &text);
	add_inherited_seeds(t, &text);
	entropy_fill(salt, sizeof(salt));
	seal_derive(&dir->key, salt, PURPOSE, &key);
	buf_add_str(&file, MAGIC);
	buf_add(&file, salt, sizeof(salt));
	seal_close(&key, nonce, SLICE(MAGIC), buf_slice(&text),
		   (uint8_t *)buf_reserve(&file, text.len + SEAL_TAG_LEN));
	file.len += text.len + SEAL_TAG_LEN;
	err = file_write(path, buf_slice(&file), 0600, FILE_DURABLE, msg);
	mem_wipe(&key, sizeof(key));
	buf_wipe(&text);
	buf_done(&file);
	return err;
}

/* Decrypts the file in place. 0, ERR_CORRUPT, or ERR_UNSUPPORTED: the magic ends with a higher
 * number. That number is only damaged if the tag is right for ours. */
static int unseal_file(const struct seal_key *master, struct buf *file, struct slice *text)
{
	static const uint8_t nonce[SEAL_NONCE_LEN];
	struct slice sealed = { file->data + HEAD_LEN, file->len - HEAD_LEN };
	struct seal_key key;
	int err;

	if (file->len < HEAD_LEN + SEAL_TAG_LEN || memcmp(file->data, MAGIC, MAGIC_LEN - 1) != 0)
		return ERR_CORRUPT;
	seal_derive(master, (const uint8_t *)file->data + MAGIC_LEN, PURPOSE, &key);
	err = seal_open(&key, nonce, SLICE(MAGIC), sealed, (uint8_t *)file->data + HEAD_LEN);
	mem_wipe(&key, sizeof(key));
	*text = (struct slice){ sealed.data, sealed.len - SEAL_TAG_LEN };
	if (err < 0 && file->data[MAGIC_LEN - 1] > MAGIC[MAGIC_LEN - 1])
		return ERR_UNSUPPORTED;
	return file->data[MAGIC_LEN - 1] == MAGIC[MAGIC_LEN - 1] ? err : ERR_CORRUPT;
}

int identity_parse(struct identity *t, struct slice text)
{
	struct slice parts[4];

	for (int i = 0; i < 4; i++) {
		size_t n = text.len < 4 ? 0 : bytes_get_u32(text.data);

		if (text.len < 4 || n > text.len - 4)
			return ERR_CORRUPT;
		parts[i] = (struct slice){ text.data + 4, n };
		text.data += 4 + n;
		text.len -= 4 + n;
	}
	if (identity_take(t, parts[0], parts[1], parts[2], parts[3], NULL) < 0)
		return ERR_CORRUPT;
	if (text.len >= 2 * SEAL_KEY_LEN) {
		memcpy(t->tunnel_seed.bytes, text.data, SEAL_KEY_LEN);
		memcpy(t->former_tunnel_seed.bytes, text.data + SEAL_KEY_LEN, SEAL_KEY_LEN);
	}
	return 0;
}

int identity_unseal(struct identity *t, const struct seal_key *key, struct buf *file)
{
	struct slice text;
	int err = unseal_file(key, file, &text);

	return err < 0 ? err : identity_parse(t, text);
}

int identity_load(struct identity *t, const struct datadir *dir, struct errmsg *msg)
{
	char path[FILE_PATH_MAX];
	struct buf file;
	int err = identity_path(dir, path, msg);

	if (err < 0)
		return err;
	buf_init(&file, FILE_MAX + HEAD_LEN + SEAL_TAG_LEN);
	err = file_read(path, FILE_MAX, &file, msg);
	if (err < 0) {
		buf_wipe(&file);
		return err;
	}
	err = identity_unseal(t, &dir->key, &file);
	if (err == ERR_UNSUPPORTED)
		errmsg_set(msg, err, "%s: made by a newer version of swarmbox; use that version",
			   path);
	else if (err < 0)
		err = errmsg_set(msg, ERR_CORRUPT, "%s: damaged, or from another data folder: "
				 DATADIR_REMEDY, path);
	buf_wipe(&file);
	return err;
}

const char *const identity_manager_unit = authority_manager_unit;

int identity_is_manager(const struct identity *t)
{
	return strcmp(t->cert.subject.unit, authority_manager_unit) == 0;
}

int64_t identity_life_s(const struct identity *t)
{
	return t->cert.not_after_s - t->cert.not_before_s - CA_BEFORE_S;
}

int64_t identity_renew_at(const struct identity *t)
{
	return authority_renew_at(&t->cert);
}
