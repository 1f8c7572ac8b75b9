/* Implements request_store.h. Each call lists the folder, so there is no index that a crash could
 * make wrong. A cursor's place is a file's number, and an offset in that file. */
#include "applets/daemon/requests/request_store.h"
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include "base/mem.h"
#include "base/strings.h"
#include "io/dir.h"
#include "io/file.h"

enum { SERIES_LEN = ID_LEN + 2, NUMBER_LEN = 10, OFFSET_BITS = 32 };

/* Ends a torn line, so that it cannot pass for an entry. */
#define TORN_END "!\n"

struct lost_requests {
	uint64_t count;
	int64_t last_ns;
};

struct series_files {
	uint64_t first, last; /* the numbers of the oldest and the newest file */
	uint64_t bytes; /* the total size of the files; valid only in trim_space */
};

/* The folder during one call. */
struct request_folder {
	const char *path;
	struct arena arena;
	struct map series; /* "LOG-ID.SERIES" -> struct series_files */
	struct strings names;
	struct errmsg *msg;
};

static struct series_files *note_series_file(struct request_folder *f, struct slice series,
					     uint64_t number)
{
	struct series_files *files = map_get(&f->series, series);

	if (!files) {
		files = arena_new(&f->arena, sizeof(*files));
		files->first = files->last = number;
		map_set(&f->series, series, files);
	}
	files->last = number > files->last ? number : files->last;
	return files;
}

/* Call close_request_folder also after an error. */
static int open_request_folder(struct request_folder *f, const char *path, struct errmsg *msg)
{
	*f = (struct request_folder){ .path = path, .msg = msg };
	arena_init(&f->arena);
	const int err = dir_list(&f->arena, path, &f->names, msg);

	for (uint32_t i = 0; i < f->names.count; i++) {
		const struct slice name = slice_of(f->names.items[i]);
		uint64_t number;

		if (name.len == SERIES_LEN + 1 + NUMBER_LEN &&
		    slice_to_u64(slice_skip(name, SERIES_LEN + 1), INT32_MAX, &number) == 0)
			note_series_file(f, (struct slice){ name.data, SERIES_LEN }, number);
	}
	return err == ERR_NOT_FOUND ? 0 : err;
}

static void close_request_folder(struct request_folder *f)
{
	map_done(&f->series);
	arena_done(&f->arena);
}

static struct slice name_series(struct request_folder *f, struct slice log_id, int series)
{
	return slice_of(arena_printf(&f->arena, "%.*s.%d", SLICE_ARGS(log_id), series));
}

static struct slice log_of_series(struct slice series)
{
	return (struct slice){ series.data, series.len < ID_LEN ? series.len : ID_LEN };
}

static const char *path_of_request_file(struct request_folder *f, struct slice series,
					uint64_t number)
{
	return arena_printf(&f->arena, "%s/%.*s.%0*ju", f->path, SLICE_ARGS(series), NUMBER_LEN,
			    number);
}

static int refuse_request_file(const struct request_folder *f)
{
	return errmsg_set(f->msg, file_code(errno), "%s: %s", f->path, strerror(errno));
}

/* Returns 0 for a missing file. */
static uint64_t size_of_request_file(struct request_folder *f, struct slice series, uint64_t number)
{
	struct stat st;

	return stat(path_of_request_file(f, series, number), &st) < 0 ? 0 : (uint64_t)st.st_size;
}

