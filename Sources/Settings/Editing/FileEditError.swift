/// Why a file that a person wanted changed was left alone.
public struct FileEditError: Error, Hashable, Sendable, CustomStringConvertible {
    /// What is wrong, and what to do.
    public let description: String

    /// A refusal in these words.
    public init(_ description: String) { self.description = description }

    /// The same refusal, with these sentences behind it.
    public func appending(_ sentences: String?...) -> FileEditError {
        FileEditError(([description] + sentences.compactMap { $0 }).joined(separator: " "))
    }
}
