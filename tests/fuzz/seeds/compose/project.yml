services:
  a.b:
    build: {dockerfile: d, args: [A, B=1], secrets: [s], ssh: [default], extra_hosts: {h: "::1"}}
    container_name: c
    links: ["z:y"]
    environment: {T: "{{x}} ${U:-{$A}} $("}
    volumes: ["./d:/d:ro", "./e:/d", /v]
    pull_policy: every_1h
  z: {image: i, extra_hosts: {a: [192.0.2.1]}, ports: [80, {target: 81}], build: .}
secrets: {s: {environment: A}}
=
services:
  z: {extra_hosts: ["b=192.0.2.2"], ports: !reset [], build: {target: t}, user: null}
