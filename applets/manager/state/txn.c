/*
 * Transactions: the leader writes them, every manager applies them. Implements txn_* of state.h.
 *
 *	{"Time":<wall ns>,"Changes":[{"Kind":"task","Put":{...}},
 *				     {"Kind":"task","Remove":"<id>","Version":7}]}
 *
 * A member "Audit" (audit_log.h) may follow the changes, and then "MoreAudits", an array of further
 * ones.
 *
 * txn_apply expects exactly this text around the changes. A new member needs a new level, or else
 * managers of this version would refuse an entry that their leader applies.
 *
 * An object's own Version.Index is the version that the change is based on. txn_apply checks all
 * changes before it makes the first one, so an entry takes effect completely or not at all.
 */
#include "applets/manager/state/draft.h"
#include "applets/manager/state/object.h"
#include "applets/manager/state/revisions.h"
#include <assert.h>
#include <string.h>
#include "applets/lib/model/payload.h"

void txn_init(struct txn *t, int64_t wall_ns)
{
	*t = (struct txn){ 0 };
	buf_init(&t->text, TXN_TEXT_MAX);
	map_init(&t->touched);
	map_init(&t->services);
	arena_init(&t->arena);
	t->entry.type = ENTRY_TXN;
	json_begin(&t->writer, &t->text);
	json_open_object(&t->writer);
	json_put_i64(&t->writer, "Time", wall_ns);
	json_put_array(&t->writer, "Changes");
}

void txn_done(struct txn *t)
{
	buf_done(&t->text);
	map_done(&t->touched);
	map_done(&t->services);
	arena_done(&t->arena);
}

void txn_limit(struct txn *t, const struct state *s)
{
	t->entry.level = state_level(s) > LEVEL_OLDEST ? state_level(s) : LEVEL_OLDEST;
	t->checked = t->entry.level < LEVEL_OWN ? s : NULL;
}

/* Returns the level of a stored object; 0 if there is none. */
static uint32_t stored_level(struct txn *t, enum object_kind kind, const char *id)
{
	const void *stored = id ? state_find(t->checked, kind, id) : NULL;

	return stored ? level_needed(object_table(kind), stored).level : 0;
}

static void check_level(struct txn *t, enum object_kind kind, const void *object)
{
	struct level_need need = level_needed(object_table(kind), object);

	if (kind == OBJECT_CLUSTER && ((const struct cluster *)object)->level > t->entry.level)
		t->entry.level = level_of_number(((const struct cluster *)object)->level);
	if (need.level <= t->entry.level || need.level <= t->need.level ||
	    need.level <= stored_level(t, kind, ((const struct meta *)object)->id) ||
	    (kind == OBJECT_TASK && need.level <= stored_level(t, OBJECT_SERVICE,
						((const struct task *)object)->service_id)))
		return;
	t->need = (struct level_need){ need.level, arena_str(&t->arena, slice_of(need.what)) };
}

static struct slice touch_key(enum object_kind kind, const char *id, char text[ID_LEN + 4])
{
	size_t n = strlen(id);

	assert(n < ID_LEN + 4);
	memcpy(text, id, n);
	text[n] = (char)kind;
	return (struct slice){ text, n + 1 };
}

int txn_touches(const struct txn *t, enum object_kind kind, const char *id)
{
	char text[ID_LEN + 4];

	return map_find(&t->touched, touch_key(kind, id, text)) != NULL;
}

int txn_has_room(const struct txn *t, uint32_t n)
{
	return t->count + n <= TXN_CHANGES_MAX && t->text.len < TXN_TEXT_MAX / 2;
}

size_t txn_bytes(const struct txn *t)
{
	return t->text.len;
}

int txn_is_full(const struct txn *t)
{
	return t->text.failed || t->count > TXN_CHANGES_MAX;
}

static void open_change(struct txn *t, enum object_kind kind, const char *id)
{
	char text[ID_LEN + 4];

	map_set(&t->touched, touch_key(kind, id, text), NULL);
	t->count++;
	assert(t->touched.count == t->count);
	json_open_object(&t->writer);
	json_put_str(&t->writer, "Kind", object_kind_names[kind]);
}

static int is_payload_kind(enum object_kind kind)
{
	return kind == OBJECT_SECRET || kind == OBJECT_CONFIG;
}

