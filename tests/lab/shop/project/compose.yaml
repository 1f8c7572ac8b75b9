name: shop

services:
  proxy:
    image: ${REGISTRY}/nginx:1
    restart: unless-stopped
    # nginx does not read resolv.conf, and only Docker has its name server at 127.0.0.11.
    command:
      - sh
      - -ec
      - |
        server=$$(awk '/^nameserver/ { print $$2; exit }' /etc/resolv.conf)
        echo "resolver $$server valid=1s ipv6=off;" >/tmp/resolver.conf
        exec nginx -g 'daemon off;'
    depends_on: [web]
    ports: ["8088:80"]
    volumes:
      - ./proxy/nginx.conf:/etc/nginx/nginx.conf:ro

  web:
    build:
      context: web
      args:
        REGISTRY: ${REGISTRY}
    restart: unless-stopped
    depends_on:
      db: {condition: service_healthy}
    environment:
      PGHOST: db
      SHOP_PASSWORD: ${SHOP_PASSWORD}
      CLERK_PASSWORD: ${CLERK_PASSWORD}
    networks:
      default: {aliases: [app]}
    volumes:
      - uploads:/data/uploads
      - ./media:/data/media
    healthcheck: {test: wget -qO- 127.0.0.1/version, interval: 3s, retries: 60}
    deploy:
      replicas: 2
      update_config: {order: start-first, monitor: 1s}
      labels:
        swarmbox.http.host: shop.test
        swarmbox.http.port: "80"

  db:
    image: ${REGISTRY}/postgres:1
    restart: unless-stopped
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: ${SHOP_PASSWORD}
      CLERK_PASSWORD: ${CLERK_PASSWORD}
    volumes:
      - rows:/var/lib/postgresql/data
      - ./db/init:/docker-entrypoint-initdb.d:ro
    healthcheck: {test: pg_isready -h 127.0.0.1 -U shop, interval: 3s, retries: 60}

volumes:
  rows:
  uploads:
