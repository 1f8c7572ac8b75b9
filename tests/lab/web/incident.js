// incident.js LAB SWARMBOX SCREENSHOTS PART-WIDTH PROJECT: one part of test_incident.sh.
const assert = require("assert"), fs = require("fs");
const {excuse, go, lab, look, openTab, part, role, run, sb, see, sleep, swarmbox, until} = require("./driver.js");
const [name, width] = part.split("-"), project = process.argv[6];
const viewport = {width: +width, height: width < 600 ? 740 : 860};
let page;

const picture = what => look(`incident-${what}-${width}`);
const compose = (...words) => sb("compose", "-p", "store", ...words);
const dialog = () => page.getByRole("dialog");
const logs = () => role("log", "Logs");
const container = key => lab("d", 1, "ps", "-aql", "--filter", `name=store_${key}[.]`);
const stateOf = key => JSON.parse(lab("d", 1, "inspect", "-f", "{{json .State}}", container(key)));
const timeOf = (key, field) => Date.parse(stateOf(key)[field]);

function answer() {
	try {
		return lab("x", 0, "curl", "-s", "--noproxy", "*", "-m", 2, `http://${lab("ip", 1)}:8081/`);
	} catch {
		return "";
	}
}

// Presses a button, and returns the items that its confirmation lists.
async function ask(label) {
	await role("button", label).click();
	await dialog().getByRole("button", {name: label, disabled: false}).waitFor();
	return dialog().getByRole("listitem").allTextContents();
}

async function confirm(label, outcome) {
	await dialog().getByRole("button", {name: label}).click();
	await see(RegExp(`^${label} [\\w ]+${outcome}`));
}

async function isOnFirstScreen(locator) {
	const box = await locator.boundingBox();
	return box.y + box.height + (await page.evaluate("scrollY")) <= viewport.height;
}

