/* Implements identity_rules.h. */
#include "applets/manager/health/identity_rules.h"
#include "applets/manager/dispatch/assignments.h"
#include "base/ascii.h"

static int family_of_manager(const char *text)
{
	struct ip address = IP_ANY_V4;

	(void)ip_parse_port(slice_of(text), &address, &(uint16_t){ 0 }); /* by default, IPv4 */
	return (int)ip_family(address);
}

/* Returns true if `contacts`, the managers' addresses that a node has stored, may include a current
 * manager. An address of the other IP family may be a manager's second address. */
static bool may_know_a_manager(const struct api_context *context, const struct strings *contacts)
{
	for (uint32_t i = 0; i < context->manager_count && contacts->count; i++) {
		const char *address = context->managers[i].addr;

		if (strings_have(contacts, address) ||
		    family_of_manager(address) != family_of_manager(contacts->items[0]))
			return true;
	}
	return !contacts->count;
}

static const char *word_node_message(struct arena *a, const struct node *n)
{
	const char *message = n->status.message ? n->status.message : "";

	return arena_printf(a, "%s%.300s. %s", *message ? ": " : "", message, HEALTH_CHECK_HOST);
}

const char *identity_rules_absence(const struct api_context *context, const struct node *n)
{
	const struct node_description *d = &n->description;
	const bool is_member = api_manager_find(context, n->meta.id) != NULL;
	char ended[TIME_TEXT_MAX];
	const char *cause;

	if (!context->dispatch || assignments_session(context->dispatch, n->meta.id).id)
		return word_node_message(context->arena, n);
	if (d->cert_ends_s > 0 && d->cert_ends_s < context->clock_ns / SECOND_NS) {
		time_format(d->cert_ends_s * SECOND_NS, ended);
		cause = arena_printf(context->arena, "its certificate expired at %s", ended);
	} else if (!is_member && !may_know_a_manager(context, &d->contacts)) {
		cause = "it knows only former addresses of managers";
	} else {
		return word_node_message(context->arena, n);
	}
	return arena_printf(context->arena,
			    ": %s. On that host, run the command that 'swarmbox swarm join-token "
			    "%s' prints. The node keeps its containers and volumes",
			    cause, role_names[n->spec.role]);
}

static struct node_finding word_clone(struct arena *a, const struct node *n,
				      const struct duplicate_session *duplicate)
{
	const char *address = ip_format(duplicate->address, arena_new(a, IP_TEXT_MAX));
	const char *text = arena_printf(
		a,
		"host %s at %s is a clone of node %s at %s, and is refused. On the clone, run "
		"'swarmbox leave', then 'swarmbox join'. If the clone replaces a lost original, "
		"run only 'swarmbox join'",
		duplicate->hostname, address, monitor_node_name(n),
		n->status.addr ? n->status.addr : "another address");

	return (struct node_finding){ SEVERITY_WARNING,
				      health_rules_name(RULE_CLONE, SEVERITY_WARNING), address,
				      n->meta.id, .text = text };
}

static struct node_finding word_namesake(struct arena *a, const struct node *old)
{
	const char *text = arena_printf(a,
					"constraints on the name %s refer to an older node, which "
					"is down. If its host has joined again, run 'swarmbox node "
					"rm %s'",
					monitor_node_name(old), old->meta.id);

	return (struct node_finding){ SEVERITY_NOTICE,
				      health_rules_name(RULE_NAMESAKE, SEVERITY_NOTICE), "",
				      old->meta.id, .text = text };
}

static struct slice folded_node_name(struct arena *a, const struct node *n)
{
	char *name = arena_str(a, slice_of(monitor_node_name(n)));

	for (char *c = name; *c; c++)
		*c = ascii_lower(*c);
	return slice_of(name);
}

/* Finds the nodes that are down while a ready node has the same name. A search by name reads all
 * nodes, so it is done only for these names. */
static void judge_namesakes(const struct api_context *api_context,
			    void (*found)(void *context, const struct node_finding *f),
			    void *context)
{
	const struct state *s = api_context->state;
	struct map down;

	map_init(&down);
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e))
		if (((const struct node *)state_entry(e))->status.state == NODE_DOWN)
			map_set(&down, folded_node_name(api_context->arena, state_entry(e)), e);
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && down.count; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->status.state != NODE_READY ||
		    !map_get(&down, folded_node_name(api_context->arena, n)))
			continue;
		const struct node *old = state_node_named(s, monitor_node_name(n));

		if (!old || old->status.state != NODE_DOWN)
			continue;
		const struct node_finding finding = word_namesake(api_context->arena, old);

		found(context, &finding);
	}
	map_done(&down);
}

void identity_rules_judge(const struct api_context *api_context,
			  void (*found)(void *context, const struct node_finding *f), void *context)
{
	struct map_entry *e =
		api_context->dispatch ? map_first(&api_context->dispatch->rivals.all) : NULL;
	struct node_finding finding;

	for (; e; e = map_next(e)) {
		const struct duplicate_session *duplicate = e->value;
		const struct node *n = state_node(api_context->state, duplicate->node_id);

		if (!n || duplicate->stage != DUPLICATE_CLONE)
			continue;
		finding = word_clone(api_context->arena, n, duplicate);
		found(context, &finding);
	}
	judge_namesakes(api_context, found, context);
}
