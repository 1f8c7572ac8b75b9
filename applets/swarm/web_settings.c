/* Implements web_settings.h. */
#include "applets/swarm/web_settings.h"
#include "model/settings.h"

const char *const web_settings_volumes[] = { "wait", "leave", NULL };

struct labels web_settings_labels(struct arena *a, const struct web_settings *s)
{
	static const char *const keys[] = { NOTIFY_LABEL, WEB_ADDRESS_LABEL, WEB_CERT_LABEL,
					    WEB_NAME_LABEL };
	struct labels labels = { NULL, 0 };

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		if (s->texts[i])
			labels = labels_with(a, &labels, keys[i], s->texts[i]);
	}
	/* The default needs no label, so every level accepts it. */
	if (s->volumes.given)
		labels = labels_with(a, &labels, VOLUMES_LABEL,
				     s->volumes.value == VOLUMES_LEAVE ? "leave" : "");
	return !s->is_on ? labels :
	       labels_with(a, &labels, WEB_LABEL, s->is_on == OPTION_YES ? "true" : "");
}
