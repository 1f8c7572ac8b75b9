// Gives plainText the longest lines of a log, which froze the page when its time was quadratic.
// reading.js calls this check; `node long_lines.js` runs it without a lab.
const assert = require("assert");
const fs = require("fs");

const HALF = 1 << 19; // of LOG_LINE_MAX
const letters = "a".repeat(HALF);
const halfOf = piece => piece.repeat(HALF / piece.length);

function checkLongLines() {
	const source = fs.readFileSync(`${__dirname}/../../../applets/web/page/log_text.js`, "utf8");
	const plainText = Function(`${source}; return plainText;`)();
	const blanks = count => " ".repeat(count);
	const lines = {
		"strings of which only the last ends": [`${halfOf("\x90a")}\x90hidden\x9cz`, `${"a".repeat(HALF / 2)}z`],
		"strings without an end": [`${halfOf("\x90")}${halfOf("\x98\x9d\x9e\x9f")}z`, "z"],
		"one long string": [`a\x1b]52;${letters}\x07z`, "az"],
		"erasures up to the cursor": [`${letters}${halfOf("\x1b[1K")}z`, `${blanks(HALF)}z`],
		"erasures between writes at both ends": [`${letters}bc${halfOf("\rx\x1b[524288G\x1b[1K")}`, `${blanks(HALF)}bc`],
		"erasures of all": [`${letters}${halfOf("\x1b[2Kxy\b\b")}`, `${blanks(HALF)}xy`],
		"erasures from the cursor": [`${letters}${halfOf("\x1b[Kxy\b\b")}`, `${letters}xy`],
		"a progress bar": [`${halfOf("\r 50%")}\r100%`, "100%"]
	};
	for (const [name, [printed, shown]] of Object.entries(lines)) assert(plainText(printed) === shown, name);
}

module.exports = {checkLongLines};
if (require.main === module) checkLongLines();
