/* The tables of payload.h. A secret's table differs from a config's only in one flag: its data is
 * hidden. */
#include "applets/lib/model/payload.h"
#include "model_private.h"

#define SPEC_ROWS(data_flags) \
	ROW(payload_spec, name, "Name", FIELD_STRING, 0), \
	ROW(payload_spec, labels, "Labels", FIELD_LABELS, 0), \
	ROW(payload_spec, data, "Data", FIELD_STRING, OMIT | (data_flags)), \
	ROW_TABLE(payload_spec, driver, "Driver", FIELD_POINTER, OMIT, &driver_table), \
	ROW_TABLE(payload_spec, templating, "Templating", FIELD_POINTER, OMIT, &driver_table), \
	{ 0 }

static const struct field secret_spec_fields[] = { SPEC_ROWS(FIELD_HIDDEN) };
const struct table secret_spec_table = {
	"SecretSpec", sizeof(struct payload_spec), offsetof(struct payload_spec, extra),
	secret_spec_fields,
};

static const struct field config_spec_fields[] = { SPEC_ROWS(0) };
const struct table config_spec_table = {
	"ConfigSpec", sizeof(struct payload_spec), offsetof(struct payload_spec, extra),
	config_spec_fields,
};

#define SOURCE_ROWS \
	ROW(payload, former, "Former", FIELD_STRINGS, SINCE(8) | FIELD_INTERNAL), \
	ROW(payload, sender, "Sender", FIELD_STRING, SINCE(8) | FIELD_INTERNAL), \
	ROW(payload, file, "File", FIELD_STRING, SINCE(8) | FIELD_INTERNAL)

static const struct field secret_fields[] = {
	ROW_TABLE(payload, meta, NULL, FIELD_FLAT, 0, &meta_table),
	ROW_TABLE(payload, spec, "Spec", FIELD_STRUCT, 0, &secret_spec_table),
	ROW(payload, replaced, "Replaced", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(payload, staged, "Staged", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(payload, superseded, "Superseded", FIELD_STRING, OMIT | FIELD_INTERNAL),
	SOURCE_ROWS,
	{ 0 },
};
const struct table secret_table = {
	"Secret", sizeof(struct payload), TABLE_NO_EXTRA, secret_fields,
};

static const struct field config_fields[] = {
	ROW_TABLE(payload, meta, NULL, FIELD_FLAT, 0, &meta_table),
	ROW_TABLE(payload, spec, "Spec", FIELD_STRUCT, 0, &config_spec_table),
	ROW(payload, replaced, "Replaced", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(payload, staged, "Staged", FIELD_BOOL, OMIT | FIELD_INTERNAL),
	ROW(payload, superseded, "Superseded", FIELD_STRING, OMIT | FIELD_INTERNAL),
	SOURCE_ROWS,
	{ 0 },
};
const struct table config_table = {
	"Config", sizeof(struct payload), TABLE_NO_EXTRA, config_fields,
};
