// reading.js LAB SWARMBOX SCREENSHOTS PART: the parts of test_browser.sh in which someone reads a log.
const assert = require("assert");
const {excuse, go, look, openTab, part, role, run, sb, see, until} = require("./driver.js");
const {checkLongLines} = require("./long_lines.js");
let page;

const logs = () => role("log", "Logs");
const follow = () => role("checkbox", "Follow");
const search = words => role("searchbox", "Search the log").fill(words);
const texts = () => logs().evaluate(log => [...log.children].map(line => line.lastChild.textContent));
const seeLine = text => logs().getByText(text, {exact: true}).waitFor();
const print = script => sb("service", "exec", part, "sh", "-c", `{ ${script}; } >/proc/1/fd/1`);

// Creates a service that runs the script and is named after the test's part, and opens its page.
async function start(script, ...options) {
	sb("service", "create", "-d", "--name", part, "--stop-signal", "KILL", ...options, "lab/box", "sh", "-c", script);
	await go("Services", part);
}

async function startQuietly() {
	await start("echo begun; exec sleep 9999");
	await seeLine("begun");
	await see("1 / 1");
}

// Returns the text and the place of each line that the reader sees.
const linesInView = () =>
	logs().evaluate(log => {
		const frame = log.getBoundingClientRect();
		return [...log.children]
			.map(line => [line.lastChild.textContent, Math.round(line.getBoundingClientRect().top - frame.top)])
			.filter(([, top]) => top >= 0 && top < frame.height - 40);
	});

async function scrollUp() {
	await logs().hover();
	await page.mouse.wheel(0, -600);
	await page.getByRole("checkbox", {name: "Follow", checked: false}).waitFor();
	let before;
	await until("the wheel has stopped", async () => before === (before = await logs().evaluate(log => log.scrollTop)));
}

// A headless browser never hides a tab, so fake it.
const setHidden = isHidden =>
	page.evaluate(value => {
		Object.defineProperty(document, "hidden", {value, configurable: true});
		document.dispatchEvent(new Event("visibilitychange"));
	}, isHidden);

async function whileHidden(work) {
	const ended = page.waitForEvent("requestfailed", request => /logs\?.*follow/.test(request.url()));
	await setHidden(true);
	await ended;
	await work();
	await setHidden(false);
}

