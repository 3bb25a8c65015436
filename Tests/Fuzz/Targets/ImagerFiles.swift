import ControlAPI
@testable import Cards

extension FuzzTarget {
    /// `user-data` and `network-config` of Raspberry Pi Imager. Each input is read as both.
    static let imagerFiles = FuzzTarget("imager-files", maxLength: 4096) {
        [
            """
            #cloud-config
            hostname: &name orchard
            timezone: Europe/Lisbon
            apt:
              conf: |
                Acquire {};
            users:
            - name: *name
              passwd: $y$jB5$Qm3kTz8vLw1xNc5r$\(String(repeating: "A", count: 43))
              ssh_authorized_keys: ["ssh-ed25519 AAAA", !!str b]
            """,
            "user: {passwd: $5$rounds=5000$salt$\(String(repeating: "A", count: 43))}\n? [a]\n: b\n",
            """
            version: 2
            wifis:
              renderer: networkd
              wlan0:
                dhcp4: true
                optional: true
                access-points:
                  "a "b" \\c":
                    password: "12345678"
            """,
            #"network: {wifis: {wlan0: {regulatory-domain: PT, access-points: {"\xc3\xa7": {auth: {key-management: none}}}}}}"#,
        ].map { Array($0.utf8) }
    } check: { (bytes) throws(Violation) in
        let text = String(decoding: bytes, as: UTF8.self)
        let (user, network) = (try? UserData(parsing: text), try? NetworkConfig(parsing: text, commandLine: text))
        for names in [user?.ignored.names ?? [], network?.ignored.names ?? []] {
            try require(names.count <= IgnoredSettings.maxCount, "too many names")
            try require(names.joined().utf8.allSatisfy { (0x20...0x7E).contains($0) }, "a name isn't printable")
        }
        if let name = user?.hostName {
            let isLabel = name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
            try require(isLabel && (1...63).contains(name.count), "the host name is no label")
        }
        if case .hash(let hash) = user?.password, CryptHash.isSupported(hash) {
            try require(hash.utf8.count < 200 && !hash.contains(where: \.isWhitespace), "the hash isn't one word")
        }
        try require(user?.sshKeys.joined().contains(where: \.isNewline) != true, "a key has several lines")
        try require((1...32).contains(network?.wifi?.ssid.utf8.count ?? 1), "the SSID has a wrong length")
    }
}
