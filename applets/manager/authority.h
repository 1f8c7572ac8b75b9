/* authority.h - the swarm's certificate authority: join tokens, node certificates, root rotation.
 * Pure.
 *
 * The root's certificate and key are in the cluster object; names and lifetimes are Docker's: a
 * node's common name is its id, its unit (OU) its role, its organisation (O) the swarm's id. The
 * subject's serial number is the index of a log entry: the state had given the node this role when
 * that entry was applied. A manager that has applied the entry asks its state alone; a manager that
 * has not yet applied it believes the certificate, which is newer (membership.c). A founder's
 * certificate has no serial number, and neither has a worker's.
 *
 * During a rotation (cluster.rotation) the new root issues. A node that has changed over believes
 * both roots, and shows its certificate with a link that the old root signed, so that nodes that
 * have not changed over believe it too. When every node has changed over, the new root replaces the
 * old one; a node that is away at that moment believes it already and can come back. (Docker's
 * nodes believe only the old root until the end.) */
#ifndef SB_APPLETS_MANAGER_AUTHORITY_H
#define SB_APPLETS_MANAGER_AUTHORITY_H
#include "applets/manager/config.h"
#include "base/rng.h"
#include "crypt/token.h"
#include "crypt/x509.h"
#include "applets/lib/model/node.h"

struct state;

enum {
	CA_NODE_S = 90 * 24 * 3600,	/* of a node's certificate: docker's default */
	CA_NODE_MIN_S = 60,		/* docker's is an hour */
	CA_ROOT_S = 20 * 365 * 24 * 3600,	/* of the root, and the maximum for a node */
	CA_PAGE_S = 180 * 24 * 3600,	/* the web page gets a new certificate so often; it is valid
					 * for twice as long, which all browsers accept */
	CA_BEFORE_S = 3600,		/* certificates begin so much earlier: clocks of nodes
					 * differ */
};

#define CA_ROOT_NAME "swarm-ca"	/* docker's */

/* "swarm-manager": the unit of managers' certificates; workers have "swarm-worker". */
extern const char authority_manager_unit[];

/* A new join token for the swarm with that root; rng gives each token of one config its own secret.
 * ERR_INVALID: the root cannot be read. */
int authority_token(const struct manager_config *config, struct rng *rng, const char *root_cert,
		    char text[TOKEN_TEXT_LEN + 1]);
/* A new unlock key, drawn in the same way. */
void authority_unlock_key(const struct manager_config *config, struct rng *rng,
			  char text[UNLOCK_TEXT_LEN + 1]);
/* Compares in constant time. */
int authority_token_fits(const char *token, struct slice given);

/* The role that a node has now: a demoted manager stays a manager until Raft has removed it. The
 * node is told this role, and gets no certificate for another one. */
enum node_role authority_role(const struct node *node, int is_member);
/* The unit (OU) of a certificate for that role. */
const char *authority_unit(enum node_role role);

/* Begins a rotation to a new root, which issues from now on; replaces a rotation that is under way.
 * c->rotation is allocated in a. ERR_INVALID: the old root cannot be used. */
int authority_rotate(struct cluster *c, const struct manager_config *config, struct rng *rng,
		     int64_t now_s, struct arena *a);
/* Ends the rotation: its root becomes the swarm's, and both join tokens are new (in a), because a
 * token names its root. ERR_INVALID: the new root cannot be read. */
int authority_rotation_end(struct cluster *c, const struct manager_config *config, struct rng *rng,
			   struct arena *a);

/* The roots that a node should believe now, as PEM, in a or the cluster; NULL: the swarm has no
 * authority. */
const char *authority_trust(const struct cluster *c, struct arena *a);
/* The issuer and roots that every node should report now (struct tls_info); allocated as
 * authority_trust. ERR_INVALID: the authority cannot be read. */
int authority_wanted(const struct cluster *c, struct arena *a, struct tls_info *wanted);
/* Does the node report exactly these? */
int authority_has_changed(const struct tls_info *wanted, const struct node *n);
/* Does the node report another issuer? (It gets new roots without a new certificate, and a node
 * that has reported nothing yet need not renew.) */
int authority_must_renew(const struct tls_info *wanted, const struct node *n);
/* A node that has not changed over, so that the rotation must wait; as with docker this may be a
 * node that is down, which could not come back otherwise. NULL: the rotation may end. */
const struct node *authority_waits_for(const struct tls_info *wanted, const struct state *s);
/* The name and public key of a certificate, in the form in which Docker shows an issuer: DER in
 * base64, in a. ERR_INVALID: the certificate cannot be read. */
int authority_tell_issuer(struct slice der, struct arena *a, struct tls_info *info);

/* Returns when to renew a node's certificate, in Unix seconds: after half to four fifths of its
 * life. Its key decides the moment, so that nodes that joined together renew at different times. */
int64_t authority_renew_at(const struct x509_cert *cert);

/* Appends the public key of a certificate request (PEM) in base64. The request must be signed with
 * that key and name no subject. ERR_INVALID with msg. */
int authority_request_key(struct slice csr, struct buf *key, struct errmsg *msg);

/* Reads a node's earlier certificate (PEM), of any age. ERR_DENIED: this swarm has not issued it,
 * or the request is not signed with its key. */
int authority_recognise(const struct cluster *c, const char *pem, struct slice csr,
			struct x509_cert *cert);

/* A request for a certificate, and what to put into it. */
struct ca_request {
	struct slice csr;		/* PEM, with an empty subject */
	const char *node_id, *unit;
	uint64_t index;			/* log entry at which the node has this role */
	int64_t now_s;
};

/* Appends, as PEM, the node's certificate, the certificates that link it to a root, and the roots.
 * The cluster's CAConfig gives its lifetime. ERR_INVALID with msg: the request is malformed or
 * names a subject. ERR_CORRUPT: the authority cannot be used. */
int authority_certify(const struct cluster *c, const struct ca_request *what, struct rng *rng,
		      struct buf *pem, struct errmsg *msg);
/* Appends, as PEM, a certificate for this manager's web page, the links to the root, and the key;
 * the caller wipes pem. A restart gives the same certificate, so a browser's exception for it
 * lasts. It has no unit, and so no role in the swarm. ERR_CORRUPT with msg: as above. */
int authority_certify_page(const struct cluster *c, const struct manager_config *config,
			   int64_t now_s, struct buf *pem, struct errmsg *msg);
#endif