const parts = {
	// The service prints about 200 lines a second. While the log view follows new lines, it
	// keeps 1,000.
	async busy() {
		await start("n=0; while sleep 0.1; do for i in $(seq 20); do echo request $((n += 1)).; done; done");
		const numbers = async () => (await texts()).map(text => +text.match(/\d+/)[0]);
		const passes = async count => {
			const from = (await numbers()).at(-1);
			await until(`${count} further lines`, async () => (await numbers()).at(-1) > from + count);
		};
		await see(/: 1,000 lines/);
		await scrollUp();
		const read = await linesInView();
		assert(read.length > 10);
		await passes(1500);
		assert.deepEqual(await linesInView(), read);
		await whileHidden(() => sb("service", "exec", part, "sleep", "2"));
		await passes(600);
		assert.deepEqual(await linesInView(), read);
		const all = await numbers();
		assert.deepEqual(all, all.map((_, i) => all[0] + i));
		await follow().check();
		await see(/: 1,000 lines/);

		await follow().uncheck();
		await logs().locator("span:last-child").last().selectText();
		const selected = await page.evaluate("`${getSelection()}`");
		await passes(1200);
		assert.equal(await page.evaluate("`${getSelection()}`"), selected);
		assert.match(selected, /^request \d+/);
		sb("service", "rm", part);
	},

	// A paused log has room for 10,000 new lines, and also keeps the newest 1,000.
	async flood() {
		await startQuietly();
		print("seq 200");
		await seeLine("200");
		await scrollUp();
		const read = await linesInView();
		print("seq 12500 | sed 's/^/first /'");
		await see("The page has no room for 2,500 newer lines");
		await see("It has skipped 1,500 lines.");
		assert.deepEqual(await linesInView(), read);
		assert.equal((await texts()).length, 10201);
		await follow().check();
		await seeLine("first 12500");
		assert.equal((await texts())[0], "first 11501");

		print("echo needle one");
		await seeLine("needle one");
		await search("needle");
		await see(/“needle”: 1 of/);
		print("seq 14000; echo needle two; seq 3000; echo needle three");
		await seeLine("needle three");
		await whileHidden(() => print("echo needle four"));
		await seeLine("needle four");
		assert.deepEqual(await texts(), ["one", "two", "three", "four"].map(word => `needle ${word}`));
		assert.equal(await page.getByText("skipped").count(), 0);
		await search("needle t");
		await see(/It has skipped [\d,]+ lines before this search/);
		await look("log-search");

		await search("");
		await follow().uncheck();
		await whileHidden(async () => {
			print("seq 10500"); // all of that fits into the pipe to the engine
			await until("the log has the last line", () => sb("service", "logs", "--raw", "--tail", "1", part) === "10500");
		});
		await see(/^Lines between .* were skipped while the page was hidden/);
		await logs().getByText("Lines of this task were skipped here.").scrollIntoViewIfNeeded();
		await page.screenshot({path: `${process.argv[4]}/log-gap.png`});
		sb("service", "rm", part);
	},

	async hits() {
		await startQuietly();
		print("echo 'Cart <b>(a+b)</b> in the cart'; echo empty cart; echo 'hits on h1: 20'");
		await seeLine("hits on h1: 20");
		const found = async (words, lines, marks) => {
			await search(words);
			assert.deepEqual(await texts(), lines);
			assert.deepEqual(await logs().locator("mark").allTextContents(), marks);
		};
		await found("cart", ["Cart <b>(a+b)</b> in the cart", "empty cart"], ["Cart", "cart", "cart"]);
		await look("log-hits");
		await page.setViewportSize({width: 375, height: 740});
		await look("phone-log-hits");
		await found("(a+b) <B>", ["Cart <b>(a+b)</b> in the cart"], ["<b>", "(a+b)"]);
		// The task's name and the year precede each line, but the search must not match
		// them.
		await found("hits", ["hits on h1: 20"], ["hits"]);
		await found("20", ["hits on h1: 20"], ["20"]);
		await found("@h", [], []);
		assert.equal(await logs().locator("b").count(), 0);
		await search("");
		assert.equal((await texts()).length, 4);
		assert(await follow().isChecked());
		sb("service", "rm", part);
	},

	// The log and the tasks come in two streams, so a new task's line may arrive before the
	// task.
	async names() {
		await page.addInitScript(`{
			const realFetch = fetch;
			window.fetch = async (path, options) => {
				const answer = await realFetch(path, options);
				if (!path.startsWith("swarm/view")) return answer;
				const transform = async (piece, stream) => {
					await window.viewHeld;
					stream.enqueue(piece);
				};
				return new Response(answer.body.pipeThrough(new TransformStream({transform})), answer);
			};
		}`);
		await role("link", "Services").waitFor(); // the login has ended
		await page.reload();
		await startQuietly();
		const namedLines = () => logs().getByText(/names\.1@h\d begun/).count();
		await page.evaluate("void (window.viewHeld = new Promise(release => (window.releaseView = release)))");
		sb("service", "update", "-d", "--force", part);
		await until("the new task's line shows", async () => (await texts()).length === 2);
		assert.equal(await namedLines(), 1);
		await page.evaluate("releaseView()");
		await until("both lines have the task's name", async () => (await namedLines()) === 2);
		sb("service", "rm", part);
	},

	// Both the log and the box of a failure show what a terminal would, and each repeated line.
	async codes() {
		checkLongLines();
		const lines = [
			["a \\033[01;31m\\033[Khit\\033[m\\033[K of grep", "a hit of grep"],
			["\\033[1mbold\\033(B\\033[m by tput", "bold by tput"],
			["\\033[38:2::1:2:3mcolour\\033[0m\\033[?25l\\033[2J\\033[1 q", "colour"],
			["\\033]0;title\\007\\033]8;;http://x.test\\033\\\\link\\033]8;;\\033\\\\", "link"],
			["\\033P1$r\\033\\\\\\033_x\\033\\\\\\0337\\033=\\033#8\\033cothers\\007\\000\\177", "others"],
			["\\302\\23331m8 bits\\302\\2330m", "8 bits"],
			["\\033]no end", "no end"],
			["\\302\\220no end, \\302\\220hidden\\302\\234twice", "no end, twice"],
			["abcdef\\033[3G\\033[1K\\rx", "x  def"],
			["10%%\\r50%%\\r100%%", "100%"],
			["loading 1\\rfeeding", "feeding 1"],
			["a long line\\r\\033[Kshort", "short"],
			["a long line\\033[2K\\033[1Gshort", "short"],
			["spin |\\b/\\b-\\033[6Ds", "spin -"],
			["from Windows\\r", "from Windows"],
			["ünï\\tcödé 🐝\\rU", "Unï\tcödé 🐝"],
			["  File x.py, in walk", "  File x.py, in walk"],
			["  File x.py, in walk", "  File x.py, in walk"],
			["", ""],
			["  File x.py, in walk", "  File x.py, in walk"],
			["RecursionError: too deep", "RecursionError: too deep"]
		];
		await start(`printf '${lines.map(([printed]) => `${printed}\\n`).join("")}'; exit 1`, "--restart-condition", "none");
		const wanted = lines.map(([, shown]) => shown);
		await seeLine(wanted.at(-1));
		assert.deepEqual(await texts(), wanted);
		await role("log", "Last lines").getByText(wanted.at(-1)).waitFor();
		assert.deepEqual(await role("log", "Last lines").locator("div").allTextContents(), wanted);
		await look("log-codes");
		sb("service", "rm", part);
	}
};

run(async () => {
	page = await openTab(sb("web"));
	await parts[part]();
	excuse(/status of 404/); // the service is gone
});
