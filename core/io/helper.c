/* Implements helper.h. */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/slice.h"
#include "io/file.h"
#include "io/helper.h"
#include "io/log.h"

/* Test programs write files when they end, so only an optimised build without sanitizers is
 * confined. */
#if defined(__OPTIMIZE__) && !defined(__SANITIZE_ADDRESS__)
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
#define FILTER_ARCH 0	/* no filter on other machines */
#endif

/* Reads the pid of the process that holds the lock; 0: it has not written its pid yet. */
static pid_t lock_holder(int fd)
{
	char text[24] = "";
	uint64_t pid;

	if (pread(fd, text, sizeof(text) - 1, 0) <= 0 ||
	    slice_to_u64(slice_trim(slice_of(text)), 1 << 30, &pid) < 0)
		return 0;
	return (pid_t)pid;
}

static int wait_for_lock(const char *path, int fd, struct errmsg *msg)
{
	pid_t told = 0;

	for (int i = 0; flock(fd, LOCK_EX | LOCK_NB) < 0; i++) {
		pid_t pid = lock_holder(fd);

		if (pid > 0 && (pid != told || i == HELPER_TAKE_OVER_MS))
			(void)kill(pid, i == HELPER_TAKE_OVER_MS ? SIGKILL : SIGTERM);
		told = pid;
		if (i > 2 * HELPER_TAKE_OVER_MS)
			return errmsg_set(msg, ERR_LOCKED, "%s: locked by process %d, which does "
					  "not end", path, (int)pid);
		(void)poll(NULL, 0, 1);
	}
	return 0;
}

void helper_lock_path(const char *netmap, const char *applet, char path[HELPER_LOCK_MAX])
{
	snprintf(path, HELPER_LOCK_MAX, "%s.%s.lock", netmap, applet);
}

int helper_take_over(const char *netmap, const char *applet, struct errmsg *msg)
{
	char path[HELPER_LOCK_MAX], text[24];
	int fd, n, err;

	helper_lock_path(netmap, applet, path);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return errmsg_set(msg, ERR_IO, "%s: %s", path, strerror(errno));
	err = wait_for_lock(path, fd, msg);
	n = snprintf(text, sizeof(text), "%d\n", (int)getpid());
	if (err == 0 && (ftruncate(fd, 0) < 0 || pwrite(fd, text, (size_t)n, 0) != n))
		err = errmsg_set(msg, ERR_IO, "%s: %s", path, strerror(errno));
	if (err == 0)
		return fd;
	close(fd);
	return err;
}

/* Passes on one line. The record of the nodes names the receiving node, for all records. */
static int pass_on_record(struct helper_netmap *n, struct slice line, struct errmsg *msg)
{
	struct netmap map = { 0 };
	struct arena arena;
	int err;

	arena_init(&arena);
	err = netmap_parse(&arena, line, &map, msg);
	if (err == 0 && map.node)
		snprintf(n->node, sizeof(n->node), "%s", map.node);
	map.node = n->node[0] ? n->node : NULL;
	if (err == 0 && n->is_new)
		n->begin(n->context);
	if (err == 0) {
		n->is_new = 0;
		n->take(n->context, &map);
	}
	arena_done(&arena);
	return err;
}

int helper_read(struct helper_netmap *n, struct errmsg *msg)
{
	int whole = 0, err, invalid = 0;
	struct slice rest;
	struct buf text;

	buf_init(&text, HELPER_NETMAP_MAX);
	err = file_tail_read(&n->tail, n->path, HELPER_NETMAP_MAX, &text, &whole, msg);
	if (err > 0)
		err = errmsg_set(msg, ERR_LIMIT, "%s: over %d bytes", n->path, HELPER_NETMAP_MAX);
	n->is_new |= whole;
	rest = buf_slice(&text);
	while (err == 0 && rest.len) {
		struct slice line = slice_cut(&rest, '\n');
		int refused = 0;

		if (!n->only_nodes || !slice_has_prefix(line, "{\"id\""))
			refused = pass_on_record(n, line, invalid ? NULL : msg);
		invalid = invalid ? invalid : refused;
	}
	buf_done(&text);
	n->end(n->context);
	return invalid ? errmsg_prefix(msg, invalid, "%s", n->path) : err;
}

