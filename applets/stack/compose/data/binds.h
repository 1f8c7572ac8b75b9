/* binds.h - keeps each service on the host that has the folders that it binds. Pure.
 *
 * The problem. Under Compose, all binds are on one host. A swarm's task may start on another host,
 * and would find an empty folder there.
 *
 * The design. Each bind belongs to the first of these kinds that fits:
 *
 *	projected	small and read-only: projection.h has turned its files into secrets
 *	own folder	own_folder.h has put it into the project's folder on the hosts
 *	of each node	like /etc/localtime: each node uses its own path (is_of_each_node)
 *	constrained	the managers cannot manage the folder, as for a global service; so a
 *			constraint keeps the service on the folder's node (needs_constraint)
 *	persistent	it is in a folder that a service writes data to (holds_data). The managers
 *			treat that folder as a volume (model/persistent.h), named by its path
 *	tie		any other: tasks need that path of one host, but keep no data there. It is
 *			a volume without content, under the name PROJECT:PATH (name_folder)
 *
 * For the last three, checkout_choice.h decides which checkout's folder the path refers to. Then
 * bind_origin.h chooses the node on which the service's new folders are created.
 *
 * A writable folder can hold both data and a release's files: release_files.c tells them apart.
 *
 * Errors are as in project/project.h. docs/reference/mounts.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_BINDS_H
#define SB_APPLETS_STACK_COMPOSE_DATA_BINDS_H
#include "applets/stack/compose/data/release_plan.h"

/* Prepares the binds of the chosen services, after release_sync_check. Changes nothing
 * outside of r and its project. missing: the folders that the caller must create. */
[[nodiscard]] int binds_prepare(struct release_plan *r, struct strings *missing,
				struct errmsg *msg);
#endif
