# Like mariadb: the first start creates the database and its user, while the port is still closed.
FROM scratch
ADD system.tar /
RUN useradd --system --uid 999 --user-group --home-dir /var/lib/mysql mysql \
 && install -d -o mysql -g mysql /var/lib/mysql /run/mysqld && mkdir -p /etc/mysql/mariadb.conf.d
COPY docker.cnf /etc/mysql/conf.d/
COPY docker-entrypoint.sh healthcheck.sh /usr/local/bin/
VOLUME /var/lib/mysql
EXPOSE 3306
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["mariadbd"]
