internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// Listens for HTTPS beside HTTP. If another program has the port, the server goes on without it, and tries again.
final class SecureListener: Sendable {
    private let secure: HTTPServer.Secure
    private let configuration: HTTPServer.Configuration
    private let gate: SecureGate
    private let group: MultiThreadedEventLoopGroup
    private let shortage: DescriptorShortage
    private let connection: Listener.Initializer
    private let channels = Mutex<[any Channel]>([])

    private static let pause = Duration.seconds(5)

    init(
        _ secure: HTTPServer.Secure, _ configuration: HTTPServer.Configuration, gate: SecureGate,
        on group: MultiThreadedEventLoopGroup, shortage: DescriptorShortage, connection: @escaping Listener.Initializer
    ) {
        (self.secure, self.configuration, self.gate) = (secure, configuration, gate)
        (self.group, self.shortage, self.connection) = (group, shortage, connection)
    }

    var addresses: [Wire.SocketAddress] {
        channels.withLock { $0.compactMap { $0.localAddress.flatMap(Wire.SocketAddress.init) } }
    }

    func run() async {
        var last: BindError?
        while !Task.isCancelled {
            do throws(BindError) {
                let opened = try await Listener.bind(
                    configuration, port: secure.port, on: group, shortage: shortage, connection: connection)
                channels.withLock { $0 = opened }
                gate.open(at: addresses.first?.port)
                return secure.whenBound(.success(addresses))
            } catch {
                if error != last { secure.whenBound(.failure(error)) }
                last = error
            }
            try? await Task.sleep(for: Self.pause)
        }
    }

    func close() async {
        gate.open(at: nil)
        let opened = channels.withLock { channels in
            defer { channels = [] }
            return channels
        }
        for channel in opened { try? await channel.close() }
    }
}

/// Sends visitors on to HTTPS, if that is wanted and there.
final class SecureGate: Sendable {
    /// Nil if nobody is to be sent there.
    private let certificates: ServerCertificates?
    /// 0 while nobody listens there.
    private let port = Atomic<UInt16>(0)

    init(_ certificates: ServerCertificates?) { self.certificates = certificates }

    func open(at port: UInt16?) { self.port.store(port ?? 0, ordering: .relaxed) }

    /// The same address with HTTPS; nil if the visitor may stay.
    func address(for head: RequestHead, in bytes: Span<UInt8>) -> String? {
        guard let certificates, certificates.areThere, let host = head.host, !host.isEmpty else { return nil }
        let port = port.load(ordering: .relaxed)
        guard port != 0 else { return nil }
        let text = bytes.text(host)
        // The last colon of an IPv6 address belongs to it.
        let end = text.lastIndex(of: ":").flatMap { text[$0...].contains("]") ? nil : $0 } ?? text.endIndex
        let path = bytes.visibleText(head.path)
        return "https://" + text[..<end] + (port == 443 ? "" : ":\(port)") + (path.isEmpty ? "/" : path)
            + bytes.visibleText(head.query)
    }
}
