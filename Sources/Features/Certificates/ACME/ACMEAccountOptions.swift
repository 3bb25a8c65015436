/// The optional fields of an ACME `newAccount` request.
struct ACMEAccountOptions: Hashable, Sendable {
    /// Credentials for external account binding (RFC 8555 §7.3.4), obtained from the CA's website.
    struct ExternalAccount: Hashable, Sendable {
        let keyID: String
        let key: [UInt8]
    }

    // Let's Encrypt requires neither field.
    var email: String?
    var externalAccount: ExternalAccount?
}
