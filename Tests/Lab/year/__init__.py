"""A year of ownership: random actions and faults in two linked homes, checked against a model."""
