import Glibc
import LinuxPlatform
import Logging
import Releases
import Synchronization

@testable import BrambleDaemon
@testable import ControlAPI
@testable import OperatorTools
@testable import TestSupport

/// A daemon that can do nothing but take in sites.
final class TestPublishServer: Sendable {
    let store: ObjectStore
    let control: String
    private let server: PublishSocketServer

    /// A server with its store and its socket in this directory.
    init(in directory: String, store: ObjectStore? = nil, publish: PublishHandler? = nil) throws {
        let store = try store ?? ObjectStore(directory: directory + "/store")
        control = directory + "/control.sock"
        let received = ReceivedSites()
        let handler: PublishHandler = { site, options, reportProgress in
            received.add(site, options)
            if let publish { return publish(site, options, reportProgress) }
            _ = reportProgress(.live(nodes: 1, of: 1))
            return .published(number: 7, release: site.manifest.id, nodes: 1)
        }
        server = try PublishSocketServer(path: PublishSocket.path(forControlSocket: control)) { [store] channel in
            PublishSession(
                channel: channel, store: store, publish: handler, compare: { _, _ in }, takeOver: { _, _ in false },
                translator: { NetlifyImport(store: $1, host: $0) }, freeSpaceAdvice: { nil },
                logger: Logger(label: "test"))
        }
        self.store = store
        receivedSites = received
        _ = try server.listen()
    }

    private let receivedSites: ReceivedSites

    deinit { server.requestStop() }

    var client: PublishClient { PublishClient(controlPath: control) }

    /// What was handed on to be published.
    var sites: [ImportedSite] { receivedSites.all.map(\.site) }
    var receivedOptions: [PublishOptions] { receivedSites.all.map(\.options) }
}

private final class ReceivedSites: Sendable {
    private let received = Mutex<[(site: ImportedSite, options: PublishOptions)]>([])

    func add(_ site: ImportedSite, _ options: PublishOptions) { received.withLock { $0.append((site, options)) } }

    var all: [(site: ImportedSite, options: PublishOptions)] { received.withLock { $0 } }
}
