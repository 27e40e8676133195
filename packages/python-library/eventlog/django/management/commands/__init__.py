"""Django finds one command in each module of this package."""
