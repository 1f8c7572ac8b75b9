<?php
define('RELEASE', (int) file_get_contents(__DIR__ . '/release'));

function connect(): PDO
{
    $password = rtrim(file_get_contents(getenv('DB_PASSWORD_FILE')));
    return new PDO('mysql:dbname=shop;host=' . getenv('DB_HOST'), 'shop', $password);
}
