internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import Wire

/// An HTTP health check of the node's own web server. It uses a plain blocking socket, so that it shares no event loop
/// with the server.
struct SelfCheck: Sendable {
    /// The address to connect to.
    var address: SocketAddress
    /// The name that the response must carry in `X-Served-By`.
    var nodeName: String
    /// The timeout of each socket operation.
    var timeout: Duration = .seconds(2)

    /// Creates a check for a web server with this configuration.
    ///
    /// The check never uses a floating address, where another node or none may respond. Loopback always works, because
    /// the server listens on it even if only other addresses are configured.
    init(_ http: Configuration.HTTP, floating: [IPAddress], nodeName: String) {
        let localAddress = http.addresses.first { !floating.contains($0) }
        address = SocketAddress(ip: localAddress ?? .v4(0x7F00_0001), port: http.port)
        self.nodeName = nodeName
    }

    /// Whether this machine has the address that the check connects to.
    var isAddressLocal: Bool {
        let socket = openSocket()
        guard socket >= 0 else { return true }
        defer { close(socket) }
        return bindToLocalAddress(socket)
    }

    /// The result of a check. The strings are messages for the user.
    enum Outcome: Hashable, Sendable {
        /// The server responded as this node.
        case responded
        /// This machine doesn't have the address, or not yet.
        case addressNotLocal(String)
        /// The server didn't respond in time.
        case timedOut(String)
        /// The request failed, or another server responded.
        case failed(String)
    }

    /// Requests `/.bramble/health` and reads the response head. Any status code counts, because even "unhealthy" shows
    /// that the server responds.
    func run() -> Outcome {
        let socket = openSocket()
        guard socket >= 0 else { return failure("the self-check can't open a socket") }
        defer { close(socket) }
        setTimeouts(socket)
        guard bindToLocalAddress(socket) else {
            return .addressNotLocal(
                "this machine doesn't have the address \(address.ip). Correct `addresses` under [http], or leave the "
                    + "list empty to listen on all addresses")
        }
        guard connectToSelf(socket) else {
            return failure("this node's web server at \(address) doesn't accept connections")
        }
        let request = "GET /.bramble/health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
        guard
            request.utf8.withContiguousStorageIfAvailable({ send(socket, $0.baseAddress, $0.count, noSignal) })
                == request.utf8.count
        else { return failure("this node's web server didn't accept a request") }
        let head: String
        do throws(SystemError) {
            head = try readHead(socket)
        } catch {
            let problem = "this node's web server didn't send a complete answer: \(describe(error.code))"
            return error.code == EAGAIN ? .timedOut(problem) : .failed(problem)
        }
        guard head.hasPrefix("HTTP/1.1 "), head.lowercased().contains("x-served-by: \(nodeName.lowercased())\r\n")
        else {
            return .failed("another web server seems to answer at \(address) instead of this node's")
        }
        return .responded
    }

    private func openSocket() -> Int32 {
        Glibc.socket(
            address.ip.isIPv4 ? AF_INET : AF_INET6, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    }

    private var noSignal: Int32 { Int32(MSG_NOSIGNAL) }

    private func setTimeouts(_ socket: Int32) {
        let (seconds, attoseconds) = timeout.components
        var interval = timeval(tv_sec: Int(seconds), tv_usec: Int(attoseconds / 1_000_000_000_000))
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(socket, SOL_SOCKET, option, &interval, socklen_t(MemoryLayout<timeval>.size))
        }
    }

    /// Binds the socket to `address`. Returns false if the address isn't local, as another machine would respond there.
    private func bindToLocalAddress(_ socket: Int32) -> Bool {
        callSocketFunction(Glibc.bind, socket, port: 0) || errno != EADDRNOTAVAIL
    }

    private func connectToSelf(_ socket: Int32) -> Bool {
        callSocketFunction(Glibc.connect, socket, port: address.port)
    }

    private typealias SocketCall = (Int32, UnsafePointer<sockaddr>, socklen_t) -> Int32

    /// Calls `bind` or `connect` with `address` and this port. Returns true on success.
    private func callSocketFunction(_ function: SocketCall, _ socket: Int32, port: UInt16) -> Bool {
        switch address.ip {
        case .v4(let rawAddress):
            var ipv4 = sockaddr_in()
            ipv4.sin_family = sa_family_t(AF_INET)
            ipv4.sin_port = port.bigEndian
            ipv4.sin_addr.s_addr = rawAddress.bigEndian
            return callSocketFunction(function, socket, &ipv4)
        case .v6:
            var ipv6 = sockaddr_in6()
            ipv6.sin6_family = sa_family_t(AF_INET6)
            ipv6.sin6_port = port.bigEndian
            withUnsafeMutableBytes(of: &ipv6.sin6_addr) { $0.copyBytes(from: address.ip.bytes) }
            return callSocketFunction(function, socket, &ipv6)
        }
    }

    private func callSocketFunction<Address>(_ function: SocketCall, _ socket: Int32, _ address: inout Address) -> Bool
    {
        withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                function(socket, $0, socklen_t(MemoryLayout<Address>.size)) == 0
            }
        }
    }

    private func readHead(_ socket: Int32) throws(SystemError) -> String {
        var head: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 2048)
        while head.count < 16384 {
            let count = recv(socket, &chunk, chunk.count, 0)
            guard count >= 0 else { throw .fromErrno("read the answer") }
            guard count > 0 else { break }
            head += chunk[..<count]
            let text = String(decoding: head, as: UTF8.self)
            if let end = text.firstRange(of: "\r\n\r\n") { return String(text[..<end.upperBound]) }
        }
        throw SystemError(operation: "read the answer", code: ECONNRESET)
    }

    /// Makes a failure from `errno`, which is read before the message is built.
    private func failure(_ message: @autoclosure () -> String) -> Outcome {
        let code = errno
        return .failed("\(message()): \(describe(code))")
    }

    /// Describes an error code. `EAGAIN` and `EINPROGRESS` mean a timeout, which the system's own text doesn't convey.
    private func describe(_ code: Int32) -> String {
        code == EAGAIN || code == EINPROGRESS
            ? "no answer for \(timeout)" : SystemError(operation: "", code: code).reason
    }
}
