import Alerting
import NodeCore
import Settings
import Testing
import Updates

@testable import SystemUpdates

@Suite("What the daily look offers and installs")
struct UpdateFeedPolicyTests {
    private static let url = "https://example.org/update.json"
    private static let digest = String(repeating: "0f", count: 32)

    private let old: SystemVersion
    private let new: SystemVersion
    private let policy: FeedPolicy
    private let state: UpdateFeedState
    private let settings: UpdateSettings

    init() throws {
        let old = try #require(SystemVersion("1.9"))
        self.old = old
        new = try #require(SystemVersion("1.10"))
        policy = FeedPolicy(systems: [SlotStatus(version: old, compatible: "pi")], nodeCount: 3, servingCount: 3)
        var (state, settings) = (UpdateFeedState(nil, url: Self.url), UpdateSettings())
        state.offers = [.init(version: "1.10", compatible: "pi", digest: Self.digest)]
        (settings.feedURL, settings.installs) = (Self.url, true)
        self.state = state
        self.settings = settings
    }

    private func changed(_ change: (inout FeedPolicy) -> Void) -> FeedPolicy {
        var policy = policy
        change(&policy)
        return policy
    }

    private func installs(_ policy: FeedPolicy, at minute: Int? = 300, _ settings: UpdateSettings? = nil) -> Bool {
        policy.mayInstall(new, for: "pi", settings: settings ?? self.settings, minuteOfDay: minute)
    }

    @Test("a version is available only while a card needs it, and it isn't blocked")
    func availability() {
        #expect(state.available(under: policy)?.version == new)
        let others = [
            changed { $0.systems = [SlotStatus(version: new, compatible: "pi")] },
            changed { $0.systems = [SlotStatus(version: old, compatible: "pc")] }, changed { $0.blocked[new] = "No." },
            changed { $0.planned = UpdateBundle(version: new, compatible: "pi", digest: Self.digest, size: 1) },
        ]
        for other in others { #expect(state.available(under: other) == nil) }
    }

    @Test("an update starts only with install, and in the window, which needs the time")
    func window() {
        #expect([239, 240, 359, 360, nil].map { installs(policy, at: $0) } == [false, true, true, false, false])
        #expect(!installs(policy, UpdateSettings()))
        var always = settings
        always.window = nil
        #expect(installs(policy, at: nil, always))
        let report = UpdateFeedReport(state, settings: settings, policy: policy, minuteOfDay: nil)
        #expect(report.problem?.contains("the clock isn't set") == true)
    }

    @Test("install has no effect without a feed")
    func installWithoutFeed() {
        var withoutFeed = settings
        withoutFeed.feedURL = ""
        #expect(settings.allowsInstall(atMinuteOfDay: 300) && !withoutFeed.allowsInstall(atMinuteOfDay: 300))
    }

    @Test("it never takes the last node of several, but restarts a single Pi")
    func lastNode() {
        let single = changed { ($0.nodeCount, $0.servingCount) = (1, 1) }
        #expect(installs(single) && single.allowsDowntime && !policy.allowsDowntime)
        #expect(installs(changed { $0.servingCount = 2 }) && !installs(changed { $0.servingCount = 1 }))
        #expect(!installs(changed { ($0.nodeCount, $0.servingCount) = (1, 0) }))
    }

    @Test("it waits for a running update, and doesn't repeat one that the owner has cancelled")
    func otherPlans() {
        #expect(!installs(changed { $0.rollout = .running }) && installs(changed { $0.rollout = .failed }))
        let cancelled = changed {
            $0.planned = UpdateBundle(version: new, compatible: "pi", digest: Self.digest, size: 1)
            $0.rollout = .cancelled
        }
        #expect(state.available(under: cancelled) != nil && !installs(cancelled))
    }

    @Test("a later version replaces an update that waits, but no running one and no rollback")
    func waitingPlans() {
        var earlier = policy
        earlier.planned = UpdateBundle(version: old, compatible: "pi", digest: Self.digest, size: 1)
        earlier.rollout = .waiting
        #expect(installs(earlier))
        earlier.rollout = .running
        #expect(!installs(earlier))
        let rollback = changed { $0.rollout = .waiting }
        #expect(!installs(rollback))
    }

    @Test("a refused bundle is reported at once and not offered, and a failing feed after a day")
    func alerts() {
        func codes(_ state: UpdateFeedState) -> [Condition.Code] {
            UpdateFeedReport(state, settings: .init(), policy: policy, minuteOfDay: 0).conditions.map(\.code)
        }
        var (refused, failing) = (state, UpdateFeedState(nil, url: Self.url))
        refused.offers[0].refusal = "No."
        #expect(codes(state) == [.updateAvailable] && codes(refused) == [.updateFeed])
        failing.failures = 13
        #expect(codes(failing) == [])
        failing.failures = 14
        #expect(codes(failing) == [.updateFeed])
    }

    @Test("the state of the first release is read, and only for its URL")
    func stored() {
        let text = """
            {"failures":2,"hasLooked":true,"localTime":1798000000,"offers":[{"compatible":"pi","digest":"\(Self.digest)",\
            "refusal":"No.","version":"1.10"}],"problem":"Gone.","source":"4dc47ab1ca0bea24"}
            """
        let state = UpdateFeedState(Array(text.utf8), url: Self.url)
        #expect(state.bytes == Array(text.utf8) && state.refusal(under: policy) == "No.")
        #expect(UpdateFeedState(state.bytes, url: Self.url + "?").offers.isEmpty)
    }
}
