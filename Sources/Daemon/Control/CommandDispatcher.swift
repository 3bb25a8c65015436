internal import ClusterState
internal import ControlAPI
internal import Homes
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// Executes the operator's commands on the node thread.
final class CommandDispatcher {
    private let driver: NodeDriver
    private let daemonState: DaemonState
    private let reloader: ConfigurationReloader
    /// The commands that wait for the other nodes to confirm their change.
    private var confirmations = ConfirmationQueue()

    init(_ setup: NodeSetup, driver: NodeDriver) {
        self.driver = driver
        (daemonState, reloader) = (setup.daemonState, setup.reloader)
    }

    var nextDeadline: Instant? { confirmations.nextDeadline }

    private var configuration: Configuration { driver.configuration }
    private var drains: DrainCommands { .init(driver: driver, preempts: configuration.floating.preempt) }
    private var apps: AppCommands { .init(driver: driver, daemonState: daemonState) }
    private var identify: IdentifyCommands { .init(driver: driver, areLightsOff: configuration.lights.output == .off) }
    private var keys: KeyCommands { .init(driver: driver) }
    private var pairing: PairingCommands { .init(driver: driver) }
    private var releases: ReleaseCommands { .init(driver: driver) }

    /// Executes a request from the control socket.
    func handle(_ request: ControlRequest, hasLights: () -> Bool, respond: (ControlReply) -> Void) {
        do { respond(try execute(request, hasLights: hasLights)) } catch { respond(.failure("\(error)")) }
    }

    /// Calls `completion` once it is known which nodes have stored the current records.
    func confirmStorage(awaitsActivation: Bool, at now: Instant, _ completion: @escaping ConfirmationQueue.Completion) {
        confirmations.add(at: now, awaitsActivation: awaitsActivation, completion)
    }

    /// Responds to the commands whose change is confirmed or whose timeout has expired.
    func respondToConfirmed(at now: Instant) {
        if !confirmations.isEmpty { confirmations.respond(with: driver.node.replicationProgress, at: now) }
    }

    /// Runs a command that changes shared records.
    private func updateRecords(at now: Instant, _ command: (inout RecordReplica) -> ControlReply) -> ControlReply {
        var reply = ControlReply.failure("this node is stopping; ask another one")
        driver.perform(driver.node.updateRecords(at: now) { reply = command(&$0) })
        return reply
    }

    private func execute(_ request: ControlRequest, hasLights: () -> Bool) throws -> ControlReply {
        let now = MonotonicClock.now()
        if let refusal = FollowerRule(daemonState)?.refusal(of: request, records: driver.node.records) {
            return .failure(refusal)
        }
        switch request {
        case .status, .visits:
            // `ControlSocketHandler` builds the report on its own thread.
            driver.publishState(at: now)
            return .success()
        case .identify(let name, let seconds):
            return try identify.identify(name, seconds: seconds, hasLights: hasLights, at: now)
        case .identifyResult(let number): return identify.identifyResult(number)
        case .drain(let name): return try drains.setDraining(true, name, at: now)
        case .resume(let name): return try drains.setDraining(false, name, at: now)
        case .drainApp(let app, let name): return try apps.setDraining(true, app: app, on: name, at: now)
        case .resumeApp(let app, let name): return try apps.setDraining(false, app: app, on: name, at: now)
        case .resign(let address): return drains.resign(address, at: now)
        case .forget(let name): return try ForgetCommand(driver: driver).forget(name, at: now)
        case .rotateKey: return keys.rotateKey(at: now)
        case .dropKey(let force): return keys.dropKey(force: force, at: now)
        case .admit(let fingerprint): return pairing.admit(fingerprint, at: now)
        case .pair(let pairingRequest): return pairing.pair(pairingRequest, at: now)
        case .rollBack(let release, let host): return releases.rollBack(release, of: host, at: now)
        case .removeRelease(let release, let host): return releases.removeRelease(release, of: host, at: now)
        case .draftURL(let release, let host):
            return releases.draftURL(release, of: host, base: SiteURL.make(daemonState.snapshot))
        case .removeSite(let host): return HostCommands(driver: driver).removeSite(of: host, at: now)
        case .newToken(let name, let digest, let scope):
            let home = daemonState.homeLinks.homes?.own.id
            return updateRecords(at: now) { TokenCommands.add(name, digest: digest, scope: scope, home: home, to: &$0) }
        case .access(let access):
            return updateRecords(at: now) { AccessCommands.execute(access, in: &$0, events: daemonState.events) }
        case .tokens:
            let node = driver.node.snapshot
            if node.hasLostRecords, let reason = node.lossRefusal { return .failure(reason) }
            return TokenCommands.list(driver.node.records)
        case .revokeToken(let name): return updateRecords(at: now) { TokenCommands.revoke(name, in: &$0) }
        case .route53Failover: return .failure("the node thread doesn't handle DNS")
        case .telemetry: return .failure("the node thread doesn't handle telemetry")
        case .certificate: return makeCertificateHandler(at: now).statusReply
        case .renewCertificate:
            let handler = makeCertificateHandler(at: now)
            if let rejection = handler.renewalRejectionReason { return .failure(rejection) }
            if let spec = handler.desiredCertificate {
                driver.perform(driver.node.updateRecords(at: now) { $0.requestRenewal(for: spec) })
            }
            return makeCertificateHandler(at: now).statusReply
        // `ControlSocketHandler` passes these to `SettingsCommandService`.
        case .settings: return .failure("the node thread doesn't handle settings")
        case .mirror: return .failure("the node thread doesn't handle mirrors")
        case .backup: return .failure("the node thread doesn't make backups")
        case .restore: return .failure("the node thread doesn't restore")
        case .checkOutside, .testAlert, .drill: return .failure("the node thread doesn't run checks")
        case .purgeApp: return .failure("the node thread doesn't delete apps' state")
        case .dismiss: return .failure("the node thread doesn't handle conditions")
        case .home: return .failure("the node thread doesn't handle homes")
        case .source, .webhook: return .failure("the node thread doesn't handle sources")
        case .logs, .power, .support: return .failure("the node thread doesn't handle maintenance")
        case .nightly: return .failure("the node thread doesn't handle backups")
        case .update: return .failure("the node thread doesn't handle updates")
        case .reload:
            reloader.requestReload()
            return .success("reloading the settings; the log shows the result")
        }
    }

    /// Publishes the node's state first, so that the handler sees the latest records.
    private func makeCertificateHandler(at now: Instant) -> CertificateCommandHandler {
        driver.publishState(at: now)
        return CertificateCommandHandler(daemonState.snapshot)
    }
}
