/*
 * Implements chain.h. BearSSL checks one ordered path: signatures, dates, the server's name. This
 * file proposes the paths, and checks what BearSSL does not know: IP addresses, name constraints
 * and a critical extended key usage.
 */
#include "chain.h"
#include "der.h"

enum { PERMITTED = DER_CONTEXT, EXCLUDED = DER_CONTEXT | 1, DER_MAIL = 0x81, DER_URI = 0x86 };

struct shown {
	struct slice der, issuer, subject;
};

struct extension {
	struct slice list; /* its data is NULL if the certificate lacks the extension */
	const char *critical; /* the byte that marks it as critical, or NULL */
};

/* ---- reading ---- */

static struct slice next_any(struct slice *in, uint8_t *tag)
{
	struct slice content = { NULL, 0 };

	*tag = in->len ? (uint8_t)in->data[0] : 0;
	if (der_next(in, *tag, &content) < 0)
		*in = content;
	return content;
}

/* Returns the signed part of a certificate, or the empty slice. */
static struct slice find_signed_part(struct slice der)
{
	struct slice cert, body;

	if (der_next(&der, DER_SEQUENCE, &cert) < 0 || der_next(&cert, DER_SEQUENCE, &body) < 0)
		return (struct slice){ NULL, 0 };
	return body;
}

static struct shown read_shown(struct slice der)
{
	struct slice body = find_signed_part(der), fields[5];
	uint8_t tag;

	if (der_is(body, DER_CONTEXT))
		(void)next_any(&body, &tag); /* the version */
	/* Serial number, algorithm, issuer, validity, subject. */
	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++)
		fields[i] = next_any(&body, &tag);
	return (struct shown){ der, fields[2], fields[4] };
}

static struct extension find_extension(struct slice der, enum chain_extension number)
{
	const char wanted[] = { 0x55, 0x1d, (char)number };
	struct slice body = find_signed_part(der), outer = { NULL, 0 }, all, one, oid, value, list;
	struct extension none = { { NULL, 0 }, NULL };
	uint8_t tag = 0;

	while (body.len && tag != (DER_CONTEXT | 3))
		outer = next_any(&body, &tag);
	if (tag != (DER_CONTEXT | 3) || der_next(&outer, DER_SEQUENCE, &all) < 0)
		return none;
	while (der_next(&all, DER_SEQUENCE, &one) == 0) {
		struct slice flag = { NULL, 0 };

		if (der_next(&one, DER_OID, &oid) < 0 ||
		    !slice_equal(oid, (struct slice){ wanted, sizeof(wanted) }))
			continue;
		if (der_is(one, DER_BOOLEAN))
			flag = next_any(&one, &tag);
		value = next_any(&one, &tag);
		if (der_next(&value, DER_SEQUENCE, &list) < 0)
			return none;
		return (struct extension){ list, flag.len == 1 && *flag.data ? flag.data : NULL };
	}
	return none;
}

struct slice chain_find_list(struct slice der, enum chain_extension number)
{
	return find_extension(der, number).list;
}

/* ---- what BearSSL does not check ---- */

static bool shows_address(struct slice der, const struct chain_host *host)
{
	struct slice names = chain_find_list(der, CHAIN_NAMES);
	struct slice wanted = { (const char *)host->address, host->address_len };

	while (names.len) {
		uint8_t tag;
		struct slice name = next_any(&names, &tag);

		if (tag == DER_ADDRESS && slice_equal(name, wanted))
			return true;
	}
	return false;
}

static bool has_server_usage(struct slice usages)
{
	struct slice oid;

	while (der_next(&usages, DER_OID, &oid) == 0)
		if (slice_is(oid, "\x2b\6\1\5\5\7\3\1")) /* id-kp-serverAuth */
			return true;
	return false;
}

