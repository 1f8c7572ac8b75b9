/*
 * Membership of managers in Raft's configuration. Implements the membership part of private.h.
 *
 * The leader makes one change at a time (Raft thesis, 4.1). A new manager first becomes a learner.
 * When it has caught up, the leader removes older members of the same node, whose log was lost with
 * their disk, and then gives the learner a vote. So a node that comes back with an empty or damaged
 * disk is a new member with a new raft id, and cannot break promises of the old one.
 */
#include <stdio.h>
#include <string.h>
#include "applets/manager/private.h"

enum {
	ASK_MS = 300,	/* first pause between two requests to join or to leave; doubled after each,
			 * up to: */
	ASK_MAX_MS = 10000,
	OUT_ASK_MS = 50,	/* the same while leaving, when our log no longer names us */
	AWAY_MS = 10000,	/* until a disconnected learner is removed */
	ALONE_MS = 5000,	/* without a leader, until we ask whether we are still a manager;
				 * doubled each time, up to: */
	ALONE_MAX_MS = 80000,
};

/* Returns the first or second word of an about text. */
static struct slice about_word(const char *about, int second)
{
	struct slice rest = slice_of(about), first = slice_cut(&rest, ' ');

	return second ? rest : first;
}

/* Returns an older member of the same node, from before it lost its log; 0 = none. */
static uint64_t older_self(const struct raft_config *c, const struct raft_member *member)
{
	struct slice node = about_word(member->about, 0);

	for (uint32_t i = 0; i < c->count; i++) {
		const struct raft_member *o = &c->members[i];

		if (o->id != member->id && slice_equal(about_word(o->about, 0), node))
			return o->id;
	}
	return 0;
}

/* Returns 1 if the state says that the node is a manager. Without a certificate authority (in
 * tests) nodes do not enrol, and a state without our own node may lack others, too: then unknown
 * nodes count as managers. */
static int is_manager_now(const struct manager *m, const char *node_id)
{
	const struct cluster *cluster = state_cluster(&m->state);
	const struct node *node = state_node(&m->state, node_id);

	if (node)
		return node->spec.role == ROLE_MANAGER;
	return !cluster || !cluster->root_cert || !state_node(&m->state, m->config->node_id);
}

static int is_demoted(struct step *s, const char *about)
{
	return !is_manager_now(s->m, arena_str(&s->m->scratch, about_word(about, 0)));
}

void membership_init(struct manager *m)
{
	snprintf(m->members.about, RAFT_ABOUT_MAX, "%s %s", m->config->node_id,
		 m->config->advertise_addr);
}

/* ---- connections ---------------------------------------------------------------- */

int membership_is_up(const struct manager *m, uint64_t peer)
{
	return membership_peer(m, peer) != NULL;
}

/*
 * Uses the newer of two sources: the state, or the peer's certificate, which says what role the
 * state gave the node at one log entry. A follower that has not applied that entry trusts the
 * certificate; otherwise a follower that was disconnected could never accept messages from a leader
 * that became a manager meanwhile. A leader has applied every entry that matters.
 */
static enum standing standing_of(const struct manager *m, uint64_t raft_id, const char *node_id,
				 uint64_t certified)
{
	const struct raft_member *member = raft_member(&m->raft, raft_id);
	int is_manager = is_manager_now(m, node_id);

	if (member && !slice_is(about_word(member->about, 0), node_id))
		return STANDING_NONE;	/* the raft id belongs to another node */
	if (member && is_manager)
		return STANDING_MANAGER;
	if (member || is_manager || (!m->lead && certified > m->state.applied))
		return STANDING_PEER;
	return STANDING_NONE;
}

enum standing membership_standing(const struct manager *m, uint64_t peer)
{
	const struct peer_up *p = membership_peer(m, peer);

	return p ? standing_of(m, peer, p->node_id, p->certified) : STANDING_NONE;
}

