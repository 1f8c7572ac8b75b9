/* Tests the assertion in LIST_AT. Each access runs in a child process, which aborts at a wrong
 * type. */
#include "applets/lib/model/table.h"
#ifdef SB_CHECK_TYPES
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/lib/model/model_private.h"
#include "unit.h"

struct apple {
	int64_t weight;
};

struct pear {
	int64_t weight;
};

struct crate {
	struct apple first;
	int64_t price;
};

struct basket {
	struct list apples, crates;
};

static const struct field apple_fields[] = { ROW(apple, weight, "Weight", FIELD_I64, 0), {} };
static const struct table apple_table = { "Apple", sizeof(struct apple), TABLE_NO_EXTRA,
					  apple_fields };
static const struct field crate_fields[] = { ROW(crate, price, "Price", FIELD_I64, 0), {} };
static const struct table crate_table = { "Crate", sizeof(struct crate), TABLE_NO_EXTRA,
					  crate_fields };
static const struct field basket_fields[] = {
	ROW_TABLE(basket, apples, "Apples", FIELD_LIST, 0, &apple_table),
	ROW_TABLE(basket, crates, "Crates", FIELD_LIST, 0, &crate_table),
	{},
};
static const struct table basket_table = { "Basket", sizeof(struct basket), TABLE_NO_EXTRA,
					   basket_fields };

enum { EXIT_ASSERTED = 3 };

static void exit_as_asserted(int)
{
	_exit(EXIT_ASSERTED);
}

/* Checks that the function fails an assertion with this text, or that it returns if the text is
 * "". */
static void expect_assertion(void (*access)(struct arena *a), const char *expected)
{
	char text[1024] = "";
	int ends[2] = { -1, -1 };
	int status = 0;
	const pid_t pid = fflush(nullptr) == 0 && pipe(ends) == 0 ? fork() : -1;

	if (pid == 0) {
		struct arena a = {};

		if (signal(SIGABRT, exit_as_asserted) == SIG_ERR ||
		    dup2(ends[1], STDERR_FILENO) < 0)
			_exit(1);
		access(&a);
		_exit(0);
	}
	close(ends[1]);
	const bool has_ended = pid > 0 && waitpid(pid, &status, 0) == pid;
	const ssize_t n = read(ends[0], text, sizeof(text) - 1);

	close(ends[0]);
	CHECK(has_ended && n >= 0 && WIFEXITED(status));
	CHECK_STR(*expected && strstr(text, expected) ? expected : text, expected);
	CHECK_INT(WEXITSTATUS(status), *expected ? EXIT_ASSERTED : 0);
}

#define APPLE_AS_PEAR "a list of struct apple (8 bytes) is read as struct pear (8 bytes)"

static const struct basket *decode_basket(struct arena *a)
{
	struct basket *basket = arena_new(a, sizeof(*basket));

	if (model_parse(a, &basket_table, MODEL_API,
			slice_of("{\"Apples\":[{\"Weight\":1}],\"Crates\":[{\"Price\":2}]}"),
			basket, nullptr) < 0)
		_exit(1);
	return basket;
}

static void read_decoded_as_pear(struct arena *a)
{
	LIST_AT(&decode_basket(a)->apples, struct pear, 0)->weight++;
}

TEST(a_decoded_list_refuses_another_type_of_the_same_size)
{
	expect_assertion(read_decoded_as_pear, APPLE_AS_PEAR);
	expect_assertion(read_decoded_as_pear, "test_model_list_type.c:");
}

static void read_decoded_as_smaller(struct arena *a)
{
	LIST_AT(&decode_basket(a)->crates, struct apple, 0)->weight++;
}

TEST(a_decoded_list_of_one_element_refuses_a_smaller_type)
{
	expect_assertion(read_decoded_as_smaller,
			 "a list of struct crate (16 bytes) is read as struct apple (8 bytes)");
}

static void read_copied_as_pear(struct arena *a)
{
	struct apple apples[2] = {};
	const struct basket *copy =
		model_copy(a, &basket_table, &(struct basket){ .apples = { apples, 2 } });

	LIST_AT(&copy->apples, struct pear, 1)->weight++;
}

TEST(a_copied_list_refuses_another_type)
{
	expect_assertion(read_copied_as_pear, APPLE_AS_PEAR);
}

static void read_grown_as_pear(struct arena *a)
{
	struct list all = { arena_grow(a, nullptr, 0, sizeof(struct apple)), 1 };

	LIST_AT(&all, struct apple, 0)->weight++;
	all.items = arena_grow(a, all.items, all.count, sizeof(struct apple));
	all.count++;
	LIST_AT(&all, struct pear, 1)->weight++;
}

TEST(a_growing_list_keeps_the_type_of_its_first_access)
{
	expect_assertion(read_grown_as_pear, APPLE_AS_PEAR);
}

static void read_new_as_larger(struct arena *a)
{
	const struct list all = { arena_array(a, 2, sizeof(struct apple)), 2 };

	LIST_AT(&all, struct crate, 0)->price++;
}

TEST(the_first_access_to_a_list_must_have_the_size_of_its_elements)
{
	expect_assertion(read_new_as_larger, "(8 bytes) is read as struct crate (16 bytes)");
}

static void copy_pears_as_apples(struct arena *a)
{
	const struct basket basket = { .apples = { arena_array(a, 1, sizeof(struct pear)), 1 } };

	LIST_AT(&basket.apples, struct pear, 0)->weight++;
	model_copy(a, &basket_table, &basket);
}

TEST(a_table_refuses_a_list_that_was_filled_with_another_type)
{
	expect_assertion(copy_pears_as_apples,
			 "a list of struct pear (8 bytes) is read as struct apple (8 bytes)");
}

static void read_in_other_spellings(struct arena *a)
{
	const struct list all = { arena_array(a, 2, sizeof(struct apple *)), 2 };

	(void)LIST_AT(&decode_basket(a)->apples, const struct apple, 0);
	(void)LIST_AT(&all, struct apple *, 0);
	(void)LIST_AT(&all, const struct apple *const, 0);
}

TEST(const_is_no_part_of_a_lists_type)
{
	expect_assertion(read_in_other_spellings, "");
}

static void read_lists_that_share_an_address(struct arena *a)
{
	const struct list empty = { arena_array(a, 0, sizeof(struct pear)), 0 };
	const struct list crates = { arena_array(a, 2, sizeof(struct crate)), 2 };
	const struct list first = { &LIST_AT(&crates, struct crate, 0)->first, 1 };

	if (empty.items != crates.items)
		_exit(1);
	(void)LIST_AT(&empty, struct pear, 0);
	LIST_AT(&first, struct apple, 0)->weight++;
}

TEST(an_empty_list_and_a_first_member_may_share_the_address_of_another_list)
{
	expect_assertion(read_lists_that_share_an_address, "");
}

static void read_reused_memory(struct arena *a)
{
	const struct list apples = { arena_array(a, 2, sizeof(struct apple)), 2 };

	LIST_AT(&apples, struct apple, 0)->weight++;
	arena_reset(a);
	const struct list pears = { arena_new(a, 2 * sizeof(struct pear)), 2 };

	if (pears.items != apples.items)
		_exit(1);
	LIST_AT(&pears, struct pear, 0)->weight++;
}

TEST(reused_memory_has_lost_its_type)
{
	expect_assertion(read_reused_memory, "");
}
#endif
