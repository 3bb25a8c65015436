import OperatorTools
import Testing

struct MisplacedSecretTests {
    private static let token =
        "eyJhIjoiYWNjb3VudCIsInQiOiIwZDc5ZDFkMy0wMDAwLTQxZDgtOTY3YS03MzlkOTU2YWEzNDciLCJzIjoiYzJWamNtVjBjdz09In0="

    @Test("a Cloudflare token is refused anywhere after `tunnel`, but is a valid value for `config set`")
    func cloudflareToken() {
        for words in [["--program", Self.token], ["--command", "cloudflared --token=\(Self.token)"]] {
            #expect(MisplacedSecret.usageProblem(in: ["tunnel", "add", "a"] + words)?.contains("eyJ") == false)
        }
        #expect(MisplacedSecret.usageProblem(in: ["config", "set", "tunnel.a.token", Self.token]) == nil)
    }

    @Test("a recovery key is refused in place of any file, also with a typo")
    func recoveryKey() {
        let key = "AGE-SECRET-KEY-1QQPZRY"
        for words in [
            ["restore", key], ["restore", "a", "--key-file=\(key.lowercased())"], ["backup", "create", key],
        ] {
            #expect(MisplacedSecret.usageProblem(in: words)?.uppercased().contains("QQPZRY") == false)
        }
        #expect(MisplacedSecret.usageProblem(in: ["restore", "a", "--key-file", "age-secret-key.txt"]) == nil)
    }

    @Test("a usage error of `source` shows no short token")
    func sourceToken() {
        let surplus = "Unexpected argument 'hunter2'"
        let message = MisplacedSecret.masking(surplus, arguments: ["source", "add", "a", "--token", "hunter2"])
        #expect(message?.hasPrefix("Unexpected argument '…'. A token") == true)
        #expect(MisplacedSecret.masking(surplus, arguments: ["source", "list", "hunter2"]) == nil)
    }

    @Test("a usage error shows no value after `tunnel`, and no long one after any command")
    func masking() {
        let invalid = "The value 'hunter2' is invalid for '--port <port>'"
        for words in [["--port", "hunter2"], ["--port=hunter2"]] {
            let message = MisplacedSecret.masking(invalid, arguments: ["tunnel", "add", "a"] + words)
            #expect(message?.hasPrefix("The value '…' is invalid for '--port <port>'. A token") == true)
            #expect(MisplacedSecret.masking(invalid, arguments: ["serve"] + words) == nil)
        }
        #expect(MisplacedSecret.masking("Unknown option '--token'", arguments: ["tunnel", "--token=hunter2"]) == nil)
        let surplus = "2 unexpected arguments: 'jion', '\(Self.token)'"
        let message = MisplacedSecret.masking(surplus, arguments: ["home", "jion", Self.token])
        #expect(message?.hasPrefix("2 unexpected arguments: 'jion', '…'. ") == true)
    }
}
