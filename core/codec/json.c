/* Implements the tree of json.h and its readers. */
#include "codec/json.h"
#include <assert.h>
#include <cJSON.h>
#include <stdlib.h>
#include <string.h>
#include "base/ascii.h"
#include "base/mem.h"
#include "json_private.h"

/* For fewer members, comparing all pairs is cheaper than sorting. */
enum { PAIRS_MAX = 24 };
enum { MARKED_USUAL = 1024 };	/* bytes: enough for most tasks */

/* cJSON has one allocator for the whole process: this is the arena of the current parse. */
static struct arena *parse_arena;

static void *parse_alloc(size_t n)
{
	assert(parse_arena);
	return arena_new(parse_arena, n);
}

static void parse_free(void *p)
{
	(void)p;
}

/* A struct json is a cJSON by another name, which keeps cJSON.h out of the headers. */
static const cJSON *item_of(const struct json *node)
{
	return (const cJSON *)(const void *)node;
}

static const struct json *node_of(const cJSON *item)
{
	return (const struct json *)(const void *)item;
}

static int is_item(const cJSON *item, int types)
{
	return item && (item->type & types);
}

static int compare_keys(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Returns a key that occurs twice in the object, or NULL. */
static const char *duplicate_among_few(const cJSON *object)
{
	for (const cJSON *a = object->child; a; a = a->next) {
		for (const cJSON *b = a->next; b; b = b->next) {
			if (*a->string == *b->string && strcmp(a->string, b->string) == 0)
				return a->string;
		}
	}
	return NULL;
}

static const char *duplicate_among_many(const cJSON *object, size_t count)
{
	const char **keys = mem_new(count * sizeof(*keys)), *found = NULL;
	size_t n = 0;

	for (const cJSON *m = object->child; m; m = m->next)
		keys[n++] = m->string;
	qsort(keys, n, sizeof(*keys), compare_keys);
	for (size_t i = 1; i < n && !found; i++) {
		if (strcmp(keys[i - 1], keys[i]) == 0)
			found = keys[i];
	}
	mem_free(keys);
	return found;
}

static const char *duplicate_key(const cJSON *object)
{
	size_t count = 0;

	for (const cJSON *m = object->child; m; m = m->next)
		count++;
	return count < PAIRS_MAX ? duplicate_among_few(object)
				 : duplicate_among_many(object, count);
}

/* Visits every node without recursion; json_scan has limited the depth. Checks that keys are
 * unique, and puts the bulk, which may be NULL, in its place. */
static int finish_json_tree(cJSON *root, char *bulk, struct errmsg *msg)
{
	cJSON *parents[JSON_DEPTH_MAX], *item = root;
	unsigned depth = 0;

	for (;;) {
		const char *key = is_item(item, cJSON_Object) ? duplicate_key(item) : NULL;

		if (key)
			return errmsg_set(msg, ERR_INVALID, "invalid JSON: the key \"%s\" occurs "
					  "twice in an object", key);
		if (bulk && is_item(item, cJSON_String) && *item->valuestring == JSON_MARK_BULK)
			item->valuestring = bulk;
		if (item->child) {
			assert(depth < JSON_DEPTH_MAX);
			parents[depth++] = item;
			item = item->child;
			continue;
		}
		while (depth && !item->next)
			item = parents[--depth];
		if (depth == 0)
			return 0;
		item = item->next;
	}
}

/* The mark replaces the opening quote. */
static char *copy_json_bulk(struct arena *a, struct slice bulk)
{
	char *text = arena_str(a, (struct slice){ bulk.data - 1, bulk.len + 1 });

	*text = JSON_MARK_STRING;
	return text;
}

int json_parse(struct arena *a, struct slice text, const struct json **root, struct errmsg *msg)
{
	return json_parse_first(a, text, root, NULL, msg);
}

int json_parse_first(struct arena *a, struct slice text, const struct json **root,
		     struct slice *rest, struct errmsg *msg)
{
	cJSON_Hooks hooks = { .malloc_fn = parse_alloc, .free_fn = parse_free };
	struct slice bulk = { NULL, 0 };
	struct buf marked;
	cJSON *item = NULL;
	int err;

	buf_init(&marked, JSON_MARKED_MAX);
	buf_reserve(&marked, MARKED_USUAL);
	err = json_scan(text, &marked, rest, &bulk, msg);
	if (err == 0) {
		assert(!parse_arena);
		parse_arena = a;
		cJSON_InitHooks(&hooks);
		item = cJSON_ParseWithLength(marked.data, marked.len);
		cJSON_InitHooks(NULL);
		parse_arena = NULL;
		if (!item)
			err = errmsg_set(msg, ERR_INVALID, "invalid JSON");
	}
	buf_done(&marked);
	if (err == 0)
		err = finish_json_tree(item, bulk.len ? copy_json_bulk(a, bulk) : NULL, msg);
	if (err == 0)
		*root = node_of(item);
	return err;
}

/* Returns a string value without its mark, or the empty slice if it has another mark. */
static struct slice marked_text(const struct json *node, char mark)
{
	const cJSON *item = item_of(node);

	if (!is_item(item, cJSON_String) || item->valuestring[0] != mark)
		return (struct slice){ NULL, 0 };
	return slice_of(item->valuestring + 1);
}

struct slice json_number(const struct json *node)
{
	return marked_text(node, JSON_MARK_NUMBER);
}

struct slice json_string(const struct json *node)
{
	return marked_text(node, JSON_MARK_STRING);
}

const char *json_text(struct arena *a, const struct json *object, const char *key)
{
	return arena_str(a, json_string(json_get(object, key)));
}

enum json_type json_type(const struct json *node)
{
	const cJSON *item = item_of(node);

	if (is_item(item, cJSON_String))
		return item->valuestring[0] == JSON_MARK_NUMBER ? JSON_NUMBER : JSON_STRING;
	if (is_item(item, cJSON_Object))
		return JSON_OBJECT;
	if (is_item(item, cJSON_Array))
		return JSON_ARRAY;
	return is_item(item, cJSON_True | cJSON_False) ? JSON_BOOL : JSON_NULL;
}

const struct json *json_get(const struct json *node, const char *key)
{
	if (!is_item(item_of(node), cJSON_Object))
		return NULL;
	for (const cJSON *m = item_of(node)->child; m; m = m->next) {
		if (strcmp(m->string, key) == 0)
			return node_of(m);
	}
	return NULL;
}

const struct json *json_first(const struct json *node)
{
	return node ? node_of(item_of(node)->child) : NULL;
}

const struct json *json_next(const struct json *node)
{
	return node_of(item_of(node)->next);
}

struct slice json_key(const struct json *node)
{
	return slice_of(item_of(node)->string);
}

size_t json_count(const struct json *node)
{
	size_t n = 0;

	for (node = json_first(node); node; node = json_next(node))
		n++;
	return n;
}

int json_is_true(const struct json *node)
{
	return is_item(item_of(node), cJSON_True);
}

int json_to_i64(const struct json *node, int64_t *value)
{
	return slice_to_i64(json_number(node), value);
}

int json_to_u64(const struct json *node, uint64_t *value)
{
	return slice_to_u64(json_number(node), UINT64_MAX, value);
}

/* Parses the exponent after 'e'. Stops at a value that exceeds any effect of 16 MiB of digits. */
static int64_t exponent_of(struct slice s)
{
	const int64_t far = 4 * (int64_t)JSON_TEXT_MAX;
	int negative = s.len && s.data[0] == '-';
	int64_t n = 0;

	for (size_t i = 0; i < s.len && n < far; i++) {
		if (s.data[i] >= '0' && s.data[i] <= '9')
			n = n * 10 + (s.data[i] - '0');
	}
	return negative ? -n : n;
}

/* Ignores digits below 10^-9: some clients send 0.30000000000000004. */
int json_to_nano(const struct json *node, int64_t *value)
{
	struct slice number = json_number(node), rest, whole, digits;
	int negative = number.len && number.data[0] == '-';
	uint64_t n = 0, limit = (uint64_t)INT64_MAX + (uint64_t)negative;
	int64_t places;	/* number of digits left until 10^-9 */

	if (number.len == 0)
		return ERR_INVALID;
	rest = number;
	digits = slice_cut(&rest, slice_find(number, 'e') < number.len ? 'e' : 'E');
	places = 9 + exponent_of(rest);
	whole = (struct slice){ digits.data, slice_find(digits, '.') };
	places += (int64_t)whole.len - negative;
	for (size_t i = (size_t)negative; i < digits.len && places > 0; i++) {
		unsigned digit = (unsigned)(digits.data[i] - '0');

		if (digits.data[i] == '.')
			continue;
		if (n > (limit - digit) / 10)
			return ERR_INVALID;
		n = n * 10 + digit;
		places--;
	}
	for (; n && places > 0; places--) {
		if (n > limit / 10)
			return ERR_INVALID;
		n *= 10;
	}
	*value = negative ? (int64_t)(0 - n) : (int64_t)n;
	return 0;
}

static int digit_of_hex(char c)
{
	if (ascii_is_digit(c))
		return c - '0';
	c = ascii_lower(c);
	return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Returns the length of an escape that encodes a control character, or 0. */
static size_t escaped_control(struct slice text, int keep_lines)
{
	char utf8[3];
	int c = 0;

	if (text.len < 2 || text.data[0] != '\\')
		return 0;
	if (text.data[1] != 'u')
		return strchr(keep_lines ? "rtbf" : "nrtbf", text.data[1]) ? 2 : 0;
	for (size_t i = 2; i < 6; i++) {
		int digit = i < text.len ? digit_of_hex(text.data[i]) : -1;

		if (digit < 0)
			return 0;
		c = c * 16 + digit;
	}
	if (c < 0x80)
		return slice_control((struct slice){ &(char){ (char)c }, 1 }) ? 6 : 0;
	if (c < 0x100)
		return c < 0xa0 ? 6 : 0;
	utf8[0] = (char)(0xe0 | c >> 12);
	utf8[1] = (char)(0x80 | (c >> 6 & 0x3f));
	utf8[2] = (char)(0x80 | (c & 0x3f));
	return slice_control((struct slice){ utf8, 3 }) ? 6 : 0;
}

struct slice json_shown(struct arena *a, struct slice text, int keep_lines)
{
	char *shown = arena_new(a, text.len + 1);
	size_t n = 0;

	while (text.len) {
		size_t step = 0;

		/* Keep the line breaks between values. */
		while (step < text.len && (unsigned char)text.data[step] <= '~' &&
		       text.data[step] != '\\')
			step += 1 + json_plain_length(slice_skip(text, step + 1));
		memcpy(shown + n, text.data, step);
		n += step;
		text = slice_skip(text, step);
		if (!text.len)
			break;
		step = slice_control(text);
		step = step ? step : escaped_control(text, keep_lines);
		if (step) {
			shown[n++] = '?';
		} else {
			/* Copy another escape as a whole: in "\\", the second '\' does not begin an
			 * escape. */
			step = text.data[0] == '\\' && text.len > 1 ? 2 : 1;
			memcpy(shown + n, text.data, step);
			n += step;
		}
		text = (struct slice){ text.data + step, text.len - step };
	}
	return (struct slice){ shown, n };
}
