import ControlAPI
import Homes
import LinuxPlatform
import Logging
import Releases
import Settings
import Testing
import WebServer
import Wire

@testable import BrambleDaemon

/// Asks the daemon's permission rules about a request line, without executing it. No service is started.
struct RemoteRequestFixture {
    private let folder: TemporaryFolder
    private let jobs: Jobs

    init() throws {
        let folder = try TemporaryFolder()
        jobs = Jobs(try Self.makeContext(in: folder.path))
        self.folder = folder
    }

    /// Throws if the line isn't a request.
    func allows(_ line: String, from caller: RemoteCaller) async throws -> Bool {
        let request = try ControlRequest(line: line)
        switch caller {
        case .peer:
            let state = DaemonState()
            state.control.setHandler { $0.respond(.success()) }
            return await state.nodeRPC.respond(to: Array(line.utf8)) != nil
        case .home: return allows(request, role: .full)
        case .follower:
            let isAllowed = allows(request, role: .follower)
            #expect(allows(request, role: .followerWithCredentials) == isAllowed, "\(line)")
            return isAllowed
        }
    }

    private func allows(_ request: ControlRequest, role: Home.Role) -> Bool {
        let home = Home(publicKey: Array(repeating: 1, count: 32), name: "parents", role: role)
        return jobs.all.first { $0.handles(request) }?.allows(request, from: home) == true
    }

    private static func makeContext(in path: String) throws -> JobContext {
        let file = Configuration.parse("[node]\ndata = \"\(path)\"\n", file: path + "/bramble.toml", hostName: "pi")
        let startup = try #require(StartupSettings(file))
        let configuration = startup.resolved.configuration
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let (state, site, files) = (DaemonState(), ServedSite(), NodeFiles(directory: path))
        state.update { $0.configuration = configuration }
        let (mailbox, store) = (try Mailbox(), try ObjectStore(directory: path + "/store"))
        let releases = ReleaseManager(store, site: site, published: nil, daemonState: state, logger: logger)
        let activator = try ReleaseActivator(releases, legacyHistory: [], mailbox: mailbox, logger: logger)
        let publisher = try FolderPublisher(
            directory: path + "/site", previouslyListed: [], releaseManager: releases,
            clusterPublisher: .init(
                releaseManager: releases, activator: activator, mailbox: mailbox, daemonState: state),
            daemonState: state, logger: logger)
        let sharedFiles = SharedFiles(
            configuration, store: startup.store, sshKeyPath: nil, files: files,
            certificates: .init(configuration, site: site, daemonState: state, mailbox: mailbox, logger: logger),
            daemonState: state, logger: logger)
        let settings = SettingsService(
            startup, subscribers: [], sharedFiles: sharedFiles, mailbox: mailbox,
            fileWriter: try NodeFileWriter(files, logger: logger), daemonState: state,
            restart: RestartTrigger(Shutdown(daemonState: state)) { false }, logger: logger)
        let apps = AppHealthMonitor(
            configuration, node: NodeID(high: 1, low: 1), drained: [], daemonState: state, mailbox: mailbox,
            logger: logger)
        return JobContext(
            daemonState: state, mailbox: mailbox, settings: settings, releaseManager: releases, publisher: publisher,
            backups: BackupCreator(store: store, apps: apps, daemonState: state) { _ in }, site: site,
            siteMonitor: .init(PrivatePages(), site: site, store: store, daemonState: state, logger: logger),
            webhooks: WebhookReceiver(daemonState: state, logger: logger), files: files, logger: logger)
    }
}
