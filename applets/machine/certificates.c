/* Implements certificates.h. The key is written before its certificate, and only the certificate's
 * existence counts: so a certificate always has its key. */
#include "applets/machine/certificates.h"
#include <string.h>
#include "applets/machine/driver.h"
#include "applets/machine/ssh.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "crypt/web.h"
#include "crypt/x509.h"

enum {
	DAY_S = 86400,
	START_EARLY_S = 300,	/* because hosts' clocks differ by some minutes */
	ASK_MS = 10000,
};

struct pair {
	const char *cert, *key;		/* PEM */
};

/* Paths, the time, and the authority that signs. */
struct maker {
	struct world *world;
	struct arena *arena;
	const char *store;
	struct pair authority;
	int64_t now_s;
};

static void begin_making(struct maker *k, struct world *w, struct arena *a, const char *store)
{
	*k = (struct maker){ .world = w, .arena = a, .store = store,
			     .now_s = w->wall_ns(w) / SECOND_NS };
}

/* Reads a file; "" if it does not exist. */
static int read_store_text(struct maker *k, const char *path, const char **text, struct errmsg *msg)
{
	struct buf out;
	int err;

	buf_init(&out, CERTIFICATES_TEXT_MAX);
	err = k->world->read_file(k->world, path, CERTIFICATES_TEXT_MAX, &out, msg);
	if (err == 0 || err == ERR_NOT_FOUND)
		*text = arena_str(k->arena, buf_slice(&out));
	buf_wipe(&out);
	return err == ERR_NOT_FOUND ? 0 : err;
}

static int read_pair(struct maker *k, const char *cert, const char *key, struct pair *out,
		     struct errmsg *msg)
{
	int err = read_store_text(k, cert, &out->cert, msg);

	return err < 0 ? err : read_store_text(k, key, &out->key, msg);
}

/* Writes text if the file has another content. */
static int write_text(struct maker *k, const char *path, const char *text, mode_t mode,
		      struct errmsg *msg)
{
	const char *old;
	int err = read_store_text(k, path, &old, msg);

	return err < 0 || strcmp(old, text) == 0 ? err :
		k->world->write_file(k->world, path, slice_of(text), mode, msg);
}

static int save_pair(struct maker *k, const char *cert, const char *key, const struct pair *p,
		     struct errmsg *msg)
{
	int err = write_text(k, key, p->key, 0600, msg);

	return err < 0 ? err : write_text(k, cert, p->cert, 0644, msg);
}

/* ---- signing ------------------------------------------------------------------------- */

struct subject {
	const char *organisation;
	const char *const *names;
	int days;
	int is_authority;
};

/* Reads the authority's key: ours, or docker-machine's. */
static int read_signer(const struct maker *k, struct x509_issue *issue, struct buf *cert,
		       struct buf *key)
{
	struct slice pem = slice_of(k->authority.cert), rsa = slice_of(k->authority.key);

	if (pem_next(&pem, "CERTIFICATE", cert) < 0)
		return ERR_INVALID;
	issue->issuer = buf_slice(cert);
	if (pem_read_key(slice_of(k->authority.key), issue->issuer_key) == 0)
		return 0;
	if (pem_next(&rsa, "RSA PRIVATE KEY", key) < 0)
		return ERR_INVALID;
	issue->issuer_rsa_key = buf_slice(key);
	return 0;
}

static int issue_pair(struct maker *k, const struct subject *who, struct pair *out,
		      struct errmsg *msg)
{
	struct x509_issue issue = { .names = who->names, .is_authority = who->is_authority };
	uint8_t seed[X509_SEED_LEN], key[X509_KEY_LEN];
	struct buf authority, rsa, der, pem;
	int err = 0;

