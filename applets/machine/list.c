/* `ls` and `active`: ask all machines at the same time, each in a job of its own. A job reports in
 * one line of JSON, so that a machine that does not answer costs only its own row. */
#include <string.h>

#include "applets/lib/cli/format.h"
#include "applets/machine/commands.h"
#include "applets/machine/swarm.h"
#include "base/timefmt.h"

enum {
	TIMEOUT_S = 10,
	ITEM_MAX = 64 << 10,	/* of a job's report, and of a row */
	PATTERN_MAX = 60,	/* characters of name=PATTERN: one bit of a uint64_t for each */
};

#define TABLE_FORMAT "table {{.Name}}\\t{{.Active}}\\t{{.DriverName}}\\t{{.State}}\\t{{.URL}}" \
	"\\t{{.Swarm}}\\t{{.DockerVersion}}\\t{{.CertExpires}}\\t{{.Error}}"

static const char headings[] =
	"{\"Name\":\"NAME\",\"Active\":\"ACTIVE\",\"ActiveHost\":\"ACTIVE_HOST\","
	"\"ActiveSwarm\":\"ACTIVE_SWARM\",\"DriverName\":\"DRIVER\",\"State\":\"STATE\","
	"\"URL\":\"URL\",\"SwarmOptions\":\"SWARM_OPTIONS\",\"Swarm\":\"SWARM\","
	"\"EngineOptions\":\"ENGINE_OPTIONS\",\"Error\":\"ERRORS\",\"DockerVersion\":\"DOCKER\","
	"\"ResponseTime\":\"RESPONSE\",\"CertExpires\":\"CERT_EXPIRES\"}\n";

struct listing {
	struct cli *cli;
	struct strings names;
	int offline;		/* only what the store knows is wanted */
};

/* ---- one machine ---------------------------------------------------------------------- */

struct item {
	enum machine_state state;
	const char *url, *version, *error;
	uint64_t took_ms;
};

static void query_machine(struct machine *m, struct item *item)
{
	uint64_t start_ms = m->world->now_ms(m->world);
	struct errmsg msg = { { 0 } };
	struct certificates c;
	int err = commands_state(m, &item->state, &msg);

	if (err == 0 && item->state == MACHINE_RUNNING) {
		item->url = machine_url(m);
		err = certificates_read(m, &c, &msg);
		if (err == 0)
			err = certificates_ask(m, &c, &item->version, &msg);
		if (err == ERR_UNSUPPORTED)
			return;
		if (err == 0)
			item->version = arena_printf(m->arena, "v%s", item->version);
	}
	if (err < 0)
		item->error = arena_str(m->arena, slice_of(msg.text));
	item->took_ms = m->world->now_ms(m->world) - start_ms;
}

static const char *expiry_text(struct machine *m)
{
	int64_t end_s = certificates_end_s(m);
	char text[TIME_TEXT_MAX];

	if (!end_s)
		return "";
	time_format(end_s * SECOND_NS, text);
	return arena_str(m->arena, (struct slice){ text, strlen("2006-01-02") });
}

static void put_config_member(struct json_writer *w, const struct machine *m, const char *key)
{
	const struct tree *t = tree_find(m->config, arena_printf(m->arena, "HostOptions.%s", key));
	struct buf text;

	buf_init(&text, ITEM_MAX);
	if (t)
		tree_write(t, 0, &text);
	json_write_key(w, key);
	json_write_raw(w, text.len ? buf_slice(&text) : SLICE("null"));
	buf_done(&text);
}

/* Returns the name of the machine's swarm, with its role as docker-machine shows it. */
static const char *swarm_text(const struct machine *m)
{
	return arena_printf(m->arena, swarm_is_manager(m) ? "%s (manager)" : "%s", swarm_name(m));
}