int membership_hears(struct step *s, const struct peer_message *message)
{
	enum standing is = membership_standing(s->m, s->ev->peer_message.id);
	struct peer_message again = { .kind = PEER_REPLY, .id = message->id };

	outdated_heard(s, message->kind);
	if (is >= peer_message_needs(message->kind))
		return 1;
	/* A new leader may not have applied the entry yet that makes the sender a manager: let it
	 * retry. */
	if (is == STANDING_PEER && (message->kind == PEER_REQUEST || message->kind == PEER_READ))
		step_send(s, s->ev->peer_message.id, &again);
	return 0;
}

int manager_welcomes(const struct manager *m, uint64_t raft_id, const char *node_id,
		     uint64_t certified)
{
	return standing_of(m, raft_id, node_id, certified) > STANDING_NONE ||
	       outdated_listens(m, node_id);
}

static void tell_left(struct step *s, uint64_t raft_id)
{
	step_send(s, raft_id, &(struct peer_message){ .kind = PEER_LEFT, .id = raft_id });
}

/* Tells removed managers the reason before it closes their connections. */
void membership_purge(struct step *s)
{
	struct manager *m = s->m;
	struct membership *v = &m->members;

	if (!v->purge_due || m->raft.config_index > m->raft.commit)
		return;
	v->purge_due = 0;
	for (uint32_t i = 0; i < v->up_count; i++) {
		uint64_t peer = v->up[i].id;

		if (v->up[i].awaited || membership_standing(m, peer) > STANDING_NONE)
			continue;
		if (m->lead && !raft_member(&m->raft, peer))
			tell_left(s, peer);
		effects_add(s->fx, EFFECT_PEER_DROP)->peer_drop.id = peer;
	}
}

static void ask_peer(struct step *s, uint64_t peer, enum peer_kind kind)
{
	struct peer_message message = { .kind = kind, .id = s->m->raft.id,
					.body = slice_of(s->m->members.about) };

	step_send(s, peer, &message);
}

void membership_up(struct step *s, uint64_t peer)
{
	struct membership *v = &s->m->members;
	struct peer_up *p = membership_peer(s->m, peer);

	if (!p && v->up_count == PEERS_MAX)
		return;
	p = p ? p : &v->up[v->up_count++];
	*p = (struct peer_up){ .id = peer, .certified = s->ev->peer_up.certified };
	snprintf(p->node_id, sizeof(p->node_id), "%.*s", SLICE_ARGS(s->ev->peer_up.node_id));
	p->awaited = outdated_listens(s->m, p->node_id);
	v->purge_due = 1;	/* its role may have changed since the handshake */
	outdated_tell(s, peer);
	levels_tell(s, peer);
	if (v->ask_ms && !s->m->leaving.deadline_ms)
		ask_peer(s, peer, PEER_JOIN);
}

void membership_down(struct step *s, uint64_t peer)
{
	struct membership *v = &s->m->members;
	struct peer_up *p = membership_peer(s->m, peer);

	if (p)
		*p = v->up[--v->up_count];
}

void membership_connect(struct step *s)
{
	if (raft_member(&s->m->raft, s->m->raft.id))
		s->m->members.out = 0;	/* we were admitted again */
	step_set_peers(s, &s->m->raft.config);
}

/* ---- what the API shows --------------------------------------------------------- */

static int is_reachable(const struct manager *m, uint64_t id)
{
	const struct raft_peer *p = raft_peer(&m->raft, id);

	return id == m->raft.id || (p && p->up && levels_follows(m, id));
}

/* Tells every node's agent the managers' addresses. */
static void tell_nodes(struct step *s)
{
	const struct membership *v = &s->m->members;
	struct strings ids = { 0 }, addresses = { 0 };

	for (uint32_t i = 0; i < v->count; i++) {
		ids = strings_with(&s->m->scratch, &ids, v->list[i].node_id);
		addresses = strings_with(&s->m->scratch, &addresses, v->list[i].addr);
	}
	assignments_managers(&s->m->lead->assignments, &ids, &addresses);
	s->m->lead->pass_due = 1;
}

