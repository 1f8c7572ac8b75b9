/* Checks a service's wish for copies, and the nodes' reports of their jobs.
 * Implements the copies part of volume_control.h. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/mounts/data_writers.h"
#include "applets/manager/mounts/whole_copy.h"
#include "applets/manager/volumes/private.h"
#include "applets/lib/model/affinity_label.h"

/* Each word of the label must omit something: else the copies would have what the user left out. */
static int check_exclusions(struct arena *a, const struct service_spec *spec, struct errmsg *msg)
{
	const struct service service = { .spec = *spec };
	struct slice rest = slice_of(settings_of_service(spec).copy_exclude);

	if (rest.len && !affinity_label_is_set(spec))
		return errmsg_set(msg, ERR_INVALID, "label " COPY_EXCLUDE_LABEL " needs a project: "
				  "deploy with 'compose up', or remove the label");
	while (rest.len) {
		const char *word = arena_str(a, slice_trim(slice_cut(&rest, ',')));
		const struct list all = mounted_by_slot(a, &service, 1);
		int is_known = !*word;

		for (uint32_t i = 0; i < all.count && !is_known; i++) {
			const struct mounted *m = LIST_AT(&all, struct mounted, i);

			is_known = data_writers_is_listed(a, &service, word, m->name,
							  m->mount->source);
		}
		if (!is_known)
			return errmsg_set(msg, ERR_INVALID, "label " COPY_EXCLUDE_LABEL ": "
					  "\"%.100s\" is not a volume or writable folder of the "
					  "service: give its path in the container", word);
	}
	return 0;
}

int copies_check(struct arena *a, const struct service_spec *spec, struct errmsg *msg)
{
	const struct replicated_mode *mode = spec->mode.replicated;
	const struct settings set = settings_of_service(spec);
	int is_single = !mode || !mode->replicas || *mode->replicas <= 1;
	uint32_t count = 0;
	struct list all;

	if (check_exclusions(a, spec, msg) < 0)
		return ERR_INVALID;
	if (!set.copy_every_ns)
		return 0;
	all = mounted_by_slot(a, &(struct service){ .spec = *spec }, 1);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);
		const struct volume_options *o = m->mount->volume_options;

		if (persistent_is_tie(m->name) ||
		    (!m->is_of_slot && !is_single && !persistent_stays_together(spec, m->name)))
			continue;
		if (data_writers_is_listed(a, &(struct service){ .spec = *spec }, set.copy_exclude,
					   m->name, m->mount->source))
			continue;
		count++;
		if (!strstr(m->mount->source, ".Node.") &&
		    !(o && o->driver && labels_get(&o->driver->options, "device")))
			continue;
		if (m->is_of_slot || mounted_data(&spec->task_template) != DATA_OF_SLOT)
			return errmsg_set(msg, ERR_INVALID, "volume %.100s cannot be copied, as "
					  "%s: use an ordinary named volume, or no copies",
					  m->mount->source, strstr(m->mount->source, ".Node.") ?
					  "its name depends on the node" :
					  "its option \"device\" puts the data elsewhere");
	}
	if (affinity_label_is_set(spec))	/* the label counts for its project */
		return 0;
	if (spec->mode.global || spec->mode.replicated_job || spec->mode.global_job || !count)
		return errmsg_set(msg, ERR_INVALID, "copies need a replicated service with a "
				  "named local volume and one replica, or with a volume for each "
				  "slot (volume-slot; in a stack, slot: true)");
	return 0;
}

/* Returns the volume that a report is about: of a group, the first. */
static const struct volume *volume_of_ticket(const struct state *s, const char *ticket)
{
	const struct task *t = state_task(s, ticket);
	const struct volume *v = NULL;
	struct list all;
	struct arena a;
	char id[ID_LEN + 1];

	snprintf(id, sizeof(id), "%.*s", ID_LEN, ticket);
	if (!t)
		return state_find(s, OBJECT_VOLUME, id);
	arena_init(&a);
	all = pinned_volumes(&a, s, t);
	for (uint32_t i = 0; i < all.count && !(v && v->folder); i++) {
		v = state_find(s, OBJECT_VOLUME, LIST_AT(&all, struct mounted, i)->id);
		if (!volume_home(v) || !slice_is(slice_of(t->node_id), volume_home(v)->node_id))
			v = NULL; /* the task runs beside that home */
	}
	arena_done(&a);
	return v && v->set.count ? state_volume(s, v->set.items[0]) : NULL;
}

