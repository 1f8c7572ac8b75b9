/* Implements xml.h. */
#include "applets/machine/xml.h"

/* An element whose end has not been read. */
struct open_element {
	struct tree *element, *last;
};

static char cut_xml_character(struct slice *text)
{
	static const char *const entities[] = { "&&amp;", "<&lt;", ">&gt;", "\"&quot;", "'&apos;" };
	char c = text->data[0];

	for (size_t i = 0; c == '&' && i < sizeof(entities) / sizeof(*entities); i++)
		if (slice_has_prefix(*text, entities[i] + 1)) {
			*text = slice_after(*text, entities[i] + 1);
			return entities[i][0];
		}
	*text = slice_skip(*text, 1);
	return c < ' ' || c > '~' ? '?' : c;
}

static const char *decode_xml_text(struct arena *a, struct slice text)
{
	char *out = arena_new(a, text.len + 1);

	for (size_t n = 0; text.len; n++)
		out[n] = cut_xml_character(&text);
	return out;
}

static struct tree *add_xml_element(struct arena *a, struct open_element *parent, struct slice tag)
{
	struct tree *t = arena_new(a, sizeof(*t));
	size_t n = 0;

	while (n < tag.len && tag.data[n] > ' ' && tag.data[n] != '/')
		n++;
	*t = (struct tree){ .key = decode_xml_text(a, (struct slice){ tag.data, n }),
			    .text = "",
			    .type = JSON_STRING };
	parent->element->type = JSON_OBJECT;
	*(parent->last ? &parent->last->next : &parent->element->first) = t;
	parent->last = t;
	return t;
}

struct tree *xml_parse(struct arena *a, struct slice text)
{
	struct tree document = { .key = "" };
	struct open_element open[XML_DEPTH_MAX + 1] = { { &document, NULL } };
	size_t depth = 0;

	while (depth || !document.first) {
		struct slice before = slice_cut(&text, '<');

		if (slice_find(text, '>') == text.len)
			return NULL;
		struct slice tag = slice_cut(&text, '>');
		struct tree *inner = open[depth].element;

		if (!tag.len)
			return NULL;
		if (tag.data[0] == '?' || tag.data[0] == '!')
			continue;
		if (tag.data[0] == '/') {
			if (!depth || !slice_is(slice_trim(slice_skip(tag, 1)), inner->key))
				return NULL;
			if (!inner->first)
				inner->text = decode_xml_text(a, slice_trim(before));
			depth--;
			continue;
		}
		if (depth == XML_DEPTH_MAX)
			return NULL;
		inner = add_xml_element(a, &open[depth], tag);
		if (tag.data[tag.len - 1] != '/')
			open[++depth] = (struct open_element){ inner, NULL };
	}
	return document.first;
}
