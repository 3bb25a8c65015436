import LinuxPlatform
import Settings
import Testing

@testable import Containers

struct ImageSettingsTests {
    private static let digest = "sha256:" + String(repeating: "0a", count: 32)

    @Test(
        "A name is completed as Docker does it",
        arguments: [
            ("node", "docker.io/library/node:latest"), ("node:22-slim", "docker.io/library/node:22-slim"),
            ("traefik/whoami", "docker.io/traefik/whoami:latest"),
            ("index.docker.io/node:V1_a", "docker.io/library/node:V1_a"),
            ("localhost/shop", "localhost/shop:latest"), ("NAS.local:5000/a/b/c:1", "nas.local:5000/a/b/c:1"),
            ("ghcr.io/you/shop:1@\(digest)", "ghcr.io/you/shop@\(digest)"),
        ])
    func completion(name: String, complete: String) { #expect(ImageReference(name)?.description == complete) }

    @Test(
        "A name that a registry would refuse is none",
        arguments: [
            "", "Node", "node:", ":22", "node 22", "https://ghcr.io/you/shop", "you//shop", "-x", "node:-1", "a/../b",
            "node@sha256:0a", "nas:port/shop", "node:\u{212A}", String(repeating: "a", count: 256),
        ])
    func invalidName(name: String) { #expect(ImageReference(name) == nil) }

    @Test(
        "A command only gets a shell if it needs one",
        arguments: [
            ("node server.js", ["node", "server.js"]), ("--name 'a b'  \"\" -p=1", ["--name", "a b", "", "-p=1"]),
            ("echo '$HOME'", ["echo", "$HOME"]), ("serve -l $PORT", nil), ("a && b", nil), ("echo \"$A\"", nil),
            ("DEBUG=1 node x", nil), ("echo 'open", nil), ("a\nb", nil),
        ] as [(String, [String]?)])
    func commands(command: String, words: [String]?) {
        #expect(ContainerLaunch.arguments(of: command) == words ?? ["/bin/sh", "-c", command])
    }

    @Test(
        "The port of an image is the one that speaks HTTP",
        arguments: [
            (["22/tcp", "3000/tcp"], [], 3000), (["443/tcp", "2019/tcp", "80/tcp"], [], 80),
            (["53/udp", "2222/tcp", "9000"], [], 9000), ([], ["ASPNETCORE_HTTP_PORTS=8080"], 8080),
            (["80/tcp"], ["PORT=5678"], 5678), (["53/udp"], ["PORT=none"], nil),
        ] as [([String], [String], UInt16?)])
    func ports(exposed: [String], variables: [String], port: UInt16?) {
        let ports = Dictionary(uniqueKeysWithValues: exposed.map { ($0, OCIConfiguration.Execution.Empty()) })
        #expect(OCIConfiguration.Execution(ports: ports, volumes: nil, variables: variables).port == port)
    }

    @Test(
        "An error of skopeo is explained, whatever the image is called",
        arguments: [
            ("requested access to the resource is denied", "or it is private", false),
            ("Requesting bearer token: invalid status code from registry 403 (Forbidden)", "or it is private", false),
            ("manifest unknown", "the tag after the colon", false),
            ("toomanyrequests: You have reached your unauthenticated pull rate limit.", "too many downloads", true),
            ("no image found in image index for architecture \\\"arm64\\\"", "has no version for linux/arm64", false),
            ("dial tcp: lookup registry-1.docker.io: no such host", "can't be reached", true),
            ("http: server gave HTTP response to HTTPS client", "has no TLS", false),
            ("something new", "something new", true),
        ])
    func errors(error: String, explanation: String, isTransient: Bool) {
        let line = "reading manifest 1 in docker.io/you/denied-timeout: " + error
        let failure = ImageFailure.registry(line, image: "you/denied-timeout:1", RegistrySettings(), .arm64)
        #expect(failure.description.contains(explanation) && failure.isTransient == isTransient)
    }

    @Test("An error never repeats the password")
    func password() {
        let login = RegistrySettings(name: "hub", server: "docker.io", user: "you", password: "open-sesame")
        #expect(!ImageFailure.registry("got open-sesame", image: "node", login, .arm64).description.contains("sesame"))
    }
}
