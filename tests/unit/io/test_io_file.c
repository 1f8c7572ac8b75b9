/* Whole files on a real file system. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "io/file.h"
#include "io/loop.h"
#include "scratch.h"
#include "unit.h"

struct place {
	char folder[SCRATCH_PATH];
	char path[SCRATCH_PATH + 8];
};

static void open_place(struct place *p)
{
	scratch_make(p->folder);
	snprintf(p->path, sizeof(p->path), "%s/a", p->folder);
}

static void close_place(struct place *p)
{
	scratch_remove(p->folder);
}

TEST(what_is_written_is_read)
{
	struct place p;
	struct buf b;
	struct stat st;
	struct errmsg msg = { { 0 } };

	open_place(&p);
	buf_init(&b, 100000);
	CHECK_INT(file_read(p.path, 10, &b, &msg), ERR_NOT_FOUND);
	CHECK(strstr(msg.text, p.path) == msg.text);
	for (enum file_durable d = FILE_VOLATILE; d <= FILE_DURABLE; d++) {
		CHECK_INT(file_write(p.path, SLICE("0123456789"), 0600, d, &msg), 0);
		CHECK_INT(stat(p.path, &st), 0);
		CHECK_INT(st.st_mode & 07777, 0600);
		buf_reset(&b);
		CHECK_INT(file_read(p.path, 10, &b, &msg), 0);
		CHECK_STR(buf_str(&b), "0123456789");
	}
	CHECK_INT(file_read(p.path, 9, &b, &msg), ERR_LIMIT);
	CHECK_INT(file_write("/nowhere/at/all", SLICE("x"), 0600, FILE_VOLATILE, &msg),
		ERR_NOT_FOUND);
	buf_done(&b);
	close_place(&p);
}

TEST(a_long_file_in_pieces)
{
	struct place p;
	struct buf b, out;

	open_place(&p);
	buf_init(&b, 300000);
	buf_init(&out, 200000);
	for (int i = 0; i < 40000; i++)
		buf_printf(&b, "%05d", i);
	CHECK_INT(file_write(p.path, buf_slice(&b), 0644, FILE_VOLATILE, NULL), 0);
	CHECK_INT(file_read(p.path, 200000, &out, NULL), 0);
	CHECK(slice_equal(buf_slice(&out), buf_slice(&b)));
	CHECK_INT(file_read(p.path, 200000, &out, NULL), ERR_LIMIT);
	buf_done(&b);
	buf_done(&out);
	close_place(&p);
}

TEST(folders_are_made_with_those_above)
{
	struct place p;
	char deep[SCRATCH_PATH + 8];
	struct stat st;

	open_place(&p);
	snprintf(deep, sizeof(deep), "%s/b/c/", p.folder);
	CHECK_INT(file_mkdirs(deep, 0700, NULL), 0);
	CHECK_INT(file_mkdirs(deep, 0700, NULL), 0);
	CHECK_INT(stat(deep, &st), 0);
	CHECK_INT(st.st_mode & 07777, 0700);
	CHECK_INT(file_write(p.path, SLICE("x"), 0644, FILE_VOLATILE, NULL), 0);
	CHECK_INT(file_mkdirs(p.path, 0700, NULL), ERR_EXISTS);
	rmdir(deep);
	snprintf(deep, sizeof(deep), "%s/b", p.folder);
	rmdir(deep);
	close_place(&p);
}

static void count_change(struct file_watch *w)
{
	++*(int *)w->context;
}

TEST(changes_of_one_file_are_told)
{
	struct place p;
	struct loop l;
	int changes = 0;
	struct file_watch w = { .call = count_change, .context = &changes };
	char other[SCRATCH_PATH + 8];

	open_place(&p);
	snprintf(other, sizeof(other), "%s/b", p.folder);
	CHECK_INT(loop_init(&l, NULL), 0);
	CHECK_INT(file_watch_start(&w, &l, p.path, NULL), 0);
	CHECK_INT(file_write(other, SLICE("x"), 0644, FILE_VOLATILE, NULL), 0);
	loop_turn(&l, 0, NULL);
	CHECK_INT(changes, 0);
	CHECK_INT(file_write(p.path, SLICE("x"), 0644, FILE_VOLATILE, NULL), 0);
	loop_turn(&l, 0, NULL);
	CHECK_INT(changes, 1);
	CHECK_INT(file_write(p.path, SLICE("y"), 0644, FILE_VOLATILE, NULL), 0);
	CHECK_INT(file_write(p.path, SLICE("z"), 0644, FILE_VOLATILE, NULL), 0);
	loop_turn(&l, 0, NULL);
	CHECK_INT(changes, 2);
	unlink(p.path);
	loop_turn(&l, 0, NULL);
	CHECK_INT(changes, 3);
	file_watch_stop(&w);
	loop_done(&l);
	unlink(other);
	close_place(&p);
}

/* Reads the new lines into b. Returns 1 if they are from a new file; an error is less than 0. */
static int read_tail(struct file_tail *t, const struct place *p, struct buf *b)
{
	int whole = 0, err;

	buf_reset(b);
	err = file_tail_read(t, p->path, 100000, b, &whole, NULL);
	return err < 0 ? err : whole;
}

