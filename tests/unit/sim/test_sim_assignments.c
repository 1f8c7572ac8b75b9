/* The text of an autonomous node's stored assignments, against its golden file. */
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
	golden_compare("the stored assignments", golden, buf_slice(&again));
	CHECK(strstr(golden.data, "bXkta2V5")); /* the secret */
	buf_done(&again);
	scenario_free(s);
}
