/// What an issuer is told when the cluster's account is made.
public struct ACMEAccountOptions: Hashable, Sendable {
    /// An account from the issuer's website (external account binding, RFC 8555 §7.3.4).
    public struct ExternalAccount: Hashable, Sendable {
        let keyID: String
        let key: [UInt8]

        /// The key ID and the decoded HMAC key.
        public init(keyID: String, key: [UInt8]) { (self.keyID, self.key) = (keyID, key) }
    }

    let email: String?
    let externalAccount: ExternalAccount?

    /// Let's Encrypt needs neither.
    public init(email: String? = nil, externalAccount: ExternalAccount? = nil) {
        (self.email, self.externalAccount) = (email, externalAccount)
    }
}
