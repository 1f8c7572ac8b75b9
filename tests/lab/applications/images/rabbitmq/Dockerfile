# Like rabbitmq:management: the node's name, and so the folder of its data, follow the host name.
FROM scratch
ADD system.tar /
ENV PATH=/usr/lib/rabbitmq/bin:/usr/local/bin:/usr/sbin:/usr/bin HOME=/var/lib/rabbitmq LANG=C.UTF-8
# Idle schedulers do not spin, because all hosts of a lab share the processors.
ENV RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+S 1 +sbwt none +sbwtdcpu none +sbwtdio none"
RUN rm -f /var/lib/rabbitmq/.erlang.cookie && mkdir -p /etc/rabbitmq/conf.d \
 && echo '[rabbitmq_management].' >/etc/rabbitmq/enabled_plugins \
 && printf 'loopback_users.guest = false\nlog.console = true\n' >/etc/rabbitmq/conf.d/10-defaults.conf
COPY docker-entrypoint.sh /usr/local/bin/
VOLUME /var/lib/rabbitmq
EXPOSE 4369 5672 15672 25672
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["rabbitmq-server"]
