/* Implements message.h. The buffer may move when it grows, so an argument that points into it is
 * first turned into an offset. */
#include "applets/lb/http/message.h"
#include <assert.h>
#include "base/word.h"

/* What precedes a record's bytes, at any alignment. */
struct record_sizes {
	uint32_t name, value;
};

void message_init(struct http_message *m)
{
	*m = (struct http_message){ 0 };
	buf_init(&m->bytes, MESSAGE_BYTES_MAX);
}

void message_done(struct http_message *m)
{
	buf_done(&m->bytes);
	message_reset(m);
}

void message_reset(struct http_message *m)
{
	buf_reset(&m->bytes);
	memset((char *)m + offsetof(struct http_message, parts), 0,
	       sizeof(*m) - offsetof(struct http_message, parts));
}

void message_swap(struct http_message *a, struct http_message *b)
{
	struct http_message first = *a;

	*a = *b;
	*b = first;
}

/* Returns the text's offset in the message; m->bytes.len or more if the text is elsewhere. */
static size_t offset_in_message(const struct http_message *m, struct slice text)
{
	return (uintptr_t)text.data - (uintptr_t)m->bytes.data;
}

/* Appends a record with both texts. Returns the offset of its bytes, or 0 without room. */
static uint32_t add_message_record(struct http_message *m, int is_field, struct slice first,
				   struct slice second)
{
	size_t first_at = offset_in_message(m, first), second_at = offset_in_message(m, second);
	size_t before = m->bytes.len, len = first.len + second.len;
	struct record_sizes sizes = { is_field ? (uint32_t)first.len : 0, 0 };
	char *to = buf_reserve(&m->bytes, sizeof(sizes) + len);

	if (!to)
		return 0;
	sizes.value = (uint32_t)len - sizes.name;
	memcpy(to, &sizes, sizeof(sizes));
	to += sizeof(sizes);
	word_copy(to, first_at < before ? m->bytes.data + first_at : first.data, first.len);
	word_copy(to + first.len, second_at < before ? m->bytes.data + second_at : second.data,
		  second.len);
	m->bytes.len += sizeof(sizes) + len;
	return (uint32_t)(before + sizeof(sizes));
}

void message_join_part(struct http_message *m, enum http_part part, struct slice first,
		       struct slice second)
{
	m->parts[part].at = add_message_record(m, 0, first, second);
	m->parts[part].len = m->parts[part].at ? (uint32_t)(first.len + second.len) : 0;
}

void message_set_part(struct http_message *m, enum http_part part, struct slice text)
{
	size_t at = offset_in_message(m, text);

	if (text.len && at >= m->bytes.len) {
		message_join_part(m, part, text, SLICE(""));
		return;
	}
	m->parts[part].at = text.len ? (uint32_t)at : 0;
	m->parts[part].len = (uint32_t)text.len;
}

bool message_next(const struct http_message *m, struct http_field *f)
{
	while (f->next < m->bytes.len) {
		const char *record = m->bytes.data + f->next;
		struct record_sizes sizes;

		memcpy(&sizes, record, sizeof(sizes));
		f->at = f->next;
		f->next += (uint32_t)sizeof(sizes) + sizes.name + sizes.value;
		if (sizes.name) {
			f->name = (struct slice){ record + sizeof(sizes), sizes.name };
			f->value = (struct slice){ f->name.data + sizes.name, sizes.value };
			return true;
		}
	}
	return false;
}

struct slice message_find(const struct http_message *m, const char *name)
{
	size_t len = strlen(name);

	for (struct http_field f = { 0 }; message_next(m, &f);)
		if (f.name.len == len && slice_same_nocase(f.name.data, name, len))
			return f.value;
	return (struct slice){ NULL, 0 };
}

void message_add(struct http_message *m, struct slice name, struct slice value)
{
	assert(name.len);
	(void)add_message_record(m, 1, name, value); /* on failure, bytes.failed is set */
}

void message_drop(struct http_message *m, const struct http_field *f)
{
	struct record_sizes sizes = { 0, (uint32_t)(f->name.len + f->value.len) };

	memcpy(m->bytes.data + f->at, &sizes, sizeof(sizes));
}

void message_remove(struct http_message *m, struct slice name)
{
	for (struct http_field f = { 0 }; message_next(m, &f);)
		if (f.name.len == name.len && slice_same_nocase(f.name.data, name.data, name.len))
			message_drop(m, &f);
}
