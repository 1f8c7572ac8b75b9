/* Reads pax records: "LENGTH KEY=VALUE\n", where the length counts the whole record. The value may
 * have any bytes. See tar_private.h. */
#include "base/ascii.h"
#include "codec/base64.h"
#include "tar_private.h"

#define BSD_XATTR_KEY "LIBARCHIVE.xattr."

enum { NS_DIGITS = 9, NS_PER_S = 1000000000 };

static int parse_pax_time(struct slice text, struct tar_entry *e)
{
	struct slice whole = slice_cut(&text, '.');
	uint32_t ns = 0;

	if (slice_to_i64(whole, &e->mtime_s) < 0 || e->mtime_s == INT64_MIN)
		return ERR_CORRUPT;
	for (size_t i = 0; i < NS_DIGITS; i++) {
		uint32_t digit = i < text.len ? (uint32_t)(text.data[i] - '0') : 0;

		if (digit > 9)
			return ERR_CORRUPT;
		ns = ns * 10 + digit;
	}
	if (ns && whole.data[0] == '-') {
		e->mtime_s--;
		ns = NS_PER_S - ns;
	}
	e->mtime_ns = ns;
	return 0;
}

static int parse_pax_id(struct slice text, uint32_t *id)
{
	uint64_t value;

	if (slice_to_u64(text, UINT32_MAX, &value) < 0)
		return ERR_CORRUPT;
	*id = (uint32_t)value;
	return 0;
}

/* Returns the byte of "%3D" at the start of text, or -1. */
static int percent_code(struct slice text)
{
	static const char digits[] = "0123456789abcdef";
	const char *high, *low;

	if (text.len < 3 || text.data[0] != '%')
		return -1;
	high = memchr(digits, ascii_lower(text.data[1]), sizeof(digits) - 1);
	low = memchr(digits, ascii_lower(text.data[2]), sizeof(digits) - 1);
	return high && low ? (int)((high - digits) * 16 + (low - digits)) : -1;
}

/* The name is percent-encoded, at least its '=' and '%'. */
static int set_pax_attribute(struct arena *a, struct tar_entry *e, struct slice name,
			     struct slice value)
{
	struct slice *kept = arena_new(a, sizeof(*kept));
	char *plain = arena_new(a, name.len + 1);
	size_t n = 0;

	while (name.len) {
		int code = percent_code(name);

		plain[n++] = (char)(code < 0 ? name.data[0] : code);
		name = slice_skip(name, code < 0 ? 1 : 3);
	}
	if (!n || strlen(plain) != n)
		return ERR_CORRUPT;
	*kept = value;
	map_set(&e->attributes, slice_of(plain), kept);
	return 0;
}

/* bsdtar writes the value in base64, without padding. */
static int set_bsd_attribute(struct arena *a, struct tar_entry *e, struct slice name,
			     struct slice text)
{
	struct buf padded, value;
	int err;

	buf_init(&padded, TAR_EXTENSION_MAX + 3);
	buf_init(&value, TAR_EXTENSION_MAX);
	buf_add_slice(&padded, text);
	buf_add(&padded, "===", (4 - text.len % 4) % 4);
	err = base64_decode(buf_slice(&padded), &value);
	if (err == 0)
		err = set_pax_attribute(a, e, name, arena_copy(a, buf_slice(&value)));
	buf_done(&padded);
	buf_done(&value);
	return err;
}

/* Of GNU's three formats for sparse files, only 1.0 is still written by default. */
static int apply_sparse_record(struct slice key, struct slice value, struct tar_entry *e,
			       struct tar_pax *pax)
{
	pax->is_sparse = 1;
	if (slice_is(key, "realsize"))
		return slice_to_u64(value, INT64_MAX, &e->size);
	if (slice_is(key, "name")) {
		pax->sparse_path = value;
		return 0;
	}
	if (slice_is(key, "major") || slice_is(key, "minor"))
		return slice_is(value, slice_is(key, "major") ? "1" : "0") ? 0 : ERR_UNSUPPORTED;
	return ERR_UNSUPPORTED;
}

