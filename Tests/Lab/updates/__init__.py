"""Updates of the cards' system."""
