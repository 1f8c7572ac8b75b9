/* Implements authority.h. */
#include "applets/manager/authority.h"
#include <stdio.h>
#include <string.h>
#include "applets/manager/state/state.h"
#include "base/ip.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/base64.h"
#include "crypt/sha256.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/web.h"

const char authority_manager_unit[] = "swarm-manager";

enum node_role authority_role(const struct node *node, int is_member)
{
	return is_member || node->spec.role == ROLE_MANAGER ? ROLE_MANAGER : ROLE_WORKER;
}

const char *authority_unit(enum node_role role)
{
	return role == ROLE_MANAGER ? authority_manager_unit : "swarm-worker";
}

/* Decodes the first certificate in the text. */
static int read_first_cert(const char *pem, struct buf *der)
{
	struct slice text = slice_of(pem);

	return pem_next(&text, "CERTIFICATE", der) < 0 ? ERR_INVALID : 0;
}

/* ---- random values ---------------------------------------------------------------- */

static void draw_secret(const struct manager_config *config, struct rng *rng, const char *purpose,
			struct seal_key *drawn)
{
	uint8_t salt[SEAL_SALT_LEN];

	for (size_t i = 0; i < sizeof(salt); i += 8)
		bytes_put(salt + i, 8, rng_next(rng));
	seal_derive(&config->secrets, salt, purpose, drawn);
}

static void draw_key(const struct manager_config *config, struct rng *rng,
		     uint8_t key[X509_KEY_LEN])
{
	struct seal_key drawn[2];
	uint8_t seed[X509_SEED_LEN];

	_Static_assert(sizeof(drawn) >= sizeof(seed), "needs another secret");
	draw_secret(config, rng, "swarmbox root key", &drawn[0]);
	draw_secret(config, rng, "swarmbox root key", &drawn[1]);
	memcpy(seed, drawn, sizeof(seed));
	x509_key(seed, key);
	mem_wipe(drawn, sizeof(drawn));
	mem_wipe(seed, sizeof(seed));
}

static void draw_serial(struct rng *rng, uint8_t serial[X509_SERIAL_LEN])
{
	bytes_put(serial, 8, rng_next(rng));
	bytes_put(serial + 8, 8, rng_next(rng));
}

int authority_token(const struct manager_config *config, struct rng *rng, const char *root_cert,
		    char text[TOKEN_TEXT_LEN + 1])
{
	struct seal_key drawn;
	struct token t;
	struct buf der;
	int err;

	buf_init(&der, X509_DER_MAX);
	err = read_first_cert(root_cert, &der);
	if (err == 0) {
		draw_secret(config, rng, "swarmbox join token", &drawn);
		token_digest(buf_slice(&der), t.digest);
		memcpy(t.secret, drawn.bytes, sizeof(t.secret));
		token_build(&t, text);
		mem_wipe(&drawn, sizeof(drawn));
		mem_wipe(&t, sizeof(t));
	}
	buf_done(&der);
	return err;
}

void authority_unlock_key(const struct manager_config *config, struct rng *rng,
			  char text[UNLOCK_TEXT_LEN + 1])
{
	struct seal_key drawn;

	draw_secret(config, rng, "swarmbox unlock key", &drawn);
	unlock_build(&drawn, text);
	mem_wipe(&drawn, sizeof(drawn));
}

int authority_token_fits(const char *token, struct slice given)
{
	struct token own, other;

	return token && token_parse(slice_of(token), &own) == 0 &&
	       token_parse(given, &other) == 0 && token_equal(&own, &other);
}

/* ---- rotation of the root --------------------------------------------------------- */

enum { CERT, KEY, CROSS, TEXTS };

/* Appends a certificate (PEM) for the root described by `what`, signed with what->issuer_key. */
static int write_root(struct x509_issue *what, struct rng *rng, struct buf *pem)
{
	struct buf der;
	int err;

	buf_init(&der, X509_DER_MAX);
	draw_serial(rng, what->serial);
	err = x509_issue(what, &der, NULL);
	if (err == 0)
		pem_write(pem, "CERTIFICATE", buf_slice(&der));
	buf_done(&der);
	return err;
}

/* Builds the new root's key and certificate, and the cross-signed certificate. At the call
 * what->issuer_key is the new root's key; afterwards it is the old root's. */
