// The routes of the load balancer with their traffic (GET /swarm/traffic), and the published ports.

/* global h, addressesOf, badge, expiryOf, link, polled, ports, replicas, routeLink, section */
/* global sorted, table */

function rateWords(rate) {
	return rate >= 1 ? `${rate.toLocaleString("en", {maximumFractionDigits: rate < 10 ? 1 : 0})}/s` : `${Math.round(rate * 60)}/min`;
}

function errorShare({requests, errors}) {
	if (!errors) return "0%";
	return badge(errors * 1000 < requests ? "<0.1%" : `${+((100 * errors) / requests).toFixed(1)}%`, errors * 20 < requests ? "busy" : "bad");
}

function latencyWords(ms) {
	return ms < 1000 ? `${ms < 1 ? "<1" : Math.round(ms)} ms` : `${+(ms / 1000).toFixed(1)} s`;
}

function latencyOf({average_ms: average, p95_ms: bound}) {
	return average >= 0 && [h("span", latencyWords(average)), h("small", bound === null ? "p95 > 30 s" : `p95 ≤ ${latencyWords(bound)}`)];
}

// A row is {service, route, addresses} for the load balancer, and {service, port, way} for a port.
function routeRows(service) {
	return (service.routes ?? []).map(route => ({service, route, addresses: [...new Set(addressesOf(route))]}));
}

function portRows(service) {
	return ports(service).map((port, i) => {
		const {PublishMode, TargetPort} = service.ports[i];
		return {service, port, way: `${PublishMode === "host" ? "its tasks' nodes" : "every node"}, to port ${TargetPort}`};
	});
}

// columns: those between the address and the figures.
function trafficTable(rows, columns) {
	const hasRoutes = rows.some(row => row.route);
	const {poller, value, error} = hasRoutes ? polled("swarm/traffic", {pauseMs: 5000}) : {};
	const known = value && !value.pending && new Map(value.routes.map(r => [`${r.service} ${r.route}`, r]));
	// The answer leaves out a route that had no request.
	const figure = words => ({service, route}) =>
		route && known && words(known.get(`${service.id} ${route.name}`) ?? {rate: 0, requests: 0});
	const expiries = ({service, addresses = []}) => [...new Set(addresses.map(a => expiryOf(service, a)))].filter(Boolean);
	const scope = known
		? `The figures cover the last minute${value.missing?.length ? `, without ${value.missing.join(", ")}` : ""}. Latency is the average time until an answer begins.`
		: error
			? `The traffic cannot be read now. ${error}`
			: "Measuring the traffic…";
	return h(
		".stack",
		poller,
		table(rows, {
			Address: row => row.port ?? row.addresses.map(address => routeLink(address)),
			...columns,
			...(hasRoutes && {
				Requests: figure(r => rateWords(r.rate)),
				"5xx errors": figure(r => r.requests > 0 && errorShare(r)),
				Latency: figure(latencyOf),
				"Certificate expires": row => expiries(row).map(text => h("span.date", text))
			})
		}),
		hasRoutes && h("small", scope)
	);
}

// eslint-disable-next-line no-unused-vars -- views.js is in the same script
function routeTable() {
	return trafficTable(
		sorted("service").flatMap(s => [...routeRows(s), ...portRows(s)]),
		{Replicas: row => replicas(row.service), Service: row => link(row.service), Through: row => row.way ?? "load balancer"}
	);
}

// eslint-disable-next-line no-unused-vars -- as above
function routesOfService(service) {
	const rows = routeRows(service);
	return h("", {hidden: !rows.length}, rows.length > 0 && section("Routes", trafficTable(rows, {})));
}
