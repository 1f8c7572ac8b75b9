/* Implements request_printer.h. */
#include "applets/lib/cli/request_printer.h"
#include "applets/lib/cli/log_reader.h"
#include "applets/lib/cli/objects.h"

const char *const request_printer_formats[] = { "text", "json", nullptr };

struct request_printer {
	struct objects nodes;
	int64_t until_ns;
	bool as_json;
};

static uint64_t entry_number(const struct json *entry, const char *key)
{
	uint64_t n = 0;

	(void)json_to_u64(json_get(entry, key), &n); /* an absent number reads as 0 */
	return n;
}

static void add_entry_text(const struct json *entry, const char *key, const char *quote,
			   struct buf *out)
{
	const struct slice text = json_string(json_get(entry, key));

	if (text.len)
		buf_printf(out, " %s=%s%.*s%s", key, quote, SLICE_ARGS(text), quote);
}

static void write_request_text(struct arena *a, const struct json *entry, struct buf *out)
{
	const char *method = json_text(a, entry, "method");

	if (*method)
		buf_printf(out, "%ju", entry_number(entry, "status"));
	else
		buf_add_str(out, "TCP");
	buf_printf(out, " %5jums", entry_number(entry, "response_ms"));
	if (*method)
		buf_printf(out, " %s %s%s", method, json_text(a, entry, "host"),
			   json_text(a, entry, "target"));
	add_entry_text(entry, "error", "", out);
	if (entry_number(entry, "held_ms"))
		buf_printf(out, " held=%jums", entry_number(entry, "held_ms"));
	if (entry_number(entry, "tries") > 1)
		buf_printf(out, " tries=%ju", entry_number(entry, "tries"));
	add_entry_text(entry, "backend", "", out);
	add_entry_text(entry, "client", "", out);
	add_entry_text(entry, "agent", "\"", out);
}

static void write_entry_text(struct arena *a, const struct json *entry, const char *node,
			     struct buf *out)
{
	const char *route = json_text(a, entry, "route");
	const uint64_t dropped = entry_number(entry, "dropped");

	buf_printf(out, "%s %s %s ", json_text(a, entry, "time"), node, *route ? route : "-");
	if (!dropped)
		write_request_text(a, entry, out);
	else
		buf_printf(out, "dropped %ju %s: %s", dropped, dropped == 1 ? "entry" : "entries",
			   *route ? "too many requests to keep" : "the disk was full or failed");
}

static void write_entry_json(const struct json *entry, const char *node, struct buf *out)
{
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	for (const struct json *member = json_first(entry); member; member = json_next(member)) {
		if (!slice_is(json_key(member), "node"))
			json_put_member(&w, member);
	}
	json_put_str(&w, "node", node);
	json_close_object(&w);
}

bool request_printer_write(struct slice entry, const char *node, bool as_json, struct buf *out)
{
	const struct json *root;
	struct arena a;

	arena_init(&a);
	const bool is_valid =
		cli_parse_shown(&a, entry, &root, nullptr) == 0 && json_type(root) == JSON_OBJECT;

	if (is_valid) {
		if (as_json)
			write_entry_json(root, node, out);
		else
			write_entry_text(&a, root, node, out);
		buf_add_char(out, '\n');
	}
	arena_done(&a);
	return is_valid;
}

static const char *name_request_node(const struct request_printer *x, const char *id)
{
	OBJECTS_EACH(node, n, &x->nodes) {
		if (strcmp(n->meta.id, id) == 0 && slice_of(n->description.hostname).len)
			return n->description.hostname;
	}
	return id;
}

static int write_request_line(void *context, const struct log_line *line, struct buf *out)
{
	const struct request_printer *x = context;

	if (line->stream == LOGMUX_STDERR) { /* the leader's warning */
		for (struct slice rest = slice_trim(line->text); rest.len;)
			buf_add_char(out, slice_cut_shown(&rest));
		buf_add_char(out, '\n');
		return CLI_ERR;
	}
	if (x->until_ns && line->time_ns >= x->until_ns)
		return 0;
	const char *node = name_request_node(x, line->task->node_id);

	return request_printer_write(line->text, node, x->as_json, out) ? CLI_OUT : 0;
}

int request_printer_run(struct cli *cli, const struct request_choice *choice)
{
	struct request_printer x = { .as_json = choice->as_json };
	struct log_reader reader = { cli, &x, write_request_line, .replaces_text = true };
	struct errmsg msg = { "" };
	const char *since = "";
	uint64_t tail = SIZE_MAX;

	if (log_reader_check_tail(choice->tail, &msg) < 0 ||
	    (choice->since && cli_time(cli, choice->since, &since, &msg) < 0) ||
	    (choice->until && log_reader_parse_until(cli, choice->until, &x.until_ns, &msg) < 0))
		return cli_usage(cli, "%s", msg.text);
	/* without a number, all are printed */
	(void)slice_to_u64(slice_of(choice->tail), SIZE_MAX, &tail);
	reader.tail = (size_t)tail;
	/* With --until, the nodes must not apply --tail: they would send their newest entries, and
	 * not the last ones before that time. */
	const bool nodes_count = choice->tail && (!choice->until || !tail);
	const char *path =
		cli_path(cli->arena, "/swarm/requests?services=%s&since=%s&tail=%s&project=%s",
			 choice->service_ids, since, nodes_count ? choice->tail : "",
			 choice->project ? choice->project : "");

	/* If the nodes cannot be listed, the lines show node ids instead of names. */
	(void)objects_list(cli, cli->arena, "/nodes", &node_table, &x.nodes, nullptr);
	const int err = log_reader_print(&reader, path, choice->follows, &msg);

	log_reader_done(&reader);
	if (err == ERR_NOT_FOUND)
		return cli_fail(cli,
				"%s: the service is gone, or the managers are too old to show "
				"requests; run 'swarmbox upgrade' in that case",
				msg.text);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}
