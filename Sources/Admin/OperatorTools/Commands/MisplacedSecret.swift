internal import Settings

/// A command that asks for a secret, so that any of its arguments may be that secret, typed in the wrong place.
public protocol SecretPromptingCommand {
    /// Says where the secret goes. A usage error has this instead of the arguments.
    static var secretAdvice: String { get }
}

/// Keeps a secret that was typed on the command line out of usage errors.
public enum MisplacedSecret {
    /// The length from which any argument may be a token, a code or a key.
    private static let minLength = 32
    private static let tunnelAdvice =
        "A token doesn't go on the command line: `bramble tunnel add NAME` asks for it. NAME is the tunnel's name, "
        + "such as cloudflare. See `bramble tunnel --help`."
    private static let alertAdvice =
        "A URL or a token doesn't go on the command line: `bramble alert add NAME` asks for it. See `bramble alert "
        + "--help`."
    private static let sourceAdvice =
        "A token or a secret doesn't go on the command line: `bramble source add` asks for it, with --token or "
        + "--key-id. See `bramble source add --help`."

    /// Returns a message if `bramble tunnel` is given a Cloudflare token, or `bramble restore` or `bramble backup` a
    /// recovery key. As a path or a URL, errors would show it, and as part of a command, the settings would.
    public static func usageProblem(in arguments: [String]) -> String? {
        // A key with a typo is still a secret.
        if ["restore", "backup"].contains(arguments.first),
            arguments.contains(where: { $0.uppercased().contains("AGE-SECRET-KEY-1") })
        {
            return "an argument has a recovery key, so nothing was changed. `bramble restore --key-file` takes the "
                + "name of a file with the key, or - to paste it."
        }
        guard arguments.first == "tunnel", arguments.contains(where: { CloudflareToken.find(in: $0) != nil }) else {
            return nil
        }
        return "an argument has a token, so nothing was changed. " + tunnelAdvice
    }

    /// Returns the argument parser's message without the quoted arguments that may be secrets; nil if it has none.
    /// - Parameter commandAdvice: The ``SecretPromptingCommand/secretAdvice`` of the command, if it has one.
    public static func masking(_ message: String, arguments: [String], commandAdvice: String? = nil) -> String? {
        // Any word can be the token of a tunnel or of an alert.
        var wordAdvice = ["tunnel": tunnelAdvice, "alert": alertAdvice][arguments.first ?? ""] ?? commandAdvice
        // `--token` takes no value, and some hosts' tokens are short.
        if arguments.first == "source", arguments.contains(where: { $0.hasPrefix("--token") }) {
            wordAdvice = sourceAdvice
        }
        let words = arguments.flatMap { [$0] + $0.split(separator: "=", maxSplits: 1).map(String.init) }
        let masked = words.filter { $0.count >= minLength || wordAdvice != nil && !$0.hasPrefix("--") }
            .reduce(message) { $0.replacing("'\($1)'", with: "'…'") }
        guard masked != message else { return nil }
        let advice = wordAdvice ?? "A long argument isn't shown, because it may be a secret. See --help."
        return masked + (masked.hasSuffix(".") || masked.hasSuffix("?") ? " " : ". ") + advice
    }
}
