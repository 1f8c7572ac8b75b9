# Traefik's quick start: no network and no port is named.
services:
  proxy:
    image: lab/apps
    command: [/traefik, --providers.docker, --providers.docker.exposedbydefault=false, --entrypoints.web.address=:80,
      --global.checknewversion=false]
    ports: ["80:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro", "$TRAEFIK:/traefik:ro"]
  exposed:
    extends: {file: common.yaml, service: app}
    expose: [80]
    labels: [traefik.enable=true, "traefik.http.routers.exposed.rule=Host(`exposed.test`)"]
  published:
    extends: {file: common.yaml, service: app}
    ports: ["8001:80"]
    labels: [traefik.enable=true, "traefik.http.routers.published.rule=Host(`published.test`)"]
