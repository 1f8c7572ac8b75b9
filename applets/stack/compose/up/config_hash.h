/* config_hash.h - Compose's labels on a service, and whether a deploy changes it. Pure.
 *
 * As under Compose, one label has a hash of the container's settings. Other labels, such as the
 * checkout's path, change only with that hash. So the same files in another folder change nothing.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_CONFIG_HASH_H
#define SB_APPLETS_STACK_COMPOSE_UP_CONFIG_HASH_H
#include "applets/stack/compose/project/project.h"

/* Gives the project's networks their hashes. */
void config_hash_label_networks(struct project *p);
/* Gives the chosen services their hashes and Compose's other labels. Their settings must be
 * final. */
void config_hash_label_services(struct project *p);
/* Returns true if the deploy gives the service new containers. Call config_hash_label_services
 * first. */
bool config_hash_is_changed(const struct declared_service *d);
/* Returns true if config_hash_is_changed is true of any chosen service. */
bool config_hash_has_changes(const struct project *p);
#endif
