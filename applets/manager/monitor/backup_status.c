/* Implements backup_status.h. */
#include "applets/manager/monitor/backup_status.h"
#include "applets/manager/api/volume_use.h"
#include "applets/manager/offsite/cover.h"
#include "applets/manager/offsite/offsite.h"
#include "applets/manager/offsite/ownership.h"
#include "codec/metrics.h"

#define HOUR_NS (3600 * SECOND_NS) /* a backup may be so late; a failed restore shows so long */

static const char *describe_backup_job(const struct api_context *turn, const struct repository *r,
				       const struct list *all)
{
	static const char *const verbs[] = {
		[RESTIC_INIT] = "opening",   [RESTIC_SAVE] = "saving",	 [RESTIC_LIST] = "listing",
		[RESTIC_FETCH] = "fetching", [RESTIC_PRUNE] = "pruning", [RESTIC_CHECK] = "checking"
	};
	const struct restic_order *order = &r->job->order;
	const struct restic_part *p = order->parts.items;

	return arena_printf(turn->arena, "%s %s%s on %s", verbs[order->verb],
			    order->parts.count ? "" : "repository ",
			    order->parts.count ?
				    cover_title(turn->arena, p, cover_find(all, p->kind, p->name)) :
				    r->name,
			    volume_use_host(turn->state, NULL, r->job->node_id));
}

enum api_outcome backup_status_read(struct call *c)
{
	const struct state *s = c->turn->state;
	const struct offsite_plan off = { 0 }, *plan = records_plan(s) ? records_plan(s) : &off;
	const struct list all = cover_all(c->turn->arena, s);
	char next[TIME_TEXT_MAX];
	struct body b;

	body_begin(&b);
	json_open_object(&b.w);
	json_write_key(&b.w, "Plan");
	model_encode(&b.w, &offsite_plan_table, MODEL_API, plan);
	time_format(records_next_run(&plan->settings, c->turn->clock_ns), next);
	json_put_str(&b.w, "NextRun", plan->is_on ? next : NULL);
	if (ownership_judge(records_find(s, OFFSITE_STATE)) == OWNERSHIP_DRILL)
		json_put_str(&b.w, "Drill", ownership_drill_text);
	json_write_key(&b.w, "Parts");
	json_open_array(&b.w);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct covered *part = LIST_AT(&all, struct covered, i);

		if (part->part.kind != RESTIC_OWN_IMAGE || !cover_standing(s, part).is_needless)
			cover_write(c->turn->arena, &b.w, s, part);
	}
	json_close_array(&b.w);
	json_write_key(&b.w, "Repositories");
	json_open_array(&b.w);
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);
		const struct restic_report *news = offsite_news(c->turn->offsite, r);

		json_printf(&b.w,
			    "{'Name':%s,'Doing':%s,'Progress':%s,'Restoring':%d,"
			    "'RestoreErr':%s,'Err':%s}",
			    r->name, r->job ? describe_backup_job(c->turn, r, &all) : "",
			    news ? news->progress : "", (int)r->wishes.count,
			    r->wishes.count || c->turn->wall_ns < r->restore_at + HOUR_NS ?
				    r->restore_err :
				    "",
			    r->err);
	}
	json_close_array(&b.w);
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}

static void write_listed_repository(struct call *c, struct body *b, const void *object,
				    const struct filters *f)
{
	(void)c;
	(void)f;
	model_encode(&b->w, &repository_table, MODEL_API, object);
}

enum api_outcome backup_status_list(struct call *c)
{
	return listing_of(c, OBJECT_REPOSITORY, &(struct filters){ 0 }, write_listed_repository);
}

