/* Loads single values of a compose file. The text counts, not YAML's type: 5 and "5" are the same
 * number, so a variable can replace either. */
#include <stdckdint.h>
#include <string.h>

#include "applets/stack/load/command_words.h"
#include "applets/stack/load/private.h"
#include "applets/lib/cli/words.h"
#include "base/ascii.h"
#include "base/timefmt.h"

int value_node(struct loader *l, const struct yaml *value, void *to)
{
	(void)l;
	*(const struct yaml **)to = value;
	return 0;
}

/* Returns the text of a scalar that is not null. */
static int read_scalar(struct loader *l, const struct yaml *value, const char *what,
		       struct slice *text)
{
	if (value->type != YAML_SCALAR || yaml_is_null(value))
		return load_fail(l, value, "must be %s", what);
	*text = value->text;
	return 0;
}

static int refuse_scalar(struct loader *l, const struct yaml *value, const char *what)
{
	return load_fail(l, value, "\"%.*s\" is not %s", SLICE_SHOWN(value->text), what);
}

int value_text(struct loader *l, const struct yaml *value, void *to)
{
	const char **text = to;
	struct slice s;

	if (read_scalar(l, value, "a text", &s) < 0)
		return ERR_INVALID;
	*text = load_copy(l, value, s);
	return *text ? 0 : ERR_LIMIT;
}

int value_bool(struct loader *l, const struct yaml *value, void *to)
{
	struct yaml plain = *value;
	struct slice s;

	if (read_scalar(l, value, "true or false", &s) < 0)
		return ERR_INVALID;
	if (load_is_compose(l)) {
		char *word = arena_str(l->arena, s);

		for (char *c = word; *c; c++)
			*c = ascii_lower(*c);
		plain.text = slice_of(word);
		if (words_have("y n", plain.text))
			plain.text = *word == 'y' ? SLICE("yes") : SLICE("no");
	}
	plain.plain = 1;
	return yaml_to_bool(&plain, to) < 0 ? refuse_scalar(l, value, "true or false") : 0;
}

int value_bool_opt(struct loader *l, const struct yaml *value, void *to)
{
	int *flag = arena_new(l->arena, sizeof(*flag));

	*(int **)to = flag;
	return value_bool(l, value, flag);
}

static int cut_one_of(struct slice *rest, const char *chars)
{
	if (rest->len == 0 || !memchr(chars, rest->data[0], strlen(chars)))
		return 0;
	*rest = slice_skip(*rest, 1);
	return 1;
}

/* Parses an integer as YAML 1.1 writes it: 12, -12, 1_000, 0x1f, 0b11, and octal 0o17 or 017. */
static int parse_yaml_integer(struct slice s, int64_t *to)
{
	static const char digits[] = "0123456789abcdef";
	int is_negative = slice_has_prefix(s, "-");
	int64_t n = 0, base = 10;

	(void)cut_one_of(&s, "+-");	/* the sign may be missing */
	if (s.len > 1 && cut_one_of(&s, "0"))
		base = cut_one_of(&s, "xX") ? 16 : cut_one_of(&s, "bB") ? 2 :
			cut_one_of(&s, "oO") ||
			(slice_find(s, '8') == s.len && slice_find(s, '9') == s.len) ? 8 : 10;
	for (size_t i = 0; i < s.len; i++) {
		const char *digit = memchr(digits, ascii_lower(s.data[i]), (size_t)base);

		if (i && s.data[i] == '_')
			continue;
		if (!digit || n > (INT64_MAX - (digit - digits)) / base)
			return ERR_INVALID;
		n = n * base + (digit - digits);
	}
	*to = is_negative ? -n : n;
	return s.len ? 0 : ERR_INVALID;
}

/* Rewrites a number for Compose's dialect without its exponent, and with at most nine digits after
 * the point and no zero at their end: 2.5e3k becomes 2500k. Returns any other text as it is. */
static struct slice positional_number(struct loader *l, struct slice text)
{
	enum { SHIFT_MAX = 30, FRACTION_DIGITS = 9 };
	static const char digits[] = "0123456789";
	const char *whole = arena_str(l->arena, text);
	const int whole_len = (int)strspn(whole, digits);
	const char *fraction = whole + whole_len + (whole[whole_len] == '.');
	const int fraction_len = (int)strspn(fraction, digits);
	const char *unit = fraction + fraction_len;
	int64_t shift = 0;

