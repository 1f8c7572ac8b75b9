/* Implements acme_renewal.h. */
#include "applets/lb/acme/acme_renewal.h"
#include <stdio.h>
#include "base/mem.h"
#include "codec/json.h"
#include "crypt/site.h"

enum {
	SHORT_LIFE_S = 10 * 86400,
	HOUR_S = 3600,
	/* renew by this share of the lifetime, whatever the authority suggests, because lb reports
	 * a problem at 90 percent */
	LATEST_PERCENT = 85,
	ATTEMPTS_MAX = 1000000,
};

int64_t acme_renewal_due_s(const struct site_cert *cert, const struct acme_window *window,
			   uint16_t random)
{
	int64_t life_s = site_cert_age_s(cert, 100) - site_cert_age_s(cert, 0);
	int64_t latest_s = site_cert_age_s(cert, LATEST_PERCENT), due_s;

	if (window->end_s <= window->begin_s)
		return site_cert_age_s(cert, life_s < SHORT_LIFE_S ? 50 : 66);
	due_s = window->begin_s + (window->end_s - window->begin_s) * random / (UINT16_MAX + 1);
	return due_s < latest_s ? due_s : latest_s;
}

void acme_renewal_count(struct acme_renewal *r, int64_t now_s, uint32_t told_s, int64_t end_s)
{
	int64_t wait_s = RENEWAL_FIRST_WAIT_S, most_s = RENEWAL_WAIT_MAX_S;

	if (end_s > now_s && (end_s - now_s) / 4 < most_s)
		most_s = (end_s - now_s) / 4 > HOUR_S ? (end_s - now_s) / 4 : HOUR_S;
	for (uint32_t i = 0; i < r->attempts && wait_s < most_s; i++)
		wait_s *= 4;
	wait_s = wait_s < most_s ? wait_s : most_s;
	if (told_s >= wait_s) /* add a second below, because now_s is rounded down */
		wait_s = told_s < RENEWAL_TOLD_MAX_S ? told_s + 1 : RENEWAL_TOLD_MAX_S;
	r->next_s = now_s + wait_s;
	r->attempts += r->attempts < ATTEMPTS_MAX;
}

void acme_renewal_build(const struct acme_renewal *r, struct buf *out)
{
	struct json_writer w;
	struct buf key;

	buf_init(&key, X509_PEM_MAX);
	if (r->progress.has_key)
		pem_write_key(&key, r->progress.key);
	json_begin(&w, out);
	json_printf(&w, "{'settings':%ju,'attempts':%ju,'next':%jd,'order':%s,'key':%s,'error':%s}",
		    (uintmax_t)r->settings, (uintmax_t)r->attempts, (intmax_t)r->next_s,
		    r->progress.url, buf_str(&key), r->why.text);
	buf_wipe(&key);
}

static int read_renewal(const struct json *root, int64_t now_s, struct acme_renewal *r)
{
	struct slice url = json_string(json_get(root, "order"));
	struct slice key = json_string(json_get(root, "key"));
	struct slice why = json_string(json_get(root, "error"));
	uint64_t settings, attempts;

	if (json_to_u64(json_get(root, "settings"), &settings) < 0 || settings > UINT32_MAX ||
	    json_to_u64(json_get(root, "attempts"), &attempts) < 0 || attempts > ATTEMPTS_MAX ||
	    json_to_i64(json_get(root, "next"), &r->next_s) < 0 || r->next_s < 0 ||
	    url.len >= sizeof(r->progress.url) ||
	    (key.len && pem_read_key(key, r->progress.key) < 0))
		return ERR_INVALID;
	r->settings = (uint32_t)settings;
	r->attempts = (uint32_t)attempts;
	if (r->next_s > now_s + RENEWAL_TOLD_MAX_S)
		r->next_s = now_s + RENEWAL_TOLD_MAX_S;
	r->progress.has_key = key.len > 0;
	if (url.len)
		memcpy(r->progress.url, url.data, url.len);
	if (why.len)
		errmsg_set(&r->why, 0, "%.*s", SLICE_ARGS(why));
	return 0;
}

int acme_renewal_parse(struct slice text, int64_t now_s, struct acme_renewal *r)
{
	struct acme_renewal read = { 0 };
	const struct json *root;
	struct arena a;
	int err = ERR_INVALID;

	arena_init(&a);
	if (text.len <= RENEWAL_TEXT_MAX && json_parse(&a, text, &root, NULL) == 0)
		err = read_renewal(root, now_s, &read);
	if (err == 0)
		*r = read;
	arena_done(&a);
	mem_wipe(&read, sizeof(read));
	return err;
}
