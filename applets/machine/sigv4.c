/* Implements sigv4.h. The names of the parts are those of Amazon's description. */
#include "applets/machine/sigv4.h"

#include "base/buf.h"
#include "base/timefmt.h"
#include "crypt/sha256.h"

enum { TEXT_MAX = 16 << 10 };

/* Writes "20150830T123600Z". */
static void write_amz_date(int64_t now_ns, char out[TIME_TEXT_MAX])
{
	char text[TIME_TEXT_MAX];
	size_t n = 0;

	time_format(now_ns / SECOND_NS * SECOND_NS, text);
	for (const char *c = text; *c; c++)
		if (*c != '-' && *c != ':')
			out[n++] = *c;
	out[n] = '\0';
}

static void write_hash(struct slice text, char out[SHA256_HEX])
{
	uint8_t hash[SHA256_LEN];

	sha256(text, hash);
	sha256_hex(hash, out);
}

/* Replaces key by the HMAC of text with it. */
static void derive_key(uint8_t key[SHA256_LEN], const char *text)
{
	struct slice old = { (const char *)key, SHA256_LEN };

	sha256_hmac(old, slice_of(text), key);
}

static void sign_text(const struct sigv4 *s, const char *day, struct slice text,
		      char out[SHA256_HEX])
{
	uint8_t key[SHA256_LEN];
	struct buf secret;

	buf_init(&secret, TEXT_MAX);
	buf_printf(&secret, "AWS4%s", s->secret_key);
	sha256_hmac(buf_slice(&secret), slice_of(day), key);
	buf_wipe(&secret);
	derive_key(key, s->region);
	derive_key(key, s->service);
	derive_key(key, "aws4_request");
	sha256_hmac((struct slice){ (const char *)key, SHA256_LEN }, text, key);
	sha256_hex(key, out);
}

const char *sigv4_headers(const struct sigv4 *s, struct arena *a)
{
	const char *names = *s->session_token ? "content-type;host;x-amz-date;x-amz-security-token"
					      : "content-type;host;x-amz-date";
	char date[TIME_TEXT_MAX], hash[SHA256_HEX], signature[SHA256_HEX];
	const char *token, *day, *scope, *headers;
	struct buf text;

	write_amz_date(s->now_ns, date);
	day = arena_str(a, (struct slice){ date, 8 });
	scope = arena_printf(a, "%s/%s/%s/aws4_request", day, s->region, s->service);
	token = !*s->session_token ? "" :
		arena_printf(a, "x-amz-security-token:%s\n", s->session_token);
	buf_init(&text, TEXT_MAX);
	write_hash(s->body, hash);
	buf_printf(&text, "%s\n/\n%s\ncontent-type:%s\nhost:%s\nx-amz-date:%s\n%s\n%s\n%s",
		s->method, s->query, s->content_type, s->host, date, token, names, hash);
	write_hash(buf_slice(&text), hash);
	buf_reset(&text);
	buf_printf(&text, "AWS4-HMAC-SHA256\n%s\n%s\n%s", date, scope, hash);
	sign_text(s, day, buf_slice(&text), signature);
	buf_done(&text);
	headers = arena_printf(a, "X-Amz-Date: %s\r\n%s%s%sAuthorization: AWS4-HMAC-SHA256 "
		"Credential=%s/%s, SignedHeaders=%s, Signature=%s\r\n", date,
		*token ? "X-Amz-Security-Token: " : "", s->session_token, *token ? "\r\n" : "",
		s->access_key, scope, names, signature);
	return headers;
}
