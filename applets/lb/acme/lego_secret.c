/* Implements lego_secret.h. The tables follow lego's migration guide and its changelog of 5.0.0. */
#include "applets/lb/acme/lego_secret.h"
#include "applets/lib/cli/words.h"
#include "applets/lib/routes/subjects.h"

#define WAIT_FLAG	 "--dns.propagation.wait"
#define NO_RESOLVER_FLAG "--dns.propagation.disable-rns"

static const struct label renamed_flags[] = {
	{ "--disable-cn", "--enable-cn=false" },
	{ "--dns-timeout", "--dns.timeout" },
	{ "--dns.disable-cp", "--dns.propagation.disable-ans" },
	{ "--dns.propagation-disable-ans", "--dns.propagation.disable-ans" },
	{ "--dns.propagation-rns", NO_RESOLVER_FLAG "=false" },
	{ "--dns.propagation-wait", WAIT_FLAG },
	{ "--hmac", "--eab.hmac" },
	{ "--kid", "--eab.kid" },
};

static const struct label removed_providers[] = {
	{ "azure", "azuredns" },      { "brandit", "another" },	      { "cloudxns", "another" },
	{ "dnspod", "tencentcloud" }, { "googledomains", "another" }, { "iij", "iijdpf" },
	{ "iwantmyname", "another" },
};

/* Returns lego 5's spelling of a word on the command line. word: a flag, maybe with "=VALUE", or
 * the value of the flag before. */
static const char *rename_lego_flag(struct arena *a, const char *word)
{
	const struct slice name = { word, strcspn(word, "=") };

	for (size_t i = 0; i < sizeof(renamed_flags) / sizeof(*renamed_flags); i++) {
		const struct label *flag = &renamed_flags[i];

		if (!slice_is(name, flag->key))
			continue;
		if (!strchr(flag->value, '='))
			return arena_printf(a, "%s%s", flag->value, word + name.len);
		/* The new flag has the opposite meaning. */
		if (strcmp(word + name.len, "=false") == 0)
			return arena_printf(a, "%.*s", (int)strcspn(flag->value, "="), flag->value);
		return flag->value;
	}
	return word;
}

static bool has_lego_flag(const struct lego_secret *s, const char *flag, const char *variable)
{
	for (uint32_t i = 0; i < s->options.count; i++) {
		if (slice_has_prefix(slice_of(s->options.items[i]), flag))
			return true;
	}
	return labels_get(&s->lines.variables, variable) != nullptr;
}

/* Turns off lego 5's default wait until the host's resolver has the TXT record. lego has asked that
 * resolver for the name just before, so the resolver's cache may deny the name until lego gives
 * up. */
static void spare_lego_resolver(struct arena *a, struct lego_secret *s)
{
	if (has_lego_flag(s, WAIT_FLAG, "LEGO_DNS_PROPAGATION_WAIT"))
		return;
	if (has_lego_flag(s, NO_RESOLVER_FLAG, "LEGO_DNS_PROPAGATION_DISABLE_RNS"))
		return;
	s->options = strings_with(a, &s->options, NO_RESOLVER_FLAG);
}

/* Recognises the official image names, also in a mirror. Other images must be run to find out. */
static bool is_named_lego_4(const char *image)
{
	const char *slash = strrchr(image, '/');
	struct slice rest = slice_of(slash ? slash + 1 : image);
	struct slice tag = slice_cut(&rest, '@');

	return slice_is(slice_cut(&tag, '.'), "lego:v4");
}

static int check_lego_provider(const char *provider, struct errmsg *msg)
{
	for (size_t i = 0; i < sizeof(removed_providers) / sizeof(*removed_providers); i++) {
		if (strcmp(provider, removed_providers[i].key) == 0)
			return errmsg_set(msg, ERR_INVALID,
					  "lego 5 lacks the provider %s: name %s in acme-dns, and "
					  "store its variables",
					  provider, removed_providers[i].value);
	}
	return 0;
}

int lego_secret_read(struct arena *a, const char *dns, struct slice text, struct lego_secret *out,
		     struct errmsg *msg)
{
	struct lego_secret s = { .provider =
					 arena_str(a, (struct slice){ dns, strcspn(dns, ":") }) };
	struct strings words = {};

	if (restic_read_lines(a, text, &s.lines, msg) < 0)
		return ERR_INVALID;
	if (*s.lines.known_hosts)
		return errmsg_set(msg, ERR_INVALID,
				  "the secret must have lines NAME=VALUE: see 'lego dnshelp'");
	const char *options = labels_get(&s.lines.variables, "LEGO_OPTIONS");
	const char *image = labels_get(&s.lines.variables, "LEGO_IMAGE");

	if (words_split(a, slice_of(options), &words, nullptr) < 0)
		return errmsg_set(msg, ERR_INVALID, "LEGO_OPTIONS: close its quotes");
	s.image = image && *image ? image : LEGO_IMAGE;
	if (is_named_lego_4(s.image))
		return errmsg_set(msg, ERR_INVALID, LEGO_TOO_OLD);
	if (check_lego_provider(s.provider, msg) < 0)
		return ERR_INVALID;
	for (uint32_t i = 0; i < words.count; i++)
		s.options = strings_with(a, &s.options, rename_lego_flag(a, words.items[i]));
	spare_lego_resolver(a, &s);
	*out = s;
	return 0;
}
