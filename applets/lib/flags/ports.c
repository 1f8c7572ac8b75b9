/* See ports.h. */
#include <string.h>

#include "applets/lib/cli/words.h"
#include "applets/lib/flags/ports.h"
#include "base/ip.h"
#include "applets/lib/net/netmap.h"

const char *const ports_protocols[] = { "tcp", "udp", "sctp", NULL };
const char *const ports_modes[] = { "ingress", "host", NULL };

struct range {
	uint64_t first, count;
};

static int port_error(struct errmsg *msg, struct slice text, const char *what)
{
	return errmsg_set(msg, ERR_INVALID, "\"%.*s\" %s", SLICE_SHOWN(text), what);
}

/* "80" or "80-90"; least: the lowest port that may stand there. */
static int parse_range(struct slice text, uint64_t least, struct range *r, struct errmsg *msg)
{
	struct slice rest = text, head = slice_cut(&rest, '-');
	uint64_t last;

	if (slice_to_u64(head, 65535, &r->first) < 0 || r->first < least)
		return port_error(msg, text, "is not a port or a range of ports (1 to 65535)");
	last = r->first;
	if (rest.data && (slice_to_u64(rest, 65535, &last) < 0 || last < r->first || !r->first))
		return port_error(msg, text, "is not a port or a range of ports (1 to 65535)");
	r->count = last - r->first + 1;
	return 0;
}

static int parse_choice(struct slice text, const char *const *names, int *index)
{
	for (int i = 0; names[i]; i++)
		if (slice_is_nocase(text, names[i])) {
			*index = i;
			return 0;
		}
	return ERR_INVALID;
}

int ports_parse_address(struct arena *a, struct slice text, struct port_config *out,
			struct errmsg *msg)
{
	struct ip address = IP_ANY_V4;

	if (text.len && ip_parse(text, &address) < 0)
		return port_error(msg, text, "is not an IP address");
	if (ip_is_set(address) && !ip_is_unicast(address))
		return port_error(msg, text, "cannot be an address of a host");
	if (ip_is_link_local(address))
		return port_error(msg, text, "is link-local: give another address of the host");
	out->host_ip = ip_is_set(address) ? ip_format(address, arena_new(a, IP_TEXT_MAX)) : NULL;
	out->host_family = IP_EITHER;
	if (text.len && !out->host_ip)
		out->host_family = ip_family(address) == IP_V4 ? IP_ONLY_V4 : IP_ONLY_V6;
	return 0;
}

const char *ports_limit(const struct port_config *p)
{
	static const char *const all[] = { [IP_ONLY_V4] = "0.0.0.0", [IP_ONLY_V6] = "::" };

	return p->host_ip ? p->host_ip : all[p->host_family];
}

static enum ip_only families_of_port(const struct port_config *p)
{
	if (!p->host_ip)
		return (enum ip_only)p->host_family;
	return strchr(p->host_ip, ':') ? IP_ONLY_V6 : IP_ONLY_V4;
}

int ports_collide(const struct port_config *a, const struct port_config *b)
{
	if (a->published_port != b->published_port || a->protocol != b->protocol)
		return 0;
	if (a->host_ip && b->host_ip)
		return strcmp(a->host_ip, b->host_ip) == 0;
	const enum ip_only of_a = families_of_port(a), of_b = families_of_port(b);

	return of_a == IP_EITHER || of_b == IP_EITHER || of_a == of_b;
}

/* What stands behind the last c, which is cut off *rest; all of it without a c. */
static struct slice cut_last(struct slice *rest, char c)
{
	const char *at = rest->len ? memrchr(rest->data, c, rest->len) : NULL;
	struct slice whole = *rest, last;

	if (!at) {
		*rest = (struct slice){ NULL, 0 };
		return whole;
	}
	last.data = at + 1;
	last.len = rest->len - (size_t)(last.data - rest->data);
	rest->len = (size_t)(at - rest->data);
	return last;
}

static int check_ranges(struct slice text, const struct range *published,
			const struct range *target, struct errmsg *msg)
{
	if (published->count > 1 && target->count > 1 && published->count != target->count)
		return errmsg_set(msg, ERR_INVALID, "\"%.*s\": the two ranges differ in length",
			SLICE_SHOWN(text));
	if (published->count == 1 && target->count > 1)
		return errmsg_set(msg, ERR_INVALID, "\"%.*s\": a range of target ports needs an "
			"equally long range of published ports", SLICE_SHOWN(text));
	if (published->count > MODEL_LIST_MAX || target->count > MODEL_LIST_MAX)
		return errmsg_set(msg, ERR_LIMIT, "more than %d ports", MODEL_LIST_MAX);
	return 0;
}

static void list_ports(struct arena *a, const struct range *published, const struct range *target,
		       const struct port_config *rest, struct list *out)
{
	uint64_t count = published->count > target->count ? published->count : target->count;
	struct port_config *p = arena_array(a, (size_t)count, sizeof(*p));

	for (uint64_t i = 0; i < count; i++) {
		p[i] = *rest;
		p[i].target_port = target->first + (target->count > 1 ? i : 0);
		p[i].published_port = published->first ? published->first + i : 0;
	}
	*out = (struct list){ p, (uint32_t)count };
}