static void show_member(struct manager *m, const struct raft_member *member)
{
	struct membership *v = &m->members;
	struct api_manager *shown = &v->list[v->count];
	char *text = v->text[v->count++], *blank;

	memcpy(text, member->about, RAFT_ABOUT_MAX);
	blank = strchr(text, ' ');
	*shown = (struct api_manager){ .node_id = text, .addr = "", .votes = member->votes,
		.leader = member->id == m->raft.leader, .since_ms = v->seen_ms,
		.reachable = is_reachable(m, member->id) && !raft_is_outdated(&m->raft, member->id),
		.is_outdated = raft_is_outdated(&m->raft, member->id) };
	if (blank) {
		*blank = '\0';
		shown->addr = blank + 1;
	}
	shown->level = levels_of_member(m, member->id, text);
}

void membership_raft(struct step *s, uint64_t peer, const struct raft_message *message)
{
	struct manager *m = s->m;
	const struct raft_member *member;
	int known = raft_is_outdated(&m->raft, peer);

	raft_receive(&m->raft, peer, message, step_update(s));
	member = raft_member(&m->raft, peer);
	if (!known && member && raft_is_outdated(&m->raft, peer))
		effects_log(s->fx, LOG_WARNING, "managers: the log of node %.*s is outdated: it "
			    "must join again as a new member",
			    SLICE_ARGS(about_word(member->about, 0)));
	step_take(s);
}

int membership_is_whole(const struct manager *m)
{
	const struct raft_config *c = &m->raft.config;
	const struct raft_member *self = raft_member(&m->raft, m->raft.id);

	if (!self || !self->votes || m->raft.config_index > m->raft.commit)
		return 0;
	for (uint32_t i = 0; i < c->count; i++) {
		if (c->members[i].id != self->id &&
		    slice_equal(about_word(c->members[i].about, 1), about_word(self->about, 1)))
			return 0;
	}
	return 1;
}

int membership_is_settled(const struct manager *m)
{
	return m->members.is_settling && m->raft.config_index <= m->raft.commit;
}

void membership_view(struct step *s)
{
	struct manager *m = s->m;
	const struct raft_config *c = &m->raft.config;
	struct membership *v = &m->members;

	v->purge_due = 1;
	v->ask_wait_ms = 0;	/* the configuration or the leader changed: ask again soon */
	v->is_settling = m->raft.config_index > m->raft.commit;
	if (!v->is_settling)
		v->settled = *c;
	if (v->seen_index != m->raft.config_index)
		v->seen_ms = s->ev->now_ms;
	v->seen_index = m->raft.config_index;
	v->unsettled = 0;
	v->count = 0;
	for (uint32_t i = 0; i < c->count; i++) {
		v->unsettled |= !c->members[i].votes || older_self(c, &c->members[i]) != 0;
		show_member(m, &c->members[i]);
	}
	/* A removed member stays in the list until its removal is committed: another leader may
	 * still need its vote, so the node must keep its log. */
	for (uint32_t i = 0; i < v->settled.count && v->count < RAFT_MEMBERS_MAX; i++) {
		if (!raft_member(&m->raft, v->settled.members[i].id))
			show_member(m, &v->settled.members[i]);
	}
	if (raft_member(&m->raft, m->raft.id))
		v->admitted = 1;
	if (m->lead)
		tell_nodes(s);
}

/* ---- the leader ----------------------------------------------------------------- */

static struct wish *find_wish(struct leadership *lead, uint64_t raft_id)
{
	for (uint32_t i = 0; i < lead->wish_count; i++) {
		if (lead->wishes[i].raft_id == raft_id)
			return &lead->wishes[i];
	}
	return NULL;
}

/* Returns 1 if the member is gone for good: no later leader can restore it. */
static int is_out(const struct manager *m, uint64_t id)
{
	return !raft_member(&m->raft, id) && m->raft.config_index <= m->raft.commit;
}

/* Accepts two words, as in members.about: drivers and clients get this text. */
static int is_about(struct slice text)
{
	int blanks = 0;

	for (size_t i = 0; i < text.len; i++) {
		if (text.data[i] < ' ' || text.data[i] > '~')
			return 0;
		blanks += text.data[i] == ' ';
	}
	return text.len < RAFT_ABOUT_MAX && blanks == 1;
}

