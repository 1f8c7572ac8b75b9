/* `swarmbox web`: makes, lists and removes logins. The secret of a login never leaves this process:
 * the managers get its hash. */
#include "applets/web/web.h"
#include "applets/lib/cli/author.h"
#include "applets/lib/cli/objects.h"
#include "base/ip.h"
#include "base/id.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "crypt/sha256.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/web.h"

#define EXPIRY_DEFAULT "90d"

enum { DAY_S = 24 * 3600 };

struct login_options {
	struct rows_options rows;
	const char *name, *expires;
	struct strings stacks;
	int read_only;
};

/* Finds "HOST:PORT" for a link. */
static int find_page_address(struct cli *cli, const char **address, struct errmsg *msg)
{
	struct cluster cluster;
	const struct json *info;
	struct slice host;
	struct ip at = IP_ANY_V4;
	char text[IP_TEXT_MAX];
	uint16_t port = 0;
	struct settings set;
	int err = objects_get(cli, cli->arena, CLI_SWARM, &cluster_table, &cluster, msg);

	if (err == 0)
		err = cli_get(cli, cli->arena, "/v1/web", &info, msg);
	if (err < 0)
		return err;
	set = settings_of_swarm(&cluster.spec);
	if (!set.has_web)
		return errmsg_set(msg, ERR_UNAVAILABLE, "the web page is off: run 'swarmbox swarm "
				  "update --web'");
	if (json_string(json_get(info, "Error")).len)
		return errmsg_set(msg, ERR_IO, "%s", json_text(cli->arena, info, "Error"));
	(void)ip_parse_port(slice_of(set.web_address), &at, &port);	/* the page listens there */
	host = json_string(json_get(info, "NodeAddr"));
	if (!ip_is_set(at))
		(void)ip_parse(host, &at);
	*address = set.web_name ? arena_printf(cli->arena, "%s:%u", set.web_name, port) :
				  arena_str(cli->arena, slice_of(ip_format_port(at, port, text)));
	return 0;
}

static const char *join_stacks(struct arena *a, const char *first, const struct strings *stacks)
{
	for (uint32_t i = 0; i < stacks->count; i++)
		first = arena_printf(a, "%s%s%s", first, i ? "," : ":", stacks->items[i]);
	return first;
}

static int create_login(struct cli *cli, struct web_login login)
{
	const struct login_options *o = cli->options;
	const int is_token = web_login_is_token(&login);
	char secret[SHA256_HEX], hash[SHA256_HEX];
	const struct web_edge *edge = cli->edge;
	struct errmsg msg = { "" };
	uint8_t bytes[SHA256_LEN];
	const char *address = "";
	uint16_t port = 0;
	struct ip at;
	struct json_writer w;
	struct buf body;
	int err = find_page_address(cli, &address, &msg);

	edge->random(bytes, sizeof(bytes));
	sha256_hex(bytes, secret);
	secret[WEB_SECRET_LEN] = '\0';
	sha256(slice_of(secret), bytes);
	sha256_hex(bytes, hash);
	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	login.hash = hash;
	model_encode(&w, &web_login_table, MODEL_API, &login);
	if (err == 0)
		err = cli_send(cli, "POST", "/swarm/logins", buf_slice(&body), &msg);
	buf_done(&body);
	if (err < 0)
		return cli_failed(cli, &msg);
	if (!is_token)
		cli_printf(cli, CLI_OUT, "https://%s/#login=", address);
	cli_printf(cli, CLI_OUT, "%s\n", secret);
	mem_wipe(secret, sizeof(secret));
	if (is_token || !cli->out_is_tty)
		return 0;
	cli_printf(cli, CLI_ERR, "\nThis link works once, within 5 minutes. The login lasts %s. "
		   "Role: %s.\n", o->expires ? o->expires : "12h",
		   join_stacks(cli->arena, web_role_names[login.role], &login.stacks));
	if (ip_parse_port(slice_of(address), &at, &port) == 0 && ip_is_loopback(at))
		cli_printf(cli, CLI_ERR, "From another computer, first run: ssh -NL %u:%s HOST\n",
			   port, address);
	return 0;
}

