/// The update URL of a dyndns2 service, and how that service differs from the others.
struct DynDNS2Endpoint {
    enum Dialect {
        /// Both addresses are in `myip`.
        case common
        /// A family without a parameter gets the connection's address. The rate limit is per zone.
        case deSEC
        /// Each family is a record of its own, and takes its own request.
        case ovh
    }

    let dialect: Dialect
    private let start: String

    /// Takes a URL with or without a path.
    init(_ url: String) {
        let base = URLEncoding.base(url)
        let (authority, path) = URLEncoding.authorityAndPath(of: base)
        // The last label doesn't count, because `.ovh` is a top-level domain.
        let labels = Set(authority.lowercased().split(separator: ".").dropLast())
        let isOVH = !labels.isDisjoint(with: ["ovh", "ovhapis"])
        dialect = isOVH ? .ovh : labels.isDisjoint(with: ["dedyn", "desec"]) ? .common : .deSEC
        // The parameter is part of the original protocol, and OVH requires it.
        start = base + (path.isEmpty ? "/nic/update" : "") + "?system=dyndns"
    }

    /// The URL of an update. The parameters in `addresses` stay unencoded, as other clients send them.
    func url(hosts: [String], addresses: String) -> String {
        "\(start)&hostname=\(hosts.map { URLEncoding.encode($0) }.joined(separator: ","))&\(addresses)"
    }
}
