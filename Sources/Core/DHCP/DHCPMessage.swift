/// A DHCP message (RFC 2131 §2), limited to the fields needed to lease an address.
///
/// IPv4 addresses are big-endian numbers; 0 is 0.0.0.0 and means none.
public struct DHCPMessage: Hashable, Sendable {
    /// The `op` field: the direction of a message.
    public enum Operation: UInt8, Sendable {
        /// BOOTREQUEST, from a client.
        case request = 1
        /// BOOTREPLY, from a server.
        case reply = 2
    }

    /// The DHCP message type (option 53, RFC 2132 §9.6).
    public enum MessageType: UInt8, Sendable {
        /// DHCPDISCOVER: the client looks for servers.
        case discover = 1
        /// DHCPOFFER: a server proposes an address.
        case offer
        /// DHCPREQUEST: the client requests an offered address, or confirms or extends its lease.
        case request
        /// DHCPDECLINE: the client reports that the address is already in use.
        case decline
        /// DHCPACK: the server grants the lease.
        case ack
        /// DHCPNAK: the server rejects the request.
        case nak
        /// DHCPRELEASE: the client gives up its lease.
        case release
        /// DHCPINFORM: a client that has an address asks for the other parameters.
        case inform
    }

    /// Whether a client or a server sent the message (`op`).
    public var operation: Operation
    /// The message type (option 53).
    public var messageType: MessageType
    /// The ID that matches replies to a request (`xid`).
    public var transactionID: UInt32
    /// The seconds since the client started the transaction (`secs`).
    public var seconds: UInt16 = 0
    /// The BROADCAST flag: the client cannot receive unicast replies yet.
    public var wantsBroadcast = false
    /// The client's current address, if it has one configured (`ciaddr`).
    public var clientAddress: UInt32 = 0
    /// The address that the server offers or assigns (`yiaddr`).
    public var yourAddress: UInt32 = 0
    /// The client's Ethernet address (`chaddr`): six bytes.
    public var hardwareAddress: [UInt8]
    /// The options, apart from the message type.
    public var options = Options()

    /// Creates a message without options.
    public init(_ operation: Operation, _ messageType: MessageType, transactionID: UInt32, hardwareAddress: [UInt8]) {
        self.operation = operation
        self.messageType = messageType
        self.transactionID = transactionID
        self.hardwareAddress = hardwareAddress
    }

    /// The options (RFC 2132) needed to lease an address. All others are skipped.
    public struct Options: Hashable, Sendable {
        /// Option 1: the subnet mask.
        public var subnetMask: UInt32?
        /// Option 3: the first router.
        public var router: UInt32?
        /// Option 12: the client's host name.
        public var hostName: [UInt8]?
        /// Option 50: the address that the client requests.
        public var requestedAddress: UInt32?
        /// Option 51: the lease time in seconds.
        public var leaseSeconds: UInt32?
        /// Option 54: the server that sends the message or is addressed by it.
        public var serverIdentifier: UInt32?
        /// Option 55: the codes of the options that the client requests.
        public var parameterRequestList: [UInt8]?
        /// Option 56: the explanation in a DHCPNAK or DHCPDECLINE.
        public var errorMessage: [UInt8]?
        /// Option 57: the largest message that the sender accepts, in bytes including the IP header.
        public var maxMessageSize: UInt16?
        /// Option 58: T1, in seconds from now.
        public var renewalSeconds: UInt32?
        /// Option 59: T2, in seconds from now.
        public var rebindingSeconds: UInt32?
        /// Option 61: the client identifier.
        public var clientIdentifier: [UInt8]?

        /// Creates an empty set of options.
        public init() {}
    }

    /// The UDP port of servers.
    public static let serverPort: UInt16 = 67
    /// The UDP port of clients.
    public static let clientPort: UInt16 = 68
    /// The marker between the fixed fields and the options (RFC 2132 §2).
    static let magicCookie: UInt32 = 0x6382_5363
}

/// The codes of the supported options (RFC 2132).
enum OptionCode {
    static let pad: UInt8 = 0
    static let subnetMask: UInt8 = 1
    static let router: UInt8 = 3
    static let hostName: UInt8 = 12
    static let requestedAddress: UInt8 = 50
    static let leaseTime: UInt8 = 51
    static let overload: UInt8 = 52
    static let messageType: UInt8 = 53
    static let serverIdentifier: UInt8 = 54
    static let parameterRequestList: UInt8 = 55
    static let errorMessage: UInt8 = 56
    static let maxMessageSize: UInt8 = 57
    static let renewalTime: UInt8 = 58
    static let rebindingTime: UInt8 = 59
    static let clientIdentifier: UInt8 = 61
    static let end: UInt8 = 255
}
