/* Implements destroy_plan.h. */
#include "applets/stack/compose/destroy/destroy_plan.h"
#include <stdckdint.h>
#include <string.h>
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/model/answer.h"
#include "applets/stack/compose/disk_usage.h"
#include "applets/swarm/volume/volume_show.h"

struct planning {
	const struct volume_owner *owner;
	struct arena *arena;
	struct destroy_plan *plan;
	struct list volumes; /* struct volume_answer: all of the swarm */
};

int destroy_plan_read_objects(const struct project *p, struct arena *a, bool has_backups,
			      struct destroy_answer *out, struct errmsg *msg)
{
	const struct cli_request r = { .path = cli_path(a, "/swarm/projects/%s/destroy?backups=%s",
							p->name, has_backups ? "1" : "0") };
	const struct json *json = nullptr;
	const int err = cli_call_shown(p->cli, &r, a, &json, msg);

	answer_decode(a, &destroy_answer_table, json, out);
	if (err == ERR_NOT_FOUND)
		return errmsg_set(
			msg, err,
			"the managers are too old to destroy a project: run 'swarmbox upgrade'");
	return err;
}

static void add_entry(struct planning *x, const char *host, struct project_object what)
{
	struct list *all = &x->plan->entries;

	all->items = arena_grow(x->arena, all->items, all->count, sizeof(struct destroy_entry));
	*LIST_AT(all, struct destroy_entry, all->count++) = (struct destroy_entry){ host, what };
	x->plan->has_work |= !*what.kept_for;
}

static void keep_payload(struct planning *x, int kind, const char *name)
{
	struct list *all = &x->plan->kept[kind];

	all->items = arena_grow(x->arena, all->items, all->count, sizeof(struct stack_payload));
	*LIST_AT(all, struct stack_payload, all->count++) =
		(struct stack_payload){ .spec.name = name };
}

static void add_object(struct planning *x, const struct project_object *object)
{
	add_entry(x, "", *object);
	if (strcmp(object->type, "secret") == 0 && *object->kept_for)
		keep_payload(x, PAYLOAD_SECRET, object->name);
	if (strcmp(object->type, "config") == 0 && *object->kept_for)
		keep_payload(x, PAYLOAD_CONFIG, object->name);
	if (strcmp(object->type, "login") == 0 || strcmp(object->type, "token") == 0)
		x->plan->has_logins = x->plan->has_work = true;
	if (strcmp(object->type, "backups") == 0 && !*object->kept_for)
		x->plan->repository = object->name;
}

/* ---- data ---- */

static const char *name_users(struct arena *a, const struct strings *users)
{
	if (users->count == 1)
		return arena_printf(a, "used by %s", users->items[0]);
	return arena_printf(a, "used by %s and %u more", users->items[0], users->count - 1);
}

static const struct volume_answer *find_volume(const struct planning *x, const char *name)
{
	OBJECTS_EACH(volume_answer, v, &x->volumes) {
		if (strcmp(v->stored.name, name) == 0)
			return v;
	}
	return nullptr;
}

/* Returns true for a volume that was restored from a backup, and that no project has mounted. The
 * inventory lists it only for the project from whose backup it came. */
static bool is_restored_copy(const struct volume_answer *v)
{
	return slice_of(v->stored.restored_from).len && !v->stored.stacks.count;
}

/* Returns true if the host has data under the volume's name that the project has never had. */
static bool is_strange(const struct planning *x, const struct volume_answer *v,
		       const struct holder_answer *h)
{
	if (h->standing == HOLDER_DOOMED || persistent_path(v->stored.name))
		return false;
	if (is_restored_copy(v))
		return h->standing != HOLDER_HOME;
	return !volume_owner_has_holder(x->owner, v, h);
}

/* Returns true if the data is on external storage, such as NFS. The volume's driver might delete it
 * for all its users, also outside the swarm. */
static bool is_on_other_storage(const struct volume_answer *v)
{
	OBJECTS_EACH(holder_answer, h, &v->holders) {
		if (h->is_shared)
			return true;
	}
	return false;
}

