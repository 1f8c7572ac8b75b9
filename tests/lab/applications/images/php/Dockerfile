# Like php:apache. Its packages include WordPress, so that both images share one system.
FROM scratch
ADD system.tar /
RUN rm /var/www/html/index.html && chown www-data: /var/www/html && chmod 1777 /var/www/html \
 && ln -sf /dev/stderr /var/log/apache2/error.log && ln -sf /dev/stdout /var/log/apache2/access.log
COPY apache2-foreground /usr/local/bin/
WORKDIR /var/www/html
STOPSIGNAL SIGWINCH
EXPOSE 80
CMD ["apache2-foreground"]
