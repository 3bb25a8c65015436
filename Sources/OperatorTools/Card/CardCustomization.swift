internal import Glibc
public import Settings

/// What people put on the first partition of Bramble's card image before they flash it: the cluster's key, the way into
/// the Wi-Fi, SSH keys and the floating addresses. One image so made serves all cards.
public struct CardCustomization: Sendable {
    /// The cluster's key.
    public enum KeySource: Hashable, Sendable {
        /// The one that is there, or else one that is made now.
        case new
        /// Those in this text, the newest first.
        case text(String)
    }

    /// The key; nil to leave it as it is.
    public var key: KeySource?
    /// The floating addresses, as `[floating] addresses` has them; empty to leave them as they are.
    public var addresses: [String] = []
    /// What is taken off before the rest is put on.
    public var partsToRemove: Set<CardPart> = []
    var network: WiFiNetwork?
    private var authorizedKeys = AuthorizedKeys()
    private var timeZone: TimeZoneRule?

    /// Changes nothing yet.
    public init() {}

    /// Joins this wireless network. The pass phrase is asked for once the rest is good, and kept as the key that WPA derives
    /// from it.
    public mutating func setWiFi(
        name: String, country: String, passphrase: () throws(FileEditError) -> String
    ) throws(FileEditError) {
        try WiFiNetwork.validate(name: name, country: country)
        network = try WiFiNetwork(name: name, passphrase: try passphrase(), country: country)
    }

    /// Has the nodes go by the clocks of this time zone, such as `Europe/Berlin`.
    public mutating func setTimeZone(named name: String) throws(FileEditError) {
        timeZone = try TimeZoneRule(name: name)
    }

    /// Lets in whoever has one of the keys whose public halves are in this text, from `file`.
    public mutating func addSSHKeys(_ text: String, file: String) throws(FileEditError) {
        try authorizedKeys.add(text, file: file)
    }

    /// Puts all of it on the card at `path`: an image, a card's device, or the folder where its first partition is
    /// mounted. All is checked before anything is written, and what is there already is replaced, each file in one step.
    /// No signal ends it halfway.
    public func apply(to path: String) throws(FileEditError) -> CardReport {
        try TerminationSignals.withSignalsIgnored { () throws(FileEditError) in
            let card: any BootPartition
            var report: CardReport
            let files: [CardFile]
            do throws(FileEditError) {
                card = try CardAccess.openBootPartition(path)
                report = CardReport(path, card.kind)
                files = try prepare(card, &report)
            } catch {
                throw error.appending("Nothing was changed.")
            }
            report.isHidden = try card.write(files, removing: report.removed.compactMap(\.file))
            report.hasPackedCopy = access("\(path).xz", F_OK) == 0
            return report
        }
    }

    /// What is to be written, and the report of it.
    private func prepare(_ card: any BootPartition, _ report: inout CardReport) throws(FileEditError) -> [CardFile] {
        var files: [CardFile] = []
        if let saved = try updatedSettings(on: card, &report) {
            files.append(CardFile(name: Self.settingsFileName, bytes: saved.bytes, isSecret: key != nil))
        }
        if let network {
            if !partsToRemove.contains(.wifi), let previous = try card.read("wpa_supplicant.conf"),
                WiFiNetwork.isHandEdited(previous)
            {
                throw FileEditError(
                    "the wpa_supplicant.conf that is already there was written by hand. To replace it, add "
                        + "--remove wifi.")
            }
            files.append(CardFile(name: "wpa_supplicant.conf", bytes: Array(network.text.utf8), isSecret: true))
            (report.network, report.country) = (network.name, network.country)
        }
        if !authorizedKeys.lines.isEmpty {
            files.append(CardFile(name: "authorized_keys", bytes: Array(authorizedKeys.text.utf8)))
            report.sshKeys = authorizedKeys.lines.count
            let previous = try card.read("authorized_keys").map { String(decoding: $0, as: UTF8.self) }
            if !partsToRemove.contains(.sshKeys) {
                report.removedSSHKeys = authorizedKeys.countKeys(onlyIn: previous ?? "")
            }
        }
        if let timeZone {
            files.append(CardFile(name: "time-zone.env", bytes: Array(timeZone.text.utf8)))
            report.timeZone = timeZone.name
        }
        report.files = files.map(\.name)
        for part in CardPart.allCases where partsToRemove.contains(part) {
            guard let file = part.file, !report.files.contains(file), try card.read(file) != nil else { continue }
            report.removed.append(part)
        }
        return files
    }
}
