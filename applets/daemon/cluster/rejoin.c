/* `join` on a node of the same swarm: gets a certificate for the node's own key, and the managers'
 * addresses. See cluster.h. Nothing is stored before the managers have agreed. */
#include <string.h>
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/managing/managing.h"
#include "base/mem.h"
#include "io/log.h"

static int keep_repaired(struct repair *r, struct errmsg *msg)
{
	struct own_node *n = r->links->node;
	struct manager_config *node = &n->config->node;
	struct identity *next = mem_new(sizeof(*next));
	int err = join_finish(r->joining, next, msg);

	if (err < 0) {
		mem_free(next);
		return err;
	}
	err = links_trust(n, next, msg);
	if (err < 0)
		return err;
	/* Restart the daemon, except on a manager whose role and addresses stay the same. Such a
	 * manager should keep its connections, because its Raft log may lack the other managers'
	 * new addresses. */
	if (!n->is_manager || !identity_is_manager(n->trust) ||
	    strcmp(node->advertise_addr, r->wanted.advertise_addr) != 0 ||
	    strcmp(node->listen_addr, r->wanted.listen_addr) != 0)
		daemon_restart(r->process);
	node->contacts = r->wanted.contacts;
	node->listen_addr = r->wanted.listen_addr;
	node->advertise_addr = r->wanted.advertise_addr;
	node->advertise_named = r->wanted.advertise_named;
	node->advertise_fixed = r->wanted.advertise_fixed;
	node->is_clone = 0;
	node->error = NULL;
	log_printf(LOG_INFO, "this node has joined its swarm again");
	return own_node_save(n, msg);
}

static void on_repair_answer(void *context)
{
	struct repair *r = context;
	struct errmsg msg = { "" };
	int err = keep_repaired(r, &msg);

	r->joining = NULL;
	if (err < 0)
		daemon_refuse(r->links->server, r->request, err == ERR_DENIED ? 400 : 500,
			      msg.text);
	else
		api_server_reply(r->links->server, r->request,
				 &(struct http_reply){ .status = 200 });
}

/* Starts to request a new certificate from the managers. Returns ERR_EXISTS if the join token
 * belongs to another swarm. */
static int begin_repair(struct repair *r, const struct swarm_entry *e, struct errmsg *msg)
{
	struct own_node *n = r->links->node;
	struct manager_config *wanted = &r->wanted;

	if (!identity_knows_token(n->trust, e->join_token))
		return errmsg_set(
			msg, ERR_EXISTS,
			"%s To repair it instead, check the token: it is not of this swarm.",
			API_IN_A_SWARM);
	*wanted = n->config->node;
	int err = address_of_managers(n->arena, &e->remote_addrs, &wanted->contacts, msg);

	if (err == 0 && slice_of(e->listen_addr).len && strcmp(e->listen_addr, ADDRESS_UNSAID) != 0)
		err = address_full(n->arena, "--listen-addr", e->listen_addr, NULL,
				   &wanted->listen_addr, msg);
	if (err == 0 && slice_of(e->advertise_addr).len)
		err = address_advertise(n->arena, e->advertise_addr, NULL, wanted, msg);
	if (err < 0)
		return err;
	/* If all managers have new addresses, they cannot elect a leader until they are
	 * connected. */
	for (uint32_t i = 0; n->is_manager && i < wanted->contacts.count; i++)
		manager_links_dial(&r->links->peers->links, slice_of(wanted->contacts.items[i]));
	return join_begin(n, &(struct join_wish){ e->join_token, wanted, on_repair_answer, r },
			  &r->joining, msg);
}

void rejoin_request(struct repair *r, const struct effect_reply *x)
{
	struct errmsg msg = { "this node is already joining its swarm" };
	struct swarm_entry e = { 0 };
	struct arena a;
	int err = ERR_EXISTS;

	arena_init(&a);
	if (!r->joining)
		err = model_parse(&a, &swarm_entry_table, MODEL_API, x->body, &e, &msg);
	if (err == 0)
		err = begin_repair(r, &e, &msg);
	if (err < 0)
		daemon_refuse(r->links->server, x->to.id, err == ERR_EXISTS ? 503 : 400, msg.text);
	else
		r->request = x->to.id;
	if (e.join_token)
		mem_wipe((char *)(uintptr_t)e.join_token, strlen(e.join_token));
	arena_done(&a);
}
