/// Something that a customization has put on a card, and that can be taken off again.
public enum CardPart: String, Hashable, Sendable, Codable, CaseIterable {
    /// The cluster's key, in `bramble.toml`.
    case key
    /// The wireless network.
    case wifi
    /// The SSH keys.
    case sshKeys = "ssh-keys"
    /// The time zone.
    case timeZone = "time-zone"

    /// The file that it is; nil for what is a part of one.
    var file: String? {
        switch self {
        case .key: nil
        case .wifi: "wpa_supplicant.conf"
        case .sshKeys: "authorized_keys"
        case .timeZone: "time-zone.env"
        }
    }

    /// What was taken off, and what comes of it.
    var removalMessage: String {
        switch self {
        case .key:
            "bramble.toml: removed the cluster key. New cards pair, if pairing is on; a card that was in use keeps the key"
        case .wifi: "wpa_supplicant.conf: removed. The nodes need a network cable now"
        case .sshKeys: "authorized_keys: removed. Nobody can log in now"
        case .timeZone: "time-zone.env: removed. The lights' quiet hours are in UTC now"
        }
    }
}
