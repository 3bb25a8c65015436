/// The optional fields of an ACME `newAccount` request.
public struct ACMEAccountOptions: Hashable, Sendable {
    /// Credentials for external account binding (RFC 8555 §7.3.4), obtained from the CA's website.
    public struct ExternalAccount: Hashable, Sendable {
        let keyID: String
        let key: [UInt8]

        /// Creates credentials from the key ID and the decoded HMAC key.
        public init(keyID: String, key: [UInt8]) { (self.keyID, self.key) = (keyID, key) }
    }

    let email: String?
    let externalAccount: ExternalAccount?

    /// Creates account options. Let's Encrypt requires neither field.
    public init(email: String? = nil, externalAccount: ExternalAccount? = nil) {
        (self.email, self.externalAccount) = (email, externalAccount)
    }
}
