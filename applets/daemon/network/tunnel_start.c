/*
 * Starts and stops the process of the encrypted tunnel, and gives it the node's private key.
 * Implements that part of network.h.
 *
 * The key is derived from a seed in the node's identity, and from the node's id. So it is the same
 * after a crash, an upgrade and a boot, and the other nodes need no manager to learn it again. It
 * changes only with the swarm's root certificate. The process also gets the former key, which it
 * uses until the managers have distributed the new one. The keys for packets come from handshakes,
 * and last for minutes.
 */
#include <string.h>
#include <unistd.h>
#include "applets/daemon/host/child_output.h"
#include "applets/daemon/network/network.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/processes/processes.h"
#include "base/mem.h"
#include "codec/base64.h"
#include "crypt/noise.h"
#include "applets/lib/io/helper.h"
#include "io/log.h"
#include "io/spawn.h"

/* Derives the key from the seed and the node's id. The id is needed because a cloned host that has
 * become another node has the same seed. */
static void derive_private_key(const struct daemon_network *n, const struct seal_key *seed,
			       struct noise_key *out)
{
	static const uint8_t no_salt[SEAL_SALT_LEN];
	struct seal_key key;

	seal_derive(seed, no_salt, n->config->node.node_id, &key);
	memcpy(out->bytes, key.bytes, sizeof(out->bytes));
	mem_wipe(&key, sizeof(key));
}

/* Writes the current and the former key to a file in memory, the input of future tunnel
 * processes. */
static void prepare_private_keys(struct daemon_network *n)
{
	static const char *argv[] = { "swarmbox", "tunnel", "--netmap", NULL, "--key-stdin", NULL };
	struct helper_process *p = &n->helpers->tunnel;
	struct noise_key keys[2];

	derive_private_key(n, &n->node->trust->tunnel_seed, &keys[0]);
	derive_private_key(n, &n->node->trust->former_tunnel_seed, &keys[1]);
	if (p->argv)
		close(p->input);
	argv[3] = p->netmap;
	p->argv = argv;
	p->output = SPAWN_OURS;
	p->input = child_output_open();
	if (p->input < 0 || write(p->input, keys, sizeof(keys)) != (ssize_t)sizeof(keys)) {
		log_printf(LOG_WARNING, "no file in memory for the tunnel's key: each new process "
					"makes its own, which only a manager can distribute");
		close(p->input);
		p->argv = NULL;
	}
	mem_wipe(keys, sizeof(keys));
}

static bool has_published_own_key(const struct daemon_network *n)
{
	struct noise_identity own;
	struct noise_key secret;
	struct buf text;

	derive_private_key(n, &n->node->trust->tunnel_seed, &secret);
	noise_identity(&own, &secret);
	buf_init(&text, sizeof(n->tunnel_key));
	base64_encode((struct slice){ (const char *)own.open.bytes, NOISE_KEY_LEN }, &text);
	const bool is_own = slice_has_prefix(slice_of(n->tunnel_key), buf_str(&text));

	buf_done(&text);
	mem_wipe(&own, sizeof(own));
	mem_wipe(&secret, sizeof(secret));
	return is_own;
}

void network_follow_tunnel_key(struct daemon_network *n)
{
	prepare_private_keys(n);
	if (!has_published_own_key(n))
		helper_process_replace(&n->helpers->tunnel);
}

/* Writes the path of the file with the tunnel's public key. That file exists while the node needs a
 * tunnel. */
static void name_public_key(const struct helper_process *p, char path[HELPER_PATH_MAX])
{
	helper_own_path(p->netmap, p->applet, p->status_suffix, path);
}

void network_resume_tunnel(struct daemon_network *n)
{
	struct helper_process *p = &n->helpers->tunnel;
	char path[HELPER_PATH_MAX];

	network_follow_tunnel_key(n);
	/* Keep a tunnel process that another swarmbox version has started until a manager answers,
	 * because its key may differ from ours. */
	if (helper_process_find(n->config->run_dir, p->applet))
		return;
	name_public_key(p, path);
	if (access(path, F_OK) == 0 && access(p->netmap, F_OK) == 0)
		helper_process_start(p);
}

void network_tunnel(struct daemon_network *n, int is_needed)
{
	struct helper_process *p = &n->helpers->tunnel;
	char path[HELPER_PATH_MAX];

	if (is_needed) {
		prepare_private_keys(n);
		helper_process_start(p);
		return;
	}
	helper_process_stop(p);
	name_public_key(p, path);
	(void)unlink(path); /* it may not exist */
}
