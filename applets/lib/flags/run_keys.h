/* run_keys.h - the keys that a compose file has for the options of model/run.h. Pure. */
#ifndef SB_APPLETS_SPEC_RUN_KEYS_H
#define SB_APPLETS_SPEC_RUN_KEYS_H
#include "applets/lib/model/run.h"

/* Returns the option for a key, which must have one. a: scratch memory. */
enum run_id run_keys_option(struct arena *a, struct slice key);
/* Returns the key for an option, in a. */
const char *run_keys_name(struct arena *a, enum run_id id);
#endif
