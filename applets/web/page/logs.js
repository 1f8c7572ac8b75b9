// Shows the logs of several tasks in the order of their time stamps. A line appears as soon as it
// arrives, in its place: so a slow node delays no other. log_buffer.js decides which lines stay.

// The leader sends whole lines in Docker's frames, which have eight bytes of head (docs/reference/api.md).
const LOG_QUERY = "stdout=1&stderr=1&timestamps=1&details=1&lines=1";
const LOG_LINE_MAX = 1 << 20; // characters; a longer line continues in the next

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
		if (bytes.at(-1) !== 10 && line.text.length < LOG_LINE_MAX) return;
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

// Calls take(line) for each line, as log_buffer.js wants it.
function readKeyedLines(answer, take) {
	const latest = new Map();
	return readLogLines(answer, ({stamp, id, text}) => {
		const time = Date.parse(stamp);
		if (!time) return;
		// Podman's stamps may be whole seconds, so equal lines are numbered.
		if (latest.get(id)?.stamp !== stamp) latest.set(id, {stamp, repeats: new Map()});
		const {repeats} = latest.get(id),
			number = (repeats.get(text) ?? 0) + 1;
		repeats.set(text, number);
		take({key: `${stamp} ${id} ${number} ${text}`, id, stamp, time, text: plainText(text)});
	});
}

// log: {path, buffer, redraw(), last: each task's newest line, cut: the time before which a request
// has left lines out, gap: {from, to} of what the stream has missed, isOpen, error}.

// Returns a function that counts the lines of one answer, and notes if a task has more than `tail`.
function watchForCut(log, tail) {
	const tasks = new Map();
	return line => {
		const task = tasks.get(line.id) ?? {first: line.time, count: 0};
		tasks.set(line.id, task);
		if (++task.count === tail) log.cut = Math.max(log.cut, task.first);
	};
}

// A further stream overlaps the one before. If a task's first line is a new one, lines are missing.
async function streamLog(log, signal) {
	for (const id of log.last.keys()) if (!swarm.task.has(id)) log.last.delete(id);
	const before = new Map(log.last),
		begun = new Set();
	const since = Math.min(...[...before.values()].map(line => line.time));
	const tail = Math.max(LOG_DEPTHS[0].tail, before.size && Math.floor(LOG_HELD_MAX / before.size));
	const query = `&follow=1&tail=${tail}${before.size ? `&since=${Math.floor(since / 1000)}` : ""}`;
	const countLine = watchForCut(log, tail);
	const answer = await request(log.path + query, {signal});
	Object.assign(log, {isOpen: true, error: ""});
	log.redraw();
	await readKeyedLines(answer, line => {
		const last = before.get(line.id);
		if (!last) countLine(line);
		if (last && !begun.has(line.id) && compareLines(line, last) > 0) {
			line.isAfterGap = true;
			log.gap = {from: Math.min(log.gap?.from ?? last.time, last.time), to: Math.max(log.gap?.to ?? 0, line.time)};
		}
		begun.add(line.id);
		if (last && (compareLines(line, last) < 0 || line.key === last.key)) return;
		log.last.set(line.id, line);
		log.buffer.add(line);
		log.redraw();
	});
}

// A hidden tab has no stream (swarm.js). log.stream.abort() begins a new one.
async function followLog(log, signal) {
	signal.addEventListener("abort", () => log.stream?.abort());
	for (; !signal.aborted; await sleep(log.error ? 3000 : 300)) {
		if (document.hidden) continue;
		log.stream = new AbortController();
		await streamLog(log, log.stream.signal).catch(error => {
			if (error.name === "AbortError") return;
			log.error = error instanceof TypeError ? "The manager does not answer" : error.message;
		});
		log.isOpen = false;
		log.redraw();
	}
}

// A tail counts from the log's end, which has moved on since the log is held.
async function readEarlierLines(log, signal) {
	const {buffer} = log,
		before = {depth: buffer.depth, dropped: buffer.dropped},
		{cut} = log;
	const tail = LOG_DEPTHS[buffer.depth + 1].tail + Math.min(buffer.newCount(), 5 * LOG_HELD_MAX);
	const until = Math.min(buffer.held?.time || Infinity, log.gap?.from ?? Infinity);
	const countLine = watchForCut(log, tail);
	Object.assign(buffer, {depth: buffer.depth + 1, dropped: 0});
	Object.assign(log, {cut: 0, isLoading: true, hasAsked: true});
	log.redraw();
	try {
		await readKeyedLines(await request(`${log.path}&tail=${tail}`, {signal}), line => {
			countLine(line);
			if (line.time <= until) buffer.add(line);
			log.redraw();
		});
		log.cut = Math.min(log.cut, Math.max(cut, before.dropped));
	} catch (error) {
		Object.assign(buffer, before);
		log.cut = cut;
		if (!signal.aborted) toast(error.message);
	}
	log.isLoading = false;
	log.redraw();
}

