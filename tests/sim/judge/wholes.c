/* Determines which services share one copy and under which labels, and checks that their data stays
 * together. Implements the wholes parts of private.h. docs/reference/placement.md has the rules. */
#include <string.h>
#include "private.h"

#define OWN_FOLDERS "/var/lib/swarmbox-projects/"

/* ---- circles ---- */

bool wholes_are_of_one_project(const struct spec *a, const struct spec *b)
{
	return a->project && b->project && strcmp(a->project, b->project) == 0;
}

static bool is_placed(const struct spec *s)
{
	return json_first(s->constraints) != NULL;
}

static bool is_within(struct slice path, struct slice folder)
{
	if (path.len < folder.len || memcmp(path.data, folder.data, folder.len) != 0)
		return false;
	return path.len == folder.len || path.data[folder.len] == '/';
}

/* Cuts the next line off a needs label. Returns the path or namespace that the line says is shared
 * with other services on the host, or an empty slice. */
static struct slice cut_shared(struct slice *needs)
{
	struct slice line = slice_cut(needs, '\n');

	return slice_is(slice_cut(&line, '\t'), "neighbours") ? slice_cut(&line, '\t') : SLICE("");
}

static bool are_neighbours(const struct spec *a, const struct spec *b)
{
	for (struct slice left = a->needs; left.len;) {
		const struct slice own = cut_shared(&left);

		for (struct slice right = b->needs; own.len && right.len;) {
			const struct slice other = cut_shared(&right);

			if (other.len && (is_within(own, other) || is_within(other, own)))
				return true;
		}
	}
	return false;
}

typedef int spec_bond(const struct spec *a, const struct spec *b);

static int share_data(const struct spec *a, const struct spec *b)
{
	return wholes_are_of_one_project(a, b) ||
	       (a->project && b->project && a->party == b->party);
}

static int may_share_copy(const struct spec *a, const struct spec *b)
{
	return a->party == b->party || are_neighbours(a, b) || (a->whole && a->whole == b->whole);
}

/* Gives the same `circle` number to all services that are_tied connects, directly or through other
 * services. */
static void form_circles(struct judge *j, spec_bond *are_tied)
{
	int count = 0;

	for (struct spec *s = j->specs; s; s = s->next)
		s->circle = s->removed_us ? -1 : ++count;
	for (const struct spec *a = j->specs; a; a = a->next) {
		for (const struct spec *b = j->specs; b && (a->project || a->uses || a->owners[1]);
		     b = b->next) {
			const int from = b->circle, to = a->circle;

			if (from < 0 || to < 0 || from == to || !are_tied(a, b))
				continue;
			for (struct spec *s = j->specs; s; s = s->next)
				s->circle = s->circle == from ? to : s->circle;
		}
	}
}

/* ---- labels ---- */

static uint64_t shorter_us(uint64_t a, uint64_t b)
{
	return a && (!b || a < b) ? a : b;
}

static bool is_project_whole(const struct judge *j, const struct spec *s)
{
	const struct spec *o = j->specs;

	while (o && (o->removed_us || !o->makes_whole || !wholes_are_of_one_project(s, o)))
		o = o->next;
	return o && !j->world->lets_tasks_leave;
}

/* Sets the service's effective copy settings. A copied project uses the shortest interval, the
 * longest wait and the lowest maximum age among its services. */
static void inherit_labels(const struct judge *j, struct spec *s)
{
	struct copy_labels all = { 0 };

	for (const struct spec *o = j->specs; o; o = o->next) {
		if (o->circle != s->circle || !is_project_whole(j, o))
			continue;
		all.every_us = shorter_us(all.every_us, o->own.every_us);
		all.age_max_us = shorter_us(all.age_max_us, o->own.age_max_us);
		if (o->own.has_wait && o->own.wait_us > all.wait_us)
			all.wait_us = o->own.wait_us;
	}
	if (!all.every_us)
		return;
	s->whole = s->circle;
	s->every_us = all.every_us;
	s->wait_us = all.wait_us;
	s->age_max_us = all.age_max_us;
}

static bool is_party_placed(const struct judge *j, const struct spec *s)
{
	for (const struct spec *o = j->specs; o; o = o->next) {
		if (o->party == s->party && is_placed(o) &&
		    (o == s || s->owners[1] || o->owners[1]))
			return true;
	}
	return false;
}

void wholes_form(struct judge *j)
{
	form_circles(j, share_data);
	for (struct spec *s = j->specs; s; s = s->next) {
		const int spreads = s->replicas > 1 && !s->keeps_folders && !s->together.len;

		s->whole = 0;
		s->every_us = s->own.every_us;
		s->wait_us = s->own.wait_us;
		s->age_max_us = s->own.age_max_us;
		s->stays_home = !s->removed_us && !spreads && is_project_whole(j, s) &&
				!is_party_placed(j, s);
		if (s->stays_home)
			inherit_labels(j, s);
	}
	form_circles(j, may_share_copy);
}

