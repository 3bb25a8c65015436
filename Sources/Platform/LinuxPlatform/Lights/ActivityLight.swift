internal import Glibc

/// The Pi's on-board ACT LED, controlled through the kernel's LED class.
///
/// While this object exists, the LED is locked against other processes and does not show SD card activity.
/// Deinitialization restores the previous trigger. If the process hangs or is killed, the LED keeps its last state;
/// `restoreTrigger` or the next process can then restore the trigger from the saved file.
public final class ActivityLight: LightOutput {
    private let directory: String
    private let directoryLock: Descriptor
    private let originalTrigger: String
    private let triggerFile: String?
    private let maxBrightness: String
    private var isLit: Bool?

    /// The sysfs directory of the LED class.
    public static let defaultDirectory = "/sys/class/leds"
    private static let noTrigger = "none"

    /// Takes control of the LED named `ACT` (`led0` on older kernels) in the LED class `directory`.
    ///
    /// The original trigger is saved in `triggerFile` until it is restored. Throws `EBUSY` if another process holds the
    /// LED.
    public init(directory: String = defaultDirectory, triggerFile: String? = nil) throws(SystemError) {
        guard let ledPath = Self.findLED(in: directory) else {
            throw SystemError(
                operation: "find the ACT light in \(directory)", code: ENOENT, advice: "This machine doesn't have one.")
        }
        directoryLock = try Self.lockDirectory(ledPath)
        self.directory = ledPath
        self.triggerFile = triggerFile
        let current = Self.activeTrigger(in: try PseudoFile.read("\(ledPath)/trigger")) ?? Self.noTrigger
        // A killed process leaves the trigger at "none", so prefer the saved one. "none" is saved too, so that the LED
        // gets turned off on restore.
        originalTrigger = current == Self.noTrigger ? Self.savedTrigger(triggerFile) ?? Self.noTrigger : current
        if let triggerFile { Self.saveTrigger(originalTrigger, in: triggerFile) }
        let maxBrightnessText = (try? PseudoFile.read("\(self.directory)/max_brightness")) ?? "1"
        maxBrightness = Int(maxBrightnessText.prefix { $0.isNumber }).map(String.init) ?? "1"
        try PseudoFile.write(Self.noTrigger, to: "\(self.directory)/trigger")
        try setLit(false)
    }

    deinit {
        try? PseudoFile.write("0", to: "\(directory)/brightness")
        try? PseudoFile.write(originalTrigger, to: "\(directory)/trigger")
        if let triggerFile { unlink(triggerFile) }
        // Closing does not release the lock while a forked child that has not yet called exec shares the descriptor.
        _ = directoryLock.lock(LOCK_UN)
    }

    /// Turns off an LED left behind by a killed process and restores the trigger saved in `triggerFile`.
    ///
    /// Returns the trigger, or nil without changing anything if none was saved. Throws `EBUSY` if another process holds
    /// the LED.
    public static func restoreTrigger(directory: String = defaultDirectory, triggerFile: String) throws(SystemError)
        -> String?
    {
        guard savedTrigger(triggerFile) != nil, let ledPath = findLED(in: directory) else { return nil }
        let directoryLock = try lockDirectory(ledPath)
        // Read again under the lock: the trigger may have been restored in the meantime.
        guard let trigger = savedTrigger(triggerFile) else { return nil }
        try PseudoFile.write("0", to: "\(ledPath)/brightness")
        try PseudoFile.write(trigger, to: "\(ledPath)/trigger")
        unlink(triggerFile)
        _ = directoryLock.lock(LOCK_UN)
        return trigger
    }

    private static func findLED(in directory: String) -> String? {
        ["ACT", "led0"].map { "\(directory)/\($0)" }.first { access("\($0)/brightness", F_OK) == 0 }
    }

    /// Locks the LED's sysfs directory, which all processes share whatever their configuration. The kernel releases the
    /// lock when the process exits.
    private static func lockDirectory(_ ledPath: String) throws(SystemError) -> Descriptor {
        let directory = try Descriptor(open(ledPath, O_RDONLY | O_DIRECTORY | O_CLOEXEC), "open \(ledPath)")
        guard directory.lock(LOCK_EX | LOCK_NB) == 0 else {
            throw SystemError(operation: "take the ACT light", code: EBUSY, advice: "Another bramble is using it.")
        }
        return directory
    }

    /// Reads the saved trigger; nil unless the file contains exactly one word.
    private static func savedTrigger(_ triggerFile: String?) -> String? {
        guard let triggerFile, let text = try? PseudoFile.read(triggerFile) else { return nil }
        let words = text.split(whereSeparator: \.isWhitespace)
        return words.count == 1 ? String(words[0]) : nil
    }

    /// Saves the trigger. Errors are ignored: at worst the LED stays on after a crash.
    private static func saveTrigger(_ trigger: String, in triggerFile: String) {
        let descriptor = open(triggerFile, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else { return }
        _ = Descriptor(owning: descriptor).writeAll(Array("\(trigger)\n".utf8))
    }

    /// Sets the LED to `act` and ignores the other lights.
    public func set(green: Bool, yellow: Bool, red: Bool, act: Bool) throws(SystemError) { try setLit(act) }

    private func setLit(_ lit: Bool) throws(SystemError) {
        guard lit != isLit else { return }
        try PseudoFile.write(lit ? maxBrightness : "0", to: "\(directory)/brightness")
        isLit = lit
    }

    /// Extracts the active trigger, which the kernel puts in brackets in its list of all triggers.
    private static func activeTrigger(in list: String) -> String? {
        list.split(whereSeparator: \.isWhitespace).first { $0.hasPrefix("[") && $0.hasSuffix("]") }
            .map { String($0.dropFirst().dropLast()) }
    }
}
