internal import ClusterState
internal import ControlAPI
internal import Crypto
internal import FeatureKit
internal import JobCoordination
internal import Wire

/// What the nodes of a home must agree on before etcd runs. It is a job state, and each node keeps a copy beside its data.
///
/// It is only written when the first app needs data, when the owner forces a node to carry on, and for a major upgrade.
struct DataPlan: Codable, Hashable, Sendable {
    /// The databases as they were at the last major upgrade.
    struct Previous: Codable, Hashable, Sendable {
        let generation: String
        let major: Int
        let primary: String
    }

    /// Counts from 1.
    var number: Int
    /// Tells apart the plans that both sides of a split have made.
    var nonce: String
    /// The node that starts this generation's etcd, and has its first copy.
    var founder: String
    /// The generation whose data the founder carries on with; nil for an empty database.
    var parent: String?
    /// PostgreSQL's major version.
    var major: Int
    /// All passwords and keys are derived from it.
    var secret: String
    var previous: Previous?
    /// True if the founder makes this generation's data from a dump of `previous`.
    var isUpgrade: Bool?
    /// True if the first commit already waits for a replica. A takeover can't promise that.
    var startsStrict: Bool?
    /// Why the generation before, an upgrade, was taken back by itself.
    var failure: String?
    /// Nil in the plans of earlier versions, whose ports are those of the first tunnels. etcd stores them with its data.
    private var firstPort: UInt16?

    static let key = "data/plan"
    /// The key of the last generation whose etcd has run. After that, not even its founder may start another one.
    static let foundedKey = "data/founded"

    /// The key of the last generation whose upgrade has ended.
    static let upgradedKey = "data/upgraded"

    /// The key of the apps that have a database in this home. Unlike etcd, it can be read while the engines are stopped.
    static let databasesKey = "data/databases"
    /// The same for the folders that follow.
    static let foldersKey = "data/folders"

    /// The name of the generation, and of its folder on each node.
    var generation: String { "\(number)-\(nonce)" }

    /// The ports at which each node's engines listen. The script `client` knows both of PostgreSQL's.
    var ports: (etcd: UInt16, etcdPeer: UInt16, patroni: UInt16, postgres: UInt16) {
        let first = firstPort ?? 7390
        return (first, first &+ 1, first &+ 2, first &+ 3)
    }

    /// Makes the first plan for the nodes that gave `answers`. It has the earlier ports if one of them needs those.
    init(founder: NodeID, major: Int, for answers: [GetDataSupport.Output]) {
        firstPort = answers.allSatisfy { $0.readsPorts == true } ? 7440 : nil
        (number, nonce, secret) = (1, Self.random(bytes: 8), Self.random(bytes: 32))
        (self.founder, self.major) = ("\(founder)", major)
    }

    /// Returns the plan with which `founder` carries on alone, with its data of the generation `parent`.
    func successor(founder: NodeID, parent: String?) -> Self {
        var plan = self
        (plan.number, plan.nonce, plan.parent, plan.founder) = (number + 1, Self.random(bytes: 8), parent, "\(founder)")
        (plan.isUpgrade, plan.startsStrict, plan.failure) = (nil, nil, nil)
        return plan
    }

    /// Returns the plan with which the primary copies the databases into another major version.
    func upgraded(to major: Int, founder: NodeID, isStrict: Bool) -> Self {
        var plan = successor(founder: founder, parent: nil)
        (plan.major, plan.isUpgrade, plan.startsStrict) = (major, true, isStrict)
        plan.previous = Previous(generation: generation, major: self.major, primary: "\(founder)")
        return plan
    }

    /// Returns the plan with which `founder` carries on with its data from before the last upgrade; nil without one.
    func downgraded(founder: NodeID, failure: String? = nil) -> Self? {
        guard let previous else { return nil }
        var plan = successor(founder: founder, parent: previous.generation)
        (plan.major, plan.previous, plan.failure, plan.startsStrict) = (previous.major, nil, failure, startsStrict)
        return plan
    }

    /// Returns 32 bytes that only depend on the secret and the purpose.
    func derive(_ purpose: String) -> [UInt8] {
        Array(HMAC<SHA256>.authenticationCode(for: Array(purpose.utf8), using: SymmetricKey(data: Array(secret.utf8))))
    }

    /// Returns the password of one of PostgreSQL's roles. It is the same in later generations.
    func password(of role: String) -> String { Self.hexadecimal(derive("password \(role)").prefix(16)) }

    private static func random(bytes: Int) -> String { hexadecimal((0..<bytes).map { _ in .random(in: 0...255) }) }

    static func hexadecimal(_ bytes: some Sequence<UInt8>) -> String {
        bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}

extension SharedRecords {
    var dataPlan: DataPlan? { value(DataPlan.self, at: DataPlan.key) }
    /// Whether the founder of a plan still copies the databases of the one before.
    func isUpgrading(_ plan: DataPlan?) -> Bool {
        plan?.isUpgrade == true && value(String.self, at: DataPlan.upgradedKey) != plan?.generation
    }

    var databaseNames: [String] { value([String].self, at: DataPlan.databasesKey) ?? [] }
    var folderNames: [String] { value([String].self, at: DataPlan.foldersKey) ?? [] }
}
