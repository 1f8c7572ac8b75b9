/* See stack_render.h. */
#include <string.h>

#include "applets/stack/load/load.h"
#include "stack_render.h"

static const char *render_env(void *context, const char *name)
{
	static const char *const all[][2] = {
		{ "HOME", "/home/me" }, { "TAG", "1.2" }, { "EMPTY", "" }, { "PORT", "8080" },
		{ "N", "3" }, { "YES", "true" }, { "SECRET", "a$b" },
	};

	(void)context;
	for (size_t i = 0; i < sizeof(all) / sizeof(*all); i++)
		if (strcmp(all[i][0], name) == 0)
			return all[i][1];
	return NULL;
}

const char stack_env_file[] = "# a comment\n\nFROM_FILE=one two # not a comment\r\n"
	"  BOTH=file\nTAG\nNOWHERE\nQUOTED=\"as it is\"";

static int read_env(void *context, const char *path, struct buf *out, struct errmsg *msg)
{
	static const char *const files[][2] = {
		{ "/dir/other.yml", "services:\n  base: {image: b, user: u, extends: root, "
		  "ports: [\"80:80\"]}\n  root: {image: r, hostname: h}\n" },
		{ "/dir/nest.yml", "include: [last.yml, nest.yml]\nservices: {nest: {image: n}}" },
		{ "/dir/last.yml", "services: {last: {image: l}, web: {image: below, tty: true}}" },
		{ "/dir/sub/a.yml", "services: {sub: {image: s, user: $QUOTED, "
		  "volumes: [\"./data:/data\"], env_file: [../web.env]}}" },
		{ "/dir/sub/.env", "export QUOTED='of sub' # a comment\n" },
		{ "/dir/two.yml", "services: {two: {image: t, user: one, tty: true}}\n---\n"
		  "services: {two: {user: second}}" },
		{ "/dir/web.env", stack_env_file },
	};

	(void)context;
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		if (strcmp(path, files[i][0]) != 0)
			continue;
		buf_add_str(out, files[i][1]);
		return 0;
	}
	return errmsg_set(msg, ERR_NOT_FOUND, "%s: no such file", path);
}

struct render_mode {
	enum dialect dialect;
	int defers_faults;
};

static int load_in_mode(struct arena *a, struct render_mode mode, struct slice text,
			struct slice over, struct stack *stack, struct errmsg *msg)
{
	const struct stack_source second = { .file = "G", .text = over };
	struct stack_source source = {
		.file = "F", .text = text, .over = over.len ? &second : NULL,
		.dir = "/dir", .env = render_env, .read = read_env, .dialect = mode.dialect,
		.defers_faults = mode.defers_faults,
	};

	return stack_load(a, "S", &source, stack, msg);
}

int stack_load_test(struct arena *a, struct slice text, struct slice over, struct stack *stack,
		    struct errmsg *msg)
{
	return load_in_mode(a, (struct render_mode){ DIALECT_STACK, 0 }, text, over, stack, msg);
}

int stack_load_despite_refusals(struct arena *a, struct slice text, struct slice over,
				struct stack *stack, struct errmsg *msg)
{
	const int err =
		load_in_mode(a, (struct render_mode){ DIALECT_STACK, 1 }, text, over, stack, msg);

	if (err == 0)
		msg->text[0] = '\0';
	return err;
}

static void put_object(struct buf *out, const char *what, const struct table *table,
		       const void *object)
{
	struct json_writer w;

	buf_printf(out, "%s ", what);
	json_begin(&w, out);
	model_encode(&w, table, MODEL_API, object);
	buf_add_char(out, '\n');
}

/* With the data of a secret, which the API does not show. */
static void put_all_payloads(struct buf *out, const struct list *all, const char *what,
			     const struct table *table)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct stack_payload *p = LIST_AT(all, struct stack_payload, i);
		struct json_writer w;

		buf_printf(out, "%s%s ", p->external ? "external " : "", what);
		json_begin(&w, out);
		model_encode(&w, table, MODEL_STORE, &p->spec);
		buf_add_char(out, '\n');
	}
}

static void render_in_mode(struct render_mode mode, struct slice text, struct slice over,
			   struct buf *out)
{
	struct errmsg msg = { { 0 } };
	struct stack stack;
	struct arena a;

	arena_init(&a);
	if (load_in_mode(&a, mode, text, over, &stack, &msg) < 0) {
		buf_printf(out, "error %s\n", msg.text);
		arena_done(&a);
		return;
	}
	for (uint32_t i = 0; i < stack.faults.count; i++)
		buf_printf(out, "refused %s\n",
			   LIST_AT(&stack.faults, struct stack_fault, i)->text);
	for (uint32_t i = 0; i < stack.warnings.count; i++)
		buf_printf(out, "warning %s\n", stack.warnings.items[i]);
	for (uint32_t i = 0; i < stack.externals.count; i++)
		buf_printf(out, "external %s\n", stack.externals.items[i]);
	put_all_payloads(out, &stack.payloads[PAYLOAD_SECRET], "secret", &secret_spec_table);
	put_all_payloads(out, &stack.payloads[PAYLOAD_CONFIG], "config", &config_spec_table);
	for (uint32_t i = 0; i < stack.networks.count; i++)
		put_object(out, "network", &network_spec_table,
			LIST_AT(&stack.networks, struct network_spec, i));
	for (uint32_t i = 0; i < stack.services.count; i++)
		put_object(out, "service", &service_spec_table,
			LIST_AT(&stack.services, struct service_spec, i));
	for (uint32_t i = 0; i < stack.after.count; i++) {
		const struct strings *after = LIST_AT(&stack.after, struct strings, i);

		for (uint32_t k = 0; k < after->count; k++)
			buf_printf(out, "%s starts after %s\n",
				LIST_AT(&stack.services, struct service_spec, i)->name,
				after->items[k]);
		after = &LIST_AT(&stack.details, struct stack_service, i)->started;
		for (uint32_t k = 0; k < after->count; k++)
			buf_printf(out, "%s needs only the start of %s\n",
				LIST_AT(&stack.services, struct service_spec, i)->name,
				after->items[k]);
	}
	arena_done(&a);
}

void stack_render(struct slice text, struct buf *out)
{
	stack_render_as(DIALECT_STACK, text, SLICE(""), out);
}

void stack_render_as(enum dialect dialect, struct slice text, struct slice over, struct buf *out)
{
	render_in_mode((struct render_mode){ dialect, 0 }, text, over, out);
}

void stack_render_despite_refusals(struct slice text, struct buf *out)
{
	render_in_mode((struct render_mode){ DIALECT_STACK, 1 }, text, SLICE(""), out);
}

const char *stack_error(const char *text)
{
	static struct errmsg msg;
	struct stack stack;
	struct arena a;

	msg.text[0] = '\0';
	arena_init(&a);
	if (stack_load_test(&a, slice_of(text), SLICE(""), &stack, &msg) == 0)
		msg.text[0] = '\0';
	arena_done(&a);
	return msg.text;
}
