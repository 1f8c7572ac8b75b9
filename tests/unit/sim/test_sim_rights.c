/* The rights of each kind of sender on the cluster port, and how a manager loses them, in a
 * simulated swarm. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "applets/manager/private.h"
#include "raft/record.h"
#include "trio.h"
#include "unit.h"

enum { PEER = 4242 };	/* a raft id that no manager has */

static const struct state *leader_state(struct scenario *s)
{
	return manager_state(trio_leader(s)->manager);
}

/* Issues a certificate for a node with that role, and returns the node's id. */
static void enrol_as(struct scenario *s, enum node_role role, char node_id[64])
{
	const struct cluster *c = state_cluster(leader_state(s));
	const char *answer, *token = role == ROLE_MANAGER ? c->manager_token : c->worker_token;
	const struct json *root;
	struct buf body;
	int status;

	(void)nodes_request(nodes_new_request(s->sim), token, &body);
	answer = scenario_ask(s, trio_leader(s), "POST", "/swarm/enrol", buf_str(&body), &status);
	buf_done(&body);
	CHECK_INT(status, 200);
	CHECK_INT(json_parse(&s->arena, slice_of(answer), &root, NULL), 0);
	snprintf(node_id, 64, "%.*s", SLICE_ARGS(json_string(json_get(root, "NodeID"))));
}

static void demote_party(struct scenario *s, const char *node_id)
{
	const struct node *n = state_node(leader_state(s), node_id);
	int status;

	(void)scenario_ask(s, trio_leader(s), "POST",
			   arena_printf(&s->arena, "/nodes/%s/update?version=%llu", node_id,
					(unsigned long long)n->meta.version),
			   "{\"Role\":\"worker\",\"Availability\":\"active\"}", &status);
	CHECK_INT(status, 200);
}

static void remove_party(struct scenario *s, const char *node_id)
{
	int status;

	(void)scenario_ask(s, trio_leader(s), "DELETE",
			   arena_printf(&s->arena, "/nodes/%s?force=1", node_id), "", &status);
	CHECK_INT(status, 200);
}

static void come_as_peer(struct host *to, uint64_t id, const char *node_id)
{
	struct event up = { .kind = EVENT_PEER_UP,
			    .peer_up = { .id = id, .node_id = slice_of(node_id) } };

	host_deliver(to, 0, MANAGER, &up);
	sim_pass(to->sim, 1 * MS);
}

/* ---- rights according to the state ------------------------------------------------------ */

/* The rights are checked for each message: the connection was opened earlier. */
TEST(a_managers_rights_end_when_it_is_demoted)
{
	struct scenario *s = trio_new();
	struct host *node = &s->sim->hosts[2];
	uint64_t id = node->store.raft_id, dropped = s->sim->marks[MARK_DROPPED];
	char name[sizeof(node->node_id)];

	memcpy(name, node->node_id, sizeof(name));
	for (int i = 0; i < 2; i++)
		CHECK_INT(membership_standing(s->sim->hosts[i].manager, id), STANDING_MANAGER);
	(void)scenario_do(s, "host3 is frozen");	/* it does not close the connections */
	demote_party(s, name);
	(void)scenario_do(s, "after 2 s");
	CHECK_INT(s->sim->marks[MARK_DROPPED], dropped + 2);
	for (int i = 0; i < 2; i++) {
		struct host *host = &s->sim->hosts[i];

		come_as_peer(host, PEER, name);
		CHECK_INT(membership_standing(host->manager, id), STANDING_NONE);
		CHECK_INT(membership_standing(host->manager, PEER), STANDING_NONE);
		CHECK(!manager_welcomes(host->manager, id, name, 0));
		CHECK(!manager_welcomes(host->manager, PEER, name, 0));
		CHECK(!manager_welcomes(host->manager, trio_leader(s)->store.raft_id, name, 0));
	}
	remove_party(s, name);
	come_as_peer(trio_leader(s), PEER + 1, name);
	CHECK_INT(membership_standing(trio_leader(s)->manager, PEER + 1), STANDING_NONE);
	CHECK(!manager_welcomes(trio_leader(s)->manager, PEER + 1, name, 0));
	trio_end(s);
}

/* A raft id belongs to the node that the configuration names. */
TEST(a_manager_cannot_be_another_one)
{
	struct scenario *s = trio_new();
	const struct host *hosts = s->sim->hosts;
	uint64_t id = hosts[1].store.raft_id;

	CHECK(manager_welcomes(hosts[0].manager, id, hosts[1].node_id, 0));
	CHECK(!manager_welcomes(hosts[0].manager, id, hosts[2].node_id, 0));
	CHECK(!manager_welcomes(hosts[0].manager, id, "", 0));
	CHECK(manager_welcomes(hosts[0].manager, PEER, hosts[2].node_id, 0));
	trio_end(s);
}

