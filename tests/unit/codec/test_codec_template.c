/* Templates: what people write in compose files and after --format, errors, and limits. */
#include <stdio.h>
#include <string.h>

#include "codec/template.h"
#include "quotes.h"
#include "unit.h"

static const char values[] =
	"{'Name':'web','Empty':'','Zero':0,'Slot':'2','N':3,'Yes':true,'Null':null,"
	"'Labels':{'a.b':'x','c':'y'},'Ports':[{'P':80,'T':'tcp'},{'P':53,'T':'udp'}],'None':[]}";

/* Returns the text that a template gives, or "!" and the error. */
static const char *evaluate_template(struct arena *a, struct slice text,
				     enum template_missing missing)
{
	struct template_data data = { .missing = missing };
	struct errmsg msg = { { 0 } };
	const char *out;
	struct buf b;

	buf_init(&b, 4096);
	if (json_parse(a, slice_of(quotes(a, values)), &data.dot, &msg) < 0 ||
	    template_run(a, text, &data, &b, &msg) < 0)
		out = arena_printf(a, "!%s", msg.text);
	else
		out = arena_str(a, buf_slice(&b));
	buf_done(&b);
	return out;
}

static void check_results(const char *const pairs[][2], size_t count,
			    enum template_missing missing)
{
	for (size_t i = 0; i < count; i++) {
		struct arena a;

		arena_init(&a);
		CHECK_STR(evaluate_template(&a, slice_of(pairs[i][0]), missing), pairs[i][1]);
		arena_done(&a);
	}
}

#define CHECK_ALL(pairs, missing) check_results(pairs, sizeof(pairs) / sizeof(*(pairs)), missing)

TEST(values_and_blocks)
{
	static const char *const pairs[][2] = {
		{ "", "" }, { "plain }} {", "plain }} {" }, { "a{{.Name}}b", "awebb" },
		{ "a {{- .Name -}} b", "aweb" "b" }, { "a{{/* no */}}b", "ab" },
		{ "{{if eq .Slot \"1\"}}one{{else if eq .Slot 2}}two{{else}}many{{end}}", "two" },
		{ "{{if .Empty}}a{{else if .Zero}}b{{else if .None}}c{{else}}d{{end}}", "d" },
		{ "{{if .Null}}a{{end}}{{if .Yes}}b{{end}}", "b" },
		{ "{{if false}}{{if true}}a{{else}}b{{end}}{{else}}c{{end}}", "c" },
		{ "{{with .Labels}}{{.c}}{{end}}{{.Name}}", "yweb" },
		{ "{{range .Ports}}{{.P}}/{{.T}} {{end}}", "80/tcp 53/udp " },
		{ "{{range $i, $p := .Ports}}{{$i}}:{{$p.T}},{{end}}", "0:tcp,1:udp," },
		{ "{{range $k, $v := .Labels}}{{$k}}={{$v}};{{end}}", "a.b=x;c=y;" },
		{ "{{range .None}}a{{else}}none{{end}}", "none" },
		{ "{{range .Ports}}{{$.Name}}{{end}}", "webweb" },
		{ "{{$x := .Name}}{{$x}}{{$x}}", "webweb" },
		{ "{{$x := 1}}{{if true}}{{$x = 2}}{{end}}{{$x}}", "2" },
		{ "{{$x := 1}}{{if true}}{{$x := 2}}{{end}}{{$x}}", "1" },
		{ "{{index .Labels \"a.b\"}}{{index .Labels \"no\"}}{{(index .Ports 1).T}}",
		  "xudp" },
		{ "{{`}}`}}{{\"}}\"}}", "}}}}" }, { "{{.Labels}} {{.N}}", "map[a.b:x c:y] 3" },
	};

	CHECK_ALL(pairs, TEMPLATE_MISSING_FAILS);
}

