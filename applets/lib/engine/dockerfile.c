/* Implements dockerfile.h. Options are checked against a list of the harmless ones, because each
 * version of BuildKit adds new ones. */
#include "applets/lib/engine/dockerfile.h"
#include "base/buf.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* the bits in a set of stages; with more stages, all are treated as needed */
enum { STAGES_MAX = 64 };

struct dockerfile_reader {
	struct slice rest;
	unsigned line; /* the number of the last line read */
	char escape;
	struct slice syntax;
};

static struct slice cut_dockerfile_line(struct dockerfile_reader *r)
{
	r->line++;
	return slice_cut(&r->rest, '\n');
}

/* Reads the parser's directives, "# KEY=VALUE" in the first lines. */
static struct dockerfile_reader begin_dockerfile(struct slice text)
{
	struct dockerfile_reader r = { text, .escape = '\\' };

	if (slice_has_prefix(text, BYTE_ORDER_MARK))
		r.rest = slice_after(text, BYTE_ORDER_MARK);
	for (struct dockerfile_reader next = r; next.rest.len; r = next) {
		struct slice value = slice_trim(cut_dockerfile_line(&next));

		if (slice_cut(&value, '#').len)
			break;
		const struct slice key = slice_trim(slice_cut(&value, '='));

		value = slice_trim(value);
		if (value.len && slice_is_nocase(key, "escape"))
			next.escape = *value.data;
		else if (value.len && slice_is_nocase(key, "syntax"))
			next.syntax = value;
		else if (!value.len || !slice_is_nocase(key, "check"))
			break;
	}
	return r;
}

/* Joins the next instruction's lines, and returns the number of its first. */
static unsigned read_instruction(struct dockerfile_reader *r, struct buf *out)
{
	unsigned first = 0;

	buf_reset(out);
	for (int continues = 1; continues && r->rest.len;) {
		const struct slice line = cut_dockerfile_line(r), bare = slice_trim(line);

		if (!bare.len || *bare.data == '#')
			continue;
		first = first ? first : r->line;
		continues = bare.data[bare.len - 1] == r->escape;
		buf_add(out, line.data,
			(size_t)(bare.data - line.data) + bare.len - (size_t)continues);
	}
	return first;
}

/* A heredoc is a word that begins with [DIGITS]<<, outside of quotes and of $((1 << 2)). Returns
 * the text from the first one's << on, or the empty slice. */
static struct slice find_heredoc(struct slice text)
{
	int is_word_start = 1, sums = 0;
	char quote = 0;

	for (size_t i = 0; i < text.len; i++) {
		const struct slice rest = slice_skip(text, i);
		const char c = *rest.data;

		if (c == '\\' && quote != '\'')
			i++;
		else if (quote)
			quote = (char)(c == quote ? 0 : quote);
		else if (c == '"' || c == '\'')
			quote = c;
		else if (slice_has_prefix(rest, "(("))
			sums++;
		else if (sums && slice_has_prefix(rest, "))"))
			sums--;
		else if (is_word_start && !sums && slice_has_prefix(rest, "<<") &&
			 !slice_has_prefix(rest, "<<<"))
			return rest;
		is_word_start = c == ' ' || c == '\t' || (is_word_start && c >= '0' && c <= '9');
	}
	return SLICE("");
}

/* Returns what follows a RUN, COPY or ADD, or else the empty slice. */
static struct slice find_file_arguments(struct slice words, struct slice *verb)
{
	*verb = slice_word(&words);
	if (slice_is_nocase(*verb, "onbuild"))
		*verb = slice_word(&words);
	return slice_is_nocase(*verb, "run") || slice_is_nocase(*verb, "copy") ||
			       slice_is_nocase(*verb, "add") ?
		       words :
		       SLICE("");
}

/* Skips the lines of the instruction's heredocs. Returns false if the end of one is in doubt. */
static bool skip_heredocs(struct dockerfile_reader *r, struct slice instruction)
{
	struct slice verb;
	struct slice rest = find_heredoc(find_file_arguments(instruction, &verb));

	for (; rest.len; rest = find_heredoc(rest)) {
		struct slice end = slice_after(slice_word(&rest), "<<");
		const int strips_tabs = slice_has_prefix(end, "-");
		int is_ended = 0;

		end = slice_skip(end, (size_t)strips_tabs);
		if (end.len > 2 && (*end.data == '"' || *end.data == '\''))
			end = (struct slice){ end.data + 1, end.len - 2 };
		while (end.len && r->rest.len && !is_ended) {
			struct slice line = cut_dockerfile_line(r);

			while (strips_tabs && slice_has_prefix(line, "\t"))
				line = slice_skip(line, 1);
			is_ended = slice_equal(slice_cut(&line, '\r'), end);
		}
		if (!is_ended)
			return false;
	}
	return true;
}

