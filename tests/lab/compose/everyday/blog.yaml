# A project that joins the network of the project traefik.
services:
  app:
    extends: {file: common.yaml, service: app}
    expose: [80]
    labels: [traefik.enable=true, "traefik.http.routers.blog.rule=Host(`blog.test`)"]
networks: {default: {name: traefik_default, external: true}}
