/* Implements acme.h. After the first error all further requests do nothing, so the steps of RFC
 * 8555 7.1 stand in a row, and the end checks once. */
#include "applets/lb/acme.h"
#include "base/mem.h"
#include "codec/base64.h"
#include "codec/json.h"
#include "crypt/sha256.h"
#include "crypt/site.h"

enum { NONCE_TRIES = 10, POLL_STEP_MS = 250 };

/* Returns base64url without padding (RFC 7515 2). */
static const char *encode_for_jws(struct acme *a, const void *bytes, size_t n)
{
	struct buf text;
	char *copy;

	buf_init(&text, REMOTE_BODY_MAX);
	base64_encode((struct slice){ bytes, n }, &text);
	copy = arena_str(a->arena, buf_slice(&text));
	for (size_t i = 0; i < text.len; i++)
		copy[i] = copy[i] == '+'   ? '-'
			  : copy[i] == '/' ? '_'
			  : copy[i] == '=' ? 0
					   : copy[i];
	buf_done(&text);
	return copy;
}

static const char *public_jwk(struct acme *a)
{
	uint8_t point[X509_POINT_LEN] = { 0 };

	(void)x509_point(a->key, point);	/* the key is valid */
	return arena_printf(a->arena,
			    "{\"crv\":\"P-256\",\"kty\":\"EC\",\"x\":\"%s\",\"y\":\"%s\"}",
			    encode_for_jws(a, point + 1, X509_KEY_LEN),
			    encode_for_jws(a, point + 1 + X509_KEY_LEN, X509_KEY_LEN));
}

void acme_new_key(const struct acme *a, uint8_t key[X509_KEY_LEN])
{
	uint8_t seed[X509_SEED_LEN];

	a->random(seed, sizeof(seed));
	x509_key(seed, key);
	mem_wipe(seed, sizeof(seed));
}

const char *acme_thumbprint(struct acme *a)
{
	uint8_t hash[SHA256_LEN];

	sha256(slice_of(public_jwk(a)), hash);
	return encode_for_jws(a, hash, sizeof(hash));
}

static const char *answer_member(struct acme *a, const char *key)
{
	return json_text(a->arena, a->json, key);
}

/* Returns a header of the last answer, cut before a character that JSON would have to escape. */
static const char *answer_header(struct acme *a, const char *name)
{
	for (struct slice rest = a->answer.headers; rest.len;) {
		struct slice value = slice_cut(&rest, '\n');

		if (slice_is_nocase(slice_cut(&value, ':'), name)) {
			char *text = arena_str(a->arena, value);

			text[strcspn(text, "\"\\")] = '\0';
			return text;
		}
	}
	return "";
}

/* RFC 8555 6.2. */
static struct slice sign_acme_request(struct acme *a, const char *url, const char *payload)
{
	const char *head = arena_printf(a->arena, a->account ?
		"{\"alg\":\"ES256\",\"nonce\":\"%s\",\"url\":\"%s\",\"kid\":\"%s\"}" :
		"{\"alg\":\"ES256\",\"nonce\":\"%s\",\"url\":\"%s\",\"jwk\":%s}", a->nonce, url,
		a->account ? a->account : public_jwk(a));
	uint8_t signature[X509_SIGNATURE_LEN];

	head = encode_for_jws(a, head, strlen(head));
	payload = encode_for_jws(a, payload, strlen(payload));
	x509_sign(a->key, slice_of(arena_printf(a->arena, "%s.%s", head, payload)), signature);
	return slice_of(arena_printf(a->arena,
				     "{\"protected\":\"%s\",\"payload\":\"%s\","
				     "\"signature\":\"%s\"}",
				     head, payload,
				     encode_for_jws(a, signature, sizeof(signature))));
}

