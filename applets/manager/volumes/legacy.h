/* legacy.h - what remains for the last callers of level 1's volumes. Pure. */
#ifndef SB_APPLETS_MANAGER_VOLUMES_LEGACY_H
#define SB_APPLETS_MANAGER_VOLUMES_LEGACY_H
#include "applets/manager/volumes/pinning.h"
#include "applets/manager/volumes/volume_control.h"

#define copies_inherit(...)  NULL
#define copies_bequeath(...) (void)0
#define legacy_place(...) \
	(struct pinning) \
	{ \
		NULL \
	}
#endif
