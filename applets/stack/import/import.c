/* Implements import.h. The plan is a shell script, and workers choose their own names: so
 * write_plan quotes each value, and no value can end a comment. */
#include "applets/stack/import/import.h"
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/stack/load/config.h"
#include "applets/stack/load/load.h"
#include "applets/stack/import/unload.h"
#include "codec/base64.h"
#include "codec/yaml.h"

struct import {
	struct cli *cli;
	struct arena *arena;
	int err;			/* the first error; later requests and writes do nothing */
	struct tree *nodes, *files;	/* files: a member for each stack */
	struct buf notes, steps;	/* the plan's two parts */
	struct buf text;		/* for one file or value */
	struct errmsg msg;
};

/* Returns the engine's answer; after an error, an empty object. */
static struct tree *ask_docker(struct import *m, const char *path)
{
	const struct cli_request request = { .path = path };
	struct cli_answer answer = { 0 };
	struct tree *t = NULL;

	if (m->err == 0 && cli_call(m->cli, &request, m->arena, &answer, &m->msg) == 0)
		t = tree_parse(m->arena, answer.body, &m->msg);
	if (t)
		return t;
	m->err = ERR_IO;
	/* cli_call's advice is for a host without swarmbox. */
	if (answer.is_outside)
		errmsg_set(&m->msg, ERR_IO, "%s does not manage Docker's swarm", m->cli->host);
	return tree_new(m->arena);
}

/* Writes the file NAME.ENDING, and empties content. */
static void save_import(struct import *m, const char *name, const char *ending, struct buf *content)
{
	const struct import_edge *edge = m->cli->edge;
	const char *folder = m->cli->args[0];

	if (m->err == 0 && (content->failed || strchr(name, '/')))
		m->err = errmsg_set(&m->msg, ERR_INVALID, "%s.%s: too large, or invalid", name,
				    ending);
	if (m->err == 0)
		m->err = edge->write(folder, arena_printf(m->arena, "%s/%s.%s", folder, name,
				     ending), buf_slice(content), &m->msg);
	buf_reset(content);
}

/* Appends format to the plan, with a for the first % and b for the others. A format that begins
 * with # is a note. */
static void write_plan(struct import *m, const char *format, const char *a, const char *b)
{
	struct buf *out = *format == '#' ? &m->notes : &m->steps;

	for (; *format; format++) {
		if (*format != '%') {
			buf_add_char(out, *format);
			continue;
		}
		if (out == &m->steps)
			buf_add_str(out, words_quote(m->arena, a));
		else
			for (struct slice rest = slice_of(a); rest.len;)
				buf_add_char(out, slice_cut_shown(&rest));
		a = b;
	}
}

/* Appends format for each member of the object at path, with its key and its value. */
static void plan_pairs(struct import *m, const char *format, const struct tree *t, const char *path)
{
	for (t = tree_items(t, path); t && t->key; t = t->next)
		if (!strstr(t->key, "vxlanid_list"))	/* Docker has chosen these ids */
			write_plan(m, format, t->key, tree_text(t, ""));
}

/* Appends format if the value at path is true, or a text. */
static void plan_flag(struct import *m, const char *format, const struct tree *t, const char *path)
{
	const char *text = tree_text(t, path);

	if (*text || tree_is_true(t, path))
		write_plan(m, format, text, text);
}

static void import_nodes(struct import *m)
{
	m->nodes = ask_docker(m, "/nodes");
	for (const struct tree *n = m->nodes->first; n; n = n->next) {
		const char *name = tree_text(n, "Description.Hostname");

		if (strcmp(tree_text(n, "Status.State"), "down") == 0) {
			write_plan(m, "#      not %: it is down\n", name, NULL);
			continue;
		}
		write_plan(m, "#      % as a %\n", name, tree_text(n, "Spec.Role"));
		plan_flag(m, "\nswarmbox node update --availability %", n, "Spec.Availability");
		plan_pairs(m, " --label-add %=%", n, "Spec.Labels");
		write_plan(m, " -- % >/dev/null || :", name, NULL);
	}
}

