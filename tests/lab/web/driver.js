// What the tests in Chromium share. Their arguments begin with LAB SWARMBOX SCREENSHOTS PART. They find
// elements by their roles and names, as a screen reader does, and axe checks each view against WCAG 2.1 AA.
const assert = require("assert"), {execFileSync} = require("child_process");
const {chromium} = require("playwright-core"), axe = require("axe-core");
const [labPath, swarmbox, screenshots, part] = process.argv.slice(2);

const lab = (...words) => execFileSync(labPath, words.map(String), {encoding: "utf8", stdio: "pipe"}).trim();
const sb = (...words) => lab("x", 2, swarmbox, ...words);
const sleep = ms => new Promise(wake => setTimeout(wake, ms));
const site = labPath && `https://${lab("ip", 2)}:2378`, errors = [];
let browser, page;

const role = (kind, name) => page.getByRole(kind, {name, exact: true}).first();
const see = text => page.getByText(text).locator("visible=true").first().waitFor();

// The other functions act on the last tab.
async function openTab(link, viewport = {width: 1360, height: 860}) {
	const context = await browser.newContext({ignoreHTTPSErrors: true, viewport});
	page = await context.newPage();
	page.setDefaultTimeout(60000);
	page.on("pageerror", error => errors.push(error.stack));
	page.on("console", message => message.type() === "error" && errors.push(message.text()));
	await page.goto(link);
	return page;
}

async function go(...links) {
	for (const name of links) await role("link", name).click();
}

async function look(name) {
	await sleep(300);
	await page.screenshot({path: `${screenshots}/${name}.png`, fullPage: true, caret: "initial"});
	const {violations} = await page.evaluate(`${axe.source}; axe.run({preload: false, runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa"]})`);
	for (const v of violations) errors.push(`${name}: ${v.help}: ${v.nodes[0].html}`);
	assert(await page.evaluate("document.documentElement.scrollWidth <= innerWidth"), `${name} is too wide`);
}

async function until(what, holds) {
	for (const end = Date.now() + 90000; !(await holds()); await sleep(300)) assert(Date.now() < end, `never true: ${what}`);
}

// Errors that the part has caused on purpose.
const excuse = pattern => errors.splice(0, Infinity, ...errors.filter(text => !pattern.test(text)));

async function run(test) {
	browser = await chromium.launch({executablePath: "/usr/bin/chromium", args: ["--disable-gpu", "--no-proxy-server"]});
	try {
		await test();
	} catch (error) {
		errors.push(error.stack);
		await page?.screenshot({path: `${screenshots}/failed-${part}.png`});
	}
	await browser.close();
	for (const text of errors) console.error(text);
	process.exit(errors.length ? 1 : 0);
}

module.exports = {excuse, go, lab, look, openTab, part, role, run, sb, see, site, sleep, swarmbox, until};
