/*
 * Keeps secrets and configs. Their data stays in memory from the manager's message until no living
 * task uses them. A task's files exist from just before its container is created until it has
 * ended. See payloads.h.
 */
#include "applets/worker/tasks/payloads.h"
#include <string.h>
#include "base/mem.h"
#include "codec/base64.h"
#include "applets/lib/engine/template.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/projected.h"

struct worker_payload {
	struct buf data;
	int is_template;	/* its files get the result for their task */
	int awaited;	/* arrived after the last assignment: its task comes with the next one */
};

static void free_payload(struct worker_payload *p)
{
	if (p->data.len)
		mem_wipe(p->data.data, p->data.len);
	buf_done(&p->data);
	mem_free(p);
}

void payloads_done(struct task_payloads *payloads)
{
	for (struct map_entry *e = map_first(&payloads->all); e; e = map_next(e))
		free_payload(e->value);
	map_done(&payloads->all);
}

void payloads_take(struct task_payloads *payloads, const struct session_payload *payload)
{
	struct worker_payload *p = mem_new(sizeof(*p)), *old;

	p->awaited = 1;
	p->is_template = payload->is_template;
	buf_init(&p->data, CONFIG_DATA_MAX);
	if (base64_decode(slice_of(payload->data), &p->data) < 0) {
		free_payload(p);
		return;		/* its tasks will request it again */
	}
	old = map_set(&payloads->all, slice_of(payload->id), p);
	if (old)
		free_payload(old);
}

struct session_payload payloads_encode(const struct task_payloads *payloads, const char *id,
				       struct buf *text)
{
	const struct worker_payload *p = map_get(&payloads->all, slice_of(id));

	if (!p)
		return (struct session_payload){ 0 };
	base64_encode(buf_slice(&p->data), text);
	return (struct session_payload){ id, buf_str(text), p->is_template };
}

void payloads_assigned(struct task_payloads *payloads)
{
	for (struct map_entry *e = map_first(&payloads->all); e; e = map_next(e))
		((struct worker_payload *)e->value)->awaited = 0;
	payloads->is_due = 1;
}

static int has_payload_id(const struct list *all, const char *id)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const char *other = LIST_AT(all, struct payload_reference, i)->id;

		if (other && strcmp(other, id) == 0)
			return 1;
	}
	return 0;
}

