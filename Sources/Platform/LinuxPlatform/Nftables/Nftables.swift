/// Runs nft(8) commands with libnftables.
///
/// Each `run` is one atomic transaction. The kernel ties a table with the `owner` flag to this object's netlink socket
/// (Linux 5.12), and removes it when the object is deinitialized or the process is killed. A call can block for
/// milliseconds, so keep it off latency-critical threads.
public final class Nftables {
    /// An error from loading libnftables or running a command.
    public struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// A one-line, human-readable message.
        public let description: String
        /// How the user can fix the problem.
        public var advice = "To fix this on Debian, install the package libnftables1 and give the service CAP_NET_ADMIN"
    }

    /// The library's soname on Debian 12 and 13 (package libnftables1).
    public static let library = "libnftables.so.1"

    private final class Key: Sendable {}

    private let thread: NftablesThread
    private let key = Key()

    /// Loads the library, on a new thread unless one is given; `library` is for tests.
    public init(on shared: NftablesThread? = nil, library: String = Nftables.library) throws(Failure) {
        do {
            thread = if let shared { shared } else { try NftablesThread() }
        } catch {
            throw Failure(description: "\(error)", advice: "To fix this, let the service start more threads")
        }
        try thread.run { [key] contexts in
            Result { () throws(Failure) in contexts[ObjectIdentifier(key)] = try NftablesContext(library: library) }
        }.get()
    }

    /// Waits until the context is freed, so that its tables are gone.
    deinit { thread.run { [key] in $0[ObjectIdentifier(key)] = nil } }

    /// Runs commands as one transaction, at the caller's scheduling priority, and returns their output.
    @discardableResult
    public func run(_ commands: String) throws(Failure) -> String {
        try thread.run { [key] contexts in
            Result { () throws(Failure) in try contexts[ObjectIdentifier(key)]?.run(commands) ?? "" }
        }.get()
    }
}
