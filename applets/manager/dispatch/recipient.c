/* Implements recipient.h: a node's role and certificate, and the sending of an order. */
#include "applets/manager/dispatch/recipient.h"
#include "applets/manager/authority.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/lib/model/settings.h"

/* The largest message that an agent accepts: SESSION_TASKS_MAX tasks of some KiB, networks, records
 * of the netmap. */
enum { ORDER_TEXT_MAX = JSON_TEXT_MAX };

void recipient_send(const struct recipient *s, const struct session_order *order,
		    struct effects *fx)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, ORDER_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, &session_order_table, MODEL_STORE, order);
	if (text.failed)
		effects_log(fx, LOG_ERROR, "node %s: its tasks do not fit into one message",
			    s->node_id);
	else
		effects_send(fx, s->session, buf_slice(&text));
	buf_done(&text);
}

int recipient_follows(const struct state *state)
{
	return state_cluster(state) &&
	       settings_of_swarm(&state_cluster(state)->spec).follows_manager;
}

int recipient_tell_role(struct assignments *d, struct recipient *s, const struct state *state,
			struct effects *fx)
{
	const struct node *node = state_node(state, s->node_id);
	const struct cluster *cluster = state_cluster(state);
	struct session_node told = { .managers = d->managers, .manager_ids = d->manager_ids };
	struct tls_info wanted;
	int member = strings_have(&d->manager_ids, s->node_id);

	if (!s->node_due)
		return 0;
	s->node_due = 0;
	if (((!node && !member) || s->doubt != DOUBT_NONE) && s->doubt != DOUBT_ENDED) {
		s->doubt = s->doubt == DOUBT_ASKED ? DOUBT_ASKED : DOUBT_NEW;
		d->doubts |= s->doubt == DOUBT_NEW;
		s->node_due = 1;
		return 1;
	}
	s->doubt = DOUBT_NONE;
	if (!node && !member) {
		effects_add(fx, EFFECT_SESSION_DROP)->session_drop =
			(struct effect_session_drop){ s->session, SESSION_REMOVED };
		return -1;
	}
	if (!node || !cluster || !cluster->root_cert)
		return 0; /* not written yet: a later change triggers this again */
	told.wants_mounts = 1; /* by its lack, a worker knows a swarm that is too old */
	told.prunes_images = settings_of_swarm(&cluster->spec).prunes_images;
	if (settings_heartbeat_ms(cluster, node) != HEARTBEAT_USUAL_MS)
		told.heartbeat_ms = settings_heartbeat_ms(cluster, node);
	told.is_autonomous = node_stores_assignments(node, &cluster->spec, d->manager_ids.count);
	told.limits_logs = settings_of_swarm(&cluster->spec).limits_logs;
	told.follows_manager = recipient_follows(state);
	told.role = (int)authority_role(node, member);
	told.trust = authority_trust(cluster, &fx->arena);
	told.renew = authority_wanted(cluster, &fx->arena, &wanted) == 0 &&
		     authority_must_renew(&wanted, node);
	recipient_send(s,
		       &(struct session_order){
			       .node = &told,
			       .keyring = netmap_keyring(&d->netmap, state, node, &fx->arena) },
		       fx);
	return 0;
}
