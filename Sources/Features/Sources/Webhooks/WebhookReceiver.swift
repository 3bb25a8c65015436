internal import ControlAPI
internal import Dashboard
internal import Deploying
internal import FeatureKit
internal import Glibc
internal import HTTPCore
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Takes webhooks on any node, and has the worker poll the source. Anybody can send them, so each gets a task with a
/// deadline instead of a thread or one of the slots for uploads.
final class WebhookReceiver: Job {
    private struct Delivery: Sendable {
        let source: SourceSettings
        let request: WebhookRequest
        let body: UploadBody
    }

    private struct State {
        var limiter = AuthFailureLimiter()
        var activeCount = 0
        /// The sources whose last trigger is recent, and whether another has to follow it.
        var triggers: [String: Bool] = [:]
        var counts = (accepted: 0, refused: 0)
    }

    /// GitHub's limit.
    private static let maxBodySize = 25 << 20
    /// How long a body may take. GitHub and GitLab give up after this time.
    private static let timeout = Duration.seconds(10)
    private static let maxConcurrentRequests = 32
    /// The minimum time between two triggers of a source by this node.
    private static let triggerInterval = Duration.seconds(1)

    private let context: any FeatureContext
    private let state = Mutex(State())
    private let deliveries = AsyncStream.makeStream(of: Delivery.self)

    init(_ context: any FeatureContext) { self.context = context }

