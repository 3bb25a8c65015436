internal import Glibc
internal import Synchronization

/// A context of libnftables, which is loaded with dlopen so that it remains an optional dependency. Confined to the
/// thread that created it.
final class NftablesContext {
    typealias Failure = Nftables.Failure

    private typealias NewContextFunction = @convention(c) (UInt32) -> OpaquePointer?
    private typealias FreeContextFunction = @convention(c) (OpaquePointer) -> Void
    private typealias EnableBufferFunction = @convention(c) (OpaquePointer) -> Int32
    private typealias GetBufferFunction = @convention(c) (OpaquePointer) -> UnsafePointer<CChar>?
    private typealias RunFunction = @convention(c) (OpaquePointer, UnsafePointer<CChar>) -> Int32

    /// Serializes calls, because the library has one process-wide interface cache and several threads change rules.
    private static let libraryLock = Mutex(())

    private let context: OpaquePointer
    private let freeContext: FreeContextFunction
    private let runCommands: RunFunction
    private let readOutput: GetBufferFunction
    private let readError: GetBufferFunction

    /// FD_SETSIZE, minus a margin for descriptors that other threads open in the meantime.
    private static let maxDescriptor = 1024 - 64

    init(library: String) throws(Failure) {
        // The library is never unloaded, because that is unsafe once it has been used.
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
        // Only fails if a seccomp filter has denied the thread its private descriptor table (see `NftablesThread`).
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

    deinit { Self.libraryLock.withLock { _ in freeContext(context) } }

    /// Runs nft(8) commands as one transaction and returns their output.
    func run(_ commands: String) throws(Failure) -> String {
        let code = Self.libraryLock.withLock { _ in runCommands(context, commands) }
        // Always read both buffers: the library resets a buffer for the next run only after it has been read.
        let output = readOutput(context).map { String(cString: $0) } ?? ""
        let errors = readError(context).map { String(cString: $0) } ?? ""
        guard code == 0 else {
            let first = errors.split(separator: "\n").first.map(String.init) ?? "no reason was given"
            throw Failure(description: "the packet filter refused a change: \(first)")
        }
        return output
    }
}
