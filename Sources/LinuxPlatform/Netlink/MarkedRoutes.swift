internal import CLinux
public import Wire

/// Has the kernel take packets for addresses that this machine doesn't have, if the packet filter has marked them.
///
/// Nobody else notices: the machine answers no questions for such an address, and what its own programs send there leaves it as
/// before. A socket that is to take such packets must be a transparent one (ip(7)).
public final class MarkedRoutes {
    /// The mark: "brmb".
    public static let mark: UInt32 = 0x6272_6D62

    private let socket: NetlinkSocket
    private let table: UInt32
    private var sequence: UInt32 = 0

    /// Attributes of rules (linux/fib_rules.h), and what a rule does that names a table.
    private enum Rule {
        static let (priority, mark, table) = (6, 10, 15)
        static let toTable: UInt8 = 1
    }

    /// For the calling thread's network namespace. `table` tells processes on one machine apart.
    public init(table: UInt16) throws(SystemError) {
        socket = try NetlinkSocket()
        self.table = UInt32(table)
    }

    /// Begins it for these addresses; those that are there already stay.
    public func add(_ addresses: some Sequence<IPAddress>) throws(SystemError) {
        for ip in addresses {
            try execute(ruleRequest(RTM_NEWRULE, flags: NLM_F_CREATE | NLM_F_EXCL, ipv4: ip.isIPv4), ignoring: EEXIST)
            try execute(routeRequest(RTM_NEWROUTE, flags: NLM_F_CREATE | NLM_F_EXCL, to: ip), ignoring: EEXIST)
        }
    }

    /// Ends it for these addresses. Answers whether there was anything.
    @discardableResult
    public func remove(_ addresses: some Sequence<IPAddress>) throws(SystemError) -> Bool {
        var didRemove = false
        for ip in addresses where try execute(routeRequest(RTM_DELROUTE, flags: 0, to: ip), ignoring: ESRCH) {
            didRemove = true
        }
        return didRemove
    }

    /// Ends it for all.
    public func removeRules() throws(SystemError) {
        // An earlier run may have left one of its own.
        for isIPv4 in [true, false] {
            while try execute(ruleRequest(RTM_DELRULE, flags: 0, ipv4: isIPv4), ignoring: ENOENT) {}
        }
    }

    /// struct fib_rule_hdr: what is marked is looked up in our table.
    private func ruleRequest(_ type: Int, flags: Int32, ipv4 isIPv4: Bool) -> NetlinkRequest {
        var request = NetlinkRequest(type: Int32(type), flags: flags | NLM_F_ACK)
        for byte in [family(isIPv4), 0, 0, 0, 0, 0, 0, Rule.toTable] { request.append(byte) }
        request.append(UInt32(0))
        request.appendAttribute(Rule.priority, hostBytes(table))
        request.appendAttribute(Rule.mark, hostBytes(Self.mark))
        request.appendAttribute(Rule.table, hostBytes(table))
        return request
    }

    /// struct rtmsg: the address is this machine's.
    private func routeRequest(_ type: Int, flags: Int32, to ip: IPAddress) -> NetlinkRequest {
        var request = NetlinkRequest(type: Int32(type), flags: flags | NLM_F_ACK)
        let scope = ip.isIPv4 ? UInt8(RT_SCOPE_HOST.rawValue) : 0
        let header = [
            family(ip.isIPv4), ip.isIPv4 ? 32 : 128, 0, 0, 0, UInt8(RTPROT_STATIC), scope, UInt8(RTN_LOCAL),
        ]
        for byte in header { request.append(byte) }
        request.append(UInt32(0))
        request.appendAttribute(Int(RTA_DST.rawValue), ip.bytes)
        request.appendAttribute(Int(RTA_OIF.rawValue), hostBytes(FloatingAddresses.loopbackIndex ?? 1))
        request.appendAttribute(Int(RTA_TABLE.rawValue), hostBytes(table))
        return request
    }

    private func family(_ isIPv4: Bool) -> UInt8 { UInt8(isIPv4 ? AF_INET : AF_INET6) }

    private func hostBytes(_ value: UInt32) -> [UInt8] { withUnsafeBytes(of: value) { Array($0) } }

    /// Says whether it was done; `expected` is no error. Neither is a kernel without IPv6.
    @discardableResult
    private func execute(_ request: NetlinkRequest, ignoring expected: Int32) throws(SystemError) -> Bool {
        sequence &+= 1
        guard let code = socket.execute(request, sequence: sequence) else { return true }
        if [expected, EAFNOSUPPORT, EOPNOTSUPP, ENODEV].contains(code) { return false }
        throw SystemError(operation: "change the routes for the floating addresses", code: code)
    }
}
