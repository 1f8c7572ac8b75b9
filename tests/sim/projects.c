/* Implements projects.h. */
#include "projects.h"
#include <string.h>
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"

enum { UP_US = 5 * SECOND };

static struct affinity_need need_of_word(struct arena *a, const char *word)
{
	if (strcmp(word, "host") == 0)
		return (struct affinity_need){ AFFINITY_HOST, "", "extra_hosts: gate:172.17.0.1" };
	if (strcmp(word, "network") == 0)
		return (struct affinity_need){ AFFINITY_NETWORK, "", "networks: lan" };
	if (strcmp(word, "engine") == 0)
		return (struct affinity_need){ AFFINITY_ENGINE, "", "volumes: /run/docker.sock" };
	return (struct affinity_need){ AFFINITY_NEIGHBOURS, word,
				       *word == '/' ? arena_printf(a, "volumes: %s", word) :
						      arena_printf(a, "%s: host", word) };
}

struct labels projects_labels(struct sim *sim, const char *service, const struct strings *needs,
			      const struct host *origin)
{
	struct arena *a = &sim->data;
	const char *project = arena_str(a, (struct slice){ service, strcspn(service, "_") });
	const struct service *had = state_find_name(&sim->checks.shadow, OBJECT_SERVICE, service);
	const char *origin_id = had ? labels_get(&had->spec.labels, ORIGIN_LABEL) : NULL;
	struct list all = { .items =
				    arena_new(a, (needs->count + 1) * sizeof(struct affinity_need)),
			    .count = needs->count };
	struct service_spec spec = { 0 };

	for (uint32_t i = 0; i < needs->count; i++)
		*LIST_AT(&all, struct affinity_need, i) = need_of_word(a, needs->items[i]);
	affinity_label_write(a, &spec, &all);
	spec.labels = labels_with(a, &spec.labels, VOLUME_STACK_LABEL, project);
	spec.labels = labels_with(a, &spec.labels, PROJECT_NAME_LABEL, project);
	spec.labels = labels_with(a, &spec.labels, PERSISTENT_COMPOSE_LABEL, "1");
	if (origin_id || origin)
		spec.labels = labels_with(
			a, &spec.labels, ORIGIN_LABEL,
			arena_str(a, slice_of(origin_id ? origin_id : origin->node_id)));
	return spec.labels;
}

/* ---- the step ---- */

struct line {
	struct arena *arena;
	char **words;
	uint32_t count;
};

static void add_word(struct line *l, const char *word)
{
	l->words = arena_grow(l->arena, l->words, l->count, sizeof(char *));
	l->words[l->count++] = arena_str(l->arena, slice_of(word));
}

static void add_words(struct line *l, const char *text)
{
	for (struct slice rest = slice_of(text); rest.len;)
		add_word(l, arena_str(l->arena, slice_cut(&rest, ' ')));
}

static void up_one_service(struct scenario *s, struct host *host, const char *name, char **options,
			   int count)
{
	const int is_new = !state_find_name(&s->sim->checks.shadow, OBJECT_SERVICE, name);
	struct line l = { .arena = &s->arena };
	struct strings needs = { 0 };
	int has_origin = 0, is_job = 0;

	add_words(&l, is_new ? "swarmbox service create -d" : "swarmbox service update -d");
	for (int i = 0; i < count; i++) {
		if (strcmp(options[i], "--needs") == 0 && i + 1 < count)
			needs = strings_with(&s->arena, &needs, options[++i]);
		else
			add_word(&l, options[i]);
		has_origin |= slice_has_prefix(slice_of(options[i]), FOLDERS_LABEL);
		is_job |= strcmp(options[i], "replicated-job") == 0;
	}
	if (is_new && !is_job)
		add_words(&l, "--container-label " RESTART_LABEL "=in-place");
	has_origin |= strings_have(&needs, "host") || strings_have(&needs, "network");
	const struct labels labels =
		projects_labels(s->sim, name, &needs, has_origin ? host : NULL);

	for (uint32_t i = 0; i < labels.count; i++) {
		add_word(&l, is_new ? "--label" : "--label-add");
		add_word(&l, arena_printf(&s->arena, "%s=%s", labels.items[i].key,
					  labels.items[i].value));
	}
	add_words(&l, is_new ? arena_printf(&s->arena, "--name %s app0", name) : name);
	scenario_command(s, host, l.words, (int)l.count);
}

void projects_up(struct scenario *s, struct host *host, char **words, int count)
{
	int names = 0;

	while (names < count && *words[names] != '-')
		names++;
	for (int i = 0; i < names; i++)
		up_one_service(s, host, words[i], words + names, count - names);
	sim_pass(s->sim, UP_US);
}
