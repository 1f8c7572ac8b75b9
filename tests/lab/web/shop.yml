# What the browser and Prometheus look at.
services:
  web:
    image: lab/box
    command: [sh, -c, 'httpd -p 80 -h /www; while sleep 1; do echo "GET /cart/$$RANDOM 200"; done']
    ports: ["8080:80"]
    networks: [front]
    configs: [site]
    deploy:
      replicas: 4
      labels: {team: storefront, swarmbox.http.host: shop.example.org, swarmbox.http.port: "80"}
      update_config: {delay: 1s, monitor: 1s}
  api:
    image: lab/box
    networks: [front, back]
    secrets: [password]
    deploy: {replicas: 2}
  db:
    image: lab/box
    command: [sh, -c, 'echo row >/data/rows; echo "LOG: ready" >&2; echo "ERROR: no such table" >&2; exec sleep 9999']
    stop_signal: SIGKILL
    volumes: ["data:/data"]
    networks: [back]
    secrets: [password]
networks: {front: {}, back: {}}
volumes: {data: {}}
configs: {site: {content: "listen 80;"}}
secrets: {password: {environment: PATH}}
