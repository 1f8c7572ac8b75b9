<?php
// Applies the migrations that the database lacks, and records each of its own runs. It does not wait
// for the database: depends_on promises a healthy one.
require __DIR__ . '/shop.php';
$db = connect();
$db->exec('CREATE TABLE IF NOT EXISTS runs (id SERIAL, version INT)');
$applied = (int) $db->query('SELECT MAX(version) FROM runs')->fetchColumn();
for ($version = $applied + 1; $version <= RELEASE; $version++) {
    foreach (file(__DIR__ . "/migrations/$version.sql") as $statement) {
        $db->exec($statement);
    }
}
$db->exec('INSERT INTO runs (version) VALUES (' . RELEASE . ')');
echo 'migrated to ', RELEASE, "\n";
