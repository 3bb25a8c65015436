import Testing

@testable import ControlAPI

@Suite("Version")
struct VersionTests {
    private static let id = String(repeating: "0a", count: 20)
    private static let executable: [UInt8] =
        [0x7F, 0, 4, 0, 0, 0, 20, 0, 0, 0, 3, 0, 0, 0] + "GNU\0".utf8 + [UInt8](repeating: 10, count: 30)

    @Test("only the packaged build has the package's version")
    func package() {
        func version(_ file: String) -> String {
            Version.resolve(executable: Self.executable, packageFile: Array(file.utf8))
        }
        #expect(version("\(Self.id) 1.0~git1\n") == "1.0~git1")
        for file in ["", "0a0a0b 1.0~git1\n", Self.id] { #expect(version(file) == Version.current + "+0a0a0a0") }
    }

    @Test("without a build ID, it is the plain number")
    func plain() { #expect(Version.resolve(executable: [], packageFile: Array(" 1.0".utf8)) == Version.current) }
}
