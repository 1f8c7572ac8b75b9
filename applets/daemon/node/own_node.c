/* Opens the data folder, and keeps node.json and the certificate in it. See own_node.h. */
#include <poll.h>
#include <string.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/daemon_client.h"
#include "applets/daemon/host/engine_socket.h"
#include "applets/daemon/node/own_node.h"
#include "base/mem.h"
#include "io/entropy.h"

enum {
	LOCK_WAIT_MS = 2000,
	LOCK_RETRY_MS = 10,
	/* How long to wait for the previous daemon to release the data folder: if it was killed
	 * during a sync, it holds the folder until the disk has finished. */
	LOCK_MS = 5000,
};

int daemon_open_folder(struct datadir *dir, const char *path, struct errmsg *msg)
{
	int err = datadir_open(dir, path, msg);

	for (int i = 0; err == ERR_LOCKED && i < LOCK_WAIT_MS / LOCK_RETRY_MS; i++) {
		(void)poll(NULL, 0, LOCK_RETRY_MS);
		*msg = (struct errmsg){ { 0 } };
		err = datadir_open(dir, path, msg);
	}
	return err;
}

int own_node_open(struct own_node *n, struct errmsg *msg)
{
	struct daemon_config *c = n->config;
	int err = daemon_open_folder(&n->dir, c->data_dir, msg);

	/* A daemon that was just killed may still hold the lock. */
	for (int i = 0; i < LOCK_MS / 10; i++) {
		if (err != ERR_LOCKED || daemon_client_is_served(c->api_path))
			break;
		(void)poll(NULL, 0, 10);
		err = datadir_open(&n->dir, c->data_dir, msg);
	}
	if (err < 0)
		return err;
	if (c->create && node_file_exists(c->data_dir))
		return errmsg_set(msg, ERR_EXISTS,
				  "This node is already part of a swarm. Use "
				  "\"swarmbox leave\" to leave this swarm first.");
	return 0;
}

int own_node_load(struct own_node *n, struct errmsg *msg)
{
	struct daemon_config *c = n->config;
	int err = node_file_load(n->arena, c->data_dir, &c->node, &n->founder, msg);

	if (err < 0)
		return err;
	if (c->node.raft_id == 0)
		return errmsg_set(msg, ERR_INVALID,
				  "%s: restored from a backup: run 'swarmbox init "
				  "--force-new-cluster' to make this node the swarm's only "
				  "manager. If other managers still run, move the folder away and "
				  "join them instead",
				  c->data_dir);
	if (n->founder && c->node.begin == RAFT_JOIN)
		c->node.begin = RAFT_FOUND;
	return 0;
}

int own_node_load_identity(struct own_node *n, struct errmsg *msg)
{
	struct daemon_config *c = n->config;
	int err = identity_load(n->trust, &n->dir, msg);

	if (err == ERR_NOT_FOUND)
		return errmsg_set(msg, ERR_CORRUPT,
				  "%s/identity: missing, so this node has no "
				  "certificate: " DATADIR_REMEDY,
				  c->data_dir);
	if (err == 0 && strcmp(c->node.node_id, n->trust->cert.subject.common_name) != 0)
		return errmsg_set(msg, ERR_CORRUPT, "%s/identity: it belongs to another node",
				  c->data_dir);
	return err;
}

int own_node_save(struct own_node *n, struct errmsg *msg)
{
	return node_file_save(n->config->data_dir, &n->config->node, n->founder, msg);
}

int own_node_save_new(struct own_node *n, struct errmsg *msg)
{
	int err = identity_save(n->trust, &n->dir, msg);

	if (err == 0)
		err = engine_socket_save(n->config, &n->dir, msg);
	return err < 0 ? err : own_node_save(n, msg);
}

void own_node_take_keys(struct own_node *n)
{
	struct daemon_config *c = n->config;

	if (n->trust->root_key.len) {
		c->node.swarm_id =
			arena_str(n->arena, slice_of(n->trust->cert.subject.organisation));
		c->node.root_cert = arena_str(n->arena, n->trust->roots);
		c->node.root_key = arena_str(n->arena, n->trust->root_key);
	}
	entropy_fill(c->node.secrets.bytes, sizeof(c->node.secrets.bytes));
}

int own_node_save_founded(struct own_node *n, struct errmsg *msg)
{
	struct daemon_config *c = n->config;
	int err = n->founder ? node_file_save(c->data_dir, &c->node, 0, msg) : 0;

	n->founder = 0;
	if (err < 0 || n->trust->root_key.len == 0)
		return err;
	n->trust->root_key.len = 0;
	return identity_save(n->trust, &n->dir, msg);
}

static void show_identity(struct own_node *n)
{
	n->cert_ends_s = n->trust->cert.not_after_s;
	n->channels.identity = &n->trust->identity;
	n->channels.anchors = n->trust->anchors;
	n->channels.anchor_count = n->trust->anchor_count;
}

/* Frees old identities that no handshake can still be using. */
static void free_older(struct identity *t, uint64_t now_ms)
{
	struct identity **at = &t->older;

	while (*at && (*at)->until_ms > now_ms)
		at = &(*at)->older;
	for (struct identity *old = *at; old;) {
		struct identity *next = old->older;

		identity_done(old);
		mem_free(old);
		old = next;
	}
	*at = NULL;
}

int links_trust(struct own_node *n, struct identity *next, struct errmsg *msg)
{
	struct event look = { .kind = EVENT_TIMER };

	identity_inherit(next, n->trust);
	int err = identity_save(next, &n->dir, msg);

	if (err < 0) {
		identity_done(next);
		mem_free(next);
		return err;
	}
	n->trust->until_ms = loop_now_ms(n->loop) + 2 * CHANNEL_SHAKE_MS;
	next->older = n->trust;
	n->trust = next;
	n->tls_info = next->tls_info;
	free_older(next, loop_now_ms(n->loop));
	show_identity(n);
	daemon_deliver(n->queue, WORKER, &look); /* the worker reports the new certificate */
	return 0;
}

void own_node_begin_channels(struct own_node *n)
{
	n->channels = (struct channel_config){ .strangers = 1, .small = !n->is_manager };
	show_identity(n);
}

void own_node_done(struct own_node *n)
{
	if (n->trust)
		free_older(&(struct identity){ .older = n->trust }, UINT64_MAX);
	n->trust = NULL;
}
