/*
 * /secrets and /configs, which differ in their limits and in whether clients may read the data.
 * Implements the payloads part of private.h. Error texts and rules are the same as in swarmkit
 * (controlapi/secret.go, config.go).
 *
 * Our own parameters:
 *	update?rotate=1		the data may change: a new object replaces the old one
 *	update?deploy=1		with rotate=1: the data is a deploy's file (payload_versions.h)
 *	create?original=NAME	so is this, and it yields to a rotation of that object
 *	update?compare=1	only answers whether rotate=1 would do that: {"Changed":true}
 *	create?stage=1		stores the data out of sight, because a batch has no room for it
 *	create?staged=ID, update?staged=ID	takes the data from there
 */
#include <string.h>
#include "applets/manager/api/payload_versions.h"
#include "applets/manager/api/services/payload_renewal.h"
#include "applets/manager/api/private.h"
#include "applets/manager/api/audit.h"
#include "applets/manager/api/unapplied.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/backups/repository.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/state/routing.h"
#include "applets/manager/state/error_pages.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lib/routes/labelled.h"
#include "base/mem.h"
#include "codec/base64.h"
#include "applets/lib/model/payload.h"

static const struct table *spec_table(enum object_kind kind)
{
	return kind == OBJECT_SECRET ? &secret_spec_table : &config_spec_table;
}

/* ---- reading ---- */

static int is_listed(const struct payload *p, const struct filters *f)
{
	return !p->replaced && filters_prefix(f, "id", p->meta.id) &&
	       filters_prefix(f, "name", p->spec.name) &&
	       filters_exact(f, "names", p->spec.name) &&
	       filters_labels(f, "label", &p->spec.labels);
}

/* Returns the member that tells a client that no file of its stack has this data. */
static struct slice describe_rotation(const struct payload *p)
{
	return p->superseded ? SLICE("\"Rotated\":true") : SLICE("");
}

static void write_secret(struct call *c, struct body *b, const void *object,
			 const struct filters *f)
{
	(void)c;
	if (is_listed(object, f))
		body_object(b, &secret_table, object, describe_rotation(object));
}

static void write_config(struct call *c, struct body *b, const void *object,
			 const struct filters *f)
{
	(void)c;
	if (is_listed(object, f))
		body_object(b, &config_table, object, describe_rotation(object));
}

static void write_config_without_data(struct call *c, struct body *b, const void *object,
				      const struct filters *f)
{
	struct payload shown = *(const struct payload *)object;

	shown.spec.data = NULL;
	write_config(c, b, &shown, f);
}

enum api_outcome payload_list(struct call *c)
{
	static const char *const keys[] = { "id", "name", "names", "label", NULL };
	struct filters f;

	if (filters_read(c, keys, &f) < 0)
		return API_REPLIED;
	if (c->kind == OBJECT_SECRET)
		return listing_of(c, c->kind, &f, write_secret);
	if (http_query_bool(c->query, "omit-data"))
		return listing_of(c, c->kind, &f, write_config_without_data);
	return listing_of(c, c->kind, &f, write_config);
}

enum api_outcome payload_inspect(struct call *c)
{
	const struct payload *p = find_object(c, c->kind);
	struct body b;

	if (!p)
		return API_REPLIED;
	body_begin(&b);
	body_object(&b, object_table(c->kind), p, describe_rotation(p));
	return body_send(c, 200, &b);
}

/* ---- creating ---- */

static int is_alnum(char ch)
{
	return (ch >= '0' && ch <= '9') || ((ch | ' ') >= 'a' && (ch | ' ') <= 'z');
}

static int check_payload_name(struct call *c, const char *name)
{
	size_t n = name ? strlen(name) : 0;
	int is_good = n > 0 && n <= PAYLOAD_NAME_MAX && is_alnum(name[0]) && is_alnum(name[n - 1]);

	if (n == 0) {
		fail(c, 400, INVALID_ARGUMENT "name must be provided");
		return -1;
	}
	for (size_t i = 0; i < n; i++)
		is_good &= is_alnum(name[i]) || strchr("-_.", name[i]) != NULL;
	if (is_good)
		return 0;
	fail(c, 400, INVALID_ARGUMENT "invalid name, only %d [a-zA-Z0-9-_.] characters allowed, "
	     "and the start and end character must be [a-zA-Z0-9]", PAYLOAD_NAME_MAX);
	return -1;
}

