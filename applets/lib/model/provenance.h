/* provenance.h - where a revision of a stack comes from, as its client says. Pure.
 *
 * A deploy sends ?commit=ID&modified=1&message=TEXT. If there is a message, the answer has "Noted"
 * beside "Revision": true if the revision has that text.
 */
#ifndef SB_MODEL_PROVENANCE_H
#define SB_MODEL_PROVENANCE_H

enum {
	PROVENANCE_COMMIT_MAX = 64, /* hexadecimal digits of git's SHA-256 */
	/* bytes: enough for a commit's subject and a link; sent in a query */
	PROVENANCE_NOTE_MAX = 500,
};

struct provenance {
	const char *commit; /* the commit's id, or NULL */
	int is_modified; /* the checkout differed from the commit */
	const char *note; /* the user's --message; or NULL */
};
#endif
