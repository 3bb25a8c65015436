import Foundation

/// What each version of Imager writes to a boot partition that has no `cmdline.txt`, according to its source.
///
/// The lab and the card tests use these files, too. `Tests/Lab/cluster/imager.py` has the passwords.
enum Fixture {
    /// The text of a file in `Fixtures`; empty if that version has none.
    static func text(_ path: String) -> String {
        let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("Fixtures")
        return (try? String(contentsOf: folder.appendingPathComponent(path), encoding: .utf8)) ?? ""
    }

    /// The same text as editors save it. The caller decodes files, so the lab tests encodings and byte order marks.
    static func resaved(_ text: String) -> [String] {
        [
            text.replacing("\n", with: "\r\n"), text.replacing("\n", with: "\r"),
            text.replacing("\n", with: "  \n"), "---\n" + text + "...\n", "\n# mine\n" + text + "\n\n",
            text.trimmingCharacters(in: .newlines),
        ]
    }
}
