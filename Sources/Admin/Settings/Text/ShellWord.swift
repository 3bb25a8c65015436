/// Quotes arguments in commands that users copy into a shell.
public enum ShellWord {
    /// The word, in single quotes if the shell would otherwise interpret it.
    public static func quoted(_ word: String) -> String {
        let isPlain = !word.isEmpty && word.allSatisfy { $0.isLetter || $0.isNumber || "/._-+~@:=,%…".contains($0) }
        return isPlain ? word : "'\(word.replacing("'", with: "'\\''"))'"
    }
}
