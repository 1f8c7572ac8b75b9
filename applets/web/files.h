/* files.h - the files of the web page, which tools/embed compresses into the binary. Pure.
 *
 * docs/reference/web.md describes the views. Three files of page/ serve all of them: sources.js
 * repeats requests and marks outdated data, confirm.js shows an action's dry run, and outcomes.js
 * waits for its end.
 *
 * The folder page/ is plain JavaScript in the layout of prettier.
 */
#ifndef SB_APPLETS_WEB_FILES_H
#define SB_APPLETS_WEB_FILES_H
#include "http/write.h"

/* Returns 1 and the answer, in static memory, if path names a file; else 0. The answer is always
 * compressed: every browser takes gzip. */
int files_find(struct slice path, struct http_reply *reply);
#endif