static void write_item(struct cli *cli, const struct machine *m, const struct item *item,
		       const char *expires, struct buf *out)
{
	const char *host = cli->env(cli, "DOCKER_HOST");
	int is_active = host && *host && strcmp(item->url, host) == 0;
	int is_swarm = host && m->config && strcmp(swarm_url(m), host) == 0;
	const char *driver = m->config ? tree_text(m->config, "DriverName") : "not found";
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	json_put_str(&w, "Name", m->name);
	json_put_str(&w, "Active", is_active ? "*" : is_swarm ? "* (swarm)" : "-");
	json_put_bool(&w, "ActiveHost", is_active);
	json_put_bool(&w, "ActiveSwarm", is_swarm);
	json_put_str(&w, "DriverName", driver);
	json_put_str(&w, "State", machine_states[item->state]);
	json_put_str(&w, "URL", item->url);
	put_config_member(&w, m, "SwarmOptions");
	json_put_str(&w, "Swarm", swarm_text(m));
	put_config_member(&w, m, "EngineOptions");
	json_put_str(&w, "Error", item->error);
	json_put_str(&w, "DockerVersion", item->version);
	json_put_str(&w, "ResponseTime", arena_printf(m->arena, "%llums",
		(unsigned long long)item->took_ms));
	json_put_str(&w, "CertExpires", expires);
	json_close_object(&w);
	buf_add_char(out, '\n');
}

/* Loads machine i. A config that cannot be read gives a row, too. */
static void load_machine_item(struct listing *list, uint32_t i, struct machine *m,
			      struct item *item)
{
	struct errmsg msg = { { 0 } };

	*item = (struct item){ MACHINE_NONE, "", "Unknown", "", 0 };
	if (machine_load(commands_world(list->cli), list->cli->arena, commands_store(list->cli),
		list->names.items[i], m, &msg) == 0)
		return;
	m->config = NULL;
	item->state = MACHINE_ERROR;
	item->error = arena_str(list->cli->arena, slice_of(msg.text));
}

static int run_item(void *context, uint32_t i, struct buf *out)
{
	struct listing *list = context;
	const char *expires = "";
	struct machine m;
	struct item item;

	load_machine_item(list, i, &m, &item);
	if (m.config && !list->offline) {
		query_machine(&m, &item);
		expires = expiry_text(&m);
	}
	write_item(list->cli, &m, &item, expires, out);
	return 0;
}

/* Asks all machines in the list, and appends a line for each. */
static void query_list(struct listing *list, struct buf *out)
{
	const struct machine_options *o = list->cli->options;
	struct world *w = commands_world(list->cli);
	uint32_t count = list->names.count;
	struct world_jobs jobs = {
		.call = run_item,
		.context = list,
		.count = count,
		.timeout_ms =
			1000 * (uint64_t)(o->timeout_s.given ? o->timeout_s.value : TIMEOUT_S),
		.outs = arena_array(list->cli->arena, count, sizeof(*jobs.outs)),
		.results = arena_array(list->cli->arena, count, sizeof(*jobs.results)),
	};

	for (uint32_t i = 0; i < count; i++)
		buf_init(&jobs.outs[i], ITEM_MAX);
	w->each(w, &jobs);
	for (uint32_t i = 0; i < count; i++) {
		if (jobs.results[i] == 0) {
			buf_add_slice(out, buf_slice(&jobs.outs[i]));
		} else {
			struct machine m;
			struct item item;

			load_machine_item(list, i, &m, &item);
			item.state = MACHINE_TIMEOUT;
			item.version = "";
			write_item(list->cli, &m, &item, "", out);
		}
		buf_done(&jobs.outs[i]);
	}
}

/* ---- filters -------------------------------------------------------------------------- */

/* Splits a pattern's next element: a character or '.', and its repetition. */
static char cut_element(const char **pattern, char *repeat)
{
	char c = *(*pattern)++;

	*repeat = **pattern && strchr("*+?", **pattern) ? *(*pattern)++ : 0;
	return c;
}

/* Adds to `at` the elements that can be skipped: those with '*' or '?'. */
static uint64_t skip_optional(const char *repeats, unsigned count, uint64_t at)
{
	for (unsigned i = 0; i < count; i++)
		if (at >> i & 1 && (repeats[i] == '*' || repeats[i] == '?'))
			at |= UINT64_C(2) << i;
	return at;
}

/* Matches like a regular expression of characters, '.', '*', '+', '?', '^' and '$'. Follows all
 * possible positions in the pattern at once. */
