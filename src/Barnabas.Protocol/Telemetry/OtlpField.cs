namespace Barnabas.Protocol.Telemetry;

/// <summary>The numbers in OpenTelemetry's <c>metrics.proto</c> and <c>common.proto</c>, named after message and field.</summary>
internal static class OtlpField
{
    public const int DataResourceMetrics = 1;
    public const int ResourceMetricsResource = 1, ResourceMetricsScopeMetrics = 2;
    public const int ResourceAttributes = 1;
    public const int ScopeMetricsMetrics = 2;
    public const int MetricName = 1, MetricGauge = 5, MetricSum = 7;
    public const int DataPoints = 1, SumTemporality = 2, SumIsMonotonic = 3;
    public const int PointStartTime = 2, PointTime = 3, PointDouble = 4, PointInteger = 6, PointAttributes = 7;
    public const int AttributeKey = 1, AttributeValue = 2;
    public const int ValueString = 1, ValueBoolean = 2, ValueInteger = 3, ValueDouble = 4;

    public const int DeltaTemporality = 1, CumulativeTemporality = 2;
}
