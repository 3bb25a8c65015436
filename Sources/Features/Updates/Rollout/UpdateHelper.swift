internal import Glibc
internal import LinuxPlatform
internal import Updates

/// The client of the root helper that installs systems, and chooses the slot that starts. Only a card has one.
struct UpdateHelper: Sendable {
    /// Why a command has failed.
    struct Failure: Error, Hashable, CustomStringConvertible {
        /// The reason, in plain English.
        let description: String
        /// Whether the helper has refused the command. Otherwise it didn't answer, and may have executed it.
        var isReported = false
    }

    /// What a valid bundle says about itself.
    struct BundleInfo: Hashable, Sendable {
        let version: String
        let compatible: String
    }

    private let path: String

    /// Returns nil unless this node is a card.
    init?(path: String? = getenv("BRAMBLE_UPDATE_HELPER").map { String(cString: $0) }) {
        guard let path, !path.isEmpty else { return nil }
        self.path = path
    }

    /// Reads the state of the slots, and the time until an unconfirmed trial ends with a restart.
    func status() async throws(Failure) -> (system: SlotStatus, timeLeft: Duration?) {
        let fields = try await call("status", timeout: .seconds(60))
        func version(_ key: String) -> SystemVersion? { fields[key].flatMap { $0 == "none" ? nil : SystemVersion($0) } }
        guard let running = version("version"), let compatible = fields["compatible"], let trial = fields["trial"]
        else { throw Self.incomplete }
        let system = SlotStatus(
            version: running, compatible: compatible, isTrial: trial != "no", other: version("other"),
            failed: version("failed"))
        return (system, fields["deadline"].flatMap { UInt32($0) }.map { .seconds($0) })
    }

    /// Verifies the signature, the hardware, the version and all bytes of `updates/DIGEST.raucb` in the data folder.
    func check(_ digest: String) async throws(Failure) -> BundleInfo {
        let fields = try await call("check \(digest)", timeout: .seconds(1800))
        guard let version = fields["version"], let compatible = fields["compatible"] else { throw Self.incomplete }
        return BundleInfo(version: version, compatible: compatible)
    }

    /// Writes a bundle into the other slot, and reports the progress in percent. The same system starts afterwards.
    func install(_ digest: String, progress: @escaping @Sendable (Int) -> Void) async throws(Failure) {
        _ = try await call("install \(digest)", timeout: .seconds(4500)) { key, value in
            if key == "progress", let percent = Int(value), (0...100).contains(percent) { progress(percent) }
        }
    }

    /// Restarts into the other slot, once.
    func tryOtherSlot() async throws(Failure) { _ = try await call("try", timeout: .seconds(120)) }

    /// Makes the running trial permanent.
    func confirm() async throws(Failure) { _ = try await call("confirm", timeout: .seconds(120)) }

    /// Ends the running trial with a restart.
    func revert() async throws(Failure) { _ = try await call("revert", timeout: .seconds(120)) }

    private static let incomplete = Failure(description: "the answer of the card's update helper is incomplete")

    /// Executes a command, and returns its `KEY VALUE` lines. With `onField`, they go there as they arrive instead.
    private func call(_ command: String, timeout: Duration, onField: (@Sendable (String, String) -> Void)? = nil)
        async throws(Failure) -> [String: String]
    {
        do throws(HelperConnection.Failure) {
            let fields = try await HelperConnection.call(
                command, at: path, unit: "bramble-update.socket", timeout: timeout
            ) { line -> (String, String)? in
                let words = line.split(separator: " ", maxSplits: 1).map(String.init)
                guard words.count == 2 else { return nil }
                onField?(words[0], words[1])
                return onField == nil ? (words[0], words[1]) : nil
            }
            return Dictionary(fields) { first, _ in first }
        } catch {
            throw Failure(description: error.reportedReason ?? error.description, isReported: error.isReported)
        }
    }
}
