# A shop with a database, a queue, uploads and a worker. Only the database asks for copies.
name: shop
x-service: &service
  image: lab/orders
  restart: always
  environment: {PGHOST: db, PGUSER: postgres, PGCONNECT_TIMEOUT: "2"}
services:
  db:
    <<: *service
    command: [sh, /orders/db.sh]
    user: postgres
    stop_signal: SIGINT
    volumes: ["db:/var/lib/postgresql"]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 500ms, timeout: 20s, start_period: 2m}
    deploy: {labels: {swarmbox.copy: 5s, swarmbox.copy.wait: 20s}}
  redis:
    <<: *service
    command: [redis-server, --appendonly, "yes", --protected-mode, "no", --dir, /data]
    volumes: [/data]
  web:
    <<: *service
    command: [busybox, httpd, -f, -h, /orders/www]
    stop_signal: SIGKILL
    ports: ["8080:80"]
    volumes: ["uploads:/uploads"]
    depends_on: &servers {db: {condition: service_healthy}, redis: {condition: service_started}}
  worker:
    <<: *service
    command: [sh, /orders/worker.sh]
    stop_grace_period: 60s
    depends_on: *servers
volumes: {db: {}, uploads: {}}
