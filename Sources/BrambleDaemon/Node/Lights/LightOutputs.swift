internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// The lights that a node is to have, found or not. The system may give a light to the daemon only after it has started: those
/// that are not there yet are looked for again, after as long a time as they have been missing.
struct LightOutputs {
    private var slots: [Slot]
    private let createdAt: Instant
    private static let minRetryDelay = Duration.seconds(1)
    /// When to look for those that are missing; nil if none is.
    private(set) var retryAt: Instant?
    /// Why a light that was asked for by name is not there.
    private(set) var problem: String?

    /// One light, and how it is opened.
    struct Slot {
        fileprivate let name: String
        fileprivate let open: () throws(SystemError) -> any LightOutput
        fileprivate var output: (any LightOutput)?

        init(_ name: String, open: @escaping () throws(SystemError) -> any LightOutput) {
            self.name = name
            self.open = open
        }
    }

    /// What was asked for. `auto` takes what there is of lamps whose lines an overlay names and the Pi's own light: whether
    /// anything is wired to the lines that the card image names, no program can see. Pins that nobody has named may carry
    /// something else; `gpio` takes them by number, too.
    init(_ configured: Configuration.Lights.Output, triggerFile: String, at now: Instant) {
        let act = Slot("act") { () throws(SystemError) in try ActivityLight(triggerFile: triggerFile) }
        let slots: [Slot] =
            switch configured {
            case .off: []
            case .terminal: [Slot("terminal") { TerminalLights() }]
            case .gpio: [Slot("gpio") { () throws(SystemError) in try GPIOLights(.namesOrNumbers) }]
            case .act: [act]
            case .auto: [Slot("gpio") { () throws(SystemError) in try GPIOLights(.names) }, act]
            }
        self.init(slots, at: now)
    }

    /// These, as far as they are there.
    init(_ slots: [Slot], at now: Instant) {
        self.slots = slots
        (createdAt, retryAt) = (now, now)
        _ = openMissing(at: now)
    }

    /// Whether there is any.
    var isAvailable: Bool { slots.contains { $0.output != nil } }

    /// What they are called: those that are there; the one that should be, if it is not.
    var name: String {
        let present = slots.filter { $0.output != nil || slots.count == 1 }.map(\.name)
        return present.isEmpty ? "off" : present.joined(separator: ", ")
    }

    /// Looks for those that are missing, when it is time to. Answers whether one was found, or is missing for another reason.
    mutating func openMissing(at now: Instant) -> Bool {
        guard let due = retryAt, due <= now else { return false }
        let before = (name, problem)
        problem = nil
        for index in slots.indices where slots[index].output == nil {
            do throws(SystemError) {
                slots[index].output = try slots[index].open()
            } catch {
                if slots.count == 1 { problem = "\(error)" }
            }
        }
        let isComplete = slots.allSatisfy { $0.output != nil }
        retryAt = isComplete ? nil : now.advanced(by: max(Self.minRetryDelay, createdAt.duration(to: now)))
        return (name, problem) != before
    }

    /// Lights or darkens each lamp, on all of them. Throws the first error, after which the rest may be as they were.
    func set(_ lamps: Lamps<Bool>, act: Bool) throws(SystemError) {
        for slot in slots {
            try slot.output?.set(green: lamps.green, yellow: lamps.yellow, red: lamps.red, act: act)
        }
    }

    /// Gives all of them back, and looks for none any more.
    mutating func close() {
        slots = []
        retryAt = nil
    }
}
