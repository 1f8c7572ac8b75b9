/* identity.h - the node's certificate, its key, and the roots that it trusts. I/O.
 *
 * One file in the data folder, `identity`, contains the certificate chain, the private key and the
 * trusted roots, sealed with the folder's master key, so that they are replaced together. The
 * certificate contains the node's id, role and swarm.
 */
#ifndef SB_APPLETS_STORE_IDENTITY_H
#define SB_APPLETS_STORE_IDENTITY_H
#include "applets/manager/manager.h"
#include "base/err.h"
#include "crypt/x509.h"
#include "applets/daemon/store/datadir.h"
#include "applets/lib/model/node.h"

enum { TRUST_TEXT_MAX = (TLS_CHAIN_MAX + TLS_ANCHORS_MAX + 1) * X509_PEM_MAX };

struct identity {			/* read */
	struct tls_identity identity;
	struct tls_anchor anchors[TLS_ANCHORS_MAX];
	uint32_t anchor_count;
	struct x509_cert cert;		/* the node's own certificate */
	struct x509_name issuer;
	struct tls_info tls_info;	/* for the node's description */
	struct slice chain, roots;	/* PEM; in arena, which owns everything that the other
					 * fields point to */
	struct slice root_key;		/* PEM; only in a founder until its swarm exists, else
					 * empty */
	/* The source of the node's key for encrypted networks, and the source before the last
	 * change of the root. Renewals keep both (identity_inherit). */
	struct seal_key tunnel_seed, former_tunnel_seed;
	struct arena arena;
	struct identity *older;		/* for the owner's use */
	uint64_t until_ms;
};

/* The unit in the subject of a manager's certificate. */
extern const char *const identity_manager_unit;

int identity_is_manager(const struct identity *t);
/* Return the certificate's life from its issue on, and the Unix time for its renewal. */
int64_t identity_life_s(const struct identity *t);
int64_t identity_renew_at(const struct identity *t);
/* Wipes the keys. May be called again, and for a zeroed struct. */
void identity_done(struct identity *t);
/* Builds an identity from PEM texts; root_key may be empty. ERR_INVALID with msg: malformed, or the
 * key does not match the certificate. */
int identity_take(struct identity *t, struct slice chain, struct slice key, struct slice roots,
		  struct slice root_key, struct errmsg *msg);
/* Copies the certificate and key, but with other roots, in PEM. Errors as identity_take. */
int identity_with_roots(struct identity *t, const struct identity *from, struct slice roots,
			struct errmsg *msg);
/* Gives `next` the tunnel's seeds of the identity that it replaces: a node that missed a new key
 * would be cut off. Only at the end of a root's rotation does `next` keep its own, as the old one
 * may be stolen. Until then, the rotation may be waiting for a node that hears of no new key. */
void identity_inherit(struct identity *next, const struct identity *from);
/* Creates a new swarm's root, and a manager's certificate for this node. */
int identity_found(struct identity *t, const char *node_id, const char *swarm_id, int64_t now_s,
		   struct errmsg *msg);
/* Returns 1 for a join token that names one of the trusted roots. text may be NULL. */
int identity_knows_token(const struct identity *t, const char *text);
/* What a joining node sends with its request; availability: NULL or a word. */
struct trust_joiner {
	const char *token, *availability, *hostname;
	const char *data_path_addr;	/* NULL: not given */
	/* Of a node that joins its own swarm again, else NULL. The request is then for this key,
	 * and has {"RepairToken", "Certificate", "Clone"}. */
	const struct identity *earlier;
	int is_clone;
	const char *encryption_obstacle;	/* as in a node's description; may be NULL */
};

/* Creates a new private key, appended to key in PEM (the caller wipes it), and the request to
 * certify it, appended to request: {"CSR"}, and for a joining node (else NULL) {"Token",
 * "Availability", "Hostname", "DataPathAddr", "EncryptionObstacle"}. */
void identity_request(struct buf *key, const struct trust_joiner *joiner, struct buf *request);

/* Saves the identity durably. */
int identity_save(const struct identity *t, const struct datadir *dir, struct errmsg *msg);
/* Appends the identity as text to out, for a backup. The caller wipes out. */
void identity_build(const struct identity *t, struct buf *out);
/* Parses that text. ERR_CORRUPT: malformed. */
int identity_parse(struct identity *t, struct slice text);
/* Parses the content of the file, which it decrypts in place. Errors as below. */
int identity_unseal(struct identity *t, const struct seal_key *key, struct buf *file);
/* Loads the identity. ERR_NOT_FOUND: no such file. ERR_CORRUPT: damaged, or sealed with another
 * key. ERR_UNSUPPORTED: made by a newer version. */
int identity_load(struct identity *t, const struct datadir *dir, struct errmsg *msg);
#endif
