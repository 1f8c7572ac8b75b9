/* Implements defaults.h. */
#include "applets/lib/routes/defaults.h"
#include "http/parse.h"

#define LISTS "trust, accept-proxy"
#define SINGLES \
	"send-proxy, access-log, header-timeout, connect-timeout, response-timeout, " \
	"idle-timeout, hold, error-page, slow-request"

static int write_default_lines(struct arena *a, struct slice rest, struct buf *out,
			       struct errmsg *msg)
{
	for (const char *key = ""; rest.len;) {
		struct slice value = slice_trim(slice_cut(&rest, ','));

		if (slice_find(value, '=') < value.len || !http_list_has(SLICE(LISTS), key))
			key = arena_str(a, slice_trim(slice_cut(&value, '=')));
		if (!http_list_has(SLICE(LISTS "," SINGLES), key) || !value.len)
			return errmsg_set(
				msg, ERR_INVALID,
				"\"%.40s\" is not KEY=VALUE with one of " LISTS ", " SINGLES, key);
		if (route_add(out, slice_of(key), value, msg) < 0)
			return ERR_INVALID;
	}
	return 0;
}

int defaults_parse(struct arena *a, const char *list, const char **text, struct errmsg *msg)
{
	struct lb_route *route = NULL;
	struct buf lines;

	buf_init(&lines, DEFAULTS_TEXT_MAX);
	int err = write_default_lines(a, slice_trim(slice_of(list)), &lines, msg);

	if (err == 0 && lines.len)
		err = route_parse(buf_str(&lines), &route, msg);
	if (err == 0)
		*text = lines.len ? arena_str(a, buf_slice(&lines)) : NULL;
	route_free(route);
	buf_done(&lines);
	return err < 0 ? errmsg_prefix(msg, ERR_INVALID, "--route-defaults") : 0;
}

static void take_default_networks(struct lb_route *route, const struct strings *texts,
				  struct lb_networks *to)
{
	for (uint32_t i = 0, count = to->count ? 0 : texts->count; i < count; i++)
		/* cannot fail: the text was checked before */
		(void)route_take_network(route, slice_of(texts->items[i]), to);
}

void defaults_apply(struct lb_route *route, const struct lb_route *defaults)
{
	for (const struct option *o = route_options; o->name; o++)
		if ((o->kind == OPTION_DURATION || o->kind == OPTION_CHOICE) &&
		    route_is_given(&defaults->set, o) && !route_is_given(&route->set, o)) {
			struct option_number *own = (void *)((char *)&route->set + o->offset);

			memcpy(own, (const char *)&defaults->set + o->offset, sizeof(*own));
			own->given = 0;
		}
	if (route->set.mode.value == LB_UDP)
		route->set.send_proxy.value = 0;
	if (!route->set.error_page && defaults->set.error_page)
		route->error_page = arena_str(&route->arena, slice_of(defaults->set.error_page));
	take_default_networks(route, &defaults->set.trust, &route->trust);
	take_default_networks(route, &defaults->set.accept_proxy, &route->accept_proxy);
}