	if (!load_is_compose(l) || whole_len + fraction_len == 0 || text.len > SHIFT_MAX)
		return text;
	if (ascii_lower(*unit) == 'e') {
		const char *power = unit + 1 + (unit[1] == '+');

		unit = power + (*power == '-');
		unit += strspn(unit, digits);
		if (slice_to_i64((struct slice){ power, (size_t)(unit - power) }, &shift) < 0 ||
		    shift < -SHIFT_MAX || shift > SHIFT_MAX)
			return text;
	}
	const char *padded = arena_printf(l->arena, "%0*d%.*s%.*s%0*d", SHIFT_MAX + 1, 0, whole_len,
		whole, fraction_len, fraction, SHIFT_MAX + FRACTION_DIGITS, 0);
	const char *point = padded + SHIFT_MAX + 1 + whole_len + shift;
	int kept = FRACTION_DIGITS;

	while (padded + 1 < point && *padded == '0')
		padded++;
	while (kept && point[kept - 1] == '0')
		kept--;
	return slice_of(arena_printf(l->arena, "%.*s%s%.*s%s", (int)(point - padded), padded,
				     kept ? "." : "", kept, point, unit));
}

/* A quoted number and the value of a variable are decimal. */
static int parse_integer_of(struct loader *l, const struct yaml *value, int64_t *to)
{
	if (!value->plain)
		return slice_to_i64(value->text, to);
	if (parse_yaml_integer(value->text, to) == 0)
		return 0;
	return slice_to_i64(positional_number(l, value->text), to);
}

/* Parses a duration that may begin with weeks and days, as in 1w2d12h. */
static int parse_long_duration(struct loader *l, struct slice text, int64_t *to)
{
	static const struct {
		char letter;
		int hours;
	} units[] = { { 'w', 7 * 24 }, { 'd', 24 } };
	int64_t sum = 0, part;

	for (size_t i = 0; i < sizeof(units) / sizeof(*units); i++) {
		if (slice_find(text, units[i].letter) == text.len)
			continue;
		const struct slice count = slice_cut(&text, units[i].letter);
		const char *hours = arena_printf(l->arena, "%.*sh", SLICE_SHOWN(count));

		if (strspn(hours, "0123456789.") != count.len ||
		    duration_parse(slice_of(hours), &part) < 0 ||
		    ckd_mul(&part, part, units[i].hours) || ckd_add(&sum, sum, part))
			return ERR_INVALID;
		if (!text.len)
			text = SLICE("0");
	}
	return duration_parse(text, &part) < 0 || ckd_add(to, sum, part) ? ERR_INVALID : 0;
}

int value_count(struct loader *l, const struct yaml *value, void *to)
{
	int64_t *n = to;
	struct slice s;

	if (read_scalar(l, value, "a number", &s) < 0)
		return ERR_INVALID;
	return parse_integer_of(l, value, n) < 0 || *n < 0 ?
		refuse_scalar(l, value, "a number, 0 or more") : 0;
}

int value_count_opt(struct loader *l, const struct yaml *value, void *to)
{
	uint64_t *n = arena_new(l->arena, sizeof(*n));

	*(uint64_t **)to = n;
	return value_count(l, value, n);
}

int value_integer(struct loader *l, const struct yaml *value, void *to)
{
	struct slice s;

	if (read_scalar(l, value, "a number", &s) < 0)
		return ERR_INVALID;
	return parse_integer_of(l, value, to) < 0 ? refuse_scalar(l, value, "a number") : 0;
}

int value_duration(struct loader *l, const struct yaml *value, void *to)
{
	struct slice s;

	if (read_scalar(l, value, "a duration such as 1m30s", &s) < 0)
		return ERR_INVALID;
	if ((load_is_compose(l) ? parse_long_duration(l, s, to) : duration_parse(s, to)) < 0)
		return refuse_scalar(l, value, "a duration such as 1m30s");
	return 0;
}

int value_duration_opt(struct loader *l, const struct yaml *value, void *to)
{
	int64_t *ns = arena_new(l->arena, sizeof(*ns));

	*(int64_t **)to = ns;
	return value_duration(l, value, ns);
}

int value_size(struct loader *l, const struct yaml *value, void *to)
{
	struct slice s;

	if (read_scalar(l, value, "a size such as 64M", &s) < 0)
		return ERR_INVALID;
	if (load_is_compose(l) && value->plain && !slice_has_prefix(s, "-") &&
	    parse_yaml_integer(s, to) == 0)
		return 0;
	if (size_parse(positional_number(l, s), to) < 0)
		return refuse_scalar(l, value, "a size such as 64M");
	return 0;
}