/* Returns 1 if the message names its sender's own raft id and node. */
static int is_about_itself(struct step *s, const struct peer_message *message)
{
	const struct peer_up *p = membership_peer(s->m, s->ev->peer_message.id);

	return p && message->id == s->ev->peer_message.id &&
	       is_about(message->body) &&
	       slice_is(about_word(arena_str(&s->m->scratch, message->body), 0), p->node_id);
}

/* Tells the sender who leads. The sender must ask the leader itself, because a manager accepts such
 * requests only from the node that they are about. */
static void name_leader(struct step *s)
{
	const struct manager *m = s->m;
	const struct raft_member *leader = raft_member(&m->raft, m->leader);
	struct peer_message answer = { .kind = PEER_ASK_LEADER, .id = m->leader };

	if (!leader || m->leader == m->raft.id || m->leader == s->ev->peer_message.id)
		return;
	answer.body = slice_of(leader->about);
	step_send(s, s->ev->peer_message.id, &answer);
}

void membership_ask_leader(struct step *s, const struct peer_message *message)
{
	struct slice address = message->body;

	(void)slice_cut(&address, ' ');
	if (is_about(message->body) && s->m->members.ask_ms && !membership_is_up(s->m, message->id))
		effects_add(s->fx, EFFECT_PEER_DIAL)->peer_dial.address =
			arena_copy(&s->fx->arena, address);
}

void membership_wish(struct step *s, const struct peer_message *message)
{
	struct manager *m = s->m;
	struct leadership *lead = m->lead;
	struct wish *w;
	int is_refused;

	if (!is_about_itself(s, message))
		return;
	if (!lead) {
		name_leader(s);
		return;
	}
	is_refused = message->kind == PEER_JOIN &&
		     is_demoted(s, arena_str(&m->scratch, message->body));
	if (is_out(m, message->id) && (message->kind == PEER_LEAVE || is_refused)) {
		tell_left(s, message->id);
		return;
	}
	if (is_refused || (message->kind == PEER_JOIN && !levels_follows(m, message->id)))
		return;		/* demote_members removes it, or it is too old */
	w = find_wish(lead, message->id);
	if (!w && lead->wish_count == WISHES_MAX)
		return;		/* the sender retries */
	if (!w)
		w = &lead->wishes[lead->wish_count++];
	*w = (struct wish){ .raft_id = message->id, .leaves = message->kind == PEER_LEAVE };
	memcpy(w->about, message->body.data, message->body.len);
}

static int propose_config(struct step *s, const struct raft_config *c, const char *what,
			  uint64_t id)
{
	uint64_t index;
	int err = raft_propose_config(&s->m->raft, c, &index, step_update(s));

	if (err < 0)
		return err;
	effects_log(s->fx, LOG_INFO, "managers: %016llx %s", (unsigned long long)id, what);
	step_take(s);
	return 0;
}

static int remove_member(struct step *s, uint64_t id, const char *what)
{
	struct raft_config c = s->m->raft.config;
	uint32_t n = 0;

	for (uint32_t i = 0; i < c.count; i++) {
		if (c.members[i].id != id)
			c.members[n++] = c.members[i];
	}
	memset(&c.members[n], 0, (c.count - n) * sizeof(c.members[0]));
	c.count = n;
	return propose_config(s, &c, what, id);
}

static int add_learner(struct step *s, const struct wish *w)
{
	struct raft_config c = s->m->raft.config;
	uint32_t at = c.count;

	if (c.count == RAFT_MEMBERS_MAX)
		return ERR_LIMIT;
	while (at > 0 && c.members[at - 1].id > w->raft_id) {
		c.members[at] = c.members[at - 1];
		at--;
	}
	c.members[at] = (struct raft_member){ .id = w->raft_id };
	memcpy(c.members[at].about, w->about, RAFT_ABOUT_MAX);
	c.count++;
	return propose_config(s, &c, "joins", w->raft_id);
}

