/// A `ResourceRecordSet` element. It is kept as it was listed, because a DELETE must repeat it exactly.
struct Route53RecordSet: Hashable, Sendable {
    /// A change of a batch.
    enum Action: String {
        case create = "CREATE"
        case delete = "DELETE"
    }

    /// The fields of a failover record set.
    struct Failover {
        var identifier: String
        var role: String
        var healthCheckID: String
    }

    let element: XMLTree

    /// Wraps a listed element.
    init(element: XMLTree) { self.element = element }

    /// Builds the element, in the order that Route 53's schema requires.
    init(_ set: DNSRecordSet, ttl: Int, failover: Failover? = nil) {
        var fields = [XMLTree("Name", set.name + "."), XMLTree("Type", set.type.rawValue)]
        if let failover {
            fields += [XMLTree("SetIdentifier", failover.identifier), XMLTree("Failover", failover.role)]
        }
        let records = set.values.map { value in
            let text = set.type == .txt ? TXTFormat.quoted(value, radix: 8) : value
            return XMLTree("ResourceRecord", children: [XMLTree("Value", text)])
        }
        fields += [XMLTree("TTL", "\(ttl)"), XMLTree("ResourceRecords", children: records)]
        if let failover { fields.append(XMLTree("HealthCheckId", failover.healthCheckID)) }
        element = XMLTree("ResourceRecordSet", children: fields)
    }

    /// The normalized name. Route 53 lists a wildcard as `\052`.
    var name: String { Self.name(fromListed: element["Name"]?.text ?? "") }
    var type: String { element["Type"]?.text ?? "" }
    var ttl: Int { element["TTL"].flatMap { Int($0.text) } ?? 0 }
    var identifier: String? { element["SetIdentifier"]?.text }
    var healthCheckID: String? { element["HealthCheckId"]?.text }

    /// Whether it is neither an alias nor part of a routing policy.
    var isSimple: Bool {
        identifier == nil && element["AliasTarget"] == nil && element["TrafficPolicyInstanceId"] == nil
    }

    /// The values as in a `DNSRecordSet`.
    var values: [String] {
        let texts = element.descendants(named: "Value").map(\.text)
        guard type == DNSRecordType.txt.rawValue else { return DNSRecordSet.normalized(texts, of: .a) }
        return DNSRecordSet.normalized(texts.map { TXTFormat.unquoted($0, radix: 8) }, of: .txt)
    }

    /// The `Change` element that applies `action` to this record set.
    func change(_ action: Action) -> XMLTree {
        XMLTree("Change", children: [XMLTree("Action", action.rawValue), element])
    }

    static func name(fromListed text: String) -> String {
        DNSName.normalized(String(decoding: TXTFormat.unescaped(text, radix: 8), as: UTF8.self))
    }
}