int ports_parse(struct arena *a, struct slice text, struct list *out, struct errmsg *msg)
{
	struct slice name = text, rest = slice_cut(&name, '/');
	struct slice target_text = cut_last(&rest, ':'), published_text = cut_last(&rest, ':');
	struct range target = { 0, 0 }, published = { 0, 0 };
	struct port_config all = { .protocol = PROTOCOL_TCP };
	int err = ports_parse_address(a, rest, &all, msg);

	if (err == 0)
		err = parse_range(target_text, 1, &target, msg);
	if (err == 0 && published_text.len)
		err = parse_range(published_text, 0, &published, msg);
	if (err == 0 && name.data && parse_choice(name, ports_protocols, &all.protocol) < 0)
		err = port_error(msg, name, "is not a protocol: tcp, udp or sctp");
	if (err == 0)
		err = check_ranges(text, &published, &target, msg);
	if (err < 0)
		return err;
	list_ports(a, &published, &target, &all, out);
	return 0;
}

/* ---- the long form of --publish ------------------------------------------------ */

static int set_port_field(struct arena *a, struct port_config *p, struct slice key,
			  struct slice value, struct errmsg *msg)
{
	if (slice_is(key, "target")) {
		if (slice_to_u64(value, 65535, &p->target_port) < 0 || p->target_port == 0)
			return port_error(msg, value, "is not a port (1 to 65535)");
	} else if (slice_is(key, "published")) {
		if (slice_to_u64(value, 65535, &p->published_port) < 0)
			return port_error(msg, value, "is not a port (1 to 65535)");
	} else if (slice_is(key, "protocol")) {
		if (parse_choice(value, ports_protocols, &p->protocol) < 0)
			return port_error(msg, value, "is not a protocol: tcp, udp or sctp");
	} else if (slice_is(key, "mode")) {
		if (parse_choice(value, ports_modes, &p->publish_mode) < 0)
			return port_error(msg, value, "is not ingress or host");
	} else if (slice_is(key, "host_ip")) {
		return ports_parse_address(a, value, p, msg);
	} else {
		return errmsg_set(msg, ERR_INVALID, "unknown field \"%.*s\"", SLICE_SHOWN(key));
	}
	return 0;
}

static int parse_port_fields(struct arena *a, const char *text, struct list *out,
			     struct errmsg *msg)
{
	struct port_config *p = arena_new(a, sizeof(*p));
	struct strings fields;
	int err = words_csv(a, text, &fields, msg);

	for (uint32_t i = 0; err == 0 && i < fields.count; i++) {
		struct slice value = slice_of(fields.items[i]), key = slice_cut(&value, '=');

		err = set_port_field(a, p, key, value, msg);
	}
	if (err == 0 && p->target_port == 0)
		err = port_error(msg, slice_of(text), "needs target=");
	*out = (struct list){ p, 1 };
	return err;
}

int ports_parse_flag(struct arena *a, const char *text, struct list *out, struct errmsg *msg)
{
	const int err = strchr(text, '=') ? parse_port_fields(a, text, out, msg) :
					    ports_parse(a, slice_of(text), out, msg);

	for (uint32_t i = 0; err == 0 && i < out->count; i++)
		LIST_AT(out, struct port_config, i)->host_family = IP_EITHER;
	return err;
}

/* ---- addresses in an update ---------------------------------------------------- */

static int is_same_publication(const struct port_config *a, const struct port_config *b)
{
	return a->protocol == b->protocol && a->published_port == b->published_port &&
	       (a->published_port || a->target_port == b->target_port);
}

/* Returns ports[i] in the stored list, or NULL. A number may be published at several addresses:
 * then the order counts. */
static const struct port_config *find_stored_port(const struct list *stored,
						  const struct port_config *ports, uint32_t i)
{
	const struct port_config *found = NULL;
	uint32_t earlier = 0, seen = 0;

	for (uint32_t k = 0; k < i; k++)
		earlier += is_same_publication(&ports[k], &ports[i]) ? 1 : 0;
	for (uint32_t k = 0; k < stored->count && seen <= earlier; k++) {
		const struct port_config *p = LIST_AT(stored, struct port_config, k);

		if (!is_same_publication(p, &ports[i]))
			continue;
		found = p;
		seen++;
	}
	return found;
}

/* instead: NULL, or what a port gets in place of its stored address. */
static void fill_addresses(struct arena *a, const struct endpoint_spec *stored,
			   struct endpoint_spec **spec, const char *instead)
{
	struct port_config *ports;
	int has_address = 0;

	for (uint32_t i = 0; stored && i < stored->ports.count; i++)
		has_address |= ports_limit(LIST_AT(&stored->ports, struct port_config, i)) != NULL;
	if (!has_address || !*spec)
		return;
	*spec = model_copy(a, &endpoint_spec_table, *spec);
	ports = (*spec)->ports.items;
	for (uint32_t i = 0; i < (*spec)->ports.count; i++) {
		const struct port_config *had = ports_limit(&ports[i]) ? NULL :
						find_stored_port(&stored->ports, ports, i);

		if (!had || !ports_limit(had))
			continue;
		if (instead)
			ports[i].host_ip = instead;
		else if (had->host_ip)
			ports[i].host_ip = arena_str(a, slice_of(had->host_ip));
		else
			ports[i].host_family = had->host_family;
	}
}

void ports_keep_addresses(struct arena *a, const struct endpoint_spec *stored,
			  struct endpoint_spec **spec)
{
	fill_addresses(a, stored, spec, NULL);
}

void ports_open_addresses(struct arena *a, const struct endpoint_spec *stored,
			  struct endpoint_spec **spec)
{
	fill_addresses(a, stored, spec, "0.0.0.0");
}
