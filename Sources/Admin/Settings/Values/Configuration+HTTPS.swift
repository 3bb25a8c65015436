internal import FoundationEssentials
internal import Wire

extension Configuration {
    /// The `[https]` section: TLS and certificates.
    public struct HTTPS: Hashable, Sendable {
        /// Whether HTTPS is enabled.
        public var isEnabled = true
        /// The TCP port.
        public var port: UInt16 = 443
        /// The path of the certificate file; empty to use a certificate from the cluster's own CA.
        public var certificateFile = ""
        /// The path of the certificate's private key file.
        public var keyFile = ""
        /// The lowercased public names to request an ACME certificate for; empty for none.
        public var names: [String] = []
        /// The directory URL of the ACME server (RFC 8555).
        public var acmeDirectoryURL = "https://acme-v02.api.letsencrypt.org/directory"
        /// The contact address for the ACME account; empty for none.
        public var email = ""
        /// The key ID for ACME external account binding (EAB); empty for none.
        public var eabKeyID = ""
        /// The HMAC key for external account binding. Secret.
        public var eabHMACKey: [UInt8] = []
        /// Whether HTTP requests are redirected to HTTPS.
        public var redirectsHTTP = false
        /// Whether HSTS tells browsers to use only HTTPS for a year.
        public var usesHSTS = false
    }
}

extension Configuration.HTTPS {
    /// Reports an EAB key ID without its HMAC key, or the reverse.
    func validateAccountBinding(_ reader: inout SettingReader) {
        guard eabKeyID.isEmpty != eabHMACKey.isEmpty, !reader.hasErrors(in: "https.eab_hmac_key") else { return }
        let (present, missing) = eabHMACKey.isEmpty ? ("eab_key_id", "eab_hmac_key") : ("eab_hmac_key", "eab_key_id")
        let problem = SettingProblem("needs \(missing), too", advice: "The issuer's website shows both.")
        reader.report("https.\(present)", nil, problem)
    }

    /// Reports a certificate without its key, or the reverse.
    func validateCertificateFiles(_ reader: inout SettingReader) {
        let (missing, present) = certificateFile.isEmpty ? ("certificate", "key") : ("key", "certificate")
        guard certificateFile.isEmpty != keyFile.isEmpty, !reader.hasErrors(in: "https.\(missing)") else { return }
        let problem = SettingProblem(
            "needs \(missing), too",
            advice: "Add the path of that file, such as \(missing) = \"/etc/bramble/\(missing).pem\".")
        reader.report("https.\(present)", nil, problem)
    }

    /// Parses a public DNS name for which a CA can issue a certificate. It may start with `*.`.
    static func parsePublicName(_ node: TOMLNode) throws(SettingProblem) -> String {
        let text = try SettingParser.string(node).lowercased()
        let wildcard = text.hasPrefix("*.") ? "*." : ""
        let name = text.dropFirst(wildcard.count)
        guard !name.contains("*") else {
            throw SettingProblem("can have a * only as its whole first part, such as \"*.example.org\"")
        }
        guard let host = HostName(name), name.contains(".") else {
            throw SettingProblem("must be a public name, such as \"example.org\"")
        }
        guard
            !["local", "localhost", "internal", "lan", "home", "test", "arpa"].contains(
                name.split(separator: ".").last ?? "")
        else {
            throw SettingProblem(
                "isn't a public name", advice: "Leave it out: the cluster makes certificates for local names itself.")
        }
        return wildcard + host.description
    }

    static func parseDirectoryURL(_ node: TOMLNode) throws(SettingProblem) -> String {
        let address = try SettingParser.string(node)
        guard address.hasPrefix("https://"), address.utf8.count > 8,
            address.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { throw SettingProblem("must be the https:// address of an ACME directory") }
        return address
    }

    /// A short checksum that shows when the HMAC key changes without revealing it.
    static func checksum(of key: [UInt8]) -> String {
        key.isEmpty ? "" : "secret \(key.reduce(UInt16(0)) { $0 &* 31 &+ UInt16($1) })"
    }

    static func parseEmail(_ node: TOMLNode) throws(SettingProblem) -> String {
        let address = try SettingParser.string(node)
        let isPrintableASCII = address.utf8.count <= 254 && address.utf8.allSatisfy { (0x21...0x7E).contains($0) }
        guard address.isEmpty || isPrintableASCII && address.split(separator: "@").count == 2 && !address.contains(",")
        else {
            throw SettingProblem("must be one e-mail address, such as \"you@example.org\"")
        }
        return address
    }

    /// Parses the HMAC key. CAs show it in Base64 or Base64url, with or without padding.
    static func parseHMACKey(_ node: TOMLNode) throws(SettingProblem) -> [UInt8] {
        guard let written = node.text else {
            throw SettingProblem("must be text in quotes; this is \(node.typeDescription)")
        }
        guard node != SecretMask.node else { throw SecretMask.problem() }
        var text = written.filter { $0 != "=" }.replacing("-", with: "+").replacing("_", with: "/")
        while text.utf8.count % 4 != 0 { text += "=" }
        guard text.utf8.count <= 1024, let key = Data(base64Encoded: text) else {
            throw SettingProblem("must be the HMAC key as the issuer's website shows it, in Base64")
        }
        return Array(key)
    }

    /// Formats the HMAC key in Base64url without padding. The result is secret.
    package static func encodeHMACKey(_ key: [UInt8]) -> String {
        Data(key).base64EncodedString().filter { $0 != "=" }.replacing("+", with: "-").replacing("/", with: "_")
    }

    /// Parses an absolute file path; an empty string means none.
    static func parseOptionalPath(_ node: TOMLNode) throws(SettingProblem) -> String {
        try SettingParser.string(node).isEmpty ? "" : try SettingParser.absolutePath(node)
    }
}
