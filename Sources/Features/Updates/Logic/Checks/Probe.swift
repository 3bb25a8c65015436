public import Wire

/// What a node answered in one round of requests.
public struct Sample: Hashable, Sendable {
    /// The parts of a response that must be the same on all nodes.
    public struct Page: Hashable, Sendable {
        let status: Int
        let contentType: String
        let digest: [UInt8]

        /// Describes a response by its status, its `Content-Type` without parameters, and a hash of its decoded body.
        public init(status: Int, contentType: String, digest: [UInt8]) {
            (self.status, self.contentType, self.digest) = (status, contentType, digest)
        }
    }

    /// Identifies the releases and settings that the node serves. Samples with different values aren't compared.
    public var revision: String
    /// The responses by address. A request that got no response has no entry.
    public var pages: [String: Page]
    /// Whether the check passes, for each app that the node should run.
    public var apps: [String: Bool]

    /// Creates a sample.
    public init(revision: String, pages: [String: Page], apps: [String: Bool] = [:]) {
        (self.revision, self.pages, self.apps) = (revision, pages, apps)
    }
}

/// The result of one comparison. The texts continue a sentence that starts with the node's name.
public enum Finding: Hashable, Sendable {
    /// The node answers as it should.
    case same
    /// Nothing could be compared, for example during a publish.
    case inconclusive
    /// A page or an app doesn't answer. That is normal for a while after a start.
    case unavailable(String)
    /// A page has another status or content.
    case different(String)
}

/// A node in a trial that this node has to sample.
public struct Probe: Hashable, Sendable {
    /// The node to ask, at its own address. It is this node if it judges itself.
    public let node: NodeID
    let plan: UInt64
    let trial: Trial

    init?(_ node: NodeID, _ update: NodeUpdate) {
        guard let trial = update.trial else { return nil }
        (self.node, plan, self.trial) = (node, update.plan, trial)
    }

    /// Compares the node's answers with the judge's own, taken right before and right after them.
    ///
    /// A page counts only if the judge gave the same answer twice. An app counts only if it was healthy on the node
    /// before the restart, and isn't down on the judge. A node that judges itself passes the pages that its releases
    /// list as `before` and `after`, without apps.
    public func compare(_ sample: Sample, before: Sample, after: Sample) -> Finding {
        guard before.revision == after.revision, sample.revision == after.revision else { return .inconclusive }
        let expected = before.pages.filter { after.pages[$0.key] == $0.value && $0.value.status < 500 }
        var outage: String?
        for (key, page) in expected.sorted(by: { $0.key < $1.key }) {
            let address = key.clipped(to: 100)
            guard let answer = sample.pages[key] else {
                outage = outage ?? "didn't answer a request for \(address)"
                continue
            }
            if answer.status != page.status {
                let text = "answered \(address) with status \(answer.status) instead of \(page.status)"
                guard answer.status >= 500 else { return .different(text) }
                outage = outage ?? text
            } else if answer != page {
                let part = answer.digest == page.digest ? "content type" : "content"
                return .different("served \(address) with the wrong \(part)")
            }
        }
        let failing = sample.apps.filter { app, isHealthy in
            !isHealthy && trial.wasHealthy(app) && before.apps[app] != false && after.apps[app] != false
        }
        if let text = outage ?? failing.keys.min().map({ "failed the check of the app \"\($0)\"" }) {
            return .unavailable(text)
        }
        return expected.isEmpty ? .inconclusive : .same
    }
}
