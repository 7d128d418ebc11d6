databaseChangeLog:
- changeSet:
    id: outbox
    author: shop
    changes:
    - sqlFile: {path: outbox.sql}
