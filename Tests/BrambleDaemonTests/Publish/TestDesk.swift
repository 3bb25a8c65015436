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
final class TestDesk: Sendable {
    let store: ObjectStore
    let control: String
    private let desk: PublishSocketServer
    private let thread: NamedThread<Result<Void, SystemError>>

    /// A desk with its store and its socket in this directory.
    init(in directory: String, store: ObjectStore? = nil, publish: PublishHandler? = nil) throws {
        let store = try store ?? ObjectStore(directory: directory + "/store")
        control = directory + "/control.sock"
        let received = Mailroom()
        desk = try PublishSocketServer(
            path: PublishSocket.path(forControlSocket: control), store: store, logger: Logger(label: "test"),
            compare: { _, _ in }
        ) { site, wish, tell in
            received.add(site, wish)
            if let publish { return publish(site, wish, tell) }
            _ = tell(.live(nodes: 1, of: 1))
            return .published(number: 7, release: site.manifest.id, nodes: 1)
        }
        self.store = store
        mailroom = received
        let desk = desk
        thread = try NamedThread(name: "desk") { desk.threadMain() }
        // The thread has to listen first, which the kernel's list shows.
        for _ in 0..<1000 {
            let sockets = try TestFiles.read("/proc/net/unix").split(separator: "\n")
            if sockets.contains(where: { $0.hasSuffix(directory + "/publish.sock") && $0.contains(" 00010000 ") }) {
                return
            }
            usleep(5000)
        }
        throw TestFiles.Failure(call: "listen")
    }

    private let mailroom: Mailroom

    deinit { desk.requestStop() }

    var client: PublishClient { PublishClient(controlPath: control) }

    /// What was handed on to be published.
    var sites: [ImportedSite] { mailroom.all.map(\.site) }
    var wishes: [PublishOptions] { mailroom.all.map(\.wish) }
}

private final class Mailroom: Sendable {
    private let received = Mutex<[(site: ImportedSite, wish: PublishOptions)]>([])

    func add(_ site: ImportedSite, _ wish: PublishOptions) { received.withLock { $0.append((site, wish)) } }

    var all: [(site: ImportedSite, wish: PublishOptions)] { received.withLock { $0 } }
}
