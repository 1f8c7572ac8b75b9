// Logs in, and keeps a copy of the swarm's objects (GET /swarm/view, manager/health/private.h).

const emptySwarm = () =>
	Object.fromEntries(
		["swarm", "node", "service", "task", "network", "secret", "config"].map(type => [
			type,
			new Map()
		])
	);
const fromBase64 = text => Uint8Array.from(atob(text), c => c.charCodeAt());
const sleep = ms => new Promise(wake => setTimeout(wake, ms));

// login: undefined until the manager has answered, null without a session.
let swarm = emptySwarm(),
	health,
	login,
	trouble = "",
	clockOffset = 0,
	lastChange = 0,
	viewedAt = 0,
	stream;
const now = () => Date.now() + clockOffset;

// A session needs its cookie and this key. Browsers send a cookie to all ports of a host, and so to
// its containers; only this page can read the key.
localStorage.secret ??= crypto.randomUUID();

async function request(path, options) {
	const answer = await fetch(path, {headers: {"X-Key": localStorage.secret}, ...options});
	if (answer.ok) return answer;
	const {message, Output} = await answer.json();
	throw Object.assign(Error(message.replace(/^rpc.*desc = /, "")), {status: answer.status, Output});
}

const post = (path, body, signal) =>
	request(path, {method: "POST", body: JSON.stringify(body), signal});

async function readPieces(body, take) {
	const reader = body.getReader();
	for (let piece; !(piece = await reader.read()).done;) take(piece.value);
}

// Passes the objects of a stream of JSON lines on, as lists.
function readObjects(answer, take) {
	let rest = "";
	return readPieces(answer.body.pipeThrough(new TextDecoderStream()), text => {
		const lines = (rest + text).split("\n");
		rest = lines.pop();
		take(JSON.parse(`[${lines}]`));
	});
}

function store(into, object) {
	const old = swarm[object.type].get(object.id);
	if (object.type !== "task" && old?.changed !== object.changed) lastChange = Date.now();
	if (object.health) {
		health = object.health;
		clockOffset = object.now - Date.now();
	}
	// A changed node has only its last report, and a new leader has only a few.
	if (old?.load && object.load?.length < old.load.length + (into === swarm))
		object.load =
			old.reports === object.reports
				? old.load
				: [...old.load.slice(-119), object.load.at(-1)];
	object.gone ? into[object.type].delete(object.id) : into[object.type].set(object.id, object);
}

const taskLike = (task, brief) => ({
	...task,
	id: brief[0],
	slot: brief[1],
	node: brief[2],
	created: task.created + brief[3],
	changed: task.changed + brief[4],
	started: task.started + brief[5],
	since: task.since + brief[6]
});

async function readView(query) {
	const next = emptySwarm(),
		isFirst = !health;
	let watchdog, whole;
	// The manager sends something every five seconds.
	const expect = () => {
		clearTimeout(watchdog);
		watchdog = setTimeout(() => stream.abort(), 12000);
	};
	stream = new AbortController();
	expect();
	try {
		await readObjects(
			await request(`swarm/view?follow=1&tasks=1&brief=1${query}`, {signal: stream.signal}),
			objects => {
				expect();
				for (const object of objects)
					if (!object.type) next.task.set(object[0], taskLike(whole, object));
					else if (object.type === "ready") next.isWhole = true;
					else store(next, (whole = object));
				if (next.isWhole || (isFirst && health && swarm !== next)) {
					if (swarm !== next) lastChange = Date.now(); // an object may be gone
					swarm = next;
					viewedAt = Date.now();
					trouble = "";
					render();
				}
			}
		);
	} finally {
		clearTimeout(watchdog);
	}
}

async function enter() {
	const link = location.hash.match(/^#login=(\w+)/)?.[1];
	if (link) history.replaceState(null, "", "#/");
	login = await (await post("session")).json();
	if (!link) return;
	await request("login", {
		method: "POST",
		headers: {"X-Key": localStorage.secret, "X-Link": link}
	}).catch(error => toast(error.message));
	// This manager may learn of the session a moment after the leader.
	for (let tries = 0; tries < 5 && !(login = await (await post("session")).json()); tries++)
		await sleep(100);
}

// A hidden tab has no stream: a browser opens only six connections to a host, for all its tabs.
async function follow() {
	for (; login !== null; await sleep(500)) {
		if (document.hidden && health) continue;
		try {
			await enter();
			if (login)
				await readView("").catch(error => {
					if (error.status !== 503) throw error;
					return readView("&stale");
				});
		} catch (error) {
			trouble = error.status
				? error.message
				: document.hidden
					? ""
					: "The manager does not answer";
		}
		render();
	}
}
