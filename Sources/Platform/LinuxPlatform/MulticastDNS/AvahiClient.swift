public import Wire

/// An error from a request to avahi-daemon.
public enum AvahiError: Error, Hashable, Sendable, CustomStringConvertible {
    /// avahi-daemon is not on the bus.
    case notRunning
    /// This machine already publishes other records for the name, possibly as its host name.
    case collision
    /// Any other error, with the message from Avahi or D-Bus.
    case other(String)

    /// A human-readable message.
    public var description: String {
        switch self {
        case .notRunning: "avahi-daemon isn't running"
        case .collision: "this machine already uses the name for something else"
        case .other(let text): "avahi-daemon: \(text)"
        }
    }
}

/// A D-Bus client for avahi-daemon that publishes mDNS records and browses for those of other hosts.
///
/// Use it from one thread. Each call blocks for at most two seconds. Avahi withdraws all published records when this
/// object is deinitialized or the process dies.
public final class AvahiClient {
    /// The state of avahi-daemon (AvahiServerState).
    public enum ServerState: Int32, Hashable, Sendable {
        case invalid, registering, running, collision, failure
    }

    /// An event from avahi-daemon or the bus.
    public enum Event: Hashable, Sendable {
        /// avahi-daemon joined the bus, and has no state for this client.
        case daemonStarted
        /// avahi-daemon left the bus, and all published records are gone.
        case daemonStopped
        /// The server state changed.
        case stateChanged(ServerState)
        /// A browsed record appeared (ItemNew).
        case recordAdded(DiscoveredRecord)
        /// A browsed record disappeared (ItemRemove).
        case recordRemoved(DiscoveredRecord)
        /// The initial browse for this key is complete: all hosts have had time to respond (AllForNow).
        case browseCompleted(MulticastRecordKey)
        /// The entry group was withdrawn, because of a collision with another host's records or a failure.
        case withdrawn(EntryGroup)
        /// A record browser failed, with this message.
        case browserFailed(String)
    }

    /// A handle to an Avahi entry group: records that were published together.
    public struct EntryGroup: Hashable, Sendable {
        let path: String

        /// Creates a handle from a D-Bus object path.
        public init(path: String) { self.path = path }
    }

    private static let serviceName = "org.freedesktop.Avahi"
    private static let serverInterface = "org.freedesktop.Avahi.Server"
    private static let entryGroupInterface = "org.freedesktop.Avahi.EntryGroup"
    private static let browserInterface = "org.freedesktop.Avahi.RecordBrowser"
    private static let busName = "org.freedesktop.DBus"
    /// AVAHI_IF_UNSPEC and AVAHI_PROTO_UNSPEC: all interfaces, both IP versions.
    private static let unspecified = BusValue.int32(-1)
    /// AVAHI_LOOKUP_USE_MULTICAST and AVAHI_PUBLISH_USE_MULTICAST.
    private static let (lookUpByMulticast, publishByMulticast) = (UInt32(2), UInt32(256))
    private static let dnsClassIN = UInt16(1)

    private let connection: SystemBus
    /// avahi-daemon's unique bus name. Signals from other senders are ignored.
    private var owner: String?
    /// The key that each record browser looks for, by object path.
    private var browsers: [String: MulticastRecordKey] = [:]

    /// Connects to the system bus and subscribes to avahi-daemon's start, stop and state changes.
    public init() throws(SystemError) {
        connection = try SystemBus()
        do throws(BusError) {
            try addMatch(
                "sender='\(Self.busName)',interface='\(Self.busName)',member='NameOwnerChanged',arg0='\(Self.serviceName)'"
            )
            try addMatch("sender='\(Self.serviceName)',interface='\(Self.serverInterface)',member='StateChanged'")
        } catch {
            throw SystemError(operation: "use the system's message bus (D-Bus)", code: error.code)
        }
    }

    /// The file descriptor to poll for `interest`.
    public var descriptor: Int32 { connection.descriptor }

    /// The events to poll the descriptor for. They change over time.
    public var interest: Poller.Interest { connection.interest }

    /// When to call `readEvents()` even if the descriptor is not ready; in the past if messages are already queued.
    public var deadline: Instant? { connection.deadline }

    /// Whether this client has active record browsers.
    public var isBrowsing: Bool { !browsers.isEmpty }

    /// Looks up avahi-daemon's unique bus name. Throws `notRunning` if the daemon is not on the bus.
    public func findDaemon() throws(AvahiError) {
        owner = nil
        let getNameOwner = (Self.busName, "/org/freedesktop/DBus", Self.busName, "GetNameOwner")
        owner = try call(method: getNameOwner, [.string(Self.serviceName)]).readString()
    }

    /// Starts browsing for the given records and returns the server state.
    public func startBrowsing(for keys: [MulticastRecordKey]) throws(AvahiError) -> ServerState {
        browsers = [:]
        try findDaemon()
        let state = try callServer("GetState").readInt32()
        for key in keys {
            let arguments: [BusValue] = [
                Self.unspecified, Self.unspecified, .string(key.name), .uint16(Self.dnsClassIN),
                .uint16(key.kind.rawValue),
                .uint32(Self.lookUpByMulticast),
            ]
            browsers[try objectPath(of: callServer("RecordBrowserNew", arguments))] = key
        }
        return state.flatMap(ServerState.init) ?? .invalid
    }

