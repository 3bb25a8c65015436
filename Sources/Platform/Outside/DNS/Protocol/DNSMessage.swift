/// A DNS message (RFC 1035 §4.1). In an update, the four sections are zone, prerequisites, updates and additional data.
public struct DNSMessage: Hashable, Sendable {
    /// An entry of the question section, of class IN.
    struct Question: Hashable, Sendable {
        var name: String
        var kind: DNSRecord.Kind
    }

    /// The RCODE values (RFC 1035 §4.1.1, RFC 2136 §2.2).
    public enum ResponseCode: UInt16, Sendable {
        case noError, formatError, serverFailure, nameError, notImplemented, refused
        case nameExists, recordSetExists, recordSetMissing, notAuthorized, notInZone
    }

    /// Bits of the header's second word.
    enum Flag {
        static let response: UInt16 = 0x8000
        static let opcodeMask: UInt16 = 0x7800
        static let updateOpcode: UInt16 = 5 << 11
        static let authoritative: UInt16 = 0x0400
        static let truncated: UInt16 = 0x0200
        static let recursionDesired: UInt16 = 0x0100
    }

    var id = UInt16.random(in: .min ... .max)
    var flags: UInt16 = 0
    var questions: [Question] = []
    /// The answer section.
    public internal(set) var answers: [DNSRecord] = []
    /// The authority section.
    public internal(set) var authorities: [DNSRecord] = []
    var additionals: [DNSRecord] = []

    /// The response code; nil for one that is unknown.
    public var responseCode: ResponseCode? { ResponseCode(rawValue: flags & 0xF) }
    /// Whether the server is an authority for the name.
    public var isAuthoritative: Bool { flags & Flag.authoritative != 0 }

    /// Whether the server answered the question, if only with "no such name".
    var isAnswer: Bool { responseCode == .noError || responseCode == .nameError }

    /// The name that the aliases in the answer section lead to, from `name`.
    public func canonicalName(of name: String) -> String {
        var name = DNSName.normalized(name)
        for _ in 0..<16 {
            guard let target = answers.first(where: { $0.kind == .cname && $0.name == name })?.value else { break }
            name = target
        }
        return name
    }

    /// The answers of `kind` for `name`, after following aliases.
    public func records(named name: String, kind: DNSRecord.Kind) -> [DNSRecord] {
        let owner = kind == .cname ? DNSName.normalized(name) : canonicalName(of: name)
        return answers.filter { $0.kind == kind && $0.name == owner }
    }

    /// The answers of `type` for `name` as a record set; nil if there are none.
    func recordSet(named name: String, type: DNSRecordType) -> DNSRecordSet? {
        let records = records(named: name, kind: DNSRecord.Kind(type))
        return records.first.map {
            DNSRecordSet(name: name, type: type, ttl: Int($0.ttl), values: records.compactMap(\.value))
        }
    }

    /// Whether this is the response to `request`. Errors and responses to updates may omit the question.
    func isResponse(to request: DNSMessage) -> Bool {
        let mayOmitQuestion = !isAnswer || request.flags & Flag.opcodeMask == Flag.updateOpcode
        return id == request.id && flags & Flag.response != 0 && (flags ^ request.flags) & Flag.opcodeMask == 0
            && (questions == request.questions || (questions.isEmpty && mayOmitQuestion))
    }
}
