// Shared code of the tool imitations. They run in containers and use dockerode, as Dokploy and
// CapRover do. NODE_PATH locates dockerode.
const { execFileSync } = require("child_process");
const fs = require("fs");
const Docker = require("dockerode");

const SOCKET = "/var/run/docker.sock";
const docker = new Docker({ socketPath: SOCKET, version: process.env.API_VERSION });

// Returns the promise's value, or null for an answer with this status.
async function unless(status, promise) {
	try {
		return await promise;
	} catch (error) {
		if (error.statusCode === status) return null;
		throw error;
	}
}

// Builds an image whose web server has `text` at /version.
async function build(tag, text, options) {
	const folder = fs.mkdtempSync("/tmp/build");
	fs.writeFileSync(`${folder}/Dockerfile`, "FROM lab/box\nCOPY version /www/\n");
	fs.writeFileSync(`${folder}/version`, text);
	execFileSync("/bin/tar", ["-C", folder, "-cf", `${folder}.tar`, "."]);
	const stream = await docker.buildImage(`${folder}.tar`, { t: tag, ...options });
	const lines = await new Promise((resolve, reject) =>
		docker.modem.followProgress(stream, (error, all) => (error ? reject(error) : resolve(all))));
	const failure = lines.find((line) => line.error);
	if (failure) throw new Error(failure.error);
}

// 64 KiB of variables, as an application with some certificates has.
const manyVariables = () => Array.from({ length: 16 }, (_, i) => `PEM${i}=${"a+/ ".repeat(1024)}`);

// Runs the step that the command line names, and prints its result.
function main(steps) {
	steps[process.argv[2]](...process.argv.slice(3)).then(
		(result) => result === undefined || console.log(result),
		(error) => {
			console.error(error);
			process.exit(1);
		});
}

module.exports = { SOCKET, docker, unless, build, manyVariables, main };
