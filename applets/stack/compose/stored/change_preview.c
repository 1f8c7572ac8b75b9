/* Implements change_preview.h. */
#include "applets/stack/compose/stored/change_preview.h"
#include <string.h>
#include "applets/lib/model/project.h"
#include "applets/lib/model/projected.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/routes/labelled.h"
#include "applets/stack/compose/project/project_volumes.h"
#include "applets/stack/compose/stored/as_compose_file.h"
#include "applets/stack/compose/stored/key_changes.h"

enum preview_action { PREVIEW_CREATE, PREVIEW_UPDATE, PREVIEW_REPLACE, PREVIEW_REMOVE };

struct object_change {
	const char *kind, *name;
	enum preview_action action;
	struct list keys; /* struct key_change */
};

/* The project before or after the command. */
struct project_version {
	struct project project;
	const struct tree *file;
};

const char *change_preview_refuse_format(const char *format, bool is_dry)
{
	if (format && !is_dry)
		return "--format needs --dry-run";
	return format && strcmp(format, "json") != 0 ? "--format must be json" : nullptr;
}

/* ---- what the command would do ---- */

/* Returns a name as the file has it, without the project's prefix. */
static const char *shorten_name(const struct project *p, const char *name)
{
	const size_t n = strlen(p->name);

	return strncmp(name, p->name, n) == 0 && name[n] == '_' ? name + n + 1 : name;
}

static void add_object_change(struct arena *a, struct list *all, struct object_change change)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(change));
	*LIST_AT(all, struct object_change, all->count++) = change;
}

static void add_other_object(struct change_preview *preview, const char *kind, const char *name,
			     enum preview_action action)
{
	const struct object_change change = { kind, shorten_name(preview->project, name),
					      .action = action };

	add_object_change(preview->project->cli->arena, &preview->others, change);
}

void change_preview_add_network(struct change_preview *preview, const char *name)
{
	add_other_object(preview, "network", name, PREVIEW_CREATE);
}

static int check_planned_service(struct change_preview *preview, const struct service *s,
				 struct errmsg *msg)
{
	if (!s->spec.name || !s->spec.task_template.container_spec)
		return errmsg_set(msg, ERR_INVALID, "the plan has no valid service");
	preview->planned.items = arena_grow(preview->project->cli->arena, preview->planned.items,
					    preview->planned.count, sizeof(*s));
	*LIST_AT(&preview->planned, struct service, preview->planned.count++) = *s;
	return 0;
}

int change_preview_add_service(struct change_preview *preview, const struct json *service,
			       struct errmsg *msg)
{
	struct service s;

	if (model_decode(preview->project->cli->arena, &service_table, MODEL_API, service, &s,
			 msg) < 0)
		return ERR_INVALID;
	return check_planned_service(preview, &s, msg);
}

static int add_service_step(struct change_preview *preview, const struct plan_step *step,
			    struct errmsg *msg)
{
	struct arena *a = preview->project->cli->arena;
	struct service s = { .start_after = step->after, .start_only = step->started };
	const struct json *body = nullptr;

	if (json_parse(a, step->body, &body, msg) < 0 ||
	    model_decode(a, &service_spec_table, MODEL_API, body, &s.spec, msg) < 0)
		return ERR_INVALID;
	return check_planned_service(preview, &s, msg);
}

/* Notes a secret or config that gets new content. Those that carry a bind's files are shown only
 * under their services. */
static void add_payload_step(struct change_preview *preview, const struct plan_step *step)
{
	const struct project *p = preview->project;
	const struct payload_spec *want = step->payload;
	const struct payload *have = objects_find_named(&p->state.payloads[step->kind], want->name);
	const bool is_renewed =
		have && (step->kind == PAYLOAD_SECRET ?
				 step->has_new_data :
				 !slice_equal(slice_of(have->spec.data), slice_of(want->data)));

	if (is_renewed)
		preview->renewed = strings_with(p->cli->arena, &preview->renewed, want->name);
}

