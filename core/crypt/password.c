/* Implements password.h, with the C library's crypt and BearSSL's hashes. No library of ours has
 * Apache's apr1: it is FreeBSD's MD5 crypt, with another name in the hashed bytes. */
#include "crypt/password.h"
#include <bearssl.h>
#include <crypt.h>
#include "base/mem.h"
#include "codec/base64.h"

#define APR1 "$apr1$"

enum { APR1_ROUNDS = 1000 };

static void feed_md5(br_md5_context *c, struct slice bytes)
{
	br_md5_update(c, bytes.data, bytes.len);
}

static void compute_apr1(struct slice password, struct slice salt, uint8_t sum[br_md5_SIZE])
{
	const struct slice last = { (const char *)sum, br_md5_SIZE };
	br_md5_context c;

	br_md5_init(&c);
	feed_md5(&c, password);
	feed_md5(&c, salt);
	feed_md5(&c, password);
	br_md5_out(&c, sum);
	br_md5_init(&c);
	feed_md5(&c, password);
	feed_md5(&c, SLICE(APR1));
	feed_md5(&c, salt);
	for (size_t i = 0; i < password.len; i++)
		br_md5_update(&c, sum + i % br_md5_SIZE, 1);
	for (size_t bits = password.len; bits; bits >>= 1)
		br_md5_update(&c, bits & 1 ? "" : password.data, 1);
	br_md5_out(&c, sum);
	for (int i = 0; i < APR1_ROUNDS; i++) {
		br_md5_init(&c);
		feed_md5(&c, i % 2 ? password : last);
		feed_md5(&c, i % 3 ? salt : SLICE(""));
		feed_md5(&c, i % 7 ? password : SLICE(""));
		feed_md5(&c, i % 2 ? last : password);
		br_md5_out(&c, sum);
	}
	mem_wipe(&c, sizeof(c));
}

static void write_apr1(struct slice password, struct slice rest, struct buf *out)
{
	static const char digits[] =
		"./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
	static const uint8_t order[] = { 12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11 };
	struct slice salt = slice_cut(&rest, '$');
	uint8_t sum[br_md5_SIZE];
	unsigned bits = 0, count = 0;

	compute_apr1(password, salt, sum);
	buf_printf(out, APR1 "%.*s$", SLICE_ARGS(salt));
	for (size_t i = 0; i < sizeof(order); i++) {
		bits |= (unsigned)sum[order[i]] << count;
		for (count += 8; count >= 6; count -= 6, bits >>= 6)
			buf_add_char(out, digits[bits & 63]);
	}
	buf_add_char(out, digits[bits]);
}

static void write_sha1(struct slice password, struct buf *out)
{
	char sum[br_sha1_SIZE];
	br_sha1_context c;

	br_sha1_init(&c);
	br_sha1_update(&c, password.data, password.len);
	br_sha1_out(&c, sum);
	mem_wipe(&c, sizeof(c));
	buf_add_str(out, "{SHA}");
	base64_encode((struct slice){ sum, sizeof(sum) }, out);
}

static void write_crypt(const char *password, const char *hash, struct buf *out)
{
	struct crypt_data *data = mem_new(sizeof(*data));
	const char *result = crypt_r(password, hash, data);

	if (result && *result != '*') /* a result that starts with '*' is an error */
		buf_add_str(out, result);
	mem_wipe(data, sizeof(*data));
	mem_free(data);
}

bool password_matches(const char *password, const char *hash)
{
	struct slice known = slice_of(hash);
	struct buf own;
	bool is_same;

	buf_init(&own, PASSWORD_HASH_MAX + 1);
	if (slice_has_prefix(known, APR1))
		write_apr1(slice_of(password), slice_after(known, APR1), &own);
	else if (slice_has_prefix(known, "{SHA}"))
		write_sha1(slice_of(password), &own);
	else
		write_crypt(password, hash, &own);
	is_same = own.len && own.len == known.len && mem_equal_secret(own.data, hash, own.len);
	buf_wipe(&own);
	return is_same;
}
