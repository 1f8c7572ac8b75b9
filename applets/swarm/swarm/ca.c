/*
 * `swarm ca`: shows or replaces the swarm's root certificate. The replacement is complete when
 * every node has a certificate from the new root, so an unreachable node delays it; the user can
 * stop waiting. Like docker, the command waits until all nodes trust only the new root.
 */
#include <stdio.h>
#include <string.h>

#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/swarm/private.h"
#include "crypt/token.h"
#include "crypt/x509.h"

enum {
	STILL_MS = 3000,	/* without progress for so long: say which nodes are missing */
	NAMES_MAX = 3,		/* names shown of nodes that are not ready */
};

struct rotation {
	int busy;
	size_t nodes, certs, roots;	/* number of nodes; of those with the right certificate; of
					 * those with the right root */
	size_t away;			/* number of nodes that lack one of them */
	char names[ERRMSG_MAX];		/* names of some of these */
};

struct wait {
	struct cli *cli;
	struct rotation last;
	uint64_t answered_ms, moved_ms;	/* the last answer, and the last progress */
	int named;			/* the missing nodes were named since then */
	int shown;			/* the terminal shows a status line */
	int told;			/* the new root's digest was printed */
};

static int is_quiet(const struct cli *cli)
{
	return ((const struct ca_options *)cli->options)->quiet == OPTION_YES;
}

static struct slice tls_text(const struct json *object, const char *key)
{
	return json_string(json_get(json_get(object, "TLSInfo"), key));
}

static int has_same_tls(const struct json *swarm, const char *key, const char *of_node)
{
	return slice_equal(tls_text(swarm, key), slice_of(of_node));
}

static void add_name(struct rotation *r, const struct node *n)
{
	size_t len = strlen(r->names);
	int ready = n->status.state == NODE_READY;

	if (r->away < NAMES_MAX)
		snprintf(r->names + len, sizeof(r->names) - len, "%s%s%s%s%s",
			 r->away ? ", " : "", n->description.hostname, ready ? "" : " (",
			 ready ? "" : node_state_names[n->status.state], ready ? "" : ")");
	r->away++;
}

static void count_rotated(const struct json *swarm, const struct objects *nodes, struct rotation *r)
{
	*r = (struct rotation){ .nodes = nodes->count };
	r->busy = json_is_true(json_get(swarm, "RootRotationInProgress"));
	OBJECTS_EACH(node, n, nodes) {
		const struct tls_info *t = &n->description.tls_info;
		int cert = has_same_tls(swarm, "CertIssuerPublicKey", t->cert_issuer_public_key) &&
			   has_same_tls(swarm, "CertIssuerSubject", t->cert_issuer_subject);
		/* Until the rotation ends, the API reports the old root. */
		int root = !r->busy && has_same_tls(swarm, "TrustRoot", t->trust_root);

		r->certs += (size_t)cert;
		r->roots += (size_t)root;
		if (!cert || (!r->busy && !root))
			add_name(r, n);
	}
}

static int print_root(struct cli *cli, const struct json *swarm)
{
	struct slice root = slice_trim(tls_text(swarm, "TrustRoot"));

	if (!root.len)
		return cli_fail(cli, "the manager's answer has no root certificate");
	cli_printf(cli, CLI_OUT, "%.*s\n", SLICE_ARGS(root));
	return 0;
}

static void end_rotation_line(struct wait *w)
{
	if (w->shown && w->cli->err_is_tty)
		cli_printf(w->cli, CLI_ERR, "\n");
	w->shown = 0;
}

/* Prints the digest of the root, like docker. */
static void tell_digest(struct wait *w, const struct json *swarm)
{
	uint8_t digest[TOKEN_DIGEST_LEN];
	char text[2 * TOKEN_DIGEST_LEN + 1];
	struct slice pem = tls_text(swarm, "TrustRoot");
	struct buf der;

	w->told = 1;
	buf_init(&der, X509_DER_MAX);
	if (pem_next(&pem, "CERTIFICATE", &der) == 0) {
		token_digest(buf_slice(&der), digest);
		for (int i = 0; i < TOKEN_DIGEST_LEN; i++)
			snprintf(text + 2 * i, 3, "%02x", digest[i]);
		end_rotation_line(w);
		cli_printf(w->cli, CLI_ERR, "desired root digest: sha256:%s\n", text);
	}
	buf_done(&der);
}

static void name_missing(struct wait *w, const struct rotation *r)
{
	if (w->named || !r->away || w->answered_ms - w->moved_ms < STILL_MS)
		return;
	w->named = 1;
	cli_printf(w->cli, CLI_ERR, "%swaiting for %s%s: a node that is down must return, or be "
		   "removed with 'swarmbox node rm'\n", w->cli->err_is_tty ? "\n" : "", r->names,
		   r->away > NAMES_MAX ? " and others" : "");
}

