// A read-only C interface to toml++. Nodes and strings are valid until their document is freed.
#ifndef BRAMBLE_CTOML_H
#define BRAMBLE_CTOML_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif
#pragma clang assume_nonnull begin

typedef struct CTOMLDocument CTOMLDocument;
typedef struct CTOMLNode CTOMLNode;

typedef enum __attribute__((enum_extensibility(closed))) CTOMLType {
    CTOMLTypeString,
    CTOMLTypeInteger,
    CTOMLTypeFloat,
    CTOMLTypeBoolean,
    CTOMLTypeDateTime,
    CTOMLTypeArray,
    CTOMLTypeTable,
} CTOMLType;

/// Parses UTF-8 text. The result has a root or an error, and must be freed in both cases.
CTOMLDocument *ctoml_parse(const char *text);
void ctoml_free(CTOMLDocument *document);

/// The root table; null if the document has an error.
const CTOMLNode *_Nullable ctoml_root(const CTOMLDocument *document);
const char *ctoml_error_description(const CTOMLDocument *document);
size_t ctoml_error_line(const CTOMLDocument *document);

CTOMLType ctoml_type(const CTOMLNode *node);
const char *ctoml_string(const CTOMLNode *node);
int64_t ctoml_integer(const CTOMLNode *node);
double ctoml_float(const CTOMLNode *node);
bool ctoml_boolean(const CTOMLNode *node);

/// An element of an array, whose key is empty, or a field of a table.
typedef struct {
    const char *key;
    const CTOMLNode *node;
} CTOMLChild;

size_t ctoml_child_count(const CTOMLNode *node);
/// Writes `ctoml_child_count(node)` children.
void ctoml_children(const CTOMLNode *node, CTOMLChild *_Nullable children);

#pragma clang assume_nonnull end
#ifdef __cplusplus
}
#endif
#endif