static void add_network_changes(struct change_preview *preview)
{
	const struct project *p = preview->project;
	const struct stack stack = project_chosen_stack(p);

	OBJECTS_EACH(network_spec, want, &stack.networks) {
		const struct json *n = json_first(p->state.networks);

		while (n && !slice_is(json_string(json_get(n, "Name")), want->name))
			n = json_next(n);
		if (!n)
			add_other_object(preview, "network", want->name, PREVIEW_CREATE);
		else if (strings_have(&p->replaced, json_text(p->cli->arena, n, "Id")))
			add_other_object(preview, "network", want->name, PREVIEW_REPLACE);
	}
}

int change_preview_add_plan(struct change_preview *preview, const struct plan *plan,
			    struct errmsg *msg)
{
	const struct project *p = preview->project;

	OBJECTS_EACH(plan_step, step, &plan->steps) {
		if (step->payload)
			add_payload_step(preview, step);
		else if (step->service && add_service_step(preview, step, msg) < 0)
			return ERR_INVALID;
	}
	for (const struct service *s = p->services; s < p->services + p->service_count; s++)
		if (strings_have(&plan->services, s->meta.id))
			preview->removed =
				strings_with(p->cli->arena, &preview->removed, s->spec.name);
	add_network_changes(preview);
	return 0;
}

/* ---- whether the containers are replaced ---- */

static const char *find_network_name(const struct project *p, const char *target)
{
	for (const struct json *n = json_first(p->state.networks); n; n = json_next(n))
		if (slice_is(json_string(json_get(n, "Id")), target))
			return json_text(p->cli->arena, n, "Name");
	return target;
}

/* Returns what the service's containers depend on, without what the managers fill in. */
static struct task_spec *extract_container_settings(const struct project *p,
						    const struct service *s)
{
	struct task_spec *t = model_copy(p->cli->arena, &task_spec_table, &s->spec.task_template);
	struct container_spec *c = t->container_spec;

	for (uint32_t i = 0; i < t->networks.count; i++) {
		struct network_target *n = LIST_AT(&t->networks, struct network_target, i);

		n->target = find_network_name(p, n->target);
	}
	for (uint32_t i = 0; i < c->secrets.count; i++)
		LIST_AT(&c->secrets, struct payload_reference, i)->id = nullptr;
	for (uint32_t i = 0; i < c->configs.count; i++)
		LIST_AT(&c->configs, struct payload_reference, i)->id = nullptr;
	/* ignore the placement: a container is not replaced as long as its host is still allowed */
	t->placement = nullptr;
	t->runtime = nullptr;
	c->isolation = 0;
	return t;
}

static struct list list_host_ports(struct arena *a, const struct service_spec *spec)
{
	const struct list all = spec->endpoint_spec ? spec->endpoint_spec->ports : (struct list){};
	struct list ports = { arena_array(a, all.count + 1, sizeof(struct port_config)), 0 };

	OBJECTS_EACH(port_config, port, &all)
		if (port->publish_mode == PUBLISH_HOST)
			*LIST_AT(&ports, struct port_config, ports.count++) = *port;
	return ports;
}

/* Returns true if the update replaces the containers. It predicts the managers' task_is_dirty. */
static bool needs_new_containers(const struct project *p, const struct service *old,
				 const struct service *now)
{
	const struct list had = list_host_ports(p->cli->arena, &old->spec);
	const struct list gets = list_host_ports(p->cli->arena, &now->spec);

	return strings_have(&p->replaced, old->meta.id) ||
	       !model_equal_lists(&port_config_table, &had, &gets) ||
	       labelled_joins_ingress(&old->spec) != labelled_joins_ingress(&now->spec) ||
	       !model_equal(&task_spec_table, extract_container_settings(p, old),
			    extract_container_settings(p, now));
}

/* ---- changes that no key shows ---- */

static void add_content_change(struct arena *a, struct list *keys, const char *key)
{
	keys->items = arena_grow(a, keys->items, keys->count, sizeof(struct key_change));
	*LIST_AT(keys, struct key_change, keys->count++) = (struct key_change){ .key = key };
}

