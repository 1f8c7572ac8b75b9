// Why a service fails: a failed task with its last lines, the last change, and the health's findings.

/* global h, ago, link, lookOfLine, plainText, polled, readLogLines, LOG_QUERY, serviceTone */
/* global authorOfRevision, count, hasProblem, predecessorOf, problemText, problemsOf, stackLink */
/* global now, stateOf, taskTone */

const BRIEF_WAIT_MS = 10000;

function isFailingTask(task) {
	if (taskTone(task) === "bad") return true;
	if (!task.active) return false;
	// During a planned change, a new task's "error" may only say that it waits for its turn. So
	// it counts as a failure only after a start, or after a while.
	if (task.error) return task.started > 0 || now() - task.created > BRIEF_WAIT_MS;
	// A container in a crash loop is failing, even though it runs for a moment between two
	// crashes.
	return task.restarts > 0 && task.exit > 0;
}

const isErrorLine = line => lookOfLine(line) === "span.c1";

const LAST_LINES = 40;

// Returns the last log lines, and the last error line even if a long stack trace has pushed it out.
async function readLastLines(answer) {
	const lines = [];
	await readLogLines(answer, line => lines.push(plainText(line.text)));
	while (lines.at(-1) === "") lines.pop();
	const first = Math.max(0, lines.length - LAST_LINES),
		error = lines.findLastIndex(isErrorLine);
	if (error < 0 || error >= first) return lines.slice(first);
	const between = first - error - 1;
	return [lines[error], ...(between ? [`… (${count(between, "line")})`] : []), ...lines.slice(first)];
}

// A trace may follow the error, so the box scrolls to the first one, or else to the end.
function scrolledLines(lines) {
	const error = lines.findIndex(isErrorLine),
		first = error < 0 ? lines.length - 1 : error;
	const mount = mark =>
		queueMicrotask(() => {
			const box = mark.closest("pre");
			box.scrollTop += mark.getBoundingClientRect().top - box.getBoundingClientRect().top - 2 * box.clientTop;
		});
	return lines.map((line, i) => h("", i === first && h("span", {key: line, mount}), h(lookOfLine(line), line)));
}

// Shows a failed task with its last log lines. problems: the service's health problems, whose texts
// may already quote the task's error.
function failureOfTask(task, problems) {
	const hasLog = stateOf(task) !== "orphaned" && (task.started > 0 || task.restarts >= 0 || task.state === "failed");
	const {poller, value: lines = [], error} = hasLog
		? polled(`tasks/${task.id}/logs?${LOG_QUERY}&tail=300`, {read: readLastLines})
		: {};
	const hasExited = hasLog && task.exit > 0 && (!task.error || task.error.startsWith("task: non-zero exit"));
	const isTold = !task.error || problems.some(p => p.text.includes(task.error));
	const end = hasExited ? ` exited with status ${task.exit}` : `: ${isTold ? stateOf(task) : task.error}`;
	const old = predecessorOf(task);
	return [
		poller,
		h("p", h("b", link(task), end), old && taskTone(old) === "ok" && [" · The old ", link(old), " still runs."]),
		error && !lines.length && h("p", `Its last lines cannot be read: ${error}`),
		lines.length > 0 &&
			h(
				"pre.screen",
				{role: "log", "aria-live": "off", "aria-label": "Last lines", tabindex: 0},
				scrolledLines(lines)
			)
	];
}

function lastChangeOf(service, revision) {
	const what = revision.Changes[service.name];
	return h(
		"p",
		"Last change: ",
		h("b", stackLink(revision.Stack, `revision ${revision.Revision}`)),
		revision.By && ` by ${authorOfRevision(revision)}`,
		", ",
		ago(Date.parse(revision.CreatedAt)),
		typeof what === "string" ? `: ${what}` : ", of other services",
		revision.Note && h("span.note", ` (“${revision.Note}”)`)
	);
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function noticeBanner(service) {
	const notices = problemsOf([service]).filter(p => p.tone === "notice");
	return h(
		"section.card.banner.stack.notice",
		{hidden: !notices.length, "aria-label": "Notices"},
		notices.map(p => h(".problem.mark.notice", problemText(p)))
	);
}

// The banner is only hidden, so that the log below it keeps its place and its stream.
// revision: the stack's newest, or undefined.
// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function causeBanner(service, tasks, revision) {
	const problems = problemsOf([service]).filter(p => p.tone !== "notice");
	const failed = tasks.filter(isFailingTask).sort((a, b) => b.active - a.active || b.since - a.since);
	const isLacking = ["bad", "busy"].includes(serviceTone(service));
	// If all tasks run, an old failure is shown only for a stopped rollout.
	const culprit =
		(isLacking || hasProblem(service, p => p.severity !== "notice" && ["update", "replicas"].includes(p.rule))) &&
		failed.find(t => t.active || t.created >= (service.started ?? 0));
	const isShown = problems.length > 0 || Boolean(culprit);
	// A lost host is not the fault of a release.
	const isHostLost = problems.some(p => p.project) || (culprit && stateOf(culprit) === "orphaned");
	return h(
		"section.card.banner.stack.bad",
		{hidden: !isShown, "aria-label": "Cause"},
		isShown && [
			h(".stack", {hidden: !culprit}, culprit && failureOfTask(culprit, problems)),
			revision && !isHostLost && lastChangeOf(service, revision),
			[...new Map(problems.map(p => [p.text, p])).values()].map(p => h(".problem.mark.bad", problemText(p)))
		]
	);
}
