/* Implements model/problem.h. Other processes and other nodes write the texts, so each text is
 * cut and cleaned when it enters a list. */
#include "applets/lib/model/problem.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"

enum { KIND_MAX = 32 };

struct stored_problem {
	struct problem problem; /* points into the arrays below */
	char kind[KIND_MAX + 1], subject[PROBLEM_SUBJECT_MAX + 1], detail[PROBLEM_DETAIL_MAX + 1];
};

struct problem_key {
	char text[KIND_MAX + PROBLEM_SUBJECT_MAX + 2];
};

/* Copies at most max bytes, with blanks in place of control characters. Does not cut inside a UTF-8
 * character. */
static void copy_plain_text(char *to, size_t max, struct slice text)
{
	size_t len = text.len < max ? text.len : max;

	while (len && len < text.len && (text.data[len] & 0xc0) == 0x80)
		len--;
	for (size_t i = 0; i < len; i++) {
		unsigned char c = (unsigned char)text.data[i];

		to[i] = (char)(c < ' ' || c == 0x7f ? ' ' : c);
	}
	to[len] = '\0';
}

static struct slice name_problem(struct problem_key *key, const char *kind, const char *subject)
{
	char plain[PROBLEM_SUBJECT_MAX + 1];

	copy_plain_text(plain, PROBLEM_SUBJECT_MAX, slice_of(subject));
	/* key->text is large enough */
	(void)snprintf(key->text, sizeof(key->text), "%s %s", kind, plain);
	return slice_of(key->text);
}

static void store_problem(struct problems *p, struct slice kind, struct slice subject,
			  struct slice detail)
{
	struct stored_problem fresh, *stored;
	struct problem_key text;
	struct slice key;

	copy_plain_text(fresh.kind, KIND_MAX, kind);
	copy_plain_text(fresh.subject, PROBLEM_SUBJECT_MAX, subject);
	copy_plain_text(fresh.detail, PROBLEM_DETAIL_MAX, detail);
	if (!fresh.kind[0] || strchr(fresh.kind, ' '))
		return;
	key = name_problem(&text, fresh.kind, fresh.subject);
	stored = map_get(&p->items, key);
	if (stored ? strcmp(stored->detail, fresh.detail) == 0 :
		     p->items.count >= PROBLEMS_OF_NODE_MAX)
		return;
	if (!stored) {
		stored = mem_new(sizeof(*stored));
		map_set(&p->items, key, stored);
	}
	fresh.problem = (struct problem){ stored->kind, stored->subject, stored->detail };
	*stored = fresh;
	p->changes++;
}

void problems_done(struct problems *p)
{
	map_done_with_values(&p->items);
}

void problems_set(struct problems *p, enum problem_kind kind, const char *subject,
		  const char *detail)
{
	problems_add(p, &(struct problem){ problem_kinds[kind].name, subject, detail });
}

void problems_add(struct problems *p, const struct problem *problem)
{
	store_problem(p, slice_of(problem->kind), slice_of(problem->subject),
		      slice_of(problem->detail));
}

static struct map_entry *find_problem_entry(const struct problems *p, enum problem_kind kind,
					    const char *subject)
{
	struct problem_key text;
	struct map_entry *e;
	struct slice key;

	if (!p->items.count)
		return NULL;
	key = name_problem(&text, problem_kinds[kind].name, subject);
	e = subject ? map_find(&p->items, key) : map_from(&p->items, key);
	return e && slice_has_prefix(e->key, text.text) ? e : NULL;
}

void problems_clear(struct problems *p, enum problem_kind kind, const char *subject)
{
	for (struct map_entry *e = find_problem_entry(p, kind, subject); e;
	     e = find_problem_entry(p, kind, subject)) {
		mem_free(map_remove(&p->items, e->key));
		p->changes++;
	}
}

const struct problem *problems_find(const struct problems *p, enum problem_kind kind,
				    const char *subject)
{
	const struct map_entry *e = find_problem_entry(p, kind, subject);

	return e ? e->value : NULL;
}

void problems_write(const struct problems *p, struct buf *out)
{
	for (struct map_entry *e = map_first(&p->items); e; e = map_next(e)) {
		const struct problem *problem = e->value;

		buf_printf(out, "%s%s%s\n", e->key.data, *problem->detail ? "\t" : "",
			   problem->detail);
	}
}

static bool has_same_problems(const struct problems *a, const struct problems *b)
{
	for (struct map_entry *e = map_first(&a->items); e; e = map_next(e)) {
		const struct problem *ours = e->value, *theirs = map_get(&b->items, e->key);

		if (!theirs || strcmp(ours->detail, theirs->detail) != 0)
			return false;
	}
	return a->items.count == b->items.count;
}

void problems_read(struct problems *p, struct slice lines)
{
	struct problems fresh = { .changes = 0 };

	while (lines.len) {
		struct slice detail = slice_cut(&lines, '\n');
		struct slice subject = slice_cut(&detail, '\t');
		struct slice kind = slice_cut(&subject, ' ');

		store_problem(&fresh, kind, subject, detail);
	}
	fresh.changes = p->changes + !has_same_problems(p, &fresh);
	problems_done(p);
	*p = fresh;
}

const struct problem_words *problem_words(const char *kind)
{
	static const struct problem_words unknown = {
		"unknown",
		SEVERITY_WARNING,
		HITS_SERVICE,
		"its newer swarmbox reports a problem: $1 $2",
		"Run 'swarmbox doctor' there",
	};

	for (int i = 0; i < PROBLEM_KINDS; i++) {
		if (strcmp(problem_kinds[i].name, kind) == 0)
			return &problem_kinds[i];
	}
	return &unknown;
}

struct problem_port problem_port(const struct problem *p)
{
	static const char digits[] = "0123456789";
	const char *slash = p->subject ? strchr(p->subject, '/') : NULL, *at = slash;
	uint64_t number = 0;

	if (problem_words(p->kind)->hits != HITS_PORT || (!slash && !p->detail))
		return (struct problem_port){ 0 };
	while (slash && at > p->subject && strchr(digits, at[-1]))
		at--;
	if (!slash)
		at = p->detail + strcspn(p->detail, digits);
	/* After an error, the number stays 0. */
	(void)slice_to_u64((struct slice){ at, strspn(at, digits) }, UINT16_MAX, &number);
	return (struct problem_port){ (uint16_t)number, slice_has_prefix(slice_of(slash), "/udp") };
}

const char *problem_fill(struct arena *a, const char *text, const char *subject, const char *detail)
{
	const char *filled;
	struct buf out;

	buf_init(&out, PROBLEMS_TEXT_MAX);
	for (; *text; text++) {
		if (text[0] == '$' && (text[1] == '1' || text[1] == '2'))
			buf_add_str(&out, *++text == '1' ? subject : detail);
		else
			buf_add_char(&out, *text);
	}
	filled = arena_str(a, buf_slice(&out));
	buf_done(&out);
	return filled;
}
