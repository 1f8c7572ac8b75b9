// The calls of Dokploy's server (August 2026) through dockerode. test_swarm_tools.sh has those of its shell scripts.
const assert = require("assert");
const { docker, unless, build, manyVariables, main } = require("./client");

const NETWORK = "dokploy-network", TRAEFIK = "dokploy-traefik";

// Each deploy builds APP:latest again. Only ForceUpdate tells the swarm that the image has changed.
async function deploy(app, version) {
	await build(app, version, {});
	const order = { Parallelism: 1, Order: "start-first" };
	const spec = {
		Name: app,
		TaskTemplate: {
			ContainerSpec: { Image: `${app}:latest`, Env: manyVariables(), Mounts: [] },
			Networks: [{ Target: NETWORK }],
			Placement: { Constraints: ["node.role==manager"] },
			Resources: { Limits: {}, Reservations: {} },
		},
		Mode: { Replicated: { Replicas: 1 } },
		EndpointSpec: { Ports: [] },
		UpdateConfig: { ...order, FailureAction: "rollback" },
		RollbackConfig: order,
	};
	const service = docker.getService(app), old = await unless(404, service.inspect());
	if (!old) {
		await docker.createService(spec);
		return;
	}
	spec.TaskTemplate.ForceUpdate = old.Spec.TaskTemplate.ForceUpdate + 1;
	assert(spec.TaskTemplate.ForceUpdate > 0);
	await service.update({ version: old.Version.Index, ...spec });
}

// After a change of its settings, Dokploy replaces Traefik's container. It does not pass the
// network as NetworkMode here.
async function removeTraefik() {
	const { Config, HostConfig: { Binds, PortBindings } } = await docker.getContainer(TRAEFIK).inspect();
	await docker.getContainer(TRAEFIK).remove({ force: true });
	return JSON.stringify({
		Image: Config.Image, Cmd: Config.Cmd, ExposedPorts: Config.ExposedPorts,
		NetworkingConfig: { EndpointsConfig: { [NETWORK]: {} } },
		HostConfig: { RestartPolicy: { Name: "always" }, Binds, PortBindings },
	});
}

async function createTraefik(settings) {
	await docker.createContainer({ Env: manyVariables(), ...JSON.parse(settings), name: TRAEFIK });
	await docker.getContainer(TRAEFIK).start();
}

main({ deploy, removeTraefik, createTraefik });
