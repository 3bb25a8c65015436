internal import FoundationEssentials

/// The fields of etcd's JSON responses that Bramble reads. 64-bit numbers are strings, and zero values are left out.
struct EtcdResponse: Decodable {
    struct Header: Decodable {
        let revision: String?
        let term: String?

        enum CodingKeys: String, CodingKey {
            case revision
            case term = "raft_term"
        }
    }

    struct Pair: Decodable {
        let key: Data
        let value: Data?
        let lease: String?
        let created: String
        let modified: String

        var name: String { String(decoding: key, as: UTF8.self) }
        var text: String { String(decoding: value ?? Data(), as: UTF8.self) }

        enum CodingKeys: String, CodingKey {
            case key, value, lease
            case created = "create_revision"
            case modified = "mod_revision"
        }
    }

    struct Member: Decodable {
        let id: String
        let name: String?
        let peerURLs: [String]
        let isLearner: Bool?

        enum CodingKeys: String, CodingKey {
            case name, peerURLs, isLearner
            case id = "ID"
        }
    }

    struct Renewal: Decodable {
        let header: Header
        /// Nil if the lease has ended.
        let ttl: String?

        enum CodingKeys: String, CodingKey {
            case header
            case ttl = "TTL"
        }
    }

    let header: Header?
    let kvs: [Pair]?
    let members: [Member]?
    let succeeded: Bool?
    /// A new lease's.
    let id: String?
    /// The seconds that a lease has left; -1 if it has ended.
    let ttl: String?
    let result: Renewal?

    subscript(key: String) -> Pair? { kvs?.first { $0.name == key } }

    enum CodingKeys: String, CodingKey {
        case header, kvs, members, succeeded, result
        case id = "ID"
        case ttl = "TTL"
    }
}