void txn_put(struct txn *t, enum object_kind kind, const void *object)
{
	struct service short_form;
	struct payload without_data;
	struct revision without_lists;

	if (t->draft) {
		draft_put(t->draft, kind, object);
		return;
	}
	if (t->checked)
		check_level(t, kind, object);
	if (kind == OBJECT_SERVICE && ((const struct service *)object)->replaces_spec) {
		short_form = *(const struct service *)object;
		short_form.previous_spec = NULL;
		object = &short_form;
	}
	if (is_payload_kind(kind) && ((const struct meta *)object)->version) {
		without_data = *(const struct payload *)object;
		without_data.spec.data = NULL;
		object = &without_data;
	}
	if (kind == OBJECT_REVISION) {
		without_lists = *(const struct revision *)object;
		without_lists.services.count = without_lists.networks.count = 0;
		object = &without_lists;
	}
	if (kind == OBJECT_SERVICE)
		map_set(&t->services, slice_of(((const struct meta *)object)->id),
			revisions_stack_of(object) ? model_copy(&t->arena, &service_table, object) :
						     NULL);
	open_change(t, kind, ((const struct meta *)object)->id);
	json_write_key(&t->writer, "Put");
	model_encode(&t->writer, object_table(kind), MODEL_BRIEF, object);
	json_close_object(&t->writer);
}

void txn_remove(struct txn *t, enum object_kind kind, const char *id, uint64_t version)
{
	if (t->draft) {
		draft_remove(t->draft, kind, id);
		return;
	}
	if (kind == OBJECT_SERVICE)
		map_set(&t->services, slice_of(id), NULL);
	open_change(t, kind, id);
	json_put_str(&t->writer, "Remove", id);
	json_put_u64(&t->writer, "Version", version);
	json_close_object(&t->writer);
}

int txn_reply(struct txn *t, struct request_id id, const struct outcome *outcome)
{
	if (outcome->body.len > ENTRY_BODY_MAX)
		return ERR_LIMIT;
	t->entry.id = id;
	t->entry.outcome.status = outcome->status;
	t->entry.outcome.body = arena_copy(&t->arena, outcome->body);
	return 0;
}

void txn_add_audit(struct txn *t, const struct audit_entry *entry)
{
	struct list *all = &t->audits;

	all->items = arena_grow(&t->arena, all->items, all->count, sizeof(*entry));
	*LIST_AT(all, struct audit_entry, all->count++) = *entry;
}

static void write_txn_audits(struct txn *t)
{
	const struct audit_entry *all = t->audits.items;

	json_write_key(&t->writer, "Audit");
	audit_log_build(&t->writer, all);
	if (t->audits.count == 1)
		return;
	json_put_array(&t->writer, "MoreAudits");
	for (uint32_t i = 1; i < t->audits.count; i++)
		audit_log_build(&t->writer, &all[i]);
	json_close_array(&t->writer);
}

int txn_finish(struct txn *t, struct slice *entry)
{
	json_close_array(&t->writer);
	if (t->audits.count)
		write_txn_audits(t);
	json_close_object(&t->writer);
	if (txn_is_full(t))
		return ERR_LIMIT;
	if (t->need.level > t->entry.level)
		return ERR_UNSUPPORTED;
	t->entry.payload = buf_slice(&t->text);
	*entry = entry_build(&t->arena, &t->entry);
	return 0;
}

/* One change of the entry that is being applied: the new object and the old one. */
struct step {
	enum object_kind kind;
	const char *id;
	struct object *put;	/* NULL for a removal */
	struct object *old;
};

static int check_object_version(const struct step *c, const struct object *stored, uint64_t version,
				struct errmsg *msg)
{
	uint64_t have = stored ? ((const struct meta *)stored->data)->version : 0;

	if (version == have)
		return 0;
	if (version == 0)
		return errmsg_set(msg, ERR_EXISTS, "%s %s already exists",
				  object_kind_names[c->kind], c->id);
	return errmsg_set(msg, ERR_STALE, "update out of sequence");
}

static int parse_put(struct state *s, struct step *c, const struct json *node,
		     struct errmsg *msg)
{
	int err;

	c->put = object_parse(s, c->kind, node, &err, msg);
	if (!c->put)
		return err;
	c->id = object_meta(c->put)->id;
	return check_object_version(c, map_get(&s->objects[c->kind], slice_of(c->id)),
				    object_meta(c->put)->version, msg);
}