static int make_root(const struct cluster *c, struct x509_issue *what, struct rng *rng,
		     struct buf texts[TEXTS])
{
	struct buf old;
	int err;

	buf_init(&old, X509_DER_MAX);
	pem_write_key(&texts[KEY], what->issuer_key);
	err = x509_point(what->issuer_key, what->point);
	if (err == 0)
		err = write_root(what, rng, &texts[CERT]);
	if (err == 0)
		err = read_first_cert(c->root_cert, &old);
	what->issuer = buf_slice(&old);
	if (err == 0)
		err = pem_read_key(slice_of(c->root_key), what->issuer_key);
	if (err == 0)
		err = write_root(what, rng, &texts[CROSS]);
	buf_done(&old);
	return err;
}

int authority_rotate(struct cluster *c, const struct manager_config *config, struct rng *rng,
		     int64_t now_s, struct arena *a)
{
	struct x509_issue what = { .subject.common_name = CA_ROOT_NAME, .is_authority = 1,
				   .not_before_s = now_s - CA_BEFORE_S,
				   .not_after_s = now_s + CA_ROOT_S };
	struct root_rotation *rotation = arena_new(a, sizeof(*rotation));
	struct buf texts[TEXTS];
	int err;

	for (int i = 0; i < TEXTS; i++)
		buf_init(&texts[i], X509_PEM_MAX);
	draw_key(config, rng, what.issuer_key);
	err = make_root(c, &what, rng, texts);
	if (err == 0) {
		rotation->next_cert = arena_str(a, buf_slice(&texts[CERT]));
		rotation->next_key = arena_str(a, buf_slice(&texts[KEY]));
		rotation->cross_signed = arena_str(a, buf_slice(&texts[CROSS]));
		c->rotation = rotation;
	}
	mem_wipe(&what, sizeof(what));
	mem_wipe(texts[KEY].data, texts[KEY].len);
	for (int i = 0; i < TEXTS; i++)
		buf_done(&texts[i]);
	return err < 0 ? ERR_INVALID : 0;
}

int authority_rotation_end(struct cluster *c, const struct manager_config *config, struct rng *rng,
			   struct arena *a)
{
	const struct root_rotation *rotation = c->rotation;
	char *worker = arena_new(a, TOKEN_TEXT_LEN + 1);
	char *manager = arena_new(a, TOKEN_TEXT_LEN + 1);

	if (authority_token(config, rng, rotation->next_cert, worker) < 0 ||
	    authority_token(config, rng, rotation->next_cert, manager) < 0)
		return ERR_INVALID;
	c->root_cert = rotation->next_cert;
	c->root_key = rotation->next_key;
	c->worker_token = worker;
	c->manager_token = manager;
	c->rotation = NULL;
	return 0;
}

/* ---- issuer and roots that nodes should have -------------------------------------- */

static const char *issuing_cert(const struct cluster *c)
{
	return c->rotation ? c->rotation->next_cert : c->root_cert;
}

static const char *issuing_key(const struct cluster *c)
{
	return c->rotation ? c->rotation->next_key : c->root_key;
}

const char *authority_trust(const struct cluster *c, struct arena *a)
{
	return c->rotation ? arena_printf(a, "%s%s", c->root_cert, c->rotation->next_cert) :
		c->root_cert;
}

static const char *base64_text(struct slice bytes, struct arena *a)
{
	const char *text;
	struct buf b;

	buf_init(&b, 2 * X509_DER_MAX);
	base64_encode(bytes, &b);
	text = arena_str(a, buf_slice(&b));
	buf_done(&b);
	return text;
}

int authority_tell_issuer(struct slice der, struct arena *a, struct tls_info *info)
{
	struct slice name, key;

	if (x509_own_der(der, &name, &key) < 0)
		return ERR_INVALID;
	info->cert_issuer_subject = base64_text(name, a);
	info->cert_issuer_public_key = base64_text(key, a);
	return 0;
}

int authority_wanted(const struct cluster *c, struct arena *a, struct tls_info *wanted)
{
	struct buf der;
	int err;

	buf_init(&der, X509_DER_MAX);
	err = read_first_cert(issuing_cert(c), &der);
	if (err == 0)
		err = authority_tell_issuer(buf_slice(&der), a, wanted);
	if (err == 0)
		wanted->trust_root = authority_trust(c, a);
	buf_done(&der);
	return err;
}

