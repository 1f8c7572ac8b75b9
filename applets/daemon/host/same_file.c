/* Implements same_file.h. */
#include "applets/daemon/host/same_file.h"
#include <sys/stat.h>

bool same_file(const char *a, const char *b)
{
	struct stat first;
	struct stat second;

	return stat(a, &first) == 0 && stat(b, &second) == 0 && first.st_dev == second.st_dev &&
	       first.st_ino == second.st_ino;
}
