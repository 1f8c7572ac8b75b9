/*
 * Locks and unlocks the data folder, and keeps its keys from other processes. See own_node.h
 * and daemon/store/datadir.h.
 *
 * The unlock key is only in memory. When the process restarts as another program, that program gets
 * it through a pipe, because other processes can read argv and environ.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/node/own_node.h"
#include "base/mem.h"
#include "io/entropy.h"
#include "io/log.h"

#define INHERITED_FD "SWARMBOX_UNLOCK_FD"

void daemon_hide(void)
{
	(void)prctl(PR_SET_DUMPABLE, 0);	/* these two calls cannot fail */
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
}

void daemon_allow_dumps(void)
{
	const struct rlimit any = { RLIM_INFINITY, RLIM_INFINITY };

	if (prctl(PR_SET_DUMPABLE, 1) < 0 || setrlimit(RLIMIT_CORE, &any) < 0)
		log_printf(LOG_ERROR, "core dumps cannot be allowed: %s", strerror(errno));
	else
		log_printf(LOG_WARNING, "core dumps are allowed: they hold this node's keys");
}

/* ---- the folder's key ---------------------------------------------------------------- */

static void keep_unlock_key(struct daemon_config *c, struct slice text)
{
	mem_wipe(c->unlock_key, sizeof(c->unlock_key));
	if (text.len)
		memcpy(c->unlock_key, text.data, text.len);
	c->node.unlock_key = text.len ? c->unlock_key : NULL;
}

static int seal_folder(struct own_node *n, struct slice text, struct errmsg *msg)
{
	struct seal_key key;
	int err;

	if (text.len == 0)
		return datadir_lock(&n->dir, NULL, msg);
	if (unlock_parse(text, &key) < 0)
		return errmsg_set(msg, ERR_INVALID, "the swarm's unlock key is malformed");
	err = datadir_lock(&n->dir, &key, msg);
	mem_wipe(&key, sizeof(key));
	return err;
}

int lock_create(struct own_node *n, struct errmsg *msg)
{
	struct slice text = slice_of(n->config->unlock_key);

	if (text.len == 0)
		return 0;
	n->config->node.unlock_key = text.data;
	/* Replace the key that was created with the folder, because it was stored unencrypted. */
	entropy_fill(n->dir.key.bytes, sizeof(n->dir.key.bytes));
	return seal_folder(n, text, msg);
}

void lock_seal(struct own_node *n, struct storage *storage, const struct effect_lock *x)
{
	struct errmsg msg = { { 0 } };

	if (seal_folder(n, x->unlock_key, &msg) < 0) {
		storage_failed(storage, &msg);
	} else {
		keep_unlock_key(n->config, x->unlock_key);
		log_printf(LOG_INFO, x->unlock_key.len ?
			   "autolock is on: after a restart this node needs the unlock "
			   "key" : "autolock is off");
	}
	if (x->unlock_key.len)
		mem_wipe((void *)(uintptr_t)x->unlock_key.data, x->unlock_key.len);
}

void lock_open(struct own_node *n)
{
	struct errmsg msg = { { 0 } };

	if (seal_folder(n, (struct slice){ NULL, 0 }, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);	/* the next start tries again */
	else
		keep_unlock_key(n->config, (struct slice){ NULL, 0 });
}

int lock_try(struct own_node *n, const struct seal_key *key, struct errmsg *msg)
{
	int err = datadir_unlock(&n->dir, key, msg);
	char text[UNLOCK_TEXT_LEN + 1];

	if (err < 0)
		return err;
	unlock_build(key, text);
	keep_unlock_key(n->config, slice_of(text));
	mem_wipe(text, sizeof(text));
	return 0;
}

/* ---- passing the key to the next program -------------------------------------------------- */

void lock_bequeath(struct own_node *n)
{
	const struct daemon_config *c = n->config;
	int fds[2];

	if (!c->unlock_key[0] || pipe(fds) < 0)
		return;
	/* The key fits into any pipe. */
	(void)!write(fds[1], c->unlock_key, UNLOCK_TEXT_LEN);
	close(fds[1]);
	daemon_bequeath(INHERITED_FD, fds[0]);
}

void lock_inherit(struct own_node *n)
{
	int fd = daemon_inherit(INHERITED_FD);
	char text[UNLOCK_TEXT_LEN];
	struct seal_key key;
	ssize_t size;

	if (fd < 0)
		return;
	size = read(fd, text, sizeof(text));
	close(fd);
	if (size == sizeof(text) && unlock_parse((struct slice){ text, sizeof(text) }, &key) == 0) {
		if (n->dir.locked)
			(void)lock_try(n, &key, NULL);
		mem_wipe(&key, sizeof(key));
	}
	mem_wipe(text, sizeof(text));
}
