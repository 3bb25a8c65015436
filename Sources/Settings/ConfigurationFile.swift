internal import Glibc
internal import LinuxPlatform

/// A `bramble.toml` on disk.
public struct ConfigurationFile: Hashable, Sendable {
    /// Where it is looked for when nobody names a path, in this order.
    public static let defaultPaths = ["/boot/firmware/bramble.toml", "/etc/bramble/bramble.toml"]
    /// The largest file that is read (bytes): a hundred times what anybody writes.
    public static let maxSize = 1 << 20

    /// The path that was asked for; nil to look at the usual places.
    public let requestedPath: String?
    private let searchPaths: [String]

    /// The file at `path`, or at the first usual place that has one.
    public init(_ path: String? = nil) { self.init(path, searchPaths: Self.defaultPaths) }

    init(_ path: String?, searchPaths: [String]) {
        requestedPath = path
        self.searchPaths = searchPaths
    }

    /// The path of the file; nil if there is none at the usual places.
    public var path: String? {
        requestedPath ?? searchPaths.first { access($0, F_OK) == 0 }
    }

    /// Reads and checks the file.
    public func read(hostName: String = ConfigurationFile.hostName) -> Configuration.LoadResult {
        do throws(ConfigurationProblem) {
            let (path, saved) = try contents()
            return Configuration.parse(saved.text, file: path, hostName: hostName)
        } catch {
            return Configuration.LoadResult(configuration: nil, partial: nil, problems: [error], text: nil)
        }
    }

    /// The file's path and text.
    func contents() throws(ConfigurationProblem) -> (path: String, saved: EncodedText) {
        guard let path else {
            throw ConfigurationProblem(
                file: "bramble.toml", message: "there is no settings file at \(searchPaths.joined(separator: " or "))",
                advice:
                    "`bramble key new --write FILE` makes one, with a new key. If you have one elsewhere, use --config."
            )
        }
        let bytes = try Self.readBytes(of: path)
        guard let saved = EncodedText(bytes) else {
            let lines = bytes.prefix { byte in byte < 0x80 }.count { $0 == UInt8(ascii: "\n") }
            throw ConfigurationProblem(
                file: path, line: lines + 1, message: "this isn't UTF-8 text",
                advice: "Save it with UTF-8 encoding.")
        }
        return (path, saved)
    }

    /// The name of this machine.
    public static var hostName: String {
        var name = [CChar](repeating: 0, count: 256)
        guard gethostname(&name, name.count - 1) == 0 else { return "" }
        return String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    private static func readBytes(of path: String) throws(ConfigurationProblem) -> [UInt8] {
        let bytes: [UInt8]
        do throws(SystemError) {
            bytes = try WholeFile.read(path, limit: maxSize + 1)
        } catch {
            throw readError(path, error.code)
        }
        guard bytes.count <= maxSize else {
            throw ConfigurationProblem(
                file: path, message: "is larger than \(maxSize >> 20) MiB, so it isn't a settings file",
                advice: "Check the path.")
        }
        return bytes
    }

    private static func readError(_ path: String, _ code: Int32) -> ConfigurationProblem {
        let advice =
            switch code {
            case ENOENT, ENOTDIR:
                "`bramble key new --write FILE` makes one, with a new key. If you have one elsewhere, use --config."
            case EACCES, EPERM: "Use sudo, or allow this user to read it."
            case EISDIR: "This is a folder: use the file in it."
            default: "If it is on an SD card, the card may be failing."
            }
        let reason =
            code == ENOENT ? "there is no such file" : "can't be read: \(SystemError(operation: "", code: code).reason)"
        return ConfigurationProblem(file: path, message: reason, advice: advice)
    }
}