/* A former bug: such a manager could read the join tokens and create services. */
TEST(a_demoted_manager_is_not_served)
{
	struct scenario *s = trio_new();
	char name[sizeof(s->sim->hosts[2].node_id)];

	memcpy(name, s->sim->hosts[2].node_id, sizeof(name));
	demote_party(s, name);
	(void)scenario_do(s, "after 2 s");
	come_as_peer(trio_leader(s), PEER, name);
	scenario_say(trio_leader(s), PEER, &(struct peer_message){
		.kind = PEER_REQUEST, .id = 1, .method = SLICE("POST"),
		.target = SLICE("/services/create"), .type = SLICE("application/json"),
		.body = SLICE("{\"Name\":\"evil\",\"TaskTemplate\":{\"ContainerSpec\":"
			      "{\"Image\":\"app0\"}}}") });
	(void)scenario_do(s, "after 1 s");
	CHECK_INT(leader_state(s)->objects[OBJECT_SERVICE].count, 0);
	CHECK_INT(manager_raft(trio_leader(s)->manager)->config.count, 2);
	trio_end(s);
}

/* A follower that was disconnected accepts a leader that it does not know, because the leader's
 * certificate is newer than the follower's state. It does not accept an older one. */
TEST(the_newer_word_counts)
{
	struct scenario *s = trio_new();
	const struct manager *behind = s->sim->hosts[1].manager;
	uint64_t applied;
	char worker[64];

	enrol_as(s, ROLE_WORKER, worker);
	(void)scenario_do(s, "after 1 s");
	applied = manager_state(behind)->applied;
	CHECK(!manager_welcomes(behind, PEER, worker, applied));
	CHECK(manager_welcomes(behind, PEER, worker, applied + 1));
	CHECK(!manager_welcomes(behind, PEER, "stranger", applied));
	CHECK(manager_welcomes(behind, PEER, "stranger", applied + 1));
	CHECK(!manager_welcomes(trio_leader(s)->manager, PEER, "stranger", UINT64_MAX));
	trio_end(s);
}

/* A node can request to join only for itself. */
TEST(each_speaks_of_itself_alone)
{
	struct scenario *s = trio_new();
	uint64_t from = s->sim->hosts[1].store.raft_id, other = s->sim->hosts[2].store.raft_id;
	const struct raft *r = manager_raft(trio_leader(s)->manager);
	char manager[64], worker[64], about[RAFT_ABOUT_MAX];
	struct peer_message join = { .kind = PEER_JOIN, .id = PEER };
	const struct peer_message level = { .kind = PEER_LEVEL, .id = LEVEL_OWN };

	enrol_as(s, ROLE_MANAGER, manager);
	enrol_as(s, ROLE_WORKER, worker);
	snprintf(about, sizeof(about), "%s 192.0.2.9:2377", manager);
	join.body = slice_of(about);
	scenario_say(trio_leader(s), from, &join);
	(void)scenario_do(s, "after 100 ms");
	CHECK(!raft_member(r, PEER));
	scenario_say(trio_leader(s), from,
		     &(struct peer_message){ .kind = PEER_LEAVE, .id = other });
	(void)scenario_do(s, "after 100 ms");
	CHECK(raft_member(r, other));
	/* With another node's name; then with its own. */
	come_as_peer(trio_leader(s), PEER, worker);
	scenario_say(trio_leader(s), PEER, &level);
	scenario_say(trio_leader(s), PEER, &join);
	(void)scenario_do(s, "after 100 ms");
	CHECK(!raft_member(r, PEER));
	come_as_peer(trio_leader(s), PEER, manager);
	scenario_say(trio_leader(s), PEER, &join);
	(void)scenario_do(s, "after 100 ms");
	CHECK(!raft_member(r, PEER));	/* it has named no level, so it is too old */
	scenario_say(trio_leader(s), PEER, &level);
	scenario_say(trio_leader(s), PEER, &join);
	(void)scenario_do(s, "after 100 ms");
	CHECK(raft_member(r, PEER));
	trio_end(s);
}

/* Comes with a certificate from when the node was a manager, and says that the swarm has several
 * managers since a late entry. An outdated manager then removes its log (outdated.c). */
static void say_outdated(struct host *to, const struct raft_config *c, uint64_t certified)
{
	struct event up = { .kind = EVENT_PEER_UP,
			    .peer_up = { .id = PEER, .node_id = SLICE("removed"),
					 .certified = certified } };
	struct peer_message message = { .kind = PEER_MEMBERS, .id = 1 << 30 };
	struct buf body;

	buf_init(&body, 1 << 16);
	buf_add_uint(&body, 8, 1 << 30);
	raft_config_build(&body, c);
	message.body = buf_slice(&body);
	host_deliver(to, 0, MANAGER, &up);
	sim_pass(to->sim, 1 * MS);
	scenario_say(to, PEER, &message);
	buf_done(&body);
}

