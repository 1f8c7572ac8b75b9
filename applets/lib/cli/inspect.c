#include <string.h>

#include "applets/lib/cli/format.h"
#include "applets/lib/cli/inspect.h"
#include "codec/indent.h"

struct view {
	struct cli *cli;
	int lines, pretty;	/* --format, --pretty */
	const char *template;	/* --format; NULL: json */
	int (*write_pretty)(struct cli *cli, const struct json *object, struct buf *out,
			    struct errmsg *msg);
	struct buf out;
	unsigned count;
};

static int add_object(struct view *v, const char *path, struct errmsg *msg)
{
	struct cli_request r = { .path = path };
	struct cli_answer answer;
	const struct json *object;
	int err = cli_call(v->cli, &r, v->cli->arena, &answer, msg);

	if (err == 0)
		err = cli_parse_shown(v->cli->arena, answer.body, &object, msg);
	if (err < 0)
		return err;
	if (v->pretty) {
		if (v->count)
			buf_add_char(&v->out, '\n');
		err = v->write_pretty(v->cli, object, &v->out, msg);
	} else if (v->template) {
		err = format_object(v->cli->arena, v->template, object, &v->out, msg);
	} else if (v->lines) {
		buf_add_slice(&v->out, slice_trim(answer.body));
		buf_add_char(&v->out, '\n');
	} else {
		buf_add_str(&v->out, v->count ? ",\n    " : "\n    ");
		indent_json(&v->out, answer.body, 1);
	}
	v->count++;
	return err;
}

int inspect_run(struct cli *cli, const char *(*path)(struct cli *cli, const char *name),
		int (*pretty)(struct cli *cli, const struct json *object, struct buf *out,
			      struct errmsg *msg))
{
	const struct inspect_options *o = cli->options;
	struct view v = { .cli = cli, .lines = o->format != NULL, .pretty = o->pretty > 0,
		.write_pretty = pretty };
	int is_array = !v.lines && !v.pretty, status = 0;
	struct errmsg msg = { "" };

	if (o->format && format_is_template(o->format))
		v.template = o->format;
	else if (o->format && strcmp(o->format, "json") != 0)
		return cli_usage(cli, "--format: \"%s\" is not json or a template such as "
			"{{.ID}}", o->format);
	if (v.lines && v.pretty)
		return cli_usage(cli, "--format cannot be combined with --pretty");
	buf_init(&v.out, CLI_TEXT_MAX);
	if (is_array)
		buf_add_char(&v.out, '[');
	for (int i = 0; i < cli->arg_count && status == 0; i++)
		if (add_object(&v, path(cli, cli->args[i]), &msg) < 0)
			status = CLI_FAILED;
	if (is_array)
		buf_add_str(&v.out, v.count ? "\n]\n" : "]\n");
	if (v.out.failed)
		cli_write(cli, CLI_OUT, &v.out);
	else
		cli_write(cli, CLI_OUT, &v.out);
	buf_done(&v.out);
	return status ? cli_failed(cli, &msg) : 0;
}
