/* object.h - an object in the state's memory. Pure. Only for applets/manager/state. */
#ifndef SB_APPLETS_MANAGER_STATE_OBJECT_H
#define SB_APPLETS_MANAGER_STATE_OBJECT_H
#include "applets/manager/state/state.h"

struct object {
	enum object_kind kind;
	struct arena arena;	/* owns this struct and all that it points to, but `shared` */
	struct shared_part *shared;	/* owns what one member of data points to; or NULL */
	const struct list *mounted;	/* of a task with many mounts: mounted_by_task; or NULL */
	struct meta data[];	/* the start of a struct service, task, ... */
};

/* Decodes an object for s from its JSON (store form). Returns NULL with err and msg if that
 * fails. */
struct object *object_parse(struct state *s, enum object_kind kind, const struct json *node,
			    int *err, struct errmsg *msg);
/* Returns an object with a deep copy of data; a owns it. */
struct object *object_copy(struct arena *a, enum object_kind kind, const void *data);
/* o may be NULL. */
void object_free(struct state *s, struct object *o);
struct meta *object_meta(struct object *o);
/* Returns the kind with that name, or -1. */
int object_kind_find(struct slice name);
/* Adds o to the state's maps. Returns the object that it replaces, which the caller frees, or
 * NULL. */
struct object *state_install(struct state *s, struct object *o);
/* Removes an object from the maps; the caller frees it. */
struct object *state_take(struct state *s, enum object_kind kind, const char *id);
/* Returns the id of the object that has o's name, or NULL if o has no name or the name is free. */
const char *state_name_holder(const struct state *s, const struct object *o);
/* Returns 1 if the object reserves its name. */
int state_has_name(const struct object *o);
/* Returns ERR_UNSUPPORTED, with the message for data of a level above this binary's. */
int state_too_new(uint64_t level, struct errmsg *msg);
/* Applies the payload of an ENTRY_TXN. Returns the same values as state_apply. */
int txn_apply(struct state *s, uint64_t index, struct slice payload, state_watch *watch,
	      void *context, struct errmsg *msg);
#endif
