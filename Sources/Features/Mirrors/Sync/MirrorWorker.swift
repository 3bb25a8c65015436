internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Outside
internal import Releases
internal import Settings
internal import WebServer

/// Keeps one mirror up to date, and reports how that goes.
struct MirrorWorker {
    /// The commands for one mirror on the worker.
    struct Requests: Hashable, Sendable {
        /// The number of requests for a sync. A change of the mirror's settings counts as one.
        var asked = 0
        /// How many of them had arrived when the last finished sync began.
        var answered = 0
    }

    /// How often the target is compared in memory. The web server doesn't announce its releases.
    private static let pollInterval = Duration.milliseconds(50)
    /// When a sync first reports its progress, and how often after that. Each report is a write to every card.
    private static let progressDelays = (first: Duration.seconds(2), later: Duration.seconds(10))

    private let mirror: MirrorSettings
    private let context: any FeatureContext
    private let requests: LatestValue<[String: Requests]>
    private let sync: MirrorSync
    private var schedule: MirrorSchedule
    private var record: MirrorRecord

    init(_ mirror: MirrorSettings, context: any FeatureContext, requests: LatestValue<[String: Requests]>) {
        (self.mirror, self.context, self.requests) = (mirror, context, requests)
        sync = MirrorSync(
            client: S3Client(settings: mirror.bucket), prefix: mirror.bucket.prefix, store: context.sites.store
        )
        schedule = MirrorSchedule(interval: mirror.interval)
        record = MirrorRecord(of: mirror, in: context.node.records)
    }

    /// Runs until the task is cancelled.
    mutating func run() async {
        var (synced, nextCheck) = (MirrorTarget?.none, ContinuousClock.now)
        repeat {
            guard let target = MirrorTarget(of: mirror, in: context) else { continue }
            let pending = requests.value[mirror.name] ?? Requests()
            let isCheckDue = nextCheck <= .now
            guard target != synced || isCheckDue || pending.asked > pending.answered else { continue }
            // A new release is sent without the delay of reading back the last one.
            let isThorough = target == synced
            synced = nil
            guard let delay = await attempt(target, isThorough: isThorough) else { continue }
            (synced, nextCheck) = (target, .now + delay)
            requests.update { $0[mirror.name, default: Requests()].answered = pending.asked }
        } while await sleepUnlessCancelled(Self.pollInterval)
    }

    /// Runs one sync and stores its result. Returns the delay until the next one; nil if it was superseded.
    private mutating func attempt(_ target: MirrorTarget, isThorough: Bool) async -> Duration? {
        let (start, previous, mirror, context) = (ContinuousClock.now, record.status, mirror, context)
        let isCurrent: @Sendable () -> Bool = { !Task.isCancelled && MirrorTarget(of: mirror, in: context) == target }
        let reporter = Task { [record, sync] in await Self.reportProgress(of: sync, record, mirror, context) }
        let result = await Self.run(sync, of: mirror, target, context, isThorough: isThorough, isCurrent: isCurrent)
        reporter.cancel()
        await reporter.value
        guard isCurrent() else { return nil }
        switch result {
        case .failure(.superseded): return nil
        case .failure(.bucket(let error)): fail("The last sync has failed, because \(error).", Self.advice(error.kind))
        case .failure(.local(let reason)):
            fail("The site can't be read: \(RemoteText.sanitized(reason)).", "It is tried again.")
        case .success(let (content, findings)):
            succeed(content, findings, target, await sync.progress, in: .now - start)
        }
        record.target = target.fingerprint(in: mirror.bucket)
        announce(since: previous)
        await Self.store(record, of: mirror, in: context)
        return record.status.state == .failing ? schedule.delayAfterFailure() : schedule.delayAfterSuccess()
    }

    private static func run(
        _ sync: MirrorSync, of mirror: MirrorSettings, _ target: MirrorTarget, _ context: any FeatureContext,
        isThorough: Bool, isCurrent: @escaping @Sendable () -> Bool
    ) async -> Result<(MirrorContent?, MirrorSync.Findings), MirrorFailure> {
        let export = MirrorTarget.export(of: mirror, in: context)
        guard export?.release == target.release else { return .failure(.superseded) }
        do {
            // A blank cluster with the old settings must not replace the copy with its welcome page.
            let content = try await MirrorUploader.onThread {
                export.flatMap {
                    $0.isPlaceholder || target.isBehindOtherHome ? nil : MirrorContent($0, prefix: mirror.bucket.prefix)
                }
            }
            let findings = try await sync.run(
                content, privatePaths: target.privatePaths, isThorough: isThorough, isCurrent: isCurrent)
            return .success((content, findings))
        } catch {
            return .failure(error)
        }
    }

