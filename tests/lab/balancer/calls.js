// gRPC by @grpc/grpc-js, with messages as plain bytes.
// calls.js serve PORT [PEM]: a server; SIGTERM lets it finish.
// calls.js check TARGET [PEM]: makes calls of each kind, and fails unless all behave.
// calls.js load TARGET: calls without a pause until SIGTERM, then prints the results' counts.
"use strict";
const assert = require("assert");
const { once } = require("events");
const grpc = require("@grpc/grpc-js");

const [role, where, file] = process.argv.slice(2);
const pem = file && require("fs").readFileSync(file);
const same = bytes => bytes;
const method = (name, requestStream, responseStream) => ({
    path: `/test.Calls/${name}`, requestStream, responseStream, requestSerialize: same,
    requestDeserialize: same, responseSerialize: same, responseDeserialize: same,
});
const service = {
    one: method("one", false, false), down: method("down", false, true),
    up: method("up", true, false), both: method("both", true, true),
};

function serve() {
    const server = new grpc.Server();
    let cancelled = 0;
    server.addService(service, {
        one({ request, metadata }, done) {
            if (String(request) === "fail") done({ code: grpc.status.NOT_FOUND, details: "no such thing" });
            else done(null, String(request) === "cancelled" ? Buffer.from(`${cancelled}`) : request, metadata);
        },
        down(call) {
            for (let i = 0; i < 300; i++) call.write(call.request);
            call.end();
        },
        up(call, done) {
            let size = 0;
            call.on("data", bytes => { size += bytes.length; });
            call.on("end", () => done(null, Buffer.from(`${size}`)));
        },
        both(call) {
            call.on("cancelled", () => { cancelled += call.metadata.get("count").length; });
            call.on("data", bytes => call.write(bytes)).on("end", () => call.end());
        },
    });
    const credentials = pem ? grpc.ServerCredentials.createSsl(null, [{ private_key: pem, cert_chain: pem }])
        : grpc.ServerCredentials.createInsecure();
    server.bindAsync(`0.0.0.0:${where}`, credentials, assert.ifError);
    process.on("SIGTERM", () => server.tryShutdown(assert.ifError));
}

function connect() {
    const Client = grpc.makeGenericClientConstructor(service);
    return new Client(where, pem ? grpc.credentials.createSsl(pem) : grpc.credentials.createInsecure());
}

function ask(client, bytes) {
    return new Promise(done => client.one(Buffer.from(bytes), (error, answer) => done(error ?? answer)));
}

async function check(client) {
    const large = require("crypto").randomBytes(3e6), metadata = new grpc.Metadata();
    assert(large.equals(await ask(client, large)));
    const failure = await ask(client, "fail");
    assert.deepEqual([failure.code, failure.details], [grpc.status.NOT_FOUND, "no such thing"]);
    metadata.set("count", "yes");
    const [status] = await once(client.one(Buffer.from("x"), metadata, assert.ifError), "status");
    assert.deepEqual(status.metadata.get("count"), ["yes"]);
    assert.equal((await client.down(Buffer.alloc(9999)).toArray()).length, 300);
    assert.equal(String(await new Promise(done => {
        const call = client.up((error, size) => done(error ?? size));
        for (let i = 0; i < 300; i++) call.write(Buffer.alloc(9999));
        call.end();
    })), "2999700");
    const talk = client.both(metadata).on("error", same);
    for (const word of ["a", "b", "c"]) {
        talk.write(Buffer.from(word));
        assert.equal(String((await once(talk, "data"))[0]), word);
    }
    talk.cancel();
    let count = "0";
    while (count === "0") count = String(await ask(client, "cancelled"));
    client.close();
}

async function load(client) {
    const counts = {};
    let isOver = false;
    process.on("SIGTERM", () => { isOver = true; });
    await Promise.all(Array.from({ length: 32 }, async () => {
        while (!isOver) {
            const result = String(await ask(client, "fine"));
            counts[result] = (counts[result] ?? 0) + 1;
        }
    }));
    console.log(JSON.stringify(counts));
    client.close();
}

if (role === "serve") serve();
else ({ check, load })[role](connect());
