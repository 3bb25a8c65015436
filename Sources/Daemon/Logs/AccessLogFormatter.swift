internal import ControlAPI
internal import Settings
internal import WebServer
internal import Wire

/// Formats a request as a line of the access log.
struct AccessLogFormatter: Equatable {
    let format: Configuration.HTTP.LogFormat
    let anonymizesAddresses: Bool

    private struct Record: Codable {
        let time: String
        let address: String?
        let host: String
        /// Omitted if there is no user.
        let user: String?
        let request: String
        let status: UInt16
        let bytes: Int
        let referrer: String
        let agent: String
        let https: Bool
    }

    func line(_ entry: AccessLogEntry) -> String {
        let address = entry.address.map { anonymizesAddresses ? Self.anonymized($0) : $0 }
        switch format {
        case .combined:
            return
                "\(address.map(\.description) ?? "-") - \(Self.unquotedField(entry.user)) [\(LogOutput.timestamp(of: entry.time, "%d/%b/%Y:%H:%M:%S %z") ?? "-")] "
                + "\(Self.quoted(entry.request)) \(entry.status) \(entry.bytes) \(Self.quoted(entry.referrer)) "
                + Self.quoted(entry.userAgent)
        case .json:
            let record = Record(
                time: LogOutput.timestamp(of: entry.time, "%Y-%m-%dT%H:%M:%S%z") ?? "-", address: address?.description,
                host: entry.host, user: entry.user.isEmpty ? nil : entry.user,
                request: entry.request, status: entry.status, bytes: entry.bytes, referrer: entry.referrer,
                agent: entry.userAgent, https: entry.isSecure)
            return (try? JSONCoding.string(record)) ?? ""
        }
    }

    /// Truncates an address to its network prefix, which shows where a client is but not who.
    private static func anonymized(_ address: IPAddress) -> IPAddress {
        IPNetwork(address, prefix: address.isIPv4 ? 24 : 48).networkAddress
    }

    /// Escapes a value for an unquoted field, where a space would start the next field.
    private static func unquotedField(_ name: String) -> String {
        name.isEmpty ? "-" : String(quoted(name).dropFirst().dropLast()).replacing(" ", with: "\\x20")
    }

    /// Quotes and escapes text as Apache does, so that client input stays visible and inside its quotes.
    private static func quoted(_ text: String) -> String {
        if text.isEmpty { return "\"-\"" }
        var quoted: [UInt8] = [UInt8(ascii: "\"")]
        for byte in text.utf8 {
            switch byte {
            case UInt8(ascii: "\""), UInt8(ascii: "\\"): quoted += [UInt8(ascii: "\\"), byte]
            case 0x20..<0x7F: quoted.append(byte)
            default:
                let digits = String(byte, radix: 16)
                quoted += Array("\\x\(digits.count == 1 ? "0" : "")\(digits)".utf8)
            }
        }
        return String(decoding: quoted + [UInt8(ascii: "\"")], as: UTF8.self)
    }
}
