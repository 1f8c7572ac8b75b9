/* dns_settings.h - reads the DNS settings of the engine and of the host. I/O.
 *
 * The engine's API does not show its settings. So the daemon reads dockerd's arguments and its
 * daemon.json, which may be for root alone, and keeps the result beside the netmap for dns.
 */
#ifndef SB_APPLETS_DAEMON_WORKING_DNS_SETTINGS_H
#define SB_APPLETS_DAEMON_WORKING_DNS_SETTINGS_H
#include "applets/lib/step/step.h"
#include "base/arena.h"
#include "base/buf.h"
#include "base/slice.h"

enum { DNS_SETTINGS_OPTIONS_MAX = 512 }; /* bytes; all options of resolv.conf(5) together fit */

/* Stores the settings of the engine at that socket; an engine changes them only by a restart.
 * Podman has no daemon.json, so it gets an empty file. Logs a failure. Returns 1 if the
 * engine's settings also give logs a maximal size. */
int dns_settings_store(const char *run_dir, const char *engine_path,
		       const struct effect_engine_versions *engine);
/* Returns what the engine does in the firewall, as of the last dns_settings_store, even an earlier
 * daemon's: the node forwards clients while its engine is down, too. */
struct event_firewall dns_settings_firewall(const char *run_dir);
/* Returns the engine's answer to /info, which may be empty, with the member "Swarmbox":
 * resolv_conf_engine_bindings as of the last dns_settings_store. */
struct slice dns_settings_add_bindings(const char *run_dir, struct arena *a, struct slice info);
/* Appends a task's resolv.conf: its own settings, completed by the engine's and the host's. */
void dns_settings_complete(const char *run_dir, struct slice own, struct buf *out);
/* Writes the resolver options that a task without its own would get now, with blanks. */
void dns_settings_options(const char *run_dir, char options[DNS_SETTINGS_OPTIONS_MAX]);
#endif
