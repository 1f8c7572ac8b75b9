# Servers that admit `app` by its name, and a proxy that resolves that name once.
name: p
x-server: &server
  image: lab/access
  stop_grace_period: 0s
  networks: [default, back]
  deploy: {placement: {constraints: ["node.hostname == ${SERVERS_HOST:-h1}"]}}
services:
  app:
    image: lab/access
    hostname: app-host
    environment: {RELEASE: "${RELEASE_NAME:-one}"}
    ports: ["8080:80"]
    networks: [back, default]
    deploy:
      replicas: ${REPLICAS:-1}
      placement: {constraints: ["node.hostname == ${APP_HOST:-h1}"]}
    command: [sh, /access/app.sh]
  agent:
    <<: *server
    user: zabbix
    command: [zabbix_agentd, -f, -c, /access/zabbix_agentd.conf]
  db:
    <<: *server
    user: postgres
    command: [sh, /access/db.sh]
  proxy:
    <<: *server
    depends_on: [app]
    command: [nginx, -c, /access/nginx.conf]
  mirror:
    <<: *server
    command: [sh, /access/mirror.sh]
networks:
  default: {}
  back: {enable_ipv6: true, ipam: {config: [{subnet: "fd00:7::/64"}]}}
