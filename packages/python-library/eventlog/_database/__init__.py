"""Runs SQL through the application's own driver: `sqlite3`, psycopg, asyncpg, SQLAlchemy or Django.

This package never imports a driver first, and the native module links none: closing a connection of a second copy of
SQLite would release the file locks of the first.
"""
