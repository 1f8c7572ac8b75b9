/* Finds the object that a request names, if its author may reach it. Implements the lookup part of
 * private.h. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/api/private.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/scope.h"

/* Adds to msg the ids and states of the nodes with that hostname: several nodes have it after a
 * host was installed again. */
static void list_nodes(const struct state *s, const char *hostname, struct errmsg *msg)
{
	const char *before = ": use one of the ids ";

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		size_t at = strlen(msg->text);

		if (!n->description.hostname || strcmp(n->description.hostname, hostname) != 0)
			continue;
		snprintf(msg->text + at, sizeof(msg->text) - at, "%s%s (%s)", before, n->meta.id,
			 node_state_names[n->status.state]);
		before = ", ";
	}
}

const char *find_whole_name(const struct call *c, enum object_kind kind, const char *ref)
{
	if (c->author.via == AUTHOR_TOKEN)
		return NULL;
	for (struct map_entry *e = state_first(c->turn->state, kind); e; e = map_next(e)) {
		const char *stack = scope_stack_of(c->turn->state, kind, state_entry(e));
		const struct slice name = slice_of(scope_name_of(kind, state_entry(e)));

		if (stack && slice_has_prefix(name, stack) && name.data[strlen(stack)] == '_' &&
		    slice_is(slice_skip(name, strlen(stack) + 1), ref) &&
		    scope_allows(&c->author.stacks, stack))
			return name.data;
	}
	return NULL;
}

const void *resolve(struct call *c, enum object_kind kind, const char *ref, int *status,
		    struct errmsg *msg)
{
	const char *noun = object_kind_names[kind];
	const void *object = NULL;
	size_t matches = 0;
	int err = state_lookup(c->turn->state, kind, ref, &object, &matches);

	if (err == ERR_AMBIGUOUS) {
		*status = 400;
		errmsg_set(msg, err, "%s %s is ambiguous (%zu matches found%s)", noun, ref,
			   matches, kind == OBJECT_NETWORK ? " based on ID prefix" : "");
		if (kind == OBJECT_NODE)
			list_nodes(c->turn->state, ref, msg);
		return NULL;
	}
	if (err < 0 || is_going(kind, object)) {
		const char *meant = kind == OBJECT_SERVICE ? find_whole_name(c, kind, ref) : NULL;

		*status = 404;
		errmsg_set(msg, err, "%s %s not found", noun, ref);
		if (meant)
			errmsg_set(msg, err, "service %s not found (did you mean %s?)", ref, meant);
		return NULL;
	}
	return object;
}

const void *find_object(struct call *c, enum object_kind kind)
{
	struct errmsg msg = { "" };
	int status;
	const void *object = resolve(c, kind, c->ref, &status, &msg);

	if (!object) {
		c->deed.object = c->ref;
		fail_text(c, status, "", &msg);
		return NULL;
	}
	audit_about(c, kind, object);
	return scope_check(c, scope_stack_of(c->turn->state, kind, object)) < 0 ? NULL : object;
}
