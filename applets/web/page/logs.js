// Shows the logs of several tasks in the order of their time stamps. A line appears as soon as it
// arrives, in its place: so a slow node delays no other.

const LOG_LINES = 1000;

// Many programs write all of their log to the standard error, so only a line's level colours it.
const lookOfLine = text =>
	/\b(ERROR|FATAL|PANIC|CRIT(ICAL)?|EMERG)\b|(\[|level\W{1,3})(error|fatal|panic|crit|emerg)|^(error|fatal|panic):/.test(
		text
	)
		? "span.c1"
		: /\bWARN(ING)?\b|(\[|level\W{1,3})warn|^warning:/.test(text)
			? "span.c3"
			: "span";

// Docker's frames have eight bytes of head; a task with a terminal sends none.
function readLogLines(answer, take) {
	const isRaw = answer.headers.get("Content-Type").includes("raw"),
		decoder = new TextDecoder();
	let rest = [];
	return readPieces(answer.body, piece => {
		const bytes = new Uint8Array(rest.length + piece.length),
			view = new DataView(bytes.buffer);
		let at = 0;
		bytes.set(rest);
		bytes.set(piece, rest.length);
		while (at + 8 <= bytes.length) {
			const end = isRaw
				? bytes.indexOf(10, at) + 1 || bytes.length
				: at + 8 + view.getUint32(at + 4);
			if (end > bytes.length) break;
			take(decoder.decode(bytes.subarray(isRaw ? at : at + 8, end)));
			at = end;
		}
		rest = bytes.subarray(at);
	});
}

async function followLogs(object, element, signal) {
	const lines = [];
	let isDue;
	element.draw = () => {
		const isAtEnd = element.scrollHeight - element.scrollTop - element.clientHeight < 30;
		for (const line of lines) line.element.hidden = !matches(line.element.textContent);
		for (let i = lines.length; i--;)
			if (!lines[i].element.parentNode)
				element.insertBefore(lines[i].element, lines[i + 1]?.element ?? null);
		if (isAtEnd) element.scrollTop = element.scrollHeight;
		isDue = false;
	};
	const take = raw => {
		const [, stamp, id, text] = raw.match(/^(\S+) \S*task\.id=(\w+)\S* (.*)/s) ?? [];
		const task = swarm.task.get(id),
			time = Date.parse(stamp);
		let at = lines.length;
		if (!time) return;
		const plain = text.replace(/\x1b\[[\d;]*m/g, "").trimEnd();
		// After a new connection, the last lines come again.
		for (let i = at; i-- && lines[i].time >= time;) {
			if (lines[i].raw === raw) return;
			if (lines[i].time > time || lines[i].stamp > stamp) at = i;
		}
		lines.splice(at, 0, {raw, time, stamp, element: document.createElement("div")});
		patch(lines[at].element, [
			h("time", clock(time)),
			h(
				`span.c${2 + ((task?.slot || parseInt(id[0], 36)) % 5)}`,
				` ${task ? `${nameOf(task)}@${nodeOf(task)?.name}` : id.slice(0, 12)} `
			),
			h(lookOfLine(plain), plain)
		]);
		if (lines.length > LOG_LINES) lines.shift().element.remove();
		isDue ||= setTimeout(element.draw, 50);
	};
	for (; !signal.aborted; await sleep(3000)) {
		await request(
			`${object.type}s/${object.id}/logs?stdout=1&stderr=1&timestamps=1&details=1&follow=1&tail=100`,
			{signal}
		)
			.then(answer => readLogLines(answer, take))
			.catch(error => error.status && toast(error.message));
	}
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
				: h("pre.screen.logs", {
						key: object.id + missing + document.hidden,
						role: "log",
						"aria-live": "off",
						"aria-label": "Logs",
						tabindex: 0,
						mount: (element, signal) =>
							document.hidden || followLogs(object, element, signal)
					})
		)
	);
}
