internal import Settings

/// What was put on a card or an image. No secret is in it.
public struct CardReport: Hashable, Sendable, Codable {
    /// What a person can name.
    public enum Kind: String, Hashable, Sendable, Codable {
        /// An image, for cards that are to be flashed.
        case image
        /// A card's device.
        case card
        /// The folder where the first partition of a card is mounted.
        case folder
    }

    /// What was changed, as the person named it.
    public let target: String
    /// What that is.
    public let kind: Kind
    /// The files that were written.
    public var files: [String] = []
    /// What was taken off, and is not there any more.
    public var removed: [CardPart] = []
    /// The fingerprint of the cluster's key, the newest; nil if it was left as it is.
    public var key: String?
    /// How many older keys stand behind it, which open the cluster as well.
    public var olderKeys = 0
    /// Whether that key was there before, though a new one was wanted.
    public var keepsKey = false
    /// The fingerprint of another key that was there before.
    public var formerKey: String?
    /// The floating addresses; nil if they were left as they are.
    public var addresses: [String]?
    /// The time between advertisements; nil if it was left as it is.
    public var interval: String?
    /// Whether that time was taken off again with the wireless network.
    public var removesInterval = false
    /// The name of the wireless network; nil if that was left as it is.
    public var network: String?
    /// The country whose channels are used.
    public var country: String?
    /// How many SSH keys let a person in; nil if they were left as they are.
    public var sshKeys: Int?
    /// How many other SSH keys let a person in before; nil if they were left as they are.
    public var removedSSHKeys: Int?
    /// The time zone by whose clocks nodes go; nil if that was left as it is.
    public var timeZone: String?
    /// What a node would warn of.
    public var warnings: [String] = []
    /// Whether others could read it before, and its owner alone can now.
    public var isHidden = false
    /// Whether there is a packed copy beside the image, which has nothing of it.
    public var hasPackedCopy = false

    init(_ target: String, _ kind: Kind) { (self.target, self.kind) = (target, kind) }

    private var nextStep: String {
        switch kind {
        case .image:
            "Flash this file, with Raspberry Pi Imager or `sudo bmaptool copy --nobmap \(ShellWord.quoted(target)) /dev/sdX`. Cards that "
                + "you have flashed before don't change: flash them again, or run this on the folder of their first partition."
        case .card: "The Pi uses it from its next start."
        case .folder: "Eject it before you pull it out. The Pi uses it from its next start."
        }
    }

    /// What was written, a line each, and what to do now.
    public var text: String {
        var lines: [String] = []
        if let key {
            let older = olderKeys == 0 ? "" : ", and \(HumanFormat.count(olderKeys, "older key")) still accepted"
            lines.append("bramble.toml: cluster key with the fingerprint \(key)\(older)")
        }
        if keepsKey {
            lines.append(
                "bramble.toml: this key was already there, and stays. To start another cluster, pipe the output of "
                    + "`bramble key new` into this command and add --key-file -")
        }
        if let formerKey {
            lines.append("bramble.toml: the old key was \(formerKey); cards with that key are another cluster")
        }
        if let addresses { lines.append("bramble.toml: floating addresses \(addresses.joined(separator: ", "))") }
        if let interval {
            lines.append("bramble.toml: interval = \"\(interval)\", because messages can be late over Wi-Fi")
        }
        if let network, let country {
            lines.append("wpa_supplicant.conf: Wi-Fi \(TOMLNode.quoted(network)), country \(country)")
        }
        if let sshKeys {
            lines.append("authorized_keys: \(sshKeys == 1 ? "one SSH key" : "\(sshKeys) SSH keys"), to log in as root")
        }
        if let removedSSHKeys, removedSSHKeys > 0 {
            let keys = removedSSHKeys == 1 ? "one other key was" : "\(removedSSHKeys) other keys were"
            lines.append("authorized_keys: \(keys) removed. To keep a key, name it with --ssh-key, too")
        }
        if let timeZone { lines.append("time-zone.env: time zone \(timeZone), for the lights' quiet hours") }
        lines += removed.map(\.removalMessage)
        if removesInterval { lines.append("bramble.toml: removed interval, which was only for Wi-Fi") }
        if kind != .folder, removed.contains(.key) || removed.contains(.wifi) {
            lines.append(
                "The old secrets can still be read from the free space of \(target). Only publish an image that never had any."
            )
        }
        lines += warnings
        let isChanged = !files.isEmpty || !removed.isEmpty
        lines.append(isChanged ? "\(target) is changed. \(nextStep)" : "\(target) needed no change.")
        if key != nil || network != nil {
            lines.append("It contains a secret now: anyone who has it can join. Don't give it to anybody.")
        }
        if isHidden { lines.append("Other users of this computer could read it. Now only its owner can.") }
        if hasPackedCopy, isChanged { lines.append("\(target).xz doesn't have these changes: don't flash that one.") }
        return lines.map { TerminalText.escape($0) + "\n" }.joined()
    }
}
