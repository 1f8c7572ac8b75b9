/* node_stream.h - output that a node sends through its session to a client of the leader. Pure.
 *
 * Logs, checks and metrics (logs.c), and commands, upgrades and archives (exec.c) have different
 * messages. Each file keeps its streams in a table: a map from the id to a struct that begins
 * with struct node_stream. Only the session that got the order can write to a stream.
 *
 * The requests of `service exec` are plain HTTP, so that a browser can send them, too.
 *
 *	POST /tasks/{id}/exec
 *	POST /services/{name}/exec
 *	{"Cmd": ["sh"], "Env": [], "User": "", "WorkingDir": "", "AttachStdin": true,
 *	 "Tty": true, "Height": 24, "Width": 80}
 *
 * The answer has one object in each line, with `Data` in base64. If the command's status is
 * unknown, the last line has `Err` in place of `ExitCode`. With `"Detach": true`, the status is 0
 * as soon as the command has started.
 *
 *	{"ID":"6v2..."}
 *	{"Stream":"stdout","Data":"LyAjIA=="}
 *	{"End":true,"ExitCode":0}
 *
 * Further requests of at most 128 KB carry input, the end of the input, and a new window size. Each
 * member is optional. The answer 204 comes when the engine has the input; wait for it before you
 * send the next request.
 *
 *	POST /swarm/exec/6v2...
 *	{"Data": "bHMK", "Close": true, "Height": 50, "Width": 132}
 *
 * If the first line has `"Streams":true`, as from level 4 on, one request can carry all further
 * input, without base64 and without a limit. The end of its body ends the input. The answer is 200,
 * or 404 if the command has ended before.
 *
 *	POST /swarm/exec/6v2.../input
 *
 * A client that adds `?raw=1` to its first request gets `"Raw":true` in the first line, if the
 * swarm and the node have level 6. Then a line `{"Length":N}` announces that N bytes of "stdout"
 * follow it. The object of a request with input may be followed by a NUL and up to 64 KB of input;
 * `?raw=1` after `/input` makes the client's daemon pass the input on like that.
 *
 * `GET /swarm/logs?services=NAME,NAME` takes the parameters of `GET /services/{id}/logs`, and gives
 * one stream for up to 500 tasks. The stream has frames, also for tasks with a terminal. With
 * `follow=1&project=NAME`, that Compose project's later services join the stream.
 *
 * As with `docker exec`, a client that disconnects does not end its command, so a shell stays until
 * the task ends.
 */
#ifndef SB_APPLETS_MANAGER_API_NODE_STREAM_H
#define SB_APPLETS_MANAGER_API_NODE_STREAM_H
#include "base/id.h"
#include "base/map.h"
#include "model/ration.h"
#include "step/step.h"

struct node_stream {
	char id[ID_LEN + 1];
	struct address client; /* the request that gets the output */
	struct address session;
	struct asker asker;
};

/* Reads the value of the parameter `asker`, which the client's daemon sets; it may be "". */
struct asker node_stream_asker(const char *text);

/* Adds a stream with an unused id. Returns its struct, which the table owns; the rest is zeroed. */
void *node_stream_open(struct map *table, const struct node_stream *stream, size_t size_bytes);
/* Returns the stream, or NULL if it has ended or belongs to another session. id may be NULL. */
void *node_stream_find(const struct map *table, const char *id, struct address session);
/* These free streams, and tell neither end. */
void node_stream_close(struct map *table, struct node_stream *s);
void node_stream_close_all(struct map *table);

struct node_stream_walk {
	struct map_entry *next; /* at first map_first of the table */
	const struct address *client, *session; /* only their streams; NULL: any */
};

/* Returns the next stream by id, or NULL. The caller may close that stream, but no other. */
void *node_stream_next(struct node_stream_walk *w);
#endif
