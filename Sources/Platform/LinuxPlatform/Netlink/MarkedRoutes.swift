internal import CLinux
public import Wire

/// Policy routing that delivers packets with Bramble's firewall mark locally, for addresses this machine does not have.
///
/// Unmarked traffic is unaffected: the machine does not answer ARP or neighbour solicitations for these addresses, and
/// its own packets to them still go out. Sockets that receive such packets must set IP_TRANSPARENT (ip(7)).
public final class MarkedRoutes {
    /// The firewall mark (fwmark): "brmb" in ASCII.
    public static let mark: UInt32 = 0x6272_6D62

    private let socket: NetlinkSocket
    private let table: UInt32
    private var sequence: UInt32 = 0

    /// FRA_PRIORITY, FRA_FWMARK, FRA_TABLE and the action FR_ACT_TO_TBL, from linux/fib_rules.h.
    private enum Rule {
        static let (priority, mark, table) = (6, 10, 15)
        static let toTable: UInt8 = 1
    }

    /// Opens an rtnetlink socket in the calling thread's network namespace. Each process needs its own routing `table`.
    public init(table: UInt16) throws(SystemError) {
        socket = try NetlinkSocket()
        self.table = UInt32(table)
    }

    /// Adds the fwmark rule and a local route for each address. Existing ones are kept.
    public func add(_ addresses: some Sequence<IPAddress>) throws(SystemError) {
        for ip in addresses {
            try execute(ruleRequest(RTM_NEWRULE, flags: NLM_F_CREATE | NLM_F_EXCL, ipv4: ip.isIPv4), ignoring: EEXIST)
            try execute(routeRequest(RTM_NEWROUTE, flags: NLM_F_CREATE | NLM_F_EXCL, to: ip), ignoring: EEXIST)
        }
    }

    /// Removes the local routes for these addresses. Returns whether any existed.
    @discardableResult
    public func remove(_ addresses: some Sequence<IPAddress>) throws(SystemError) -> Bool {
        var didRemove = false
        for ip in addresses where try execute(routeRequest(RTM_DELROUTE, flags: 0, to: ip), ignoring: ESRCH) {
            didRemove = true
        }
        return didRemove
    }

    /// Removes the fwmark rules, which stops local delivery for all addresses.
    public func removeRules() throws(SystemError) {
        // Loop, because an earlier run may have left a duplicate rule.
        for isIPv4 in [true, false] {
            while try execute(ruleRequest(RTM_DELRULE, flags: 0, ipv4: isIPv4), ignoring: ENOENT) {}
        }
    }

    /// Builds a struct fib_rule_hdr request: marked packets are looked up in our table.
    private func ruleRequest(_ type: Int, flags: Int32, ipv4 isIPv4: Bool) -> NetlinkRequest {
        var request = NetlinkRequest(type: Int32(type), flags: flags | NLM_F_ACK)
        for byte in [family(isIPv4), 0, 0, 0, 0, 0, 0, Rule.toTable] { request.append(byte) }
        request.append(UInt32(0))
        request.appendAttribute(Rule.priority, hostBytes(table))
        request.appendAttribute(Rule.mark, hostBytes(Self.mark))
        request.appendAttribute(Rule.table, hostBytes(table))
        return request
    }

    /// Builds a struct rtmsg request for a local route to `ip`.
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

    /// Sends a request and returns whether it changed anything. Ignores the errno `expected` and a kernel without IPv6.
    @discardableResult
    private func execute(_ request: NetlinkRequest, ignoring expected: Int32) throws(SystemError) -> Bool {
        sequence &+= 1
        guard let code = socket.execute(request, sequence: sequence) else { return true }
        if [expected, EAFNOSUPPORT, EOPNOTSUPP, ENODEV].contains(code) { return false }
        throw SystemError(operation: "change the routes for the floating addresses", code: code)
    }
}