static int check_data(struct call *c, const char *data)
{
	size_t max = c->kind == OBJECT_SECRET ? SECRET_DATA_MAX : CONFIG_DATA_MAX;
	struct buf bytes;
	int err;

	buf_init(&bytes, max);
	err = base64_decode(slice_of(data), &bytes);
	if (err == 0 && bytes.len == 0)
		err = ERR_LIMIT;
	if (bytes.len)
		mem_wipe(bytes.data, bytes.len);
	buf_done(&bytes);
	if (err == ERR_LIMIT)
		fail(c, 400, INVALID_ARGUMENT "%s data must be larger than 0 and less than %zu "
		     "bytes", object_kind_names[c->kind], max + 1);
	else if (err < 0)
		fail(c, 400, "invalid JSON: Data: must be base64");
	return err < 0 ? -1 : 0;
}

static int check_drivers(struct call *c, const struct payload_spec *spec)
{
	const char *noun = object_kind_names[c->kind];

	if (spec->driver && spec->driver->name && *spec->driver->name) {
		fail(c, 501, UNIMPLEMENTED "%s drivers are not supported: omit the driver, and the "
		     "swarm stores the %s itself", noun, noun);
		return -1;
	}
	if (spec->templating && spec->templating->name && *spec->templating->name &&
	    strcmp(spec->templating->name, "golang") != 0) {
		fail(c, 400, INVALID_ARGUMENT "the template driver of a %s must be golang", noun);
		return -1;
	}
	return 0;
}

/* Reads the request into a new object, or into the object that ?staged= names. */
static int read_payload_body(struct call *c, struct payload *p)
{
	const char *staged_id = query_text(c, "staged");
	const struct payload *staged = state_find(c->turn->state, c->kind, staged_id);
	struct errmsg msg = { "" };
	const struct json *root;

	if (read_body(c, &root) < 0)
		return -1;
	if (model_decode(c->turn->arena, spec_table(c->kind), MODEL_API, root, &p->spec,
			 &msg) < 0) {
		fail_text(c, 400, INVALID_ARGUMENT, &msg);
		return -1;
	}
	warnings_ignored(c, spec_table(c->kind), root);
	unapplied_payload(c, &p->spec);
	if (!*staged_id)
		return check_drivers(c, &p->spec);
	if (!staged || !staged->staged) {
		fail(c, 404, "the staged data has expired");
		return -1;
	}
	p->meta = staged->meta;
	p->spec.data = staged->spec.data;
	return check_drivers(c, &p->spec);
}

/* Checks the data and sets the id. Staging has done both. */
static int admit_payload(struct call *c, struct payload *p)
{
	char *id = arena_new(c->turn->arena, ID_LEN + 1);

	if (p->meta.id)
		return 0;
	id_new(c->turn->rng, id);
	p->meta.id = id;
	return check_data(c, p->spec.data);
}

enum api_outcome payload_create(struct call *c)
{
	const char *noun = object_kind_names[c->kind];
	const struct payload *original =
		state_find_name(c->turn->state, c->kind, query_text(c, "original"));
	struct payload p = { 0 };

	if (read_payload_body(c, &p) < 0 || check_payload_name(c, p.spec.name) < 0 ||
	    admit_payload(c, &p) < 0)
		return API_REPLIED;
	if (original && payload_versions_is_superseded(original, p.spec.data)) {
		p.spec.data = original->spec.data;
		p.spec.templating = original->spec.templating;
	}
	p.staged = p.replaced = http_query_bool(c->query, "stage");
	if (!p.staged && state_find_name(c->turn->state, c->kind, p.spec.name))
		return fail(c, 409, ALREADY_EXISTS "%s %s already exists", noun, p.spec.name);
	if (!p.staged)
		payload_versions_note_source(c, &p);
	audit_about(c, c->kind, &p);
	txn_put(c->turn->txn, c->kind, &p);
	return warnings_reply(c, 201, arena_printf(c->turn->arena, "\"ID\":\"%s\"", p.meta.id));
}

/* ---- changing and removing ---- */

/* Compares in constant time: a caller may know a part of the secret. */
static int is_same_data(const char *a, const char *b)
{
	return strlen(a) == strlen(b) && mem_equal_secret(a, b, strlen(a));
}

/* An update may contain no data or the same data as before. */
static int is_unchanged(const struct payload_spec *stored, const struct payload_spec *spec)
{
	return strcmp(stored->name, spec->name ? spec->name : "") == 0 &&
	       (!spec->data || !*spec->data || is_same_data(stored->data, spec->data));
}

static int is_template(const struct payload_spec *spec)
{
	return spec->templating && spec->templating->name && *spec->templating->name;
}

static int has_other_content(const struct payload_spec *stored, const struct payload_spec *spec)
{
	return !is_unchanged(stored, spec) || is_template(stored) != is_template(spec);
}

