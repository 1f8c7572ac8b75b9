/* Encodes and sends the reports. Each also tells the node's condition. See session.h. */
#include "applets/worker/session/session.h"
#include "codec/base64.h"

static void add_exit_reason(const struct worker_session *session, struct session_report *report)
{
	if (session->leaving)
		report->node_message = LEAVING_TEXT;
	else if (step_context_exit_reason(session->step) == EXIT_REASON_SHUTDOWN)
		report->node_message = HOST_SHUTDOWN_TEXT;
	else if (step_context_exit_reason(session->step) == EXIT_REASON_STOPPED &&
		 !session->engine->why.text[0])
		report->node_message = "its daemon is stopped; its containers keep running";
	report->gave_up |= session->is_vacating;
}

static struct slice find_report_bytes(const struct session_report *report)
{
	if (report->output)
		return report->output->bytes;
	return report->log ? report->log->bytes : SLICE("");
}

/* Returns ERR_LIMIT if the report must be sent in several parts. */
static int send_report(const struct worker_session *session, struct session_report *report)
{
	int err = 0, fits;
	struct json_writer writer;
	struct buf b;

	if (session->engine->described || session->engine->why.text[0])
		report->node_message = session->engine->why.text;
	if (session->older.is_told && !session->engine->why.text[0])
		report->node_message = OLDER_SWARM_TEXT;
	if (session->step->config.is_clone)
		report->clone_name = session->step->config.hostname;
	report->gave_up = session->engine->gave_up;
	add_exit_reason(session, report);
	buf_init(&b, SESSION_REPORT_MAX);
	json_begin(&writer, &b);
	model_encode(&writer, &session_report_table, MODEL_STORE, report);
	const struct slice bytes = find_report_bytes(report);

	fits = !b.failed && session_report_fits(buf_slice(&b)) &&
	       (!bytes.len || b.len + bytes.len < SESSION_REPORT_MAX);
	if (!fits && report->statuses.count > 1)
		err = ERR_LIMIT;
	else if (!fits)
		effects_log(session->step->fx, LOG_ERROR,
			    "a report of more than %d bytes or %d values is dropped",
			    SESSION_REPORT_MAX, SESSION_VALUES_MAX);
	else
		effects_send_piece(session->step->fx, (struct address){ .id = session->id },
				   buf_slice(&b), bytes);
	buf_done(&b);
	return err;
}

void send_in_parts(const struct worker_session *session, struct session_report *report)
{
	struct session_status *items = report->statuses.items;
	uint32_t left = report->statuses.count, n = left;

	do {
		report->statuses = (struct list){ items, n };
		if (send_report(session, report) < 0) {
			n /= 2;
			continue;
		}
		report->description = NULL;
		items += n;
		left -= n;
		n = left < n ? left : n;
	} while (left);
}

void status_resync(struct worker_session *session)
{
	struct session_report report = { .resync = 1 };

	session->synced = 0;
	if (session->is_up)
		(void)send_report(session, &report); /* this report always fits into one message */
}

void status_log(const struct worker_session *session, const struct session_log *log)
{
	struct session_log copy = *log;
	struct session_report report = { .log = &copy };

	if (session->is_up)
		(void)send_report(session, &report); /* this report always fits into one message */
}

void status_log_text(const struct worker_session *session, uint64_t id, enum logmux_stream stream,
		     struct slice text)
{
	struct session_log log = { .id = id };
	struct buf data;

	buf_init(&data, SESSION_REPORT_MAX);
	base64_encode(text, &data);
	log.data = buf_str(&data);
	log.stream = stream == LOGMUX_STDERR ? "stderr" : "stdout";
	status_log(session, &log);
	buf_done(&data);
}

void status_output(const struct worker_session *session, struct session_output *output)
{
	if (session->is_up) /* this report always fits into one message */
		(void)send_report(session, &(struct session_report){ .output = output });
}

void status_usage(const struct worker_session *session, struct session_report *report)
{
	if (session->is_up)
		(void)send_report(session, report); /* this report always fits into one message */
}

void status_attach(const struct worker_session *session, const struct list *attach)
{
	struct session_report report = { .attach = *attach };

	(void)send_report(session, &report); /* this report always fits into one message */
}
