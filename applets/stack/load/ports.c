/* A service's ports: the short form is read by lib/flags/ports.c, the long one by a table. */

#include "applets/lib/flags/ports.h"
#include "applets/stack/load/private.h"

static const char *key_of_port(struct loader *l, const struct port_config *p, const char *address)
{
	return arena_printf(l->arena, "%u/%s%s", (unsigned)p->published_port,
			    ports_protocols[p->protocol], address ? address : "");
}

/* The service that publishes a port keeps it: a second one could never be created. */
static int claim_port(struct loader *l, const struct yaml *at, const struct port_config *p)
{
	const char *key, *service = arena_str(l->arena, l->path[1]), *other;
	const struct map_entry *any;

	if (l->port_count++ == STACK_PORTS_MAX)
		return load_error(l, ERR_LIMIT, at, "the file has more than %d ports",
			STACK_PORTS_MAX);
	if (p->publish_mode == PUBLISH_HOST)
		return 0;
	if (p->protocol == PROTOCOL_SCTP)
		return load_error(l, ERR_UNSUPPORTED, at, "sctp ports can only be published in "
			"host mode");
	if (p->published_port == 0)
		return 0;
	key = key_of_port(l, p, NULL);
	/* The claim for all addresses sorts first, before those for single ones. */
	any = map_from(&l->published, slice_of(key));
	other = any && (ports_limit(p) ? slice_is(any->key, key) :
					   slice_has_prefix(any->key, key)) ?
		any->value :
		map_set(&l->published, slice_of(key_of_port(l, p, ports_limit(p))),
			(void *)(uintptr_t)service);
	if (!other)
		return 0;
	load_fail(l, at, "port %s is already published by service \"%.*s\"", key,
		  SLICE_SHOWN(slice_of(other)));
	return load_defer(l, ERR_INVALID, key, other);
}

/* Returns the earlier port that p replaces in Compose, without its claim; or NULL. */
static struct port_config *release_same_port(struct loader *l, const struct port_config *p,
					     const struct list *ports)
{
	for (uint32_t i = 0; i < ports->count; i++) {
		struct port_config *old = LIST_AT(ports, struct port_config, i);

		if (old->target_port != p->target_port ||
		    old->published_port != p->published_port || old->protocol != p->protocol ||
		    !slice_equal(slice_of(old->host_ip), slice_of(p->host_ip)))
			continue;
		if (old->host_family && p->host_family && old->host_family != p->host_family)
			continue;
		if (old->publish_mode == PUBLISH_INGRESS)	/* the map owns no values */
			(void)map_remove(&l->published,
					 slice_of(key_of_port(l, p, ports_limit(old))));
		return old;
	}
	return NULL;
}

static int add_port(struct loader *l, const struct yaml *at, const struct port_config *p,
		    struct list *ports)
{
	struct port_config *item;

	if (ports->count == MODEL_LIST_MAX)
		return load_error(l, ERR_LIMIT, at, "more than %d ports", MODEL_LIST_MAX);
	item = load_is_compose(l) ? release_same_port(l, p, ports) : NULL;
	/* In Compose, "[::]" adds to a port without an address, and "0.0.0.0" replaces it. */
	const int is_added = item && !item->host_family && p->host_family == IP_ONLY_V6;

	if (!item)
		item = load_item(l, ports, sizeof(*item));
	*item = *p;
	if (is_added || !load_is_compose(l))
		item->host_family = IP_EITHER;
	return claim_port(l, at, item);
}

static int load_short_port(struct loader *l, const struct yaml *item, struct list *ports)
{
	struct list found = { NULL, 0 };
	int err = ports_parse(l->arena, item->text, &found, l->msg);

	if (err < 0)
		return load_placed(l, err, item);
	for (uint32_t i = 0; i < found.count && err == 0; i++)
		err = add_port(l, item, LIST_AT(&found, struct port_config, i), ports);
	return err;
}

