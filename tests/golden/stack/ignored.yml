# Keys that a stack does not have, or not yet: each is named with its place.
version: "3"
x-anything: { is: allowed }
services:
  web:
    build:
      context: .
    image: web
    container_name: web1
    expose: [80]
    depends_on: [db]
    links: [db]
    privileged: true
    network_mode: host
    devices: [/dev/null]
    security_opt: [seccomp=unconfined]
    shm_size: 64m
    tmpfs: []
    userns_mode: host
    pid: host
    ipc: host
    domainname: example
    mac_address: 02:42:ac:11:65:43
    cgroup_parent: ""
    cgroupns_mode: host
    external_links: [a]
    credential_spec: { file: x }
    x-own: 1
    restart: always
    deploy:
      resources:
        reservations:
          generic_resources:
            - discrete_resource_spec: { kind: gpu, value: 1 }
  db:
    image: db
    restart: on-failure:5
  never:
    image: never
    restart: "no"
  plain:
    image: plain
    restart: "no"
    deploy:
      restart_policy:
        condition: none
