/* indent.h - JSON for readers. Pure. */
#ifndef SB_CODEC_INDENT_H
#define SB_CODEC_INDENT_H
#include "base/buf.h"

/* Writes valid JSON text with line breaks and four blanks for each level, like docker. */
void indent_json(struct buf *out, struct slice text, unsigned level);
#endif