void helper_load(struct helper_netmap *n)
{
	struct errmsg msg = { { 0 } };
	int err = helper_read(n, &msg);

	if (err < 0 && err != ERR_NOT_FOUND)	/* the manager has not sent a netmap yet */
		log_printf(LOG_WARNING, "%s: %s", n->applet, msg.text);
}

static void on_netmap_change(struct file_watch *w)
{
	helper_load(w->context);
}

int helper_follow(struct helper_netmap *n, struct loop *l, struct errmsg *msg)
{
	n->watch.call = on_netmap_change;
	n->watch.context = n;
	return file_watch_start(&n->watch, l, n->path, msg);
}

const char *helper_enter_folder(const char *path)
{
	static char folder[FILE_PATH_MAX];
	const char *slash = strrchr(path, '/');
	int n = slash ? (int)(slash - path) : 0;

	if (!CONFINED || n >= (int)sizeof(folder))
		return path;
	snprintf(folder, sizeof(folder), "%.*s", n, path);
	if (chroot(slash ? n ? folder : "/" : ".") < 0 || chdir("/") < 0)
		return path;
	snprintf(folder, sizeof(folder), "/%s", slash ? slash + 1 : path);
	return folder;
}

void helper_become_nobody(void)
{
	enum { NOBODY = 65534 };

	/* Keep the capabilities: helper_confine drops them later. */
	if (CONFINED && prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0) == 0 && setgroups(0, NULL) == 0 &&
	    setresgid(NOBODY, NOBODY, NOBODY) == 0)
		(void)!setresuid(NOBODY, NOBODY, NOBODY);
}

/* Drops all capabilities but the right to bind ports below 1024, which a service may publish at any
 * time. */
static void drop_capabilities(void)
{
	struct __user_cap_header_struct head = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = { { 0 } };

	if (syscall(SYS_capget, &head, sets) < 0)
		return;
	sets[0].permitted &= 1U << CAP_NET_BIND_SERVICE;
	sets[0].effective = sets[0].permitted;
	sets[0].inheritable = 0;
	sets[1] = (struct __user_cap_data_struct){ 0 };
	(void)syscall(SYS_capset, &head, sets);
}

/* Allows a system call if its argument `arg`, under mask, equals value. */
struct rule {
	uint16_t call;
	uint8_t arg;
	int8_t mask;	/* the sign fills the upper 24 bits */
	uint8_t value;
};

