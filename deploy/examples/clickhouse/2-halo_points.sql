-- Points of all types pass through this table on their way to halo_metrics. It stores nothing.
CREATE TABLE IF NOT EXISTS halo_points (
    ts DateTime64(3),
    name String,
    amount Float64,
    resource Map(String, String),
    point Map(String, String),
    is_cumulative Bool,
    bounds Array(Float64),
    buckets Array(UInt64)
)
ENGINE = Null
