-- Gives the points of experiments Halo's names, and drops the attributes that Halo does not read.
--
-- A cumulative point repeats all earlier ones, so it is refused: its row gets the metric
-- halo.refused.cumulative, which verdicts report. An error would lose the exporter's whole batch.
CREATE MATERIALIZED VIEW IF NOT EXISTS halo_from_points TO halo_metrics AS
WITH
    mapUpdate(resource, point) AS tags,
    CASE name
        WHEN 'claude_code.cost.usage' THEN 'halo.cost.usd'
        WHEN 'claude_code.token.usage' THEN 'halo.tokens'
        WHEN 'claude_code.code_edit_tool.decision' THEN 'halo.edit.decision'
        WHEN 'gen_ai.client.token.usage' THEN 'halo.tokens'
        ELSE name
    END AS halo_name
SELECT
    tags['halo.experiment'] AS experiment,
    if(is_cumulative, 'halo.refused.cumulative', halo_name) AS metric,
    ts,
    tags['halo.variant'] AS variant,
    arrayFirst(id -> id != '', [tags['halo.unit'], tags['user.id'], tags['user.account_id'],
                                tags['installation.id']]) AS unit_id,
    arrayFirst(id -> id != '', [tags['session.id'], tags['conversation.id']]) AS session_id,
    amount AS value,
    -- The collector sets halo.source on the point. A resource's attributes are the client's word.
    if(is_cumulative, map('metric', name),
       mapFilter((key, text) -> key IN ('halo.source', 'status_class', 'error', 'decision', 'type',
                                        'gen_ai.token.type'), point)) AS attrs,
    bounds,
    buckets
FROM halo_points
WHERE experiment != '' AND startsWith(halo_name, 'halo.')
