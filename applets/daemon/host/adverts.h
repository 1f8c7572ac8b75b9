/* adverts.h - keeps the host's routes from router advertisements while it forwards IPv6. I/O.
 *
 * An engine turns forwarding on for a network with IPv6. The kernel then drops the default route of
 * each interface whose accept_ra is 1, and ignores its routers. With accept_ra 2, it does neither.
 * After a boot, Docker turns forwarding on before this daemon starts, and the host then looks like
 * a router that must ignore advertisements. So the data folder stores the names of the interfaces
 * that accepted advertisements.
 *
 * `settings` is the path of /proc/sys/net. A setting that cannot be written stays as it is.
 *
 * Containers cannot advertise routes to the host.
 */
#ifndef SB_APPLETS_DAEMON_HOST_ADVERTS_H
#define SB_APPLETS_DAEMON_HOST_ADVERTS_H

/* Keeps router advertisements working: changes accept_ra from 1 to 2, and saves the interfaces'
 * names. Logs a failure to save them. Call it before IPv6 forwarding is turned on; afterwards it
 * does nothing. */
void adverts_keep(const char *settings, const char *data_dir);
/* Changes accept_ra from 1 to 2 for the saved names, and asks these interfaces' routers for an
 * advertisement. Call it at the start, and when an interface may have appeared. */
void adverts_restore(const char *settings, const char *data_dir);
#endif
