/* Tests of engine/dockerfile.h and engine/processor.h. */
#include "applets/lib/engine/dockerfile.h"
#include "applets/lib/engine/processor.h"
#include "unit.h"

#define ELF_HEAD "magic 7f454c460201010000000000000000000200"

TEST(a_dockerfile_is_refused_for_what_the_classic_builder_misreads)
{
	static const char *const cases[][2] = {
		{ "FROM a\nRUN <<EOF\nx\nEOF", "line 2 of the Dockerfile has a heredoc" },
		{ "run cat \\\r\n# c\r\n\r\n 3<<-'E'\r\n",
		  "line 1 of the Dockerfile has a heredoc" },
		{ "#escape=`\nCOPY `\n <<A /a", "line 2 of the Dockerfile has a heredoc" },
		{ "ONBUILD RUN echo $((1)) \"'\" << E", "line 1 of the Dockerfile has a heredoc" },
		{ "RUN --mount=type=cache x", "line 1 of the Dockerfile has --mount" },
		{ "COPY --from=a\t--parents a b", "line 1 of the Dockerfile has --parents" },
		{ "ADD [\"https://h/r.git#v1\", \"/\"]",
		  "line 1 of the Dockerfile has a git repository as a source" },
		{ "\xef\xbb\xbf# syntax = me/other\nINCLUDE+ a",
		  "the Dockerfile has the syntax me/other" },
		{ "# syntax=mirror/dockerfile:1\nFROM a\n\nrun b\n", "" },
		{ "# syntax=docker.io/docker/dockerfile:1\nCOPY --link --chown=1 a b", "" },
		{ "# a comment\n# syntax=me/other", "" },
		{ "RUN echo ' <<A' \" <<B\" \\<<C $((1 <<2)) <<<D --mount\n# RUN <<E", "" },
		{ "RUN [\"sh\", \"-c\", \"cat <<E\"]\nLABEL a <<b\nADD https://h/a.tgz /", "" },
		{ "FROM a AS Last\nFROM b\nRUN --mount=type=cache x", "" },
		{ "RUN \\", "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const size_t len = strlen(cases[i][0]);
		struct errmsg why = { "" };
		const int err =
			dockerfile_check((struct slice){ unit_guard(cases[i][0], len), len },
					 "last", DOCKERFILE_CLASSIC, &why);

		CHECK_STR(why.text, cases[i][1]);
		CHECK_INT(err, *cases[i][1] ? ERR_UNSUPPORTED : 0);
	}
}

TEST(a_dockerfile_may_need_buildkit_in_a_stage_that_its_image_does_not_use)
{
	static const char head[] = "FROM a AS Dev\nRUN <<-'A' cat <<B\nfrom os import x\n\tA\nB\n";
	static const struct {
		const char *tail;
		int err;
	} cases[] = {
		{ "FROM b", 0 },
		{ "FROM dev\nFROM b AS last\nCOPY --from=c a b\nFROM dev", 0 },
		{ "", ERR_UNSUPPORTED },
		{ "FROM --platform=x dev", ERR_UNSUPPORTED },
		{ "FROM $BASE", ERR_UNSUPPORTED },
		{ "FROM b\nCOPY --link --from=0 a b", ERR_UNSUPPORTED },
		{ "FROM dev AS b\nFROM c\nCOPY --from=b a b", ERR_UNSUPPORTED },
		{ "RUN << C\nFROM b\nC\nFROM c", ERR_UNSUPPORTED },
		{ "RUN <<C\nFROM b", ERR_UNSUPPORTED },
	};
	struct errmsg why;
	struct buf text;

	buf_init(&text, 4096);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		buf_reset(&text);
		buf_printf(&text, "%s%s", head, cases[i].tail);
		CHECK_INT(dockerfile_check(buf_slice(&text), "last", DOCKERFILE_CLASSIC, &why),
			  cases[i].err);
	}
	buf_reset(&text);
	buf_printf(&text, "%sFROM b\nRUN --mount=type=bind,from=dev x", head);
	CHECK_INT(dockerfile_check(buf_slice(&text), NULL, DOCKERFILE_PODMAN_4, &why),
		  ERR_UNSUPPORTED);
	buf_reset(&text);
	buf_add_str(&text, head);
	for (int i = 0; i < 64; i++)
		buf_add_str(&text, "FROM b\n");
	CHECK_INT(dockerfile_check(buf_slice(&text), NULL, DOCKERFILE_CLASSIC, &why),
		  ERR_UNSUPPORTED);
	buf_done(&text);
}