/* Updates the address of a member. */
static int change_about(struct step *s, const struct wish *w)
{
	struct raft_config c = s->m->raft.config;

	for (uint32_t i = 0; i < c.count; i++) {
		if (c.members[i].id == w->raft_id)
			memcpy(c.members[i].about, w->about, RAFT_ABOUT_MAX);
	}
	return propose_config(s, &c, "has a new address", w->raft_id);
}

static int give_away(struct step *s)
{
	int err = raft_transfer(&s->m->raft, 0, step_update(s));

	step_take(s);
	return err;
}

static int let_leave(struct step *s, const struct wish *w)
{
	const char *node_id = arena_str(&s->m->scratch, about_word(w->about, 0));
	int err = remove_member(s, w->raft_id, "leaves");

	if (err == 0)
		reports_left(&s->m->lead->reports, node_id, s->ev->now_ms);
	return err;
}

/* Returns 0 if nothing more is to do for this wish. */
static int fulfil_wish(struct step *s, const struct wish *w)
{
	struct manager *m = s->m;
	const struct raft_member *member = raft_member(&m->raft, w->raft_id);

	if (!member && map_find(&m->lead->returning, about_word(w->about, 0)))
		return 0;
	if (!w->leaves && !member)
		return add_learner(s, w);
	if (!w->leaves && strcmp(member->about, w->about) != 0)
		return change_about(s, w);
	if (w->leaves && member && w->raft_id != m->raft.id)
		return let_leave(s, w);
	if (w->leaves && member)	/* only another leader can remove us */
		return give_away(s);
	return 0;
}

/* Returns 1 for ourself, and for a connected member that has all committed entries. */
static int has_caught_up(const struct manager *m, uint64_t id)
{
	const struct raft_peer *p = raft_peer(&m->raft, id);

	if (id == m->raft.id)
		return 1;
	return p && p->up && p->progress == RAFT_REPLICATE && p->match >= m->raft.commit;
}

static int promote_members(struct step *s)
{
	const struct raft_config *now = &s->m->raft.config;

	for (uint32_t i = 0; i < now->count; i++) {
		const struct raft_member *member = &now->members[i];
		uint64_t old = older_self(now, member);
		struct raft_config c;

		if ((member->votes && !old) || !has_caught_up(s->m, member->id))
			continue;
		if (old)
			return remove_member(s, old, "is removed: its node has a new member");
		c = *now;
		c.members[i].votes = 1;
		return propose_config(s, &c, "votes", member->id);
	}
	return 0;
}

/* Removes a learner that has been disconnected for long: it may never come back, or a late message
 * added it by mistake. If it does come back, it asks again. */
static void drop_learner(struct step *s)
{
	const struct raft_config *c = &s->m->raft.config;
	struct leadership *lead = s->m->lead;
	uint64_t away = 0;

	for (uint32_t i = 0; i < c->count && !away; i++) {
		if (!c->members[i].votes && !membership_is_up(s->m, c->members[i].id))
			away = c->members[i].id;
	}
	if (away != lead->away_id) {
		lead->away_id = away;
		lead->away_ms = s->ev->now_ms + AWAY_MS;
	} else if (away && s->ev->now_ms >= lead->away_ms &&
		   remove_member(s, away, "is removed: it has been disconnected for too "
					  "long") == 0) {
		lead->away_id = 0;
	}
}

/* Removes members whose node was demoted, one at a time. To remove ourself, hands over the
 * leadership first. While another change is under way this fails and is retried. */
static void demote_members(struct step *s)
{
	const struct raft_config *c = &s->m->raft.config;

	for (uint32_t i = 0; i < c->count; i++) {
		const struct raft_member *member = &c->members[i];

		if (!is_demoted(s, member->about))
			continue;
		if (member->id == s->m->raft.id)
			(void)give_away(s);
		else
			(void)remove_member(s, member->id, "is now a worker");
		return;
	}
}

