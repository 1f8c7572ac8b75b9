<?php
// Marks each new order with this worker's release.
require __DIR__ . '/shop.php';
pcntl_async_signals(true);
pcntl_signal(SIGTERM, fn () => exit(0));
for (;; sleep(1)) {
    try {
        connect()->exec('UPDATE orders SET shipped_by = ' . RELEASE . ' WHERE shipped_by IS NULL');
    } catch (PDOException $error) {
        error_log($error->getMessage());
    }
}