/* ---- the long form ------------------------------------------------------------- */

static int load_protocol(struct loader *l, const struct yaml *value, void *to)
{
	struct yaml known = *value;

	for (int i = 0; ports_protocols[i] && load_is_compose(l); i++)
		if (slice_is_nocase(value->text, ports_protocols[i]))
			known.text = slice_of(ports_protocols[i]);
	return value_choice(l, &known, ports_protocols, to);
}

static int load_mode(struct loader *l, const struct yaml *value, void *to)
{
	return value_choice(l, value, ports_modes, to);
}

static int load_port(struct loader *l, const struct yaml *value, void *to)
{
	uint64_t *port = to;
	int err = value_count(l, value, port);

	if (err == 0 && *port > 65535)
		return load_fail(l, value, "\"%.*s\" is not a port (1 to 65535)",
			SLICE_SHOWN(value->text));
	return err;
}

/* Of a range, Compose publishes any one port: here the first. */
static int load_published(struct loader *l, const struct yaml *value, void *to)
{
	struct yaml first = *value;
	size_t dash = slice_find(value->text, '-');

	if (dash > 0)
		first.text.len = dash;
	return load_port(l, &first, to);
}

static int load_host_ip(struct loader *l, const struct yaml *value, void *to)
{
	/* An unset variable must not open the port at all addresses. */
	if (value->type != YAML_SCALAR || !value->text.len)
		return load_fail(l, value, "must be an IP address");
	if (ports_parse_address(l->arena, value->text, to, l->msg) < 0)
		return load_placed(l, ERR_INVALID, value);
	return 0;
}

static const struct key port_keys[] = {
	{ "target", load_port, offsetof(struct port_config, target_port), KEY_LOAD },
	{ "published", load_published, offsetof(struct port_config, published_port), KEY_LOAD },
	{ "protocol", load_protocol, offsetof(struct port_config, protocol), KEY_LOAD },
	{ "mode", load_mode, offsetof(struct port_config, publish_mode), KEY_LOAD },
	{ "name", NULL, 0, KEY_HARMLESS },
	{ "app_protocol", NULL, 0, KEY_HARMLESS },
	{ "host_ip", load_host_ip, 0, KEY_LOAD },
	{ NULL },
};

static int load_long_port(struct loader *l, const struct yaml *item, struct list *ports)
{
	struct port_config p = { .name = NULL };
	int err = load_map(l, item, port_keys, &p);

	if (err < 0)
		return err;
	if (p.target_port == 0)
		return load_fail(l, item, "a port needs \"target\"");
	return add_port(l, item, &p, ports);
}

/* Sorts by published port; equal ones stay in the file's order. */
static void sort_ports(struct loader *l, struct list *ports)
{
	struct port_config *sorted = arena_array(l->arena, ports->count + 1u, sizeof(*sorted));
	struct map order;
	uint32_t n = 0;

	map_init(&order);
	for (uint32_t i = 0; i < ports->count; i++) {
		struct port_config *p = LIST_AT(ports, struct port_config, i);
		const char *key = arena_printf(l->arena, "%05u %05u", (unsigned)p->published_port,
			i);

		map_set(&order, slice_of(key), p);
	}
	for (struct map_entry *e = map_first(&order); e; e = map_next(e))
		sorted[n++] = *(struct port_config *)e->value;
	map_done(&order);
	ports->items = sorted;
}

int ports_load(struct loader *l, const struct yaml *value, void *to)
{
	int err = load_check_list(l, value);

	for (const struct yaml *item = value->first; item && err == 0; item = item->next) {
		if (item->type == YAML_MAP)
			err = load_long_port(l, item, to);
		else if (item->type == YAML_SCALAR && !yaml_is_null(item))
			err = load_short_port(l, item, to);
		else
			err = load_fail(l, item,
				"must be a text such as \"8080:80\", or a mapping");
	}
	if (err == 0)
		sort_ports(l, to);
	return err;
}
