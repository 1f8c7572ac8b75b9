/* Secrets and configs. Their data is read from a file or from standard input, never from an
 * argument, which every user of the host could read. */
#include "applets/secret/secret.h"
#include <stdlib.h>
#include <string.h>
#include "applets/lib/cli/inspect.h"
#include "applets/lib/cli/progress.h"
#include "applets/lib/cli/words.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/base64.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/in_place.h"
#include "applets/lib/model/payload.h"

/* The differences between both. */
struct noun {
	const char *name, *list_path, *create_path, *object_path;
	const struct table *table;
	size_t data_max;
};

static const struct noun secret_noun = {
	"secret", "/secrets", "/secrets/create", "/secrets/%s", &secret_table, SECRET_DATA_MAX,
};
static const struct noun config_noun = {
	"config", "/configs", "/configs/create", "/configs/%s", &config_table, CONFIG_DATA_MAX,
};

/* ---- ls -------------------------------------------------------------------------- */

static const struct column columns[] = {
	{ "ID", "ID" }, { "NAME", "Name" }, { "CREATED", "CreatedAt" }, { "UPDATED", "UpdatedAt" },
	{ "LABELS", "Labels" },
};
enum { COLUMNS = sizeof(columns) / sizeof(*columns), TABLE_COLUMNS = 4 };

static int compare_payload_rows(const void *a, const void *b)
{
	const char *const *x = a, *const *y = b;

	return rows_compare_names(x[1], y[1]);
}

/* Returns "3 hours ago". */
static const char *age_of(struct cli *cli, int64_t then)
{
	char words[TIME_TEXT_MAX];
	int64_t now = cli->wall_ns(cli);

	if (!then)
		return "";
	duration_words(now > then ? now - then : 0, words);
	return arena_printf(cli->arena, "%s ago", words);
}

static int write_list(struct cli *cli, const struct json *array, enum rows_form form,
		      struct buf *out, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const struct objects all = objects_of(a, &config_table, array);	/* it reads both kinds */
	unsigned width = form == ROWS_TABLE ? TABLE_COLUMNS : COLUMNS;
	struct rows rows;

	rows_init(&rows, a, columns, width);
	OBJECTS_EACH(payload, p, &all) {
		const char **row = rows_add(&rows);

		row[0] = p->meta.id;
		row[1] = p->spec.name;
		row[2] = age_of(cli, p->meta.created_at);
		row[3] = age_of(cli, p->meta.updated_at);
		if (form != ROWS_TABLE)	/* tidy: typed: rows_labels also serves networks */
			row[4] = rows_labels(a, json_get(objects_json(&all, p), "Spec"));
	}
	if (rows.count)
		qsort(rows.cells, rows.count, width * sizeof(*rows.cells), compare_payload_rows);
	rows_write(&rows, form, out);
	(void)msg;	/* nothing here can fail */
	return 0;
}

static int list_noun(struct cli *cli, const struct noun *noun)
{
	static const char *const keys[] = { "id", "label", "name", NULL };

	return cli_list(cli, arena_printf(cli->arena, "%s?omit-data=1", noun->list_path), keys,
			write_list);
}

/* ---- create ---------------------------------------------------------------------- */

struct create_options {
	struct strings label;
	const char *template_driver;
};

/* Appends the data to out as base64. */
static int read_data(struct cli *cli, const struct noun *noun, const char *path, struct buf *out,
		     struct errmsg *msg)
{
	struct buf data;
	int err;

	buf_init(&data, noun->data_max + 1);
	if (strcmp(path, "-") == 0)
		path = "/dev/stdin";
	err = cli->read_file(cli, path, noun->data_max, &data, msg);
	if (err == 0)
		base64_encode(buf_slice(&data), out);
	if (data.len)
		mem_wipe(data.data, data.len);
	buf_done(&data);
	return err;
}

static void put_name_and_data(struct json_writer *w, const char *name, struct slice data)
{
	json_put_str(w, "Name", name);
	json_write_key(w, "Data");
	json_write_string(w, data);
}

static void write_payload(struct cli *cli, struct slice data, struct buf *out)
{
	const struct create_options *o = cli->options;
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	put_name_and_data(&w, cli->args[0], data);
	words_put_pairs(&w, "Labels", &o->label);
	if (o->template_driver) {
		json_put_object(&w, "Templating");
		json_put_str(&w, "Name", o->template_driver);
		json_close_object(&w);
	}
	json_close_object(&w);
}

static int create_noun(struct cli *cli, const struct noun *noun)
{
	struct cli_request r = { .method = "POST", .path = noun->create_path };
	const char *file = cli->arg_count > 1 ? cli->args[1] : "-";
	struct errmsg msg = { "" };
	const struct json *root = NULL;
	struct cli_answer answer;
	struct buf data, body;
	int err;

	buf_init(&data, CLI_TEXT_MAX);
	buf_init(&body, CLI_TEXT_MAX);
	err = read_data(cli, noun, file, &data, &msg);
	if (err == 0) {
		write_payload(cli, buf_slice(&data), &body);
		r.body = buf_slice(&body);
		err = cli_call(cli, &r, cli->arena, &answer, &msg);
	}
	if (data.len)
		mem_wipe(data.data, data.len);
	if (body.len)
		mem_wipe(body.data, body.len);
	buf_done(&data);
	buf_done(&body);
	if (err == 0)
		err = json_parse(cli->arena, answer.body, &root, &msg);
	if (err < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "%.*s\n", SLICE_ARGS(json_string(json_get(root, "ID"))));
	return 0;
}

