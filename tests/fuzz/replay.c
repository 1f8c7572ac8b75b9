/* replay FILE...: runs the fuzzer NAME once on each file tests/fuzz/seeds/NAME/.... It links the
 * sanitized objects, so CI needs no build for libFuzzer. The Makefile renames each fuzzer's entry
 * point to replay_fuzz_NAME. If a fuzzer fails, the last line before the crash names the file. */
#include <dlfcn.h>
#include <libgen.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/mem.h"

typedef int fuzzer_entry(const uint8_t *data, size_t size);

static fuzzer_entry *fuzzer_of(const char *path)
{
	char copy[1024];
	char name[1024];

	(void)snprintf(copy, sizeof(copy), "%s", path);
	(void)snprintf(name, sizeof(name), "replay_fuzz_%s", basename(dirname(copy)));
	return (fuzzer_entry *)dlsym(RTLD_DEFAULT, name);
}

/* Runs the file's fuzzer on it. The buffer has the input's exact size, so that the sanitizer
 * detects a read beyond it. */
static bool is_replayed(const char *path)
{
	fuzzer_entry *fuzzer = fuzzer_of(path);
	struct stat status;
	FILE *file = fuzzer && stat(path, &status) == 0 ? fopen(path, "rb") : NULL;

	if (!file)
		return false;

	size_t size = (size_t)status.st_size;
	uint8_t *data = mem_new(size);
	bool is_read = fread(data, 1, size, file) == size;

	(void)fclose(file);
	if (is_read)
		fuzzer(data, size);
	mem_free(data);
	return is_read;
}

int main(int argc, char **argv)
{
	int failed = 0;

	for (int i = 1; i < argc; i++) {
		(void)fprintf(stderr, "%s\n", argv[i]);
		if (is_replayed(argv[i]))
			continue;
		(void)fprintf(stderr, "FAIL  %s has no fuzzer, or cannot be read\n", argv[i]);
		failed++;
	}
	(void)printf("%d passed, %d failed\n", argc - 1 - failed, failed);
	return failed > 0;
}