/* Sends a request, and sets a->answer and a->json. payload: NULL for GET, "" for POST-as-GET. */
static void ask_authority(struct acme *a, const char *url, const char *payload)
{
	struct remote_request r = { .method = payload ? "POST" : "GET", .url = url,
		.content_type = "application/jose+json" };

	if (!a->why.text[0] && (strncmp(url, "https://", 8) != 0 || strpbrk(url, "\"\\")))
		errmsg_set(&a->why, 0, "the authority's answer has no usable address");
	for (int tries = 1; !a->why.text[0]; tries++) {
		if (payload)
			r.body = sign_acme_request(a, url, payload);
		if (a->exchange(a->client, &r, a->arena, &a->answer, &a->why) < 0)
			return;
		a->nonce = answer_header(a, "replay-nonce");
		if (json_parse(a->arena, a->answer.body, &a->json, NULL) < 0)
			a->json = NULL;
		if (a->answer.status < 300)
			return;
		if (tries == NONCE_TRIES || !strstr(answer_member(a, "type"), ":badNonce"))
			errmsg_set(&a->why, 0, "%s: status %d: %s", url, a->answer.status,
				   answer_member(a, "detail"));
	}
}

static const struct json *find_http_challenge(struct acme *a)
{
	const struct json *c = json_first(json_get(a->json, "challenges"));

	while (c && !slice_is(json_string(json_get(c, "type")), "http-01"))
		c = json_next(c);
	return c;
}

/* Polls an authorization or an order until it has that status. */
static void await_acme_status(struct acme *a, const char *url, const char *wanted)
{
	for (uint64_t polls = 1; !a->why.text[0]; polls++) {
		const struct json *challenge;
		const char *status;

		ask_authority(a, url, "");
		status = answer_member(a, "status");
		challenge = find_http_challenge(a);
		if (a->why.text[0] || strcmp(status, wanted) == 0)
			return;
		if (polls == ACME_POLLS || strcmp(status, "invalid") == 0)
			errmsg_set(&a->why, 0, "the authority says \"%s\": %s", status,
				   json_text(a->arena, json_get(challenge ? challenge : a->json,
								"error"), "detail"));
		else
			a->wait(polls * POLL_STEP_MS);
	}
}

static void prove_host(struct acme *a)
{
	const char *url = arena_str(a->arena,
				    json_string(json_first(json_get(a->json, "authorizations"))));

	ask_authority(a, url, "");
	if (strcmp(answer_member(a, "status"), "valid") == 0)
		return;
	ask_authority(a, json_text(a->arena, find_http_challenge(a), "url"), "{}");
	await_acme_status(a, url, "valid");
}

int acme_order(struct acme *a, const char *host, struct buf *pem, struct errmsg *msg)
{
	struct site_cert *cert = NULL;
	const struct json *directory;
	uint8_t key[X509_KEY_LEN];
	struct buf request;
	const char *order;

	ask_authority(a, a->url ? a->url : "https://acme-v02.api.letsencrypt.org/directory", NULL);
	directory = a->json;
	ask_authority(a, answer_member(a, "newNonce"), NULL);
	ask_authority(
		a, json_text(a->arena, directory, "newAccount"),
		a->email ? arena_printf(
				   a->arena,
				   "{\"termsOfServiceAgreed\":true,\"contact\":[\"mailto:%s\"]}",
				   a->email)
			 : "{\"termsOfServiceAgreed\":true}");
	a->account = answer_header(a, "location");
	ask_authority(a, json_text(a->arena, directory, "newOrder"),
		      arena_printf(a->arena,
				   "{\"identifiers\":[{\"type\":\"dns\",\"value\":\"%s\"}]}",
				   host));
	order = answer_header(a, "location");
	prove_host(a);
	await_acme_status(a, order, "ready");

	acme_new_key(a, key);
	buf_init(&request, X509_DER_MAX);
	(void)x509_request_host(key, host, &request);	/* key and name are valid */
	ask_authority(a, answer_member(a, "finalize"), arena_printf(a->arena, "{\"csr\":\"%s\"}",
		encode_for_jws(a, request.data, request.len)));
	buf_done(&request);
	await_acme_status(a, order, "valid");
	ask_authority(a, answer_member(a, "certificate"), "");

	buf_add_slice(pem, a->answer.body);
	buf_add_char(pem, '\n');
	pem_write_key(pem, key);
	mem_wipe(key, sizeof(key));
	if (a->why.text[0] || site_cert_new(buf_slice(pem), buf_slice(pem), &cert, &a->why) < 0)
		return errmsg_set(msg, ERR_UNAVAILABLE, "%s", a->why.text);
	site_cert_free(cert);
	return 0;
}
