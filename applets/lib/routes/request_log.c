/* Implements request_log.h. The spool's lines are validated, because a log's id becomes a file's
 * name, and lb is not trusted. */
#include "applets/lib/routes/request_log.h"
#include "base/ascii.h"
#include "base/id.h"
#include "base/timefmt.h"
#include "docker/logmux.h"

#define ENTRY_START "{\"time\":\""

struct slice request_log_space_of(struct slice log_id)
{
	if (log_id.len > REQUEST_LOG_SPACE_LEN)
		log_id.len = REQUEST_LOG_SPACE_LEN;
	return log_id;
}

bool request_log_parse_entry(struct slice line, int64_t *time_ns)
{
	if (line.len > REQUEST_LOG_ENTRY_MAX || !slice_has_prefix(line, ENTRY_START))
		return false;
	for (size_t i = 0; i < line.len; i++) {
		if (line.data[i] < ' ' || line.data[i] > '~')
			return false;
	}
	struct slice rest = slice_after(line, ENTRY_START);

	return line.data[line.len - 1] == '}' && time_parse(slice_cut(&rest, '"'), time_ns) == 0;
}

bool request_log_parse_spooled(struct slice line, struct spooled_request *out)
{
	const struct slice id = slice_cut(&line, ' ');
	uint64_t series;
	int64_t time_ns;

	if (id.len != ID_LEN ||
	    slice_to_u64(slice_cut(&line, ' '), REQUEST_SERIES - 1, &series) < 0)
		return false;
	for (size_t i = 0; i < id.len; i++) {
		if (!ascii_is_alnum(id.data[i]))
			return false;
	}
	if (!request_log_parse_entry(line, &time_ns))
		return false;
	*out = (struct spooled_request){ id, line, (enum request_series)series, time_ns };
	return true;
}

void request_log_begin_spooled(const char *log_id, enum request_series series, struct buf *out)
{
	buf_printf(out, "%s %d ", log_id, (int)series);
}

void request_log_begin_entry(int64_t wall_ns, struct buf *out)
{
	char time[TIME_TEXT_MAX];

	/* With three decimals in each entry, the times sort as texts and form a column. */
	time_format(wall_ns, time);
	buf_printf(out, ENTRY_START "%.*s.%03jdZ\"", (int)strcspn(time, ".Z"), time,
		   wall_ns % SECOND_NS / MS_NS);
}

void request_log_add_dropped(int64_t wall_ns, const char *route, uint64_t count, struct buf *out)
{
	request_log_begin_entry(wall_ns, out);
	buf_printf(out, ",\"route\":\"%s\",\"dropped\":%ju}\n", route, count);
}

void request_log_add_frame(int64_t time_ns, struct slice entry, struct buf *out)
{
	char time[TIME_TEXT_MAX];

	time_format(time_ns, time);
	logmux_add_head(out, LOGMUX_STDOUT, (uint32_t)(strlen(time) + entry.len + 2));
	buf_printf(out, "%s %.*s\n", time, SLICE_ARGS(entry));
}
