// The calls of Portainer 2.23: how its agent starts, and how its server reads a swarm.
const assert = require("assert");
const dns = require("dns").promises;
const http = require("http");
const os = require("os");
const { docker, main } = require("./client");

const AGENT_PORT = 9001;

// The agent advertises its address in a network of the swarm. It asks once, right after its start.
async function agent() {
	const { Name, Swarm } = await docker.info();
	assert(Swarm.NodeID, "the agent would run alone");
	let role = "worker";
	if (Swarm.ControlAvailable) {
		const node = await docker.getNode(Swarm.NodeID).inspect();
		role = node.ManagerStatus.Leader ? "leader" : "manager";
	}
	const self = await docker.getContainer(os.hostname()).inspect();
	let address = "0.0.0.0";
	for (const endpoint of Object.values(self.NetworkSettings.Networks)) {
		const network = await docker.getNetwork(endpoint.NetworkID).inspect();
		if (network.Scope === "swarm" && !network.Ingress) address = endpoint.IPAddress;
	}
	const peers = `tasks.${self.Config.Labels["com.docker.swarm.service.name"]}`;
	http.createServer(async (_, response) => {
		const found = await dns.resolve4(peers).catch(() => []);
		response.end(JSON.stringify({ name: Name, role, address, peers: found.length }));
	}).listen(AGENT_PORT);
}

// Lists the agents as the server finds them. Each must be at the address that it advertises.
async function agents() {
	const lines = [];
	for (const { address } of await dns.lookup("tasks.agent", { all: true, family: 4 })) {
		const member = await (await fetch(`http://${address}:${AGENT_PORT}/`)).json();
		assert.equal(member.address, address);
		lines.push(`${member.name} ${member.role} ${member.peers}`);
	}
	return lines.sort().join(", ");
}

// Collects what the server's dashboard shows.
async function snapshot() {
	await docker.ping();
	const info = await docker.info();
	assert(info.Swarm.ControlAvailable);
	assert.equal(info.Swarm.Cluster.ID, (await docker.swarmInspect()).ID);
	const nodes = await docker.listNodes();
	assert(nodes.every(({ Description: { Resources } }) => Resources.NanoCPUs && Resources.MemoryBytes));
	const services = await docker.listServices();
	const stacks = new Set(services.map((s) => s.Spec.Labels["com.docker.stack.namespace"]));
	const networks = new Set((await docker.listNetworks()).map((n) => n.Id));
	for (const container of await docker.listContainers()) {
		for (const { NetworkID } of Object.values(container.NetworkSettings.Networks))
			assert(networks.has(NetworkID), `${container.Names} is in an unlisted network`);
	}
	assert((await docker.listImages()).length && (await docker.listVolumes()).Volumes.length);
	const { Components } = await docker.version();
	assert(!Components.some((c) => /podman/i.test(c.Name)));
	return `${nodes.length} nodes, ${services.length} services, stacks: ${[...stacks]}`;
}

main({ agent, agents, snapshot });
