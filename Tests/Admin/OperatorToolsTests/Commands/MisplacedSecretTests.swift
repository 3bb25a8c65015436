import OperatorTools
import Testing

@testable import bramble

struct MisplacedSecretTests {
    private static let token =
        "eyJhIjoiYWNjb3VudCIsInQiOiIwZDc5ZDFkMy0wMDAwLTQxZDgtOTY3YS03MzlkOTU2YWEzNDciLCJzIjoiYzJWamNtVjBjdz09In0="

    private func secret(in arguments: [String]) -> MisplacedSecret { MisplacedSecret(in: arguments, of: Bramble.self) }

    @Test("a Cloudflare token is refused anywhere after `tunnel`, but is a valid value for `config set`")
    func cloudflareToken() {
        for words in [["--program", Self.token], ["--command", "cloudflared --token=\(Self.token)"]] {
            #expect(secret(in: ["tunnel", "add", "a"] + words).usageProblem?.contains("eyJ") == false)
        }
        #expect(secret(in: ["config", "set", "tunnel.a.token", Self.token]).usageProblem == nil)
    }

    @Test("a recovery key is refused in place of any file, also with a typo")
    func recoveryKey() {
        let key = "AGE-SECRET-KEY-1QQPZRY"
        for words in [
            ["restore", key], ["restore", "a", "--key-file=\(key.lowercased())"], ["backup", "create", key],
        ] {
            #expect(secret(in: words).usageProblem?.uppercased().contains("QQPZRY") == false)
        }
        #expect(secret(in: ["restore", "a", "--key-file", "age-secret-key.txt"]).usageProblem == nil)
    }

    @Test("a usage error of `source` shows no short token")
    func sourceToken() {
        let surplus = "Unexpected argument 'hunter2'"
        let message = secret(in: ["source", "add", "a", "--token", "hunter2"]).masking(surplus)
        #expect(message?.hasPrefix("Unexpected argument '…'. A token") == true)
        #expect(secret(in: ["source", "list", "hunter2"]).masking(surplus) == nil)
    }

    @Test("a usage error shows no value after `tunnel`, and no long one after any command")
    func masking() {
        let invalid = "The value 'hunter2' is invalid for '--port <port>'"
        for words in [["--port", "hunter2"], ["--port=hunter2"]] {
            let message = secret(in: ["tunnel", "add", "a"] + words).masking(invalid)
            #expect(message?.hasPrefix("The value '…' is invalid for '--port <port>'. A token") == true)
            #expect(secret(in: ["serve"] + words).masking(invalid) == nil)
        }
        #expect(secret(in: ["tunnel", "--token=hunter2"]).masking("Unknown option '--token'") == nil)
        let surplus = "2 unexpected arguments: 'jion', '\(Self.token)'"
        let message = secret(in: ["home", "jion", Self.token]).masking(surplus)
        #expect(message?.hasPrefix("2 unexpected arguments: 'jion', '…'. ") == true)
    }
}
