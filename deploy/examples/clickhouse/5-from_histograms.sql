-- The value of a histogram's row is the sum of its observations.
CREATE MATERIALIZED VIEW IF NOT EXISTS halo_from_histograms TO halo_points AS
SELECT
    TimeUnix AS ts,
    MetricName AS name,
    Sum AS amount,
    ResourceAttributes AS resource,
    Attributes AS point,
    AggregationTemporality != 1 AS is_cumulative,
    ExplicitBounds AS bounds,
    BucketCounts AS buckets
FROM otel_metrics_histogram
WHERE bitAnd(Flags, 1) = 0
