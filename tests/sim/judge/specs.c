/* Reads the services' specs as the manual explains them. Implements the specs part of private.h. */
#include <string.h>
#include "base/timefmt.h"
#include "private.h"

#define DEFAULT_WAIT_US	   (120 * SECOND_US)
#define PROJECT_LABEL	   "com.docker.stack.namespace"
#define SLOT_TEMPLATE	   "{{.Task.Slot}}"
#define ANONYMOUS_TEMPLATE "{{if ne .Task.Slot \"1\"}}"

/* ---- reading ---- */

static uint64_t read_label_us(const struct json *labels, const char *key, uint64_t default_us)
{
	int64_t ns = 0;

	return duration_parse(json_string(json_get(labels, key)), &ns) < 0 ? default_us :
									     (uint64_t)ns / 1000;
}

static void read_spec_labels(struct spec *s, const struct json *labels)
{
	s->own = (struct copy_labels){
		.every_us = read_label_us(labels, "swarmbox.copy", 0),
		.wait_us = read_label_us(labels, "swarmbox.copy.wait", DEFAULT_WAIT_US),
		.age_max_us = read_label_us(labels, "swarmbox.copy.max-age", 0),
		.has_wait =
			json_get(labels, "swarmbox.copy") || json_get(labels, "swarmbox.copy.wait"),
	};
	s->excluded = json_string(json_get(labels, "swarmbox.copy.exclude"));
	s->needs = json_string(json_get(labels, "swarmbox.needs"));
	s->is_fenced = slice_is(json_string(json_get(labels, "swarmbox.copy.fence")), "true");
	s->together = json_string(json_get(labels, "swarmbox.volume.together"));
	for (struct slice rest = s->needs; rest.len;) {
		const struct slice need = slice_cut(&rest, '\n');

		s->fits_anywhere &= slice_is(need, "nothing") || slice_has_prefix(need, "engine");
	}
	s->gives_up_waiting = json_get(labels, "swarmbox.volume.wait") != NULL;
}

static void read_spec_mode(struct spec *s, const struct json *mode)
{
	const struct json *job = json_get(mode, "ReplicatedJob");
	const struct json *count = job ? json_get(job, "MaxConcurrent") :
					 json_get(json_get(mode, "Replicated"), "Replicas");

	s->is_global = json_get(mode, "Global") || json_get(mode, "GlobalJob");
	s->is_job = job || json_get(mode, "GlobalJob");
	if (json_to_u64(count, &s->replicas) < 0)
		s->replicas = 1;
}

static bool wants_spread(const struct json *task)
{
	const struct json *placement = json_get(task, "Placement");
	const struct json *labels = json_get(json_get(task, "ContainerSpec"), "Labels");

	return json_get(placement, "MaxReplicas") ||
	       json_first(json_get(placement, "Preferences")) ||
	       slice_is(json_string(json_get(labels, "swarmbox.volume.keep")), "false");
}

static const char *read_spec_owners(struct arena *a, const struct json *labels)
{
	const char *owners = ",";

	for (const struct json *l = json_first(labels); l; l = json_next(l)) {
		struct slice rest = json_string(l);

		while (slice_has_prefix(json_key(l), "swarmbox.share.") && rest.len) {
			struct slice entry = slice_cut(&rest, ',');
			const struct slice name = slice_cut(&entry, ':');

			owners = arena_printf(a, "%s%.*s,", owners, SLICE_ARGS(name));
		}
	}
	return owners;
}

static void add_spec_use(struct judge *j, struct spec *s, const char *name, uint64_t slot)
{
	struct history *h = judge_history(j, name);
	struct use *u = specs_use(s, h);

	if (!u || (u->dropped_us && u->dropped_us < j->world->now_us))
		s->regrouped_us = j->world->now_us;
	if (!u) {
		u = arena_new(&j->arena, sizeof(*u));
		*u = (struct use){ .next = s->uses, .volume = h, .slot = slot };
		s->uses = u;
	}
	u->dropped_us = 0;
	u->is_over = 0;
}

/* Records a service's use of its anonymous volumes. A project's first replica has the bare name,
 * and the others add their numbers. */
static void add_anonymous_uses(struct judge *j, struct spec *s, const char *source, uint64_t slots)
{
	s->slotted = (struct slice){ source, strcspn(source, "{") };
	add_spec_use(j, s, arena_str(&j->arena, s->slotted), 1);
	for (uint64_t slot = 2; slot <= slots; slot++)
		add_spec_use(j, s,
			     arena_printf(&j->arena, "%.*s.%ju", SLICE_ARGS(s->slotted), slot),
			     slot);
}

