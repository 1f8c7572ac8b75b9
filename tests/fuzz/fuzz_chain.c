/* The input is the certificates that a server sends, in DER. With an empty trust store, no chain
 * may pass. A second check also uses the input as the trust store, to reach more of the code. */
#include <stdint.h>
#include "crypt/web.h"
#include "crypt/x509.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { NOW_S = 1800000000, TEXT_MAX = 1 << 20 }; /* the seeds' certificates are valid at NOW_S */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct web_trust trust;
	struct web_config c = { .trust = &trust, .now_s = NOW_S };
	struct errmsg msg = { "" };
	struct arena a;
	struct buf pem;

	arena_init(&a);
	buf_init(&pem, TEXT_MAX);
	pem_write(&pem, "CERTIFICATE", (struct slice){ (const char *)data, size });
	web_trust_init(&trust, &a);
	c.host = size % 2 ? "inside.test" : "192.0.2.1";
	fuzz_require(web_check(buf_slice(&pem), &c, &msg) < 0 && *msg.text);
	web_trust_add_system(&trust, buf_slice(&pem));
	(void)web_check(buf_slice(&pem), &c, &msg); /* may pass or fail */
	buf_done(&pem);
	arena_done(&a);
	return 0;
}
