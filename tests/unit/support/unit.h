/*
 * unit.h - the test harness. I/O (prints, maps guard pages).
 *
 * Test files contain TEST(name) { ... } blocks, which register themselves. All test files, core and
 * the applets are linked into one binary:
 *
 *	build/unit		runs every test, sorted by file and name
 *	build/unit http chunk	runs the tests whose "file:name" contains one of the words
 *
 * The last line is "N passed, N failed"; the exit status is 1 if any test failed.
 *
 * A failed check prints file:line, marks the test as failed and returns from the current function.
 * So use checks only in TEST bodies and in helpers that return void. After a helper that may fail,
 * continue only if !unit_failed().
 */
#ifndef SB_UNIT_UNIT_H
#define SB_UNIT_UNIT_H
#include <stdbool.h>
#include <stddef.h>

struct unit_test {
	const char *file;
	const char *name;
	void (*run)(void);
	struct unit_test *next;
};

/* Called by the constructors that TEST defines; t must exist until the program ends. */
void unit_register(struct unit_test *t);

/* Returns true if a check of the running test has failed. */
bool unit_failed(void);
/* Calls this function when the running test has ended, also by a failed check. Only the last one
 * counts. */
void unit_after_test(void (*call)(void));

/*
 * Returns a copy of n bytes that ends directly before an inaccessible page: reading or writing byte
 * n causes a crash. Another such page precedes the copy's pages. data may be NULL if n is 0; the
 * result is never NULL. Writable. Freed by the harness when the test ends.
 */
void *unit_guard(const void *data, size_t n);

/* Used by the macros: print failures, and return whether the check succeeded. */
bool unit_check(bool ok, const char *expr, const char *file, int line);
bool unit_check_int(long long actual, long long expected, const char *expr, const char *file,
		    int line);
bool unit_check_str(const char *actual, const char *expected, const char *expr, const char *file,
		    int line);
bool unit_check_mem(const void *actual, size_t n, const char *expected, const char *expr,
		    const char *file, int line);

#define TEST(test_name)                                                                    \
	static void t_##test_name(void);                                                   \
	static struct unit_test unit_##test_name = { __FILE__, #test_name, t_##test_name,  \
						     NULL };                               \
	__attribute__((constructor)) static void unit_add_##test_name(void)                \
	{                                                                                  \
		unit_register(&unit_##test_name);                                          \
	}                                                                                  \
	static void t_##test_name(void)

/* Checks that the expression is true. */
#define CHECK(expr)                                                                        \
	do {                                                                               \
		if (!unit_check((expr) ? true : false, #expr, __FILE__, __LINE__))         \
			return;                                                            \
	} while (0)

/* Checks that two integers are equal. Unsigned values above LLONG_MAX compare by their bits. */
#define CHECK_INT(actual, expected)                                                        \
	do {                                                                               \
		if (!unit_check_int((long long)(actual), (long long)(expected), #actual,   \
				    __FILE__, __LINE__))                                   \
			return;                                                            \
	} while (0)

/* Checks that two C strings are equal; NULL equals only NULL. */
#define CHECK_STR(actual, expected)                                                        \
	do {                                                                               \
		if (!unit_check_str((actual), (expected), #actual, __FILE__, __LINE__))    \
			return;                                                            \
	} while (0)

/* Checks that n bytes at ptr equal the C string expected (without its NUL). */
#define CHECK_MEM(ptr, n, expected)                                                        \
	do {                                                                               \
		if (!unit_check_mem((ptr), (n), (expected), #ptr, __FILE__, __LINE__))     \
			return;                                                            \
	} while (0)

#endif
