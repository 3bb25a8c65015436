internal import FoundationEssentials
internal import NIOSSL

/// A lenient parser for files with certificates and a key: PEM, DER or PKCS #7, also concatenated or saved as UTF-16.
struct CertificateFile {
    private(set) var certificates: [NIOSSLCertificate] = []
    private(set) var key: NIOSSLPrivateKey?
    /// The encoding of `key` as it was in the file.
    private(set) var keyDER: [UInt8]?
    /// A user-facing reason why part of the file can't be used; the last one if there are several, and nil if none.
    private(set) var problem: String?
    /// Whether a certificate in the file can't be parsed, which would leave the chain incomplete.
    private(set) var hasDamagedCertificate = false

    /// Splits the file at its DER objects, so that a mix of DER and PEM is read completely and in order.
    init(_ bytes: [UInt8]) {
        var sectionStart = 0
        var index = Self.isPKCS12(bytes) ? bytes.count : 0
        while index < bytes.count {
            guard let der = Self.certificateOrKey(at: index, in: bytes) else {
                index += 1
                continue
            }
            parseSection(Array(bytes[sectionStart..<index]))
            parse(der: der)
            index += der.count
            sectionStart = index
        }
        parseSection(Array(bytes[sectionStart...]))
    }

    /// The DER certificate or private key that starts at `start`; nil if there is none.
    private static func certificateOrKey(at start: Int, in bytes: [UInt8]) -> [UInt8]? {
        guard start + 5 <= bytes.count, bytes[start] == 0x30 else { return nil }
        var (header, length) = (2, Int(bytes[start + 1]))
        switch bytes[start + 1] {
        case 0x82: (header, length) = (4, Int(bytes[start + 2]) << 8 | Int(bytes[start + 3]))
        case 0x81: (header, length) = (3, Int(bytes[start + 2]))
        // Only a key is this short. It starts with an INTEGER, whose tag doesn't occur in text.
        case 0..<0x80 where bytes[start + 2] == 0x02: break
        default: return nil
        }
        let end = start + header + length
        guard end <= bytes.count else { return nil }
        let der = Array(bytes[start..<end])
        if (try? NIOSSLCertificate(bytes: der, format: .der)) != nil { return der }
        return (try? NIOSSLPrivateKey(bytes: der, format: .der)) != nil ? der : nil
    }

    /// Parses what lies between DER objects: PEM blocks, bare Base64, or a PKCS #12 file.
    private mutating func parseSection(_ bytes: [UInt8]) {
        // Dropping NUL and non-ASCII bytes handles UTF-16 and byte order marks.
        let text = String(decoding: bytes.filter { $0 != 0 && $0 < 0x80 }, as: UTF8.self).replacing("\\n", with: "\n")
            .replacing("\\r", with: "\n")
        let blocks = text.split(separator: "-----BEGIN ", omittingEmptySubsequences: false).dropFirst()
        for block in blocks { parsePEMBlock(block) }
        guard blocks.isEmpty else { return }
        parse(der: bytes.first == 0x30 ? bytes : Self.decodeBase64(text[...]) ?? [])
    }

    /// Parses one PEM block, starting at its label. Line endings and indentation are ignored.
    private mutating func parsePEMBlock(_ block: Substring) {
        let label = block.prefix { $0 != "-" }
        guard let end = block.firstRange(of: "-----END ") else {
            hasDamagedCertificate = hasDamagedCertificate || !label.contains("KEY")
            return problem = "it's cut off: a line with -----END is missing"
        }
        let body = block[label.endIndex..<max(label.endIndex, end.lowerBound)].drop { $0 == "-" }
        if label.contains("ENCRYPTED") || body.contains("ENCRYPTED") {
            problem = "the key has a password. Make a copy without one: openssl pkey -in KEY -out NEW-KEY"
        } else if label.contains("REQUEST") {
            problem =
                "it holds a certificate request (CSR). The certificate is the file that your CA sends back for it"
        } else if label.contains("OPENSSH") {
            problem = "it holds an SSH key"
        } else if label.contains("PUBLIC KEY") {
            problem = "it holds a public key, not the private one"
        } else if !label.contains("PARAMETERS"), !label.contains("CRL") {
            let before = (certificates.count, key == nil)
            parse(der: Self.decodeBase64(body) ?? [])
            guard before == (certificates.count, key == nil) else { return }
            hasDamagedCertificate = hasDamagedCertificate || label.contains("CERTIFICATE")
            problem =
                label.contains("KEY")
                ? "the key is damaged, or of a kind that browsers don't take. They take RSA, P-256 and P-384"
                : "a certificate in it is damaged"
        }
    }

    private mutating func parse(der: [UInt8]) {
        guard !der.isEmpty else { return }
        if Self.isPKCS12(der) {
            // Nearly all have a password, and NIOSSL traps on one that lacks the key or the certificate.
            problem =
                "it's a PKCS #12 file (.pfx, .p12). Convert it, and use the result as both certificate and key: "
                + "openssl pkcs12 -in FILE -out both.pem -nodes (for an old file, add -legacy)"
        } else if let found = try? NIOSSLPrivateKey(bytes: der, format: .der) {
            (key, keyDER) = (key ?? found, keyDER ?? der)
        } else {
            parseCertificates(in: der)
        }
    }

    /// Finds certificates by their outer SEQUENCE. That covers DER files, joined ones, and PKCS #7 bundles (.p7b).
    private mutating func parseCertificates(in der: [UInt8]) {
        var start = 0
        while start + 5 <= der.count {
            let hasTwoByteLength = der[start + 1] == 0x82
            let header = hasTwoByteLength ? 4 : 3
            let end =
                start + header
                + (hasTwoByteLength ? Int(der[start + 2]) << 8 | Int(der[start + 3]) : Int(der[start + 2]))
            if der[start] == 0x30, hasTwoByteLength || der[start + 1] == 0x81, der[start + header] == 0x30,
                end <= der.count,
                let certificate = try? NIOSSLCertificate(bytes: Array(der[start..<end]), format: .der)
            {
                certificates.append(certificate)
                start = end
            } else {
                start += 1
            }
        }
    }

    /// Whether `der` is a SEQUENCE that starts with version 3, as PKCS #12 does.
    private static func isPKCS12(_ der: [UInt8]) -> Bool {
        guard der.count > 8, der[0] == 0x30, der[1] >= 0x80 else { return false }
        return der.dropFirst(2 + Int(der[1] & 0x7F)).starts(with: [0x02, 0x01, 0x03])
    }

    private static func decodeBase64(_ base64: Substring) -> [UInt8]? {
        Data(base64Encoded: Data(base64.utf8.filter { $0 > 0x20 })).map { Array($0) }
    }
}
