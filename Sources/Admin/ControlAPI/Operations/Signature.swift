/// An operation's name, and the layout of its JSON. Other versions send and expect exactly this, so it never changes.
public struct Signature: Sendable {
    /// The max length of most requests, in bytes.
    public static let defaultMaxLength = 4096
    /// The max length of any request, in bytes. It has room for two documents of 1 MiB with their escapes.
    public static let maxLength = 4 << 20

    /// The values of `command`. A variant has a name of its own if an older daemon would ignore one of its fields.
    public let commands: [String]
    /// The value of `action` in the nested object, if several operations have the same command.
    public let action: String?
    let isNested: Bool
    let outputPath: [String]
    let maxLength: Int

    /// The input's fields stand beside the command: `{"command":"drain","node":"pi-oak"}`.
    /// - Parameter output: The path of the output in the reply. If it is empty, the output's fields stand beside `ok`.
    public static func flat(_ commands: String..., output: [String] = []) -> Self {
        Self(commands: commands, action: nil, isNested: false, outputPath: output, maxLength: defaultMaxLength)
    }

    /// The input is an object with the command's name: `{"command":"logs","logs":{"limit":10}}`.
    public static func nested(
        _ command: String, action: String? = nil, output: [String] = [], maxLength: Int = defaultMaxLength
    ) -> Self {
        Self(commands: [command], action: action, isNested: true, outputPath: output, maxLength: maxLength)
    }
}

extension ControlOperation {
    /// The request as one line of JSON, without the newline.
    public var line: String {
        get throws { try JSONCoding.string(RequestLine(input: self)) }
    }
}

/// A request as it is sent.
struct RequestLine<Input: ControlOperation>: Codable {
    let input: Input

    init(input: Input) { self.input = input }

    init(from decoder: any Decoder) throws {
        guard Input.signature.isNested else {
            input = try Input(from: decoder)
            return
        }
        let command = Input.signature.commands[0]
        let nested = try decoder.container(keyedBy: JSONKey.self).decodeIfPresent(Input.self, forKey: JSONKey(command))
        guard let input = nested ?? Input.defaultInput else { throw Refusal.missingAction(of: command) }
        self.input = input
    }

    func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: JSONKey.self)
        try fields.encode(input.command, forKey: JSONKey("command"))
        let inputEncoder = Input.signature.isNested ? fields.superEncoder(forKey: JSONKey(input.command)) : encoder
        if let action = Input.signature.action {
            var nested = inputEncoder.container(keyedBy: JSONKey.self)
            try nested.encode(action, forKey: JSONKey("action"))
        }
        try input.encode(to: inputEncoder)
    }
}

extension Refusal {
    static func missingAction(of command: String) -> Self { Self("the \"\(command)\" with its \"action\" is missing") }
}