    /// Accepts or rejects a request, based on its head. Called on an event loop.
    func decide(_ request: WebhookRequest) -> UploadDecision? {
        let (sources, now) = (context.node.view.configuration.sources, MonotonicClock.now())
        guard let source = sources.first(where: { $0.name == request.name }), !source.webhookSecret.isEmpty else {
            return .reject(Self.notFound)
        }
        if let seconds = state.withLock({ $0.limiter.retryAfter(for: Self.address(of: request), at: now) }) {
            return .reject(
                UploadResponse(.tooManyRequests, "Too many refused webhooks. Try again later.", retryAfter: seconds))
        }
        guard WebhookVerifier(secret: source.webhookSecret, headers: request.headers) != nil else {
            return .reject(refuse(request, Self.wrongSecret))
        }
        guard request.contentLength ?? 0 <= UInt64(Self.maxBodySize) else {
            return .reject(refuse(request, Self.tooLarge))
        }
        return .accept { [self] body in
            let hasSlot = state.withLock { state in
                guard state.activeCount < Self.maxConcurrentRequests else { return false }
                state.activeCount += 1
                return true
            }
            let delivery = Delivery(source: source, request: request, body: body)
            if hasSlot, case .enqueued = deliveries.continuation.yield(delivery) { return }
            body.reply(Self.busy)
        }
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            for await delivery in deliveries.stream { group.addTask { await self.receive(delivery) } }
        }
    }

    var handlers: [OperationHandler] { [OperationHandler(GetWebhook.self) { try self.report(of: $0.name) }] }

    var routes: [Route] { WebhookRoutes.all }

    private func report(of name: String) throws(Refusal) -> WebhookReport {
        let view = context.node.view
        guard let source = view.configuration.sources.first(where: { $0.name == name }) else {
            throw Refusal("there is no source with this name. `bramble source list` shows the names")
        }
        let certified = view.configuration.https.names.first { !$0.hasPrefix("*") }
        // A tunnel's name is reachable. A site's or an app's may be for the LAN only.
        let names = view.node.map { context.sites.visitorNames(on: $0) }
        let other = names.flatMap { names in
            names.publicNames.first(where: names.tunneled.contains) ?? names.publicNames.first
        }
        return WebhookReport(
            source: name,
            baseURL: certified.map { "https://\($0)" } ?? context.sites.publicURL(of: other, reserved: []),
            secret: source.webhookSecret.isEmpty ? nil : source.webhookSecret)
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        guard view.configuration.sources.contains(where: { !$0.webhookSecret.isEmpty }) else { return }
        let counts = state.withLock { $0.counts }
        page.addFamily("bramble_webhooks_total", "counter", "Webhooks that this node has checked, by result.")
        page.addSample("bramble_webhooks_total", ["result": "accepted"], Double(counts.accepted))
        page.addSample("bramble_webhooks_total", ["result": "refused"], Double(counts.refused))
    }

    private func receive(_ delivery: Delivery) async {
        let rejection = await verify(delivery)
        state.withLock { $0.activeCount -= 1 }
        if let rejection { return delivery.body.reply(refuse(delivery.request, rejection)) }
        let name = delivery.source.name
        let isFirst = state.withLock { state in
            state.counts.accepted += 1
            return state.triggers.updateValue(true, forKey: name) == nil
        }
        delivery.body.reply(UploadResponse(.ok, "Thank you. The cluster looks for changes in the source \(name)."))
        guard isFirst else { return }
        while takeTrigger(name) {
            let reply = await context.operations.execute(PollSource(name: name), as: .root)
            if let error = reply.error { context.logger.notice("the source \(name) waits for its next poll: \(error)") }
            guard await sleepUnlessCancelled(Self.triggerInterval) else { return }
        }
    }

    /// Returns whether a webhook has come since the last trigger.
    private func takeTrigger(_ name: String) -> Bool {
        state.withLock { state in
            let isPending = state.triggers[name] == true
            state.triggers[name] = isPending ? false : nil
            return isPending
        }
    }

    /// Reads the body. Returns nil if the request is authentic.
    private func verify(_ delivery: Delivery) async -> UploadResponse? {
        let headers = delivery.request.headers
        guard var verifier = WebhookVerifier(secret: delivery.source.webhookSecret, headers: headers) else {
            return Self.wrongSecret
        }
        let deadline = ContinuousClock.now + Self.timeout
        var (buffer, size) = ([UInt8](repeating: 0, count: 32 << 10), 0)
        var backoff = Backoff(from: .milliseconds(1), to: .milliseconds(100))
        while ContinuousClock.now < deadline, !Task.isCancelled {
            let count = recv(delivery.body.descriptor, &buffer, buffer.count, Int32(MSG_DONTWAIT))
            if count == 0, delivery.body.isComplete { return verifier.isValid ? nil : Self.wrongSecret }
            if count < 0, errno == EAGAIN {
                _ = await sleepUnlessCancelled(backoff.next())
                continue
            }
            guard count > 0 else { break }
            size += count
            backoff.reset()
            guard size <= Self.maxBodySize else { return Self.tooLarge }
            verifier.update(Array(buffer.prefix(count)))
            await Task.yield()
        }
        return Self.incomplete
    }

    /// Counts a refusal against its sender, and logs the first one in a minute, because anybody can cause more.
    private func refuse(_ request: WebhookRequest, _ response: UploadResponse) -> UploadResponse {
        let (address, now) = (Self.address(of: request), MonotonicClock.now())
        let isFirst = state.withLock { state in
            state.counts.refused += 1
            return state.limiter.recordFailure(address, at: now)
        }
        let reason = String(decoding: response.body.dropLast(), as: UTF8.self)
        if isFirst {
            context.logger.notice("a webhook from \(address) for the source \(request.name) was refused: \(reason)")
        }
        return response
    }

    private static func address(of request: WebhookRequest) -> IPAddress {
        request.client.forwardedAddress ?? request.client.address ?? .v4(0)
    }

    private static let notFound = UploadResponse(
        .notFound, "There is no such webhook. `sudo bramble source webhook NAME`, on a node, makes one.")
    private static let wrongSecret = UploadResponse(
        .forbidden,
        "The signature is missing or wrong. `sudo bramble source webhook NAME`, on a node, shows the secret. "
            + "The source is still polled.")
    private static let tooLarge = UploadResponse(
        .tooLarge, "A webhook may have at most \(maxBodySize >> 20) MB. The source is still polled.")
    private static let incomplete = UploadResponse(
        .unprocessable, "The body didn't arrive within ten seconds. The source is still polled.")
    private static let busy = UploadResponse(
        .unavailable, "This node is busy or is stopping. The source is still polled.", retryAfter: 10)
}
