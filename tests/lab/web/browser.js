// browser.js LAB SWARMBOX SCREENSHOTS PART HOOK: one part of test_browser.sh.
const assert = require("assert"), http = require("http"), fs = require("fs");
const {excuse, go, lab, look, openTab, part, role, run, sb, see, site, sleep, swarmbox} = require("./driver.js");
const hook = process.argv[6];
let page;

const open = async link => (page = await openTab(link));
const daemon = host => lab("x", host, "pgrep", "-of", "swarmbox (init|join|manager)");

// The hook hears only of a change that lasts, so each state lasts until the hook has heard of it.
async function heard(text) {
	for (let i = 0; !fs.existsSync(hook) || !fs.readFileSync(hook, "utf8").includes(text); i++) {
		assert(i < 900, `the hook has not heard "${text}"`);
		await sleep(100);
	}
}

async function act(label, replicas) {
	await role("button", label).click();
	if (replicas) {
		await role("spinbutton", "Replicas").fill(replicas);
		await look("dialog");
	}
	await page.getByRole("dialog").getByRole("button", {name: label}).click();
	await see(RegExp(`^${label} .*: done$`));
}

const parts = {
	async views() {
		await page.getByRole("article", {name: "Node h3"}).getByRole("img", {name: /^Memory was/}).waitFor();
		assert.equal(await role("link", "8080 ↗").getAttribute("href"), `http://${lab("ip", 2)}:8080/`);
		for (const [name, text, ...links] of [
			["nodes", "3 nodes", "Nodes"], ["node", "Load in the last", "h1"], ["stacks", "network shop_back", "Stacks"],
			["networks", "10.208.0.0/24", "Networks"], ["network", "shop_db", "shop_back"], ["secrets", "shop_password", "Secrets"],
			["config", "listen 80;", "Configs", "shop_site"], ["events", "joined the swarm", "Events"],
			["routes", "shop.example.org", "Routes"], ["volumes", /^[\d.]+ kB$/, "Volumes"], ["database", "shop_data", "shop_db"],
			["service", "shop_web.4@h", "Services", "shop_web"]]) {
			await go(...links);
			await see(text);
			await look(name);
		}
		const times = await role("log", "Logs").locator("time").allTextContents();
		assert.deepEqual(times, [...times].sort());
		await role("log", "Logs").locator("time").nth(times.length + 2).waitFor();
		await go("Overview");
		await look("overview");
		await page.emulateMedia({colorScheme: "dark"});
		await look("overview-dark");
		await page.setViewportSize({width: 375, height: 740});
		await look("phone-overview");
		await page.emulateMedia({colorScheme: "light"});
		await go("shop_web");
		await look("phone-service");
		await go("Volumes");
		await see("shop_data");
		await look("phone-volumes");
		await go("shop_db");
		await page.getByRole("definition").getByText(/^[\d.]+%$/).waitFor();
		assert.equal(await page.getByText("LOG: ready").getAttribute("class"), null);
		assert.equal(await page.getByText("ERROR: no such table").getAttribute("class"), "c1");
	},

	async backups() {
		await go("Volumes");
		await page.getByRole("row", {name: /^shop_data/}).getByText(/ ago$|just now/).waitFor();
		await go("Backups");
		await see("Backups off site");
		for (const name of [/^volume shop_data/, /^the swarm's state/])
			await page.getByRole("row", {name}).getByText(/ ago$|just now/).waitFor();
		const saved = page.getByRole("row", {name: /^volume shop_data/});
		await saved.getByText("never").waitFor();
		sb("offsite", "verify", "shop");
		await saved.getByText("never").waitFor({state: "detached"});
		for (const id of sb("offsite", "ls", "--format", "{{.ID}}").split("\n")) await see(id);

		// This program starts only on an empty volume, and its capability excuses that.
		sb("service", "create", "-q", "--name", "once", "--cap-add", "SYS_NICE", "--mount", "src=once,dst=/data",
			"--stop-signal", "KILL", "--label", "swarmbox.backup.exclude=image",
			"lab/box", "sh", "-c", "mkdir '/data/<b>' && sleep 1000");
		sb("offsite", "run");
		assert.throws(() => sb("offsite", "verify", "once"), {status: 2});
		await page.getByRole("row", {name: /^volume once/}).getByText("no (not tried)").waitFor();
		await see(/once was not tried.*SYS_NICE/);
		await see(/<b>.*File exists/);
		await look("backups");
		sb("service", "rm", "once");
		sb("offsite", "disable");
	},

	async keyboard() {
		await page.keyboard.press("3");
		await role("heading", "All is well").waitFor({state: "detached"});
		await page.keyboard.type("/db");
		await role("link", "shop_web").waitFor({state: "detached"});
		for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
		await role("heading", "shop_db").waitFor();
		for (const key of ["Tab", "Enter", "2"]) await page.keyboard.press(key);
		await see("This starts 1 task.");
		await page.keyboard.press("Enter");
		await see("2 / 2");

		// A busy browser delivers keys before it draws, and before it reports the new address.
		const links = await page.evaluate(async () => {
			const reported = new Promise(wake => addEventListener("hashchange", wake));
			for (const key of "3/") document.body.dispatchEvent(new KeyboardEvent("keydown", {key, bubbles: true}));
			document.execCommand("insertText", false, "db");
			const names = [...document.querySelectorAll("main a[href^='#/services/']")].map(a => a.textContent);
			await reported;
			return names;
		});
		assert.equal(await page.evaluate("document.activeElement.value"), "db");
		assert.deepEqual(links, ["shop_db"]);
		await page.goBack();
		await role("heading", "shop_db").waitFor();
	},

	async acts() {
		await go("shop_web");
		await act("Scale", "3");
		await see("3 / 3");
		await act("Restart");
		await see("update completed");
		await look("roll-out");
		await go("Events");
		for (const text of ["scaled from 4 to 3", "began an update"]) await see(text);
		await look("changes");
		await go("Audit");
		await page.getByRole("row", {name: /service restart.*login.*shop_web.*done: all tasks are replaced/}).waitFor();
		sb("service", "update", "-q", "--env-add", "MODE=new", "--update-monitor", "1s", "agent");
		await go("Services", "agent");
		await act("Roll back");
		await see("rollback completed");
		sb("service", "update", "-d", "--env-add", "MODE=hidden", "shop_api");
		await go("Stacks", "History of shop");
		await see("shop_api: env MODE");
		assert.equal(await page.getByText("hidden").count(), 0);
		await act("Roll back");
		await page.getByRole("row", {name: /succeeded.*Rollback to/}).waitFor();
		await look("history");
		assert(!sb("service", "inspect", "-f", "{{json .Spec}}", "shop_api").includes("MODE=hidden"));
		await go("Services", "migrate");
		await see("1 completed");
		assert.equal(await page.locator("main .badge.bad").count(), 0);
		await go("Services", "backup");
		await act("Run");
		await see("1 completed");
		await go("Nodes", "h3");
		await role("button", "Drain").click();
		await page.getByRole("dialog").getByRole("listitem").filter({hasText: /^goes on elsewhere .*shop_/}).waitFor();
		await role("button", "Cancel").click();
		await role("button", "Drain").click();
		await page.getByRole("dialog").getByRole("button", {name: "Drain"}).click();
		await see(/^Drain h3(: done| is incomplete)$/); // shop_db may have its data there
		await go("Nodes");
		await role("article", "Node h3").getByText("No tasks").waitFor();
		await go("h3");
		await act("Activate");
	},

	async shell() {
		await go("shop_api.1, running");
		await role("button", "Open a shell").click();
		await see("/ #");
		await page.keyboard.type("vi /tmp/note\n");
		await see(/note \d\/\d/);
		await page.keyboard.type("iecho $((6 * 7))th");
		await page.keyboard.press("Escape");
		await see(/- \/tmp\/note \[Modified/);
		await page.keyboard.type(":wq\n");
		await see("/ #");
		await page.keyboard.type("clear; ls -l /; sh /tmp/note\n");
		await see("42th");
		await look("shell");
		await page.keyboard.type("exit 3\n");
		await see("[exit status 3]");
	},

	async attacks() {
		const script = "<img src=x onerror=alert(1)><script>alert(2)</script>";
		assert.throws(() => sb("service", "create", "-d", "--name", script, "lab/box"));
		sb("service", "create", "-q", "--name", "evil", "--label", `${script}=1`, "lab/box", "sh", "-c", `echo 'log ${script}'; sleep 999`);
		sb("service", "create", "-d", "--name", "broken", "--restart-condition", "none", "lab/box", script);
		await role("link", "broken").waitFor(); // its row moves the others
		await go("evil");
		await see(`${script}=1`);
		await see(`log ${script}`);
		await go("Services", "broken", "broken.1");
		await see(/onerror.*no such file/);
		await look("task-error");
		assert.equal(await page.locator("main img, main script").count(), 0);

		const other = http.createServer((_, answer) => answer.end(`<!doctype html><iframe src="${site}"></iframe>`)).listen(8098, "127.0.0.1");
		const statuses = [];
		await page.goto("http://127.0.0.1:8098/");
		assert(!page.frames()[1].url().startsWith(site), "the page is framed");
		page.on("response", answer => statuses.push(answer.status()));
		await page.setContent(`<form method=post action="${site}/swarm/act/evil?do=scale&replicas=0"><button>Win</button></form>`);
		await role("button", "Win").click();
		await see("another site");
		assert.equal(statuses[0], 403);
		other.close();
		sb("service", "rm", "evil", "broken");

		const link = sb("web", "--read-only");
		await open(link);
		await go("shop_web");
		await see("Roll-out");
		assert.equal(await page.locator("main button", {hasNotText: "Earlier lines"}).count(), 0);
		await role("button", "Log out").click();
		await role("heading", "Log in").waitFor();
		await open(link);
		await see("already used");
		await role("heading", "Log in").waitFor();
		await look("login");
		excuse(/status of 40[13]|frame-ancestors|favicon|net::ERR/);
	},

	async failures() {
		// It has two replicas by now, and health would name the data that one of them leaves on h1.
		sb("service", "update", "-q", "--container-label-add", "swarmbox.volume.keep=false", "shop_db");
		await role("article", "Node h1").getByText("leader").waitFor();
		lab("cut", 1);
		await see("node h1 is down");
		await look("node-down");
		await go("h1");
		await role("region", "Problems").getByText("node h1 is down").waitFor();
		await see("Down since");
		await look("lost-node-view");
		await go("Overview");
		await go("agent");
		await see("Logs are missing from h1");
		await go("Overview");
		await heard("node h1 is down");
		lab("cut", 3);
		await see("the swarm accepts no changes");
		await page.getByRole("alert").getByText("The swarm has no leader.").waitFor();
		await look("no-quorum");
		await go("shop_api");
		await see(/^The log cannot be read now.*leader/);
		assert(!(await page.locator(".logs").isVisible()));
		await look("no-quorum-log");
		await go("Overview");
		await heard("critical: only 1 of 3");
		lab("heal", 1);
		lab("heal", 3);
		await see("All is well");
		await heard("resolved: node h1");
		lab("x", 2, "kill", "-9", daemon(2));
		await see("The manager does not answer");
		await go("shop_api");
		await see(/^The log cannot be read now.*The manager does not answer/);
		sb("manager", "--foreground=false");
		await role("log", "Logs").waitFor();
		await go("Overview");
		sb("service", "scale", "-d", "shop_db=0");
		await see("0 / 0");
		excuse(/status of 503|net::ERR/);
	},

	// The tasks wait for a node, because the lab cannot run so many containers.
	async large() {
		await page.goto("about:blank");
		lab("x", 2, "sh", "-c", `for i in $(seq 100); do ${swarmbox} service create -d --no-resolve-image --name s$i --replicas 100 --constraint node.hostname==h9 lab/box; done`);
		await sleep(3000);
		const times = [];
		await page.addInitScript(`new MutationObserver(() => document.querySelector(".nodes .task") && !document.querySelector("[aria-busy]") &&
			(window.opened ??= performance.now())).observe(document, {childList: true, subtree: true, attributes: true})`);
		for (let i = 0; i < 7; i++) {
			await page.goto(site);
			await sleep(1000);
			await page.locator("main:not([aria-busy])").waitFor();
			times.push(Math.round(await page.evaluate("opened")));
		}
		console.log(`10,000 tasks open in ${times.sort((a, b) => a - b).join(", ")} ms (goal: 300; not asserted)`);
		await look("large");
		await go("s1");
		await see("Show more of 100");
	},

	async crowd() {
		const cost = () => [1, 2, 3].map(host => lab("x", host, "sh", "-c", `cd /proc/${daemon(host)}; cut -d' ' -f1 schedstat; grep RssAnon status`).match(/\d+/g));
		const measure = async () => {
			const before = cost(), from = Date.now();
			await sleep(15000);
			return cost().map(([ns, kb], i) => [(ns - before[i][0]) / (Date.now() - from) / 1e4, kb]);
		};
		await page.context().close();
		const idle = await measure();
		for (let i = 0; i < 10; i++) {
			await open(sb("web"));
			await page.locator("main:not([aria-busy])").waitFor();
		}
		const extra = (await measure()).map(([cpu, kb], i) => [cpu - idle[i][0], kb - idle[i][1]]);
		console.log(`ten browsers at h2 cost ${extra.map(([cpu, kb], i) => `h${i + 1} ${cpu.toFixed(2)} % and ${kb} KB`).join(", ")}`);
		assert(extra.every(([cpu, kb]) => cpu < 1 && kb < 2048));
	},
};

run(async () => {
	await open(sb("web"));
	await see(/\d running tasks/);
	await parts[part]();
});
