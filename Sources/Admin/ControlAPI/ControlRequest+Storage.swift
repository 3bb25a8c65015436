/// Which requests are acknowledged only after their change is on a disk.
extension ControlRequest {
    /// The longest time for which the daemon holds back a reply, while no node has stored the change.
    public static let storageTimeout = Duration.seconds(10)

    /// Whether success means a lasting change of the shared records.
    public var changesRecords: Bool {
        switch self {
        case .drain, .resume, .drainApp, .resumeApp, .rollBack, .removeRelease, .removeSite, .newToken, .revokeToken,
            .renewCertificate, .dismiss, .purgeApp:
            true
        case .access(let request): request != .setupReport
        case .update(let request): ![.status, .local].contains(request.action)
        case .restore(let request): request.action == .assign
        // What these change is in the settings or the keys, whose own protocols wait for the disks.
        case .settings, .home, .backup, .source, .webhook, .route53Failover, .rotateKey, .dropKey, .admit: false
        case .status, .visits, .identify, .identifyResult, .resign, .draftURL, .tokens, .certificate, .checkOutside,
            .telemetry, .mirror, .reload, .testAlert, .logs, .power, .nightly, .support, .forget, .pair, .drill:
            false
        }
    }

    /// Whether success means a lasting change of the list of peers or of the pairing record.
    public var changesNodeFiles: Bool {
        switch self {
        case .forget, .pair(.close): true
        default: false
        }
    }
}
