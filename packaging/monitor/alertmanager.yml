route:
  receiver: team
  group_by: [alertname]
  group_wait: 30s
  group_interval: 1m
  repeat_interval: 4h

# A node that is down is one message, not one more for each of its services.
inhibit_rules:
  - source_matchers: ['alertname="NodeDown"']
    target_matchers: ['alertname=~"ServiceDegraded|TargetDown"']

# Alerts go nowhere until you add a receiver here, such as webhook_configs, slack_configs or email_configs.
receivers:
  - name: team