TEST(a_removed_manager_cannot_make_the_only_one_give_up_its_log)
{
	struct scenario *s = trio_new();
	struct host *last = trio_leader(s);
	const struct raft_config several = manager_raft(last->manager)->config;
	uint64_t certified = manager_state(last->manager)->applied, id = last->store.raft_id;
	char names[2][64];

	for (int i = 0; i < 2; i++) {
		snprintf(names[i], 64, "%s", s->sim->hosts[i + 1].node_id);
		demote_party(s, names[i]);
		(void)scenario_do(s, "after 5 s");
	}
	CHECK_INT(manager_raft(last->manager)->config.count, 1);
	say_outdated(last, &several, certified);
	(void)scenario_do(s, "after 1 s");
	CHECK_INT(last->store.raft_id, id);
	CHECK(last->manager->lead != NULL);
	/* Nor if it is asked (removed_founder.scenario). */
	host_deliver(last, 0, MANAGER, &(struct event){ .kind = EVENT_REMOVED,
							.removed.certified = certified });
	(void)scenario_do(s, "after 1 s");
	CHECK_INT(last->store.raft_id, id);
	CHECK(last->manager->lead != NULL);
	trio_end(s);
}

/* ---- the table ---------------------------------------------------------------------------- */

#define TABLE_PATH "tests/golden/rights.md"

enum sender { MEMBER, NEWCOMER, DEMOTED, REMOVED, PLAIN_WORKER, STRANGER, WHO };

static const char *const who_names[WHO] = {
	"manager", "manager, not let in yet", "demoted", "removed", "worker", "stranger",
};

static const char *const kind_names[PEER_KIND_LAST + 1] = {
	[PEER_RAFT] = "Raft's messages",
	[PEER_JOIN] = "JOIN, for itself alone", [PEER_LEAVE] = "LEAVE, for itself alone",
	[PEER_REQUEST] = "REQUEST", [PEER_GONE] = "GONE", [PEER_REPLY] = "REPLY",
	[PEER_CHUNK] = "CHUNK", [PEER_SESSION_UP] = "SESSION_UP",
	[PEER_SESSION_DOWN] = "SESSION_DOWN", [PEER_REPORT] = "REPORT", [PEER_ORDER] = "ORDER",
	[PEER_SESSION_DROP] = "SESSION_DROP", [PEER_LEADING] = "LEADING", [PEER_LEFT] = "LEFT",
	[PEER_READ] = "READ", [PEER_INDEX] = "INDEX", [PEER_SENT] = "SENT",
	[PEER_ASK_LEADER] = "ASK_LEADER", [PEER_MEMBERS] = "MEMBERS", "LEVEL", "CLOCK",
	"CONFIRMED",
};

struct party {
	struct scenario *s;
	char node_id[WHO][64];
	uint64_t raft_id[WHO];
};

static void invite_party(struct party *p)
{
	const struct host *member = &p->s->sim->hosts[1];

	for (int i = 0; i < WHO; i++)
		p->raft_id[i] = PEER + (uint64_t)i;
	snprintf(p->node_id[MEMBER], 64, "%s", member->node_id);
	p->raft_id[MEMBER] = member->store.raft_id;
	for (int i = NEWCOMER; i <= PLAIN_WORKER; i++)
		enrol_as(p->s, i == PLAIN_WORKER ? ROLE_WORKER : ROLE_MANAGER, p->node_id[i]);
	snprintf(p->node_id[STRANGER], 64, "stranger");
	demote_party(p->s, p->node_id[DEMOTED]);
	remove_party(p->s, p->node_id[REMOVED]);
	for (int i = NEWCOMER; i < WHO; i++)
		come_as_peer(trio_leader(p->s), p->raft_id[i], p->node_id[i]);
}

static void write_table_row(struct buf *out, const char *name, const char *const cells[WHO])
{
	buf_printf(out, "| %s |", name);
	for (int i = 0; i < WHO; i++)
		buf_printf(out, " %s |", cells[i]);
	buf_add_char(out, '\n');
}

static void kind_rows(struct party *p, struct buf *out)
{
	const struct manager *m = trio_leader(p->s)->manager;
	const char *cells[WHO];

	for (int kind = PEER_RAFT; kind <= PEER_KIND_LAST; kind++) {
		for (int i = 0; i < WHO; i++)
			cells[i] = membership_standing(m, p->raft_id[i]) >=
						   peer_message_needs((enum peer_kind)kind)
					   ? "yes"
					   : "-";
		write_table_row(out, kind_names[kind], cells);
	}
}

