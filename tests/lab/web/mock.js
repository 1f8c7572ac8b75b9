// A mock of the managers for page.js: it serves the page's sources at the loopback address, with a healthy
// swarm of three nodes and three projects. A test changes `objects`, `health` and `answers`, and calls send().
const fs = require("fs"), http = require("http");

const MINUTE = 60000, HOUR = 60 * MINUTE, DAY = 24 * HOUR, began = Date.now();
const folder = `${__dirname}/../../../applets/web/page`;
const source = kind => fs.readdirSync(folder).sort().filter(name => name.endsWith(kind)).map(name => fs.readFileSync(`${folder}/${name}`)).join("");

const objects = new Map(), usage = {}, changes = [], views = new Set();
const health = {status: "ok", summary: "3 nodes, 7 services", leader: "berlin", problems: []};

function add(type, id, age, members) {
	objects.set(id, {type, id, created: began - age, changed: began - age, ...members});
	return objects.get(id);
}

["berlin", "lisbon", "oslo"].forEach((name, n) =>
	add("node", name, 90 * DAY, {
		name, role: n ? "manager" : "leader", state: "ready", availability: "active", message: "", address: `192.0.2.${11 + n}`,
		engine: "29.1.3", cpus: 2, labels: {}, memory: 2 ** 32, disk: 80 * 2 ** 30, reports: 120,
		load: Array.from({length: 120}, (_, i) => [Math.round([21, 12, 8][n] + 4 * Math.sin(i / 9 + n) + ((i * i * (n + 3)) % 7)), [46, 38, 27][n] + (i >> 6), [34, 22, 41][n]])
	})
);

function addService(name, image, nodes, {age, cpu, megabytes, host, ...members}) {
	const [project, key] = name.split("_");
	add("service", name, 80 * DAY, {
		name, image, mode: "replicated", running: nodes.length, desired: nodes.length, ready: nodes.length, completed: 0, previous: 1,
		changed: began - age, edited: began - age, ports: [], constraints: [], uses: [], successors: [],
		labels: {"com.docker.stack.namespace": project, "com.docker.compose.project": project, "com.docker.compose.service": key},
		routes: host && [{name, hosts: [host], paths: [], chains: [["site"]], listens: [["http", 80], ["https", 443]]}],
		...members
	});
	nodes.forEach((node, i) => {
		const started = began - age + 4000 * (i + 1);
		add("task", `${name}.${i + 1}`, age, {service: name, slot: i + 1, node, state: "running", active: 1, started, since: started, image, restarts: 0, exit: -1, ended: 0});
		usage[`${name}.${i + 1}`] = {cpu, memory: megabytes << 20};
	});
}

add("secret", "site", 30 * DAY, {name: "site", expires: began + 60 * DAY});
addService("blog_db", "mariadb:11.8", ["lisbon"], {age: 12 * DAY, cpu: 9, megabytes: 184});
addService("blog_ghost", "ghost:6.10", ["lisbon"], {age: 2 * DAY, cpu: 31, megabytes: 212, host: "blog.example.org"});
addService("git_forgejo", "forgejo:13", ["oslo"], {age: 5 * HOUR, cpu: 18, megabytes: 167, host: "git.example.org",
	ports: [{PublishedPort: 2222, TargetPort: 22, Protocol: "tcp", PublishMode: "ingress"}]});
addService("shop_cache", "valkey:9", ["berlin"], {age: 21 * DAY, cpu: 6, megabytes: 24});
addService("shop_db", "postgres:18", ["berlin"], {age: 21 * DAY, cpu: 74, megabytes: 396, volumes: true});
addService("shop_report", "shop-web:2.4.1", [], {age: 14 * MINUTE, mode: "replicated-job", completed: 1,
	job: {state: "idle", result: "completed", ended: began - 9 * MINUTE, next: began + 51.5 * MINUTE}});
addService("shop_web", "shop-web:2.4.1", ["berlin", "lisbon", "oslo"], {age: 14 * MINUTE, cpu: 52, megabytes: 118, host: "shop.example.org",
	update: "completed", message: "update completed", started: began - 14 * MINUTE, ended: began - 13.7 * MINUTE});

const savedAt = new Date(began - 5 * HOUR).toISOString();

// By path: the JSON to answer with, or a function of (the query, the response) that returns it or answers itself.
const answers = {
	"/session": {name: "admin", role: "operator", expires: began + 12 * HOUR},
	"/swarm/usage/": usage,
	"/swarm/changes": (_, response) => void response.end(changes.map(change => `${JSON.stringify(change)}\n`).join("")),
	"/swarm/stacks/": [{Stack: "shop", Revision: 1, CreatedAt: savedAt, By: "ann", Outcome: "succeeded", Images: {shop_web: "shop-web:2.4.0"}, Changes: {}}],
	"/swarm/audit": [{Number: 1, Time: savedAt, Author: "ann", Via: "login", Action: "stack deploy", Object: "shop", Stack: "shop", Result: "done"}],
	"/swarm/volumes": [{Name: "shop_rows", State: "in use", NodeID: "berlin", OldData: [], Backup: {SavedAt: savedAt}, Users: [{Name: "shop_db", ServiceID: "shop_db"}],
		Holders: [{NodeID: "berlin", Host: "berlin", NodeState: "ready", Standing: "home", Bytes: 812e6}]}],
	"/swarm/offsite": {Plan: {On: true, RunAt: savedAt, EndedAt: savedAt, Settings: {Destination: "s3:backups", Keep: "daily=7"}},
		Parts: [{Title: "volume shop_rows", Repository: "stack-shop", SavedAt: savedAt}], Repositories: []},
	"/swarm/offsite/repositories": [{Name: "stack-shop", Snapshots: [{ID: "5f0c".repeat(16), Kind: "volume", RunAt: savedAt, Names: ["shop_rows"], Bytes: 812e6}]}],
	"/swarm/traffic": {seconds: 60, pending: false, missing: [], routes: []},
	"/services/": () => undefined, // a log without lines
	"/tasks/": (_, response) => void response.end(),
	"/swarm/view": (_, response) => {
		views.add(response.on("close", () => views.delete(response)));
		send();
	}
};

function send() {
	const lines = [...objects.values(), {type: "swarm", id: "swarm", now: Date.now(), health}, {type: "ready"}];
	for (const view of views) view.write(lines.map(line => `${JSON.stringify(line)}\n`).join(""));
}

const refusal = (status, message, more) => (_, response) => void response.writeHead(status).end(JSON.stringify({message, ...more}));

// Starts the mock server, and returns a promise of the page's URL.
function start() {
	const files = {"/": ["text/html", ".html"], "/page.css": ["text/css", ".css"], "/page.js": ["text/javascript", ".js"]};
	const server = http.createServer((request, response) => {
		const {pathname, searchParams} = new URL(request.url, "http://127.0.0.1"), file = files[pathname];
		if (file) return response.writeHead(200, {"Content-Type": file[0]}).end(source(file[1]));
		const path = Object.keys(answers).filter(known => pathname.startsWith(known)).sort((a, b) => b.length - a.length)[0];
		const answer = answers[path] ?? refusal(404, `the mock lacks ${pathname}`);
		const value = typeof answer === "function" ? answer(searchParams, response) : answer;
		if (value) response.end(JSON.stringify(value));
	});
	setInterval(send, 5000);
	return new Promise(done => server.listen(0, "127.0.0.1", () => done(`http://127.0.0.1:${server.address().port}/`)));
}

module.exports = {MINUTE, add, answers, began, changes, health, objects, refusal, send, start, views};
