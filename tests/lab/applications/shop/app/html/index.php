<?php
// Stores the posted item, and prints the release and all columns of all orders.
require __DIR__ . '/../shop.php';
$db = connect();
if (isset($_POST['item'])) {
    $db->prepare('INSERT INTO orders (item) VALUES (?)')->execute([$_POST['item']]);
}
$orders = $db->query('SELECT * FROM orders ORDER BY item')->fetchAll(PDO::FETCH_NUM);
header('Content-Type: text/plain');
echo 'release ', RELEASE, ':', implode(',', array_map(fn ($row) => ' ' . implode(' ', $row), $orders));
