/* Implements sandbox.h. A system call that is missing in `rules` fails only in the shipped build,
 * and the C library chooses other calls on other architectures. */
#include "io/sandbox.h"
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Test programs write files when they end, so builds with sanitizers or coverage are not
 * confined. */
#if !defined(SB_COVERAGE) && !defined(__SANITIZE_ADDRESS__)
#define CONFINED 1
#else
#define CONFINED 0
#endif

#if defined(__x86_64__)
#define FILTER_ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define FILTER_ARCH AUDIT_ARCH_AARCH64
#elif defined(__ARMEL__)
#define FILTER_ARCH AUDIT_ARCH_ARM
#elif defined(__i386__)
#define FILTER_ARCH AUDIT_ARCH_I386
#elif defined(__riscv) && __riscv_xlen == 64
#define FILTER_ARCH AUDIT_ARCH_RISCV64
#else
#define FILTER_ARCH 0 /* no filter on other machines */
#endif

void sandbox_enter(void)
{
	if (CONFINED && chroot(".") == 0)
		(void)!chdir("/");
}

void sandbox_become(enum sandbox_user user)
{
	if (CONFINED && prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0) == 0 && setgroups(0, NULL) == 0 &&
	    setresgid(user, user, user) == 0)
		(void)!setresuid(user, user, user);
}

/* ---- capabilities: all that we use are among the first 32 ---- */

static uint32_t permitted_capabilities(void)
{
	struct __user_cap_header_struct head = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = { { 0 } };

	return syscall(SYS_capget, &head, sets) < 0 ? 0 : sets[0].permitted;
}

bool sandbox_may_signal(void)
{
	return (permitted_capabilities() & 1U << CAP_KILL) != 0;
}

static void drop_capabilities(unsigned rights)
{
	static const struct {
		unsigned right;
		uint32_t capabilities;
	} needs[] = {
		{ SANDBOX_LOW_PORTS, 1U << CAP_NET_BIND_SERVICE },
		{ SANDBOX_INTERFACES, 1U << CAP_NET_ADMIN },
		{ SANDBOX_ANY_OWNER, 1U << CAP_DAC_OVERRIDE },
		{ SANDBOX_RESTORE, 1U << CAP_CHOWN | 1U << CAP_FOWNER | 1U << CAP_FSETID },
		{ SANDBOX_RESTORE, 1U << CAP_SETFCAP },
		{ SANDBOX_NARROW, 1U << CAP_SYS_CHROOT },
	};
	struct __user_cap_header_struct head = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = { { 0 } };

	for (size_t i = 0; i < sizeof(needs) / sizeof(needs[0]); i++)
		sets[0].permitted |= rights & needs[i].right ? needs[i].capabilities : 0;
	sets[0].permitted &= permitted_capabilities();
	sets[0].effective = sets[0].permitted;
	(void)syscall(SYS_capset, &head, sets);
}

/* ---- files: landlock(7). The kernel's headers may be older than Landlock. ---- */

enum {
	CREATE_RULESET = 444, /* system calls, with these numbers wherever FILTER_ARCH is set */
	ADD_RULE = 445,
	RESTRICT_SELF = 446,
	RULE_PATH_BENEATH = 1,
	MAY_EXECUTE = 1 << 0,
	MAY_WRITE = 1 << 1,
	MAY_READ_FILE = 1 << 2,
	MAY_READ = MAY_READ_FILE | 1 << 3, /* also folders */
	MAY_UNLINK = 1 << 5,
	MAY_SYMLINK = 1 << 12,
	/* All rights of Landlock version 2. A kernel with version 1 refuses this set, and is left
	 * without Landlock: that version allows no link between folders. */
	MAY_ALL = (1 << 14) - 1,
};

/* Returns true if the ruleset has the folder, or the folder does not exist. */
static bool allow_folder(int ruleset, const struct sandbox_folder *folder)
{
	static const uint64_t allowed[] = {
		[SANDBOX_READ] = MAY_READ,
		[SANDBOX_WRITE] = MAY_READ | MAY_WRITE,
		[SANDBOX_LINK] = MAY_SYMLINK | MAY_UNLINK,
		[SANDBOX_ALL] = MAY_ALL & ~MAY_EXECUTE,
	};
	struct __attribute__((packed)) {
		uint64_t allowed;
		int32_t fd;
	} rule = { allowed[folder->access], open(folder->path, O_PATH | O_CLOEXEC) };
	struct stat st = { 0 };
	long result;

	if (rule.fd < 0)
		return true;
	(void)fstat(rule.fd, &st); /* on failure, the path gets no rule */
	if (S_ISREG(st.st_mode))
		/* the kernel refuses other rights for a file */
		rule.allowed &= MAY_READ_FILE | MAY_WRITE;
	result = S_ISREG(st.st_mode) || S_ISDIR(st.st_mode) ?
			 syscall(ADD_RULE, ruleset, RULE_PATH_BENEATH, &rule, 0) :
			 0;
	close(rule.fd);
	return result == 0;
}

