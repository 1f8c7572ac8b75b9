/* Implements acme.h. After the first error all further requests do nothing, so the steps of RFC
 * 8555 7.1 stand in a row, and the end checks once. */
#include "applets/lb/acme/acme.h"
#include "base/ip.h"
#include "base/mem.h"
#include "base/timefmt.h"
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

/* Returns the seconds of Retry-After, a number or a date (RFC 9110, 10.2.3), or 0. */
static uint32_t read_retry_after(struct acme *a)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	struct slice text = slice_trim(slice_of(answer_header(a, "retry-after")));
	const char *month = NULL, *t = text.data;
	uint64_t seconds = 0;
	int64_t at_ns;

	if (text.len == strlen("Sun, 06 Nov 1994 08:49:37 GMT"))
		month = memmem(months, strlen(months), t + 8, 3);
	if (!month)
		(void)slice_to_u64(text, UINT64_MAX, &seconds);		/* else 0 */
	else if (time_parse(slice_of(arena_printf(a->arena, "%.4s-%02d-%.2sT%.8sZ", t + 12,
						  (int)(month - months) / 3 + 1, t + 5, t + 17)),
			    &at_ns) == 0 && at_ns / SECOND_NS > a->now_s)
		seconds = (uint64_t)(at_ns / SECOND_NS - a->now_s);
	return seconds < UINT32_MAX ? (uint32_t)seconds : UINT32_MAX;
}

/* Returns 1 if the last answer is that error of RFC 8555 6.7. */
static int is_acme_error(struct acme *a, const char *type)
{
	return strcmp(answer_member(a, "type"),
		      arena_printf(a->arena, "urn:ietf:params:acme:error:%s", type)) == 0;
}