/* Records which volumes the service mounts. A replica's own volume still belongs to the service
 * after it is scaled down. */
static void read_spec_mounts(struct judge *j, struct spec *s, const struct json *mounts)
{
	uint64_t slots = s->replicas;

	for (struct use *u = s->uses; u; u = u->next) {
		u->dropped_us = u->dropped_us ? u->dropped_us : j->world->now_us;
		slots = u->slot > slots ? u->slot : slots;
	}
	for (const struct json *m = json_first(mounts); m; m = json_next(m)) {
		const char *source = arena_str(&j->arena, json_string(json_get(m, "Source")));
		const char *place = strstr(source, SLOT_TEMPLATE);

		if (strstr(source, ANONYMOUS_TEMPLATE)) {
			add_anonymous_uses(j, s, source, slots);
			continue;
		}
		if (place)
			s->slotted = (struct slice){ source, (size_t)(place - source) };
		if (*source && !place)
			add_spec_use(j, s, source, 0);
		for (uint64_t slot = 1; place && slot <= slots; slot++)
			add_spec_use(j, s,
				     arena_printf(&j->arena, "%.*s%ju%s", (int)(place - source),
						  source, slot, place + strlen(SLOT_TEMPLATE)),
				     slot);
	}
	for (const struct use *u = s->uses; u; u = u->next) {
		if (u->dropped_us == j->world->now_us)
			s->regrouped_us = u->dropped_us;
	}
}

static bool has_start_first(const struct json *spec, const char *config)
{
	return slice_is(json_string(json_get(json_get(spec, config), "Order")), "start-first");
}

static bool has_host_port(const struct json *spec)
{
	const struct json *p = json_first(json_get(json_get(spec, "EndpointSpec"), "Ports"));

	while (p && !slice_is(json_string(json_get(p, "PublishMode")), "host"))
		p = json_next(p);
	return p != NULL;
}

static void read_whole_spec(struct judge *j, struct spec *s, const struct json *spec)
{
	const struct json *task = json_get(spec, "TaskTemplate");
	const struct json *container = json_get(task, "ContainerSpec");
	const struct json *labels = json_get(container, "Labels");
	const struct json *restart = json_get(task, "RestartPolicy");
	const struct spec old = *s;

	s->name = json_text(&j->arena, spec, "Name");
	s->constraints = json_get(json_get(task, "Placement"), "Constraints");
	s->keeps_folders = json_get(labels, "swarmbox.folders") != NULL;
	s->owners = read_spec_owners(&j->arena, labels);
	s->starts_first =
		has_start_first(spec, "UpdateConfig") || has_start_first(spec, "RollbackConfig");
	s->image = json_text(&j->arena, container, "Image");
	s->may_give_up =
		restart && (!slice_is(json_string(json_get(restart, "Condition")), "any") ||
			    json_get(restart, "MaxAttempts"));
	s->updates_first = has_start_first(spec, "UpdateConfig");
	s->fits_anywhere = !json_first(json_get(task, "Placement")) && !has_host_port(spec) &&
			   !json_first(json_get(json_get(task, "Resources"), "Reservations")) &&
			   !json_first(json_get(task, "Networks")) &&
			   !json_first(json_get(container, "Mounts"));
	s->changed_before_us = old.changed_us;
	s->changed_us = j->world->now_us;
	read_spec_labels(s, json_get(spec, "Labels"));
	read_spec_mode(s, json_get(spec, "Mode"));
	s->project = s->needs.len && !json_get(labels, "swarmbox.one-off") ?
			     json_text(&j->arena, json_get(spec, "Labels"), PROJECT_LABEL) :
			     NULL;
	s->makes_whole |= !old.name || s->replicas == old.replicas;
	s->folders = json_string(json_get(labels, "swarmbox.folders"));
	s->mounts = json_get(container, "Mounts");
	read_spec_mounts(j, s, json_get(container, "Mounts"));
	if (s->slotted.len || has_host_port(spec) || wants_spread(task))
		s->together = SLICE("");
	if (s->replicas != old.replicas || !slice_is(slice_of(old.owners), s->owners))
		s->regrouped_us = j->world->now_us;
	if (s->replicas < old.replicas)
		s->shrunk_us = j->world->now_us;
	if (s->replicas || !s->idle_us)
		s->idle_us = s->replicas ? 0 : j->world->now_us;
}

/* ---- parties ---- */