/* ---- rotate ---------------------------------------------------------------------- */

struct rotate_options {
	int detach, quiet;
};

/* Sends the new data with everything else that the object has now. */
static int send_rotation(struct cli *cli, const struct noun *noun, struct slice data,
			 const char **name, struct errmsg *msg)
{
	const struct json *object, *spec;
	struct payload p;
	struct json_writer w;
	struct buf body;
	int err = cli_get(cli, cli->arena, cli_path(cli->arena, noun->object_path, cli->args[0]),
			  &object, msg);

	if (err < 0)
		return err;
	objects_decode(cli->arena, noun->table, object, &p);
	/* tidy: typed: the spec goes back whole, with all that only a newer manager knows */
	spec = json_get(object, "Spec");
	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	json_open_object(&w);
	*name = p.spec.name;
	put_name_and_data(&w, *name, data);
	for (const struct json *m = json_first(spec); m; m = json_next(m)) {
		if (slice_is(json_key(m), "Name") || slice_is(json_key(m), "Data"))
			continue;
		json_write_key(&w, arena_str(cli->arena, json_key(m)));
		json_write_node(&w, m);
	}
	json_close_object(&w);
	struct cli_request r = { .method = "POST", .body = buf_slice(&body) };
	struct cli_answer answer;

	r.path = arena_printf(cli->arena, "%s/%s/update?version=%llu&rotate=1", noun->list_path,
			      p.meta.id, (unsigned long long)p.meta.version);
	err = cli_call(cli, &r, cli->arena, &answer, msg);
	if (body.len)
		mem_wipe(body.data, body.len);
	buf_done(&body);
	if (err < 0 || cli_parse_shown(cli->arena, answer.body, &object, NULL) < 0)
		return err;
	for (const struct json *e = json_first(json_get(object, "Warnings")); e; e = json_next(e))
		cli_printf(cli, CLI_ERR, "swarmbox: warning: %.*s\n", SLICE_ARGS(json_string(e)));
	return 0;
}

/* Returns 1 if the service uses the object with that name. */
static int service_has(const struct service *s, const struct noun *noun, const char *name)
{
	const struct container_spec *c = s->spec.task_template.container_spec;

	if (!c)
		return 0;
	OBJECTS_EACH(payload_reference, r, noun == &secret_noun ? &c->secrets : &c->configs)
		if (slice_is(slice_of(r->name), name))
			return 1;
	return 0;
}

/* Returns 1 if the managers leave the service as it is, since only a user may repeat it. */
static int awaits_users_start(struct cli *cli, const struct service *s)
{
	struct objects tasks;

	if (!in_place_never_repeats(&s->spec.task_template) ||
	    objects_list(cli, cli->arena, progress_tasks_path(cli, s->meta.id, 0), &task_table,
			 &tasks, NULL) < 0)
		return 0;
	OBJECTS_EACH(task, t, &tasks)
		if (task_is_active(t) && !task_is_dead(t) && !in_place_is_at_rest(t) &&
		    condition_of_task(t) != SLOT_HALTED)
			return 0;
	return 1;
}

static int wait_for_users(struct cli *cli, const struct noun *noun, const char *name, int quiet)
{
	struct objects services;
	struct errmsg msg = { "" };
	const char **names;
	uint32_t n = 0;

	if (objects_list(cli, cli->arena, "/services", &service_table, &services, &msg) < 0)
		return cli_failed(cli, &msg);
	names = arena_array(cli->arena, services.count + 1, sizeof(*names));
	OBJECTS_EACH(service, s, &services)
		if (service_has(s, noun, name) && !awaits_users_start(cli, s))
			names[n++] = s->spec.name;
	return progress_wait(cli, names, n, quiet);
}

static int rotate_noun(struct cli *cli, const struct noun *noun)
{
	const struct rotate_options *o = cli->options;
	const char *name = "";	/* the argument may be an id */
	struct errmsg msg = { "" };
	struct buf data;
	int err;

	buf_init(&data, CLI_TEXT_MAX);
	err = read_data(cli, noun, cli->arg_count > 1 ? cli->args[1] : "-", &data, &msg);
	if (err == 0)
		err = send_rotation(cli, noun, buf_slice(&data), &name, &msg);
	if (data.len)
		mem_wipe(data.data, data.len);
	buf_done(&data);
	if (err < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "%s\n", cli->args[0]);
	return o->detach == OPTION_YES ? 0 :
		wait_for_users(cli, noun, name, o->quiet == OPTION_YES);
}

/* ---- inspect --pretty -------------------------------------------------------------- */

