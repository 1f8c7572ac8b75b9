/* answer.h - encodes and decodes the answers of the API. Pure.
 *
 * The manager that answers may be older or newer than the command that asks. So a command must
 * bear a missing member, an unknown member, and an unknown name of an enum.
 *
 * Our own answers have structs with tables (volume_answer.h, move_answer.h, health_answer.h), which
 * the manager fills and the commands read. They follow two rules:
 *
 * - The manager omits a string that is NULL. After answer_decode, an absent string is "".
 * - An open enum has the value 0 for every name that this version does not know, and its member
 *   NAME_text keeps that name, so that a command can still print it (answer_name).
 */
#ifndef SB_MODEL_ANSWER_H
#define SB_MODEL_ANSWER_H
#include "applets/lib/model/table.h"

/* Defines the table row of an open enum, which accepts names that this version does not know. Does
 * not compile unless the slice MEMBER_text, which keeps the name, directly precedes the member. */
#define ANSWER_OPEN_ENUM(type, member, json, names_) \
	{ .name = (json), \
	  .kind = FIELD_ENUM, \
	  .flags = FIELD_KEPT | FIELD_LENIENT | \
		   0 * sizeof(char[offsetof(struct type, member##_text) + sizeof(struct slice) == \
						   offsetof(struct type, member) ? \
					   1 : \
					   -1]), \
	  FIELD_PLACE(type, member), \
	  .names = (names_) }

/* As model_decode with MODEL_API, but fills *out even if it returns an error: each value that it
 * cannot read, such as a new name of an enum, counts as absent. msg names the first of them.
 * Lists may be longer than MODEL_LIST_MAX. */
[[nodiscard]] int model_decode_answer(struct arena *a, const struct table *table,
				      const struct json *node, void *out, struct errmsg *msg);
/* As model_encode with MODEL_API, but writes only the members, into an object that is open. */
void model_encode_members(struct json_writer *w, const struct table *table, const void *in);

/* As model_decode_answer, for the tables of our own answers. node may be NULL. */
void answer_decode(struct arena *a, const struct table *table, const struct json *node, void *out);
/* Decodes each element of an array, which may be NULL, into a list in a. */
struct list answer_decode_list(struct arena *a, const struct table *table,
			       const struct json *array);
/* Replaces each absent string of the table by "", also in the structs and lists below it. */
void answer_fill_strings(const struct table *table, void *in_out);
/* Returns a copy of the number in a, for a member that may be absent. */
uint64_t *answer_number(struct arena *a, uint64_t value);
/* Returns an open enum's name as the manager has sent it, in a. text: its member NAME_text. */
const char *answer_name(struct arena *a, struct slice text);
#endif