// Returns the time from which the page has the lines; 0 if no earlier line can exist.
const completeSince = log => Math.max(log.buffer.dropped, log.cut);
const hasEarlierLines = log =>
	!log.isLoading && completeSince(log) > 0 && log.buffer.depth + 1 < LOG_DEPTHS.length;

function logSummary(log, shown, lacksNodes) {
	const {lines, held, search} = log.buffer,
		since = completeSince(log);
	const scope = since ? `the log since ${dated(since)}` : lacksNodes ? "the log that the page could get" : "the whole log";
	const searched = lines.length + (held ? held.waiting.length + held.skipped - held.unsearched : 0);
	if (log.isLoading) return "Reading earlier lines…";
	if (!lines.length) return "";
	return [
		search.words
			? `Searched ${scope} for “${search.words}”: ${shown.length.toLocaleString("en")} of ${count(searched, "line")}.`
			: `This is ${scope}: ${count(shown.length, "line")}.`,
		since > 0 && !hasEarlierLines(log) && " For earlier lines, run 'swarmbox service logs'."
	];
}

function wordEmptyLog(log, lacksNodes) {
	if (log.buffer.lines.length) return "No line has these words.";
	if (!log.isOpen) return "Reading the log…";
	return lacksNodes ? "No lines from the nodes that answer." : "No lines yet.";
}

// Returns sentences about the lines that the page lacks.
function logOmissions({buffer: {held, search}, gap}) {
	const unshown = held ? held.apart.size + held.waiting.length + held.skipped : 0;
	const skipped = search.words ? held?.unsearched : held?.skipped;
	return [
		gap && `Lines between ${dated(gap.from)} and ${dated(gap.to)} were skipped while the page was hidden or had no connection.`,
		!search.words && unshown > 0 && `The page has no room for ${count(unshown, "newer line")}: “Follow” goes to the newest.`,
		skipped > 0 && `It has skipped ${count(skipped, "line")}${search.words ? " before this search" : ""}.`,
		search.words && held?.hasLostHits && "The page has no room for further hits: “Follow” goes to the newest."
	].filter(Boolean);
}

// A line may arrive before the page knows its task's node, and it keeps its name when the task is gone.
function nameSource(line) {
	if (line.isNamed) return;
	const task = swarm.task.get(line.id),
		node = task && nodeOf(task);
	if (line.source && !node) return;
	line.source = h(
		`span.c${2 + ((task?.slot || parseInt(line.id[0], 36)) % 5)}`,
		` ${node ? `${slotNameOf(task)}@${node.name}` : line.id.slice(0, 12)} `
	);
	line.isNamed = Boolean(node);
	line.drawnFor = undefined;
}

// search: the one whose hits the element is to mark.
function elementOfLine(line, search) {
	nameSource(line);
	if (line.drawnFor === search) return line.element;
	line.element ??= document.createElement("div");
	line.drawnFor = search;
	patch(line.element, [
		line.isAfterGap && h("b.gap", "Lines of this task were skipped here."),
		h("time", dated(line.time)),
		line.source,
		h(lookOfLine(line.text), search.marked(line.text))
	]);
	return line.element;
}

// Elements that stay are not touched, so a selection stays, too.
function placeLines(screen, elements) {
	const wanted = new Set(elements);
	for (const old of [...screen.children]) if (!wanted.has(old)) old.remove();
	let next = screen.firstChild;
	for (const element of elements)
		if (element === next) next = next.nextSibling;
		else screen.insertBefore(element, next);
}

function firstLineInView({children, scrollTop}) {
	let at = 0;
	for (let end = children.length - 1; at < end;) {
		const i = (at + end) >> 1;
		if (children[i].offsetTop >= scrollTop) end = i;
		else at = i + 1;
	}
	return children[at];
}

// Keeps the lines in view at their place, or else shows the end.
function showLogLines(screen, elements, keepsPlace) {
	const anchor = keepsPlace && firstLineInView(screen),
		top = anchor?.offsetTop;
	placeLines(screen, elements);
	if (!anchor?.parentNode) screen.scrollTop = screen.scrollHeight;
	else if (anchor.offsetTop !== top) screen.scrollTop += anchor.offsetTop - top;
	screen.drawnTop = screen.scrollTop;
}

