/* Implements trust_store.h. A place may exist and be empty, or be a link that leads nowhere. */
#include "applets/lib/io/trust_store.h"
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/io/host_root.h"

enum { BUNDLE_MAX = 4 << 20 }; /* Mozilla's list has 220 KB */

static const char *const bundles[] = {
	"/etc/ssl/certs/ca-certificates.crt", /* Debian, Ubuntu, Alpine, Arch, OpenWrt */
	"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Fedora, RHEL, Amazon Linux */
	"/etc/pki/tls/certs/ca-bundle.crt", /* older Fedora and RHEL */
	"/etc/ssl/ca-bundle.pem", /* SUSE */
	"/var/lib/ca-certificates/ca-bundle.pem", /* the target of SUSE's link */
	"/etc/ssl/cert.pem", /* systems with LibreSSL */
};
static const char usual_folders[] = "/etc/ssl/certs:/etc/pki/tls/certs";

static int add_bundle(struct web_trust *trust, const char *path, struct errmsg *msg)
{
	struct buf text;
	int err;

	buf_init(&text, BUNDLE_MAX);
	err = file_read(path, BUNDLE_MAX, &text, msg);
	if (err == 0)
		web_trust_add_system(trust, buf_slice(&text));
	buf_done(&text);
	return err;
}

/* Adds the certificates in a list of folders, separated by colons. Skips files that cannot be read,
 * as OpenSSL does. */
static void add_bundle_folders(struct web_trust *trust, struct slice folders)
{
	while (folders.len) {
		struct slice name = slice_cut(&folders, ':');
		char path[PATH_MAX];

		(void)snprintf(path, sizeof(path), "%.*s", SLICE_ARGS(name));
		for (struct dir d = dir_open(path); dir_next(&d);)
			if (snprintf(path, sizeof(path), "%.*s/%s", SLICE_ARGS(name), d.name) <
			    PATH_MAX)
				(void)add_bundle(trust, path, NULL);
	}
}

/* Adds the first of the usual certificate bundles below `root` that has any certificate. Does
 * nothing if `trust` already has authorities. */
static void add_first_bundle(struct web_trust *trust, const char *root)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < sizeof(bundles) / sizeof(*bundles) && web_trust_is_empty(trust);
	     i++) {
		(void)snprintf(path, sizeof(path), "%s%s", root, bundles[i]);
		(void)add_bundle(trust, path, NULL); /* else try the next path */
	}
}

static void add_usual_trust(struct web_trust *trust)
{
	add_first_bundle(trust, "");
	if (web_trust_is_empty(trust))
		add_bundle_folders(trust, SLICE(usual_folders));
	if (*host_root_path())
		add_first_bundle(trust, host_root_path());
}

int trust_store_load(struct web_trust *trust, struct errmsg *msg)
{
	struct slice file = slice_of(getenv("SSL_CERT_FILE"));
	int err = file.len ? add_bundle(trust, file.data, msg) : 0;

	if (err < 0)
		return errmsg_prefix(msg, err, "$SSL_CERT_FILE");
	if (!file.len)
		add_usual_trust(trust);
	add_bundle_folders(trust, slice_of(getenv("SSL_CERT_DIR")));
	if (!web_trust_is_empty(trust))
		return 0;
	if (file.len)
		return errmsg_set(
			msg, ERR_INVALID,
			"$SSL_CERT_FILE: %s has no certificate in PEM format: correct the "
			"variable, or unset it",
			file.data);
	return errmsg_set(
		msg, ERR_NOT_FOUND,
		"no list of trusted authorities on this host: install ca-certificates, or "
		"name one in $SSL_CERT_FILE; in a container, add -v /:/host:ro");
}
