"""Alembic's environment, in place of the one that `alembic init migrations` writes."""

from alembic import context

from sqlalchemy_shop import Base, engine


def include_object(item: object, name: str | None, kind: str, reflected: bool, other: object) -> bool:
    unmanaged = name in ("outbox", "outbox_scheduled", "inbox") or str(name).startswith("relayfleet_")
    return not (kind == "table" and unmanaged)


with engine.begin() as connection:
    context.configure(connection, target_metadata=Base.metadata, include_object=include_object)
    context.run_migrations()
