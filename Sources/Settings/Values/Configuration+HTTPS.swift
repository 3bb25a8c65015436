internal import FoundationEssentials
internal import Wire

extension Configuration {
    /// HTTPS.
    public struct HTTPS: Hashable, Sendable {
        /// Whether it is there.
        public var isOn = true
        /// Its TCP port.
        public var port: UInt16 = 443
        /// The file with the certificate; empty for one of the cluster's own authority.
        public var certificate = ""
        /// The file with its key.
        public var key = ""
        /// The public names that a certificate is requested for, in small letters; empty for none.
        public var names: [String] = []
        /// Who gives it: the address of an ACME directory (RFC 8555).
        public var issuer = "https://acme-v02.api.letsencrypt.org/directory"
        /// The address at which the issuer can reach the owner; empty for none.
        public var email = ""
        /// The ID of an account from the issuer's website (external account binding); empty for none.
        public var externalKeyID = ""
        /// That account's HMAC key. It's a secret.
        public var externalKey: [UInt8] = []
        /// Whether visitors are sent there from HTTP.
        public var redirects = false
        /// Whether browsers are told to use HTTPS only, for a year.
        public var isStrict = false
    }
}

extension Configuration.HTTPS {
    /// Reads `[https]`.
    mutating func read(_ reader: inout SettingReader) {
        reader.read("https", "enabled", into: &isOn, SettingKinds.flag)
        reader.read("https", "port", into: &port) { node throws(Complaint) in
            try SettingKinds.integer(node, in: 1...65535)
        }
        reader.read("https", "certificate", into: &certificate, Self.file)
        reader.read("https", "key", into: &key, Self.file)
        reader.readList("https", "names", into: &names, Self.publicName)
        reader.read("https", "issuer", into: &issuer, Self.issuer)
        reader.read("https", "email", into: &email, Self.email)
        reader.read("https", "eab_key_id", into: &externalKeyID, SettingKinds.text)
        reader.read("https", "eab_hmac_key", into: &externalKey, isSecret: true, Self.hmacKey)
        if externalKeyID.isEmpty != externalKey.isEmpty, !reader.hasErrors(in: "https.eab_hmac_key") {
            let (set, lacking) = externalKey.isEmpty ? ("eab_key_id", "eab_hmac_key") : ("eab_hmac_key", "eab_key_id")
            reader.report(
                "https.\(set)", nil, Complaint("needs \(lacking), too", advice: "The issuer's website shows both."))
        }
        reader.read("https", "redirect", into: &redirects, SettingKinds.flag)
        reader.read("https", "strict", into: &isStrict, SettingKinds.flag)
        let (lacking, other) = certificate.isEmpty ? ("certificate", "key") : ("key", "certificate")
        guard certificate.isEmpty != key.isEmpty, !reader.hasErrors(in: "https.\(lacking)") else { return }
        let complaint = Complaint(
            "needs \(lacking), too",
            advice: "Add the path of that file, such as \(lacking) = \"/etc/bramble/\(lacking).pem\".")
        reader.report("https.\(other)", nil, complaint)
    }

    /// A name that somebody can be asked to certify: one of the public DNS.
    private static func publicName(_ node: TOMLNode) throws(Complaint) -> String {
        let name = try SettingKinds.text(node).lowercased()
        guard !name.contains("*") else {
            throw Complaint("can't have a *", advice: "List each name, such as \"example.org\", \"www.example.org\".")
        }
        guard let host = HostName(name), name.contains(".") else {
            throw Complaint("must be a public name, such as \"example.org\"")
        }
        guard
            !["local", "localhost", "internal", "lan", "home", "test", "arpa"].contains(
                name.split(separator: ".").last ?? "")
        else {
            throw Complaint(
                "isn't a public name", advice: "Leave it out: the cluster makes certificates for local names itself.")
        }
        return host.description
    }

    private static func issuer(_ node: TOMLNode) throws(Complaint) -> String {
        let address = try SettingKinds.text(node)
        guard address.hasPrefix("https://"), address.utf8.count > 8,
            address.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { throw Complaint("must be the https:// address of an ACME directory") }
        return address
    }

    /// Shows that the HMAC key has changed, without giving it away.
    var externalKeyMark: String {
        externalKey.isEmpty ? "" : "secret \(externalKey.reduce(UInt16(0)) { $0 &* 31 &+ UInt16($1) })"
    }

    private static func email(_ node: TOMLNode) throws(Complaint) -> String {
        let address = try SettingKinds.text(node)
        let isPlain = address.utf8.count <= 254 && address.utf8.allSatisfy { (0x21...0x7E).contains($0) }
        guard address.isEmpty || isPlain && address.split(separator: "@").count == 2 && !address.contains(",") else {
            throw Complaint("must be one e-mail address, such as \"you@example.org\"")
        }
        return address
    }

    /// Issuers show it in either alphabet of Base64, with or without padding.
    private static func hmacKey(_ node: TOMLNode) throws(Complaint) -> [UInt8] {
        var text = try SettingKinds.text(node).filter { $0 != "=" }.replacing("-", with: "+").replacing("_", with: "/")
        while text.utf8.count % 4 != 0 { text += "=" }
        guard text.utf8.count <= 1024, let key = Data(base64Encoded: text) else {
            throw Complaint("must be the HMAC key as the issuer's website shows it, in Base64")
        }
        return Array(key)
    }

    /// The path of a file, or nothing for none.
    private static func file(_ node: TOMLNode) throws(Complaint) -> String {
        try SettingKinds.text(node).isEmpty ? "" : try SettingKinds.path(node)
    }
}
