"""What the tests of several features use. It imports nothing from the features' folders."""
