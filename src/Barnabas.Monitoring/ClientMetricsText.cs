using System.Globalization;
using System.Text;
using Barnabas.Protocol.Telemetry;

namespace Barnabas.Monitoring;

/// <summary>
/// Writes the metrics that clients have pushed in Prometheus's text format. A registry would not do, because their labels vary within a metric. Stateless.
/// </summary>
internal static class ClientMetricsText
{
    /// <param name="points">Gauges and counters whose names the broker has made safe, and whose labels have no control characters.</param>
    /// <param name="page">Stays open.</param>
    public static void Write(List<MetricPoint> points, Stream page)
    {
        using StreamWriter text = new(page, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false), leaveOpen: true);
        foreach (var metric in points.GroupBy(static point => point.Name))
        {
            string name = metric.Key.Replace('.', '_');
            text.Write($"# HELP {name} Pushed by clients.\n# TYPE {name} {(metric.First().Kind == MetricKind.Counter ? "counter" : "gauge")}\n");
            foreach (var point in metric)
            {
                text.Write(name);
                for (int i = 0; i < point.Labels.Length; i++)
                {
                    text.Write($"{(i == 0 ? '{' : ',')}{point.Labels[i].Key}=\"{point.Labels[i].Value.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"");
                }

                text.Write(string.Create(CultureInfo.InvariantCulture, $"}} {point.Value}\n"));
            }
        }
    }
}