const parts = {
	async release() {
		await see(/operator · only store · until \d{4}-\d\d-\d\d \d\d:\d\d$/);
		assert.equal(answer(), "the store is open");
		// On a slow machine, the release may crash only after `up` has succeeded.
		lab("x", 2, "sh", "-c", `SCHEMA=2 ${swarmbox} compose -p store -f ${project} up -d --message Totals; true`);
		await until("the store is closed", () => !answer());
		await see(/store_web.* keeps failing/);
		await see(/exited with status 3 on h1 \(\d+ restarts\)/);
		assert.equal(await page.getByText("payroll").count(), 0);
		await picture("overview");
		await page.getByRole("link", {name: /store_web.* keeps failing/}).click();
		const cause = role("region", "Cause");
		for (const text of ["FATAL: column orders.total does not exist", /Last change: .* env SCHEMA.*Totals/]) {
			await cause.getByText(text).waitFor();
			assert(await isOnFirstScreen(cause.getByText(text)), `${text} is not on the first screen`);
		}
		const box = await role("log", "Last lines").boundingBox(),
			error = await cause.getByText("FATAL").boundingBox();
		assert(error.y > box.y && error.y + error.height < box.y + box.height, "the error is out of sight");
		assert(!(await page.getByText("com.docker.compose.service=").isVisible()));
		await picture("cause");

		assert.deepEqual(await ask("Restart"), ["store-web-1"]);
		await confirm("Restart", "(: done| has failed)");
		excuse(/status of 409/);
		assert.equal(answer(), "");
		await picture("restarted");
		assert.deepEqual(await ask("Roll back"), ["store_web: env SCHEMA"]);
		await picture("rollback");
		assert.equal(answer(), "");
		await confirm("Roll back", ": done");
		await until("the store is open", () => answer() === "the store is open");
		await cause.waitFor({state: "hidden"});
		await role("button", "Roll back").waitFor({state: "detached"});

		await go("Audit");
		const rows = page.getByRole("row", {name: /bob/});
		await rows.filter({hasText: "stack rollback"}).first().waitFor();
		await rows.filter({hasText: "restart"}).first().waitFor();
		// The requests that fill the confirmation dialog must not be logged as changes.
		assert.equal(await rows.filter({hasText: "stack rollback"}).count(), sb("stack", "history", "store").match(/bob/g).length);
		assert.equal(await page.getByText("payroll").count(), 0);
		await picture("audit");
		await go("Stacks", "store");
		await page.getByRole("row", {name: /bob.*succeeded.*Rollback to/}).first().waitFor();
		await picture("project");

		await go("Nodes", "h1");
		await see("Joined");
		assert.equal(await page.locator("main button").count(), 0);
		for (const view of ["Networks", "Secrets", "Configs", "Events", "Volumes", "Routes", "Backups"]) {
			await go(view);
			await sleep(300);
			await page.getByText("Loading…").waitFor({state: "detached"});
			assert.equal(await page.getByText("payroll").count(), 0, view);
		}
	},

	async verbs() {
		for (const key of ["db", "web"]) compose("exec", "-T", key, "sh", "-c", `echo ${width} >/kept`);
		const hasFiles = () => ["db", "web"].every(key => compose("exec", "-T", key, "cat", "/kept") === width);
		await go("Stacks", "store");
		assert.deepEqual(await ask("Stop"), ["store-web-1", "store-db-1"]);
		await picture("stop");
		assert.equal(answer(), "the store is open");
		await confirm("Stop", ": done");
		assert.deepEqual([stateOf("web").Running, stateOf("db").Running, answer()], [false, false, ""]);
		assert(timeOf("web", "FinishedAt") < timeOf("db", "FinishedAt"));
		await role("button", "Stop").waitFor({state: "detached"});

		await go("store_web");
		await picture("stopped");
		assert.deepEqual(await ask("Start"), ["store-db-1", "store-web-1"]);
		await confirm("Start", ": done");
		assert(timeOf("db", "StartedAt") + 1000 <= timeOf("web", "StartedAt"), "web has not waited for db's health");
		await until("the store is open", () => answer() === "the store is open");
		assert(hasFiles());

		const before = timeOf("web", "StartedAt");
		await go("Stacks", "store");
		assert.deepEqual(await ask("Restart"), ["store-db-1", "store-web-1"]);
		await confirm("Restart", ": done");
		assert(before < timeOf("db", "StartedAt") && timeOf("db", "StartedAt") < timeOf("web", "StartedAt"));
		await until("the store is open", () => answer() === "the store is open");
		assert(hasFiles());
		await go("Events");
		await see("store_web.1 started again on h1");

		// A planned restart never looks like a crash.
		await go("Stacks", "store", "store_db");
		await page.evaluate(() => new MutationObserver(() => (window.alarm ??= document.querySelector("main .bad:not([hidden])")?.textContent))
			.observe(document, {childList: true, subtree: true, attributes: true}));
		await ask("Restart");
		await confirm("Restart", ": done");
		assert.equal(await page.evaluate("window.alarm"), undefined);
	},

	// The engine cannot start a container: first a project's, then a stack's.
	async refused() {
		const reason = /executable file not found/;
		const failsWithReason = (...words) => assert.throws(() => sb(...words), error => reason.test(error.stderr));
		const lastResult = name => sb("audit", "-f", `object=${name}`, "--format", "{{.Result}}").split("\n").findLast(text => !/^passed/.test(text));
		compose("exec", "-T", "web", "mv", "/bin/sh", "/bin/moved");
		await go("Stacks", "store");
		await go("store_web");
		await ask("Restart");
		await confirm("Restart", " has failed");
		await page.locator(".banner.bad > pre").getByText(reason).waitFor();
		excuse(/status of 409/);
		await role("button", "Dismiss").click();
		await until("the audit log has the reason", () => /^failed: .*executable file not found/.test(lastResult("store_web")));
		for (const verb of ["start", "restart"]) {
			failsWithReason("compose", "-p", "store", verb, "web");
			failsWithReason("service", verb, "store_web");
		}
		failsWithReason("compose", "-p", "store", "-f", project, "up", "-d");
		const id = container("web");
		assert.throws(() => lab("api", 2, "start", id), error => reason.test(error.stderr));
		compose("-f", project, "up", "--wait", "--force-recreate", "web");

		lab("x", 1, "sh", "-c", "mkdir -p /run/site && printf '#!/bin/sh\\nexec sleep 999\\n' >/run/site/run && chmod +x /run/site/run");
		sb("service", "create", "-q", "--name", "store_site", "--label", "com.docker.stack.namespace=store", "--constraint", "node.hostname==h1",
			"--stop-signal", "KILL", "--update-monitor", "1s", "--mount", "type=bind,source=/run/site,target=/site", "lab/box", "/site/run");
		await go("Services", "store_site");
		await ask("Restart");
		await confirm("Restart", ": done");
		assert.equal(lastResult("store_site"), "done: all tasks are replaced");
		lab("x", 1, "chmod", "-x", "/run/site/run");
		await ask("Restart");
		await confirm("Restart", " has failed");
		await page.locator(".banner.bad pre").getByText(/permission denied/).waitFor();
		sb("service", "rm", "store_site");
	},

	async texts() {
		const markup = "<img src=x onerror=alert(1)>", text = `${markup}\x1b[2J\u202e!`, shown = `${markup}\\u001b[2J\\u202e!`;
		lab("x", 2, "env", `SWARMBOX_USER=${text}`, swarmbox, "service", "create", "-d", "--name", `odd${width}`, "--label", "com.docker.stack.namespace=store",
			"--label", `note=${text}`, "--label", `swarmbox.needs=host\t\tkey: ${markup}`,
			"--restart-condition", "none", "lab/box", "sh", "-c", 'echo "log $0"; exit 1', text);
		await go(`odd${width}`);
		await see(`note=${shown}`);
		await see(/it stays on h\d because of "key: <img src=x onerror=alert\(1\)>"/);
		await see(/if it can run elsewhere, /);
		await see(/odd\d+ needs that host for "key: /);
		for (const log of [logs(), role("log", "Last lines")]) await log.getByText(`log ${markup}\\u202e!`).waitFor();
		assert.equal(await page.locator("main img").count(), 0);
		await picture("texts");
		await go("Audit");
		await page.getByRole("row", {name: `odd${width}`}).getByText(`claims to be “${markup}`).waitFor();
		assert.equal(await page.locator("main img").count(), 0);
		const all = await page.locator("main").textContent();
		assert(!all.includes("\x1b") && !all.includes("\u202e"));
		await picture("claimed");
		sb("service", "rm", `odd${width}`);
	},

	// The programs listen where no client arrives, which only a node's probes find.
	async warnings() {
		for (const stack of ["store", "payroll"])
			sb("service", "create", "-q", "--name", `${stack}_deaf`, "--label", `com.docker.stack.namespace=${stack}`,
				"--label", `swarmbox.http.host=${stack}.test`, "--label", "swarmbox.http.port=80", "--label", "swarmbox.alert-after=0s",
				"--mount", `src=${stack}_files,dst=/files`, "--stop-signal", "KILL", "lab/box", "httpd", "-f", "-p", "127.0.0.1:80");
		await go("store_deaf");
		await role("button", "Scale").click();
		await dialog().getByRole("spinbutton").fill("2");
		await dialog().getByText(/service store_deaf has several replicas/).waitFor();
		await confirm("Scale", " has (1 warning|failed)"); // the nodes may find the fault first
		await see(/service store_deaf has several replicas/);
		await role("region", "Cause").getByText(/store_deaf refuse connections to their port 80/).waitFor({timeout: 180000});
		await picture("warnings");
		await role("button", "Dismiss").click();
		await role("button", "Dismiss").waitFor({state: "detached"});

		await until("the other stack has the problem", () => /payroll_deaf refuse/.test(lab("x", 2, "sh", "-c", `${swarmbox} health; true`)));
		await go("Overview");
		await see(/2 problems$/); // the other is that the swarm has two managers
		assert.equal(await page.getByText("payroll").count(), 0);
		await page.getByRole("link", {name: /store_deaf refuse/}).click();
		await role("region", "Cause").waitFor();
		sb("service", "rm", "store_deaf", "payroll_deaf");
	},

	// The follower is the only manager by now, because `health` reports two managers as a
	// problem.
	async stopped() {
		await see("All is well");
		compose("stop", "-t", "0");
		await see("2 stopped services");
		compose("start");
		await see("All is well");
	},

	async logs() {
		const print = script => compose("exec", "-T", "db", "sh", "-c", `{ ${script}; } >/proc/1/fd/1`);
		print(`echo ERROR early${width}; seq 1200; echo ERROR late${width}; seq 300`);
		await go("store_db");
		await see(/^This is the log since \d{4}-\d\d-\d\d [\d:]{8}: 100 lines/);
		assert.match(await logs().locator("time").first().textContent(), /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/);
		await role("searchbox", width < 600 ? "Search the log" : "Filter").fill("ERROR");
		await logs().getByText(`ERROR late${width}`).waitFor();
		await see(/^Searched the log since .* for “ERROR”: 1 of 1,000 lines/);
		await picture("logs");
		await role("button", "Earlier lines").click();
		await logs().getByText(`ERROR early${width}`).waitFor();
		await see(/^Searched the whole log for “ERROR”/);
		print(`echo ERROR new${width}`);
		await logs().getByText(`ERROR new${width}`).waitFor();
		assert.deepEqual((await logs().getByText(RegExp(`ERROR .*${width}$`)).locator("xpath=self::span").allTextContents()),
			["early", "late", "new"].map(word => `ERROR ${word}${width}`));
	},

	// As after `docker exec`, the shell's process stays in the container. The manager cuts its output and its input.
	async revoke() {
		const hasFile = file => compose("exec", "-T", "db", "ls", "/").split("\n").includes(file + width);
		await go("store_db.1, running");
		await role("button", "Open a shell").click();
		await see("/ #");
		const input = page.waitForRequest(/swarm\/exec\//);
		await page.keyboard.type(`touch /before${width}\n`);
		await until("the shell runs the command", () => hasFile("before"));
		const cut = page.waitForEvent("requestfailed", request => request.url().endsWith("/exec"));
		sb("web", "revoke", "bob");
		assert.notEqual((await cut).failure().errorText, "net::ERR_ABORTED", "only the page has closed the shell");
		await role("heading", "Log in").waitFor();
		const send = async ([url, text]) =>
			(await fetch(url, {method: "POST", headers: {"X-Key": localStorage.secret}, body: JSON.stringify({Data: btoa(text)})})).status;
		assert.equal(await page.evaluate(send, [(await input).url(), `touch /after${width}\n`]), 401);
		assert(!hasFile("after"));
		excuse(/status of 401|net::ERR/);
	},

	async backups() {
		const snapshots = () => sb("offsite", "ls", "--format", "{{.ID}}").split("\n"), before = snapshots();
		await go("Backups");
		await page.getByRole("row", {name: /stack-store/}).first().waitFor();
		await see("Snapshots");
		assert.equal(await page.getByText(/payroll|the swarm's state/).count(), 0);
		assert.equal(await page.locator("main button").count(), 0);

		page = await openTab(sb("web"), viewport);
		await go("Backups");
		await ask("Back up");
		await confirm("Back up", " is running");
		await see("A backup is running");
		await see("Back up the whole swarm: done");
		await see("The last backup is complete");
		assert(snapshots().some(id => !before.includes(id)));
		for (const id of snapshots()) await see(id);

		const folder = sb("offsite", "status").match(/Destination: (\S+)/)[1];
		fs.renameSync(folder, `${folder}.away`);
		await ask("Back up");
		await confirm("Back up", " has failed");
		await see("The last backup has failed");
		await see(/lacks the folder .*: mount the destination/);
		await picture("backups");
	},

	async audit() {
		lab("x", 2, "sh", "-c", `for i in $(seq 60); do ${swarmbox} service scale -d store_db=1; done`);
		await go("Audit");
		await see(/^This is the last 50 entries/);
		await role("searchbox", "Filter").fill("rollback");
		await see(/^The filter has searched the last 50 entries, since/);
		await see("Nothing matches the filter.");
		await role("button", "Earlier entries").click();
		await page.getByRole("row", {name: /stack rollback.*bob/}).first().waitFor();
		await see(/^The filter has searched the whole log/);
	},
};

run(async () => {
	page = await openTab(sb("web", "--name", "bob", "--stack", "store", "--expires", "30d"), viewport);
	await see(/\d running tasks?/);
	await parts[name]();
});
