/* Implements routing.h. */
#include "applets/manager/state/routing.h"
#include "applets/manager/state/auth_server.h"
#include "applets/lib/routes/traefik/file.h"
#include "codec/base64.h"
#include "http/parse.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/settings.h"

/* Resolves the addresses of authentication servers in the shared middleware definitions, from index
 * `first` on. */
static void complete_definitions(struct arena *a, const struct state *s,
				 const struct service *definer, struct traefik_shared *shared,
				 uint32_t first)
{
	for (uint32_t i = first; i < shared->count; i++) {
		struct labels *options = &shared->definitions[i].options;

		for (struct label *l = options->items; l < options->items + options->count; l++)
			if (slice_is_nocase(slice_of(l->key), "forwardauth.address"))
				l->value = auth_server_complete(a, s, definer, l->value, 1);
	}
}

static void share_service(struct arena *a, const struct state *s, const struct service *service,
			  struct traefik_shared *shared)
{
	uint32_t first = shared->count;
	struct strings addresses = { 0 };

	if (traefik_labels_has(&service->spec, "swarmbox.http."))
		addresses = auth_server_addresses(a, &service->spec);
	traefik_labels_share(a, &service->spec, shared);
	complete_definitions(a, s, service, shared, first);
	for (uint32_t i = first; i < shared->count; i++)
		shared->definitions[i].party = traefik_labels_party(a, service);
	for (uint32_t i = 0; i < addresses.count; i++) {
		const char *written = addresses.items[i];
		const char *meant = auth_server_complete(a, s, service, written, 0);

		if (meant != written)
			shared->servers = labels_with(
				a, &shared->servers,
				arena_printf(a, "%s %s", service->spec.name, written), meant);
	}
}

static int share_config(struct arena *a, const struct payload_spec *config,
			struct traefik_shared *shared, struct strings *notes)
{
	const char *unread = "";
	struct buf text;

	buf_init(&text, CONFIG_DATA_MAX);
	(void)base64_decode(slice_of(config->data), &text); /* the API has checked it */
	int err = traefik_file_share(a, config->name, buf_slice(&text), shared, &unread,
				     &shared->fault);

	if (*unread)
		*notes = strings_with(
			a, notes,
			arena_printf(a, "config %s: lb does not apply %s", config->name, unread));
	buf_done(&text);
	return err;
}

static void share_all_configs(struct arena *a, const struct state *s, const char *names,
			      struct routing_draft *draft, struct traefik_shared *shared)
{
	const struct payload_spec *new = draft->config;
	size_t bytes = 0;
	int err = 0;

	for (struct slice rest = slice_of(names); rest.len && err == 0;) {
		const char *name = arena_str(a, slice_trim(slice_cut(&rest, ',')));
		const struct payload *stored = state_find_name(s, OBJECT_CONFIG, name);
		const struct payload_spec *config = stored ? &stored->spec : NULL;

		if (!*name)
			continue;
		if (new && slice_is_nocase(slice_of(name), new->name))
			config = new;
		bytes += config ? strlen(config->data) / 4 * 3 : 0;
		if (!config)
			err = errmsg_set(&shared->fault, ERR_NOT_FOUND,
					 "config %.80s does not exist: create it", name);
		/* + 2, because `bytes` includes base64's padding */
		else if (bytes > TRAEFIK_FILE_BYTES_MAX + 2)
			err = errmsg_set(&shared->fault, ERR_LIMIT,
					 "the configs have more than 256 KiB: remove their routers "
					 "and comments");
		else
			err = share_config(a, config, shared, &draft->notes);
	}
	if (err < 0)
		errmsg_prefix(&shared->fault, 0, "--traefik-config");
	complete_definitions(a, s, NULL, shared, 0);
}

bool routing_names_config(const struct state *s, const char *name)
{
	return http_list_has(slice_of(settings_of_swarm(&state_cluster(s)->spec).traefik_configs),
			     name);
}

const struct traefik_shared *routing_drafted(struct arena *a, const struct state *s,
					     struct routing_draft *draft)
{
	struct traefik_shared *shared = arena_new(a, sizeof(*shared));
	const struct service *changed = draft->service;
	struct settings set = { 0 };

	if (draft->swarm || state_cluster(s))
		set = settings_of_swarm(draft->swarm ? draft->swarm : &state_cluster(s)->spec);
	shared->certificate = arena_str(a, slice_of(set.traefik_cert));
	shared->acme = arena_str(a, slice_of(set.traefik_acme));
	share_all_configs(a, s, set.traefik_configs, draft, shared);
	for (struct map_entry *e = state_first_definer(s); e; e = map_next(e))
		if (!changed || !slice_is(e->key, changed->meta.id))
			share_service(a, s, state_entry(e), shared);
	if (changed)
		share_service(a, s, changed, shared);
	traefik_labels_follow_chains(a, shared);
	return shared;
}

const struct traefik_shared *routing_shared(struct arena *a, const struct state *s,
					    const struct service *changed)
{
	return routing_drafted(a, s, &(struct routing_draft){ .service = changed });
}

static bool is_same_definition(const struct traefik_definition *a,
			       const struct traefik_definition *b)
{
	return a->kind == b->kind && strcmp(a->name, b->name) == 0 &&
	       strcmp(a->origin, b->origin) == 0 && a->party.is_new == b->party.is_new &&
	       !a->party.stack == !b->party.stack &&
	       slice_equal(slice_of(a->party.stack), slice_of(b->party.stack)) &&
	       traefik_labels_equal(&a->options, &b->options);
}

bool routing_is_same(const struct traefik_shared *a, const struct traefik_shared *b)
{
	if (a->count != b->count || strcmp(a->certificate, b->certificate) != 0 ||
	    strcmp(a->acme, b->acme) != 0 || strcmp(a->fault.text, b->fault.text) != 0 ||
	    !strings_equal(&a->domains, &b->domains) || !strings_equal(&a->used, &b->used) ||
	    !traefik_labels_equal(&a->servers, &b->servers))
		return false;
	for (uint32_t i = 0; i < a->count; i++)
		if (!is_same_definition(&a->definitions[i], &b->definitions[i]))
			return false;
	return true;
}

bool routing_follows_traefik(const struct state *s)
{
	return state_cluster(s) &&
	       settings_of_swarm(&state_cluster(s)->spec).traefik_labels == TRAEFIK_LABELS_FOLLOW;
}

bool routing_has_traefik_choice(const struct cluster_spec *swarm)
{
	return slice_of(labels_get(&swarm->labels, TRAEFIK_LABELS_LABEL)).len > 0;
}

bool routing_runs_traefik(const struct state *s)
{
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e))
		if (labelled_runs_traefik(&((const struct service *)state_entry(e))->spec))
			return true;
	return false;
}

const char *routing_advise_following(struct arena *a, const struct state *s,
				     const struct service_spec *spec)
{
	if (!traefik_labels_need_ingress(spec))
		return NULL;
	if (routing_has_traefik_choice(&state_cluster(s)->spec))
		return NULL;
	if (labelled_runs_traefik(spec) || routing_runs_traefik(s))
		return NULL;
	return arena_printf(a,
			    "lb does not serve the Traefik labels of service %s: unless your own "
			    "Traefik serves them, run 'swarmbox swarm update --traefik-labels "
			    "follow'. The passwords and allow lists of Traefik's entry points do "
			    "not apply then",
			    spec->name);
}
