/* The tables of volume.h, and its query functions. */
#include "applets/lib/model/volume.h"
#include <string.h>
#include "base/bytes.h"
#include "crypt/sha256.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/session.h"
#include "model_private.h"

enum { ANONYMOUS_LEN = 64 }; /* hex digits */
enum { DIGEST_SHIFT = 12 }; /* bits dropped from a hash, so that a JSON number holds it exactly */

const char *const holder_standing_names[] = { "unsorted", "home", "own", "left", "doomed", NULL };
const char *const tie_files_names[] = { "unknown", "filled", "bare", "unmounted", NULL };
static const char *const loss_names[] = { "failover", "waited", "forgotten", "vanished", NULL };

static const struct field holder_fields[] = {
	ROW(volume_holder, node_id, "NodeID", FIELD_STRING, 0),
	ROW(volume_holder, host, "Host", FIELD_STRING, OMIT),
	ROW_ENUM(volume_holder, standing, "Standing", holder_standing_names, 0),
	ROW(volume_holder, generation, "Generation", FIELD_U64, OMIT),
	ROW(volume_holder, step, "Step", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, identity, "Identity", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, lineage, "Line", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, store, "Store", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, is_seen, "Seen", FIELD_BOOL, OMIT),
	ROW(volume_holder, is_empty, "Empty", FIELD_BOOL, OMIT),
	ROW(volume_holder, is_shared, "Shared", FIELD_BOOL, OMIT),
	ROW(volume_holder, options, "Options", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, err, "Err", FIELD_STRING, OMIT),
	ROW(volume_holder, displaced, "Displaced", FIELD_STRINGS, OMIT),
	ROW(volume_holder, edited, "Edited", FIELD_STRINGS, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, tracked, "Tracked", FIELD_STRINGS, OMIT | FIELD_INTERNAL),
	ROW_ENUM(volume_holder, files, "Files", tie_files_names, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, device, "Device", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, is_special, "Special", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, replaceable_at, "SpareAt", FIELD_TIME, OMIT | FIELD_INTERNAL),
	ROW(volume_holder, left_at, "LeftAt", FIELD_TIME, SINCE(8) | FIELD_INTERNAL),
	ROW(volume_holder, deletes_files, "DeletesFiles", FIELD_BOOL, SINCE(8) | FIELD_INTERNAL),
	{ 0 },
};
const struct table volume_holder_table = { "VolumeHolder", sizeof(struct volume_holder),
					   TABLE_NO_EXTRA, holder_fields };

static const struct field loss_fields[] = {
	ROW_ENUM(volume_loss, cause, "Cause", loss_names, 0),
	ROW(volume_loss, at, "At", FIELD_TIME, 0),
	ROW(volume_loss, host, "Host", FIELD_STRING, OMIT),
	ROW(volume_loss, copied_at, "CopiedAt", FIELD_TIME, OMIT),
	{ 0 },
};
static const struct table loss_table = { "VolumeLoss", sizeof(struct volume_loss), TABLE_NO_EXTRA,
					 loss_fields };

static const struct field arrival_fields[] = {
	ROW(volume_arrival, folder, "Folder", FIELD_STRING, OMIT),
	ROW(volume_arrival, generation, "Generation", FIELD_U64, OMIT),
	ROW(volume_arrival, step, "Step", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume_arrival, from, "From", FIELD_STRING, OMIT),
	ROW_TABLE(volume_arrival, loss, "Loss", FIELD_POINTER, OMIT, &loss_table),
	{ 0 },
};
static const struct table arrival_table = { "VolumeArrival", sizeof(struct volume_arrival),
					    TABLE_NO_EXTRA, arrival_fields };

static const struct field move_fields[] = {
	ROW(volume_move, to, "To", FIELD_STRING, 0),
	ROW(volume_move, is_automatic, "Automatic", FIELD_BOOL, OMIT),
	ROW(volume_move, failed_at, "FailedAt", FIELD_TIME, OMIT),
	ROW_TABLE(volume_move, copy, "Copy", FIELD_STRUCT, 0, &volume_copy_table),
	{ 0 },
};
static const struct table move_table = { "VolumeMove", sizeof(struct volume_move), TABLE_NO_EXTRA,
					 move_fields };

