/* The tables of disk_answer.h. The order of the rows is that of an answer's members. */
#include "applets/lib/model/disk_answer.h"
#include "applets/lib/model/answer.h"
#include "model_private.h"

static const char *const use_names[] = {
	[DISK_USE_OTHER] = "",
	[DISK_USE_DATA] = "data",
	[DISK_USE_COPY] = "copy",
	[DISK_USE_OLD] = "old data",
	nullptr,
};
static const struct field place_fields[] = {
	ROW(disk_place, node_id, "NodeID", FIELD_STRING, 0),
	ROW(disk_place, host, "Host", FIELD_STRING, 0),
	ANSWER_OPEN_ENUM(disk_place, use, "Use", use_names),
	ROW(disk_place, bytes, "Bytes", FIELD_U64_OPT, 0),
	ROW(disk_place, has_outdated, "Outdated", FIELD_BOOL, OMIT),
	{},
};
static const struct table place_table = { "DiskPlace", sizeof(struct disk_place), TABLE_NO_EXTRA,
					  place_fields };

static const char *const kind_names[] = {
	[DATA_KIND_OTHER] = "",
	[DATA_KIND_VOLUME] = "volume",
	[DATA_KIND_ANONYMOUS] = "anonymous volume",
	[DATA_KIND_OWN_FOLDER] = "own folder",
	[DATA_KIND_RELEASES] = "release files",
	[DATA_KIND_CHECKOUT] = "checkout",
	[DATA_KIND_HOST_PATH] = "host path",
	[DATA_KIND_EXTERNAL] = "external volume",
	nullptr,
};
static const struct field item_fields[] = {
	ROW(disk_item, name, "Name", FIELD_STRING, 0),
	ROW(disk_item, title, "Title", FIELD_STRING, 0),
	ANSWER_OPEN_ENUM(disk_item, kind, "Kind", kind_names),
	ROW(disk_item, mounts, "Mounts", FIELD_STRINGS, 0),
	ROW(disk_item, is_mounted, "Mounted", FIELD_BOOL, 0),
	ROW(disk_item, other_users, "OtherUsers", FIELD_STRINGS, 0),
	ROW_TABLE(disk_item, places, "Places", FIELD_LIST, 0, &place_table),
	ROW(disk_item, device, "Device", FIELD_STRING, OMIT),
	{},
};
static const struct table item_table = { "DiskItem", sizeof(struct disk_item), TABLE_NO_EXTRA,
					 item_fields };

static const struct field image_fields[] = {
	ROW(disk_image, name, "Name", FIELD_STRING, 0),
	ROW(disk_image, marks, "Marks", FIELD_STRINGS, 0),
	ROW(disk_image, is_built, "Built", FIELD_BOOL, 0),
	ROW(disk_image, other_users, "OtherUsers", FIELD_STRINGS, 0),
	{},
};
static const struct table image_table = { "DiskImage", sizeof(struct disk_image), TABLE_NO_EXTRA,
					  image_fields };

static const struct field host_fields[] = {
	ROW(disk_host, node_id, "NodeID", FIELD_STRING, 0),
	ROW(disk_host, host, "Host", FIELD_STRING, 0),
	ROW(disk_host, is_ready, "Ready", FIELD_BOOL, 0),
	ROW(disk_host, is_measuring, "Measuring", FIELD_BOOL, 0),
	ROW(disk_host, log_bytes, "LogBytes", FIELD_U64_OPT, 0),
	{},
};
static const struct table host_table = { "DiskHost", sizeof(struct disk_host), TABLE_NO_EXTRA,
					 host_fields };

static const struct field answer_fields[] = {
	ROW_TABLE(disk_answer, items, "Data", FIELD_LIST, 0, &item_table),
	ROW_TABLE(disk_answer, images, "Images", FIELD_LIST, 0, &image_table),
	ROW_TABLE(disk_answer, hosts, "Hosts", FIELD_LIST, 0, &host_table),
	{},
};
const struct table disk_answer_table = { "Disks", sizeof(struct disk_answer), TABLE_NO_EXTRA,
					 answer_fields };

static const struct field object_fields[] = {
	ROW(project_object, type, "Type", FIELD_STRING, 0),
	ROW(project_object, name, "Name", FIELD_STRING, 0),
	ROW(project_object, kept_for, "Stays", FIELD_STRING, OMIT),
	ROW(project_object, bytes, "Bytes", FIELD_U64_OPT, 0),
	{},
};
static const struct table object_table = { "ProjectObject", sizeof(struct project_object),
					   TABLE_NO_EXTRA, object_fields };

static const struct field destroy_fields[] = {
	ROW_TABLE(destroy_answer, objects, "Objects", FIELD_LIST, 0, &object_table),
	ROW(destroy_answer, is_deleting_images, "DeletingImages", FIELD_BOOL, 0),
	ROW(destroy_answer, awaited_hosts, "AwaitedHosts", FIELD_STRINGS, 0),
	{},
};
const struct table destroy_answer_table = { "Destroy", sizeof(struct destroy_answer),
					    TABLE_NO_EXTRA, destroy_fields };

bool disk_answer_is_deletable(const struct disk_item *item)
{
	return item->kind >= DATA_KIND_VOLUME && item->kind <= DATA_KIND_RELEASES &&
	       !item->other_users.count;
}