/* Returns a duration such as 30d or 12h in nanoseconds; 0 if it is invalid. */
static int64_t read_lifetime(const char *text)
{
	struct slice rest = slice_of(text);
	int64_t life_ns = 0;
	uint64_t days;

	if (slice_to_u64(slice_cut(&rest, 'd'), WEB_LIFE_DAYS_MAX, &days) == 0 && rest.data &&
	    !rest.len)
		return (int64_t)days * DAY_S * SECOND_NS;
	(void)duration_parse(slice_of(text), &life_ns);	/* else it stays 0 */
	return life_ns < 0 || life_ns > SECOND_NS * DAY_S * WEB_LIFE_DAYS_MAX ? 0 : life_ns;
}

static int create_token(struct cli *cli, const struct login_options *o, int64_t life_ns)
{
	struct web_login token = { .name = cli->args[0], .role = WEB_PROGRAM, .life_ns = life_ns };

	if (o->stacks.count > 1 || (o->stacks.count && o->read_only == OPTION_YES))
		return cli_usage(cli, "for a deploy token, write: token --stack STACK "
				 "[--expires 30d] NAME");
	if (o->stacks.count) {
		token.role = WEB_DEPLOYER;
		token.stack = o->stacks.items[0];
		token.life_ns = life_ns ? life_ns : read_lifetime(EXPIRY_DEFAULT);
	}
	if (strcmp(token.name, "ls") == 0 || strcmp(token.name, "list") == 0)
		cli->warning = arena_printf(cli->arena, "this has made a token named %s: 'swarmbox "
			"web rm %s' removes it, and 'swarmbox web ls' lists the tokens", token.name,
			token.name);
	return create_login(cli, token);
}

static const char *time_or_never(struct arena *a, int64_t ns)
{
	char time[TIME_TEXT_MAX];

	time_format(ns, time);
	return ns ? arena_printf(a, "%.19sZ", time) : "never";
}

static void add_login_row(struct arena *a, const struct web_login *l, const char **cells)
{
	cells[0] = rows_id(a, l->hash, 0);
	cells[1] = l->name;
	cells[2] = l->stack ? arena_printf(a, "deploy:%s", l->stack) :
		   join_stacks(a, web_role_names[l->role], &l->stacks);
	cells[3] = l->is_link ? "link" : web_login_is_token(l) ? "token" : "session";
	cells[4] = time_or_never(a, l->expires_at);
	cells[5] = l->maker ? author_describe(a, l->maker, l->maker_claimed) : "unknown";
	cells[6] = l->maker || l->used_at ? time_or_never(a, l->used_at) : "unknown";
}

/* ids: of the logins to list; NULL: all. */
static void write_some_logins(struct cli *cli, const struct json *array, const struct strings *ids,
			      enum rows_form form, struct buf *out)
{
	static const struct column columns[] = {
		{ "ID", "ID" }, { "NAME", "Name" }, { "ROLE", "Role" }, { "KIND", "Kind" },
		{ "EXPIRES", "Expires" }, { "MADE BY", "Maker" }, { "LAST USE", "LastUse" },
	};
	struct arena *a = cli->arena;
	struct web_login l;
	struct rows rows;

	rows_init(&rows, a, columns, sizeof(columns) / sizeof(columns[0]));
	for (const struct json *e = json_first(array); e; e = json_next(e)) {
		if (model_decode(a, &web_login_table, MODEL_API, e, &l, NULL) == 0 && l.name &&
		    (!ids || strings_have(ids, rows_id(a, l.hash, 0))))
			add_login_row(a, &l, rows_add(&rows));
	}
	rows_write(&rows, form, out);
}

static int write_logins(struct cli *cli, const struct json *array, enum rows_form form,
			struct buf *out, struct errmsg *msg)
{
	(void)msg;
	write_some_logins(cli, array, NULL, form, out);
	return 0;
}