/* Returns the object without a name that a service still has with this content, or NULL. */
static const struct payload *find_used_version(struct call *c, const struct payload_spec *spec)
{
	const struct state *state = c->turn->state;

	for (struct map_entry *e = state_first(state, c->kind); e; e = map_next(e)) {
		const struct payload *p = state_entry(e);

		if (!p->replaced || has_other_content(&p->spec, spec))
			continue;
		for (struct map_entry *s = state_first(state, OBJECT_SERVICE); s; s = map_next(s))
			if (payload_in_service(state_entry(s), c->kind, p->meta.id))
				return p;
	}
	return NULL;
}

/* Lets the service use the new payload instead of any older one with the same name. */
static void move_service(struct call *c, const struct service *s, const struct payload *new)
{
	const struct list *before = payload_references(&s->spec.task_template, c->kind);
	struct service_spec *spec = NULL;

	for (uint32_t i = 0; i < before->count; i++) {
		if (strcmp(LIST_AT(before, struct payload_reference, i)->name, new->spec.name) != 0)
			continue;
		if (!spec)
			spec = model_copy(c->turn->arena, &service_spec_table, &s->spec);
		LIST_AT(payload_references(&spec->task_template, c->kind), struct payload_reference,
			i)->id = new->meta.id;
	}
	if (spec && !payload_renewal_put_resting(c, s, new))
		service_change(c, s, spec, &s->endpoint, 0);
}

/* Puts a new object with the name of the old one, and updates the services that use it. A deploy
 * updates those of its own stack itself, as far as it names them. */
static enum api_outcome rotate_payload(struct call *c, const struct payload *stored,
				       struct payload *new)
{
	const struct payload_spec *spec = &new->spec;
	const int is_deploy = http_query_bool(c->query, "deploy"), is_staged = new->meta.id != NULL;
	struct payload old = *stored;

	if (strcmp(stored->spec.name, spec->name ? spec->name : "") != 0)
		return fail(c, 400, INVALID_ARGUMENT "a %s cannot be renamed",
			    object_kind_names[c->kind]);
	if (admit_payload(c, new) < 0 ||
	    (c->kind == OBJECT_CONFIG && deploy_routes_check_configs(c, NULL, spec) < 0))
		return API_REPLIED;
	const struct payload *used = is_deploy ? find_used_version(c, spec) : NULL;

	if (used && is_staged)
		txn_remove(c->turn->txn, c->kind, new->meta.id, new->meta.version);
	if (used) /* it gets its name back, so that its services keep their tasks */
		new->meta = used->meta;
	new->superseded = payload_versions_supersede(c, stored);
	payload_versions_note_source(c, new);
	old.replaced = 1;
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_SERVICE); e;) {
		const struct service *s = state_entry(e);

		e = map_next(e);	/* before a draft replaces the entry */
		if (!is_deploy || !payload_versions_is_of_stack(stored, s))
			move_service(c, s, new);
	}
	txn_put(c->turn->txn, c->kind, &old);
	txn_put(c->turn->txn, c->kind, new);
	if (txn_is_full(c->turn->txn))
		return fail(c, 413, "the services that use %s '%s' are too many or too large to be "
			    "changed at once: give some of them another %s first",
			    object_kind_names[c->kind], spec->name, object_kind_names[c->kind]);
	return warnings_reply(c, 200, "");
}

static enum api_outcome reply_changed(struct call *c, int is_changed)
{
	struct body b;

	if (c->before)
		return fail(c, 400, INVALID_ARGUMENT "a batch cannot compare");
	body_begin(&b);
	json_open_object(&b.w);
	json_put_bool(&b.w, "Changed", is_changed);
	json_close_object(&b.w);
	return body_send(c, 200, &b);
}

enum api_outcome payload_update(struct call *c)
{
	const struct payload *stored = find_object(c, c->kind);
	struct payload p, new = { 0 };
	uint64_t version;
	int is_changed;

	if (!stored)
		return API_REPLIED;
	if (slice_to_u64(slice_of(query_text(c, "version")), UINT64_MAX, &version) < 0)
		return fail(c, 400, "invalid %s version", object_kind_names[c->kind]);
	if (version != stored->meta.version)
		return fail(c, 500, "%s", OUT_OF_SEQUENCE);
	if (read_payload_body(c, &new) < 0)
		return API_REPLIED;
	p = *stored;
	is_changed = has_other_content(&stored->spec, &new.spec);
	if (http_query_bool(c->query, "deploy") && !is_changed) {
		p.superseded = NULL;	/* the file has followed the rotation */
	} else if (http_query_bool(c->query, "deploy") &&
		   payload_versions_is_superseded(stored, new.spec.data)) {
		warnings_add(c, "it keeps its rotated data until its file changes");
		new.spec.data = NULL;
		is_changed = 0;
	}
	if (http_query_bool(c->query, "compare"))
		return reply_changed(c, is_changed);
	if (is_changed && http_query_bool(c->query, "rotate")) {
		c->deed.detail = "new data";
		return rotate_payload(c, stored, &new);
	}
	if (!is_unchanged(&stored->spec, &new.spec))
		return fail(c, 400, INVALID_ARGUMENT "only updates to Labels are allowed");
	if (is_changed)
		warnings_add(c, "Templating has no effect: an update changes only the labels");
	p.spec.labels = new.spec.labels;
	if (new.meta.id)
		txn_remove(c->turn->txn, c->kind, new.meta.id, new.meta.version);
	txn_put(c->turn->txn, c->kind, &p);
	return warnings_reply(c, 200, "");
}

