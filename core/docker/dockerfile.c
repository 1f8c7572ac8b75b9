/* Implements dockerfile.h. Options count by a list of the harmless ones, because each version of
 * BuildKit adds others. */
#include "docker/dockerfile.h"
#include "base/buf.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

struct dockerfile_reader {
	struct slice rest;
	unsigned line; /* the number of the last one */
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

/* A heredoc is a word that begins with [DIGITS]<<, outside of quotes and of $((1 << 2)). */
static int has_heredoc(struct slice text)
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
			return 1;
		is_word_start = c == ' ' || c == '\t' || (is_word_start && c >= '0' && c <= '9');
	}
	return 0;
}

/* The classic builder would download the repository's web page. */
static int has_git_source(struct slice words)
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
			return 1;
		if ((slice_has_prefix(word, "http://") || slice_has_prefix(word, "https://")) &&
		    slice_is(slice_skip(word, word.len - strlen(".git")), ".git"))
			return 1;
	}
	return 0;
}

/* Returns the instruction's first feature that needs BuildKit, or the empty slice. */
static struct slice find_new_feature(struct slice words, int knows_options)
{
	struct slice verb = slice_word(&words);

	if (slice_is_nocase(verb, "onbuild"))
		verb = slice_word(&words);
	if (!slice_is_nocase(verb, "run") && !slice_is_nocase(verb, "copy") &&
	    !slice_is_nocase(verb, "add"))
		return SLICE("");
	while (slice_has_prefix(slice_trim(words), "--")) {
		struct slice value = slice_word(&words);
		const struct slice option = slice_cut(&value, '=');

		if (!knows_options && !slice_is(option, "--from") && !slice_is(option, "--chown") &&
		    !slice_is(option, "--link") && !slice_is(option, "--"))
			return option;
	}
	if (slice_is_nocase(verb, "add") && has_git_source(words))
		return SLICE("a git repository as a source");
	return has_heredoc(words) ? SLICE("a heredoc") : SLICE("");
}

/* Any other frontend has a language of its own. */
static int is_dockers_syntax(struct slice image)
{
	for (; image.len; (void)slice_cut(&image, '/')) {
		if (slice_has_prefix(image, "docker/dockerfile"))
			return 1;
	}
	return 0;
}

static int is_stage_named(struct slice words, const char *name)
{
	while (words.len && !slice_is_nocase(slice_word(&words), "as"))
		;
	return name && *name && slice_is_nocase(slice_word(&words), name);
}

int dockerfile_check(struct slice text, const char *target, enum dockerfile_builder builder,
		     struct errmsg *msg)
{
	struct dockerfile_reader r = begin_dockerfile(text);
	int err = 0, is_last_stage = 0;
	struct buf instruction;

	if (r.syntax.len && !is_dockers_syntax(r.syntax))
		return errmsg_set(msg, ERR_UNSUPPORTED, "the Dockerfile has the syntax %.*s",
				  SLICE_SHOWN(r.syntax));
	if (builder == DOCKERFILE_PODMAN_5)
		return 0;
	buf_init(&instruction, text.len + 1);
	while (r.rest.len && err == 0) {
		const unsigned line = read_instruction(&r, &instruction);
		struct slice words = buf_slice(&instruction);
		const struct slice feature =
			find_new_feature(words, builder == DOCKERFILE_PODMAN_4);

		if (feature.len)
			err = errmsg_set(msg, ERR_UNSUPPORTED, "line %u of the Dockerfile has %.*s",
					 line, SLICE_SHOWN(feature));
		if (!slice_is_nocase(slice_word(&words), "from"))
			continue;
		if (is_last_stage)
			break;
		is_last_stage = is_stage_named(words, target);
	}
	buf_done(&instruction);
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
