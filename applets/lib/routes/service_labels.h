/* service_labels.h - the labels of a service and of its container, as one list. Pure. */
#ifndef SB_APPLETS_ROUTES_SERVICE_LABELS_H
#define SB_APPLETS_ROUTES_SERVICE_LABELS_H
#include "applets/lib/model/service.h"

/* Returns the label with index i, counting the service's labels and then the container's. Returns
 * NULL after the last. */
const struct label *service_labels_at(const struct service_spec *spec, uint32_t i);
#endif
