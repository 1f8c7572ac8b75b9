/* device_list.h - lists this host's devices, as model/devices.h describes. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_DEVICE_LIST_H
#define SB_APPLETS_DAEMON_HOST_DEVICE_LIST_H
#include "applets/lib/model/table.h"

/* Returns the sorted list, in a. root: the folder with the host's files; "" for this system's. */
struct strings device_list_read(struct arena *a, const char *root);
#endif
