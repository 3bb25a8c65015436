/// The settings in `network-config`, the Netplan file with the Wi-Fi network.
struct NetworkConfig: Hashable, Sendable {
    /// A Wi-Fi network. It may be hidden, which needs no setting because a card always probes by name.
    struct WiFi: Hashable, Sendable {
        /// The network's name, 1 to 32 bytes.
        let ssid: String
        /// The passphrase or the key as 64 hexadecimal digits, which may be malformed; nil for an open network.
        let password: String?
    }

    /// The first Wi-Fi network.
    private(set) var wifi: WiFi?
    /// The country code, which may be unknown.
    private(set) var country: String?
    /// What Bramble doesn't use, apart from what Imager adds without being asked.
    private(set) var ignored = IgnoredSettings()

    /// Parses the file, as Imager 1.9 and 2 write it.
    ///
    /// - Parameter commandLine: The text of `cmdline.txt`, the only place where Imager 1.9 puts the country.
    init(parsing text: String, commandLine: String = "") throws(ImagerError) {
        let root = try YAMLValue(parsing: Self.escapingSSID(in: text))
        var accessPoints: [YAMLValue.Field] = []
        // Imager 1.9 has no `network` level.
        for field in (root.fields ?? []).flatMap({ $0.key == "network" ? $0.value.fields ?? [$0] : [$0] }) {
            switch (field.key, field.value) {
            case ("version", _), ("renderer", _), (_, .null): break
            case ("wifis", .table(let interfaces)), ("ethernets", .table(let interfaces)):
                for interface in interfaces where interface.key != "renderer" {
                    accessPoints += readInterface(interface.value)
                }
            default: ignored.add(key: field.key)
            }
        }
        guard let first = accessPoints.first else {
            guard root["wifis"] == .null, root["network"]["wifis"] == .null else {
                throw ImagerError("it names no network under `access-points`. Check the indentation")
            }
            return
        }
        guard first.value != .null || !accessPoints.contains(where: { $0.key == "password" }) else {
            throw ImagerError("`password` must be indented further than the network's name")
        }
        wifi = try readAccessPoint(first)
        if accessPoints.count > 1 { ignored.add("all Wi-Fi networks but the first") }
        country = country ?? Self.country(in: commandLine)
    }

    /// Returns the interface's access points.
    private mutating func readInterface(_ interface: YAMLValue) -> [YAMLValue.Field] {
        for field in interface.fields ?? [] {
            switch (field.key, field.value) {
            case ("regulatory-domain", .text(let code)): country = country ?? code
            case ("access-points", _), ("optional", _), ("dhcp6", _), (_, .null): break
            case ("dhcp4", let value) where value.isTrue: break
            default: ignored.add(key: field.key)
            }
        }
        return interface["access-points"].fields ?? []
    }

    private mutating func readAccessPoint(_ accessPoint: YAMLValue.Field) throws(ImagerError) -> WiFi {
        let (ssid, settings) = (Self.decodingBytes(accessPoint.key), accessPoint.value)
        guard (1...32).contains(ssid.utf8.count) else {
            throw ImagerError("the name of the Wi-Fi network must have 1 to 32 bytes")
        }
        let method = settings["auth"]["key-management"].text
        guard [nil, "none", "psk", "sae"].contains(method) else {
            throw ImagerError("a card can only join Wi-Fi that is open or has one password for everybody")
        }
        if method == "sae" { ignored.add("WPA3 (the card uses WPA2)") }
        let others = (settings.fields ?? []).map(\.key).filter { !["password", "hidden", "auth"].contains($0) }
        for key in others { ignored.add(key: key) }
        if method == "none" { return WiFi(ssid: ssid, password: nil) }
        if let password = settings["password"].text ?? settings["auth"]["password"].text, !password.isEmpty {
            return WiFi(ssid: ssid, password: password)
        }
        // A mistyped password line must not turn into an open network.
        let isBare = (settings == .null || settings.fields != nil) && others.isEmpty && settings["auth"] == .null
        guard isBare, [.null, .text("")].contains(settings["password"]) else {
            throw ImagerError("the Wi-Fi network has no `password`. For an open network, write `password: \"\"`")
        }
        return WiFi(ssid: ssid, password: nil)
    }

    /// The last `cfg80211.ieee80211_regdom` of a kernel command line.
    private static func country(in commandLine: String) -> String? {
        let prefix = "cfg80211.ieee80211_regdom="
        return commandLine.split(whereSeparator: \.isWhitespace).last { $0.hasPrefix(prefix) }
            .map { String($0.dropFirst(prefix.count)) }
    }

    /// Imager 2.0.11 escapes each byte of UTF-8 as `\xHH`, which YAML reads as a code point.
    private static func decodingBytes(_ ssid: String) -> String {
        let bytes = ssid.unicodeScalars.compactMap { UInt8(exactly: $0.value) }
        guard bytes.count == ssid.unicodeScalars.count else { return ssid }
        return String(validating: bytes, as: UTF8.self) ?? ssid
    }

    /// Imager 1.9 puts the SSID in quotes without escaping it. This escapes it, if the text starts exactly as that
    /// version's does.
    private static func escapingSSID(in text: String) -> String {
        let head = [
            "version: 2", "wifis:", "  renderer: networkd", "  wlan0:", "    dhcp4: true", "    optional: true",
            "    access-points:",
        ]
        let (opening, closing) = ("      \"".unicodeScalars, "\":".unicodeScalars)
        var lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }.map(String.init)
        guard lines.count > head.count, lines.starts(with: head) else { return text }
        let line = lines[head.count].unicodeScalars
        guard line.starts(with: opening), line.dropFirst(opening.count).suffix(2).elementsEqual(closing) else {
            return text
        }
        let ssid = line.dropFirst(opening.count).dropLast(closing.count)
        let escaped = ssid.map { $0 == "\"" || $0 == "\\" ? "\\\($0)" : "\($0)" }.joined()
        lines[head.count] = String(opening) + escaped + String(closing)
        return lines.joined(separator: "\n")
    }
}
