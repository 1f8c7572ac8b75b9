/* Implements new_swarm.h. */
#include "applets/manager/new_swarm.h"
#include "applets/manager/authority.h"
#include "applets/manager/init_options.h"
#include "applets/manager/manager.h"
#include "applets/manager/network/allocate.h"
#include "base/timefmt.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/initial_labels.h"
#include "applets/lib/model/settings.h"

/* Creates the network for published ports. Only once in a swarm's life: a user who removes it wants
 * another one, or none. */
static void write_ingress(const struct state *s, const struct cluster *c, struct rng *rng,
			  struct arena *arena, struct txn *txn)
{
	struct network n = { .spec = { .name = "ingress", .driver = "overlay", .ingress = 1 } };
	char id[ID_LEN + 1];

	if (allocate_subnet(s, c, arena, &n.spec, NULL) < 0)
		return; /* the pool is too small for a subnet */
	id_new(rng, id);
	n.meta.id = id;
	n.is_made_for_tunnel = encryption_is_on(c);
	txn_put(txn, OBJECT_NETWORK, &n);
}

/* Offices and VPNs use the beginning of Docker's pool, and a network hides their clients. */
static struct strings choose_default_pools(const struct manager_config *config, struct arena *a)
{
	const struct strings first = strings_with(
		a, &(struct strings){ 0 }, config->default_pool ? config->default_pool : RARE_POOL);

	return config->default_pool ? first : strings_with(a, &first, "10.0.0.0/8");
}

void new_swarm_write(const struct manager_config *config, const struct state *s, struct rng *rng,
		     struct arena *arena, struct txn *txn)
{
	struct cluster c = { .subnet_size = 24,
			     .spec = {
				     /* docker's defaults */
				     .name = "default",
				     .orchestration.task_history_retention_limit = 5,
				     .raft = RAFT_SETTINGS_DEFAULT,
				     .dispatcher.heartbeat_period = 5 * SECOND_NS,
				     .ca.node_cert_expiry = CA_NODE_S * SECOND_NS,
				     .encryption.auto_lock_managers = config->unlock_key != NULL,
			     } };
	char id[ID_LEN + 1], worker[TOKEN_TEXT_LEN + 1], manager[TOKEN_TEXT_LEN + 1];

	id_new(rng, id);
	c.meta.id = config->swarm_id ? config->swarm_id : id;
	c.default_addr_pool = choose_default_pools(config, arena);
	if (config->wishes)
		init_options_take(&c, config->wishes, arena);
	c.level = cluster_holds_level(&c.spec) ? LEVEL_OLDEST : manager_level(config);
	c.spec.labels = initial_labels_add(arena, c.spec.labels);
	/* The client may have sent the label without a choice. */
	if (settings_of_swarm(&c.spec).encryption == ENCRYPTION_UNDECIDED)
		c.spec.labels = labels_with(arena, &c.spec.labels, ENCRYPTION_LABEL, "true");
	if (config->root_cert && authority_token(config, rng, config->root_cert, worker) == 0 &&
	    authority_token(config, rng, config->root_cert, manager) == 0) {
		c.root_cert = config->root_cert;
		c.root_key = config->root_key;
		c.worker_token = worker;
		c.manager_token = manager;
	}
	c.unlock_key = config->unlock_key;
	txn_put(txn, OBJECT_CLUSTER, &c);
	write_ingress(s, &c, rng, arena, txn);
}
