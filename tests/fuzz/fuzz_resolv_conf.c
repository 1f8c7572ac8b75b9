/* Uses the input as an engine's arguments, its daemon.json and a host's resolv.conf. */
#include <stdint.h>
#include <stdlib.h>
#include "applets/daemon/working/resolv_conf.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice input = { (const char *)data, size };
	struct buf engine, merged;

	buf_init(&engine, RESOLV_CONF_MAX);
	buf_init(&merged, RESOLV_CONF_MAX);
	(void)resolv_conf_engine_path(input);
	(void)resolv_conf_engine_limits_logs(input, input);
	resolv_conf_engine_bindings(input, input, &engine);
	buf_reset(&engine);
	resolv_conf_of_engine(input, input, &engine);
	resolv_conf_merge(SLICE("nameserver 10.0.1.1\n"), buf_slice(&engine), input, &merged);
	/* No other name server may appear in a task's resolv.conf. */
	if (!slice_has_prefix(buf_slice(&merged), "nameserver 10.0.1.1\nsearch ") &&
	    !slice_has_prefix(buf_slice(&merged), "nameserver 10.0.1.1\noptions") && !merged.failed)
		abort();
	buf_done(&engine);
	buf_done(&merged);
	return 0;
}
