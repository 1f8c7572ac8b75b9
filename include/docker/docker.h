/* docker.h - requests to the engine as data; errors, /info, events. Pure.
 *
 * Targets have no API version, so the engine uses its newest. Everything used here is the same from
 * 1.41 (Docker 20.10) on, and engines that have dropped old versions still answer.
 */
#ifndef SB_DOCKER_DOCKER_H
#define SB_DOCKER_DOCKER_H
#include <stdint.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/slice.h"
#include "codec/json.h"

/* The labels that Docker's own swarm sets on its containers and networks. */
#define LABEL_TASK "com.docker.swarm.task"
#define LABEL_TASK_ID "com.docker.swarm.task.id"
#define LABEL_TASK_NAME "com.docker.swarm.task.name"
#define LABEL_NODE_ID "com.docker.swarm.node.id"
#define LABEL_SERVICE_ID "com.docker.swarm.service.id"
#define LABEL_SERVICE_NAME "com.docker.swarm.service.name"
#define LABEL_NETWORK_ID "com.docker.swarm.network.id"

enum {
	/* For a create request: its spec fits into an API body of 1 MiB, and escaping at most
	 * doubles it. */
	DOCKER_BODY_MAX = 4 * 1024 * 1024,
	DOCKER_TARGET_MAX = 4096,
	DOCKER_ERROR_MAX = 400,		/* length of an engine's error message, so that our own text
					 * fits beside it */
	/* One line of a stream: an event with its container's labels, or a pull's progress. */
	LINES_LINE_MAX = 256 * 1024,
};

/* One request. Everything lives in the arena that built it. */
struct docker_request {
	const char *method;
	const char *target;
	struct slice body;	/* JSON, or empty */
	struct slice headers;	/* further lines, each "Name: value\r\n"; may be empty */
	uint64_t timeout_ms;	/* 0: no timeout */
	int hijacks, is_fresh, frames_chunks;	/* as in struct effect_engine_call */
};

/* Builds a request without a body. format: the target (printf rules). */
struct docker_request docker_request(struct arena *a, const char *method, uint64_t timeout_ms,
				     const char *format, ...)
	__attribute__((format(printf, 4, 5)));
/* Returns text in a, percent-encoded. */
const char *docker_escape(struct arena *a, const char *text);
/* Returns {"label":["KEY=VALUE"]}, percent-encoded for the `filters` parameter. */
const char *docker_label_filter(struct arena *a, const char *key, const char *value);

/* Returns the text of an error answer as one line: its {"message": ...}, else its body, else the
 * status. */
const char *docker_error(struct arena *a, int status, struct slice body);

/* From this API version on, a request to create a container may contain several networks. */
enum { API_MANY_NETWORKS = 144 };

/* The API versions that the engine accepts, numbered as by http_path_version (http/url.h). */
struct docker_versions {
	int lowest, highest;
	int is_podman;
	int podman_major;	/* the first number of its own version; 0: unknown */
};

struct docker_request docker_version_request(struct arena *a);
/* 0, or ERR_INVALID with msg. */
int docker_version_parse(struct arena *a, struct slice body, struct docker_versions *out,
			 struct errmsg *msg);

/* Returns a request that shows whether the engine still works. Docker gets /version, which also
 * involves containerd. Podman gets /_ping: its /version runs the package manager each time. */
struct docker_request docker_check_request(struct arena *a, const struct docker_versions *engine);

struct docker_request docker_info_request(struct arena *a);

/* Returns 1 if /info, which may be NULL, has that security option, such as "name=rootless". */
int docker_has_security_option(const struct json *info, const char *option);

/* Requests the stream of events of all containers, networks, volumes and images, from since_s
 * (Unix seconds) on. */
struct docker_request docker_events_request(struct arena *a, int64_t since_s);

struct docker_event {
	struct slice network;	/* its name; empty in a container's event */
	struct slice volume;	/* its name; a volume's event has nothing else but `action` */
	struct slice image;	/* its name or id; likewise */
	struct slice container;	/* the engine's id; in a network's event: was disconnected */
	struct slice node, task;	/* from the container's labels */
	struct slice action;	/* "create", "start", "die", "destroy", "disconnect",
				 * "kill", "pause", "unpause", "oom", "health_status: x" */
	int signal;		/* of "kill"; 0 from Podman */
	int64_t time_ns;	/* of a container's event, by the host's clock; 0: unknown */
};

/* Returns the number of a signal such as "10", "usr1" or "SIGUSR1". 0: text is NULL, or no usual
 * stop signal. */
int docker_signal(const struct json *text);
/* Parses one line of the stream. 0, or ERR_INVALID. Slices point into a. */
int docker_event_parse(struct arena *a, struct slice line, struct docker_event *out);

/*
 * Splits a stream into lines:
 *
 *	lines_feed(&l, piece);
 *	while (lines_next(&l, &line))
 *		...line, without its end, valid until the next feed...
 *
 * Drops a line longer than LINES_LINE_MAX. At the end of the stream, lines_feed(&l, SLICE("\n"))
 * completes a last line without a line break.
 */
struct lines {
	struct buf buf;		/* private */
	size_t taken;		/* private: bytes of buf already returned */
	int skipping;		/* private: in the middle of a line that is too long */
};

void lines_init(struct lines *l);
void lines_done(struct lines *l);
void lines_feed(struct lines *l, struct slice piece);
/* Returns 1 with a line (never empty), 0 when more input is needed. */
int lines_next(struct lines *l, struct slice *line);
/* Opens an object, and writes the members of another one (which may be NULL), except those in a
 * list that ends with NULL. */
void docker_open_copy(struct json_writer *w, const struct json *object, const char *const *without);
#endif
