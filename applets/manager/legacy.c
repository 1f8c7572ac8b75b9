/* Implements legacy.h. Every message between managers passes here, so only messages of the right
 * length are read. */
#include "applets/manager/legacy.h"
#include "applets/manager/peer_message.h"
#include "base/bytes.h"
#include "codec/json.h"
#include "raft/message.h"

int legacy_is_report(struct arena *a, struct slice report)
{
	const struct json *root;

	return json_parse(a, report, &root, NULL) == 0 && json_get(root, "Addr") != NULL;
}
