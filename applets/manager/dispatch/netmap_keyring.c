/* Selects the routes' secrets that a node may receive. Implements netmap_keyring of netmap.h. */
#include <string.h>
#include "applets/manager/dispatch/netmap.h"
#include "applets/manager/state/error_pages.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/settings.h"

bool netmap_has_pages(const struct netmap_feed *f)
{
	for (struct map_entry *e = map_first(&f->secrets); e; e = map_next(e))
		if (strstr(e->value, KEYRING_PAGE))
			return true;
	return f->routes.defaults && strstr(f->routes.defaults, "error-page=");
}

/* Adds the error pages last, and only while they fit, so that they never displace a certificate. */
static void add_error_pages(const struct state *s, const struct map *names, struct buf *text)
{
	for (struct map_entry *e = map_from(names, SLICE(KEYRING_PAGE));
	     e && slice_has_prefix(e->key, KEYRING_PAGE); e = map_next(e)) {
		const char *data = error_pages_data(s, e->key.data + strlen(KEYRING_PAGE));

		if (data && text->len + e->key.len + strlen(data) + sizeof(" \n") < KEYRING_MAX)
			buf_printf(text, "%s %s\n", e->key.data, data);
	}
}

struct session_keyring *netmap_keyring(const struct netmap_feed *f, const struct state *s,
				       const struct node *node, struct arena *a)
{
	struct session_keyring *keyring = arena_new(a, sizeof(*keyring));
	int is_manager = node->spec.role == ROLE_MANAGER;
	int is_trusted = settings_of_node(&node->spec).has_tls_keys;
	const char *page =
		state_cluster(s) ? error_pages_default(a, &state_cluster(s)->spec) : NULL;
	struct map names;
	struct buf text;

	map_init(&names);
	buf_init(&text, KEYRING_MAX);
	for (struct map_entry *e = map_first(&f->secrets); e; e = map_next(e))
		for (struct slice rest = slice_of(e->value); rest.len;)
			map_set(&names, slice_cut(&rest, '\n'), NULL);
	for (struct map_entry *e = map_first(&names); e; e = map_next(e)) {
		int is_keepers = slice_has_prefix(e->key, KEYRING_KEEPER);
		const struct payload *p =
			state_find_name(s, OBJECT_SECRET, e->key.data + is_keepers);
		int is_allowed =
			is_manager || slice_is(e->key, KEYRING_THUMBPRINT) ||
			(is_trusted && !is_keepers && !slice_is_nocase(e->key, KEYRING_ACCOUNT));

		if (!p || !is_allowed || strlen(p->spec.data) > KEYRING_SECRET_MAX)
			continue;
		buf_printf(&text, "%s ", e->key.data);
		buf_add_str(&text, p->spec.data);
		buf_add_char(&text, '\n');
	}
	if (page)
		map_set(&names, slice_of(arena_printf(a, KEYRING_PAGE "%s", page)), NULL);
	add_error_pages(s, &names, &text);
	keyring->data = arena_str(a, buf_slice(&text));
	keyring->acme = is_manager && !f->is_sealed && map_find(&names, SLICE(KEYRING_ACCOUNT));
	buf_wipe(&text);
	map_done(&names);
	return *keyring->data || keyring->acme ? keyring : NULL;
}