static int parse_step(struct state *s, struct arena *a, struct step *c,
		      const struct json *node, struct errmsg *msg)
{
	const struct json *put = json_get(node, "Put");
	int kind = object_kind_find(json_string(json_get(node, "Kind")));
	uint64_t version;

	if (kind < 0)
		return errmsg_set(msg, ERR_INVALID, "change of an unknown kind");
	c->kind = (enum object_kind)kind;
	if (put)
		return parse_put(s, c, put, msg);
	c->id = arena_str(a, json_string(json_get(node, "Remove")));
	if (json_to_u64(json_get(node, "Version"), &version) < 0 || version == 0)
		return errmsg_set(msg, ERR_INVALID, "removal without a version");
	return check_object_version(c, map_get(&s->objects[kind], slice_of(c->id)), version, msg);
}

static const struct step *find_step(const struct step *steps, size_t n, enum object_kind kind,
				    const char *id)
{
	for (size_t i = 0; i < n; i++) {
		if (steps[i].kind == kind && strcmp(steps[i].id, id) == 0)
			return &steps[i];
	}
	return NULL;
}

/* Refuses a name that another object has, unless the same entry removes that object or its name. */
static int check_names(const struct state *s, const struct step *steps, size_t n,
		       struct errmsg *msg)
{
	for (size_t i = 0; i < n; i++) {
		const char *holder = steps[i].put ? state_name_holder(s, steps[i].put) : NULL;
		const struct step *other;

		if (!holder || strcmp(holder, steps[i].id) == 0)
			continue;
		other = find_step(steps, n, steps[i].kind, holder);
		if (!other || (other->put && state_has_name(other->put)))
			return errmsg_set(msg, ERR_EXISTS,
					  "name conflicts with an existing object");
	}
	return 0;
}

/* Sets the fields that depend on the log entry. A spec version of 0 means that this entry changed
 * the spec. */
static void stamp_object(struct object *o, uint64_t index, int64_t time_ns)
{
	struct meta *meta = object_meta(o);

	if (meta->version == 0)
		meta->created_at = time_ns;
	meta->version = index;
	meta->updated_at = time_ns;
	if (o->kind == OBJECT_SERVICE && ((struct service *)o->data)->spec_version == 0)
		((struct service *)o->data)->spec_version = index;
}

/* Adds the previous spec that the entry omits. */
static void add_previous_spec(const struct state *s, struct object *o)
{
	struct service *service = (void *)o->data;
	const struct service *old;

	if (o->kind != OBJECT_SERVICE || !service->replaces_spec)
		return;
	old = state_service(s, service->meta.id);
	if (old)
		service->previous_spec = model_copy(&o->arena, &service_spec_table, &old->spec);
	service->replaces_spec = 0;
}

/* Adds the data of a secret or config: it never changes, so only the first entry contains it. */
static void add_payload_data(const struct state *s, struct object *o)
{
	struct payload *p = (void *)o->data;
	const struct payload *old;

	if (!is_payload_kind(o->kind) || p->spec.data)
		return;
	old = state_find(s, o->kind, p->meta.id);
	p->spec.data = arena_str(&o->arena, slice_of(old ? old->spec.data : ""));
}

static void carry_out_change(struct state *s, struct step *c, uint64_t index, int64_t time_ns)
{
	if (!c->put) {
		c->old = state_take(s, c->kind, c->id);
		return;
	}
	stamp_object(c->put, index, time_ns);
	add_previous_spec(s, c->put);
	add_payload_data(s, c->put);
	c->old = state_install(s, c->put);
}

static void tell_watcher(const struct step *c, int64_t time_ns, state_watch *watch, void *context)
{
	struct change change = { .kind = c->kind, .id = c->id, .time_ns = time_ns,
				 .old = c->old ? c->old->data : NULL,
				 .object = c->put ? c->put->data : NULL };
	const struct object *o = c->put ? c->put : c->old;

	change.action = !c->put ? CHANGE_REMOVE : c->old ? CHANGE_UPDATE : CHANGE_CREATE;
	if (c->kind == OBJECT_TASK) {
		change.service_id = ((const struct task *)o->data)->service_id;
		change.node_id = ((const struct task *)o->data)->node_id;
	}
	watch(context, &change);
}

/* Removes the word from the start of *rest. Returns 0 if *rest begins otherwise. */
static int take_txn_word(struct slice *rest, const char *word)
{
	if (!slice_has_prefix(*rest, word))
		return 0;
	*rest = slice_skip(*rest, strlen(word));
	return 1;
}

