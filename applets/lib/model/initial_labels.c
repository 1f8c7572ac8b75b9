/* Implements initial_labels.h. */
#include "applets/lib/model/initial_labels.h"
#include <string.h>
#include "applets/lib/model/settings.h"

static bool is_unset(const struct label_setting *s, const struct labels *labels)
{
	return s->initial && !labels_get(labels, s->name);
}

static bool is_flag(const struct label_setting *s)
{
	return strcmp(s->initial, "true") == 0;
}

static const char *off_value_of(const struct label_setting *s)
{
	return is_flag(s) ? "false" : s->choices[0];
}

struct labels initial_labels_add(struct arena *a, struct labels given)
{
	for (const struct label_setting *s = settings_table; s->name; s++) {
		if (is_unset(s, &given))
			given = labels_with(a, &given, s->name, s->initial);
	}
	return given;
}

const char *initial_labels_off_value(const char *key)
{
	const struct label_setting *s = settings_find(key, SETTING_OF_SWARM);

	return s && s->initial ? off_value_of(s) : "";
}

struct labels initial_labels_keep(struct arena *a, struct labels updated,
				  const struct labels *stored)
{
	for (const struct label_setting *s = settings_table; s->name; s++) {
		if (is_unset(s, &updated) && !is_unset(s, stored))
			updated = labels_with(a, &updated, s->name, off_value_of(s));
	}
	return updated;
}

const char *initial_labels_describe_unset(struct arena *a, const struct labels *labels)
{
	const char *names = "", *options = "", *cautions = "", *example = nullptr;

	for (const struct label_setting *s = settings_table; s->name; s++) {
		if (!is_unset(s, labels))
			continue;
		const char *option = strchr(s->name, '.') + 1;

		names = arena_printf(a, "%s%s%s", names, *names ? ", " : "", s->name);
		options = is_flag(s) ? arena_printf(a, "%s --%s", options, option) :
				       arena_printf(a, "%s --%s=%s", options, option, s->initial);
		if (s->caution)
			cautions = arena_printf(a, "%s. --%s %s", cautions, option, s->caution);
		if (!example)
			example = arena_printf(a, "--%s=%s", option, off_value_of(s));
	}
	if (!example)
		return nullptr;
	return arena_printf(a,
			    "this swarm lacks labels that a new swarm has, so their settings are "
			    "off: %s. To adopt them, run 'swarmbox swarm update%s'%s. To keep a "
			    "setting off, store that choice, as with %s",
			    names, options, cautions, example);
}
