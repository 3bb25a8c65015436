internal import VRRP
internal import Wire

/// The first byte of a message says which part of the node it is for. A kind that no part knows is counted and
/// skipped, so that newer nodes can talk to older ones.
enum MessageKind {
    /// SWIM's messages.
    static let membership: ClosedRange<UInt8> = 0x10...0x1F
    /// An advertisement: the rest is the VRRP message of RFC 9568 §5.2.
    static let advertisement: UInt8 = 0x20
    /// A question to a holder whose lifeline has ended: whoever is Active answers by an advertisement.
    static let livenessQuery: UInt8 = 0x21
    /// The holder asks the receiver to take a virtual router's addresses over.
    static let handoverOffer: UInt8 = 0x22
    /// The former holder has let go of a virtual router's addresses.
    static let handoverComplete: UInt8 = 0x23
    /// A stranger has a floating address, as a member found out that held it.
    static let addressConflict: UInt8 = 0x24
    /// A node's part in answering for the floating addresses: `ShareAnnouncement` reads it.
    static let shareAnnouncement: UInt8 = 0x25
    /// Sent from a floating address that the receiver holds, to find out whether the network allows it.
    static let shareProbe: UInt8 = 0x26
    /// It does.
    static let shareProbeAck: UInt8 = 0x27
    /// A command that people gave on another node.
    static let command: UInt8 = 0x30
    /// The cluster's keys, for one that lacks the newest.
    static let keys: UInt8 = 0x40
    /// The cluster is complete: whoever gathers nodes without a key does so no more. The body is one byte: 1 if a person says so, for nodes too on
    /// which another person has said that they gather; else 0.
    static let pairingComplete: UInt8 = 0x41
    /// What a node knows of the address that a DHCP server gives the cluster.
    static let lease: UInt8 = 0x50
    /// How it stands with a node's site, and the records that all share: `SiteReplication` reads it.
    static let site: UInt8 = 0x60
    /// How it stands with a node's copies of the apps: `UpstreamReport` reads it.
    static let apps: UInt8 = 0x70
    /// What the apps did for a node's visitors in the last hour: `UpstreamTraffic` reads it.
    static let appTraffic: UInt8 = 0x71
    /// Which programs of apps a node runs: `ProgramReport` reads it.
    static let programs: UInt8 = 0x72
}

/// Which virtual router a message is about: the body of an offer and of what follows it.
struct RouterReference: Hashable, Sendable {
    let virtualRouterID: UInt8
    let isIPv4: Bool

    /// The message of this kind.
    func message(_ kind: UInt8) -> [UInt8] { [kind, virtualRouterID, isIPv4 ? 4 : 6] }

    /// Decodes a message whose kind is known.
    init(message payload: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(payload.dropFirst())
        virtualRouterID = try reader.readInteger(UInt8.self)
        isIPv4 = try reader.readInteger(UInt8.self) == 4
    }

    /// What speaks of `router`.
    init(_ router: FloatingRouter) {
        virtualRouterID = router.vrrp.configuration.virtualRouterID
        isIPv4 = router.addresses.first?.ip.isIPv4 ?? true
    }
}

/// What one node may ask of another on behalf of people. Each names the node that is meant, for a datagram may reach the
/// heir of an address.
enum NodeCommand: Hashable, Sendable {
    /// Show yourself for so long, and answer; an older version names neither the time nor a number, and wants no answer (0).
    case identify(NodeID, seconds: UInt16, number: UInt32)
    /// Show yourself no more, and answer.
    case stopIdentify(NodeID, number: UInt32)
    /// The answer to either: it is done, and the lights that there are show it.
    case identifyAck(NodeID, number: UInt32, hasLights: Bool)
    /// Go out of service, or come back.
    case setDraining(NodeID, Bool)
    /// Take one app out of service, or put it back.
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

    /// The message: kind, code, node, body.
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
