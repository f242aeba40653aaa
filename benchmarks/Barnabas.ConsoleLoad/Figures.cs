using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;

namespace Barnabas.ConsoleLoad;

/// <summary>What the measurements share.</summary>
internal static class Figures
{
    public const string ConsoleOn = "barnabas.http.listener=127.0.0.1:0";

    public static double Percentile(this IEnumerable<double> values, int percent)
    {
        double[] sorted = [.. values.Order()];
        return sorted[sorted.Length * percent / 100];
    }

    public static double ResidentMegabytes(this NodeProcess node)
    {
        node.Process.Refresh();
        return node.Process.WorkingSet64 / 1e6;
    }
}
