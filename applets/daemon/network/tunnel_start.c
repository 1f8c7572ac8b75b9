/*
 * Starts and stops the tunnel's process, and gives it the node's private key. Implements that part
 * of network.h.
 *
 * The key is derived from the data folder's key and the node's id. So no file has it, and it is the
 * same after a crash, an upgrade and a boot: the other nodes know it without a manager. It is not
 * rotated, because a node that missed the new key would be cut off. The keys that encrypt packets
 * come from WireGuard's handshakes, and last for minutes.
 */
#include <stdio.h>
#include <unistd.h>
#include "applets/daemon/host/capture.h"
#include "applets/daemon/host/config.h"
#include "applets/daemon/network/network.h"
#include "applets/daemon/processes/processes.h"
#include "applets/daemon/working/working.h"
#include "applets/store/datadir.h"
#include "base/mem.h"
#include "io/helper.h"
#include "io/log.h"
#include "io/spawn.h"

/* Returns a file in memory that has the key, or -1. */
static int open_private_key(const struct daemon_network *n)
{
	static const uint8_t no_salt[SEAL_SALT_LEN];
	char purpose[sizeof("swarmbox tunnel ") + ID_LEN];
	struct seal_key key;
	int fd = capture_open();

	(void)snprintf(purpose, sizeof(purpose), "swarmbox tunnel %s", n->config->node.node_id);
	seal_derive(&n->working->dir->key, no_salt, purpose, &key);
	if (fd >= 0 && write(fd, key.bytes, sizeof(key.bytes)) != (ssize_t)sizeof(key.bytes)) {
		close(fd);
		fd = -1;
	}
	mem_wipe(&key, sizeof(key));
	return fd;
}

static void prepare_private_key(struct daemon_network *n)
{
	static const char *argv[] = { "swarmbox", "tunnel", "--netmap", NULL, "--key-stdin", NULL };
	struct helper_process *p = &n->helpers->tunnel;

	if (p->argv)
		return;
	p->input = open_private_key(n);
	if (p->input < 0) {
		log_printf(LOG_WARNING, "no file in memory for the tunnel's key: each new process "
					"makes its own, which only a manager can distribute");
		return;
	}
	argv[3] = p->netmap;
	p->argv = argv;
	p->output = SPAWN_OURS;
}

/* The file of the public key exists while the node needs a tunnel. */
static void name_public_key(const struct helper_process *p, char path[HELPER_PATH_MAX])
{
	helper_own_path(p->netmap, p->applet, p->status_suffix, path);
}

void network_resume_tunnel(struct daemon_network *n)
{
	struct helper_process *p = &n->helpers->tunnel;
	char path[HELPER_PATH_MAX];

	prepare_private_key(n);
	/* The process of another version stays until a manager answers: its key may differ. */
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
		prepare_private_key(n);
		helper_process_start(p);
		return;
	}
	helper_process_stop(p);
	name_public_key(p, path);
	(void)unlink(path); /* it may not exist */
}