/* ---- mounts ---- */

static bool is_excluded(const struct spec *s, const struct history *h)
{
	for (struct slice rest = s->excluded; rest.len;) {
		const struct slice word = slice_trim(slice_cut(&rest, ','));

		for (const struct json *m = json_first(s->mounts); m; m = json_next(m)) {
			if (slice_is(json_string(json_get(m, "Source")), h->name) &&
			    (slice_is(word, h->name) ||
			     slice_equal(word, json_string(json_get(m, "Target")))))
				return true;
		}
	}
	return false;
}

/* Returns true if the folder lies outside the service's project. A line of swarmbox.folders has the
 * folder, and then its spelling in the Compose file. */
static bool is_outside(const struct spec *s, const struct history *h)
{
	for (struct slice rest = s->folders; rest.len;) {
		struct slice key = slice_cut(&rest, '\n');

		if (!slice_is(slice_cut(&key, '\t'), h->name))
			continue;
		(void)slice_cut(&key, ':'); /* the project */
		return !slice_has_prefix(key, ".") &&
		       !slice_has_prefix(slice_of(h->name), OWN_FOLDERS);
	}
	return false;
}

static bool is_device(const struct spec *s, const struct history *h)
{
	for (const struct json *m = json_first(s->mounts); m; m = json_next(m)) {
		const struct json *driver = json_get(json_get(m, "VolumeOptions"), "DriverConfig");

		if (slice_is(json_string(json_get(m, "Source")), h->name))
			return json_get(json_get(driver, "Options"), "device") != NULL;
	}
	return false;
}

bool wholes_spare(const struct judge *j, const struct history *h)
{
	int is_asked_for = 0, is_apart = 0;

	for (const struct spec *s = j->specs; s; s = s->next) {
		const struct use *u = specs_use(s, h);

		if (!u || u->dropped_us || s->removed_us || !is_project_whole(j, s))
			continue;
		if (is_excluded(s, h))
			return true;
		is_asked_for |= s->own.every_us != 0;
		is_apart |= is_outside(s, h) || is_device(s, h);
	}
	return is_apart && !is_asked_for;
}

/* ---- one host, one moment ---- */

void wholes_look(struct judge *j, struct history *h)
{
	const struct spec *s = j->specs;

	while (s && !(s->stays_home && specs_need(s, h)))
		s = s->next;
	const char *project = s && !wholes_spare(j, h) ? s->project : NULL;

	if (!project || !h->project || strcmp(project, h->project) != 0)
		h->joined_us = j->world->now_us;
	h->project = project;
}

/* Returns true if p's machine has the volume h as it was copied at the same moment as p, which is a
 * copy of another volume. */
static bool is_of_same_copy(const struct judge *j, const struct history *h, const struct spare *p)
{
	const struct spare *own = h->spares;

	while (own && !(own->machine == p->machine && own->taken_us == p->taken_us))
		own = own->before;
	return own && own->last == judge_data(j, p->machine, h);
}

/* Returns true if the volumes a and b were one project's data on one host when the copy p was made,
 * and no command has given either up. */
static bool were_together(const struct history *a, const struct history *b, const struct spare *p)
{
	const struct history *const both[] = { a, b };

	for (size_t i = 0; i < 2; i++) {
		const struct history *h = both[i];

		if (!h->is_followed || !h->project || h->joined_us + NEWS_US > p->taken_us ||
		    h->moved_us + NEWS_US > p->taken_us || h->hushed_us > h->placed_us ||
		    h->grants[PERMIT_WAITED].at_us || h->grants[PERMIT_AFRESH].at_us)
			return false;
	}
	return a->home == b->home && strcmp(a->project, b->project) == 0;
}

/* Returns true if h's data on the machine comes from a copy that should have brought the volume
 * `other` along, and has not. If several copies match h's data, this must hold for each. */
static bool is_left_behind(const struct judge *j, const struct history *other,
			   const struct history *h, int machine)
{
	bool is_left = false;

	for (const struct spare *p = h->spares; p; p = p->before) {
		if (p->machine != machine || !p->last || p->last != judge_data(j, machine, h))
			continue;
		if (!were_together(h, other, p) || is_of_same_copy(j, other, p))
			return false;
		is_left = true;
	}
	return is_left;
}

void wholes_start(struct judge *j, const struct history *h, int machine, const struct container *c)
{
	if (!h->project || h->home == machine || judge_placement(j, c).at_us < h->moved_us)
		return;
	for (struct map_entry *e = map_first(&j->histories); e; e = map_next(e)) {
		const struct history *other = e->value;

		if (other != h && other->newest && is_left_behind(j, other, h, machine))
			judge_rule(j, EXCUSE_NONE,
				   "%s starts on volume %s of %s, without volume %s of that moment",
				   specs_of(j, c)->name, h->name, j->world->machines[machine].name,
				   other->name);
	}
}