int authority_has_changed(const struct tls_info *wanted, const struct node *n)
{
	return model_equal(&tls_info_table, wanted, &n->description.tls_info);
}

int authority_must_renew(const struct tls_info *wanted, const struct node *n)
{
	const struct tls_info *told = &n->description.tls_info;

	return told->cert_issuer_subject && told->cert_issuer_public_key &&
	       (strcmp(told->cert_issuer_subject, wanted->cert_issuer_subject) != 0 ||
		strcmp(told->cert_issuer_public_key, wanted->cert_issuer_public_key) != 0);
}

const struct node *authority_waits_for(const struct tls_info *wanted, const struct state *s)
{
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (!authority_has_changed(wanted, n))
			return n;
	}
	return NULL;
}

/* ---- certificates ------------------------------------------------------------------ */

static int is_nobody(const struct x509_name *n)
{
	return !n->common_name[0] && !n->unit[0] && !n->organisation[0] &&
	       !n->serial_number[0];
}

/* Reads the public key of a certificate request and checks the request's signature. */
static int read_request(struct slice pem, uint8_t point[X509_POINT_LEN], struct errmsg *msg)
{
	struct x509_name subject;
	struct buf der;
	int err;

	buf_init(&der, X509_DER_MAX);
	err = pem_next(&pem, "CERTIFICATE REQUEST", &der);
	if (err < 0)
		err = errmsg_set(msg, ERR_INVALID, "the certificate request is missing or "
						   "malformed");
	else
		err = x509_request_read(buf_slice(&der), &subject, point, msg);
	buf_done(&der);
	if (err == 0 && !is_nobody(&subject))
		return errmsg_set(msg, ERR_INVALID, "the certificate request must not contain a "
				  "subject: the swarm chooses it");
	return err;
}

int authority_request_key(struct slice csr, struct buf *key, struct errmsg *msg)
{
	uint8_t point[X509_POINT_LEN];
	int err = read_request(csr, point, msg);

	if (err == 0)
		base64_encode((struct slice){ (char *)point, sizeof(point) }, key);
	return err;
}

static int is_issued_by(struct slice der, const char *root_pem)
{
	struct buf root;

	buf_init(&root, X509_DER_MAX);
	int is = read_first_cert(root_pem, &root) == 0 && x509_is_signed_by(der, buf_slice(&root));

	buf_done(&root);
	return is;
}

int authority_recognise(const struct cluster *c, const char *pem, struct slice csr,
			struct x509_cert *cert)
{
	uint8_t point[X509_POINT_LEN];
	struct buf der;

	buf_init(&der, X509_DER_MAX);
	int is_own = read_first_cert(pem, &der) == 0 && read_request(csr, point, NULL) == 0 &&
		     x509_read(buf_slice(&der), cert, NULL) == 0 &&
		     memcmp(point, cert->point, sizeof(point)) == 0 &&
		     (is_issued_by(buf_slice(&der), c->root_cert) ||
		      is_issued_by(buf_slice(&der), issuing_cert(c)));

	buf_done(&der);
	return is_own ? 0 : ERR_DENIED;
}

/* Also appends the roots, for nodes that know only the digest of one of them (from a join
 * token). */
static void write_links(const struct cluster *c, struct buf *pem)
{
	if (c->rotation)
		buf_add_slice(pem, slice_of(c->rotation->cross_signed));
	buf_add_slice(pem, slice_of(c->root_cert));
	if (c->rotation)
		buf_add_slice(pem, slice_of(c->rotation->next_cert));
}

static int issue_signed_cert(const struct cluster *c, struct x509_issue *cert, struct buf *pem,
			     struct errmsg *msg)
{
	struct buf root, der;
	int err;

	buf_init(&root, X509_DER_MAX);
	buf_init(&der, X509_DER_MAX);
	err = read_first_cert(issuing_cert(c), &root);
	cert->issuer = buf_slice(&root);
	if (err == 0)
		err = pem_read_key(slice_of(issuing_key(c)), cert->issuer_key);
	if (err == 0)
		err = x509_issue(cert, &der, msg);
	if (err == 0) {
		pem_write(pem, "CERTIFICATE", buf_slice(&der));
		write_links(c, pem);
	}
	buf_done(&root);
	buf_done(&der);
	return err < 0 ? errmsg_set(msg, ERR_CORRUPT, "the swarm's root certificate or key is "
						      "damaged") : 0;
}

