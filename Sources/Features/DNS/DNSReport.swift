internal import Alerting

/// Where the names in `[dns]` point and why, as the home's worker last saw it.
///
/// It is also stored as a shared record, so fields that are added must be optional.
struct DNSReport: Codable, Hashable, Sendable {
    /// One name.
    struct Name: Codable, Hashable, Sendable {
        /// The name.
        var name: String
        /// The home that it points to; nil if that is unknown, or if Route 53 decides.
        var home: String?
        /// Its addresses, IPv4 first.
        var addresses: [String]
        /// Why it points there, as a clause.
        var why: String
        /// The homes that would take it over, preferred one first.
        var standby: [String] = []
        /// The primary and the secondary home if Route 53's own failover decides.
        var route53: [String]?
        /// Why Bramble leaves it alone and what to do, in full sentences.
        var problem: String?
    }

    /// One of the homes that the names can point to.
    struct Home: Codable, Hashable, Sendable {
        /// Its name.
        var name: String
        /// Its public addresses; empty if they are unknown.
        var addresses: [String]
    }

    /// The provider, as in the settings.
    var provider: String
    /// The shared names, and then this home's own one.
    var names: [Name]
    /// The homes, preferred one first.
    var homes: [Home]
    /// What is wrong and what to do, in full sentences.
    private(set) var warnings: [String] = []
    /// The same as conditions; nil if there are none, or from an older version.
    private(set) var conditions: [Condition]?

    /// Creates a report.
    init(provider: String, names: [Name] = [], homes: [Home] = [], conditions: [Condition] = []) {
        (self.provider, self.names, self.homes) = (provider, names, homes)
        for condition in conditions { add(condition) }
    }

    /// Adds a problem.
    mutating func add(_ condition: Condition) {
        warnings += condition.warnings
        // Without the properties that aren't encoded, a report is equal to its stored copy.
        conditions = (conditions ?? []) + [condition.with(\.warnings, []).with(\.delayFactor, 1)]
    }
}