/* Returns true if a secret or config gets new content. For a rollback, a changed id shows this. */
static bool has_other_content(const struct change_preview *preview, const struct list *had,
			      const struct payload_reference *r)
{
	OBJECTS_EACH(payload_reference, old, had)
		if (strcmp(old->name, r->name) == 0)
			return strings_have(&preview->renewed, r->name) ||
			       (slice_of(r->id).len && !slice_is(slice_of(old->id), r->id));
	return false;
}

static void add_renewed_payloads(const struct change_preview *preview,
				 const struct container_spec *old, const struct container_spec *c,
				 struct list *keys)
{
	const struct project *p = preview->project;
	struct arena *a = p->cli->arena;

	OBJECTS_EACH(payload_reference, r, &c->configs)
		if (has_other_content(preview, &old->configs, r))
			add_content_change(
				a, keys, arena_printf(a, "configs[%s]", shorten_name(p, r->name)));
	OBJECTS_EACH(payload_reference, r, &c->secrets) {
		const char *in_tree = projected_path_of(c, r);

		if (!has_other_content(preview, &old->secrets, r))
			continue;
		add_content_change(
			a, keys,
			in_tree ? arena_printf(a, "volumes[%s]", strchr(in_tree, '/')) :
				  arena_printf(a, "secrets[%s]", shorten_name(p, r->name)));
	}
}

static bool has_other_label(const struct labels *a, const struct labels *b, const char *key)
{
	return !slice_equal(slice_of(labels_get(a, key)), slice_of(labels_get(b, key)));
}

/* Adds the images and the release's folders that have new content under their old names. */
static void add_renewed_files(struct arena *a, const struct container_spec *old,
			      const struct container_spec *c, struct list *keys)
{
	if (strcmp(old->image, c->image) == 0 &&
	    has_other_label(&old->labels, &c->labels, PUSHED_LABEL))
		add_content_change(a, keys, "image");
	if (has_other_label(&old->labels, &c->labels, PROJECTS_FILES_LABEL))
		add_content_change(a, keys, "volumes");
	OBJECTS_EACH(mount, m, &c->mounts) {
		const struct mount *was = persistent_find_mount(old, m->target);
		const struct slice version = projects_version_of(m->source);

		if (was && version.len && !slice_equal(version, projects_version_of(was->source)))
			add_content_change(a, keys, arena_printf(a, "volumes[%s]", m->target));
	}
}

/* ---- the comparison ---- */

static const struct service *find_planned(const struct change_preview *preview, const char *name)
{
	OBJECTS_EACH(service, s, &preview->planned)
		if (strcmp(s->spec.name, name) == 0)
			return s;
	return nullptr;
}

/* Fills after->services with the services that the project would have after the command. */
static void apply_planned_services(const struct change_preview *preview, struct project *after)
{
	const struct project *p = preview->project;

	after->services = arena_array(p->cli->arena, p->service_count + preview->planned.count + 1,
				      sizeof(*p->services));
	after->service_count = 0;
	for (const struct service *s = p->services; s < p->services + p->service_count; s++)
		if (!find_planned(preview, s->spec.name) &&
		    !strings_have(&preview->removed, s->spec.name))
			after->services[after->service_count++] = *s;
	OBJECTS_EACH(service, s, &preview->planned) {
		const struct service *stored = objects_find_named(&p->state.services, s->spec.name);

		after->services[after->service_count] = *s;
		after->services[after->service_count++].job_status =
			stored ? stored->job_status : nullptr;
	}
}

static int describe_version(struct project_version *version, struct strings *secrets,
			    struct errmsg *msg)
{
	struct project *p = &version->project;

	stored_services_declare(p);
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		struct replicated_mode *mode = d->spec->mode.replicated;

		/* The managers would store the default of one replica. */
		if (mode && !mode->replicas) {
			mode->replicas = arena_new(p->cli->arena, sizeof(*mode->replicas));
			*mode->replicas = 1;
		}
		key_changes_add_secrets(p->cli->arena, &d->container->env, secrets);
	}
	version->file = as_compose_file_describe(p, msg);
	return version->file ? 0 : ERR_INVALID;
}

static const struct tree *find_member(const struct tree *parent, const char *key)
{
	const struct tree *member = parent ? parent->first : nullptr;

	while (member && strcmp(member->key, key) != 0)
		member = member->next;
	return member;
}

