internal import Glibc
internal import Synchronization

/// The packet filter's own library, loaded when it is there: nobody need install it for the rest to work.
///
/// Each change is one transaction: all of it comes into force, or nothing. A table with the flag `owner` goes away with
/// this object, also when the process is killed, for the kernel ties it to this object's socket (Linux 5.12).
/// A change may take milliseconds: not to be called by a thread that must not wait. Belongs to the thread that made it.
public final class Nftables {
    /// Why the packet filter cannot be had, or what it says against a change.
    public struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// One line for people.
        public let description: String
        /// What to do.
        public var advice = "To fix this on Debian, install the package libnftables1 and give the service CAP_NET_ADMIN"
    }

    private typealias NewContextFunction = @convention(c) (UInt32) -> OpaquePointer?
    private typealias FreeContextFunction = @convention(c) (OpaquePointer) -> Void
    private typealias EnableBufferFunction = @convention(c) (OpaquePointer) -> Int32
    private typealias GetBufferFunction = @convention(c) (OpaquePointer) -> UnsafePointer<CChar>?
    private typealias RunFunction = @convention(c) (OpaquePointer, UnsafePointer<CChar>) -> Int32

    /// The library keeps one list of interfaces for the whole process, and several threads change rules.
    private static let libraryLock = Mutex(())

    private let context: OpaquePointer
    private let freeContext: FreeContextFunction
    private let runCommands: RunFunction
    private let readOutput: GetBufferFunction
    private let readError: GetBufferFunction

    /// FD_SETSIZE, less some that others may open meanwhile.
    private static let maxDescriptor = 1024 - 64

    /// The name that Debian 12 and 13 have the library by (package libnftables1).
    public static let library = "libnftables.so.1"

    /// Loads the library; `library` is for tests.
    public init(library: String = Nftables.library) throws(Failure) {
        // It stays loaded: a library that has been used is not unloaded safely.
        guard let handle = dlopen(library, RTLD_NOW | RTLD_LOCAL) else {
            let reason = dlerror().map { String(cString: $0) } ?? library
            throw Failure(description: "the packet filter's library can't be loaded: \(reason)")
        }
        func symbol<Function>(_ name: String, as type: Function.Type) throws(Failure) -> Function {
            guard let address = dlsym(handle, name) else {
                throw Failure(description: "\(library) has no \(name)")
            }
            return unsafeBitCast(address, to: type)
        }
        let newContext = try symbol("nft_ctx_new", as: NewContextFunction.self)
        let bufferOutput = try symbol("nft_ctx_buffer_output", as: EnableBufferFunction.self)
        let bufferError = try symbol("nft_ctx_buffer_error", as: EnableBufferFunction.self)
        freeContext = try symbol("nft_ctx_free", as: FreeContextFunction.self)
        runCommands = try symbol("nft_run_cmd_from_buffer", as: RunFunction.self)
        readOutput = try symbol("nft_ctx_get_output_buffer", as: GetBufferFunction.self)
        readError = try symbol("nft_ctx_get_error_buffer", as: GetBufferFunction.self)
        // The library waits by `select`, which ends the process if it is handed a higher descriptor than it has bits.
        let nextDescriptor = open("/dev/null", O_RDONLY | O_CLOEXEC)
        guard nextDescriptor >= 0, close(nextDescriptor) == 0, nextDescriptor < Self.maxDescriptor else {
            throw Failure(
                description: "\(library) can't start while so many files and connections are open",
                advice: "To fix this, restart bramble when there are fewer visitors")
        }
        guard let context = newContext(0) else { throw Failure(description: "\(library) doesn't start") }
        guard bufferOutput(context) == 0, bufferError(context) == 0 else {
            freeContext(context)
            throw Failure(description: "\(library) has no memory for its messages")
        }
        self.context = context
    }

    deinit { freeContext(context) }

    /// Carries out commands in the language of nft(8), all or none, and returns what they print.
    @discardableResult
    public func run(_ commands: String) throws(Failure) -> String {
        let code = Self.libraryLock.withLock { _ in runCommands(context, commands) }
        // Each buffer starts anew with the next run, and only when it has been read.
        let output = readOutput(context).map { String(cString: $0) } ?? ""
        let errors = readError(context).map { String(cString: $0) } ?? ""
        guard code == 0 else {
            let first = errors.split(separator: "\n").first.map(String.init) ?? "no reason was given"
            throw Failure(description: "the packet filter refused a change: \(first)")
        }
        return output
    }
}
