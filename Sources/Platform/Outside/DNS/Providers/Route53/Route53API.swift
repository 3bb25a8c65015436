/// The calls of Route 53's API for zones and record sets.
struct Route53API: Sendable {
    static let maxPages = 50

    let connection: Route53Connection
    let zones = ZoneCache<String>(missingZoneAdvice: "Create a public hosted zone for it at Route 53")

    init(
        accessKeyID: String, secretAccessKey: String, endpoint: String?, http: any OutsideHTTPTransport,
        interval: Duration = Route53Connection.requestInterval
    ) {
        let signer = SigV4Signer(
            accessKeyID: accessKeyID, secretAccessKey: secretAccessKey, region: "us-east-1", service: "route53")
        connection = Route53Connection(signer: signer, endpoint: endpoint, http: http, interval: interval)
    }

    /// The ID of the public hosted zone of this name.
    func zoneID(named name: String) async throws(DNSProviderError) -> String? {
        var (ids, query) = ([String](), [("dnsname", name + ".")])
        for _ in 0..<Self.maxPages {
            // The list begins at the name, and goes on with other zones.
            let page = try await connection.send("GET", "/hostedzonesbyname", query: query + [("maxitems", "10")])
            for zone in try Self.items("HostedZones", in: page)
            where zone["Name"].map({ DNSName.normalized($0.text) }) == name
                && zone["Config"]?["PrivateZone"]?.text != "true"
            {
                ids.append(Self.id(of: zone))
            }
            guard page["IsTruncated"]?.text == "true", let next = page["NextDNSName"]?.text,
                DNSName.normalized(next) == name, let nextID = page["NextHostedZoneId"]?.text
            else {
                guard ids.count > 1 else { return ids.first }
                throw .refused("Route 53 has \(ids.count) public hosted zones named \(name). Delete the unused ones")
            }
            query = [("dnsname", next), ("hostedzoneid", nextID)]
        }
        throw Self.tooManyPages
    }

    /// The record sets of all types at `name`. Throws `cname` if one is a CNAME.
    func recordSets(named name: String, in zone: String) async throws(DNSProviderError) -> [Route53RecordSet] {
        var sets: [Route53RecordSet] = []
        var query = [("name", (name.hasPrefix("*") ? "\\052" + name.dropFirst() : name) + ".")]
        for _ in 0..<Self.maxPages {
            let page = try await send("GET", "/rrset", in: zone, query: query + [("maxitems", "20")])
            sets += try Self.items("ResourceRecordSets", in: page).map(Route53RecordSet.init).filter { $0.name == name }
            guard page["IsTruncated"]?.text == "true", let next = page["NextRecordName"]?.text,
                Route53RecordSet.name(fromListed: next) == name
            else {
                if let alias = sets.first(where: { $0.type == "CNAME" }) {
                    throw .cname(at: name, target: alias.values.first)
                }
                return sets
            }
            query = [("name", next)]
            if let type = page["NextRecordType"]?.text { query.append(("type", type)) }
            if let identifier = page["NextRecordIdentifier"]?.text { query.append(("identifier", identifier)) }
        }
        throw Self.tooManyPages
    }

    /// Replaces `old` by `new` in one transaction, which fails unless `old` is current. Returns the change's ID.
    func replace(
        _ old: [Route53RecordSet], by new: [Route53RecordSet], in zone: String
    ) async throws(DNSProviderError) -> String {
        let changes = XMLTree("Changes", children: old.map { $0.change(.delete) } + new.map { $0.change(.create) })
        let body = XMLTree("ChangeResourceRecordSetsRequest", children: [XMLTree("ChangeBatch", children: [changes])])
        guard let info = try await send("POST", "/rrset/", in: zone, body: body)["ChangeInfo"] else {
            throw Self.unknownFormat
        }
        return Self.id(of: info)
    }

    /// Whether all of Route 53's name servers have the change.
    func isInSync(changeID: String) async throws(DNSProviderError) -> Bool {
        try await connection.send("GET", "/change/\(changeID)")["ChangeInfo"]?["Status"]?.text == "INSYNC"
    }

    /// The children of a list element. A response without it is no empty list.
    static func items(_ list: String, in page: XMLTree) throws(DNSProviderError) -> [XMLTree] {
        guard let element = page[list] else { throw unknownFormat }
        return element.children
    }

    /// An element's `Id` without a prefix such as `/hostedzone/`, encoded for a path.
    static func id(of element: XMLTree) -> String {
        URLEncoding.encode(String(element["Id"]?.text.split(separator: "/").last ?? ""))
    }

    static let unknownFormat = DNSProviderError.transient("Route 53's answer has an unknown format")
    static let tooManyPages = DNSProviderError.refused("Route 53's list has more than \(maxPages) pages")

    private func send(
        _ method: String, _ path: String, in zone: String, query: [(String, String)] = [], body: XMLTree? = nil
    ) async throws(DNSProviderError) -> XMLTree {
        do {
            return try await connection.send(method, "/hostedzone/\(zone)\(path)", query: query, body: body)
        } catch {
            if case .refused = error { zones.removeAll() }
            throw error
        }
    }
}