/* RFC 5280, 4.2.1.10: a domain with all names below it, or an address and its mask. */
static bool is_in_subtree(const struct chain_host *host, struct slice base)
{
	struct slice name = slice_of(host->name);
	size_t n = host->address_len;

	if (host->name) {
		size_t at;

		name.len -= name.len && name.data[name.len - 1] == '.';
		at = name.len - base.len;
		if (name.len < base.len || !slice_same_nocase(name.data + at, base.data, base.len))
			return false;
		return at == 0 || base.len == 0 || base.data[0] == '.' || name.data[at - 1] == '.';
	}
	if (base.len != 2 * n)
		return false;
	for (size_t i = 0; i < n; i++)
		if ((host->address[i] ^ (uint8_t)base.data[i]) & (uint8_t)base.data[n + i])
			return false;
	return true;
}

/* ERR_DENIED: the constraints exclude the host. ERR_UNSUPPORTED: they allow it, but also restrict
 * other things, such as the subject. */
static int check_constraints(struct slice lists, const struct chain_host *host)
{
	uint8_t own = host->name ? DER_DNS_NAME : DER_ADDRESS;
	int is_limited = 0, is_permitted = 0, err = 0;

	while (lists.len) {
		uint8_t kind, tag;
		struct slice subtrees = next_any(&lists, &kind), subtree;

		while (der_next(&subtrees, DER_SEQUENCE, &subtree) == 0) {
			struct slice base = next_any(&subtree, &tag);
			int is_inside = tag == own && base.data && is_in_subtree(host, base);

			if (kind == EXCLUDED && is_inside)
				return ERR_DENIED;
			is_limited |= kind == PERMITTED && tag == own;
			is_permitted |= kind == PERMITTED && is_inside;
			if (!base.data || (tag != DER_DNS_NAME && tag != DER_ADDRESS &&
					   tag != DER_MAIL && tag != DER_URI))
				err = ERR_UNSUPPORTED;
		}
		if (!subtrees.data || subtrees.len || (kind != PERMITTED && kind != EXCLUDED))
			err = ERR_UNSUPPORTED;
	}
	return is_limited && !is_permitted ? ERR_DENIED : err;
}

/* ---- one path ---- */

static void pass_bytes(br_x509_minimal_context *x, const char *from, const char *to)
{
	if (from < to)
		x->vtable->append(&x->vtable, (const unsigned char *)from, (size_t)(to - from));
}

/*
 * Passes a certificate to BearSSL, which refuses a critical extension that it does not know. For
 * the extensions that this file has checked, BearSSL's parser is given "not critical", while its
 * hash gets the original byte. `checked` points to two such "critical" bytes; each may be NULL.
 */
static void pass_certificate(br_x509_minimal_context *x, struct slice der,
			     const char *const checked[2])
{
	const char *from = der.data, *end = der.data + der.len;
	static const char no = 0;

	x->vtable->start_cert(&x->vtable, (uint32_t)der.len);
	for (const char *at = from; at < end; at++) {
		if (at != checked[0] && at != checked[1])
			continue;
		pass_bytes(x, from, at);
		from = at;
		if (x->err || !x->do_mhash)
			break;
		br_multihash_update(&x->mhash, at, 1);
		x->do_mhash = 0;
		pass_bytes(x, &no, &no + 1);
		x->do_mhash = 1;
		from = at + 1;
	}
	pass_bytes(x, from, end);
	x->vtable->end_cert(&x->vtable);
}

static unsigned check_one_path(br_x509_minimal_context *x, const struct chain_host *host,
			       const struct shown *const *path, size_t depth)
{
	unsigned own = 0, err;

	x->vtable->start_chain(&x->vtable, host->name);
	/* BearSSL stops at an error, or at a certificate that a trusted authority has signed. */
	for (size_t i = 0; i < depth && !x->err; i++) {
		struct extension usages = find_extension(path[i]->der, CHAIN_USAGES);
		struct extension limits = find_extension(path[i]->der, CHAIN_CONSTRAINTS);
		int allowed = check_constraints(limits.list, host);

		if (usages.critical && !has_server_usage(usages.list))
			own = BR_ERR_X509_FORBIDDEN_KEY_USAGE;
		if (i > 0 && allowed == ERR_DENIED)
			own = CHAIN_ERR_OUTSIDE;
		pass_certificate(x, path[i]->der,
				 (const char *[]){ usages.critical, allowed == ERR_UNSUPPORTED ?
									    NULL :
									    limits.critical });
	}
	err = x->vtable->end_chain(&x->vtable);
	if (err == 0 && !host->name && !shows_address(path[0]->der, host))
		return BR_ERR_X509_BAD_SERVER_NAME;
	return err ? err : own;
}

