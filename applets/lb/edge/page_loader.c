/* Loads the routes' error pages: from configs in a swarm, and otherwise from files. See main.h. */
#include <stdio.h>
#include "applets/lb/edge/main.h"
#include "applets/lib/routes/keyring.h"
#include "base/mem.h"

static int read_error_page(struct lb_app *app, const char *name, struct buf *out,
			   struct errmsg *msg)
{
	char key[sizeof(KEYRING_PAGE) + ROUTE_NAME_MAX];

	if (!app->options.netmap)
		return file_read(name, ROUTE_PAGE_MAX, out, msg);
	/* always fits: a config's name has at most ROUTE_NAME_MAX bytes */
	(void)snprintf(key, sizeof(key), KEYRING_PAGE "%s", name);
	if (lb_read_secret(app, key, 0, out, nullptr) == 0)
		return 0;
	return errmsg_set(msg, ERR_NOT_FOUND, "this node has not received the config %s", name);
}

int lb_load_error_pages(struct lb_app *app, struct errmsg *msg)
{
	struct map *pages = &app->host.error_pages;
	struct errmsg why = { "" };
	struct buf text;

	map_done_with_values(pages);
	buf_init(&text, ROUTE_PAGE_MAX + 1);
	for (struct map_entry *e = map_first(&app->lb.router.members); e; e = map_next(e)) {
		const char *name = ((const struct lb_member *)e->value)->route->error_page;

		if (!name || map_find(pages, slice_of(name)))
			continue;
		buf_reset(&text);
		if (read_error_page(app, name, &text, &why) == 0)
			map_set(pages, slice_of(name),
				memcpy(mem_new(text.len + 1), buf_str(&text), text.len));
	}
	buf_done(&text);
	buf_wipe(&app->keyring);
	return why.text[0] ? errmsg_set(msg, ERR_INVALID, "error-page: %s", why.text) : 0;
}