/* Returns true if a source is a git repository. The classic builder would download its web page. */
static bool has_git_source(struct slice words)
{
	while (words.len) {
		struct slice word = slice_word(&words);

		while (word.len && strchr("[\"", *word.data))
			word = slice_skip(word, 1);
		word = slice_cut(&word, '"');
		word = slice_cut(&word, '#');
		word = slice_cut(&word, '?');
		if (slice_has_prefix(word, "git@") || slice_has_prefix(word, "git://") ||
		    slice_has_prefix(word, "ssh://"))
			return true;
		if ((slice_has_prefix(word, "http://") || slice_has_prefix(word, "https://")) &&
		    slice_is(slice_skip(word, word.len - strlen(".git")), ".git"))
			return true;
	}
	return false;
}

/* Returns the instruction's first feature that needs BuildKit, or the empty slice. */
static struct slice find_new_feature(struct slice words, enum dockerfile_builder builder)
{
	struct slice verb;
	const int knows_options = builder != DOCKERFILE_CLASSIC;

	if (builder == DOCKERFILE_PODMAN_5)
		return SLICE("");
	words = find_file_arguments(words, &verb);
	while (slice_has_prefix(slice_trim(words), "--")) {
		struct slice value = slice_word(&words);
		const struct slice option = slice_cut(&value, '=');

		if (!knows_options && !slice_is(option, "--from") && !slice_is(option, "--chown") &&
		    !slice_is(option, "--link") && !slice_is(option, "--"))
			return option;
	}
	if (slice_is_nocase(verb, "add") && has_git_source(words))
		return SLICE("a git repository as a source");
	return builder != DOCKERFILE_PODMAN_4_8 && find_heredoc(words).len ? SLICE("a heredoc") :
									     SLICE("");
}

/* Returns true for Docker's own frontend. Any other frontend may have a language of its own. */
static bool is_dockers_syntax(struct slice image)
{
	for (; image.len; (void)slice_cut(&image, '/')) {
		if (slice_has_prefix(image, "docker/dockerfile"))
			return true;
	}
	return false;
}

static bool is_dockers_instruction(struct slice words)
{
	static const char *const verbs[] = { "add",	    "arg",    "cmd",	    "copy",
					     "entrypoint",  "env",    "expose",	    "from",
					     "healthcheck", "label",  "maintainer", "onbuild",
					     "run",	    "shell",  "stopsignal", "user",
					     "volume",	    "workdir" };
	const struct slice verb = slice_word(&words);
	bool is_known = !verb.len;

	for (size_t i = 0; i < sizeof(verbs) / sizeof(*verbs); i++)
		is_known |= slice_is_nocase(verb, verbs[i]);
	return is_known;
}

/* The stages up to the target. */
struct dockerfile_stages {
	uint32_t count;
	const char *names[STAGES_MAX];
	uint64_t needs[STAGES_MAX]; /* the earlier stages that each one takes something from */
};

/* Records that the latest stage depends on `source`, an image or an earlier stage. A source with a
 * variable is assumed to depend on all earlier stages. */
static void note_stage_source(struct dockerfile_stages *all, struct slice source)
{
	const uint32_t last = all->count - 1;
	uint64_t number = UINT64_MAX;
	int is_plain = 1;

	for (const char *c = "$\"'\\"; *c; c++)
		is_plain &= slice_find(source, *c) == source.len;
	(void)slice_to_u64(source, STAGES_MAX, &number); /* else it is a name */
	for (uint32_t i = 0; i < last; i++) {
		if (!is_plain || i == number || slice_is_nocase(source, all->names[i]))
			all->needs[last] |= (UINT64_C(1) << i) | all->needs[i];
	}
}

/* Reads the values of --from=SOURCE and of --mount=...,from=SOURCE. */
static void note_option_sources(struct dockerfile_stages *all, struct slice words)
{
	while (slice_has_prefix(slice_trim(words), "--")) {
		struct slice value = slice_word(&words);
		const struct slice option = slice_cut(&value, '=');

		if (slice_is(option, "--from"))
			note_stage_source(all, value);
		while (slice_is(option, "--mount") && value.len) {
			struct slice field = slice_cut(&value, ',');

			if (slice_is_nocase(slice_cut(&field, '='), "from"))
				note_stage_source(all, field);
		}
	}
}

/* words: those after FROM. Returns the stage's name, or the empty slice. */
static struct slice find_stage_name(struct slice words)
{
	while (words.len && !slice_is_nocase(slice_word(&words), "as"))
		;
	return slice_word(&words);
}

static bool is_target_stage(struct slice words, const char *target)
{
	return target && *target && slice_is_nocase(find_stage_name(words), target);
}

/* Returns the set of stages whose files or settings can reach the image. */
static uint64_t find_needed_stages(struct arena *a, struct slice text, const char *target,
				   struct buf *instruction)
{
	struct dockerfile_reader r = begin_dockerfile(text);
	struct dockerfile_stages all = { 0 };
	int is_last = 0;