static void import_networks(struct import *m)
{
	for (const struct tree *n = ask_docker(m, "/networks")->first; n; n = n->next) {
		const char *name = tree_text(n, "Name"), *driver = tree_text(n, "Driver");

		if (strcmp(tree_text(n, "Scope"), "swarm") != 0 || tree_is_true(n, "Ingress"))
			continue;
		if (strcmp(driver, "overlay") != 0) {
			write_plan(m, "# - %: not imported: %\n", name, driver);
			continue;
		}
		write_plan(m, "\ncreate network %", name, NULL);
		if (tree_is_true(n, "Attachable"))
			write_plan(m, "# - %: containers of 'docker run' lose this network\n", name,
				   NULL);
		plan_flag(m, " --attachable", n, "Attachable");
		plan_flag(m, " --internal", n, "Internal");
		plan_flag(m, " --ipv6", n, "EnableIPv6");
		for (const struct tree *c = tree_items(n, "IPAM.Config"); c; c = c->next)
			plan_flag(m, " --subnet %", c, "Subnet");
		plan_pairs(m, " --opt %=%", n, "Options");
		plan_pairs(m, " --label %=%", n, "Labels");
	}
}

static void import_payloads(struct import *m, int is_secret)
{
	const struct tree *p = ask_docker(m, is_secret ? "/secrets" : "/configs")->first;

	for (; p; p = p->next) {
		const char *name = tree_text(p, "Spec.Name");

		if (is_secret) {
			write_plan(m, "# - %.secret: write the secret into this file; Docker "
				   "deletes it in step 2\n", name, NULL);
		} else {
			if (base64_decode(slice_of(tree_text(p, "Spec.Data")), &m->text) < 0)
				m->text.failed = 1;
			save_import(m, name, "config", &m->text);
		}
		write_plan(m, is_secret ? "\ncreate secret % %.secret" :
			   "\ncreate config % %.config", name, name);
		plan_flag(m, " --template-driver %", p, "Spec.Templating.Name");
		plan_pairs(m, " --label %=%", p, "Spec.Labels");
	}
}

/* Keeps the service's old name in the sources of its mounts, and names the nodes with its data: the
 * new swarm does not know them. */
static void import_mounts(struct import *m, const char *name, const struct tree *spec)
{
	static const char field[] = ".Service.Name";
	struct tree *t = tree_items(spec, "TaskTemplate.ContainerSpec.Mounts");
	int has_data = 0;

	for (; t; t = t->next) {
		const char *source = tree_text(t, "Source"), *at = strstr(source, field);

		if (at && strstr(source, "{{"))
			tree_set_text(m->arena, t, "Source", arena_printf(m->arena, "%.*s\"%s\"%s",
				(int)(at - source), source, name, at + strlen(field)));
		has_data |= strcmp(tree_text(t, "Type"), "tmpfs");
	}
	if (!has_data || tree_find(spec, "Mode.Global"))
		return;
	write_plan(m, "# - %: its host must join first, and a bind mount needs a constraint\n",
		   name, NULL);
	t = ask_docker(m, cli_path(m->arena, "/tasks?filters=%s", arena_printf(m->arena,
		"{\"service\":[\"%s\"],\"desired-state\":[\"running\"]}", name)))->first;
	for (; t; t = t->next)
		for (const struct tree *n = m->nodes->first; n; n = n->next)
			if (strcmp(tree_text(n, "ID"), tree_text(t, "NodeID")) == 0)
				write_plan(m, "#      slot % runs on %\n", arena_printf(m->arena,
					"%jd", tree_number(t, "Slot")),
					tree_text(n, "Description.Hostname"));
}

static void import_service(struct import *m, struct tree *service)
{
	struct arena *a = m->arena;
	struct tree *spec = (struct tree *)tree_find(service, "Spec"), *t;
	const char *name = tree_text(spec, "Name"), *stack = "imported", *key = name;
	const struct tree *ports = tree_find(service, "Endpoint.Ports");

	if (!*name)
		return;
	for (t = tree_items(spec, "Labels"); t; t = t->next) {
		size_t n = strlen(tree_text(t, ""));

		if (slice_is(slice_of(t->key), STACK_LABEL) && n &&
		    strncmp(name, t->text, n) == 0 && name[n] == '_') {
			stack = t->text;
			key = name + n + 1;
		}
	}
	if (key == name)
		write_plan(m, "# - %: becomes imported_% in imported.yml\n", name, name);
	if (tree_find(service, "JobStatus"))
		write_plan(m, "# - %: this job runs again\n", name, NULL);
	for (t = tree_items(spec, "TaskTemplate.Placement.Constraints"); t; t = t->next)
		if (strstr(tree_text(t, ""), "node.id"))
			write_plan(m, "# - %: %: nodes get new ids\n", name, t->text);
	import_mounts(m, name, spec);
	/* The list of networks lacks the swarm's ids of "host" and "bridge". */
	for (t = tree_items(spec, "TaskTemplate.Networks"); t; t = t->next)
		tree_set_text(a, t, "Target", tree_text(ask_docker(m,
			cli_path(a, "/networks/%s", tree_text(t, "Target"))), "Name"));
	/* Clients also know the ports that Docker has chosen. */
	if (ports)
		tree_set(a, spec, "EndpointSpec.Ports", ports);
	unload_service(a, unload_member(a, m->files, stack), key, spec);
	tree_write(spec, 0, &m->text);
	if (spec->first)
		write_plan(m, "# - %: not imported: %\n", name, buf_str(&m->text));
	buf_reset(&m->text);
}

