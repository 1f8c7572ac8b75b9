/* Tests of applets/lb/acme/acme_renewal.h and certificates.h; lab/balancer/automatic.py tests
 * orders. */
#include <string.h>
#include "applets/lb/tls/site_certificates.h"
#include "applets/lb/acme/acme_renewal.h"
#include "unit.h"

enum { BEGIN_S = 1800000000, HOUR = 3600, DAY = 86400 };

static struct site_cert *lasting;

static void free_lasting_cert(void)
{
	site_cert_free(lasting);
	lasting = NULL;
}

static void make_lasting_cert(int64_t life_s)
{
	struct x509_issue what = { .subject.common_name = "a",
				   .issuer_key = { 1 },
				   .serial = { 1 },
				   .not_before_s = BEGIN_S,
				   .not_after_s = BEGIN_S + life_s };
	struct buf der, pem;

	free_lasting_cert();
	unit_after_test(free_lasting_cert);
	buf_init(&der, X509_DER_MAX);
	buf_init(&pem, RENEWAL_TEXT_MAX);
	CHECK_INT(x509_point(what.issuer_key, what.point), 0);
	CHECK_INT(x509_issue(&what, &der, NULL), 0);
	pem_write(&pem, "CERTIFICATE", buf_slice(&der));
	pem_write_key(&pem, what.issuer_key);
	CHECK_INT(site_cert_new(buf_slice(&pem), buf_slice(&pem), &lasting, NULL), 0);
	buf_done(&der);
	buf_done(&pem);
}

TEST(a_certificate_is_due_after_two_thirds_and_a_short_lived_one_after_half)
{
	make_lasting_cert(100L * DAY);
	CHECK_INT(acme_renewal_due_s(lasting, &(struct acme_window){ 0 }, 7), BEGIN_S + 66 * DAY);
	make_lasting_cert(160L * HOUR);
	CHECK_INT(acme_renewal_due_s(lasting, &(struct acme_window){ 0 }, 7), BEGIN_S + 80 * HOUR);
}

TEST(the_authoritys_window_decides_unless_it_is_too_late)
{
	struct acme_window early = { BEGIN_S + DAY, BEGIN_S + 3 * DAY };
	struct acme_window late = { BEGIN_S + 99 * DAY, BEGIN_S + 101 * DAY };

	make_lasting_cert(100L * DAY);
	CHECK_INT(acme_renewal_due_s(lasting, &early, 0), early.begin_s);
	CHECK_INT(acme_renewal_due_s(lasting, &early, 1 << 15), BEGIN_S + 2 * DAY);
	CHECK(acme_renewal_due_s(lasting, &early, UINT16_MAX) < early.end_s);
	CHECK_INT(site_certificates_judge(lasting, acme_renewal_due_s(lasting, &late, 0)),
		  CERTIFICATE_VALID);
}

TEST(failures_back_off_to_once_a_day_with_at_most_five_in_the_first_hour)
{
	struct acme_renewal r = { .next_s = BEGIN_S };
	int64_t last_s = 0;

	for (int i = 1; i <= 100; i++) {
		last_s = r.next_s;
		CHECK(i <= 5 || last_s > BEGIN_S + HOUR);
		acme_renewal_count(&r, last_s, 0, 0);
	}
	CHECK_INT(r.next_s - last_s, DAY);
}

TEST(attempts_get_closer_before_the_end_but_never_closer_than_the_authority_says)
{
	static const int cases[][3] = {
		{ 0, 2 * DAY, 12 * HOUR },
		{ 0, 60, HOUR },
		{ 0, -1, DAY },
		{ 60, 30 * DAY, DAY },
		{ 3 * DAY, 60, 3 * DAY + 1 },
		{ 900 * DAY, 60, 7 * DAY },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct acme_renewal r = { .attempts = 50 };

		acme_renewal_count(&r, BEGIN_S, (uint32_t)cases[i][0], BEGIN_S + cases[i][1]);
		CHECK_INT(r.next_s - BEGIN_S, cases[i][2]);
	}
}

TEST(a_renewal_is_read_as_it_was_stored_and_no_part_of_it_is_taken_for_one)
{
	struct acme_renewal r = {
		7, 3, BEGIN_S + DAY, { "https://a/1", 1, { 1, 2 } }, { "\"no\"" }
	};
	struct acme_renewal read;
	struct buf text;

	buf_init(&text, RENEWAL_TEXT_MAX);
	acme_renewal_build(&r, &text);
	CHECK_INT(acme_renewal_parse(buf_slice(&text), BEGIN_S, &read), 0);
	CHECK(read.settings == 7 && read.attempts == 3 && read.next_s == r.next_s);
	CHECK(memcmp(&read.progress, &r.progress, sizeof(r.progress)) == 0);
	CHECK_STR(read.why.text, r.why.text);
	CHECK_INT(acme_renewal_parse(buf_slice(&text), 0, &read), 0);
	CHECK_INT(read.next_s, RENEWAL_TOLD_MAX_S);
	for (size_t n = 0; n < text.len; n++)
		CHECK_INT(
			acme_renewal_parse((struct slice){ unit_guard(text.data, n), n }, 0, &read),
			ERR_INVALID);
	buf_done(&text);
}

TEST(a_certificate_is_ending_in_its_last_tenth_but_not_for_more_than_30_days)
{
	make_lasting_cert(90L * DAY);
	CHECK_INT(site_certificates_judge(lasting, BEGIN_S - 2 * HOUR), CERTIFICATE_EARLY);
	CHECK_INT(site_certificates_judge(lasting, BEGIN_S - 60), CERTIFICATE_VALID);
	CHECK_INT(site_certificates_judge(lasting, BEGIN_S + 80 * DAY), CERTIFICATE_VALID);
	CHECK_INT(site_certificates_judge(lasting, BEGIN_S + 81 * DAY), CERTIFICATE_ENDING);
	CHECK_INT(site_certificates_judge(lasting, BEGIN_S + 90 * DAY), CERTIFICATE_ENDED);
	make_lasting_cert(1000L * DAY);
	CHECK_INT(site_certificates_judge(lasting, BEGIN_S + 969 * DAY), CERTIFICATE_VALID);
	CHECK_INT(site_certificates_judge(lasting, BEGIN_S + 970 * DAY), CERTIFICATE_ENDING);
}
