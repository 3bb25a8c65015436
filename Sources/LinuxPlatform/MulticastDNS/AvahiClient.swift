public import Wire

/// Why avahi-daemon did not do what it was asked.
public enum AvahiFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// It is not on the bus.
    case absent
    /// This machine says other records of the name, its own host name's perhaps.
    case collision
    /// Whatever else, in its words or the bus's.
    case other(String)

    /// For people.
    public var description: String {
        switch self {
        case .absent: "avahi-daemon isn't running"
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
    public enum News: Hashable, Sendable {
        /// avahi-daemon is on the bus, and knows nothing of us.
        case appeared
        /// It has gone, with all that was published.
        case vanished
        /// It does something else now.
        case server(ServerState)
        /// Somebody says this record.
        case found(HeardRecord)
        /// Nobody says it any more.
        case lost(HeardRecord)
        /// Whoever has such records has had the time to say so.
        case searched(RecordKey)
        /// What was published under this handle is withdrawn: somebody else's says something else, or it failed.
        case withdrawn(Handle)
        /// It listens no more.
        case deaf(String)
    }

    /// Records that were published together.
    public struct Handle: Hashable, Sendable {
        let path: String

        /// The handle of an object of Avahi's.
        public init(path: String) { self.path = path }
    }

    private static let service = "org.freedesktop.Avahi"
    private static let server = "org.freedesktop.Avahi.Server"
    private static let group = "org.freedesktop.Avahi.EntryGroup"
    private static let browser = "org.freedesktop.Avahi.RecordBrowser"
    private static let bus = "org.freedesktop.DBus"
    /// AVAHI_IF_UNSPEC and AVAHI_PROTO_UNSPEC: on all interfaces, by both versions of IP.
    private static let any = BusValue.int32(-1)
    /// AVAHI_LOOKUP_USE_MULTICAST and AVAHI_PUBLISH_USE_MULTICAST.
    private static let (lookUpByMulticast, publishByMulticast) = (UInt32(2), UInt32(256))
    private static let internet = UInt16(1)

    private let connection: SystemBus
    /// avahi-daemon's own name on the bus: what others send is not its.
    private var owner: String?
    private var watches: [String: RecordKey] = [:]

    /// Connects to the bus, and asks to be told when avahi-daemon comes and goes.
    public init() throws(SystemError) {
        connection = try SystemBus()
        do throws(BusError) {
            try listen("sender='\(Self.bus)',interface='\(Self.bus)',member='NameOwnerChanged',arg0='\(Self.service)'")
            try listen("sender='\(Self.service)',interface='\(Self.server)',member='StateChanged'")
        } catch {
            throw SystemError(call: "use the system's message bus (D-Bus)", code: error.code)
        }
    }

    /// To be watched for `interest`, which changes.
    public var descriptor: Int32 { connection.descriptor }

    /// What to watch the descriptor for.
    public var interest: Poller.Interest { connection.interest }

    /// When `news()` is to be asked though the descriptor is not ready; past when there is something already.
    public var deadline: Instant? { connection.deadline }

    /// Whether avahi-daemon does something for this client.
    public var isBegun: Bool { !watches.isEmpty }

    /// Looks whether avahi-daemon is on the bus; without it, that is the failure.
    public func find() throws(AvahiFailure) {
        owner = nil
        let whose = (Self.bus, "/org/freedesktop/DBus", Self.bus, "GetNameOwner")
        owner = try answer(to: whose, [.text(Self.service)]).text()
    }

    /// Begins to watch over these records, and answers what avahi-daemon is doing.
    public func begin(watching keys: [RecordKey]) throws(AvahiFailure) -> ServerState {
        watches = [:]
        try find()
        let state = try ask("GetState").int32()
        for key in keys {
            let arguments: [BusValue] = [
                Self.any, Self.any, .text(key.name), .uint16(Self.internet), .uint16(key.kind.rawValue),
                .uint32(Self.lookUpByMulticast),
            ]
            watches[try object(of: ask("RecordBrowserNew", arguments))] = key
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
    public func publish(_ records: [MulticastRecord]) throws(AvahiFailure) -> Handle {
        let handle = Handle(path: try object(of: ask("EntryGroupNew")))
        do throws(AvahiFailure) {
            for record in records { try add(record, to: handle) }
            try answer(to: (Self.service, handle.path, Self.group, "Commit"))
        } catch {
            try? withdraw(handle)
            throw error
        }
        return handle
    }

    private func add(_ record: MulticastRecord, to handle: Handle) throws(AvahiFailure) {
        try answer(
            to: (Self.service, handle.path, Self.group, "AddRecord"),
            [
                .int32(Int32(truncatingIfNeeded: record.interface)), Self.any, .uint32(Self.publishByMulticast),
                .text(record.key.name), .uint16(Self.internet), .uint16(record.key.kind.rawValue),
                .uint32(record.lifetime), .bytes(record.data),
            ])
    }

    /// Takes records back; those who remember them are told (RFC 6762 §10.1).
    public func withdraw(_ handle: Handle) throws(AvahiFailure) {
        try answer(to: (Self.service, handle.path, Self.group, "Free"))
    }

    /// What has happened since the last call. Never blocks; throws when the bus is gone.
    public func news() throws(SystemError) -> [News] {
        var news: [News] = []
        while let message = try connection.next() { news += read(message) }
        return news
    }

    private func read(_ message: BusMessage) -> [News] {
        if message.sender == Self.bus, message.member == "NameOwnerChanged", message.text() == Self.service {
            let before = message.text()
            let now = message.text()
            // Sent before it was looked for, and found.
            if now == owner { return [] }
            (owner, watches) = (now == "" ? nil : now, [:])
            return (before == "" ? [] : [.vanished]) + (now == "" ? [] : [.appeared])
        }
        guard message.sender == owner else { return [] }
        switch (message.interface, message.member) {
        case (Self.server, "StateChanged"): return [.server(message.int32().flatMap(ServerState.init) ?? .invalid)]
        // AVAHI_ENTRY_GROUP_COLLISION and AVAHI_ENTRY_GROUP_FAILURE.
        case (Self.group, "StateChanged"):
            return [3, 4].contains(message.int32()) ? [.withdrawn(Handle(path: message.path))] : []
        case (Self.browser, "ItemNew"): return record(message).map { [.found($0)] } ?? []
        case (Self.browser, "ItemRemove"): return record(message).map { [.lost($0)] } ?? []
        case (Self.browser, "AllForNow"): return watches[message.path].map { [.searched($0)] } ?? []
        case (Self.browser, "Failure"): return [.deaf(message.text() ?? "avahi-daemon can't look for names")]
        default: return []
        }
    }

    /// Interface, version of IP, name, class, type, content.
    private func record(_ message: BusMessage) -> HeardRecord? {
        guard let key = watches[message.path], let interface = message.int32(), let version = message.int32(),
            message.text() != nil, message.uint16() != nil, message.uint16() != nil, let data = message.bytes()
        else { return nil }
        return HeardRecord(key: key, data: data, interface: interface, version: version)
    }

    private func listen(_ rule: String) throws(BusError) {
        try connection.call(
            Self.bus, "/org/freedesktop/DBus", Self.bus, "AddMatch", [.text("type='signal',\(rule)")])
    }

    private func ask(_ member: String, _ arguments: [BusValue] = []) throws(AvahiFailure) -> BusMessage {
        try answer(to: (Self.service, "/", Self.server, member), arguments)
    }

    private func object(of answer: BusMessage) throws(AvahiFailure) -> String {
        guard let path = answer.text("o") else { throw .other("its answer makes no sense") }
        return path
    }

    /// Destination, path, interface, member.
    private typealias Method = (String, String, String, String)

    @discardableResult
    private func answer(to method: Method, _ arguments: [BusValue] = []) throws(AvahiFailure) -> BusMessage {
        do throws(BusError) {
            return try connection.call(method.0, method.1, method.2, method.3, arguments)
        } catch {
            switch error.name {
            case "\(Self.bus).Error.NameHasNoOwner", "\(Self.bus).Error.ServiceUnknown": throw .absent
            case "\(Self.service).CollisionError": throw .collision
            default: throw .other(error.text)
            }
        }
    }
}
