<?php
// Each setting comes from WORDPRESS_NAME, or from the file that WORDPRESS_NAME_FILE names.
$setting = function (string $name, string $default): string {
    $file = getenv("WORDPRESS_{$name}_FILE");
    return $file ? rtrim(file_get_contents($file)) : (getenv("WORDPRESS_$name") ?: $default);
};
define('DB_HOST', $setting('DB_HOST', 'mysql'));
define('DB_NAME', $setting('DB_NAME', 'wordpress'));
define('DB_USER', $setting('DB_USER', ''));
define('DB_PASSWORD', $setting('DB_PASSWORD', ''));
define('DB_CHARSET', 'utf8mb4');
define('WP_CONTENT_DIR', __DIR__ . '/wp-content');
define('WP_DEFAULT_THEME', 'twentytwentythree');
$table_prefix = $setting('TABLE_PREFIX', 'wp_');
if (($_SERVER['HTTP_X_FORWARDED_PROTO'] ?? '') === 'https') {
    $_SERVER['HTTPS'] = 'on';
}
eval($setting('CONFIG_EXTRA', ''));
require_once ABSPATH . 'wp-settings.php';