int64_t authority_renew_at(const struct x509_cert *cert)
{
	int64_t life = cert->not_after_s - cert->not_before_s - CA_BEFORE_S;
	/* Bytes 1 and 2 of the public key serve as a random number; byte 0 is constant. */
	int64_t permille = 500 + (int64_t)bytes_get(cert->point + 1, 2) % 301;

	return cert->not_before_s + CA_BEFORE_S + life / 1000 * permille +
	       life % 1000 * permille / 1000;
}

static int64_t life_s(const struct cluster *c)
{
	int64_t ns = c->spec.ca.node_cert_expiry;

	return ns > 0 ? ns / SECOND_NS : CA_NODE_S;
}

int authority_certify(const struct cluster *c, const struct ca_request *what, struct rng *rng,
		      struct buf *pem, struct errmsg *msg)
{
	struct x509_issue cert = { .not_before_s = what->now_s - CA_BEFORE_S,
				   .not_after_s = what->now_s + life_s(c) };
	int err;

	if (!c->root_cert || !c->root_key)
		return errmsg_set(msg, ERR_CORRUPT, "the swarm has no root certificate");
	err = read_request(what->csr, cert.point, msg);
	if (err < 0)
		return err;
	snprintf(cert.subject.common_name, sizeof(cert.subject.common_name), "%s",
		 what->node_id);
	snprintf(cert.subject.unit, sizeof(cert.subject.unit), "%s", what->unit);
	snprintf(cert.subject.organisation, sizeof(cert.subject.organisation), "%s", c->meta.id);
	if (strcmp(what->unit, authority_manager_unit) == 0)
		snprintf(cert.subject.serial_number, sizeof(cert.subject.serial_number), "%llu",
			 (unsigned long long)what->index);
	draw_serial(rng, cert.serial);
	err = issue_signed_cert(c, &cert, pem, msg);
	mem_wipe(&cert, sizeof(cert));
	return err;
}

/* Returns the address at which browsers reach this manager's page. */
static struct ip page_address(const struct settings *set, const struct manager_config *config)
{
	struct ip at = IP_ANY_V4;

	(void)ip_parse_port(slice_of(set->web_address), &at, &(uint16_t){ 0 });
	if (!ip_is_set(at))
		(void)ip_parse_port(slice_of(config->advertise_addr), &at, &(uint16_t){ 0 });
	return at;
}

int authority_certify_page(const struct cluster *c, const struct manager_config *config,
			   int64_t now_s, struct buf *pem, struct errmsg *msg)
{
	const struct settings set = settings_of_swarm(&c->spec);
	const char *name = set.web_name;
	int64_t from_s = now_s / CA_PAGE_S * CA_PAGE_S;
	struct arena a = { NULL, 0 };
	char host[IP_TEXT_MAX];
	const char *names[] = { "localhost", "127.0.0.1", config->hostname,
				ip_format(page_address(&set, config), host), "::1", name, NULL };
	struct x509_issue cert = { .names = names, .not_before_s = from_s - CA_BEFORE_S,
				   .not_after_s = from_s + 2 * CA_PAGE_S };
	uint8_t drawn[2 * SHA256_LEN], key[X509_KEY_LEN];
	int err;

	for (int i = 0; i < 2; i++)
		sha256_hmac(slice_of(issuing_key(c)), slice_of(arena_printf(&a,
			"page %d %jd %s %s %s", i, from_s, names[2], names[3], name ? name : "")),
			drawn + i * SHA256_LEN);
	x509_key(drawn, key);
	memcpy(cert.serial, drawn + X509_SEED_LEN, X509_SERIAL_LEN);
	snprintf(cert.subject.common_name, sizeof(cert.subject.common_name), "swarmbox web page");
	err = x509_point(key, cert.point);
	if (err == 0)
		err = issue_signed_cert(c, &cert, pem, msg);
	pem_write_key(pem, key);
	mem_wipe(&cert, sizeof(cert));
	mem_wipe(drawn, sizeof(drawn));
	mem_wipe(key, sizeof(key));
	arena_done(&a);
	return err;
}