/* Removes what the person has or has made, and lists that. array: all logins before. */
static int write_revoked(struct cli *cli, const struct json *array, enum rows_form form,
			 struct buf *out, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const struct cli_request request = { "DELETE",
		.path = cli_path(a, "/swarm/people/%s", cli->args[0]) };
	const struct json *removed;
	struct strings ids = { NULL, 0 };
	struct cli_answer answer;
	int unknown = 0, err = cli_call(cli, &request, a, &answer, msg);

	if (err == 0)
		err = json_parse(a, answer.body, &removed, msg);
	if (err < 0)
		return err;
	for (const struct json *e = json_first(removed); e; e = json_next(e))
		ids = strings_with(a, &ids, arena_str(a, json_string(e)));
	for (const struct json *e = json_first(array); e; e = json_next(e))
		unknown += !json_get(e, "Maker") &&
			   !strings_have(&ids, rows_id(a, json_text(a, e, "Hash"), 0));
	if (unknown)
		cli->warning = arena_printf(a, "the maker of %d of the other logins and tokens is "
					    "unknown: check them in 'swarmbox web ls'", unknown);
	write_some_logins(cli, array, &ids, form, out);
	return 0;
}

static int run_web(struct cli *cli)
{
	const struct login_options *o = cli->options;
	const char *verb = cli->args[0], *user = author_claim(cli);
	const int64_t life_ns = o->expires ? read_lifetime(o->expires) : 0;

	if (o->expires && !life_ns)
		return cli_usage(cli, "--expires: must be as in 30d or 12h, and at most %dd",
				 WEB_LIFE_DAYS_MAX);
	if (!verb)
		return create_login(cli, (struct web_login){
			.name = o->name ? o->name : name_is_valid(slice_of(user)) ? user : NULL,
			.role = o->read_only == OPTION_YES ? WEB_VIEWER : WEB_OPERATOR,
			.stacks = o->stacks, .life_ns = life_ns });
	cli->args++;
	cli->arg_count--;
	if (strcmp(verb, "token") == 0 && cli->arg_count == 1)
		return create_token(cli, o, life_ns);
	if (o->stacks.count || o->expires)
		return cli_usage(cli, "--stack and --expires are only for a new link or token");
	if (strcmp(verb, "ls") == 0 && !cli->arg_count)
		return cli_list(cli, "/swarm/logins", NULL, write_logins);
	if (strcmp(verb, "rm") == 0 && cli->arg_count)
		return cli_delete(cli, "/swarm/logins/%s");
	if (strcmp(verb, "revoke") == 0 && cli->arg_count == 1)
		return cli_list(cli, "/swarm/logins", NULL, write_revoked);
	return cli_usage(cli, "the arguments must be %s", cli->command->arguments);
}

static const struct option login_options[] = {
	{ "expires", 0, OPTION_STRING, "DURATION", NULL,
	  "Lifetime, as in 30d; by default 12h for a login, and " EXPIRY_DEFAULT
	  " for a deploy token",
	  offsetof(struct login_options, expires), NULL },
	ROWS_FORMAT,
	{ "name", 0, OPTION_STRING, NULL, NULL, "Who gets the link, for audit and for ls",
	  offsetof(struct login_options, name), NULL },
	{ "read-only", 0, OPTION_FLAG, NULL, NULL, "The link allows no changes and no shell",
	  offsetof(struct login_options, read_only), NULL },
	{ "stack", 0, OPTION_LIST, "STACK", NULL,
	  "Limit the login to this stack; with token: make a deploy token for its images",
	  offsetof(struct login_options, stacks), NULL },
	{ .name = NULL },
};

const struct command web_commands[] = {
	{ .name = "", .summary = "Print a login link for the web page, or a token for metrics and "
	  "the catalog, or for deploys; list or remove logins; revoke all that a person has or "
	  "has made",
	  .arguments = "[token NAME | ls | rm ID|NAME... | revoke PERSON]",
	  .example = "--name bob --stack shop --expires 30d",
	  .options = login_options, .size = sizeof(struct login_options), .run = run_web,
	  .args_max = -1 },
	{ .name = NULL },
};
