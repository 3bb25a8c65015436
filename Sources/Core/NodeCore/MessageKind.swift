internal import VRRP
internal import Wire

/// The first byte of a message, which selects its handler. Unknown kinds are counted and skipped, for forward
/// compatibility.
enum MessageKind {
    /// SWIM's messages.
    static let membership: ClosedRange<UInt8> = 0x10...0x1F
    /// An advertisement: the rest is the VRRP message of RFC 9568 §5.2.
    static let advertisement: UInt8 = 0x20
    /// Asks an address's holder whether it is alive, after the TCP connection to it closed. An Active node advertises.
    static let livenessQuery: UInt8 = 0x21
    /// The holder asks the receiver to take over a virtual router's addresses.
    static let handoverOffer: UInt8 = 0x22
    /// The former holder has released a virtual router's addresses.
    static let handoverComplete: UInt8 = 0x23
    /// An `AddressConflictReport`: the holder found a foreign host using a floating address.
    static let addressConflict: UInt8 = 0x24
    /// A node's load sharing state, decoded by `ShareAnnouncement`.
    static let shareAnnouncement: UInt8 = 0x25
    /// A probe sent from a floating address that the receiver holds, to test whether the network allows that source.
    static let shareProbe: UInt8 = 0x26
    /// The holder's response to `shareProbe`.
    static let shareProbeAck: UInt8 = 0x27
    /// A `ConnectionPage`: a part of the list of the sender's long-lived client connections.
    static let connections: UInt8 = 0x28
    /// The key with which the sender seals TLS session tickets.
    static let ticketKey: UInt8 = 0x29
    /// A `NodeCommand` that an operator issued on another node.
    static let command: UInt8 = 0x30
    /// A `KeyMessage`, for a member that lacks the newest key.
    static let keys: UInt8 = 0x40
    /// Closes the receiver's pairing window. The body is one byte: 1 for an operator's command, which also closes
    /// windows that an operator reopened; otherwise 0.
    static let pairingComplete: UInt8 = 0x41
    /// A `LeaseMessage` about the cluster's DHCP lease.
    static let lease: UInt8 = 0x50
    /// A node's site status and the shared records, decoded by `SiteReplication`.
    static let site: UInt8 = 0x60
    /// A node's settings status, or a part of its settings, decoded by `SettingsReplica`.
    static let settings: UInt8 = 0x61
    /// The status of a node's app instances, decoded by `UpstreamReport`.
    static let apps: UInt8 = 0x70
    /// The last hour's app traffic from a node's clients, decoded by `UpstreamTraffic`.
    static let appTraffic: UInt8 = 0x71
    /// The app programs that a node runs, decoded by `ProgramReport`.
    static let programs: UInt8 = 0x72
    /// The state of a node's tunnel connectors, decoded by `ConnectorMessage`.
    static let connectors: UInt8 = 0x73
    /// A message about vitals or events, which the daemon decodes as a `TelemetryMessage`.
    static let telemetry: UInt8 = 0x74
}

/// Identifies a virtual router in the body of a handover message.
struct RouterReference: Hashable, Sendable {
    let virtualRouterID: UInt8
    let isIPv4: Bool
    /// The router's address, which decides because nodes may disagree on VRIDs. Nil from an earlier version.
    let address: IPAddress?

    /// Encodes a message of the given kind with this reference as its body.
    func encoded(kind: UInt8) -> [UInt8] { [kind, virtualRouterID, isIPv4 ? 4 : 6] + (address?.bytes ?? []) }

    /// Decodes a message whose kind is known.
    init(decoding payload: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(payload.dropFirst())
        virtualRouterID = try reader.readInteger(UInt8.self)
        let isIPv4 = try reader.readInteger(UInt8.self) == 4
        self.isIPv4 = isIPv4
        address = reader.readableBytes == 0 ? nil : IPAddress(bytes: Array(try reader.readBytes(isIPv4 ? 4 : 16)))
    }