static int matches_pattern(const char *pattern, const char *text)
{
	char chars[PATTERN_MAX], repeats[PATTERN_MAX];
	int from_start = *pattern == '^', to_end = 0;
	uint64_t first, at, done;
	unsigned count = 0;

	for (pattern += from_start; *pattern && count < PATTERN_MAX; count++) {
		to_end = strcmp(pattern, "$") == 0;
		if (to_end)
			break;
		chars[count] = cut_element(&pattern, &repeats[count]);
	}
	done = UINT64_C(1) << count;
	first = at = skip_optional(repeats, count, 1);
	for (; *text && (to_end || !(at & done)); text++) {
		uint64_t next = from_start ? 0 : first;

		for (unsigned i = 0; i < count; i++) {
			if (!(at >> i & 1) || (chars[i] != '.' && chars[i] != *text))
				continue;
			next |= UINT64_C(2) << i;
			if (repeats[i] == '*' || repeats[i] == '+')
				next |= UINT64_C(1) << i;
		}
		at = skip_optional(repeats, count, next);
	}
	return (at & done) != 0;
}

static int has_engine_label(const struct json *item, struct slice label)
{
	const struct json *labels = json_get(json_get(item, "EngineOptions"), "Labels");

	for (const struct json *l = json_first(labels); l; l = json_next(l))
		if (slice_equal(json_string(l), label))
			return 1;
	return 0;
}

static const char *const filter_keys[] = { "driver", "label", "name", "state", "swarm" };
static const char *const filter_fields[] = { "DriverName", NULL, "Name", "State", "Swarm" };

enum { FILTERS = sizeof(filter_keys) / sizeof(*filter_keys), FILTER_LABEL = 1, FILTER_NAME = 2,
       FILTER_STATE = 3, FILTER_SWARM = 4 };

/* Returns the filter's index in filter_keys, and its value; or FILTERS. */
static int cut_filter(const char *filter, struct slice *value)
{
	struct slice key;
	int i = 0;

	*value = slice_of(filter);
	key = slice_cut(value, '=');
	while (i < FILTERS && !slice_is(key, filter_keys[i]))
		i++;
	return value->data ? i : FILTERS;
}

static int matches_filter(struct arena *a, const struct json *item, int key, struct slice value)
{
	struct slice field;

	if (key == FILTER_LABEL)
		return has_engine_label(item, value);
	field = json_string(json_get(item, filter_fields[key]));
	if (key == FILTER_NAME)
		return matches_pattern(arena_str(a, value), arena_str(a, field));
	/* The role follows a swarm's name. */
	return key == FILTER_SWARM ? slice_equal(slice_cut(&field, ' '), value) :
		slice_is_nocase(field, arena_str(a, value));
}

/* Filters with the same key are alternatives; all keys must match. */
static int passes_filters(struct cli *cli, struct slice line)
{
	const struct machine_options *o = cli->options;
	unsigned asked = 0, matched = 0;
	const struct json *item;

	if (json_parse(cli->arena, line, &item, NULL) < 0)
		return 0;
	for (uint32_t i = 0; i < o->filter.count; i++) {
		struct slice value;
		int key = cut_filter(o->filter.items[i], &value);

		asked |= 1u << key;
		if (matches_filter(cli->arena, item, key, value))
			matched |= 1u << key;
	}
	return asked == matched;
}

static int has_state_filter(const struct machine_options *o)
{
	struct slice value;

	for (uint32_t i = 0; i < o->filter.count; i++)
		if (cut_filter(o->filter.items[i], &value) == FILTER_STATE)
			return 1;
	return 0;
}

static int check_filters(struct cli *cli)
{
	const struct machine_options *o = cli->options;

	for (uint32_t i = 0; i < o->filter.count; i++) {
		struct slice value;
		int key = cut_filter(o->filter.items[i], &value);

		if (key == FILTERS)
			return cli_usage(cli, "--filter: \"%s\" is not driver=, label=, name=, "
				"state= or swarm= with a value", o->filter.items[i]);
		if (key == FILTER_NAME && (value.len > PATTERN_MAX ||
		    strcspn(value.data, "[](){}|\\") < value.len))
			return cli_usage(cli, "--filter: \"%s\": a pattern has at most %d "
				"characters, of which only . * + ? ^ $ are special",
				o->filter.items[i], PATTERN_MAX);
	}
	return 0;
}