    private mutating func fail(_ cause: String, _ advice: String) {
        (record.status.state, record.status.problem) = (.failing, "\(cause) Your site still works. \(advice)")
    }

    private mutating func succeed(
        _ content: MirrorContent?, _ findings: MirrorSync.Findings, _ target: MirrorTarget,
        _ progress: MirrorStatus.Progress, in duration: Duration
    ) {
        guard !target.isBehindOtherHome || findings.firstRefusal != nil else {
            (record.status.state, record.status.problem) = (.syncing, nil)
            return
        }
        let warning =
            "The bucket has \(HumanFormat.count(findings.exposed.count, "object")) that your site keeps private. Bramble "
            + "didn't write them, so it leaves them there. Delete them at the provider: `bramble logs` names some."
        if !findings.exposed.isEmpty, record.status.warning != warning {
            let keys = findings.exposed.prefix(10).map { RemoteText.sanitized($0) }.joined(separator: ", ")
            context.logger.warning(
                "the bucket of the mirror \(mirror.name) has private files of another program: \(keys)")
        }
        record.status.warning = findings.exposed.isEmpty ? nil : warning
        record.status.limitations = content?.limitations(of: target) ?? []
        if let refusal = findings.firstRefusal {
            let others = findings.refusalCount > 1 ? " That is one of \(findings.refusalCount) such objects." : ""
            return fail("In the bucket, \(refusal).\(others)", "Check the name, and what the key may do.")
        }
        if progress.sent.files + progress.deleted > 0 {
            record.status.lastChange = MirrorStatus.Change(
                sent: progress.sent, deleted: progress.deleted, milliseconds: Int(duration.seconds * 1000),
                time: WallClock.isSynchronized ? UInt64(clamping: WallClock.uncheckedMilliseconds / 1000) : nil)
        }
        guard let content else {
            let site = mirror.site.map { "for \($0)" } ?? "yet"
            record.status.state = .waiting
            record.status.problem = "Nothing is published \(site), so the bucket keeps what it has."
            return
        }
        (record.status.state, record.status.problem) = (.current, nil)
        (record.status.release, record.status.content) = (content.export.release.short, content.amount)
    }

    /// Logs a change of the bucket, and the beginning and the end of a failure.
    private func announce(since previous: MirrorStatus) {
        let status = record.status
        if status.state == .failing, previous.state != .failing {
            let text = "The mirror \(mirror.name) is out of date. \(status.problem ?? "")"
            context.logger.warning("\(text)")
            context.events.record(.mirror, text, level: .warning)
        } else if status.state == .current, previous.state != .current || status.lastChange != previous.lastChange {
            let change = status.lastChange.flatMap { $0 == previous.lastChange ? nil : $0 }
            let counts = change.map { " Files sent: \($0.sent.files), deleted: \($0.deleted)." }
            let text = "The mirror \(mirror.name) has release \(status.release ?? "").\(counts ?? "")"
            context.logger.info("\(text)")
            context.events.record(.mirror, text, level: .info)
        }
    }

    /// Stores the progress of a long sync that changes the bucket, until the task is cancelled.
    private static func reportProgress(
        of sync: MirrorSync, _ record: MirrorRecord, _ mirror: MirrorSettings, _ context: any FeatureContext
    ) async {
        var (record, delay) = (record, progressDelays.first)
        while await sleepUnlessCancelled(delay) {
            let progress = await sync.progress
            guard
                progress.sent.files + progress.deleted > 0
                    || progress.total.files > 0 && record.status.state != .failing
            else { continue }
            if record.status.state != .failing { (record.status.state, record.status.problem) = (.syncing, nil) }
            (record.status.progress, delay) = (progress, progressDelays.later)
            await store(record, of: mirror, in: context)
        }
    }

    private static func store(_ record: MirrorRecord, of mirror: MirrorSettings, in context: any FeatureContext) async {
        guard let bytes = try? JSONCoding.encode(record) else { return }
        await context.node.setState(bytes, for: MirrorRecord.key(of: mirror))
    }

    private static func advice(_ kind: S3Error.Kind) -> String {
        switch kind {
        case .unavailable: "It is tried again."
        case .denied: "Check key_id and secret, and that the key may list, read, write and delete."
        case .tooLarge: "Give the mirror a prefix of its own."
        case .noSuchBucket: "Create it at the provider, or correct its name."
        case .noSuchKey, .changed, .rejected, .invalidResponse: "Check endpoint, region and key_id of the mirror."
        }
    }
}
