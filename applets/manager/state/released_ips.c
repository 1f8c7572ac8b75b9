/* Implements released_ips.h. A service has at most one entry for each network. */
#include "applets/manager/state/released_ips.h"
#include <stdio.h>
#include <string.h>
#include "base/ip.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/service.h"

static uint64_t hash_service_name(const char *name)
{
	uint64_t hash = 0;

	for (const char *at = name; *at; at++)
		hash = hash * 257 + (uint8_t)*at;
	return hash;
}

/* Returns the index of the service's entry, or RELEASED_IPS_MAX. */
static uint32_t find_released_ip(const struct released_ips *all, const char *network_id,
				 uint64_t owner)
{
	for (uint32_t i = 0; i < RELEASED_IPS_MAX; i++) {
		if (all->items[i].owner == owner &&
		    strcmp(all->items[i].network_id, network_id) == 0)
			return i;
	}
	return RELEASED_IPS_MAX;
}

void released_ips_add(struct released_ips *all, const struct service *removed)
{
	const struct list *vips = &removed->endpoint.virtual_ips;

	if (!labels_get(&removed->spec.labels, PROJECT_NAME_LABEL))
		return;
	for (uint32_t i = 0; i < vips->count; i++) {
		const struct virtual_ip *v = LIST_AT(vips, struct virtual_ip, i);
		struct released_ip entry = { .owner = hash_service_name(removed->spec.name) };
		struct slice text = slice_of(v->addr);

		if (ipv4_parse(slice_cut(&text, '/'), &entry.address) < 0)
			continue;
		(void)snprintf(entry.network_id, sizeof(entry.network_id), "%s",
			       v->network_id); /* an id fits */
		uint32_t at = find_released_ip(all, entry.network_id, entry.owner);

		if (at == RELEASED_IPS_MAX) {
			at = all->next;
			all->next = (at + 1) % RELEASED_IPS_MAX;
		}
		all->items[at] = entry;
	}
}

uint32_t released_ips_find(const struct released_ips *all, const char *network_id, const char *name)
{
	const uint32_t at = find_released_ip(all, network_id, hash_service_name(name));

	return at < RELEASED_IPS_MAX ? all->items[at].address : 0;
}

bool released_ips_has(const struct released_ips *all, const char *network_id, uint32_t address)
{
	for (uint32_t i = 0; i < RELEASED_IPS_MAX; i++) {
		if (all->items[i].address == address &&
		    strcmp(all->items[i].network_id, network_id) == 0)
			return true;
	}
	return false;
}
