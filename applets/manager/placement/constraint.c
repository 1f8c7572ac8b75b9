/*
 * Placement constraints such as "node.role==manager". Implements parts of
 * constraint.h.
 */
#include "applets/manager/placement/constraint.h"
#include <string.h>
#include "base/ascii.h"
#include "applets/lib/net/netmap.h"

struct constraint {
	struct slice key, value;
	int negated;
};

static int is_of(char c, const char *set)
{
	return ascii_is_alnum(c) || (c && strchr(set, c));
}

static int key_is_valid(struct slice s)
{
	if (s.len < 2 || !(ascii_is_letter(s.data[0]) || s.data[0] == '_'))
		return 0;
	for (size_t i = 0; i < s.len; i++) {
		if (!is_of(s.data[i], "_-."))
			return 0;
	}
	return 1;
}

static int value_is_valid(struct slice s)
{
	for (size_t i = 0; i < s.len; i++) {
		if (!is_of(s.data[i], ":-_ \t.*()?+[]\\^$|/"))
			return 0;
	}
	return s.len > 0;
}

/* Splits at the first operator ("==" or "!="). */
static int split_at_operator(struct slice text, const char *operator, struct constraint *c)
{
	for (size_t i = 0; i + 1 < text.len; i++) {
		if (text.data[i] != operator[0] || text.data[i + 1] != '=')
			continue;
		c->key = slice_trim((struct slice){ text.data, i });
		c->value = slice_trim((struct slice){ text.data + i + 2, text.len - i - 2 });
		c->negated = operator[0] == '!';
		return 1;
	}
	return 0;
}

static int parse_constraint(const char *text, struct constraint *c, struct errmsg *msg)
{
	struct slice s = slice_of(text);

	if (!split_at_operator(s, "==", c) && !split_at_operator(s, "!=", c))
		return errmsg_set(msg, ERR_INVALID,
				  "constraint expected one operator from ==, !=");
	if (!key_is_valid(c->key))
		return errmsg_set(msg, ERR_INVALID, "key '%.*s' is invalid", SLICE_ARGS(c->key));
	if (!value_is_valid(c->value))
		return errmsg_set(msg, ERR_INVALID, "value '%.*s' is invalid",
				  SLICE_ARGS(c->value));
	return 0;
}

/* Engines and users have different names for the same architecture. */
static const char *arch_name(const char *name)
{
	struct slice s = slice_of(name);

	if (slice_is_nocase(s, "x86_64"))
		return "amd64";
	if (slice_is_nocase(s, "i686"))
		return "386";
	return slice_is_nocase(s, "aarch64") ? "arm64" : name ? name : "";
}

/* The value is an address or a subnet such as "10.0.0.0/8". */
static int ip_matches(const struct state *s, const struct node *n, struct slice value)
{
	const char *addr = n->status.addr;
	struct ip_subnet wanted;
	struct ip have;

	if (ip_parse_subnet(value, &wanted) < 0 || ip_parse(slice_of(addr), &have) < 0)
		return 0;
	return ip_in_subnet(have, &wanted) &&
	       (wanted.bits < 8 * ip_packed(&have).len || state_node_at(s, addr) == n);
}

static const char *text_or_empty(const char *text)
{
	return text ? text : "";
}

/* Returns the label named by the rest of the key ("" if the node has none), or NULL for another
 * key. */
static const char *label_value(struct slice key, const char *prefix, const struct labels *labels)
{
	size_t n = strlen(prefix);

	if (key.len <= n || !slice_is_nocase((struct slice){ key.data, n }, prefix))
		return NULL;
	for (uint32_t i = 0; i < labels->count; i++) {
		if (slice_is((struct slice){ key.data + n, key.len - n }, labels->items[i].key))
			return text_or_empty(labels->items[i].value);
	}
	return "";
}

/* Returns the node's value for a key; NULL if the key is unknown. */
static const char *node_value(const struct node *n, struct slice key)
{
	const char *label;

	if (slice_is_nocase(key, "node.id"))
		return n->meta.id;
	if (slice_is_nocase(key, "node.hostname"))
		return text_or_empty(n->description.hostname);
	if (slice_is_nocase(key, "node.role"))
		return n->spec.role == ROLE_MANAGER ? "manager" : "worker";
	if (slice_is_nocase(key, "node.platform.os"))
		return text_or_empty(n->description.platform.os);
	if (slice_is_nocase(key, "node.platform.arch"))
		return arch_name(n->description.platform.architecture);
	label = label_value(key, "node.labels.", &n->spec.labels);
	return label ? label : label_value(key, "engine.labels.", &n->description.engine.labels);
}

