/* Implements wanted.h. */
#include "applets/worker/network/wanted.h"
#include <string.h>
#include "base/mem.h"

enum { MESSAGES_MAX = 4 * 1024 * 1024 };	/* for one service with thousands of tasks */

struct wanted_setting {
	struct wanted_group *group;
	struct wanted_setting *next, **link;	/* in the group; *link points here */
	uint64_t round;		/* the last round that named it */
	int repeat;		/* the kernel may lack it */
	size_t make_bytes, remove_bytes;
	char *messages;		/* that create it, followed by the messages that remove it */
	char key[];
};

void wanted_init(struct wanted *w)
{
	*w = (struct wanted){ 0 };
	map_init(&w->settings);
	buf_init(&w->make, MESSAGES_MAX);
	buf_init(&w->remove, MESSAGES_MAX);
}

void wanted_done(struct wanted *w)
{
	wanted_forget(w, "");
	buf_done(&w->make);
	buf_done(&w->remove);
}

void wanted_begin(struct wanted *w, struct wanted_group *group)
{
	w->group = group;
	w->round++;
}

static void leave_group(struct wanted_setting *t)
{
	if (!t->group)
		return;
	*t->link = t->next;
	if (t->next)
		t->next->link = t->link;
	t->group = NULL;
}

static void join_group(struct wanted_setting *t, struct wanted_group *group)
{
	if (t->group == group)
		return;
	leave_group(t);
	t->group = group;
	t->link = &group->first;
	t->next = group->first;
	if (t->next)
		t->next->link = &t->next;
	group->first = t;
}

static void free_setting(struct wanted_setting *t)
{
	leave_group(t);
	mem_free(t->messages);
	mem_free(t);
}

static void keep_messages(struct wanted_setting *t, const struct wanted *w)
{
	mem_free(t->messages);
	t->messages = mem_new(w->make.len + w->remove.len);
	t->make_bytes = w->make.len;
	t->remove_bytes = w->remove.len;
	if (w->make.len)
		memcpy(t->messages, w->make.data, w->make.len);
	if (w->remove.len)
		memcpy(t->messages + w->make.len, w->remove.data, w->remove.len);
	t->repeat = 0;
}

void wanted_add(struct wanted *w, const char *key, struct buf *out)
{
	struct wanted_setting *t = map_get(&w->settings, slice_of(key));
	int is_new = !t;

	if (is_new) {
		t = mem_new(sizeof(*t) + strlen(key) + 1);
		memcpy(t->key, key, strlen(key));
		map_set(&w->settings, slice_of(key), t);
	}
	if (is_new || t->repeat ||
	    !slice_equal((struct slice){ t->messages, t->make_bytes }, buf_slice(&w->make))) {
		buf_add_slice(out, buf_slice(&w->make));
		keep_messages(t, w);
	}
	join_group(t, w->group);
	t->round = w->round;
	buf_reset(&w->make);
	buf_reset(&w->remove);
}

void wanted_end(struct wanted *w, struct buf *out)
{
	struct wanted_setting *next;

	for (struct wanted_setting *t = w->group->first; t; t = next) {
		next = t->next;
		if (t->round == w->round)
			continue;
		buf_add(out, t->messages + t->make_bytes, t->remove_bytes);
		map_remove(&w->settings, slice_of(t->key));
		free_setting(t);
	}
}

void wanted_repeat(struct wanted *w, const char *prefix)
{
	for (struct map_entry *e = map_from(&w->settings, slice_of(prefix));
	     e && slice_has_prefix(e->key, prefix); e = map_next(e))
		((struct wanted_setting *)e->value)->repeat = 1;
}

int wanted_has(const struct wanted *w, const char *key)
{
	return map_find(&w->settings, slice_of(key)) != NULL;
}

void wanted_forget(struct wanted *w, const char *prefix)
{
	struct map_entry *next;

	for (struct map_entry *e = map_from(&w->settings, slice_of(prefix));
	     e && slice_has_prefix(e->key, prefix); e = next) {
		next = map_next(e);
		free_setting(map_remove(&w->settings, e->key));
	}
}