/* Parses one change at a time: the tree of a whole entry would have megabytes. Leaves what follows
 * the changes in *rest. */
static int parse_steps(struct state *s, struct arena *a, struct slice *rest, struct list *steps,
		       struct errmsg *msg)
{
	struct arena tree;
	int err = 0;

	arena_init(&tree);
	for (; err == 0 && !take_txn_word(rest, "]"); arena_reset(&tree)) {
		const struct json *node;

		if (steps->count == TXN_CHANGES_MAX || (steps->count && !take_txn_word(rest, ",")))
			err = errmsg_set(msg, ERR_INVALID, "entry without an end after %u changes",
					 steps->count);
		else
			err = json_parse_first(&tree, *rest, &node, rest, msg);
		if (err < 0)
			break;
		steps->items = arena_grow(a, steps->items, steps->count, sizeof(struct step));
		err = parse_step(s, a, LIST_AT(steps, struct step, steps->count++), node, msg);
	}
	arena_done(&tree);
	return err;
}

static int parse_txn_audit(struct arena *a, const struct json *node, struct list *audits)
{
	audits->items = arena_grow(a, audits->items, audits->count, sizeof(struct audit_entry));
	return audit_log_parse(a, node, LIST_AT(audits, struct audit_entry, audits->count++));
}

/* Parses what follows the changes. audits: gets the entries for the audit log. */
static int parse_txn_end(struct arena *a, struct slice rest, struct list *audits,
			 struct errmsg *msg)
{
	const struct json *first = NULL, *more = NULL;
	int err = 0;

	if (take_txn_word(&rest, ",\"Audit\":"))
		err = json_parse_first(a, rest, &first, &rest, NULL);
	if (first && take_txn_word(&rest, ",\"MoreAudits\":"))
		err = json_parse_first(a, rest, &more, &rest, NULL);
	if (first && err == 0)
		err = parse_txn_audit(a, first, audits);
	for (const struct json *e = json_first(more); e && err == 0; e = json_next(e))
		err = audits->count < TXN_CHANGES_MAX ? parse_txn_audit(a, e, audits) : ERR_LIMIT;
	if (err < 0)
		return errmsg_set(msg, ERR_INVALID, "entry with an invalid audit record");
	return slice_is(rest, "}") ? 0 : errmsg_set(msg, ERR_INVALID, "entry without an end");
}

int txn_apply(struct state *s, uint64_t index, struct slice payload, state_watch *watch,
	      void *context, struct errmsg *msg)
{
	struct list parsed = { 0 }, audits = { 0 };
	struct arena scratch;
	struct step *steps;
	int64_t time_ns;
	size_t n;
	int err;

	if (!take_txn_word(&payload, "{\"Time\":") ||
	    slice_to_i64(slice_cut(&payload, ','), &time_ns) < 0 ||
	    !take_txn_word(&payload, "\"Changes\":["))
		return errmsg_set(msg, ERR_INVALID, "entry without a time");
	if (time_ns < 0 || time_ns > STATE_TIME_MAX_NS)
		return errmsg_set(msg, ERR_INVALID, "entry with an impossible time");
	arena_init(&scratch);
	err = parse_steps(s, &scratch, &payload, &parsed, msg);
	steps = parsed.items;
	n = parsed.count;
	if (err == 0)
		err = parse_txn_end(&scratch, payload, &audits, msg);
	if (err == 0)
		err = check_names(s, steps, n, msg);
	for (uint32_t i = 0; i < audits.count && err == 0; i++)
		audit_log_add(&s->audit, LIST_AT(&audits, struct audit_entry, i));
	for (size_t i = 0; i < n && err == 0; i++)
		carry_out_change(s, &steps[i], index, time_ns);
	for (size_t i = 0; i < n && err == 0; i++)
		if (steps[i].kind == OBJECT_REVISION && steps[i].put)
			revisions_complete(&steps[i].put->arena, s,
					   steps[i].old ? (void *)steps[i].old->data : NULL,
					   (void *)steps[i].put->data);
	for (size_t i = 0; i < n && err == 0; i++)
		tell_watcher(&steps[i], time_ns, watch, context);
	for (size_t i = 0; i < n; i++)
		object_free(s, err == 0 ? steps[i].old : steps[i].put);
	arena_done(&scratch);
	return err;
}