int value_nano(struct loader *l, const struct yaml *value, void *to)
{
	int64_t *nano = to;
	struct slice s;

	if (read_scalar(l, value, "a number such as 0.5", &s) < 0)
		return ERR_INVALID;
	if (slice_to_fixed(positional_number(l, s), 9, nano) < 0 || *nano < 0)
		return refuse_scalar(l, value, "a number such as 0.5, with at most 9 digits after "
				     "the point");
	return 0;
}

int value_mode(struct loader *l, const struct yaml *at, void *to)
{
	struct slice text = at->text;
	int64_t *mode = to;

	/* In Compose, a quoted mode and the value of a variable are octal. */
	if (load_is_compose(l) && !at->plain && !(text.len > 1 && ascii_is_letter(text.data[1])))
		text = slice_of(arena_printf(l->arena, "0o%.*s", SLICE_SHOWN(text)));
	return parse_yaml_integer(text, mode) < 0 || *mode < 0 || *mode > 07777 ?
		refuse_scalar(l, at, "a mode such as 0440") : 0;
}

int value_choice(struct loader *l, const struct yaml *value, const char *const *names, int *to)
{
	struct slice s = { 0 };
	struct buf all;

	if (read_scalar(l, value, "a text", &s) < 0)
		return ERR_INVALID;
	for (*to = 0; names[*to]; ++*to)
		if (slice_is(s, names[*to]))
			return 0;
	buf_init(&all, ERRMSG_MAX);
	for (int i = 0; names[i]; i++)
		buf_printf(&all, "%s%s", i == 0 ? "" : names[i + 1] ? ", " : " or ", names[i]);
	refuse_scalar(l, value, buf_str(&all));
	buf_done(&all);
	return ERR_INVALID;
}

/* ---- lists --------------------------------------------------------------------- */

int value_strings(struct loader *l, const struct yaml *value, void *to)
{
	struct strings *list = to;
	int err = load_check_list(l, value);

	if (err < 0)
		return err;
	*list = (struct strings){ arena_array(l->arena, value->count + 1, sizeof(char *)), 0 };
	for (const struct yaml *item = value->first; item && err == 0; item = item->next)
		err = value_text(l, item, (void *)&list->items[list->count++]);
	return err;
}

int value_string_or_list(struct loader *l, const struct yaml *value, void *to)
{
	struct strings *list = to;
	const char *text = NULL;
	int err;

	if (value->type == YAML_LIST)
		return value_strings(l, value, to);
	err = value_text(l, value, (void *)&text);
	if (err == 0) {
		*list = (struct strings){ NULL, 0 };
		load_string(l, list, text);
	}
	return err;
}

static int split_compose_command(struct loader *l, const struct yaml *value, struct strings *to)
{
	struct command_words command;
	const int err = command_words_split(l->arena, value->text, &command, l->msg);

	if (err < 0)
		return load_placed(l, err, value);
	if (command.dropped.len)
		load_warn(l, value, "the command ends before its first %c, as in Compose, because "
			  "no shell runs it: write it as sh -c '...'", command.dropped.data[0]);
	*to = command.words;
	return 0;
}

int value_command(struct loader *l, const struct yaml *value, void *to)
{
	const char *text = NULL;
	int err;

	if (yaml_is_null(value))
		return 0;
	if (value->type == YAML_LIST)
		return value_strings(l, value, to);
	err = value_text(l, value, (void *)&text);
	if (err < 0)
		return err;
	if (load_is_compose(l))
		return split_compose_command(l, value, to);
	err = words_split(l->arena, slice_of(text), to, l->msg);
	return err < 0 ? load_placed(l, err, value) : 0;
}

/* ---- key=value ----------------------------------------------------------------- */

/* value: the end of a scalar's text, so a NUL follows it. */
static int put_pair(struct loader *l, const struct yaml *at, struct slice key, struct slice value,
		    struct map *m)
{
	if (key.len == 0)
		return load_fail(l, at, "has an empty name");
	if (load_spend(l, at, key.len + value.len) < 0)
		return ERR_LIMIT;
	map_set(m, key, (void *)(uintptr_t)value.data);
	return 0;
}