/* Returns 1 for the present generation, and for that of a first copy that is still on its way. */
static int is_open_generation(const struct volume *v, uint64_t generation)
{
	return generation == v->generation ||
	       (generation && v->copy && !v->copy->copied_at && generation == v->copy->generation);
}

/* The fence: only the word of a node that takes part counts, and only about an open
 * generation. Returns the id under which the report is kept, or NULL. */
static const char *accept_report(struct volume_control *c, const struct state *s,
				 const char *node_id, const struct session_copied *in)
{
	const struct volume *v = volume_of_ticket(s, in->task_id);

	if (!v || !is_open_generation(v, in->generation) ||
	    !(volume_holder(v, node_id) || (v->move && slice_is(slice_of(v->move->to), node_id)) ||
	      (v->copy && slice_is(slice_of(v->copy->peer), node_id))))
		return NULL;
	map_set(&c->due, slice_of(v->meta.id), NULL);
	return v->meta.id;
}

void copies_report(struct volume_control *c, const struct state *s, const char *node_id,
		   const struct session_copied *in, int64_t wall_ns)
{
	const char *id = in->task_id && in->age_ms <= INT32_MAX ? accept_report(c, s, node_id, in) :
								  NULL;

	if (!id)
		return;
	struct job_report r = { .generation = in->generation,
			    .step = in->step < LINEAGE_NUMBER_MAX ? in->step : 0,
			    .copied_at = wall_ns - (int64_t)in->age_ms * MS_NS,
			    .is_final = in->is_final,
			    .is_draft = in->is_draft,
			    .causes = in->causes };

	snprintf(r.ticket, sizeof(r.ticket), "%s", in->task_id);
	snprintf(r.err, sizeof(r.err), "%s", in->err ? in->err : "");
	if (in->obstacle)
		snprintf(r.obstacle, sizeof(r.obstacle), "%s", in->obstacle);
	job_reports_add(&c->reports, id, node_id, &r, in->is_full, wall_ns);
}

bool copies_confirmed(struct volume_control *c, const struct volume *v)
{
	const bool is_awaited = v->copy && (v->copy->lost_at || v->copy_wanted_at);

	if (is_awaited)
		map_set(&c->due, slice_of(v->meta.id), NULL);
	return is_awaited;
}

/* Returns 1 if the peer's copy is newer than the state knows. A node that has been the peer before
 * still has its copy of that time. */
static int is_unreported(const struct volume *v, const struct session_stored *copy)
{
	if (copy->generation != v->generation) /* a former home has what it has sent */
		return 0;
	if (v->copy->copied_at)
		return copy->generation > v->copy->generation ||
		       (copy->generation == v->copy->generation && copy->step > v->copy->step);
	return strings_equal(&v->set, &copy->volumes) &&
	       !(v->former && copy->generation == v->former->copy.generation &&
		 copy->step < v->former->copy.step);
}

/* Returns 1 if a gap in the swarm's time makes the known copy seem younger than its peer says. A
 * home that was lost before the gap has written nothing in it. */
static int is_misdated(const struct volume_control *c, const struct volume_copy *known,
		       const struct session_stored *copy, int64_t wall_ns)
{
	return known->copied_at && known->copied_at <= c->gap_ns &&
	       (!known->lost_at || known->lost_at >= c->gap_ns) &&
	       copy->generation == known->generation && copy->step == known->step &&
	       copy->age_ms > (uint64_t)((wall_ns - known->copied_at) / MS_NS);
}

void copies_note_listed(struct volume_control *c, const struct state *s, struct arena *a,
			const char *node_id, const struct session_holdings *in, int64_t wall_ns)
{
	for (uint32_t i = 0; i < in->copies.count; i++) {
		const struct session_stored *copy = LIST_AT(&in->copies, struct session_stored, i);
		const struct volume *v =
			copy->volumes.count ? state_volume(s, copy->volumes.items[0]) : NULL;

		/* A confirmation says more than the time of the copy's last change. */
		if (v && v->copy && !is_unreported(v, copy) &&
		    whole_copy_confirmed(a, s, v) != v->copy)
			continue;
		if (!v || !v->copy || v->era != c->era ||
		    !slice_is(slice_of(v->copy->peer), node_id) ||
		    !slice_equal(slice_of(v->folder), slice_of(copy->folder)) ||
		    !(is_unreported(v, copy) || is_misdated(c, v->copy, copy, wall_ns)) ||
		    job_reports_find(&c->reports, v, node_id))
			continue;
		copies_report(c, s, node_id,
			      &(struct session_copied){ .task_id = job_reports_ticket(a, v),
							.generation = copy->generation,
							.age_ms = copy->age_ms,
							.step = copy->step },
			      wall_ns);
	}
}
