internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Settings
internal import Wire

extension NodeLoop {
    /// Carries out what somebody asks for at the control socket.
    func answer(_ request: ControlRequest) -> ControlReply {
        do { return try carryOut(request) } catch { return .failed("\(error)") }
    }

    private func carryOut(_ request: ControlRequest) throws -> ControlReply {
        let now = MonotonicClock.now()
        switch request {
        case .status, .visits:
            // The report is made on another thread (`ControlDesk`).
            publish(at: now)
            return .done()
        case .identify(let name, let seconds): return try identify(name, seconds: seconds, at: now)
        case .identified(let number): return identified(number)
        case .drain(let name): return try setDraining(true, name, at: now)
        case .resume(let name): return try setDraining(false, name, at: now)
        case .drainApp(let app, let name): return try setDraining(true, app: app, on: name)
        case .resumeApp(let app, let name): return try setDraining(false, app: app, on: name)
        case .resign(let address): return resign(address, at: now)
        case .forget(let name): return try forget(name, at: now)
        case .rotateKey: return rotateKey(at: now)
        case .dropKey(let force): return dropKey(force: force, at: now)
        case .admit(let fingerprint): return admit(fingerprint, at: now)
        case .pair(let wish): return pair(wish, at: now)
        case .rollBack(let release, let host): return rollBack(release, of: host, at: now)
        case .removeRelease(let release, let host): return removeRelease(release, of: host, at: now)
        case .removeSite(let host): return removeSite(of: host, at: now)
        case .newToken(let name, let digest): return newToken(name, digest, at: now)
        case .tokens: return listTokens()
        case .revokeToken(let name): return revokeToken(name, at: now)
        case .certificate: return certificateRequests(at: now).reply
        case .renewCertificate:
            let requests = certificateRequests(at: now)
            if let refusal = requests.renewalRefusal { return .failed(refusal) }
            if let wish = requests.wish {
                perform(node.changeSite(at: now) { $0.requestRenewal(for: wish, at: now) })
            }
            return certificateRequests(at: now).reply
        case .reload:
            setup.reloader.reload()
            return .done("reloading the settings; the log shows the result")
        }
    }

    private func certificateRequests(at now: Instant) -> CertificateRequests {
        publish(at: now)
        return CertificateRequests(setup.configuration.https, facts: setup.facts.now)
    }
}
