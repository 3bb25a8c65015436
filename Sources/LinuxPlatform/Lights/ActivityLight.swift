internal import Glibc

/// The Pi's own ACT light, through the kernel's LED class.
///
/// While this object lives, the light no longer shows card accesses, and is no other process's to take; when it goes, the
/// earlier trigger is set again. A process that hangs or is killed leaves the light as it was, lit or dark, and a note of
/// the trigger, by which `restoreTrigger` sets it again, or the next process if the note is still there.
public final class ActivityLight: LightOutput {
    private let directory: String
    private let directoryLock: Descriptor
    private let originalTrigger: String
    private let triggerFile: String?
    private let maxBrightness: String
    private var isLit: Bool?

    /// Where the kernel shows lights.
    public static let defaultDirectory = "/sys/class/leds"
    private static let noTrigger = "none"

    /// Takes the light: `ACT`, or `led0` as older kernels call it, in the LED class `directory`. Its trigger is kept in the
    /// file `note`, until it is given back. Throws `EBUSY` if another process has it.
    public init(directory: String = defaultDirectory, triggerFile: String? = nil) throws(SystemError) {
        guard let ledPath = Self.findLED(in: directory) else {
            throw SystemError(
                operation: "find the ACT light in \(directory)", code: ENOENT, advice: "This machine doesn't have one.")
        }
        directoryLock = try Self.lockDirectory(ledPath)
        self.directory = ledPath
        self.triggerFile = triggerFile
        let current = Self.activeTrigger(in: try PseudoFile.read("\(ledPath)/trigger")) ?? Self.noTrigger
        // Whoever was killed has left it without one. A light that had none is noted, too, to be darkened.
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
        // To close it is not enough while a child that has not yet become another program shares it.
        _ = directoryLock.lock(LOCK_UN)
    }

    /// Darkens the light that a process has taken and, killed, not given back, and sets its trigger again, which is in the
    /// file `note`. Answers the trigger; nil if there is no such note, and then nothing is changed. Throws `EBUSY` if the
    /// light is another process's.
    public static func restoreTrigger(directory: String = defaultDirectory, triggerFile: String) throws(SystemError)
        -> String?
    {
        guard savedTrigger(triggerFile) != nil, let ledPath = findLED(in: directory) else { return nil }
        let directoryLock = try lockDirectory(ledPath)
        // It may have been given back meanwhile.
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

    /// Takes the lock on the light's own directory, which every process sees, whatever its settings are. The kernel gives
    /// it back with the last of the process.
    private static func lockDirectory(_ ledPath: String) throws(SystemError) -> Descriptor {
        let directory = try Descriptor(open(ledPath, O_RDONLY | O_DIRECTORY | O_CLOEXEC), "open \(ledPath)")
        guard directory.lock(LOCK_EX | LOCK_NB) == 0 else {
            throw SystemError(operation: "take the ACT light", code: EBUSY, advice: "Another bramble is using it.")
        }
        return directory
    }

    /// The trigger that a note names: one word.
    private static func savedTrigger(_ triggerFile: String?) -> String? {
        guard let triggerFile, let text = try? PseudoFile.read(triggerFile) else { return nil }
        let words = text.split(whereSeparator: \.isWhitespace)
        return words.count == 1 ? String(words[0]) : nil
    }

    /// Without a note, a light that is left lit stays so; that is no reason not to have one.
    private static func saveTrigger(_ trigger: String, in triggerFile: String) {
        let number = open(triggerFile, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard number >= 0 else { return }
        _ = Descriptor(owning: number).writeAll(Array("\(trigger)\n".utf8))
    }

    /// Shows `act`; the other lamps are not here.
    public func set(green: Bool, yellow: Bool, red: Bool, act: Bool) throws(SystemError) { try setLit(act) }

    private func setLit(_ lit: Bool) throws(SystemError) {
        guard lit != isLit else { return }
        try PseudoFile.write(lit ? maxBrightness : "0", to: "\(directory)/brightness")
        isLit = lit
    }

    /// The kernel lists every trigger and puts the one in use into brackets.
    private static func activeTrigger(in list: String) -> String? {
        list.split(whereSeparator: \.isWhitespace).first { $0.hasPrefix("[") && $0.hasSuffix("]") }
            .map { String($0.dropFirst().dropLast()) }
    }
}