TEST(functions)
{
	static const char *const pairs[][2] = {
		{ "{{printf \"%s-%02d|%-5s|%5s|%.2s|%q|%v%%\" .Name .N .Name .Name .Name .Name "
		  ".Yes}}",
		  "web-03|web  |  web|we|\"web\"|true%" },
		{ "{{.Name | upper | printf \"%s!\"}}", "WEB!" }, { "{{title \"a bc\"}}", "A Bc" },
		{ "{{lower \"AbC\"}}", "abc" }, { "{{len .Ports}}{{len .Name}}", "23" },
		{ "{{json .Ports}}", "[{\"P\":80,\"T\":\"tcp\"},{\"P\":53,\"T\":\"udp\"}]" },
		{ "{{join (split \"a,b,c\" \",\") \"-\"}}", "a-b-c" },
		{ "{{truncate \"abcdef\" 3}}", "abc" }, { "{{print .Name 1}}", "web1" },
		{ "{{and .Yes .Name}}{{or .Empty .N}}{{not .Yes}}", "web3false" },
		{ "{{lt 1 2}}{{gt 1 2}}{{le 2 2}}{{ge 10 9}}{{ne 1 2}}", "truefalsetruetruetrue" },
		{ "{{eq .Name \"a\" \"web\"}}", "true" },
	};

	CHECK_ALL(pairs, TEMPLATE_MISSING_FAILS);
}

TEST(errors_are_one_line)
{
	static const char *const pairs[][2] = {
		{ "{{.Name", "!template: \"{{.Name\" has no closing }}" },
		{ "{{.Gone}}", "!template: \".Gone\" is not there" },
		{ "{{.Name.Gone}}", "!template: \".Name.Gone\" is not there" },
		{ "{{}}", "!template: \"{{ }}\" lacks a value" },
		{ "{{nope 1}}", "!template: \"nope\" is not a known function" },
		{ "{{if .Yes}}a", "!template: \"{{end}}\" is missing" },
		{ "{{end}}", "!template: \"end\" closes nothing" },
		{ "{{else}}", "!template: \"else\" has no if" },
		{ "{{(1}}", "!template: \"(\" is not closed" },
		{ "{{1)}}", "!template: \")\" closes nothing" },
		{ "{{$y}}", "!template: \"y\" is not a variable" },
		{ "{{not}}", "!template: not has too few or too many values" },
		{ "{{range .Name}}{{end}}", "!template: \" .Name\" is not a list or an object" },
	};
	static const char *const empty[][2] = {
		{ "<{{.Gone}}{{.Name.Gone.More}}>", "<>" },
		{ "{{if .Gone}}a{{else}}b{{end}}", "b" },
	};

	CHECK_ALL(pairs, TEMPLATE_MISSING_FAILS);
	CHECK_ALL(empty, TEMPLATE_MISSING_EMPTY);
}

TEST(too_much_is_refused)
{
	char deep[1024] = "", wide[1024] = "{{";
	struct arena a;

	for (int i = 0; i <= TEMPLATE_DEPTH_MAX; i++) {
		strcat(deep, "{{if 1}}"); /* tidy: banned: a test, the size is known */
		strcat(wide, "("); /* tidy: banned: a test, the size is known */
	}
	arena_init(&a);
	CHECK_STR(evaluate_template(&a, slice_of(deep), 0),
		"!template: blocks are nested too deeply");
	CHECK_STR(evaluate_template(&a, slice_of(wide), 0),
		"!template: \"{{(((((((((((((((((\" has no closing }}");
	CHECK_STR(evaluate_template(&a,
			SLICE("{{printf \"%999s%999s%999s%999s%999s\" 1 2 3 4 5}}"), 0),
		"!template: the result is too long");
	arena_done(&a);
}

TEST(no_byte_behind_a_template_is_read)
{
	static const char text[] = "{{- if eq .Slot \"1\" -}} a {{else}}{{$a, $b := `x`}}"
		"{{range $i, $p := .Ports}}{{printf \"%-3.1s\" (index $p \"T\")}}{{end}}{{end}}";

	for (size_t n = 0; n < sizeof(text); n++) {
		struct arena a;

		arena_init(&a);
		(void)evaluate_template(&a, (struct slice){ unit_guard(text, n), n }, 0);
		arena_done(&a);
	}
}
