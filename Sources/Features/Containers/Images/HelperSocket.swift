internal import Glibc
internal import LinuxPlatform

/// The socket of one of the scripts in `containers`.
struct HelperSocket: Sendable {
    let unit: String
    /// Only `bramble.service` sets the variables. They have no defaults, so that a test never uses its host's services.
    let path: String?

    static let pull = Self("bramble-pull.socket", variable: "BRAMBLE_PULLER")
    static let pack = Self("bramble-pack.socket", variable: "BRAMBLE_PACKER")
    static let build = Self("bramble-image-build.socket", variable: "BRAMBLE_IMAGE_BUILDER")

    private init(_ unit: String, variable: String) {
        (self.unit, path) = (unit, getenv(variable).map { String(cString: $0) })
    }

    /// Starts the script. Releasing the connection ends it.
    func connect() throws(ImageFailure) -> HelperConnection {
        if let problem = ContainerTools.problem { throw ImageFailure(problem, isTransient: true) }
        do throws(SystemError) { return try HelperConnection(path: path ?? "") } catch { throw .helper(unit, error) }
    }

    /// Connects, and runs `body` on a thread of its own. Cancelling the task ends the script. Its unit has a time limit.
    func call<Value: Sendable>(_ body: @Sendable (HelperConnection) throws -> Value) async throws(ImageFailure) -> Value
    {
        let connection = try connect()
        let result = await connection.perform(threadName: "bramble-image") { Result { try body(connection) } }
        if Task.isCancelled { throw .cancelled }
        do { return try result.get().get() } catch let error as SystemError { throw .helper(unit, error) } catch {
            throw error as? ImageFailure ?? ImageFailure("The image can't be stored: \(error).", isTransient: true)
        }
    }
}

extension HelperConnection {
    /// Sends fields, each with a zero byte after it. Blocks.
    func send(fields: String...) throws(SystemError) { _ = try send(fields.flatMap { Array($0.utf8) + [0] }[...]) }

    /// Sends a file's content. Blocks.
    func send(file path: String) throws(SystemError) {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw SystemError(operation: "read a stored file", code: errno) }
        defer { _ = Glibc.close(file) }
        try send(contentsOf: file)
    }

    /// Returns the next line; nil at the end, or if it is longer than 64 KB. Blocks.
    func receiveLine() throws(SystemError) -> String? {
        var line: [UInt8] = []
        let isComplete = try receive(upTo: UInt8(ascii: "\n")) {
            line += $0
            return line.count <= 64 << 10
        }
        return isComplete ? String(decoding: line, as: UTF8.self) : nil
    }
}
