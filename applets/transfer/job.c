/* Implements the first part of job.h. */
#include "applets/transfer/job.h"
#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <ftw.h>
#include <poll.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "applets/transfer/backup_job.h"
#include "applets/transfer/folders.h"
#include "applets/transfer/lookup.h"
#include "applets/transfer/room.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/mem_spill.h"
#include "base/path.h"
#include "crypt/seal.h"
#include "docker/docker.h"
#include "io/api_client.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/file.h"
#include "io/host_root.h"
#include "io/sandbox.h"
#include "io/sock.h"
#include "io/spawn.h"
#include "model/kept.h"
#include "model/volume.h"

enum {
	DEAD_HOST_MS = 30000,
	SILENT_MS = 3600000,	/* the other end reads a whole image before it sends */
	CAPTURE_MS = 24 * SILENT_MS,	/* or a volume: 4 TB at 50 MB/s */
	PROMPT_MS = 120000,	/* for a list or a check, which others wait for */
	HANDSHAKE_STACK_BYTES = 32 << 10,	/* BearSSL needs about 4 KB */
};

struct job job_state;

static int await_socket(int fd, short events)
{
	const struct transfer *x = job_state.order.what;
	int max_ms = x->action == TRANSFER_FETCH && x->level && !x->is_move ?
		     CAPTURE_MS : SILENT_MS;

	return errno == EAGAIN && poll(&(struct pollfd){ fd, events, 0 }, 1,
				       job_state.is_accepted ? max_ms : CHANNEL_SHAKE_MS) > 0;
}

int job_put(int fd, struct slice bytes)
{
	while (bytes.len) {
		ssize_t n = send(fd, bytes.data, bytes.len, MSG_NOSIGNAL);

		if (n > 0)
			bytes = slice_skip(bytes, (size_t)n);
		else if (!await_socket(fd, POLLOUT))
			return ERR_IO;
	}
	return 0;
}

size_t job_get(int fd, char *bytes, size_t size)
{
	ssize_t n;

	do
		n = read(fd, bytes, size);
	while (n < 0 && await_socket(fd, POLLIN));
	return n < 0 ? 0 : (size_t)n;
}

/* Sends the records that wait, or else receives some. */
static void move_records(void)
{
	static char bytes[CHANNEL_READ_BYTES];
	static struct slice in;
	struct tls *tls = job_state.tls;
	struct slice out = tls_out(tls);
	struct errmsg why = { "" };
	int err = 0;

	if (out.len) {
		err = job_put(job_state.fd, out);
		tls_sent(tls, out.len);
	} else {
		size_t n;

		if (!in.len)
			in = (struct slice){ bytes, job_get(job_state.fd, bytes, sizeof(bytes)) };
		n = tls_feed(tls, in);
		in = slice_skip(in, n);
		err = n ? 0 : ERR_IO;
	}
	if (tls_error(tls, &why) == 0 && err == 0)
		return;
	job_state.tls = NULL;
	if (tls_is_open(tls) && !job_state.is_accepted)
		job_fail(ERR_DENIED, "that node is not ready to send");
	job_fail(job_state.is_accepted ? ERR_IO : ERR_UNAVAILABLE, "%s",
		 why.text[0] ? why.text : "the connection broke");
}

static void write_plain(struct slice text)
{
	while (text.len) {
		size_t n = tls_write(job_state.tls, text);

		text = slice_skip(text, n);
		mem_passed(n);
		if (!n)
			move_records();
	}
}

static void write_job_frame(struct slice head, struct slice body)
{
	char length[FRAMES_HEAD];

	bytes_put(length, FRAMES_HEAD, head.len + body.len);
	write_plain((struct slice){ length, FRAMES_HEAD });
	write_plain(head);
	write_plain(body);
}

static void send_job_frame(struct slice head, struct slice body)
{
	write_job_frame(head, body);
	tls_flush(job_state.tls);
	while (tls_out(job_state.tls).len)
		move_records();
}

