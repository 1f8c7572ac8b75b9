services:
  db: {image: db}
jobs:
  first: {image: a, depends_on: [db], triggers: {manual: true}}
  second:
    extends: first
    depends_on: {first: {condition: service_completed_successfully, required: false}}
    triggers:
      manual: false
      schedule: ["@daily", {cron: "0 3 * * *", timezone: UTC, concurrency: queue, missed_fires: skip}]
