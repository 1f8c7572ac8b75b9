/* grammar.h - random JSON that follows a table of the model. Pure.
 *
 * A new field is tested without a change here.
 */
#ifndef SB_UNIT_GRAMMAR_H
#define SB_UNIT_GRAMMAR_H
#include "base/buf.h"
#include "base/rng.h"
#include "applets/lib/model/table.h"

struct grammar;

/* A test's rule for one field. Lists of values are JSON with ' for ", separated by |. */
struct grammar_rule {
	const char *field; /* "Name", or "Table.Name"; the first matching rule is used */
	uint64_t percent; /* the share of objects that have the field, or 0 for grammar.percent */
	const char *values; /* the values to choose from, or NULL for those of the field's kind */
	void (*add)(struct grammar *g); /* writes the value instead; may be NULL */
};

struct grammar {
	struct rng rng;
	struct buf text;
	const struct grammar_rule *rules; /* ends with field = NULL */
	uint64_t percent;
	uint64_t more_in_five; /* the chance that a list gets another element */
	uint64_t one_wrong_in; /* one value in this many has a wrong type; 0 for none */
};

/* Both append to g->text. */
void grammar_add_one_of(struct grammar *g, const char *values);
void grammar_add_object(struct grammar *g, const struct table *table);
#endif
