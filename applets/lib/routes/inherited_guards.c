/* Implements inherited_guards.h. */
#include "applets/lib/routes/inherited_guards.h"
#include "applets/lib/routes/inheritance.h"
#include "applets/lib/routes/restrictions.h"

/* ---- labels that drop a restriction ---- */

static struct slice setting_of_label(const struct label *l)
{
	return slice_of(strrchr(l->key, '.') + 1);
}

bool inherited_guards_is_empty(const struct label *l)
{
	return labelled_is_route_key(l->key) && !slice_trim(slice_of(l->value)).len;
}

bool inherited_guards_is_drop(const struct label *l, bool knows_off)
{
	if (!labelled_is_route_key(l->key) || !restrictions_find_droppable(setting_of_label(l)))
		return false;
	if (inherited_guards_is_empty(l))
		return slice_has_prefix(slice_of(l->key), LABEL_JOIN_FIRST);
	return knows_off && slice_is(slice_trim(slice_of(l->value)), RESTRICTION_OFF);
}

const char *inherited_guards_explain_empty(struct arena *a, const struct label *l)
{
	const struct restriction *r = restrictions_find_droppable(setting_of_label(l));
	const char *example = "";

	if (r && slice_is(setting_of_label(l), r->settings[0].name))
		example = arena_printf(a, " such as \"%s\"", r->example);
	return arena_printf(a,
			    "label %.120s is empty, as from a variable that is not set: give it "
			    "a value%s, or %s",
			    l->key, example,
			    r ? "\"" RESTRICTION_OFF "\" for a route without it" : "remove it");
}

const char *inherited_guards_find_empty(struct arena *a, const struct service_spec *spec)
{
	for (uint32_t i = 0; service_labels_at(spec, i); i++)
		if (inherited_guards_is_drop(service_labels_at(spec, i), false))
			return arena_printf(a,
					    "label %.120s is empty, so its route lacks that "
					    "restriction: deploy it with a value, or with \"off\"",
					    service_labels_at(spec, i)->key);
	return nullptr;
}

static const char *name_route_of(const struct label_join *j, const struct label *l)
{
	const struct slice prefix = { l->key, strlen(l->key) - setting_of_label(l).len };

	return label_join_route_name(j->arena, j->spec, arena_str(j->arena, prefix));
}

static bool has_route_for(const struct label_join *j, const struct strings *texts,
			  const struct label *l)
{
	const char *lines = arena_printf(j->arena, "name=%s\nmode=", name_route_of(j, l));

	for (uint32_t i = 0; i < texts->count; i++)
		if (strstr(texts->items[i], lines))
			return true;
	return false;
}

/* Returns true if another route of the service has the restriction that the label drops. */
static bool has_lender_for(const struct label_join *j, const struct label *drop)
{
	const char *name = restrictions_find(setting_of_label(drop))->name;

	for (const struct label *l = j->read.items; l < j->read.items + j->read.count; l++)
		if (labelled_is_route_key(l->key) && slice_has_prefix(setting_of_label(l), name) &&
		    strcmp(name_route_of(j, l), name_route_of(j, drop)) != 0)
			return true;
	return false;
}

int inherited_guards_check_drops(const struct label_join *j, const struct strings *texts,
				 struct errmsg *msg)
{
	for (const struct label *l = j->drops.items; l < j->drops.items + j->drops.count; l++) {
		const bool has_route = has_route_for(j, texts, l);

		if (inherited_guards_is_empty(l) && !(has_route && has_lender_for(j, l)))
			return errmsg_set(msg, ERR_INVALID, "%s",
					  inherited_guards_explain_empty(j->arena, l));
		if (!has_route)
			return errmsg_set(msg, ERR_INVALID,
					  "label %.120s belongs to no route of swarmbox's labels, "
					  "so it drops nothing: correct its name, or remove it",
					  l->key);
	}
	return 0;
}

static struct labels list_dropped_names(const struct label_join *j)
{
	struct labels dropped = {};

	for (const struct label *l = j->drops.items; l < j->drops.items + j->drops.count; l++) {
		const char *route = name_route_of(j, l), *known = labels_get(&dropped, route);
		const char *name = restrictions_find(setting_of_label(l))->name;

		dropped = labels_with(j->arena, &dropped, route,
				      known ? arena_printf(j->arena, "%s,%s", known, name) : name);
	}
	return dropped;
}

/* ---- inheritance ---- */

static void take_inherited_texts(const struct label_join *j, const struct inheritance_route *routes,
				 const uint32_t *places, uint32_t count)
{
	struct labelled *out = j->out;
	const struct strings written = out->texts;
	uint32_t next = 0;

	out->texts = (struct strings){};
	for (uint32_t i = 0; i < written.count; i++) {
		const struct inheritance_route *r =
			next < count && places[next] == i ? &routes[next++] : nullptr;
		const char *text = r && r->is_rewritten ? r->text : written.items[i];

		if (r && r->closed)
			out->unguarded = r->closed;
		for (uint32_t k = 0; r && k < r->inherited.count; k++)
			out->inherited =
				strings_with(j->arena, &out->inherited, r->inherited.items[k]);
		if (!text)
			continue;
		out->texts = strings_with(j->arena, &out->texts, text);
		out->written = strings_with(j->arena, &out->written, written.items[i]);
	}
}

void inherited_guards_apply(const struct label_join *j)
{
	const struct strings *texts = &j->out->texts;
	struct inheritance_route routes[LABELLED_ROUTES_MAX];
	struct lb_route *parsed[LABELLED_ROUTES_MAX];
	uint32_t places[LABELLED_ROUTES_MAX];
	uint32_t count = 0;

	j->out->dropped = list_dropped_names(j);
	if (texts->count < 2)
		return;
	for (uint32_t i = 0; i < texts->count && count < LABELLED_ROUTES_MAX; i++) {
		if (!strstr(texts->items[i], "\nmode=http\n"))
			continue;
		if (route_parse(texts->items[i], &parsed[count], nullptr) < 0)
			continue;
		const char *name = parsed[count]->set.name;

		routes[count] = (struct inheritance_route){
			.service = "",
			.stack = "",
			.present = parsed[count],
			.dropped = labels_get(&j->out->dropped, name),
			.is_first = slice_is(slice_of(j->spec->name), name),
			.may_inherit = true,
		};
		places[count++] = i;
	}
	inheritance_settle(j->arena, INHERITANCE_IN_SERVICE, routes, count);
	take_inherited_texts(j, routes, places, count);
	for (uint32_t i = 0; i < count; i++)
		route_free(parsed[i]);
}
