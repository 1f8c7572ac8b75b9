/* nft_scripts.h - opens the tables of OpenWrt's fw4 and of Podman's netavark, with the nft program
 * that both need themselves. I/O.
 *
 * Each text is for sh, does nothing without such a table, and can be repeated. It prints nothing,
 * and fails if nft refuses its rules. */
#ifndef SB_APPLETS_DAEMON_NETWORK_NFT_SCRIPTS_H
#define SB_APPLETS_DAEMON_NETWORK_NFT_SCRIPTS_H

extern const char nft_scripts_open[], nft_scripts_close[];
#endif
