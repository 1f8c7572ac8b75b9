/* Implements resolv_conf.h. */
#include "applets/daemon/working/resolv_conf.h"
#include <string.h>
#include "base/ip.h"
#include "codec/json.h"
#include "applets/lib/model/node.h"

/* Returns the next word of *rest, or an empty slice. */
static struct slice cut_resolver_word(struct slice *rest)
{
	struct slice word = slice_trim(*rest);
	size_t n = 0;

	while (n < word.len && (unsigned char)word.data[n] > ' ')
		n++;
	*rest = n < word.len ? (struct slice){ word.data + n + 1, word.len - n - 1 } : SLICE("");
	word.len = n;
	return word;
}

static void add_resolver_words(struct slice text, struct buf *out)
{
	for (struct slice w = cut_resolver_word(&text); w.len; w = cut_resolver_word(&text))
		buf_printf(out, " %.*s", SLICE_ARGS(w));
}

/* Returns the value of the next "NAME VALUE" or "NAME=VALUE" in *rest, or an empty slice. */
static struct slice next_engine_flag(struct slice *rest, const char *name)
{
	while (rest->len) {
		struct slice value = slice_cut(rest, '\0');

		if (slice_is(slice_cut(&value, '='), name))
			return value.data ? value : slice_cut(rest, '\0');
	}
	return SLICE("");
}

struct slice resolv_conf_engine_path(struct slice arguments)
{
	struct slice path = next_engine_flag(&arguments, "--config-file");

	return path.len ? path : SLICE("/etc/docker/daemon.json");
}

bool resolv_conf_engine_limits_logs(struct slice arguments, struct slice config)
{
	const struct json *root;
	struct arena a;

	arena_init(&a);
	bool has_limit = json_parse(&a, config, &root, NULL) == 0 &&
			 json_get(json_get(root, "log-opts"), "max-size");

	arena_done(&a);
	while (arguments.len && !has_limit)
		has_limit =
			slice_has_prefix(next_engine_flag(&arguments, "--log-opt"), "max-size=");
	return has_limit;
}

/* Returns the value of a boolean setting of dockerd. `flag` is "--NAME", and NAME is its key in
 * daemon.json (root). dockerd reads a flag's value as Go does. */
static bool is_switched_on(struct slice arguments, const struct json *root, const char *flag,
			   bool by_default)
{
	const struct json *key = json_get(root, flag + strlen("--"));
	bool is_on = key && json_type(key) != JSON_NULL ? json_is_true(key) : by_default;

	while (arguments.len) {
		struct slice value = slice_cut(&arguments, '\0');

		if (slice_is(slice_cut(&value, '='), flag))
			is_on = !value.len || !strchr("0fF", value.data[0]);
	}
	return is_on;
}

unsigned resolv_conf_engine_spares(struct slice arguments, struct slice config)
{
	const struct json *root = NULL;
	unsigned families = 0;
	struct arena a;

	arena_init(&a);
	(void)json_parse(&a, config, &root, NULL); /* the engine refuses a malformed file */
	if (!is_switched_on(arguments, root, "--iptables", true))
		families = 1U << IP_V4 | 1U << IP_V6;
	if (!is_switched_on(arguments, root, "--ip6tables", true))
		families |= 1U << IP_V6;
	arena_done(&a);
	return families;
}

bool resolv_conf_engine_forwards_ipv6(struct slice arguments, struct slice config, int api_version)
{
	/* the API of Docker 27, the first with ip6tables on by default */
	enum { API_IP6TABLES = 146 };
	const struct json *root = NULL;
	struct arena a;

	arena_init(&a);
	(void)json_parse(&a, config, &root, NULL); /* the engine refuses a malformed file */
	const bool is_on =
		is_switched_on(arguments, root, "--ip6tables", api_version >= API_IP6TABLES);

	arena_done(&a);
	return is_on;
}

/* Returns one of dockerd's settings. Of the values of `flag` that begin with `prefix`, the last one
 * wins, and is returned without the prefix. Without such a value, returns in_file, the setting in
 * daemon.json. */
static struct slice find_engine_setting(struct slice arguments, const char *flag,
					const char *prefix, const struct json *in_file)
{
	const size_t skipped = strlen(prefix);
	struct slice found = json_string(in_file);

	while (arguments.len) {
		const struct slice value = next_engine_flag(&arguments, flag);

		if (value.len > skipped && slice_has_prefix(value, prefix))
			found = (struct slice){ value.data + skipped, value.len - skipped };
	}
	return found;
}

