# What YAML 1.1 may read as a truth value or a number. lenient.yml has the texts that docker changes.
services:
  web:
    image: web
    environment: {A: no, B: on, C: y, D: ~, E: 1:30, F: 1.2.3, G: "012", H: !!str 012, I: 0.5}
    ports: [22:22, {target: 0x50, published: 0100}]
    ulimits: {nofile: 1_000, nproc: 0b11, core: -01}
    secrets: [{source: s, mode: 0o440}]
    deploy: {replicas: 010}
secrets: {s: {file: web.env}}
