/* Converts ACLs between their text and Linux's attribute (linux/posix_acl_xattr.h): a version, then
 * for each rule a tag, rights and an id, sorted by tag and id. See tar_private.h. */
#include <stdlib.h>
#include "base/bytes.h"
#include "tar_private.h"

enum {
	ACL_VERSION = 2,
	ACL_HEAD = 4,
	ACL_RULE = 8,
	ACL_RULES_MAX = 8191, /* an attribute has at most 64 KB */
	TAG_USER = 2,
	TAG_GROUP = 8,
	TAG_MASK = 16,
};

const struct tar_acl tar_acl_kinds[TAR_ACLS] = {
	{ "system.posix_acl_access", "SCHILY.acl.access" },
	{ "system.posix_acl_default", "SCHILY.acl.default" },
};

/* The tag of word i is 1 << i. */
static const char *const tag_words[] = { "user", "user", "group", "group", "mask", "other" };
static const char right_letters[] = "rwx";

enum { TAGS = sizeof(tag_words) / sizeof(tag_words[0]) };

struct acl_rule {
	uint32_t tag, rights, id;
};

static struct acl_rule acl_rule_at(struct slice value, size_t at)
{
	uint32_t both = bytes_get_u32(value.data + at);

	return (struct acl_rule){ both & 0xffff, both >> 16, bytes_get_u32(value.data + at + 4) };
}

bool tar_acl_build(struct slice value, struct buf *text)
{
	if (value.len <= ACL_HEAD || value.len % ACL_RULE != ACL_HEAD ||
	    bytes_get_u32(value.data) != ACL_VERSION)
		return false;
	for (size_t at = ACL_HEAD; at < value.len; at += ACL_RULE) {
		struct acl_rule rule = acl_rule_at(value, at);
		unsigned i = 0;

		while (i < TAGS && rule.tag != 1U << i)
			i++;
		if (i == TAGS)
			return false;
		buf_printf(text, "%s%s:", at > ACL_HEAD ? "," : "", tag_words[i]);
		if (rule.tag & (TAG_USER | TAG_GROUP))
			buf_add_u64(text, rule.id);
		buf_add_char(text, ':');
		for (i = 0; i < 3; i++)
			buf_add(text, rule.rights & 4U >> i ? &right_letters[i] : "-", 1);
	}
	return true;
}

/* Reads "user:NAME:rw-". bsdtar adds ":ID". */
static int parse_acl_rule(struct slice text, struct acl_rule *rule)
{
	struct slice word = slice_cut(&text, ':');
	struct slice name =
		text.data && memchr(text.data, ':', text.len) ? slice_cut(&text, ':') : SLICE("");
	struct slice rights = slice_cut(&text, ':');
	uint64_t id = UINT32_MAX;
	unsigned i = 0;

	while (i < TAGS && !slice_is(word, tag_words[i]))
		i++;
	if (i == TAGS || rights.len != 3 || (name.len && 1U << i >= TAG_MASK))
		return ERR_CORRUPT;
	if (name.len && slice_to_u64(text.len ? text : name, UINT32_MAX - 1, &id) < 0)
		return text.len ? ERR_CORRUPT : ERR_UNSUPPORTED;
	*rule = (struct acl_rule){ .tag = 1U << (i + (name.len > 0)), .id = (uint32_t)id };
	for (i = 0; i < 3; i++) {
		if (rights.data[i] == right_letters[i])
			rule->rights |= 4U >> i;
		else if (rights.data[i] != '-')
			return ERR_CORRUPT;
	}
	return 0;
}

static int compare_acl_rules(const void *a, const void *b)
{
	const struct acl_rule *x = a, *y = b;

	if (x->tag != y->tag)
		return x->tag < y->tag ? -1 : 1;
	return (x->id > y->id) - (x->id < y->id);
}

int tar_acl_parse(struct arena *a, struct slice text, struct slice *value)
{
	struct acl_rule *rules = NULL;
	size_t count = 0;
	char *bytes;

	while (text.len) {
		struct slice line = slice_cut(&text, '\n');

		for (line = slice_trim(slice_cut(&line, '#')); line.len;) {
			int err = ERR_CORRUPT;

			rules = arena_grow(a, rules, count, sizeof(*rules));
			if (count < ACL_RULES_MAX)
				err = parse_acl_rule(slice_cut(&line, ','), &rules[count++]);
			if (err < 0)
				return err;
		}
	}
	if (!count)
		return ERR_CORRUPT;
	qsort(rules, count, sizeof(*rules), compare_acl_rules);
	bytes = arena_new(a, ACL_HEAD + count * ACL_RULE);
	bytes_put(bytes, ACL_HEAD, ACL_VERSION);
	for (size_t i = 0; i < count; i++)
		bytes_put(bytes + ACL_HEAD + i * ACL_RULE, ACL_RULE,
			  (uint64_t)rules[i].id << 32 | rules[i].rights << 16 | rules[i].tag);
	*value = (struct slice){ bytes, ACL_HEAD + count * ACL_RULE };
	return 0;
}

uint32_t tar_acl_mode(struct slice value, uint32_t mode)
{
	for (size_t at = ACL_HEAD; at + ACL_RULE <= value.len; at += ACL_RULE) {
		struct acl_rule rule = acl_rule_at(value, at);

		if (rule.tag == TAG_MASK)
			return (mode & ~070U) | (rule.rights & 7) << 3;
	}
	return mode;
}