/* ---- the commands ----------------------------------------------------------------------- */

/* Prints the names of the items of which `flag` is true; NULL: of all. Returns their number. */
static int print_names(struct cli *cli, struct slice lines, const char *flag)
{
	int count = 0;

	while (lines.len) {
		const struct json *item;

		if (json_parse(cli->arena, slice_cut(&lines, '\n'), &item, NULL) < 0 ||
		    (flag && !json_is_true(json_get(item, flag))))
			continue;
		cli_printf(cli, CLI_OUT, "%s\n", json_text(cli->arena, item, "Name"));
		count++;
	}
	return count;
}

static int print_list(struct cli *cli, struct buf *lines)
{
	const struct machine_options *o = cli->options;
	const char *format = o->format && strcmp(o->format, "table") != 0 ? o->format :
		TABLE_FORMAT;
	struct errmsg msg = { { 0 } };
	struct slice rest = arena_copy(cli->arena, buf_slice(lines));

	buf_reset(lines);
	if (format_is_template(format) && o->quiet <= 0)
		buf_add_str(lines, headings);
	while (rest.len) {
		struct slice line = slice_cut(&rest, '\n');

		if (passes_filters(cli, line))
			buf_printf(lines, "%.*s\n", SLICE_ARGS(line));
	}
	if (o->quiet > 0) {
		print_names(cli, buf_slice(lines), NULL);
		return 0;
	}
	if (format_is_template(format) && format_rows(cli->arena, format, lines, &msg) < 0)
		return cli_failed(cli, &msg);
	cli_write(cli, CLI_OUT, lines);
	return 0;
}

int list_run(struct cli *cli)
{
	const struct machine_options *o = cli->options;
	struct listing list = { cli, { NULL, 0 }, 0 };
	struct errmsg msg = { { 0 } };
	struct buf lines;
	int status = check_filters(cli);

	if (status)
		return status;
	if (o->format && strcmp(o->format, "json") != 0 && strcmp(o->format, "table") != 0 &&
	    !format_is_template(o->format))
		return cli_usage(cli, "--format: \"%s\" is not table, json or a template such as "
			"{{.Name}}", o->format);
	if (machine_names(commands_world(cli), cli->arena, commands_store(cli), &list.names,
		&msg) < 0)
		return cli_failed(cli, &msg);
	list.offline = o->quiet > 0 && !has_state_filter(o);
	buf_init(&lines, CLI_TEXT_MAX);
	if (list.offline)
		for (uint32_t i = 0; i < list.names.count; i++)
			run_item(&list, i, &lines);
	else
		query_list(&list, &lines);
	status = print_list(cli, &lines);
	buf_done(&lines);
	return status;
}

/* Asks only the machines whose URL is $DOCKER_HOST. */
int list_active(struct cli *cli)
{
	const char *host = cli->env(cli, "DOCKER_HOST");
	struct listing list = { cli, { NULL, 0 }, 0 };
	struct strings all = { NULL, 0 };
	struct errmsg msg = { { 0 } };
	struct buf lines;
	int found;

	if (machine_names(commands_world(cli), cli->arena, commands_store(cli), &all, &msg) < 0)
		return cli_failed(cli, &msg);
	list.names.items = arena_array(cli->arena, all.count, sizeof(*all.items));
	for (uint32_t i = 0; host && *host && i < all.count; i++) {
		struct machine m;
		struct item item;

		list.names.items[list.names.count] = all.items[i];
		load_machine_item(&list, list.names.count, &m, &item);
		if (m.config && strcmp(machine_url(&m), host) == 0)
			list.names.count++;
	}
	buf_init(&lines, CLI_TEXT_MAX);
	query_list(&list, &lines);
	found = print_names(cli, buf_slice(&lines), "ActiveHost") +
		print_names(cli, buf_slice(&lines), "ActiveSwarm");
	buf_done(&lines);
	return found ? 0 : cli_fail(cli, "No active host found");
}
