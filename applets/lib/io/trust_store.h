/* trust_store.h - finds the certificates that this host trusts. I/O.
 *
 * The system's list is found where Debian, Ubuntu, Alpine, Arch, Fedora, the RHEL family and SUSE
 * keep it. swarmbox's container image has none.
 *
 * docs/reference/machines.md has the rules that users see.
 */
#ifndef SB_IO_TRUST_STORE_H
#define SB_IO_TRUST_STORE_H
#include "crypt/web.h"

/*
 * Adds the certificates in the file $SSL_CERT_FILE, or else those of the first of the
 * distributions' places that has any; and those in the folders $SSL_CERT_DIR (separated by ':').
 * With msg: ERR_INVALID (no certificate is there), ERR_NOT_FOUND or another error of file_read.
 */
[[nodiscard]] int trust_store_load(struct web_trust *trust, struct errmsg *msg);
#endif
