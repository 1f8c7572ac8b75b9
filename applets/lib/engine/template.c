/* Implements engine/template.h. */
#include "applets/lib/engine/template.h"
#include <string.h>
#include "base/buf.h"

enum { TEMPLATE_MAX = 64 * 1024 };

static void put_template_service(struct json_writer *w, const struct task *t)
{
	json_put_object(w, "Service");
	json_put_str(w, "ID", t->service_id);
	json_put_str(w, "Name", t->service_name);
	model_write_labels(w, "Labels", &t->service_labels);
	json_close_object(w);
}

static void put_template_node(struct json_writer *w, const struct template_node *n)
{
	json_put_object(w, "Node");
	json_put_str(w, "ID", n->id);
	json_put_str(w, "Hostname", n->hostname);
	json_put_object(w, "Platform");
	json_put_str(w, "Architecture", n->architecture);
	json_put_str(w, "OS", n->os);
	json_close_object(w);
	json_close_object(w);
}

const struct json *template_task(struct arena *a, const struct template_values *v)
{
	const struct json *root = NULL;
	struct json_writer w;
	struct buf b;

	buf_init(&b, JSON_TEXT_MAX);
	json_begin(&w, &b);
	json_open_object(&w);
	put_template_service(&w, v->task);
	put_template_node(&w, v->node);
	json_put_object(&w, "Task");
	json_put_str(&w, "ID", v->task->meta.id);
	json_put_str(&w, "Name", v->task_name);
	/* Tasks of global services have no slot: like Docker, write the node's id instead. */
	json_put_str(&w, "Slot", v->task->slot == 0 ? v->node->id :
		arena_printf(a, "%llu", (unsigned long long)v->task->slot));
	json_close_object(&w);
	json_close_object(&w);
	if (b.failed || json_parse(a, buf_slice(&b), &root, NULL) < 0)
		root = NULL;
	buf_done(&b);
	return root;
}

static int is_container(const struct json *node)
{
	return json_type(node) == JSON_OBJECT || json_type(node) == JSON_ARRAY;
}

static void close_container(struct json_writer *w, const struct json *node)
{
	if (json_type(node) == JSON_OBJECT)
		json_close_object(w);
	else
		json_close_array(w);
}

/* Writes one node; of an object or array only the start. */
static int write_expanded_node(struct arena *a, const struct template_data *data,
			       const struct json *node, struct json_writer *w, struct errmsg *msg)
{
	struct buf text;
	int err = 0;

	if (json_key(node).data)
		json_write_key_slice(w, json_key(node));
	if (json_type(node) == JSON_OBJECT) {
		json_open_object(w);
	} else if (json_type(node) == JSON_ARRAY) {
		json_open_array(w);
	} else if (json_type(node) != JSON_STRING) {
		json_write_node(w, node);
	} else {
		buf_init(&text, TEMPLATE_MAX);
		err = template_run(a, json_string(node), data, &text, msg);
		json_write_string(w, buf_slice(&text));
		buf_done(&text);
	}
	return err;
}

/* Evaluates the strings of a JSON text. */
static int expand_json(struct arena *a, const struct template_data *data, struct slice text,
		       struct buf *out, struct errmsg *msg)
{
	const struct json *parents[JSON_DEPTH_MAX + 1], *node;
	struct json_writer w;
	unsigned depth = 0;
	int err = json_parse(a, text, &node, msg);

	json_begin(&w, out);
	while (err == 0) {
		err = write_expanded_node(a, data, node, &w, msg);
		if (json_first(node)) {
			parents[depth++] = node;
			node = json_first(node);
			continue;
		}
		if (is_container(node))
			close_container(&w, node);
		while (depth && !json_next(node)) {
			node = parents[--depth];
			close_container(&w, node);
		}
		if (depth == 0)
			break;
		node = json_next(node);
	}
	return err;
}

const char *template_expand(struct arena *a, const struct template_values *values,
			    const char *text, struct errmsg *msg)
{
	struct template_data data = { .maps = "Labels", .work = values->work };
	size_t used = a->used;
	const char *result = NULL;
	struct buf out;
	int err;

	if (!strstr(text, "{{"))
		return text;
	data.dot = template_task(a, values);
	buf_init(&out, TEMPLATE_MAX);
	err = values->json ? expand_json(a, &data, slice_of(text), &out, msg) :
		template_run(a, slice_of(text), &data, &out, msg);
	if (err == 0 && out.failed)
		errmsg_set(msg, ERR_LIMIT, "a template's result exceeds %d bytes", TEMPLATE_MAX);
	else if (err == 0)
		result = arena_str(a, buf_slice(&out));
	buf_done(&out);
	if (values->work)
		*values->work += a->used - used;
	return result;
}

static int may_use_labels(struct slice template)
{
	return template.len && memmem(template.data, template.len, "{{", 2) &&
	       memmem(template.data, template.len, "Labels", 6);
}

static int mentions_labels(const char *text)
{
	return may_use_labels(slice_of(text));
}

int template_needs_labels(const struct container_spec *spec)
{
	/* The manager does not look into a config's template. */
	if (spec->secrets.count + spec->configs.count || mentions_labels(spec->hostname))
		return 1;
	for (uint32_t i = 0; i < spec->env.count; i++)
		if (mentions_labels(spec->env.items[i]))
			return 1;
	for (uint32_t i = 0; i < spec->mounts.count; i++) {
		const struct mount *m = LIST_AT(&spec->mounts, struct mount, i);

		if (mentions_labels(m->source) || mentions_labels(m->target) ||
		    may_use_labels(m->volume_options_text))
			return 1;
	}
	return 0;
}
