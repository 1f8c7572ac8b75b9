/* If a table decodes an object, its encoded form must decode to an equal object. */
#include <stdint.h>
#include <stdlib.h>
#include "applets/lib/model/project.h"
#include "applets/lib/model/release.h"
#include "applets/lib/model/session.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The stored form must also be readable inside the messages of the log and of the agents. */
static void write_wrapped(struct buf *out, const struct table *table, const void *object)
{
	struct json_writer w;

	json_begin(&w, out);
	for (int i = 0; i < 8; i++)
		json_open_array(&w);
	model_encode(&w, table, MODEL_STORE, object);
	for (int i = 0; i < 8; i++)
		json_close_array(&w);
}

static void check_brief(struct arena *a, const struct table *table, const void *object)
{
	void *decoded = arena_new(a, table->size);
	struct json_writer w;
	struct buf out;

	buf_init(&out, JSON_TEXT_MAX);
	json_begin(&w, &out);
	model_encode(&w, table, MODEL_BRIEF, object);
	fuzz_require(out.failed ||
		     (model_parse(a, table, MODEL_STORE, buf_slice(&out), decoded, NULL) == 0 &&
		      model_equal(table, object, decoded)));
	buf_done(&out);
}

static void check_table(const struct table *table, enum model_form form, struct slice text)
{
	const struct json *node = NULL;
	struct errmsg msg = { { 0 } };
	void *first, *second;
	struct arena a;
	struct buf out;

	arena_init(&a);
	first = arena_new(&a, table->size);
	second = arena_new(&a, table->size);
	buf_init(&out, JSON_TEXT_MAX);
	if (model_parse(&a, table, form, text, first, &msg) < 0) {
		fuzz_require(msg.text[0] != '\0');
	} else {
		write_wrapped(&out, table, first);
		fuzz_require(out.failed || json_parse(&a, buf_slice(&out), &node, &msg) == 0);
		for (int i = 0; node && i < 8; i++)
			node = json_first(node);
		fuzz_require(!node ||
			     model_decode(&a, table, MODEL_STORE, node, second, &msg) == 0);
		fuzz_require(!node || model_equal(table, first, second));
		check_brief(&a, table, first);
		fuzz_require(model_equal(table, first, model_copy(&a, table, first)));
	}
	buf_done(&out);
	arena_done(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice text = { (const char *)data, size };

	check_table(&service_spec_table, MODEL_API, text);
	check_table(&service_table, MODEL_STORE, text);
	check_table(&task_table, MODEL_STORE, text);
	check_table(&node_table, MODEL_STORE, text);
	check_table(&network_spec_table, MODEL_API, text);
	check_table(&cluster_spec_table, MODEL_API, text);
	check_table(&cluster_table, MODEL_STORE, text);
	check_table(&project_record_table, MODEL_API, text);
	check_table(&release_entry_table, MODEL_STORE, text);
	check_table(&session_order_table, MODEL_STORE, text);
	check_table(&session_report_table, MODEL_STORE, text);
	return 0;
}
