/* Fuzzes Traefik's rules and labels. The input is used as a rule, as a configuration file of
 * Traefik, and as one label on each line. A leading '+' makes a container label, and a leading '.'
 * one of swarmbox's own labels. Every resulting route must be valid. */
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/route.h"
#include "applets/lib/routes/traefik/file.h"
#include "applets/lib/routes/traefik/rule.h"
#include "fuzz.h"

enum { LABELS_MAX = 100 };

static void fuzz_traefik_rule(struct arena *a, const char *text)
{
	struct traefik_rule rule;
	struct errmsg msg = { "" };

	if (traefik_rule_parse(a, text, (int)(strlen(text) % 2), &rule, &msg) < 0) {
		fuzz_require(msg.text[0]);
		return;
	}
	fuzz_require(rule.count > 0 && rule.count <= TRAEFIK_RULE_ROUTES_MAX);
	fuzz_require(traefik_rule_may_overlap(&rule, &rule));
	for (uint32_t i = 0; i < rule.count; i++) /* the path goes into a route's text unchecked */
		fuzz_require(!strpbrk(rule.items[i].path, " \r\n"));
}

static void fuzz_traefik_service(struct arena *a, const struct service *s,
				 struct traefik_shared shared)
{
	struct labelled routes;

	traefik_labels_share(a, &s->spec, &shared);
	traefik_labels_follow_chains(a, &shared);
	labelled_served(a, s, &shared, &routes);
	(void)labelled_find_idle_guard(a, &s->spec, &shared, &routes); /* for the sanitizers */
	fuzz_require(routes.texts.count <= LABELLED_ROUTES_MAX);
	fuzz_require(!routes.texts.count || labelled_needs_ingress(s));
	for (uint32_t i = 0; i < routes.texts.count; i++) {
		struct lb_route *route = NULL;

		fuzz_require(route_parse(routes.texts.items[i], &route, NULL) == 0);
		fuzz_require(route->set.port.given && !route->set.backend.count);
		route_free(route);
	}
}

static void fuzz_traefik_file(struct arena *a, struct slice text)
{
	static struct label labels[] = {
		{ "traefik.enable", "true" },
		{ "traefik.http.routers.r.middlewares", "m@file" },
		{ "traefik.http.routers.r.rule", "Host(`a`)" },
		{ "traefik.http.services.x.loadbalancer.serverstransport", "t@file" },
	};
	struct service s = { .spec = { .name = "s", .labels = { labels, 4 } },
			     .has_traefik_routes = 1 };
	struct traefik_shared shared = { .certificate = "site" };
	const char *unread;

	if (traefik_file_share(a, "f", text, &shared, &unread, &shared.fault) < 0)
		fuzz_require(shared.fault.text[0] && !shared.count);
	fuzz_traefik_service(a, &s, shared);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct container_spec container = { 0 };
	struct service s = { .spec = { .name = "s", .task_template.container_spec = &container },
			     .has_traefik_routes = 1 };
	struct slice rest = { (const char *)data, size };
	struct arena a;

	arena_init(&a);
	fuzz_traefik_rule(&a, arena_str(&a, rest));
	fuzz_traefik_file(&a, rest);
	for (int i = 0; rest.len && i < LABELS_MAX; i++) {
		struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');
		int is_container = slice_has_prefix(key, "+");
		struct labels *to = is_container ? &container.labels : &s.spec.labels;
		char *text = arena_str(&a, value);

		for (char *at = strchr(text, '\v'); at; at = strchr(at, '\v'))
			*at = '\n'; /* values may have line breaks, too */
		key = is_container ? slice_skip(key, 1) : key;
		const char *root = slice_has_prefix(key, ".") ? "swarmbox.http" : "traefik.";

		*to = labels_with(&a, to, arena_printf(&a, "%s%.*s", root, SLICE_ARGS(key)), text);
	}
	fuzz_traefik_service(&a, &s, (struct traefik_shared){ 0 });
	s.has_joined_labels = 1;
	fuzz_traefik_service(&a, &s, (struct traefik_shared){ .certificate = "site" });
	arena_done(&a);
	return 0;
}
