/* error_page.h - the bodies of the errors that lb answers by itself. Pure.
 *
 * A route with `error-page` sends that page to every client. Otherwise browsers get a neutral page,
 * and other clients one line of text. No body contains anything that the client has sent.
 */
#ifndef SB_APPLETS_LB_EXCHANGE_ERROR_PAGE_H
#define SB_APPLETS_LB_EXCHANGE_ERROR_PAGE_H
#include "applets/lb/report/report.h"

/* Adds the fields that describe the body to `head`, and appends the body to `out`. page: the text
 * of the route's error page, or NULL. */
void error_page_write(const struct http_message *request, enum lb_reason reason, const char *page,
		      struct http_message *head, struct buf *out);
#endif