void resolv_conf_engine_bindings(struct slice arguments, struct slice config, struct buf *out)
{
	const struct json *root = NULL;
	struct json_writer w;
	struct arena a;

	arena_init(&a);
	(void)json_parse(&a, config, &root, NULL); /* the engine refuses a malformed file */
	const struct json *options = json_get(json_get(root, "default-network-opts"), "bridge");

	json_begin(&w, out);
	json_open_object(&w);
	json_put_slice(&w, "NetworkBinding",
		       find_engine_setting(arguments, "--default-network-opt",
					   "bridge=" NETWORK_BINDING_OPTION "=",
					   json_get(options, NETWORK_BINDING_OPTION)));
	json_put_slice(&w, "BridgeBinding",
		       find_engine_setting(arguments, "--ip", "", json_get(root, "ip")));
	json_close_object(&w);
	arena_done(&a);
}

void resolv_conf_of_engine(struct slice arguments, struct slice config, struct buf *out)
{
	static const struct {
		const char *flag, *key, *begin, *between;
	} settings[] = {
		{ "--dns", "dns", "nameserver", "\nnameserver" },
		{ "--dns-search", "dns-search", "search", "" },
		{ "--dns-opt", "dns-opts", "options", "" },
	};
	const struct json *root = NULL;
	struct arena a;

	arena_init(&a);
	(void)json_parse(&a, config, &root, NULL); /* the engine refuses a malformed file */
	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
		const struct json *item = json_first(json_get(root, settings[i].key));
		const char *before = settings[i].begin;
		struct slice rest = arguments;

		while (item || rest.len) {
			struct slice value = item ? json_string(item) :
						    next_engine_flag(&rest, settings[i].flag);

			item = item ? json_next(item) : NULL;
			if (!value.len)
				continue;
			buf_add_str(out, before);
			add_resolver_words(value, out);
			before = settings[i].between;
		}
		if (before != settings[i].begin)
			buf_add_char(out, '\n');
	}
	arena_done(&a);
}

/* The settings of one resolv.conf. Each word has a blank before it. */
struct resolver_settings {
	struct buf servers, search, options;
};

/* Fills the parts that are still empty. The last line "search" or "domain" counts. */
static void read_resolver_settings(struct slice text, struct resolver_settings *s)
{
	bool has_servers = s->servers.len, has_search = s->search.len, has_options = s->options.len;

	while (text.len) {
		struct slice line = slice_cut(&text, '\n'), key = cut_resolver_word(&line);

		if (slice_is(key, "nameserver") && !has_servers) {
			add_resolver_words(cut_resolver_word(&line), &s->servers);
		} else if ((slice_is(key, "search") || slice_is(key, "domain")) && !has_search) {
			buf_reset(&s->search);
			add_resolver_words(line, &s->search);
		} else if (slice_is(key, "options") && !has_options) {
			add_resolver_words(line, &s->options);
		}
	}
}

void resolv_conf_options(struct slice engine, struct slice host, struct buf *out)
{
	struct resolver_settings s;

	buf_init(&s.servers, RESOLV_CONF_MAX);
	buf_init(&s.search, RESOLV_CONF_MAX);
	buf_init(&s.options, RESOLV_CONF_MAX);
	read_resolver_settings(engine, &s);
	read_resolver_settings(host, &s);
	buf_add_slice(out, buf_slice(&s.options));
	buf_done(&s.servers);
	buf_done(&s.search);
	buf_done(&s.options);
}

void resolv_conf_merge(struct slice task, struct slice engine, struct slice host, struct buf *out)
{
	struct resolver_settings s;
	struct slice rest;

	buf_init(&s.servers, RESOLV_CONF_MAX);
	buf_init(&s.search, RESOLV_CONF_MAX);
	buf_init(&s.options, RESOLV_CONF_MAX);
	read_resolver_settings(task, &s);
	read_resolver_settings(engine, &s);
	read_resolver_settings(host, &s);
	rest = buf_slice(&s.servers);
	for (struct slice w = cut_resolver_word(&rest); w.len; w = cut_resolver_word(&rest))
		buf_printf(out, "nameserver %.*s\n", SLICE_ARGS(w));
	if (s.search.len && !slice_is(buf_slice(&s.search), " ."))
		buf_printf(out, "search%s\n", buf_str(&s.search));
	buf_printf(out, "options%s%s\n", buf_str(&s.options),
		   strstr(buf_str(&s.options), " ndots:") ? "" : " ndots:0");
	buf_done(&s.servers);
	buf_done(&s.search);
	buf_done(&s.options);
}