/* Returns why the item stays on all hosts, with its copies; or nullptr. */
static const char *explain_untouched(const struct planning *x, const struct disk_item *item)
{
	const struct volume_answer *v = find_volume(x, item->name);

	if (item->other_users.count)
		return name_users(x->arena, &item->other_users);
	if (item->kind == DATA_KIND_EXTERNAL || item->kind == DATA_KIND_OTHER || !v)
		return "external";
	if (volume_answer_home(v) && is_strange(x, v, volume_answer_home(v)))
		return "never mounted by this project";
	if (is_on_other_storage(v))
		return "its data is on external storage";
	return is_restored_copy(v) ? nullptr : volume_owner_explain_borrowed(x->owner->project, v);
}

/* Returns why `destroy` keeps the data of this row on the row's host, or "" if it deletes the
 * data. */
static const char *explain_kept_data(const struct planning *x, const struct disk_row *row)
{
	const char *untouched = explain_untouched(x, row->item);

	if (untouched)
		return untouched;
	if (strcmp(row->type, "copy") == 0)
		return "";
	if (!disk_answer_is_deletable(row->item))
		return "outside the swarm's own folder";
	const struct volume_answer *v = find_volume(x, row->item->name);

	OBJECTS_EACH(holder_answer, h, &v->holders) {
		if (strcmp(h->node_id, row->node_id) != 0)
			continue;
		if (is_strange(x, v, h))
			return "never mounted by this project";
		if (h->node_state == HOLDER_NODE_REMOVED)
			return "its host has left the swarm";
		/* The engine removes a volume that is bound to a folder by its `device` option, but
		 * leaves the files there. */
		if (slice_of(row->item->device).len &&
		    (h->standing == HOLDER_LEFT || strcmp(row->type, "data") == 0))
			return arena_printf(x->arena, "its files are in %s", row->item->device);
	}
	return "";
}

static const char *explain_kept_image(struct arena *a, const struct disk_image *image)
{
	if (image->other_users.count)
		return name_users(a, &image->other_users);
	return image->is_built ? "" : "not built for this project";
}

static void add_row(struct planning *x, const struct disk_row *row)
{
	struct project_object what = { row->type, row->name, .kept_for = "" };

	if (row->bytes)
		what.bytes = answer_number(x->arena, *row->bytes);
	if (row->item && strcmp(row->type, "data") == 0)
		what.type = answer_name(x->arena, row->item->kind_text);
	if (row->item)
		what.kept_for = explain_kept_data(x, row);
	if (row->image)
		what.kept_for = explain_kept_image(x->arena, row->image);
	x->plan->has_built_images |= row->image && row->image->is_built;
	add_entry(x, row->host, what);
}

static void add_volume(struct planning *x, const struct disk_item *item)
{
	struct destroy_volume doomed = { item->name, item->title,
					 .deletes_data = disk_answer_is_deletable(item) };
	struct list *all = &x->plan->volumes;

	if (explain_untouched(x, item))
		return;
	const struct volume_answer *v = find_volume(x, item->name);

	OBJECTS_EACH(holder_answer, h, &v->holders) {
		if (is_strange(x, v, h))
			doomed.spared = doomed.spared ? arena_printf(x->arena, "%s,%s",
								     doomed.spared, h->node_id) :
							h->node_id;
	}
	all->items = arena_grow(x->arena, all->items, all->count, sizeof(doomed));
	*LIST_AT(all, struct destroy_volume, all->count++) = doomed;
	x->plan->has_work = true;
}

int destroy_plan_read(const struct volume_owner *owner, bool has_backups, struct destroy_plan *out,
		      struct errmsg *msg)
{
	const struct project *p = owner->project;
	struct planning x = { owner, p->cli->arena, .plan = out };
	struct destroy_answer stored;
	struct disk_usage usage;