	buf_init(&authority, CERTIFICATES_TEXT_MAX);
	buf_init(&rsa, CERTIFICATES_TEXT_MAX);
	buf_init(&der, CERTIFICATES_TEXT_MAX);
	buf_init(&pem, CERTIFICATES_TEXT_MAX);
	k->world->random(k->world, seed, sizeof(seed));
	k->world->random(k->world, issue.serial, sizeof(issue.serial));
	x509_key(seed, key);
	(void)x509_point(key, issue.point);	/* cannot fail with a key of x509_key */
	memcpy(issue.subject.organisation, who->organisation,
		strnlen(who->organisation, X509_NAME_MAX));
	/* An engine's key must not open the other engines. */
	issue.is_server_only = who->names != NULL;
	issue.not_before_s = k->now_s - START_EARLY_S;
	issue.not_after_s = k->now_s + (int64_t)who->days * DAY_S;
	if (who->is_authority)
		memcpy(issue.issuer_key, key, sizeof(key));
	else if (read_signer(k, &issue, &authority, &rsa) < 0)
		err = errmsg_set(msg, ERR_INVALID, "%s/certs: ca.pem or ca-key.pem cannot be read",
			k->store);
	if (err == 0)
		err = x509_issue(&issue, &der, msg);
	if (err == 0) {
		pem_write(&pem, "CERTIFICATE", buf_slice(&der));
		out->cert = arena_str(k->arena, buf_slice(&pem));
		buf_reset(&pem);
		pem_write_key(&pem, key);
		out->key = arena_str(k->arena, buf_slice(&pem));
	}
	mem_wipe(seed, sizeof(seed));
	mem_wipe(key, sizeof(key));
	mem_wipe(&issue, sizeof(issue));
	buf_done(&authority);
	buf_wipe(&rsa);
	buf_done(&der);
	buf_wipe(&pem);
	return err;
}

/* ---- authority and client -------------------------------------------------------------- */

/* Returns for how many seconds a certificate is still valid; 0: not a certificate. */
static int64_t time_left(const struct maker *k, const char *pem)
{
	int64_t end_s = web_end_s(slice_of(pem));

	return end_s ? end_s - k->now_s : 0;
}

static const char *user_name(struct maker *k)
{
	const char *user = k->world->env(k->world, "USER");

	return user && *user ? user : "unknown";
}

/* Returns the path of a file in STORE/certs, or of the file that the user has named instead. */
static const char *path_in(struct maker *k, const char *name)
{
	static const char *const variables[][2] = {
		{ "ca.pem", "MACHINE_TLS_CA_CERT" }, { "ca-key.pem", "MACHINE_TLS_CA_KEY" },
		{ "cert.pem", "MACHINE_TLS_CLIENT_CERT" }, { "key.pem", "MACHINE_TLS_CLIENT_KEY" },
	};

	for (size_t i = 0; i < sizeof(variables) / sizeof(*variables); i++) {
		const char *path = k->world->env(k->world, variables[i][1]);

		if (path && *path && strcmp(variables[i][0], name) == 0)
			return path;
	}
	return arena_printf(k->arena, "%s/certs/%s", k->store, name);
}

static int make_authority(struct maker *k, struct errmsg *msg)
{
	struct subject who = { user_name(k), NULL, CERTIFICATES_AUTHORITY_DAYS, 1 };
	int err = issue_pair(k, &who, &k->authority, msg);

	return err < 0 ? err : save_pair(k, path_in(k, "ca.pem"), path_in(k, "ca-key.pem"),
		&k->authority, msg);
}

static int make_client(struct maker *k, struct pair *client, struct errmsg *msg)
{
	struct subject who = { arena_printf(k->arena, "%s.<bootstrap>", user_name(k)), NULL,
			       CERTIFICATES_DAYS, 0 };
	int err = issue_pair(k, &who, client, msg);

	return err < 0 ? err :
		save_pair(k, path_in(k, "cert.pem"), path_in(k, "key.pem"), client, msg);
}

static int open_store(struct maker *k, struct pair *client, struct errmsg *msg)
{
	int err = read_pair(k, path_in(k, "ca.pem"), path_in(k, "ca-key.pem"), &k->authority, msg);

	if (err == 0)
		err = read_pair(k, path_in(k, "cert.pem"), path_in(k, "key.pem"), client, msg);
	if (err == 0 && !*k->authority.cert)
		err = make_authority(k, msg);
	else if (err == 0 && time_left(k, k->authority.cert) <= 0)
		return errmsg_set(msg, ERR_DENIED, "the authority of this store has expired (%s). "
			"Renew it: %s regenerate-certs --client-certs $(%s ls -q)",
			path_in(k, "ca.pem"), k->world->program, k->world->program);
	if (err == 0 && (!*client->cert || (time_left(k, client->cert) <
			 CERTIFICATES_RENEW_DAYS * DAY_S && *k->authority.key)))
		err = make_client(k, client, msg);
	return err;
}

