// The calls of CapRover (August 2026): its installer, the start of its server, and a deploy.
const assert = require("assert");
const crypto = require("crypto");
const fs = require("fs");
const http = require("http");
const { SOCKET, docker, unless, build, manyVariables, main } = require("./client");

const CAPTAIN = "captain-captain", NGINX = "captain-nginx";
const NETWORK = "captain-overlay-network", SALT = "captain-salt";

const bind = (path) =>
	({ Type: "bind", Source: path, Target: path, ReadOnly: false, Consistency: "default" });
const hostPort = (port, Protocol) =>
	({ Protocol, TargetPort: port, PublishedPort: port, PublishMode: "host" });

// CapRover writes "name" in lower case, and "Reservation" without its s.
function create(name, node, ContainerSpec, Ports) {
	return docker.createService({
		name,
		Labels: { "com.caprover.managed": "true" },
		TaskTemplate: {
			ContainerSpec,
			Resources: { Reservation: { MemoryBytes: 30 << 20 } },
			Placement: { Constraints: [`node.id == ${node}`] },
			LogDriver: { Name: "json-file", Options: { "max-size": "512m" } },
		},
		EndpointSpec: { Ports },
	});
}

// Sends the inspected spec back with a change, a new label, and an empty login.
async function update(name, change) {
	const service = docker.getService(name);
	const { Spec, Version } = await service.inspect();
	const container = Spec.TaskTemplate.ContainerSpec;
	change(Spec, container);
	container.Labels = { ...container.Labels, randomLabelForceUpdate: crypto.randomUUID() };
	const authconfig = { username: "", password: "", serveraddress: "docker.io/v1" };
	await service.update({ ...Spec, version: Version.Index, authconfig });
}

const tasksOf = (name) =>
	docker.listTasks({ filters: { service: [name], "desired-state": ["running"] } });
const templateOf = async (name) => (await docker.getService(name).inspect()).Spec.TaskTemplate;

// Instead of an image of its own, the server receives bind mounts with Node.js and this script.
async function install(address, ...folders) {
	assert(parseInt((await docker.version()).Version) > 17);
	assert((await docker.info()).MemTotal);
	await docker.swarmInit({
		ListenAddr: "0.0.0.0:2377", AdvertiseAddr: `${address}:2377`, ForceNewCluster: false,
	});
	const leader = (await docker.listNodes()).find((node) => node.ManagerStatus?.Leader);
	await create(CAPTAIN, leader.ID, {
		Image: "lab/box:latest",
		Command: [process.execPath, __filename, "captain"],
		Env: [`NODE_PATH=${process.env.NODE_PATH}`, "API_VERSION=v1.44"],
		Mounts: [bind(SOCKET), ...folders.map((path) => ({ ...bind(path), ReadOnly: true }))],
	}, [hostPort(3000, "tcp")]);
}

// The server gives its own service a network and a secret, and waits to be replaced.
async function captain() {
	const [{ NodeID }] = await tasksOf(CAPTAIN);
	assert.equal((await docker.getNode(NodeID).inspect()).Spec.Role, "manager");
	if (!await unless(404, docker.getNetwork(NETWORK).inspect()))
		await docker.createNetwork({ Name: NETWORK, CheckDuplicate: true, Driver: "overlay", Attachable: true });
	const { Id } = await docker.getNetwork(NETWORK).inspect();
	if (!(await templateOf(CAPTAIN)).Networks?.some((n) => n.Target === Id))
		await update(CAPTAIN, (spec) => (spec.TaskTemplate.Networks = [{ Target: Id }]));

	const findSalt = async () => (await docker.listSecrets({ name: SALT })).find((s) => s.Spec.Name === SALT);
	if (!await findSalt()) await docker.createSecret({ Name: SALT, Labels: {}, Data: btoa("salty") });
	const { ID } = await findSalt();
	if (!(await templateOf(CAPTAIN)).ContainerSpec.Secrets?.some((s) => s.SecretID === ID)) {
		const File = { Name: SALT, UID: "0", GID: "0", Mode: 0o444 };
		await update(CAPTAIN, (_, container) => (container.Secrets = [{ File, SecretID: ID, SecretName: SALT }]));
		setInterval(() => {}, 1000);
		return;
	}
	const salt = fs.readFileSync(`/run/secrets/${SALT}`);
	if (!await unless(404, docker.getService(NGINX).inspect()))
		await create(NGINX, NodeID, { Image: "lab/box:latest" },
			[hostPort(80, "tcp"), hostPort(443, "tcp"), hostPort(443, "udp")]);
	await update(NGINX, (spec) => (spec.TaskTemplate.Networks = [{ Target: NETWORK }]));
	http.createServer((_, response) => response.end(salt)).listen(3000);
	return "ready";
}

const token = async () => (await docker.swarmInspect()).JoinTokens.Worker;

async function nodes() {
	const lines = (await docker.listNodes()).map(({ Description: d, Spec, Status }) =>
		[d.Hostname, Spec.Role, Status.State, Status.Addr, d.Platform.OS, !!d.Engine.EngineVersion].join(" "));
	return lines.sort().join(", ");
}

// An app begins as a placeholder. Each deploy builds a new tag, with the app's variables as arguments.
async function deploy(app, version) {
	const [{ NodeID }] = await tasksOf(CAPTAIN);
	const Env = manyVariables(), image = `img-captain-${app}`;
	if (!await unless(404, docker.getService(app).inspect()))
		await create(app, NodeID, { Image: "lab/box:latest" }, []);
	await build(image, version, { version: "2", buildargs: Object.fromEntries(Env.map((v) => v.split("="))) });
	await docker.getImage(image).tag({ repo: image, tag: version });
	await update(app, (spec, container) => {
		Object.assign(container, { Image: `${image}:${version}`, Env });
		spec.TaskTemplate.Networks = [{ Target: NETWORK, Aliases: [`srv-captain--${app}`] }];
		spec.UpdateConfig = { ...spec.UpdateConfig, Order: "start-first" };
		spec.Mode.Replicated.Replicas = 1;
	});
	await docker.pruneContainers();
}

// Runs a command in the proxy's container, and then tells the proxy to reload.
async function reload(...Cmd) {
	const tasks = await tasksOf(NGINX);
	assert.equal(tasks.length, 1);
	const container = docker.getContainer(tasks[0].Status.ContainerStatus.ContainerID);
	const exec = await container.exec({ AttachStdout: true, AttachStderr: true, Tty: true, Cmd });
	let output = "";
	for await (const piece of await exec.start({ Detach: false, Tty: true })) output += piece;
	await container.kill({ signal: "HUP" });
	return output.trim();
}

async function logs(name) {
	const options = { tail: 100, follow: false, timestamps: true, stdout: true, stderr: true };
	const text = await docker.getService(name).logs(options);
	assert(Buffer.isBuffer(text));
	return text.subarray(8).toString();
}

main({ install, captain, token, nodes, deploy, reload, logs });
