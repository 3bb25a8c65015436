internal import Wire

/// Why the name can't be published just now.
enum NameTrouble: Hashable, Sendable {
    /// The system has no message bus, or it can't be reached.
    case noBus(String)
    /// avahi-daemon is not on the bus.
    case absent
    /// It sets its machine's own name right.
    case busy
    /// It refused, and said why.
    case failed(String)
}

/// How it stands with the cluster's name on the LAN, as one node sees it.
enum NameStanding: Hashable, Sendable {
    /// It is being looked for.
    case starting
    /// This node says it, for these addresses of its own.
    case published([IPAddress])
    /// This node holds no floating address; by others' word the name has these of the cluster's.
    case others([IPAddress])
    /// A stranger has it, at these addresses.
    case taken(by: [IPAddress])
    /// It can't be said from here.
    case unavailable(NameTrouble)

    /// Whether people are to be told of it, who were told of `last`.
    func isNews(after last: NameStanding?) -> Bool {
        switch (self, last) {
        case (.starting, _): false
        // Who says it is the holder's to tell, and a stranger's addresses come to be known one by one.
        case (.others, .others?), (.taken, .taken?): false
        default: self != last
        }
    }
}
