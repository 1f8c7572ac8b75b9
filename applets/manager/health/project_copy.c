/* Implements project_copy.h. The sizes are those that the nodes have last measured (volumes.h). */
#include "applets/manager/health/project_copy.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/move_answer.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/health/private.h"
#include "applets/manager/project_placement/move_check.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/lib/model/settings.h"

/* Returns true if the project has data that should be copied to another host. Reads the services'
 * mounts, because a volume joins the project's data only with its first task. */
static bool has_data_to_copy(struct pass *pass, const struct project_data *data)
{
	for (uint32_t i = 0; i < data->service_count; i++) {
		const struct service *s = data->services[i];
		const struct list all = mounted_by_slot(pass->arena, s, 1);

		if (project_data_is_placed(pass, s) && !labels_get(&s->spec.labels, COPY_LABEL))
			continue;
		for (uint32_t n = 0; n < all.count; n++) {
			const struct mounted *m = LIST_AT(&all, struct mounted, n);

			if (!persistent_is_tie(m->name) &&
			    mounted_is_pinned(pass->state, &s->spec, m) &&
			    !project_data_is_spared(data, project_data_part(data, m->name)))
				return true;
		}
	}
	return false;
}

static void add_peer(struct call *c, const struct node *peer, struct copied_part *out)
{
	const struct load_history *load = monitor_load_of(c->api->monitor, peer);

	out->peer = monitor_node_name(peer);
	if (load && load->last.disk_bytes)
		out->peer_free_bytes =
			answer_number(c->turn->arena, load->last.disk_bytes - load->last.disk_used);
}

static struct copied_part describe_part(struct call *c, const struct volume *v)
{
	const struct state *s = c->turn->state;
	const struct node *peer = v->copy ? state_node(s, v->copy->peer) : NULL;
	const int64_t bytes = sizes_find(&c->api->sizes, volume_home(v)->node_id, v->name);
	struct copied_part out = {
		.name = v->name,
		.is_in_use = pinned_is_in_use(s, v) && !holder_is_lost(s, volume_home(v)),
		.is_whole = v->copy && v->copy->copied_at,
		.bytes = bytes < 0 ? nullptr : answer_number(c->turn->arena, (uint64_t)bytes),
		.err = v->copy ? v->copy->err : nullptr,
	};

	if (peer)
		add_peer(c, peer, &out);
	return out;
}

static struct list list_parts(struct call *c, const struct project_data *data)
{
	struct copied_part *all = arena_array(c->turn->arena, data->part_count + 1, sizeof(*all));
	uint32_t count = 0;

	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct project_part *part = &data->parts[i];

		if (!persistent_is_tie(part->volume->name) && !project_data_is_spared(data, part) &&
		    (part->volume->copy || project_data_is_in_set(data, part)))
			all[count++] = describe_part(c, part->volume);
	}
	return (struct list){ all, count };
}

static void add_copy_gap(struct arena *a, struct list *all, const char *text, bool is_unintended)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(struct copy_gap));
	*LIST_AT(all, struct copy_gap, all->count++) = (struct copy_gap){ text, is_unintended };
}

/* Adds a message for each reason that would prevent a failover to the project's copies. */
static void add_forecasts(struct call *c, const struct project_data *data, struct list *all)
{
	const struct failover_site site = placement_site(c->turn, placement_view(c));
	struct arena *a = c->turn->arena;
	struct strings judged = {}, texts = {}, staying = {};

	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct volume *v = data->parts[i].volume;

		if (!v->set.count || strings_have(&judged, v->set.items[0]))
			continue;
		judged = strings_with(a, &judged, v->set.items[0]);
		const struct failover_forecast f = failover_forecast_find(&site, v, nullptr);

		if (failover_forecast_is_blocked(&f))
			texts = strings_with(a, &texts,
					     arena_printf(a, "project %s %s", data->names.items[0],
							  failover_forecast_explain(&site, &f)));
		for (uint32_t n = 0; n < f.staying.count; n++) {
			if (!strings_have(&staying, f.staying.items[n]))
				staying = strings_with(a, &staying, f.staying.items[n]);
		}
	}
	for (uint32_t i = 0; i < staying.count; i++)
		add_copy_gap(a, all,
			     arena_printf(a, "project %s fails over only in part: %s",
					  data->names.items[0], staying.items[i]),
			     false);
	for (uint32_t i = 0; i < texts.count; i++)
		add_copy_gap(a, all, texts.items[i], true);
}

static struct list list_gaps(struct call *c, const struct project_data *data)
{
	const struct list gaps = move_check_list_gaps(placement_view(c), data);
	struct list all = {};

	add_forecasts(c, data, &all);
	for (uint32_t i = 0; i < gaps.count; i++) {
		const struct failover_gap *gap = LIST_AT(&gaps, struct failover_gap, i);

		add_copy_gap(c->turn->arena, &all, gap->text, gap->is_unintended);
	}
	return all;
}

enum api_outcome project_copy_read(struct call *c)
{
	struct pass *pass = placement_view(c);
	const struct project_data *data = project_data_find(pass, c->ref);
	struct body b;

	if (!data || !data->is_copied)
		return fail(c, 404, "project %.80s is not copied as a whole", c->ref);
	const struct copy_answer answer = { has_data_to_copy(pass, data), list_parts(c, data),
					    list_gaps(c, data) };

	body_begin(&b);
	model_encode(&b.w, &move_answer_copy_table, MODEL_API, &answer);
	return body_send(c, 200, &b);
}
