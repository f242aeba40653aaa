namespace Barnabas.TotalsComparison;

/// <summary>A library with its settings. <paramref name="RunAsync"/> keeps totals until the process is killed.</summary>
internal sealed record Side(string Name, Func<Job, Task> RunAsync)
{
    public static IReadOnlyList<Side> All { get; } =
    [
        new("Barnabas", BarnabasService.RunAsync),
        new("Streamiz", static job => StreamizService.RunAsync(job, caches: false)),
        new("Streamiz, with its cache", static job => StreamizService.RunAsync(job, caches: true)),
    ];
}
