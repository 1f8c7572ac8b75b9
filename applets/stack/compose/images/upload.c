/* Implements upload.h. */
#include "applets/stack/compose/images/upload.h"
#include "applets/lib/cli/advice.h"
#include "applets/swarm/volume/volume_show.h"
#include "codec/gzip.h"

/* interval between two lines of progress */
enum { UPLOAD_TERMINAL_MS = 500, UPLOAD_LOG_MS = 5000 };

void upload_init(struct upload *u)
{
	if (!slice_is(slice_of(u->cli->host), CLI_HOST_DEFAULT))
		u->gzip = gzip_new(GZIP_THOROUGH);
	buf_init(&u->plain, CLI_TEXT_MAX);
	u->shown_ms = u->cli->now_ms(u->cli);
}

static void erase_upload_line(struct upload *u)
{
	if (u->is_line_open)
		u->cli->write(u->cli, CLI_ERR | CLI_RAW, SLICE("\r\033[K"));
	u->is_line_open = 0;
}

void upload_done(struct upload *u)
{
	erase_upload_line(u);
	gzip_free(u->gzip);
	buf_done(&u->plain);
}

static void show_upload(struct upload *u, int is_last)
{
	struct cli *cli = u->cli;
	const uint64_t pause_ms = cli->err_is_tty ? UPLOAD_TERMINAL_MS : UPLOAD_LOG_MS;

	if (u->quiet || (!is_last && cli->now_ms(cli) - u->shown_ms < pause_ms))
		return;
	u->shown_ms = cli->now_ms(cli);
	erase_upload_line(u);
	u->is_line_open = cli->err_is_tty && !is_last;
	cli_printf(cli, CLI_ERR, "Sent %s", volume_show_size(cli->arena, u->sent_bytes));
	if (!is_last && u->given_bytes < u->total_bytes)
		cli_printf(cli, CLI_ERR, " (%ju%%)", 100 * u->given_bytes / u->total_bytes);
	if (!u->is_line_open)
		cli_printf(cli, CLI_ERR, "\n");
}

int upload_next(void *upload, struct buf *out, struct errmsg *msg)
{
	struct upload *u = upload;
	const size_t before = out->len;
	int more = 1;

	buf_reset(&u->plain);
	while (more > 0 && u->plain.len < CLI_INPUT_MAX && !u->plain.failed)
		more = u->give(u->source, &u->plain, msg);
	if (more < 0)
		return more;
	if (u->gzip) {
		gzip_pause(u->gzip, u->is_packed, out);
		gzip_feed(u->gzip, buf_slice(&u->plain), !more, out);
	} else {
		buf_add_slice(out, buf_slice(&u->plain));
	}
	u->given_bytes += u->plain.len;
	u->sent_bytes += out->len - before;
	show_upload(u, !more);
	return more;
}
