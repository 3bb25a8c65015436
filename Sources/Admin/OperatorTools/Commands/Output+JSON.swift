internal import ControlAPI

/// A command's result, which must encode as a JSON object. If the command failed, it also gets `ok` and `error`.
private struct JSONResult<Value: Encodable>: Encodable {
    let value: Value
    let failure: String?

    private enum Key: String, CodingKey { case ok, error }

    func encode(to encoder: any Encoder) throws {
        try value.encode(to: encoder)
        guard let failure else { return }
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(false, forKey: .ok)
        try container.encode(failure, forKey: .error)
    }
}

extension Output {
    /// Writes a result as one line of JSON. A `failure` adds the fields `ok` and `error`.
    package static func writeJSON(_ result: some Encodable, failure: String?) throws {
        writeLine(try JSONCoding.string(JSONResult(value: result, failure: failure)))
    }
}