// Returns why the log is to hold still: "reading", "search", "choice", or "" if it follows. Only
// "reading" ends by itself, when the reader is back at the end of all lines.
function reasonToHold({reason, buffer}, screen) {
	const isAtEnd = screen.scrollHeight - screen.scrollTop - screen.clientHeight < 4;
	const selection = getSelection();
	const isSelected = !selection.isCollapsed && screen.contains(selection.anchorNode);
	if (!reason) return isSelected || (!isAtEnd && screen.scrollTop < screen.drawnTop) ? "reading" : "";
	const isDone = isAtEnd && !isSelected && !buffer.held.waiting.length;
	return reason === "reading" && isDone ? "" : reason;
}

function holdLog(log, reason) {
	log.reason = reason;
	if (reason) log.buffer.hold();
	else log.buffer.follow();
}

function logBar(log, draw, signal) {
	function onchange({target}) {
		getSelection().removeAllRanges();
		holdLog(log, target.checked ? "" : "choice");
		draw({jumps: target.checked});
	}
	function onclick() {
		holdLog(log, log.reason || "choice");
		log.showsBeginning = true;
		readEarlierLines(log, signal);
	}
	return [
		h("input", {type: "search", placeholder: "Search the log", "aria-label": "Search the log", oninput: () => draw()}),
		h("label", h("input", {type: "checkbox", onchange}), " Follow"),
		hasEarlierLines(log) && h("button", {onclick}, "Earlier lines")
	];
}

// jumps: the reader wants the end, wherever the screen is.
function drawLog(log, element, signal, jumps) {
	const [bar, problem, screen, status] = element.children,
		{buffer} = log;
	const words = `${filter} ${bar.firstChild?.value ?? ""}`.trim();
	const isNewSearch = words !== buffer.search.words;
	if (isNewSearch) {
		buffer.setSearch(words);
		if (log.reason !== "choice") holdLog(log, words ? "search" : "");
	} else if (!jumps) {
		holdLog(log, reasonToHold(log, screen));
	}
	// A search takes the first step by itself.
	if (words && !log.hasAsked && hasEarlierLines(log)) readEarlierLines(log, signal);
	buffer.settle();
	if (log.gap?.to <= buffer.dropped) log.gap = undefined;
	const shown = buffer.shown(),
		error = trouble || log.error;
	if (log.showsBeginning) screen.scrollTop = 0;
	log.showsBeginning = false;
	showLogLines(screen, shown.map(line => elementOfLine(line, buffer.search)), Boolean(log.reason) && !isNewSearch);
	screen.hidden = Boolean(error) && !buffer.lines.length;
	screen.dataset.empty = wordEmptyLog(log, Boolean(element.dataset.missing));
	problem.hidden = !error;
	patch(problem, [error && `The log cannot be read now, and the page keeps trying. ${error}`]);
	patch(bar, logBar(log, element.draw, signal));
	bar.querySelector("[type=checkbox]").checked = !log.reason;
	patch(status, [h("small", logSummary(log, shown, Boolean(element.dataset.missing || error))), logOmissions(log).map(text => h("small.mark.busy", text))]);
}

// The status changes its length, so it stands below the lines.
function mountLog(object, element, signal) {
	const path = `${object.type}s/${object.id}/logs?${LOG_QUERY}`;
	const log = {path, buffer: new LogBuffer(), last: new Map(), cut: 0, reason: ""};
	let timer, circumstances;
	log.redraw = () => (timer ??= setTimeout(element.draw, 100));
	patch(element, [
		h(".row"),
		h("p.card.banner.bad", {hidden: ""}),
		h("pre.screen.logs", {role: "log", "aria-live": "off", "aria-label": "Logs", tabindex: 0, onscroll: log.redraw}),
		h(".status")
	]);
	element.draw = ({jumps} = {}) => {
		const present = `${document.hidden} ${trouble} ${element.dataset.missing}`;
		clearTimeout(timer);
		timer = undefined;
		if (circumstances && present !== circumstances) log.stream?.abort();
		circumstances = present;
		if (!signal.aborted) drawLog(log, element, signal, jumps);
	};
	followLog(log, signal);
}

// The stream begins again when a missing node is back. The banner is only hidden, so the lines stay.
function logs(object, tasks) {
	const missing = [...new Set(tasks.map(nodeOf))]
		.filter(node => node && node.state !== "ready")
		.map(nameOf)
		.join(", ");
	return section(
		"Logs",
		h(
			".stack",
			h("p.card.banner.busy", {hidden: !missing}, missing && `Logs are missing from ${missing}: no answer.`),
			tasks.length > 500
				? h("p.card.empty", "There are too many tasks for one log: open a task.")
				: h(".reader.stack", {
						key: object.id,
						"data-missing": missing,
						mount: (element, signal) => mountLog(object, element, signal)
					})
		)
	);
}
