/* empty_values.h - removes the optional values of services that have come out empty. Pure.
 *
 * Files write `published: "${PORT:-}"` or `"${TLS:+tls=true}"` for a setting that a variable
 * switches on. Only the keys that Compose treats this way are removed: an empty `host_ip`, limit or
 * security option stays an error, because dropping it would remove a restriction.
 */
#ifndef SB_APPLETS_STACK_LOAD_EMPTY_VALUES_H
#define SB_APPLETS_STACK_LOAD_EMPTY_VALUES_H

struct loader;
struct yaml;

/* Removes the empty values from `root`, the merged files. A service is still recorded as a user of
 * their variables. */
void empty_values_remove(struct loader *l, struct yaml *root);
#endif
