/* Implements error_page.h. */
#include "applets/lb/exchange/error_page.h"
#include "http/parse.h"
#include "http/write.h"

static const char neutral_page[] =
	"<!DOCTYPE html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
	"<meta name=\"viewport\" content=\"width=device-width\">\n"
	"<meta name=\"color-scheme\" content=\"light dark\">\n"
	"<title>{{status}} {{title}}</title>\n"
	"<body style=\"font-family: sans-serif; margin: 20vh 1em; text-align: center\">\n"
	"<h1>{{title}}</h1>\n<p>{{advice}}</p>\n<p><small>{{status}} ({{reason}})</small></p>\n";

static const char *advise_visitor(int status)
{
	if (status >= 500 && status != 501)
		return "This site is not available at the moment. Please try again soon.";
	if (status == 429)
		return "Please wait a moment, and try again.";
	return status == 404 ? "There is no page at this address." : "The request was refused.";
}

/* Removes `word` from the start of *rest. Returns false if *rest does not begin with it. */
static bool take_placeholder(struct slice *rest, const char *word)
{
	if (!slice_has_prefix(*rest, word))
		return false;
	*rest = slice_after(*rest, word);
	return true;
}

static void fill_placeholders(struct slice rest, const struct report_reason *why, struct buf *out)
{
	while (rest.len) {
		const size_t plain = 1 + slice_find(slice_skip(rest, 1), '{');

		if (take_placeholder(&rest, "{{status}}")) {
			buf_add_u64(out, why->status);
		} else if (take_placeholder(&rest, "{{title}}")) {
			buf_add_str(out, http_reason(why->status));
		} else if (take_placeholder(&rest, "{{advice}}")) {
			buf_add_str(out, advise_visitor(why->status));
		} else if (take_placeholder(&rest, "{{reason}}")) {
			buf_add_str(out, why->text);
		} else {
			buf_add(out, rest.data, plain);
			rest = slice_skip(rest, plain);
		}
	}
}

static bool accepts_html(const struct http_message *request)
{
	const struct http_head head = {
		.header_count = 1,
		.headers = { { SLICE("Accept"), message_find(request, "accept") } },
	};

	return http_head_accepts(&head, "text/html") > 0;
}

void error_page_write(const struct http_message *request, enum lb_reason reason, const char *page,
		      struct http_message *head, struct buf *out)
{
	const struct report_reason *why = &report_reasons[reason];

	if (!page && !accepts_html(request)) {
		message_add(head, SLICE("Content-Type"), SLICE("text/plain"));
		buf_printf(out, "%d %s (%s)\n", why->status, http_reason(why->status), why->text);
		return;
	}
	message_add(head, SLICE("Content-Type"), SLICE("text/html; charset=utf-8"));
	message_add(head, SLICE("Cache-Control"), SLICE("no-store"));
	fill_placeholders(slice_of(page ? page : neutral_page), why, out);
}
