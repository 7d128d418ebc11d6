from typing import Any
from uuid import uuid4

from django.db import models, transaction


class Order(models.Model):
    id = models.BigIntegerField(primary_key=True)
    note = models.TextField(null=True)

    class Meta:
        db_table = "orders"


class PayloadField(models.JSONField):
    def select_format(self, compiler: Any, sql: str, params: Any) -> tuple[str, Any]:
        return f"({sql})::text", params


class OutboxEvent(models.Model):
    event_id = models.UUIDField(primary_key=True, default=uuid4)
    key = models.TextField()
    payload = PayloadField()

    class Meta:
        db_table = "outbox"
        managed = False


@transaction.atomic
def set_note(order_id: int, note: str) -> None:
    Order.objects.filter(id=order_id).update(note=note)
    OutboxEvent.objects.create(key=str(order_id), payload={"note": note})
