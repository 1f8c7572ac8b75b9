/* Reads a scenario's file, plays its steps, and compares. See scenario.h. */
#include "scenario.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/mem.h"
#include "compose/computers.h"
#include "io/file.h"
#include "traffic/balancer.h"

/* ---- words ---- */

/* Splits a line at blanks; quotes ' keep blanks together. Returns the number of words. */
static int split_words(struct scenario *s, struct slice line, char *words[SCENARIO_WORDS])
{
	char *at = arena_str(&s->arena, line);
	int count = 0;

	while (*at && count < SCENARIO_WORDS - 1) {
		char end = ' ';

		if (*at == '\'')
			end = *at++;
		if (*at != ' ' || end != ' ')
			words[count++] = at;
		at += strcspn(at, end == ' ' ? " " : "'");
		if (*at)
			*at++ = '\0';
	}
	words[count] = NULL;
	return count;
}

/* Returns the length of the step at the text's start: a line, and the lines of its input. */
static size_t measure_step(struct slice text)
{
	struct slice rest = text;

	do
		(void)slice_cut(&rest, '\n');
	while (rest.len && *rest.data == '>');
	return text.len - rest.len;
}

static void play_line(struct scenario *s, struct slice step)
{
	char *words[SCENARIO_WORDS];
	int count = split_words(s, slice_cut(&step, '\n'), words);
	size_t n = strlen(words[0]);
	const char *input = "";

	while (step.len) {
		const struct slice line = slice_cut(&step, '\n');

		input = arena_printf(&s->arena, "%s%.*s\n", input,
				     SLICE_ARGS(slice_skip(line, line.len > 1 ? 2 : 1)));
	}
	s->input = slice_of(input);
	if (words[0][n - 1] != '$') {
		scenario_step(s, words, count);
		return;
	}
	words[0][n - 1] = '\0';
	scenario_type(s, words[0], words + 1, count - 1);
}

/* ---- what happened ---- */

/* Compares the first words. */
static int is_sorted(const char *a, const char *b)
{
	size_t n = strcspn(a, " "), k = strcspn(b, " ");
	int order = memcmp(a, b, n < k ? n : k);

	return order < 0 || (order == 0 && n <= k);
}

/* Events about one thing keep their order. The order between things is often chance. */
static void sort_events(struct scenario *s)
{
	for (uint32_t i = 1; i < s->event_count; i++) {
		const char *event = s->events[i];
		uint32_t at = i;

		for (; at > 0 && !is_sorted(s->events[at - 1], event); at--)
			s->events[at] = s->events[at - 1];
		s->events[at] = event;
	}
}

/* Appends the output and the events since the last step, indented. */
static void write_happened(struct scenario *s, struct buf *out)
{
	struct slice rest = slice_of(scenario_readable(s, buf_str(&s->output)));

	while (rest.len) {
		struct slice line = slice_cut(&rest, '\n');

		if (line.len)
			buf_printf(out, "\t%.*s\n", SLICE_ARGS(line));
	}
	sort_events(s);
	for (uint32_t i = 0; i < s->event_count && !s->hides_events; i++)
		buf_printf(out, "\t%s\n", s->events[i]);
	if (s->error.text[0])
		buf_printf(out, "\tERROR: %s\n", s->error.text);
	if (s->sim->failed)
		buf_printf(out, "\tFAILS: %s\n", s->sim->why);
	buf_reset(&s->output);
	s->event_count = 0;
}

/* Takes the indented lines that the file expects after a step. */
static struct slice take_expected(struct slice *rest)
{
	const char *begin = rest->data;

	while (rest->len && (*rest->data == '\t'))
		(void)slice_cut(rest, '\n');
	return (struct slice){ begin, (size_t)(rest->data - begin) };
}

/* Plays all steps; writes the file as it should be to `out`. Returns the number of steps that
 * differ. */
static int play_all(struct scenario *s, const char *path, struct slice text, struct buf *out)
{
	int number = 0, different = 0;

	while (text.len && !s->sim->failed && !s->error.text[0]) {
		struct slice line = { text.data, measure_step(text) }, expected;
		size_t begin;

		text = slice_skip(text, line.len);
		line.len -= line.data[line.len - 1] == '\n';
		number++;
		for (size_t i = 0; i < line.len; i++)
			number += line.data[i] == '\n';
		buf_printf(out, "%.*s\n", SLICE_ARGS(line));
		if (!line.len || *line.data == '#')
			continue;
		begin = out->len;
		play_line(s, line);
		write_happened(s, out);
		expected = take_expected(&text);
		if (!slice_equal(expected, (struct slice){ out->data + begin, out->len - begin })) {
			printf("%s:%d: %.*s\n    expected:\n%.*s    happened:\n%.*s", path, number,
			       SLICE_ARGS(line), SLICE_ARGS(expected), (int)(out->len - begin),
			       out->data + begin);
			different++;
		}
		for (size_t i = 0; i < expected.len; i++)
			number += expected.data[i] == '\n';
	}
	buf_add_slice(out, text);	/* after a failure: steps that were not played */
	return different + s->sim->failed + (s->error.text[0] != '\0');
}

/* ---- begin and end ---- */

struct scenario *scenario_new(int trace)
{
	struct scenario *s = mem_new(sizeof(*s));

	s->sim = mem_new(sizeof(*s->sim));
	s->sim->scenario = s;
	s->sim->trace = s->sim->tracing = trace;
	s->last_request = UINT32_MAX;	/* apart from the ids of the nodes' own requests */
	arena_init(&s->arena);
	buf_init(&s->output, SCENARIO_TEXT_MAX);
	map_init(&s->seen);
	map_init(&s->members);
	sim_begin(s->sim);
	return s;
}

void scenario_free(struct scenario *s)
{
	sim_done(s->sim);
	scenario_calls_done(s);
	computers_done(s);
	balancer_done(s);
	mem_free(s->sim);
	map_done(&s->seen);
	map_done(&s->members);
	buf_done(&s->output);
	arena_done(&s->arena);
	mem_free(s);
}

const char *scenario_do(struct scenario *s, const char *step)
{
	const char *text;
	struct buf out;

	buf_init(&out, SCENARIO_TEXT_MAX);
	play_line(s, slice_of(step));
	write_happened(s, &out);
	text = arena_str(&s->arena, buf_slice(&out));
	buf_done(&out);
	return text;
}

static int play_text(const char *path, struct slice text, struct buf *out, int trace)
{
	struct scenario *s = scenario_new(trace);
	int different = play_all(s, path, text, out);

	scenario_free(s);
	return different;
}

int scenario_play(const char *path, int write, int trace)
{
	struct errmsg msg = { { 0 } };
	struct buf file, out;
	int different = 1;

	buf_init(&file, SCENARIO_TEXT_MAX);
	buf_init(&out, SCENARIO_TEXT_MAX);
	if (file_read(path, SCENARIO_TEXT_MAX, &file, &msg) == 0)
		different = play_text(path, buf_slice(&file), &out, trace);
	if (write && different && !msg.text[0])
		(void)file_write(path, buf_slice(&out), 0644, FILE_VOLATILE, &msg);
	if (msg.text[0])
		printf("%s\n", msg.text);
	buf_done(&file);
	buf_done(&out);
	return different == 0;
}
