/* Follows the host's addresses while the node runs. See network.h. */
#include <stdlib.h>
#include <unistd.h>
#include "applets/daemon/events/events.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/host/adverts.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/network/network.h"
#include "applets/daemon/node/own_node.h"
#include "io/log.h"
#include "io/sock.h"

enum {
	/* the delay between a change of the host's addresses and the check of the node's address */
	SETTLE_MS = 300,
};

void address_watch_restore_routes(const struct address_watch *a)
{
	adverts_restore(in_image_net_settings(), a->config->data_dir);
}

static void await_address(struct address_watch *a, const char *named)
{
	if (!address_is_missing(named)) {
		problems_clear(a->problems, PROBLEM_ADDRESS, named ? named : "");
	} else if (!problems_find(a->problems, PROBLEM_ADDRESS, named)) {
		log_printf(LOG_WARNING, "this host lacks the node's address (%s): waiting for it",
			   named);
		problems_set(a->problems, PROBLEM_ADDRESS, named, NULL);
	}
}

bool address_watch_follow(struct address_watch *a)
{
	struct daemon_config *c = a->config;
	struct errmsg msg = { { 0 } };
	static uint64_t first_ms;
	uint64_t now = loop_now_ms(a->loop), since = first_ms ? first_ms : (first_ms = now);
	char text[IP_TEXT_MAX];
	const char *awaited = address_awaited(&c->node, text);
	const char *former = c->node.advertise_addr;
	bool has_moved = address_follow(a->arena, &c->node, now - since >= ADDRESS_WAIT_MS);

	if (has_moved)
		log_printf(LOG_INFO, "this node's address is now %s", c->node.advertise_addr);
	if (has_moved && a->queue->began)
		(void)setenv(ADDRESS_FORMER_NAME, former, 1); /* to detect a cloned host */
	/* Save before the start only if the address has changed: a data folder that the recovery
	 * refuses must stay unchanged. */
	if ((((a->queue->began || has_moved) && address_settle(a->arena, &c->node)) || has_moved) &&
	    own_node_save(a->node, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	if (has_moved || (awaited == text && c->node.advertise_named))
		problems_clear(a->problems, PROBLEM_ADDRESS, awaited);
	await_address(a, address_awaited(&c->node, text));
	await_address(a, c->node.data_path_named);
	return has_moved;
}

/* Restarts the node if its address has changed, because every connection used the old one. */
static void on_addresses_timer(struct loop_timer *t)
{
	struct address_watch *a = t->context;

	address_watch_restore_routes(a);
	if (address_watch_follow(a))
		daemon_restart(a->process);
	else /* poll: a wait may expire, or a route may appear, without a notification */
		loop_timer_set(a->loop, t, loop_now_ms(a->loop) + ADDRESS_WAIT_MS / 10);
}

/* Waits until the changes are complete: the old address is removed before the new one is added. */
static void on_addresses(struct loop_watch *w, uint32_t events)
{
	struct address_watch *a = w->context;

	(void)events;
	sock_drain(w->fd);
	loop_timer_set(a->loop, &a->addresses_timer, loop_now_ms(a->loop) + SETTLE_MS);
}

void address_watch_start(struct address_watch *a)
{
	int fd = sock_address_changes();

	a->addresses = (struct loop_watch){ .call = on_addresses, .context = a };
	a->addresses_timer = (struct loop_timer){ .call = on_addresses_timer, .context = a };
	/* Check once at the start, because the node's address may have appeared since the daemon
	 * started. */
	loop_timer_set(a->loop, &a->addresses_timer, loop_now_ms(a->loop) + SETTLE_MS);
	if (fd >= 0 && loop_watch(a->loop, &a->addresses, fd, EPOLLIN) == 0)
		return;
	log_printf(LOG_WARNING, "cannot watch this host's addresses: changes take effect after a "
				"restart");
	if (fd >= 0)
		close(fd);
}

void address_watch_stop(struct address_watch *a)
{
	if (a->addresses.events)
		loop_close(a->loop, &a->addresses);
	loop_timer_clear(a->loop, &a->addresses_timer);
}
