/* Implements service_labels.h. */
#include "applets/lib/routes/service_labels.h"

const struct label *service_labels_at(const struct service_spec *spec, uint32_t i)
{
	const struct container_spec *c = spec->task_template.container_spec;

	if (i < spec->labels.count)
		return &spec->labels.items[i];
	i -= spec->labels.count;
	return c && i < c->labels.count ? &c->labels.items[i] : NULL;
}