/* Returns 1, and forgets the error, if the authority has refused the last request for good. */
static int forgive_refusal(struct acme *a)
{
	if (a->answer.status < 400 || a->answer.status >= 500 || a->answer.status == 429 ||
	    a->answer.status == 408 || is_acme_error(a, "badNonce"))
		return 0;
	a->why.text[0] = '\0';
	a->answer.status = 0;
	return 1;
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
		a->answer = (struct remote_answer){ 0 };
		a->json = NULL;
		a->told_s = 0;
		if (a->exchange(a->client, &r, a->arena, &a->answer, &a->why) < 0)
			return;
		a->nonce = answer_header(a, "replay-nonce");
		a->told_s = read_retry_after(a);
		if (json_parse(a->arena, a->answer.body, &a->json, NULL) < 0)
			a->json = NULL;
		if (a->answer.status < 300)
			return;
		if (tries == NONCE_TRIES || !is_acme_error(a, "badNonce"))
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

static int has_acme_status(struct acme *a, const char *status)
{
	return !a->why.text[0] && strcmp(answer_member(a, "status"), status) == 0;
}

/* Polls an authorization or an order, which the last answer has, while it has that status. */
static void await_acme_change(struct acme *a, const char *url, const char *status)
{
	for (uint64_t polls = 1, all_ms = 0; has_acme_status(a, status); polls++) {
		uint64_t told_ms = (uint64_t)a->told_s * 1000;
		uint64_t ms = told_ms > polls * POLL_STEP_MS ? told_ms : polls * POLL_STEP_MS;

		all_ms += ms;
		if (all_ms > ACME_POLL_MS) {
			errmsg_set(&a->why, 0, "the authority still says \"%s\"", status);
			return;
		}
		a->wait(ms);
		ask_authority(a, url, "");
	}
}

/* Fails, and gives the order up, unless the last answer has that status. */
static void expect_acme_status(struct acme *a, const char *status, struct acme_progress *progress)
{
	const struct json *challenge = find_http_challenge(a);

	if (a->why.text[0] || has_acme_status(a, status))
		return;
	errmsg_set(
		&a->why, 0, "the authority says \"%s\": %s", answer_member(a, "status"),
		json_text(a->arena, json_get(challenge ? challenge : a->json, "error"), "detail"));
	mem_wipe(progress, sizeof(*progress));
}

/* Begins and ends with the order as the last answer. */
static void prove_host(struct acme *a, const char *order, struct acme_progress *progress)
{
	const char *url = arena_str(a->arena,
				    json_string(json_first(json_get(a->json, "authorizations"))));
	const struct json *challenge;

	ask_authority(a, url, "");
	challenge = find_http_challenge(a);
	if (has_acme_status(a, "pending") &&
	    !slice_is(json_string(json_get(challenge, "status")), "processing")) {
		ask_authority(a, json_text(a->arena, challenge, "url"), "{}");
		if (a->told_s && a->told_s < ACME_POLL_MS / 1000 && !a->why.text[0])
			a->wait((uint64_t)a->told_s * 1000);
		ask_authority(a, url, "");
	}
	await_acme_change(a, url, "pending");
	expect_acme_status(a, "valid", progress);
	ask_authority(a, order, "");
	await_acme_change(a, order, "pending");
}

static void read_directory(struct acme *a)
{
	a->url = a->url ? a->url : "https://acme-v02.api.letsencrypt.org/directory";
	ask_authority(a, a->url, NULL);
	a->directory = a->json;
}

/* Returns the member "externalAccountBinding" with its comma (RFC 8555 7.3.4), or fails. */
static const char *bind_external_account(struct acme *a, const char *url)
{
	struct slice key = a->binding, id = slice_trim_pasted(slice_cut(&key, ':'));
	const char *name = arena_str(a->arena, id), *head, *payload = public_jwk(a);
	uint8_t mac[SHA256_LEN];
	struct buf text, bytes;

	key = slice_trim_pasted(key);
	buf_init(&text, REMOTE_BODY_MAX);
	buf_init(&bytes, REMOTE_BODY_MAX);
	for (size_t i = 0; i < key.len || i % 4; i++)
		buf_add_char(&text, (char)(i >= key.len ? '=' : key.data[i] == '-' ? '+' :
					   key.data[i] == '_' ? '/' : key.data[i]));
	if (!id.len || strpbrk(name, "\"\\\n") || base64_decode(buf_slice(&text), &bytes) < 0 ||
	    !bytes.len)
		errmsg_set(&a->why, 0, "acme-eab: its content is not KEY_ID:HMAC_KEY, with the key "
			   "in base64url as the authority shows it");
	head = arena_printf(a->arena, "{\"alg\":\"HS256\",\"kid\":\"%s\",\"url\":\"%s\"}", name,
			    url);
	head = encode_for_jws(a, head, strlen(head));
	payload = encode_for_jws(a, payload, strlen(payload));
	sha256_hmac(bytes.len ? buf_slice(&bytes) : SLICE(""),
		    slice_of(arena_printf(a->arena, "%s.%s", head, payload)), mac);
	buf_wipe(&text);
	buf_wipe(&bytes);
	return arena_printf(a->arena, ",\"externalAccountBinding\":{\"protected\":\"%s\","
			    "\"payload\":\"%s\",\"signature\":\"%s\"}", head, payload,
			    encode_for_jws(a, mac, sizeof(mac)));
}

/* Some authorities take an external account's key only once: so look for the account first. */
static void find_acme_account(struct acme *a)
{
	const char *url = json_text(a->arena, a->directory, "newAccount"), *binding = "",
		   *contact = "";
	int needs_binding = json_is_true(json_get(json_get(a->directory, "meta"),
						  "externalAccountRequired"));

	ask_authority(a, json_text(a->arena, a->directory, "newNonce"), NULL);
	if (!a->why.text[0] && (needs_binding || a->binding.len)) {
		ask_authority(a, url, "{\"onlyReturnExisting\":true}");
		if (!forgive_refusal(a))
			url = NULL;
		else if (a->binding.len)
			binding = bind_external_account(a, url);
		else
			errmsg_set(&a->why, 0,
				   "this authority needs an external account: store "
				   "KEY_ID:HMAC_KEY in a secret or file, and set acme-eab to its "
				   "name");
	}
	if (a->email)
		contact = arena_printf(a->arena, ",\"contact\":[\"mailto:%s\"]", a->email);
	if (url)
		ask_authority(a, url, arena_printf(a->arena, "{\"termsOfServiceAgreed\":true%s%s}",
						   contact, binding));
	a->account = answer_header(a, "location");
}

/* Returns the id of a->old (RFC 9773, 4.1). NULL: no such id, or the authority ignores it. */
static const char *name_old_certificate(struct acme *a)
{
	struct slice key_id, serial;

	if (!a->old || !json_get(a->directory, "renewalInfo") ||
	    site_cert_id(a->old, &key_id, &serial) < 0)
		return NULL;
	return arena_printf(a->arena, "%s.%s", encode_for_jws(a, key_id.data, key_id.len),
			    encode_for_jws(a, serial.data, serial.len));
}

static int has_acme_profile(const struct acme *a, const char *name)
{
	return json_get(json_get(json_get(a->directory, "meta"), "profiles"), name) != NULL;
}

/* Returns the order's address; the last answer is the order. */
static const char *place_acme_order(struct acme *a, const char *host)
{
	const char *url = json_text(a->arena, a->directory, "newOrder"),
		   *old = name_old_certificate(a);
	const int is_address = ip_parse(slice_of(host), &(struct ip){ { 0 } }) == 0; /* RFC 8738 */
	const char *start = arena_printf(a->arena,
		"{\"identifiers\":[{\"type\":\"%s\",\"value\":\"%s\"}]",
		is_address ? "ip" : "dns", host);

	/* Let's Encrypt certifies an address only with this profile. */
	if (is_address && !a->profile && has_acme_profile(a, "shortlived"))
		a->profile = "shortlived";
	if (a->profile && !a->why.text[0] && !has_acme_profile(a, a->profile))
		errmsg_set(&a->why, 0, "acme-profile: this authority has no profile \"%s\": remove "
			   "the setting, or take a name from its directory", a->profile);
	if (a->why.text[0])
		return "";
	if (a->profile)
		start = arena_printf(a->arena, "%s,\"profile\":\"%s\"", start, a->profile);
	/* Such orders do not count for rate limits. But the certificate may be another account's,
	 * or replaced already. */
	if (old)
		ask_authority(a, url,
			      arena_printf(a->arena, "%s,\"replaces\":\"%s\"}", start, old));
	if (!old || forgive_refusal(a))
		ask_authority(a, url, arena_printf(a->arena, "%s}", start));
	return answer_header(a, "location");
}

/* Returns the address of the order in *progress if that can still succeed, or else of a new one.
 * The last answer is the order. */
static const char *open_acme_order(struct acme *a, const char *host, struct acme_progress *progress)
{
	const char *url = arena_str(a->arena, slice_of(progress->url));

	if (a->why.text[0])
		return "";
	if (*url) {
		ask_authority(a, url, "");
		if (has_acme_status(a, "pending") || has_acme_status(a, "ready") ||
		    (progress->has_key && (has_acme_status(a, "processing") ||
					   has_acme_status(a, "valid"))) ||
		    (a->why.text[0] && !forgive_refusal(a)))
			return url;
	}
	mem_wipe(progress, sizeof(*progress));
	url = place_acme_order(a, host);
	if (!a->why.text[0] && strlen(url) < sizeof(progress->url) && !strncmp(url, "https://", 8))
		memcpy(progress->url, url, strlen(url) + 1);
	return url;
}

/* Begins and ends with the order as the last answer. */
static void finalize_acme_order(struct acme *a, const char *host, struct acme_progress *progress)
{
	struct buf request;

	if (!progress->has_key)
		acme_new_key(a, progress->key);
	progress->has_key = 1;
	if (a->save)
		a->save(a->context);
	buf_init(&request, X509_DER_MAX);
	(void)x509_request_host(progress->key, host, &request);	/* key and name are valid */
	ask_authority(a, answer_member(a, "finalize"), arena_printf(a->arena, "{\"csr\":\"%s\"}",
		encode_for_jws(a, request.data, request.len)));
	buf_done(&request);
}

int acme_register(struct acme *a, struct errmsg *msg)
{
	read_directory(a);
	find_acme_account(a);
	return a->why.text[0] ? errmsg_set(msg, ERR_UNAVAILABLE, "%s", a->why.text) : 0;
}

int acme_order(struct acme *a, const char *host, struct acme_progress *progress, struct buf *pem,
	       struct errmsg *msg)
{
	struct site_cert *cert = NULL;
	const char *order;

	read_directory(a);
	find_acme_account(a);
	order = open_acme_order(a, host, progress);
	if (has_acme_status(a, "pending"))
		prove_host(a, order, progress);
	if (has_acme_status(a, "ready"))
		finalize_acme_order(a, host, progress);
	await_acme_change(a, order, "processing");
	expect_acme_status(a, "valid", progress);
	ask_authority(a, answer_member(a, "certificate"), "");
	if (a->why.text[0]) {
		errmsg_set(msg, 0, "%s", a->why.text);
		/* The next attempt would be refused the same way. */
		if (progress->has_key && a->account && *a->account && forgive_refusal(a))
			mem_wipe(progress, sizeof(*progress));
		return ERR_UNAVAILABLE;
	}
	buf_add_slice(pem, a->answer.body);
	buf_add_char(pem, '\n');
	if (progress->has_key)
		pem_write_key(pem, progress->key);
	if (site_cert_new(buf_slice(pem), buf_slice(pem), &cert, &a->why) < 0) {
		mem_wipe(progress, sizeof(*progress));
		return errmsg_set(msg, ERR_UNAVAILABLE, "the authority's certificate: %s",
				  a->why.text);
	}
	site_cert_free(cert);
	return 0;
}

int acme_ask_window(struct acme *a, struct acme_window *window)
{
	const struct json *times;
	int64_t begin_ns, end_ns;
	const char *id;

	read_directory(a);
	id = name_old_certificate(a);
	if (id)
		ask_authority(a,
			      arena_printf(a->arena, "%s/%s",
					   json_text(a->arena, a->directory, "renewalInfo"), id),
			      NULL);
	if (a->why.text[0] && !forgive_refusal(a))
		return ERR_UNAVAILABLE;
	times = json_get(a->json, "suggestedWindow");
	if (!id || time_parse(json_string(json_get(times, "start")), &begin_ns) < 0 ||
	    time_parse(json_string(json_get(times, "end")), &end_ns) < 0 || end_ns <= begin_ns)
		return ERR_NOT_FOUND;
	*window = (struct acme_window){ begin_ns / SECOND_NS, end_ns / SECOND_NS + 1 };
	return 0;
}