static void lead_members(struct step *s)
{
	struct leadership *lead = s->m->lead;
	struct wish *w = lead->wishes;

	while (lead->wish_count > 0) {
		/* ERR_UNAVAILABLE: another change is under way, so retry later. After any other
		 * error drop the wish: its node asks again, and the other wishes must not wait. */
		if (fulfil_wish(s, &w[0]) == ERR_UNAVAILABLE)
			break;
		memmove(&w[0], &w[1], --lead->wish_count * sizeof(w[0]));
	}
	demote_members(s);
	if (!s->m->members.unsettled)
		return;
	(void)promote_members(s); /* fails while another change is under way; then it is retried */
	drop_learner(s);
}

/* ---- this manager --------------------------------------------------------------- */

static int is_own_demoted(const struct manager *m)
{
	const struct node *own = state_node(&m->state, m->config->node_id);

	return own && own->spec.role == ROLE_WORKER;
}

/* Returns 1 if our log does not list us as a member with our current address. */
static int must_ask(const struct manager *m)
{
	const struct raft_member *self = raft_member(&m->raft, m->raft.id);

	if (m->leaving.deadline_ms || m->leaving.ended || m->disk_error)
		return 0;
	/* The node may be promoted again before the driver has turned it into a worker. */
	if (m->members.out)
		return !m->config->error;
	if (!self && m->members.admitted)
		return is_own_demoted(m);
	if (!self)
		return m->config->contacts.count > 0 || m->members.up_count > 0;
	/* The entry that admitted us may be lost with the leader that wrote it; and a removed
	 * manager may not know of its removal, and would wait for a leader forever. */
	if (!self->votes || !m->leader)
		return m->raft.config.count > 1;
	return strcmp(self->about, m->members.about) != 0;
}

/* Queues a wish of the leader itself, when its own entry in the configuration is outdated. */
static void note_own_wish(struct manager *m)
{
	struct leadership *lead = m->lead;
	struct wish *own;

	if (!must_ask(m) || find_wish(lead, m->raft.id) || lead->wish_count == WISHES_MAX)
		return;
	own = &lead->wishes[lead->wish_count++];
	*own = (struct wish){ .raft_id = m->raft.id };
	memcpy(own->about, m->members.about, RAFT_ABOUT_MAX);
}

/* Asks all connected managers: one of them leads, or knows who does. */
static void ask_up(struct step *s, enum peer_kind kind)
{
	for (uint32_t i = 0; i < s->m->members.up_count; i++)
		ask_peer(s, s->m->members.up[i].id, kind);
}

static void ask_all_to_join(struct step *s)
{
	struct membership *v = &s->m->members;
	const struct strings *contacts = &s->m->config->contacts;

	ask_up(s, PEER_JOIN);
	/* If no leader is known, the connected nodes may all be waiting to join, too. */
	if (v->up_count > 0 && s->m->leader)
		return;
	for (uint32_t i = 0; i < contacts->count; i++)
		effects_add(s->fx, EFFECT_PEER_DIAL)->peer_dial.address =
			arena_copy(&s->fx->arena, slice_of(contacts->items[i]));
}

static void tell_driver(struct step *s, enum node_role role, int renew)
{
	const struct membership *v = &s->m->members;
	struct manager_address *list = arena_array(&s->fx->arena, v->count, sizeof(*list));
	uint32_t count = 0;

	for (uint32_t i = 0; i < v->count; i++) {
		const struct api_manager *m = &v->list[i];

		if (strcmp(m->node_id, s->m->config->node_id) != 0)
			list[count++] = (struct manager_address){
				.address = arena_copy(&s->fx->arena, slice_of(m->addr)) };
	}
	effects_add(s->fx, EFFECT_NODE)->node = (struct effect_node){
		.role = role, .renew = renew, .managers = list, .manager_count = count };
}

/* Returns the next pause between two tries: twice the last one, up to max_ms. */
static uint64_t pause_ms(uint64_t *last_ms, uint64_t first_ms, uint64_t max_ms)
{
	*last_ms = *last_ms ? 2 * *last_ms : first_ms;
	if (*last_ms > max_ms)
		*last_ms = max_ms;
	return *last_ms;
}

