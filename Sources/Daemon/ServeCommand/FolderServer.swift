internal import Certificates
internal import HTTPCore
internal import LinuxPlatform
internal import Logging
internal import Releases
internal import ServiceLifecycle
internal import UnixSignals
internal import WebServer
internal import Wire

/// The server behind `bramble serve`: it serves the live contents of one folder, without a cluster, a key or settings.
public struct FolderServer: Sendable {
    /// A status update for the user.
    public enum Event: Sendable {
        /// The server is listening at these URLs, and the site has these problems.
        case ready(at: [String], [String])
        /// The site's problems have changed to these.
        case changed([String])
    }

    /// The reason why the server cannot start.
    public struct Failure: Error, Sendable, CustomStringConvertible {
        /// The problem and its remedy.
        public let description: String
    }

    /// The port that is tried first.
    public static let defaultPort: UInt16 = 8000
    private static let defaultHTTPSPort: UInt16 = 8443
    /// The number of consecutive ports to try.
    private static let maxPortAttempts: UInt16 = 100

    private let folder: String
    private let isPortExplicit: Bool
    private let options: SiteOptions
    private let configuration: HTTPServer.Configuration

    /// Validates the arguments and picks a port: `port`, or else the first free one from 8000. `fallback` and
    /// `hasListings` correspond to a node's site settings.
    public init(
        _ folder: String, port: UInt16?, address: String, usesHTTPS: Bool, fallback: String? = nil,
        hasListings: Bool = false
    ) throws(Failure) {
        options = SiteOptions(fallback: fallback, hasListings: hasListings)
        guard let address = IPAddress(address) else {
            throw Failure(description: "\(address) isn't an address. Write one such as 127.0.0.1 or ::1.")
        }
        do throws(ImportError) { _ = try SiteFolder(at: folder) } catch {
            throw Failure(description: error.summary + ".")
        }
        guard Self.isLocalAddress(address) else {
            throw Failure(
                description: "this machine doesn't have the address \(address). `ip address` shows those it has.")
        }
        var configuration = HTTPServer.Configuration()
        configuration.addresses = [address]
        configuration.shutdownTimeout = .seconds(1)
        configuration.port = try Self.findFreePort(port, from: Self.defaultPort, configuration)
        configuration.compressesOnDemand = true
        if usesHTTPS {
            // The HTTP port is not bound yet, so skip it explicitly.
            let first = configuration.port == Self.defaultHTTPSPort ? Self.defaultHTTPSPort + 1 : Self.defaultHTTPSPort
            let port = try Self.findFreePort(nil, from: first, configuration)
            configuration.https = HTTPServer.HTTPSConfiguration(port: port)
            configuration.certificates = try Self.makeCertificates()
        }
        (self.folder, self.configuration, isPortExplicit) = (folder, configuration, port != nil)
    }

    /// The URLs of the site.
    private static func urls(_ configuration: HTTPServer.Configuration) -> [String] {
        let address = configuration.addresses[0]
        let isAny = address == .v4(0) || address == .v6(0, 0)
        let host = isAny ? "localhost" : address.isIPv4 ? "\(address)" : "[\(address)]"
        return ["http://\(host):\(configuration.port)/"]
            + (configuration.https.map { ["https://\(host):\($0.port)/"] } ?? [])
    }

    /// Serves until a termination signal such as Ctrl-C arrives, then removes its temporary files.
    public func run(_ onEvent: @escaping @Sendable (Event) -> Void) async throws {
        let temporary = try TemporaryFolder(forProcess: "bramble-serve")
        defer { temporary.remove() }
        let logger = Logger(label: "serve") { _ in SwiftLogNoOpLogHandler() }
        let store = try ObjectStore(directory: temporary.path)
        var configuration = configuration
        while true {
            do {
                return try await serve(configuration, from: store, logger: logger, onEvent)
            } catch BindError.portInUse
                where !isPortExplicit && configuration.port < Self.defaultPort + Self.maxPortAttempts
            {
                // Another process has bound the port since it was picked.
                configuration.port += 1
            } catch let error as BindError {
                throw Self.failure(error)
            }
        }
    }

    private func serve(
        _ configuration: HTTPServer.Configuration, from store: ObjectStore, logger: Logger,
        _ onEvent: @escaping @Sendable (Event) -> Void
    ) async throws {
        // Preload no files, because the folder may change before they are requested.
        let site = ServedSite(memory: .init(preloadedBytes: 0, onDemandBytes: 64 << 20))
        site.options = options
        let listening = try EventFD()
        let server = HTTPServer(configuration: configuration, site: site, endpoints: Self.endpoints, logger: logger) {
            _ in listening.signal()
        }
        let urls = Self.urls(configuration)
        let reloader = try FolderReloader(folder, store: store, site: site, listening: listening) { problems, isFirst in
            onEvent(isFirst ? .ready(at: urls, problems) : .changed(problems))
        }
        let group = ServiceGroup(
            configuration: ServiceGroupConfiguration(
                services: [.named(server), .named(reloader)],
                gracefulShutdownSignals: [.sigterm, .sigint, .sighup], logger: logger))
        try await group.run()
    }

    private static func findFreePort(
        _ requested: UInt16?, from first: UInt16, _ configuration: HTTPServer.Configuration
    ) throws(Failure) -> UInt16 {
        var configuration = configuration
        configuration.port = requested ?? first
        while true {
            do throws(BindError) {
                try HTTPServer.checkBinding(configuration)
                return configuration.port
            } catch {
                guard case .portInUse = error, requested == nil, configuration.port < first + maxPortAttempts else {
                    throw failure(error)
                }
                configuration.port += 1
            }
        }
    }

    private static func failure(_ error: BindError) -> Failure {
        let text =
            switch error {
            case .portInUse(let address):
                "port \(address.port) is in use. Choose another one with --port, or leave it out."
            case .notPermitted(let address):
                "only root may use port \(address.port). Choose one from 1024 with --port, or leave it out."
            case .addressNotAvailable(let address): "this machine can't use the address \(address.ip)."
            case .failed(let address, let reason): "can't listen on \(address): \(reason)."
            }
        return Failure(description: text)
    }

    /// Whether this machine has the address. Binding is no proof, because it also succeeds for non-local addresses.
    private static func isLocalAddress(_ address: IPAddress) -> Bool {
        if address == .v4(0) || address == .v6(0, 0) { return true }
        if case .v4(let number) = address, number >> 24 == 127 { return true }
        guard let interfaces = try? InterfaceList.current() else { return true }
        return interfaces.contains { $0.addresses.contains { $0.ip == address } }
    }

    private static func makeCertificates() throws(Failure) -> ServerCertificateStore {
        let start = WallClock.earliestValidDate
        do throws(CertificateAuthority.Failure) {
            let authority = try CertificateAuthority(from: start)
            return ServerCertificateStore { address in
                let issued = try? authority.issue(
                    for: ["localhost"], [address].compactMap { $0 }, during: start..<(start + 10 * 365 * 86400))
                return issued.map { ServerCertificate(chain: $0.chain, key: $0.key) }
            }
        } catch {
            throw Failure(description: "no certificate could be made: \(error).")
        }
    }

    /// Stub endpoints for `/.bramble/`, because there is no node.
    private static var endpoints: NodeEndpoints {
        NodeEndpoints(
            nodeName: "bramble-serve", isTrustedClient: { $0.isThisNode }, health: { (true, "serving") },
            isLeader: { false },
            isBackup: { false }, metrics: { "" }, status: { Array("{}".utf8) })
    }
}
