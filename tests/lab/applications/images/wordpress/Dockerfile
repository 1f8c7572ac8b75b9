# Like wordpress:apache: the first start copies WordPress into the volume, which also gets the uploads.
FROM lab/php
RUN find /usr/share/wordpress -xtype l -delete && rm -f /usr/share/wordpress/.htaccess
COPY wp-config.php /usr/share/wordpress/
COPY docker-entrypoint.sh /usr/local/bin/
VOLUME /var/www/html
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["apache2-foreground"]