void sandbox_limit_files(const struct sandbox_folder *folders, size_t count)
{
	uint64_t handled = MAY_ALL;
	size_t added = 0;
	int ruleset;

	if (!CONFINED || !FILTER_ARCH)
		return;
	ruleset = (int)syscall(CREATE_RULESET, &handled, sizeof(handled), 0);
	if (ruleset < 0)
		return;
	while (added < count && allow_folder(ruleset, &folders[added]))
		added++;
	if (added == count && prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0)
		(void)syscall(RESTRICT_SELF, ruleset, 0);
	close(ruleset);
}

/* ---- system calls ---- */

/* Allows a system call to a process with one of `rights`, if its argument `arg`, under mask, equals
 * value. */
struct rule {
	uint16_t call;
	uint16_t rights;
	uint8_t arg;
	int8_t mask; /* sign-extended to 32 bits, so -1 compares the whole argument */
	uint8_t value;
};

enum {
	SERVE = SANDBOX_SERVE,
	INTERFACES = SANDBOX_INTERFACES,
	ENGINE = SANDBOX_ENGINE,
	STORE = SANDBOX_STORE,
	CAPTURE = SANDBOX_CAPTURE,
	RESTORE = SANDBOX_RESTORE,
	NARROW = SANDBOX_NARROW,
	FILES = SERVE | STORE,
	ANY = 0, /* allowed to every process */
};

#define CALL(name, rights) { SYS_##name, (rights), 0, 0, 0 }

/* The most frequent calls come first: kernels before 5.11 search this list at every call. */
static const struct rule rules[] = {
	CALL(epoll_pwait, SERVE),
	CALL(recvfrom, ANY),
	CALL(sendto, ANY),
	CALL(splice, SERVE),
	CALL(close, ANY),
	CALL(epoll_ctl, SERVE),
	CALL(recvmmsg, SERVE),
	CALL(sendmmsg, SERVE),
	CALL(getrandom, ANY),
	CALL(accept4, SERVE),
	CALL(connect, SERVE | ENGINE),
	CALL(setsockopt, SERVE),
	CALL(getsockopt, SERVE | ENGINE),
	CALL(shutdown, SERVE),
	CALL(recvmsg, SERVE),
	/* Only IP sockets, which differ in one bit: others could reach the engine and the API. */
	{ SYS_socket, SERVE, 0, ~(AF_INET ^ AF_INET6), AF_INET },
	{ SYS_socket, INTERFACES, 0, -1, AF_NETLINK },
	{ SYS_socket, ENGINE, 0, -1, AF_UNIX },
	CALL(pipe2, SERVE),
	CALL(bind, SERVE),
	CALL(listen, SERVE),
	CALL(read, ANY),
	CALL(write, ANY),
	CALL(writev, ANY),
	CALL(openat, FILES),
	CALL(fstat, ANY),
	CALL(pread64, ANY),
	CALL(pwrite64, SERVE),
	CALL(pwritev2, SERVE), /* pwrite of musl 1.2.6 */
	CALL(fcntl, FILES),
	CALL(sendmsg, SERVE),
	CALL(getsockname, SERVE),
	CALL(getpeername, SERVE),
	CALL(ppoll, ANY),
	CALL(geteuid, FILES),
	CALL(fchmod, FILES),
	CALL(unlinkat, FILES),
	CALL(brk, ANY),
	CALL(munmap, ANY),
	CALL(mremap, ANY),
	CALL(madvise, ANY),
	/* No executable memory. */
	{ SYS_mprotect, ANY, 2, PROT_EXEC, 0 },
	CALL(futex, ANY), /* the lock of the heap, for a process with two threads */
	CALL(rt_sigprocmask, ANY),
	CALL(rt_sigreturn, ANY),
	CALL(restart_syscall, ANY),
	CALL(exit_group, ANY),
	CALL(setitimer, ANY),
	CALL(fstatfs, ANY),
	CALL(statx, FILES),
	CALL(lseek, ANY),
	CALL(getdents64, STORE),
	CALL(faccessat, STORE),
	CALL(flock, STORE | ENGINE),
	CALL(fsync, STORE),
	CALL(fdatasync, STORE),
	CALL(syncfs, STORE),
	CALL(fallocate, STORE),
	CALL(readlinkat, CAPTURE),
	CALL(listxattr, CAPTURE),
	CALL(getxattr, CAPTURE | RESTORE),
	CALL(rt_sigaction, CAPTURE),
	CALL(symlinkat, CAPTURE | RESTORE),
	CALL(mkdirat, RESTORE),
	CALL(mknodat, RESTORE),
	CALL(linkat, RESTORE),
	CALL(fchownat, RESTORE),
	CALL(fchmodat, RESTORE),
	CALL(lsetxattr, RESTORE),
	CALL(lremovexattr, RESTORE),
	CALL(utimensat, RESTORE),
	CALL(ftruncate, RESTORE),
	CALL(chroot, NARROW),
	CALL(chdir, NARROW),
	CALL(capget, NARROW),
	CALL(capset, NARROW),
	CALL(prctl, NARROW),
	CALL(seccomp, NARROW),
	{ .call = CREATE_RULESET, NARROW },
	{ .call = ADD_RULE, NARROW },
	{ .call = RESTRICT_SELF, NARROW },
/* 32-bit systems have separate calls for 64-bit offsets and times, and for 32-bit ids */
#ifdef SYS_mmap2
	{ SYS_mmap2, ANY, 2, PROT_EXEC, 0 },
	CALL(clock_gettime64, ANY),
	CALL(clock_gettime32, ANY),
	CALL(recvmmsg_time64, SERVE),
	CALL(fstat64, ANY),
	CALL(fcntl64, FILES),
	CALL(geteuid32, FILES),
	CALL(sigreturn, ANY),
	CALL(fstatfs64, ANY),
	CALL(_llseek, ANY),
	CALL(fstatat64, STORE),
	CALL(stat64, STORE),
	CALL(lstat64, STORE),
	CALL(ftruncate64, RESTORE),
	CALL(lchown32, RESTORE),
	CALL(utimensat_time64, RESTORE),
#else
	{ SYS_mmap, ANY, 2, PROT_EXEC, 0 },
	CALL(clock_gettime, ANY),
	CALL(newfstatat, FILES), /* also the fstat of some versions of glibc */
#endif
#ifdef SYS_alarm /* for glibc; musl calls setitimer */
	CALL(alarm, ANY),
#endif
#ifdef SYS_sync_file_range2
	CALL(sync_file_range2, STORE),
#else
	CALL(sync_file_range, STORE),
#endif
#ifdef SYS_renameat
	CALL(renameat, FILES),
#else
	CALL(renameat2, FILES),
#endif
#ifdef SYS_open
	CALL(epoll_wait, SERVE),
	CALL(open, FILES),
	CALL(rename, FILES),
	CALL(unlink, FILES),
	CALL(poll, ANY),
	CALL(access, STORE),
	CALL(stat, STORE),
	CALL(lstat, STORE),
	CALL(rmdir, STORE),
	CALL(symlink, CAPTURE | RESTORE),
	CALL(mkdir, RESTORE),
	CALL(mknod, RESTORE),
	CALL(link, RESTORE),
	CALL(lchown, RESTORE),
	CALL(chmod, RESTORE),
#endif
};

