/* files.h - the files of the web page, which tools/embed compresses into the binary. Pure. */
#ifndef SB_APPLETS_WEB_FILES_H
#define SB_APPLETS_WEB_FILES_H
#include "http/write.h"

/* Returns 1 and the answer, in static memory, if path names a file; else 0. The answer is always
 * compressed: every browser takes gzip. */
int files_find(struct slice path, struct http_reply *reply);
#endif
