internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// The node's configured status light outputs, available or not. The system may grant access to one only after the
/// daemon has started, so missing outputs are retried with exponential backoff.
struct LightOutputs {
    private var slots: [Slot]
    private let createdAt: Instant
    private static let minRetryDelay = Duration.seconds(1)
    /// When to retry the missing outputs; nil if none is missing.
    private(set) var retryAt: Instant?
    /// Why an explicitly configured output can't be opened.
    private(set) var problem: String?

    /// One light output and the closure that opens it.
    struct Slot {
        fileprivate let name: String
        fileprivate let open: () throws(SystemError) -> any LightOutput
        fileprivate var output: (any LightOutput)?

        init(_ name: String, open: @escaping () throws(SystemError) -> any LightOutput) {
            self.name = name
            self.open = open
        }
    }

    /// Opens the configured outputs.
    ///
    /// `auto` uses the GPIO lines that a device tree overlay names, plus the Pi's ACT LED; software can't tell whether
    /// anything is wired to those lines. Only `gpio` also takes unnamed pins by number, because they may be wired to
    /// something else.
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

    /// Opens those of the given outputs that are available.
    init(_ slots: [Slot], at now: Instant) {
        self.slots = slots
        (createdAt, retryAt) = (now, now)
        _ = openMissing(at: now)
    }

    /// Whether at least one output is open.
    var isAvailable: Bool { slots.contains { $0.output != nil } }

    /// The names of the open outputs, or of the only configured one even if it is missing.
    var outputNames: String {
        let names = slots.filter { $0.output != nil || slots.count == 1 }.map(\.name)
        return names.isEmpty ? "off" : names.joined(separator: ", ")
    }

    /// Retries the missing outputs if that is due. Returns whether one was opened or the error changed.
    mutating func openMissing(at now: Instant) -> Bool {
        guard let due = retryAt, due <= now else { return false }
        let previous = (outputNames, problem)
        problem = nil
        for index in slots.indices where slots[index].output == nil {
            do throws(SystemError) {
                slots[index].output = try slots[index].open()
            } catch {
                if slots.count == 1 { problem = "\(error)" }
            }
        }
        let areAllOpen = slots.allSatisfy { $0.output != nil }
        retryAt = areAllOpen ? nil : now.advanced(by: max(Self.minRetryDelay, createdAt.duration(to: now)))
        return (outputNames, problem) != previous
    }

    /// Sets the three LEDs and the Pi's ACT LED on all outputs. Throws at the first error, leaving the remaining
    /// outputs unchanged.
    func set(_ lamps: StatusLEDs<Bool>, act: Bool) throws(SystemError) {
        for slot in slots {
            try slot.output?.set(green: lamps.green, yellow: lamps.yellow, red: lamps.red, act: act)
        }
    }

    /// Releases all outputs and stops retrying.
    mutating func close() {
        slots = []
        retryAt = nil
    }
}
