public import Wire

/// Why avahi-daemon did not do what it was asked.
public enum AvahiError: Error, Hashable, Sendable, CustomStringConvertible {
    /// It is not on the bus.
    case notRunning
    /// This machine says other records of the name, its own host name's perhaps.
    case collision
    /// Whatever else, in its words or the bus's.
    case other(String)

    /// For people.
    public var description: String {
        switch self {
        case .notRunning: "avahi-daemon isn't running"
        case .collision: "this machine already uses the name for something else"
        case .other(let text): "avahi-daemon: \(text)"
        }
    }
}

/// Speaks to avahi-daemon over its D-Bus interface: publishes records, and hears of those of others.
///
/// Used on one thread, which waits for each answer, for two seconds at most. Avahi takes back all that was published
/// when this value goes away, and when its process dies.
public final class AvahiClient {
    /// What avahi-daemon is doing (AvahiServerState).
    public enum ServerState: Int32, Hashable, Sendable {
        case invalid, registering, running, collision, failure
    }

    /// Something that happened.
    public enum Event: Hashable, Sendable {
        /// avahi-daemon is on the bus, and knows nothing of us.
        case daemonStarted
        /// It has gone, with all that was published.
        case daemonStopped
        /// It does something else now.
        case stateChanged(ServerState)
        /// Somebody says this record.
        case recordAdded(DiscoveredRecord)
        /// Nobody says it any more.
        case recordRemoved(DiscoveredRecord)
        /// Whoever has such records has had the time to say so.
        case browseCompleted(MulticastRecordKey)
        /// What was published under this handle is withdrawn: somebody else's says something else, or it failed.
        case withdrawn(EntryGroup)
        /// It listens no more.
        case browserFailed(String)
    }

    /// Records that were published together.
    public struct EntryGroup: Hashable, Sendable {
        let path: String

        /// The handle of an object of Avahi's.
        public init(path: String) { self.path = path }
    }

    private static let serviceName = "org.freedesktop.Avahi"
    private static let serverInterface = "org.freedesktop.Avahi.Server"
    private static let entryGroupInterface = "org.freedesktop.Avahi.EntryGroup"
    private static let browserInterface = "org.freedesktop.Avahi.RecordBrowser"
    private static let busName = "org.freedesktop.DBus"
    /// AVAHI_IF_UNSPEC and AVAHI_PROTO_UNSPEC: on all interfaces, by both versions of IP.
    private static let unspecified = BusValue.int32(-1)
    /// AVAHI_LOOKUP_USE_MULTICAST and AVAHI_PUBLISH_USE_MULTICAST.
    private static let (lookUpByMulticast, publishByMulticast) = (UInt32(2), UInt32(256))
    private static let dnsClassIN = UInt16(1)

    private let connection: SystemBus
    /// avahi-daemon's own name on the bus: what others send is not its.
    private var owner: String?
    private var browsers: [String: MulticastRecordKey] = [:]

    /// Connects to the bus, and asks to be told when avahi-daemon comes and goes.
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

    /// To be watched for `interest`, which changes.
    public var descriptor: Int32 { connection.descriptor }

    /// What to watch the descriptor for.
    public var interest: Poller.Interest { connection.interest }

    /// When `readEvents()` is to be asked though the descriptor is not ready; past when there is something already.
    public var deadline: Instant? { connection.deadline }

    /// Whether avahi-daemon does something for this client.
    public var isBrowsing: Bool { !browsers.isEmpty }

    /// Looks whether avahi-daemon is on the bus; without it, that is the failure.
    public func findDaemon() throws(AvahiError) {
        owner = nil
        let getNameOwner = (Self.busName, "/org/freedesktop/DBus", Self.busName, "GetNameOwner")
        owner = try call(method: getNameOwner, [.string(Self.serviceName)]).readString()
    }

    /// Begins to watch over these records, and answers what avahi-daemon is doing.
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

    /// Has records said from now on.
    ///
    /// They are *shared* ones (RFC 6762 §2): several members may say the same name at a time, with one address or with
    /// several, and no two of them conflict. Unique ones would be probed for, a second after each take-over, and members
    /// that hold one address each, or that are parted and meet again, would take the name from each other. The price is
    /// that Avahi does not look for strangers with the name: whoever publishes must have watched first. No reverse record
    /// is made: the machine's own name is that of its addresses.
    public func publish(_ records: [MulticastRecord]) throws(AvahiError) -> EntryGroup {
        let handle = EntryGroup(path: try objectPath(of: callServer("EntryGroupNew")))
        do throws(AvahiError) {
            for record in records { try add(record, to: handle) }
            try call(method: (Self.serviceName, handle.path, Self.entryGroupInterface, "Commit"))
        } catch {
            try? withdraw(handle)
            throw error
        }
        return handle
    }

    private func add(_ record: MulticastRecord, to handle: EntryGroup) throws(AvahiError) {
        try call(
            method: (Self.serviceName, handle.path, Self.entryGroupInterface, "AddRecord"),
            [
                .int32(Int32(truncatingIfNeeded: record.interface)), Self.unspecified, .uint32(Self.publishByMulticast),
                .string(record.key.name), .uint16(Self.dnsClassIN), .uint16(record.key.kind.rawValue),
                .uint32(record.ttl), .bytes(record.data),
            ])
    }

    /// Takes records back; those who remember them are told (RFC 6762 §10.1).
    public func withdraw(_ handle: EntryGroup) throws(AvahiError) {
        try call(method: (Self.serviceName, handle.path, Self.entryGroupInterface, "Free"))
    }

    /// What has happened since the last call. Never blocks; throws when the bus is gone.
    public func readEvents() throws(SystemError) -> [Event] {
        var events: [Event] = []
        while let message = try connection.nextMessage() { events += handleSignal(message) }
        return events
    }

    private func handleSignal(_ message: BusMessage) -> [Event] {
        if message.sender == Self.busName, message.member == "NameOwnerChanged",
            message.readString() == Self.serviceName
        {
            let oldOwner = message.readString()
            let newOwner = message.readString()
            // Sent before it was looked for, and found.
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

    /// Interface, version of IP, name, class, type, content.
    private func parseRecord(_ message: BusMessage) -> DiscoveredRecord? {
        guard let key = browsers[message.path], let interface = message.readInt32(), let version = message.readInt32(),
            message.readString() != nil, message.readUInt16() != nil, message.readUInt16() != nil,
            let data = message.readBytes()
        else { return nil }
        return DiscoveredRecord(key: key, data: data, interface: interface, ipProtocol: version)
    }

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
