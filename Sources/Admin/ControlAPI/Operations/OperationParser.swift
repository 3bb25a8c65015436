internal import Settings
internal import Wire

/// Parses request lines. It never traps on any input, and its errors escape terminal control characters.
public struct OperationParser: Sendable {
    /// What selects the operation.
    private struct Header: Decodable {
        let command: String
        let action: String?

        init(from decoder: any Decoder) throws {
            let fields = try decoder.container(keyedBy: JSONKey.self)
            command = try fields.decode(String.self, forKey: JSONKey("command")).trimmed
            let nested = try? fields.nestedContainer(keyedBy: JSONKey.self, forKey: JSONKey(command))
            action = try? nested?.decode(String.self, forKey: JSONKey("action"))
        }
    }

    private let operations: [any ControlOperation.Type]

    /// Creates a parser that knows these operations.
    public init(_ operations: [any ControlOperation.Type]) { self.operations = operations }

    /// Returns the valid request in a line.
    public func parse(_ line: String) throws(Refusal) -> any ControlOperation {
        let header = try Self.header(of: line)
        let candidates = operations.filter { $0.signature.commands.contains(header.command) }
        guard let type = candidates.first(where: { [nil, header.action].contains($0.signature.action) }) else {
            if header.action == nil, !candidates.isEmpty { throw .missingAction(of: header.command) }
            let name = candidates.isEmpty ? header.command : "\(header.command) \(header.action ?? "")"
            throw Refusal(
                "unknown command \(TOMLNode.quoted(name, limit: 32)). If you have just updated bramble, restart the daemon"
            )
        }
        let request = try type.parse(line)
        guard request.command == header.command else {
            throw Refusal("these fields belong to the command \"\(request.command)\"")
        }
        return request
    }

    /// Returns the command of a line, whether it is known or not.
    public static func command(of line: String) throws(Refusal) -> String { try header(of: line).command }

    private static func header(of line: String) throws(Refusal) -> Header {
        guard line.utf8.count <= Signature.maxLength else {
            throw Refusal("the request is longer than \(Signature.maxLength >> 20) MiB")
        }
        guard let header = try? JSONCoding.decode(Header.self, from: line.utf8) else {
            throw Refusal("the request isn't a JSON object with a \"command\"")
        }
        return header
    }
}

extension ControlOperation {
    /// Returns the request as the daemon would parse its line: trimmed, and valid.
    public func validated() throws(Refusal) -> Self {
        guard let line = try? line else { throw Refusal("The request can't be encoded.") }
        return try Self.parse(line)
    }

    fileprivate static func parse(_ line: String) throws(Refusal) -> Self {
        guard line.utf8.count <= signature.maxLength else {
            throw Refusal("the request is longer than \(signature.maxLength) bytes")
        }
        var request: Self
        do {
            request = try TypedInput.decode(RequestLine<Self>.self, from: line.utf8).input
        } catch let refusal as Refusal {
            throw refusal
        } catch DecodingError.keyNotFound(let key, _) {
            throw Refusal("the \"\(key.stringValue)\" is missing")
        } catch {
            throw Refusal("a field of the request has the wrong type, or an unknown value")
        }
        try request.validate()
        return request
    }
}
