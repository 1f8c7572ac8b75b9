/* xml.h - reads the XML of Amazon's answers into a tree (tree.h). Pure.
 *
 * An element with elements inside is an object, whose members may repeat ("item"); any other
 * element is a string. Attributes are skipped. A character outside of printable ASCII becomes '?',
 * because the texts reach config.json and the terminal.
 */
#ifndef SB_MACHINE_XML_H
#define SB_MACHINE_XML_H
#include "applets/lib/cli/tree.h"

enum { XML_DEPTH_MAX = 24 }; /* an instance's description has 12 levels */

/* Returns the outermost element, in a; its `key` is its name. NULL: the text is not a complete
 * document, or is nested too deeply. */
struct tree *xml_parse(struct arena *a, struct slice text);
#endif
