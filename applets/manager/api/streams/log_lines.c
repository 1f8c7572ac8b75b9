/* Implements log_lines.h. Most lines are one message within one piece: those are not copied on
 * their way to the output. */
#include "applets/manager/api/streams/log_lines.h"
#include <string.h>
#include "base/err.h"
#include "base/mem.h"
#include "base/timefmt.h"

/* A longer frame is read in parts. Docker's largest has 16 KiB of invalid UTF-8, as 48 KiB. */
enum { MESSAGE_MAX = 64 << 10 };

/* For a line that the engine has sent without a time, before any other. */
#define NO_TIME "0001-01-01T00:00:00Z "

/* The line that is being read from one stream. */
struct open_line {
	enum logmux_stream stream;
	bool has_attributes; /* each message has attributes after its time */
	enum { LINE_NONE, LINE_HELD, LINE_BEGUN } state; /* BEGUN: partly sent to the client */
	int64_t time_ns; /* the time of the line's first message */
	/* also from the first message, each with its trailing separator */
	struct buf stamp, attributes;
	struct buf text; /* not written yet */
	struct log_mark taken; /* the position of the line's last message */
	struct log_mark skip; /* what earlier readers have sent */
	bool skips; /* an earlier reader has sent the current message */
};

struct log_lines {
	struct log_output *to;
	struct log_position *at;
	bool has_frames;
	bool details_vary; /* the details may differ from line to line */
	struct logmux mux;
	struct buf message; /* a message that has arrived only in part */
	struct open_line framed[LOGMUX_STREAMS], plain[LOGMUX_STREAMS];
	size_t details_len;
	char details[];
};

int64_t log_lines_resume_s(const struct log_position *at)
{
	int64_t ns = at->sent[at->sent[1].time_ns > at->sent[0].time_ns].time_ns;

	if (at->unsent_ns && at->unsent_ns < ns)
		ns = at->unsent_ns;
	return ns / SECOND_NS;
}

static void init_open_line(const struct log_position *at, struct open_line *line,
			   enum logmux_stream stream)
{
	line->stream = stream;
	buf_init(&line->stamp, TIME_TEXT_MAX);
	buf_init(&line->attributes, SIZE_MAX / 2); /* limited by the size of a message */
	buf_init(&line->text, SIZE_MAX / 2); /* the limit is LOG_HELD_MAX */
	if (at)
		buf_add_str(&line->stamp, NO_TIME);
	if (at && at->has_begun)
		line->skip = at->sent[stream];
}

struct log_lines *log_lines_new(struct log_output *to, struct log_position *at, const char *details,
				bool has_attributes)
{
	struct log_lines *r = mem_new(sizeof(*r) + strlen(details));

	r->to = to;
	r->at = at;
	r->details_vary = has_attributes;
	r->details_len = to->details ? strlen(details) : 0;
	memcpy(r->details, details, r->details_len);
	logmux_init(&r->mux, 0);
	buf_init(&r->message, SIZE_MAX / 2); /* the limit is MESSAGE_MAX */
	for (enum logmux_stream i = 0; i < LOGMUX_STREAMS; i++) {
		init_open_line(at, &r->framed[i], i);
		init_open_line(at, &r->plain[i], i);
		r->framed[i].has_attributes = r->plain[i].has_attributes = has_attributes;
	}
	if (at) {
		at->has_begun = true;
		at->unsent_ns = 0;
	}
	return r;
}

static void drop_held_text(struct log_lines *r, struct open_line *line)
{
	r->to->held_bytes -= line->text.len;
	buf_done(&line->text);
}

static void drop_open_line(struct log_lines *r, struct open_line *line)
{
	struct log_position *at = r->at;

	if (at && line->text.len && (!at->unsent_ns || line->time_ns < at->unsent_ns))
		at->unsent_ns = line->time_ns;
	drop_held_text(r, line);
	buf_done(&line->stamp);
	buf_done(&line->attributes);
}

void log_lines_free(struct log_lines *r)
{
	for (int i = 0; i < LOGMUX_STREAMS; i++) {
		drop_open_line(r, &r->framed[i]);
		drop_open_line(r, &r->plain[i]);
	}
	if (r->to->last == r)
		r->to->last = NULL;
	buf_done(&r->message);
	mem_free(r);
}

/* ---- writing ---- */

/* Writes the line's held text and `text` as one frame. */
static void write_line(struct log_lines *r, struct open_line *line, struct slice text)
{
	struct log_output *to = r->to;
	const struct slice stamp = to->timestamps ? buf_slice(&line->stamp) : SLICE("");
	struct slice details = { r->details, r->details_len };

	if (to->is_brief && to->last == r && details.len && !r->details_vary)
		details = SLICE(" ");
	const size_t head_bytes = stamp.len + line->attributes.len + details.len;

	if (!to->is_raw)
		logmux_add_head(to->out, line->stream,
				(uint32_t)(head_bytes + line->text.len + text.len));
	/* Raw output has no frames, so a second timestamp would appear in the middle of the
	 * line. */
	if (!to->is_raw || line->state != LINE_BEGUN) {
		buf_add_slice(to->out, stamp);
		buf_add_slice(to->out, buf_slice(&line->attributes));
		buf_add_slice(to->out, details);
	}
	if (line->text.len) {
		buf_add_slice(to->out, buf_slice(&line->text));
		drop_held_text(r, line);
	}
	buf_add_slice(to->out, text);
	to->last = r;
	to->has_written = true;
	/* The output of a lifecycle hook may arrive before older lines of the engine's log, so it
	 * must not advance the recorded position in that log. */
	const bool is_hook = r->has_frames && line == &r->plain[line->stream];

	if (r->at && line->taken.time_ns && !is_hook)
		r->at->sent[line->stream] = line->taken;
}