void job_send(struct slice body)
{
	send_job_frame((struct slice){ "", 1 }, body);
}

void job_queue(struct slice body)
{
	write_job_frame((struct slice){ "", 1 }, body);
}

static struct slice read_plain(size_t n)
{
	struct buf *b = &job_state.message;

	buf_reset(b);
	while (b->len < n) {
		struct slice text = tls_read(job_state.tls);

		text.len = text.len < n - b->len ? text.len : n - b->len;
		manifest_append(b, text);
		if (text.len)
			tls_taken(job_state.tls, text.len);
		else
			move_records();
	}
	return buf_slice(b);
}

static struct slice receive_frame(size_t max)
{
	uint32_t n = bytes_get_u32(read_plain(FRAMES_HEAD).data);

	if (!n || n > max)
		job_fail(ERR_CORRUPT, "invalid message");
	return read_plain(n);
}

struct slice job_receive(size_t max)
{
	struct slice frame = receive_frame(1 + (max < ERRMSG_MAX ? ERRMSG_MAX : max));
	struct slice body = slice_skip(frame, 1);

	if (*frame.data)
		job_fail(*frame.data == -ERR_NOT_FOUND ? ERR_NOT_FOUND : ERR_IO, "%.*s",
			 SLICE_ARGS(body));
	if (body.len > max)
		job_fail(ERR_CORRUPT, "invalid message");
	return body;
}

void job_connect(void)
{
	const struct transfer *x = job_state.order.what;
	struct errmsg why = { "invalid address" };
	struct ip address;
	uint16_t port = 0;
	int fd = ip_parse_port(slice_of(x->address), &address, &port);

	if (job_state.is_accepted)
		return;
	if (fd == 0)
		fd = sock_connect_tcp(address, port, &why);
	errno = EAGAIN;
	if (fd >= 0 && !await_socket(fd, POLLOUT))
		job_fail(ERR_UNAVAILABLE, "no answer: open that TCP port");
	if (fd < 0 || sock_connected(fd, &why) < 0)
		job_fail(ERR_UNAVAILABLE, "%s", why.text);
	job_state.fd = fd;
	sock_end_when_silent(fd, DEAD_HOST_MS);
}

/* Signing leaves parts of the key on the stack, below the caller's frame. */
__attribute__((noinline))
static void forget_node_key(void)
{
	char below[HANDSHAKE_STACK_BYTES];

	mem_wipe(below, sizeof(below));
	mem_wipe(job_state.identity.key, sizeof(job_state.identity.key));
}

static void open_job_tls(void)
{
	const struct transfer *x = job_state.order.what;
	struct tls_config config = { &job_state.identity, job_state.anchors, job_state.anchor_count,
				     .now_s = clock_wall_ns() / 1000000000 };
	struct arena *a = &job_state.arena;

	job_state.tls = arena_new(a, sizeof(struct tls));
	entropy_fill(config.seed, sizeof(config.seed));
	tls_init_client(job_state.tls, &config, arena_new(a, TLS_BUFFER_FULL), TLS_BUFFER_FULL);
	while (!tls_is_open(job_state.tls))
		move_records();
	forget_node_key();
	(void)receive_frame(HELLO_MAX);		/* only managers need the port's hello */
	if (!slice_is(slice_of(x->peer), tls_peer_name(job_state.tls)))
		job_fail(ERR_UNAVAILABLE, "another node answers");
}

