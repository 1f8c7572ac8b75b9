// Shows the logs of several tasks in the order of their time stamps. A line appears as soon as it
// arrives, in its place: so a slow node delays no other.

// The steps of "Earlier lines": how many lines each task sends, and how many the page keeps in all.
const LOG_DEPTHS = [
	{tail: 100, max: 1000},
	{tail: 1000, max: 5000},
	{tail: 10000, max: 20000}
];

const plainText = line => line.replace(/\x1b\[[\d;]*m/g, "").trimEnd();

// Many programs write all of their log to the standard error, so only a line's level colours it.
const lookOfLine = text =>
	/\b(ERROR|FATAL|PANIC|CRIT(ICAL)?|EMERG)\b|(\[|level\W{1,3})(error|fatal|panic|crit|emerg)|^(error|fatal|panic):|^[\w.]*(Error|Exception)\b/.test(
		text
	)
		? "span.c1"
		: /\bWARN(ING)?\b|(\[|level\W{1,3})warn|^warning:/.test(text)
			? "span.c3"
			: "span";

// The leader sends whole lines in Docker's frames, which have eight bytes of head (docs/reference/api.md).
const LOG_QUERY = "stdout=1&stderr=1&timestamps=1&details=1&lines=1";

// Calls take({stamp, id, text}) for each line of an answer to LOG_QUERY. Fails if the log is incomplete.
function readLogLines(answer, take) {
	const ERROR_STREAM = 3,
		unfinished = new Map();
	let rest = [],
		id;
	function takeFrame(stream, bytes) {
		const stampEnd = bytes.indexOf(32),
			detailsEnd = bytes.indexOf(32, stampEnd + 1);
		const [stamp, details] = new TextDecoder().decode(bytes.subarray(0, detailsEnd)).split(" ");
		id = details.match(/task\.id=(\w+)$/)?.[1] ?? id;
		const line = unfinished.get(id + stream) ?? {text: "", decoder: new TextDecoder()};
		line.text += line.decoder.decode(bytes.subarray(detailsEnd + 1), {stream: true});
		unfinished.set(id + stream, line);
		if (bytes.at(-1) !== 10) return;
		take({stamp, id, text: line.text});
		line.text = "";
	}
	return readPieces(answer.body, piece => {
		const bytes = new Uint8Array(rest.length + piece.length),
			view = new DataView(bytes.buffer);
		let at = 0;
		bytes.set(rest);
		bytes.set(piece, rest.length);
		while (at + 8 <= bytes.length) {
			const end = at + 8 + view.getUint32(at + 4),
				payload = bytes.subarray(at + 8, end);
			if (end > bytes.length) break;
			if (bytes[at] === ERROR_STREAM) throw new Error(new TextDecoder().decode(payload).trim());
			takeFrame(bytes[at], payload);
			at = end;
		}
		rest = bytes.subarray(at);
	});
}

// log: {lines, known: their raw texts, depth, tasks: what each has sent for the last request,
// dropped: the time of the last line that had no room}.
function addLogLine(log, {raw, stamp, time, id, text}) {
	const {lines} = log,
		task = swarm.task.get(id),
		plain = plainText(text);
	// After a new request, the last lines come again.
	if (log.known.has(raw)) return;
	let at = 0;
	for (let end = lines.length; at < end;) {
		const i = (at + end) >> 1;
		if (lines[i].time > time || (lines[i].time === time && lines[i].stamp > stamp)) end = i;
		else at = i + 1;
	}
	log.known.add(raw);
	lines.splice(at, 0, {raw, time, stamp, element: document.createElement("div")});
	patch(lines[at].element, [
		h("time", dated(time)),
		h(
			`span.c${2 + ((task?.slot || parseInt(id[0], 36)) % 5)}`,
			` ${task ? `${nameOf(task)}@${nodeOf(task)?.name}` : id.slice(0, 12)} `
		),
		h(lookOfLine(plain), plain)
	]);
	if (lines.length <= LOG_DEPTHS[log.depth].max) return;
	const oldest = lines.shift();
	oldest.element.remove();
	log.known.delete(oldest.raw);
	log.dropped = Math.max(log.dropped, oldest.time);
}

async function requestLog(log, object, query, signal) {
	const tasks = (log.tasks = new Map());
	const path = `${object.type}s/${object.id}/logs?${LOG_QUERY}`;
	const answer = await request(`${path}&tail=${LOG_DEPTHS[log.depth].tail}${query}`, {signal});
	await readLogLines(answer, ({stamp, id, text}) => {
		const time = Date.parse(stamp),
			raw = `${stamp} ${id} ${text}`;
		if (!time) return;
		tasks.set(id, {first: tasks.get(id)?.first ?? time, count: (tasks.get(id)?.count ?? 0) + 1});
		addLogLine(log, {raw, stamp, time, id, text});
		log.redraw();
	});
}

// Returns the time from which no line is missing; 0 if no earlier line can exist.
function completeSince(log) {
	const cut = [...log.tasks.values()].filter(task => task.count >= LOG_DEPTHS[log.depth].tail);
	return Math.max(log.dropped, ...cut.map(task => task.first));
}

function logSummary(log, words) {
	const since = completeSince(log),
		lines = count(log.lines.length, "line");
	const scope = since ? `the log since ${dated(since)}` : "the whole log";
	const found = log.lines.filter(line => !line.element.hidden).length;
	if (log.isLoading) return "Reading earlier lines…";
	if (!log.lines.length) return "";
	return [
		words ? `Searched ${scope} for “${words}”: ${found} of ${lines}.` : `This is ${scope}: ${lines}.`,
		since > 0 && !LOG_DEPTHS[log.depth + 1] && " For earlier lines, run 'swarmbox service logs'."
	];
}

function showLogLines(screen, lines, words) {
	const isAtEnd = screen.scrollHeight - screen.scrollTop - screen.clientHeight < 30;
	for (let i = lines.length; i--;) {
		const line = lines[i];
		if (line.words !== words) line.element.hidden = !hasWords(words, line.element.textContent);
		line.words = words;
		if (!line.element.parentNode) screen.insertBefore(line.element, lines[i + 1]?.element ?? null);
	}
	if (isAtEnd) screen.scrollTop = screen.scrollHeight;
}

async function followLogs(object, element, signal) {
	const log = {lines: [], known: new Set(), depth: 0, tasks: new Map(), dropped: 0};
	let isDue;
	log.redraw = () => (isDue ||= setTimeout(element.draw, 50));
	patch(element, [
		h(".row"),
		h("pre.screen.logs", {role: "log", "aria-live": "off", "aria-label": "Logs", tabindex: 0})
	]);
	const [bar, screen] = element.children;
	async function readEarlier() {
		const before = {...log};
		Object.assign(log, {depth: log.depth + 1, dropped: 0, isLoading: true, hasAsked: true});
		log.redraw();
		await requestLog(log, object, "", signal).catch(error => {
			Object.assign(log, {depth: before.depth, tasks: before.tasks, dropped: before.dropped});
			if (!signal.aborted) toast(error.message);
		});
		log.isLoading = false;
		log.redraw();
	}
	function onclick() {
		screen.scrollTop = 1; // the browser then keeps the present first line in view
		readEarlier();
	}
	element.draw = () => {
		const words = `${filter} ${bar.firstChild?.value ?? ""}`.trim();
		const hasEarlier = () => !log.isLoading && completeSince(log) > 0 && LOG_DEPTHS[log.depth + 1];
		// A search takes the first step by itself.
		if (words && !log.hasAsked && hasEarlier()) readEarlier();
		showLogLines(screen, log.lines, words);
		patch(bar, [
			h("input", {
				type: "search",
				placeholder: "Search the log",
				"aria-label": "Search the log",
				oninput: element.draw
			}),
			h("small", logSummary(log, words)),
			hasEarlier() && h("button", {onclick}, "Earlier lines")
		]);
		isDue = false;
	};
	for (; !signal.aborted; await sleep(3000))
		await requestLog(log, object, "&follow=1", signal).catch(
			error => error.status && toast(error.message)
		);
}

// The stream begins again when a missing node is back.
function logs(object, tasks) {
	const missing = [...new Set(tasks.map(nodeOf))]
		.filter(node => node && node.state !== "ready")
		.map(nameOf)
		.join(", ");
	return section(
		"Logs",
		h(
			".stack",
			missing && h("p.card.banner.busy", `Logs are missing from ${missing}: no answer.`),
			tasks.length > 500
				? h("p.card.empty", "There are too many tasks for one log: open a task.")
				: h(".reader.stack", {
						key: object.id + missing + document.hidden,
						mount: (element, signal) =>
							document.hidden || followLogs(object, element, signal)
					})
		)
	);
}