static int is_payload_of_route(struct call *c, const struct service *s, const struct payload *p)
{
	struct labelled routes;

	labelled_served(c->turn->arena, s, deploy_routes_shared(c), &routes);
	if (c->kind == OBJECT_CONFIG)
		return keyring_is_page(&routes.texts, p->spec.name);
	return keyring_is_used(&routes.texts, p->spec.name);
}

/* Returns the names of the services that use the payload, or "", and their number in *count. As in
 * Docker, only their current specs count. */
static const char *list_users(struct call *c, const struct payload *p, int *count)
{
	const struct state *state = c->turn->state;
	const char *names = "";

	*count = 0;
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!payload_in_spec(&s->spec.task_template, c->kind, p->meta.id) &&
		    (p->replaced || !is_payload_of_route(c, s, p)))
			continue;
		if (++*count <= PAYLOAD_USERS_SHOWN)
			names = arena_printf(c->turn->arena, "%s%s%s", names, *names ? ", " : "",
					     s->spec.name);
	}
	if (*count > PAYLOAD_USERS_SHOWN)
		names = arena_printf(c->turn->arena, "%s and %d more", names,
				     *count - PAYLOAD_USERS_SHOWN);
	return names;
}

static int may_be_of_revision(struct call *c, const struct payload *p)
{
	struct map kept = { 0 };

	if (c->kind == OBJECT_CONFIG)
		return c->turn->state->objects[OBJECT_REVISION].count > 0;
	retained_specs_payloads(c->turn->arena, c->turn->state, &kept);
	const int is_kept = map_find(&kept, slice_of(p->meta.id)) != NULL;

	map_done(&kept);
	return is_kept;
}

/* Returns true if an unfinished update has old tasks with the payload, or may return to it. */
static bool is_left_to_update(struct call *c, const struct payload *p)
{
	struct map_entry *e = state_first(c->turn->state, OBJECT_SERVICE);

	while (e && !payload_in_service(state_entry(e), c->kind, p->meta.id))
		e = map_next(e);
	return e != NULL;
}

static bool is_default_page(struct call *c, const struct payload *p)
{
	const struct cluster_spec *swarm = &state_cluster(c->turn->state)->spec;

	return slice_is_nocase(slice_of(error_pages_default(c->turn->arena, swarm)), p->spec.name);
}

enum api_outcome payload_remove(struct call *c)
{
	const struct offsite_plan *plan = repository_plan(c->turn->state);
	const struct payload *p = find_object(c, c->kind);
	const char *users;
	int count;

	if (!p)
		return API_REPLIED;
	if (c->kind == OBJECT_CONFIG && !p->replaced &&
	    routing_names_config(c->turn->state, p->spec.name))
		return fail(c, 400, INVALID_ARGUMENT "config '%s' is in use by the swarm: first "
			    "change 'swarmbox swarm update --traefik-config'", p->spec.name);
	if (c->kind == OBJECT_CONFIG && !p->replaced && is_default_page(c, p))
		return fail(c, 400, INVALID_ARGUMENT "config '%s' is the error page of all routes: "
			    "first change 'swarmbox swarm update --route-defaults'", p->spec.name);
	if (c->kind == OBJECT_SECRET && !p->replaced && plan && plan->is_on &&
	    slice_is_nocase(slice_of(plan->settings.secret), p->spec.name))
		return fail(c, 400, INVALID_ARGUMENT "secret '%s' is in use by the backups: first "
			    "run 'swarmbox offsite disable'", p->spec.name);
	users = list_users(c, p, &count);
	if (count)
		return fail(c, 400, INVALID_ARGUMENT "%s '%s' is in use by the following "
			    "service%s: %s", object_kind_names[c->kind], p->spec.name,
			    count > 1 ? "s" : "", users);
	if (may_be_of_revision(c, p) || is_left_to_update(c, p)) {
		/* It only loses its name, until payloads_run removes it. */
		struct payload unnamed = *p;

		unnamed.replaced = 1;
		txn_put(c->turn->txn, c->kind, &unnamed);
	} else {
		txn_remove(c->turn->txn, c->kind, p->meta.id, p->meta.version);
	}
	return reply_later(c, 204, NULL);
}
