import ControlAPI
import Dashboard
import FeatureKit
import LinuxPlatform
import Logging
import Releases
import Settings
import Testing
import WebServer
import Wire

@testable import BrambleDaemon

/// Finds the daemon's operations. No service is started.
enum OperationFixture {
    static func all() throws -> [any ControlOperation.Type] {
        let folder = try TemporaryFolder()
        let context = try makeContext(in: folder.path)
        return withExtendedLifetime((folder, Jobs(context))) { context.daemonState.control.operations }
    }

    /// The jobs' routes that follow from no endpoint.
    static func jobRoutes() throws -> [Route] {
        let folder = try TemporaryFolder()
        return try withExtendedLifetime(folder) { Jobs(try makeContext(in: folder.path)).all.flatMap(\.routes) }
    }

    static func makeContext(in path: String) throws -> JobContext {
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
            daemonState: state, logger: logger)
        let fileWriter = try NodeFileWriter(files, logger: logger)
        let settings = SettingsService(
            startup, subscribers: [], sharedFiles: sharedFiles, mailbox: mailbox,
            fileWriter: fileWriter, daemonState: state,
            restart: RestartTrigger(Shutdown(daemonState: state)) { false }, logger: logger)
        let apps = AppRouting(
            node: NodeID(high: 1, low: 1), drainedApps: [], daemonState: state, mailbox: mailbox, logger: logger)
        return JobContext(
            daemonState: state, mailbox: mailbox, settings: settings, releaseManager: releases, publisher: publisher,
            scrubber: try StoreScrubber(releases, mailbox: mailbox, logger: logger), site: site, drain: DrainSwitch(),
            siteMonitor: .init(
                privatePages: PrivatePages(), site: site, store: store, daemonState: state, logger: logger),
            apps: apps, files: files, fileWriter: fileWriter, logHistory: LogHistory(), logger: logger)
    }
}
