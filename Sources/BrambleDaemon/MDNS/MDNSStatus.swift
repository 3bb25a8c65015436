internal import Wire

/// Why the name can't be published just now.
enum MDNSProblem: Hashable, Sendable {
    /// The system has no message bus, or it can't be reached.
    case noBus(String)
    /// avahi-daemon is not on the bus.
    case avahiNotRunning
    /// It sets its machine's own name right.
    case avahiBusy
    /// It refused, and said why.
    case failed(String)
}

/// How it stands with the cluster's name on the LAN, as one node sees it.
enum MDNSStatus: Hashable, Sendable {
    /// It is being looked for.
    case starting
    /// This node says it, for these addresses of its own.
    case published([IPAddress])
    /// This node holds no floating address; by others' word the name has these of the cluster's.
    case watching([IPAddress])
    /// A stranger has it, at these addresses.
    case conflict(with: [IPAddress])
    /// It can't be said from here.
    case unavailable(MDNSProblem)

    /// Whether people are to be told of it, who were told of `last`.
    func shouldLog(after last: MDNSStatus?) -> Bool {
        switch (self, last) {
        case (.starting, _): false
        // Who says it is the holder's to tell, and a stranger's addresses come to be known one by one.
        case (.watching, .watching?), (.conflict, .conflict?): false
        default: self != last
        }
    }
}
