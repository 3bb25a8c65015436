import ClusterState
import Publishing
import Releases
import Wire

/// One change that the owner asks for.
struct Work: Hashable, Sendable, CustomStringConvertible {
    enum Subject: Hashable, Sendable {
        /// A hosted site, or the main site for nil.
        case site(HostName?)
        case setting(SettingKey)
        case token(String)
    }

    let subject: Subject
    /// A release's ID, a setting's value or a token's name; nil for a removal.
    let value: String?

    var description: String {
        switch subject {
        case .site(let host): "\(value?.prefix(8) ?? "no release") of \(host?.description ?? "the main site")"
        case .setting(let key): SettingEdit(key, to: value).text
        case .token(let name): value == nil ? "the revocation of \(name)" : "the token \(name)"
        }
    }
}

/// The progress of a command.
enum WorkEvent: Hashable, Sendable {
    case began(Work)
    /// The owner is told that the change is on the disks of the hosts with these names. Without any, it has failed.
    case ended(Work, storedOn: [String])
}

/// The sites and tokens in a set of records, without numbers and stamps.
struct RecordContents: Hashable, Sendable {
    /// The hosted sites that campaigns use.
    static let hostNames = ["a.example", "b.example"].compactMap { HostName($0) }

    /// Each site's published releases, the current one first, and each valid token's name.
    private var values: [Work.Subject: [String]] = [:]
    private(set) var tokens: Set<String> = []

    init() {}

    init(_ records: SharedRecords) {
        for host in [nil] + Self.hostNames {
            let editions = ReleaseList(records, of: host).releases.map(\.edition)
            values[.site(host)] = editions.filter { $0.number > 0 }.map(\.release.description)
        }
        tokens = Set(records.tokens.map(\.name))
        for name in tokens { values[.token(name)] = [name] }
    }

    subscript(subject: Work.Subject) -> [String] { values[subject] ?? [] }
}

/// A host's sites and tokens, and the commands for them since its process started.
struct WorkObservation: Hashable, Sendable {
    var contents = RecordContents()
    /// The release of the main site that is served.
    var served: ReleaseID?
    var events: [WorkEvent] = []

    /// Returns the value in force of a site or a token.
    func value(of subject: Work.Subject) -> String? {
        subject == .site(nil) ? served?.description : contents[subject].first
    }
}