/* Tries every route that the leader answers for other managers' clients. */
static void route_rows(struct party *p, struct buf *out)
{
	struct host *leader = trio_leader(p->s);
	const struct manager *m = leader->manager;
	const char *method, *pattern, *cells[WHO];
	enum api_place place;

	for (uint32_t n = 0; api_route(n, &method, &pattern, &place) == 0; n++) {
		struct peer_message ask = { .kind = PEER_REQUEST, .id = 100 + n,
					    .method = slice_of(method),
					    .target = slice_of(pattern) };

		if (place == API_HERE)
			continue;
		for (int i = 0; i < WHO; i++) {
			uint64_t before = m->requests.added;

			ask.uid.bytes[0] = (uint8_t)(i + 1);
			ask.uid.bytes[1] = (uint8_t)n;
			scenario_say(leader, p->raft_id[i], &ask);
			cells[i] = m->requests.added > before ? "yes" : "-";
		}
		write_table_row(out, arena_printf(&p->s->arena, "%s %s", method, pattern), cells);
	}
}

/* At a follower, which answers without the leader. */
static void certificate_row(struct party *p, struct buf *out)
{
	const char *cells[WHO];

	for (int i = 0; i < WHO; i++) {
		const char *answer, *path = arena_printf(&p->s->arena, "/swarm/enrol/%s",
							 p->node_id[i]);
		const struct json *root;
		struct x509_cert cert;
		struct buf body;
		int status;

		(void)nodes_request(AUTHORITY_RENEWAL, NULL, &body);
		answer = scenario_ask(p->s, &p->s->sim->hosts[2], "POST", path, buf_str(&body),
				      &status);
		buf_done(&body);
		CHECK_INT(json_parse(&p->s->arena, slice_of(answer), &root, NULL), 0);
		cells[i] = "-";
		if (status != 200)
			continue;
		CHECK_INT(authority_read(json_string(json_get(root, "Certificate")), &cert), 0);
		CHECK_STR(cert.subject.common_name, p->node_id[i]);
		cells[i] = strcmp(cert.subject.unit, "swarm-manager") == 0 ? "a manager's" :
			"a worker's";
	}
	write_table_row(out, "its next certificate", cells);
}

static void agent_row(struct party *p, struct buf *out)
{
	struct host *leader = trio_leader(p->s);
	const struct manager *m = leader->manager;
	const char *cells[WHO];

	for (int i = 0; i < WHO; i++) {
		struct event up = { .kind = EVENT_SESSION_UP,
				    .session_up = { 5000 + (uint64_t)i, slice_of(p->node_id[i]) } };

		host_deliver(leader, 0, MANAGER, &up);
		(void)scenario_do(p->s, "after 10 ms");
		cells[i] = assignments_session(&m->lead->assignments, p->node_id[i]).id ?
				   "yes" : "-";
	}
	write_table_row(out, "a session of its agent, for its own tasks", cells);
}

/* People read this file, and the test compares it with the swarm's behaviour. RIGHTS=write updates
 * the file. */
TEST(the_table_of_rights_is_true)
{
	struct party p = { .s = trio_new() };
	char have[16384];
	struct buf out;
	size_t n = 0;
	FILE *f;

	buf_init(&out, sizeof(have) - 1);
	invite_party(&p);
	buf_add_str(&out, "What each sender may do on the cluster port: the leader checks every "
		    "message.\ntests/unit/sim/test_sim_rights.c tries each case and compares this "
		    "file; with `RIGHTS=write` it\nupdates the file. An expired certificate, or "
		    "one of another authority, opens no connection.\n\n"
		    "yes: the leader reads the message. A JOIN makes a member only of a node that "
		    "is a manager in\nthe swarm's state; all others hear that they are not.\n\n");
	write_table_row(&out, "", who_names);
	write_table_row(&out, "---",
			(const char *const[WHO]){ "---", "---", "---", "---", "---", "---" });
	certificate_row(&p, &out);
	kind_rows(&p, &out);
	route_rows(&p, &out);
	agent_row(&p, &out);
	f = fopen(TABLE_PATH, getenv("RIGHTS") ? "w+" : "r");
	CHECK(f != NULL);
	if (getenv("RIGHTS"))
		CHECK_INT(fwrite(out.data, 1, out.len, f), out.len);
	rewind(f);
	n = fread(have, 1, sizeof(have) - 1, f);
	have[n] = '\0';
	(void)fclose(f);
	CHECK_STR(buf_str(&out), have);
	buf_done(&out);
	trio_end(p.s);
}
