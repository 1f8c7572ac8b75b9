/* volume_fake.h - a swarm with volumes, for tests of the API. Pure.
 *
 * The nodes are node1 to node3 (host1 to host3, ready) and node4 (host4, down). JSON is written
 * with ' in place of ".
 */
#ifndef SB_UNIT_VOLUME_FAKE_H
#define SB_UNIT_VOLUME_FAKE_H
#include "api_fake.h"

#define FAKE_HOLDER(n, standing) \
	"{'NodeID':'node" #n "','Host':'host" #n "','Standing':'" standing "','Seen':true}"
/* Members of a service's spec. */
#define FAKE_MOUNT(source) \
	"'ContainerSpec':{'Image':'box','Mounts':[{'Type':'volume','Source':'" source \
	"','Target':'/d'}]}"
#define FAKE_PLACED(constraint) ",'Placement':{'Constraints':['" constraint "']}"

void volume_fake_init(struct api_fake *f);
/* These add an object or replace it. `more` has further JSON members, each after a comma. */
void volume_fake_put(struct api_fake *f, enum object_kind kind, const char *json);
void volume_fake_node(struct api_fake *f, int n, const char *state, const char *availability);
void volume_fake_volume(struct api_fake *f, const char *name, const char *holders,
			const char *more);
/* The service's id is its name. `task` has the members of its TaskTemplate. */
void volume_fake_service(struct api_fake *f, const char *name, int replicas, const char *task,
			 const char *more);
/* Adds the task of slot 1, with the service's spec. If `node` is 0, the task waits for its
 * volume. */
void volume_fake_task(struct api_fake *f, const char *service, int node);
#endif
