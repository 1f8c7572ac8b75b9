/* Keeps the data in volumes without a name, also those of Docker's Compose.
 *
 * Compose's container keeps such a volume through restarts, and hands it to its successor. A task
 * would get a new one each time. So the volume gets a name, which the service keeps. Nodes do not
 * report a volume that the engine has named, so a service that takes such a volume over stays on
 * this host. Named volumes need nothing: Compose and a stack both call them PROJECT_NAME. */
#include <string.h>

#include "applets/compose/groups.h"
#include "applets/spec/mounts.h"
#include "crypt/sha256.h"
#include "model/volume.h"

/* On a volume that the image declares, and the file does not. */
#define IMAGE_VOLUME_LABEL "com.docker.volume.anonymous"
/* In the names that we give: SERVICE.anonymous.HASH */
#define ANONYMOUS_PART ".anonymous."

static int is_images_volume(const struct mount *m)
{
	return m->volume_options && labels_get(&m->volume_options->labels, IMAGE_VOLUME_LABEL);
}

int adopt_is_anonymous(const struct mount *m)
{
	const struct volume_options *o = m->volume_options;

	/* An external volume has options without a member. */
	return slice_is(slice_of(m->type), "volume") && m->source &&
	       (volume_name_is_anonymous(m->source) || strstr(m->source, ANONYMOUS_PART)) &&
	       (!o || o->no_copy || is_images_volume(m));
}

struct member *adopt_member_of(const struct project *p, const struct json *container)
{
	const struct json *labels = json_get(container, "Labels");

	if (slice_is(json_string(json_get(labels, "com.docker.compose.oneoff")), "True"))
		return NULL;
	for (struct member *m = p->members; m < p->members + p->count; m++)
		if (m->is_chosen &&
		    slice_is(json_string(json_get(labels, STACK_SERVICE_LABEL)), m->details->key))
			return m;
	return NULL;
}

/* Returns the volume that the member had at this target, or NULL. */
static const char *find_earlier_volume(const struct project *p, const struct member *m,
				       const struct json *containers, const char *target)
{
	const struct list *had = m->stored ? &m->stored->spec.task_template.container_spec->mounts :
					     &(struct list){ NULL, 0 };

	for (uint32_t i = 0; i < had->count; i++) {
		const struct mount *old = LIST_AT(had, struct mount, i);

		if (adopt_is_anonymous(old) && slice_is(slice_of(old->target), target))
			return old->source;
	}
	for (const struct json *c = json_first(containers); c; c = json_next(c)) {
		if (adopt_member_of(p, c) != m)
			continue;
		for (const struct json *e = json_first(json_get(c, "Mounts")); e;
		     e = json_next(e)) {
			const char *name = json_text(p->cli->arena, e, "Name");

			if (volume_name_is_anonymous(name) &&
			    slice_is(json_string(json_get(e, "Destination")),
				     stack_path(p->cli->arena, "/", slice_of(target))))
				return name;
		}
	}
	return NULL;
}

static const char *new_volume_name(const struct project *p, const struct member *m,
				   const char *target)
{
	char hex[SHA256_HEX];
	uint8_t hash[SHA256_LEN];

	sha256(slice_of(arena_printf(p->cli->arena, "%lld %s %s",
				     (long long)p->cli->wall_ns(p->cli), m->spec->name, target)),
	       hash);
	sha256_hex(hash, hex);
	return arena_printf(p->cli->arena, "%s" ANONYMOUS_PART "%.12s", m->spec->name, hex);
}

/* Adds a mount for a volume that the image declares, unless the file mounts something there. */
static void add_images_volume(const struct project *p, struct member *m, struct slice path)
{
	struct arena *a = p->cli->arena;
	struct list *mounts = &m->container->mounts;
	struct mount *all = arena_array(a, mounts->count + 1, sizeof(*all));
	const struct mount_draft draft = {
		.target = stack_path(a, "/", path),
		.labels = labels_with(a, &(struct labels){ NULL, 0 }, IMAGE_VOLUME_LABEL, ""),
	};

	for (uint32_t i = 0; i < mounts->count; i++) {
		all[i] = *LIST_AT(mounts, struct mount, i);
		if (strcmp(stack_path(a, "/", slice_of(all[i].target)), draft.target) == 0)
			return;
	}
	if (!groups_inherits(p, m, draft.target) &&
	    mounts_finish(a, &draft, &all[mounts->count], NULL) == 0)
		*mounts = (struct list){ all, mounts->count + 1 };
}

static void name_member_volumes(const struct project *p, struct member *m, const struct host *host,
				const struct json *containers, int renews)
{
	const struct json *declared = json_get(json_get(m->image, "Config"), "Volumes");
	const struct list *had = m->stored ? &m->stored->spec.task_template.container_spec->mounts :
					     &(struct list){ NULL, 0 };

	for (const struct json *e = json_first(declared); e; e = json_next(e))
		add_images_volume(p, m, json_key(e));
	for (uint32_t i = 0; i < had->count && !m->image; i++)
		if (is_images_volume(LIST_AT(had, struct mount, i)))
			add_images_volume(p, m, slice_of(LIST_AT(had, struct mount, i)->target));
	for (uint32_t i = 0; i < m->container->mounts.count; i++) {
		struct mount *v = LIST_AT(&m->container->mounts, struct mount, i);

		if (!slice_is(slice_of(v->type), "volume") || (v->source && *v->source))
			continue;
		v->source = renews ? NULL : find_earlier_volume(p, m, containers, v->target);
		if (!v->source)
			v->source = new_volume_name(p, m, v->target);
		if (volume_name_is_anonymous(v->source))
			binds_tie(p->cli->arena, m, host);
	}
}

static void warn_of_left_volumes(const struct project *p, const struct member *m)
{
	const struct list *had = &m->stored->spec.task_template.container_spec->mounts;

	for (uint32_t i = 0; i < had->count; i++)
		if (adopt_is_anonymous(LIST_AT(had, struct mount, i)))
			cli_printf(p->cli, CLI_ERR,
				   "warning: with several replicas, each task of %s starts with an "
				   "empty %s; the data stays in the volume %s\n",
				   m->details->key, LIST_AT(had, struct mount, i)->target,
				   LIST_AT(had, struct mount, i)->source);
}

void adopt_volumes(struct project *p, const struct host *host, const struct json *containers,
		   int renews)
{
	for (struct member *m = p->members; m < p->members + p->count; m++) {
		const struct replicated_mode *mode = m->spec->mode.replicated;

		if (m->is_chosen && mode && (!mode->replicas || *mode->replicas <= 1))
			name_member_volumes(p, m, host, containers, renews);
		else if (m->is_chosen && m->stored)
			warn_of_left_volumes(p, m);
	}
}
