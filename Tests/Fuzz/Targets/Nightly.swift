import Backups
import LinuxPlatform

extension FuzzTarget {
    /// The name of a file on a stick or in a bucket.
    static let nightlyName = FuzzTarget("nightly-name", maxLength: 100) {
        ["2027-01-05", "undated"].map { Array("bramble-0a1b2c3d-000012-\($0)-9f3e.tar.age".utf8) }
    } check: { bytes throws(Violation) in
        guard let name = NightlyName(String(decoding: bytes, as: UTF8.self)) else { return }
        try require(Array(name.description.utf8) == bytes, "another file would be deleted in its place")
    }

    /// A response of the storage helper, whose reasons can quote the names of an app's files.
    static let storageResponse = FuzzTarget("storage-response", maxLength: 1200) {
        ["ok changed", "full no room"].map { text in
            let status = Array("status \(text)".utf8)
            return [1, 2, 3] + status + [UInt8](repeating: 0x20, count: StorageResponse.statusSize - status.count)
        }
    } check: { bytes throws(Violation) in
        var response = StorageResponse()
        let payload = response.append(bytes.prefix(bytes.count / 2)) + response.append(bytes.dropFirst(bytes.count / 2))
        try require(payload == Array(bytes.dropLast(StorageResponse.statusSize)), "the payload has changed")
        let text: String
        do throws(StorageError) { text = try response.finish() } catch { text = error.description }
        try require(text.utf8.allSatisfy { (0x20...0x7E).contains($0) }, "a control character")
    }
}