static bool may_use_volume(const struct spec *s, const struct history *h)
{
	const struct use *u = specs_use(s, h);

	return u && !u->is_over && !s->removed_us;
}

static bool is_tied_to(const struct spec *s, const struct spec *other)
{
	for (struct slice rest = slice_of(s->owners); rest.len;) {
		if (slice_is(slice_cut(&rest, ','), other->name))
			return true;
	}
	for (const struct use *u = s->uses; u; u = u->next) {
		if (!u->is_over && may_use_volume(other, u->volume))
			return true;
	}
	return false;
}

static void merge_parties(struct judge *j, int from, int to)
{
	for (struct spec *s = j->specs; s; s = s->next)
		s->party = s->party == from ? to : s->party;
}

static void form_parties(struct judge *j)
{
	int count = 0;

	for (struct spec *s = j->specs; s; s = s->next)
		s->party = s->removed_us ? -1 : ++count;
	for (const struct spec *s = j->specs; s; s = s->next) {
		if (s->removed_us || (!s->uses && !s->owners[1]))
			continue;
		for (const struct spec *other = j->specs; other; other = other->next) {
			if (!other->removed_us && s->party != other->party && is_tied_to(s, other))
				merge_parties(j, other->party, s->party);
		}
	}
	wholes_form(j);
}

static void note_regrouping(struct judge *j, const struct spec *s)
{
	for (struct spec *other = j->specs; other; other = other->next) {
		if (other->circle != s->circle && !wholes_are_of_one_project(s, other))
			continue;
		for (const struct use *u = other->uses; u; u = u->next) {
			u->volume->changed_us = j->world->now_us;
			if (s->regrouped_us == j->world->now_us || other->party != s->party)
				u->volume->regrouped_us = j->world->now_us;
		}
	}
}

void specs_read(struct judge *j, const char *id, struct slice text)
{
	struct spec *s = map_get(&j->spec_ids, slice_of(id));
	const struct json *spec = NULL;

	if (!s) {
		s = arena_new(&j->arena, sizeof(*s));
		*s = (struct spec){ .next = j->specs, .id = arena_str(&j->arena, slice_of(id)) };
		j->specs = s;
		map_set(&j->spec_ids, slice_of(id), s);
	}
	if (s->starts_first)
		s->started_first_us = j->world->now_us;
	s->removed_us = text.len ? 0 : j->world->now_us;
	if (!text.len)
		s->regrouped_us = j->world->now_us;
	else if (json_parse(&j->arena, arena_copy(&j->arena, text), &spec, NULL) < 0)
		judge_rule(j, EXCUSE_NONE, "the spec of service %s is no JSON", id);
	else
		read_whole_spec(j, s, spec);
	note_regrouping(j, s); /* called before and after form_parties, as s may change its party */
	form_parties(j);
	note_regrouping(j, s);
}

/* Returns true if the service runs, and all its tasks were placed after the mount u was removed
 * from its spec. */
static bool is_replaced_since(const struct judge *j, const struct spec *s, const struct use *u)
{
	uint64_t count = 0;

	for (int m = 0; m < JUDGE_MACHINES; m++) {
		for (const struct container *c = j->world->machines[m].containers; c; c = c->next) {
			if (c->state != RUNNING || specs_of(j, c) != s)
				continue;
			if (judge_placement(j, c).at_us < u->dropped_us ||
			    content_is_written_by(c, u->volume->name))
				return false;
			count++;
		}
	}
	return count >= s->replicas;
}

void specs_look(struct judge *j)
{
	for (struct spec *s = j->specs; s; s = s->next) {
		for (struct use *u = s->uses; u && !s->removed_us; u = u->next) {
			if (!u->dropped_us || u->is_over || !is_replaced_since(j, s, u))
				continue;
			u->is_over = 1;
			s->regrouped_us = j->world->now_us;
			note_regrouping(j, s);
			form_parties(j);
		}
	}
}

/* ---- questions ---- */

struct spec *specs_of(const struct judge *j, const struct container *c)
{
	return map_get(&j->spec_ids, slice_of(c->service));
}

struct use *specs_use(const struct spec *s, const struct history *h)
{
	struct use *u = s->uses;

	while (u && u->volume != h)
		u = u->next;
	return u;
}

bool specs_need(const struct spec *s, const struct history *h)
{
	const struct use *u = specs_use(s, h);

	return u && !u->dropped_us && !s->removed_us && s->replicas && u->slot <= s->replicas;
}

