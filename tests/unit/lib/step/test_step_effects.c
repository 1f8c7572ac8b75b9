/* The list of effects. */
#include "applets/lib/step/step.h"
#include "unit.h"

TEST(effects_up_to_their_maximum)
{
	struct effects e;

	effects_init(&e);
	for (int round = 0; round < 2; round++) {
		CHECK_INT(effects_room(&e), EFFECTS_MAX);
		for (uint32_t i = 0; i < EFFECTS_MAX - 1; i++) {
			struct effect_reply *reply = &effects_add(&e, EFFECT_REPLY)->reply;

			CHECK(reply->to.id == 0 && reply->status == 0 && !reply->body.data);
			*reply = (struct effect_reply){ .to.id = i, .status = 200,
							.body = SLICE("x") };
		}
		effects_log(&e, LOG_INFO, "%d %s", 7, "x");
		CHECK_INT(effects_room(&e), 0);
		CHECK_INT(e.count, EFFECTS_MAX);
		CHECK_INT(e.items[EFFECTS_MAX - 1].kind, EFFECT_LOG);
		CHECK_INT(e.items[EFFECTS_MAX - 1].log.level, LOG_INFO);
		CHECK(slice_is(e.items[EFFECTS_MAX - 1].log.text, "7 x"));
		CHECK_INT(e.items[EFFECTS_MAX - 2].reply.status, 200);
		effects_reset(&e);
	}
	effects_done(&e);
}

TEST(a_copied_event_keeps_the_firewalls_rules_after_their_buffer_changes)
{
	char rules[] = "accept", kept[sizeof(rules)];
	const struct event ev = { .kind = EVENT_FIREWALL, .firewall.rules = slice_of(rules) };
	struct event copy;

	CHECK_INT(event_bytes(&ev), sizeof(rules) - 1);
	event_copy(&copy, &ev, kept);
	rules[0] = '-';
	CHECK(slice_is(copy.firewall.rules, "accept"));
}
