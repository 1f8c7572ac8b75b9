FROM lab/php
COPY . /var/www/
