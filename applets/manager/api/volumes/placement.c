/* Implements placement.h. */
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/placement/node_query.h"

struct pass *placement_view(struct call *c)
{
	if (!c->placement) {
		c->placement = arena_new(c->turn->arena, sizeof(*c->placement));
		*c->placement = (struct pass){ c->turn->state, .arena = c->turn->arena,
					       .wall_ns = c->turn->wall_ns };
	}
	return c->placement;
}

struct failover_site placement_site(const struct api_context *context, struct pass *pass)
{
	struct failover_site site = {
		.pass = pass,
		.images = context->dispatch ? context->dispatch->transfers.pushed : NULL,
	};

	for (uint32_t i = 0; i < context->manager_count; i++) {
		const struct api_manager *m = &context->managers[i];

		site.voter_count += m->votes != 0;
		if (m->votes && m->reachable)
			site.reachable_voters =
				strings_with(pass->arena, &site.reachable_voters, m->node_id);
	}
	return site;
}

struct slice placement_member(struct call *c, const struct service *s)
{
	struct affinity_report r;
	struct body b;

	if (!affinity_report(placement_view(c), s, &r))
		return (struct slice){ NULL, 0 };
	int is_notice = 0;
	const char *split = affinity_report_split(placement_view(c), s, &is_notice);
	const struct label texts[] = {
		{ "HomeID", r.home_id },
		{ "Home", r.home_id ? node_query_name(c->turn->state, r.home_id) : NULL },
		{ "HomeReason", r.home_reason },
		{ "FirstReason", r.first_reason },
		{ "RunsOn", r.runs_on ? node_query_name(c->turn->state, r.runs_on) : NULL },
		{ "Hold", r.hold },
		{ "WayOut", r.way_out },
		{ "HostNeed", r.host_need },
		{ "NeededNodeID", r.needed_id },
		{ "LeftBehind", r.left_behind },
		{ "Apart", affinity_report_apart(placement_view(c), s) },
		{ "Split", is_notice ? NULL : split },
	};

	body_begin(&b);
	json_open_object(&b.w);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		if (texts[i].value)
			json_put_str(&b.w, texts[i].key, texts[i].value);
	}
	json_put_bool(&b.w, "IsSingle", r.is_single);
	json_put_bool(&b.w, "HasNeighbours", r.has_neighbours);
	json_put_bool(&b.w, "Away", r.is_away);
	json_close_object(&b.w);
	const char *member = arena_printf(c->turn->arena, "\"SwarmboxPlacement\":%.*s",
					  SLICE_ARGS(buf_slice(&b.text)));

	buf_done(&b.text);
	return slice_of(member);
}
