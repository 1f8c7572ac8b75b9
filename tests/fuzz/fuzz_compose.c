/* stack_load must end in time; its result can be encoded and read back; errors are a single
 * line. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "applets/stack/load/load.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *get_fuzz_variable(void *context, const char *name)
{
	(void)context;
	return *name == 'A' ? "a:1\n$ {}" : *name == 'H' ? "/home" : *name == 'E' ? "" : NULL;
}

/* A file whose name contains "yml" is the first one again: it may include and extend itself. */
static int read_fuzz_file(void *context, const char *path, struct buf *out, struct errmsg *msg)
{
	if (strstr(path, "yml")) {
		buf_add_slice(out, *(const struct slice *)context);
		return 0;
	}
	if (strchr(path, '-'))
		return errmsg_set(msg, ERR_NOT_FOUND, "%s: no such file", path);
	buf_add_str(out, path);
	buf_add_str(out, "\nA=b\n#\n =\n");
	return 0;
}

static void check_object(struct arena *a, const struct table *table, const void *object)
{
	void *again = arena_new(a, table->size);
	struct errmsg msg = { { 0 } };
	struct json_writer w;
	struct buf out;

	buf_init(&out, (size_t)64 << 20);
	json_begin(&w, &out);
	model_encode(&w, table, MODEL_API, object);
	fuzz_require(!out.failed);
	/* Escapes can make the text longer than the reader accepts. */
	if (out.len < JSON_TEXT_MAX)
		fuzz_require(model_parse(a, table, MODEL_API, buf_slice(&out), again, &msg) == 0);
	buf_done(&out);
}

static void check_stack(struct arena *a, const struct stack *stack)
{
	for (uint32_t i = 0; i < stack->services.count; i++)
		check_object(a, &service_spec_table,
			LIST_AT(&stack->services, struct service_spec, i));
	for (uint32_t i = 0; i < stack->networks.count; i++)
		check_object(a, &network_spec_table,
			LIST_AT(&stack->networks, struct network_spec, i));
	for (uint32_t i = 0; i < stack->warnings.count; i++)
		fuzz_require(!strchr(stack->warnings.items[i], '\n'));
}

/* Cuts off what follows a line of "=": a second file. */
static struct slice cut_second_file(struct slice *text)
{
	const char *at = text->len ? memmem(text->data, text->len, "\n=\n", 3) : NULL;
	struct slice second = { NULL, 0 };

	if (!at)
		return second;
	second.data = at + 3;
	second.len = text->len - (size_t)(second.data - text->data);
	text->len = (size_t)(at - text->data);
	return second;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct stack_source second = { .file = "f" };
	struct stack_source source = {
		.file = "f", .text = { (const char *)data, size }, .dir = "/d",
			.env = get_fuzz_variable,
		.read = read_fuzz_file, .context = &source.text,
	};
	struct errmsg msg = { { 0 } };
	struct stack stack;
	struct arena a;

	second.text = cut_second_file(&source.text);
	if (second.text.data)
		source.over = &second;
	arena_init(&a);
	for (; source.dialect <= DIALECT_COMPOSE; source.dialect++) {
		if (stack_load(&a, "s", &source, &stack, &msg) < 0)
			fuzz_require(strchr(msg.text, ':') && !strchr(msg.text, '\n'));
		else
			check_stack(&a, &stack);
	}
	arena_done(&a);
	return 0;
}