/* The most frequent calls come first: kernels before 5.11 search this list at every call. */
static const struct rule rules[] = {
	{ SYS_epoll_pwait, 0, 0, 0 }, { SYS_recvfrom, 0, 0, 0 }, { SYS_sendto, 0, 0, 0 },
	{ SYS_splice, 0, 0, 0 }, { SYS_close, 0, 0, 0 }, { SYS_epoll_ctl, 0, 0, 0 },
	{ SYS_recvmmsg, 0, 0, 0 }, { SYS_sendmmsg, 0, 0, 0 }, { SYS_getrandom, 0, 0, 0 },
	{ SYS_accept4, 0, 0, 0 }, { SYS_connect, 0, 0, 0 }, { SYS_setsockopt, 0, 0, 0 },
	{ SYS_getsockopt, 0, 0, 0 }, { SYS_shutdown, 0, 0, 0 }, { SYS_recvmsg, 0, 0, 0 },
	/* Only IP sockets: others could reach the engine and the swarm's API. */
	{ SYS_socket, 0, ~(AF_INET ^ AF_INET6), AF_INET },	/* they differ in one bit */
	{ SYS_pipe2, 0, 0, 0 }, { SYS_bind, 0, 0, 0 }, { SYS_listen, 0, 0, 0 },
	{ SYS_read, 0, 0, 0 }, { SYS_write, 0, 0, 0 },
	{ SYS_writev, 0, 0, 0 }, { SYS_openat, 0, 0, 0 }, { SYS_fstat, 0, 0, 0 },
	{ SYS_pread64, 0, 0, 0 }, { SYS_pwrite64, 0, 0, 0 }, { SYS_fcntl, 0, 0, 0 },
	{ SYS_sendmsg, 0, 0, 0 }, { SYS_getsockname, 0, 0, 0 }, { SYS_getpeername, 0, 0, 0 },
	{ SYS_ppoll, 0, 0, 0 }, { SYS_geteuid, 0, 0, 0 },
	{ SYS_fchmod, 0, 0, 0 }, { SYS_unlinkat, 0, 0, 0 },
	{ SYS_brk, 0, 0, 0 }, { SYS_munmap, 0, 0, 0 }, { SYS_mremap, 0, 0, 0 },
	{ SYS_madvise, 0, 0, 0 },
	/* No executable memory. */
	{ SYS_mprotect, 2, PROT_EXEC, 0 },
	{ SYS_rt_sigprocmask, 0, 0, 0 }, { SYS_rt_sigreturn, 0, 0, 0 },
	{ SYS_restart_syscall, 0, 0, 0 }, { SYS_exit_group, 0, 0, 0 },
#ifdef SYS_mmap2	/* 32 bits: other calls have the wide offsets, times and ids */
	{ SYS_mmap2, 2, PROT_EXEC, 0 }, { SYS_clock_gettime64, 0, 0, 0 },
	{ SYS_clock_gettime32, 0, 0, 0 }, { SYS_recvmmsg_time64, 0, 0, 0 }, { SYS_statx, 0, 0, 0 },
	{ SYS_fstat64, 0, 0, 0 }, { SYS_fcntl64, 0, 0, 0 }, { SYS_geteuid32, 0, 0, 0 },
	{ SYS_sigreturn, 0, 0, 0 },
#else
	{ SYS_mmap, 2, PROT_EXEC, 0 }, { SYS_clock_gettime, 0, 0, 0 },
#endif
#ifdef SYS_renameat
	{ SYS_renameat, 0, 0, 0 },
#else
	{ SYS_renameat2, 0, 0, 0 },
#endif
#ifdef SYS_open
	{ SYS_epoll_wait, 0, 0, 0 }, { SYS_open, 0, 0, 0 }, { SYS_rename, 0, 0, 0 },
	{ SYS_unlink, 0, 0, 0 }, { SYS_poll, 0, 0, 0 },
#endif
};

enum { RULE_OPS = 6, RULES = sizeof(rules) / sizeof(rules[0]) };

#define STATEMENT(code, k) ((struct sock_filter)BPF_STMT(code, k))
#define JUMP(k, yes, no) ((struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, k, yes, no))
#define LOAD(field) STATEMENT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(field))
#define ALLOW STATEMENT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define REFUSE STATEMENT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)

static void filter_system_calls(void)
{
	struct sock_filter code[RULES * RULE_OPS + 5];
	struct sock_fprog program = { .filter = code };
	struct sock_filter *at = code;

	*at++ = LOAD(offsetof(struct seccomp_data, arch));
	*at++ = JUMP(FILTER_ARCH, 1, 0);
	*at++ = REFUSE;
	*at++ = LOAD(offsetof(struct seccomp_data, nr));
	for (const struct rule *r = rules; r < rules + RULES; r++) {
		*at++ = JUMP((uint32_t)r->call, 0, r->mask ? 5 : 1);
		if (r->mask) {
			/* These architectures are little-endian: the lower half comes first. */
			*at++ = LOAD(offsetof(struct seccomp_data, args) + 8 * (size_t)r->arg);
			*at++ = STATEMENT(BPF_ALU | BPF_AND | BPF_K, (uint32_t)r->mask);
			*at++ = JUMP(r->value, 1, 0);
			*at++ = REFUSE;
		}
		*at++ = ALLOW;
	}
	*at++ = REFUSE;
	program.len = (unsigned short)(at - code);
	/* Without this flag, kernels before 5.16 slow down the whole process. */
	if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
		    &program) < 0)
		(void)prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

void helper_confine(void)
{
	if (!CONFINED)
		return;
	drop_capabilities();
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && FILTER_ARCH)
		filter_system_calls();
}
