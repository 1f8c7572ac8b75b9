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
      labels: {team: storefront}
      update_config: {delay: 1s, monitor: 1s}
  api:
    image: lab/box
    networks: [front, back]
    secrets: [password]
    deploy: {replicas: 2}
  db:
    image: lab/box
    networks: [back]
    secrets: [password]
networks: {front: {}, back: {}}
configs: {site: {content: "listen 80;"}}
secrets: {password: {environment: PATH}}
