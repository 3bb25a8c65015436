internal import Registry

/// An operation's typed output inside a ``ControlReply``, with its place in the JSON.
struct OperationOutput: Hashable, Sendable {
    let path: [String]
    let value: AnyValue
}

/// An output whose reply also has a message. `reply` must not be among its coding keys.
public protocol OutputWithReply {
    /// The reply that carries the output.
    var reply: ControlReply { get set }
}

extension ControlOperation {
    /// Makes the reply that carries an output.
    public static func reply(_ output: Output) -> ControlReply {
        if let reply = output as? ControlReply { return reply }
        var reply = (output as? any OutputWithReply)?.reply ?? .success()
        reply.output = OperationOutput(path: signature.outputPath, value: AnyValue(output))
        return reply
    }

    /// Returns the output in a reply to this operation; nil if it has none.
    public static func output(of reply: ControlReply) -> Output? {
        let output = reply as? Output ?? reply.output?.value.base as? Output
        guard var withReply = output as? any OutputWithReply else { return output }
        withReply.reply = reply
        return withReply as? Output
    }

    /// Decodes the line of a reply to this operation.
    public static func decodeReply(_ bytes: some Sequence<UInt8>) throws -> ControlReply {
        try JSONCoding.decode(ReceivedReply<Self>.self, from: bytes).reply
    }
}

extension ControlReply {
    /// The reply as it is sent, with its output.
    public var encodable: some Encodable { SentReply(reply: self) }

    /// The reply as one line of JSON, without the newline.
    public var line: String {
        get throws { try JSONCoding.string(encodable) }
    }
}

private struct SentReply: Encodable {
    let reply: ControlReply

    func encode(to encoder: any Encoder) throws {
        try reply.encode(to: encoder)
        guard let output = reply.output, let value = output.value.base as? any Encodable else { return }
        guard let last = output.path.last else { return try value.encode(to: encoder) }
        var fields = encoder.container(keyedBy: JSONKey.self)
        for name in output.path.dropLast() {
            fields = fields.nestedContainer(keyedBy: JSONKey.self, forKey: JSONKey(name))
        }
        try fields.encode(value, forKey: JSONKey(last))
    }
}

private struct ReceivedReply<Request: ControlOperation>: Decodable {
    var reply: ControlReply

    init(from decoder: any Decoder) throws {
        reply = try ControlReply(from: decoder)
        guard reply.ok, Request.Output.self != ControlReply.self else { return }
        let inner = try Request.signature.outputPath.reduce(decoder) {
            try $0.container(keyedBy: JSONKey.self).superDecoder(forKey: JSONKey($1))
        }
        reply.output = Request.reply(try inner.singleValueContainer().decode(Request.Output.self)).output
    }
}
