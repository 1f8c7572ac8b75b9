/* Implements export.h. */
#include "applets/daemon/managing/export.h"
#include "applets/daemon/store/node_file.h"
#include "base/bytes.h"
#include "base/mem.h"

static int put_part(struct sink *sink, struct slice part)
{
	char length[4];
	int err;

	bytes_put(length, sizeof(length), part.len);
	err = sink->put(sink->context, (struct slice){ length, sizeof(length) });
	return err < 0 ? err : sink->put(sink->context, part);
}

int export_write(const struct manager_config *node, const struct identity *trust,
		 struct manager *m, struct sink *sink)
{
	struct buf text;
	int err;

	buf_init(&text, EXPORT_NODE_MAX);
	node_file_build(node, 0, &text);
	err = put_part(sink, buf_slice(&text));
	buf_done(&text);
	if (err < 0)
		return err;
	buf_init(&text, TRUST_TEXT_MAX + 1024);
	identity_build(trust, &text);
	err = put_part(sink, buf_slice(&text));
	mem_wipe(text.data, text.len);
	buf_done(&text);
	return err < 0 ? err : manager_snapshot_all(m, sink);
}