/* Ignores what Linux does not store, or a volume does not need: owners' names, other times. */
static int apply_pax_record(struct arena *a, struct slice key, struct slice value,
			    struct tar_entry *e, struct tar_pax *pax)
{
	if (slice_has_prefix(key, TAR_XATTR_KEY))
		return set_pax_attribute(a, e, slice_after(key, TAR_XATTR_KEY), value);
	if (slice_has_prefix(key, BSD_XATTR_KEY))
		return set_bsd_attribute(a, e, slice_after(key, BSD_XATTR_KEY), value);
	if (!value.len)
		return 0;
	if (slice_has_prefix(key, "GNU.sparse."))
		return apply_sparse_record(slice_after(key, "GNU.sparse."), value, e, pax);
	if (slice_is(key, "size"))
		return slice_to_u64(value, INT64_MAX, &pax->stored);
	if (slice_is(key, "uid") || slice_is(key, "gid"))
		return parse_pax_id(value, key.data[0] == 'u' ? &e->uid : &e->gid);
	if (slice_is(key, "mtime"))
		return parse_pax_time(value, e);
	if (slice_is(key, "path"))
		e->path = value;
	if (slice_is(key, "linkpath"))
		e->link = value;
	for (int i = 0; i < TAR_ACLS; i++) {
		if (slice_is(key, tar_acl_kinds[i].key))
			pax->acls[i] = value;
	}
	return 0;
}

int tar_pax_apply(struct arena *a, struct slice records, struct tar_entry *e, struct tar_pax *pax,
		  struct errmsg *msg)
{
	while (records.len) {
		size_t digits = slice_find(records, ' ');
		struct slice key, value;
		uint64_t length;
		int err;

		if (slice_to_u64((struct slice){ records.data, digits }, records.len, &length) <
			    0 ||
		    length < digits + 2 || records.data[length - 1] != '\n')
			return errmsg_set(msg, ERR_CORRUPT, "a pax record has a wrong length");
		value = (struct slice){ records.data + digits + 1, (size_t)length - digits - 2 };
		key = slice_cut(&value, '=');
		err = value.data ? apply_pax_record(a, key, value, e, pax) : ERR_CORRUPT;
		if (err == ERR_UNSUPPORTED)
			return errmsg_set(msg, err,
					  "a sparse file has an old format: create the archive "
					  "without --sparse-version");
		if (err < 0)
			return errmsg_set(msg, ERR_CORRUPT, "the pax record %.*s is invalid",
					  SLICE_SHOWN(key));
		records = slice_skip(records, (size_t)length);
	}
	return 0;
}

int tar_pax_finish(struct arena *a, struct tar_entry *e, const struct tar_pax *pax,
		   struct errmsg *msg)
{
	const struct slice *access;

	if (pax->sparse_path.len)
		e->path = pax->sparse_path;
	for (int i = 0; i < TAR_ACLS; i++) {
		struct slice name = slice_of(tar_acl_kinds[i].attribute), value;
		int err;

		if (!slice_trim(pax->acls[i]).len || map_get(&e->attributes, name))
			continue;
		err = tar_acl_parse(a, pax->acls[i], &value);
		if (err == ERR_UNSUPPORTED)
			return errmsg_set(
				msg, err,
				"the ACL of %.*s has names in place of numbers: create the "
				"archive with --xattrs",
				SLICE_SHOWN(e->path));
		if (err < 0)
			return errmsg_set(msg, err, "the ACL of %.*s is invalid",
					  SLICE_SHOWN(e->path));
		(void)set_pax_attribute(a, e, name, value); /* the name is valid */
	}
	access = map_get(&e->attributes, slice_of(tar_acl_kinds[0].attribute));
	/* take the mode from the ACL: bsdtar stores the group's rights in the mode, not the mask */
	if (access)
		e->mode = tar_acl_mode(*access, e->mode);
	return 0;
}
