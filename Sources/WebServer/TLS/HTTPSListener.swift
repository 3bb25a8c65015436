internal import HTTPCore
internal import NIOCore
internal import NIOPosix
internal import Synchronization
internal import Wire

/// Binds the HTTPS port. If that fails, the server continues with HTTP only while this listener retries.
final class HTTPSListener: Sendable {
    private let https: HTTPServer.HTTPSConfiguration
    private let configuration: HTTPServer.Configuration
    private let redirector: HTTPSRedirector
    private let group: MultiThreadedEventLoopGroup
    private let exhaustionMonitor: DescriptorExhaustionMonitor
    private let initializer: Listener.ChannelInitializer
    private let channels = Mutex<[any Channel]>([])

    private static let retryInterval = Duration.seconds(5)

    init(
        _ https: HTTPServer.HTTPSConfiguration, _ configuration: HTTPServer.Configuration, redirector: HTTPSRedirector,
        on group: MultiThreadedEventLoopGroup, exhaustionMonitor: DescriptorExhaustionMonitor,
        initializer: @escaping Listener.ChannelInitializer
    ) {
        (self.https, self.configuration, self.redirector) = (https, configuration, redirector)
        (self.group, self.exhaustionMonitor, self.initializer) = (group, exhaustionMonitor, initializer)
    }

    private var addresses: [Wire.SocketAddress] {
        channels.withLock { $0.compactMap { $0.localAddress.flatMap(Wire.SocketAddress.init) } }
    }

    /// Binds the port, retrying until that succeeds or the task is cancelled.
    func run() async {
        var lastError: BindError?
        while !Task.isCancelled {
            do throws(BindError) {
                let opened = try await Listener.bind(
                    configuration, port: https.port, on: group, exhaustionMonitor: exhaustionMonitor,
                    initializer: initializer)
                channels.withLock { $0 = opened }
                redirector.setPort(to: addresses.first?.port)
                return https.onBindResult(.success(addresses))
            } catch {
                if error != lastError { https.onBindResult(.failure(error)) }
                lastError = error
            }
            try? await Task.sleep(for: Self.retryInterval)
        }
    }

    func close() async {
        redirector.setPort(to: nil)
        let opened = channels.withLock { channels in
            defer { channels = [] }
            return channels
        }
        for channel in opened { try? await channel.close() }
    }
}

/// Redirects HTTP requests to HTTPS, if that is enabled and HTTPS is available.
final class HTTPSRedirector: Sendable {
    /// Nil if redirects are disabled.
    private let certificates: ServerCertificateStore?
    /// The HTTPS port; 0 while it isn't bound.
    private let port = Atomic<UInt16>(0)

    init(_ certificates: ServerCertificateStore?) { self.certificates = certificates }

    func setPort(to port: UInt16?) { self.port.store(port ?? 0, ordering: .relaxed) }

    /// The HTTPS URL for this request; nil if it shouldn't be redirected.
    func location(for head: RequestHead, in bytes: Span<UInt8>) -> String? {
        guard let certificates, certificates.hasSource, let host = head.host, !host.isEmpty else { return nil }
        let port = port.load(ordering: .relaxed)
        guard port != 0 else { return nil }
        let text = bytes.text(host)
        // A colon inside IPv6 brackets doesn't start a port.
        let end = text.lastIndex(of: ":").flatMap { text[$0...].contains("]") ? nil : $0 } ?? text.endIndex
        let path = bytes.percentEncodedText(head.path)
        return "https://" + text[..<end] + (port == 443 ? "" : ":\(port)") + (path.isEmpty ? "/" : path)
            + bytes.percentEncodedText(head.query)
    }
}