int specs_party(const struct judge *j, const struct history *h)
{
	const struct spec *s = j->specs;

	while (s && !may_use_volume(s, h))
		s = s->next;
	return s ? s->party : 0;
}

/* Returns the `circle` number (see struct spec) of a service that copies the volume, or 0 if none
 * does. */
static int find_copying_circle(const struct judge *j, const struct history *h)
{
	const struct spec *s = j->specs;

	while (s && !(s->every_us && may_use_volume(s, h)))
		s = s->next;
	return s && !wholes_spare(j, h) ? s->circle : 0;
}

bool specs_may_share_copy(const struct judge *j, const struct history *a, const struct history *b)
{
	const int circle = find_copying_circle(j, a);

	return specs_party(j, a) == specs_party(j, b) ||
	       (circle && circle == find_copying_circle(j, b));
}

/* Returns true if the service must be able to follow the volume's copy. */
static bool is_in_set_of(const struct judge *j, const struct spec *s, const struct history *h)
{
	if (s->party == specs_party(j, h))
		return true;
	return s->every_us && s->uses && !json_first(s->constraints) &&
	       s->circle == find_copying_circle(j, h);
}

bool specs_limit(const struct judge *j, const struct spec *s, const struct history *h)
{
	return is_in_set_of(j, s, h) || (!s->removed_us && s->slotted.len &&
					 !strncmp(h->name, s->slotted.data, s->slotted.len));
}

static bool has_loose_replicas(const struct spec *s, const struct history *h)
{
	for (struct slice rest = s->together; rest.len;) {
		if (slice_is(slice_cut(&rest, ','), h->name))
			return false;
	}
	return s->replicas > 1;
}

bool specs_leave_free(const struct judge *j, const struct history *h)
{
	for (const struct spec *s = j->specs; s; s = s->next) {
		if (!may_use_volume(s, h))
			continue;
		if (s->is_global)
			return true;
		if (!specs_use(s, h)->slot && !s->keeps_folders &&
		    (has_loose_replicas(s, h) || (j->world->lets_tasks_leave && !s->every_us)))
			return true;
	}
	return false;
}

bool specs_are_apart(const struct judge *j, const struct history *h, const struct use *own,
		     int machine)
{
	for (const struct spec *s = j->specs; s; s = s->next) {
		const struct use *u = specs_use(s, h);

		if (u && u != own &&
		    (h->is_followed ? h->home != machine : (u->apart & ~(1U << machine)) != 0))
			return true;
	}
	return false;
}

enum match { MATCH_UNKNOWN, MATCH_YES, MATCH_NO };

static enum match match_constraint(struct slice constraint, const struct judge_machine *m)
{
	const struct slice key = slice_cut(&constraint, '=');
	const char *value = slice_has_prefix(key, "node.hostname") ? m->name :
			    slice_has_prefix(key, "node.role")	   ? m->role :
								     NULL;

	if (!value)
		return MATCH_UNKNOWN;
	if (slice_has_prefix(constraint, "="))
		return slice_is(slice_skip(constraint, 1), value) ? MATCH_YES : MATCH_NO;
	return slice_is(constraint, value) ? MATCH_NO : MATCH_YES;
}

bool specs_admit(const struct judge *j, const struct history *h, int machine)
{
	const struct judge_machine *m = &j->world->machines[machine];
	const int party = specs_party(j, h);

	for (const struct spec *s = j->specs; s; s = s->next) {
		for (const struct json *c = json_first(s->constraints); c; c = json_next(c)) {
			if (s->party == party && match_constraint(json_string(c), m) != MATCH_YES)
				return false;
		}
	}
	return m->is_ready && m->is_active;
}

static bool fails_constraint(const struct spec *s, const struct judge_machine *m)
{
	const struct json *c = json_first(s->constraints);

	while (c && match_constraint(json_string(c), m) != MATCH_NO)
		c = json_next(c);
	return c != NULL;
}

bool specs_exclude(const struct judge *j, const struct history *h, int machine)
{
	for (const struct spec *s = j->specs; s; s = s->next) {
		if (may_use_volume(s, h) && !fails_constraint(s, &j->world->machines[machine]))
			return false;
	}
	return specs_party(j, h) != 0;
}

uint64_t specs_interval_us(const struct judge *j, const struct history *h)
{
	uint64_t every_us = 0;

	for (const struct spec *s = j->specs; s; s = s->next) {
		if (s->every_us && specs_need(s, h) && (!every_us || s->every_us < every_us))
			every_us = s->every_us;
	}
	return every_us && wholes_spare(j, h) ? 0 : every_us;
}