    /// Publishes records in a new entry group.
    ///
    /// The records are *shared* (RFC 6762 §2), so several members can publish the same name, with the same or different
    /// addresses, without conflict. Unique records would be probed for a second after each takeover, and members that
    /// hold one address each, or that rejoin after a partition, would take the name from each other. In exchange, Avahi
    /// does not detect foreign hosts with the name, so the caller must browse for it first. No reverse record is added:
    /// the addresses resolve to the machine's host name.
    public func publish(_ records: [MulticastRecord]) throws(AvahiError) -> EntryGroup {
        let group = EntryGroup(path: try objectPath(of: callServer("EntryGroupNew")))
        do throws(AvahiError) {
            for record in records { try add(record, to: group) }
            try call(method: (Self.serviceName, group.path, Self.entryGroupInterface, "Commit"))
        } catch {
            try? withdraw(group)
            throw error
        }
        return group
    }

    private func add(_ record: MulticastRecord, to group: EntryGroup) throws(AvahiError) {
        try call(
            method: (Self.serviceName, group.path, Self.entryGroupInterface, "AddRecord"),
            [
                .int32(Int32(truncatingIfNeeded: record.interface)), Self.unspecified, .uint32(Self.publishByMulticast),
                .string(record.key.name), .uint16(Self.dnsClassIN), .uint16(record.key.kind.rawValue),
                .uint32(record.ttl), .bytes(record.data),
            ])
    }

    /// Withdraws records. Avahi sends goodbye packets to clear other hosts' caches (RFC 6762 §10.1).
    public func withdraw(_ group: EntryGroup) throws(AvahiError) {
        try call(method: (Self.serviceName, group.path, Self.entryGroupInterface, "Free"))
    }

    /// Returns the events since the last call. Never blocks; throws if the bus connection is lost.
    public func readEvents() throws(SystemError) -> [Event] {
        var events: [Event] = []
        while let message = try connection.nextMessage() { events += handleSignal(message) }
        return events
    }

    /// Converts a D-Bus signal to events, and tracks avahi-daemon's bus name.
    private func handleSignal(_ message: BusMessage) -> [Event] {
        if message.sender == Self.busName, message.member == "NameOwnerChanged",
            message.readString() == Self.serviceName
        {
            let oldOwner = message.readString()
            let newOwner = message.readString()
            // `findDaemon` already found this owner after the signal was sent.
            if newOwner == owner { return [] }
            (owner, browsers) = (newOwner == "" ? nil : newOwner, [:])
            return (oldOwner == "" ? [] : [.daemonStopped]) + (newOwner == "" ? [] : [.daemonStarted])
        }
        guard message.sender == owner else { return [] }
        switch (message.interface, message.member) {
        case (Self.serverInterface, "StateChanged"):
            return [.stateChanged(message.readInt32().flatMap(ServerState.init) ?? .invalid)]
        // AVAHI_ENTRY_GROUP_COLLISION and AVAHI_ENTRY_GROUP_FAILURE.
        case (Self.entryGroupInterface, "StateChanged"):
            return [3, 4].contains(message.readInt32()) ? [.withdrawn(EntryGroup(path: message.path))] : []
        case (Self.browserInterface, "ItemNew"): return parseRecord(message).map { [.recordAdded($0)] } ?? []
        case (Self.browserInterface, "ItemRemove"): return parseRecord(message).map { [.recordRemoved($0)] } ?? []
        case (Self.browserInterface, "AllForNow"): return browsers[message.path].map { [.browseCompleted($0)] } ?? []
        case (Self.browserInterface, "Failure"):
            return [.browserFailed(message.readString() ?? "avahi-daemon can't look for names")]
        default: return []
        }
    }

    /// Parses a browser signal, whose arguments are interface, IP version, name, class, type and data.
    private func parseRecord(_ message: BusMessage) -> DiscoveredRecord? {
        guard let key = browsers[message.path], let interface = message.readInt32(), let version = message.readInt32(),
            message.readString() != nil, message.readUInt16() != nil, message.readUInt16() != nil,
            let data = message.readBytes()
        else { return nil }
        return DiscoveredRecord(key: key, data: data, interface: interface, ipProtocol: version)
    }

    /// Subscribes to the D-Bus signals that match a rule.
    private func addMatch(_ rule: String) throws(BusError) {
        try connection.call(
            Self.busName, "/org/freedesktop/DBus", Self.busName, "AddMatch", [.string("type='signal',\(rule)")])
    }

    private func callServer(_ member: String, _ arguments: [BusValue] = []) throws(AvahiError) -> BusMessage {
        try call(method: (Self.serviceName, "/", Self.serverInterface, member), arguments)
    }

    private func objectPath(of reply: BusMessage) throws(AvahiError) -> String {
        guard let path = reply.readString("o") else { throw .other("its answer makes no sense") }
        return path
    }

    /// Destination, path, interface, member.
    private typealias Method = (String, String, String, String)

    @discardableResult
    private func call(method: Method, _ arguments: [BusValue] = []) throws(AvahiError) -> BusMessage {
        do throws(BusError) {
            return try connection.call(method.0, method.1, method.2, method.3, arguments)
        } catch {
            switch error.name {
            case "\(Self.busName).Error.NameHasNoOwner", "\(Self.busName).Error.ServiceUnknown": throw .notRunning
            case "\(Self.serviceName).CollisionError": throw .collision
            default: throw .other(error.message)
            }
        }
    }
}
