/* The answers of engines to POST /images/load. */
#include "applets/lib/engine/images/image.h"
#include "quotes.h"
#include "unit.h"

TEST(a_load_succeeds_only_if_the_engine_names_the_image_and_reports_no_error)
{
	static const struct {
		int status;
		const char *body, *error; /* NULL: the image is loaded */
	} cases[] = {
		{ 200, "{'stream':'Loaded image: a:1\\n'}\r\n", NULL },
		{ 200, "{'status':'Loading layer'}{'stream':'Loaded image ID: sha256:1'}", NULL },
		{ 200, "{'stream':'Loaded image: x/\\'message\\':1','message':''}", NULL },
		{ 200, "{'errorDetail':{'message':'no {room}'},'error':'no {room}'}", "no {room}" },
		{ 200, "{'stream':'Loaded image: a'}\n{'errorDetail':{'message':'late'}}", "late" },
		{ 200, "{'stream':'Loaded image: a'}\n{'stream':'Error unpacking image a: bad\\n'}",
		  "Error unpacking image a: bad" },
		{ 200, "{'stream':'Loaded image: a'}\ncut off", "cut off" },
		{ 200, "", "no image was loaded" },
		{ 500, "{'message':'invalid diffID'}", "invalid diffID" },
		{ 500, "Loaded image? No", "Loaded image? No" },
		{ 403, "", "the engine answered with status 403" },
	};
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *error =
			image_load_error(&a, cases[i].status, slice_of(quotes(&a, cases[i].body)));

		CHECK_STR(error ? error : "loaded", cases[i].error ? cases[i].error : "loaded");
	}
	arena_done(&a);
}

TEST(a_load_names_its_image_whatever_lines_follow)
{
	static const struct {
		const char *body, *name;
	} cases[] = {
		{ "{'status':'Loading layer'}{'stream':'Loaded image ID: sha256:1\\n'}\r\n",
		  "sha256:1" },
		{ "{'stream':'Loaded image: sha256:2'}", "sha256:2" },
		{ "{'stream':'Loaded image: a:1\\n'}\n{'stream':'Some other line\\n'}", "a:1" },
		{ "", "" },
	};
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_STR(image_load_name(&a, slice_of(quotes(&a, cases[i].body))), cases[i].name);
	arena_done(&a);
}