/* A backup is old when two times of the schedule have passed. */
static void judge_backup_part(const struct volume_rules *rules, const struct offsite_plan *plan,
			      const struct covered *c)
{
	struct arena *a = rules->turn->arena;
	const struct backup_standing is = cover_standing(rules->turn->state, c);
	const int64_t now = rules->turn->wall_ns, last = is.saved_at ? is.saved_at : plan->run_at;
	const char *title = cover_title(a, &c->part, c), *age = "has no backup yet", *text = NULL,
		   *rule = "backup";
	enum health_severity severity = HEALTH_NOTICE;
	char words[TIME_TEXT_MAX];

	time_format(is.saved_at, words);
	if (is.saved_at)
		age = arena_printf(a, "was last saved at %.19sZ", words);
	if (c->omission > OMITS_UNUSED) {
		rule = "backup-cover";
		text = arena_printf(a, "%s of %s is not in the backups: %s", title,
				    c->service->spec.name, cover_reasons[c->omission]);
	} else if (c->omission || is.is_needless) {
		return;
	} else if (is.err || (last && records_next_run(&plan->settings,
						       records_next_run(&plan->settings, last)) <
					      now - HOUR_NS)) {
		severity = HEALTH_WARNING;
		text = arena_printf(a, "%s %s: %s", title, age,
				    is.err ? is.err : "see 'swarmbox offsite status'");
	} else if (!is.saved_at && !c->part.target && !c->earlier) {
		text = arena_printf(a, "%s %s: the next run saves it", title, age);
	} else if (c->part.kind == RESTIC_DUMP && !cover_settings(c->service).backup_load) {
		text = arena_printf(a, "%s returns only by hand: add the label " BACKUP_LOAD_LABEL,
				    title);
	}
	if (text)
		rules->found(rules->context, severity, rule, text);
}

void backup_status_judge(const struct volume_rules *rules, const char **object)
{
	const struct state *s = rules->turn->state;
	const struct offsite_plan *plan = records_plan(s);
	struct arena *a = rules->turn->arena;
	const struct list all =
		plan && plan->is_on && !plan->recovery ? cover_all(a, s) : (struct list){ 0 };

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); plan && e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		*object = r->meta.id;
		if (r->plan && plan->recovery)
			rules->found(rules->context, HEALTH_WARNING, "recovery",
				     "the swarm is returning from its backup, and makes no new "
				     "one: see 'swarmbox offsite status'");
		if (r->plan && ownership_judge(r) == OWNERSHIP_DRILL)
			rules->found(rules->context, HEALTH_NOTICE, "backup-drill",
				     ownership_drill_text);
		if (r->err && plan->is_on)
			rules->found(rules->context, HEALTH_WARNING, "backup-check",
				     arena_printf(a, "repository %s: %s", r->name, r->err));
		if (r->restore_err && rules->turn->wall_ns < r->restore_at + HOUR_NS)
			rules->found(rules->context, HEALTH_WARNING, "restore", r->restore_err);
	}
	for (uint32_t i = 0; i < all.count; i++) {
		*object = LIST_AT(&all, struct covered, i)->part.name;
		judge_backup_part(rules, plan, LIST_AT(&all, struct covered, i));
	}
}

void backup_status_metrics(const struct state *s, struct metrics *out)
{
	enum { COVERED, SAVED, FAILED, FAMILIES };
	static const char *const families[FAMILIES] = {
		"swarm_backup_covered gauge 0: the backups omit this data.",
		"swarm_backup_timestamp_seconds gauge Of the last whole backup; 0: none.",
		"swarm_backup_failed gauge 1: the last backup or its check has failed.",
	};
	struct arena a;

	if (!records_plan(s) || !records_plan(s)->is_on)
		return;
	arena_init(&a);
	const struct list all = cover_all(&a, s);

	for (int family = 0; family < FAMILIES; family++) {
		metrics_family(out, families[family]);
		for (uint32_t i = 0; i < all.count; i++) {
			const struct covered *c = LIST_AT(&all, struct covered, i);
			const struct backup_standing is = cover_standing(s, c);
			const int64_t values[FAMILIES] = { !c->omission, is.saved_at / 1000,
							   is.err || is.doubt };

			if (!is.is_needless && (family == COVERED || !c->omission))
				metrics_sample(out, values[family], "repository kind name",
					       c->repository, restic_kind_names[c->part.kind],
					       c->part.name);
		}
	}
	arena_done(&a);
}