enum { RULE_OPS = 6, RULES = sizeof(rules) / sizeof(rules[0]) };

#define STATEMENT(code, k) ((struct sock_filter)BPF_STMT(code, k))
#define JUMP(k, yes, no)   ((struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, k, yes, no))
#define LOAD(field)	   STATEMENT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(field))
#define ALLOW		   STATEMENT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define REFUSE		   STATEMENT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)

static void filter_system_calls(unsigned rights)
{
	struct sock_filter code[RULES * RULE_OPS + 5];
	struct sock_fprog program = { .filter = code };
	struct sock_filter *at = code;

	*at++ = LOAD(offsetof(struct seccomp_data, arch));
	*at++ = JUMP(FILTER_ARCH, 1, 0);
	*at++ = REFUSE;
	*at++ = LOAD(offsetof(struct seccomp_data, nr));
	for (const struct rule *r = rules; r < rules + RULES; r++) {
		if (r->rights != ANY && !(r->rights & rights))
			continue;
		*at++ = JUMP((uint32_t)r->call, 0, r->mask ? 5 : 1);
		if (r->mask) {
			/* These architectures are little-endian: the lower half comes first. */
			*at++ = LOAD(offsetof(struct seccomp_data, args) + 8 * (size_t)r->arg);
			*at++ = STATEMENT(BPF_ALU | BPF_AND | BPF_K, (uint32_t)r->mask);
			*at++ = JUMP(r->value, 0, 1);
		}
		*at++ = ALLOW;
		if (r->mask) /* another rule may allow this call */
			*at++ = LOAD(offsetof(struct seccomp_data, nr));
	}
	*at++ = REFUSE;
	program.len = (unsigned short)(at - code);
	/* Without this flag, kernels before 5.16 slow down the whole process. */
	if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
		    &program) < 0)
		(void)prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

void sandbox_confine(unsigned rights)
{
	if (!CONFINED)
		return;
	drop_capabilities(rights);
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && FILTER_ARCH != 0)
		filter_system_calls(rights);
}