static int write_pretty(struct cli *cli, const struct json *object, struct buf *out,
			struct errmsg *msg)
{
	struct payload p;
	int err = 0;

	objects_decode(cli->arena, &config_table, object, &p);	/* it reads both kinds */
	buf_printf(out, "ID:              %s\nName:            %s\n", p.meta.id, p.spec.name);
	if (p.spec.labels.count)
		buf_add_str(out, "Labels:\n");
	OBJECTS_EACH(label, l, &p.spec.labels)
		buf_printf(out, " - %s=%s\n", l->key, l->value);
	buf_printf(out, "Created:         %s\n", age_of(cli, p.meta.created_at));
	buf_printf(out, "Updated:         %s\n", age_of(cli, p.meta.updated_at));
	if (p.spec.data) {
		buf_add_str(out, "Data:\n");
		err = base64_decode(slice_of(p.spec.data), out);
		buf_add_char(out, '\n');
	}
	return err < 0 ? errmsg_set(msg, err, "the data is not base64") : 0;
}

/* ---- the tables ------------------------------------------------------------------ */

static const char *secret_path(struct cli *cli, const char *name)
{
	return cli_path(cli->arena, "/secrets/%s", name);
}

static const char *config_path(struct cli *cli, const char *name)
{
	return cli_path(cli->arena, "/configs/%s", name);
}

static int run_secret_create(struct cli *cli)
{
	return create_noun(cli, &secret_noun);
}

static int run_secret_inspect(struct cli *cli)
{
	return inspect_run(cli, secret_path, write_pretty);
}

static int run_secret_list(struct cli *cli)
{
	return list_noun(cli, &secret_noun);
}

static int run_secret_remove(struct cli *cli)
{
	return cli_delete(cli, secret_noun.object_path);
}

static int run_secret_rotate(struct cli *cli)
{
	return rotate_noun(cli, &secret_noun);
}

static int run_config_rotate(struct cli *cli)
{
	return rotate_noun(cli, &config_noun);
}

static int run_config_create(struct cli *cli)
{
	return create_noun(cli, &config_noun);
}

static int run_config_inspect(struct cli *cli)
{
	return inspect_run(cli, config_path, write_pretty);
}

static int run_config_list(struct cli *cli)
{
	return list_noun(cli, &config_noun);
}

static int run_config_remove(struct cli *cli)
{
	return cli_delete(cli, config_noun.object_path);
}

static const struct option create_options[] = {
	{ "label", 'l', OPTION_LIST, NULL, NULL, "A label (key=value)",
	  offsetof(struct create_options, label), NULL },
	{ "template-driver", 0, OPTION_STRING, NULL, NULL,
	  "golang: fill in {{...}} for each task",
	  offsetof(struct create_options, template_driver), NULL },
	{ .name = NULL },
};

static const struct option rotate_options[] = {
	{ "detach", 'd', OPTION_FLAG, NULL, NULL, "Do not wait until the services are updated",
	  offsetof(struct rotate_options, detach), NULL },
	{ "quiet", 'q', OPTION_FLAG, NULL, NULL, "Do not show progress",
	  offsetof(struct rotate_options, quiet), NULL },
	{ .name = NULL },
};

static const struct option inspect_options[] = {
	INSPECT_FORMAT, INSPECT_PRETTY, { .name = NULL },
};

static const struct option list_options[] = {
	ROWS_FILTER, ROWS_FORMAT, ROWS_QUIET_FLAG, { .name = NULL },
};

#define COMMANDS(noun, NOUN, data) \
	{ .name = "create", .summary = "Create a " noun " from a file or standard input", \
	  .example = "site site.txt", \
	  .arguments = NOUN " [FILE|-]", .options = create_options, \
	  .size = sizeof(struct create_options), .run = run_##data##_create, .args_min = 1, \
	  .args_max = 2 }, \
	{ .name = "inspect", .summary = "Show details of one or more " noun "s", \
	  .arguments = NOUN " [" NOUN "...]", .options = inspect_options, \
	  .size = sizeof(struct inspect_options), .run = run_##data##_inspect, \
	  .shows = 1, .args_min = 1, \
	  .args_max = -1 }, \
	{ .name = "ls", .summary = "List " noun "s", .arguments = "", .options = list_options, \
	  .size = sizeof(struct rows_options), .run = run_##data##_list, .shows = 1 }, \
	{ .name = "rm", .summary = "Remove one or more " noun "s", \
	  .arguments = NOUN " [" NOUN "...]", .run = run_##data##_remove, .args_min = 1, \
	  .args_max = -1 }, \
	{ .name = "rotate", .summary = "Replace the data, and update the services that use it", \
	  .example = "site new.txt", \
	  .arguments = NOUN " [FILE|-]", .options = rotate_options, \
	  .size = sizeof(struct rotate_options), .run = run_##data##_rotate, .args_min = 1, \
	  .args_max = 2 }, \
	{ .name = NULL }

const struct command secret_commands[] = { COMMANDS("secret", "SECRET", secret) };
const struct command config_commands[] = { COMMANDS("config", "CONFIG", config) };
