/// A part of an SD card's customization that `bramble image customize --remove` can delete.
enum CardPart: String, Hashable, Sendable, Codable, CaseIterable {
    /// The cluster key, in `bramble.toml`.
    case key
    /// The wireless network.
    case wifi
    /// The SSH keys.
    case sshKeys = "ssh-keys"
    /// The time zone.
    case timeZone = "time-zone"

    /// The file that holds this part; nil for the key, which is only a setting in a file.
    var file: String? {
        switch self {
        case .key: nil
        case .wifi: "wpa_supplicant.conf"
        case .sshKeys: "authorized_keys"
        case .timeZone: "time-zone.env"
        }
    }

    /// The report line for removing this part, with its consequence.
    var removalMessage: String {
        switch self {
        case .key:
            "bramble.toml: removed the cluster key. New cards pair, if pairing is on; a card that was in use keeps the key"
        case .wifi: "wpa_supplicant.conf: removed. The nodes need a network cable now"
        case .sshKeys:
            "authorized_keys: removed. Nobody can log in now, except with keys from other cards of its cluster"
        case .timeZone: "time-zone.env: removed. The lights' quiet hours are in UTC now"
        }
    }
}
