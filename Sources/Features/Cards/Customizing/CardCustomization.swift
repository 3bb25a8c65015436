internal import Glibc
internal import OperatorTools
internal import Settings

/// The changes that `bramble image customize` makes to the boot partition of an SD card or its image.
///
/// These are the cluster key, Wi-Fi credentials, SSH keys, time zone and floating addresses. One customized image
/// serves all cards.
struct CardCustomization: Sendable {
    /// The source of the cluster key.
    enum KeySource: Hashable, Sendable {
        /// Keeps the card's key, or generates one if it has none.
        case new
        /// Uses the keys in this text, newest first.
        case text(String)
    }

    /// The cluster key to set; nil leaves it unchanged.
    var key: KeySource?
    /// The value for `[floating] addresses`; empty leaves it unchanged.
    var addresses: [String] = []
    /// The parts to remove before anything is added.
    var partsToRemove: Set<CardPart> = []
    var wifiNetwork: WiFiNetwork?
    private var authorizedKeys = AuthorizedKeys()
    private var timeZone: TimeZoneRule?

    /// Creates a customization that changes nothing.
    init() {}

    /// Sets the Wi-Fi network.
    ///
    /// `passphrase` is called only once the SSID and country are valid. Only the derived WPA key is stored.
    mutating func setWiFi(
        ssid: String, country: String, passphrase: () throws(FileEditError) -> String
    ) throws(FileEditError) {
        try WiFiNetwork.validate(ssid: ssid, country: country)
        wifiNetwork = try WiFiNetwork(ssid: ssid, passphrase: try passphrase(), country: country)
    }

    /// Sets the nodes' time zone, such as `Europe/Berlin`.
    mutating func setTimeZone(named name: String) throws(FileEditError) {
        timeZone = try TimeZoneRule(name: name)
    }

    /// Authorizes the public SSH keys in `text`. `file` names their source in error messages.
    mutating func addSSHKeys(_ text: String, file: String) throws(FileEditError) {
        try authorizedKeys.add(text, file: file)
    }

    /// Applies the changes to `path`: an image, a card's block device, or the mount point of its boot partition.
    ///
    /// Everything is validated before the first write, and each file is replaced atomically. Termination signals are
    /// ignored meanwhile.
    func apply(to path: String) async throws(FileEditError) -> CardReport {
        try await TerminationSignals.withSignalsIgnored { () async throws(FileEditError) in
            let partition: any BootPartition
            var report: CardReport
            let files: [CardFile]
            do throws(FileEditError) {
                partition = try CardAccess.openBootPartition(path)
                report = CardReport(path, partition.kind)
                files = try await filesToWrite(to: partition, &report)
            } catch {
                throw error.appending("Nothing was changed.")
            }
            report.didRestrictPermissions = try await partition.write(
                files, removing: report.removed.compactMap(\.file))
            report.hasCompressedCopy = access("\(path).xz", F_OK) == 0
            return report
        }
    }

    /// Returns the files to write, and records the changes in `report`.
    private func filesToWrite(
        to partition: any BootPartition, _ report: inout CardReport
    ) async throws(FileEditError) -> [CardFile] {
        var files: [CardFile] = []
        if let settingsFile = try await updatedSettings(on: partition, &report) {
            files.append(CardFile(name: Self.settingsFileName, bytes: settingsFile.bytes, isSecret: key != nil))
        }
        if let wifiNetwork {
            if !partsToRemove.contains(.wifi), let previous = try await partition.read("wpa_supplicant.conf"),
                WiFiNetwork.isHandEdited(previous)
            {
                throw FileEditError(
                    "the wpa_supplicant.conf that is already there was written by hand. To replace it, add "
                        + "--remove wifi.")
            }
            files.append(CardFile(name: "wpa_supplicant.conf", bytes: Array(wifiNetwork.text.utf8), isSecret: true))
            (report.ssid, report.country) = (wifiNetwork.ssid, wifiNetwork.country)
        }
        if !authorizedKeys.lines.isEmpty {
            files.append(CardFile(name: "authorized_keys", bytes: Array(authorizedKeys.text.utf8)))
            report.sshKeyCount = authorizedKeys.lines.count
            let previous = try await partition.read("authorized_keys").map { String(decoding: $0, as: UTF8.self) }
            if !partsToRemove.contains(.sshKeys) {
                report.removedSSHKeyCount = authorizedKeys.droppedKeyCount(replacing: previous ?? "")
            }
        }
        if let timeZone {
            files.append(CardFile(name: "time-zone.env", bytes: Array(timeZone.text.utf8)))
            report.timeZone = timeZone.name
        }
        report.files = files.map(\.name)
        for part in CardPart.allCases where partsToRemove.contains(part) {
            guard let file = part.file, !report.files.contains(file), try await partition.read(file) != nil else {
                continue
            }
            report.removed.append(part)
        }
        return files
    }
}
