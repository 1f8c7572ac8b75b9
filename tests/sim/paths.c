/* Implements paths.h. */
#include "paths.h"
#include <string.h>
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/settings.h"
#include "scenario.h"
#include "sim.h"

static struct netmap parse_record(struct arena *a, const char *text)
{
	struct netmap map = { .id = "" };

	(void)netmap_parse(a, slice_of(text), &map, NULL); /* check.c refuses a wrong one */
	return map;
}

static void report_path(const struct host *host, const struct netmap *nodes, bool is_tunnel,
			struct buf *out)
{
	const char *path = is_tunnel ? PATH_TUNNEL : PATH_PLAIN;

	buf_printf(out, "checked %s\n", path);
	for (uint32_t i = 0; host->has_closed_path[is_tunnel] && i < nodes->node_count; i++) {
		if (strcmp(nodes->nodes[i].id, host->node_id) != 0)
			buf_printf(out, "%s %s\t%s\n", is_tunnel ? "handshake" : "udp",
				   nodes->nodes[i].id, path);
	}
}

void paths_check(struct host *host, const struct effect_check *x)
{
	struct event done = { .kind = EVENT_CHECKED, .checked = { .id = x->id } };
	struct buf lines;
	struct arena a;

	arena_init(&a);
	buf_init(&lines, 4096);
	const struct netmap nodes = parse_record(&a, map_get(&host->netmap, SLICE("")));

	if (!nodes.encrypts || nodes.checks_both_paths)
		report_path(host, &nodes, false, &lines);
	if (nodes.encrypts || nodes.checks_both_paths)
		report_path(host, &nodes, true, &lines);
	done.checked.lines = buf_slice(&lines);
	host_deliver(host, 0, WORKER, &done);
	buf_done(&lines);
	arena_done(&a);
}

bool paths_are_as_chosen(const struct host *host, const struct netmap *record, char why[256])
{
	const struct cluster *cluster = state_cluster(&host->sim->checks.shadow);

	if (!slice_is(slice_of(labels_get(&cluster->spec.labels, ENCRYPTION_LABEL)), "true"))
		return true;
	for (uint32_t i = 0; i < record->network_count; i++) {
		check_explain(why, "%s sends the network %s in clear text", host->name,
			      record->networks[i].name);
		if (!record->networks[i].encrypted)
			return false;
	}
	return true;
}

void paths_close(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		host->has_closed_path[strcmp(args[1], PATH_TUNNEL) == 0] = true;
}

void paths_open(struct scenario *s, char *const *args)
{
	struct host *host = scenario_host(s, args[0]);

	if (host)
		memset(host->has_closed_path, 0, sizeof(host->has_closed_path));
}

static void show_paths_of(struct host *host, struct arena *a)
{
	struct map shown;

	map_init(&shown);
	for (struct map_entry *e = map_first(&host->netmap); e; e = map_next(e)) {
		const struct netmap record = parse_record(a, e->value);

		if (record.checks_both_paths)
			scenario_event(host->sim, "%s checks both paths", host->name);
		for (uint32_t i = 0; i < record.network_count; i++) {
			const struct netmap_network *n = &record.networks[i];

			if (map_set(&shown, slice_of(n->name), host))
				continue;
			scenario_event(host->sim, "%s sends %s %s, with the MTU of %s", host->name,
				       n->name, n->encrypted ? "encrypted" : "in clear text",
				       n->is_made_for_tunnel ? "the tunnel" : "plain VXLAN");
		}
	}
	map_done(&shown);
}

void paths_show(struct scenario *s, char *const *args)
{
	(void)args;
	for (struct host *host = s->sim->hosts; host < s->sim->hosts + HOSTS; host++) {
		if (host->up)
			show_paths_of(host, &s->arena);
	}
}
