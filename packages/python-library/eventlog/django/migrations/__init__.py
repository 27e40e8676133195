"""Django finds one migration in each module of this package."""
