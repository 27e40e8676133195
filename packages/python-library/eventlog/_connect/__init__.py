"""The outbox and the inbox, on the application's own database driver."""
