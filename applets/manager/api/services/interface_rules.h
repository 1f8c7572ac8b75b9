/* interface_rules.h - checks a service's fixed addresses, and finds local networks. Pure. */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_INTERFACE_RULES_H
#define SB_APPLETS_MANAGER_API_SERVICES_INTERFACE_RULES_H

struct call;
struct network_target;
struct service_spec;

/* Marks the target as a local network (model/interface.h) if a node has a network of that name.
 * Returns true if so. */
bool interface_rules_find_local(struct call *c, struct network_target *target);
/* Checks the options of the spec's attachments, whose targets are ids. If the same batch has given
 * a requested address to another service as its virtual IP, that service gets a new one. Returns 0,
 * or -1 after replying with an error. */
[[nodiscard]] int interface_rules_check(struct call *c, const struct service_spec *spec);
#endif
