/* A transfer and its message have the same content (model/transfer.h). */
#include "applets/lib/model/transfer.h"
#include "unit.h"

static const char *texts[] = { "a", "b", "c", "d" };
static struct transfer_member member = { .name = "data" };
static struct label label = { "team", "shop" };

/* Returns a message with each member that only some actions use, except `image`. */
static struct transfer_message make_full_message(enum transfer_action action)
{
	return (struct transfer_message){
		.action = (int)action,
		.restores = 2,
		.step = 3,
		.every_ms = 4,
		.fence_ms = 5,
		.strip = 6,
		.is_trusted = 1,
		.is_second_copy = 1,
		.is_copied = 1,
		.is_final = 1,
		.is_move = 1,
		.may_reverse = 1,
		.images = { texts, 1 },
		.sources = { texts + 1, 1 },
		.kept = { texts + 2, 1 },
		.filled = { texts + 3, 1 },
		.members = { &member, 1 },
		.labels = { &label, 1 },
	};
}

static bool comes_back_as(struct transfer_message sent, struct transfer_message expected)
{
	const struct transfer x = transfer_from_message(&sent);
	const struct transfer_message got = transfer_to_message(&x);

	expected.action = sent.action;
	return model_equal(&transfer_message_table, &got, &expected);
}

TEST(a_transfer_keeps_the_members_of_its_action_and_drops_the_others)
{
	const struct transfer_message all = make_full_message(TRANSFER_NONE);
	const struct transfer_message copy = { .restores = 2,
					       .step = 3,
					       .every_ms = 4,
					       .is_copied = 1,
					       .is_final = 1,
					       .is_move = 1,
					       .may_reverse = 1,
					       .images = all.images,
					       .filled = all.filled,
					       .members = all.members };
	const struct transfer_message restore = { .restores = 2,
						  .step = 3,
						  .is_move = 1,
						  .filled = all.filled,
						  .members = all.members,
						  .labels = all.labels };
	const struct transfer_message expected[TRANSFER_ACTIONS] = {
		[TRANSFER_NONE] = copy,
		[TRANSFER_SEND] = copy,
		[TRANSFER_FETCH] = copy,
		[TRANSFER_RESTORE] = restore,
		[TRANSFER_CLEAR] = restore,
		[TRANSFER_CHECK] = { .step = 3, .fence_ms = 5, .filled = all.filled },
		[TRANSFER_REMOVE] = { .kept = all.kept },
		[TRANSFER_KEEP] = { .images = all.images,
				    .sources = all.sources,
				    .filled = all.filled },
		[TRANSFER_LIST] = { .is_copied = 1 },
		[TRANSFER_STAGE] = { .strip = 6, .sources = all.sources },
		[TRANSFER_RELEASE] = { .sources = all.sources, .kept = all.kept },
		[TRANSFER_DISCARD] = { .sources = all.sources },
		[TRANSFER_COMPARE] = { .is_copied = 1 },
	};

	for (int i = 0; i < TRANSFER_ACTIONS; i++)
		CHECK(comes_back_as(make_full_message((enum transfer_action)i), expected[i]));
}

TEST(only_the_first_three_actions_can_be_about_an_image)
{
	const struct transfer_message image = { .image = "shop",
						.is_trusted = 1,
						.is_second_copy = 1 };

	for (int i = 0; i < TRANSFER_ACTIONS; i++) {
		struct transfer_message m = make_full_message((enum transfer_action)i);

		m.image = "shop";
		CHECK_INT(transfer_from_message(&m).is_image, i <= TRANSFER_FETCH);
		CHECK(i > TRANSFER_FETCH || comes_back_as(m, image));
	}
}

TEST(the_precopy_of_a_move_asks_for_no_generation_or_step)
{
	const struct transfer_message m = make_full_message(TRANSFER_FETCH);
	const struct transfer fetch = transfer_from_message(&m);
	const struct transfer precopy = transfer_to_precopy(&fetch);
	const struct transfer_restore *restore = transfer_as_restore(&precopy);

	CHECK(transfer_is_move(&precopy) && !transfer_is_final(&precopy));
	CHECK(!restore->copy_generation && !restore->copy_step);
	CHECK(restore->members.count == 1 && transfer_filled(&precopy).count == 1);
}
