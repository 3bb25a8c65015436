internal import CGpiod
internal import Glibc

/// Three LEDs on GPIO lines, controlled through libgpiod.
///
/// Deinitialization drives the lines low. If the process dies instead, the kernel releases them and the driver decides
/// their level: unless `dtparam=strict_gpiod` is set, the Raspberry Pi kernel keeps it until the lines are requested
/// and released again. A hung process always keeps the last level.
public final class GPIOLights: LightOutput {
    /// How to find the GPIO lines.
    public enum LineLookup: Hashable, Sendable {
        /// Only by the names that a device tree overlay assigns, which shows that LEDs are wired to them.
        case names
        /// By name, falling back to BCM numbers 17, 27 and 22 on a Pi's GPIO chip, whatever is wired there.
        case namesOrNumbers
    }

    private let green: Line
    private let yellow: Line
    private let red: Line

    /// Requests the lines `bramble-green`, `bramble-yellow` and `bramble-red` as outputs, initially low.
    ///
    /// `devices` is the directory that contains the GPIO chip device files.
    public init(_ lookup: LineLookup, devices: String = "/dev") throws(SystemError) {
        green = try Line(devices, lookup, name: "bramble-green", offset: 17)
        yellow = try Line(devices, lookup, name: "bramble-yellow", offset: 27)
        red = try Line(devices, lookup, name: "bramble-red", offset: 22)
    }

    /// Sets the lines that have changed and ignores `act`.
    public func set(green: Bool, yellow: Bool, red: Bool, act: Bool) throws(SystemError) {
        try self.green.set(green)
        try self.yellow.set(yellow)
        try self.red.set(red)
    }

    /// The labels of the chips whose offsets are BCM numbers: Pi Zero to 3, Pi 4, Pi 5.
    fileprivate static let chipLabels = ["pinctrl-bcm2835", "pinctrl-bcm2711", "pinctrl-rp1"]
}

/// One GPIO output line.
private final class Line {
    private let name: String
    private let line: UnsafeMutablePointer<bramble_line>
    private var isHigh = false

    init(_ devices: String, _ lookup: GPIOLights.LineLookup, name: String, offset: UInt32) throws(SystemError) {
        self.name = name
        let chips = lookup == .namesOrNumbers ? GPIOLights.chipLabels : []
        let consumer = "bramble"
        var requested = bramble_line_open(devices, name, nil, offset, consumer)
        var code = errno
        for chip in chips where requested == nil && code == ENOENT {
            requested = bramble_line_open(devices, name, chip, offset, consumer)
            code = errno
        }
        guard let requested else { throw Line.requestError(lookup, name, offset, code) }
        line = requested
    }

    deinit { bramble_line_release(line) }

    func set(_ high: Bool) throws(SystemError) {
        guard high != isHigh else { return }
        guard bramble_line_set(line, high) == 0 else { throw .fromErrno("set the GPIO line \(name)") }
        isHigh = high
    }

    private static func requestError(
        _ lookup: GPIOLights.LineLookup, _ name: String, _ offset: UInt32, _ code: Int32
    ) -> SystemError {
        let advice: String? =
            switch code {
            case ENOENT where lookup == .names: "No GPIO chip has a line with this name."
            case ENOENT: "No GPIO chip has a line with this name, and this doesn't look like a Raspberry Pi."
            case EACCES, EPERM: "Add the service's user to the group gpio."
            case EBUSY:
                "Another program or driver is using GPIO \(offset); `gpioinfo` shows which. Stop it, or change "
                    + "[lights] output."
            default: nil
            }
        return SystemError(operation: "take the GPIO line \(name)", code: code, advice: advice)
    }
}