static void show_rotation(struct wait *w, const struct rotation *r)
{
	const struct rotation *l = &w->last;

	if (w->shown && r->nodes == l->nodes && r->certs == l->certs && r->roots == l->roots) {
		name_missing(w, r);
		return;
	}
	w->moved_ms = w->answered_ms;
	w->named = 0;
	cli_printf(w->cli, CLI_ERR | CLI_RAW, "%srotated TLS certificates: %zu/%zu nodes, rotated "
		   "CA certificates: %zu/%zu nodes%s", w->cli->err_is_tty && w->shown ? "\r" : "",
		   r->certs, r->nodes, r->roots, r->nodes, w->cli->err_is_tty ? "\033[K" : "\n");
	w->shown = 1;
}

static int look_at_rotation(void *context, struct arena *a, struct errmsg *msg)
{
	struct wait *w = context;
	const struct json *swarm;
	struct objects nodes;
	struct rotation now;
	int err = cli_get(w->cli, a, CLI_SWARM, &swarm, msg);

	if (err == 0)
		err = objects_list(w->cli, a, "/nodes", &node_table, &nodes, msg);
	if (err < 0)
		return err;
	w->answered_ms = w->cli->now_ms(w->cli);
	count_rotated(swarm, &nodes, &now);
	if (!is_quiet(w->cli)) {
		if (!now.busy && !w->told)
			tell_digest(w, swarm);
		show_rotation(w, &now);
	}
	w->last = now;
	return !now.busy && now.away == 0;
}

/* Returns 1 after Ctrl-C; 0 when the rotation is complete; or an error of cli_call. The managers'
 * certificates change as well, so a manager may not answer for a moment. */
static int wait_for_rotation(struct cli *cli, struct errmsg *msg)
{
	struct wait w = { .cli = cli };
	const struct waiting_loop loop = { cli, look_at_rotation, &w, .outlasts_elections = 1 };
	const int result = waiting_run(&loop, msg);

	end_rotation_line(&w);
	if (result == 0)
		cli_printf(cli, CLI_ERR, "The rotation continues in the background%s%s%s.\n",
			   w.last.away ? ": it waits for " : "", w.last.names,
			   w.last.away > NAMES_MAX ? " and others" : "");
	return result < 0 ? result : !result;
}

static int rotate_swarm_root(struct cli *cli)
{
	const struct ca_options *o = cli->options;
	const struct swarm_edit edits[] = {
		{ "CAConfig", "ForceRotate", EDIT_ADD, 1, NULL },
		{ o->cert_expiry.given ? "CAConfig" : NULL, "NodeCertExpiry", EDIT_SET,
		  o->cert_expiry.value, NULL },
		{ .section = NULL },
	};
	struct errmsg msg = { "" };
	const struct json *swarm;
	int err = swarm_change(cli, edits, ROTATE_NONE, NULL, &msg);

	if (err == 0 && o->detach == OPTION_YES)
		return 0;
	if (err == 0)
		err = wait_for_rotation(cli, &msg);
	if (err > 0)
		return 0;
	if (err == 0)
		err = cli_get(cli, cli->arena, CLI_SWARM, &swarm, &msg);
	return err < 0 ? cli_failed(cli, &msg) : print_root(cli, swarm);
}

int swarm_run_ca(struct cli *cli)
{
	const struct ca_options *o = cli->options;
	struct errmsg msg = { "" };
	const struct json *swarm;

	if (o->rotate == OPTION_YES)
		return rotate_swarm_root(cli);
	if (o->cert_expiry.given)
		return cli_usage(cli, "--cert-expiry needs --rotate. To change only the lifetime, "
			"run 'swarmbox swarm update --cert-expiry'");
	if (cli_get(cli, cli->arena, CLI_SWARM, &swarm, &msg) < 0)
		return cli_failed(cli, &msg);
	return print_root(cli, swarm);
}

const struct option swarm_ca_options[] = {
	{ "cert-expiry", 0, OPTION_DURATION, NULL, NULL, "Lifetime of nodes' certificates",
	  offsetof(struct ca_options, cert_expiry), NULL },
	{ "detach", 'd', OPTION_FLAG, NULL, NULL,
	  "Do not wait until all nodes have new certificates",
	  offsetof(struct ca_options, detach), NULL },
	{ "quiet", 'q', OPTION_FLAG, NULL, NULL, "Do not show progress",
	  offsetof(struct ca_options, quiet), NULL },
	{ "rotate", 0, OPTION_FLAG, NULL, NULL, "Replace the root and all nodes' certificates",
	  offsetof(struct ca_options, rotate), NULL },
	{ .name = NULL },
};
