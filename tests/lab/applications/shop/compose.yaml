x-app: &app
  build: ./app
  environment:
    DB_HOST: db
    DB_PASSWORD_FILE: /run/secrets/db_password
  secrets:
    - db_password
  depends_on:
    migrate:
      condition: service_completed_successfully

services:
  web:
    <<: *app
    restart: unless-stopped
    ports:
      - "8080:80"
    healthcheck:
      test: [CMD, bash, -c, ": </dev/tcp/127.0.0.1/80"]
      interval: 5s
      start_period: 10m
    deploy:
      replicas: 2
      update_config:
        order: start-first

  worker:
    <<: *app
    restart: unless-stopped
    command: php /var/www/worker.php
    user: www-data
    stop_signal: SIGTERM

  migrate:
    <<: *app
    command: php /var/www/migrate.php
    user: www-data
    depends_on:
      db:
        condition: service_healthy

  db:
    image: lab/mariadb
    restart: unless-stopped
    environment:
      MARIADB_DATABASE: shop
      MARIADB_USER: shop
      MARIADB_PASSWORD_FILE: /run/secrets/db_password
      MARIADB_ROOT_PASSWORD_FILE: /run/secrets/db_root_password
    secrets:
      - db_password
      - db_root_password
    volumes:
      - db:/var/lib/mysql
    healthcheck:
      test: [CMD, healthcheck.sh, --connect, --innodb_initialized]
      interval: 5s
      start_period: 10m

volumes:
  db:

secrets:
  db_password:
    file: ./db_password.txt
  db_root_password:
    file: ./db_root_password.txt
