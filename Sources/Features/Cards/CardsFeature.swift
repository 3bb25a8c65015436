package import ArgumentParser
internal import FeatureKit

/// Prepares the card image, and reads the settings that Raspberry Pi Imager has written to a card.
package enum CardsFeature: Feature {
    package static let name = "cards"
    package static var commands: [any ParsableCommand.Type] { [Image.self] }
}