/* ---- reading ---- */

/* FNV-1a. */
static uint32_t checksum_of(struct slice text)
{
	uint32_t sum = 2166136261U;

	for (size_t i = 0; i < text.len; i++)
		sum = (sum ^ (unsigned char)text.data[i]) * 16777619U;
	return sum;
}

/* Returns true if the client already got the message before the log was interrupted. `skip` is the
 * position that was reached then. */
static bool is_sent_already(struct log_mark *skip, int64_t ns, uint32_t checksum)
{
	if (skip->time_ns && ns < skip->time_ns)
		return true;
	if (skip->time_ns && ns == skip->time_ns && skip->messages) {
		if (skip->messages > 1 || checksum == skip->checksum)
			skip->messages--;
		return true;
	}
	skip->time_ns = 0;
	return false;
}

/* If the text begins a message, removes its timestamp and attributes, and counts that message. */
static void take_message_head(const struct log_lines *r, struct open_line *line, struct slice *text)
{
	struct slice rest = *text, attributes = { NULL, 0 };
	const struct slice stamp = slice_cut(&rest, ' ');
	int64_t ns;

	if (!r->at || !rest.data || stamp.len >= TIME_TEXT_MAX || time_parse(stamp, &ns) < 0)
		return;
	if (line->has_attributes)
		attributes = slice_cut(&rest, ' ');
	*text = rest;
	line->taken.checksum = ns % SECOND_NS ? 0 : checksum_of(rest);
	line->skips = is_sent_already(&line->skip, ns, line->taken.checksum);
	line->taken.messages = ns == line->taken.time_ns ? line->taken.messages + 1 : 1;
	line->taken.time_ns = ns;
	if (line->state != LINE_NONE)
		return;
	line->time_ns = ns;
	buf_reset(&line->stamp);
	buf_add(&line->stamp, stamp.data, stamp.len + 1);
	buf_reset(&line->attributes);
	if (attributes.len) {
		buf_add_slice(&line->attributes, attributes);
		buf_add_char(&line->attributes, ',');
	}
}

static void hold_text(struct log_lines *r, struct open_line *line, struct slice text)
{
	if (r->to->held_bytes + text.len > LOG_HELD_MAX) {
		write_line(r, line, text);
		line->state = LINE_BEGUN;
		return;
	}
	if (line->state == LINE_NONE)
		line->state = LINE_HELD;
	buf_add_slice(&line->text, text);
	r->to->held_bytes += text.len;
}

/* text: has at most one line break, at its end. */
static void take_line_part(struct log_lines *r, struct open_line *line, struct slice text)
{
	const bool ends = text.data[text.len - 1] == '\n';

	take_message_head(r, line, &text);
	if (line->skips)
		return;
	if (!ends) {
		hold_text(r, line, text);
		return;
	}
	write_line(r, line, text);
	line->state = LINE_NONE;
}

static void take_message(struct log_lines *r, struct open_line *line, struct slice text)
{
	while (text.len) {
		size_t n = slice_find(text, '\n');

		n += n < text.len;
		take_line_part(r, line, (struct slice){ text.data, n });
		text = slice_skip(text, n);
	}
}

void log_lines_lack_attributes(struct log_lines *r)
{
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		r->framed[i].has_attributes = false;
}

int log_lines_feed(struct log_lines *r, struct slice frames)
{
	enum logmux_stream stream;
	struct slice run;
	int got;

	r->has_frames = true;
	while ((got = logmux_next(&r->mux, &frames, &stream, &run)) > 0) {
		if (!r->message.len && !r->mux.left) {
			take_message(r, &r->framed[stream], run);
			continue;
		}
		buf_add_slice(&r->message, run);
		if (r->mux.left && r->message.len < MESSAGE_MAX)
			continue;
		take_message(r, &r->framed[stream], buf_slice(&r->message));
		buf_done(&r->message);
	}
	return got < 0 ? ERR_INVALID : 0;
}

void log_lines_feed_text(struct log_lines *r, enum logmux_stream stream, struct slice text)
{
	take_message(r, &r->plain[stream], text);
}

static void finish_open_line(struct log_lines *r, struct open_line *line)
{
	if (line->state == LINE_NONE)
		return;
	if (r->to->is_brief || line->text.len)
		write_line(r, line, slice_of(r->to->is_brief ? "\n" : ""));
	line->state = LINE_NONE;
}

void log_lines_finish(struct log_lines *r)
{
	for (int i = 0; i < LOGMUX_STREAMS; i++) {
		finish_open_line(r, &r->framed[i]);
		finish_open_line(r, &r->plain[i]);
	}
}
