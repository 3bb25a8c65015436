import ClusterState
import Foundation
import Testing

@testable import Backups

/// Reads the sources, so that nobody can add something to a cluster without deciding whether a backup has it.
@Suite("Everything that a cluster stores is backed up, or left out on purpose")
struct BackupInventoryTests {
    private static let advice = "Add it to BackupInventory, and to the table in docs/reference/backup.md."

    /// The lines of all Swift files in Sources that contain one of these words.
    private func lines(with words: String...) throws -> [Substring] {
        let sources = URL(fileURLWithPath: #filePath).appendingPathComponent("../../../../../Sources").standardized.path
        let paths = try FileManager.default.subpathsOfDirectory(atPath: sources).filter { $0.hasSuffix(".swift") }
        return try paths.flatMap { path -> [Substring] in
            let data = try Data(contentsOf: URL(fileURLWithPath: "\(sources)/\(path)"))
            guard words.contains(where: { data.range(of: Data($0.utf8)) != nil }) else { return [] }
            return String(decoding: data, as: UTF8.self).split(separator: "\n").filter { line in
                words.contains { line.contains($0) }
            }
        }
    }

    @Test("every kind of record")
    func records() throws {
        let declarations = try lines(with: "static let kind", "static var kind")
        let kinds = declarations.compactMap { $0.firstMatch(of: /static (?:let|var) kind\b[^"]*"([^"]+)"/)?.1 }
        let listed = Set(BackupInventory.records.keys.map { $0.prefix { $0 != " " } })
        #expect(Set(kinds) == listed, "\(Set(kinds).symmetricDifference(listed)): \(Self.advice)")
        // Seven types share this kind. One of them has two keys.
        #expect(kinds.count { $0 == "acme" } == 7, "a new type of the kind acme: \(Self.advice)")
    }

    @Test("every hidden setting")
    func hiddenSettings() throws {
        let uses = try lines(with: "[\"files\", ").compactMap { $0.firstMatch(of: /\["files", "([^"]+)"/)?.1 }
        let (names, listed) = (Set(uses.map(String.init)), Set(BackupInventory.hiddenSettings.keys))
        #expect(names == listed, "\(names.symmetricDifference(listed)): \(Self.advice)")
    }

    @Test("the records of one kind are told apart by the start of their ID")
    func acmeRecords() {
        for name in ["acme account 0", "acme certificate 3", "acme former 0", "acme history 0"] {
            #expect(BackupInventory.treatment(ofRecord: name) == .credential)
        }
        for name in ["acme order 0", "acme txt 0", "acme home-0123 0", "acme relayed-0123 1"] {
            #expect(!BackupInventory.treatment(ofRecord: name).isBackedUp)
        }
    }
}
