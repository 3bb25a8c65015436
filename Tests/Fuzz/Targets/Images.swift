@testable import Containers
import ControlAPI
import LinuxPlatform
import Settings

extension FuzzTarget {
    /// A reference is one word that survives a round trip. Commands, projects and skopeo's errors never trap.
    static let imageInputs = FuzzTarget("image-inputs", maxLength: 2048) {
        [
            "ghcr.io:443/you/shop:1.2@sha256:" + String(repeating: "a", count: 64),
            "node 'my server.js' --port \"$PORT\"",
            #"{"scripts": {"build": "astro build"}, "dependencies": {"astro": "5"}}"#, "app.listen(8000)",
            #"{"ExposedPorts": {"80/tcp": {}}, "Env": ["PORT=3000"]}"#, "0: 0100007F:1F40 00000000:0000 0A",
        ].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let text = String(decoding: bytes, as: UTF8.self)
        if let reference = ImageReference(text), reference.description.count <= ImageReference.maxLength {
            try require(ImageReference(reference.description) == reference, "\(reference) changes")
            try require(reference.description.utf8.allSatisfy { $0 > 0x22 && $0 < 0x7F && $0 != 0x5C }, "not one word")
        }
        _ = ContainerLaunch.arguments(of: text)
        _ = ContainerSockets.listeningPorts(in: text)
        _ = (try? JSONCoding.decode(OCIConfiguration.Execution.self, from: bytes))?.port
        let failure = ImageFailure.registry(text, image: "node", RegistrySettings(), .arm64)
        try require(failure.description.utf8.allSatisfy { $0 >= 0x20 }, "an error has a control character")
        for name in ["package.json", "server.js", "app.py", "a.csproj"] {
            let image = ProjectRecipe.recognize([name: text, ".nvmrc": text, "Procfile": text])?.image
            try require(image.map { ImageReference($0) != nil } ?? true, "\(image ?? "") is no image")
        }
    }
}