static const struct field former_fields[] = {
	ROW(volume_former, folder, "Folder", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(volume_former, volumes, "Volumes", FIELD_STRINGS, OMIT),
	ROW_TABLE(volume_former, copy, "Copy", FIELD_STRUCT, OMIT, &volume_copy_table),
	{ 0 },
};
const struct table volume_former_table = { "VolumeFormerCopy", sizeof(struct volume_former),
					   TABLE_NO_EXTRA, former_fields };

static const struct field find_fields[] = {
	ROW(volume_find, node_id, "NodeID", FIELD_STRING, 0),
	ROW(volume_find, folder, "Folder", FIELD_STRING, FIELD_INTERNAL),
	ROW(volume_find, volumes, "Volumes", FIELD_STRINGS, OMIT),
	ROW(volume_find, generation, "Generation", FIELD_U64, OMIT),
	ROW(volume_find, step, "Step", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume_find, copied_at, "CopiedAt", FIELD_TIME, OMIT),
	ROW(volume_find, found_at, "FoundAt", FIELD_TIME, OMIT),
	ROW(volume_find, is_own, "Own", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	{ 0 },
};
const struct table volume_find_table = { "VolumeFind", sizeof(struct volume_find), TABLE_NO_EXTRA,
					 find_fields };

static const struct field volume_fields[] = {
	ROW_TABLE(volume, meta, NULL, FIELD_FLAT, 0, &meta_table),
	ROW(volume, name, "Name", FIELD_STRING, 0),
	ROW(volume, key, "Key", FIELD_STRING, OMIT),
	ROW(volume, labels, "Labels", FIELD_LABELS, OMIT),
	ROW(volume, options, "Options", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW_TABLE(volume, holders, "Holders", FIELD_LIST, OMIT, &volume_holder_table),
	ROW(volume, generation, "Generation", FIELD_U64, OMIT),
	ROW(volume, since, "Since", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume, lineage, "Line", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume, era, "Era", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume, turn, "Turn", FIELD_U64, OMIT | FIELD_INTERNAL),
	ROW(volume, set, "Group", FIELD_STRINGS, OMIT),
	ROW(volume, is_released, "Released", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(volume, folder, "Folder", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW_TABLE(volume, copy, "Copy", FIELD_POINTER, OMIT, &volume_copy_table),
	ROW_TABLE(volume, former, "FormerCopy", FIELD_POINTER, OMIT, &volume_former_table),
	ROW_TABLE(volume, finds, "FoundCopies", FIELD_LIST, OMIT, &volume_find_table),
	ROW_TABLE(volume, move, "Move", FIELD_POINTER, OMIT, &move_table),
	ROW(volume, import, "Import", FIELD_STRING, OMIT),
	ROW(volume, import_node, "ImportNodeID", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW_TABLE(volume, displaced, "DisplacedCopy", FIELD_POINTER, OMIT, &volume_find_table),
	ROW_TABLE(volume, arrival, "Arrival", FIELD_POINTER, OMIT, &arrival_table),
	ROW_TABLE(volume, loss, "Loss", FIELD_POINTER, OMIT, &loss_table),
	ROW(volume, err, "Err", FIELD_STRING, OMIT),
	ROW(volume, failed_at, "FailedAt", FIELD_TIME, OMIT),
	ROW(volume, replaced, "Replaced", FIELD_U64, OMIT),
	ROW(volume, copy_wanted_at, "CopyWantedAt", FIELD_TIME, OMIT),
	ROW(volume, needs_files, "NeedsFiles", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(volume, project, "Project", FIELD_STRING, OMIT | FIELD_INTERNAL),
	ROW(volume, writers, "Writers", FIELD_LABELS, OMIT | FIELD_INTERNAL),
	ROW(volume, stacks, "Stacks", FIELD_STRINGS, OMIT),
	ROW(volume, mounts, "Mounts", FIELD_LABELS, SINCE(8) | FIELD_INTERNAL),
	ROW(volume, restored_from, "RestoredFrom", FIELD_STRING, SINCE(8)),
	{ 0 },
};
const struct table volume_table = { "Volume", sizeof(struct volume), TABLE_NO_EXTRA,
				    volume_fields };

void volume_id(const char *name, char id[ID_LEN + 1])
{
	static const char digits[] = "0123456789abcdefghijklmnopqrstuv";
	uint8_t hash[SHA256_LEN];

	sha256(slice_of(name), hash);
	for (int i = 0; i < ID_LEN; i++)
		id[i] = digits[hash[i] % (sizeof(digits) - 1)];
	id[ID_LEN] = '\0';
}

bool volume_name_is_anonymous(const char *name)
{
	return name && strlen(name) == ANONYMOUS_LEN && !name[strspn(name, "0123456789abcdef")];
}

bool volume_name_is_valid(const char *name)
{
	static const char allowed[] = "_.-0123456789abcdefghijklmnopqrstuvwxyz"
				      "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
	size_t len = name ? strlen(name) : 0;

	return len > 0 && len <= VOLUME_NAME_MAX && strspn(name, allowed) == len &&
	       !strchr("_.-", name[0]) && !volume_name_is_anonymous(name);
}

/* The local driver keeps the data elsewhere if it mounts a device outside the host's own tree:
 * ":/export" (NFS), "//host/share" (CIFS), "tmpfs". */
bool volume_is_local(struct slice driver, struct slice device)
{
	return (!driver.len || slice_is(driver, "local")) &&
	       (!device.len || (*device.data == '/' && !slice_has_prefix(device, "//")));
}

const char *volume_bind_device(const struct labels *options)
{
	const char *device = labels_get(options, "device");

	if (!slice_has_prefix(slice_of(device), "/"))
		return NULL;
	if (slice_is(slice_of(labels_get(options, "type")), "bind")) /* Podman needs no flag then */
		return device;
	for (struct slice rest = slice_of(labels_get(options, "o")); rest.len;) {
		const struct slice flag = slice_cut(&rest, ',');

		if (slice_is(flag, "bind") || slice_is(flag, "rbind"))
			return device;
	}
	return NULL;
}

static uint64_t digest_of_pair(const char *key, struct slice value)
{
	uint8_t parts[2 * SHA256_LEN], hash[SHA256_LEN];

	sha256(slice_of(key), parts);
	sha256(value, parts + SHA256_LEN);
	sha256((struct slice){ (const char *)parts, sizeof(parts) }, hash);
	return bytes_get_u64((const char *)hash);
}

/* Returns the hash of one driver option. Podman repeats some parts of `o` as options of their own,
 * and removes two parts, so all of these are ignored. */
static uint64_t digest_of_option(const char *key, struct slice value)
{
	static const char *const repeated[] = { "UID", "GID", "SIZE", "INODES", "NOQUOTA" };
	uint64_t sum = 0;

	for (size_t i = 0; i < sizeof(repeated) / sizeof(*repeated); i++) {
		if (strcmp(key, repeated[i]) == 0)
			return 0;
	}
	if (strcmp(key, "o") != 0)
		return digest_of_pair(key, value);
	while (value.len) {
		struct slice part = slice_cut(&value, ',');

		if (!slice_is(part, "noquota") && !slice_has_prefix(part, "timeout="))
			sum += digest_of_pair(key, part);
	}
	return sum;
}

uint64_t volume_digest(const struct driver_config *driver)
{
	struct slice name = slice_of(driver->name && *driver->name ? driver->name : "local");
	const char *tag = strrchr(name.data, ':');

	if (tag && strcmp(tag, ":latest") == 0) /* the engine adds it to a plugin's name */
		name.len -= strlen(tag);
	uint64_t sum = digest_of_pair("", name);

	for (uint32_t i = 0; i < driver->options.count; i++)
		sum += digest_of_option(driver->options.items[i].key,
					slice_of(driver->options.items[i].value));
	return (sum >> DIGEST_SHIFT) + 1;
}

bool volume_is_declared(const struct mount *m)
{
	return m->volume_options && labels_get(&m->volume_options->labels, VOLUME_STACK_LABEL);
}

bool volume_is_external(const struct container_spec *c, const struct mount *m)
{
	const struct volume_options *o = m->volume_options;

	return o && !o->labels.count && !o->driver && m->source && *m->source &&
	       labels_get(&c->labels, VOLUME_STACK_LABEL);
}

struct volume_holder *volume_home(const struct volume *v)
{
	struct volume_holder *all = v ? v->holders.items : NULL;

	for (uint32_t i = 0; all && i < v->holders.count; i++) {
		if (all[i].standing == HOLDER_HOME)
			return &all[i];
	}
	return NULL;
}

struct volume_holder *volume_holder(const struct volume *v, const char *node_id)
{
	struct volume_holder *all = v && node_id ? v->holders.items : NULL;

	for (uint32_t i = 0; all && i < v->holders.count; i++) {
		if (slice_is(slice_of(all[i].node_id), node_id))
			return &all[i];
	}
	return NULL;
}

struct volume_holder *volume_source(const struct volume *v)
{
	struct volume_holder *all = v ? v->holders.items : NULL, *full = NULL, *any = NULL;
	uint32_t fulls = 0, anys = 0;

	for (uint32_t i = 0; all && i < v->holders.count; i++) {
		if (all[i].standing == HOLDER_HOME)
			return &all[i];
		if (all[i].standing == HOLDER_LEFT || all[i].standing == HOLDER_DOOMED)
			continue;
		any = &all[i];
		anys++;
		full = any->is_empty ? full : any;
		fulls += !any->is_empty;
	}
	if (fulls)
		return fulls == 1 ? full : NULL;
	return anys == 1 ? any : NULL;
}

bool volume_shares_copy(const struct volume *a, const struct volume *b)
{
	return strings_equal(&a->set, &b->set) &&
	       slice_equal(slice_of(a->folder), slice_of(b->folder)) &&
	       (a->copy && b->copy ? slice_equal(slice_of(a->copy->peer), slice_of(b->copy->peer)) :
				     a->copy == b->copy);
}

bool volume_find_is_newer(const struct volume_find *a, const struct volume_find *b)
{
	if (!b || a->generation != b->generation)
		return !b || a->generation > b->generation;
	if (a->step != b->step)
		return a->step > b->step;
	return a->is_own != b->is_own ? a->is_own : a->copied_at > b->copied_at;
}

bool volume_unpacks_import(const struct volume *v)
{
	return v->import && v->arrival && slice_is(slice_of(v->arrival->folder), v->import);
}

/* Returns the host whose report shows that the volume is a single file, or NULL. */
static const struct volume_holder *find_file_holder(const struct volume *v)
{
	const struct volume_holder *h = volume_source(v), *all = v ? v->holders.items : NULL;

	if (!all || *v->name != '/')
		return NULL;
	if (h && h->identity)
		return h->identity == LINEAGE_NO_FOLDER ? h : NULL;
	for (h = all; h < all + v->holders.count; h++) {
		if (h->identity == LINEAGE_NO_FOLDER)
			return h;
	}
	return NULL;
}

bool volume_is_file(const struct volume *v)
{
	return find_file_holder(v) != NULL;
}

const char *volume_fixed_kind(const struct volume *v)
{
	if (slice_of(labels_get(&v->options, "device")).len)
		return "mounts a device or folder of its host";
	if (!persistent_name_is_valid(v->name))
		return "has another name on each node";
	const struct volume_holder *file = find_file_holder(v);

	return file && file->is_special ? "is a socket, a pipe or a device" : NULL;
}

const char *volume_argument(struct arena *a, const char *name)
{
	char *word = arena_new(a, 2 * strlen(name) + 1), *at = word;

	for (; *name; name++) {
		if (strchr(" !\"#$&'()*;<>?[\\]`{|}", *name))
			*at++ = '\\';
		*at++ = *name;
	}
	return word;
}

/* A volume that cannot move blocks the volumes that must move with it. So the advice begins with
 * copying such volumes by hand. */
const char *volume_advise_move(struct arena *a, struct volume *const *members, uint32_t count,
			       const struct volume *v, const char *to)
{
	const struct volume *movable = volume_fixed_kind(v) ? NULL : v;
	const char *text = "";

	for (uint32_t i = 0; i < count; i++) {
		if (volume_fixed_kind(members[i]))
			text = arena_printf(a,
					    "%s%scopy %s to another node yourself, then run "
					    "'swarmbox volume forget %s --keep %s'",
					    text, *text ? ", and " : "stop its tasks, ",
					    members[i]->name, volume_argument(a, members[i]->name),
					    to);
		else if (!movable)
			movable = members[i];
	}
	if (!movable)
		return text;
	return arena_printf(a, "%s%s 'swarmbox volume move %s %s'", text, *text ? " and" : "run",
			    volume_argument(a, movable->name), to);
}

struct volume_mark volume_mark(const struct volume *v, const struct volume_holder *h)
{
	return (struct volume_mark){ v->name, h->generation, h->step,
				     v->is_released && volume_is_blank(h) ? 0 : h->identity,
				     h->standing == HOLDER_HOME ? v->lineage : 0 };
}

struct volume_mark volume_mark_of_holding(const struct session_holding *in)
{
	return in ? (struct volume_mark){ in->name, in->generation, in->step, in->identity,
					  in->line } :
		    (struct volume_mark){ 0 };
}

bool volume_is_missing(const struct volume_holder *h)
{
	return h && h->err && h->standing < HOLDER_LEFT;
}

bool volume_lacks_files(const struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	return home && v->needs_files && home->files >= TIE_BARE;
}

bool volume_may_be_newer(const struct volume_holder *h)
{
	return h->standing == HOLDER_UNSORTED && !h->is_empty && !h->is_shared;
}

bool volume_is_blank(const struct volume_holder *h)
{
	return h->is_empty && !h->generation;
}

bool volume_is_shared(const struct volume *v)
{
	const struct volume_holder *home = volume_home(v), *all = v ? v->holders.items : NULL;
	int is_shared = 0;

	if (home && home->is_seen)
		return home->is_shared;
	for (uint32_t i = 0; all && i < v->holders.count; i++) {
		if (volume_may_be_newer(&all[i]))
			return false;
		is_shared |= all[i].is_shared;
	}
	return is_shared && !home;
}
