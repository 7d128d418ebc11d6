-- With wakeUp.mode Notify: subscribes to notifications of new rows.
/* relayfleet:listen */
LISTEN {{.Channel}};