int constraint_check(const char *text, struct errmsg *msg)
{
	const struct node any = { .meta.id = "" };
	const char *why = NULL;
	struct constraint c;

	if (parse_constraint(text, &c, msg) < 0)
		return ERR_INVALID;
	if (slice_is_nocase(c.key, "node.ip")) {
		if (!c.negated && ip_parse_subnet(c.value, &(struct ip_subnet){ .bits = 0 }) < 0)
			why = "not an IP address or subnet";
	} else if (!node_value(&any, c.key)) {
		why = "unknown key (use node.id, .hostname, .ip, .role, .platform.os, "
		      ".platform.arch, .labels.NAME or engine.labels.NAME)";
	} else if (slice_is_nocase(c.key, "node.role") && !slice_is_nocase(c.value, "manager") &&
		   !slice_is_nocase(c.value, "worker") && !c.negated) {
		why = "the role is neither manager nor worker";
	}
	return why ? errmsg_set(msg, ERR_INVALID, "%s", why) : 0;
}

/* Subnets may overlap, and an architecture has several names: their texts prove nothing. */
static int is_contradiction(const char *first, const char *second)
{
	struct constraint a, b;

	if (parse_constraint(first, &a, NULL) < 0 || parse_constraint(second, &b, NULL) < 0 ||
	    !slice_equal(a.key, b.key) || (a.negated && b.negated))
		return 0;
	if (a.value.len == b.value.len &&
	    slice_same_nocase(a.value.data, b.value.data, a.value.len))
		return a.negated != b.negated;
	return !a.negated && !b.negated && !slice_is_nocase(a.key, "node.ip") &&
	       !slice_is_nocase(a.key, "node.platform.arch");
}

int constraint_excludes(const struct placement *a, const struct placement *b)
{
	for (uint32_t i = 0; a && b && i < a->constraints.count; i++) {
		for (uint32_t k = 0; k < b->constraints.count; k++) {
			if (is_contradiction(a->constraints.items[i], b->constraints.items[k]))
				return 1;
		}
	}
	return 0;
}

/* A task's environment may contain passwords. So a node must not get tasks meant for another node
 * just by reporting that node's name or address. */
static int matches_node(const struct state *s, const struct constraint *c, const struct node *n)
{
	const char *have = node_value(n, c->key);
	char wanted[64];

	if (slice_is_nocase(c->key, "node.ip"))
		return ip_matches(s, n, c->value) != c->negated;
	if (!have)
		return 0;
	if (slice_is_nocase(c->key, "node.hostname") && !c->negated)
		return slice_is_nocase(c->value, have) && state_node_named(s, have) == n;
	if (slice_is_nocase(c->key, "node.platform.arch") && c->value.len < sizeof(wanted)) {
		memcpy(wanted, c->value.data, c->value.len);
		wanted[c->value.len] = '\0';
		return slice_is_nocase(slice_of(arch_name(wanted)), have) != c->negated;
	}
	return slice_is_nocase(c->value, have) != c->negated;
}

int constraints_match(const struct state *s, const struct placement *placement,
		      const struct node *node)
{
	struct constraint c;

	for (uint32_t i = 0; placement && i < placement->constraints.count; i++) {
		if (parse_constraint(placement->constraints.items[i], &c, NULL) < 0 ||
		    !matches_node(s, &c, node))
			return 0;
	}
	return 1;
}

int constraint_names_node(const struct state *s, const struct placement *placement,
			  const struct node *node)
{
	struct constraint c;

	for (uint32_t i = 0; placement && i < placement->constraints.count; i++) {
		if (parse_constraint(placement->constraints.items[i], &c, NULL) == 0 &&
		    !c.negated && matches_node(s, &c, node) &&
		    (slice_is_nocase(c.key, "node.id") || slice_is_nocase(c.key, "node.hostname")))
			return 1;
	}
	return 0;
}

/* Returns 1 if the placement demands a node label, and all the node's labels suit it. */
static int has_demanded_labels(const struct state *s, const struct placement *placement,
			       const struct node *node)
{
	int is_demanded = 0;
	struct constraint c;

	for (uint32_t i = 0; placement && i < placement->constraints.count; i++) {
		if (parse_constraint(placement->constraints.items[i], &c, NULL) < 0 ||
		    !label_value(c.key, "node.labels.", &node->spec.labels))
			continue;
		if (!matches_node(s, &c, node))
			return 0;
		is_demanded |= !c.negated;
	}
	return is_demanded;
}

int constraint_labels_single_out(const struct state *s, const struct placement *placement,
				 const struct node *node)
{
	int is_single = has_demanded_labels(s, placement, node);

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && is_single; e = map_next(e))
		is_single = slice_is(e->key, node->meta.id) ||
			    !has_demanded_labels(s, placement, state_entry(e));
	return is_single;
}

int platforms_match(const struct placement *placement, const struct node *node)
{
	const struct platform *have = &node->description.platform;

	if (!placement || placement->platforms.count == 0)
		return 1;
	for (uint32_t i = 0; i < placement->platforms.count; i++) {
		const struct platform *p = LIST_AT(&placement->platforms, struct platform, i);
		const char *os = text_or_empty(p->os), *arch = arch_name(p->architecture);

		if ((!*os || slice_is_nocase(slice_of(os), text_or_empty(have->os))) &&
		    (!*arch || slice_is_nocase(slice_of(arch), arch_name(have->architecture))))
			return 1;
	}
	return 0;
}