static int is_payload_used(struct task_payloads *payloads, const char *id)
{
	for (struct map_entry *e = map_first(&payloads->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;
		const struct container_spec *c = t->spec ? t->spec->spec.container_spec : NULL;

		if (c && !t->removed && !task_has_failed(t) &&
		    (has_payload_id(&c->secrets, id) || has_payload_id(&c->configs, id)))
			return 1;
	}
	return 0;
}

void payloads_sweep(struct task_payloads *payloads)
{
	struct map_entry *next;

	if (!payloads->is_due)
		return;
	payloads->is_due = 0;
	for (struct map_entry *e = map_first(&payloads->all); e; e = next) {
		struct worker_payload *p = e->value;

		next = map_next(e);
		if (p->awaited || is_payload_used(payloads, e->key.data))
			continue;
		map_remove(&payloads->all, e->key);
		free_payload(p);
	}
}

/* ---- a task's files ---- */

int payloads_has(const struct worker_task *t)
{
	const struct container_spec *c = t->spec ? t->spec->spec.container_spec : NULL;

	return c && c->secrets.count + c->configs.count > 0;
}

static int has_same_ids(const struct list *a, const struct list *b)
{
	const struct payload_reference *x = a->items, *y = b->items;
	uint32_t i = 0;

	while (i < a->count && i < b->count && slice_equal(slice_of(x[i].id), slice_of(y[i].id)))
		i++;
	return i == a->count && i == b->count;
}

void payloads_reassign(struct worker_task *t, const struct task *next)
{
	const struct container_spec *has = t->spec ? t->spec->spec.container_spec : NULL;
	const struct container_spec *gets = next->spec.container_spec;

	if (!has || !gets)
		return;
	if (!has_same_ids(&has->secrets, &gets->secrets) ||
	    !has_same_ids(&has->configs, &gets->configs))
		t->has_outdated_files = 1;
}

static int read_id(const char *text, uint32_t *id)
{
	uint64_t value = 0;

	if (text && *text && slice_to_u64(slice_of(text), UINT32_MAX - 1, &value) < 0)
		return ERR_INVALID;
	*id = (uint32_t)value;
	return 0;
}

/* ---- templates: {{secret "FILE"}}, {{config "FILE"}}, {{env "NAME"}} ---- */

struct lookup {
	struct task_payloads *payloads;
	struct template_values values;
};

/* Returns the last variable with this name, which may be a template; as in Docker, "" if unset. */
static struct slice look_up_variable(struct lookup *l, struct slice name)
{
	const struct strings *env = &l->values.task->spec.container_spec->env;

	for (uint32_t i = env->count; i > 0; i--) {
		struct slice rest = slice_of(env->items[i - 1]);

		if (slice_equal(slice_cut(&rest, '='), name) && rest.data)
			return slice_of(template_expand(l->payloads->step->arena, &l->values,
							rest.data, NULL));
	}
	return SLICE("");
}

/* Lends the data, so that no copy of a secret stays in memory. */
static struct slice look_up_text(void *context, struct slice function, struct slice name)
{
	struct lookup *l = context;
	const struct container_spec *c = l->values.task->spec.container_spec;
	const struct list *all = slice_is(function, "secret") ? &c->secrets : &c->configs;

	if (slice_is(function, "env"))
		return look_up_variable(l, name);
	for (uint32_t i = 0; i < all->count; i++) {
		const struct payload_reference *r = LIST_AT(all, struct payload_reference, i);
		const struct worker_payload *p = map_get(&l->payloads->all, slice_of(r->id));

		if (p && slice_is(name, r->file->name))
			return buf_slice(&p->data);
	}
	return (struct slice){ NULL, 0 };
}

/* Sets *content to what the template gives for the task. 0, or an error with msg. */
static int expand_payload(struct task_payloads *payloads, const struct worker_task *t,
			  struct slice text, struct slice *content, struct errmsg *msg)
{
	const struct template_node node = task_template_node(payloads->engine);
	size_t work = 0;
	struct lookup lookup = {
		payloads, { t->spec, task_name(payloads->step->arena, t->spec), &node, 0, &work },
	};
	struct template_data data = {
		.dot = template_task(payloads->step->arena, &lookup.values), .maps = "Labels",
		.lookup = look_up_text, .context = &lookup,
	};
	struct buf out;
	int err;

	buf_init(&out, CONFIG_DATA_MAX);
	(void)buf_reserve(&out, CONFIG_DATA_MAX);	/* growing would leave copies */
	err = template_run(payloads->step->arena, text, &data, &out, msg);
	if (err == 0)
		*content = arena_copy(payloads->step->arena, buf_slice(&out));
	buf_wipe(&out);
	return err;
}

/* Fills in files with copies, which the daemon wipes. The result of a template counts as a secret.
 * 0; ERR_NOT_FOUND: the data is missing; or ERR_INVALID or ERR_LIMIT with msg. */
static int fill_files(struct task_payloads *payloads, const struct worker_task *t,
		      const struct list *all, struct task_file *files, struct errmsg *msg)
{
	int is_secret = all == &t->spec->spec.container_spec->secrets;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct payload_reference *r = LIST_AT(all, struct payload_reference, i);
		const struct worker_payload *p = map_get(&payloads->all, slice_of(r->id));

		if (!p)
			return ERR_NOT_FOUND;
		files[i] = (struct task_file){ .mode = (uint32_t)r->file->mode & 0777,
					       .is_secret = is_secret || p->is_template };
		if (read_id(r->file->uid, &files[i].uid) < 0 ||
		    read_id(r->file->gid, &files[i].gid) < 0)
			return errmsg_set(msg, ERR_INVALID,
					  "the owner of a secret or config must be a number");
		if (p->is_template) {
			int err = expand_payload(payloads, t, buf_slice(&p->data),
						 &files[i].content, msg);

			if (err < 0)
				return errmsg_prefix(msg, err, "%s", r->name ? r->name : r->id);
		} else {
			files[i].content = arena_copy(payloads->step->arena, buf_slice(&p->data));
		}
	}
	return 0;
}

int payloads_write(struct task_payloads *payloads, struct worker_task *t,
		   const struct strings *resolvers, struct errmsg *msg)
{
	const struct container_spec *c = t->spec->spec.container_spec;
	uint32_t count = c->secrets.count + c->configs.count;
	struct task_file *files =
		arena_array(payloads->step->arena, count + resolvers->count + 1, sizeof(*files));
	const struct list sent = projected_list(payloads->step->arena, c);
	const struct strings users = run_get(payloads->step->arena, &c->labels, RUN_USERNS);
	int err = fill_files(payloads, t, &c->secrets, files, msg);

	if (err == 0)
		err = fill_files(payloads, t, &c->configs, files + c->secrets.count, msg);
	for (uint32_t i = 0; i < count && err < 0; i++)
		mem_wipe((char *)(uintptr_t)files[i].content.data, files[i].content.len);
	if (err < 0)
		return err;
	t->has_resolver = resolvers->count && resolvers->items[0];
	for (uint32_t i = 0; i < resolvers->count; i++)
		files[count++] = (struct task_file){ .content = slice_of(resolvers->items[i]),
						     .mode = 0644, .is_resolver = 1 };
	effects_add(payloads->step->fx, EFFECT_TASK_FILES)->task_files = (struct effect_task_files){
		.task_id = arena_copy(payloads->step->arena, slice_of(t->id)), .files = files,
		.count = count, .sent = sent.items, .sent_count = sent.count,
		.has_host_users = strings_have(&users, "host"),
		.service_id = arena_copy(payloads->step->arena, slice_of(t->spec->service_id)),
	};
	t->may_have_files = t->writing_files = 1;
	t->has_outdated_files = 0;
	return 0;
}

void payloads_remove_files(struct task_payloads *payloads, struct worker_task *t)
{
	if (!t->may_have_files)
		return;
	t->may_have_files = t->has_files = 0;
	payloads->is_due = 1;
	effects_add(payloads->step->fx, EFFECT_TASK_FILES)->task_files.task_id =
		arena_copy(payloads->step->arena, slice_of(t->id));
}
