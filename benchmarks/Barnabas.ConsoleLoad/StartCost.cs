using System.Diagnostics;
using Barnabas.WebConsole.EndToEnd.Tests.Fixtures;

namespace Barnabas.ConsoleLoad;

/// <summary>The time until a new broker listens and its memory a second later, with the console off and on in turn.</summary>
internal static class StartCost
{
    private const int Rounds = 25;

    public static async Task MeasureAsync(string executable)
    {
        List<(bool IsOn, double Ms, double Megabytes)> starts = [];
        for (int start = 0; start < 2 * Rounds; start++)
        {
            bool isOn = start % 2 == 1;
            var clock = Stopwatch.StartNew();
            using var node = await NodeProcess.StartAsync([executable], isOn ? Figures.ConsoleOn : "");
            double ms = clock.Elapsed.TotalMilliseconds;
            await Task.Delay(1000);
            starts.Add((isOn, ms, node.ResidentMegabytes()));
        }

        foreach (var kind in starts.GroupBy(start => start.IsOn ? "on" : "off"))
        {
            Console.WriteLine($"console {kind.Key}: start {kind.Select(start => start.Ms).Percentile(50):F0} ms, idle {kind.Select(start => start.Megabytes).Percentile(50):F1} MB (medians of {Rounds})");
        }
    }
}
