/* Implements htpasswd.h. A hash that a shell or a compose file has cut at a '$' must be an error,
 * so each form is checked to its last character. */
#include "applets/lib/routes/htpasswd.h"
#include "base/ascii.h"
#include "base/err.h"

enum {
	COST_MIN = 4,
	COST_MAX = 17, /* bcrypt's cost, as in htpasswd: about 10 s */
	ROUNDS_MAX = 9999999, /* of SHA crypt, as in musl */
	USER_MAX = 255, /* as in htpasswd */
};

static bool has_hash_digits(struct slice text, size_t count, const char *others)
{
	for (size_t i = 0; i < text.len; i++)
		if (!ascii_is_alnum(text.data[i]) && text.data[i] != others[0] &&
		    text.data[i] != others[1])
			return false;
	return text.len == count;
}

static bool is_salted_hash(struct slice rest, size_t salt_max, size_t digits)
{
	struct slice salt = slice_cut(&rest, '$');

	return salt.len <= salt_max && has_hash_digits(rest, digits, "./");
}

static bool is_known_hash(struct slice rest)
{
	struct slice form;
	uint64_t work;

	if (slice_has_prefix(rest, "{SHA}"))
		return rest.data[rest.len - 1] == '=' &&
		       has_hash_digits((struct slice){ rest.data + 5, rest.len - 6 }, 27, "+/");
	if (!slice_has_prefix(rest, "$"))
		return has_hash_digits(rest, 13, "./");
	rest = slice_skip(rest, 1);
	form = slice_cut(&rest, '$');
	if (slice_is(form, "apr1") || slice_is(form, "1"))
		return is_salted_hash(rest, 8, 22);
	if (form.len == 2 && form.data[0] == '2' && memchr("abxy", form.data[1], 4))
		return slice_find(rest, '$') == 2 &&
		       slice_to_u64(slice_cut(&rest, '$'), COST_MAX, &work) == 0 &&
		       work >= COST_MIN && has_hash_digits(rest, 53, "./");
	if (slice_has_prefix(rest, "rounds=") &&
	    slice_to_u64(slice_after(slice_cut(&rest, '$'), "rounds="), ROUNDS_MAX, &work) < 0)
		return false;
	return (slice_is(form, "5") && is_salted_hash(rest, 16, 43)) ||
	       (slice_is(form, "6") && is_salted_hash(rest, 16, 86));
}

int htpasswd_parse(struct slice line, struct htpasswd_user *user)
{
	struct slice name, hash;

	if (slice_has_prefix(line, "\xef\xbb\xbf"))
		line = slice_skip(line, 3);
	line = slice_trim(line);
	if (!line.len || line.data[0] == '#')
		return 0;
	for (size_t i = 0; i < line.len; i++)
		if ((uint8_t)line.data[i] < ' ' && line.data[i] != '\t')
			return ERR_INVALID;
	name = slice_trim(slice_cut(&line, ':'));
	hash = slice_trim(slice_cut(&line, ':'));
	if (!name.len || name.len > USER_MAX || !is_known_hash(hash))
		return ERR_INVALID;
	*user = (struct htpasswd_user){ name, hash };
	return 1;
}