void job_connect_apart(void)
{
	struct tls_moved moved;
	struct errmsg why;
	int ends[2], status = -1;

	if (job_state.is_accepted)
		return;
	job_connect();
	job_check(pipe(ends), "pipe");
	pid_t pid = spawn_fork(&(struct spawn_copy){ .death_signal = SIGKILL }, &why);

	if (pid < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (pid == 0) {
		sandbox_confine(0);
		open_job_tls();
		if (!tls_is_idle(job_state.tls))
			job_fail(ERR_CORRUPT, "invalid message");
		tls_move_out(job_state.tls, &moved);
		_exit(write(ends[1], &moved, sizeof(moved)) < 0 ? -ERR_IO : 0);
	}
	forget_node_key();
	close(ends[1]);
	job_check(waitpid(pid, &status, 0), "waitpid");
	if (WIFEXITED(status) && status)
		_exit(WEXITSTATUS(status));	/* the child has written its error */
	if (read(ends[0], &moved, sizeof(moved)) != sizeof(moved))
		job_fail(ERR_IO, "the handshake has failed");
	close(ends[0]);
	job_state.tls = arena_new(&job_state.arena, sizeof(struct tls));
	tls_move_in(job_state.tls, &moved, arena_new(&job_state.arena, TLS_BUFFER_FULL));
}

void job_request(void)
{
	if (!job_state.tls)
		open_job_tls();
	send_job_frame(SLICE(TRANSFER_GREETING), slice_of(job_state.order.request));
	job_receive(0);
	job_state.is_accepted = 1;
}

void job_fail(int err, const char *format, ...)
{
	const struct transfer *x = job_state.order.what;
	char text[ERRMSG_MAX], code = (char)-err;
	struct errmsg why;
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (job_state.frozen_link)
		freezer_thaw(job_state.frozen_link);
	if (job_state.unfinished)
		job_remove_tree(job_state.unfinished);
	blocks_abandon(err);
	errmsg_set(&why, 0, "%s", text);
	if (x->address)
		errmsg_prefix(&why, 0, "from %s", x->address);
	(void)!write(STDOUT_FILENO, why.text, strlen(why.text));
	if (x->action == TRANSFER_SEND && job_state.tls && job_state.is_accepted) {
		send_job_frame((struct slice){ &code, 1 }, slice_of(text));
		/* With unread bytes, the kernel would reset the connection and drop that frame. */
		(void)recv(job_state.fd, text, sizeof(text), MSG_DONTWAIT);
	}
	_exit(code);
}

int job_check(long result, const char *name)
{
	if (result < 0)
		job_fail(errno == ENOSPC || errno == EDQUOT ? ERR_FULL : ERR_IO, "%s: %s", name,
			 strerror(errno));
	return (int)result;
}

void job_write(int fd, struct slice bytes)
{
	job_check_room(fd);
	while (bytes.len)
		bytes = slice_skip(bytes, (size_t)job_check(write(fd, bytes.data, bytes.len),
							    "write"));
}

/* On an overlay file system, files have another device than their folder, so FTW_MOUNT passes over
 * them. Each folder is therefore emptied here; unlink leaves what is really mounted. */
static int remove_visited(const char *path, const struct stat *st, int kind, struct FTW *at)
{
	DIR *names = kind == FTW_DP ? opendir(path) : NULL;

	(void)st, (void)at;
	if (names) {
		for (const struct dirent *e = readdir(names); e; e = readdir(names))
			(void)unlinkat(dirfd(names), e->d_name, 0);
		closedir(names);
	}
	(void)remove(path);
	return 0;
}

void job_remove_tree(const char *path)
{
	(void)nftw(path, remove_visited, MANIFEST_DEPTH_MAX + 1, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}

static int spool_piece(void *fd, struct slice bytes)
{
	job_write(*(int *)fd, bytes);
	return 0;
}

/* Returns the answer's body; its data is NULL for the status 404. */
static struct slice call_engine(const struct http_request *request, int to_fd)
{
	int action = job_state.order.what->action;
	int is_prompt = action == TRANSFER_LIST || action == TRANSFER_CHECK;
	struct arena *a = &job_state.arena;
	struct buf body;
	struct api_client_exchange x = { request, is_prompt ? PROMPT_MS : SILENT_MS,
					 to_fd ? spool_piece : NULL, &to_fd, .body = &body };
	struct slice answer = { NULL, 0 };
	struct api_client engine;
	struct errmsg why;

	buf_init(&body, CLIENT_BODY_MAX);
	api_client_init(&engine, arena_printf(a, "unix://%s", job_state.engine_path));
	if (api_client_exchange(&engine, &x, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (x.status / 100 == 2)
		answer = slice_of(arena_str(a, buf_slice(&body)));
	else if (x.status != 404)
		job_fail(ERR_IO, "the engine says: %s",
			 docker_error(a, x.status, buf_slice(&body)));
	api_client_done(&engine);
	buf_done(&body);
	return answer;
}

const struct json *job_ask(const char *format, const char *name, int to_fd)
{
	struct arena *a = &job_state.arena;
	struct http_request request = { .method = SLICE("GET"),
					.target = slice_of(arena_printf(a, format, name)) };
	const struct json *answer = NULL;
	struct slice body;

	if (strpbrk(name, "\r\n ?"))
		job_fail(ERR_INVALID, "%s: invalid name", name);
	body = call_engine(&request, to_fd);
	if (body.data && !to_fd && json_parse(a, body, &answer, NULL) < 0)
		job_fail(ERR_IO, "the engine says: %s", body.data);
	return answer;
}

void job_tell(const char *method, const char *target, struct slice body)
{
	(void)call_engine(&(struct http_request){
		.method = slice_of(method), .target = slice_of(target), .body = body,
		.content_type = slice_of(body.len ? "application/json" : "") }, 0);
}

const char *job_check_path(const char *path)
{
	struct errmsg why;

	return host_root_check(path, &why) < 0 ? arena_str(&job_state.arena, slice_of(why.text)) :
						 NULL;
}

void job_refuse_unseen(const char *refusal)
{
	if (refusal)
		job_fail(ERR_UNSUPPORTED, "%s", refusal);
}

/* Only the engine's own volumes can be at such a path, so it needs no proof. The folder of all
 * volumes comes first, because one mount then mends them all. */
static const char *check_volume_root(const char *root)
{
	const char *all = path_clean(&job_state.arena, root, SLICE("../.."));

	if (host_root_check(root, NULL) != ERR_UNSUPPORTED)
		return NULL;
	return job_check_path(host_root_check(all, NULL) == ERR_UNSUPPORTED ? all : root);
}

struct job_volume job_read_volume(const struct json *about)
{
	struct slice driver = json_string(json_get(about, "Driver"));
	const struct json *device = json_get(json_get(about, "Options"), "device");
	const char *folder = json_text(&job_state.arena, about, "Mountpoint");
	struct job_volume v = { .exists = about != NULL };

	if (!about)
		return v;
	v.is_foreign = device || !slice_is(driver, "local");
	v.place = volume_is_local(driver, json_string(device)) ? folder : NULL;
	v.root = v.is_foreign ? NULL : folder;
	if (v.root && job_state.order.what->action != TRANSFER_LIST)
		v.unseen = check_volume_root(v.root);
	if (v.root)
		marks_follow_link(v.root);
	if (v.root && marks_link_target(v.root))
		v.generation = marks_read(v.root);
	if (v.place)
		v.identity = marks_identify(
			v.root ? v.root : arena_str(&job_state.arena, json_string(device)));
	return v;
}

/* For a path, the engine's filter misses binds below it, and matches mounts' targets. */
const struct json **job_volume_users(const char *name, int all)
{
	struct arena *a = &job_state.arena;
	const char *filter = kept_path(name) ? "{}" :
			     arena_printf(a, "{\"volume\":[\"%s\"]}", docker_escape(a, name));
	const struct json *list = job_ask(all ? "/containers/json?all=1&filters=%s" :
					  "/containers/json?filters=%s", filter, 0);
	const struct json **users = arena_array(a, json_count(list) + 1, sizeof(*users));
	size_t count = 0;

	for (const struct json *c = json_first(list); c; c = json_next(c)) {
		if (!kept_path(name) || folders_is_user(c, name))
			users[count++] = c;
	}
	return users;
}

const char *job_user_name(const struct json *container)
{
	struct slice name = json_string(json_first(json_get(container, "Names")));

	return arena_str(&job_state.arena, slice_skip(name, slice_has_prefix(name, "/") ? 1 : 0));
}

void job_find_volumes(void)
{
	const struct transfer *x = job_state.order.what;

	job_state.volumes = arena_array(&job_state.arena, x->volumes.count,
					sizeof(*job_state.volumes));
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const char *name = x->volumes.items[i];
		struct job_volume *v = &job_state.volumes[i];
		const struct json *user = NULL;

		if (strstr(name, "{{"))
			continue;	/* the leader cannot evaluate what depends on the node */
		*v = kept_path(name) ? folders_find(name) :
				       job_read_volume(job_ask("/volumes/%s", name, 0));
		if (v->place && (x->action == TRANSFER_RESTORE || x->action == TRANSFER_CLEAR))
			user = *job_volume_users(name, 0);
		v->user = user ? job_user_name(user) : NULL;
	}
}

const struct job_volume *job_volume(const char *name)
{
	const struct strings *names = &job_state.order.what->volumes;
	uint32_t i = 0;

	while (i < names->count && strcmp(names->items[i], name) != 0)
		i++;
	assert(i < names->count);
	if (job_state.volumes[i].is_foreign)
		job_fail(ERR_UNSUPPORTED, "volume %s has a device or a driver", name);
	return &job_state.volumes[i];
}

/* A job changes its working directory. '@': see io/sock.h. */
static void make_absolute(const char **path)
{
	char folder[FILE_PATH_MAX];

	if (**path != '/' && **path != '@' && getcwd(folder, sizeof(folder)))
		*path = arena_printf(&job_state.arena, "%s/%s", folder, *path);
}

void job_enter_copies(void)
{
	(void)mkdir(job_state.folder, 0700);	/* it may exist */
	job_check(chdir(job_state.folder), job_state.folder);
}

static void move_data(void)
{
	const struct transfer *x = job_state.order.what;

	if (x->action != TRANSFER_SEND || !x->is_move)
		job_enter_copies();
	if (x->action == TRANSFER_RESTORE)
		(x->is_move ? ready_prepare : unpack_volumes)();
	else if (x->action == TRANSFER_STAGE)
		tar_jobs_stage();
	else if (x->image)
		(x->action == TRANSFER_SEND ? layers_send : layers_fetch)();
	else if (x->is_move)
		(x->action == TRANSFER_SEND ? move_send : move_fetch)();
	else
		(x->action == TRANSFER_SEND ? copy_send : copy_fetch)();
}

void job_run(void)
{
	static void (*const actions[TRANSFER_ACTIONS])(void) = {
		[TRANSFER_CLEAR] = chores_clear, [TRANSFER_CHECK] = chores_check,
		[TRANSFER_REMOVE] = chores_remove, [TRANSFER_LIST] = survey_volumes,
		[TRANSFER_EXPORT] = tar_jobs_export, [TRANSFER_BACKUP] = backup_job_run,
	};
	const struct transfer *x = job_state.order.what;
	uint64_t seed;

	make_absolute(&job_state.folder);
	make_absolute(&job_state.frozen_link);
	make_absolute(&job_state.engine_path);
	seal_init();
	entropy_fill(&seed, sizeof(seed));
	lookup_seed(seed);
	folders_begin();
	room_init(job_state.folder);
	buf_init(&job_state.message, MANIFEST_MAX + 1);
	if (job_state.tls) {
		job_send(SLICE(""));
		job_state.is_accepted = 1;
		sock_end_when_silent(job_state.fd, DEAD_HOST_MS);
	}
	(actions[x->action] ? actions[x->action] : move_data)();
	(void)!write(STDOUT_FILENO, job_state.note, slice_of(job_state.note).len);
	_exit(0);
}