/* After some time without a leader, requests a new certificate, which tells this node its role: it
 * may have been removed or demoted while it was disconnected. */
static void check_alone(struct step *s)
{
	struct membership *v = &s->m->members;

	if (s->m->leader || v->out || step_is_alone(s->m)) {
		v->alone_ms = v->alone_wait_ms = 0;
	} else if (v->alone_ms == 0) {
		v->alone_ms = s->ev->now_ms + ALONE_MS;
	} else if (s->ev->now_ms >= v->alone_ms) {
		v->alone_ms = s->ev->now_ms + pause_ms(&v->alone_wait_ms, ALONE_MS, ALONE_MAX_MS);
		tell_driver(s, ROLE_MANAGER, 1);
	}
}

void membership_run(struct step *s)
{
	struct manager *m = s->m;
	struct membership *v = &m->members;

	if (m->lead && !m->disk_error) {
		note_own_wish(m);
		if (!m->leaving.deadline_ms)
			v->ask_ms = 0;
		outdated_ask(s);
		lead_members(s);
		return;
	}
	if (m->leaving.deadline_ms) {
		v->alone_ms = 0;	/* membership_leave asks */
		return;
	}
	check_alone(s);
	if (!must_ask(m)) {
		v->ask_ms = v->ask_wait_ms = 0;
	} else if (v->ask_ms == 0 && raft_member(&m->raft, m->raft.id)) {
		/* If the leader is lost, new connections would delay the election: they take CPU
		 * time. */
		v->ask_ms = s->ev->now_ms + ASK_MS;
	} else if (s->ev->now_ms >= v->ask_ms) {
		v->ask_ms = s->ev->now_ms + pause_ms(&v->ask_wait_ms, ASK_MS, ASK_MAX_MS);
		ask_all_to_join(s);
	}
}

/* The disk was restored from an older copy, or lost synced writes. We may have voted or confirmed
 * entries since, and no longer know it: so this node must join again as a new member. */
void membership_outdated(struct step *s, const struct raft_message *had)
{
	const struct manager *m = s->m;

	effects_log(s->fx, LOG_ERROR, "the log is outdated: it ends at entry %llu in term %llu, "
		    "but manager %016llx knows that this disk held entry %llu and term %llu. The "
		    "disk was restored from an older copy, or lost synced writes",
		    (unsigned long long)m->raft.durable_index,
		    (unsigned long long)m->raft.hard.term,
		    (unsigned long long)s->ev->peer_message.id, (unsigned long long)had->index,
		    (unsigned long long)had->log_term);
	outdated_restart(s, 0);
}

void membership_left(struct step *s, uint64_t raft_id)
{
	struct manager *m = s->m;

	/* Believes the message only from the leader, or when no leader is known. A removed manager
	 * soon knows no leader; then it asks again. */
	if (raft_id != m->raft.id || m->lead || (m->leader && m->leader != s->ev->peer_message.id))
		return;
	m->members.out = 1;
	if (!m->leaving.deadline_ms)
		tell_driver(s, ROLE_WORKER, 0);
}

int membership_leave(struct step *s)
{
	struct manager *m = s->m;
	struct membership *v = &m->members;
	int member = raft_member(&m->raft, m->raft.id) != NULL;

	/* Our log alone does not prove it: its newest entries may be lost with their leader. */
	if (m->config->error || v->out || (member && m->raft.config.count == 1))
		return 1;
	if (s->ev->now_ms < v->ask_ms)
		return 0;
	v->ask_ms = s->ev->now_ms + (member ? ASK_MS : OUT_ASK_MS);
	if (m->lead)
		(void)give_away(s);	/* the next leader then removes us */
	else if (m->leader && member)
		ask_peer(s, m->leader, PEER_LEAVE);
	else	/* a removed manager does not learn who leads: ask all */
		ask_up(s, PEER_LEAVE);
	return 0;
}
