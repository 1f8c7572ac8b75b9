/* Implements encryption.h. */
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

bool encryption_is_on(const struct cluster *cluster)
{
	return cluster && settings_of_swarm(&cluster->spec).encryption == ENCRYPTION_ON;
}

static bool has_encrypted_option(const struct network *n)
{
	return labels_get(&n->spec.options, ENCRYPTED_OPTION) != NULL;
}

bool encryption_covers(const struct cluster *cluster, const struct network *n)
{
	if (interface_is_direct_driver(n->spec.driver))
		return false;
	return has_encrypted_option(n) || encryption_is_on(cluster);
}

bool encryption_made_for_tunnel(const struct network *n)
{
	if (interface_is_direct_driver(n->spec.driver))
		return false;
	return has_encrypted_option(n) || n->is_made_for_tunnel;
}
