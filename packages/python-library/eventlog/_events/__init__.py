"""The event store: events, commands, aggregates, subscriptions and projections."""
