internal import Wire

/// The reason why the mDNS name cannot be published at the moment.
enum MDNSProblem: Hashable, Sendable {
    /// The system D-Bus is missing or unreachable.
    case noBus(String)
    /// avahi-daemon is not on the bus.
    case avahiNotRunning
    /// Avahi is still resolving a problem with the machine's own host name.
    case avahiBusy
    /// Avahi has reported this error.
    case failed(String)
}

/// The status of the cluster's mDNS name, as one node sees it.
enum MDNSStatus: Hashable, Sendable {
    /// The node is connecting to Avahi or checking for conflicts.
    case starting
    /// This node publishes the name for these addresses.
    case published([IPAddress])
    /// This node holds no floating address. Other nodes publish the name for these addresses.
    case watching([IPAddress])
    /// A foreign host uses the name for these addresses.
    case conflict(with: [IPAddress])
    /// This node cannot publish the name.
    case unavailable(MDNSProblem)

    /// Whether this status is worth logging when `last` was logged before.
    func shouldLog(after last: MDNSStatus?) -> Bool {
        switch (self, last) {
        case (.starting, _): false
        // The holder logs who publishes the name, and a foreign host's addresses are discovered one by one.
        case (.watching, .watching?), (.conflict, .conflict?): false
        default: self != last
        }
    }
}