TEST(a_reader_gets_only_the_new_lines)
{
	struct file_tail t = { 0 };
	struct place p;
	struct buf b;
	int whole;

	open_place(&p);
	buf_init(&b, 100000);
	CHECK_INT(file_tail_read(&t, p.path, 10, &b, &whole, NULL), ERR_NOT_FOUND);
	CHECK_INT(file_append(p.path, SLICE("a\n"), NULL), ERR_NOT_FOUND);
	CHECK_INT(file_write(p.path, SLICE("a\nb\n"), 0600, FILE_VOLATILE, NULL), 0);
	CHECK_INT(read_tail(&t, &p, &b), 1);
	CHECK_STR(buf_str(&b), "a\nb\n");
	CHECK_INT(file_append(p.path, SLICE("c\nd"), NULL), 0);
	CHECK_INT(read_tail(&t, &p, &b), 0);
	CHECK_STR(buf_str(&b), "c\n");
	CHECK_INT(file_append(p.path, SLICE("e\n"), NULL), 0);
	CHECK_INT(read_tail(&t, &p, &b), 0);
	CHECK_STR(buf_str(&b), "de\n");
	CHECK_INT(read_tail(&t, &p, &b), 0);
	CHECK_INT(b.len, 0);
	/* Each new file counts, even if two replace each other between two calls. */
	for (int i = 0; i < 2; i++)
		CHECK_INT(file_write(p.path, SLICE("a\nb\nc\nde\nf\n"), 0600, FILE_VOLATILE,
				     NULL), 0);
	CHECK_INT(read_tail(&t, &p, &b), 1);
	CHECK_STR(buf_str(&b), "a\nb\nc\nde\nf\n");
	/* A file that an older version or an editor wrote may lack the end of its only line. */
	CHECK_INT(file_write(p.path, SLICE("only"), 0600, FILE_VOLATILE, NULL), 0);
	CHECK_INT(read_tail(&t, &p, &b), 1);
	CHECK_STR(buf_str(&b), "only");
	file_tail_close(&t);
	buf_done(&b);
	close_place(&p);
}

/* Returns a process that holds the file, and waits to be killed. */
static pid_t start_holder(const char *path)
{
	int ready[2];
	char byte;
	pid_t pid;

	if (pipe(ready) < 0 || (pid = fork()) < 0)
		abort();
	if (pid == 0) {
		if (file_hold(path, NULL) == 0 && write(ready[1], "+", 1) == 1)
			pause();
		_exit(1);
	}
	close(ready[1]);
	(void)!read(ready[0], &byte, 1);
	close(ready[0]);
	return pid;
}

TEST(each_holder_of_a_file_is_found_until_it_ends)
{
	struct errmsg msg = { { 0 } };
	pid_t first, second, found[2];
	struct place p;

	open_place(&p);
	CHECK_INT(file_find_holder(p.path), 0);
	first = start_holder(p.path);
	found[0] = file_find_holder(p.path);
	second = start_holder(p.path);
	kill(first, SIGKILL);
	waitpid(first, NULL, 0);
	found[1] = file_find_holder(p.path);
	kill(second, SIGKILL);
	waitpid(second, NULL, 0);
	CHECK_INT(found[0], first);
	CHECK_INT(found[1], second);
	CHECK_INT(file_find_holder(p.path), 0);
	CHECK_INT(file_hold("/nowhere/at/all", &msg), ERR_NOT_FOUND);
	CHECK(strstr(msg.text, "/nowhere/at/all") == msg.text);
	close_place(&p);
}

TEST(a_reader_gets_many_lines_in_pieces)
{
	struct file_tail t = { 0 };
	struct place p;
	struct buf b;
	int whole;

	open_place(&p);
	buf_init(&b, 100);
	CHECK_INT(file_write(p.path, SLICE("a\nb\nc\n"), 0600, FILE_VOLATILE, NULL), 0);
	CHECK_INT(file_tail_read(&t, p.path, 5, &b, &whole, NULL), 1);
	CHECK_INT(whole, 1);
	CHECK_STR(buf_str(&b), "a\nb\n");
	CHECK_INT(file_tail_read(&t, p.path, 5, &b, &whole, NULL), 0);
	CHECK_INT(whole, 0);
	CHECK_STR(buf_str(&b), "a\nb\nc\n");
	CHECK_INT(file_append(p.path, SLICE("too long\n"), NULL), 0);
	CHECK_INT(file_tail_read(&t, p.path, 5, &b, &whole, NULL), ERR_LIMIT);
	file_tail_close(&t);
	buf_done(&b);
	close_place(&p);
}
