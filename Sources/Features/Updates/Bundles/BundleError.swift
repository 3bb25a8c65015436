internal import Glibc
internal import LinuxPlatform
internal import Settings

/// Why a node doesn't have a usable bundle.
struct BundleError: Error, Codable, Hashable, CustomStringConvertible {
    enum Kind: String, Codable, Sendable {
        /// The update helper has rejected the bundle. Trying again doesn't help.
        case refused
        /// This node is receiving another bundle.
        case busy
        case tooLarge = "too_large"
        case noSpace = "no_space"
        /// No source has delivered the bundle.
        case unavailable
        /// Anything else, including cancellation.
        case failed
    }

    let kind: Kind
    /// What happened and what to do, in full sentences without URLs.
    let description: String

    static let cancelled = BundleError(.failed, "The transfer of the bundle was cancelled.")
    static let noCard = BundleError(
        .failed,
        "No node that is running can install a bundle. That needs a card with two system slots. A node with the package "
            + "gets its updates from apt.")
    static let tooLarge = BundleError(
        .tooLarge, "The file has more than \(HumanFormat.size(BundleFolder.maxSize)), which is the limit for a bundle.")

    init(_ kind: Kind, _ description: String) { (self.kind, self.description) = (kind, description) }

    /// Converts the error of a transfer.
    init(_ error: any Error) {
        switch error {
        case let error as BundleError: self = error
        case let error as SystemError where [ENOSPC, EDQUOT].contains(error.code):
            self.init(.noSpace, "The card is full, so the bundle can't be stored. Free some space, and try again.")
        case let error as SystemError: self.init(.failed, "The bundle can't be stored or read: \(error).")
        default: self = .cancelled
        }
    }
}

/// A stored bundle that the update helper has accepted.
struct CheckedBundle: Codable, Hashable, Sendable {
    /// Its SHA-256, as 64 lowercase hexadecimal digits.
    let digest: String
    let size: UInt64
    /// The version of the system in it.
    let version: String
    /// The hardware that it is made for.
    let compatible: String
}

/// How far a transfer is.
struct BundleProgress: Hashable, Sendable {
    /// Gets the progress about once for each megabyte. It must not block.
    typealias Handler = @Sendable (BundleProgress) -> Void

    /// The bytes that are stored.
    var bytes: UInt64 = 0
    /// The size of the bundle; nil if it isn't known.
    var total: UInt64?
}
