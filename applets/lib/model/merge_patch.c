/* Implements merge_patch.h. json_parse has limited the depth of both arguments. */
#include "applets/lib/model/merge_patch.h"

static bool is_json_object(const struct json *node)
{
	return node && json_type(node) == JSON_OBJECT;
}

/* Returns the member of `object` that has the key of `member`, or NULL. */
static const struct json *find_counterpart(struct arena *a, const struct json *object,
					   const struct json *member)
{
	return json_get(object, arena_str(a, json_key(member)));
}

static bool is_same_json(const struct json *x, const struct json *y)
{
	struct buf texts[2];
	struct json_writer w;

	for (int i = 0; i < 2; i++) {
		buf_init(&texts[i], JSON_TEXT_MAX);
		json_begin(&w, &texts[i]);
		json_write_node(&w, i ? y : x);
	}
	const bool is_same = slice_equal(buf_slice(&texts[0]), buf_slice(&texts[1]));

	buf_done(&texts[0]);
	buf_done(&texts[1]);
	return is_same;
}

/* NOLINTNEXTLINE(misc-no-recursion): at most JSON_DEPTH_MAX deep */
void merge_patch_write(struct arena *a, struct json_writer *w, const struct json *from,
		       const struct json *to)
{
	json_open_object(w);
	for (const struct json *member = json_first(to); member; member = json_next(member)) {
		const struct json *old = find_counterpart(a, from, member);

		if (old && is_same_json(old, member))
			continue;
		json_write_key_slice(w, json_key(member));
		if (is_json_object(old) && is_json_object(member))
			merge_patch_write(a, w, old, member);
		else
			json_write_node(w, member);
	}
	for (const struct json *old = json_first(from); old; old = json_next(old)) {
		if (find_counterpart(a, to, old))
			continue;
		json_write_key_slice(w, json_key(old));
		json_write_null(w);
	}
	json_close_object(w);
}

/* NOLINTNEXTLINE(misc-no-recursion): at most JSON_DEPTH_MAX deep */
void merge_patch_apply(struct arena *a, struct json_writer *w, const struct json *from,
		       const struct json *patch)
{
	if (!is_json_object(from))
		from = nullptr;
	json_open_object(w);
	for (const struct json *old = json_first(from); old; old = json_next(old)) {
		if (!find_counterpart(a, patch, old))
			json_put_member(w, old);
	}
	for (const struct json *member = json_first(patch); member; member = json_next(member)) {
		if (json_type(member) == JSON_NULL)
			continue;
		json_write_key_slice(w, json_key(member));
		if (is_json_object(member))
			merge_patch_apply(a, w, find_counterpart(a, from, member), member);
		else
			json_write_node(w, member);
	}
	json_close_object(w);
}
