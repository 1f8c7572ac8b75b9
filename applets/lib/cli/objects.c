/* Implements objects.h. */
#include "applets/lib/cli/objects.h"
#include <assert.h>
#include <string.h>
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/answer.h"

struct object_source {
	const struct json *json;
	const char *unread; /* the error about an unknown value in the object, or NULL */
};

static void *item_at(const struct objects *all, uint32_t i)
{
	return (char *)all->items + i * all->table->size;
}

/* Returns the member that holds the object's name, or its id if this kind has no name. */
static const char **name_member(const struct table *table, void *object)
{
	if (table == &service_table)
		return &((struct service *)object)->spec.name;
	if (table == &node_table)
		return &((struct node *)object)->description.hostname;
	if (table == &secret_table || table == &config_table)
		return &((struct payload *)object)->spec.name;
	return &((struct meta *)object)->id;
}

/* Fills *out also if it returns an error, as model_decode_answer does. */
static int decode_object(struct arena *a, const struct table *table, const struct json *json,
			 void *out, struct errmsg *msg)
{
	assert(table->fields->table == &meta_table);
	const int err = model_decode_answer(a, table, json, out, msg);
	const char **name = name_member(table, out);
	struct meta *meta = out;

	meta->id = meta->id ? meta->id : "";
	*name = *name ? *name : "";
	if (err < 0 && table == &node_table) {
		const struct json *text = json_get(json_get(json, "Spec"), "Availability");
		int *availability = &((struct node *)out)->spec.availability;

		if (availability_parse(json_string(text), availability) < 0)
			*availability = AVAILABILITY_PAUSE; /* the default would be active */
	}
	return err;
}

void objects_decode(struct arena *a, const struct table *table, const struct json *json, void *out)
{
	(void)decode_object(a, table, json, out, NULL); /* the caller accepts absent values */
}

struct objects objects_of(struct arena *a, const struct table *table, const struct json *array)
{
	const size_t room = json_count(array) + 1;
	struct objects all = { arena_array(a, room, table->size), 0, table,
			       arena_array(a, room, sizeof(*all.sources)) };
	struct errmsg why = { "" };

	for (const struct json *e = json_first(array); e; e = json_next(e), all.count++) {
		all.sources[all.count].json = e;
		if (decode_object(a, table, e, item_at(&all, all.count), &why) < 0)
			all.sources[all.count].unread = arena_str(a, slice_of(why.text));
	}
	IF_TYPES_CHECKED(list_type_declare(&all, table));
	return all;
}

int objects_get(struct cli *cli, struct arena *a, const char *path, const struct table *table,
		void *out, struct errmsg *msg)
{
	const struct json *json = NULL;
	const int err = cli_get(cli, a, path, &json, msg ? msg : &(struct errmsg){ "" });

	objects_decode(a, table, json, out);
	return err;
}

int objects_get_exact(struct cli *cli, struct arena *a, const char *path, const struct table *table,
		      void *out, struct errmsg *msg)
{
	const struct json *json = NULL;
	const int err = cli_get(cli, a, path, &json, msg ? msg : &(struct errmsg){ "" });
	const int unread = decode_object(a, table, json, out, err < 0 ? NULL : msg);

	return err < 0 ? err : unread;
}

int objects_list(struct cli *cli, struct arena *a, const char *path, const struct table *table,
		 struct objects *out, struct errmsg *msg)
{
	const struct json *array = NULL;
	const int err = cli_get(cli, a, path, &array, msg ? msg : &(struct errmsg){ "" });

	*out = objects_of(a, table, array);
	return err;
}

int objects_list_exact(struct cli *cli, struct arena *a, const char *path,
		       const struct table *table, struct objects *out, struct errmsg *msg)
{
	const int err = objects_list(cli, a, path, table, out, msg);

	return err < 0 ? err : objects_check(out, NULL, msg);
}

static const struct object_source *source_of_item(const struct objects *all, const void *item)
{
	const size_t i = (size_t)((const char *)item - (const char *)all->items) / all->table->size;

	assert(i < all->count);
	return &all->sources[i];
}

int objects_check(const struct objects *all, const void *item, struct errmsg *msg)
{
	const char *unread = item ? source_of_item(all, item)->unread : NULL;

	for (uint32_t i = 0; i < all->count && !item && !unread; i++)
		unread = all->sources[i].unread;
	return unread ? errmsg_set(msg, ERR_INVALID, "%s", unread) : 0;
}

const struct json *objects_json(const struct objects *all, const void *item)
{
	return source_of_item(all, item)->json;
}

void objects_add(struct arena *a, struct objects *to, const struct objects *from, const void *item)
{
	to->table = from->table;
	to->items = arena_grow(a, to->items, to->count, to->table->size);
	to->sources = arena_grow(a, to->sources, to->count, sizeof(*to->sources));
	memcpy(item_at(to, to->count), item, to->table->size);
	to->sources[to->count++] = *source_of_item(from, item);
}

const void *objects_find(const struct objects *all, const char *id)
{
	for (uint32_t i = 0; id && i < all->count; i++)
		if (strcmp(((const struct meta *)item_at(all, i))->id, id) == 0)
			return item_at(all, i);
	return NULL;
}

const void *objects_find_named(const struct objects *all, const char *name)
{
	for (uint32_t i = 0; name && i < all->count; i++)
		if (strcmp(*name_member(all->table, item_at(all, i)), name) == 0)
			return item_at(all, i);
	return NULL;
}

const char *objects_label(const struct labels *labels, const char *key)
{
	const char *value = labels_get(labels, key);

	return value ? value : "";
}

bool objects_is_usable(const struct node *n)
{
	return n->status.state == NODE_READY && n->spec.availability == AVAILABILITY_ACTIVE;
}