/* Cuts digits off the start of *rest and returns how many; YAML allows '_' between them. */
static size_t cut_digits(struct slice *rest)
{
	size_t n = 0;

	while (n < rest->len && ((rest->data[n] >= '0' && rest->data[n] <= '9') ||
				 (n && rest->data[n] == '_')))
		n++;
	*rest = (struct slice){ rest->data + n, rest->len - n };
	return n;
}

/* Returns 1 if s is a number or a date that Docker's client writes differently, because it reads it
 * as YAML: 022 becomes 18, and 1.10 becomes 1.1. */
static int is_rewritten_number(struct slice s)
{
	struct slice rest = s, digits;
	int plus = slice_has_prefix(s, "+"), point, power;
	size_t whole, part = 0;
	int64_t n;

	if (s.len == 0 || ascii_is_letter(s.data[0]))
		return 0;
	cut_one_of(&rest, "+-");
	digits = rest;
	whole = cut_digits(&rest);
	if (whole == 4 && cut_one_of(&rest, "-"))
		return cut_digits(&rest) && cut_one_of(&rest, "-") && cut_digits(&rest) &&
			(rest.len == 0 || cut_one_of(&rest, "Tt "));
	if (parse_yaml_integer(s, &n) == 0)
		return plus || slice_find(s, '_') < s.len || (digits.data[0] == '0' && s.len > 1);
	point = cut_one_of(&rest, ".");
	if (point)
		part = cut_digits(&rest);
	power = cut_one_of(&rest, "eE");
	if (power) {
		cut_one_of(&rest, "+-");
		power = cut_digits(&rest) ? 1 : -1;
	}
	if (rest.len || whole + part == 0 || power < 0)
		return 0;
	/* Go writes large and small numbers with an exponent, and rounds to 17 digits. */
	if (point ? whole > 6 || whole + part > 16 || slice_has_prefix(digits, "0.0000") :
	    whole > 18)
		return 1;
	return plus || power || slice_find(s, '_') < s.len ||
		(whole > 1 && digits.data[0] == '0') ||
		(point && (whole == 0 || part == 0 || s.data[s.len - 1] == '0'));
}

static int put_member(struct loader *l, const struct yaml *child, struct map *m)
{
	struct slice value = child->text;

	if (child->type != YAML_SCALAR)
		return load_fail(l, child, "\"%.*s\" must be a text, a number or nothing",
			SLICE_SHOWN(child->key));
	if (child->plain && is_rewritten_number(value))
		load_warn(l, child, "\"%.*s\": %.*s is kept as it is written; docker's client "
			"would change the number: write it in quotes",
			SLICE_SHOWN(child->key), SLICE_SHOWN(value));
	if (load_is_compose(l) && child->plain && words_have("True TRUE False FALSE", value))
		value = value.data[0] == 'T' ? SLICE("true") : SLICE("false");
	if (yaml_is_null(child))
		value = (struct slice){ NULL, 0 };
	else if (!value.data)
		value = SLICE("");
	return put_pair(l, child, child->key, value, m);
}

static int put_line(struct loader *l, const struct yaml *item, struct map *m)
{
	struct slice rest, key;

	if (item->type != YAML_SCALAR || yaml_is_null(item))
		return load_fail(l, item, "must be a list of texts key=value, or a mapping");
	rest = item->text;
	key = slice_cut(&rest, '=');
	return put_pair(l, item, key, rest, m);
}

int value_pairs(struct loader *l, const struct yaml *value, struct map *m)
{
	int err;

	if (value->type == YAML_SCALAR)
		return load_fail(l, value, "must be a mapping, or a list of key=value");
	if (value->count > MODEL_LIST_MAX)
		return load_error(l, ERR_LIMIT, value, "has more than %d elements", MODEL_LIST_MAX);
	for (const struct yaml *child = value->first; child; child = child->next) {
		err = value->type == YAML_MAP ? put_member(l, child, m) : put_line(l, child, m);
		if (err < 0)
			return err;
	}
	return 0;
}

int value_labels(struct loader *l, const struct yaml *value, void *to)
{
	struct map m;
	int err;

	map_init(&m);
	err = value_pairs(l, value, &m);
	*(struct labels *)to = load_labels_of(l, &m);
	return err;
}

int value_options(struct loader *l, const struct yaml *value, void *to)
{
	if (value->type != YAML_MAP)
		return load_fail(l, value, "must be a mapping");
	return value_labels(l, value, to);
}
