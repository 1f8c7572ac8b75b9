/* channel_build.h - which library serves the channels of channel.h. Pure. */
#ifndef SB_CRYPT_CHANNEL_BUILD_H
#define SB_CRYPT_CHANNEL_BUILD_H

/* Returns true if this binary's channels use OpenSSL. */
bool channel_has_openssl(void);
#endif
