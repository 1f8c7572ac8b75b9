/* Implements remaining_data.h. */
#include "applets/stack/compose/remaining_data.h"
#include "applets/lib/model/answer.h"
#include "applets/stack/compose/disk_usage.h"

/* The table of the data that stays after `down`, and the facts for the sentences below the
 * table. */
struct remains {
	struct rows rows;
	struct strings hosts; /* hosts with current data */
	struct strings old_hosts; /* hosts with outdated data under a volume's own name */
	bool is_elsewhere; /* this host lacks some of the current data */
	bool has_hidden; /* Docker's Compose cannot find some of the data by itself */
};

static void add_once(struct arena *a, struct strings *all, const char *text)
{
	if (!strings_have(all, text))
		*all = strings_with(a, all, text);
}

/* Adds a row for each host that has the current data of this volume or folder. here_id is the node
 * on which the command runs, or NULL. */
static void add_item(struct arena *a, struct remains *r, const struct disk_item *item,
		     const char *here_id)
{
	const bool is_hidden =
		item->kind == DATA_KIND_ANONYMOUS || item->kind == DATA_KIND_OWN_FOLDER;
	bool has_data = false, is_here = false;

	OBJECTS_EACH(disk_place, place, &item->places) {
		if (place->use != DISK_USE_DATA)
			continue;
		const char **cells = rows_add(&r->rows);

		cells[0] = place->host;
		cells[1] = disk_usage_mounts(a, item);
		cells[2] = answer_name(a, item->kind_text);
		cells[3] = item->title;
		add_once(a, &r->hosts, place->host);
		has_data = true;
		is_here |= slice_is(slice_of(here_id), place->node_id);
	}
	if (!has_data)
		return;
	r->has_hidden |= is_hidden;
	r->is_elsewhere |= here_id && !is_here;
	OBJECTS_EACH(disk_place, place, &item->places) {
		if (place->has_outdated && !is_hidden)
			add_once(a, &r->old_hosts, place->host);
	}
}

static const char *join_hosts(struct arena *a, const struct strings *hosts, const char *omitted)
{
	const char *text = "";

	for (uint32_t i = 0; i < hosts->count; i++) {
		if (!slice_is(slice_of(omitted), hosts->items[i]))
			text = arena_printf(a, "%s%s%s", text, *text ? " and " : "",
					    hosts->items[i]);
	}
	return text;
}

static void print_list(const struct project *p, const struct remains *r)
{
	struct buf out;

	buf_init(&out, CLI_TEXT_MAX);
	buf_printf(&out, "This data of %s stays:\n", p->name);
	rows_write(&r->rows, ROWS_TABLE, &out);
	if (r->has_hidden)
		buf_add_str(&out, "Docker's Compose does not find anonymous volumes or the "
				  "project's folders on the hosts: 'swarmbox volume export NAME' "
				  "gives you their files.\n");
	cli_write(p->cli, CLI_ERR, &out);
	buf_done(&out);
}

/* Prints on which hosts Docker's Compose would miss the current data. `here` is this host's name,
 * and is read only if r->is_elsewhere is set. */
static void tell_hosts(const struct project *p, const struct remains *r, const char *here)
{
	struct arena *a = p->cli->arena;
	const bool is_old_here = r->is_elsewhere && strings_have(&r->old_hosts, here);

	if (is_old_here || (r->is_elsewhere && !p->is_quiet))
		cli_printf(p->cli, CLI_ERR,
			   "%s current data is on %s, so Docker's Compose on this host would start "
			   "%s. To bring the data here, run 'swarmbox volume move NAME %s'.\n",
			   is_old_here ? "warning: the" : "The", join_hosts(a, &r->hosts, here),
			   is_old_here ? "with old data" : "without it", here);
	else if (r->old_hosts.count)
		cli_printf(
			p->cli, CLI_ERR,
			"warning: the current data is on %s, so Docker's Compose on %s would start "
			"with old data.\n",
			join_hosts(a, &r->hosts, nullptr), join_hosts(a, &r->old_hosts, nullptr));
}

void remaining_data_tell(const struct project *p)
{
	static const struct column columns[] = {
		{ "HOST", "Host" }, { "MOUNT", "Mount" }, { "KIND", "Kind" }, { "NAME", "Name" }
	};
	struct errmsg msg = { "" };
	struct disk_answer answer;
	struct remains r = {};
	struct host host = {};
	int err = disk_usage_read(p, &answer, &msg);

	if (err == 0 && answer.items.count)
		err = project_find_host(p->cli, &host, &msg);
	if (err < 0) {
		cli_printf(p->cli, CLI_ERR, "warning: cannot list the data that stays: %s\n",
			   msg.text);
		return;
	}
	rows_init(&r.rows, p->cli->arena, columns, sizeof(columns) / sizeof(*columns));
	OBJECTS_EACH(disk_item, item, &answer.items) {
		/* Skip the stored release files, since the checkout has them, too. */
		if (!item->is_mounted && item->kind != DATA_KIND_RELEASES)
			add_item(p->cli->arena, &r, item, host.is_here ? host.node_id : nullptr);
	}
	if (r.hosts.count && !p->is_quiet)
		print_list(p, &r);
	tell_hosts(p, &r, host.name);
}
