// visitors.js FOLDER VERSIONS ORIGIN...: steady visitors of shop.test, until FOLDER/stop exists.
//
// Each origin gets five GET and five POST a second by each of the VERSIONS of HTTP ("1,2" or "1"), whether
// or not the earlier requests have their answers. No request is repeated. FOLDER/begun appears with the first
// answer, and FOLDER/posts gets the body of each POST that has succeeded. Prints each failure, and then
// "REQUESTS FAILURES LONGEST_MS GAP_MS": the last is the longest time between two good answers.
const fs = require('node:fs');
const http = require('node:http');
const http2 = require('node:http2');
const { setTimeout: pause } = require('node:timers/promises');

const [folder, versions, ...origins] = process.argv.slice(2);
const HOST = 'shop.test';
const PATIENCE_MS = 90000;
const sessions = new Map();
const totals = { requests: 0, failures: 0, longest: 0, gap: 0, served: 0 };

function openSession(origin) {
	const known = sessions.get(origin);
	if (known && !known.closed && !known.destroyed) return known;
	// The session's streams report its error.
	sessions.set(origin, http2.connect(origin).on('error', () => undefined));
	return sessions.get(origin);
}

function send(origin, version, method, body) {
	const { promise, resolve, reject } = Promise.withResolvers();
	const signal = AbortSignal.timeout(PATIENCE_MS);
	const headers = body ? { 'content-length': body.length } : {};
	const collect = (stream, status) => {
		stream.toArray().then((pieces) => resolve([status, pieces.join('')]), reject);
	};
	if (version === '1') {
		const options = { method, headers: { ...headers, host: HOST }, signal };
		http.request(origin, options, (r) => collect(r, r.statusCode)).on('error', reject).end(body);
		return promise;
	}
	const stream = openSession(origin).request({ ...headers, ':method': method, ':authority': HOST }, { signal });
	stream.on('response', (fields) => collect(stream, fields[':status'])).on('error', reject).end(body);
	return promise;
}

async function visit(origin, version, method) {
	const begin = performance.now();
	const name = `${process.pid}-${totals.requests++}`;
	const [status, text] = await send(origin, version, method, method === 'POST' ? name : undefined)
		.catch((error) => [0, error.message]);
	totals.longest = Math.max(totals.longest, Math.round(performance.now() - begin));
	if (status !== 200) {
		totals.failures++;
		console.log(`${method} by HTTP/${version} at ${origin}: ${status} ${text.trim().slice(0, 60)}`);
		return;
	}
	if (method === 'POST') fs.appendFileSync(`${folder}/posts`, `${name}\n`);
	if (totals.served) totals.gap = Math.max(totals.gap, Math.round(performance.now() - totals.served));
	totals.served = performance.now();
	fs.writeFileSync(`${folder}/begun`, '');
}

async function main() {
	const kinds = origins.flatMap((origin) =>
		versions.split(',').flatMap((version) => ['GET', 'POST'].map((method) => [origin, version, method])));
	const visits = [];
	while (!fs.existsSync(`${folder}/stop`)) {
		visits.push(visit(...kinds[visits.length % kinds.length]));
		await pause(200 / kinds.length);
	}
	await Promise.all(visits);
	console.log(totals.requests, totals.failures, totals.longest, totals.gap);
	for (const session of sessions.values()) session.close();
}

main();
