-- In OTLP, temporality 1 is delta, and flag 1 marks a point without a value.
CREATE MATERIALIZED VIEW IF NOT EXISTS halo_from_sums TO halo_points AS
SELECT
    TimeUnix AS ts,
    MetricName AS name,
    Value AS amount,
    ResourceAttributes AS resource,
    Attributes AS point,
    AggregationTemporality != 1 AS is_cumulative
FROM otel_metrics_sum
WHERE bitAnd(Flags, 1) = 0
