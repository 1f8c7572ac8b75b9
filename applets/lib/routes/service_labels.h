/* service_labels.h - the labels of a service and of its container, as one list. Pure. */
#ifndef SB_APPLETS_ROUTES_SERVICE_LABELS_H
#define SB_APPLETS_ROUTES_SERVICE_LABELS_H
#include "applets/lib/model/service.h"

/* Returns the service's labels, then the container's, then NULL. */
const struct label *service_labels_at(const struct service_spec *spec, uint32_t i);
#endif