TEST(a_dockerfile_for_podman_4_8_may_have_a_heredoc_but_no_git_source)
{
	struct errmsg why;

	CHECK_INT(dockerfile_check(SLICE("RUN <<A\nA"), NULL, DOCKERFILE_PODMAN_4_8, &why), 0);
	CHECK_INT(dockerfile_check(SLICE("ADD git@h:r /"), NULL, DOCKERFILE_PODMAN_4_8, &why),
		  ERR_UNSUPPORTED);
}

TEST(a_dockerfile_for_podman_4_may_have_options_but_no_heredoc)
{
	struct errmsg why;

	CHECK_INT(dockerfile_check(SLICE("RUN --mount=type=cache x"), NULL, DOCKERFILE_PODMAN_4,
				   &why),
		  0);
	CHECK_INT(
		dockerfile_check(SLICE("COPY --chmod=644 <<A a"), NULL, DOCKERFILE_PODMAN_4, &why),
		ERR_UNSUPPORTED);
}

TEST(a_dockerfile_for_podman_5_may_have_a_heredoc_but_no_other_syntax)
{
	struct errmsg why;

	CHECK_INT(dockerfile_check(SLICE("RUN <<A"), NULL, DOCKERFILE_PODMAN_5, &why), 0);
	CHECK_INT(dockerfile_check(SLICE("#syntax=me/a\nUSE b"), NULL, DOCKERFILE_PODMAN_5, &why),
		  ERR_UNSUPPORTED);
}

TEST(a_dockerfile_tells_which_workdir_should_be_a_users)
{
	CHECK_INT(dockerfile_find_users_workdir(SLICE("FROM a\nuser node:0\r\n\nWORKDIR /a")), 4);
	CHECK_INT(dockerfile_find_users_workdir(SLICE("WORKDIR /a\nUSER node")), 0);
	CHECK_INT(dockerfile_find_users_workdir(SLICE("USER a\nUSER 0:1\nWORKDIR /a")), 0);
	CHECK_INT(dockerfile_find_users_workdir(SLICE("USER a\nFROM b\nWORKDIR /a")), 0);
	CHECK_INT(dockerfile_find_users_workdir(SLICE("RUN chown a /a\nUSER a\nWORKDIR /a")), 0);
}

TEST(a_dockerfile_gets_the_arguments_that_it_mentions_after_its_directives)
{
	const char *text = "# escape=`\nFROM --platform=$BUILDPLATFORM a:$TARGETVARIANT";
	struct arena a;

	arena_init(&a);
	const struct strings all = dockerfile_arguments(&a, text, "linux/arm/v7", "amd64");

	CHECK_INT(all.count, 2);
	CHECK_STR(all.items[0], "TARGETVARIANT=v7");
	CHECK_STR(all.items[1], "BUILDPLATFORM=linux/amd64");
	CHECK_STR(dockerfile_declare(&a, text, &all),
		  "# escape=`\nARG TARGETVARIANT=v7 BUILDPLATFORM=linux/amd64\n"
		  "FROM --platform=$BUILDPLATFORM a:$TARGETVARIANT");
	arena_done(&a);
}

TEST(a_processor_runs_its_own_its_narrow_and_emulated_programs)
{
	const uint32_t arm = processor_emulated(SLICE("enabled\noffset 0\n" ELF_HEAD "2800\n"));

	CHECK(processor_runs("x86_64", 0, "amd64") && processor_runs("amd64", 0, "386"));
	CHECK(processor_runs("aarch64", 0, "arm") && processor_runs("armv6l", 0, "arm"));
	CHECK(!processor_runs("i686", 0, "amd64") && !processor_runs("armv7l", 0, "arm64"));
	CHECK(processor_runs("x86_64", arm, "arm") && !processor_runs("x86_64", arm, "arm64"));
	CHECK(processor_runs("x86_64", 0, "wasm") && processor_runs(NULL, 0, "arm64"));
	CHECK(processor_runs("x86_64", processor_emulated(SLICE("enabled\n" ELF_HEAD "b7")),
			     "arm64"));
	CHECK_INT(processor_emulated(SLICE("disabled\n" ELF_HEAD "2800\n")), 0);
	CHECK_INT(processor_emulated(SLICE("enabled\nmagic a70d0d0a\n")), 0);
}
