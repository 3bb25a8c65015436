/// The reason why a requested edit left a file unchanged.
public struct FileEditError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The problem and how to fix it.
    public let description: String

    /// Creates an error with the given message.
    public init(_ description: String) { self.description = description }

    /// Returns the error with the non-nil sentences appended to its message.
    public func appending(_ sentences: String?...) -> FileEditError {
        FileEditError(([description] + sentences.compactMap { $0 }).joined(separator: " "))
    }
}