int certificates_open(struct world *w, struct arena *a, const char *store, struct errmsg *msg)
{
	struct pair client;
	struct maker k;
	int err;

	begin_making(&k, w, a, store);
	w->lock(w, store);
	err = open_store(&k, &client, msg);
	w->lock(w, NULL);
	return err;
}

int certificates_renew(struct world *w, struct arena *a, const char *store, struct errmsg *msg)
{
	struct pair client;
	struct maker k;
	int err;

	begin_making(&k, w, a, store);
	err = read_pair(&k, path_in(&k, "ca.pem"), path_in(&k, "ca-key.pem"), &k.authority, msg);
	if (err == 0 && time_left(&k, k.authority.cert) < CERTIFICATES_RENEW_DAYS * DAY_S)
		err = make_authority(&k, msg);
	return err < 0 ? err : make_client(&k, &client, msg);
}

static int open_client(struct maker *k, struct machine *m, struct certificates *out,
		       struct errmsg *msg)
{
	struct pair client = { NULL, NULL };
	int err;

	begin_making(k, m->world, m->arena, m->store);
	err = open_store(k, &client, msg);
	if (err == 0)
		err = save_pair(k, machine_path(m, "cert.pem"),
			machine_path(m, "key.pem"), &client, msg);
	if (err == 0)
		err = write_text(k, machine_path(m, "ca.pem"),
			k->authority.cert, 0644, msg);
	*out = (struct certificates){ k->authority.cert, client.cert, client.key, "", "" };
	return err;
}

int certificates_read(struct machine *m, struct certificates *out, struct errmsg *msg)
{
	struct pair client = { "", "" };
	struct maker k;
	int err;

	*out = (struct certificates){ "", "", "", "", "" };
	begin_making(&k, m->world, m->arena, m->store);
	err = read_store_text(&k, machine_path(m, "ca.pem"), &out->authority, msg);
	if (err == 0)
		err = read_pair(&k, machine_path(m, "cert.pem"), machine_path(m, "key.pem"),
				&client, msg);
	out->cert = client.cert;
	out->key = client.key;
	if (err < 0 || *out->cert || (m->driver && m->driver->engine_only))
		return err;
	return errmsg_set(msg, ERR_NOT_FOUND, "it has no "
		"certificates: run '%s provision %s'", m->world->program, m->name);
}

int certificates_are_ours(struct machine *m)
{
	const char *ours = "", *trusted = "";
	struct maker k;

	begin_making(&k, m->world, m->arena, m->store);
	return read_store_text(&k, path_in(&k, "ca.pem"), &ours, NULL) == 0 &&
	       read_store_text(&k, machine_path(m, "ca.pem"), &trusted, NULL) == 0 &&
	       (!*trusted || strcmp(ours, trusted) == 0);
}

int certificates_client(struct machine *m, struct certificates *out, struct errmsg *msg)
{
	int err = certificates_read(m, out, msg);
	struct maker k;

	begin_making(&k, m->world, m->arena, m->store);
	if (err < 0 || !*out->cert || !certificates_are_ours(m) ||
	    time_left(&k, out->cert) >= CERTIFICATES_RENEW_DAYS * DAY_S)
		return err;
	return open_client(&k, m, out, msg);
}

/* ---- the engine ---------------------------------------------------------------------------- */

/* Returns 1 if the certificate is valid for this machine and long enough, and signed by the present
 * authority. */
static int is_good(const struct maker *k, const struct machine *m, const char *pem)
{
	struct web_trust trust;
	struct web_config config = {
		.trust = &trust, .host = driver_text(m, MACHINE_ADDRESS),
		.now_s = k->now_s + CERTIFICATES_RENEW_DAYS * DAY_S,
	};

	web_trust_init(&trust, m->arena);
	web_trust_add(&trust, slice_of(k->authority.cert));
	return web_check(slice_of(pem), &config, NULL) == 0;
}