static int open_request_file(struct request_folder *f, struct slice series, uint64_t number)
{
	return open(path_of_request_file(f, series, number),
		    O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
}

static uint64_t count_entry_lines(struct slice text)
{
	uint64_t count = 0;

	for (size_t i = 0; i < text.len; i++)
		count += text.data[i] == '\n';
	return count;
}

/* ---- writing ---- */

/* Appends as many lines as belong into the file, and removes those that it has stored. */
static int fill_request_file(int fd, uint64_t size, struct slice *lines)
{
	size_t n = REQUEST_STORE_FILE_BYTES - (size_t)size;
	char last = '\n';

	n = n < lines->len ? n + slice_find(slice_skip(*lines, n), '\n') + 1 : lines->len;
	if (size && pread(fd, &last, 1, (off_t)size - 1) < 0)
		return -1;
	if (last != '\n' && file_write_all(fd, SLICE(TORN_END)) < 0)
		return -1;
	for (size_t done = 0; done < n;) {
		const ssize_t written = write(fd, lines->data + done, n - done);

		if (written <= 0) {
			*lines = slice_skip(*lines, done);
			return -1;
		}
		done += (size_t)written;
	}
	*lines = slice_skip(*lines, n);
	return 0;
}

/* Leaves in *lines what it could not store. */
static int append_to_series(struct request_folder *f, struct slice series, struct slice *lines)
{
	struct series_files *files = note_series_file(f, series, 0);
	int err = file_mkdirs(f->path, 0700, f->msg);

	while (err == 0 && lines->len) {
		const uint64_t size = size_of_request_file(f, series, files->last);

		if (size >= REQUEST_STORE_FILE_BYTES) {
			files->last++;
			continue;
		}
		const int fd = open_request_file(f, series, files->last);

		if (fd < 0)
			return refuse_request_file(f);
		if (fill_request_file(fd, size, lines) < 0)
			err = refuse_request_file(f);
		close(fd);
	}
	return err;
}

/* Deletes the oldest file of a series, and returns its size. A series keeps at least an empty file,
 * so that the numbering continues for readers that follow the log. */
static uint64_t drop_oldest_file(struct request_folder *f, const struct map_entry *series)
{
	struct series_files *files = series->value;
	const uint64_t size = size_of_request_file(f, series->key, files->first);

	(void)unlink(path_of_request_file(f, series->key, files->first)); /* it may be missing */
	if (files->first++ == files->last) {
		const int fd = open_request_file(f, series->key, ++files->last);

		if (fd >= 0)
			close(fd);
	}
	files->bytes -= size < files->bytes ? size : files->bytes;
	return size;
}

static void trim_space(struct request_folder *f, struct slice space)
{
	uint64_t bytes = 0;

	for (struct map_entry *e = map_first(&f->series); e; e = map_next(e)) {
		struct series_files *files = e->value;
		const bool belongs = slice_equal(request_log_space_of(e->key), space);

		files->bytes = 0;
		for (uint64_t n = files->first; belongs && n <= files->last; n++)
			files->bytes += size_of_request_file(f, e->key, n);
		bytes += files->bytes;
	}
	for (int i = 0; i < REQUEST_STORE_UNKNOWN_MAX && bytes > REQUEST_STORE_PROJECT_BYTES; i++) {
		const struct map_entry *largest = map_first(&f->series);

		for (const struct map_entry *e = largest; e; e = map_next(e)) {
			if (((const struct series_files *)e->value)->bytes >
			    ((const struct series_files *)largest->value)->bytes)
				largest = e;
		}
		bytes -= drop_oldest_file(f, largest);
	}
}

static bool is_log_removed(const struct request_store *s, struct slice log_id)
{
	return s->is_complete && !map_find(&s->spaces, request_log_space_of(log_id));
}

/* The new request lines from the load balancer that belong to one series of log files. */
struct spooled_series {
	struct buf lines;
	int64_t last_ns;
};

static void sort_spool(const struct request_store *s, struct request_folder *f, struct slice spool,
		       struct map *all)
{
	while (spool.len) {
		struct spooled_request r;

		if (!request_log_parse_spooled(slice_cut(&spool, '\n'), &r) ||
		    is_log_removed(s, r.log_id))
			continue;
		if (!map_find(&s->spaces, request_log_space_of(r.log_id)) &&
		    f->names.count + all->count >= REQUEST_STORE_UNKNOWN_MAX)
			continue;
		const struct slice name = name_series(f, r.log_id, (int)r.series);
		struct spooled_series *series = map_get(all, name);

		if (!series) {
			series = arena_new(&f->arena, sizeof(*series));
			/* no limit is needed here, because the spool file has one */
			buf_init(&series->lines, SIZE_MAX / 2);
			map_set(all, name, series);
		}
		buf_add_slice(&series->lines, r.entry);
		buf_add_char(&series->lines, '\n');
		series->last_ns = r.time_ns;
	}
}

static void note_lost_requests(struct request_store *s, struct slice log_id,
			       struct lost_requests more)
{
	struct lost_requests *lost = map_get(&s->losses, log_id);

	if (!lost && s->losses.count >= REQUEST_STORE_UNKNOWN_MAX)
		return;
	if (!lost) {
		lost = mem_new(sizeof(*lost));
		map_set(&s->losses, log_id, lost);
	}
	*lost = (struct lost_requests){ lost->count + more.count, more.last_ns };
}

/* Appends the entry about the log's lost entries, if it has any. */
static void describe_loss(const struct request_store *s, struct slice log_id, struct buf *out)
{
	const struct lost_requests *lost = map_get(&s->losses, log_id);

	buf_init(out, REQUEST_LOG_ENTRY_MAX);
	if (lost)
		request_log_add_dropped(lost->last_ns, "", lost->count, out);
}

static int store_spooled_series(struct request_store *s, struct request_folder *f,
				struct slice name, const struct spooled_series *series)
{
	const struct slice log_id = log_of_series(name);
	struct slice lines = buf_slice(&series->lines);
	struct buf loss;

	describe_loss(s, log_id, &loss);
	struct slice notice = buf_slice(&loss);
	int err = append_to_series(f, name, &notice);

	buf_done(&loss);
	if (err == 0) {
		mem_free(map_remove(&s->losses, log_id));
		err = append_to_series(f, name, &lines);
	}
	if (err < 0)
		note_lost_requests(
			s, log_id,
			(struct lost_requests){ count_entry_lines(lines), series->last_ns });
	trim_space(f, request_log_space_of(name));
	return err;
}

int request_store_add(struct request_store *s, struct slice spool, struct errmsg *msg)
{
	struct request_folder f;
	struct map all = {};
	int result = open_request_folder(&f, s->folder, msg);

	sort_spool(s, &f, spool, &all);
	for (struct map_entry *e = map_first(&all); e; e = map_next(e)) {
		struct spooled_series *series = e->value;
		const int err = store_spooled_series(s, &f, e->key, series);

		result = err < 0 ? err : result;
		buf_done(&series->lines);
	}
	map_done(&all);
	close_request_folder(&f);
	return result;
}

bool request_store_sweep(struct request_store *s)
{
	struct request_folder f;
	bool has_files = open_request_folder(&f, s->folder, nullptr) < 0;

	for (uint32_t i = 0; i < f.names.count; i++) {
		const char *name = f.names.items[i];

		if (!is_log_removed(s, log_of_series(slice_of(name))) ||
		    unlink(arena_printf(&f.arena, "%s/%s", f.path, name)) < 0)
			has_files = true;
	}
	close_request_folder(&f);
	return has_files;
}

void request_store_done(struct request_store *s)
{
	map_done(&s->spaces);
	map_done_with_values(&s->losses);
}

/* ---- reading ---- */

/* Reads one series of log files, for one page of the log. */
struct series_reader {
	struct slice name;
	struct series_files files;
	uint64_t place;
	struct slice lines; /* the whole lines from `place` on */
	bool has_more; /* further lines may follow these */
};

/* Reads up to `max` bytes at r->place, which is a file's number and an offset, into the arena. A
 * missing file is empty. */
static int read_request_bytes(struct request_folder *f, const struct series_reader *r, size_t max,
			      struct slice *out)
{
	const int fd = open(path_of_request_file(f, r->name, r->place >> OFFSET_BITS),
			    O_RDONLY | O_CLOEXEC);

	*out = SLICE("");
	if (fd < 0)
		return errno == ENOENT ? 0 : refuse_request_file(f);
	char *bytes = arena_new(&f->arena, max);
	const ssize_t n = pread(fd, bytes, max, (off_t)(uint32_t)r->place);
	const int err = n < 0 ? refuse_request_file(f) : 0;

	close(fd);
	*out = (struct slice){ bytes, n < 0 ? 0 : (size_t)n };
	return err;
}

/* Moves to the place before the last `count` lines. */
static int seek_series_tail(struct request_folder *f, struct series_reader *r, uint64_t count)
{
	for (uint64_t n = r->files.last + 1; n-- > r->files.first;) {
		struct slice text;

		r->place = n << OFFSET_BITS;
		const int err = read_request_bytes(
			f, r, REQUEST_STORE_FILE_BYTES + 2 * REQUEST_LOG_ENTRY_MAX, &text);

		if (err < 0)
			return err;
		const uint64_t lines = count_entry_lines(text);

		for (uint64_t i = count; i < lines; i++)
			r->place += slice_cut(&text, '\n').len + 1;
		if (count <= lines)
			break;
		count -= lines;
	}
	return 0;
}

/* Reads the next whole lines, from a later file if the present file has none. */
static int read_series_lines(struct request_folder *f, struct series_reader *r)
{
	if (r->place >> OFFSET_BITS < r->files.first)
		r->place = r->files.first << OFFSET_BITS;
	for (;;) {
		struct slice text;
		const int err = read_request_bytes(f, r, REQUEST_STORE_PAGE_BYTES, &text);

		if (err < 0)
			return err;
		const char *end = memrchr(text.data, '\n', text.len);
		const bool is_full = text.len == REQUEST_STORE_PAGE_BYTES;

		r->has_more = is_full || r->place >> OFFSET_BITS < r->files.last;
		r->lines = (struct slice){ text.data, end ? (size_t)(end + 1 - text.data) : 0 };
		if (end || !r->has_more)
			return 0;
		/* Skip a whole page without a line break, because it is damaged, for example by
		 * zeros after a power cut. */
		r->place = is_full ? r->place + text.len :
				     ((r->place >> OFFSET_BITS) + 1) << OFFSET_BITS;
	}
}

/* Returns the time of the reader's next line; INT64_MIN if that is damaged. */
static int64_t time_of_next_line(const struct series_reader *r)
{
	struct slice rest = r->lines;
	int64_t time_ns;

	return request_log_parse_entry(slice_cut(&rest, '\n'), &time_ns) ? time_ns : INT64_MIN;
}

/* Takes the earliest line of all series, until a series needs another page. Returns true at the end
 * of the log. */
static bool merge_series_lines(struct series_reader all[REQUEST_SERIES], int64_t since_ns,
			       struct buf *frames)
{
	for (;;) {
		struct series_reader *next = nullptr;
		int64_t next_ns = 0;

		for (struct series_reader *r = all; r < all + REQUEST_SERIES; r++) {
			if (!r->lines.len && r->has_more)
				return false;
			const int64_t time_ns = time_of_next_line(r);

			if (r->lines.len && (!next || time_ns < next_ns)) {
				next = r;
				next_ns = time_ns;
			}
		}
		if (!next)
			return true;
		const struct slice entry = slice_cut(&next->lines, '\n');

		next->place += entry.len + 1;
		if (next_ns != INT64_MIN && next_ns >= since_ns)
			request_log_add_frame(next_ns, entry, frames);
	}
}

/* Appends the entry about lost requests, which exists only in memory while the disk is full. */
static void add_unwritten_loss(const struct request_store *s, const struct effect_requests *page,
			       struct buf *frames)
{
	struct buf loss;
	int64_t time_ns;

	describe_loss(s, slice_of(page->log_id), &loss);
	const struct slice entry = slice_trim(buf_slice(&loss));

	if (request_log_parse_entry(entry, &time_ns) && time_ns >= page->since_ns)
		request_log_add_frame(time_ns, entry, frames);
	buf_done(&loss);
}

int request_store_read(const struct request_store *s, const struct effect_requests *page,
		       struct buf *frames, struct event_requests *out, struct errmsg *msg)
{
	struct series_reader all[REQUEST_SERIES] = {};
	struct request_folder f;
	int err = open_request_folder(&f, s->folder, msg);

	for (int i = 0; i < REQUEST_SERIES && err == 0; i++) {
		struct series_reader *r = &all[i];

		r->name = name_series(&f, slice_of(page->log_id), i);
		r->place = page->at.places[i];
		const struct series_files *files = map_get(&f.series, r->name);

		if (!files)
			continue;
		r->files = *files;
		if (page->has_tail)
			err = seek_series_tail(&f, r, page->tail);
		if (err == 0)
			err = read_series_lines(&f, r);
	}
	if (err == 0) {
		out->is_end = merge_series_lines(all, page->since_ns, frames);
		for (int i = 0; i < REQUEST_SERIES; i++)
			out->next.places[i] = all[i].place;
		if (out->is_end && page->is_past)
			add_unwritten_loss(s, page, frames);
	}
	close_request_folder(&f);
	return err;
}
