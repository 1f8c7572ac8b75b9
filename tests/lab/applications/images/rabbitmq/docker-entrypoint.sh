#!/bin/bash
# RabbitMQ itself reads RABBITMQ_DEFAULT_USER, RABBITMQ_DEFAULT_PASS and RABBITMQ_ERLANG_COOKIE.
set -e
[[ $1 = rabbitmq* && $(id -u) = 0 ]] || exec "$@"
find /var/lib/rabbitmq ! -user rabbitmq -exec chown rabbitmq: {} +
exec setpriv --reuid rabbitmq --regid rabbitmq --init-groups "$@"
