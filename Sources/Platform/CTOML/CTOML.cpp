#include "CTOML.h"

// Header-only, so nodes need no shared library.
#define TOML_ENABLE_FORMATTERS 0
#include <toml++/toml.h>

struct CTOMLDocument {
    toml::table root;
    std::optional<toml::parse_error> error;
};

static const toml::node &unwrap(const CTOMLNode *node) { return *reinterpret_cast<const toml::node *>(node); }
static const CTOMLNode *wrap(const toml::node &node) { return reinterpret_cast<const CTOMLNode *>(&node); }

CTOMLDocument *ctoml_parse(const char *text) {
    try {
        return new CTOMLDocument{toml::parse(text), std::nullopt};
    } catch (const toml::parse_error &error) {
        return new CTOMLDocument{toml::table(), error};
    }
}

void ctoml_free(CTOMLDocument *document) { delete document; }

const CTOMLNode *ctoml_root(const CTOMLDocument *document) { return document->error ? nullptr : wrap(document->root); }
const char *ctoml_error_description(const CTOMLDocument *document) { return document->error.value().what(); }
size_t ctoml_error_line(const CTOMLDocument *document) { return document->error.value().source().begin.line; }

CTOMLType ctoml_type(const CTOMLNode *node) {
    switch (unwrap(node).type()) {
    case toml::node_type::string: return CTOMLTypeString;
    case toml::node_type::integer: return CTOMLTypeInteger;
    case toml::node_type::floating_point: return CTOMLTypeFloat;
    case toml::node_type::boolean: return CTOMLTypeBoolean;
    case toml::node_type::array: return CTOMLTypeArray;
    case toml::node_type::table: return CTOMLTypeTable;
    default: return CTOMLTypeDateTime;
    }
}

const char *ctoml_string(const CTOMLNode *node) { return unwrap(node).ref<std::string>().c_str(); }
int64_t ctoml_integer(const CTOMLNode *node) { return unwrap(node).ref<int64_t>(); }
double ctoml_float(const CTOMLNode *node) { return unwrap(node).ref<double>(); }
bool ctoml_boolean(const CTOMLNode *node) { return unwrap(node).ref<bool>(); }

size_t ctoml_child_count(const CTOMLNode *node) {
    if (auto array = unwrap(node).as_array()) return array->size();
    if (auto table = unwrap(node).as_table()) return table->size();
    return 0;
}

void ctoml_children(const CTOMLNode *node, CTOMLChild *children) {
    if (auto array = unwrap(node).as_array()) {
        for (auto &element : *array) *children++ = {"", wrap(element)};
    } else if (auto table = unwrap(node).as_table()) {
        for (auto &&[key, value] : *table) *children++ = {key.data(), wrap(value)};
    }
}
