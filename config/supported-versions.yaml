# The supported versions. Tests run on both ends of each range: see docs/operations/upgrade.md.
kubernetes:
  oldest: "1.33"
  newest: "1.37"
postgresql:
  oldest: "15"
  newest: "19"
kafka:
  oldest: "3.3"
  newest: "4.4"
