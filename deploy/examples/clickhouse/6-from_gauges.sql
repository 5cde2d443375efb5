-- Gauges carry scores and your own metrics, of which Halo takes each unit's mean.
CREATE MATERIALIZED VIEW IF NOT EXISTS halo_from_gauges TO halo_points AS
SELECT
    TimeUnix AS ts,
    MetricName AS name,
    Value AS amount,
    ResourceAttributes AS resource,
    Attributes AS point
FROM otel_metrics_gauge
WHERE bitAnd(Flags, 1) = 0
