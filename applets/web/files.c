/* Implements files.h. */
#include "applets/web/files.h"
#include SB_PAGE	/* tidy: include: tools/embed writes this file into the build folder */

int files_find(struct slice path, struct http_reply *reply)
{
	static const struct {
		const char *path, *type, *bytes;
		size_t size;
	} files[] = {
		{ "/", "text/html", page_html, sizeof(page_html) - 1 },
		{ "/page.css", "text/css", page_css, sizeof(page_css) - 1 },
		{ "/page.js", "text/javascript", page_js, sizeof(page_js) - 1 },
	};

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		if (!slice_is(path, files[i].path))
			continue;
		*reply = (struct http_reply){
			.status = 200, .content_type = slice_of(files[i].type),
			.headers = SLICE("Content-Encoding: gzip\r\n"),
			.body = { files[i].bytes, files[i].size } };
		return 1;
	}
	return 0;
}