/* Returns the keys and variables of d in this version, which are empty if d is NULL. */
static struct described_service find_description(const struct project_version *version,
						 const struct declared_service *d)
{
	if (!d)
		return (struct described_service){};
	return (struct described_service){
		.keys = find_member(tree_find(version->file, "services"), d->details->key),
		.env = d->details->env,
	};
}

struct comparison {
	struct change_preview *preview;
	struct project_version before, after;
	struct strings secrets; /* values to hide */
	struct project_record record; /* empty if the swarm has none */
	struct list changes; /* struct object_change */
};

/* Returns true if the service uses a variable whose name suggests a secret, in a recent release or
 * in the command's files. */
static bool interpolates_secret(const struct comparison *x, const char *key)
{
	const struct declared_service *d = project_find_key(x->preview->project, slice_of(key));

	OBJECTS_EACH(project_variables, v, &x->record.variables) {
		if (!slice_is(slice_of(v->service), key))
			continue;
		if (key_changes_has_secret_name(&v->set))
			return true;
	}
	return d && (key_changes_has_secret_name(&d->details->set_variables) ||
		     key_changes_has_secret_name(&d->details->unset_variables));
}

static void compare_service(struct comparison *x, const struct declared_service *d)
{
	const struct project *p = x->preview->project;
	struct arena *a = p->cli->arena;
	const struct declared_service *old = project_find(&x->before.project, d->spec->name);
	const struct described_service was = find_description(&x->before, old);
	struct described_service is = find_description(&x->after, d);

	is.interpolates_secret = interpolates_secret(x, d->details->key);
	struct object_change change = { "service", d->details->key, PREVIEW_CREATE,
					key_changes_list(a, &was, &is, &x->secrets) };

	if (old) {
		const struct container_spec *had = old->stored->spec.task_template.container_spec;
		const struct container_spec *gets = d->stored->spec.task_template.container_spec;
		const uint32_t count = change.keys.count;

		add_renewed_payloads(x->preview, had, gets, &change.keys);
		const bool replaces = change.keys.count > count ||
				      needs_new_containers(p, old->stored, d->stored);

		add_renewed_files(a, had, gets, &change.keys);
		change.action = replaces ? PREVIEW_REPLACE : PREVIEW_UPDATE;
	}
	if (change.action != PREVIEW_UPDATE || change.keys.count)
		add_object_change(a, &x->changes, change);
}

static bool has_declaration(const struct project_version *version, const char *section,
			    const struct tree *entry)
{
	for (const struct tree *e = tree_items(version->file, section); e; e = e->next)
		if (strcmp(tree_text(e, "name"), tree_text(entry, "name")) == 0)
			return true;
	return false;
}

/* Returns true if the volume exists. It also asks the engine, because the swarm does not know a
 * volume of Docker's Compose before the takeover. */
static bool has_volume(const struct project *p, const char *name)
{
	struct arena *a = p->cli->arena;
	struct errmsg ignored = { "" };
	const struct json *found = nullptr;

	return project_volume_find(p, name) ||
	       cli_get(p->cli, a, cli_path(a, "/volumes/%s", name), &found, &ignored) == 0;
}

/* Adds the volumes and networks that are new or no longer used. An unused volume is never removed,
 * and a network only after the deploy has succeeded. */
static void compare_declarations(struct comparison *x)
{
	struct change_preview *preview = x->preview;
	const struct project *p = preview->project;

	for (const struct tree *e = tree_items(x->after.file, "volumes"); e; e = e->next)
		if (!has_declaration(&x->before, "volumes", e) && !tree_is_true(e, "external") &&
		    !has_volume(p, tree_text(e, "name")))
			add_other_object(preview, "volume", e->key, PREVIEW_CREATE);
	for (const struct tree *e = tree_items(x->before.file, "volumes"); e; e = e->next)
		if (!has_declaration(&x->after, "volumes", e))
			add_other_object(preview, "volume", e->key, PREVIEW_REMOVE);
	for (const struct tree *e = tree_items(x->before.file, "networks"); e; e = e->next)
		if (!has_declaration(&x->after, "networks", e))
			add_other_object(preview, "network", e->key, PREVIEW_REMOVE);
}