/* Returns the machine's address, the names from --tls-san, and localhost; ended by NULL. */
static const char *const *list_names(struct machine *m)
{
	struct strings more = tree_list(m->arena, m->config,
		"HostOptions.AuthOptions.ServerCertSANs");
	const char **names = arena_array(m->arena, more.count + 3, sizeof(*names));
	size_t n = 0;

	if (*driver_text(m, MACHINE_ADDRESS))
		names[n++] = driver_text(m, MACHINE_ADDRESS);
	for (uint32_t i = 0; i < more.count; i++)
		names[n++] = more.items[i];
	names[n] = "localhost";
	return names;
}

int certificates_server(struct machine *m, int fresh, struct certificates *out,
			struct errmsg *msg)
{
	const char *cert = machine_path(m, "server.pem"), *key = machine_path(m, "server-key.pem");
	struct pair server = { NULL, NULL };
	struct maker k;
	int err = open_client(&k, m, out, msg);

	if (err == 0)
		err = read_pair(&k, cert, key, &server, msg);
	if (err == 0 && (fresh || !is_good(&k, m, server.cert))) {
		struct subject who = { arena_printf(m->arena, "%s.%s", user_name(&k), m->name),
				       list_names(m), CERTIFICATES_DAYS, 0 };

		err = issue_pair(&k, &who, &server, msg);
		if (err == 0)
			err = save_pair(&k, cert, key, &server, msg);
	}
	out->server = server.cert;
	out->server_key = server.key;
	return err;
}

int64_t certificates_end_s(struct machine *m)
{
	const char *pem = "";
	struct maker k;

	begin_making(&k, m->world, m->arena, m->store);
	return read_store_text(&k, machine_path(m, "server.pem"), &pem, NULL) < 0 ? 0 :
		web_end_s(slice_of(pem));
}

int certificates_are_due(struct machine *m)
{
	int64_t end_s = certificates_end_s(m), now_s = m->world->wall_ns(m->world) / SECOND_NS;

	return end_s && end_s - now_s < CERTIFICATES_RENEW_DAYS * DAY_S;
}

struct ssh_version {
	struct machine *machine;
	const char **version;
};

static void take_version_line(void *context, struct slice line)
{
	const struct ssh_version *v = context;

	*v->version = arena_str(v->machine->arena, line);
}

/* Asks like docker's own client, which also runs docker on the host. */
static int ask_by_ssh(struct machine *m, const char **version, struct errmsg *msg)
{
	struct ssh_version v = { m, version };
	const struct ssh_script script = {
		.text = SLICE("docker version --format '{{.Server.Version}}'\n"), .as_user = 1,
		.timeout_ms = ASK_MS, .line = take_version_line, .context = &v,
	};

	*version = "";
	return ssh_run(m, &script, msg);
}

int certificates_ask(struct machine *m, const struct certificates *c, const char **version,
		     struct errmsg *msg)
{
	const char *url = machine_url(m);
	const struct remote_trust trust = { c->authority, c->cert, c->key };
	/* The engine is where SSH reaches it; a proxy seldom allows its port. */
	struct remote_request r = { .method = "GET", .timeout_ms = ASK_MS, .is_direct = 1,
				   .trust = *c->authority ? &trust : NULL };
	struct remote_answer answer = { .status = 0 };
	const struct tree *body;
	int err;

	if (strncmp(url, "ssh://", 6) == 0)
		return ask_by_ssh(m, version, msg);
	if (strncmp(url, "tcp://", 6) != 0)
		return errmsg_set(msg, *url ? ERR_UNSUPPORTED : ERR_NOT_FOUND, *url ?
			"its URL begins neither with tcp:// nor with ssh://" :
			"its engine has no address yet");
	r.url = arena_printf(m->arena, "%s://%s/version", r.trust ? "https" : "http", url + 6);
	err = m->world->exchange(m->world, &r, m->arena, &answer, msg);
	if (err < 0)
		return err;
	body = answer.status == 200 ? tree_parse(m->arena, answer.body, NULL) : NULL;
	if (!*tree_text(body, "Version"))
		return errmsg_set(msg, ERR_CORRUPT, "%s: no engine answers there (HTTP status %d)",
			url, answer.status);
	*version = tree_text(body, "Version");
	return 0;
}
