/* Implements config_hash.h. */
#include "applets/stack/compose/up/config_hash.h"
#include "applets/stack/compose/data/file_versions.h"
#include "applets/lib/engine/images/image_version.h"

void config_hash_label_networks(struct project *p)
{
	struct arena *a = p->cli->arena;
	struct network_spec *networks = p->stack.networks.items;

	for (uint32_t i = 0; i < p->stack.networks.count; i++)
		networks[i].labels =
			labels_with(a, &networks[i].labels, PROJECT_HASH_LABEL,
				    file_versions_hash(a, &network_spec_table, &networks[i]));
}

bool config_hash_is_changed(const struct declared_service *d)
{
	return !d->stored || d->spec->task_template.force_update ||
	       !slice_equal(slice_of(labels_get(&d->spec->labels, PROJECT_HASH_LABEL)),
			    slice_of(labels_get(&d->stored->spec.labels, PROJECT_HASH_LABEL)));
}

bool config_hash_has_changes(const struct project *p)
{
	const struct declared_service *d = p->declared;

	while (d < p->declared + p->count && !(d->is_chosen && config_hash_is_changed(d)))
		d++;
	return d < p->declared + p->count;
}

static void label_service(const struct project *p, struct declared_service *d)
{
	struct container_spec container = *d->container;
	const struct task_spec settings = { .container_spec = &container,
					    .resources = d->spec->task_template.resources };
	const struct strings *followed = &d->details->restarts_with;
	struct labels *labels = &d->spec->labels;
	struct arena *a = p->cli->arena;
	/* omit the temporary paths of an unpacked archive */
	const char *files = p->edge->has_unpacked_files ? "" : p->files;
	const struct label origin[] = { { PROJECT_FILES_LABEL, files },
					{ PROJECT_FOLDER_LABEL, p->folder },
					{ PROJECT_LABELS "image", json_text(a, d->image, "Id") },
					{ PROJECT_PORTS_LABEL, "True" },
					{ PROJECT_VERSION_LABEL, PROJECT_VERSION } };
	const char *names = "";

	/* Hash the image from before `stack set-image`. That command leaves the hash unchanged, and
	 * an `up` without changes must do so, too. */
	image_version_use_hashed(a, labels, &container);
	*labels = labels_with(a, labels, PROJECT_HASH_LABEL,
			      file_versions_hash(a, &task_spec_table, &settings));
	for (size_t i = 0; i < sizeof(origin) / sizeof(*origin); i++) {
		const char *value = config_hash_is_changed(d) ?
					    origin[i].value :
					    labels_get(&d->stored->spec.labels, origin[i].key);

		if (value)
			*labels = labels_with(a, labels, origin[i].key, value);
	}
	for (uint32_t k = 0; k < followed->count; k++)
		names = arena_printf(a, "%s%s%s", names, k ? "," : "", followed->items[k]);
	if (followed->count)
		*labels = labels_with(a, labels, PROJECT_RESTARTS_LABEL, names);
	if (p->edge->globals.is_compatible > 0)
		*labels = labels_with(a, labels, PROJECT_COMPATIBLE_LABEL, "True");
}

/* It also applies `restart: true` of depends_on: a dependency's new settings change a label of the
 * dependent service. */
void config_hash_label_services(struct project *p)
{
	struct arena *a = p->cli->arena;

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		if (d->is_chosen)
			label_service(p, d);
	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const char *all = "";

		for (uint32_t k = 0; k < d->details->restarts_with.count; k++) {
			const struct declared_service *dependency =
				project_find(p, d->details->restarts_with.items[k]);
			const struct service_spec *spec =
				dependency->is_chosen || !dependency->stored ?
					dependency->spec :
					&dependency->stored->spec;
			const char *hash = labels_get(&spec->labels, PROJECT_HASH_LABEL);

			all = arena_printf(a, "%s%s%s", all, k ? "," : "", hash ? hash : "");
		}
		if (*all)
			d->container->labels =
				labels_with(a, &d->container->labels, PROJECT_HASHES_LABEL, all);
	}
}
