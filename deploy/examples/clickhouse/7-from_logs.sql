-- Claude Code, Gemini CLI and Codex log an event for each call of a model or a tool. Its row has
-- the duration in milliseconds, and the attribute error is 0 or 1.
CREATE MATERIALIZED VIEW IF NOT EXISTS halo_from_logs TO halo_points AS
WITH
    if(startsWith(Body, 'claude_code.'), Body, LogAttributes['event.name']) AS event,
    event IN ('claude_code.api_request', 'claude_code.api_error', 'gemini_cli.api_response',
              'gemini_cli.api_error', 'codex.api_request') AS is_request,
    event IN ('claude_code.tool_result', 'gemini_cli.tool_call', 'codex.tool_result') AS is_tool,
    endsWith(event, '.api_error')
        OR lower(LogAttributes['success']) = 'false'
        OR LogAttributes['error.message'] != ''
        OR toUInt16OrZero(LogAttributes['status_code']) >= 400
        OR toUInt16OrZero(LogAttributes['http.response.status_code']) >= 400 AS has_failed
SELECT
    Timestamp AS ts,
    if(is_request, 'halo.api.request', 'halo.tool.call') AS name,
    toFloat64OrZero(LogAttributes['duration_ms']) AS amount,
    ResourceAttributes AS resource,
    mapUpdate(CAST(LogAttributes, 'Map(String, String)'),
              map('error', if(has_failed, '1', '0'))) AS point
FROM otel_logs
WHERE is_request OR is_tool
