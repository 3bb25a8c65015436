public import Alerting

/// Where the names in `[dns]` point and why, as the home's worker last saw it.
///
/// It is also stored as a shared record, so fields that are added must be optional.
public struct DNSReport: Codable, Hashable, Sendable {
    /// One name.
    public struct Name: Codable, Hashable, Sendable {
        /// The name.
        public var name: String
        /// The home that it points to; nil if that is unknown, or if Route 53 decides.
        public var home: String?
        /// Its addresses, IPv4 first.
        public var addresses: [String]
        /// Why it points there, as a clause.
        public var why: String
        /// The homes that would take it over, preferred one first.
        public var standby: [String]
        /// The primary and the secondary home if Route 53's own failover decides.
        public var route53: [String]?
        /// Why Bramble leaves it alone and what to do, in full sentences.
        public var problem: String?

        /// Creates an entry.
        public init(name: String, home: String?, addresses: [String], why: String, standby: [String] = []) {
            (self.name, self.home, self.addresses, self.why, self.standby) = (name, home, addresses, why, standby)
        }
    }

    /// One of the homes that the names can point to.
    public struct Home: Codable, Hashable, Sendable {
        /// Its name.
        public var name: String
        /// Its public addresses; empty if they are unknown.
        public var addresses: [String]

        /// Creates an entry.
        public init(name: String, addresses: [String]) { (self.name, self.addresses) = (name, addresses) }
    }

    /// The provider, as in the settings.
    public var provider: String
    /// The shared names, and then this home's own one.
    public var names: [Name]
    /// The homes, preferred one first.
    public var homes: [Home]
    /// What is wrong and what to do, in full sentences.
    public private(set) var warnings: [String] = []
    /// The same as conditions; nil if there are none, or from an older version.
    public private(set) var conditions: [Condition]?

    /// Creates a report.
    public init(provider: String, names: [Name] = [], homes: [Home] = [], conditions: [Condition] = []) {
        (self.provider, self.names, self.homes) = (provider, names, homes)
        for condition in conditions { add(condition) }
    }

    /// Adds a problem.
    public mutating func add(_ condition: Condition) {
        warnings += condition.warnings
        // Without the properties that aren't encoded, a report is equal to its stored copy.
        conditions = (conditions ?? []) + [condition.with(\.warnings, []).with(\.delayFactor, 1)]
    }
}