    init(_ router: FloatingRouter, virtualRouterID: UInt8) {
        (self.virtualRouterID, isIPv4, address) = (virtualRouterID, router.isIPv4, router.addresses.first?.ip)
    }

    /// Whether this refers to `router`.
    func matches(_ router: FloatingRouter) -> Bool {
        if let address { return router.contains(address) }
        return router.vrrp.configuration.virtualRouterID == virtualRouterID && router.isIPv4 == isIPv4
    }
}

/// An operator command relayed between nodes. Each names its target, because the IP address may have passed to another
/// node.
enum NodeCommand: Hashable, Sendable {
    /// Blink for `seconds`, and respond. `number` matches the response to the request. Older versions send neither
    /// field, and expect no response (number 0).
    case identify(NodeID, seconds: UInt16, number: UInt32)
    /// Stop blinking, and respond.
    case stopIdentify(NodeID, number: UInt32)
    /// The response to `identify` or `stopIdentify`.
    case identifyAck(NodeID, number: UInt32, hasLights: Bool)
    /// Drain (true) or resume (false) the node.
    case setDraining(NodeID, Bool)
    /// Drain (true) or resume (false) one app.
    case setAppDraining(NodeID, app: String, Bool)

    private enum Code {
        static let identify: UInt8 = 1
        static let drain: UInt8 = 2
        static let resume: UInt8 = 3
        static let stopIdentify: UInt8 = 4
        static let identifyAck: UInt8 = 5
        static let drainApp: UInt8 = 6
        static let resumeApp: UInt8 = 7
    }

    /// The wire format: kind, code, node ID, body.
    var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(MessageKind.command)
        switch self {
        case .identify(let node, let seconds, let number):
            writer.writeInteger(Code.identify)
            writer.writeNodeID(node)
            writer.writeInteger(seconds)
            writer.writeInteger(number)
        case .stopIdentify(let node, let number):
            writer.writeInteger(Code.stopIdentify)
            writer.writeNodeID(node)
            writer.writeInteger(number)
        case .identifyAck(let node, let number, let hasLights):
            writer.writeInteger(Code.identifyAck)
            writer.writeNodeID(node)
            writer.writeInteger(number)
            writer.writeInteger(UInt8(hasLights ? 1 : 0))
        case .setDraining(let node, let draining):
            writer.writeInteger(draining ? Code.drain : Code.resume)
            writer.writeNodeID(node)
        case .setAppDraining(let node, let app, let draining):
            writer.writeInteger(draining ? Code.drainApp : Code.resumeApp)
            writer.writeNodeID(node)
            writer.writeString(app)
        }
        return writer.bytes
    }

    /// Decodes a message whose kind is known to be `command`; nil for a code of a newer version.
    static func decode(_ payload: [UInt8]) throws(DecodeError) -> NodeCommand? {
        var reader = ByteReader(payload.dropFirst())
        switch try reader.readInteger(UInt8.self) {
        case Code.identify:
            let node = try reader.readNodeID()
            guard reader.readableBytes > 0 else {
                return .identify(node, seconds: IdentifyRequest.defaultSeconds, number: 0)
            }
            return .identify(node, seconds: try reader.readInteger(), number: try reader.readInteger())
        case Code.drain: return .setDraining(try reader.readNodeID(), true)
        case Code.resume: return .setDraining(try reader.readNodeID(), false)
        case Code.drainApp: return .setAppDraining(try reader.readNodeID(), app: try reader.readString(), true)
        case Code.resumeApp: return .setAppDraining(try reader.readNodeID(), app: try reader.readString(), false)
        case Code.stopIdentify: return .stopIdentify(try reader.readNodeID(), number: try reader.readInteger())
        case Code.identifyAck:
            let (node, number) = (try reader.readNodeID(), try reader.readInteger(UInt32.self))
            return .identifyAck(node, number: number, hasLights: try reader.readInteger(UInt8.self) != 0)
        default: return nil
        }
    }
}
