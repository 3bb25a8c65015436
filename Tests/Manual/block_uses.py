"""Finds the calls of `block` in the tests that `make test` or `make test-all` runs, by reading their source."""

import ast
from collections.abc import Iterator


def marks(nodes: list[ast.expr]) -> set[str]:
    """The names in the `pytest.mark.NAME` of these expressions."""
    return {
        part.attr
        for node in nodes
        for part in ast.walk(node)
        if isinstance(part, ast.Attribute) and ast.unparse(part.value) == "pytest.mark"
    }


def is_in_make_test(folder: str, names: set[str]) -> bool:
    """Whether Tests/run selects a test with these marks, and its result counts."""
    return not names & {"slow", "card", "skip", "skipif", "xfail"} and (folder != "System" or "short" in names)


def uses(folder: str, source: str) -> Iterator[tuple[str, str]]:
    """The page and the words of each call in a test of this file, or in a function of this file that a test calls."""
    module = ast.parse(source)
    imports = [node for node in module.body if isinstance(node, ast.ImportFrom) and node.module in ("blocks", "reader")]
    if not any(each.name == "block" for node in imports for each in node.names):
        return
    functions = {node.name: node for node in module.body if isinstance(node, ast.FunctionDef)}
    of_file = [
        node.value
        for node in module.body
        if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == "pytestmark"
    ]
    pending = [
        name
        for name, function in functions.items()
        if name.startswith("test_") and is_in_make_test(folder, marks(of_file + function.decorator_list))
    ]
    while pending:
        function = functions.pop(pending.pop(), None)
        for call in ast.walk(function) if function else ():
            if not isinstance(call, ast.Call):
                continue
            pending.append(ast.unparse(call.func))
            if pending[-1] == "block":
                page, words = map(ast.literal_eval, call.args)
                yield page, words
