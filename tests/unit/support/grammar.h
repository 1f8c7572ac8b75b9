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

/* What a test knows of a field. Lists of values are JSON with ' for ", separated by |. */
struct grammar_rule {
	const char *field; /* "Name", or "Table.Name"; the first rule that matches counts */
	uint64_t percent; /* of the objects that have the field; 0: grammar.percent */
	const char *values; /* NULL: those of the field's kind */
	void (*add)(struct grammar *g); /* writes the value instead; may be NULL */
};

struct grammar {
	struct rng rng;
	struct buf text;
	const struct grammar_rule *rules; /* ends with field = NULL */
	uint64_t percent;
	uint64_t more_in_five; /* the chance that a list gets another element */
	uint64_t one_wrong_in; /* values; 0: all have their field's type */
};

/* Both append to g->text. */
void grammar_add_one_of(struct grammar *g, const char *values);
void grammar_add_object(struct grammar *g, const struct table *table);
#endif
