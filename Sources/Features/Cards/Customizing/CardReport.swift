internal import Settings

/// The result of customizing an SD card or its image. Contains no secrets.
struct CardReport: Hashable, Sendable, Codable {
    /// The kinds of target.
    enum Kind: String, Hashable, Sendable, Codable {
        /// An image file, to be flashed onto cards.
        case image
        /// A card's block device.
        case card
        /// The mount point of a card's boot partition.
        case folder
    }

    /// The target's path, as the user gave it.
    let target: String
    /// The kind of target.
    let kind: Kind
    /// The files that were written.
    var files: [String] = []
    /// The parts that were removed and not replaced.
    var removed: [CardPart] = []
    /// The fingerprint of the newest cluster key; nil if the key was left unchanged.
    var keyFingerprint: String?
    /// The number of older keys that are still accepted.
    var olderKeyCount = 0
    /// Whether `--key new` kept the card's existing key.
    var keptExistingKey = false
    /// The fingerprint of the key that was replaced, if any.
    var replacedKeyFingerprint: String?
    /// The floating addresses; nil if unchanged.
    var addresses: [String]?
    /// Whether the interval was removed along with the Wi-Fi network.
    var didRemoveInterval = false
    /// The Wi-Fi network's name; nil if unchanged.
    var ssid: String?
    /// The Wi-Fi country code, which determines the allowed channels.
    var country: String?
    /// The number of authorized SSH keys; nil if unchanged.
    var sshKeyCount: Int?
    /// The number of previously authorized SSH keys that were dropped; nil if the keys were left unchanged.
    var removedSSHKeyCount: Int?
    /// The nodes' time zone; nil if unchanged.
    var timeZone: String?
    /// The problems that a node would report in the card's configuration.
    var warnings: [String] = []
    /// Whether the image's permissions were newly restricted to its owner.
    var didRestrictPermissions = false
    /// Whether an `.xz` copy, which lacks these changes, lies next to the image.
    var hasCompressedCopy = false

    init(_ target: String, _ kind: Kind) { (self.target, self.kind) = (target, kind) }

    /// What the user must do for the changes to reach a Pi.
    private var nextStep: String {
        switch kind {
        case .image:
            "Flash this file, with Raspberry Pi Imager or `sudo bmaptool copy --nobmap \(ShellWord.quoted(target)) /dev/sdX`. Cards that "
                + "you have flashed before don't change: flash them again, or run this on the folder of their first partition."
        case .card: "The Pi uses it from its next start."
        case .folder: "Eject it before you pull it out. The Pi uses it from its next start."
        }
    }

    /// The user-facing report: a line for each change, then what to do next.
    var text: String {
        var lines: [String] = []
        if let keyFingerprint {
            let older =
                olderKeyCount == 0 ? "" : ", and \(HumanFormat.count(olderKeyCount, "older key")) still accepted"
            lines.append("bramble.toml: cluster key with the fingerprint \(keyFingerprint)\(older)")
        }
        if keptExistingKey {
            lines.append(
                "bramble.toml: this key was already there, and stays. To start another cluster, pipe the output of "
                    + "`bramble key new` into this command and add --key-file -")
        }
        if let replacedKeyFingerprint {
            lines.append(
                "bramble.toml: the old key was \(replacedKeyFingerprint); cards with that key are another cluster")
        }
        if let addresses { lines.append("bramble.toml: floating addresses \(addresses.joined(separator: ", "))") }
        if let ssid, let country {
            lines.append("wpa_supplicant.conf: Wi-Fi \(TOMLNode.quoted(ssid)), country \(country)")
        }
        if let sshKeyCount {
            lines.append(
                "authorized_keys: \(sshKeyCount == 1 ? "one SSH key" : "\(sshKeyCount) SSH keys"), to log in as root")
        }
        if let removedSSHKeyCount, removedSSHKeyCount > 0 {
            let keys = removedSSHKeyCount == 1 ? "one other key was" : "\(removedSSHKeyCount) other keys were"
            lines.append("authorized_keys: \(keys) removed. To keep a key, name it with --ssh-key, too")
        }
        if let timeZone { lines.append("time-zone.env: time zone \(timeZone), for the lights' quiet hours") }
        lines += removed.map(\.removalMessage)
        if didRemoveInterval { lines.append("bramble.toml: removed interval, which was only for Wi-Fi") }
        if kind != .folder, removed.contains(.key) || removed.contains(.wifi) {
            lines.append(
                "The old secrets can still be read from the free space of \(target). Only publish an image that never had any."
            )
        }
        lines += warnings
        let isChanged = !files.isEmpty || !removed.isEmpty
        lines.append(isChanged ? "\(target) is changed. \(nextStep)" : "\(target) needed no change.")
        if keyFingerprint != nil || ssid != nil {
            lines.append("It contains a secret now: anyone who has it can join. Don't give it to anybody.")
        }
        if didRestrictPermissions {
            lines.append("Other users of this computer could read it. Now only its owner can.")
        }
        if hasCompressedCopy, isChanged {
            lines.append("\(target).xz doesn't have these changes: don't flash that one.")
        }
        return lines.map { TerminalText.escape($0) + "\n" }.joined()
    }

    enum CodingKeys: String, CodingKey {
        case target, kind, files, removed, addresses, country, timeZone, warnings
        case keyFingerprint = "key"
        case olderKeyCount = "olderKeys"
        case keptExistingKey = "keepsKey"
        case replacedKeyFingerprint = "formerKey"
        case didRemoveInterval = "removesInterval"
        case ssid = "network"
        case sshKeyCount = "sshKeys"
        case removedSSHKeyCount = "removedSSHKeys"
        case didRestrictPermissions = "isHidden"
        case hasCompressedCopy = "hasPackedCopy"
    }
}
