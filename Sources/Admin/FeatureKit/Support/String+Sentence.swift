extension String {
    /// The text with a capital at its start and a period at its end.
    package var asSentence: String { prefix(1).uppercased() + dropFirst() + (hasSuffix(".") ? "" : ".") }
}
