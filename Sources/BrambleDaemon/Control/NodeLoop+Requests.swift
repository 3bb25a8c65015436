internal import ClusterState
internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

extension NodeLoop {
    /// Executes a request from the control socket, and responds now or when the other nodes have confirmed the change.
    func handleControlRequest(_ request: ControlRequest, respond: @escaping (ControlReply) -> Void) {
        let reply: ControlReply
        do { reply = try execute(request) } catch { reply = .failure("\(error)") }
        guard reply.ok, let message = TokenCommands.confirmationMessage(for: request) else { return respond(reply) }
        confirmations.add(at: MonotonicClock.now()) { respond(.success(message($0))) }
    }

    /// Runs a command that changes shared records.
    private func updateRecords(at now: Instant, _ command: (inout RecordReplica) -> ControlReply) -> ControlReply {
        var reply = ControlReply.failure("this node is stopping; ask another one")
        driver.perform(driver.node.updateRecords(at: now) { reply = command(&$0) })
        return reply
    }

    private func execute(_ request: ControlRequest) throws -> ControlReply {
        let now = MonotonicClock.now()
        switch request {
        case .status, .visits:
            // `ControlSocketHandler` builds the report on its own thread.
            publishState(at: now)
            return .success()
        case .identify(let name, let seconds): return try identify(name, seconds: seconds, at: now)
        case .identifyResult(let number): return identifyResult(number)
        case .drain(let name): return try setDraining(true, name, at: now)
        case .resume(let name): return try setDraining(false, name, at: now)
        case .drainApp(let app, let name): return try setDraining(true, app: app, on: name, at: now)
        case .resumeApp(let app, let name): return try setDraining(false, app: app, on: name, at: now)
        case .resign(let address): return resign(address, at: now)
        case .forget(let name): return try forget(name, at: now)
        case .rotateKey: return rotateKey(at: now)
        case .dropKey(let force): return dropKey(force: force, at: now)
        case .admit(let fingerprint): return admit(fingerprint, at: now)
        case .pair(let pairingRequest): return pair(pairingRequest, at: now)
        case .rollBack(let release, let host): return rollBack(release, of: host, at: now)
        case .removeRelease(let release, let host): return removeRelease(release, of: host, at: now)
        case .removeSite(let host): return removeSite(of: host, at: now)
        case .newToken(let name, let digest):
            return updateRecords(at: now) { TokenCommands.add(name, digest: digest, to: &$0) }
        case .tokens: return TokenCommands.list(driver.node.records)
        case .revokeToken(let name): return updateRecords(at: now) { TokenCommands.revoke(name, in: &$0) }
        case .certificate: return certificateRequests(at: now).statusReply
        case .renewCertificate:
            let requests = certificateRequests(at: now)
            if let rejection = requests.renewalRejection { return .failure(rejection) }
            if let renewal = requests.desiredCertificate {
                driver.perform(driver.node.updateRecords(at: now) { $0.requestRenewal(for: renewal) })
            }
            return certificateRequests(at: now).statusReply
        case .reload:
            setup.reloader.requestReload()
            return .success("reloading the settings; the log shows the result")
        }
    }

    private func certificateRequests(at now: Instant) -> CertificateCommandHandler {
        publishState(at: now)
        return CertificateCommandHandler(setup.configuration.https, daemonState: setup.daemonState.snapshot)
    }
}
