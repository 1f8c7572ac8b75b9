// states.js LAB SWARMBOX SCREENSHOTS PART: the parts of test_browser.sh that check that the page
// shows the true state. Each part removes what it has created.
const assert = require("assert");
const {excuse, go, lab, look, openTab, part, role, run, sb, see, swarmbox, until} = require("./driver.js");
const DESKTOP = {width: 1360, height: 860}, PHONE = {width: 375, height: 740};
let page;

const create = (name, ...words) => sb("service", "create", "--name", name, "--stop-signal", "KILL", ...words);
const row = name => page.getByRole("row").filter({has: page.getByText(name, {exact: true})}).first();
const cell = (name, heading) => row(name).locator(`td[data-heading="${heading}"]`);
const shows = (locator, text) => locator.filter({hasText: text}).waitFor();
const fact = name => page.locator("dl > div").filter({has: page.getByText(name, {exact: true})}).locator("dd");
const dialog = () => page.getByRole("dialog");

async function lookTwice(name) {
	await look(name);
	await page.setViewportSize(PHONE);
	await look(`phone-${name}`);
	await page.setViewportSize(DESKTOP);
}

const parts = {
	async load() {
		create("hungry", "-q", "--limit-cpu", "0.1", "--container-label", "swarmbox.restart=in-place", "lab/box", "sh", "-c", "while :; do :; done");
		for (const view of ["Overview", "Services"]) {
			await go(view);
			await shows(cell("hungry", "CPU"), /^([1-9]\.\d|[1-9]|1\d)%$/);
			await shows(cell("shop_api", "CPU"), /^0(\.\d)?%$/);
			await shows(cell("shop_web", "Memory"), /^[\d.]+ [KM]B$/);
		}
		await lookTwice("load");
		await go("hungry");
		await shows(cell("hungry.1", "CPU"), /%$/);
		sb("service", "stop", "hungry");
		await shows(cell("hungry.1", "State"), "stopped");
		assert.deepEqual([await cell("hungry.1", "CPU").textContent(), await cell("hungry.1", "Memory").textContent()], ["", ""]);
		assert.equal(await fact("Memory").count(), 0);

		await go("Overview");
		await role("link", "1 stopped service").waitFor();
		await lookTwice("stopped");
		await go("1 stopped service");
		await role("heading", "hungry").waitFor();
		await role("button", "Scale").click();
		await shows(dialog(), "It is stopped, and stays so");
		await role("spinbutton", "Replicas").fill("2");
		await dialog().getByRole("button", {name: "Scale"}).click();
		await shows(cell("hungry.2", "State"), "created");
		await role("button", "Start").click();
		await dialog().getByRole("button", {name: "Start"}).click();
		await see("Start hungry: done");
		await see("2 / 2");
		await role("button", "Scale").click();
		await shows(dialog(), /The service has 2 replicas. Enter the new number.Cancel/);
		sb("service", "rm", "hungry");
	},

	// The replacement task first waits to become healthy, and then crashes.
	async successor() {
		create("next", "-q", "--constraint", "node.hostname==h2", "--update-order", "start-first", "--restart-delay", "1h",
			"--health-cmd", 'test -z "$BAD"', "--health-interval", "1s", "--health-retries", "1000",
			"lab/box", "sh", "-c", 'until [ -e /end ]; do sleep 0.3; done; echo "FATAL: version $BAD"; exit 3');
		sb("service", "update", "-d", "--env-add", "BAD=2", "next");
		await role("link", "next.1 (new), starting").waitFor();
		await role("link", "next.1, running").waitFor();
		await look("successor-overview");
		let id;
		await until("the successor runs", () => (id = lab("d", 2, "ps", "-q", "-f", "name=next.1", "-f", "health=starting")));
		lab("d", 2, "exec", "-d", id, "touch", "/end");
		await go("next");
		await shows(role("region", "Cause"), "next.1 (new): task: non-zero exit (3) · The old next.1 still runs.");
		await role("log", "Last lines").getByText("FATAL: version 2").waitFor();
		assert.deepEqual(await page.locator(".lane > small").allTextContents(), ["next.1", "next.1 (new)"]);
		await lookTwice("successor");
		sb("service", "rm", "next");
	},

	async rollback() {
		for (const replicas of [2, 4])
			lab("x", 2, "sh", "-c", `echo '{services: {web: {image: lab/box, stop_signal: KILL, deploy: {replicas: ${replicas}, update_config: {monitor: 1s}}}}}' |
				${swarmbox} stack deploy --detach=false -c - blog`);
		await go("Stacks", "History of blog");
		await role("button", "Roll back").click();
		await dialog().getByText("blog_web: replicas 4 → 2").waitFor();
		await look("rollback-replicas");
		await dialog().getByRole("button", {name: "Roll back"}).click();
		await see("2 / 2");
		sb("stack", "rm", "blog");
	},

	async revoked() {
		page = await openTab(sb("web", "--name", "eve"));
		await go("shop_api");
		await role("button", "Scale").click();
		await dialog().waitFor();
		sb("web", "revoke", "eve");
		await see("You have no login");
		assert.equal(await dialog().count(), 0);
		excuse(/status of 401|net::ERR/);
	},

	async graph() {
		await go("Stacks");
		for (const width of [320, 375, 620, 759, 760]) {
			await page.setViewportSize({width, height: PHONE.height});
			await role(width < 760 ? "list" : "group", "What talks to what").waitFor();
			for (const text of ["shop_db · 1 / 1", "8080", "network shop_back", "secret shop_password"]) {
				const box = await page.locator("main").getByText(text).first().boundingBox();
				assert(box.x >= 0 && box.x + box.width <= width && box.height >= 11, `${text} cannot be read at ${width} px`);
			}
			if (width === PHONE.width) await look("phone-stacks");
		}
	},

	async jobs() {
		create("nightly", "-d", "--schedule", "@daily", "--restart-condition", "none", "lab/box", "sh", "-c", "exit 3");
		create("schema", "-q", "--restart-condition", "none", "lab/box", "true");
		await go("Services");
		await shows(cell("schema", "Replicas"), /^1 completed\s*last: completed (just now|.* ago)$/);
		await shows(cell("nightly", "Replicas"), /^not run yet.*next: in \d+ (h|min|s)$/);
		await go("nightly");
		await role("button", "Run").click();
		await dialog().getByRole("button", {name: "Run"}).click();
		await shows(fact("Last run"), /^failed with status 3 /);
		await shows(fact("Next run"), /^in \d+ (h|min|s)$/);
		await see("Run nightly has failed");
		await look("job");
		await go("Services");
		await shows(cell("nightly", "Replicas"), /^failed.*last: failed with status 3 .*next: in /);
		await lookTwice("jobs");
		sb("service", "rm", "nightly", "schema");
	},

	// The tasks run, but the route answers with 500.
	async errors() {
		create("faulty", "-q", "-l", "swarmbox.http.host=faulty.test", "-l", "swarmbox.http.port=80", "-l", "swarmbox.alert-after=5s", "lab/box", "sh", "-c",
			"mkdir -p /site/cgi-bin; printf '#!/bin/sh\\necho Status: 500 No; echo' >/site/cgi-bin/x; chmod +x /site/cgi-bin/x; exec httpd -f -h /site");
		await go("Services");
		await until("the list marks the service", async () => {
			lab("x", 2, "curl", "-s", "--noproxy", "*", "-H", "Host: faulty.test", "http://127.0.0.1/cgi-bin/x?[1-10]");
			return /^1 \/ 1\s*5xx errors$/.test(await cell("faulty", "Replicas").textContent());
		});
		await go("Routes");
		await until("the route has its figures", async () => {
			lab("x", 2, "curl", "-s", "--noproxy", "*", "-H", "Host: faulty.test", "http://127.0.0.1/cgi-bin/x?[1-10]");
			return /^\d[\d.]*%$/.test(await cell("faulty", "5xx errors").textContent());
		});
		assert(parseFloat(await cell("faulty", "5xx errors").textContent()) > 90);
		await shows(cell("faulty", "Requests"), /^[1-9][\d.]*\/(s|min)$/);
		await shows(cell("faulty", "Latency"), /ms.*p95 ≤/);
		await shows(cell("shop_web", "Requests"), "0/min");
		await look("traffic");
		await go("Overview");
		await look("route-errors");
		await page.getByRole("link", {name: /faulty\.test .* answers with errors/}).click();
		await shows(role("region", "Cause"), "answers with errors");
		sb("service", "rm", "faulty");
	},

	async https() {
		lab("x", 2, "sh", "-c", `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=safe.test \
			-addext subjectAltName=DNS:safe.test -keyout /run/key.pem -out /run/chain.pem &&
			cat /run/chain.pem /run/key.pem | ${swarmbox} secret create safe_cert -`);
		const end = new Date(lab("x", 2, "openssl", "x509", "-noout", "-enddate", "-in", "/run/chain.pem").split("=")[1]);
		create("safe", "-q", "-l", "swarmbox.http.host=safe.test", "-l", "swarmbox.http.port=80", "-l", "swarmbox.http.certificate=safe_cert",
			"lab/box", "httpd", "-f", "-p", "80");
		await go("Routes");
		await shows(cell("safe", "Certificate expires"), end.toISOString().slice(0, 10));
		assert.equal(await cell("safe", "Address").getByRole("link").getAttribute("href"), "https://safe.test");
		assert.equal(await page.getByRole("row", {name: /safe\.test/}).count(), 1);
		await lookTwice("https");
		sb("service", "rm", "safe");
		sb("secret", "rm", "safe_cert");
	},

	// A project has its data on h3. The page comes from h2.
	async drain() {
		lab("x", 2, "sh", "-c", `echo '{services: {db: {image: lab/box, restart: always, stop_signal: KILL, volumes: ["rows:/rows"]},
			tick: {image: lab/box, command: ["true"], deploy: {mode: replicated-job, labels: {swarmbox.schedule: "@yearly"}}}}, volumes: {rows: {}}}' >/run/wiki.yml`);
		sb("compose", "-p", "wiki", "-f", "/run/wiki.yml", "up", "--wait", "--home", "h3");
		const confirm = label => dialog().getByRole("button", {name: label}).click();
		await go("wiki_tick");
		for (const [label, text] of [["Stop", "The schedule of wiki_tick is suspended"], ["Start", "wiki_tick is resumed"]]) {
			await role("button", label).click();
			await shows(dialog(), text);
			await confirm(label);
			await see(`${label} wiki_tick: done`);
		}
		await shows(fact("Next run"), /^in /);

		await go("Nodes", "h3");
		await role("button", "Drain").click();
		await shows(dialog().getByRole("listitem"), /^stops wiki_db.*copy/);
		await look("drain");
		assert.equal(sb("node", "inspect", "-f", "{{.Spec.Availability}}", "h3"), "active");
		await confirm("Drain");
		await see("Drain h3 is incomplete");
		await shows(role("region", "Problems"), /project wiki is down.*swarmbox compose -p wiki move/);
		await lookTwice("drained");
		await role("button", "Dismiss").click();
		await role("button", "Activate").click();
		await confirm("Activate");
		await see("Activate h3: done");

		await shows(page.getByRole("row"), /^wiki_db.1running/);
		await role("button", "Drain").click();
		await dialog().getByRole("checkbox").check();
		await shows(dialog().getByRole("listitem"), /^moves to h[12] project wiki$/);
		await confirm("Drain");
		await see("Drain h3: done");
		assert.match(sb("service", "ps", "-f", "desired-state=running", "--format", "{{.Node}} {{.CurrentState}}", "wiki_db"), /^h[12] Running/);
		assert.match(sb("audit", "-f", "object=h3", "--format", "{{.Via}} {{.Result}}"), /login done: drain$/);
		sb("node", "update", "--availability", "active", "h3");
		sb("compose", "-p", "wiki", "down", "-v");
		excuse(/status of 409/);
	},

	// A volume gets a copy, moves, and fails over when its node is lost. The page comes from h2.
	async copies() {
		const hostsIn = async heading => cell("ledger_rows", heading).getByRole("link").allTextContents();
		create("ledger", "-q", "--constraint", "node.hostname!=h2", "--mount", "src=ledger_rows,dst=/data",
			"lab/box", "sh", "-c", "echo row >>/data/rows; echo has $(wc -l </data/rows) rows; exec sleep 9999");
		await go("Volumes");
		await shows(cell("ledger_rows", "State"), "in use");
		assert.equal(await cell("ledger_rows", "Copy").textContent(), "none");
		assert.equal(await cell("ledger_rows", "Backup").textContent(), "off");
		const [first] = await hostsIn("Host and size"), second = first === "h1" ? "h3" : "h1";
		sb("service", "update", "-q", "--label-add", "swarmbox.copy=5s", "--label-add", "swarmbox.copy.wait=20s", "ledger");
		await shows(cell("ledger_rows", "Copy"), RegExp(`^${second}(just now|.* ago)$`));
		await lookTwice("copy");

		sb("volume", "move", "ledger_rows", second);
		await shows(cell("ledger_rows", "Host and size"), RegExp(`^${second}[\\d.]+ k?B$`));
		await shows(cell("ledger_rows", "Copy"), RegExp(`^${first}(just now|.* ago)$`));
		assert.deepEqual(await hostsIn("Host and size"), [second]);
		await look("moved");
		await go("ledger");
		await role("log", "Logs").getByText("has 2 rows").waitFor();

		lab("cut", second[1]);
		await see(`Logs are missing from ${second}`);
		await shows(cell("ledger_rows", "Host and size"), RegExp(`^${second}.*down`));
		await shows(cell("ledger_rows", "State"), "waiting");
		await see("This is the log that the page could get");
		await look("lost-node");
		await shows(role("region", "Cause"), RegExp(`${second} was lost, so ledger continues on ${first}`));
		await role("log", "Logs").getByText(RegExp(`ledger.1@${first} has [23] rows`)).waitFor();
		await role("log", "Logs").getByText(`ledger.1@${second} has 2 rows`).waitFor();
		await shows(cell("ledger_rows", "Host and size"), RegExp(`^${first}`));
		await lookTwice("failover");

		lab("heal", second[1]);
		await go("Volumes");
		await shows(cell("ledger_rows", "Old data"), RegExp(`${second}[\\d.]+ k?B.*'swarmbox volume prune' (keeps|deletes) it`));
		await see(RegExp(`^volume ledger_rows: ${second} was lost`));
		await look("old-data");
		await go("Nodes");
		await role("article", `Node ${second}`).getByText("ready").waitFor();
		sb("volume", "forget", "ledger_rows", "--warnings");
		sb("service", "rm", "ledger");
		excuse(/status of 503|net::ERR/);
	}
};

run(async () => {
	page = await openTab(sb("web"));
	await parts[part]();
	excuse(/status of 404/); // the part's services are gone
});
