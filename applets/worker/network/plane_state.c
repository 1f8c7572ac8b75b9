/* Answers questions about the data plane's stored state, and marks what must be computed again.
 * Also names the elements of sets. Of this folder, it calls only wanted.c. See private.h,
 * data_plane.h and rules.h. */
#include "applets/worker/network/rules.h"
#include <string.h>
#include "applets/lib/engine/container.h"

struct mac task_mac(uint32_t address)
{
	struct mac mac;

	container_mac(address, mac.bytes);
	return mac;
}

struct mac gateway_mac(uint32_t node, int is_made_for_tunnel)
{
	struct mac mac = task_mac(node);

	mac.bytes[1] = is_made_for_tunnel ? 0x5d : 0x5b;
	return mac;
}

const struct link *find_link(const struct data_plane *d, const char *name)
{
	const struct link *newest = NULL; /* the news of a removal may have been lost */

	for (struct map_entry *e = map_first(&d->links); e; e = map_next(e)) {
		const struct link *link = e->value;

		if (strcmp(link->name, name) == 0)
			newest = link;
	}
	return newest;
}

const struct link *link_at(const struct data_plane *d, uintptr_t index)
{
	char key[16];

	snprintf(key, sizeof(key), "%08x", (unsigned)index);
	return map_get(&d->links, slice_of(key));
}

uint16_t data_plane_port(const struct data_plane *d)
{
	return d->nodes.vxlan_port ? d->nodes.vxlan_port : VXLAN_PORT;
}

const struct plane_network *find_overlay(const struct data_plane *d,
					 const struct netmap_network *network)
{
	const struct plane_network *n = map_get(&d->networks, slice_of(network->id));

	return n && n->bridge ? n : NULL;
}

void networks_due(struct data_plane *d)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e))
		((struct plane_network *)e->value)->is_due = 1;
	d->links_due = 1;
}

void record_due(struct data_plane *d, struct plane_record *r)
{
	if (r->is_due)
		return;
	r->is_due = 1;
	r->next_due = d->due;
	d->due = r;
}

void records_due(struct data_plane *d)
{
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e))
		record_due(d, e->value);
}

void network_records_due(struct data_plane *d, const struct plane_network *n)
{
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		struct plane_record *r = e->value;
		uint32_t i = 0;

		while (i < r->member_count && r->members[i].network != n)
			i++;
		if (i < r->member_count)
			record_due(d, r);
	}
}

int data_plane_is_needed(const struct data_plane *d)
{
	for (struct map_entry *e = map_first(&d->networks); e && d->own && !d->leaving;
	     e = map_next(e)) {
		if (((const struct plane_network *)e->value)->bridge)
			return 1;
	}
	return 0;
}

int data_plane_has_ipv6_network(const struct data_plane *d, int is_here)
{
	for (struct map_entry *e = map_first(&d->networks); e && !d->leaving; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->ipv6.bits && (n->bridge || !is_here))
			return 1;
	}
	return 0;
}

int data_plane_has_encrypted(const struct data_plane *d)
{
	if (!d->leaving && (d->nodes.encrypts || d->nodes.checks_both_paths))
		return 1;
	for (struct map_entry *e = map_first(&d->networks); e && !d->leaving; e = map_next(e)) {
		if (((const struct plane_network *)e->value)->is_encrypted)
			return 1;
	}
	return 0;
}

int data_plane_needs_tunnel(const struct data_plane *d)
{
	return d->nodes.node_count > 1 && data_plane_has_encrypted(d);
}

void data_plane_guarded(struct data_plane *d, int is_guarded)
{
	if (is_guarded && !d->is_guarded)
		networks_due(d);
	d->is_guarded = is_guarded;
}

void want_element(struct data_plane *d, int family, const struct nft_set *set,
		  const struct nft_value *element, struct buf *out)
{
	enum { KEY_MAX = 32 + 2 * sizeof(struct nft_value) };
	char key[KEY_MAX];
	size_t n = (size_t)snprintf(key, sizeof(key), "%.16s %d ", set->name, family);

	if (family >= d->tables)
		return;
	for (size_t i = 0; i < element->size; i++) {
		key[n++] = (char)('a' + (element->bytes[i] >> 4));
		key[n++] = (char)('a' + (element->bytes[i] & 15));
	}
	key[n] = '\0';
	nft_add_element(&d->rules.make, plane_table(family), set, element->bytes, NULL);
	nft_remove_element(&d->rules.remove, plane_table(family), set, element->bytes);
	wanted_add(&d->rules, key, out);
}

void want_address(struct data_plane *d, const struct nft_set *set, struct ip address,
		  struct buf *out)
{
	struct nft_value element = { .size = 0 };

	nft_value_add_address(&element, address);
	want_element(d, ip_family(address), set, &element, out);
}
