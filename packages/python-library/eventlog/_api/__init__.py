"""The public classes that combine the other packages."""
