/* chat_text.h - prepares the lines of an alert for a chat. Pure.
 *
 * The lines quote names, errors and logs, which users write. A chat must show them as they are:
 * without formatting, without hidden links, and without mentioning anybody.
 */
#ifndef SB_APPLETS_SWARM_HEALTH_CHAT_TEXT_H
#define SB_APPLETS_SWARM_HEALTH_CHAT_TEXT_H
#include "base/arena.h"
#include "applets/lib/model/settings.h"

/* Returns the escaped text, in a, within the limit of every service. Its last line counts the
 * lines that do not fit. For Google Chat and Telegram, the text is a block of code. */
const char *chat_text_build(struct arena *a, enum notify_format format, struct slice lines);
#endif
