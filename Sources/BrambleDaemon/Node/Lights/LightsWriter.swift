internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Wire

/// Sets the lights, on a thread of its own: a write to one may hang, as where the firmware drives it and does not answer.
///
/// Of the levels that come while it does, the latest alone is shown.
final class LightsKeeper: Sendable {
    fileprivate struct State: Sendable {
        var wanted: LightController.Levels?
        var isLit = false
        /// Since when the lights are being set, or looked for; nil while they are not.
        var busySince: Instant?
        var isToldOf = false
        var isEnding = false
    }

    private let inbox: Inbox<State>
    private let facts: Facts

    /// How long the lights may take until people are told, and how long the end waits for them to be dark.
    static let patience = Duration.seconds(1)

    /// Starts the thread, which makes the outputs, for that may take as long.
    init(facts: Facts, logger: Logger, outputs: @escaping @Sendable () -> LightOutputs) throws(SystemError) {
        let inbox = try Inbox(State())
        self.inbox = inbox
        self.facts = facts
        _ = try NamedThread(name: "bramble-lights") { LightsWork(inbox, facts: facts, logger: logger).run(outputs) }
    }

    deinit { inbox.post { $0.isEnding = true } }

    /// Whether there are any lights that work.
    var isLit: Bool { inbox.take(\.isLit) }

    /// Has these levels shown, soon.
    func show(_ levels: LightController.Levels) { inbox.post { $0.wanted = levels } }

    /// Tells people if the lights hang. When they do no more, the thread says how it stands with them.
    func complain(at now: Instant) {
        inbox.take { state in
            guard !state.isToldOf, let since = state.busySince, since.advanced(by: Self.patience) <= now else { return }
            state.isToldOf = true
            facts.update { $0.lightsProblem = "they don't react, and still show an old signal" }
        }
    }

    /// Has all lights go dark and be given back, and waits for it, but not for ever.
    func goDark() {
        inbox.post { $0.isEnding = true }
        inbox.waitForEnd(until: MonotonicClock.now().advanced(by: Self.patience))
    }
}

/// What the thread does. Belongs to it.
private struct LightsWork {
    private let inbox: Inbox<LightsKeeper.State>
    private let facts: Facts
    private let logger: Logger

    init(_ inbox: Inbox<LightsKeeper.State>, facts: Facts, logger: Logger) {
        self.inbox = inbox
        self.facts = facts
        self.logger = logger
    }

    func run(_ make: () -> LightOutputs) {
        begin()
        var outputs = make()
        introduce(outputs)
        var shown: LightController.Levels?
        while true {
            inbox.wakeUp.clear()
            let state = inbox.take { $0 }
            if state.isEnding { break }
            if let due = outputs.lookAt, due <= MonotonicClock.now() {
                begin()
                if outputs.look(at: MonotonicClock.now()) {
                    introduce(outputs)
                    // One that has come is to show what the others show.
                    shown = nil
                } else if end() {
                    tell(of: outputs)
                }
            }
            if let wanted = state.wanted, wanted != shown {
                shown = wanted
                set(wanted, on: &outputs)
            }
            _ = inbox.wakeUp.wait(until: outputs.lookAt ?? Instant(nanoseconds: .max))
        }
        set(.dark, on: &outputs)
        outputs.giveBack()
        inbox.end()
    }

    private func begin() {
        let now = MonotonicClock.now()
        inbox.take { $0.busySince = now }
    }

    /// Whether people were told that it took long.
    @discardableResult
    private func end() -> Bool {
        inbox.take { state in
            defer { (state.busySince, state.isToldOf) = (nil, false) }
            return state.isToldOf
        }
    }

    /// Says what the lights are on, or why not.
    private func introduce(_ outputs: LightOutputs) {
        end()
        inbox.take { $0.isLit = outputs.isLit }
        tell(of: outputs)
        logger.info("status lights: \(outputs.name)")
    }

    private func tell(of outputs: LightOutputs) {
        let (name, problem) = (outputs.name, outputs.problem)
        facts.update { ($0.lights, $0.lightsProblem) = (name, problem) }
    }

    private func set(_ levels: LightController.Levels, on outputs: inout LightOutputs) {
        begin()
        do throws(SystemError) {
            try outputs.set(levels.lamps, act: levels.act)
            if end() { tell(of: outputs) }
        } catch {
            end()
            logger.warning("the status lights don't work, so bramble won't use them until it restarts: \(error)")
            outputs.giveBack()
            inbox.take { $0.isLit = false }
            facts.update {
                $0.lightsProblem = "not in use until bramble restarts, because they don't work: \(error)"
                $0.quietHours = (.lit, nil)
            }
        }
    }
}