	while (r.rest.len) {
		(void)read_instruction(&r, instruction);
		struct slice words = buf_slice(instruction), verb;

		if (!skip_heredocs(&r, words))
			return UINT64_MAX;
		if (all.count)
			note_option_sources(&all, find_file_arguments(words, &verb));
		if (!slice_is_nocase(slice_word(&words), "from"))
			continue;
		if (is_last)
			break;
		if (all.count == STAGES_MAX)
			return UINT64_MAX;
		is_last = is_target_stage(words, target);
		all.names[all.count++] = arena_str(a, find_stage_name(words));
		while (slice_has_prefix(slice_trim(words), "--"))
			(void)slice_word(&words);
		note_stage_source(&all, slice_word(&words));
	}
	return all.count ? all.needs[all.count - 1] | UINT64_C(1) << (all.count - 1) : UINT64_MAX;
}

int dockerfile_check(struct slice text, const char *target, enum dockerfile_builder builder,
		     struct errmsg *msg)
{
	struct dockerfile_reader r = begin_dockerfile(text);
	const int has_own_syntax = r.syntax.len && !is_dockers_syntax(r.syntax);
	int err = 0, is_last_stage = 0, is_needed = 1;
	struct buf instruction;
	struct arena names;

	arena_init(&names);
	buf_init(&instruction, text.len + 1);
	const uint64_t needed = find_needed_stages(&names, text, target, &instruction);

	for (uint32_t stage = 0; r.rest.len && err == 0;) {
		const unsigned line = read_instruction(&r, &instruction);
		struct slice words = buf_slice(&instruction);
		const struct slice feature = find_new_feature(words, builder);

		if (has_own_syntax && !is_dockers_instruction(words))
			err = errmsg_set(msg, ERR_UNSUPPORTED, "the Dockerfile has the syntax %.*s",
					 SLICE_SHOWN(r.syntax));
		else if (feature.len && is_needed)
			err = errmsg_set(msg, ERR_UNSUPPORTED, "line %u of the Dockerfile has %.*s",
					 line, SLICE_SHOWN(feature));
		/* after a failure here, find_needed_stages has already marked all stages as
		 * needed */
		(void)skip_heredocs(&r, words);
		if (!slice_is_nocase(slice_word(&words), "from"))
			continue;
		if (is_last_stage)
			break;
		is_last_stage = is_target_stage(words, target);
		is_needed = stage >= STAGES_MAX || (needed >> stage & 1);
		stage++;
	}
	buf_done(&instruction);
	arena_done(&names);
	return err;
}

unsigned dockerfile_find_users_workdir(struct slice text)
{
	struct dockerfile_reader r = begin_dockerfile(text);
	int has_user = 0, has_chown = 0;
	struct buf instruction;
	unsigned found = 0;

	buf_init(&instruction, text.len + 1);
	while (r.rest.len && !found) {
		const unsigned line = read_instruction(&r, &instruction);
		struct slice words = buf_slice(&instruction);
		const struct slice verb = slice_word(&words);

		if (slice_is_nocase(verb, "from")) {
			has_user = has_chown = 0;
		} else if (slice_is_nocase(verb, "user")) {
			const struct slice user = slice_trim(slice_cut(&words, ':'));

			has_user = !slice_is(user, "root") && !slice_is(user, "0");
		} else if (slice_is_nocase(verb, "workdir") && has_user && !has_chown) {
			found = line;
		}
		while (words.len)
			has_chown |= slice_is(slice_word(&words), "chown");
	}
	buf_done(&instruction);
	return found;
}

static void add_platform_arguments(struct arena *a, const char *text, const char *prefix,
				   const char *platform, struct strings *all)
{
	static const char *const names[] = { "PLATFORM", "OS", "ARCH", "VARIANT" };
	struct slice rest =
		slice_of(strchr(platform, '/') ? platform : arena_printf(a, "linux/%s", platform));

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
		const char *name = arena_printf(a, "%s%s", prefix, names[i]);
		const struct slice value = i ? slice_cut(&rest, '/') : rest;

		if (!text || strstr(text, name))
			*all = strings_with(a, all,
					    arena_printf(a, "%s=%.*s", name, SLICE_ARGS(value)));
	}
}

struct strings dockerfile_arguments(struct arena *a, const char *text, const char *target_platform,
				    const char *build_platform)
{
	struct strings all = { 0 };

	add_platform_arguments(a, text, "TARGET", target_platform, &all);
	add_platform_arguments(a, text, "BUILD", build_platform, &all);
	return all;
}

const char *dockerfile_declare(struct arena *a, const char *text, const struct strings *arguments)
{
	const struct slice rest = begin_dockerfile(slice_of(text)).rest;
	const char *line = "ARG";

	if (!arguments->count || !rest.len)
		return text;
	for (uint32_t i = 0; i < arguments->count; i++)
		line = arena_printf(a, "%s %s", line, arguments->items[i]);
	return arena_printf(a, "%.*s%s\n%s", (int)(rest.data - text), text, line, rest.data);
}
