/* copy_news.h - after a deploy with a copy label, says what the copy has and lacks. Pure.
 *
 * The managers give the facts (applets/manager/monitor/projects/project_copy.h).
 */
#ifndef SB_COMPOSE_STEPS_COPY_NEWS_H
#define SB_COMPOSE_STEPS_COPY_NEWS_H
#include "applets/stack/compose/private.h"

/* Prints on stderr. p->volumes must be from before the deploy. If something is newly copied, waits
 * a few seconds for its size and its peer. */
void copy_news_tell(const struct project *p);
#endif
