/* node_stream.h - output that a node sends through its session to a client of the leader. Pure.
 *
 * Logs, checks and metrics (logs.c) use other messages than commands, upgrades and archives
 * (exec.c). Each of the two files keeps its streams in a table: a map from the id to a struct that
 * begins with struct node_stream. Only the session that received the order can write to a stream.
 *
 * In a raw stream, the JSON object of a request with input may be followed by a NUL and up to 64 KB
 * of input. A client's `?raw=1` after `/input` makes its daemon send that form.
 *
 * docs/reference/api.md describes the requests and their answers.
 */
#ifndef SB_APPLETS_MANAGER_API_STREAMS_NODE_STREAM_H
#define SB_APPLETS_MANAGER_API_STREAMS_NODE_STREAM_H
#include "base/id.h"
#include "base/map.h"
#include "applets/lib/model/quota.h"
#include "applets/lib/step/step.h"

struct node_stream {
	char id[ID_LEN + 1];
	struct address client; /* the request that gets the output */
	struct address session;
	struct asker asker;
};

/* Parses the query parameter `asker`, "GROUP.PROCESS", by which the client's daemon identifies the
 * client for quotas. The text may be "". */
struct asker node_stream_asker(const char *text);

/* Adds a stream with an unused id. Returns its struct, which the table owns; the rest is zeroed. */
void *node_stream_open(struct map *table, const struct node_stream *stream, size_t size_bytes);
/* Returns the stream, or NULL if it has ended or belongs to another session. id may be NULL. */
void *node_stream_find(const struct map *table, const char *id, struct address session);
/* These functions free streams, without notifying the node or the client. */
void node_stream_close(struct map *table, struct node_stream *s);
void node_stream_close_all(struct map *table);

struct node_stream_walk {
	struct map_entry *next; /* initialise it with map_first of the table */
	const struct address *client, *session; /* filters for the streams, or NULL for any */
};

/* Returns the next stream by id, or NULL. The caller may close that stream, but no other. */
void *node_stream_next(struct node_stream_walk *w);
#endif