/* ---- all paths ---- */

/* Checks a certificate that is trusted by itself: only its names and dates count. */
static unsigned check_listed(br_x509_minimal_context *x, const struct chain_host *host,
			     const struct shown *own)
{
	const br_x509_trust_anchor *anchors = x->trust_anchors;
	struct slice body = find_signed_part(own->der);
	size_t count = x->trust_anchors_num;
	br_x509_trust_anchor anchor = { .flags = 0 };
	br_x509_decoder_context d;
	struct slice name = { NULL, 0 };
	unsigned err;
	uint8_t tag;

	br_x509_decoder_init(&d, NULL, NULL);
	br_x509_decoder_push(&d, own->der.data, own->der.len);
	if (!br_x509_decoder_get_pkey(&d) || !own->subject.data)
		return BR_ERR_X509_UNEXPECTED;
	/* BearSSL wants the subject with its DER tag and length. */
	for (struct slice field = name; body.len && field.data != own->subject.data;) {
		name = body;
		field = next_any(&body, &tag);
		name.len -= body.len;
	}
	anchor.dn = (br_x500_name){ (unsigned char *)(uintptr_t)name.data, name.len };
	anchor.pkey = *br_x509_decoder_get_pkey(&d);
	x->trust_anchors = &anchor;
	x->trust_anchors_num = 1;
	err = check_one_path(x, host, &own, 1);
	x->trust_anchors = anchors;
	x->trust_anchors_num = count;
	return err;
}

/* Returns the first certificate from `from` on that may continue the path, or `end`. */
static const struct shown *find_next_link(const struct shown *const *path, size_t depth,
					  const struct shown *from, const struct shown *end)
{
	for (; from < end && depth < CHAIN_DEPTH_MAX; from++) {
		int is_used = 0;

		for (size_t i = 0; i < depth; i++)
			is_used |= slice_equal(path[i]->der, from->der);
		if (!is_used && slice_equal(from->subject, path[depth - 1]->issuer))
			return from;
	}
	return end;
}

/* Searches depth first. A path is checked only when it cannot be extended, because that check also
 * covers its prefixes. */
static unsigned check_all_paths(br_x509_minimal_context *x, const struct chain_host *host,
				const struct shown *all, const struct shown *end)
{
	const struct shown *path[CHAIN_DEPTH_MAX] = { all }, *from = all;
	unsigned first = 0;
	size_t depth = 1;

	for (int tries = 0; depth > 0 && tries < CHAIN_TRIES_MAX;) {
		const struct shown *next = find_next_link(path, depth, from, end);

		if (next < end) {
			path[depth++] = next;
			from = all;
			continue;
		}
		if (from == all) {
			unsigned err = check_one_path(x, host, path, depth);

			if (err == 0)
				return 0;
			first = tries++ ? first : err;
		}
		from = path[--depth] + 1;
	}
	return first;
}

unsigned chain_check(br_x509_minimal_context *x, const struct web_trust *trust,
		     const struct chain_host *host, struct slice sent)
{
	struct shown all[CHAIN_SENT_MAX];
	struct slice der;
	size_t count = 0;
	unsigned err;

	while (count < CHAIN_SENT_MAX && der_next_whole(&sent, DER_SEQUENCE, &der) == 0)
		all[count++] = read_shown(der);
	if (count == 0)
		return sent.len ? BR_ERR_X509_TRUNCATED : BR_ERR_X509_EMPTY_CHAIN;
	/* The whole certificate must be the listed one: its key could sign any other name. */
	for (uint32_t i = 0; i < trust->server_count; i++)
		if (slice_equal(trust->servers[i], all[0].der))
			return check_listed(x, host, &all[0]);
	err = check_all_paths(x, host, all, all + count);
	if (err == BR_ERR_X509_NOT_TRUSTED && slice_equal(all[0].issuer, all[0].subject))
		return CHAIN_ERR_SELF_SIGNED;
	return err;
}
