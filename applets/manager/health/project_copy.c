/* Implements project_copy.h. The sizes are those that the nodes have last measured (volumes.h). */
#include "applets/manager/health/project_copy.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/health/private.h"
#include "applets/manager/project_placement/move_check.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/lib/model/settings.h"

/* A volume becomes a part only with its first task, so the services' mounts count. */
static int has_data_to_copy(struct pass *view, const struct project_data *data)
{
	for (uint32_t i = 0; i < data->service_count; i++) {
		const struct service *s = data->services[i];
		const struct list all = mounted_by_slot(view->arena, s, 1);

		if (project_data_is_placed(view, s) && !labels_get(&s->spec.labels, COPY_LABEL))
			continue;
		for (uint32_t n = 0; n < all.count; n++) {
			const struct mounted *m = LIST_AT(&all, struct mounted, n);

			if (!persistent_is_tie(m->name) &&
			    mounted_is_pinned(view->state, &s->spec, m) &&
			    !project_data_is_spared(data, project_data_part(data, m->name)))
				return 1;
		}
	}
	return 0;
}

static void write_peer(struct call *c, struct json_writer *w, const struct node *peer)
{
	const struct load_history *load = monitor_load_of(c->api->monitor, peer);

	json_put_str(w, "Peer", monitor_node_name(peer));
	if (load && load->last.disk_bytes)
		json_put_u64(w, "PeerFreeBytes", load->last.disk_bytes - load->last.disk_used);
}

static void write_part(struct call *c, struct json_writer *w, const struct volume *v)
{
	const struct state *s = c->turn->state;
	const struct node *peer = v->copy ? state_node(s, v->copy->peer) : NULL;
	const int64_t bytes = sizes_find(&c->api->sizes, volume_home(v)->node_id, v->name);

	json_open_object(w);
	json_put_str(w, "Name", v->name);
	json_put_bool(w, "InUse", pinned_is_in_use(s, v) && !holder_is_lost(s, volume_home(v)));
	json_put_bool(w, "Whole", v->copy && v->copy->copied_at);
	if (bytes >= 0)
		json_put_i64(w, "Bytes", bytes);
	if (peer)
		write_peer(c, w, peer);
	if (v->copy && v->copy->err)
		json_put_str(w, "Err", v->copy->err);
	json_close_object(w);
}

enum api_outcome project_copy_read(struct call *c)
{
	struct pass *view = placement_view(c);
	const struct project_data *data = project_data_find(view, c->ref);
	const struct list gaps = move_check_list_gaps(view, data);
	struct body b;

	if (!data || !data->is_copied)
		return fail(c, 404, "project %.80s has no copy as a whole", c->ref);
	body_begin(&b);
	json_open_object(&b.w);
	json_put_bool(&b.w, "HasData", has_data_to_copy(view, data));
	json_put_array(&b.w, "Parts");
	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct project_part *part = &data->parts[i];

		if (!persistent_is_tie(part->volume->name) && !project_data_is_spared(data, part) &&
		    (part->volume->copy || project_data_is_in_set(data, part)))
			write_part(c, &b.w, part->volume);
	}
	json_close_array(&b.w);
	json_put_array(&b.w, "Gaps");
	for (uint32_t i = 0; i < gaps.count; i++) {
		const struct failover_gap *gap = LIST_AT(&gaps, struct failover_gap, i);

		json_open_object(&b.w);
		json_put_str(&b.w, "Text", gap->text);
		json_put_bool(&b.w, "Unintended", gap->is_unintended);
		json_close_object(&b.w);
	}
	json_close_array(&b.w);
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}
