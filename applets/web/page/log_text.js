// The text of a log's line: what a terminal would show of it, its colour, and a search's hits in it.

/* global h */

// ECMA-48, 5.4 to 5.6, in 7 and in 8 bits. A string without its end stays visible as text.
// No pattern reads beyond the start of the next control, so the search takes linear time.
/* eslint-disable no-control-regex -- these patterns find control characters */
const CONTROL_SEQUENCE = /(?:\x1b\[|\x9b)([0-?]*)[ -/]*([@-~]|$)/,
	CONTROL_STRING = /(?:\x1b[\]PX^_]|[\x90\x98\x9d-\x9f])[^\x07\x1b\x90\x98\x9c-\x9f]*(?:\x07|\x1b\\|\x9c)/,
	OTHER_ESCAPE = /\x1b[ -/]*[0-~]/,
	CONTROL_CHARACTER = /[\0-\x08\n-\x1f\x7f-\x9f]/;
/* eslint-enable no-control-regex */
const LINE_CONTROLS = RegExp(
	[CONTROL_SEQUENCE, CONTROL_STRING, OTHER_ESCAPE, CONTROL_CHARACTER].map(p => p.source).join("|"),
	"g"
);

// The cursor stops here when it moves beyond the text, so a short sequence cannot fill the memory.
const CURSOR_COLUMNS = 256;

// row: {cells, column, erasures, writtenAt, erasedAt}. To blank the cells for each erasure would take
// quadratic time, so erasures are numbered, and textOfRow applies them. writtenAt[column] is the last
// erasure before that cell was written, and erasedAt[column] the last that ended at that column.
function writeToRow(row, text) {
	for (const letter of text) {
		row.writtenAt[row.column] = row.erasures;
		row.cells[row.column++] = letter;
	}
}

function moveInRow(row, column) {
	row.column = Math.max(0, Math.min(column, Math.max(row.cells.length, CURSOR_COLUMNS)));
}

// The modes of "erase in line": 0 from the cursor, 1 up to the cursor, 2 all.
function eraseInRow(row, mode) {
	if (mode === 0) row.cells.splice(row.column);
	else if (mode === 1) row.erasedAt[row.column] = ++row.erasures;
	else row.erasedAt[row.cells.length] = ++row.erasures;
}

function textOfRow({cells, writtenAt, erasedAt}) {
	const letters = Array.from(cells, letter => letter ?? " ");
	let lastErasure = 0;
	for (let column = erasedAt.length - 1; column >= 0; column--) {
		lastErasure = Math.max(lastErasure, erasedAt[column] ?? 0);
		if (writtenAt[column] < lastErasure) letters[column] = " ";
	}
	return letters.join("").trimEnd();
}

// Only what moves or erases within the line has an effect. No line can change another.
function controlRow(row, [control, parameters, letter]) {
	const number = parseInt(parameters) || 0;
	if (control === "\r") moveInRow(row, 0);
	else if (control === "\b") moveInRow(row, row.column - 1);
	else if (letter === "C") moveInRow(row, row.column + (number || 1));
	else if (letter === "D") moveInRow(row, row.column - (number || 1));
	else if (letter === "G") moveInRow(row, number - 1);
	else if (letter === "K") eraseInRow(row, number);
}

// eslint-disable-next-line no-unused-vars -- logs.js is in the same script
function plainText(raw) {
	const line = raw.trimEnd();
	if (!CONTROL_CHARACTER.test(line)) return line;
	const row = {cells: [], column: 0, erasures: 0, writtenAt: [], erasedAt: []};
	let at = 0;
	for (const found of line.matchAll(LINE_CONTROLS)) {
		writeToRow(row, line.slice(at, found.index));
		controlRow(row, found);
		at = found.index + found[0].length;
	}
	writeToRow(row, line.slice(at));
	return textOfRow(row);
}

// Many programs write all of their log to the standard error, so only a line's level colours it.
const ERROR_LEVEL =
		/\b(ERROR|FATAL|PANIC|CRIT(ICAL)?|EMERG)\b|(\[|level\W{1,3})(error|fatal|panic|crit|emerg)|^(error|fatal|panic):|^[\w.]*(Error|Exception)\b/,
	WARNING_LEVEL = /\bWARN(ING)?\b|(\[|level\W{1,3})warn|^warning:/;

// eslint-disable-next-line no-unused-vars -- as above
function lookOfLine(text) {
	if (ERROR_LEVEL.test(text)) return "span.c1";
	return WARNING_LEVEL.test(text) ? "span.c3" : "span";
}

// Returns {words, finds(text), marked(text)}. A hit has each of the words, in any case and order.
// eslint-disable-next-line no-unused-vars -- as above
function searchFor(words) {
	const sources = words
		.split(" ")
		.filter(Boolean)
		.sort((a, b) => b.length - a.length)
		.map(word => word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
	const each = sources.map(source => RegExp(source, "i"));
	const any = RegExp(`(${sources.join("|")})`, "i");
	return {
		words,
		finds: text => each.every(pattern => pattern.test(text)),
		marked: text => (words ? text.split(any).map((part, i) => (i % 2 ? h("mark", part) : part)) : text)
	};
}
