/* Confines itself, and prints what it can still do: probe RIGHT OUTSIDE [FOLDER]. OUTSIDE is a
 * file. With FOLDER, the process is limited to that folder, which has the file "inside". */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include "io/sandbox.h"

static void report_attempt(const char *what, int result)
{
	if (result >= 0)
		printf("%s ", what);
}

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		unsigned rights;
	} kinds[] = {
		{ "serve", SANDBOX_SERVE },
		{ "interfaces", SANDBOX_SERVE | SANDBOX_INTERFACES },
		{ "engine", SANDBOX_ENGINE },
		{ "restore", SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_RESTORE },
	};
	unsigned rights = 0;
	pid_t pid = getpid();

	if (argc < 3 || (argc > 3 && chdir(argv[3]) < 0))
		return 1;
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		rights |= strcmp(argv[1], kinds[i].name) == 0 ? kinds[i].rights : 0;
	if (argc > 3)
		sandbox_limit_files(&(struct sandbox_folder){ ".", SANDBOX_ALL }, 1);
	sandbox_confine(rights);
	report_attempt("ip", socket(AF_INET, SOCK_DGRAM, 0));
	report_attempt("netlink", socket(AF_NETLINK, SOCK_RAW, 0));
	report_attempt("unix", socket(AF_UNIX, SOCK_STREAM, 0));
	report_attempt("outside", open(argv[2], O_RDONLY));
	report_attempt("inside", argc > 3 ? open("inside", O_RDONLY) : -1);
	report_attempt("signal", kill(pid, 0));
	/* These must work, and glibc makes other system calls for them than musl. */
	if (alarm(0) != 0)
		printf("no-alarm ");
	if (rights & SANDBOX_SERVE && fstat(STDOUT_FILENO, &(struct stat){ 0 }) < 0)
		printf("no-fstat ");
	puts("end");
	return 0;
}
