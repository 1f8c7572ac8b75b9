/* An engine's streams (events, pull progress, log frames) and answers. The first byte says where to
 * split the input; the result must not depend on it. */
#include <stdint.h>
#include <stdlib.h>
#include "applets/lib/cli/docker_context.h"
#include "codec/escapes.h"
#include "applets/lib/engine/bridge.h"
#include "applets/lib/engine/container.h"
#include "applets/lib/engine/images/image.h"
#include "docker/logmux.h"
#include "applets/lib/engine/docker_info.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { OUT_MAX = 1 << 20 };

static void read_lines(struct lines *l, struct slice piece, struct buf *out)
{
	struct slice line;

	lines_feed(l, piece);
	while (lines_next(l, &line)) {
		buf_add_slice(out, line);
		buf_add_char(out, '\n');
	}
}

static int read_logs(struct logmux *m, struct slice piece, struct buf *out)
{
	enum logmux_stream stream;
	struct slice run;
	int got;

	while ((got = logmux_next(m, &piece, &stream, &run)) > 0) {
		for (size_t i = 0; i < run.len; i++) {
			buf_add_char(out, stream == LOGMUX_STDERR ? '2' : '1');
			buf_add_char(out, run.data[i]);
		}
	}
	return got;
}

static void read_in_two(struct slice all, size_t cut, struct buf *out)
{
	struct slice first = { all.data, cut }, rest = { all.data + cut, all.len - cut };
	struct lines l;
	struct logmux m;

	lines_init(&l);
	read_lines(&l, first, out);
	read_lines(&l, rest, out);
	read_lines(&l, SLICE("\n"), out);
	lines_done(&l);
	logmux_init(&m, 0);
	if (read_logs(&m, first, out) == 0)
		read_logs(&m, rest, out);
}

static void filter_whole(struct slice text, struct buf *out)
{
	struct escapes filter = { .held_len = 0 };

	escapes_feed(&filter, text, out);
	escapes_end(&filter, out);
}

/* What a terminal gets of a log has nothing left to filter. */
static void filter_twice(struct slice text)
{
	struct buf once, twice;

	buf_init(&once, OUT_MAX);
	buf_init(&twice, OUT_MAX);
	filter_whole(text, &once);
	filter_whole(buf_slice(&once), &twice);
	if (!once.failed && !slice_equal(buf_slice(&once), buf_slice(&twice)))
		abort();
	buf_done(&once);
	buf_done(&twice);
}

static void parse_answers(struct slice text)
{
	struct node_description description;
	struct docker_event event;
	struct container container;
	struct bridge bridge;
	struct list list;
	struct arena a;

	arena_init(&a);
	(void)docker_event_parse(&a, text, &event);
	(void)docker_info_parse(&a, text, NULL, &description, NULL);
	(void)container_parse(&a, text, &container, NULL);
	(void)container_list_parse(&a, text, &list, NULL);
	(void)container_created_id(&a, text);
	(void)bridge_parse(&a, text, &bridge, NULL);
	(void)bridge_list_parse(&a, text, &list, NULL);
	(void)image_pull_error(&a, text);
	(void)image_parse(&a, text, "app", 0);
	(void)docker_context_host(&a, text, &(const char *){ NULL }, NULL);
	filter_twice(text);
	(void)docker_error(&a, 500, text);
	arena_done(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice all = { (const char *)data + 1, size - 1 };
	struct buf whole, cut;

	if (size < 2)
		return 0;
	buf_init(&whole, OUT_MAX);
	buf_init(&cut, OUT_MAX);
	read_in_two(all, 0, &whole);
	read_in_two(all, data[0] % all.len, &cut);
	if (!whole.failed && !slice_equal(buf_slice(&whole), buf_slice(&cut)))
		abort();
	parse_answers(all);
	buf_done(&whole);
	buf_done(&cut);
	return 0;
}
