/* Implements node_file.h. */
#include "applets/daemon/store/node_file.h"
#include <stdio.h>
#include "applets/daemon/store/datadir.h"
#include "codec/json.h"
#include "io/file.h"

enum { NODE_FILE_MAX = 65536 };

static int node_path(const char *data_dir, char path[FILE_PATH_MAX], struct errmsg *msg)
{
	int n = snprintf(path, FILE_PATH_MAX, "%s/" DATADIR_NODE, data_dir);

	if (n < 0 || n >= FILE_PATH_MAX)
		return errmsg_set(msg, ERR_INVALID, "%s: path too long", data_dir);
	return 0;
}

int node_file_parse(struct arena *a, struct slice text, struct manager_config *node, int *founder,
		    struct errmsg *msg)
{
	const struct json *root, *raft_id;
	uint64_t id = 1;

	if (json_parse(a, text, &root, msg) < 0)
		return ERR_CORRUPT;
	raft_id = json_get(root, "RaftID");
	if (raft_id && slice_to_u64(json_string(raft_id), UINT64_MAX, &id) < 0)
		return errmsg_set(msg, ERR_CORRUPT, "RaftID is not a number");
	if (json_string(json_get(root, "NodeID")).len == 0)
		return errmsg_set(msg, ERR_CORRUPT, "no NodeID");
	node->node_id = json_text(a, root, "NodeID");
	node->raft_id = id;
	node->listen_addr = json_text(a, root, "ListenAddr");
	node->advertise_addr = json_text(a, root, "AdvertiseAddr");
	node->advertise_fixed = json_is_true(json_get(root, "AdvertiseFixed"));
	node->advertise_named =
		json_get(root, "AdvertiseNamed") ? json_text(a, root, "AdvertiseNamed") : NULL;
	node->data_path_named = json_text(a, root, "DataPathNamed");
	node->follows_manager = json_is_true(json_get(root, "FollowsManager"));
	node->is_clone = json_is_true(json_get(root, "Clone"));
	node->wishes = json_text(a, root, "Wishes");
	node->contacts = (struct strings){ 0 };
	for (const struct json *e = json_first(json_get(root, "Managers")); e; e = json_next(e))
		node->contacts = strings_with(a, &node->contacts, arena_str(a, json_string(e)));
	*founder = json_is_true(json_get(root, "Founder"));
	return 0;
}

int node_file_load(struct arena *a, const char *data_dir, struct manager_config *node, int *founder,
		   struct errmsg *msg)
{
	char path[FILE_PATH_MAX];
	struct buf text;
	int err = node_path(data_dir, path, msg);

	if (err < 0)
		return err;
	buf_init(&text, NODE_FILE_MAX);
	err = file_read(path, NODE_FILE_MAX, &text, msg);
	if (err == 0 && node_file_parse(a, buf_slice(&text), node, founder, msg) < 0)
		err = errmsg_prefix(msg, ERR_CORRUPT, "%s: damaged, restore it from a backup",
				    path);
	buf_done(&text);
	return err;
}

void node_file_build(const struct manager_config *node, int founder, struct buf *out)
{
	struct json_writer w;
	char raft_id[24];

	json_begin(&w, out);
	json_open_object(&w);
	json_put_str(&w, "NodeID", node->node_id);
	/* A string, because some programs read numbers as doubles. */
	snprintf(raft_id, sizeof(raft_id), "%llu", (unsigned long long)node->raft_id);
	json_put_str(&w, "RaftID", raft_id);
	json_put_bool(&w, "Founder", founder);
	json_put_str(&w, "ListenAddr", node->listen_addr);
	json_put_str(&w, "AdvertiseAddr", node->advertise_addr);
	json_put_bool(&w, "AdvertiseFixed", node->advertise_fixed);
	if (node->advertise_named)
		json_put_str(&w, "AdvertiseNamed", node->advertise_named);
	if (slice_of(node->data_path_named).len)
		json_put_str(&w, "DataPathNamed", node->data_path_named);
	if (founder && node->wishes)
		json_put_str(&w, "Wishes", node->wishes);
	if (node->follows_manager)
		json_put_bool(&w, "FollowsManager", 1);
	if (node->is_clone)
		json_put_bool(&w, "Clone", 1);
	json_put_strings(&w, "Managers", node->contacts.items, node->contacts.count);
	json_close_object(&w);
	buf_add_char(out, '\n');
}

int node_file_save(const char *data_dir, const struct manager_config *node, int founder,
		   struct errmsg *msg)
{
	char path[FILE_PATH_MAX];
	struct buf text;
	int err = node_path(data_dir, path, msg);

	if (err < 0)
		return err;
	buf_init(&text, NODE_FILE_MAX);
	node_file_build(node, founder, &text);
	err = file_write(path, buf_slice(&text), 0600, FILE_DURABLE, msg);
	buf_done(&text);
	return err;
}

int node_file_exists(const char *data_dir)
{
	struct manager_config node;
	struct errmsg msg;
	struct arena a;
	int err, founder;

	arena_init(&a);
	err = node_file_load(&a, data_dir, &node, &founder, &msg);
	arena_done(&a);
	return err != ERR_NOT_FOUND;
}