	*out = (struct destroy_plan){};
	if (destroy_plan_read_objects(p, x.arena, has_backups, &stored, msg) < 0 ||
	    disk_usage_measure(p, &usage, msg) < 0 ||
	    volume_query_list(p->cli, x.arena, "/swarm/volumes", &x.volumes, msg) < 0)
		return ERR_IO;
	OBJECTS_EACH(project_object, object, &stored.objects)
		add_object(&x, object);
	OBJECTS_EACH(disk_row, row, &usage.rows)
		add_row(&x, row);
	OBJECTS_EACH(disk_item, item, &usage.answer.items)
		add_volume(&x, item);
	OBJECTS_EACH(disk_host, host, &usage.answer.hosts) {
		if (host->is_ready && !strings_have(&usage.silent_hosts, host->host))
			out->ready_nodes = strings_with(x.arena, &out->ready_nodes, host->node_id);
	}
	out->silent_hosts = usage.silent_hosts;
	return 0;
}

/* ---- printing ---- */

enum { TYPE, NAME, HOST, SIZE, REASON, REMOVED, BYTES, COLUMNS };

static const struct column columns[COLUMNS] = {
	{ "TYPE", "Type" },	{ "NAME", "Name" },	  { "HOST", "Host" },	{ "SIZE", "Size" },
	{ "REASON", "Reason" }, { "REMOVED", "Removed" }, { "BYTES", "Bytes" },
};

static void add_line(struct arena *a, struct rows *rows, const struct destroy_entry *e)
{
	const uint64_t *bytes = e->what.bytes;
	const char *unknown = *e->host ? "N/A" : "";
	const char *cells[COLUMNS] = {
		[TYPE] = e->what.type,
		[NAME] = e->what.name,
		[HOST] = e->host,
		[SIZE] = bytes ? volume_show_size(a, *bytes) : unknown,
		[REASON] = e->what.kept_for,
		[REMOVED] = *e->what.kept_for ? "false" : "true",
		[BYTES] = bytes ? arena_printf(a, "%ju", *bytes) : "null",
	};

	memcpy((void *)rows_add(rows), (const void *)cells, rows->width * sizeof(*cells));
}

static void write_tables(const struct project *p, const struct destroy_plan *plan, struct buf *out)
{
	struct arena *a = p->cli->arena;
	struct rows removed, kept;
	uint64_t total = 0;

	rows_init(&removed, a, columns, REASON);
	rows_init(&kept, a, columns, REMOVED);
	OBJECTS_EACH(destroy_entry, e, &plan->entries) {
		add_line(a, *e->what.kept_for ? &kept : &removed, e);
		if (!*e->what.kept_for && e->what.bytes && ckd_add(&total, total, *e->what.bytes))
			total = UINT64_MAX;
	}
	if (removed.count) {
		buf_printf(out, "Destroying %s removes:\n", p->name);
		rows_write(&removed, ROWS_TABLE, out);
		buf_printf(out, "Total: %s\n", volume_show_size(a, total));
	}
	if (kept.count) {
		buf_printf(out, "%sThis stays:\n", removed.count ? "\n" : "");
		rows_write(&kept, ROWS_TABLE, out);
	}
	if (plan->has_built_images)
		buf_add_str(out, "The cache of the builds stays, too: 'docker builder prune' "
				 "empties it for all projects.\n");
}

int destroy_plan_print(const struct project *p, const struct destroy_plan *plan,
		       enum rows_form form, struct errmsg *msg)
{
	struct arena *a = p->cli->arena;
	struct rows rows;
	struct buf out;
	int err = 0;

	buf_init(&out, CLI_TEXT_MAX);
	if (form == ROWS_TABLE) {
		write_tables(p, plan, &out);
	} else {
		rows_init(&rows, a, columns, COLUMNS);
		rows.json_columns = 1U << REMOVED | 1U << BYTES;
		OBJECTS_EACH(destroy_entry, e, &plan->entries)
			add_line(a, &rows, e);
		rows_write(&rows, form, &out);
		err = rows_finish(p->cli->options, a, &out, msg);
	}
	cli_write(p->cli, CLI_OUT, &out);
	buf_done(&out);
	return err;
}
