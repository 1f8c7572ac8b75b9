/* Implements stack_reading.h. A request's path omits the names with the stack's prefix. This keeps
 * it short, and usually the same for a stack and for a part of it, which matters because a
 * prefetched answer is used only for an identical path. */
#include "applets/stack/deploy/stack_reading.h"
#include <string.h>
#include "applets/lib/cli/prefetch.h"
#include "http/url.h"

/* filters={"scope":["swarm"]}: the engine's own networks do not matter. */
#define SWARM_SCOPE "filters=%7B%22scope%22%3A%5B%22swarm%22%5D%7D"

/* A comma-separated list of names, for one query parameter. */
struct name_list {
	const char *prefix; /* names with this prefix are omitted; or NULL */
	struct buf text;
};

struct reading_paths {
	const char *services, *networks, *payloads[PAYLOAD_KINDS];
};

static struct name_list begin_name_list(const char *prefix)
{
	struct name_list l = { .prefix = prefix };

	buf_init(&l.text, CLI_TEXT_MAX);
	return l;
}

static void add_listed_name(struct name_list *l, const char *name)
{
	if (l->prefix && slice_has_prefix(slice_of(name), l->prefix))
		return;
	if (l->text.len)
		buf_add_char(&l->text, ',');
	http_url_encode(&l->text, slice_of(name));
}

static void add_listed_names(struct name_list *l, const struct strings *names)
{
	for (uint32_t i = 0; i < names->count; i++)
		add_listed_name(l, names->items[i]);
}

/* Returns "&PARAMETER=NAME,NAME" in a, or "". Leaves the list empty. */
static const char *take_name_list(struct arena *a, struct name_list *l, const char *parameter)
{
	const char *text =
		l->text.len ? arena_printf(a, "&%s=%s", parameter, buf_str(&l->text)) : "";

	buf_done(&l->text);
	*l = begin_name_list(l->prefix);
	return text;
}

static struct name_list begin_foreign_names(struct arena *a, const struct stack_reading *r)
{
	return begin_name_list(arena_printf(a, "%s_", r->name));
}

static void add_declared_networks(struct name_list *l, const struct stack *wanted)
{
	OBJECTS_EACH(network_spec, n, &wanted->networks)
		add_listed_name(l, n->name);
	add_listed_names(l, &wanted->joined);
}

/* Returns the path that lists the related services. It omits the other users of an external
 * network, which do not matter, and may be many. */
static const char *path_of_near_services(struct arena *a, const struct stack_reading *r)
{
	struct name_list foreign = begin_foreign_names(a, r), keys = begin_name_list(NULL);

	OBJECTS_EACH(service_spec, s, &r->wanted->services)
		add_listed_name(&foreign, s->name);
	const char *names = take_name_list(a, &foreign, "names");

	add_declared_networks(&foreign, r->wanted);
	add_listed_names(&keys, &r->keys);
	return arena_printf(a, "%s%s%s%s", cli_path(a, "/services?near=%s", r->name), names,
			    take_name_list(a, &foreign, "networks"),
			    take_name_list(a, &keys, "keys"));
}

const char *stack_reading_of_networks(struct arena *a, const struct stack_reading *r)
{
	struct name_list foreign = begin_foreign_names(a, r);

	add_declared_networks(&foreign, r->wanted);
	add_listed_names(&foreign, &r->wanted->externals);
	return arena_printf(a, "%s%s", cli_path(a, "near=%s", r->name),
			    take_name_list(a, &foreign, "names"));
}

const char *stack_reading_of_volumes(struct arena *a, const char *stack,
				     const struct strings *names)
{
	struct name_list foreign = begin_name_list(arena_printf(a, "%s_", stack));

	add_listed_names(&foreign, names);
	const char *more = take_name_list(a, &foreign, "names");

	if (strstr(more, "%7B")) /* a template may stand for any name, so list all volumes */
		return "/swarm/volumes";
	return arena_printf(a, "%s%s", cli_path(a, "/swarm/volumes?near=%s", stack), more);
}

static const char *query_of_payloads(struct arena *a, const struct stack_reading *r,
				     enum payload_kind kind)
{
	struct name_list foreign = begin_foreign_names(a, r);

	OBJECTS_EACH(stack_payload, p, &r->wanted->payloads[kind])
		add_listed_name(&foreign, p->spec.name);
	return arena_printf(a, "%s%s", cli_path(a, "near=%s", r->name),
			    take_name_list(a, &foreign, "names"));
}

static struct reading_paths build_reading_paths(struct arena *a, const struct stack_reading *r)
{
	struct reading_paths paths = { .services = path_of_near_services(a, r) };
	const char *configs = query_of_payloads(a, r, PAYLOAD_CONFIG);

	if (r->is_for_changes) {
		paths.networks = "/networks?" SWARM_SCOPE;
		paths.payloads[PAYLOAD_SECRET] = "/secrets";
		paths.payloads[PAYLOAD_CONFIG] = arena_printf(a, "/configs?%s", configs);
		return paths;
	}
	paths.networks =
		arena_printf(a, "/networks?%s&%s", SWARM_SCOPE, stack_reading_of_networks(a, r));
	paths.payloads[PAYLOAD_SECRET] =
		arena_printf(a, "/secrets?%s", query_of_payloads(a, r, PAYLOAD_SECRET));
	paths.payloads[PAYLOAD_CONFIG] = arena_printf(a, "/configs?%s&omit-data=1", configs);
	return paths;
}

static void announce_reading_paths(struct cli *cli, const struct reading_paths *paths)
{
	prefetch_announce(cli, paths->services);
	prefetch_announce(cli, paths->networks);
	prefetch_announce(cli, paths->payloads[PAYLOAD_SECRET]);
	prefetch_announce(cli, paths->payloads[PAYLOAD_CONFIG]);
}

void stack_reading_announce(struct cli *cli, const struct stack_reading *r)
{
	const struct reading_paths paths = build_reading_paths(cli->arena, r);

	announce_reading_paths(cli, &paths);
}

int stack_reading_get(struct cli *cli, const struct stack_reading *r, struct plan_state *state,
		      struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const struct reading_paths paths = build_reading_paths(a, r);

	announce_reading_paths(cli, &paths);
	state->replaced = (struct strings){ NULL, 0 };
	int err = objects_list(cli, a, paths.services, &service_table, &state->services, msg);

	if (err == 0)
		err = cli_get(cli, a, paths.networks, &state->networks, msg);
	if (err == 0)
		err = objects_list(cli, a, paths.payloads[PAYLOAD_SECRET], &secret_table,
				   &state->payloads[PAYLOAD_SECRET], msg);
	if (err == 0)
		err = objects_list(cli, a, paths.payloads[PAYLOAD_CONFIG], &config_table,
				   &state->payloads[PAYLOAD_CONFIG], msg);
	return err;
}
