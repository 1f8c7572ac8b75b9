/* Uses the input as a frame of the tunnel's device, and joins the packets that come out. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include "applets/tunnel/offload.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_joined_frame(void *context, struct slice frame)
{
	(void)context;
	if (frame.len <= OFFLOAD_HEADER || frame.len > OFFLOAD_FRAME_MAX)
		abort();
}

static void join_split_packet(void *context, struct slice packet)
{
	offload_join_add(context, (const uint8_t *)packet.data, packet.len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct offload_join join = { .sink.take = check_joined_frame,
					    .may_join = 1,
					    .may_join_tcp = 1 };
	uint8_t *frame = size && size <= OFFLOAD_FRAME_MAX ? malloc(size) : NULL;

	if (!frame)
		return 0;
	memcpy(frame, data, size);
	(void)offload_split(frame, size, &(struct offload_sink){ join_split_packet, &join });
	offload_join_flush(&join);
	free(frame);
	return 0;
}