static const char *lack_variable(void *context, const char *name)
{
	(void)context;
	(void)name;
	return NULL;
}

/* Writes a stack's file, and loads it: the user must learn of an error while Docker still runs. */
static void import_stack(struct import *m, const struct tree *file)
{
	struct stack_source source = {
		.file = arena_printf(m->arena, "%s.yml", file->key), .dir = "/",
		.env = lack_variable,
	};
	struct stack stack;
	struct yaml *root;

	tree_write(file, 0, &m->text);	/* JSON is YAML */
	m->err = yaml_parse(m->arena, source.file, buf_slice(&m->text), &root, &m->msg);
	if (m->err)
		return;
	buf_reset(&m->text);
	config_write(root, 0, &m->text);
	source.text = buf_slice(&m->text);
	if (stack_load(m->arena, file->key, &source, &stack, &m->msg) < 0)
		write_plan(m, "# - %\n", m->msg.text, NULL);
	save_import(m, file->key, "yml", &m->text);
	write_plan(m, "\nswarmbox stack deploy -d --with-registry-auth -c % %", source.file,
		   file->key);
}

static int import_run(struct cli *cli)
{
	struct import m = { .cli = cli, .arena = cli->arena, .files = tree_new(cli->arena) };
	struct tree *t;

	buf_init(&m.text, CLI_TEXT_MAX);
	m.notes = m.steps = m.text;
	buf_add_str(&m.notes, "# 1. Settle the notes below. 'sh plan.sh check' looks for "
		"the secrets.\n"
		"# 2. On each node: docker swarm leave --force, and restart Docker. "
		"The services stop.\n"
		"# 3. swarmbox init on one manager, swarmbox join on the other nodes:\n");
	buf_add_str(&m.steps, "set -e\ncd \"$(dirname \"$0\")\"\n"
		"[ $# = 0 ] || swarmbox() { :; }\n"
		"create() {\n\tk=$1; shift\n"
		"\t[ $k = network ] || [ -s \"$2\" ] || { echo \"$2 is missing\"; exit 1; }\n"
		"\t{ swarmbox $k inspect \"$1\" 2>&1 || swarmbox $k create \"$@\"; } >/dev/null\n"
		"}\n");
	import_nodes(&m);
	write_plan(&m, "# 4. On a manager: sh %/plan.sh\n#\n"
		"# - The settings of the swarm and its ingress network are not imported\n",
		cli->args[0], NULL);
	import_networks(&m);
	import_payloads(&m, 1);
	import_payloads(&m, 0);
	for (t = ask_docker(&m, "/services")->first; t; t = t->next)
		import_service(&m, t);
	for (t = m.files->first; t && m.err == 0; t = t->next)
		import_stack(&m, t);
	buf_add_slice(&m.text, buf_slice(&m.notes));
	buf_add_slice(&m.text, buf_slice(&m.steps));
	buf_add_char(&m.text, '\n');
	m.text.failed |= m.notes.failed | m.steps.failed;
	save_import(&m, "plan", "sh", &m.text);
	if (m.err == 0)
		cli->write(cli, CLI_OUT, buf_slice(&m.notes));
	buf_done(&m.notes);
	buf_done(&m.steps);
	buf_done(&m.text);
	return m.err ? cli_failed(cli, &m.msg) : 0;
}

const struct command import_commands[] = {
	{ .name = "", .summary = "Write stack files and a plan from Docker's swarm mode",
	  .arguments = "FOLDER", .run = import_run, .args_min = 1, .args_max = 1 },
	{ .name = NULL },
};
