/* Implements web_settings.h. */
#include "applets/swarm/swarm/web_settings.h"
#include "applets/lib/model/initial_labels.h"
#include "applets/lib/model/settings.h"

const char *const web_settings_volumes[] = { "wait", "leave", NULL };
const char *const web_settings_short_names[] = { "inside", "forward", NULL };
const char *const web_settings_traefik_labels[] = { "ignore", "follow", NULL };

/* given: the value of an OPTION_FLAG. */
static void add_flag_label(struct arena *a, struct labels *labels, const char *key, int given)
{
	if (given)
		*labels = labels_with(a, labels, key,
				      given == OPTION_YES ? "true" : initial_labels_off_value(key));
}

/* Joins the values of a repeated option with commas. */
static void add_list_label(struct arena *a, struct labels *labels, const char *key,
			   const struct strings *given)
{
	const char *all = "";

	for (uint32_t i = 0; i < given->count; i++)
		all = arena_printf(a, "%s%s%s", all, *all ? "," : "", given->items[i]);
	if (given->count)
		*labels = labels_with(a, labels, key, all);
}

struct labels web_settings_labels(struct arena *a, const struct web_settings *s)
{
	static const char *const keys[] = { NOTIFY_LABEL, WEB_ADDRESS_LABEL, WEB_CERT_LABEL,
					    WEB_NAME_LABEL, TRAEFIK_CERT_LABEL };
	struct labels labels = { NULL, 0 };

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		if (s->texts[i])
			labels = labels_with(a, &labels, keys[i], s->texts[i]);
	}
	if (s->short_names.given)
		labels = labels_with(a, &labels, SHORT_NAMES_LABEL,
				     web_settings_short_names[s->short_names.value]);
	if (s->notify_format.given)
		labels = labels_with(a, &labels, NOTIFY_FORMAT_LABEL, !s->notify_format.value ? "" :
				     settings_notify_formats[s->notify_format.value]);
	if (s->volumes.given)
		labels = labels_with(a, &labels, VOLUMES_LABEL,
				     s->volumes.value == VOLUMES_LEAVE ? "leave" : "");
	if (s->traefik_labels.given)
		labels = labels_with(a, &labels, TRAEFIK_LABELS_LABEL,
				     web_settings_traefik_labels[s->traefik_labels.value]);
	add_list_label(a, &labels, ROUTE_DEFAULTS_LABEL, &s->route_defaults);
	add_list_label(a, &labels, TRAEFIK_CONFIG_LABEL, &s->traefik_configs);
	add_list_label(a, &labels, TRAEFIK_ACME_LABEL, &s->traefik_acme);
	add_flag_label(a, &labels, ENCRYPTION_LABEL, s->encrypts);
	add_flag_label(a, &labels, EXCLUSIVE_HOSTS_LABEL, s->has_exclusive_hosts);
	add_flag_label(a, &labels, FOLLOW_MANAGER_LABEL, s->follows_manager);
	add_flag_label(a, &labels, IPV6_LABEL, s->is_ipv6_open);
	add_flag_label(a, &labels, LIMIT_LOGS_LABEL, s->limits_logs);
	add_flag_label(a, &labels, OPEN_INGRESS_LABEL, s->is_ingress_open);
	add_flag_label(a, &labels, PRUNE_IMAGES_LABEL, s->prunes_images);
	add_flag_label(a, &labels, ROUTABLE_LABEL, s->is_routable);
	add_flag_label(a, &labels, WEB_LABEL, s->is_on);
	return labels;
}