static int compare_versions(struct comparison *x, struct errmsg *msg)
{
	const struct change_preview *preview = x->preview;
	const struct project *before = &x->before.project, *after = &x->after.project;
	struct arena *a = before->cli->arena;
	struct errmsg why = { "" };
	const int err = objects_get(before->cli, a, cli_path(a, "/swarm/projects/%s", before->name),
				    &project_record_table, &x->record, &why);

	if (err < 0 && err != ERR_NOT_FOUND)
		return errmsg_set(msg, err, "%s", why.text);
	apply_planned_services(preview, &x->after.project);
	if (describe_version(&x->before, &x->secrets, msg) < 0 ||
	    describe_version(&x->after, &x->secrets, msg) < 0)
		return ERR_INVALID;
	for (uint32_t i = 0; i < after->count; i++)
		if (find_planned(preview, after->declared[i].spec->name))
			compare_service(x, &after->declared[i]);
	for (uint32_t i = 0; i < before->count; i++) {
		const struct declared_service *d = &before->declared[i];

		if (!project_find(after, d->spec->name))
			add_object_change(a, &x->changes,
					  (struct object_change){ "service", d->details->key,
								  .action = PREVIEW_REMOVE });
	}
	compare_declarations(x);
	OBJECTS_EACH(object_change, other, &preview->others)
		add_object_change(a, &x->changes, *other);
	return 0;
}

/* ---- printing ---- */

static const char *word_action(const struct object_change *c)
{
	const bool is_service = strcmp(c->kind, "service") == 0;

	switch (c->action) {
	case PREVIEW_CREATE:
		return "new";
	case PREVIEW_UPDATE:
		return "changed, keeps its containers";
	case PREVIEW_REPLACE:
		return is_service ? "changed, gets new containers" : "replaced";
	case PREVIEW_REMOVE:
		break;
	}
	if (is_service)
		return "removed";
	return strcmp(c->kind, "volume") == 0 ? "no longer used, keeps its data" : "no longer used";
}

static void write_change_as_text(const struct object_change *c, struct buf *out)
{
	buf_printf(out, "%s %s: %s\n", c->kind, c->name, word_action(c));
	OBJECTS_EACH(key_change, k, &c->keys) {
		if (!k->old && !k->now)
			buf_printf(out, "  %s: new content\n", k->key);
		else if (c->action == PREVIEW_CREATE)
			buf_printf(out, "  %s: %s\n", k->key, k->now);
		else
			buf_printf(out, "  %s: %s -> %s\n", k->key, k->old ? k->old : "(none)",
				   k->now ? k->now : "(none)");
	}
}

static void write_change_as_json(const struct object_change *c, struct buf *out)
{
	static const char *const actions[] = { "create", "update", "replace", "remove" };
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	json_printf(&w, "'Kind':%s,'Name':%s,'Action':%s", c->kind, c->name, actions[c->action]);
	json_put_array(&w, "Changes");
	OBJECTS_EACH(key_change, k, &c->keys) {
		json_open_object(&w);
		json_put_str(&w, "Key", k->key);
		if (k->old)
			json_put_str(&w, "Old", k->old);
		if (k->now)
			json_put_str(&w, "New", k->now);
		json_close_object(&w);
	}
	json_close_array(&w);
	json_close_object(&w);
	buf_add_char(out, '\n');
}

int change_preview_print(struct change_preview *preview, struct errmsg *msg)
{
	struct comparison x = { preview, .before.project = *preview->project,
				.after.project = *preview->project };
	struct cli real = preview->project->edge->plain;
	struct buf out;

	if (compare_versions(&x, msg) < 0)
		return ERR_INVALID;
	buf_init(&out, CLI_TEXT_MAX);
	OBJECTS_EACH(object_change, c, &x.changes) {
		if (preview->is_json)
			write_change_as_json(c, &out);
		else
			write_change_as_text(c, &out);
	}
	if (!x.changes.count && !preview->is_json)
		buf_add_str(&out, "No service, network or volume would change.\n");
	cli_write(&real, CLI_OUT, &out);
	buf_done(&out);
	return 0;
}
