internal import Glibc
internal import LinuxPlatform

/// A `bramble.toml` on disk.
public struct ConfigurationFile: Hashable, Sendable {
    /// The paths searched, in order, when no path is given.
    public static let defaultPaths = ["/boot/firmware/bramble.toml", "/etc/bramble/bramble.toml"]
    /// The maximum file size in bytes, far above any real configuration.
    public static let maxSize = 1 << 20

    /// The explicitly given path; nil to search the default paths.
    public let requestedPath: String?
    private let searchPaths: [String]

    /// Refers to the file at `path`, or else at the first default path that exists.
    public init(_ path: String? = nil) { self.init(path, searchPaths: Self.defaultPaths) }

    init(_ path: String?, searchPaths: [String]) {
        requestedPath = path
        self.searchPaths = searchPaths
    }

    /// The file's path; nil if none was given and no default path exists.
    public var path: String? {
        requestedPath ?? searchPaths.first { access($0, F_OK) == 0 }
    }

    /// Reads and validates the file.
    public func read(hostName: String = ConfigurationFile.hostName) -> Configuration.LoadResult {
        do throws(ConfigurationProblem) {
            let (path, content) = try readDecoded()
            return Configuration.parse(content.text, file: path, hostName: hostName)
        } catch {
            return Configuration.LoadResult(configuration: nil, partial: nil, problems: [error], text: nil)
        }
    }

    /// Reads the file and returns its path and decoded text.
    func readDecoded() throws(ConfigurationProblem) -> (path: String, content: EncodedText) {
        guard let path else {
            throw ConfigurationProblem(
                file: "bramble.toml", message: "there is no settings file at \(searchPaths.joined(separator: " or "))",
                advice:
                    "`bramble key new --write FILE` makes one, with a new key. If you have one elsewhere, use --config."
            )
        }
        let bytes = try Self.readBytes(of: path)
        guard let content = EncodedText(bytes) else {
            let lines = bytes.prefix { byte in byte < 0x80 }.count { $0 == UInt8(ascii: "\n") }
            throw ConfigurationProblem(
                file: path, line: lines + 1, message: "this isn't UTF-8 text",
                advice: "Save it with UTF-8 encoding.")
        }
        return (path, content)
    }

    /// This machine's host name.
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
