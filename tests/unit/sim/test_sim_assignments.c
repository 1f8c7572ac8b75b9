/* An autonomous node's stored assignments: their golden text, and a link that breaks early. */
#include <string.h>
#include "golden.h"
#include "tests/sim/scenario.h"
#include "unit.h"

/* Returns the golden text. With GOLDEN_NEW, a simulated node writes it. */
static struct slice keep_stored_text(struct scenario *s)
{
	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "host1$ swarmbox swarm update --autonomous");
	scenario_do(s, "host1$ swarmbox secret create key my-key");
	scenario_do(s, "host1$ swarmbox service create -q --name db --secret key -p 81:80 "
		       "--mount source=data,target=/d app0");
	scenario_do(s, "after 5 s");
	return golden_keep("level-3/assignments.txt", s->sim->hosts[0].identity.stored);
}

TEST(the_golden_assignments_decode_and_encode_to_the_same_bytes)
{
	struct scenario *s = scenario_new(0);
	const struct slice golden = keep_stored_text(s);
	struct session_order order;
	struct json_writer w;
	struct buf again;

	buf_init(&again, GOLDEN_MAX);
	for (struct slice rest = golden; rest.len;) {
		const struct slice line = slice_cut(&rest, '\n');

		CHECK_INT(model_parse(&s->arena, &session_order_table, MODEL_STORE, line, &order,
				      NULL),
			  0);
		json_begin(&w, &again);
		model_encode(&w, &session_order_table, MODEL_BRIEF, &order);
		buf_add_char(&again, '\n');
	}
	golden_compare_assignments(&s->arena, golden, buf_slice(&again));
	CHECK(strstr(golden.data, "bXkta2V5")); /* the secret */
	buf_done(&again);
	scenario_free(s);
}

/* Plays a session that ends after the first piece of the assignments, which closes the port. */
static void send_first_piece(struct scenario *s, struct host *host)
{
	struct slice rest = host->identity.stored;

	host_deliver(host, 0, WORKER,
		     &(struct event){ .kind = EVENT_SESSION_UP, .session_up.id = 999 });
	for (int i = 0; i < 4; i++) /* the node's settings, the transfers, and two records */
		host_deliver(host, 0, WORKER,
			     &(struct event){ .kind = EVENT_SESSION_MESSAGE,
					      .session_message = { 999, slice_cut(&rest, '\n') } });
	host_deliver(host, 0, WORKER,
		     &(struct event){ .kind = EVENT_SESSION_DOWN, .session_down.id = 999 });
	scenario_do(s, "after 30 s");
}

TEST(a_link_that_breaks_within_the_assignments_leaves_the_node_serving)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager and 1 worker");
	scenario_do(s, "host1$ swarmbox swarm update --autonomous");
	scenario_do(s, "host1$ swarmbox service create -q --name db -p 81:80 "
		       "--constraint node.hostname==host2 app0");
	scenario_do(s, "host2 is cut off");
	scenario_do(s, "host2 loses power");
	scenario_do(s, "host2 starts");
	scenario_do(s, "after 1 s");
	/* once before the node acts on its stored assignments, and once after */
	for (int i = 0; i < 2; i++) {
		send_first_piece(s, &s->sim->hosts[1]);
		CHECK(strstr(scenario_do(s, "host2 shows its ports and problems"),
			     "81 leads to db.1"));
	}
	scenario_free(s);
}
